"""Lists the editions that an agency has imported, and takes one back."""

from collections import Counter
from dataclasses import dataclass

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.imported import describe_edition
from node.api.calls.tables import EditionRow
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.session import Session
from node.app.tables.importing.guards import import_turn
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.undo import UndoPlan
from node.text.i18n import _
from node.text.labels import step_label
from node.text.notices import Notice


@dataclass(frozen=True, slots=True)
class Edition:
    """One import, or one change to many records.

    `file` is "" for the latter, or if all its records are marked and the reader has given no purpose.
    """

    id: str
    time_ms: int
    author: str
    file: str
    new: int
    corrected: int
    retracted: int
    restored: int
    undone: int  # its steps that were taken back; fewer than all if that was interrupted, or somebody built on them
    has_later: bool  # its register has a later edition, of which nothing was taken back
    changed: int = 0  # the steps of a change to many records
    step: str = ""  # their type

    @property
    def title(self) -> str:
        return self.file or (f"{_('many records at once')}: {step_label(self.step)}" if self.changed else _("marked"))

    @property
    def is_undone(self) -> bool:
        return self.undone >= max(1, self.new + self.corrected + self.retracted + self.restored + self.changed)

    def describe_counts(self) -> str:
        if self.is_undone:
            return _("taken back")
        counts = {
            _("new: {count}"): self.new,
            _("corrected: {count}"): self.corrected,
            _("retracted: {count}"): self.retracted,
            _("restored: {count}"): self.restored,
            _("changed: {count}"): self.changed,
            _("taken back: {count}"): self.undone,
        }
        return ", ".join(text.format(count=count) for text, count in counts.items() if count)


@dataclass(frozen=True, slots=True)
class UndoneEdition:
    file: str
    retracted: int
    reverted: int
    restored: int
    withdrawn: int = 0  # proposals

    def describe(self, *, is_dry_run: bool = False) -> str:
        text = _("{count} records from {file} were retracted")
        if is_dry_run:
            text = _("{count} records from {file} would be retracted; nothing was signed")
        if not self.file:
            text = _("nothing was signed") if is_dry_run else _("taken back")
            text += "; " + _("retracted: {count}") if self.retracted else ""
        others = {
            _("corrections taken back: {count}"): self.reverted,
            _("restored: {count}"): self.restored,
            _("proposals withdrawn: {count}"): self.withdrawn,
        }
        counts = (words.format(count=count) for words, count in others.items() if count)
        return "; ".join([text.format(count=self.retracted, file=self.file), *counts])


def list_editions(session: Session) -> list[Edition]:
    """Return the editions of the officer's agency that the officer can read, the latest first."""
    return _to_editions(RecordReader(session).list_editions(session.purpose()))


def _to_editions(rows: list[EditionRow]) -> list[Edition]:
    editions, later_registers = [], set[int]()
    for row in reversed(rows):
        counts = Counter(row["counts"])
        has_later = not later_registers.isdisjoint(row["registers"])
        head = row["edition"], row["time_ms"], row["author"], row["file"]
        numbers = counts["new"], counts["corrected"], counts["gone"], counts["restored"], counts["undone"]
        editions.append(Edition(*head, *numbers, has_later, counts["changed"], row["step"]))
        if not counts["undone"]:
            later_registers.update(row["registers"])
    return editions


def undo_edition(session: Session, name: str, *, is_dry_run: bool = False) -> UndoneEdition | None:
    """Show what taking back the latest edition with this file name or id does, and sign that. None if declined.

    If that was interrupted, the rest is taken back. Raises UsageError if its register has a later edition.
    """
    if not name:  # which some editions have as their file
        raise UsageError("{field}: this field is required", field="--undo")
    reader = RecordReader(session)
    rows = reader.list_editions(session.purpose())
    shown_files = {row["edition"]: row["file"] for row in rows}  # as the officer's own list has them
    if not any(name in (row["edition"], row["file"]) for row in rows):  # its records may be marked
        rows = reader.list_editions(reader.purpose)
    editions, registers = _to_editions(rows), {row["edition"]: {*row["registers"]} for row in rows}
    kept: list[Notice] = []
    for edition in (one for one in editions if name in (one.id, one.file)):
        if plan := _plan(session, reader, edition):
            break
        kept = kept or plan.describe_kept()
    else:
        for notice in kept:
            notify(notice)
        notify(Notice(_("there is nothing to take back from {file}").format(file=name), command="hamkor import --list"))
        return None
    for later in editions[: editions.index(edition)]:
        if registers[later.id] & registers[edition.id] and _plan(session, reader, later):
            hint = translatable("take that back first: hamkor import --undo {id}", id=later.id)
            file = shown_files.get(later.id) or later.id
            raise UsageError("{file} is a later edition of the same register", hint=hint, file=file)
    plan.show()
    file = "" if edition.changed else edition.file or name
    text = _("Take back the import of {file}?").format(file=file) if file else _("Take these changes back?")
    question = YesOrNo(text, _("Take it back"))
    if not is_dry_run:
        if not accepts(session, QuestionKind.CONFIRMATION, question):
            notify(Notice(_("nothing was signed")))
            return None
        with import_turn(session):
            plan.sign()
    return UndoneEdition(file, len(plan.retracted), len(plan.reverted), len(plan.restored), len(plan.withdrawn))


def _plan(session: Session, reader: RecordReader, edition: Edition) -> UndoPlan:
    rows = reader.list_editions(reader.purpose, edition.id)
    entries = [(record, entry) for row in rows for record, entry in row["entries"]]
    sentence = describe_edition(next((row["file"] for row in rows), ""), edition.id, is_undone=True)
    if edition.changed:
        return UndoPlan(session, reader, entries, f"edition {edition.id} undone", edition=f"{edition.id} undone")
    return UndoPlan(session, reader, entries, sentence)
