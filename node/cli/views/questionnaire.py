"""Writing a record question by question: `hamkor seizure`, `hamkor new TYPE`, `hamkor fix ID`.

The first questions are asked in turn; then a numbered summary lets the officer change or add any line.
Each answer is checked at once, and kept in a draft (`node/app/core/officer_files.py`) until the record is in the
ledger.
A sealed record leaves no draft, which would put it on the disk in plain.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Final

from keys.errors import HamkorError
from node.app.core.plain_text_rules import Readers
from node.app.core.session import Session
from node.app.forms.defaults import implied, menu, offered
from node.app.forms.prompts import code_explained
from node.app.forms.questions import Answers, Question, asked_first
from node.app.reading.prior_records import known
from node.app.records.drafts import keep
from node.app.submission.answers import (
    add_implied_answers,
    describe_plate_words,
    move_plate_words,
    read_answer,
    split_line,
)
from node.cli.terminal.output import alarm, note, room
from node.cli.terminal.prompt import line, yes_or_no
from node.cli.views.form_summary import show_summary
from node.text.formatting import fit, short_ids
from node.text.i18n import _, noted, spoken
from node.text.labels import code_label
from protocol.codec import Value

BACK: Final = "<"
_TAKE: Final = "="
_TITLE: Final = 16  # letters
_ANSWER_CHARS_MIN: Final = 24  # with less room after a question, the answer gets a line of its own
_ANOTHER: Final = {
    "plate": noted("Another vehicle's plate?"),
    "name": noted("Another person?"),
    "phone": noted("Another phone?"),
    "names": noted("Another spelling of the name?"),
    "items": noted("Another drug?"),
    "photos": noted("Another file?"),
}


def ask_all(
    session: Session, questions: Sequence[Question], answers: Answers, *, again: bool = False, readers: Readers = None
) -> None:
    """Ask the unanswered questions, saving a draft after each. again: ask all, offering the earlier answers."""
    at = 0
    offers = {} if again else offered(session, answers)
    while at < len(questions):
        question = questions[at]
        open_one = not answers.is_given(question) and (
            again or question.name == answers.unfinished or question.name not in answers.values
        )
        if open_one and not _ask(session, question, answers, offers.get(question.name, ""), readers=readers):
            again, at = True, max(0, at - 1)
            continue
        at += 1
        keep(session, answers, readers=readers)


def fill_in(session: Session, questions: Sequence[Question], answers: Answers, *, readers: Readers = None) -> None:
    """Ask the first questions of a new record. What the program knows by itself is only shown, in the summary."""
    known_already = implied(session, answers).keys() - {"exhibit_no"}  # which is on the bag already, most of the time
    first = [question for question in asked_first(answers.type, questions) if question.name not in known_already]
    left_open = [question for question in questions if question.name == answers.unfinished and question not in first]
    ask_all(session, [*first, *left_open], answers, readers=readers)
    add_implied_answers(session, questions, answers)
    move_plate_words(questions, answers)


def review(
    session: Session,
    questions: Sequence[Question],
    answers: Answers,
    below: Callable[[], None],
    *,
    is_new: bool = True,
    readers: Readers = None,
) -> None:
    """Show the summary and let the officer change its lines, until they want to sign. below: prints what follows it."""
    while True:
        places = show_summary(questions, answers, with_given=is_new)
        below()
        while True:
            said = line(_("Sign and send? [Enter: yes, a number: change, Ctrl-C: later] ")).casefold()
            meaning = False if said == BACK else yes_or_no(said) if said else True
            if meaning is not None or (said.isdecimal() and 1 <= int(said[:9]) <= len(places)):
                break
            note("  " + _("type a number from 1 to {count}").format(count=len(places)))
        if meaning:
            return
        region = implied(session, answers).get("region")
        if meaning is None:
            _change(session, *places[int(said) - 1], answers)
        else:
            ask_all(session, asked_first(answers.type, questions), answers, again=True, readers=readers)
        if region and answers.values.get("region") == [region] and implied(session, answers).get("region") != region:
            answers.values.pop("region")  # it followed from a place that is changed
            answers.lines.pop("region")
            add_implied_answers(session, [one for one in questions if one.name == "region"], answers)
        if is_new:
            add_implied_answers(session, questions, answers)
        move_plate_words(questions, answers)
        keep(session, answers, readers=readers)


def _change(session: Session, question: Question, at: int, answers: Answers) -> None:
    """Let the officer edit one line of the answers to a question; past the last, add some."""
    name = question.name
    lines, values = answers.lines.get(name, []), answers.values.get(name, [])
    old = values[at : at + 1]
    # Not as it was typed: "2,410" typed once more would keep the reading that is to be corrected.
    shown = lines[at : at + 1] if name == "record" else [question.show(value) for value in old]
    one = Answers(answers.type, {name: shown}, answers.values | {name: old}, kept=False)
    if old:
        note("  " + _("Edit the line, then Enter. Ctrl-U empties it."))
    question = replace(question, needed=question.needed and values == old)
    if _ask(session, question, one, "", once=bool(old)) and (one.values[name] != old or question.about == "plate"):
        answers.lines[name] = [*lines[:at], *one.lines[name], *lines[at + 1 :]]
        answers.values[name] = [*values[:at], *one.values[name], *values[at + 1 :]]


def _ask(
    session: Session, question: Question, answers: Answers, offer: str, *, readers: Readers = None, once: bool = False
) -> bool:
    """Ask one question, line by line; False: back to the one before. once: ask for no further line."""
    before, values = answers.lines.get(question.name, []), answers.values.get(question.name, [])
    lines: list[str] = []
    read: list[Value] = []
    left, wrong = list(before), ""  # earlier lines to review; a line that was not understood
    if question.name == answers.unfinished and answers.typed:
        left.append(answers.typed)
    picks = menu(session, question, answers)
    has_menu = _show_menu(question, picks)
    while True:
        shown = wrong or (left.pop(0) if left else "")
        hint = _hint(question, offer) if not lines and not before else ""
        start = _another(question) if lines and shown == wrong else "" if has_menu else _title(question) + hint
        said = _prompt(start, code_label(question.name, shown) if question.allowed and not wrong else shown)
        if said == BACK:
            return False
        said = offer if (not said and hint and question.needed) or (said == _TAKE and offer) else said
        if not said and shown and question.many and (left or not (wrong or once)):
            wrong = ""
            continue  # this line was taken out; the others stay
        wrong = ""
        if not said:
            if lines or not question.needed:
                break
            alarm("  " + _("this is needed"))
            continue
        answers.unfinished, answers.typed = question.name, said  # to take it apart may take a question
        parts = [_picked(part, picks) for part in ([said] if said in before else split_line(question, said)) if part]
        for at, part in enumerate(parts):
            answers.unfinished, answers.typed = question.name, "; ".join(parts[at:])  # to read it may take a question
            try:
                stood = part in before
                value = (
                    values[before.index(part)] if stood else read_answer(session, answers.type, question, part, values)
                )
            except HamkorError as error:
                alarm("  " + spoken(error.told))
                note("  " + _("Edit the line, then Enter. Ctrl-U empties it."))
                wrong = "; ".join(parts[at:])  # what came after it is not lost
                break
            lines.append(str(value) if question.allowed else short_ids(part) if picks else part)
            read.append(value)
            if question.many:  # each line is kept at once; those that stood there before, too
                there = [one for one in left if one in before]
                answers.lines[question.name] = [*lines, *there]
                answers.values[question.name] = [*read, *(values[before.index(one)] for one in there)]
                answers.typed = "; ".join(parts[at + 1 :])
                keep(session, answers, readers=readers)
            _say_known(session, question, answers, value, said if picks else part, is_new=not stood)
        if (once or not question.many) and lines and not wrong:
            break
    answers.lines[question.name], answers.values[question.name] = lines, read
    answers.unfinished = answers.typed = ""
    return True


def _title(question: Question) -> str:
    example = f" ({_('such as: {example}').format(example=question.example)})" if question.example else ""
    return _(question.title) + example


def _another(question: Question) -> str:
    asked = _ANOTHER.get(question.name) or _ANOTHER.get(question.about)
    return f"  {_(asked) if asked else _('Another?')} {_('(Enter: no)')}"


def _prompt(start: str, typed: str) -> str:
    """Read a line after a question, which is never cut."""
    if len(start) > room() - _ANSWER_CHARS_MIN:
        note(start)
        start = ""
    return line(f"{start:<{_TITLE}} > " if start else "  > ", typed)


def _show_menu(question: Question, picks: Sequence[tuple[str, str]]) -> bool:
    """Print a question with its numbered answers; False where it has none."""
    texts = [code_explained(question.name, code) for code in question.allowed.split()] or [text for _one, text in picks]
    if question.name == "record":
        texts = [fit(text, room() - 8) for text in texts]
    if texts:
        note(_title(question) + (" " + _("(a number, or type it)") if picks else ""))
    for number, text in enumerate(texts, 1):
        is_keyed = text[1:4] == " – "  # a grade is picked by its own letter or digit
        note(f"   {text}" if is_keyed else f"{number:>4} {text}")
    return bool(texts)


def _picked(text: str, picks: Sequence[tuple[str, str]]) -> str:
    return next((one for number, (one, _shown) in enumerate(picks, 1) if text == str(number)), text)


def _hint(question: Question, offer: str) -> str:
    """The hint for a default: in [ ] if Enter takes it, in ( ) if = does."""
    if question.name == "record" and not offer:  # it is asked so only where no seizure is on its menu
        return " " + _("(its id; Enter: none)")
    return "" if not offer else f" [{offer}]" if question.needed else f" (= {offer})"


def _say_known(
    session: Session, question: Question, answers: Answers, value: Value, typed: str, *, is_new: bool
) -> None:
    """Print the parsed value if it differs from the typed one, or the earlier records of it."""
    text = short_ids(question.understood(value))
    if question.about and is_new:  # else a record that is corrected would find itself
        note("    " + known(session, question.about, text))
    elif text != typed and question.name != "photos":
        note("    = " + text)
    if remark := describe_plate_words(answers.type, question, typed):
        note("    " + remark)
