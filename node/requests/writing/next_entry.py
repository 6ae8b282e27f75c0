"""Answers the request that precedes every signature: may this key write, and where does its next entry go?"""

from collections.abc import Sequence
from typing import Final

from keys.errors import AdmissionError, BusyError, StorageError
from keys.signing import PublicKey
from keys.translatable import either, translatable
from ledger.authority.evaluate import Authority, Standing
from ledger.entries.causal_past import acts_to_name, certificate_to_name
from ledger.entries.clock_check import find_clock_problem
from ledger.entries.ledger import Ledger
from ledger.entries.versions import find_nodes_lacking_any
from node.api.calls.writing import PrepareAnswer, PrepareRequest, StoredRequest
from node.api.submit import log_is_full
from node.home.lost_store import check_store_in_place
from node.requests.core.rows import doubt_row
from node.requests.core.sources import Handlers, Sources
from node.system.clock import wall_ms
from node.text.i18n import noted
from protocol.kinds import KINDS
from protocol.limits import ROOT_ENTRIES_MAX

_ID_BYTES: Final = 32
_AWAITED: Final = noted("this node lost its store and is restoring it from other nodes; try again when it has finished")


def prepare(sources: Sources, request: PrepareRequest) -> PrepareAnswer:
    """Return where a key's next entry goes. Raises AdmissionError if the key may not write an entry of that kind.

    Raises StorageError if there is no room for it, since an entry cannot be taken back once it is signed.
    """
    ledger, key = sources.ledger, PublicKey(request.key)
    standing = _check_may_write(ledger, key, request.kind)
    _check_all_nodes_can_read(sources, request.can)
    log = ledger.log(key)
    if log is not None and log.forked_at is not None:
        raise AdmissionError(
            "forked",
            "the log of {name} is forked at entry {forked_at}; it needs a new key",
            name=standing.name,
            forked_at=log.forked_at,
        )
    if log is not None and log.size >= ROOT_ENTRIES_MAX and ledger.authority.speaks(key):
        raise log_is_full(key)
    check_store_in_place(ledger)
    if ledger.room is not None and not ledger.room.has_room_to_write(ledger.authority, key, log.number if log else -1):
        raise StorageError(
            "the node's disk has no space left, so this cannot be signed or stored until some is freed",
            hint=translatable("free some space, or raise store_mib_max in hamkor.toml"),
        )
    seq, prev, time_ms_min = (0, None, 0) if log is None else (log.size, log.id, log.time_ms)
    is_whole = sources.whole() or (not ledger.awaited and alone(ledger.authority, sources.me))
    return {
        "network_id": ledger.network_id,
        "seq": seq,
        "prev": prev,
        "time_ms_min": time_ms_min,
        "name": standing.name,
        "acts": list(acts_to_name(ledger, key)),
        "certificate": certificate_to_name(ledger, key),
        "whole": is_whole,
        "awaited": _AWAITED if ledger.awaited else "",
        "clock": doubt_row(find_clock_problem(ledger, key, wall_ms() if request.now_ms is None else request.now_ms)),
    }


def is_stored(sources: Sources, request: StoredRequest) -> bool:
    return len(request.id) == _ID_BYTES and sources.ledger.entry(request.id) is not None


def _check_may_write(ledger: Ledger, key: PublicKey, kind: str) -> Standing:
    """Check that a key is certified, is not revoked, and has a rank that may write this kind. Return its standing."""
    standing = ledger.authority.of(key)
    if standing is None and ledger.awaited:
        raise BusyError(_AWAITED, hint=translatable("see hamkor status"))
    if standing is None:
        raise AdmissionError(
            "uncertified",
            "key {key} has no certificate on this node",
            key=key.hex()[:12],
            hint=translatable(
                "have its card certified by its agency ({command}), and let this node receive the certificate",
                command="hamkor certify",
            ),
        )
    if standing.ended is not None and standing.ended.reason == "stolen":
        raise AdmissionError("revoked", "the key of {name} was revoked: it was reported stolen", name=standing.name)
    if standing.ended is not None:
        is_root = standing.rank == "agency"  # only the council can replace it
        hint = None if is_root else translatable("run hamkor rekey and have the new key certified")
        raise AdmissionError("revoked", "the key of {name} was revoked", name=standing.name, hint=hint)
    allowed = KINDS[kind].writers if kind in KINDS else (standing.rank,)
    if standing.rank not in allowed:
        raise AdmissionError(
            "rank",
            "{name} has the rank {rank}; entries of kind {kind} can be written only by: {allowed}",
            name=standing.name,
            rank=translatable(standing.rank),
            kind=kind,
            allowed=either(allowed),
        )
    return standing


def _check_all_nodes_can_read(sources: Sources, capabilities: Sequence[str]) -> None:
    """Raise AdmissionError if a certified node lacks a capability that it needs to understand the new act."""
    outdated = (
        find_nodes_lacking_any(sources.ledger, capabilities, sources.me, sources.programs()) if capabilities else {}
    )
    if outdated:
        standings = sources.ledger.authority.standings
        raise AdmissionError(
            "behind",
            "these nodes are too old to understand this act, and would still accept the entries that it makes void: "
            "{nodes}; upgrade or revoke them first",
            nodes=", ".join(standings[node].name for node in outdated if node in standings),
        )


def alone(authority: Authority, me: PublicKey | None) -> bool:
    """Return whether no other node is certified. In that case no node can hold an entry that this one lacks."""
    return not any(authority.is_node(key) for key in authority.standings if key != me)


HANDLERS: Handlers = [PrepareRequest.answered_by(prepare), StoredRequest.answered_by(is_stored)]
