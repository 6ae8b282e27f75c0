"""The auditor's own reading of which agency owns a key's texts, and so may erase them (SPEC.md 14).

It shares nothing with `ledger/authority/erasure_orders.py`. An agency is named by its first root key here.
"""

from functools import cached_property

from keys.signing import PublicKey, verify
from ledger.audit.authority import read_act
from ledger.audit.readership import Readership
from protocol.acts import Act, Admit, Certify, Propose, Remove
from protocol.card import consent_bytes
from protocol.entry import EntryId


class TextOwners:
    """Answers for keys that have standing: nobody has to keep the texts of others."""

    def __init__(self, people: Readership) -> None:
        self._people = people

    def is_owner(self, key: PublicKey, author: PublicKey) -> bool:
        """Whether `key` is of an agency that owns what `author` wrote. Cost: O(acts)."""
        own = self._people.agencies[author]
        consented = set() if author in self._people.roots else self._consented(author)
        owners = consented if own is None or (consented and own not in consented) else {own}
        return self._people.agencies[key] in {self._before_removal(owner, author) for owner in owners}

    @cached_property
    def _acts(self) -> dict[EntryId, tuple[PublicKey, Act | None]]:
        return {held.id: (held.key, read_act(held)) for held in self._people.acts}

    def _certificates(self, key: PublicKey) -> list[tuple[PublicKey, Certify]]:
        return [(by, act) for by, act in self._acts.values() if isinstance(act, Certify) and act.subject == key]

    def _consented(self, author: PublicKey) -> set[PublicKey]:
        """The agencies that certified a key with its consent, in an act that counts or not."""
        roots, standing, agencies = self._people.roots, self._people.judgement.standing, set[PublicKey]()
        for by, act in self._certificates(author):
            above = [root for root, one in self._certificates(by) if one.rank == "admin" and one.agency == act.agency]
            signers = [by] if by in roots or act.rank == "admin" else above
            if verify(author, consent_bytes(act.agency), act.consent or b""):
                agencies |= {roots[root] for root in signers if root in roots and standing[root].agency == act.agency}
        return agencies

    def _before_removal(self, owner: PublicKey, author: PublicKey) -> PublicKey:
        """The first agency under the owner's code whose removal names the author, up to the owner itself."""
        code = self._people.judgement.standing[owner].agency
        holder = next((agency.key for agency in self._people.charter.agencies if agency.name == code), None)
        for proposal in self._people.judgement.passed:
            match self._acts[proposal][1]:
                case Propose(Admit(agency)) if agency.name == code:
                    holder = agency.key
                case Propose(Remove(name=name, cutoffs=cutoffs)) if name == code and holder is not None:
                    if holder == owner or any(cutoff.key == author for cutoff in cutoffs):
                        return holder
                case _:
                    continue
        return owner
