"""A builder for ledgers of several records, which the officers and nodes of units write at chosen times."""

from collections.abc import Sequence
from typing import Self

from protocol.body import encode_record, encode_step
from protocol.entry import EntryId
from protocol.vectors.story import Story
from protocol.vectors.vector_cast import T0


def hour(hours: float) -> int:
    """Return the time `hours` after the network was founded, in ms since the epoch."""
    return T0 + round(hours * 3_600_000)


class RecordStory(Story):
    """A story that certifies each writer when it first writes.

    A writer is named "AGENCY RANK" or "AGENCY/UNIT RANK", where the rank is `officer` or `node`. A node has no unit in
    its certificate. It is named after the unit that it serves.
    """

    def at(self, hours: float) -> Self:
        """Set the clock of all writers to `hours` after the founding."""
        self.now_ms = hour(hours)
        return self

    def record(self, who: str, type_name: str, **fields: object) -> EntryId:
        """Let `who` write a record, and return its id."""
        return self.write(self.hired(who), "record", encode_record(type_name, fields)).id

    def step(self, who: str, record: EntryId, name: str, saw: Sequence[EntryId] = (), **fields: object) -> EntryId:
        """Let `who` write a step on `record` that names the steps in `saw`, and return its id."""
        return self.write(self.hired(who), "step", encode_step(record, name, fields), [record, *saw]).id

    def hired(self, who: str) -> str:
        """Certify the writer `who` unless it is certified already, and return the name of its key."""
        place, rank = who.split()
        agency, _, unit = place.partition("/")
        name = unit if rank == "node" else who
        if name not in self.entries:
            self.entries[name] = []
            self.hire(agency, name, rank, agency, unit="" if rank == "node" else unit)
        return name
