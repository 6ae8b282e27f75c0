"""What a proof knows of the people who hand an exhibit over, and what it cannot know (SPEC.md 16).

A proof has one certificate of each signer, and none of anybody else. It has no `team` entries. Where a rule of SPEC.md
11.4 needs more, the signer is taken at their word, and `find_gap` says what was missing. No unit is ever guessed.
"""

from collections.abc import Sequence
from dataclasses import replace
from typing import Final

from keys.signing import PublicKey
from ledger.authority.council import Council
from ledger.authority.evaluate import Authority, Standing
from ledger.authority.units import Voices, owner_of
from ledger.proof.acts import ProofActs
from ledger.proof.verdict import Proved
from ledger.records.document import Operation
from ledger.records.exhibit_accounts import ACCOUNT, RESULT
from ledger.records.exhibits import RECALL, ExhibitHandoverRights
from ledger.records.holder_statements import CUSTODY_STEPS
from ledger.search.language.folding import fold
from protocol.body import Step, parse_step
from protocol.entry import Entry, EntryId

OTHER_CERTIFICATE: Final = "other_certificate"  # the step was signed under a certificate that the proof does not have
TEAM: Final = "team"  # it depends on which agencies belong to a joint team
ADDRESSEE: Final = "addressee"  # it depends on whether the receiver's name means somebody else
STAND_IN: Final = "stand_in"  # it depends on whether a unit had no officers
_UNKNOWN: Final = "?"  # begins the name of a place that the proof cannot name. No unit's code has it


class ProofSigners(ExhibitHandoverRights):
    """The rights of a proof's signers, as far as its certificates show them. `entries` begin with the registration."""

    def __init__(self, acts: ProofActs, entries: Sequence[Proved]) -> None:
        standings = {key: Standing(key, "agency", root.title, root.name, "", ()) for key, root in acts.roots.items()}
        for key, owner in acts.certified.items():
            standings[key] = Standing(
                key, owner.rank, owner.name, owner.agency, owner.unit, owner.roles, owner.by, owner.act.id
            )
        council = Council(acts.members, acts.roots, frozenset(), acts.threshold, {}, {}, ())
        self._authority, self._acts = Authority(standings, {}, council), acts
        self.voices, self.fold = Voices(self._authority.agencies), fold
        creation, *others = (proved.entry for proved in entries)
        parsed = ((entry, parse_step(entry.body)) for entry in others if entry.kind == "step" and entry.body)
        steps = [(entry, step) for entry, step in parsed if step.step in CUSTODY_STEPS]
        named_acts = [(creation, creation.refs), *((entry, step.acts) for entry, step in steps)]
        self._uncertain_ids = {entry.id for entry, ids in named_acts if ids and standings[entry.key].act not in ids}
        self._places = {entry_id: _UNKNOWN + entry_id.hex() for entry_id in self._uncertain_ids}
        self._knows_no_places = False  # then all steps count as those of one place, and only their order is used
        if self._uncertain_ids:
            self._follow_receipts(creation, steps)

    def _follow_receipts(self, creation: Entry, steps: Sequence[tuple[Entry, Step]]) -> None:
        """Put a step in the place of the receipt that it names, if the certificate of either is not here."""
        receipts = {entry.id.hex(): entry for entry, step in steps if step.step == "take"}
        receipts[creation.id.hex()] = creation
        for entry, step in steps:
            if step.step not in ("give", RESULT, ACCOUNT):
                continue
            named = step.fields.get("after", creation.id.hex() if "for_unit" in step.fields else None)
            receipt = receipts.get(str(named))
            if receipt is None:  # a result that says what it saw names none only if its unit has none
                self._knows_no_places |= named is not None or step.step != RESULT or step.saw is None
            elif not self._uncertain_ids.isdisjoint((entry.id, receipt.id)):
                self._places[entry.id] = self.workplace(self.author(receipt.key, receipt.id))

    @property
    def authority(self) -> Authority:
        return self._authority

    def author(self, key: bytes, entry_id: bytes) -> Standing | None:
        """Return a certificate without its `act` for an entry that was written under one that is not here."""
        standing = self._authority.of(PublicKey(key))
        place = _UNKNOWN if self._knows_no_places else self._places.get(EntryId(entry_id))
        if standing is None or place is None:
            return standing
        if entry_id in self._uncertain_ids:
            return replace(standing, unit=place, rank="officer", act=None)
        return replace(standing, unit=place)

    def is_surely_holder(self, statement: Operation, receipt: Operation) -> bool:
        """Return whether a result or an account that follows a receipt is known to be by that receipt's unit."""
        if not self._knows_no_places or statement.fields.get("after") == receipt.id.hex():
            return True
        steps = (statement, receipt)
        places = {self.workplace(self._authority.of(PublicKey(step.author))) for step in steps}
        return len(places) == 1 and self._uncertain_ids.isdisjoint(step.id for step in steps)

    def may_take(self, give: Operation, taker: Standing | None) -> bool:
        if taker is None or not _is_uncertain(taker):
            return super().may_take(give, taker and self._authority.of(taker.key))
        owner = owner_of(fold(str(give.fields.get("to"))).strip(), self.voices.agencies)
        return taker.key != give.author and owner in (None, taker.agency)

    def may_reclaim(self, custodian: Standing, officer: Standing | None) -> bool:
        if officer is None or not any(side.unit.startswith(_UNKNOWN) for side in (custodian, officer)):
            return super().may_reclaim(custodian, officer)
        own = self._authority.standings[officer.key]
        return officer.agency == custodian.agency or _is_uncertain(officer) or self._is_in_team(own)

    def may_hand_on(self, give: Operation, custodian: Standing) -> bool:
        return owner_of(self.workplace(custodian), self.voices.agencies) in (None, give.agency)

    def _was_known(self, name: str, time_ms: int) -> bool:
        namesakes = (standing for standing in self._authority.standings.values() if self._is_called(standing, name))
        acts = (self._acts.certified[standing.key].act if standing.act else None for standing in namesakes)
        return any(act is None or act.time_ms <= time_ms for act in acts)

    def find_gap(self, step: Operation, give: Operation) -> str:
        """Return what the proof lacks to decide the effect of a step. `give` is the one that it answers, or itself."""
        signer = self._authority.of(PublicKey(step.author))
        if signer is None or step.id in self._uncertain_ids:
            return OTHER_CERTIFICATE
        if step.step in ("give", "reclaim"):
            return STAND_IN if "for_unit" in give.fields else ""
        if step.author == give.author:
            return ""
        if step.step == RECALL:
            return TEAM if self.may_recall(give, signer) and self._is_in_team(signer) else ""
        return self._find_gap_of_receiver(give, signer)

    def _find_gap_of_receiver(self, give: Operation, signer: Standing) -> str:
        if not self.may_take(give, signer):
            return ""  # further certificates and teams could only exclude more people
        to = give.fields.get("to")
        name = fold(to).strip() if isinstance(to, str) else ""
        if self._is_called(signer, name):
            return TEAM if name == signer.unit and self._is_in_team(signer) else ""
        speaks_for_agency = not signer.unit and owner_of(name, self.voices.agencies) == signer.agency
        return "" if speaks_for_agency else ADDRESSEE

    def _is_in_team(self, signer: Standing) -> bool:
        return owner_of(self.workplace(signer), self.voices.agencies) is None


def _is_uncertain(signer: Standing) -> bool:
    return signer.rank == "officer" and signer.act is None
