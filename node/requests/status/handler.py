"""Collects the facts of the answer to "status". `facts.py` has the sentences that explain them."""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import NamedTuple, cast

from keys.errors import LocalError, StorageError
from keys.signing import PublicKey
from keys.translatable import serialize_message, translatable, with_advice
from ledger.entries.capped_logs import find_capped_logs
from ledger.entries.what_if import not_for_all
from node.api.calls.checkpoints import CheckpointStatus
from node.api.calls.rows import IncomingEntries, SentenceParts
from node.api.calls.status import (
    CappedLogRow,
    FailedPart,
    LedgerStatus,
    StatusAnswer,
    StatusRequest,
    VoidRecords,
    WaitingReadings,
)
from node.home import Home
from node.home.health import list_failed_parts, why_cannot_sign
from node.home.scrub import why_stopped_node_is_unwiped
from node.home.write_check import why_unwritable
from node.requests.core.rows import author_row, held_log_rows
from node.requests.core.sources import Handlers, Sources
from node.requests.members.teams import teams_view
from node.requests.readings.journal import ReadingJournal
from node.requests.status.clocks import clock_view
from node.requests.status.void_records import find_void_records
from node.system.clock import wall_ms
from protocol.limits import ROOT_ENTRIES_MAX


class IndexFacts(NamedTuple):
    """The facts whose cost grows with the records. The defaults are for an index that cannot be read."""

    checkpoints: CheckpointStatus | None = None
    conflicts: int = 0
    review_due: int = 0
    void_records: VoidRecords | None = None


def read_index_facts(sources: Sources) -> IndexFacts:
    """Return the facts that a running node computes in a thread."""
    conflicts = len(sources.index.listed(unsettled=True))
    return IndexFacts(sources.checkpoints.status(), conflicts, sources.reviews.count(), find_void_records(sources))


def ledger_status(
    sources: Sources,
    counts: Mapping[str, int] | None = None,
    *,
    indexed: bool = True,
    index_facts: IndexFacts | None = None,
) -> LedgerStatus:
    """Return the facts that follow from a ledger and its index alone.

    `counts` and `index_facts` are the results of `SearchIndex.counts` and `read_index_facts`, if the caller has them.
    `indexed` says whether the index can be read.
    """
    ledger, me = sources.ledger, sources.me
    record_counts = dict(counts or (sources.index.counts() if indexed else {}))
    index_facts = index_facts or (read_index_facts(sources) if indexed else IndexFacts())
    malformed = record_counts.pop("", 0)
    programs = Counter(version.program for version in sources.programs().values())
    held_logs = held_log_rows(ledger)
    crowded_agencies = {log["agency"] for log in held_logs}
    unknown_act_ids = [act_id.hex() for act_id in ledger.authority.unknown]
    return {
        "network": ledger.charter.network,
        "network_id": ledger.network_id.hex(),
        "node": author_row(ledger.authority, me) if me is not None else None,
        "certified": me is not None and ledger.authority.of(me) is not None,
        "root": ledger.root().hex(),
        "entries": ledger.entries,
        "arrived": ledger.arrival(),
        "logs": len(ledger.heads),
        "records": sum(record_counts.values()),
        "types": record_counts,
        "malformed": malformed,
        "store_bytes": ledger.storage.size_bytes(),
        "programs": dict(sorted(programs.items())),
        "teams": teams_view(ledger)["teams"],
        "checkpoints": index_facts.checkpoints,
        "conflicts": index_facts.conflicts,
        "review_due": index_facts.review_due,
        "forks": len(ledger.forks()),
        "open_forks": _open_forks(sources),
        "acts_unknown": unknown_act_ids,
        "acts_not_for_all": [act.id.hex() for act in not_for_all(ledger)],
        "capped_logs": _capped_log_rows(sources),
        "long_logs": _long_logs(sources),
        "void_records": index_facts.void_records,
        "held_back": held_logs,
        "crowded": sorted(crowded_agencies),
    }


def stopped_status(
    sources: Sources,
    home: Home,
    coming: IncomingEntries | None = None,
    *,
    indexed: bool = True,
    index_trouble: str = "",
) -> StatusAnswer:
    """Return the facts of a node that does not run. `index_trouble` says why its index is behind, if it is."""
    return {
        **ledger_status(sources, indexed=indexed),
        "running": False,
        "last_backup_ms": home.read_backup_ms(),
        "peers": 0,
        "coming": coming,
        "unwell": [
            *failed_part("erasure", why_stopped_node_is_unwiped(home, sources.ledger)),
            *failed_parts(sources, home, index_trouble),
        ],
        "readings": find_waiting_readings(sources),
        "disagreements": [],
        "clock": clock_view(sources.ledger, sources.me, wall_ms(), {}),
    }


