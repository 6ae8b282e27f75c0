"""Who may share which sealed record with whom, and what is signed for it. `test_share.py` has the commands."""

from node.app.sealing.share import check_may_share, share_as_agreed
from node.app.writing.exhibit_protection import share_records
from tests.support.sealing_officers import UNCONFIRMED, scripted, staff, talking

__all__ = ["staff"]


def share(staff, name, records, *readers, yes=True):
    return share_records(staff.session(name, yes=yes), ids=[record.hex() for record in records], to=readers)


def try_to_share(staff, name, record, *readers):
    """Return the outcome or the refusal, with ID for the record's id."""
    with scripted() as lines:
        lines.extend(notice.text for notice in share(staff, name, [record], *readers).notices)
    return lines[-1].replace(record.hex()[:7], "ID")


def test_several_records_reach_people_and_a_list_with_their_steps_and_old_readers_are_informed(staff):
    staff.make_list("Karimov", "shamol", "Yusupov")
    first, second = staff.report("Karimov", "Karimov"), staff.report("Saidov", "Karimov", "Saidov")
    comment = staff.add_step("Karimov", first, "comment", staff.audience("Karimov"), text="izoh")
    staff.report("Karimov", "Karimov", narrative="This one is not shared.")
    with scripted():
        shared = share(staff, "Karimov", [first, second], "Umarov", "shamol")
    signed = [staff.ledger.entry(entry_id) for entry_id in shared.ids]
    tell_steps = {entry.id for entry in signed if entry.kind == "sealed"}
    assert (len(tell_steps), [entry.kind for entry in signed].count("grant")) == (4, 4)
    assert staff.decrypted_by("Umarov") == staff.decrypted_by("Yusupov") == {first, second, comment, *tell_steps}
    assert len(staff.decrypted_by("Saidov") & tell_steps) == 2


def test_sharing_is_confirmed_after_showing_each_record_by_its_summary_or_only_its_mark(staff):
    open_one = staff.report("Karimov", "Karimov", narrative="Ochiq")
    marked = staff.report("Karimov", "Karimov", narrative="Belgili", handling={"tlp": "AMBER"})
    arrival = staff.ledger.arrival()
    with talking("no") as lines:
        declined = share(staff, "Karimov", [open_one, marked], "Umarov", yes=False)
    preview = [
        f"{open_one.hex()[:7]} intelligence report: Ochiq",
        f"{marked.hex()[:7]} intelligence report: AMBER (Karimov, 2026-01-01 05:00)",
        "who will be able to read it: sss Umarov",
        "They also get its comments and files, and everything added later. This cannot be undone.",
    ]
    assert (lines, declined.is_declined) == ([*preview, "Share these records (2) with sss Umarov?"], True)
    with scripted() as lines:
        share(staff, "Karimov", [open_one, marked], "Umarov", yes=False)
    assert (lines, staff.ledger.arrival()) == ([*preview, UNCONFIRMED], arrival)


def test_an_empty_list_is_refused_unless_the_readers_were_agreed_with_the_write(staff):
    shamol, record = staff.make_list("Karimov", "shamol", "Umarov"), staff.report("Karimov", "Karimov")
    staff.dismiss("Umarov")
    assert try_to_share(staff, "Karimov", record, "shamol") == "there is nobody in mia:shamol now; nothing was written"
    with scripted() as lines:
        shared = share_as_agreed(staff.session("Karimov"), [record], [shamol])
    assert (lines, shared.records, shared.readers) == ([], (record,), ("mia:shamol",))


def test_a_list_of_present_readers_is_still_told_because_it_can_grow(staff):
    staff.make_list("Karimov", "shamol", "Saidov")
    record = staff.report("Karimov", "Karimov", "Saidov")
    assert try_to_share(staff, "Karimov", record, "Saidov") == "they can already read it; nothing was written"
    assert try_to_share(staff, "Karimov", record, "shamol") == "ID is shared with mia:shamol"


def test_a_mark_limits_how_far_another_agency_may_share_a_record(staff):
    staff.make_list("Tosheva", "bulut", "Aliyev")
    strict = staff.report("Karimov", "Karimov", "Tosheva", handling={"tlp": "AMBER+STRICT"})
    coded = staff.report("Karimov", "Karimov", "Tosheva", handling={"tlp": "AMBER", "codes": ["H2"]})
    amber = staff.report("Karimov", "Karimov", "Tosheva", handling={"tlp": "AMBER"})
    too_far = "ID is marked AMBER+STRICT: only mia may share it with a list, or outside your agency."
    assert try_to_share(staff, "Tosheva", strict, "Aliyev,Umarov") == too_far
    assert try_to_share(staff, "Tosheva", strict, "bulut") == too_far
    assert try_to_share(staff, "Tosheva", coded, "Aliyev") == "ID is marked AMBER H2: only mia may share it."
    recipient, author = staff.view_of("Tosheva"), staff.view_of("Karimov")
    with scripted() as refusals:
        check_may_share(staff.session("Tosheva"), recipient, strict, [staff.audience("Aliyev")])
        check_may_share(staff.session("Tosheva"), recipient, amber, [staff.audience("Umarov")])
        check_may_share(staff.session("Karimov"), author, coded, [staff.audience("Umarov")])
    assert refusals == []


def test_neither_a_void_record_nor_a_sealed_comment_on_a_plain_one_can_be_shared(staff):
    plain, readers = staff.add("Saidov", "intel"), staff.audience("Karimov", "Saidov")
    comment = staff.add_step("Saidov", plain, "comment", readers, text="izoh")
    void = staff.add("Saidov", "intel", readers)
    staff.revoke(staff.key("mia"), staff.public("Saidov"), comment)
    refusal = "{} is not a valid sealed record, so it cannot be shared"
    assert try_to_share(staff, "Karimov", void, "Umarov") == refusal.format("ID")
    assert try_to_share(staff, "Karimov", comment, "Umarov") == refusal.format(plain.hex()[:7])
