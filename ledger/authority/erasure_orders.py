"""Whose word lets a text go (SPEC.md 14): one key of the author's agency closes it, a second one erases it."""

from collections.abc import Collection, Iterable
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority import Authority
from ledger.authority.council import ActEntry
from protocol.acts import Certify, parse_act
from protocol.erasure import Erasure

KEYS_MIN: Final = 2  # so that no key alone destroys anything


class ErasureOrder(NamedTuple):
    """An erasure that counts in its log, of one entry."""

    key: PublicKey
    seq: int
    said: Erasure


def agencies_of(authority: Authority, author: PublicKey, acts: Iterable[ActEntry]) -> frozenset[str]:
    """The agencies that answer for what a key wrote: its own; where its certificates are void, those who gave them.

    acts: all that are held. Who holds entries of such a key holds its certificates: else they were never admitted.
    """
    standing = authority.of(author)
    if standing is not None:
        return frozenset({standing.agency})
    certified: dict[PublicKey, set[tuple[PublicKey, str]]] = {}
    for entry in acts:
        if (act := _certificate(entry)) is not None:
            certified.setdefault(act.subject, set()).add((entry.key, act.agency))
    found: set[str] = set()
    seen, left = {author}, [author]
    while left:
        for signer, agency in certified.get(left.pop(), ()):
            one = authority.of(signer)
            found |= {agency} if one is not None and one.agency == agency else set()
            if one is None and signer not in seen:  # its own certificates are void, too
                seen.add(signer)
                left.append(signer)
    return frozenset(found)


def _certificate(entry: ActEntry) -> Certify | None:
    try:
        act = parse_act(entry.body or b"")
    except FormatError:
        return None
    return act if isinstance(act, Certify) else None


def may_erase(authority: Authority, key: PublicKey, agencies: Collection[str]) -> bool:
    """Whether a key's word counts on what is these agencies': their root keys, admins and coordinators have one."""
    one = authority.of(key)
    if one is None or one.agency not in agencies:
        return False
    return one.rank in ("agency", "admin") or (one.rank == "officer" and "coordinator" in one.roles)


def agreed(authority: Authority, agencies: Collection[str], words: Iterable[ErasureOrder]) -> tuple[ErasureOrder, ...]:
    """The words by which a text that is these agencies' is to go, one for each key: its last, in order of keys.

    One closes it; KEYS_MIN erase it. What else the same keys say changes nothing.
    """
    last: dict[PublicKey, ErasureOrder] = {}
    for word in words:
        if word.key not in last or last[word.key].seq < word.seq:
            last[word.key] = word
    stand = [word for _, word in sorted(last.items()) if word.said.ground is not None]
    return tuple(word for word in stand if may_erase(authority, word.key, agencies))
