"""`custody.json`: a node's board of exhibits and its index say who holds each as the cases do."""

from contextlib import closing
from decimal import Decimal
from pathlib import Path

import pytest

from ledger.records.custody_tags import TagReader
from node.api.row_duties import holding_units
from node.home.derived import build_index
from node.requests.router import RequestRouter
from tests.conformance.bundles import Case, imported, name_of, valid


@pytest.mark.parametrize("case", [case for case in valid("custody") if "erased" not in case], ids=name_of)
def test_who_holds_an_exhibit(case: Case, tmp_path: Path) -> None:
    ledger = imported(bytes.fromhex(case["hex"]))
    with closing(build_index(tmp_path / "search.db", ledger, lambda *_: None)) as index, index.connection() as db:
        rows = RequestRouter(ledger, index).answer({"op": "moves", "record": bytes.fromhex(case["record"])})
        exhibits = RequestRouter(ledger, index).answer({"op": "custody"})["rows"]
        holders = [unit for (unit,) in db.execute("SELECT unit FROM work_units WHERE type = 'evidence' ORDER BY unit")]
    moves = {row["give"]["id"]: row for row in rows}
    [exhibit] = exhibits
    compared = moves | {said["id"]: said for said in (*exhibit["results"], *exhibit["accounts"])}
    assert exhibit.get("gone", {}).get("what") == case.get("gone")
    assert holders == ([] if "gone" in case else case["holders"])
    found = {
        "handovers": {give: move["take"] and move["take"]["id"] for give, move in moves.items()},
        "holders": sorted(holding_units(exhibit)),
        "doubts": {give: move["doubt"] for give, move in moves.items() if move["doubt"]},
        "differing": sorted(
            give for give, move in moves.items() if move["seal_differs"] or Decimal(move["difference_g"] or 0)
        ),
        "changed": sorted(give for give, move in compared.items() if move["last_recorded"]),
        "unordered": sorted(give for give, move in moves.items() if move["maybe_recorded"]),
        "open": sorted(give for give, move in moves.items() if move["is_order_open"]),
        "called_off": sorted(step["id"] for move in rows for step in move["called_off"]),
    }
    assert found == {name: case[name] for name in found}
    results = (result for exhibit in exhibits for result in exhibit["results"])
    placed = {result["id"]: {name: result[name] for name in ("has_held", "give", "timing")} for result in results}
    assert placed == case.get("results", {})


@pytest.mark.parametrize("case", [case for case in valid("custody") if "erased" in case and "hex" in case], ids=name_of)
def test_who_holds_an_erased_exhibit(case: Case, tmp_path: Path) -> None:
    ledger = imported(bytes.fromhex(case["hex"]))
    with closing(build_index(tmp_path / "search.db", ledger, lambda *_: None)) as index:
        rows = RequestRouter(ledger, index).answer({"op": "custody"})["rows"]
    found = [{name: row[name] for name in ("held_by", "awaited_by", "maybe_held_by") if name in row} for row in rows]
    assert found == ([case["erased"]] if case["erased"] else [])


@pytest.mark.parametrize("case", [case for case in valid("custody") if "order" in case], ids=name_of)
def test_what_an_order_on_a_sealed_exhibit_states(case: Case) -> None:
    order = case["order"]
    secret, record, refs = bytes.fromhex(order["secret"]), bytes.fromhex(case["record"]), order["refs"]
    custodies = TagReader(order["places"]).read(secret, record, [*map(bytes.fromhex, refs)])
    found = {f"{wanted}_by": [place for role, place in custodies if role == wanted] for wanted in ("held", "awaited")}
    assert found == case["erased"]
