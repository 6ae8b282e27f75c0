"""Parses the lines of a form as `hamkor new` does. A question about a line appears as buttons under it."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from keys.errors import HamkorError
from node.app.core.session import Session
from node.app.forms.questions import Answers, Question, questions_of
from node.app.records.correct import current_answers
from node.app.submission.answers import read_answer, split_line, split_units
from node.system.clock import wall_ms
from node.text.notices import notice_of
from node.text.prompter import prompting
from node.web.core.dialogue import Dialogue, UnansweredError
from protocol.codec import Value


@dataclass(slots=True)
class FormLine:
    """One input of a form. `parts` has each answer in it with its value; a semicolon separates several."""

    text: str
    parts: list[tuple[str, Value]] = field(default_factory=list)
    problem: str = ""
    unanswered: UnansweredError | None = None
    notices: Sequence[str] = ()  # of how it was read

    @property
    def is_open(self) -> bool:
        """Whether the line has a problem or a question that the officer must still deal with."""
        return bool(self.problem or self.unanswered)


def parse_line(session: Session, before: Answers, question: Question, text: str, chosen: str = "") -> FormLine:
    """Parse a line. A text that is in `before` keeps the value that it has there.

    `chosen` holds the tokens of the buttons that were pressed under the line, separated by spaces. For a time, it also
    says when the line was typed (see `typed_time_ms`).
    """
    for old_text, value in zip(before.lines.get(question.name, ()), before.values.get(question.name, ()), strict=False):
        if text and "".join(old_text.splitlines()).strip() == "".join(text.splitlines()):  # an input drops line breaks
            return FormLine(text, [(old_text, value)])
    earlier = before.values.get(question.name, ())
    try:
        with prompting(dialogue := Dialogue(chosen.split())):
            texts = filter(None, split_units(session, before.type, question, split_line(question, text)))
            read = partial(read_answer, session, before.type, question, typed_ms=typed_time_ms(chosen) or wall_ms())
            parts = [(part, read(part, earlier)) for part in texts]
    except UnansweredError as unanswered:
        return FormLine(text, unanswered=unanswered)
    except HamkorError as error:
        return FormLine(text, problem=notice_of(error).text)
    return FormLine(
        text, [(question.line_for(part, value), value) for part, value in parts], notices=dialogue.take_lines()
    )


def typed_time_ms(chosen: str) -> int | None:
    """Return when a line was typed, by the token "@MS" that `typed.js` adds; None if it has none.

    A form may reach the page hours later, as after an outage. The token is the browser's estimate of this machine's
    clock, and so may be ahead of it.
    """
    stamps = re.findall(r"@([0-9]{12,13})\b", chosen)
    return min(int(stamps[-1]), wall_ms()) if stamps else None


def spell_out_times(
    session: Session, type_name: str, questions: Sequence[Question], texts: Mapping[str, list[str]], left_ms: int
) -> dict[str, list[str]]:
    """Return a new record's texts with each time as a day and an hour. `left_ms` is when they were last changed."""
    spelt_out = dict(texts)
    for question in questions:
        if question.as_of and len(lines := texts.get(question.name, [])) == 1:
            chosen = " ".join([f"@{left_ms}", *texts.get(f":{question.name}", ())])
            line = parse_line(session, Answers(type_name), question, lines[0], chosen)
            spelt_out[question.name] = [text for text, _value in line.parts] or lines
    return spelt_out


def answers_from(before: Answers, lines: Mapping[str, Sequence[FormLine]]) -> Answers:
    """Return the answers in these lines, with the other fields of `before`. Open inputs are kept as typed."""
    answers = replace(before, lines={}, values={}, given=dict(before.given), kept=True, open_texts={})
    for name, inputs in lines.items():
        if parts := [part for line in inputs for part in line.parts]:
            answers.lines[name] = [text for text, _value in parts]
            answers.values[name] = [value for _text, value in parts]
        if open_texts := [line.text for line in inputs if line.is_open]:
            answers.open_texts[name] = open_texts
    return answers


def draft_texts(session: Session, draft: Answers, questions: Sequence[Question]) -> dict[str, list[str]]:
    """Return a draft's lines by question. One that would mean something else today, such as "now", is spelt out."""
    saved_fields = draft.fields(questions_of(draft.type, draft.began_ms))
    spelt_out = current_answers(draft.type, saved_fields, questions).lines
    texts = {}
    for question in questions:
        pairs = zip(draft.lines.get(question.name, ()), draft.values.get(question.name, ()), strict=False)
        lines = [
            text
            if parse_line(session, Answers(draft.type), question, text).parts == [(text, value)]
            else question.show(value)
            for text, value in pairs
        ]
        texts[question.name] = [*(lines or spelt_out[question.name]), *draft.not_understood(question.name)]
    return texts
