"""The screen of one plate, phone or person. A search for exactly one of them leads here."""

from collections.abc import Sequence
from typing import Final

from starlette.responses import Response

from node.api.calls.alerts import ProgressRequest
from node.api.calls.records import ShowRequest
from node.api.incomplete import Claim
from node.api.request import send
from node.app.analysis.dossier import Dossier, SubjectEvent, load_dossier
from node.app.network.freshness import check_freshness
from node.app.reading.case_links import load_cases_of
from node.app.subjects.identity import read_subject
from node.app.submission.next_steps import start_from_dossier
from node.text.cut_list import CutList, cut_list
from node.text.i18n import _
from node.web.core.request import PageCall, Responder
from node.web.screens.asking import hit_line
from node.web.screens.case import add_records_to_case
from node.web.screens.files import listed_files
from node.web.screens.form import open_form
from protocol import list_limits

_GROUPS: Final = ("seizure", "intel")  # the types by which the events can be filtered; the rest are "other"


def subject_screen(call: PageCall, words: str) -> Response | None:
    """Show what is known about the subject of a search, or return None if its words name no single subject."""
    shows_all = bool(call.part("all"))
    with call.reading() as node:
        dossier = load_dossier(call.session, node, words, with_all_updates=shows_all)
        if dossier is None:
            return None
        cases = load_cases_of(call.session, node, dossier.under_own_name)
        check_freshness(call.session, node)
    search_result = dossier.search
    counted = dossier.sure_events
    groups = {
        name: [connection for connection in counted if _group_of(connection.row["type"]) == name]
        for name in (*_GROUPS, "")
    }
    group = call.part("only") if call.part("only") in (*_GROUPS, "other") else ""
    events = groups[_group_of(group)] if group else counted
    group_sizes = {name or "other": _count_records(rows) for name, rows in groups.items() if rows}
    call.session.coverage.claims(Claim.ALL)  # the screen counts all records of the subject

    def cut[Row](rows: Sequence[Row], rows_max: int) -> CutList[Row]:
        return cut_list(rows, None if shows_all else rows_max)

    def cut_events(rows: Sequence[SubjectEvent]) -> CutList[SubjectEvent]:
        return cut_list(rows, None if shows_all else list_limits.PAGE_EVENTS, unlisted=_count_records(rows) - len(rows))

    return call.screen(
        "subject",
        record_count=_count_records(counted),
        words=words,
        token=call.part("token"),
        dossier=dossier,
        cases=cases,
        followed_cases=dossier.followed.without({case["id"] for case in cases}).cases,
        events=cut_events(events),
        similar_events=cut_events(dossier.similar_events),
        group=group,
        shows_all=shows_all,
        group_sizes=group_sizes,
        associates=cut(dossier.associates, list_limits.PAGE_ASSOCIATES),
        alerts=_load_alert_states(call, dossier),
        linked_alerts=cut(dossier.further_alerts, list_limits.PAGE_OWED),
        photos=_list_photos(call, dossier),
        unknown=[notice.text for notice in search_result.alert_notices],
        line=hit_line(call, words.partition(":")[2] or words),
        read_subject=read_subject,
    )


def new_about_subject(call: PageCall) -> Response:
    """Lead to the form of a new record that already names the subject."""
    dossier = _load(call)
    if dossier is None:
        return call.go("/")
    start = start_from_dossier(dossier, call.part("type"))
    if not (dossier.events or start.is_marked) and call.session.coverage.marked:
        text = _("Marked records were not searched. If this is from one, begin on its screen to protect it.")
        call.shift.announce([(text, True)])
    return open_form(call, call.part("type"), start)


def add_subject_to_case(call: PageCall) -> Response:
    """Add the records that name the subject in a field to a case; those that may be a namesake's, if picked."""
    dossier = _load(call)
    if dossier is None:
        return call.go("/")
    guarded_ids = dossier.ids_behind_protection
    ids = {row["id"]: None for row in dossier.certain if row["type"] != "case" and row["id"] not in guarded_ids}
    by_name = [row for row in dossier.named_in if row["type"] != "case" and row["id"] not in ids]
    return add_records_to_case(call, [*ids], by_name)


def _load(call: PageCall) -> Dossier | None:
    with call.reading() as node:
        return load_dossier(call.session, node, call.shift.searches.get(call.part("token")) or "")


def _count_records(events: Sequence[SubjectEvent]) -> int:
    return sum(event.record_count for event in events)


def _group_of(type_name: str) -> str:
    return type_name if type_name in _GROUPS else ""


def _load_alert_states(call: PageCall, dossier: Dossier) -> dict[str, tuple[int, int]]:
    """Return for each alert in force how many units have acknowledged it, and of how many."""
    ids = [bytes.fromhex(alert.event.row["id"]) for alert in dossier.alerts]
    return {
        row["id"]: (sum(unit["acknowledged_ms"] is not None for unit in row["units"]), len(row["units"]))
        for row in (send(call, ProgressRequest(records=ids))["rows"] if ids else ())
    }


def _list_photos(call: PageCall, dossier: Dossier) -> list[dict[str, object]]:
    ids = [row["id"] for row in dossier.own_records if not row["marked"]][: list_limits.PAGE_PHOTOS]
    views = filter(None, (send(call, ShowRequest(prefix=id_)) for id_ in ids))
    return [file for view in views for file in listed_files(call, view, f"/r/{view['id'][:20]}") if file["preview"]]


ADDRESSES: Final[dict[str, Responder]] = {
    "GET /found/{token}/new/{type}": new_about_subject,
    "POST /found/{token}/case": add_subject_to_case,
}
