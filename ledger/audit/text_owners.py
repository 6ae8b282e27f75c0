"""The auditor's own implementation of which agency owns a key's texts, and so may erase them (SPEC.md 14).

It shares no code with `ledger/authority/erasure_orders.py`. An agency is identified by its first root key here.
"""

from functools import cached_property

from keys.signing import PublicKey, verify
from ledger.audit.authority import parse_held_act
from ledger.audit.readership import Readership
from protocol.acts import Act, Admit, Certify, Propose, Remove
from protocol.card import consent_bytes
from protocol.entry import EntryId


class TextOwners:
    """Finds the owners of texts by keys that have standing. Nobody has to keep the texts of other keys."""

    def __init__(self, people: Readership) -> None:
        self._people = people

    def is_owner(self, key: PublicKey, author: PublicKey) -> bool:
        """Return True if `key` belongs to an agency that owns what `author` wrote. Cost: O(acts)."""
        author_agency = self._people.agencies[author]
        consented = set() if author in self._people.roots else self._find_consented_agencies(author)
        owners = (
            consented if author_agency is None or (consented and author_agency not in consented) else {author_agency}
        )
        return self._people.agencies[key] in {self._find_original_agency(owner, author) for owner in owners}

    @cached_property
    def _acts(self) -> dict[EntryId, tuple[PublicKey, Act | None]]:
        """The signer and parsed body of every act, by id."""
        return {act.id: (act.key, parse_held_act(act)) for act in self._people.acts}

    def _find_certificates(self, key: PublicKey) -> list[tuple[PublicKey, Certify]]:
        """Return (signer, certificate) for each act that certifies `key`, whether or not it counts."""
        return [(signer, act) for signer, act in self._acts.values() if isinstance(act, Certify) and act.subject == key]

    def _find_consented_agencies(self, author: PublicKey) -> set[PublicKey]:
        """Return the agencies that certified `author` with its consent, whether or not the certificate counts."""
        roots, standing, agencies = self._people.roots, self._people.judgement.standing, set[PublicKey]()
        for signer, act in self._find_certificates(author):
            admin_certifiers = [
                root
                for root, parent in self._find_certificates(signer)
                if parent.rank == "admin" and parent.agency == act.agency
            ]
            signers = [signer] if signer in roots or act.rank == "admin" else admin_certifiers
            if verify(author, consent_bytes(act.agency), act.consent or b""):
                agencies |= {roots[root] for root in signers if root in roots and standing[root].agency == act.agency}
        return agencies

    def _find_original_agency(self, owner: PublicKey, author: PublicKey) -> PublicKey:
        """Return the first earlier agency with `owner`'s code whose removal names `author`, or else `owner`."""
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
