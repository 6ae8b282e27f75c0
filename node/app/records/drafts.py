"""Save and restore the answers of a form that was not finished."""

import re
from collections.abc import Iterator
from typing import Any, Final

from keys.errors import UsageError
from node.app.core.interaction import choose
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.forms.fields import put_field
from node.app.forms.normalize import derive
from node.app.forms.questions import MAY_BE_A_DAY, Answers, Question
from node.app.forms.split_answers import items_in, people_in, plates_in
from protocol.codec import Value
from protocol.schema import record_problems

_DRAFTS_MAX: Final = 20
_DAY: Final = re.compile(r"\d{4}-\d{2}-\d{2}")


def parts_of(question: Question, text: str) -> list[str]:
    """The answers in one line: where a question takes many, a semicolon separates them, and a comma may."""
    if not question.many:
        return [text]
    parts = [part.strip() for part in text.replace("\n", ";").split(";")]
    if question.name in ("suspects", "persons"):
        return [one for part in parts for one in people_in(part, choose)]
    if question.name == "items":
        return [one for part in parts for one in items_in(part)]
    return [one for part in parts for one in plates_in(part)] if question.about == "plate" else parts


def check_answer(question: Question, type_name: str, value: Value) -> None:
    """Raise UsageError where the value does not fit the type's schema."""
    is_day = question.name in MAY_BE_A_DAY and bool(_DAY.fullmatch(str(value)))  # it gets its hour later
    if is_day or question.name in ("photos", "seized_at"):  # their readers have checked them
        return
    fields: dict[str, Value] = {}
    if question.name == "place" and isinstance(value, dict):
        fields |= value
    else:
        put_field(fields, question.name, [value] if question.many else value)
    for problem in record_problems(type_name, derive(type_name, fields)):
        if problem.field.startswith(question.name) or problem.field in fields:
            raise UsageError(problem.told)


def read_drafts(session: Session) -> dict[str, Value]:
    """The officer's unsent forms, by the time when each was begun."""
    return read_own(own_file(session, "drafts"))


def drafts_of(session: Session, type_name: str) -> Iterator[Answers]:
    """The unsent forms of one type, the latest first."""
    drafts: dict[str, Any] = read_drafts(session)
    for began, draft in sorted(drafts.items(), reverse=True):
        if isinstance(draft, dict) and draft.get("type") == type_name:
            yield Answers(
                type_name,
                draft["lines"],
                draft["values"],
                draft["given"],
                int(began),
                unfinished=str(draft.get("unfinished") or ""),
                typed=str(draft.get("typed") or ""),
            )


def keep(session: Session, answers: Answers, *, readers: Readers = None) -> None:
    """Keep what was typed so far, unless it is to be sealed."""
    if not answers.kept or not (answers.lines or answers.typed) or is_sealed(answers.given, readers=readers):
        return
    drafts = read_drafts(session)
    lines: dict[str, Value] = {name: list(lines) for name, lines in answers.lines.items()}
    values: dict[str, Value] = {name: list(values) for name, values in answers.values.items()}
    drafts[str(answers.began_ms)] = {
        "type": answers.type,
        "lines": lines,
        "values": values,
        "given": answers.given,
        "unfinished": answers.unfinished,
        "typed": answers.typed,
    }
    write_own(own_file(session, "drafts"), dict(sorted(drafts.items())[-_DRAFTS_MAX:]))


def drop(session: Session, answers: Answers) -> None:
    """Forget a draft: it is in the ledger now, or nobody wants it."""
    path, drafts = own_file(session, "drafts"), read_drafts(session)
    if drafts.pop(str(answers.began_ms), None) is not None:
        if drafts:
            write_own(path, drafts)
        else:
            path.unlink(missing_ok=True)
