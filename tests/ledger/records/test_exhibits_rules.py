"""The rules of SPEC.md 11.4 one by one: who may answer a handover, who holds an exhibit, and who must list it."""

from decimal import Decimal

import pytest

from ledger.records.custody_tags import Custody
from ledger.records.exhibits import (
    ExhibitHandover,
    Possession,
    compare_exhibit_handover,
    custody,
    is_listed,
    list_custodies,
)
from protocol.correction import encode_correction
from tests.support.exhibit_world import Exhibit, ExhibitWorld

PEOPLE = {
    "Karimov": ("mia", "hq"),
    "Nazarov": ("mia", "hq"),
    "Umarov": ("mia", "post"),
    "Yusupov": ("mia", ""),
    "Ergashev": ("mia", "scc-lab"),  # the unit is another agency's, so his place is mia
    "Dilnoza Tosheva": ("scc", "imt-4"),
    "Rahimov": ("scc", "scc-lab"),
    "Saidov": ("scc", ""),
    "Sobirov": ("sss", "hq"),  # mia does not count sss among either team
    "Qodirov": ("sss", "imt-4"),
    "Boboyev": ("mia", "hq", "admin"),
    "Gateway": ("scc", "imt-4", "node"),
}
SCC_OFFICERS = {"Dilnoza Tosheva", "Rahimov", "Saidov"}
OFFICERS_OUTSIDE_HQ = {*SCC_OFFICERS, "Umarov", "Yusupov", "Ergashev", "Qodirov"}

ONLY_HQ = frozenset({"hq"})


@pytest.fixture(scope="module")
def world():
    """Tests may add exhibits to it, but no acts."""
    world = ExhibitWorld()
    for name, post in PEOPLE.items():
        world.hire(name, *post)
    return world


@pytest.fixture
def exhibit(world):
    return Exhibit(world, "Karimov")


@pytest.mark.parametrize(
    ("to", "takers"),
    [
        ("imt-4", {"Dilnoza Tosheva"}),
        ("hq", {"Nazarov"}),
        ("scc", SCC_OFFICERS),
        ("scc-lab", {"Rahimov", "Saidov"}),
        ("scc-museum", SCC_OFFICERS),
        (" Тошева ", {"Dilnoza Tosheva"}),
        ("TOSHEVA, Dilnoza", {"Dilnoza Tosheva"}),
        ("Karimov", set()),
        ("Malika Tosheva", OFFICERS_OUTSIDE_HQ),
        ("Boboyev", OFFICERS_OUTSIDE_HQ),  # only an officer is called by name
        ("?", OFFICERS_OUTSIDE_HQ),
        (4, OFFICERS_OUTSIDE_HQ),
    ],
)
def test_only_the_addressee_may_take_an_exhibit_and_any_other_unit_signs_for_an_outsider(world, exhibit, to, takers):
    give = exhibit.step("Karimov", "give", to=to)
    assert {name for name in PEOPLE if world.receivers.may_take(give, world.certificate(name))} == takers
    assert not world.receivers.may_take(give, None)


def test_only_the_giver_and_the_officers_of_their_unit_may_withdraw_a_handover(world, exhibit):
    give = exhibit.step("Karimov", "give", to="imt-4")
    recallers = {name for name in PEOPLE if world.receivers.may_recall(give, world.certificate(name))}
    assert recallers == {"Karimov", "Nazarov"}
    assert not world.receivers.may_recall(give, None)


def test_giver_may_still_withdraw_a_handover_after_moving_to_another_unit():
    world = ExhibitWorld()
    world.hire("Karimov", "mia", "hq")
    give = Exhibit(world, "Karimov").step("Karimov", "give", to="scc")
    world.hire("Karimov", "mia", "post")
    assert world.receivers.may_recall(give, world.certificate("Karimov"))
    assert world.receivers.list_places() == {"hq", "post", "mfa", "mia", "mod", "ncdc", "scc", "sss"}


