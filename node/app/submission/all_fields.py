"""A question for every field of a type, for a form that shows them all at once.

`node.app.forms.questions` has those that a terminal asks in turn. Drafts are saved in terms of them, so that either
front end can continue them.
"""

import re
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from keys.errors import UsageError
from ledger.records.imported import IMPORT_FIELDS
from node.api.calls.search import FindRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.forms.fields import put_field
from node.app.forms.points import parse_point, point_text
from node.app.forms.questions import Answers, Question, field_questions, questions_of
from node.app.submission.link_lines import link_text, parse_link
from node.text.field_lines import fields_of
from node.text.labels import code_label, label
from protocol import list_limits
from protocol.codec import Value
from protocol.own_fields import OWN
from protocol.schema import type_schema

POINT_FIELDS: Final = ("area.point", "position")
_COUNT: Final = re.compile(r"\s*(\S.*?)[\s:=]+([0-9]{1,9})\s*")
_SCRIPTS: Final = ("latin", "cyrillic", "arabic", "other")
_RARE_FIELDS: Final = ("position", "counting_agency", "participating_agencies", "counts", "tags", "links", "handling")


def all_questions(session: Session, type_name: str, now_ms: int, *, is_correction: bool = False) -> list[Question]:
    """Return the type's usual questions, followed by one for each remaining field. A point is one question.

    Photos are not typed. Tags and links are changed by steps of their own, so a correction lacks them; a new record
    lacks the TLP level, which is chosen together with its readers.
    """
    questions = [question for question in questions_of(type_name, now_ms) if question.name != "photos"]
    covered = {question.name.partition(".")[0] for question in questions}
    covered |= IMPORT_FIELDS
    covered |= {"region"} if type_name == "seizure" else set()
    names = [name for name in type_schema(type_name)["properties"] if name not in covered]
    for name in sorted(names, key=lambda name: _RARE_FIELDS.index(name) if name in _RARE_FIELDS else -1):
        questions += field_questions(type_name, name, now_ms)
    left_out = ("tags", "links") if is_correction else ("handling.tlp",)
    return [
        _adapt(session, question)
        for question in questions
        if question.name not in left_out and not question.name.endswith(".longitude")
    ]


def as_draft(answers: Answers, questions: Sequence[Question]) -> Answers:
    """Return the answers to `all_questions` in terms of the terminal's questions. The others become given fields."""
    question_names = {question.name for question in questions_of(answers.type, answers.began_ms)}
    draft = replace(answers, lines=dict(answers.lines), values=dict(answers.values), given=dict(answers.given))
    for question in questions:
        if question.name in question_names or question.name not in draft.values:
            continue
        del draft.lines[question.name]
        values = draft.values.pop(question.name)
        if f"{question.name}.latitude" in question_names and isinstance(values[0], dict):
            for part, number in values[0].items():
                draft.lines[f"{question.name}.{part}"] = [str(number)]
                draft.values[f"{question.name}.{part}"] = [number]
        else:
            put_field(draft.given, question.name, question.join(values))
    return draft


def list_own_labels(session: Session, type_name: str) -> list[str]:
    """Return the labels on the agency's latest plain records of a type, the commonest first."""
    words = f"type:{type_name} agency:{session.officer.agency}"
    request = FindRequest(words=words, limit=list_limits.RECORDS_FOR_OWN_LABELS)
    plain = (row for row in send(session, request)["hits"] if not (row.get("sealed") or row.get("marked")))
    maps = (fields_of(row).get(OWN) for row in plain)
    labels = Counter(label for own in maps if isinstance(own, dict) for label in own)
    return [label for label, _count in labels.most_common()]


def _adapt(session: Session, question: Question) -> Question:
    """Replace the question for a latitude by one for its point, and complete those that the schema cannot describe."""
    name, _dot, last = question.name.rpartition(".")
    if last == "latitude":
        return Question(name, label("place"), partial(parse_point, session), point_text, needed=question.needed)
    if question.name == "counts":
        return replace(question, read=_parse_counts, show=_counts_text)
    if question.name == "links":
        return replace(question, read=partial(parse_link, session), show=link_text)
    if question.name == "names":
        return replace(question, read=partial(_parse_name, question.read), show=_name_text)
    return question


def _parse_counts(text: str) -> Value:
    parts = [_COUNT.fullmatch(part) for part in text.split(";") if part.strip()]
    if not all(parts):
        raise UsageError("write a word and a number for each, such as: vehicles 40; arrests 2")
    return {part[1]: int(part[2]) for part in parts if part}


def _counts_text(counts: Value) -> str:
    return "; ".join(f"{name} {count}" for name, count in counts.items()) if isinstance(counts, dict) else str(counts)


def _parse_name(read_name: Callable[[str], Value], text: str) -> Value:
    """Parse a person's name, after which its script may stand in brackets."""
    name, _bracket, rest = text.rpartition("(")
    for script in _SCRIPTS:
        if name.strip() and rest.casefold() in (f"{script})", f"{code_label('script', script)})".casefold()):
            return {"name": name.strip(), "script": script}
    return read_name(text)


def _name_text(name: Value) -> str:
    if not isinstance(name, dict):
        return str(name)
    return f"{name.get('name')} ({code_label('script', name['script'])})" if "script" in name else str(name.get("name"))
