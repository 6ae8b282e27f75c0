"""What the screen of a case has beyond that of any record, and the actions on a case."""

from collections.abc import Sequence
from typing import Final

from starlette.responses import HTMLResponse, JSONResponse, Response

from keys.errors import UsageError
from ledger.records.case_words import TAKEOVER
from node.api.calls.rows import EntryView
from node.api.case_rows import case_status
from node.api.incomplete import Claim
from node.app.cases.case_file import CaseFile, load_case_file
from node.app.cases.choice import choose_case, choose_record
from node.app.cases.closing import close_case
from node.app.cases.gathering import add_all_to_case
from node.app.cases.membership import add_to_case, remove_from_case
from node.app.cases.paper import render_case_file
from node.app.core.input_errors import parse_id_prefix
from node.app.core.results import WriteResult
from node.app.records.show import load_entry
from node.app.subjects.events import describe_event
from node.app.submission.next_steps import start_case
from node.app.writing.path import write_step
from node.app.writing.target import target_of
from node.system.clock import wall_ms
from node.text.i18n import _
from node.web.core.gate import PRINTABLE_POLICY, framed
from node.web.core.rendering import render
from node.web.core.request import PageCall, Responder
from node.web.screens.form import prepare_form
from protocol import list_limits


def case_values(call: PageCall, case_file: CaseFile) -> dict[str, object]:
    """Return what the template of a case needs besides the values of a record."""
    return {
        "case_file": case_file,
        "status": case_status(case_file.case),
        "offered": [*map(describe_event, case_file.pursuit.seizures)],
        "is_newest_first": bool(call.part("newest")),
        "rows_max": None if call.part("all") else list_limits.CASE_ROWS,
    }


def paper(call: PageCall) -> Response:
    """Return the case file to print. It has its own styles and no script."""
    with call.reading() as node:
        case = load_entry(call.session, node, call.part("id"), asks_purpose=False).entry
        if case is None or case["type"] != "case" or case.get("masked") or "summary" not in case:
            return call.not_found()
        case_file = load_case_file(call.session, node, case)
    call.session.coverage.not_heard = call.status.get("not_heard") or []
    call.session.coverage.claims(Claim.ALL)
    caveats = call.doubts()
    caveats += [] if call.session.why else [_("No purpose was given, so marked records are left out.")]
    network, name = call.status["network"], call.shift.owner.name
    page = render_case_file(case_file, printed_by=name, network=network, caveats=caveats, now_ms=wall_ms())
    return HTMLResponse(page, headers=framed(PRINTABLE_POLICY))


def add_record(call: PageCall) -> Response:
    """Add the record that the typed words name to this case."""

    def sign() -> WriteResult:
        record_id = choose_record(call.session, call.required("words", _("Plate, phone, name or id")))
        return add_to_case(call.session, record_id, call.part("id"))

    return call.run(sign, lambda: f"/r/{call.part('id')}")


def put_into_case(call: PageCall) -> Response:
    """Add this record to the case that the officer chooses, or take it out of the one that the form names."""
    record_id = call.part("id")
    destination = call.back(f"/r/{record_id}")

    def sign() -> WriteResult:
        nonlocal destination
        if call.field("leave"):
            return remove_from_case(call.session, record_id, call.field("leave"))
        if case_id := choose_case(call.session, _("Add it to which case?")):
            return add_to_case(call.session, record_id, case_id)
        whole_id = target_of(call.session, record_id).record.hex()
        destination = prepare_form(call, "case", start_case(call.session, [whole_id]))
        return WriteResult()

    return call.run(sign, lambda: destination)


def add_records_to_case(call: PageCall, ids: Sequence[str], by_name: Sequence[EntryView] = ()) -> Response:
    """Ask for a case, add these records to it, and lead to it. Of those in `by_name`, the officer first picks some."""
    if by_name and not call.field(":picked"):
        events = sorted(map(describe_event, by_name), key=lambda event: -event.at_ms)
        return JSONResponse({"dialog": render("namesakes", events=events, certain_count=len(ids))})
    destination, picked_ids = "", [row["id"] for row in by_name if row["id"] in call.fields(":by-name")]

    def sign() -> WriteResult:
        nonlocal destination
        if not ids and not picked_ids:
            raise UsageError("Select some records first.")
        question = _("Add these records ({count}) to which case?").format(count=len(ids) + len(picked_ids))
        if case_id := choose_case(call.session, question):
            destination = f"/r/{case_id[:20]}"
            return add_all_to_case(call.session, ids, case_id, picked_ids)
        destination = prepare_form(call, "case", start_case(call.session, ids, picked_ids))
        return WriteResult()

    return call.run(sign, lambda: destination)


def close(call: PageCall) -> Response:
    """Close the case with the typed outcome."""
    id_ = call.part("id")
    return call.run(lambda: close_case(call.session, id_, call.required("outcome", _("Outcome"))), lambda: f"/r/{id_}")


def take_over(call: PageCall) -> Response:
    """Take the case over, and go to the agency's own case."""
    id_ = own_id = parse_id_prefix(call.part("id"))

    def sign() -> WriteResult:
        nonlocal own_id
        written = write_step(call.session, target_of(call.session, id_), TAKEOVER, {})
        own_id = next(notice.records[0] for notice in written.notices if notice.kind == "taken_over")
        return written

    return call.run(sign, lambda: f"/r/{own_id[:20]}")


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /r/{id}/paper": paper,
    "POST /r/{id}/add": add_record,
    "POST /r/{id}/case": put_into_case,
    "POST /r/{id}/close": close,
}
