"""The screen of one record: its current state, its history, and the steps that the officer can take."""

from collections.abc import Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final

from starlette.responses import Response

from ledger.records.field_values import names
from node.api.calls.records import ShowAnswer
from node.api.calls.rows import Fields
from node.api.calls.states import StateRow
from node.api.calls.teamwork import ExhibitRow, ProgressRequest
from node.api.request import as_value, send
from node.api.signed_reading import check_purpose
from node.app.cases.exhibits import find_exhibit_ids, load_exhibits
from node.app.cases.listing import case_title
from node.app.cases.membership import relation_to_case
from node.app.forms.points import describe_vicinity
from node.app.merging.conflict_choices import worded_conflicts
from node.app.reading.linked import load_linked
from node.app.records.history import AUTOMATIC_STEPS, handover_warnings
from node.app.records.links import removable_links
from node.app.records.show import displayed_fields, load_entry
from node.app.records.steps import list_withdrawable_steps, removable_tags
from node.app.subjects.identity import mentions_in
from node.app.submission.link_lines import USUAL_RELATIONS
from node.app.teamwork.exhibits import can_give, list_gives_to_call_off, takeable_gives
from node.app.writing.duplicates import TwinCheck
from node.web.core.request import PageCall, Responder
from node.web.screens.case import case_values
from node.web.screens.files import listed_files
from node.web.screens.same_person import load_same_person
from node.web.screens.steps import offered_steps
from protocol import list_limits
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
    is_case, linked = view["type"] == "case", _load_linked(call, view)
    exhibits, steps = _load_exhibits(call, view), offered_steps(call, view)
    if view["type"] == "evidence" and exhibits:
        impossible = {"give": not can_give(call.session, exhibits[0]), "take": not takeable_gives(exhibits)}
        impossible["reclaim"] = not any(move.get("may_reclaim") for move in exhibits[0].get("moves") or ())
        impossible |= {step: not list_gives_to_call_off(exhibits[0], step) for step in ("recall", "reject")}
        steps = [step for step in steps if not impossible.get(step.name)]
    return call.screen(
        "case" if is_case else "record",
        renews=True,
        view=view,
        warnings=outcome.notices,
        fields=_order_fields(view),
        conflicts={field: list(group) for field, group in groupby(worded_conflicts(view), attrgetter("field"))},
        is_ours=is_ours,
        history=[row for row in view["history"] if row["step"] not in AUTOMATIC_STEPS],
        handover_warnings=handover_warnings(view["steps"]),
        files=listed_files(call, view),
        steps=steps,
        exhibits=exhibits,
        linked=linked,
        linked_titles={id_: case_title(row) for id_, row in linked.items() if row["type"] == "case"},
        subjects={mention.text: mention.subject for mention in mentions_in(view["fields"])},
        relation_to_case=relation_to_case,
        usual_relations=USUAL_RELATIONS,
        removable_links=removable_links(view, call.shift.owner.agency),
        removable_tags=removable_tags(view, call.shift.owner.agency),
        withdrawable=list_withdrawable_steps(view, call.shift.owner.agency),
        describe_vicinity=describe_vicinity,
        twin=_find_twin(call, view) if is_ours else None,
        same=load_same_person(call, view),
        progress=send(call, progress)["rows"] if view["type"] == "alert" else [],
        has_form=view["type"] in type_names(),
        **(case_values(call, view) if is_case else {}),
    )


def give_purpose(call: PageCall) -> Response:
    """Show a screen with its marked records. The purpose holds until the officer opens another screen."""
    check_purpose(call.field("why"))
    call.shift.purpose, call.shift.purpose_address = call.field("why"), call.back().partition("?")[0]
    return call.go(call.back())


def _load_exhibits(call: PageCall, view: ShowAnswer) -> Sequence[ExhibitRow]:
    """Return a seizure's exhibits, or an exhibit's own row unless that would be a second reading of a marked one."""
    if view["type"] != "seizure" and (view["type"] != "evidence" or view["marked"]):
        return []
    with call.reading() as node:
        ids = find_exhibit_ids(call.session, node, view) if view["type"] == "seizure" else [view["id"]]
        return load_exhibits(call.session, node, ids)


def _load_linked(call: PageCall, view: ShowAnswer) -> dict[str, StateRow]:
    """Return the first records to and from which this one is linked, by their ids."""
    ids = [*names(view["fields"].get("record")), *(link["to"] for link in view["links"])]
    ids += [link["from"] for link in view["linked_from"]]
    if not ids:
        return {}
    with call.reading() as node:
        return {row["id"]: row for row in load_linked(call.session, node, ids[: list_limits.PAGE_LINKED])}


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


ADDRESSES: Final[dict[str, Responder]] = {"GET /r/{id}": record, "POST /purpose": give_purpose}
