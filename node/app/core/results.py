"""The result that all writing actions share."""

from dataclasses import dataclass, field, replace
from typing import Final

from node.text.notices import Notice
from protocol.ids import EntryId


@dataclass(frozen=True, slots=True)
class WriteResult:
    """What an action has signed, and what the person should know about it."""

    ids: tuple[EntryId, ...] = ()
    addressees: frozenset[str] = frozenset()  # the units and agencies that it must reach to count as sent
    notices: tuple[Notice, ...] = ()
    is_declined: bool = False  # the person was asked and said no, so nothing was signed
    falls_short: bool = field(default=False, kw_only=True)  # a target is not wanted, or its addressee cannot read it
    steps_on: EntryId | None = field(default=None, kw_only=True)  # the record, if all the ids are of steps on it

    def with_notices(self, *notices: Notice) -> "WriteResult":
        return replace(self, notices=(*self.notices, *notices))

    def __add__(self, later: "WriteResult") -> "WriteResult":
        """Return the result of both writes together."""
        records = {result.steps_on for result in (self, later) if result.ids}
        return WriteResult(
            self.ids + later.ids,
            self.addressees | later.addressees,
            self.notices + later.notices,
            falls_short=self.falls_short or later.falls_short,
            steps_on=records.pop() if len(records) == 1 else None,
        )


DECLINED: Final = WriteResult(is_declined=True)
