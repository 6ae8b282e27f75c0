"""What a form offers so that it need not be typed: the last place, one's own unit, a number, one's last seizures."""

from datetime import datetime
from typing import Final

from ledger.records.field_values import time_ms
from node.api.calls.members import UnitsRequest
from node.api.calls.records import ShowRequest
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import send
from node.app.core.officer_files import own_file, read_own
from node.app.core.session import Session
from node.app.forms.normalize import fill_record
from node.app.forms.parse_values import place_text
from node.app.forms.questions import Answers, Question
from node.app.forms.regions import regions_named
from node.app.reading.reader import open_reading
from node.text.formatting import gist
from node.text.i18n import _
from node.text.labels import item_told
from node.text.record_state import days_of
from protocol.zone import ZONE

_SEIZURES_MAX: Final = 7  # in a menu
_SEARCHED_MAX: Final = 100
_NUMBERED: Final = {"intel": "report_no", "evidence": "exhibit_no"}


def offered(session: Session, answers: Answers) -> dict[str, str]:
    """The suggested answers: for a seizure now, the officer's last place, and the plate they last searched for."""
    if answers.type != "seizure":
        return _own(session, answers)
    found = {"seized_at": _("now")}
    owner = session.key[1]
    hits = send(session, FindRequest(words=f'type:seizure by:"{owner.name}"', limit=1))["hits"]
    if hits and not (hits[0].get("masked") or hits[0].get("retracted") or "import_id" in hits[0]["fields"]):
        fields = hits[0]["fields"]
        found["place"] = place_text(fields)
        found["vehicles"] = next(iter(fields.get("vehicles") or ()), "")
    plate = read_own(own_file(session, "seen")).get("plate")
    return found | ({"vehicles": plate} if isinstance(plate, str) else {})


def _own(session: Session, answers: Answers) -> dict[str, str]:
    """The officer's unit, and a number made of it and the time: a count would miss sealed records, or betray them."""
    owner = session.key[1]
    found = {name: str(value) for name, value in fill_record(answers.type, {}, owner, 0).items()}
    if answers.type in _NUMBERED:
        began = datetime.fromtimestamp(answers.began_ms // 1000, ZONE)
        found[_NUMBERED[answers.type]] = f"{owner.unit or owner.agency}/{began:%y%m%d/%H%M%S}"
    return found


def implied(session: Session, answers: Answers) -> dict[str, str]:
    """The answers that follow from the officer's key and from the other answers, such as the region of a place."""
    if answers.type == "seizure":
        return {}
    found = _own(session, answers)
    for text in (*answers.lines.get("place", ()), *answers.lines.get("address", ())):
        if len(regions := regions_named(text)) == 1:
            found["region"] = regions[0]
    return found


def menu(session: Session, question: Question, answers: Answers) -> list[tuple[str, str]]:
    """(answer, how it is shown) for each answer that may be picked by its number. Others may be typed."""
    if question.name == "record":
        hits = _last_seizures(session)
        return [(hit["id"], f"{days_of(hit)[0]}  {gist(hit)}") for hit in hits]
    if question.name == "object" and (seizure := answers.values.get("record")):
        with open_reading(session) as node:
            view = send(node, ShowRequest(prefix=str(seizure[0]), **session.purpose()))
        if view is None or view.get("masked") or view.get("sealed"):
            return []
        items = view["fields"].get("items") or []
        return [(item_told(item), item_told(item)) for item in items]
    if question.name in ("to", "participants") and question.many:
        return other_units(session)
    return []


def other_units(session: Session) -> list[tuple[str, str]]:
    """(short name, name and title) of each unit but the officer's own."""
    rows = [row for row in send(session, UnitsRequest()) if row["unit"] != session.key[1].unit]
    return [(row["unit"], f"{row['unit']} {row['title']}".strip()) for row in rows]


def _last_seizures(session: Session) -> list[SearchMatch]:
    """The seizures of the officer's unit that happened last; no sealed or masked one: the form may be plain."""
    owner = session.key[1]
    whose = f"unit:{owner.unit}" if owner.unit else f"agency:{owner.agency}"
    hits = {  # `find` goes by the time of writing, so an import of old seizures would hide those of this month
        hit["id"]: hit
        for words in (f"type:seizure {whose} since:30d", f"type:seizure {whose}")
        for hit in send(session, FindRequest(words=words, limit=_SEARCHED_MAX))["hits"]
        if not (hit.get("masked") or hit.get("sealed") or hit.get("retracted"))
    }
    return sorted(hits.values(), key=_seized_ms, reverse=True)[:_SEIZURES_MAX]


def _seized_ms(hit: SearchMatch) -> int:
    return time_ms(hit["fields"].get("seized_at")) or hit["time_ms"]
