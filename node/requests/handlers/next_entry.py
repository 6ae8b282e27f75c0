"""The request before every signature: may this key write, and where does its next entry go?"""

from typing import Final

from keys.errors import AdmissionError, BusyError, FormatError
from keys.signing import PublicKey
from keys.translatable import either, told
from ledger.authority.evaluate import Authority
from ledger.entries.causal_past import acts_to_name
from ledger.entries.clock_check import doubt
from ledger.entries.versions import cannot_read
from node.api.arguments import Request
from node.api.submit import log_is_full
from node.requests.views.sources import Sources
from node.system.clock import wall_ms
from node.text.i18n import noted
from protocol.codec import Value
from protocol.kinds import KINDS
from protocol.limits import ROOT_ENTRIES_MAX

_AWAITED: Final = noted(
    "this node lost its store and gets it back from the others: write again when hamkor status says that it is well"
)


def prepare(sources: Sources, request: Request) -> Value:
    """Where the next entry of `key`'s log goes, if the key may write entries of `kind`.

    can: the capabilities that every node must have, or it would read the acts differently.
    """
    key = request.get("key")
    if not isinstance(key, bytes) or len(key) != 32:
        raise FormatError('"key" is a public key of 32 bytes')
    kind = str(request.get("kind", "record"))
    public = PublicKey(key)
    standing = sources.ledger.authority.of(public)
    if standing is None and sources.ledger.awaited:
        raise BusyError(_AWAITED)
    if standing is None:
        raise AdmissionError(
            "uncertified",
            "key {key} has no certificate here; have its card certified by its agency (hamkor certify), and let this "
            "node receive the certificate",
            key=key.hex()[:12],
        )
    if standing.ended is not None and standing.ended.reason == "stolen":
        raise AdmissionError("revoked", "the key of {name} was revoked: it was reported stolen", name=standing.name)
    if standing.ended is not None:
        raise AdmissionError(
            "revoked",
            "the key of {name} was revoked; run hamkor rekey and have the new key certified",
            name=standing.name,
        )
    allowed = KINDS[kind].writers if kind in KINDS else (standing.rank,)
    if standing.rank not in allowed:
        raise AdmissionError(
            "rank",
            "{name} is of rank {rank}; entries of kind {kind} are by {allowed}",
            name=standing.name,
            rank=told(standing.rank),
            kind=kind,
            allowed=either(allowed),
        )
    _check_all_read(sources, request.get("can"))
    log = sources.ledger.log(public)
    if log is not None and log.forked_at is not None:
        raise AdmissionError(
            "forked",
            "the log of {name} is forked at entry {forked_at}; it needs a new key",
            name=standing.name,
            forked_at=log.forked_at,
        )
    if log is not None and log.size >= ROOT_ENTRIES_MAX and sources.ledger.authority.speaks(public):
        raise log_is_full(public)
    return {
        "network_id": sources.ledger.network_id,
        "seq": log.size if log is not None else 0,
        "prev": log.id if log is not None else None,
        "time_ms_min": log.time_ms if log is not None else 0,
        "name": standing.name,
        "acts": list(acts_to_name(sources.ledger, public)),
        "whole": sources.whole() or (not sources.ledger.awaited and alone(sources.ledger.authority, sources.me)),
        "awaited": _AWAITED if sources.ledger.awaited else "",
        "clock": _doubt(sources, public, request),
    }


def _check_all_read(sources: Sources, words: Value) -> None:
    """Raises AdmissionError where a certified node would not know the act that is to be signed."""
    needed = [word for word in words if isinstance(word, str)] if isinstance(words, list) else []
    behind = cannot_read(sources.ledger, needed, sources.me, sources.programs()) if needed else {}
    if behind:
        names = [
            sources.ledger.authority.standings[node].name
            for node in behind
            if node in sources.ledger.authority.standings
        ]
        raise AdmissionError(
            "behind",
            "these nodes do not know this act, and would let count what it ends: {nodes}; upgrade them first, or "
            "revoke them",
            nodes=", ".join(names),
        )


def _doubt(sources: Sources, key: PublicKey, request: Request) -> Value:
    """Any doubt about the clock that `key` will sign by: the caller's "now_ms", or else ours."""
    now_ms = request.get("now_ms")
    found = doubt(sources.ledger, key, now_ms if type(now_ms) is int else wall_ms())
    return None if found is None else found._asdict()


def alone(authority: Authority, me: PublicKey | None) -> bool:
    """Whether no other node is certified: then none holds anything that is not here."""
    return not any(authority.is_node(key) for key in authority.standings if key != me)
