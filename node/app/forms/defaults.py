"""Suggests answers so that they need not be typed: the last place, one's own unit, a number, recent seizures."""

from datetime import datetime
from typing import Final, cast

from keys.workplace import workplace_of
from ledger.records.field_values import time_ms
from ledger.records.qualifiers import with_qualifiers
from node.api.calls.members import UnitsRequest
from node.api.calls.records import ShowRequest
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.app.core.officer_files import read_seen
from node.app.core.session import Session
from node.app.forms.normalize import fill_record
from node.app.forms.questions import Answers, Question
from node.app.forms.regions import find_regions, place_text
from node.app.reading.all_matches import find_all
from node.app.reading.reader import open_reading
from node.text.i18n import _
from node.text.labels import describe_item, name_item, summary_text
from node.text.record_state import event_and_writing_days
from protocol import list_limits
from protocol.codec import Value
from protocol.zone import ZONE

_NUMBER_FIELDS: Final = {"intel": "report_no", "evidence": "exhibit_no"}


def suggested_answers(session: Session, answers: Answers) -> dict[str, str]:
    """Return the suggested answers by field.

    For a seizure they are the present time, the officer's last place, and the plate that they last searched for.
    """
    if answers.type != "seizure":
        return _own_defaults(session, answers)
    suggestions = {"seized_at": _("now")}
    owner = session.officer
    matches = send(session, FindRequest(words=f'type:seizure by:"{owner.name}"', limit=1))["hits"]
    if matches and not (matches[0].get("masked") or matches[0].get("retracted") or "import_id" in matches[0]["fields"]):
        fields = matches[0]["fields"]
        suggestions["place"] = place_text(fields)
        suggestions["vehicles"] = next(iter(fields.get("vehicles") or ()), "")
    plate = read_seen(session).get("plate")
    return suggestions | ({"vehicles": plate} if isinstance(plate, str) else {})


def _own_defaults(session: Session, answers: Answers) -> dict[str, str]:
    """Return the officer's unit, and a record number that is made of the unit and the time.

    A running number would either skip sealed records or reveal how many there are.
    """
    owner = session.officer
    defaults = {name: str(value) for name, value in fill_record(answers.type, {}, owner, 0).items()}
    if answers.type in _NUMBER_FIELDS:
        began = datetime.fromtimestamp(answers.began_ms // 1000, ZONE)
        defaults[_NUMBER_FIELDS[answers.type]] = f"{workplace_of(owner)}/{began:%y%m%d/%H%M%S}"
    return defaults


def implied_answers(session: Session, answers: Answers) -> dict[str, str]:
    """Return the answers that follow from the officer's key and the other answers, such as the region of a place."""
    if answers.type == "seizure":
        return {}
    implied_texts = _own_defaults(session, answers)
    for text in (*answers.lines.get("place", ()), *answers.lines.get("address", ())):
        if len(regions := find_regions(text)) == 1:
            implied_texts["region"] = regions[0]
    return implied_texts


def answer_menu(session: Session, question: Question, answers: Answers) -> list[tuple[str, str]]:
    """Return (answer, label) for each answer that can be picked from a list. Other answers can still be typed."""
    if question.name == "record":
        return [(match["id"], _describe_seizure(match)) for match in _find_recent_seizures(session)]
    if question.name == "object" and (seizure_ids := answers.values.get("record")):
        with open_reading(session) as node:
            view = send(node, ShowRequest(prefix=str(seizure_ids[0]), **session.purpose()))
        if view is None or view.get("masked") or view.get("sealed"):
            return []
        drugs = cast("list[Value]", with_qualifiers(view["fields"]).get("items") or [])
        return [(name_item(drug), describe_item(drug)) for drug in drugs]
    if question.name in ("to", "participants") and question.many:
        return other_units(session)
    return []


def other_units(session: Session) -> list[tuple[str, str]]:
    """Return (short name, name and title) for each unit except the officer's own."""
    rows = [row for row in send(session, UnitsRequest()) if row["unit"] != session.officer.unit]
    return [(row["unit"], f"{row['unit']} {row['title']}".strip()) for row in rows]


def _find_recent_seizures(session: Session) -> list[SearchMatch]:
    """Return the latest seizures of the officer's unit, except sealed and masked ones: the form may be unencrypted."""
    owner = session.officer
    owner_filter = f"unit:{owner.unit}" if owner.unit else f"agency:{owner.agency}"
    matches: list[SearchMatch] = []
    for period in ("since:30d", "since:365d", ""):  # `find` does not sort by the time of the seizure
        seizures = find_all(session, FindRequest(words=f"type:seizure {owner_filter} {period}"))["hits"]
        matches = [match for match in seizures if _may_be_offered(match)]
        if len(matches) >= list_limits.OFFERED_SEIZURES:
            break
    return sorted(matches, key=_seized_ms, reverse=True)[: list_limits.OFFERED_SEIZURES]


def _describe_seizure(match: SearchMatch) -> str:
    """Return a seizure's line in a menu. The id and the agency tell two reports of one seizure apart."""
    return f"{match['id'][:7]} {match['author']['agency']} {event_and_writing_days(match)[0]}  {summary_text(match)}"


def _may_be_offered(match: SearchMatch) -> bool:
    return not (match.get("masked") or match.get("sealed") or match.get("retracted"))


def _seized_ms(match: SearchMatch) -> int:
    """Return when a seizure happened, or else when its record was written."""
    return time_ms(match["fields"].get("seized_at")) or match["time_ms"]
