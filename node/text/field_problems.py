"""Word what is wrong with a field for a person: by its label and in the reader's words. A script gets the codes."""

from keys.quoting import quoted_line
from keys.translatable import TranslatableMessage, translatable
from node.text.i18n import _
from node.text.labels import code_label, label, value_text
from node.text.prompter import shows_codes
from protocol.schema import Problem


def problem_message(problem: Problem, field_name: str = "") -> TranslatableMessage:
    """Return the sentence, ready to be translated. `field_name`, such as a table's column, replaces the label."""
    values = dict(problem.values)
    if not shows_codes() and "what" not in values:  # who misspells a field's name needs the names
        values["field"] = label(values["field"])
        if "value" in values:
            values["value"] = f"«{value_text(problem.value)[: len(values['value'])]}»"
        if problem.codes:
            values["allowed"] = ", ".join(code_label(problem.field, code) for code in problem.codes)
    values["field"] = quoted_line(values["field"])  # it may be a name that somebody has made up
    if field_name:
        values["field"] = field_name
    if values.get("expected") == "":
        return translatable("{field}: the value is missing", field=values["field"])
    return translatable(problem.template, **values)


def typing_advice(problem: Problem) -> str:
    """Return the name under which the field is typed on a command line, if `problem_message` does not give it."""
    return "" if shows_codes() or "what" in problem.values else _("type it as {name}=…").format(name=problem.field)
