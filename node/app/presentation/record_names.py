"""The names by which the program's sentences call records, in place of their ids."""

from collections.abc import Iterable, Mapping
from contextlib import suppress
from copy import copy
from typing import Final

from keys.errors import HamkorError
from node.api.calls.records import ShowRequest
from node.api.calls.rows import EntryView
from node.api.incomplete import Coverage
from node.api.request import send
from node.app.cases.listing import case_title
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.text.formatting import fit
from node.text.summaries import row_text
from node.text.tasks import kind_label

_NAME_CHARS_MAX: Final = 60


def record_name(record: EntryView) -> str:
    """Return a case's title, or another record's type and summary."""
    if record["type"] == "case":
        return case_title(record)
    return ": ".join(filter(None, (kind_label(record), row_text(record))))


def load_record_names(session: Session, prefixes: Iterable[str], read: Iterable[EntryView] = ()) -> dict[str, str]:
    """Return a short name for each id prefix whose record the officer may read without a further logged reading.

    `read` are rows that the officer has been given already. No purpose is stated for the others, so a marked record
    stays unnamed, and an alert does not count as read.
    """
    nameable = [row for row in read if _is_nameable(row)]
    records = {prefix: next((row for row in nameable if row["id"].startswith(prefix)), None) for prefix in prefixes}
    if unknown := [prefix for prefix, record in records.items() if record is None]:
        records |= _load_records(session, unknown)
    return {prefix: fit(record_name(record), _NAME_CHARS_MAX) for prefix, record in records.items() if record}


def _load_records(session: Session, prefixes: Iterable[str]) -> dict[str, EntryView]:
    reading = copy(session)
    reading.coverage = Coverage()  # a name that is missing leaves no gap in the answer that mentions it
    records: dict[str, EntryView] = {}
    for prefix in prefixes:
        # The prefix may fit several entries, or the node may not answer. The id itself is then still right.
        with suppress(HamkorError), open_reading(reading) as node:
            entry = send(node, ShowRequest(prefix=prefix, is_unshown=True))
            if entry is not None and _is_nameable(entry):
                records[prefix] = entry
    return records


def _is_nameable(row: Mapping[str, object]) -> bool:
    """Return whether a row has a record's present content. The rows of boards and news have only a part of it."""
    if row.get("masked") or row.get("closed") or row.get("state") == "gone":
        return False
    return row.get("kind") == "record" and {"summary", "fields"} <= row.keys()
