"""Generate the cases of `document.json` in which lists and maps merge (SPEC.md 10.1.1).

The expected values are written out here, not computed. Where they depend on which step has the smaller id, `_by_id`
puts them in that order.
"""

import json
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from protocol.entry import Entry, EntryId
from tests.vectors.fixtures.document_story import DocumentStory
from tests.vectors.fixtures.vector_cast import Case, filler

_WORDS: Final = "items_as_written"


def _item(substance: str, amount: int) -> dict[str, object]:
    return {"amount": str(amount), "mass_g": str(1000 * amount), "substance": substance, "unit": "kg"}


_HEROIN_2, _HEROIN_3, _HEROIN_4 = (_item("heroin", amount) for amount in (2, 3, 4))
_OPIUM_1, _OPIUM_5 = _item("opium", 1), _item("opium", 5)


class _MergeStory(DocumentStory):
    """A record whose fields the officers one and two change without seeing each other."""

    def __init__(self, **fields: object) -> None:
        super().__init__(fields)
        self._standing: dict[str, dict[EntryId, object]] = {name: {self.record: fields[name]} for name in fields}

    def change(
        self, number: str, *saw: Entry | EntryId, read: Sequence[Entry] | None = None, **changed: object
    ) -> Entry:
        """Write an amendment by officer `number` that names the steps `saw`, and states the positions of `read`."""
        step = self.step(number, "amend", {"set": changed}, saw, read=read)
        seen = (*saw, *(read or ()))
        replaced = {self.record, *(earlier.id if isinstance(earlier, Entry) else earlier for earlier in seen)}
        for name, value in changed.items():
            unreplaced = {op: old for op, old in self._standing.get(name, {}).items() if op not in replaced}
            self._standing[name] = unreplaced | {step.id: value}
        return step

    def standing(self, name: str) -> Mapping[EntryId, object]:
        return self._standing[name]

    def merge_case(
        self,
        name: str,
        conflicts: Mapping[str, Sequence[object]] | None = None,
        *,
        merges: bool = True,
        **current: object,
    ) -> Case:
        """Return a case in which the fields `current` have these values, and only these elements are in conflict."""
        return self.state_case(
            name,
            fields={field: sorted(values.values(), key=_as_json) for field, values in self._standing.items()},
            current=current,
            merged=sorted(current.keys() - {_WORDS}) if merges else [],
            element_conflicts=conflicts or {},
        )


def _as_json(value: object) -> str:
    return json.dumps(value, sort_keys=True, separators=(",", ":"))


def _by_id(*pairs: tuple[Entry, object]) -> list[object]:
    """Return the values of (step, value) pairs in the order of the steps' ids."""
    return [value for _, value in sorted(pairs, key=lambda pair: pair[0].id)]


def _two_sides(name: str, base: object, one: object, other: object) -> tuple[_MergeStory, Entry, Entry]:
    story = _MergeStory(**{name: base})
    return story, story.change("one", read=None, **{name: one}), story.change("two", read=None, **{name: other})


def _make_list_cases() -> Iterator[Case]:
    story, first_step, second_step = _two_sides("suspects", ["S"], ["S", "A"], ["S", "B"])
    yield story.merge_case("two additions both stay", suspects=["S", *_by_id((first_step, "A"), (second_step, "B"))])
    story.change("one", first_step, second_step, suspects=["S", "B"])
    yield story.merge_case("a single value stands as written", merges=False, suspects=["S", "B"])

    story, *_ = _two_sides("suspects", ["S"], ["S", "A", "A"], ["S", "A"])
    yield story.merge_case("the same addition by both is one", suspects=["S", "A", "A"])
    story, *_ = _two_sides("suspects", ["S"], None, ["S", "B"])
    yield story.merge_case("a removed list counts as empty", suspects=["B"])
    story, *_ = _two_sides("suspects", ["S", "A", "B"], ["A", "B"], ["S", "A", "C"])
    yield story.merge_case("a removal and a change of another element both apply", suspects=["A", "C"])
    story, *_ = _two_sides("suspects", ["S", "A", "B"], ["A", "C"], ["A", "B"])
    yield story.merge_case("an element is paired after the same neighbour", suspects=["A", "C"])
    story, first_step, second_step = _two_sides("suspects", ["S"], ["T"], ["U"])
    options = _by_id((first_step, "T"), (second_step, "U"))
    yield story.merge_case("two changes of one element conflict", {"suspects[0]": options}, suspects=options[:1])
    story, *_ = _two_sides("suspects", ["S"], ["T"], ["S", "T"])
    yield story.merge_case("a copy that no side has does not count", {"suspects[1]": [None, "T"]}, suspects=["T"])


