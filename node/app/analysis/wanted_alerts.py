"""Says what the wanted list has to say about the words of a look-up, and about each alert that they find."""

from collections.abc import Iterable, Sequence
from string import hexdigits
from typing import NamedTuple

from ledger.records.lookalikes import compact_number
from ledger.search.language.document_numbers import LONG_NUMBER
from ledger.search.language.folding import fold, words_of
from ledger.search.language.name_words import is_given_name, is_surname
from ledger.search.language.people_lists import split_people
from ledger.search.language.person_comparison import describe_suspect
from ledger.search.language.plate_bounds import NUMBER_LIKE_PLATE
from ledger.search.language.same_name import compare_words
from ledger.search.language.selectors import numbers, plates
from ledger.search.language.targets import read_target
from ledger.search.language.unknown_plates import find_unknown_plates
from ledger.search.query import split_query
from ledger.search.wanted_list import Sought, WantedMatch, list_telling_runs, read_sought
from node.api.calls.search import SearchMatch
from node.api.row_state import is_in_force
from node.api.wanted_alerts import list_alert_targets
from node.app.core.interaction import notify
from node.app.core.session import Session
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.subjects.former_targets import FormerTarget, find_former_target
from node.app.subjects.identity import Likeness, Subject, is_unlikely_name, read_subject
from node.app.subjects.linked_records import LinkedRecord, SubjectLead
from node.app.subjects.wanted import WantedReader, WantingAlert, describe_marked_match, grade_match, label_alert
from node.client import Node
from node.text.record_state import is_alert_in_force


class WantedAnswer(NamedTuple):
    alerts: list[WantingAlert]  # the certain ones first
    own_alerts: list[LinkedRecord[SearchMatch]]  # the same, for a list that may lack them; none if it has filters
    respelt: str = ""  # the name as the alerts have it, if they all agree and the words name nothing else
    former_target: FormerTarget | None = None  # if no alert certainly wants the words any more


def compare_look_up(session: Session, node: Node, query: str, found: Sequence[SearchMatch]) -> WantedAnswer:
    """Compare a query with the list, and label the alerts in force among the rows that its words have found."""
    parts, filters = split_query(query)
    selectors = [f"{name}:{value}" for name, value in filters if name in ("plate", "phone")]
    words = " ".join(word for word, _is_phrase in parts)
    found_alerts = [row for row in found if row["type"] == "alert" and is_in_force(row) and not row.get("masked")]
    has_filters = len(filters) > len(selectors)
    sought = [sought_value for selector in selectors for sought_value in _read_selector(selector)] + read_sought(words)
    is_certain = bool(selectors) or any(_is_surely_meant(sought_value) for sought_value in sought)
    if not sought or ((has_filters or not is_certain) and not found_alerts):
        return WantedAnswer([], [])
    with open_discreet_search(session, node) as search:
        alerts = _compare_words(search, words, sought)
    alerts = [alert for alert in alerts if is_certain or alert.match.target or alert.match.person is None]
    may_be_wanted = node.coverage.uncompared_alerts or any(match.doubt in ("", "marked") for _row, match in alerts)
    former = None if may_be_wanted or has_filters else find_former_target(session, node, sought, found)
    if former is not None:
        alerts = [one for one in alerts if not (one.match.doubt == "text" and one.row["id"] in former.later_ids)]
    matches = {alert.row["id"]: alert.match for alert in alerts}
    for row, match in alerts:
        if row.get("masked") and match.sought is not None:
            notify(describe_marked_match(match.sought.value, row))
    for row in found_alerts:
        if row["id"] in matches or (is_certain and is_alert_in_force(row) and not _has_part_of_target(row, sought)):
            label_alert(row, matches.get(row["id"]))
    if has_filters:
        return WantedAnswer(alerts, [])
    own_alerts = [
        LinkedRecord(row, SubjectLead(_to_subject(match.sought), Likeness.SAME), grade_match(match))
        for row, match in alerts
        if match.sought is not None
    ]
    spellings = {_spell_as_wanted(alert.match) for alert in alerts}
    is_one_name = [value.kind for value in sought if value.kind != "runs"] == ["name"] and len(spellings) == 1
    return WantedAnswer(alerts, own_alerts, spellings.pop() if is_one_name else "", former)


