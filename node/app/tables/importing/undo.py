"""Works out what takes back the entries that one command has signed, as far as nobody has built on them since."""

from collections.abc import Iterator, Sequence
from typing import cast

from ledger.records.handling import keep_mark
from ledger.records.imported import absence_reason, register_name, row_content
from node.api.calls.records import HistoryRow
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.merging.three_way import ThreeWayMerge
from node.app.tables.importing.options import PlannedRow
from node.app.tables.importing.planned_rows import describe_changes, describe_gone, list_rows
from node.app.tables.importing.record_facts import RecordFacts, RecordReader, list_tag_changes
from node.app.tables.importing.row_changes import Step, write_steps
from node.app.tables.importing.updated_alerts import warn_before_undo
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


class UndoPlan:
    """`entries` has (record, its own id or that of a step on it). `sentence` is the reason that the new steps give."""

    def __init__(
        self, session: Session, reader: RecordReader, entries: Sequence[tuple[bytes, bytes]], sentence: str
    ) -> None:
        self._session, self._reader, self._sentence = session, reader, sentence
        reader.load([record for record, _entry in entries])
        self.retracted = [record for record, entry in entries if record == entry and reader.stands(record)]
        self.restored: list[bytes] = []
        self.reverted: dict[bytes, PlannedRow] = {}
        self.kept_count = 0  # corrections and retractions that stay, because of what somebody has done since
        self._steps: list[Step] = [(record, "retract", {"reason": sentence}) for record in self.retracted]
        with session.node():  # a stopped node is then opened once, and not for each record
            for record, entry in entries:
                facts = None if record == entry else reader.facts(record)
                for step in facts.history if facts else ():
                    if facts and entry.hex().startswith(step["short"]):
                        self._steps += self._take_back(facts, step)

    def __bool__(self) -> bool:
        return bool(self._steps)

    def _take_back(self, facts: RecordFacts, step: HistoryRow) -> Iterator[Step]:
        record = facts.record
        if step["step"] == "amend":
            yield record, "amend", {"set": self._revert(facts, step)}
        elif step["step"] == "tag":
            (added, removed), tags = list_tag_changes(step), {*facts.target.tags}
            if inverse := {
                name: sorted(one) for name, one in (("add", removed - tags), ("remove", added & tags)) if one
            }:
                self._add_reverted(facts, {"tags": [*sorted(tags - added | removed)]})
                yield record, "tag", cast("dict[str, Value]", inverse)
        elif step is not [later for later in facts.history if later["step"] == "retract" or _is_edit(later)][-1]:
            self.kept_count += 1
        elif self._reader.stands(record):
            self.retracted.append(record)
            yield record, "retract", {"reason": absence_reason(register_name(facts.values), self._sentence)}
        else:
            self.restored.append(record)
            yield record, "retract", {"undo": True, "reason": self._sentence}

    def _revert(self, facts: RecordFacts, step: HistoryRow) -> dict[str, Value]:
        """Return the values that take back a correction. A mark that it has raised stays."""
        values: dict[str, Value] = {}
        merge = ThreeWayMerge()
        for change in step["changes"]:
            name, current = change["field"], facts.values.get(change["field"])
            earlier = next((version.get("value") for version in change["replaces"]), None)
            value = merge.apply(name, change.get("value"), earlier, current)
            value = keep_mark(value, facts.target.marked, frozenset()) if name == "handling" else value
            if value != current or name == "import_id":  # that field tells an import's step from an officer's
                values[name] = value
        self.kept_count += merge.has_clash
        self._add_reverted(facts, row_content(values))
        return values | {"import_edition": self._sentence}

    def _add_reverted(self, facts: RecordFacts, values: dict[str, Value]) -> None:
        if values:
            earlier = self.reverted.get(facts.record, PlannedRow(0, "", facts.record, "changed"))
            lines = describe_changes(self._session, facts, values)
            self.reverted[facts.record] = earlier._replace(
                fields=(*earlier.fields, *values), changes=(*earlier.changes, *lines)
            )

    def show(self) -> None:
        session, reader = self._session, self._reader
        parts = {
            _("records to retract: {count}"): describe_gone(session, reader, self.retracted),
            _("corrections to take back: {count}"): [*self.reverted.values()],
            _("records to restore: {count}"): describe_gone(session, reader, self.restored),
        }
        for heading, rows in parts.items():
            for notice in list_rows(heading, rows):
                notify(notice)
        if self.kept_count:
            notify(Notice(_("changed by somebody since, and left as they are: {count}").format(count=self.kept_count)))
        for warning in warn_before_undo(session, reader, self.retracted):
            notify(warning)

    def sign(self) -> None:
        write_steps(self._session, self._reader, self._steps)


def _is_edit(step: HistoryRow) -> bool:
    """Return whether a step is a correction that no import has signed."""
    return step["step"] in ("amend", "accept") and all(
        change["field"] != "import_edition" for change in step["changes"]
    )