def _make_item_cases() -> Iterator[Case]:
    both = [_HEROIN_2, _OPIUM_1]
    story, first_step, second_step = _two_sides("items", both, [_HEROIN_3, _OPIUM_1], [_HEROIN_4, _OPIUM_5])
    options = _by_id((first_step, _HEROIN_3), (second_step, _HEROIN_4))
    yield story.merge_case("only one item conflicts", {"items[0]": options}, items=[options[0], _OPIUM_5])

    for changer, remover in (("one", "two"), ("two", "one")):
        story = _MergeStory(items=[_OPIUM_1, _HEROIN_2])
        story.change(changer, items=[_OPIUM_1, _HEROIN_3])
        story.change(remover, items=[_OPIUM_1])
        name = f"a removal by officer {remover} counts after a change"
        yield story.merge_case(name, {"items[1]": [_HEROIN_3, None]}, items=[_OPIUM_1, _HEROIN_3])

    story, *_ = _two_sides("items", both, [_OPIUM_5], [_OPIUM_1])
    yield story.merge_case("items of one substance are paired", items=[_OPIUM_5])
    story, *_ = _two_sides("items", [_HEROIN_2, _HEROIN_2], [_HEROIN_3, _HEROIN_2], [_HEROIN_2, _HEROIN_4])
    yield story.merge_case("equal items are paired from both ends", items=[_HEROIN_3, _HEROIN_4])
    story, first_step, second_step = _two_sides("items", both, [_HEROIN_2], [_OPIUM_1])
    first = _by_id((first_step, [_HEROIN_2]), (second_step, [_OPIUM_1]))[0]
    yield story.merge_case("a seizure is never left without items", merges=False, items=first)

    heroin_words = {"substance": "geroin", "text": "geroin 2 kg"}
    story = _MergeStory(items=both, items_as_written=[heroin_words, {"text": "opiy 1 kg"}])
    story.change("one", items=[_HEROIN_3, _OPIUM_1])
    story.change("two", items=[_HEROIN_2, _OPIUM_5], items_as_written=[heroin_words, {"text": "opiy 5 kg"}])
    words = [{"substance": "geroin"}, {"text": "opiy 5 kg"}]
    yield story.merge_case("the words follow each item", items=[_HEROIN_3, _OPIUM_5], items_as_written=words)


def _make_map_cases() -> Iterator[Case]:
    base = {"tlp": "GREEN", "codes": ["H0"]}
    story, *_ = _two_sides("handling", base, {"tlp": "AMBER", "codes": ["H0", "H1"]}, {"tlp": "GREEN", "note": "n"})
    yield story.merge_case("maps merge by key", handling={"tlp": "AMBER", "codes": ["H1"], "note": "n"})
    story, first_step, second_step = _two_sides("handling", base, base | {"tlp": "AMBER"}, base | {"tlp": "CLEAR"})
    options = _by_id((first_step, "AMBER"), (second_step, "CLEAR"))
    yield story.merge_case("one key conflicts", {"handling.tlp": options}, handling=base | {"tlp": options[0]})

    point = {"latitude": "41", "longitude": "69"}
    north, east = point | {"latitude": "42"}, point | {"longitude": "70"}
    story, first_step, second_step = _two_sides("position", point, north, east)
    yield story.merge_case(
        "a position is never split", merges=False, position=_by_id((first_step, north), (second_step, east))[0]
    )

    many = {f"key {number}": 0 for number in range(255)}
    story, first_step, second_step = _two_sides("totals", {}, many, {"other": 1})
    yield story.merge_case("256 keys merge", totals=many | {"other": 1})
    story, first_step, second_step = _two_sides("totals", {}, many, more := {"other": 1, "third": 1})
    yield story.merge_case("257 keys do not", merges=False, totals=_by_id((first_step, many), (second_step, more))[0])


