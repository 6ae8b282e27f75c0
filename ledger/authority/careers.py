"""Decides under which of a key's certificates each of its entries was written (SPEC.md 11.3).

The present certificate says what a key may do now. But an entry keeps the unit of the certificate that its writer
knew, and the acts that the entry names show which that was. `ledger/entries/postings.py` reads them from the store.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from itertools import chain
from typing import NamedTuple

from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority, Standing, act_of, has_consent, list_certificates
from ledger.authority.units import owner_of
from protocol.acts import Propose, Remove, Revoke
from protocol.entry import EntryId


class Posting(NamedTuple):
    """The certificate under which a key wrote from `first_seq` on, until its next posting."""

    first_seq: int
    certificate: Standing  # with the corrected unit, if a correction applies
    corrected_by: EntryId | None = None  # the certificate whose unit replaces this one's


class UnitCorrection(NamedTuple):
    """A `correction` entry that counts: its signer, and the ids that it names."""

    signer: PublicKey
    refs: Collection[EntryId]


class Careers:
    """All certificates that count for each key, superseded ones too. Cost: O(acts) to build."""

    def __init__(self, authority: Authority, acts: Iterable[ActEntry]) -> None:
        self.authority = authority
        self.acts: dict[EntryId, ActEntry] = {}
        for entry in acts:
            signer = authority.of(entry.key)
            if signer and signer.counts(entry.seq):
                self.acts[entry.id] = entry
        careers_by_key = defaultdict(list)
        for entry, act, certificate in list_certificates(authority, self.acts.values()):
            careers_by_key[certificate.key].append((entry, act, certificate))
        self._staff: dict[str, Sequence[Standing]] = {}
        self._certificates: dict[PublicKey, tuple[Standing, ...]] = {}
        for key, rows in careers_by_key.items():
            if len(rows) > 1:
                present = authority.standings[key]
                rows.sort(key=lambda row: row[0].seq)
                rows.sort(key=lambda row: row[0].key, reverse=True)
                rows.sort(
                    key=lambda row: (
                        row[0].id == present.act,
                        has_consent(row[1]),
                        row[0].key in authority.council.roots,
                    )
                )
                self._certificates[key] = tuple(replace(row[2], ended=present.ended) for row in rows)

    @property
    def recertified(self) -> Collection[PublicKey]:
        """The keys that have several certificates."""
        return self._certificates.keys()

    def of(self, key: PublicKey) -> Sequence[Standing]:
        """Return a key's certificates in ascending order of precedence, so that the present one is last."""
        present = self.authority.of(key)
        return self._certificates.get(key, () if present is None else (present,))

    def list_staff(self, unit: str) -> Sequence[Standing]:
        """Return the officers who can respond for a unit now, or its nodes if there is none. Cost: O(keys), once.

        An officer without a unit speaks for the units of their agency (SPEC.md 11.1).
        """
        if unit not in self._staff:
            authority = self.authority
            owner = owner_of(unit, authority.agencies)
            active = [key for key in authority.standings.values() if key.ended is None]
            serving = [key for key in active if authority.unit_under(key) == unit]
            at_large = [key for key in active if not key.unit and key.agency == owner]
            officers = [key for key in (*serving, *at_large) if key.rank == "officer"]
            self._staff[unit] = officers or [key for key in serving if key.rank == "node"]
        return self._staff[unit]

    @cached_property
    def dissolved_units(self) -> dict[str, list[str]]:
        """The units in which officers served and no unrevoked one serves now, each with their agencies."""
        authority, agencies = self.authority, defaultdict[str, set[str]](set)
        for key in authority.standings:
            for certificate in self.of(key):
                if certificate.rank == "officer" and (unit := authority.unit_under(certificate)):
                    agencies[unit].add(certificate.agency)
        return {unit: sorted(agencies[unit]) for unit in sorted(agencies.keys() - staffed_units(authority))}

    @cached_property
    def acts_by_log(self) -> dict[PublicKey, list[ActEntry]]:
        """The acts that count in the log of each root key and admin, the latest first."""
        logs = defaultdict(list)
        for act in sorted(self.acts.values(), key=lambda act: -act.seq):
            if self.authority.standings[act.key].rank in ("agency", "admin"):
                logs[act.key].append(act)
        return dict(logs)

    @cached_property
    def endings(self) -> dict[PublicKey, list[EntryId]]:
        """For each ended key, its agency's revocations of it, and if that agency is removed, the proposals for that.

        All are listed, because the one that gives the cutoff can change when further acts arrive.
        """
        authority, acts_against = self.authority, defaultdict[object, list[EntryId]](list)
        for entry in chain(*self.acts_by_log.values()):
            match act_of(entry):
                case Revoke(subject=subject):
                    acts_against[authority.standings[entry.key].agency, subject].append(entry.id)
                case Propose(change=Remove(name=name)) if name not in authority.council.members:
                    acts_against[name].append(entry.id)
                case _:
                    continue
        ended = (standing for standing in authority.standings.values() if standing.ended is not None)
        return {old.key: acts_against[old.agency, old.key] + acts_against[old.agency] for old in ended}

    def trace(
        self, key: PublicKey, mentions: Mapping[EntryId, int], corrections: Iterable[UnitCorrection]
    ) -> list[Posting]:
        """Return the postings of a key that has several certificates, in the order of its log.

        `mentions` has, in that order, the ids that its entries name, each with the seq of the first entry that does.
        """
        certificates = self._certificates[key]
        entries = [self.acts[EntryId(certificate.act or b"")] for certificate in certificates]
        starts, best_known = {0: self._find_first(entries)}, -1
        for act_id, seq in mentions.items():
            if (named := self.acts.get(act_id)) is not None:
                known_indexes = [index for index, entry in enumerate(entries) if _is_shown_by(entry, named)]
                if known_indexes and known_indexes[-1] > best_known:
                    best_known = known_indexes[-1]
                    if best_known != starts[max(starts)]:
                        starts[seq] = best_known
        replacements = self.replacements(key, corrections)
        postings = []
        for seq, index in starts.items():
            certificate = certificates[index]
            if (right := replacements.get(certificate.act)) is None:
                postings.append(Posting(seq, certificate))
            else:
                postings.append(Posting(seq, replace(certificate, unit=right.serves), right.act))
        return postings

    def replacements(self, key: PublicKey, corrections: Iterable[UnitCorrection]) -> dict[EntryId | None, Standing]:
        """Return, by the id of each of a key's certificates that was corrected, the one whose unit replaces its own."""
        certificates = self.of(key)
        targets: dict[int, int] = {}
        for signer, refs in corrections:
            named = [index for index, certificate in enumerate(certificates) if certificate.act in refs]
            if named and self._may_correct(signer, certificates[named[-1]]):
                targets |= {index: max(named[-1], targets.get(index, 0)) for index in named[:-1]}
        for index in sorted(targets, reverse=True):  # a certificate that corrects others may be corrected itself
            targets[index] = targets.get(targets[index], targets[index])
        return {certificates[index].act: certificates[target] for index, target in targets.items()}

    def _may_correct(self, signer: PublicKey, right: Standing) -> bool:
        """Return True if `signer` signed the certificate `right`, or is a root key of its agency."""
        first_root = self.authority.council.first_roots.get(signer)
        return signer == right.certifier or (
            first_root is not None and first_root == self.authority.first_root(right.key)
        )

    def _find_first(self, certificates: Sequence[ActEntry]) -> int:
        """Return the index of the lowest of the certificates that were signed without knowledge of any other."""
        for index, certificate in enumerate(certificates):
            earlier_acts = [act for act in self.acts.values() if _is_shown_by(act, certificate)]
            named = [certificate, *(self.acts[ref] for act in earlier_acts for ref in act.refs if ref in self.acts)]
            if not any(_is_shown_by(other, act) for other in certificates if other is not certificate for act in named):
                return index
        raise AssertionError("entries cannot name each other in a circle")


def staffed_units(authority: Authority) -> set[str]:
    """Return the units in which an unrevoked officer serves. Any other unit that had officers is dissolved."""
    standings = authority.standings.values()
    return {authority.unit_under(key) for key in standings if key.rank == "officer" and key.ended is None} - {""}


def _is_shown_by(act: ActEntry, named: ActEntry) -> bool:
    """Return True if whoever holds the act `named` holds `act` too, because it is that or precedes it in its log."""
    return act.key == named.key and act.seq <= named.seq
