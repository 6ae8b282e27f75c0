"""Ledgers of several records, written at chosen hours by people and nodes of units."""

from collections.abc import Sequence
from typing import Self

from protocol.body import encode_record, encode_step
from protocol.entry import EntryId
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import T0


def hour(hours: float) -> int:
    """The time so many hours after the network was founded."""
    return T0 + round(hours * 3_600_000)


class RecordStory(Story):
    """Writers are named `AGENCY`, then optionally `/UNIT`, then ` officer` or ` node`; each is certified at first use.

    A node has no unit in its certificate: it is named after the unit that it serves.
    """

    def at(self, hours: float) -> Self:
        """Set the clock of all writers."""
        self.now_ms = hour(hours)
        return self

    def record(self, who: str, type_name: str, **fields: object) -> EntryId:
        """Write a record."""
        return self.write(self.hired(who), "record", encode_record(type_name, fields)).id

    def step(self, who: str, record: EntryId, name: str, saw: Sequence[EntryId] = (), **fields: object) -> EntryId:
        """Write a step on a record."""
        return self.write(self.hired(who), "step", encode_step(record, name, fields), [record, *saw]).id

    def hired(self, who: str) -> str:
        """Certify a writer unless that is done; returns the name of its key."""
        place, rank = who.split()
        agency, _, unit = place.partition("/")
        name = unit if rank == "node" else who
        if name not in self.entries:
            self.entries[name] = []
            self.hire(agency, name, rank, agency, unit="" if rank == "node" else unit)
        return name
