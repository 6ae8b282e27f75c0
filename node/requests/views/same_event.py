"""Finds the plain reports of an event, so that they can be grouped with sealed ones (SPEC.md 10.2).

A node that opens them asks its own index; an officer's own program asks the node by the request "same".
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import cast

from ledger.entries.ledger import Ledger
from ledger.search.index import Index
from ledger.search.marked_records import record_marks
from node.api.errors import not_understood
from protocol.codec import Value

Said = dict[tuple[bytes, bytes], set[str]]


@dataclass(frozen=True, slots=True)
class InPlain:
    """said: the agencies that link each pair as one event; seizures: the valid plain ones, with their agencies."""

    said: Mapping[tuple[bytes, bytes], Collection[str]]
    seizures: Mapping[bytes, str]


Events = Callable[[Collection[bytes], bool], InPlain]  # asked with records, and whether marked ones are looked at


def indexed(search: Index) -> Events:
    """The same from an index at hand."""

    def events(records: Collection[bytes], marked: bool) -> InPlain:  # noqa: FBT001  # as `Events` says
        said = search.said_same()
        return InPlain(said, search.seizures({*records, *(one for pair in said for one in pair)}, marked=marked))

    return events


def same_view(ledger: Ledger, search: Index, request: Mapping[str, Value]) -> Value:
    """The plain seizures that are among `records`, or are said to be one event with something sealed: "same"."""
    given = request.get("records")
    named = {one for one in given if isinstance(one, bytes)} if isinstance(given, list) else set()
    found = indexed(search)(named, bool(request.get("why")))
    same: dict[bytes, list[Value]] = defaultdict(list)
    for pair, agencies in sorted(found.said.items()):
        for one, other in (pair, pair[::-1]):
            if one in found.seizures and other not in found.seizures and _is_sealed(ledger, other):
                same[one].append([other, [*sorted(agencies)]])
    records = sorted(same.keys() | (named & found.seizures.keys()))
    marks = record_marks(ledger, search, records)
    rows: list[Value] = [
        {"record": one, "agency": found.seizures[one], "marked": marks[one], "same": same[one]} for one in records
    ]
    return {"rows": rows}


def _is_sealed(ledger: Ledger, known: bytes) -> bool:
    entry = ledger.entry(known)
    return entry is not None and entry.kind == "sealed"


def read_same(rows: Sequence[Mapping[str, Value]]) -> InPlain:
    """Parse the answer to "same", skipping masked rows."""
    said: Said = {}
    seizures = {}
    for row in rows:
        match row:
            case {"masked": True}:
                continue
            case {"record": bytes() as one, "agency": str() as agency, "same": list() as same}:
                seizures[one] = agency
                for other, agencies in cast("list[tuple[bytes, list[str]]]", same):
                    said[min(one, other), max(one, other)] = set(agencies)
            case _:
                raise not_understood()
    return InPlain(said, seizures)
