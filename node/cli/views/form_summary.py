"""The summary of a form: a numbered line for each answer, and below them what may still be added."""

from collections.abc import Sequence
from textwrap import wrap
from typing import Final

from node.app.forms.prompts import row_label
from node.app.forms.questions import Answers, Question
from node.cli.terminal.output import bold, note, room
from node.text.formatting import safe, short_ids
from node.text.i18n import _
from node.text.labels import code_label, is_bookkeeping

_LABEL_CHARS_MAX: Final = 24


def show_summary(questions: Sequence[Question], answers: Answers, *, with_given: bool) -> list[tuple[Question, int]]:
    """Print it. Returns for each number from 1 its question and which of its answers; one past the last adds one.

    with_given: also the fields of the command line, which have no number.
    """
    places = [(one, at) for one in questions for at in range(len(answers.values.get(one.name, ())))]
    rows = [
        (str(number), row_label(one.name), one.understood(answers.values[one.name][at]))
        for number, (one, at) in enumerate(places, 1)
    ]
    given = [name for name in answers.given if with_given and not is_bookkeeping(name)]
    rows += [("", row_label(name), code_label(name, answers.given[name])) for name in given]
    width = min(max((len(name) for _number, name, _text in rows), default=0), _LABEL_CHARS_MAX)
    note("-" * min(room(), 62))
    for number, name, text in rows:
        start = f"{number:>3} {name + ':':<{width + 1}} "
        for part in wrap(short_ids(safe(text)), max(room() - len(start), 20)):
            note(start + bold(part))
            start = " " * len(start)
    free = [one for one in questions if not answers.is_given(one) and (one.many or not answers.values.get(one.name))]
    words = [f"{number} {row_label(one.name)}".replace(" ", "\xa0") for number, one in enumerate(free, len(places) + 1)]
    for part in wrap(f"{_('To add:')} {', '.join(words)}", room(), subsequent_indent="  ") if free else ():
        note(part.replace("\xa0", " "))
    return places + [(one, len(answers.values.get(one.name, ()))) for one in free]
