"""The texts of the forms: the question for each field, an example of an answer, and what each code means."""

from collections.abc import Mapping
from typing import Final

from node.text.i18n import _, noted
from node.text.labels import code_label, label

_QUESTIONS: Final[Mapping[str, str]] = {  # by "type field", else by field; other fields use their label
    "narrative": noted("What is known?"), "kind": noted("What kind?"), "title": noted("What is it called?"),
    "region": noted("In which region?"), "place": noted("Where?"), "to": noted("For which units?"),
    "names": noted("Full name?"), "persons": noted("People? (name and year of birth)"),
    "vehicles": noted("Plate?"), "plate": noted("Plate?"),
    "phones": noted("Phone number?"), "targets": noted("Plates, phones or names?"),
    "precedence": noted("How urgent is it?"), "urgency": noted("How urgent is it?"),
    "source_grade": noted("How reliable is the source?"), "info_grade": noted("How certain is the information?"),
    "activity_at": noted("When?"), "at": noted("When?"), "report_no": noted("Report number?"),
    "expires_at": noted("Until when?"), "valid_until": noted("Until when?"),
    "instruction": noted("What should be done?"),
    "window.from": noted("From when?"), "window.to": noted("Until when?"), "period.from": noted("From when?"),
    "period.to": noted("Until when?"), "roster from": noted("From when?"), "roster to": noted("Until when?"),
    "object": noted("What is the exhibit?"), "record": noted("From which seizure?"),
    "seal_no": noted("Seal number?"), "net_mass_g": noted("Net mass? (in grams, or add kg)"),
    "evidence substance": noted("Which drug was found?"),
    "evidence report_no": noted("Number of the laboratory's report?"),
    "used_g": noted("How much was used up? (in grams, or add mg)"),
    "rfi kind": noted("A question or a task?"), "rfi officer": noted("For which officer?"),
    "evidence place": noted("Where is it kept?"), "evidence narrative": noted("Remarks?"),
    "asset narrative": noted("Remarks?"), "retention narrative": noted("Remarks?"), "sop narrative": noted("Text?"),
    "operation narrative": noted("What is planned?"), "sitrep narrative": noted("What happened?"),
    "synopsis": noted("What happened?"), "alert status": noted("Is it real, or an exercise?"),
}  # fmt: skip
_EXAMPLES: Final[Mapping[str, str]] = {  # by the kind of a value, as protocol/types/common.json names it
    "time": noted("22:40, or 14.03 22:40"),
    "date": noted("17.05.1990, or 1990"),
    "country": noted("Tajikistan"),
}
_MEANINGS: Final[Mapping[str, str]] = {  # by "field code"; the grades are Europol's 4x4
    "source_grade A": noted("beyond doubt, or always reliable so far"),
    "source_grade B": noted("reliable in most cases"),
    "source_grade C": noted("unreliable in most cases"),
    "source_grade X": noted("cannot be judged, such as a new source"),
    "info_grade 1": noted("true beyond doubt"),
    "info_grade 2": noted("known first-hand by the source, but not by you"),
    "info_grade 3": noted("hearsay, confirmed by other information"),
    "info_grade 4": noted("hearsay, not confirmed"),
    "precedence routine": noted("in the usual order"),
    "precedence priority": noted("urgent: before routine work"),
    "precedence immediate": noted("act as soon as it is read"),
    "precedence flash": noted("stop all other work"),
    "urgency urgent": noted("an answer within 8 hours"),
    "urgency normal": noted("an answer within 3 days"),
    "urgency routine": noted("an answer within 7 days"),
}
_ROWS: Final[Mapping[str, str]] = {  # where a field's label alone would mislead
    "record": noted("seizure"),
    "report_no": noted("number of the report"),
    "window.from": noted("start"),
    "window.to": noted("end"),
    "period.from": noted("start"),
    "period.to": noted("end"),
    "photos": noted("photos"),
}


def question_for(type_name: str, field: str) -> str:
    """Return the question that asks for a field, in the reader's language."""
    question = _QUESTIONS.get(f"{type_name} {field}") or _QUESTIONS.get(field)
    name = row_label(field)
    return _(question) if question else f"{name[:1].upper()}{name[1:]}?"


def example_of(kind: str) -> str:
    """Return an example of how a value of this kind is typed, or "" if it needs none."""
    return _(_EXAMPLES[kind]) if kind in _EXAMPLES else ""


def row_label(field: str) -> str:
    """Return the name of a field in a form's summary."""
    return _(_ROWS[field]) if field in _ROWS else label(field.rpartition(".")[2])


def code_explained(field: str, code: str) -> str:
    """Return the reader's word for a code, followed by its meaning if the word alone does not explain it."""
    word, meaning = code_label(field, code), _MEANINGS.get(f"{field} {code}")
    return f"{word} – {_(meaning)}" if meaning else word
