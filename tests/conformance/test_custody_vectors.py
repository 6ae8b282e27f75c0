"""`custody.json`: a node's board of exhibits and its index say who holds each as the cases do."""

from contextlib import closing
from decimal import Decimal
from pathlib import Path

import pytest

from node.home.derived import build_index
from node.requests.handlers.router import RequestRouter
from tests.conformance.bundles import Case, imported, name_of, valid


@pytest.mark.parametrize("case", valid("custody"), ids=name_of)
def test_who_holds_an_exhibit(case: Case, tmp_path: Path) -> None:
    ledger = imported(bytes.fromhex(case["hex"]))
    with closing(build_index(tmp_path / "search.db", ledger, lambda *_: None)) as index, index.connection() as db:
        rows = RequestRouter(ledger, index).answer({"op": "moves", "record": bytes.fromhex(case["record"])})
        holders = [unit for (unit,) in db.execute("SELECT unit FROM work_units WHERE type = 'evidence' ORDER BY unit")]
    moves = {row["give"]["id"]: row for row in rows}
    found = {
        "handovers": {give: move["take"] and move["take"]["id"] for give, move in moves.items()},
        "holders": holders,
        "doubts": {give: move["doubt"] for give, move in moves.items() if move["doubt"]},
        "differing": sorted(
            give for give, move in moves.items() if move["seal_differs"] or Decimal(move["difference_g"] or 0)
        ),
        "changed": sorted(give for give, move in moves.items() if move["last_recorded"]),
    }
    assert found == {name: case[name] for name in found}