def test_handover_keeps_every_answer_and_the_first_rightful_receipt_completes_it(exhibit):
    give = exhibit.step("Karimov", "give", to="scc", seal_no="A1", net_mass_g="100")
    wrong_take = exhibit.answer("Umarov", "take", give)
    wrong_objections = (exhibit.answer("Rahimov", "recall", give), exhibit.answer("Nazarov", "reject", give))
    reclaim = exhibit.answer("Nazarov", "reclaim", give)
    exhibit.answer("Rahimov", "comment", give)
    exhibit.step("Rahimov", "take", give=[give.id.hex()])
    assert [handover.is_pending for handover in exhibit.handovers()] == [True]

    called_off = (exhibit.answer("Rahimov", "reject", give), exhibit.answer("Nazarov", "recall", give))
    assert [handover.is_pending for handover in exhibit.handovers()] == [False]

    take = exhibit.answer("Saidov", "take", give, seal_no="B2", net_mass_g="97.5")
    second_take = exhibit.answer("Rahimov", "take", give, seal_no="A1", net_mass_g="100")
    assert exhibit.handovers() == [
        ExhibitHandover(
            give,
            take,
            difference_g=Decimal("-2.5"),
            seal_differs=True,
            other_takes=(wrong_take, second_take),
            reclaims=(reclaim,),
            objections=(*wrong_objections, *called_off),
            called_off=called_off,
        )
    ]
    assert exhibit.possession().holders == {"scc"}


def test_without_certificates_anybody_but_the_giver_completes_a_handover(exhibit):
    give = exhibit.step("Karimov", "give", to="scc")
    own_take, take = exhibit.answer("Karimov", "take", give), exhibit.answer("Umarov", "take", give)
    assert custody(exhibit.steps) == [ExhibitHandover(give, take, other_takes=(own_take,))]


def test_parties_of_a_handover_are_those_who_signed_it_and_those_whom_it_names(world, exhibit):
    give = exhibit.step("Karimov", "give", to="scc")
    exhibit.answer("Rahimov", "reject", give)
    exhibit.answer("Umarov", "reject", give)  # he has no right to
    exhibit.answer("Dilnoza Tosheva", "take", give)
    assert world.receivers.list_parties(exhibit.handovers()[0]) == {"hq", "scc", "scc-lab", "imt-4"}


@pytest.mark.parametrize(
    ("given", "taken", "expected"),
    [
        ({"seal_no": "AB-12", "net_mass_g": "10"}, {"seal_no": "ав 12", "net_mass_g": "10.0"}, (0, False)),
        ({"seal_no": "AB-12", "net_mass_g": "10"}, {}, (None, True)),
        ({}, {"seal_no": "AB-12", "net_mass_g": "10"}, (None, True)),
    ],
)
def test_seals_are_compared_by_letters_and_digits_and_masses_only_if_both_are_stated(given, taken, expected):
    assert compare_exhibit_handover(given, taken) == expected


def test_exhibit_that_goes_back_and_forth_and_then_on_has_one_holder_and_no_doubt(exhibit):
    for _round in range(2):
        exhibit.hand_over("Karimov", "Umarov")
        exhibit.hand_over("Umarov", "Karimov")
    exhibit.answer("Karimov", "recall", exhibit.step("Karimov", "give", to="post"))
    exhibit.hand_over("Nazarov", "Rahimov")
    exhibit.hand_over("Rahimov", "Saidov")
    exhibit.step("Saidov", "give", to="hq")
    past_holders = frozenset({"hq", "scc", "post", "scc-lab"})
    assert exhibit.possession() == Possession(frozenset({"scc"}), {}, {}, {}, {}, past_holders)


def test_exhibit_that_was_given_twice_is_followed_along_both_ways(exhibit):
    twice = [exhibit.hand_over("Karimov", "Umarov"), exhibit.hand_over("Nazarov", "Rahimov")]
    exhibit.hand_over("Umarov", "Yusupov")
    exhibit.hand_over("Rahimov", "Saidov")
    twice += [exhibit.step("Saidov", "give", to="hq"), exhibit.step("Saidov", "give", to="post")]
    never_held = exhibit.hand_over("Dilnoza Tosheva", "Karimov")
    doubts = {give.id: "given_twice" for give in twice} | {never_held.id: "not_held"}
    past_holders = frozenset({"hq", "mia", "scc", "post", "scc-lab"})
    assert exhibit.possession() == Possession(frozenset({"mia", "scc"}), doubts, {}, {}, {}, past_holders)


def test_retracted_exhibit_stays_listed_while_it_is_on_its_way_or_with_another_unit(world, exhibit):
    def is_on_list():
        return is_listed(exhibit.document(), exhibit.steps, world.receivers)

    assert is_on_list()
    exhibit.step("Karimov", "retract", reason="a mistake")
    assert not is_on_list()
    give = exhibit.step("Karimov", "give", to="post")
    assert is_on_list()
    exhibit.answer("Umarov", "take", give)
    assert is_on_list()
    exhibit.hand_over("Umarov", "Nazarov")
    assert not is_on_list()


def custodies_after_erasure(exhibit, eraser):
    world = exhibit.world
    return list_custodies(exhibit.document(), exhibit.steps, world.receivers, world.certificate(eraser))


