"""The rules for a laboratory's result. Anybody may sign one, so they refuse nothing: they say how it will be shown."""

from collections.abc import Iterator
from decimal import Decimal
from typing import Final

from ledger.records.field_values import decimal
from node.api.calls.teamwork import ExhibitRow, ResultRow
from node.app.core.session import Session
from node.app.reading.linked import load_linked
from node.app.reading.reader import open_reading
from node.app.writing.change import RecordChange
from node.app.writing.custody import load_exhibit_row
from node.app.writing.drug_difference import compare_drug
from node.app.writing.rules.common import RuleFinding
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.labels import amount_text
from node.text.notices import Notice
from node.text.record_state import sender_name
from protocol.entry import EntryId

_STATED_FIELDS: Final = ("substance", "net_mass_g", "used_g", "report_no")


class ResultRules:
    """Checks the results of one command. Each exhibit is read once, since that is logged if it is marked."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._unit = session.officer.unit or session.officer.agency
        self._rows: dict[EntryId, ExhibitRow | None] = {}

    def check(self, result: RecordChange, exhibit: Target) -> Iterator[RuleFinding]:
        if exhibit.cause:
            text = _("{id} is {state}, so nobody is waiting for this")
            yield RuleFinding(Notice(text.format(id=exhibit.short, state=exhibit.state), kind="not_in_force"))
        row = self._load_row(exhibit)
        if row is None or "past_holders" not in row:  # a node of an earlier release does not say it
            return
        if self._unit not in row["past_holders"]:
            text = _("{unit} has not signed for this exhibit, and the list will say so beside the result.")
            notice = Notice(text.format(unit=self._unit), is_alarm=True, kind="custody")
            yield RuleFinding(notice, question=_("Report the result anyway?"))
        else:
            yield from self._check_masses(result, row)

    def _check_masses(self, result: RecordChange, row: ExhibitRow) -> Iterator[RuleFinding]:
        """What is left and what was used up should make what the unit received, or what an earlier result left."""
        total_g = Decimal(str(result.fields["net_mass_g"])) + Decimal(str(result.fields["used_g"]))
        all_takes = filter(None, (move["take"] for move in row["moves"]))
        takes = [take for take in all_takes if sender_name(take) == self._unit]
        received_g = decimal(takes[-1]["net_mass_g"] if takes else row["net_mass_g"])
        left_earlier_g = [decimal(earlier["net_mass_g"]) for earlier in self._list_own_results(row)]
        if received_g is None or total_g in (received_g, *left_earlier_g):
            return
        text = _("What is left and what was used up make {total}, but your unit received {mass}.")
        text = text.format(total=amount_text(f"{total_g:f}", "g"), mass=amount_text(f"{received_g:f}", "g"))
        yield RuleFinding(Notice(text, is_alarm=True, kind="differs"), question=_("Is this mass right?"))

    def describe_repetition(self, result: RecordChange, exhibit: Target) -> str:
        """Return a sentence if the unit has signed this very result, whose sample would seem to be used up twice."""
        row = self._load_row(exhibit)
        for earlier in self._list_own_results(row) if row else ():
            if all(earlier.get(name) == result.fields[name] for name in _STATED_FIELDS):
                return _("Your unit has reported this result already, as {id}.").format(id=earlier["short"])
        return ""

    def offer_correction(self, result: RecordChange, exhibit: Target) -> Iterator[Notice]:
        """Yield how to correct the exhibit's seizure, if that states another drug."""
        row = self._load_row(exhibit)
        if row is None or not (seizure_id := row.get("seizure")):
            return
        with open_reading(self._session) as node:
            seizures = load_linked(self._session, node, [seizure_id])
        if not seizures or seizures[0].get("masked"):
            text = _("The drug was not compared with the seizure's: that is marked, sealed for others or not here.")
            yield Notice(text)
        elif difference := compare_drug(str(result.fields["substance"]), row, seizures[0]):
            yield difference.to_notice(self._session.officer.agency)

    def _list_own_results(self, row: ExhibitRow) -> list[ResultRow]:
        standing = (result for result in row.get("results", ()) if not result["is_withdrawn"])
        return [result for result in standing if sender_name(result) == self._unit]

    def _load_row(self, exhibit: Target) -> ExhibitRow | None:
        if exhibit.record not in self._rows:
            self._rows[exhibit.record] = load_exhibit_row(self._session, exhibit)
        return self._rows[exhibit.record]
