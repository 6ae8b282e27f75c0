"""What officers are shown of a merged list or map, and how they answer its conflicts (SPEC.md 10.1.1)."""

import pytest

from ledger.records.document import Document, fold
from ledger.records.merged_field import ITEM_WORDS, ITEMS, choose_number
from protocol.limits import ITEMS_MAX, MERGE_KEYS_MAX
from tests.support.merge_histories import History, item, words_of
from tests.support.numbered_steps import amend, creation, id_of

HEROIN, OPIUM, HASHISH = item("heroin", 2), item("opium", 1), item("hashish", 1)


def merge_sides(base, *sides):
    """Return the document in which each side's fields were written without seeing the other sides."""
    return fold(creation(**base), [amend(number, **side) for number, side in enumerate(sides, 1)])


def list_options(document, name):
    """Return (the step's number, its value) for the options of each element in conflict."""
    conflicts = document.merged[name].conflicts()
    return {path: [(option.op[0], option.value) for option in options] for path, options in conflicts.items()}


def test_conflicts_deep_in_a_map_are_named_and_answered_one_by_one():
    document = merge_sides(
        {"case": {"court": {"city": "Denov", "judges": ["A", "B"]}, "number": 1}, "place": "Boysun"},
        {"case": {"court": {"city": "Termiz", "judges": ["A", "C"]}, "number": 1, "year": 2026}},
        {"case": {"court": {"city": "Qarshi", "judges": ["A"], "room": 4}}},
    )
    merged, asked = document.merged["case"], []

    def choose_last(name, options):
        asked.append(name)
        return options[-1]

    assert list_options(document, "case") == {
        "case.court.city": [(1, "Termiz"), (2, "Qarshi")],
        "case.court.judges[1]": [(1, "C"), (2, None)],
    }
    first = {"court": {"city": "Termiz", "judges": ["A", "C"], "room": 4}, "year": 2026}
    last = {"court": {"city": "Qarshi", "judges": ["A"], "room": 4}, "year": 2026}
    assert document.fields() == {"case": first, "place": "Boysun"}
    assert merged.fields(choose_last) == {"case": last}
    assert asked == ["case.court.city", "case.court.judges[1]"]
    assert merged.agreed() == {"court": {"judges": ["A"], "room": 4}, "year": 2026}
    assert [version.value for version in document.conflicts()["case"]] == [first, last]
    assert Document.from_bytes(document.to_bytes()) == document


def test_parcel_that_two_officers_add_in_different_units_counts_once_until_it_is_settled():
    in_grams = OPIUM | {"amount": "1000", "unit": "g"}
    document = merge_sides({ITEMS: [HEROIN]}, {ITEMS: [HEROIN, OPIUM]}, {ITEMS: [HEROIN, in_grams, HASHISH]})
    assert document.fields() == {ITEMS: [HEROIN, OPIUM, HASHISH]}
    assert list_options(document, ITEMS) == {"items[3]": [(2, None), (2, in_grams)]}
    stored = Document.from_bytes(document.to_bytes()).merged[ITEMS]
    assert [option.is_repeat for option in stored.conflicts()["items[3]"]] == [True, False]
    assert stored.fields(choose_number(5))[ITEMS] == [HEROIN, OPIUM, HASHISH, in_grams]


@pytest.mark.parametrize("seed", range(8))
def test_removal_holds_against_an_officer_who_merely_joined_two_other_corrections(seed):
    history = History(seed, items=[HEROIN])
    history.amend(items=None)
    additions = history.amend(items=[HEROIN, OPIUM]), history.amend(items=[HEROIN, HASHISH])
    history.amend(*additions, items=[HEROIN, OPIUM, HASHISH])
    document = history.document()
    assert (document.fields(), document.conflicts()) == ({ITEMS: [OPIUM, HASHISH]}, {})


@pytest.mark.parametrize("seed", range(8))
def test_opposite_answers_to_one_conflict_are_a_conflict_again(seed):
    corrected = item("heroin", 3)
    history = History(seed, items=[OPIUM, HEROIN])
    sides = history.amend(items=[OPIUM]), history.amend(items=[OPIUM, corrected])
    removing, keeping = history.amend(*sides, items=[OPIUM]), history.amend(*sides, items=[OPIUM, corrected])
    conflicts = history.document().merged[ITEMS].conflicts()
    assert [(option.op, option.value) for option in conflicts["items[1]"]] == [(keeping, corrected), (removing, None)]


def test_item_that_was_removed_and_entered_again_is_in_no_conflict():
    removing = amend(1, items=[OPIUM])
    entering = amend(2, naming=[removing], items=[OPIUM, HEROIN])
    concurrent = amend(3, by="mia-vali", items=[OPIUM, HEROIN, HASHISH])
    document = fold(creation(items=[OPIUM, HEROIN]), [removing, entering, concurrent])
    assert (document.fields(), document.conflicts()) == ({ITEMS: [OPIUM, HEROIN, HASHISH]}, {})


