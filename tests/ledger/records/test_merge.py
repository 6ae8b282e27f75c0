"""Lists merge by element and maps by key. The vectors of `document.json` have more examples."""

from collections import Counter
from typing import Any

import pytest
from hypothesis import given, seed, settings
from hypothesis import strategies as st

from keys.errors import FormatError
from ledger.records.document import FIELD, Document
from ledger.records.merged_field import ITEM_WORDS, ITEMS, MergedField
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.limits import MERGE_STEPS_MAX, REFS_MAX
from tests.support.indexed_ledger import cheapest
from tests.support.merge_histories import History, crowded_history, item, words_of

SEEDS = pytest.mark.parametrize(
    "seeds", [range(100), pytest.param(range(100, 3000), marks=pytest.mark.slow)], ids=["quick", "long"]
)


def converged(history: History, ids: set[EntryId]) -> Document:
    """Return the document, after checking that another order of arrival and the stored form give the same."""
    document = history.document(sorted(ids))
    shuffled = history.document(history.random.sample(sorted(ids), len(ids)))
    assert Document.from_bytes(shuffled.to_bytes()) == document
    return document


class LabelledHistory:
    """Each step changes one amount, and `intended` notes which. The merge sees only whole values."""

    def __init__(self, number: int) -> None:
        self.name = ITEMS if number % 3 else "amounts"
        start: dict[str, int | None] = {"d0": 1, "d1": 1, "d2": 1}
        self.history = History(number, **{self.name: self._pack(start)})
        self.intended = {self.history.record: start}

    def _pack(self, amounts: dict[str, int | None]) -> Any:
        present = {drug: amount for drug, amount in amounts.items() if amount}
        return ([item(*pair) for pair in present.items()] if self.name == ITEMS else present) or None

    def _unpack(self, value: Any) -> dict[str, int | None]:
        if self.name == ITEMS:
            return {seized["substance"]: int(seized["amount"]) for seized in value or ()}
        return dict(value or {})

    def options(self, merged: MergedField) -> dict[str, set[int | None]]:
        """Return the amounts that the merge offers for each drug; None is a removal."""
        elements: Any = merged.elements
        if self.name != ITEMS:
            return {path[0]: {option.value for option in options} for path, options in elements}
        return {
            options[0].value["substance"]: {option.value and int(option.value["amount"]) for option in options}
            for _, options in elements
        }

    def write(self, held: set[EntryId], move: str, _node: int) -> None:
        random, document = self.history.random, self.history.document(held)
        merged = document.merged.get(self.name)
        if move in ("propose", "accept") or (merged is None and self.name in document.conflicts()):
            return
        found = merged.fields(self.history.choose_any()) if merged else document.fields()
        amounts = self._unpack(found.get(self.name))
        change: dict[str, int | None]
        if merged and merged.conflicts():
            change = {drug: amounts.get(drug) for drug, options in self.options(merged).items() if len(options) > 1}
        elif merged is None and len(document.slots[FIELD + self.name]) > 1:
            return  # equal values stand as they are, whatever led to them
        elif move == "add" or not amounts:  # always 1, so that two may add the same
            # An item that is entered again is a new element, which its drug could not identify.
            known = {drug for op in self.history.ancestors(held, self.name)[1] for drug in self.intended[op]}
            taken = set(amounts) | (known if self.name == ITEMS else set())
            change = {random.choice([drug for n in range(len(taken) + 3) if (drug := f"d{n}") not in taken]): 1}
        else:
            drug = random.choice(sorted(amounts))
            change = {drug: None if move == "remove" else random.choice(sorted({1, 2, 3} - {amounts[drug]}))}
        changed = {self.name: self._pack(amounts | change)} | ({"place": "x"} if random.random() < 0.3 else {})
        op = self.history.amend(*document.live(FIELD + name for name in changed), **changed)
        self.intended[op] = change
        held.add(op)

    def expected(self, held: set[EntryId]) -> dict[str, set[int | None]]:
        """Return the amounts of each drug that no later change of that drug saw."""
        _, saw = self.history.ancestors(held, self.name)
        expected = {}
        for drug in {drug for op in saw for drug in self.intended[op]}:
            writers = [op for op in saw if drug in self.intended[op]]
            latest = [op for op in writers if not any(op in saw[other] for other in writers if other != op)]
            expected[drug] = {self.intended[op][drug] for op in latest}
        return {drug: amounts for drug, amounts in expected.items() if amounts != {None}}


@SEEDS
def test_merge_finds_what_ids_on_the_elements_would_have_told(seeds: range) -> None:
    compared = 0
    for number in seeds:
        labelled = LabelledHistory(number)
        history = labelled.history
        for held in history.play(labelled.write, voids=False):
            document = converged(history, held)
            if not all(ref in {history.record, *held} for op in held for ref in history.operations[op].refs):
                continue
            if labelled.name in document.merged:
                assert labelled.options(document.merged[labelled.name]) == labelled.expected(held), number
                compared += 1
            elif labelled.name in document.conflicts():
                assert (labelled.name, labelled.expected(held)) == (ITEMS, {}), number
    assert compared > len(seeds)


