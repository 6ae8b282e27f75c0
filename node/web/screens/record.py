"""One record as it stands, with its history. It takes one request, so one look is written down once."""

from collections.abc import Mapping
from typing import Any

from starlette.responses import Response

from node.api.signed_reading import check_purpose
from node.app.core.input_errors import digits
from node.app.records.duplicates import TwinCheck
from node.app.records.history import BY_NODES
from node.cli.commands.read.show import show
from node.cli.views.entry_page import entry_faults
from node.cli.views.gaps import tell_nothing
from node.text.labels import is_bookkeeping
from node.web.core.request import PageCall
from node.web.screens.files import listed_files
from node.web.screens.steps import offered_steps
from protocol.schema import type_names, type_schema


def record(call: PageCall) -> Response:
    """The screen."""
    view = call.ask("show", prefix=digits(call.part("id")), history=True)
    if view is None:
        with call.reading() as node:
            tell_nothing(node)
        return call.screen("entry", lines=call.dialogue.take_lines())
    if view["kind"] == "step" and "record" in view and "waits_for" not in view:
        return call.go(f"/r/{view['record']}")
    if view.get("masked"):
        return call.screen("entry", view=view, asks_purpose=True, renews=False)
    if "history" not in view:  # erased, sealed for others, or no record: as the terminal words it
        show(call.session, id_=view["id"])
        return call.screen("entry", lines=call.dialogue.take_lines())
    entry_faults(view)
    is_ours = view["author"]["agency"] == call.shift.owner.agency
    return call.screen(
        "record",
        view=view,
        fields=_in_order(view),
        is_ours=is_ours,
        history=[row for row in view["history"] if row["step"] not in BY_NODES],
        files=listed_files(call, view),
        steps=offered_steps(call, view),
        twin=_twin(call, view) if is_ours else None,
        progress=call.ask("progress", records=[bytes.fromhex(view["id"])])["rows"] if view["type"] == "alert" else [],
        has_form=view["type"] in type_names(),
    )


def give_purpose(call: PageCall) -> Response:
    """Show a screen with its marked records. The purpose holds until the officer opens another screen."""
    check_purpose(call.field("why"))
    call.shift.purpose, call.shift.purpose_address = call.field("why"), call.back().partition("?")[0]
    return call.go(call.back())


def _in_order(view: Mapping[str, Any]) -> dict[str, Any]:
    """The fields that an officer needs, in the order of their type."""
    fields, order = view["fields"], type_schema(view["type"])["properties"] if view["type"] in type_names() else ()
    return {
        name: fields[name]
        for name in (*order, *fields)
        if name in fields
        and not is_bookkeeping(name)
        and (name, fields[name]) != ("counting_agency", view["author"]["agency"])
    }


def _twin(call: PageCall, view: Mapping[str, Any]) -> Mapping[str, Any] | None:
    """Another unit's report of what may be the same seizure, unless this agency has answered that."""
    owner = call.shift.owner
    if view["type"] != "seizure" or view["author"]["unit"] != owner.unit or view.get("sealed") or view["retracted"]:
        return None
    answered = [link for link in view["links"] if owner.agency in link["by"]]
    return TwinCheck(call.session).twin_of({**view["fields"], "links": answered})