# -- the words in which items were typed --------------------------------------------------------------


def test_each_merged_item_keeps_the_words_that_still_fit_it():
    corrected = item("heroin", 3)
    document = merge_sides(
        {ITEMS: [HEROIN, OPIUM], ITEM_WORDS: [words_of(HEROIN) | {"amount": "two"}, words_of(OPIUM)]},
        {ITEMS: [corrected, OPIUM, item("khat", 1)]},
        {ITEMS: [HEROIN, OPIUM, HASHISH], ITEM_WORDS: [{}, {"text": "fewer words"}, words_of(HASHISH)]},
    )
    assert document.fields() == {
        ITEMS: [corrected, OPIUM, item("khat", 1), HASHISH],
        ITEM_WORDS: [{"substance": "HEROIN"}, words_of(OPIUM), {}, words_of(HASHISH)],
    }
    assert document.conflicts() == {}


def test_step_without_words_inherits_the_first_ones_that_fit():
    first = amend(1, items=[HEROIN], items_as_written=[{"text": "first"}])
    second = amend(2, items=[HEROIN, OPIUM], items_as_written=[{"text": "second"}, {"text": "opium"}])
    joining = amend(3, naming=[first, second], items=[HEROIN, OPIUM])
    document = fold(creation(items=None), [first, second, joining, amend(4, items=[HASHISH])])
    assert document.fields()[ITEM_WORDS] == [{"text": "first"}, {"text": "opium"}, {}]


def test_different_words_for_the_same_items_are_not_merged_into_more_words_than_items():
    sides = [{ITEMS: [HEROIN], ITEM_WORDS: [{"text": text}]} for text in ("geroin 2 kg", "героин 2 кг")]
    assert merge_sides({ITEMS: [HEROIN]}, *sides).fields() == sides[0]


# -- what does not merge ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("name", "sides"), [(ITEMS, [[HEROIN], [OPIUM]]), ("cars", [[HEROIN], HEROIN]), ("cars", [[HEROIN], "a text"])]
)
def test_field_stays_in_conflict_whole_if_no_drug_would_be_left_or_its_shapes_differ(name, sides):
    document = merge_sides({name: [HEROIN, OPIUM]}, *({name: side} for side in sides))
    assert (document.merged, [version.value for version in document.conflicts()[name]]) == ({}, sides)


@pytest.mark.parametrize(("name", "sides"), [("cars", [["A"], ["B"]]), ("names", [["A"], None])])
def test_list_becomes_empty_if_it_is_optional_or_a_side_emptied_it(name, sides):
    document = merge_sides({name: ["A", "B"]}, *({name: side} for side in sides))
    assert (document.fields(), document.conflicts()) == ({}, {})


def test_list_that_would_be_too_long_to_write_again_stays_in_conflict():
    numbers = list(range(ITEMS_MAX + 1))
    document = merge_sides({}, {"cars": numbers[::2]}, {"cars": numbers[1::2]})
    assert (document.merged, list(document.conflicts())) == ({}, ["cars"])


@pytest.mark.parametrize(("key_count", "conflicts"), [(MERGE_KEYS_MAX, []), (MERGE_KEYS_MAX + 1, ["case"])])
def test_keys_of_all_maps_in_a_field_count_towards_one_limit(key_count, conflicts):
    inner = {str(number): 1 for number in range(key_count - 2)}
    document = merge_sides({}, {"case": {"court": inner}}, {"case": {"year": 2026}})
    assert list(document.conflicts()) == conflicts


def test_stored_merge_is_not_computed_again():
    stored = Document.from_bytes(merge_sides({}, {"cars": ["A"]}, {"cars": ["B"]}).to_bytes())
    stored.merge(lambda _op: pytest.fail("a step was read"))
    assert stored.fields() == {"cars": ["A", "B"]}


# -- proposals ----------------------------------------------------------------------------------------


def test_proposal_is_merged_only_with_the_lists_that_changed_since_it_was_made():
    names = ("untouched", "seen", "changed", "now_a_text", "proposed_as_text")
    record = creation(**{name: ["S"] for name in names}, place="Denov")
    seen = amend(1, seen=["S", "A"])
    unseen = amend(2, changed=["S", "B"], now_a_text="B", proposed_as_text=["B"], place="Termiz")
    proposed = {name: ["S", "P"] for name in names} | {"proposed_as_text": "P", "place": "Boysun"}
    steps = [seen, unseen, amend(3, by="scc-bek", naming=[seen], **proposed)]
    document, read_operation = fold(record, steps), {op.id: op for op in (record, *steps)}.get
    merges = document.merge_proposal(id_of(3), read_operation)
    assert {name: merged.fields()[name] for name, merged in merges.items()} == {"changed": ["S", "B", "P"]}
    assert document.merge_proposal(id_of(4), read_operation) == {}
