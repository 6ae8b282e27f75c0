"""Decides who may erase a text (SPEC.md 14). One key of the author's agency closes it, and a second one erases it.

An erasure cannot be undone, so the author's agency is determined more strictly here than for the ledger root. An agency
gains no power over a key by taking a removed agency's code, or by certifying a key that consented to another agency.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey, verify
from ledger.authority.council import ActEntry, Council
from ledger.authority.evaluate import Authority, Standing
from protocol.acts import Certify, parse_act
from protocol.card import consent_bytes
from protocol.erasure import Erasure

KEYS_MIN: Final = 2  # keys needed to erase a text, so that no single key can destroy anything


class ErasureOrder(NamedTuple):
    """An `erasure` entry that counts and names a given entry: its signer, its seq and its parsed body."""

    key: PublicKey
    seq: int
    said: Erasure


def agencies_of(authority: Authority, author: PublicKey, acts: Iterable[ActEntry]) -> frozenset[str]:
    """Return the codes of the agencies that may erase what `author` wrote; usually there is one. Cost: O(acts).

    `acts` are all stored acts, including void ones. A removed agency whose code another one has taken is written
    `code#1`, the next such `code#2`, and so on.
    """
    council, own_root = authority.council, authority.first_root(author)
    certifiers = [] if author in council.roots else list(_find_certifying_agencies(council, author, tuple(acts)))
    consented = {root for root, act in certifiers if verify(author, consent_bytes(act.agency), act.consent or b"")}
    if own_root is not None and (own_root in consented or not consented):
        roots = {own_root}
    else:
        roots = consented or {root for root, _ in certifiers}
    return frozenset(_format_agency_label(council, _find_original_agency(council, root, author)) for root in roots)


def may_erase(authority: Authority, key: PublicKey, agencies: Collection[str]) -> bool:
    """Return True if `key` is a root key, an admin or a coordinator of one of `agencies` (see `agencies_of`)."""
    standing, root = authority.of(key), authority.first_root(key)
    if standing is None or root is None or _format_agency_label(authority.council, root) not in agencies:
        return False
    return has_say(standing)


def has_say(certificate: Standing | Certify) -> bool:
    """Return True if a rank and roles let a key order the erasure of its agency's texts."""
    return certificate.rank in ("agency", "admin") or (
        certificate.rank == "officer" and "coordinator" in certificate.roles
    )


def agreed(authority: Authority, agencies: Collection[str], words: Iterable[ErasureOrder]) -> tuple[ErasureOrder, ...]:
    """Return the valid orders among `words` to erase a text that `agencies` own, sorted by key.

    Only the latest order of each key is considered, and only if it gives a ground and the key may erase the text. One
    valid order closes the text; KEYS_MIN orders erase it.
    """
    latest_orders: dict[PublicKey, ErasureOrder] = {}
    for order in words:
        if order.key not in latest_orders or latest_orders[order.key].seq < order.seq:
            latest_orders[order.key] = order
    active_orders = [order for _, order in sorted(latest_orders.items()) if order.said.ground is not None]
    return tuple(order for order in active_orders if may_erase(authority, order.key, agencies))


def _find_certifying_agencies(
    council: Council, key: PublicKey, acts: Sequence[ActEntry]
) -> Iterator[tuple[PublicKey, Certify]]:
    """Yield (first root key of the agency, certificate) for each certificate of `key` by a root key or an admin.

    Void certificates are included.
    """
    for signer, act in _find_certificates(key, acts):
        signers = [signer]
        if signer not in council.roots and act.rank != "admin":
            signers = [
                certifier
                for certifier, parent in _find_certificates(signer, acts)
                if (parent.rank, parent.agency) == ("admin", act.agency)
            ]
        for root in signers:
            if root in council.roots and council.roots[root].name == act.agency:
                yield council.first_roots[root], act


def _find_certificates(key: PublicKey, acts: Sequence[ActEntry]) -> Iterator[tuple[PublicKey, Certify]]:
    """Yield (signer, certificate) for each well-formed act that certifies `key`, whether or not it counts."""
    for entry in acts:
        try:
            act = parse_act(entry.body) if entry.body is not None and bytes(key) in entry.body else None
        except FormatError:
            continue  # a malformed act has no effect
        if isinstance(act, Certify) and act.subject == key:
            yield entry.key, act


def _list_agencies_with_same_code(council: Council, root: PublicKey) -> list[PublicKey]:
    """Return the first root keys of all agencies that have had the code of `root`'s agency, in order of admission."""
    code = council.roots[root].name
    return [key for key, agency in council.roots.items() if agency.name == code and council.first_roots[key] == key]


def _find_original_agency(council: Council, root: PublicKey, author: PublicKey) -> PublicKey:
    """Return the first root key of an earlier agency with the same code whose removal names `author`, or else `root`.

    A consent names only a code and is public in the ledger, so a later agency with that code could copy it and certify
    the key again.
    """
    same_code_roots = _list_agencies_with_same_code(council, root)
    earlier_roots = same_code_roots[: same_code_roots.index(root)]
    return next(
        (earlier_root for earlier_root in earlier_roots if author in council.removed[earlier_root][0].cutoffs), root
    )


def _format_agency_label(council: Council, root: PublicKey) -> str:
    """Return the code of the agency whose first root key is `root`, with `#N` added if a later agency took the code."""
    code = council.roots[root].name
    same_code_roots = _list_agencies_with_same_code(council, root)
    return code if root == same_code_roots[-1] else f"{code}#{same_code_roots.index(root) + 1}"