def test_erased_exhibit_that_rests_with_its_registrar_stays_listed_only_if_another_units_officer_erases_it():
    world = ExhibitWorld()
    world.hire("Karimov", "mia", "hq")
    world.hire("Umarov", "mia", "post")
    world.hire("Boboyev", "mia", "post", "admin")
    exhibit = Exhibit(world, "Karimov")
    exhibit.answer("Karimov", "recall", exhibit.step("Karimov", "give", to="post"))
    assert custodies_after_erasure(exhibit, "Karimov") == custodies_after_erasure(exhibit, "Boboyev") == []
    assert custodies_after_erasure(exhibit, "Umarov") == [Custody("held", "hq")]


def test_erased_exhibit_stays_listed_for_the_unit_that_holds_it_and_for_all_that_await_it(exhibit):
    exhibit.hand_over("Karimov", "Umarov")
    held = Custody("held", "post")
    assert custodies_after_erasure(exhibit, "Karimov") == custodies_after_erasure(exhibit, "Umarov") == [held]
    exhibit.step("Umarov", "give", to="Tosheva")
    exhibit.step("Umarov", "give", to="scc")
    assert custodies_after_erasure(exhibit, "Karimov") == [held, Custody("awaited", "imt-4"), Custody("awaited", "scc")]


def register_at_hq(*others):
    """Return an exhibit of Karimov at hq. Umarov of mia and Rahimov of scc are coordinators in other units."""
    world = ExhibitWorld()
    world.hire("Umarov", "mia", "post", roles=("coordinator",))
    world.hire("Rahimov", "scc", "scc-lab", roles=("coordinator",))
    world.hire("Saidov", "scc", "")
    world.hire("Karimov", "mia", "hq")
    for other in others:
        world.hire(*other)
    return Exhibit(world, "Karimov")


@pytest.mark.parametrize(
    ("others", "coordinator", "holder"),
    [
        pytest.param([("Gateway", "mia", "hq", "node")], "Umarov", "scc", id="only a node is left"),
        pytest.param([("Nazarov", "mia", "hq")], "Umarov", "hq", id="an officer is left"),
        pytest.param([], "Rahimov", "hq", id="the agency never served there"),
    ],
)
def test_coordinator_hands_on_only_for_a_unit_without_officers_in_which_their_agency_has_served(
    others, coordinator, holder
):
    exhibit = register_at_hq(*others)
    exhibit.world.hire("Karimov", "mia", "away")
    exhibit.hand_over(coordinator, "Saidov", for_unit="hq")
    assert exhibit.possession().holders == {holder}


def test_coordinator_cannot_hand_on_for_a_serving_custodian_whose_certificate_was_corrected():
    world = ExhibitWorld()
    world.hire("Umarov", "mia", "post", roles=("coordinator",))
    world.hire("Saidov", "scc", "")
    wrong = world.hire("Karimov", "mia", "hw")
    exhibit = Exhibit(world, "Karimov")
    right = world.hire("Karimov", "mia", "hq")
    world.write(
        world.key("mia"), [("correction", encode_correction(world.key("Karimov").public), sorted([wrong, right]))]
    )
    give = exhibit.hand_over("Umarov", "Saidov", for_unit="hq")
    assert exhibit.possession() == Possession(ONLY_HQ, {give.id: "not_held"}, {}, {}, {}, ONLY_HQ)


def test_only_an_officer_of_the_unit_undoes_a_handover_for_it_and_other_doubts_stay():
    exhibit = register_at_hq()
    custodian = exhibit.world.certificate("Karimov")
    exhibit.world.hire("Karimov", "mia", "away")
    give = exhibit.step("Umarov", "give", to="scc", for_unit="hq")
    stray = exhibit.step("Rahimov", "give", to="post", for_unit="", after="no such step")
    exhibit.answer("Rahimov", "reclaim", stray)
    exhibit.answer("Umarov", "reclaim", give)
    custodians = {give.id: custodian}
    assert exhibit.possession() == Possession(ONLY_HQ, {stray.id: "not_held"}, {give.id: "hq"}, custodians, {}, ONLY_HQ)

    exhibit.world.hire("Nazarov", "mia", "hq")
    reclaim = exhibit.answer("Nazarov", "reclaim", give)
    exhibit.answer("Rahimov", "recall", stray)
    assert custodies_after_erasure(exhibit, "Nazarov") == []

    exhibit.answer("Saidov", "take", give)
    onward = exhibit.step("Saidov", "give", to="post")
    doubts = {give.id: "reclaimed", onward.id: "not_held"}
    assert exhibit.possession() == Possession(ONLY_HQ, doubts, {}, custodians, {give.id: reclaim}, ONLY_HQ)
