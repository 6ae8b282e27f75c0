"""Words one step in a proof, for its history and for the chain of custody."""

from collections.abc import Mapping
from typing import Any, Final

from node.reports.html import when_of
from node.reports.signers import Translate
from node.text.changes import change_lines, join_replaced
from node.text.i18n import noted
from node.text.labels import (
    describe_finding,
    describe_tag_or_link,
    describe_use,
    label,
    or_not_stated,
    page_lines,
    step_label,
    step_sentence,
)

_STEPS: Final = {  # in other words than elsewhere
    "amend": noted("correction"),
    "transfer": noted("case handed over"),
    "takeover": noted("case taken over"),
    "recall": noted("handover withdrawn"),
    "reject": noted("handover declined"),
}


def step_name(step: Mapping[str, Any], _: Translate) -> str:
    """Return a step's translated name."""
    name = step.get("step")
    if name in _STEPS:
        return _(_STEPS[name])
    return step_label(name) if name else ""


def step_text(step: Mapping[str, Any], _: Translate) -> str:
    """Return a step's content, with a line for each field. If it was taken back, that comes first."""
    warnings = [_describe_taking_back(later, _) for later in step.get("taken_back_by", ())]
    return "\n".join([*warnings, _describe_content(step, _)])


def _describe_taking_back(later: Mapping[str, Any], _: Translate) -> str:
    """A proof cannot establish whose unit an answer is, so it says only who has called it replaced."""
    text = _("DECLARED REPLACED by {agency} on {time}: {reason}")
    if later["step"] == "withdraw":
        text = _("WITHDRAWN by {agency} on {time}: {reason}")
    reason = " ".join(or_not_stated(later["reason"]).split())
    line = text.format(agency=later["agency"], time=when_of(later["time_ms"]), reason=reason)
    return line if later["is_attested"] else f"{line} ({_('SIGNED, BUT NOT ATTESTED')})"


def _describe_content(step: Mapping[str, Any], _: Translate) -> str:
    if "withdrawal" in step:
        return step_sentence("withdraw", step["withdrawal"])
    if step["state"] == "withheld":
        return _("its content is withheld, but its signature is proven")
    if step["state"] == "erased":
        return _("its text was erased together with the record's text")
    if [*step["fields"]] == ["text"]:  # a comment needs no label
        return page_lines("text", step["fields"]["text"])
    if step["step"] == "account":
        return step_sentence("account", step["fields"])
    if step["step"] == "result":
        return f"{describe_finding(step['fields'])}\n{describe_use(step['fields'])}"
    lines: list[str] = []
    for change in step["changes"]:
        name, value, old_values = change["field"], change.get("value"), change["replaces"]
        kind, _blank, tie = name.partition(" ")
        if tie and kind in ("tag", "link"):
            lines.append(describe_tag_or_link(kind, tie, gone=value is None))
        elif old_values:  # show the old value, too
            lines += change_lines({name: join_replaced(old_values)}, {name: value})
        else:
            lines.append(f"{label(name)}: {page_lines(name, value)}")
    lines += [
        f"{label(name)}: {page_lines(name, value)}" for name, value in step["fields"].items() if name != "instead_of"
    ]
    return "\n".join(lines)
