"""Another program can sign what no type allows. Such a record ends nobody's list, table or report."""

from contextlib import closing
from typing import Any

import pytest

from ledger.entries.ledger import load
from ledger.search.sqlite.projection import Projection
from protocol.body import encode_record, encode_step
from protocol.frame import Draft, sign_run
from protocol.schema import resolve, step_schemas, type_names, type_schema
from tests.support.office import Office
from tests.support.purposes import set_agreed_purpose

pytestmark = [pytest.mark.live, pytest.mark.slow]
ODD = ["NaN", "-Infinity", "1e999999", "z" * 64, "\x00", "9999-12-31T23:59:59-23:00", 2**53 - 1, None, [[]], {"a": {}}]


def spoiled(value: Any, odd: Any) -> list[Any]:
    """The value with `odd` in each of its places in turn."""
    if isinstance(value, dict):
        return [value | {name: one} for name, inner in value.items() for one in (odd, *spoiled(inner, odd))]
    return [[one] for one in (odd, *spoiled(value[0], odd))] if isinstance(value, list) and value else []


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Office:
    office = Office(tmp_path_factory.mktemp("odd"), 1)
    officer = office.cluster.officers[0]
    with closing(office.nodes[0].home.open_store()) as storage:
        ledger = load(storage)

        def write(drafts: list[Draft]) -> Any:
            run, ids = sign_run(officer, ledger.network_id, office.cluster.place(ledger, officer), drafts, 2)
            result = ledger.commit([(run,)])
            assert result.outcomes[0].refused is None
            ledger.apply(result)
            return ids[0]

        for name in type_names():
            example = type_schema(name)["examples"][0]
            for odd in ODD:
                record = write([("record", encode_record(name, one), ()) for one in (example, *spoiled(example, odd))])
                steps = {step: dict.fromkeys(resolve(of).get("properties", ()), odd)
                         for step, of in step_schemas(name).items() if step != "retract"}  # fmt: skip
                steps["attach"]["size"] = 1
                write([("step", encode_step(record, step, fields), (record,)) for step, fields in steps.items()])
    return office


@pytest.mark.parametrize("line", [
    "find type:seizure --limit 1000", "log --limit 1000", "stats", "report -o OUT.html", "news", "status", "review",
    "alert list", "rfi list", "op list", "conflicts", "export OUT.bundle",
    *(f"export OUT.{form} --format {form}" for form in ("csv", "excel", "xlsx", "i2")),
])  # fmt: skip
def test_a_command_gets_through(office: Office, line: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HAMKOR_DEBUG", "1")
    set_agreed_purpose(monkeypatch, "a test")
    status, _, error = office.run(0, *(word.replace("OUT", str(office.folder / "out")) for word in line.split()))
    assert status in (0, 1), error


def test_a_file_without_a_hash_is_not_fetched(office: Office) -> None:
    office.run(0, "find", "x")
    home = office.nodes[0].home
    with closing(home.open_store()) as storage:
        assert Projection(home.search_path).attached(load(storage), -1) == []
