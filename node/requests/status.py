"""The facts of `status`."""

from collections import Counter

from ledger.entries.versions import versions
from ledger.entries.what_if import not_for_all
from ledger.records.view import author_view
from node.requests.arguments import Request
from node.requests.sources import Sources
from node.requests.teams import teams_view
from protocol.codec import Value


def status(sources: Sources, _: Request) -> Value:
    """What the ledger holds."""
    return ledger_status(sources)


def ledger_status(sources: Sources, counts: dict[str, int] | None = None, *, indexed: bool = True) -> dict[str, Value]:
    """What the ledger holds. counts: as `Index.counts`, where that was asked before: it reads an index.

    indexed: whether the index can be read; without it nothing is told that only the index knows.
    """
    ledger = sources.ledger
    counts = (sources.index.counts() if indexed else {"": 0}) if counts is None else counts
    malformed = counts.pop("")
    types: dict[str, Value] = dict(counts)
    me = ledger.authority.of(sources.me) if sources.me is not None else None
    return {
        "network": ledger.charter.network,
        "network_id": ledger.network_id.hex(),
        "node": author_view(ledger.authority, sources.me) if sources.me is not None else None,
        "certified": me is not None,
        "entries": ledger.entries,
        "arrived": ledger.arrival(),
        "logs": len(ledger.heads),
        "records": sum(counts.values()),
        "types": types,
        "malformed": malformed,
        "conflicts": len(sources.index.listed(unsettled=True)) if indexed else 0,
        "review_due": sources.reviews.count() if indexed else 0,
        "forks": len(ledger.forks()),
        "acts_not_for_all": [act.id.hex() for act in not_for_all(ledger)],
        "acts_unknown": [known.hex() for known in ledger.authority.unknown],
        "programs": dict(sorted(Counter(version.program for version in versions(ledger).values()).items())),
        "root": ledger.root().hex(),
        "store_bytes": ledger.storage.size_bytes(),
        "checkpoints": sources.checkpoints.status() if indexed else None,
        "teams": teams_view(ledger)["teams"],
    }
