"""Ranks plates, phones and persons by the records that have them in a field: what connects the agencies' work.

It selects records as an export does, so it shows nothing that its reader could not find by searching.
"""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any, Final, NamedTuple

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.search.analysed_values import SUBJECT_KINDS
from ledger.search.language.person_comparison import PersonDescription, Sameness, compare_persons, describe_person
from node.api.calls.selection import SelectRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.discreet_search import open_discreet_search
from node.app.reading.doubts import claim_all_records
from node.app.records.find import read_search
from node.app.subjects.identity import Subject
from node.app.subjects.wanted import describe_left_out, load_readable_wanted, to_sought
from node.client import Node
from node.text.cut_list import CutList, cut_by_option
from node.text.notices import Notice

type _Mention = Sequence[Any]  # a row of `SelectAnswer["mentions"]`
_KEY, _TEXT, _BORN, _EVENT, _IS_SEIZURE, _AGENCY, _AT_MS, _IS_SEALED = range(8)
_TOO_VAGUE: Final = ("similar", "part_of_name")  # for a remark in a list


class Connection(NamedTuple):
    subject: Subject
    seizures: int  # a joint one counts once
    other_records: int
    agencies: Sequence[str]  # that have written them
    first_ms: int
    last_ms: int
    is_name_only: bool  # some of the records lack a year of birth, so they may be about namesakes
    is_sealed: bool  # the list would not have it without the sealed records
    wanted: str = ""  # "wanted" or "possibly_wanted"

    def describe_for_programs(self) -> dict[str, Any]:
        facts = self._asdict()
        sealed = {"sealed": True} if facts.pop("is_sealed") else {}
        return {"key": facts.pop("subject").text, "name_only": facts.pop("is_name_only"), **facts, **sealed}


@dataclass(frozen=True, slots=True)
class Ranking:
    kind: str
    query: str
    listed: CutList[Connection]  # those in most seizures first
    notices: Sequence[Notice]
    marked_left_out: int


def rank_subjects(session: Session, node: Node, kind: str, words: str, *, shared: bool, limit: int | None) -> Ranking:
    """Rank the plates, phones or persons of the records that match. `shared` keeps those that several agencies have."""
    if kind not in SUBJECT_KINDS:
        raise UsageError(
            "{what}: not known here",
            what=str(kind)[:20],
            hint=translatable("did you mean {names}?", names=", ".join(SUBJECT_KINDS)),
        )
    query = read_search(session, node, words, for_figures=True)
    answer = send(node, SelectRequest(words=query, mentions_of=kind, **session.purpose()))
    claim_all_records(session, answer["marked_left_out"])
    by_key: dict[str, list[_Mention]] = {}
    for mention in answer["mentions"]:
        by_key.setdefault(mention[_KEY], []).append(mention)
    groups: Iterable[list[_Mention]] = by_key.values()
    if kind == "person":
        groups = (person for namesakes in groups for person in _tell_apart(namesakes))
    groups = sorted((group for group in groups if not shared or len({row[_AGENCY] for row in group}) > 1), key=_rank)
    connections, notices = _compare_with_wanted(
        session, node, [_to_connection(kind, one, is_shared=shared) for one in groups[:limit]]
    )
    return Ranking(kind, query, cut_by_option(connections, len(groups)), notices, answer["marked_left_out"])


def _rank(mentions: Sequence[_Mention]) -> tuple[int, int, str, str]:
    is_seizure = {mention[_EVENT]: mention[_IS_SEIZURE] for mention in mentions}
    return -sum(is_seizure.values()), -len(is_seizure), mentions[0][_KEY], max(row[_BORN] for row in mentions)


def _tell_apart(namesakes: list[_Mention]) -> Iterator[list[_Mention]]:
    """Split the mentions of one name into persons. One that fits several of them stays by itself."""
    if len({row[_TEXT] for row in namesakes}) == 1 and len({row[_BORN] for row in namesakes} - {""}) <= 1:
        yield namesakes  # as most are, and reading a name is slow
        return
    by_description: dict[PersonDescription, list[_Mention]] = {}
    for mention in namesakes:
        by_description.setdefault(describe_person(mention[_TEXT], mention[_BORN]), []).append(mention)
    persons: list[list[PersonDescription]] = []
    for described in sorted(by_description, key=lambda one: (-len(one.born), -len(one.fathers), one.born, one.text)):
        fitting = [
            person
            for person in persons
            if all(compare_persons(described, one).sameness == Sameness.SAME for one in person)
        ]
        as_vague = [
            person
            for person in fitting
            if (person[0].born, bool(person[0].fathers)) == (described.born, bool(described.fathers))
        ]
        if len(fitting) == 1 or as_vague:
            (as_vague or fitting)[0].append(described)
        else:
            persons.append([described])
    yield from ([mention for described in person for mention in by_description[described]] for person in persons)


def _to_connection(kind: str, mentions: Sequence[_Mention], *, is_shared: bool) -> Connection:
    seizure_count, record_count, key, born = _rank(mentions)
    if kind == "person":
        texts = Counter(mention[_TEXT] for mention in mentions)
        subject = Subject.of_person(describe_person(max(sorted(texts), key=texts.__getitem__), born))
    else:
        subject = Subject("Vehicle" if kind == "plate" else "Phone", key, name=key)
    times_ms = [mention[_AT_MS] for mention in mentions]
    is_name_only = kind == "person" and not all(mention[_BORN] for mention in mentions)
    agencies = sorted({mention[_AGENCY] for mention in mentions})
    plain_agencies = {mention[_AGENCY] for mention in mentions if not mention[_IS_SEALED]}
    is_sealed = len(plain_agencies) < (2 if is_shared else 1)
    return Connection(
        subject,
        -seizure_count,
        seizure_count - record_count,
        agencies,
        min(times_ms),
        max(times_ms),
        is_name_only,
        is_sealed,
    )


def _compare_with_wanted(
    session: Session, node: Node, connections: list[Connection]
) -> tuple[list[Connection], list[Notice]]:
    """Return the connections, each with whether it is wanted, and what could not be compared."""
    notices = dict[Notice, None]()
    with open_discreet_search(session, node) as search:
        for is_secret in {row.is_sealed for row in connections}:
            sought = {
                index: to_sought(row.subject) for index, row in enumerate(connections) if row.is_sealed == is_secret
            }
            alerts = load_readable_wanted(search, sought.values(), is_secret=is_secret)
            notices |= dict.fromkeys(describe_left_out(search, alerts))
            for index, value in sought.items():
                matches = (match for _row, match in alerts.compare([value]) if match.doubt not in _TOO_VAGUE)
                if match := next(matches, None):
                    connections[index] = connections[index]._replace(wanted=match.kind)
    return connections, [*notices]
