"""Readers give the keys of later steps to everybody with whom a record was shared."""

from dataclasses import replace

from tests.support.sealing_officers import staff

__all__ = ["staff"]


def test_a_reader_supplies_all_audiences_with_the_steps_that_they_lack(staff):
    home = staff.audience("Karimov", "Saidov")
    records = [staff.add("Karimov", "intel", home) for _ in range(2)]
    for record in records:
        staff.share("Karimov", record, staff.audience("Tosheva"))
        staff.share("Karimov", record, staff.audience("Umarov"))
    comments = [staff.add_step("Saidov", record, "comment", home, text="izoh") for record in records]
    assert staff.decrypted_by("Umarov") == {*records}
    courier = staff.view_of("Saidov").courier
    staff.sign(staff.officers["Saidov"], courier.pay(courier.debts(), staff.entropy))
    assert staff.decrypted_by("Tosheva") == staff.decrypted_by("Umarov") == {*records, *comments}
    assert list(staff.view_of("Saidov").courier.debts()) == []


def test_a_former_reader_supplies_nothing_although_they_still_have_the_keys(staff):
    shamol = staff.make_list("Karimov", "shamol", "Karimov", "Saidov")
    record = staff.add("Karimov", "intel", shamol)
    staff.share("Karimov", record, staff.audience("Umarov"))
    comment = staff.add_step("Karimov", record, "comment", shamol, text="izoh")
    staff.change_list("Karimov", shamol, remove=["Saidov"])
    present, former = staff.view_of("Karimov").courier, staff.view_of("Saidov").courier
    assert (present.admits(record), [debt.entries for debt in present.debts()]) == (True, [[comment]])
    assert (former.admits(record), list(former.debts()), list(former.keys([comment]))) == (False, [], [comment])


def test_an_update_marked_h2_goes_with_its_alert_only_if_its_own_agency_shares_that(staff):
    home = staff.audience("Karimov", "Tosheva")
    alert = staff.add_alert("Karimov", home)
    update = staff.add_alert("Karimov", home, updates=alert, handling={"tlp": "AMBER", "codes": ["H2"]})
    courier = staff.view_of("Tosheva").courier
    assert set(courier.entries(alert, staff.public("Karimov"))) == {alert, update}
    assert courier.entries(alert, staff.public("Tosheva")) == [alert]


def test_an_entry_that_was_erased_meanwhile_does_not_hold_up_the_keys_of_the_others(staff):
    kept, erased = staff.report("Karimov", "Karimov"), staff.report("Karimov", "Karimov")
    stored = {kept: staff.ledger.entry(kept), erased: replace(staff.ledger.entry(erased), body=None)}
    courier = replace(staff.view_of("Karimov").courier, sealed=stored.get)
    assert list(courier.keys([erased, kept])) == [kept]
