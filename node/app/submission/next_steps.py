"""The first answers of a record that follows from another record, or that is about a plate, phone or person.

What comes from a sealed or marked record must not reach every agency by default, so its protection is carried along.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from ledger.records.field_values import names
from ledger.records.handling import strictest, with_mark
from ledger.records.qualifiers import with_qualifiers
from ledger.search.language.target_parts import split_targets
from node.api.calls.records import ShowAnswer
from node.api.calls.rows import EntryView, Fields
from node.app.analysis.dossier import Dossier
from node.app.core.session import Session
from node.app.forms.questions import Answers
from node.app.reading.linked import load_linked
from node.app.reading.reader import open_reading
from node.app.subjects.events import event_time_ms
from node.app.subjects.identity import read_subject
from node.app.subjects.wanted import list_sealed_leads, list_senders
from node.app.submission.link_lines import link_text
from node.text.entities import entities_in
from node.text.i18n import _
from node.text.labels import name_item
from node.text.record_state import sender_name
from protocol.codec import Value
from protocol.zone import written

_ONE_STOP_MS: Final = 6 * 3_600_000  # a search of a lorry and its people takes hours
_SEIZURE_FIELDS: Final = {"Vehicle": "vehicles", "Phone": "phones", "Person": "suspects"}


@dataclass(frozen=True, slots=True)
class FormStart:
    """What a form holds before the officer types."""

    texts: Mapping[str, Sequence[str]] = field(default_factory=dict)  # by question
    is_sealed: bool = False  # it comes from a sealed record
    is_marked: bool = False
    case: str = ""  # the id of the case to add it to
    source: str = ""  # the id of the record to link it to
    members: Sequence[str] = ()  # of a case: the ids of the records to add to it
    members_by_name: Sequence[str] = ()  # further ones, which may be about a namesake
    readers: Sequence[str] = ()  # who should read it besides the writer's unit, if it is sealed


def start_from_dossier(dossier: Dossier, type_name: str) -> FormStart:
    """Return the start of a seizure, alert or question about a subject, which is secret if all its records are.

    A seizure is secret too if only sealed alerts have led to it, whatever else is on record. Every record starts with
    the mark of a marked alert that wants the subject, even if that alert is masked.
    """
    texts = _subject_texts(type_name, [(dossier.subject.kind, dossier.subject.text)])
    rows = [judged.event.row for judged in dossier.events if judged.lead is None]
    senders = list_senders(type_name, rows)
    if type_name == "seizure" and list_sealed_leads(rows):
        rows = [row for row in rows if row.get("sealed") or row["marked"]]
    is_secret = bool(rows) and all(row.get("sealed") or row["marked"] for row in rows)
    is_sealed = is_secret and any(row.get("sealed") for row in rows)
    wanting = [alert.row for alert in dossier.alerts if alert.row.get("wanted") == "wanted" and alert.row["marked"]]
    if sources := [*(rows if is_secret else ()), *wanting]:
        texts |= _strictest_handling_texts(sources)
    return FormStart(texts, is_sealed, is_marked=bool(sources), readers=senders)


def _subject_texts(type_name: str, subjects: Sequence[tuple[str, str]]) -> dict[str, Sequence[str]]:
    """Return the answers that name these (kind of entity, its text) in a seizure, alert or question."""
    texts: dict[str, list[str]] = {}
    subject_texts = [*dict.fromkeys(text for _kind, text in subjects)]
    if type_name == "seizure":
        for kind, text in subjects:
            if text not in texts.setdefault(_SEIZURE_FIELDS[kind], []):
                texts[_SEIZURE_FIELDS[kind]].append(text)
    elif type_name == "alert":
        texts["targets"] = subject_texts
    elif type_name == "rfi" and subjects:
        texts["question"] = [_("What is known about {subjects}?").format(subjects="; ".join(subject_texts))]
    return {**texts}


def start_from_record(
    record: ShowAnswer, type_name: str, own_unit: str, sightings: Sequence[EntryView] = ()
) -> FormStart:
    """Return the start of a record of this type that follows from a readable record, or that belongs to a case.

    `sightings` are those on an alert's whole chain.
    """
    fields, stops = record["fields"], list_own_stops(sightings, own_unit) if type_name == "seizure" else []
    subjects = [(kind, text) for _field, kind, _tie, text in entities_in(fields) if kind in _SEIZURE_FIELDS]
    stopped = map(read_subject, split_targets([text for stop in stops for text in names(stop["fields"].get("target"))]))
    subjects += [(subject.kind, subject.text) for subject in stopped if subject is not None]
    texts = _subject_texts(type_name, subjects) | _handling_texts(fields)
    if places := [place for stop in stops for place in names(stop["fields"].get("place"))]:
        texts["place"] = places[:1]  # as its time
    if stops:
        texts["seized_at"] = [written(event_time_ms(stops[0]))]
    if any(stop["marked"] for stop in stops):
        texts |= _strictest_handling_texts([record, *stops])
    is_exhibit = (record["type"], type_name) == ("seizure", "evidence")
    if is_exhibit:
        texts |= {"record": [record["short"]], **_exhibit_texts(fields)}
    if (record["type"], type_name) == ("operation", "rfi") and sender_name(record) != own_unit:
        question = _("Our operation overlaps your operation {id}. Can we agree on place and time?")
        texts |= {"to": [sender_name(record)], "urgency": ["urgent"], "question": [question.format(id=record["short"])]}
    sources = [record, *stops]
    start = FormStart(
        texts, is_sealed=any(row.get("sealed") for row in sources), is_marked=any(row["marked"] for row in sources)
    )
    start = replace(start, readers=list_senders(type_name, [record]))
    if record["type"] == "case":
        return replace(start, case=record["id"])
    return start if is_exhibit else replace(start, source=record["id"])


def list_own_stops(sightings: Sequence[EntryView], unit: str) -> list[EntryView]:
    """Return a unit's latest stop on an alert and those shortly before it, the first one first."""
    stops = [step for step in sightings if step["fields"].get("outcome") == "stopped" and sender_name(step) == unit]
    stops.sort(key=event_time_ms)
    return [stop for stop in stops if event_time_ms(stops[-1]) - event_time_ms(stop) <= _ONE_STOP_MS]


