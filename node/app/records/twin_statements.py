"""Finds the statements that one command has written together, so that a withdrawal overlooks none of them."""

from typing import Final

from node.api.calls.rows import EntryView
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.subjects.sightings import identify_report, load_latest_sightings

_ONE_COMMAND_MS: Final = 3000  # within which it signs its plain and its sealed steps


def describe_twin_sightings(session: Session, target: Target) -> list[Notice]:
    """A sighting by plate goes to each alert that wants the plate. Name the others, which still stand."""
    if target.step is None or target.step["type"] != "sighting":
        return []
    with open_reading(session) as node:
        sightings = load_latest_sightings(node)
    named = next((row for row in sightings if row["id"] == target.named), None)

    def is_copy(row: EntryView) -> bool:
        if named is None or row["record"] == named["record"] or row["author"]["key"] != named["author"]["key"]:
            return False
        if row.get("masked") or named.get("masked"):
            return abs(row["time_ms"] - named["time_ms"]) < _ONE_COMMAND_MS
        return identify_report(row) == identify_report(named)

    text = _("A sighting that was reported to alert {id} at the same time still stands.")
    return [
        Notice(text.format(id=row["record"][:7]), command=f"hamkor retract {row['short']}", is_alarm=True)
        for row in filter(is_copy, sightings)
    ]
