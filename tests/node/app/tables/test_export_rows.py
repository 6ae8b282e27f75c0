"""An export reads records in batches and by a short way, and gets the states that every other output gets."""

from ledger.search.current import CurrentStates
from node.app.tables.export_rows import export_row, read_plain
from node.requests.records.state_rows import state_row
from tests.support.changing_ledger import ChangingLedger, drug


def test_exported_rows_equal_the_states_of_records_that_are_read_one_by_one() -> None:
    world = ChangingLedger()
    first, second, alone = (
        world.add(officer, "seizure", items=[drug("heroin", 5)], tags=["post"])
        for officer in (world.mia, world.scc, world.mia)
    )
    world.say_same(world.mia, first, second)
    world.say_same(world.scc, second, first)
    disputed, retracted, erased = (world.add(world.mia, "vehicle", plate=f"01A77{digit}BC") for digit in range(3))
    for officer, make in (
        (world.mia, "Nexia"),
        (world.certify(world.key("mia"), "officer", "mia", "colleague"), "Cobalt"),
    ):
        world.step(officer, disputed, "amend", set={"make": make})
    world.step(world.mia, retracted, "retract", reason="wrong car")
    world.erase(erased)
    marked = world.add(world.mia, "intel", narrative="a tip", handling={"tlp": "AMBER"}, scan=b"\x01")
    alert = world.add(world.mia, "alert", kind="alert")
    world.add(world.mia, "alert", kind="cancel", links=[{"to": alert.hex(), "relation": "cancels"}])
    records = [first, second, alone, disputed, retracted, erased, marked, alert] * 30  # more than one batch
    ledger, index = world.ledger, world.index

    states = CurrentStates(ledger, index, world.now_ms)
    rows = [export_row(state, "") for state in read_plain(states, [*records, bytes(32)], {marked}, {})]

    expected = {record: export_row(state_row(states, world.state(record)), "") for record in set(records)}
    assert rows == [expected[record] for record in records]
    assert [row["state_cause"] for row in rows[:8]] == ["", "", "", "", "retracted", "erased", "", "cancelled"]
    assert {row["counted_as"] for row in rows} == {"", min(first, second).hex()}
    assert list(rows[3]["conflicts"]) == ["make"]


def test_report_that_is_only_linked_to_counts_as_the_report_of_its_own_agency_that_names_it() -> None:
    world = ChangingLedger()
    counted, repeated = sorted(world.add(world.mia, "seizure", items=[drug("opium", grams)]) for grams in (1, 2))
    world.say_same(world.mia, counted, repeated)
    assert (world.state(repeated).counted_as, world.state(counted).counted_as) == (counted, None)
