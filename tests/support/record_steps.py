"""The operations of one record, made without a ledger, for the pure functions that read them."""

from typing import NamedTuple

from ledger.records.document import Operation


class Writer(NamedTuple):
    key: bytes
    agency: str
    unit: str


class Record:
    """A record and its steps. Ids ascend, and step number n is dated n ms unless it says otherwise."""

    def __init__(self, writer, **fields):
        self.creation = Operation(b"\x01" * 32, writer.key, writer.agency, 0, "", fields, unit=writer.unit)
        self.steps = []

    def step(self, writer, name, /, *, at_ms=None, names=(), saw=None, **fields):
        """Append a step to its writer's log, and return it. It has the record and the steps `names` in its refs."""
        number = len(self.steps) + 1
        step = Operation(
            id=bytes([number + 1]) * 32,
            author=writer.key,
            agency=writer.agency,
            time_ms=number if at_ms is None else at_ms,
            step=name,
            fields=fields,
            refs=(self.creation.id, *(named.id for named in names)),
            unit=writer.unit,
            seq=1 + sum(earlier.author == writer.key for earlier in self.steps),
            saw=saw,
        )
        self.steps.append(step)
        return step
