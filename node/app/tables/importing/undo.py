"""Works out what takes back the entries that one command has signed, as far as nobody has built on them since."""

from collections.abc import Iterator, Sequence
from itertools import islice
from typing import cast

from ledger.records.document import LINK
from ledger.records.handling import handling_level, is_weaker, keep_mark
from ledger.records.imported import EDITION, absence_reason, register_name, row_content
from node.api.calls.records import HistoryRow, ShowRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.merging.three_way import ThreeWayMerge
from node.app.reading.reader import open_reading
from node.app.tables.importing.options import PlannedRow
from node.app.tables.importing.planned_rows import describe_changes, describe_gone, list_rows
from node.app.tables.importing.record_facts import RecordFacts, RecordReader, list_tag_changes
from node.app.tables.importing.row_changes import Step, read_steps_in_parts
from node.app.tables.importing.updated_alerts import name_remaining_updates
from node.app.tables.importing.worked_on import describe_kept_records, find_work_on_rows
from node.app.writing.change import CommandNames
from node.app.writing.gate.dependents import is_edit
from node.app.writing.large_plan import LargePlan
from node.app.writing.path import WriteBatch
from node.app.writing.review import Presentation
from node.text.i18n import _
from node.text.labels import describe_tag_or_link
from node.text.notices import Notice
from node.text.record_state import warn_of_restored_alerts
from node.text.review import ReviewQuestion
from protocol.codec import Value