def start_case(session: Session, ids: Sequence[str], by_name_ids: Sequence[str] = ()) -> FormStart:
    """Return the start of a case for these records. It is sealed if one of them is, and has their strictest mark."""
    with open_reading(session) as node:
        records = load_linked(session, node, [*ids, *by_name_ids])
    texts = _strictest_handling_texts(records)
    is_sealed = any(record.get("sealed") for record in records)
    return FormStart(texts, is_sealed, is_marked=bool(texts), members=ids, members_by_name=by_name_ids)


def complete_links(answers: Answers, source: str) -> None:
    """Add to a new record's links the one to `source`, from which it follows, if any."""
    source_link: Value = {"to": source, "relation": "mentions"}
    if source and source_link not in answers.values.get("links", ()):
        answers.values.setdefault("links", []).append(source_link)
        answers.lines.setdefault("links", []).append(link_text(source_link))


def _strictest_handling_texts(rows: Iterable[EntryView]) -> dict[str, Sequence[str]]:
    return _handling_texts({"handling": with_mark(None, strictest(*(row["marked"] for row in rows)))})


def _handling_texts(fields: Fields) -> dict[str, Sequence[str]]:
    handling = fields.get("handling")
    if not isinstance(handling, dict):
        return {}
    return {f"handling.{part}": names(handling[part]) for part in ("tlp", "codes", "recipients") if part in handling}


def _exhibit_texts(seizure: Fields) -> dict[str, Sequence[str]]:
    """Return the object of the exhibit if one drug was seized. Its mass is never copied, since it must be weighed."""
    match with_qualifiers(seizure).get("items"):
        case [dict() as drug]:
            return {"object": [name_item(drug)]}
        case _:
            return {}
