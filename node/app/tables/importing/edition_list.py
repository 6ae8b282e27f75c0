"""Lists the editions of an agency: its imports, and its changes to many records."""

from collections import Counter
from dataclasses import dataclass

from node.api.calls.tables import EditionRow
from node.app.core.session import Session
from node.app.tables.importing.record_facts import RecordReader
from node.text.i18n import _
from node.text.labels import step_label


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


def list_editions(session: Session) -> list[Edition]:
    """Return the editions of the officer's agency that the officer can read, the latest first."""
    return to_editions(RecordReader(session).list_editions(session.purpose()))


def to_editions(rows: list[EditionRow]) -> list[Edition]:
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
