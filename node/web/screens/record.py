"""The screen of one record: its current state, its history, and the steps that the officer can take."""

from itertools import groupby
from operator import attrgetter

from starlette.responses import Response

from node.api.calls.records import ShowAnswer
from node.api.calls.rows import Fields
from node.api.calls.teamwork import ProgressRequest
from node.api.request import as_value, send
from node.api.signed_reading import check_purpose
from node.app.merging.conflict_choices import worded_conflicts
from node.app.records.duplicates import TwinCheck
from node.app.records.history import AUTOMATIC_STEPS, handover_warnings
from node.app.records.show import displayed_fields, load_entry
from node.web.core.request import PageCall
from node.web.screens.files import listed_files
from node.web.screens.steps import offered_steps
from protocol.schema import type_names, type_schema


def record(call: PageCall) -> Response:
    """Show a record, or say why its content cannot be shown. The id of a step leads to its record."""
    with call.reading() as node:
        outcome = load_entry(call.session, node, call.part("id"), with_history=True, asks_purpose=False)
    view = outcome.entry
    if view is None:
        return call.screen("entry", warnings=outcome.notices)
    if view["kind"] == "step" and "record" in view and "waits_for" not in view:
        return call.go(f"/r/{view['record']}")
    if view.get("masked"):
        return call.screen("entry", view=view, asks_purpose=True, renews=False)
    if "history" not in view:  # it is erased, sealed for other people, or not a record
        return call.screen("entry", view=view, warnings=outcome.notices)
    is_ours = view["author"]["agency"] == call.shift.owner.agency
    progress = ProgressRequest(records=[bytes.fromhex(view["id"])])
    return call.screen(
        "record",
        view=view,
        warnings=outcome.notices,
        fields=_order_fields(view),
        conflicts={field: list(group) for field, group in groupby(worded_conflicts(view), attrgetter("field"))},
        is_ours=is_ours,
        history=[row for row in view["history"] if row["step"] not in AUTOMATIC_STEPS],
        handover_warnings=handover_warnings(view["steps"]),
        files=listed_files(call, view),
        steps=offered_steps(call, view),
        twin=_find_twin(call, view) if is_ours else None,
        progress=send(call, progress)["rows"] if view["type"] == "alert" else [],
        has_form=view["type"] in type_names(),
    )


def give_purpose(call: PageCall) -> Response:
    """Show a screen with its marked records. The purpose holds until the officer opens another screen."""
    check_purpose(call.field("why"))
    call.shift.purpose, call.shift.purpose_address = call.field("why"), call.back().partition("?")[0]
    return call.go(call.back())


def _order_fields(view: ShowAnswer) -> Fields:
    """Return the fields that an officer needs, in the order of their type's schema."""
    fields = displayed_fields(view)
    order = type_schema(view["type"])["properties"] if view["type"] in type_names() else ()
    return {name: fields[name] for name in (*order, *fields) if name in fields}


def _find_twin(call: PageCall, view: ShowAnswer) -> object:
    """Return another unit's report of what may be the same seizure, unless this agency has answered that."""
    owner = call.shift.owner
    if view["type"] != "seizure" or view["author"]["unit"] != owner.unit or view.get("sealed") or view["retracted"]:
        return None
    answered_links = [link for link in view["links"] if owner.agency in link["by"]]
    return TwinCheck(call.session).find_twin({**view["fields"], "links": as_value(answered_links)})
