"""Work out which fields a correction changes."""

from collections.abc import Mapping, Sequence

from node.app.forms.questions import Answers, Question
from protocol.codec import Value


def _at(fields: Mapping[str, Value], name: str) -> Value:
    """The value at a dotted name."""
    here: Value = dict(fields)
    for part in name.split("."):
        here = here.get(part) if isinstance(here, dict) else None
    return here


def current_answers(type_name: str, now: Mapping[str, Value], questions: Sequence[Question]) -> Answers:
    """A record's fields as answers to the questions of its form."""
    asked = {question.name.partition(".")[0] for question in questions}
    asked |= {"region"} if type_name == "seizure" else set()
    answers = Answers(type_name, given={name: value for name, value in now.items() if name not in asked}, kept=False)
    for question in questions:
        value = _at(now, question.name)
        if question.name == "place" and type_name == "seizure":
            value = {name: now[name] for name in ("region", "place") if name in now}
        values = value if question.many and isinstance(value, list) else [value] if value else []
        answers.values[question.name] = list(values)
        answers.lines[question.name] = [question.show(one) for one in values]
    return answers


def differences(now: Mapping[str, Value], after: Mapping[str, Value]) -> dict[str, Value]:
    """The fields that changed; None for one that was taken away."""
    changed = {name: value for name, value in after.items() if now.get(name) != value}
    changed |= dict.fromkeys(name for name in now if name not in after)
    # The form shows a value in its own words. Those must not replace the author's while the value is the same.
    return {name: value for name, value in changed.items() if name.removesuffix("_as_written") in changed}
