"""What a proof knows of the people who hand an exhibit over, and what it cannot know (SPEC.md 16).

A proof has one certificate of each signer, and none of anybody else. It has no `team` entries. Where a rule of SPEC.md
11.4 needs more, the signer is taken at their word, and `find_gap` says what was missing.
"""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from keys.signing import PublicKey
from ledger.authority.council import Council
from ledger.authority.evaluate import Authority, Standing
from ledger.authority.units import Voices, owner_of
from ledger.proof.acts import ProofActs
from ledger.proof.verdict import Proved
from ledger.records.document import Operation
from ledger.records.exhibits import RECALL, HandoverRights
from ledger.search.language.folding import fold
from protocol.body import Step, parse_step
from protocol.entry import EntryId

OTHER_CERTIFICATE: Final = "other_certificate"  # the step was signed under a certificate that the proof does not have
TEAM: Final = "team"  # it depends on which agencies belong to a joint team
ADDRESSEE: Final = "addressee"  # it depends on whether the receiver's name means somebody else
STAND_IN: Final = "stand_in"  # it depends on whether a unit had no officers


class ProofSigners(HandoverRights):
    """The rights of a proof's signers, as far as its certificates show them."""

    def __init__(self, acts: ProofActs, entries: Iterable[Proved]) -> None:
        standings = {key: Standing(key, "agency", root.title, root.name, "", ()) for key, root in acts.roots.items()}
        for key, owner in acts.certified.items():
            standings[key] = Standing(
                key, owner.rank, owner.name, owner.agency, owner.unit, owner.roles, owner.by, owner.act.id
            )
        council = Council(acts.members, acts.roots, frozenset(), acts.threshold, {}, {}, ())
        self._authority, self._acts = Authority(standings, {}, council), acts
        self.voices, self.fold = Voices(self._authority.agencies), fold
        steps = {
            proved.entry.id: (proved.entry.key, parse_step(proved.entry.body))
            for proved in entries
            if proved.entry.kind == "step" and proved.entry.body is not None
        }
        self._other_certificates = {  # by the id of the step that names them
            step_id: (key, frozenset(step.acts))
            for step_id, (key, step) in steps.items()
            if step.acts and standings[key].act not in step.acts
        }
        self._likely_units = self._guess_units({step_id: step for step_id, (_key, step) in steps.items()})

    def _guess_units(self, steps: dict[EntryId, Step]) -> dict[tuple[PublicKey, frozenset[EntryId]], str]:
        """Return, for certificates that are not here, the unit for which their owner has signed a receipt.

        Otherwise everything that a transferred officer hands on would seem to come from their former unit.
        """
        addressees = {step_id.hex(): step.fields.get("to") for step_id, step in steps.items() if step.step == "give"}
        units = {}
        for step_id, certificate in self._other_certificates.items():
            to = addressees.get(str(steps[step_id].fields.get("give"))) if steps[step_id].step == "take" else None
            name, owner = fold(str(to or "")).strip(), self._authority.standings[certificate[0]]
            if name and not self._is_called(owner, name):
                units[certificate] = name
        return units

    @property
    def authority(self) -> Authority:
        return self._authority

    def author(self, key: bytes, entry_id: bytes) -> Standing | None:
        standing, other = self._authority.of(PublicKey(key)), self._other_certificates.get(EntryId(entry_id))
        if standing is None or other is None or other not in self._likely_units:
            return standing
        return replace(standing, unit=self._likely_units[other])

    def may_hand_on(self, give: Operation, custodian: Standing) -> bool:
        return owner_of(self.workplace(custodian), self.voices.agencies) in (None, give.agency)

    def _was_known(self, name: str, time_ms: int) -> bool:
        namesakes = (standing for standing in self._authority.standings.values() if self._is_called(standing, name))
        acts = (self._acts.certified[standing.key].act if standing.act else None for standing in namesakes)
        return any(act is None or act.time_ms <= time_ms for act in acts)

    def find_gap(self, step: Operation, give: Operation) -> str:
        """Return what the proof lacks to decide the effect of a `give`, or of a step that answers it; or ""."""
        signer = self.signer(step)
        if signer is None or step.id in self._other_certificates:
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
