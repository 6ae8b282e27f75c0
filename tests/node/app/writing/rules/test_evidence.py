"""Which masses of an exhibit are doubted, and who may sign the steps of a handover."""

from dataclasses import replace

import pytest

from keys.errors import UsageError
from protocol.body import encode_record
from tests.support.writing_officers import KARIMOV, MARKED, PAST, TOSHEVA, UMAROV, imported, in_file, listening

pytestmark = pytest.mark.usefixtures("town")

EXHIBIT = {"exhibit_no": "E-1", "object": "packet"}
PACKET = {"seal_no": "A", "net_mass_g": "5"}
HEROIN = {"substance": "heroin", "form": "powder", "amount": "5", "unit": "kg"}
OPIUM = {"substance": "opium", "form": "powder", "amount": "200", "unit": "g"}
TABLETS = {"substance": "mdma", "form": "tablet", "amount": "100", "unit": "tablet"}


def seize(*drugs):
    return KARIMOV.add("seizure", seized_at=PAST, region="UZ-SU", items=[*drugs])


def draft_exhibit(**fields):
    return KARIMOV.draft_record("evidence", **EXHIBIT | fields)


def is_doubted(**fields):
    return bool(KARIMOV.check(draft_exhibit(**fields)))


@pytest.fixture(scope="module")
def seizure(town):
    return seize(HEROIN, OPIUM)


def test_mass_is_doubted_below_a_hundredth_of_the_lightest_drug_and_above_a_hundred_times_all(seizure):
    masses = ("1.9", "2", "520000", "520001")
    assert [mass for mass in masses if is_doubted(record=seizure, net_mass_g=mass)] == ["1.9", "520001"]
    assert not is_doubted(record=seizure)


def test_exhibit_that_names_its_drug_is_compared_with_that_one_alone(seizure):
    assert KARIMOV.check(draft_exhibit(record=seizure, object="heroin 5 kg powder", net_mass_g="5")) == [
        (
            "doubt: The exhibit weighs 5 g, but the seizure has heroin 5 kg powder. Check the unit: g or kg. "
            "Is this mass right?"
        )
    ]


def test_exhibit_is_never_too_heavy_for_a_seizure_with_a_drug_of_unknown_mass():
    seizure = seize(OPIUM, TABLETS)
    assert not is_doubted(record=seizure, net_mass_g="900000")
    assert is_doubted(record=seizure, net_mass_g="1")


def test_exhibit_is_not_compared_with_the_items_of_a_record_of_another_type():
    body = encode_record("consignment", {"items": [HEROIN | {"mass_g": "5000"}]})
    with listening():
        [consignment] = KARIMOV.start_session().write("record", [("record", body, ())])
    assert not is_doubted(record=consignment.hex(), net_mass_g="1")


def test_mass_is_compared_whenever_one_typed_change_brings_it_together_with_a_seizure(seizure):
    too_light = draft_exhibit(record=seizure, net_mass_g="1")
    [doubt] = KARIMOV.check(too_light)
    assert KARIMOV.check_fix(KARIMOV.add("evidence", **EXHIBIT, net_mass_g="1"), record=seizure) == [doubt]
    assert KARIMOV.check_fix(KARIMOV.add("evidence", **EXHIBIT, record=seizure), net_mass_g="1") == [doubt]
    assert KARIMOV.check_fix(KARIMOV.sign(too_light), place="Safe") == []
    assert KARIMOV.check(imported(too_light)) == KARIMOV.check(in_file(too_light)) == []


def test_doubt_about_a_marked_exhibit_shows_its_mass_only_to_an_officer_with_a_purpose():
    reader = KARIMOV.with_options(why="case 7")
    correction = reader.draft_fix(KARIMOV.add("evidence", **EXHIBIT, **PACKET, handling=MARKED), net_mass_g="5000")
    assert reader.check(correction) == [
        "doubt: net mass, g: 5 g → 5000 g. The values differ by a factor of 1000. Is that what you mean?"
    ]
    assert KARIMOV.check(correction) == []


@pytest.mark.medium
def test_only_the_giver_recalls_a_handover_and_only_the_receiver_takes_or_rejects_it():
    exhibit = KARIMOV.add("evidence", **EXHIBIT)
    give = KARIMOV.step(exhibit, "give", to="scc-hq", **PACKET)
    for step, fields, entitled, other, refusal in [
        ("take", PACKET, TOSHEVA, UMAROV, "Only the receiver can accept it"),
        ("reject", {"reason": "torn"}, TOSHEVA, KARIMOV, "only the receiver can decline"),
        ("recall", {"reason": "early"}, KARIMOV, TOSHEVA, "Only the giver can withdraw"),
    ]:
        assert entitled.check_step(exhibit, step, give=give, **fields) == []
        with pytest.raises(UsageError, match=refusal):
            other.check_step(exhibit, step, give=give, **fields)


def test_word_for_a_unit_becomes_the_receiver_only_if_the_person_who_typed_it_agrees():
    exhibit = KARIMOV.load(KARIMOV.add("evidence", **EXHIBIT))

    def complete(change, *, answer=True, officer=KARIMOV):
        rules = officer.rules("evidence")
        with listening(answer=answer) as person:
            [completed] = rules.complete([change])
        return [*rules.list_addressees(completed)], person.questions

    def give(to):
        return KARIMOV.draft_step(exhibit, "give", to=to, **PACKET)

    assert complete(give("sss")) == (["sss-hq"], ["Does «sss» mean sss-hq?"])
    assert complete(give("sss"), answer=False) == (["sss"], ["Does «sss» mean sss-hq?"])
    assert complete(give("sss"), officer=KARIMOV.with_options(yes=True)) == (["sss"], [])
    assert complete(in_file(give("sss"))) == (["sss"], [])
    assert complete(give("sss-hq")) == (["sss-hq"], [])
    assert complete(give("Tosheva")) == (["Tosheva"], [])


def test_only_a_person_who_adds_one_exhibit_is_told_how_to_hand_it_over():
    exhibit = draft_exhibit()
    with listening(answer=True):
        [notice] = KARIMOV.follow_up(exhibit)
        assert KARIMOV.follow_up(exhibit, exhibit) == []
    assert notice.with_advice() == "To hand it over: hamkor evidence give abababa"
    with listening():
        assert KARIMOV.follow_up(exhibit) == []


def test_file_cannot_answer_a_handover_twice_and_is_warned_if_it_gives_twice():
    exhibit = KARIMOV.add("evidence", **EXHIBIT)

    def check_lines(officer, step, **fields):
        rules, change = officer.rules("evidence"), officer.draft_step(exhibit, step, **PACKET, **fields)
        return [[finding.notice.kind for finding in rules.check(replace(change, position=line))] for line in "12"]

    assert check_lines(KARIMOV, "give", to="scc-hq") == [[], ["custody"]]
    with pytest.raises(UsageError, match="no handover is pending"):
        check_lines(TOSHEVA, "take", give=KARIMOV.step(exhibit, "give", to="scc-hq", **PACKET))
