"""Who may erase a text (SPEC.md 14): one key of the author's agency closes it, and a second one erases it.

An erasure cannot be undone. So the author's agency is found more strictly here than for the ledger root: an agency
gains no power over a key by taking a removed agency's code, or by certifying a key that consented to another agency.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey, verify
from ledger.authority import Authority
from ledger.authority.council import ActEntry, Council
from protocol.acts import Certify, parse_act
from protocol.card import consent_bytes
from protocol.erasure import Erasure

KEYS_MIN: Final = 2  # so that no key alone destroys anything


class ErasureOrder(NamedTuple):
    """An erasure that counts in its log, of one entry."""

    key: PublicKey
    seq: int
    said: Erasure


def agencies_of(authority: Authority, author: PublicKey, acts: Iterable[ActEntry]) -> frozenset[str]:
    """The codes of the agencies that may erase what a key wrote; mostly one. Cost: O(acts).

    acts: all that are held, void ones included.
    A removed agency whose code another one has taken is written `code#1`, the next such `code#2`, and so on.
    """
    council, own = authority.council, authority.first_root(author)
    certifiers = [] if author in council.roots else list(_certifiers(council, author, tuple(acts)))
    consented = {root for root, act in certifiers if verify(author, consent_bytes(act.agency), act.consent or b"")}
    if own is not None and (own in consented or not consented):
        roots = {own}
    else:
        roots = consented or {root for root, _ in certifiers}
    return frozenset(_label(council, _before_removal(council, root, author)) for root in roots)


def may_erase(authority: Authority, key: PublicKey, agencies: Collection[str]) -> bool:
    """Whether a key is a root key, an admin or a coordinator of one of these agencies (see `agencies_of`)."""
    one, root = authority.of(key), authority.first_root(key)
    if one is None or root is None or _label(authority.council, root) not in agencies:
        return False
    return one.rank in ("agency", "admin") or (one.rank == "officer" and "coordinator" in one.roles)


def agreed(authority: Authority, agencies: Collection[str], words: Iterable[ErasureOrder]) -> tuple[ErasureOrder, ...]:
    """The orders that hold on a text of these agencies: the last one of each key, in order of keys.

    One closes the text; KEYS_MIN erase it.
    """
    last: dict[PublicKey, ErasureOrder] = {}
    for word in words:
        if word.key not in last or last[word.key].seq < word.seq:
            last[word.key] = word
    stand = [word for _, word in sorted(last.items()) if word.said.ground is not None]
    return tuple(word for word in stand if may_erase(authority, word.key, agencies))


def _certifiers(council: Council, key: PublicKey, acts: Sequence[ActEntry]) -> Iterator[tuple[PublicKey, Certify]]:
    """Each certificate for a key by a root key or an admin, void or not, with the first root key of their agency."""
    for signer, act in _certificates(key, acts):
        signers = [signer]
        if signer not in council.roots and act.rank != "admin":
            signers = [by for by, one in _certificates(signer, acts) if (one.rank, one.agency) == ("admin", act.agency)]
        for root in signers:
            if root in council.roots and council.roots[root].name == act.agency:
                yield council.first_roots[root], act


def _certificates(key: PublicKey, acts: Sequence[ActEntry]) -> Iterator[tuple[PublicKey, Certify]]:
    for entry in acts:
        try:
            act = parse_act(entry.body) if entry.body is not None and bytes(key) in entry.body else None
        except FormatError:
            continue  # it has no effect
        if isinstance(act, Certify) and act.subject == key:
            yield entry.key, act


def _namesakes(council: Council, root: PublicKey) -> list[PublicKey]:
    """The first root keys of all agencies that have had the code of this one, in order of admission."""
    code = council.roots[root].name
    return [key for key, agency in council.roots.items() if agency.name == code and council.first_roots[key] == key]


def _before_removal(council: Council, root: PublicKey, author: PublicKey) -> PublicKey:
    """The earlier agency of the same code whose removal names the author, or else `root`.

    A consent names a code and stands in the ledger: a namesake can copy it and certify the key again.
    """
    namesakes = _namesakes(council, root)
    earlier = namesakes[: namesakes.index(root)]
    return next((one for one in earlier if author in council.removed[one][0].cutoffs), root)


def _label(council: Council, root: PublicKey) -> str:
    code = council.roots[root].name
    namesakes = _namesakes(council, root)
    return code if root == namesakes[-1] else f"{code}#{namesakes.index(root) + 1}"
