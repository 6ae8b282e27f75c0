"""Loads what agencies have said about whether two records are of one person (SPEC.md 10.2.1)."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from ledger.records.same_person import OTHER_PERSON, PERSON_RELATIONS, SAME_PERSON
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.calls.search import FindRequest, SearchMatch
from node.api.calls.states import StateRow
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch, open_discreet_search
from node.app.reading.linked import load_linked
from node.client import Node
from node.text.i18n import _

type PersonRow = SearchMatch | StateRow | ShowAnswer  # with its links
_BATCH_RECORDS: Final = 200  # whose incoming links one search finds


@dataclass(frozen=True, slots=True)
class PersonTie:
    """The agencies' latest words on two records. It is seen from `near`."""

    near: PersonRow
    far: PersonRow
    stated_by: tuple[str, ...]
    denied_by: tuple[str, ...]

    @property
    def is_denied_by_owner(self) -> bool:
        return any(record["author"]["agency"] in self.denied_by for record in (self.near, self.far))

    @property
    def is_disputed(self) -> bool:
        return bool(self.stated_by) and self.is_denied_by_owner

    def is_denied_for(self, agency: str) -> bool:
        """Return whether an agency need no longer be asked about the pair, because it or an owner has said no."""
        return agency in self.denied_by or self.is_denied_by_owner

    @property
    def text(self) -> str:
        return describe_words(self.stated_by, self.denied_by, is_disputed=self.is_disputed)

    @property
    def sentence(self) -> str:
        return _("{id} and {other}: {state}").format(id=self.near["short"], other=self.far["short"], state=self.text)


def describe_words(stated_by: Sequence[str], denied_by: Sequence[str], *, is_disputed: bool) -> str:
    """Say according to whom two records are of one person, and who denies it."""
    if not stated_by:
        text = _("another person according to {deniers}")
    elif is_disputed:
        text = _("DISPUTED: the same person according to {agencies}, but not according to {deniers}")
    elif denied_by:
        text = _("the same person according to {agencies}, but not according to {deniers}")
    else:
        text = _("the same person according to {agencies}")
    return text.format(agencies=", ".join(stated_by), deniers=", ".join(denied_by))


def is_standing_person(row: PersonRow) -> bool:
    """Return whether a row is a readable record of a person that counts and is not retracted."""
    is_person = (row["kind"], row["type"], row["status"]) == ("record", "person", "ok")
    return is_person and row.get("state") != "gone" and not row.get("masked") and row.get("retracted") is None


def load_stated_ties(session: Session, node: Node, record: PersonRow) -> list[PersonTie]:
    """Return the ties that some agency states, of a record that `node` has just answered with."""
    if not is_standing_person(record):
        return []
    with open_discreet_search(session, node) as search:
        ties = TieLoader(search).list_ties(record, is_secret=search.is_secret(record))
    return [tie for tie in ties if tie.stated_by]


class TieLoader:
    """Loads the ties of standing records, those of each only once. A tie needs both of its records to be readable."""

    def __init__(self, search: DiscreetSearch) -> None:
        self._search = search
        self._rows: dict[str, PersonRow] = {}
        self._neighbour_ids: dict[str, set[str]] = {}

    def is_loaded(self, record: PersonRow) -> bool:
        return record["id"] in self._neighbour_ids

    def load(self, records: Iterable[PersonRow], *, is_secret: bool) -> None:
        """Load the records at the other end of these records' links, whichever end has the link."""
        new_records = {record["id"]: record for record in records if not self.is_loaded(record)}
        if not new_records:
            return
        self._rows |= new_records
        neighbour_ids = {id_: _list_linked_ids(record) for id_, record in new_records.items()}
        for source in self._find_sources(new_records, is_secret=is_secret):
            self._rows.setdefault(source["id"], source)
            for id_ in _list_linked_ids(source) & new_records.keys():
                neighbour_ids[id_].add(source["id"])
        missing_ids = sorted({id_ for ids in neighbour_ids.values() for id_ in ids if id_ not in self._rows})
        targets = load_linked(self._search.session, self._search.for_ids(is_secret=is_secret), missing_ids)
        self._rows |= {target["id"]: target for target in targets if is_standing_person(target)}
        self._neighbour_ids |= neighbour_ids

    def list_ties(self, record: PersonRow, *, is_secret: bool) -> list[PersonTie]:
        """Return the ties of a record, also those that are only denied. The oldest other record comes first."""
        self.load([record], is_secret=is_secret)
        others = [self._rows[id_] for id_ in self._neighbour_ids[record["id"]] if id_ in self._rows]
        others.sort(key=lambda other: (other["time_ms"], other["id"]))
        return [self.judge(record, other, is_secret=is_secret) for other in others]

    def judge(self, near: PersonRow, far: PersonRow, *, is_secret: bool) -> PersonTie:
        """Return the tie between two records, with one word for each agency that has linked them."""
        stated_by, denied_by = (_list_agencies(near, far, relation) for relation in (SAME_PERSON, OTHER_PERSON))
        for agency in stated_by & denied_by:  # its officers have answered without knowing of each other
            if self._is_latest_word_yes(agency, near, far, is_secret=is_secret or self._search.is_secret(far)):
                denied_by.remove(agency)
            else:
                stated_by.remove(agency)
        return PersonTie(near, far, tuple(sorted(stated_by)), tuple(sorted(denied_by)))

    def _find_sources(self, ids: Collection[str], *, is_secret: bool) -> list[SearchMatch]:
        """Return the standing persons in whose records one of these ids occurs."""
        node, purpose = self._search.for_ids(is_secret=is_secret), self._search.session.purpose()
        records, sources = [*map(bytes.fromhex, sorted(ids))], list[SearchMatch]()
        for start in range(0, len(records), _BATCH_RECORDS):
            batch = records[start : start + _BATCH_RECORDS]
            request = FindRequest(words="type:person", of_records=batch, links=True, **purpose)
            sources += filter(is_standing_person, find_all(node, request)["hits"])
        return sources

    def _is_latest_word_yes(self, agency: str, near: PersonRow, far: PersonRow, *, is_secret: bool) -> bool:
        node, purpose = self._search.for_ids(is_secret=is_secret), self._search.session.purpose()
        times_ms = dict.fromkeys(PERSON_RELATIONS, 0)
        for source, target in ((near, far), (far, near)):
            record = send(node, ShowRequest(prefix=source["id"], is_unshown=True, **purpose))
            for step in record["steps"] if record else ():
                fields, relation = step["fields"], str(step["fields"].get("relation"))
                is_own_link = (step["type"], step["status"], step["author"]["agency"]) == ("link", "ok", agency)
                if is_own_link and relation in times_ms and fields.get("to") == target["id"] and "remove" not in fields:
                    times_ms[relation] = max(times_ms[relation], step["time_ms"])
        return times_ms[SAME_PERSON] > times_ms[OTHER_PERSON]


def _list_linked_ids(record: PersonRow) -> set[str]:
    links = record.get("links") or ()
    return {link["to"] for link in links if link["relation"] in PERSON_RELATIONS} - {record["id"]}


def _list_agencies(first: PersonRow, second: PersonRow, relation: str) -> set[str]:
    """Return the agencies that link two records in this way, in either of them."""
    agencies: set[str] = set()
    for source, target in ((first, second), (second, first)):
        for link in source.get("links") or ():
            if (link["relation"], link["to"]) == (relation, target["id"]):
                agencies.update(link["by"])
    return agencies