def check_nothing_is_lost_or_invented(history: History, held: set[EntryId], document: Document, name: str) -> None:
    parents, saw = history.ancestors(held, name)
    copies = {op: Counter(map(encode, history.values(op)[name] or ())) for op in saw}
    elements = document.merged[name].elements
    visible = Counter(encode(option.value) for _, options in elements for option in options)
    agreed = Counter(encode(options[0].value) for _, options in elements if len(options) == 1)
    for value in {value for counts in copies.values() for value in counts}:
        adders = [op for op in saw if copies[op][value] and not any(copies[ref][value] for ref in parents[op])]
        removers = [op for op in saw if any(copies[op][value] < copies[ref][value] for ref in parents[op])]
        most_copies = max(copies[side][value] for side in document.slots[FIELD + name])
        assert agreed[value] <= most_copies
        if not visible[value]:
            assert all(any(adder in saw[remover] for remover in removers) for adder in adders)
        if not removers:
            assert visible[value] >= most_copies
        stayed_removed = any(not any(copies[op][value] for op in saw if remover in saw[op]) for remover in removers)
        is_simple = all(len(parents[op]) < 2 and copies[op][value] == 1 for op in saw if copies[op][value])
        if len(adders) == 1 and is_simple and stayed_removed:
            assert not visible[value]


@SEEDS
def test_nothing_is_lost_invented_or_brought_back(seeds: range) -> None:
    merges = 0
    for number in seeds:
        history, name, nodes = crowded_history(number)
        for held in nodes:
            document = converged(history, held)
            if name not in document.merged:
                continue
            merges += 1
            check_nothing_is_lost_or_invented(history, held, document, name)
            fields: Any = document.merged[name].fields(history.choose_any())
            if fields.get(ITEM_WORDS):
                for seized, words in zip(fields[ITEMS], fields[ITEM_WORDS], strict=True):
                    assert words.items() <= words_of(seized).items(), number
    assert merges > len(seeds)


def test_conflict_offers_whole_values_that_differ_only_in_its_element() -> None:
    history = History(items=[item("heroin", 2), item("opium", 1)])
    history.amend(items=[item("heroin", 3), item("opium", 1), item("hashish", 1)])
    history.amend(items=[item("heroin", 4), item("opium", 5)])
    document = history.document()
    offered: list[Any] = [version.value for version in document.conflicts()[ITEMS]]
    assert offered[0] == document.fields()[ITEMS]
    assert sorted(items[0]["amount"] for items in offered) == ["3", "4"]
    assert [items[1:] for items in offered] == [[item("opium", 5), item("hashish", 1)]] * 2
    assert document.merged[ITEMS].agreed() == offered[0][1:]


def test_same_item_in_other_words_is_no_conflict() -> None:
    history = History(items=[item("heroin", 2)])
    for text in ("geroin 3 kg", "героин 3 кг"):
        history.amend(items=[item("heroin", 3)], items_as_written=[{"text": text}])
    assert history.document().conflicts() == {}


def test_proposal_brings_only_its_own_change() -> None:
    history = History(suspects=["Aliev", "Wrong"])
    proposal = history.amend(agency="scc", suspects=["Aliev", "Wrong", "Boboev"])
    assert history.with_proposal(proposal) == {}
    history.amend(history.amend(suspects=["Aliev"]), suspects=["Aliev", "Choriev"])
    merged = history.with_proposal(proposal)["suspects"]
    assert merged is not None
    assert merged.fields() == {"suspects": ["Aliev", "Choriev", "Boboev"]}


def test_more_values_than_one_step_can_name_stay_in_conflict() -> None:
    history = History(suspects=["S"])
    for number in range(REFS_MAX - 1):
        history.amend(suspects=["S", str(number)])
    assert history.document().conflicts() == {}
    history.amend(suspects=["S", "one more"])
    assert len(history.document().conflicts()["suspects"]) == REFS_MAX


def test_too_many_steps_after_the_base_stay_in_conflict() -> None:
    history = History(suspects=["S"])
    history.amend(suspects=["S", "A"])
    latest = history.record
    for number in range(MERGE_STEPS_MAX - 1):
        latest = history.amend(latest, suspects=["S", str(number)])
    assert history.document().conflicts() == {}
    history.amend(latest, suspects=["S", "B"])
    assert len(history.document().conflicts()["suspects"]) == 2


ANY_VALUE = st.recursive(
    st.none() | st.booleans() | st.integers(0, 1) | st.sampled_from(["", "a", b"a"]),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.sampled_from(["substance", "to"]), inner),
    max_leaves=5,
)