def failed_part(part: str, why: str) -> list[FailedPart]:
    """Return the row of one part of a node, or no row if `why` is empty."""
    return [{"part": part, "why": str(why), "told": cast("SentenceParts", serialize_message(why))}] if why else []


def failed_parts(
    sources: Sources, home: Home, index_trouble: str, signing_failure: str = "", bad_addresses: Sequence[str] = ()
) -> list[FailedPart]:
    """Return the parts of a node that do not work, each with its reason.

    Only a daemon knows why its last signature failed, and which addresses in its settings are invalid.
    """
    awaited = sources.ledger.awaited
    why_not_signing = ("" if awaited else why_cannot_sign(home, sources.ledger, sources.me)) or signing_failure
    parts = list_failed_parts(
        index_trouble or _describe_skipped(sources),
        why_not_signing or _why_journal_fails(sources),
        bad_addresses,
        disk=why_unwritable(home.path),
        awaited=awaited,
    )
    return cast("list[FailedPart]", parts)


def find_waiting_readings(sources: Sources) -> WaitingReadings | None:
    """Return what waits in the journal of readings; None if nothing does and there is room, or if it is unreadable."""
    if not isinstance(sources.journal, ReadingJournal):
        return None
    try:
        backlog = sources.journal.backlog()
    except LocalError:  # `failed_parts` reports it
        return None
    if backlog.room_bytes is None or (backlog.room_bytes and not backlog.lines):
        return None
    return {"count": backlog.lines, "size_bytes": backlog.size_bytes, "room_bytes": backlog.room_bytes}


def _why_journal_fails(sources: Sources) -> str:
    try:
        if isinstance(sources.journal, ReadingJournal):
            sources.journal.has_lines()
    except LocalError as error:
        return error.told
    return ""


def _describe_skipped(sources: Sources) -> str:
    """Say how many entries the index lacks because the store is damaged; "" if it lacks none."""
    try:
        count = sources.index.progress(sources.ledger).skipped
    except StorageError as error:
        return error.told
    text = translatable("entries that cannot be read, because the store is damaged: {count}", count=count)
    return with_advice(text, translatable("run hamkor audit on this node folder")) if count else ""


def _open_forks(sources: Sources) -> list[str]:
    """Return the owners of this agency's keys that have signed twice at one position and are not revoked yet."""
    authority = sources.ledger.authority
    node = authority.of(sources.me) if sources.me is not None else None
    if node is None:
        return []
    forked_keys = {key for key, _seq, _proof in sources.ledger.forks()} - {node.key}
    owners = filter(None, map(authority.of, forked_keys))
    return sorted(owner.name for owner in owners if owner.agency == node.agency and owner.ended is None)


def _capped_log_rows(sources: Sources) -> list[CappedLogRow]:
    """Return the certified keys that were proposed as root keys."""
    authority = sources.ledger.authority
    return [
        {
            **author_row(authority, standing.key),
            "by": author_row(authority, proposal.key)["agency"] or proposal.key.hex()[:12],
            "proposal": proposal.id.hex(),
            "room": room,
            "lost": lost,
            "ended": standing.ended is not None,
            "ours": _is_of_own_agency(sources, standing.key),
        }
        for standing, proposal, room, lost in find_capped_logs(sources.ledger)
    ]


def _long_logs(sources: Sources) -> list[str]:
    """Return the owners of this agency's valid keys that would lose entries, now or soon, if proposed as root keys."""
    authority, size_min = sources.ledger.authority, ROOT_ENTRIES_MAX * 9 // 10
    keys = [head.key for head in sources.ledger.heads if head.size >= size_min and not authority.speaks(head.key)]
    return [
        authority.standings[key].name for key in keys if authority.may_write(key) and _is_of_own_agency(sources, key)
    ]


def _is_of_own_agency(sources: Sources, key: PublicKey) -> bool:
    first_root = sources.ledger.authority.first_root
    return sources.me is not None and first_root(key) == first_root(sources.me)


# For a ledger that belongs to no node. A node answers "status" itself, with more facts.
HANDLERS: Handlers = [(StatusRequest.op, lambda sources, _: ledger_status(sources))]
