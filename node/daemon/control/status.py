"""The facts that only a running node knows, for the answers to "status" and "peers"."""

from collections import Counter
from typing import Final, cast

from keys.signing import PublicKey
from keys.translatable import serialize_message
from ledger.authority.evaluate import Standing
from node.api.calls.checkpoints import EntryBacklog
from node.api.calls.operating import PeerRow, PeersAnswer, PeerTraffic, StrangerRow
from node.api.calls.rows import IncomingEntries, SentenceParts
from node.api.calls.status import DisagreeingNode, StatusAnswer
from node.daemon.driver import Driver
from node.daemon.health_watch import own_clock
from node.engine.link_choice import is_metered
from node.home.last_seen import cut_off_ms
from node.home.layout import why_settings_are_invalid
from node.requests.core.rows import author_row
from node.requests.core.sources import Sources
from node.requests.status.handler import IndexFacts, failed_part, failed_parts, find_waiting_readings, ledger_status
from node.system.clock import now, wall_ms
from node.text.clock_warnings import is_clock_wrong
from protocol.limits import CLOCK_OFF_MS
from protocol.version import UNKNOWN, Version, troubles_of

_LOGS_MAX: Final = 20  # that are listed of those in which two nodes differ


def running_status(
    driver: Driver,
    sources: Sources,
    counts: dict[str, int] | None,
    unreadable: str,
    index_facts: IndexFacts | None = None,
) -> StatusAnswer:
    """Return the facts of a running node.

    `counts` and `index_facts` are as for `ledger_status`. `unreadable` says why the index cannot be read.
    """
    index_trouble = driver.indexing.trouble() or unreadable or driver.indexing.describe_silence()
    service_failures = dict.fromkeys(driver.services.failures().values())
    return {
        **ledger_status(sources, counts, indexed=not unreadable, index_facts=index_facts),
        "running": True,
        "last_backup_ms": driver.home.read_backup_ms(),
        "peers": len(driver.engine.peers),
        "far": len(driver.reach.far()),
        "failure": str(driver.engine.failure or driver.ledger.damage) or None,
        "failed_services": [cast("SentenceParts", serialize_message(reason)) for reason in service_failures],
        "unwell": [
            *failed_part("store", driver.rescue.describe()),
            *failed_part("erasure", driver.wiper.describe_failure()),
            *failed_parts(sources, driver.home, index_trouble, driver.own.failure, driver.dialler.wrong),
            *failed_part("peers", _why_proxy_fails(driver)),
            *failed_part("settings", why_settings_are_invalid(driver.home)),
        ],
        "readings": find_waiting_readings(sources),
        "disagreements": disagreements(driver),
        "clock": own_clock(driver),
        "cut_off_ms": _cut_off_ms(driver),
        "refused_by": _refused_by(driver),
        "offline": driver.offline,
        "unlinked": sorted(driver.unlinked),
        "not_heard": sources.absent(),
        "coming": cast("IncomingEntries | None", driver.coming()),
        "files_only_here": len(driver.traffic.copies.only_here | driver.sealed_copies.copies.only_here),
        "projected": 0 if unreadable else max(0, driver.ledger.arrival() - driver.indexing.missing()),
        "addresses": list(driver.transport.addresses) if driver.transport is not None else [],
        "bytes_sent": driver.bytes_sent,
        "bytes_received": driver.bytes_received,
        "memory_items": driver.engine.size(),
    }


def _why_proxy_fails(driver: Driver) -> str:
    """Return why the proxy is unusable, if the node has no link. With a link, it may dial nobody."""
    return "" if driver.transport is None or driver.engine.peers or driver.offline else driver.transport.proxy_trouble()


def _refused_by(driver: Driver) -> list[str]:
    """Return the names of the nodes that refuse this one, if no other accepts it."""
    keys = set() if driver.engine.peers or driver.offline else driver.dialler.refusing_nodes()
    return sorted(author_row(driver.ledger.authority, key)["name"] or key.hex()[:12] for key in keys)