@pytest.mark.medium
@seed(3)
@settings(max_examples=100, deadline=None)
@given(st.lists(st.tuples(ANY_VALUE, ANY_VALUE, st.integers(0, 63)), min_size=3, max_size=6))
def test_values_of_any_shape_do_no_harm(steps: list[tuple[Any, Any, int]]) -> None:
    history = History(items=steps[0][0])
    for value, words, mask in steps[1:]:
        refs = [op for number, op in enumerate(history.operations) if mask >> number & 1]
        history.amend(*refs, items=value, items_as_written=words)
    document = converged(history, set(history.operations))
    encode([document.fields(), document.conflicts()])


def test_damaged_merge_is_refused() -> None:
    for packed in (None, [[[0], []]], [[[0], [[b"op"]]]]):
        with pytest.raises(FormatError, match="a document's state is damaged"):
            MergedField.unpack("suspects", packed)  # type: ignore[arg-type]


def test_no_step_is_read_unless_a_list_or_map_has_different_values() -> None:
    history = History(suspects=["S"], place="a")
    history.amend(history.amend(suspects=["A"], place="b"), suspects=["B"])
    history.amend(place="c")
    history.document().merge(lambda _op: pytest.fail("a step was read"))


@pytest.mark.medium
def test_history_that_crosses_at_every_step_takes_linear_time() -> None:
    def crossing(rounds: int) -> History:
        history = History(suspects=["S"])
        latest: list[EntryId] = []
        for number in range(rounds):
            kept = [f"{side} {number - 1}" for side in "abc"]
            latest = [history.amend(*latest, suspects=["S", *kept, f"{side} {number}"]) for side in "abc"]
        assert history.document().merged
        return history

    short, long = cheapest(crossing(40).document, crossing(320).document, turns=3)
    assert long < 24 * short


@pytest.mark.parametrize("name", ["position", "point"])
@pytest.mark.parametrize("is_member", [False, True])
def test_two_corrections_of_a_place_never_make_a_third_place(name: str, *, is_member: bool) -> None:
    def place(latitude: str, longitude: str) -> dict[str, Any]:
        coordinates = {name: {"latitude": latitude, "longitude": longitude}}
        return {"area": coordinates} if is_member else coordinates

    history = History(**place("41", "69"))
    sides = [place("37", "69"), place("41", "67")]
    for side in sides:
        history.amend(**side)
    assert history.document().fields() in sides
    assert history.document().conflicts()


@pytest.mark.parametrize("name", ["to", "recipients", "names"])
def test_two_removals_that_would_leave_nobody_are_a_conflict(name: str) -> None:
    history = History(**{name: ["mia-hq", "scc-hq"]})
    for kept in ("mia-hq", "scc-hq"):
        history.amend(**{name: [kept]})
    assert sorted(side.value for side in history.document().conflicts()[name]) == [["mia-hq"], ["scc-hq"]]


def test_accepted_proposal_shows_in_a_list_that_was_merged_before() -> None:
    history = History(vehicles=["A"], place="Boysun")
    left, right = history.amend(vehicles=["A", "B"]), history.amend(vehicles=["A", "C"])
    proposal = history.amend(left, right, agency="scc", vehicles=[*"ABCD"])
    stored = Document.from_bytes(history.document().to_bytes())
    assert (sorted(stored.fields()["vehicles"]), stored.fields()["place"]) == ([*"ABC"], "Boysun")
    accept = history.step(
        "accept", {"set": {"vehicles": [*"ABCD"]}, "proposal": proposal.hex()}, (left, right, proposal)
    )
    stored.apply(history.operations[accept])
    assert stored.fields() == {"vehicles": [*"ABCD"], "place": "Boysun"}


def test_correction_that_only_saw_a_proposal_does_not_undo_its_acceptance() -> None:
    history = History(vehicles=["A"])
    proposal = history.amend(agency="scc", vehicles=["A", "X"])
    history.step("accept", {"set": {"vehicles": ["A", "X"]}, "proposal": proposal.hex()}, (proposal,))
    history.amend(proposal, vehicles=["A", "B"])
    assert sorted(history.document().fields()["vehicles"]) == ["A", "B", "X"]


def test_proposal_merges_the_words_of_its_drugs_only_together_with_the_drugs() -> None:
    def with_words(*drugs: Any) -> dict[str, Any]:
        return {ITEMS: [*drugs], ITEM_WORDS: [*map(words_of, drugs)]}

    history = History(**with_words(item("a", 1)))
    proposal = history.amend(agency="scc", **with_words(item("a", 1), item("b", 2)))
    history.amend(**with_words(item("a", 1), item("c", 3)))
    assert history.with_proposal(proposal).keys() == {ITEMS}


@pytest.mark.parametrize("number", range(4))
def test_of_several_removals_a_conflict_names_the_one_with_the_smallest_id(number: int) -> None:
    history = History(number, suspects=["Karimov Olim", "B"])
    removals = [history.amend(suspects=["B"]) for _ in range(4)]
    for removal in removals:  # or the replay would meet the removals in the order of their ids
        history.amend(removal, suspects=["B", "C"])
    history.amend(suspects=["Karimov Olimjon", "B"])
    elements = history.document().merged["suspects"].elements
    assert [option.op for _path, options in elements for option in options if option.value is None] == [min(removals)]
