"""Marks that the search index has not heard of yet: content is hidden all the same."""

from pathlib import Path

import pytest

from ledger.entries.ledger import Ledger, create
from ledger.search import marked_records
from ledger.search.sqlite.projection import Projection
from node.requests.router import RequestRouter
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step
from protocol.entry import EntryId, Place
from protocol.frame import sign_run
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of
from tests.support.ledgers import ids_of

pytestmark = pytest.mark.usefixtures("_in_2026")
NAME = "late marks"
ROOT, OFFICER = key_of(NAME, "scc"), key_of(NAME, "officer")


class Office:
    """A ledger with two records, its index, and what both answer."""

    def __init__(self, folder: Path) -> None:
        self.ledger: Ledger = create(MemoryStorage(), found(NAME))
        self.write(ROOT, "act", encode_act(Certify(OFFICER.public, "officer", "Tosheva", "scc", "", ("officer",))))
        self.marked, self.open = (
            self.write(OFFICER, "record", encode_record("case", {"title": f"Kanal {number}"})) for number in range(2)
        )
        self.index = Projection(folder / "search.db")
        self.catch_up()
        self.desk = RequestRouter(self.ledger, self.index)

    def write(self, signer: object, kind: str, body: bytes, refs: tuple[EntryId, ...] = ()) -> EntryId:
        head = self.ledger.heads.get(signer.public)  # type: ignore[attr-defined]
        place = Place(signer.public, head.size, head.id)  # type: ignore[attr-defined]
        run = sign_run(signer, self.ledger.network_id, place, [(kind, body, refs)], 1)[0]  # type: ignore[arg-type]
        self.ledger.apply(self.ledger.commit([(run,)]))
        return ids_of(run)[0]

    def mark(self) -> None:
        """An officer marks the first record."""
        changed = {"set": {"handling": {"tlp": "AMBER"}}}
        self.write(OFFICER, "step", encode_step(self.marked, "amend", changed), (self.marked,))

    def catch_up(self) -> None:
        while self.index.catch_up(self.ledger):
            continue

    def found(self) -> dict[str, tuple[str, bool]]:
        """Summary of each record that is found -> its mark, and whether its content is hidden."""
        answer = self.desk.answer({"op": "find", "words": "type:case"})
        assert isinstance(answer, dict)
        rows = {row["id"]: (row["marked"], bool(row.get("masked"))) for row in answer["hits"]}  # type: ignore
        return {name: rows[known.hex()] for name, known in (("first", self.marked), ("second", self.open))}


@pytest.fixture
def office(tmp_path: Path) -> Office:
    return Office(tmp_path)


def test_a_mark_holds_before_the_index_has_it_and_after(office: Office) -> None:
    assert office.found() == {"first": ("", False), "second": ("", False)}
    office.mark()
    expected = {"first": ("AMBER", True), "second": ("", False)}
    assert office.found() == expected
    shown = office.desk.answer({"op": "show", "prefix": office.marked.hex()})
    assert isinstance(shown, dict)
    assert (shown["marked"], shown["fields"]) == ("AMBER", {})
    assert office.desk.answer({"op": "marks", "records": [office.marked, office.open]}) == ["AMBER", ""]
    office.catch_up()
    assert office.found() == expected


def test_nothing_is_shown_where_the_index_is_far_behind(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(marked_records, "_LATE_MAX", 1)
    office.mark()
    assert office.found() == {"first": ("AMBER", True), "second": ("", False)}
    office.mark()
    assert office.found() == {"first": ("?", True), "second": ("?", True)}
