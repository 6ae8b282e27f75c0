"""A table that comes again finds its own records whose corrections a revocation has made void."""

from tests.support.changing_ledger import ChangingLedger


def test_only_the_records_of_the_same_source_and_type_are_found():
    world = ChangingLedger()
    thief = world.certify(world.key("mia"), "officer", "mia", "thief")
    origins = [("vehicle", "register"), ("person", "register"), ("vehicle", "cameras")]
    for number, (type_name, source) in enumerate(origins):
        record = world.add(world.mia, type_name, import_source=source, import_id=f"{number:032x}")
        world.step(thief, record, "retract", reason="gone")
    world.revoke(world.key("mia"), thief.public, None)
    rows = world.ask("imported_records", voided_source="register", voided_type="vehicle")
    assert [row["import_id"] for row in rows] == [f"{0:032x}"]
