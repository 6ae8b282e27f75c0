"""Detects that a node disagrees because it runs version 0.1, which reads some acts differently (SPEC.md 15.2).

Version 0.1 also reads consents in void certificates, and acts that have a `space`. Not every node holds those, so such
nodes diverge permanently, even from one another. The old rules are kept here only to explain a difference and advise an
upgrade. `ledger/authority` alone decides what counts.
"""

from collections.abc import Collection, Mapping
from dataclasses import replace

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.council import ActEntry, decide, lower
from ledger.authority.evaluate import (
    Authority,
    Ended,
    Standing,
    _apply_lowest_cutoff,
    _make_root_standing,
    _select_acts_by_rank,
    _verify_consent,
)
from ledger.entries.ledger import Ledger, _is_announced
from ledger.entries.rows import log_of
from ledger.entries.what_counts import Measure, end_of
from protocol.acts import Act, Certify, Cutoff, Revoke, parse_act
from protocol.reconcile import HeadIndex

_MAY_CERTIFY = {"agency": ("admin", "node", "officer"), "admin": ("node", "officer")}


def reads_as_released(ledger: Ledger, digest: bytes, logs: Collection[PublicKey]) -> bool:
    """Return True if a node of version 0.1 would have this digest prefix with the entries that are stored here.

    `logs` are the logs in which that node differs. It may also hold void certificates that are not here, and then lacks
    only the logs that they invalidate. Cost: O(acts + logs), about 30 us each.
    """
    acts = _parse_acts(ledger)
    old_heads = _compute_heads(ledger, _evaluate_by_old_rules(ledger, acts))
    if old_heads is not None and old_heads.fingerprint().startswith(digest):
        return True
    if not logs or not all(_can_lose_standing(ledger, acts, key) for key in logs):
        return False
    return HeadIndex(head for head in ledger.heads if head.key not in logs).fingerprint().startswith(digest)


def counts_as_released(ledger: Ledger, sizes: Mapping[PublicKey, int]) -> bool:
    """Return True if these log sizes, which differ from ours, are what version 0.1 would count with our acts."""
    old_authority = _evaluate_by_old_rules(ledger, _parse_acts(ledger))
    for key, size in sizes.items():
        end = 0 if old_authority.of(key) is None else end_of(old_authority.cutoff(key))
        log = ledger.log(key)
        if size > end or (log is not None and size < min(log.size, end)):
            return False
    return True


def _parse_acts(ledger: Ledger) -> list[tuple[ActEntry, Act]]:
    """Parse the stored acts as version 0.1 does, which includes those that have a `space`."""
    parsed_acts = []
    for entry in ledger.acts:
        stored_entry = ledger.entry(entry.id) if entry.body is None else None
        body = stored_entry.body if stored_entry is not None else entry.body
        try:
            parsed_acts.append((entry, parse_act(body or b"")))
        except FormatError:
            continue  # a malformed act has no effect in any version
    return parsed_acts


def _evaluate_by_old_rules(ledger: Ledger, acts: list[tuple[ActEntry, Act]]) -> Authority:
    """Return the authority that version 0.1 derives from these acts."""
    council = decide(ledger.charter, acts)
    consents = _collect_consents(acts)
    standings = {key: _make_root_standing(key, council) for key in council.roots}
    revoked: dict[tuple[str, PublicKey], Ended] = {}
    for rank, lower_ranks in _MAY_CERTIFY.items():
        granted: dict[PublicKey, Standing] = {}
        for entry, act in _select_acts_by_rank(rank, standings, acts):
            agency = standings[entry.key].agency
            if isinstance(act, Certify):
                has_consented = act.agency in consents.get(act.subject, {act.agency})
                if act.subject not in standings and act.agency == agency and act.rank in lower_ranks and has_consented:
                    granted[act.subject] = Standing(
                        act.subject, act.rank, act.name, agency, act.unit, act.roles, entry.key, entry.id
                    )
            elif isinstance(act, Revoke):
                subject_standing = standings.get(act.subject) or granted.get(act.subject)
                earlier_revocation = revoked.get((agency, act.subject))
                cutoff = Cutoff(act.subject, act.seq, act.id)
                if (subject_standing is None or subject_standing.rank in lower_ranks) and (
                    earlier_revocation is None or lower(cutoff, earlier_revocation.cutoff)
                ):
                    revoked[agency, act.subject] = Ended(cutoff, entry.key, entry.id, act.reason)
        standings |= granted
        standings = {
            key: _apply_lowest_cutoff(standing, standings, council, revoked) for key, standing in standings.items()
        }
    return replace(ledger.authority, standings=standings, council=council)


def _collect_consents(acts: list[tuple[ActEntry, Act]]) -> dict[PublicKey, set[str]]:
    """Return, for each key that several agencies certified, the agencies that it consented to, if any."""
    certifying_agencies: dict[PublicKey, set[str]] = {}
    for _, act in acts:
        if isinstance(act, Certify):
            certifying_agencies.setdefault(act.subject, set()).add(act.agency)
    consents: dict[PublicKey, set[str]] = {}
    for _, act in acts:
        if isinstance(act, Certify) and len(certifying_agencies[act.subject]) > 1 and _has_consent(act):
            consents.setdefault(act.subject, set()).add(act.agency)
    return consents


def _has_consent(act: Certify) -> bool:
    """Return True if the certificate carries its subject's valid consent to the certifying agency."""
    return act.consent is not None and _verify_consent(act.subject, act.agency, act.consent)


def _compute_heads(ledger: Ledger, old_authority: Authority) -> HeadIndex | None:
    """Return the heads that our entries would have under `old_authority`, or None if they equal ours."""
    authority = ledger.authority
    differing_keys = {
        key
        for key in authority.standings.keys() | old_authority.standings.keys()
        if (authority.admits(key), authority.cutoff(key)) != (old_authority.admits(key), old_authority.cutoff(key))
        or (authority.of(key) is None) != (old_authority.of(key) is None)
    }
    if not differing_keys:
        return None
    heads = [head for head in ledger.heads if head.key not in differing_keys]
    with ledger.storage.read() as view:
        measure = Measure(ledger.network_id, view)
        for log in filter(None, (log_of(view, key) for key in differing_keys)):
            head = measure.head(measure.counting(log, old_authority), old_authority)
            if _is_announced(head, old_authority):
                heads.append(head)
    return HeadIndex(heads)


def _can_lose_standing(ledger: Ledger, acts: list[tuple[ActEntry, Act]], key: PublicKey) -> bool:
    """Return True if a void certificate that is not stored here could take away the key's standing in version 0.1.

    That needs a certifier whose log has ended. A key whose consent is held here cannot lose its standing that way.
    """
    authority = ledger.authority
    has_ended_certifier = any(
        standing.ended is not None and authority.certifies(standing_key)
        for standing_key, standing in authority.standings.items()
    )
    consenting_keys = {act.subject for _, act in acts if isinstance(act, Certify) and _has_consent(act)}
    return has_ended_certifier and any(
        standing.certifier is not None and standing.key not in consenting_keys for standing in authority.chain(key)
    )