def _cut_off_ms(driver: Driver) -> int | None:
    """Return since when the node has had no link, if that is more than a day ago and it wants one."""
    if driver.engine.peers or driver.offline:
        return None
    return cut_off_ms(driver.ledger, driver.signer.public, driver.last_heard, driver.unlinked, wall_ms())


def disagreements(driver: Driver) -> list[DisagreeingNode]:
    """Return the nodes that still differ from this one after a full exchange, sorted by key."""
    authority = driver.ledger.authority
    return [
        {
            **author_row(authority, node),
            "since_ms": disagreement.since_ms,
            "logs": [author_row(authority, key) for key in sorted(disagreement.logs)[:_LOGS_MAX]],
            "differing": len(disagreement.logs),
        }
        for node, disagreement in sorted(driver.engine.disagreements.found.items())
    ]


def list_peers(driver: Driver, sources: Sources) -> PeersAnswer:
    """Return the state of the link to every other node, and the keys that were refused."""
    versions = driver.fleet.programs()
    backlogs = sources.checkpoints.lacks({key: driver.fleet.held(key) for key in versions})
    refusals: dict[PublicKey, Counter[str]] = {}
    for (key, reason), count in driver.engine.past_refusals.items():
        refusals.setdefault(key, Counter())[reason] = count
    trusts_own_clock = not is_clock_wrong(own_clock(driver))
    answer: PeersAnswer = {
        "peers": [
            _peer_row(
                driver,
                standing,
                versions.get(key),
                backlogs.get(key),
                refusals.get(key, Counter()),
                trusts_own_clock=trusts_own_clock,
            )
            for key, standing in sorted(driver.ledger.authority.standings.items())
            if standing.rank == "node" and key != driver.signer.public
        ],
        "strangers": cast("list[StrangerRow]", driver.strangers.view()),
    }
    if is_metered(driver.home.settings.links):
        answer["metered"] = True
    return answer


def _peer_row(
    driver: Driver,
    standing: Standing,
    known_version: Version | None,
    backlog: EntryBacklog | None,
    refusals: Counter[str],
    *,
    trusts_own_clock: bool,
) -> PeerRow:
    """Return the row of one node. `known_version` is None if it is revoked; `refusals` are those of earlier links."""
    key = standing.key
    peer = driver.engine.peers.get(key)
    version = peer.runs if peer is not None and peer.runs is not None else known_version or UNKNOWN
    if peer is not None:
        refusals.update(peer.counted())
    row: PeerRow = {
        "key": key.hex(),
        "name": standing.name,
        "unit": standing.unit,
        "agency": standing.agency,
        "program": version.program,
        "can": list(version.can),
        "up": peer is not None,
        "unlinked": driver.is_unlinked(key),
        "refused": dict(refusals),
        "banned": driver.engine.is_banned(key, now()),
        "heard_ms": wall_ms() if peer is not None else driver.last_heard.get(key),
        "ended": known_version is None,
        "has_run": driver.ledger.heads.get(key).size > 0,
        "lacks": backlog,
        "troubles": _list_troubles(version, peer.ahead_ms if peer is not None and trusts_own_clock else None),
        **cast("PeerTraffic", driver.link_view(key)),
    }
    if peer is None:
        return row
    return {
        **row,
        "since_ms": peer.since_ms,
        "same_ms": peer.same_ms,
        "ahead_ms": peer.ahead_ms,
        "eager": peer.eager,
        "admitted": peer.admitted,
        "duplicates": peer.duplicates,
        "owed": len(peer.to_send),
    }


def _list_troubles(version: Version, ahead_ms: int | None) -> list[str] | None:
    """Return the faults that a node reports, plus "clock" if its clock is off from ours; None if nothing is known."""
    reported = troubles_of(version)
    if ahead_ms is not None and abs(ahead_ms) > CLOCK_OFF_MS:
        return sorted({*(reported or ()), "clock"})
    return None if reported is None else list(reported)