def _compare_words(search: DiscreetSearch, words: str, sought: list[Sought]) -> list[WantingAlert]:
    """Words beside a plate may be its make or a foreign name, so they are compared with the wanted persons alone."""
    has_name = any(value.kind == "name" for value in sought)
    parts = () if has_name else split_people(words)
    names = [Sought("name", part) for part in parts if len(describe_suspect(part).words) > 1]
    loaded = WantedReader(is_public=True).load(search, [*sought, *names])
    search.node.coverage.uncompared_alerts = loaded.marked_left_out
    alerts = loaded.compare(sought)
    listed_ids = {match.alert for _row, match in alerts}
    alerts += (
        alert
        for alert in loaded.compare(names)
        if alert.match.alert not in listed_ids and (alert.row.get("masked") or read_target(alert.match.target).persons)
    )
    return sorted(alerts, key=lambda alert: alert.match.rank, reverse=True)


def _to_subject(sought: Sought) -> Subject:
    """A search may name a driver and his truck, of which an alert wants only one."""
    kind = {"plate": "Vehicle", "phone": "Phone"}.get(sought.kind, "Number")
    person = read_subject(sought.value) if sought.kind == "name" else None
    return person or Subject(kind, sought.value, name=sought.value.strip())


def _spell_as_wanted(match: WantedMatch) -> str:
    """Return the name and year by which an alert certainly wants the person who was looked up, or "" if it does not."""
    persons = read_target(match.target).persons if match.person is not None and not match.doubt else ()
    return " ".join([*words_of(fold(persons[0].name)), persons[0].year]).strip() if len(persons) == 1 else ""


def _has_part_of_target(alert: SearchMatch, sought: Iterable[Sought]) -> bool:
    """Return whether words that are no whole name or number are in a target. The list says nothing about those."""
    targets = list_alert_targets(alert)
    target_words = words_of(fold(" ".join(targets)))
    given_names = _list_given_names(targets)
    for sought_value in sought:
        if sought_value.kind == "runs":
            continue
        if sought_value.kind != "name":
            if not plates(sought_value.value) and any(
                sought_value.value in compact_number(target) for target in targets
            ):
                return True
            continue
        person = describe_suspect(sought_value.value)
        has_given_name = any(is_given_name(word) or word in given_names for word in person.names)
        is_whole_name = person.born or person.fathers or has_given_name
        if not is_whole_name and any(compare_words(word, other) for word in person.names for other in target_words):
            return True
    return False


def _list_given_names(targets: Iterable[str]) -> set[str]:
    """Return the given names of the people in these targets, and of their fathers. No list has all rare ones."""
    persons = [person for target in targets for person in read_target(target).persons]
    own_names = {given for person in persons for surname, given in person.readings if is_surname(surname)}
    return own_names | {father.name for person in persons for father in person.fathers}


def _read_selector(selector: str) -> list[Sought]:
    """After "plate:", a number of any shape is a plate."""
    kind, _colon, value = selector.partition(":")
    sought = read_sought(value)
    if kind != "plate":
        return sought
    return [part if part.kind == "runs" else part._replace(kind="plate") for part in sought]


def _is_surely_meant(sought: Sought) -> bool:
    """Return False for what may be ordinary words, an amount or an id. Any two words can be read as a name."""
    if sought.kind == "name":
        return read_subject(sought.value) is not None and not is_unlikely_name(sought.value)
    if sought.kind == "runs":
        return any(key.isdigit() or key.strip(hexdigits) for key in list_telling_runs(sought))
    if sought.kind != "number" or numbers(sought.value) or NUMBER_LIKE_PLATE.fullmatch(sought.value):
        return True
    may_be_id = not sought.value.strip(hexdigits)
    return not may_be_id and bool(LONG_NUMBER.fullmatch(sought.value) or find_unknown_plates(sought.value))
