"""Detects that a node disagrees because it runs version 0.1, which reads some acts differently (SPEC.md 15.2).

Version 0.1 also reads consents in void certificates, and acts that have a `space`. Not every node holds those, so such
nodes diverge for good, even from one another. The old rules are kept here only to explain a difference and advise an
upgrade. `ledger/authority` alone decides what counts.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority import (
    Authority,
    Ended,
    Standing,
    _apply_lowest_cutoff,
    _make_root_standing,
    _select_acts_by_rank,
    _verify_consent,
)
from ledger.authority.council import ActEntry, decide, lower
from ledger.entries.ledger import Ledger, _is_told
from ledger.entries.rows import log_of
from ledger.entries.what_counts import Measure, end_of
from protocol.acts import Act, Certify, Cutoff, Revoke, parse_act
from protocol.reconcile import HeadIndex

_MAY_CERTIFY = {"agency": ("admin", "node", "officer"), "admin": ("node", "officer")}


def reads_as_released(ledger: Ledger, digest: bytes, logs: Collection[PublicKey]) -> bool:
    """Whether this digest prefix is what a node of version 0.1 would have with the entries held here.

    logs: those in which it differs. It may also hold void certificates that are not here, and then lacks only the logs
    that they take away.
    Cost: O(acts + logs), about 30 us each.
    """
    acts = _parsed(ledger)
    theirs = _heads(ledger, _authority(ledger, acts))
    if theirs is not None and theirs.fingerprint().startswith(digest):
        return True
    if not logs or not all(_can_be_taken(ledger, acts, key) for key in logs):
        return False
    return HeadIndex(head for head in ledger.heads if head.key not in logs).fingerprint().startswith(digest)


def counts_as_released(ledger: Ledger, sizes: Mapping[PublicKey, int]) -> bool:
    """Whether these log sizes, which differ from ours, are what version 0.1 would count by our acts."""
    theirs = _authority(ledger, _parsed(ledger))
    for key, size in sizes.items():
        end = 0 if theirs.of(key) is None else end_of(theirs.cutoff(key))
        log = ledger.log(key)
        if size > end or (log is not None and size < min(log.size, end)):
            return False
    return True


def _parsed(ledger: Ledger) -> list[tuple[ActEntry, Act]]:
    """The acts that version 0.1 reads, of those held here."""
    found = []
    for entry in ledger.acts:
        kept = ledger.entry(entry.id) if entry.body is None else None
        body = kept.body if kept is not None else entry.body
        try:
            found.append((entry, parse_act(body or b"")))
        except FormatError:
            continue  # it says nothing to anybody
    return found


def _authority(ledger: Ledger, acts: list[tuple[ActEntry, Act]]) -> Authority:
    """Who has standing, as version 0.1 reads it."""
    council = decide(ledger.charter, acts)
    consents = _consents(acts)
    standings = {key: _make_root_standing(key, council) for key in council.roots}
    revoked: dict[tuple[str, PublicKey], Ended] = {}
    for rank, may in _MAY_CERTIFY.items():
        granted: dict[PublicKey, Standing] = {}
        for entry, act in _select_acts_by_rank(rank, standings, acts):
            agency = standings[entry.key].agency
            if isinstance(act, Certify):
                agreed = act.agency in consents.get(act.subject, {act.agency})
                if act.subject not in standings and act.agency == agency and act.rank in may and agreed:
                    granted[act.subject] = Standing(
                        act.subject, act.rank, act.name, agency, act.unit, act.roles, entry.key, entry.id
                    )
            elif isinstance(act, Revoke):
                held = standings.get(act.subject) or granted.get(act.subject)
                known = revoked.get((agency, act.subject))
                cutoff = Cutoff(act.subject, act.seq, act.id)
                if (held is None or held.rank in may) and (known is None or lower(cutoff, known.cutoff)):
                    revoked[agency, act.subject] = Ended(cutoff, entry.key, entry.id, act.reason)
        standings |= granted
        standings = {
            key: _apply_lowest_cutoff(standing, standings, council, revoked) for key, standing in standings.items()
        }
    return replace(ledger.authority, standings=standings, council=council)


def _consents(acts: list[tuple[ActEntry, Act]]) -> dict[PublicKey, set[str]]:
    """For each key that several agencies certified, the agencies that it consented to, if any."""
    named: dict[PublicKey, set[str]] = {}
    for _, act in acts:
        if isinstance(act, Certify):
            named.setdefault(act.subject, set()).add(act.agency)
    given: dict[PublicKey, set[str]] = {}
    for _, act in acts:
        if isinstance(act, Certify) and len(named[act.subject]) > 1 and _has_consent(act):
            given.setdefault(act.subject, set()).add(act.agency)
    return given


def _has_consent(act: Certify) -> bool:
    return act.consent is not None and _verify_consent(act.subject, act.agency, act.consent)


def _heads(ledger: Ledger, theirs: Authority) -> HeadIndex | None:
    """The heads that our entries would have under authority `theirs`; None if they equal ours."""
    mine = ledger.authority
    keys = {
        key
        for key in mine.standings.keys() | theirs.standings.keys()
        if (mine.admits(key), mine.cutoff(key)) != (theirs.admits(key), theirs.cutoff(key))
        or (mine.of(key) is None) != (theirs.of(key) is None)
    }
    if not keys:
        return None
    heads = [head for head in ledger.heads if head.key not in keys]
    with ledger.storage.read() as view:
        measure = Measure(ledger.network_id, view)
        for log in filter(None, (log_of(view, key) for key in keys)):
            head = measure.head(measure.counting(log, theirs), theirs)
            heads += [head] if _is_told(head, theirs) else []
    return HeadIndex(heads)


def _can_be_taken(ledger: Ledger, acts: list[tuple[ActEntry, Act]], key: PublicKey) -> bool:
    """Whether a void certificate that is not here could take away a key's standing in version 0.1.

    That needs a certifier whose log has ended. A key whose consent is held here cannot lose its standing that way.
    """
    authority = ledger.authority
    ended = any(known.ended is not None and authority.certifies(one) for one, known in authority.standings.items())
    agreed = {act.subject for _, act in acts if isinstance(act, Certify) and _has_consent(act)}
    return ended and any(step.certifier is not None and step.key not in agreed for step in authority.chain(key))
