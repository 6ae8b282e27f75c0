"""The summary of a form: a numbered line for each answer, and below them what may still be added."""

from collections.abc import Sequence
from textwrap import wrap
from typing import Final

from ledger.records.qualifiers import with_qualifiers
from node.app.forms.prompts import row_label
from node.app.forms.questions import Answers, Question, first_questions
from node.app.writing.summary import was_read, with_words
from node.cli.terminal.output import bold, note, terminal_width
from node.text.formatting import safe, shorten_ids
from node.text.i18n import _
from node.text.labels import code_label, is_bookkeeping
from protocol.schema import type_schema

_LABEL_CHARS_MAX: Final = 30


def show_summary(
    questions: Sequence[Question], answers: Answers, *, with_given: bool, numbered: Sequence[tuple[Question, int]] = ()
) -> list[tuple[Question, int]]:
    """Print the summary. Return, for each of its numbers from 1, the question and the index of the answer.

    An index past the last answer stands for adding one. With `with_given`, the fields of the command line are printed
    too, without numbers. `numbered` is the result for the previous summary, whose numbers keep their meaning.
    """
    in_asked_order = dict.fromkeys([*first_questions(answers.type, questions), *questions])
    answered = [
        (question, index) for question in in_asked_order for index in range(len(answers.values.get(question.name, ())))
    ]
    to_add = [
        (question, len(answers.values.get(question.name, ())))
        for question in questions
        if _takes_another_answer(question, answers)
    ]
    targets = [*dict.fromkeys([*numbered, *answered, *to_add])]
    rows = [
        (str(number), row_label(question.name), _describe_answer(question, answers, index))
        for number, (question, index) in enumerate(targets, 1)
        if (question, index) in answered
    ]
    given_names = [name for name in answers.given if with_given and not is_bookkeeping(name)]
    given = with_qualifiers(answers.given)
    rows += [("", row_label(name), code_label(name, given[name])) for name in given_names]
    width = min(max((len(name) for _number, name, _text in rows), default=0), _LABEL_CHARS_MAX)
    note("-" * min(terminal_width(), 62))
    for number, name, text in rows:
        prefix = f"{number:>3} {name + ':':<{width + 1}} "
        for part in wrap(shorten_ids(safe(text)), max(terminal_width() - len(prefix), 20)):
            note(prefix + bold(part))
            prefix = " " * len(prefix)
    choices = [
        f"{number} {row_label(question.name)}".replace(" ", "\xa0")
        for number, (question, index) in enumerate(targets, 1)
        if (question, index) in to_add
    ]
    for part in (
        wrap(f"{_('To add:')} {', '.join(choices)}", terminal_width(), subsequent_indent="  ") if choices else ()
    ):
        note(part.replace("\xa0", " "))
    return targets


def _describe_answer(question: Question, answers: Answers, index: int) -> str:
    """Return an answer's value, and the typed words if it was read from them."""
    values, lines = answers.values[question.name], answers.lines.get(question.name, ())
    schema = type_schema(answers.type)["properties"].get(question.name, {})
    words = lines[index] if len(lines) == len(values) and was_read(schema, lines[index], values[index]) else ""
    return with_words(question.describe(values[index]), words)


def _takes_another_answer(question: Question, answers: Answers) -> bool:
    return not answers.is_given(question) and (question.many or not answers.values.get(question.name))
