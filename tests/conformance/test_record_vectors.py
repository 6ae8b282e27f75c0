"""The vectors of events, deadlines, receipts, alerts and reviews, as a node's index and boards answer them."""

from functools import partial
from typing import Any
from unittest.mock import patch

import pytest

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.records.handling import document_mark
from ledger.search.case_state import load_case_handover
from ledger.search.current import CurrentStates
from ledger.search.query import Query
from ledger.search.reviews import review_ms
from ledger.search.sqlite.projection import MemoryIndex
from ledger.search.sqlite.sqlite_index import SearchIndex
from node.requests.alerts.board import AlertBoard
from node.requests.core.sources import Sources
from node.requests.questions.board import QuestionBoard
from node.requests.writing.receipts import receipts_due
from tests.conformance.bundles import Case, imported, name_of, valid


def indexed(case: Case) -> tuple[Ledger, MemoryIndex]:
    ledger, index = imported(bytes.fromhex(case["hex"])), MemoryIndex()
    while index.catch_up(ledger):
        pass
    return ledger, index


@pytest.mark.parametrize("case", valid("event"), ids=name_of)
def test_an_event_counts_once(case: Case) -> None:
    ledger, index = indexed(case)
    seizures = index.seizures(arrived.entry.id for arrived in ledger.arrived(0)[0])
    doubles = index.doubles(Query(), now_ms=0)
    assert sorted(one.hex() for one in seizures.keys() - doubles.counted_as.keys()) == case["counted"]
    assert [[one.hex() for one in pair] for pair in doubles.possible] == case["possible"]
    totals = index.totals_by(["agency"], Query(), now_ms=0)["agency"]
    assert sum(total.count for total in totals) == len(case["counted"])


def answer(what: str, known: bytes, ledger: Ledger, index: MemoryIndex) -> object:
    """What a node says of a record, or of a node's key, in the form of the vectors."""
    if what == "receipts":
        return sorted(one.hex() for one in receipts_due(ledger, index, PublicKey(known), -1)[0])
    [(type_name, _entry, document)] = index.documents(ledger, [known])
    if what == "marked":
        return bool(document_mark(document))
    if what == "handovers":
        with patch.object(MemoryIndex, "voices", SearchIndex.voices):  # as for plain records
            handover = load_case_handover(ledger, index, document)
        return [[transfer.state for transfer in handover.transfers], [*map(bytes.hex, handover.continued_by)]]
    if what == "causes":
        return CurrentStates(ledger, index, 0).of_document(type_name, document).cause
    if what == "reviews":
        due_ms = index.terms().due_ms(review_ms(document, ledger.charter.founded_ms), document.agency, type_name)
        return [due_ms, index.terms().closes_ms(due_ms, document.agency, type_name)]
    sources = Sources(ledger, index)
    build_rows = QuestionBoard(sources).request_rows if what == "requests" else AlertBoard(sources).alert_rows
    with patch.object(index, "voices", partial(SearchIndex.voices, index)):  # as for plain records
        row: Any = next(build_rows([document], 0))
    if what == "ended":
        return sorted(one["id"] for one in row.get("followed_by", ()) if one["binding"])
    names = ("state", "received_ms", "due_ms") if what == "requests" else ("delivered_ms", "read_ms", "acknowledged_ms")
    return [[unit[name] for name in names] for unit in row["units"]]


@pytest.mark.parametrize("case", valid("workflow"), ids=name_of)
def test_where_a_record_stands(case: Case) -> None:
    [what] = case.keys() - {"name", "hex"}
    ledger, index = indexed(case)
    assert {known: answer(what, bytes.fromhex(known), ledger, index) for known in case[what]} == case[what]
