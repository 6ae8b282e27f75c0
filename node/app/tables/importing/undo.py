"""Works out what takes back the entries that one command has signed, as far as nobody has built on them since."""

from collections.abc import Iterator, Sequence
from typing import cast

from ledger.records.document import LINK
from ledger.records.handling import keep_mark
from ledger.records.imported import EDITION, absence_reason, register_name, row_content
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
from node.text.labels import describe_tag_or_link
from node.text.notices import Notice
from node.text.record_state import warn_of_restored_alerts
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
        reader.load([record for record, _entry in entries], with_fields=True)
        self.retracted = [record for record, entry in entries if record == entry and reader.stands(record)]
        self.restored: list[bytes] = []
        self.reverted: dict[bytes, PlannedRow] = {}
        self.kept_count = 0  # corrections and retractions that stay, because of what somebody has done since
        self.withdrawn: list[bytes] = []  # the records whose open proposals are withdrawn
        self._answered_count = 0  # proposals
        self._steps: list[Step] = [(record, "retract", {"reason": sentence}) for record in self.retracted]
        changed = {facts.record: facts for facts in reader.list_facts(one for one, entry in entries if one != entry)}
        for facts, entry in ((changed[one], entry) for one, entry in entries if one != entry and one in changed):
            if steps := [step for step in facts.history if entry.hex().startswith(step["short"])]:
                self._steps += self._take_back(facts, steps[0])
            elif entry.hex() in facts.target.proposals:
                self.withdrawn.append(facts.record)
                self._steps.append((facts.record, "decline", {"proposal": entry.hex()}))
            else:
                self._answered_count += facts.target.agency != reader.agency
        if edition:
            self._steps = [(record, name, {**fields, EDITION: edition}) for record, name, fields in self._steps]

    def __bool__(self) -> bool:
        return bool(self._steps)

    def _take_back(self, facts: RecordFacts, step: HistoryRow) -> Iterator[Step]:
        record = facts.record
        if step["step"] == "amend":
            if values := self._revert(facts, step):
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
        elif step is not [later for later in facts.history if later["step"] == "retract" or _is_edit(later)][-1]:
            self.kept_count += 1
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
            value = keep_mark(value, facts.target.marked, frozenset()) if name == "handling" else value
            if value != current or (
                name == "import_id" and not self._edition
            ):  # that field tells an import's step from an officer's
                values[name] = value
        self.kept_count += merge.has_clash
        self._add_reverted(facts, row_content(values))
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
        counts = {
            _("changed by somebody since, and left as they are: {count}"): self.kept_count,
            _("proposals that are no longer open: {count}"): self._answered_count,
        }
        return [Notice(text.format(count=count)) for text, count in counts.items() if count]

    def show(self) -> None:
        session, reader = self._session, self._reader
        parts = {
            _("records to retract: {count}"): describe_gone(session, reader, self.retracted),
            _("corrections to take back: {count}"): [*self.reverted.values()],
            _("records to restore: {count}"): describe_gone(session, reader, self.restored),
            _("proposals to withdraw: {count}"): describe_gone(session, reader, self.withdrawn),
        }
        for heading, rows in parts.items():
            for notice in list_rows(heading, rows):
                notify(notice)
        restored_facts = reader.list_facts(self.restored)
        revived = warn_of_restored_alerts(sum(facts.target.type == "alert" for facts in restored_facts))
        for warning in (*self.describe_kept(), *warn_before_undo(session, reader, self.retracted), *revived):
            notify(warning)

    def sign(self) -> None:
        write_steps(self._session, self._reader, self._steps)


def _is_edit(step: HistoryRow) -> bool:
    """Return whether a step is a correction that no import has signed."""
    return step["step"] in ("amend", "accept") and all(
        change["field"] != "import_edition" for change in step["changes"]
    )
