"""Describes a record, or a step on it, as one event in a timeline."""

from dataclasses import dataclass

from ledger.records.field_values import time_ms
from ledger.records.qualifiers import with_qualifiers
from node.api.calls.rows import EntryView, Fields
from node.text.entities import entities_in
from node.text.i18n import _
from node.text.labels import code_label, describe_item, label, sighting_text, sighting_title, time_text, value_text
from node.text.record_state import is_alert_in_force, sender_name
from node.text.summaries import people_text, row_text
from node.text.tasks import kind_label
from protocol.field_meanings import texts_holding
from protocol.schema import happened
from protocol.zone import written


@dataclass(frozen=True, slots=True)
class RecordEvent:
    """What happened, in words. Users' texts are only quoted."""

    row: EntryView  # the record, which says whether it is sealed, marked or retracted
    at_ms: int  # when it happened, or else when it was written
    title: str  # such as "seizure" or "answer"
    text: str
    details: str  # who wrote it, and whom it names
    is_step: bool = False
    is_alarm: bool = False

    @property
    def day(self) -> str:
        return written(self.at_ms)[:10]

    @property
    def is_alert_in_force(self) -> bool:
        """Whether the event is the sending of an alert that is known to be in force."""
        return not self.is_step and not self.row.get("masked") and is_alert_in_force(self.row)


def describe_event(record: EntryView) -> RecordEvent:
    """Return the event of a record. A masked one has only its type, author and time of writing."""
    if is_sighting(record):
        return _describe_sighting(record)
    fields = record["fields"]
    text = _describe_content(record["type"], fields) or row_text(record)
    text = _add_place(text, fields)
    named = [name for _field, kind, _tie, name in entities_in(fields) if kind != "Location"]
    details = [sender_name(record), record["author"]["name"], *_list_details(fields), people_text(named, text)]
    return RecordEvent(
        record,
        event_time_ms(record),
        kind_label(record),
        text,
        " · ".join(filter(None, details)),
    )


def event_time_ms(record: EntryView) -> int:
    """Return when a record's event happened, or else when it was written."""
    at_ms = time_ms(record["fields"].get("seen_at") if is_sighting(record) else happened(record["fields"]))
    return record["time_ms"] if at_ms is None else at_ms


def is_sighting(row: EntryView) -> bool:
    return (row["kind"], row["type"]) == ("step", "sighting")


def _describe_sighting(step: EntryView) -> RecordEvent:
    fields, title = step["fields"], sighting_title(step["fields"])
    if step.get("is_of_drill"):
        title = f"{_('EXERCISE')}: {title}"
    if count := step.get("sighting_count"):
        title = _("{title} (reports: {count}; the last one)").format(title=title, count=count)
    return RecordEvent(
        step,
        event_time_ms(step),
        title,
        sighting_text({name: value for name, value in fields.items() if name != "seen_at"}),
        f"{sender_name(step)} · {step['author']['name']}",
        is_step=True,
    )


def _add_place(text: str, fields: Fields) -> str:
    """Begin a text with the record's place, or else its region, unless it names that. A long text is cut at its end."""
    places = [place for _field, place in texts_holding(fields, "place")]
    places = places or [code_label("region", region) for _field, region in texts_holding(fields, "region")]
    return " — ".join(filter(None, (", ".join(place for place in places if value_text(place) not in text), text)))


def _describe_content(type_name: str, fields: Fields) -> str:
    """Return the text of the types whose summary says too little in a timeline; "" for the others."""
    match type_name, with_qualifiers(fields):
        case "seizure", {"items": list() as items}:
            place = value_text(fields.get("place") or code_label("region", fields.get("region", "")))
            return ", ".join(filter(None, (*map(describe_item, items), place)))
        case "intel", {"narrative": str() as narrative}:
            return narrative
        case "operation", {"kind": kind, "window": {"from": begin, "to": end}}:
            return f"{code_label('kind', kind)}, {time_text(begin)} – {time_text(end)}"
        case "vehicle", {"plate": plate}:
            return " ".join(value_text(part) for part in (plate, *map(fields.get, ("colour", "make", "model"))) if part)
        case _:
            return ""


def _list_details(fields: Fields) -> list[str]:
    names = [name for name in ("to", "report_no", "concealment", "date_of_birth", "targets") if fields.get(name)]
    details = [f"{label(name)}: {value_text(fields[name])}" for name in names]
    if "source_grade" in fields and "info_grade" in fields:
        details.append(_("grade {grade}").format(grade=f"{fields['source_grade']}{fields['info_grade']}"))
    return details
