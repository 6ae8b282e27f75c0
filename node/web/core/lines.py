"""The lines of a form, read by the readers of `hamkor new`. What these ask back appears as buttons under the line."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from keys.errors import HamkorError
from node.app.core.interaction import prompting
from node.app.core.session import Session
from node.app.forms.questions import Answers, Question
from node.app.submission.answers import read_answer, split_line
from node.text.notices import notice_of
from node.web.core.dialogue import Dialogue, UnansweredError
from protocol.codec import Value


@dataclass(slots=True)
class FormLine:
    """One input of a form. parts: each text in it with its value; a semicolon separates several."""

    text: str
    parts: list[tuple[str, Value]] = field(default_factory=list)
    problem: str = ""
    asked: UnansweredError | None = None

    @property
    def is_open(self) -> bool:
        """Whether the officer has to return to it."""
        return bool(self.problem or self.asked)


def read(session: Session, before: Answers, question: Question, text: str, chosen: str = "") -> FormLine:
    """Read a line. A text that is in `before` keeps the value that it has there. chosen: tokens, as `Dialogue` has."""
    for old, value in zip(before.lines.get(question.name, ()), before.values.get(question.name, ()), strict=False):
        if text and "".join(old.splitlines()).strip() == "".join(text.splitlines()):  # an input drops line breaks
            return FormLine(text, [(old, value)])
    earlier = before.values.get(question.name, ())
    try:
        with prompting(Dialogue(chosen.split())):
            texts = filter(None, split_line(question, text))
            parts = [(part, read_answer(session, before.type, question, part, earlier)) for part in texts]
    except UnansweredError as asked:
        return FormLine(text, asked=asked)
    except HamkorError as error:
        return FormLine(text, problem=notice_of(error).text)
    return FormLine(text, parts)


def answers_from(before: Answers, lines: Mapping[str, Sequence[FormLine]]) -> Answers:
    """The lines as `hamkor new` holds them."""
    answers = replace(before, lines={}, values={}, given=dict(before.given), kept=True)
    for name, inputs in lines.items():
        if parts := [part for line in inputs for part in line.parts]:
            answers.lines[name] = [text for text, _value in parts]
            answers.values[name] = [value for _text, value in parts]
        if (unread := [line.text for line in inputs if line.is_open]) and not answers.typed:
            answers.unfinished, answers.typed = name, "; ".join(unread)
    return answers


def texts_of(session: Session, draft: Answers, question: Question) -> list[str]:
    """A draft's lines for a question. One that would mean something else today, such as "now", is written out."""
    pairs = zip(draft.lines.get(question.name, ()), draft.values.get(question.name, ()), strict=False)
    texts = [
        text if read(session, Answers(draft.type), question, text).parts == [(text, value)] else question.show(value)
        for text, value in pairs
    ]
    return [*texts, draft.typed] if draft.typed and question.name == draft.unfinished else texts