def _make_history_cases() -> Iterator[Case]:
    story = _MergeStory(suspects=["S", "A"])
    story.change("one", story.change("one", suspects=["S"]), suspects=["S", "A"])
    story.change("two", suspects=["S"])
    name = "what was entered again conflicts with a removal"
    yield story.merge_case(name, {"suspects[1]": ["A", None]}, suspects=["S", "A"])

    story, first_step, second_step = _two_sides("suspects", ["S"], ["S", "A"], ["S", "B"])
    story.change("one", first_step, second_step, suspects=["S", "A"])
    story.change("two", first_step, second_step, suspects=["S", "B"])
    yield story.merge_case("each removes one addition after both saw both", suspects=["S"])

    story, missing = _MergeStory(suspects=["S"]), EntryId(filler("never came"))
    first_step, second_step = (
        story.change("one", missing, suspects=["S", "A"]),
        story.change("two", suspects=["S", "B"]),
    )
    first = _by_id((first_step, ["S", "A"]), (second_step, ["S", "B"]))[0]
    yield story.merge_case("a missing step after the base prevents a merge", merges=False, suspects=first)
    settled = story.change("one", first_step, second_step, missing, suspects=["S", "A", "B"])
    story.change("one", settled, suspects=["S", "A"])
    story.change("two", settled, suspects=["S", "B"])
    yield story.merge_case("a missing step before the base does not", suspects=["S"])


def _make_copy_cases() -> Iterator[Case]:
    """Yield cases about how many copies of an item the merge has."""
    grams = _HEROIN_2 | {"amount": "2000.0", "unit": "g"}
    story, first_step, second_step = _two_sides(
        "items", [_HEROIN_2, _OPIUM_1, _HEROIN_2], [_HEROIN_2, _OPIUM_1], [_OPIUM_1, _HEROIN_2]
    )
    kept_items = _by_id((first_step, [_HEROIN_2, _OPIUM_1]), (second_step, [_OPIUM_1, _HEROIN_2]))[0]
    yield story.merge_case("an item that every side kept stays", items=kept_items)
    story, first_step, second_step = _two_sides(
        "items", [_OPIUM_1, _HEROIN_2, grams], [_OPIUM_1, _HEROIN_2], [_OPIUM_1, grams]
    )
    first = _by_id((first_step, _HEROIN_2), (second_step, grams))[0]
    name = "if the sides kept it in different spellings, it is in conflict"
    yield story.merge_case(name, {"items[1]": [first, None]}, items=[_OPIUM_1, first])
    story, first_step, second_step = _two_sides("items", [_OPIUM_1], [_OPIUM_1, _HEROIN_2], [_OPIUM_1, grams])
    first, second = _by_id((first_step, _HEROIN_2), (second_step, grams))
    yield story.merge_case(
        "one parcel that both add counts once", {"items[2]": [None, second]}, items=[_OPIUM_1, first]
    )
    story, first_step, second_step = _two_sides("suspects", ["S", "Q", "R"], ["S", "Q", "T"], ["T", "S", "Q"])
    first = _by_id((first_step, ["S", "Q", "T"]), (second_step, ["T", "S", "Q"]))[0]
    name = "it counts once although one side put it in place of what the other removed"
    yield story.merge_case(name, {"suspects[3]": [None, "T"]}, suspects=first)
    story, *_ = _two_sides("items", [_OPIUM_1], [_OPIUM_1, _HEROIN_2, grams], [_OPIUM_5])
    yield story.merge_case("two parcels that one officer lists stay two", items=[_OPIUM_5, _HEROIN_2, grams])


