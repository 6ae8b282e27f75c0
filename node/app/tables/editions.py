"""Takes an edition back."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import NamedTuple

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.imported import describe_edition
from node.app.core.interaction import DeclinedError, YesOrNo, can_ask, notify
from node.app.core.session import Session
from node.app.tables.importing.edition_list import Edition, to_editions
from node.app.tables.importing.guards import import_turn
from node.app.tables.importing.record_facts import RecordReader
from node.app.tables.importing.undo import UndoPlan
from node.text.i18n import _
from node.text.notices import Notice


@dataclass(frozen=True, slots=True)
class UndoneEdition:
    file: str
    retracted: int
    reverted: int
    restored: int
    withdrawn: int = 0  # proposals
    proposed: int = 0  # the records for which the values before an accepted proposal are proposed
    kept: Sequence[str] = ()  # the ids of the records that are not taken back, or not wholly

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
            _("old values proposed: {count}"): self.proposed,
            _("not taken back: {count}"): len(self.kept),
        }
        counts = (words.format(count=count) for words, count in others.items() if count)
        return "; ".join([text.format(count=self.retracted, file=self.file), *counts])


def undo_edition(session: Session, name: str, *, is_dry_run: bool = False) -> UndoneEdition | None:
    """Show what taking back the latest edition with this file name or id does, and sign that. None if declined.

    If that was interrupted, the rest is taken back. Raises UsageError if its register has a later edition.
    """
    if not name:  # which some editions have as their file
        raise UsageError("{field}: this field is required", field="--undo")
    with import_turn(session, is_needed=not (can_ask() or is_dry_run)):  # a person takes it only to sign
        found = _find_undo(session, name)
        while found is not None and not is_dry_run:
            text = (
                _("Take back the import of {file}?").format(file=found.file)
                if found.file
                else _("Take these changes back?")
            )
            reviewed = found.plan.to_large_plan(YesOrNo(text, _("Take it back")))
            try:
                reviewed.review()
            except DeclinedError:
                notify(Notice(_("nothing was signed")))
                return None
            with import_turn(session, is_needed=can_ask()):
                agreed_steps, found = found.plan.steps, _find_undo(session, name) if can_ask() else found
                if found is not None and found.plan.steps == agreed_steps:
                    reviewed.sign()
                    break
            notify(Notice(_("The records have changed meanwhile. This is the plan now:"), is_alarm=True))
    if found is None:
        return None
    plan = found.plan
    if is_dry_run:
        for notice in plan.list_counts(with_records=True):
            notify(notice)
    counts = len(plan.retracted), len(plan.reverted), len(plan.restored), len(plan.withdrawn), len(plan.proposed)
    return UndoneEdition(found.file, *counts, [record.hex() for record in plan.kept])


class _Undo(NamedTuple):
    plan: UndoPlan
    file: str  # "" for a change to many records


def _find_undo(session: Session, name: str) -> _Undo | None:
    """Plan an undo from what the ledger has now. If there is nothing to take back, say so."""
    reader = RecordReader(session)
    rows = reader.list_editions(session.purpose())
    shown_files = {row["edition"]: row["file"] for row in rows}  # as the officer's own list has them
    if not any(name in (row["edition"], row["file"]) for row in rows):  # its records may be marked
        rows = reader.list_editions(reader.purpose)
    editions, registers = to_editions(rows), {row["edition"]: {*row["registers"]} for row in rows}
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
    return _Undo(plan, "" if edition.changed else edition.file or name)


def _plan(session: Session, reader: RecordReader, edition: Edition) -> UndoPlan:
    rows = reader.list_editions(reader.purpose, edition.id)
    entries = [(record, entry) for row in rows for record, entry in row["entries"]]
    sentence = describe_edition(next((row["file"] for row in rows), ""), edition.id, is_undone=True)
    if edition.changed:
        return UndoPlan(session, reader, entries, f"edition {edition.id} undone", edition=f"{edition.id} undone")
    return UndoPlan(session, reader, entries, sentence)
