"""Words a request that is a task or that names an officer, and its deadline, for every list and screen."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any, cast

from ledger.records.field_values import named_officer, request_kind
from node.text.field_lines import fields_of
from node.text.formatting import obstacle_text, span, time_left
from node.text.i18n import _
from node.text.labels import type_label
from node.text.record_state import clock_time, has_only_addressees
lazy from ledger.records.workflow import allowed_ms

if TYPE_CHECKING:
    from node.api.calls.any_row import AnyRecordRow
    from node.api.calls.questions import RfiUnit


def is_task(row: "AnyRecordRow") -> bool:
    """Return whether a row is that of a task. A masked one does not say."""
    return row.get("type") == "rfi" and request_kind(_get_request_fields(row)) == "task"


def kind_label(row: "AnyRecordRow") -> str:
    """Return what to call a record: a task, or else by its type."""
    if row.get("type") == "rfi" and has_only_addressees(row):
        return _("request to a unit")
    return _("task") if is_task(row) else type_label(str(row.get("type")))


def describe_officer(row: "AnyRecordRow") -> str:
    """Say for which officer a request is meant; "" if it is for whole units, and for any other record."""
    name = " ".join(named_officer(_get_request_fields(row)).split()) if row.get("type") == "rfi" else ""
    if not name:
        return ""
    keys = cast("Mapping[str, Any]", row)
    if keys.get("is_for_reader"):
        return _("FOR YOU")
    if keys.get("officer_keys") == [] and keys.get("open"):
        return _("for {name}, who is not in that unit").format(name=name)
    return _("for {name}").format(name=name)


def describe_state(row: "AnyRecordRow", unit: "RfiUnit") -> str:
    """Return a request's state with one unit. A task that has its reply is done."""
    state = _("done") if is_task(row) and unit["state"] == "replied" else _(unit["state"])
    return _("{state}, but ALSO REFUSED").format(state=state) if unit.get("is_also_refused") else state


def describe_outstanding(row: "AnyRecordRow", units: Iterable[str]) -> str:
    """Say that these units have not done a task, or have not answered a question."""
    text = _("not done yet by {units}") if is_task(row) else _("no answer yet from {units}")
    return text.format(units=", ".join(units))


def describe_deadline(row: "AnyRecordRow", unit: "RfiUnit", now_ms: int) -> str:
    """Return `time_left`, and for a task also its deadline."""
    remaining = time_left(unit, now_ms)
    if not is_task(row) or not remaining or obstacle_text(unit):
        return remaining
    if unit["due_ms"] is not None:
        return _("due {time}, {left}").format(time=clock_time(unit["due_ms"], now_ms), left=remaining)
    return _("due {time} after receipt").format(time=span(allowed_ms(_get_request_fields(row))))


def describe_progress(row: "AnyRecordRow", unit: "RfiUnit", now_ms: int) -> str:
    """Return a terminal's line for one unit that a request is addressed to."""
    addressee = _("to {unit}").format(unit=unit["unit"])
    return f"{addressee}  {describe_state(row, unit)}  {describe_deadline(row, unit, now_ms)}".rstrip()


def _get_request_fields(row: "AnyRecordRow") -> Mapping[str, Any]:
    """A board's row has the fields among its own keys. So has a row of the news, but its "kind" is the entry's."""
    keys = cast("Mapping[str, Any]", row)
    return fields_of(row) or ({**keys, "kind": keys["rfi_kind"]} if "rfi_kind" in keys else keys)