def _make_replay_cases() -> Iterator[Case]:
    """Yield cases about what a step finds after a conflict, and about whose words an item gets."""
    story, first_step, second_step = _two_sides("suspects", ["A", "X"], ["X", "X"], ["Y", "X"])
    story.change("two", first_step, second_step, suspects=["Y", "X"])
    story.change("one", first_step, suspects=["X"])
    name = "a step says a value that it found in any element in conflict"
    yield story.merge_case(name, {"suspects[1]": ["X", None]}, suspects=["Y", "X"])

    story, first_step, second_step = _two_sides("suspects", ["S"], ["T"], ["S", "T"])
    settled = story.change("two", first_step, second_step, suspects=["T"])
    options = _by_id((settled, "T"), (story.change("one", first_step, suspects=["U"]), "U"))
    yield story.merge_case("a repeat is such an element", {"suspects[0]": options}, suspects=options[:1])

    story, first_step, second_step = _two_sides("suspects", ["S", "Q", "B"], ["T", "Q", "B"], ["S", "T", "B"])
    story.change("two", first_step, second_step, suspects=["T", "C"])
    story.change("one", first_step, suspects=["T", "Q", "D"])
    name = "a repeat keeps its place in what a later step finds"
    yield story.merge_case(name, {"suspects[2]": ["D", None]}, suspects=["T", "C", "D"])

    words = [{"text": "geroin 2 kg"}, {"text": "yana geroin 2 kg"}, {}]
    story = _MergeStory(items=[_HEROIN_2, _HEROIN_2, _OPIUM_1], items_as_written=words)
    story.change("one", items=[_HEROIN_2, _HEROIN_2, _OPIUM_5])
    story.change("two", items=[_HEROIN_2, _HEROIN_2, _OPIUM_1, _HEROIN_3])
    items = [_HEROIN_2, _HEROIN_2, _OPIUM_5, _HEROIN_3]
    yield story.merge_case("equal items keep their own words", items=items, items_as_written=[*words, {}])

    story = _MergeStory(items=[_HEROIN_2, _OPIUM_1], items_as_written=words[:2])
    first_step = story.change("one", items=[_HEROIN_2], items_as_written=words[:1])
    second_step = story.change("two", items=[_OPIUM_1], items_as_written=words[1:2])
    first = _by_id((first_step, words[:1]), (second_step, words[1:2]))[0]
    yield story.merge_case("without a merge the words of the smallest id count", merges=False, items_as_written=first)


def _make_gap_cases() -> Iterator[Case]:
    """Yield cases in which a step with `saw` names one that is missing."""
    story, missing = _MergeStory(suspects=["S"]), EntryId(filler("never came"))
    base = story.change("one", suspects=["S", "A"])
    story.change("one", missing, read=[base], suspects=["S", "A", "B"])
    other = story.change("two", base, read=[base], suspects=["S"])
    yield story.merge_case("saw leads past one gap", suspects=["S", "B"])
    other = story.change("two", other, missing, read=[other], suspects=["S", "C"])
    sides = sorted(story.standing("suspects").items())
    yield story.merge_case("but not past two", merges=False, suspects=sides[0][1])


def merge_cases() -> Iterator[Case]:
    """Yield all the cases."""
    yield from _make_list_cases()
    yield from _make_item_cases()
    yield from _make_map_cases()
    yield from _make_history_cases()
    yield from _make_copy_cases()
    yield from _make_replay_cases()
    yield from _make_gap_cases()