class UndoPlan:
    """`entries` has (record, its own id or that of a step on it). `sentence` is the reason that the new steps give.

    They also name `edition`, if they take back a change to many records.
    """

    def __init__(
        self,
        session: Session,
        reader: RecordReader,
        entries: Sequence[tuple[bytes, bytes]],
        sentence: str,
        *,
        edition: str = "",
    ) -> None:
        self._session, self._reader, self._sentence, self._edition = session, reader, sentence, edition
        reader.load([record for record, _entry in entries], with_fields=True, with_remarks=True)
        created = [record for record, entry in entries if record == entry and reader.stands(record)]
        self.kept: dict[bytes, str] = {}  # why something that the edition did to a record is not taken back
        self._keep_worked_on(created)
        self.retracted = [record for record in created if record not in self.kept]
        self.restored: list[bytes] = []
        self.reverted: dict[bytes, PlannedRow] = {}
        self.withdrawn: list[bytes] = []  # the records whose open proposals are withdrawn
        self.proposed: dict[bytes, PlannedRow] = {}  # those for which the values before an accepted one are proposed
        self.steps: list[Step] = [(record, "retract", {"reason": sentence}) for record in self.retracted]
        changed = {facts.record: facts for facts in reader.list_facts(one for one, entry in entries if one != entry)}
        for record, entry in ((record, entry) for record, entry in entries if record != entry):
            if (facts := changed.get(record)) is None:
                continue
            if steps := [step for step in facts.history if entry.hex().startswith(step["short"])]:
                self.steps += self._take_back(facts, steps[0])
            elif entry.hex() in facts.target.proposals:
                self.withdrawn.append(record)
                self.steps.append((record, "decline", {"proposal": entry.hex()}))
                if facts.target.cause == "retracted":  # a proposal to retract stays open when it is followed
                    self.steps += self._take_back_accepted(facts, entry.hex())
            elif facts.target.agency != reader.agency:
                self.steps += self._take_back_accepted(facts, entry.hex())
        if edition:
            self.steps = [(record, name, {**fields, EDITION: edition}) for record, name, fields in self.steps]

    def __bool__(self) -> bool:
        return bool(self.steps)

    def _keep_worked_on(self, created: Sequence[bytes]) -> None:
        """A correction that has been taken back is no work, so the values decide, and not the steps."""
        edited = {facts.record: facts for facts in self._reader.list_touched(created) if _differs_from_row(facts)}
        for work in find_work_on_rows(self._session, self._reader, created):
            if not (work.is_correction and work.is_own) or work.record in edited:
                self.kept.setdefault(work.record, work.text)
        for row in map(self._reader.rows.__getitem__, created):
            if row["has_remarks"] and row["type"] != "alert":  # a remark must not keep somebody wanted by mistake
                self.kept.setdefault(row["record"], _("It has a comment or a file."))

    def _take_back_accepted(self, facts: RecordFacts, proposal: str) -> Iterator[Step]:
        """Propose what the record said before its agency accepted a proposal. A declined one has changed nothing."""
        request = ShowRequest(prefix=facts.record.hex(), is_unshown=True, **self._reader.purpose)
        with open_reading(self._session) as node:
            record = send(node, request)
        steps = record["steps"] if record else []
        is_retraction = any(step["id"] == proposal and step["type"] == "retract" for step in steps)
        accepted_ids = [
            step["id"] for step in steps if step["type"] == "accept" and step["fields"].get("proposal") == proposal
        ]
        others = (row for id_, row in facts.target.proposals.items() if id_ != proposal)
        own_proposals = [row["set"] for row in others if row["agency"] == self._reader.agency]
        if is_retraction and facts.target.cause == "retracted" and {} not in own_proposals:
            self.proposed[facts.record] = PlannedRow(0, "", facts.record, "changed", changes=(_("restoration"),))
            yield facts.record, "retract", {"undo": True, "reason": self._sentence}
        for step in (step for step in facts.history if any(id_.startswith(step["short"]) for id_ in accepted_ids)):
            if (values := self._revert(facts, step)) and values not in own_proposals:
                lines = describe_changes(self._session, facts, row_content(values))
                self.proposed[facts.record] = PlannedRow(0, "", facts.record, "changed", changes=tuple(lines))
                yield facts.record, "amend", {"set": values}

    def _take_back(self, facts: RecordFacts, step: HistoryRow) -> Iterator[Step]:
        record = facts.record
        if step["step"] == "amend":
            if values := self._revert(facts, step):
                self._add_reverted(facts, row_content(values))
                yield record, "amend", {"set": values}
        elif step["step"] == "link":
            yield from self._take_back_link(facts, step)
        elif step["step"] == "tag":
            (added, removed), tags = list_tag_changes(step), {*facts.target.tags}
            if inverse := {
                name: sorted(one) for name, one in (("add", removed - tags), ("remove", added & tags)) if one
            }:
                self._add_reverted(facts, {"tags": [*sorted(tags - added | removed)]})
                yield record, "tag", cast("dict[str, Value]", inverse)
        elif step is not [later for later in facts.history if later["step"] == "retract" or is_edit(later)][-1]:
            self.kept[record] = _("Somebody has changed it since.")
        elif self._reader.stands(record):
            self.retracted.append(record)
            absence = absence_reason(register_name(facts.values), self._sentence)
            yield record, "retract", {"reason": self._sentence if self._edition else absence}
        else:
            self.restored.append(record)
            yield record, "retract", {"undo": True, "reason": self._sentence}

    def _take_back_link(self, facts: RecordFacts, step: HistoryRow) -> Iterator[Step]:
        (change,) = step["changes"]
        name, was_removed = change["field"].removeprefix("link "), bool(change.get("removed"))
        if bool((facts.target.members or {}).get(LINK + name)) != was_removed:
            relation, _colon, other_id = name.rpartition(":")
            is_hidden = facts.target.marked and not self._session.purpose()
            line = _("marked") if is_hidden else describe_tag_or_link("link", name, gone=not was_removed)
            self._add_lines(facts, ["links"], [line])
            yield (
                facts.record,
                "link",
                {"to": other_id, "relation": relation} | ({} if was_removed else {"remove": True}),
            )

    def _revert(self, facts: RecordFacts, step: HistoryRow) -> dict[str, Value]:
        """Return the values that take back a correction. A mark that it has raised stays."""
        values: dict[str, Value] = {}
        merge = ThreeWayMerge()
        for change in step["changes"]:
            name, current = change["field"], facts.values.get(change["field"])
            earlier = next((version.get("value") for version in change["replaces"]), None)
            value = merge.apply(name, change.get("value"), earlier, current)
            if name == "handling" and is_weaker(handling_level(value), facts.target.marked):
                value = keep_mark(value, facts.target.marked, frozenset())
                self.kept[facts.record] = _("It stays marked {mark}.").format(mark=facts.target.marked)
            if value != current or (
                name == "import_id" and not self._edition
            ):  # that field tells an import's step from an officer's
                values[name] = value
        if merge.has_clash:
            self.kept[facts.record] = _("Somebody has changed it since.")
        return values if self._edition else values | {"import_edition": self._sentence}

    def _add_reverted(self, facts: RecordFacts, values: dict[str, Value]) -> None:
        if values:
            self._add_lines(facts, [*values], describe_changes(self._session, facts, values))

    def _add_lines(self, facts: RecordFacts, fields: Sequence[str], lines: Sequence[str]) -> None:
        earlier = self.reverted.get(facts.record, PlannedRow(0, "", facts.record, "changed"))
        self.reverted[facts.record] = earlier._replace(
            fields=(*earlier.fields, *fields), changes=(*earlier.changes, *lines)
        )

    def describe_kept(self) -> list[Notice]:
        """Name all that is not taken back."""
        notices = describe_kept_records(self.kept, _("Record {id} is not taken back, or not wholly."))
        return [*notices, *name_remaining_updates(self._session, self._reader, self.retracted)]

    def list_counts(self, *, with_records: bool) -> Iterator[Notice]:
        """Whoever gets a review finds the records among its changes, and needs them no second time."""
        session, reader = self._session, self._reader
        parts = {
            _("records to retract: {count}"): describe_gone(session, reader, self.retracted),
            _("corrections to take back: {count}"): [*self.reverted.values()],
            _("records to restore: {count}"): describe_gone(session, reader, self.restored),
            _("proposals to withdraw: {count}"): describe_gone(session, reader, self.withdrawn),
            _("accepted proposals, for which the old values are proposed: {count}"): [*self.proposed.values()],
        }
        for heading, rows in parts.items():
            yield from islice(list_rows(heading, rows), None if with_records else 1)
        restored_facts = reader.list_facts(self.restored)
        yield from warn_of_restored_alerts(sum(facts.target.type == "alert" for facts in restored_facts))
        yield from self.describe_kept()

    def to_large_plan(self, question: str) -> LargePlan:
        """An import's undo names the targets that its source gave. A change to many records has named its alerts."""
        names = CommandNames(targets=None if self._edition else (), takes_back=True)
        counts = [*self.list_counts(with_records=not self._session.is_answering)]
        shown = Presentation(confirms=True, question=ReviewQuestion(question), counts=counts)
        return LargePlan(
            self._session,
            lambda: read_steps_in_parts(self._session, self._reader, self.steps, names),
            len(self.steps),
            WriteBatch(shown),
        )


def _differs_from_row(facts: RecordFacts) -> bool:
    return row_content(facts.values) != facts.imported
