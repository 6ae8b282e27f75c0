"""Which unit the auditor takes for an agency's desk, and how much it says that the desk has asked, without a key."""

from protocol.acts import Admit, Cutoff, Remove
from protocol.charter import Agency
from protocol.desk import DeskBody, encode_desk
from protocol.hit import ITEM_BYTES, QUESTION_BOX_BYTES, QuestionBody
from tests.support.desk_logs import DESK, DESKS, UNIT, DeskLogs
from tests.support.random_acts import key
from tests.support.signed_logs import DAY_MS


def name_desk(logs, author, unit, number, kind="desk"):
    return logs.write(author, kind, encode_desk(DeskBody(unit, "102", number=number)))


def list_desks(logs):
    return {row["agency"]: row["unit"] for row in logs.audit().sealed["desks"]}


def test_desk_is_the_own_unit_with_the_greatest_number_that_a_root_key_or_admin_validly_names():
    logs = DeskLogs()
    logs.certify("mia", "mia admin", "admin")
    last_valid = name_desk(logs, "mia admin", "mia-new", 2)
    name_desk(logs, "mia admin", "mia-void", 3)
    logs.revoke("mia", "mia admin", last_valid)
    name_desk(logs, "mia", "mia-old", 1)
    name_desk(logs, "mia", "scc-foreign", 4)
    name_desk(logs, "mia duty", "mia-officers", 5)
    name_desk(logs, "mia", "mia-other-kind", 6, kind="readers")
    logs.write("mia", "desk", b"\x80")
    assert list_desks(logs) == {"iib": "iib-desk", "mia": "mia-new", "scc": "scc-desk"}


def test_agency_under_a_removed_ones_code_does_not_inherit_its_desk():
    logs = DeskLogs()
    last = name_desk(logs, "scc", "scc-old", 9)
    logs.decide(Remove("scc", (Cutoff(key("scc"), logs.entries[last].seq, last),)), "iib", "mia")
    logs.decide(Admit(Agency("scc", "Namesake", key("namesake"))), "iib", "mia")
    name_desk(logs, "namesake", "scc-new", 1)
    assert list_desks(logs) == {"iib": "iib-desk", "mia": "mia-desk", "scc": "scc-new"}


def test_valid_entries_of_a_desks_nodes_for_other_desks_are_counted_in_all_and_by_day():
    logs, item_count = DeskLogs(), 10
    question = QuestionBody(*[bytes(16)] * 3, (bytes(ITEM_BYTES),) * item_count, bytes(QUESTION_BOX_BYTES), (), 0)
    all_desks = list(DESKS.values())
    logs.certify("mia", "mia second node", "node", unit=DESK.unit)
    logs.put("mia node", all_desks, question)
    last_valid = logs.put("mia second node", all_desks, question)
    logs.put("mia second node", all_desks, question)
    logs.revoke("mia", "mia second node", last_valid)
    logs.now_ms += DAY_MS
    logs.put("mia node", all_desks, question)
    logs.put("scc node", all_desks, question)
    for other_agency in ("iib", "scc"):
        logs.put("mia node", [DESK, DESKS[other_agency]], question)

    # None of these is traffic between desks.
    logs.put("mia duty", all_desks, question)
    logs.put("mia node", [DESK, UNIT], question)
    logs.put("mia node", [*all_desks, UNIT], question)
    logs.put("mia node", all_desks, question, owner="mia")
    logs.give("mia node", logs.open(all_desks), "hits", ["scc node"])

    rows = logs.audit().sealed["desks"]
    bound = rows[-1]["items_max"]  # for one question, whose padding may hide a few more items
    assert item_count <= bound <= item_count + 5
    columns = "agency", "questions", "for_one", "items_max", "day_items_max"
    assert [[row[name] for name in columns] for row in rows] == [
        ["iib", 0, 0, 0, 0],
        ["mia", 3, 2, 3 * bound, 2 * bound],
        ["scc", 1, 0, bound, bound],
    ]
