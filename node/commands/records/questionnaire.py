"""Writing a record question by question: `hamkor seizure`, `hamkor new TYPE`, `hamkor fix ID`.

Each answer is checked at once, and kept in a draft (`node/session/officer_files.py`) until the record is in the ledger.
A sealed record leaves no draft, which would put it on the disk in plain.
"""

from collections.abc import Iterator, Sequence
from typing import Any, Final

from keys.errors import HamkorError, UsageError
from node.commands.access.plain_text_rules import Readers, is_sealed
from node.commands.records.already_known import known
from node.commands.records.fields import put_field
from node.commands.records.fit_to_type import derive
from node.commands.records.forms import Answers, Question
from node.commands.records.parse_words import place_text
from node.commands.records.record_ids import whole_ids
from node.i18n import _, spoken
from node.render import alarm, note, short_ids
from node.render import fit as cut
from node.session import Session
from node.session.answers import answer_map, answer_rows
from node.session.officer_files import own_file, read_own, write_own
from node.session.prompt import line
from node.values import item_told
from protocol.codec import Value
from protocol.schema import record_problems

BACK: Final = "<"
_TAKE: Final = "="
_DRAFTS_MAX: Final = 20
_TITLE: Final = 16  # letters


def ask_all(
    session: Session, questions: Sequence[Question], answers: Answers, *, again: bool = False, readers: Readers = None
) -> None:
    """Ask the unanswered questions, saving a draft after each. again: ask all, offering the earlier answers."""
    at = 0
    offered = {} if again else _offered(session, answers)
    while at < len(questions):
        question = questions[at]
        open_one = (
            again
            or question.name == answers.unfinished
            or (question.name not in answers.values and not _is_given(question, answers))
        )
        if open_one and not _ask(session, question, answers, offered.get(question.name, ""), readers=readers):
            again, at = True, max(0, at - 1)
            continue
        at += 1
        keep(session, answers, readers=readers)


def _is_given(question: Question, answers: Answers) -> bool:
    return question.name.partition(".")[0] in answers.given or (
        answers.type == "seizure" and question.name == "place" and "region" in answers.given
    )


def _ask(session: Session, question: Question, answers: Answers, offered: str, *, readers: Readers = None) -> bool:
    """Ask one question, line by line; False: back to the one before."""
    before, values = answers.lines.get(question.name, []), answers.values.get(question.name, [])
    lines: list[str] = []
    read: list[Value] = []
    left, wrong = list(before), ""  # earlier lines to review; a line that was not understood
    if question.name == answers.unfinished and answers.typed:
        left.append(answers.typed)
    title = cut(_(question.title), 40)
    if question.allowed:
        note("  " + _("one of: {words}").format(words=question.allowed))
    while True:
        shown = wrong or (left.pop(0) if left else "")
        hint = _hint(question, offered) if not lines and not before else ""
        said = line(f"{title if not lines else '':<{_TITLE}}{hint} > ", shown)
        if said == BACK:
            return False
        said = offered if (not said and hint and question.needed) or (said == _TAKE and offered) else said
        wrong = ""
        if not said and shown and question.many:
            continue  # this line was taken out; the others stay
        if not said:
            if lines or not question.needed:
                break
            alarm("  " + _("this is needed"))
            continue
        parts = parts_of(question, said)
        for at, part in enumerate(parts):
            if not part:
                continue
            answers.unfinished, answers.typed = question.name, "; ".join(parts[at:])  # to read it may take a question
            try:
                value = values[before.index(part)] if part in before else _read(session, question, answers.type, part)
                check_answer(question, answers.type, value)
            except HamkorError as error:
                alarm("  " + spoken(error.told))
                if said == shown:
                    note("  " + _("to leave it out, empty the line"))
                wrong = "; ".join(parts[at:])  # what came after it is not lost
                break
            lines.append(part)
            read.append(value)
            if question.many:  # each line is kept at once; those that stood there before, too
                there = [one for one in left if one in before]
                answers.lines[question.name] = [*lines, *there]
                answers.values[question.name] = [*read, *(values[before.index(one)] for one in there)]
                answers.typed = "; ".join(parts[at + 1 :])
                keep(session, answers, readers=readers)
            _say_known(session, question, value, part, is_new=part not in before)
        if not question.many and lines:
            break
    answers.lines[question.name], answers.values[question.name] = lines, read
    answers.unfinished = answers.typed = ""
    return True


def _read(session: Session, question: Question, type_name: str, text: str) -> Value:
    """The value of an answer. The first digits of an id, as screens show them, become the whole id."""
    value = question.read(text)
    return value if question.many else whole_ids(session, type_name, {question.name: value})[question.name]


def parts_of(question: Question, text: str) -> list[str]:
    """The answers in one line: where a question takes many, a semicolon separates them."""
    return [part.strip() for part in text.replace("\n", ";").split(";")] if question.many else [text]


def understood(question: Question, value: Value) -> str:
    """An answer as it was understood."""
    return item_told(value) if question.name == "items" else question.show(value)


def _hint(question: Question, offered: str) -> str:
    """The hint for a default: in [ ] if Enter takes it, in ( ) if = does."""
    return "" if not offered else f" [{offered}]" if question.needed else f" (= {offered})"


def check_answer(question: Question, type_name: str, value: Value) -> None:
    """Raise UsageError where the value does not fit the type's schema."""
    if question.name in ("photos", "seized_at"):  # their readers have checked them; a day gets its hour later
        return
    fields: dict[str, Value] = {}
    if question.name == "place" and isinstance(value, dict):
        fields |= value
    else:
        put_field(fields, question.name, [value] if question.many else value)
    for problem in record_problems(type_name, derive(type_name, fields)):
        if problem.field.startswith(question.name) or problem.field in fields:
            raise UsageError(problem.told)


def _say_known(session: Session, question: Question, value: Value, typed: str, *, is_new: bool) -> None:
    """Print the parsed value if it differs from the typed one, or the earlier records of it."""
    text = short_ids(understood(question, value))
    if question.about and is_new:  # else a record that is corrected would find itself
        note("    " + known(session, question.about, text))
    elif text != typed and question.name != "photos":
        note("    = " + text)


def _offered(session: Session, answers: Answers) -> dict[str, str]:
    """The suggested answers: now, the officer's last place, and the plate they last searched for."""
    if answers.type != "seizure":
        return {}
    found = {"seized_at": _("now")}
    owner = session.key[1]
    hits = answer_rows(answer_map(session.ask("find", words=f'type:seizure by:"{owner.name}"', limit=1))["hits"])
    if hits and not (hits[0].get("masked") or hits[0].get("retracted") or "import_id" in hits[0]["fields"]):
        fields = hits[0]["fields"]
        found["place"] = place_text(fields)
        found["vehicles"] = next(iter(fields.get("vehicles") or ()), "")
    plate = read_own(own_file(session, "seen")).get("plate")
    return found | ({"vehicles": plate} if isinstance(plate, str) else {})


def read_drafts(session: Session) -> dict[str, Value]:
    """The officer's unsent forms, by the time when each was begun."""
    return read_own(own_file(session, "drafts"))


def drafts_of(session: Session, type_name: str) -> Iterator[Answers]:
    """The unsent forms of one type, the latest first."""
    drafts: dict[str, Any] = read_drafts(session)
    for began, draft in sorted(drafts.items(), reverse=True):
        if isinstance(draft, dict) and draft.get("type") == type_name:
            yield Answers(
                type_name, draft["lines"], draft["values"], draft["given"], int(began),
                unfinished=str(draft.get("unfinished") or ""), typed=str(draft.get("typed") or ""),
            )  # fmt: skip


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
