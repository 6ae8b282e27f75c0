"""The screen of one record: its current state, its history, and the steps that the officer can take."""

from collections.abc import Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final

from starlette.responses import Response

from ledger.records.field_values import names
from node.api.calls.alerts import ProgressRequest, ProgressRow
from node.api.calls.readings import ConsultRequest
from node.api.calls.records import HistoryRow, ShowAnswer
from node.api.calls.rows import Fields
from node.api.calls.states import StateRow
from node.api.request import as_value, send
from node.api.signed_reading import check_purpose
from node.app.case_contents.exhibits import find_exhibit_ids, load_exhibits
from node.app.cases.case_file import load_case_file
from node.app.cases.membership import relation_to_case
from node.app.forms.points import describe_vicinity
from node.app.merging.conflict_choices import worded_conflicts
from node.app.presentation.record_actions import RecordSituation, is_joint_team, load_request_rows, offer_actions
from node.app.questions.waiting import own_unit
from node.app.reading.linked import load_linked
from node.app.records.history import AUTOMATIC_STEPS, exhibit_handover_warnings
from node.app.records.links import removable_links
from node.app.records.show import displayed_fields, load_entry
from node.app.records.steps import list_withdrawable_steps, removable_tags
from node.app.subjects.identity import mentions_in
from node.app.subjects.sightings import load_sightings
from node.app.submission.link_lines import USUAL_RELATIONS
from node.app.writing.duplicates import TwinCheck
from node.text.notices import Notice
from node.text.summaries import row_text
from node.web.core.request import PageCall, Responder
from node.web.screens.case import case_values
from node.web.screens.files import listed_files
from node.web.screens.same_person import load_same_person
from node.web.screens.steps import build_step_forms
from node.web.screens.tasks import compare_with_seizures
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
    return _show_readable(call, view, outcome.notices)


def _show_readable(call: PageCall, view: ShowAnswer, warnings: Sequence[Notice]) -> Response:
    situation = _load_situation(call, view)
    actions = offer_actions(call.session, situation)
    is_case, is_ours = view["type"] == "case", situation.is_ours
    conflicts = {field: list(group) for field, group in groupby(worded_conflicts(view), attrgetter("field"))}
    history = [row for row in view["history"] if row["step"] not in AUTOMATIC_STEPS]
    if view["type"] == "alert":
        history = [_without_present_text(row, view) for row in history]
    subjects = {mention.text: mention.subject for mention in mentions_in(view["fields"])}
    return call.screen(
        "case" if is_case else "record",
        renews=True,
        view=view,
        warnings=warnings,
        fields=_order_fields(view),
        conflicts=conflicts,
        is_ours=is_ours,
        history=history,
        exhibit_handover_warnings=exhibit_handover_warnings(view["steps"]),
        files=listed_files(call, view),
        actions=actions,
        steps=build_step_forms(call, view, actions.steps),
        exhibits=situation.exhibits,
        drug_differences=compare_with_seizures(call, situation.exhibits),
        requests=situation.requests,
        linked=_load_linked(call, view),
        subjects=subjects,
        relation_to_case=relation_to_case,
        usual_relations=USUAL_RELATIONS,
        removable_links=removable_links(view, call.shift.owner.agency),
        removable_tags=removable_tags(view, call.shift.owner.agency),
        withdrawable=list_withdrawable_steps(view, call.shift.owner.agency),
        describe_vicinity=describe_vicinity,
        twin=_find_twin(call, view) if is_ours else None,
        same=load_same_person(call, view),
        progress=_load_progress(call, view),
        **(case_values(call, situation.case_file) if situation.case_file else {}),
    )


def _without_present_text(row: HistoryRow, alert: ShowAnswer) -> HistoryRow:
    """The history repeats an alert's first text only if that has been corrected since."""
    present = "created", "instruction", alert["fields"].get("instruction")
    changes = [change for change in row["changes"] if (row["step"], change["field"], change.get("value")) != present]
    return {**row, "changes": changes}


def give_purpose(call: PageCall) -> Response:
    """Show a screen with its marked records. The purpose holds until the officer opens another screen."""
    check_purpose(call.field("why"))
    # For a reading of no records, the node only checks the purpose, and logs nothing.
    send(call.session, ConsultRequest(records=[], **call.session.purpose(call.field("why"))))
    call.shift.give_purpose(call.field("why"), call.back().partition("?")[0])
    return call.go(call.back())


def _load_situation(call: PageCall, view: ShowAnswer) -> RecordSituation:
    """Load all on which the record's actions depend. Its exhibits are shown too."""
    unit = own_unit(call.session, call.status)
    with call.reading() as node:
        exhibit_ids = [view["id"]] if view["type"] == "evidence" else []
        if view["type"] == "seizure":
            exhibit_ids = find_exhibit_ids(call.session, node, view)
        exhibits = load_exhibits(call.session, node, exhibit_ids)
        requests = load_request_rows(call.session, node, view)
        is_team = view["type"] == "case" and is_joint_team(node, unit)
        case_file = load_case_file(call.session, node, view) if view["type"] == "case" else None
        sightings = load_sightings(call.session, node, [view])
    return RecordSituation(view, call.shift.owner, unit, exhibits, requests, is_team, case_file, sightings)


def _load_progress(call: PageCall, view: ShowAnswer) -> list[ProgressRow]:
    """Return how far an alert has come with each unit; nothing for another record."""
    if view["type"] != "alert":
        return []
    return send(call, ProgressRequest(records=[bytes.fromhex(view["id"])]))["rows"]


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
    if view["type"] == "case":  # its heading has these
        fields = {name: value for name, value in fields.items() if name not in ("title", "status")}
    if view["type"] == "alert" and str(fields.get("instruction")) in row_text(view):  # and this one's has its text
        fields = {name: value for name, value in fields.items() if name != "instruction"}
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
