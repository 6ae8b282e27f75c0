"""Lets the officer choose a case for some records, or a record for a case."""

from collections.abc import Sequence
from typing import Final

from keys.errors import UsageError
from keys.quoting import quoted_line
from node.api.calls.search import FindRequest, SearchMatch
from node.api.case_rows import case_status
from node.app.cases.listing import case_title, list_cases
from node.app.core.interaction import Unranked, choose, offer_first
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.reader import open_reading
from node.app.reading.typed_ids import typed_id
from node.app.subjects.events import describe_event
from node.app.subjects.likely_pairs import describe_person_record
from node.app.subjects.person_ties import is_standing_person
from node.app.writing.target import target_of
from node.text.formatting import fit, when
from node.text.i18n import _
from node.text.labels import value_text
from node.text.record_state import sender_name

_OPTION_CHARS_MAX: Final = 90


def choose_case(session: Session, question: str) -> str | None:
    """Ask for one of the latest open cases, the own agency's first, and return its id.

    Returns None if the officer wants a new case, or if none is open.
    """
    with open_reading(session) as node:
        cases = list_cases(session, node).cases
    agency = session.key[1].agency
    open_cases = [case for case in cases if case_status(case) == "open"]
    options = offer_first(sorted(open_cases, key=lambda case: case["author"]["agency"] != agency))
    if not options:
        return None
    index = choose(question, Unranked([*_label_cases(session, options), _("Open a new case")]))
    return options[index]["id"] if index < len(options) else None


def _label_cases(session: Session, cases: Sequence[SearchMatch]) -> list[str]:
    """Return the title and unit of each case, and its id if these do not tell it from another."""
    labels = [f"{fit(_name_case(session, case), _OPTION_CHARS_MAX)} ({sender_name(case)})" for case in cases]
    return _tell_apart(labels, [case["short"] for case in cases])


def _name_case(session: Session, case: SearchMatch) -> str:
    """A marked case shows its title to its author, which is logged. Others are told who has opened it, and when."""
    if not case.get("masked"):
        return case_title(case)
    if case["author"]["key"] == session.key[1].public.hex():
        title = target_of(session, case["id"], content=True).values.get("title")
        return f"{value_text(title or case['short'])} [{case['marked']}]"
    return f"{case['short']} [{case['marked']}] {case['author']['name']}, {when(case['time_ms'])}"


def _tell_apart(labels: Sequence[str], short_ids: Sequence[str]) -> list[str]:
    """Add its id to each label that is there more than once."""
    return [
        f"{label} {short}" if labels.count(label) > 1 else label for label, short in zip(labels, short_ids, strict=True)
    ]


def choose_record(session: Session, words: str, *, with_cases: bool = False) -> str:
    """Return the id that was typed, or ask for one of the records that match the words. Raises UsageError."""
    if prefix := typed_id(session, words):
        return prefix
    with open_reading(session) as node:
        matches = find_all(node, FindRequest(words=words, **session.purpose()))["hits"]
    standing = (match for match in matches if not match.get("retracted"))
    events = [*map(describe_event, offer_first([match for match in standing if with_cases or match["type"] != "case"]))]
    if not events:
        raise UsageError("{what}: not known here", what=quoted_line(words))
    texts = [fit(f"{event.day} {event.title}: {event.text}", _OPTION_CHARS_MAX) for event in events]
    labels = Unranked(_tell_apart(texts, [event.row["short"] for event in events]))
    return events[choose(_("{what}: which record?").format(what=words), labels)].row["id"]


def choose_other_person(session: Session, words: str, own_id: str) -> str:
    """Return the id that was typed, or ask which person that matches the words is meant. Raises UsageError."""
    if prefix := typed_id(session, words):
        return prefix
    with open_reading(session) as node:
        matches = find_all(node, FindRequest(words=f"type:person {words}", **session.purpose()))["hits"]
    persons = offer_first([row for row in matches if is_standing_person(row) and not row["id"].startswith(own_id)])
    if not persons:
        raise UsageError("{what}: there is no other record of such a person", what=quoted_line(words))
    labels = Unranked(fit(describe_person_record(person), _OPTION_CHARS_MAX) for person in persons)
    return persons[choose(_("Which record is of the same person?"), labels)]["id"]
