"""Merges concurrent values of a field: lists by element, and maps by key (SPEC.md 10.1.1).

The steps that followed the last common one are replayed, and each is compared with what its writer found. Every
element then behaves like a field of its own: it keeps a value until a step that saw this value replaces it. Steps say
nothing for the sake of the merge, so those of released programs merge too.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from functools import reduce
from operator import and_, or_
from typing import Final

from ledger.records.field_history import Ancestry, FieldHistory, StepReader, read_ancestry, since_base
from ledger.records.merged_field import ITEM_WORDS, ITEMS, Element, ElementPath, MergedField, Option
from ledger.records.pairing import START, ElementId, identify, substance_and_amount
from protocol.codec import Value, encode
from protocol.entry import EntryId
from protocol.limits import ITEMS_MAX, MERGE_KEYS_MAX, REFS_MAX

_NEVER_SPLIT: Final = frozenset({"position", "point"})  # half of one and half of another is a place that nobody named
_NEVER_EMPTY: Final = frozenset({ITEMS, "names", "to", "recipients"})
_REPEAT: Final = EntryId(b"")  # the "step" that removes a copy of an element which only the merge would produce

type _Versions = dict[EntryId, bytes | None]  # an element's encoded value by the step that wrote it; None is a removal
type _ListState = dict[ElementId, _Versions]  # in the order of the list


class _CannotMergeError(Exception):
    """The field stays in conflict as a whole."""


def shape_of(name: str, values: Iterable[Value]) -> type | None:
    """Return `list` or `dict` if the values merge as such, otherwise None. A removed value counts as an empty one."""
    shapes = {type(value) for value in values if value is not None}
    return shapes.pop() if name not in _NEVER_SPLIT and shapes in ({list}, {dict}) else None


def merge_field(
    record: EntryId,
    name: str,
    sides: Sequence[EntryId],
    read_step: StepReader,
    list_steps: Callable[[], Iterable[EntryId]] = tuple,
) -> MergedField | None:
    """Merge the values that the operations `sides` gave to a field. Return None if they stay in conflict whole.

    The order of the elements follows that of `sides`. Cost: linear in the steps that set the field and in their size,
    for a given number of concurrent writers and of keys.
    """
    if len(sides) >= REFS_MAX:  # no step could name them all
        return None
    ancestry = read_ancestry(record, name, sides, read_step, list_steps)
    history = ancestry and since_base(ancestry, sides)
    if ancestry is None or history is None:
        return None
    values = {op: ancestry.steps[op].values.get(name) for op in history.parents}
    merger = _Merger(ancestry, history, _item_words(ancestry) if name == ITEMS else {})
    try:
        return MergedField(name, tuple(merger.merge(name, (), values)))
    except _CannotMergeError:
        return None


class _Merger:
    """Merges one field, descending into its maps."""

    def __init__(self, ancestry: Ancestry, history: FieldHistory, words: Mapping[EntryId, list[Value]]) -> None:
        self._steps = ancestry.steps
        self._history = history
        self._words = words
        self._key_count = 0

    def merge(self, name: str, path: ElementPath, values: Mapping[EntryId, Value]) -> list[Element]:
        """Return the elements at and below `path`, given the value that each step has there."""
        side_values = [values[side] for side in self._history.sides]
        shape = shape_of(name, side_values)
        if shape is dict:
            return self._merge_map(path, values)
        lists: dict[EntryId, list[Value]]
        if shape is None:
            lists = {op: [] if value is None else [value] for op, value in values.items()}
            return [Element(path, options) for options in self._replay(lists, {}, is_single=True)]
        lists = {op: _as_list(value) for op, value in values.items()}
        merged = self._replay(lists, {} if path else self._words, is_single=False)
        if len(merged) > ITEMS_MAX or (name in _NEVER_EMPTY and all(side_values) and not merged):
            raise _CannotMergeError
        # Repeats go last, so that every other element has the same position here as in the value that counts.
        merged.sort(key=lambda options: options[0].is_repeat)
        return [Element((*path, index), options) for index, options in enumerate(merged)]

    def _merge_map(self, path: ElementPath, values: Mapping[EntryId, Value]) -> list[Element]:
        maps = {op: value if isinstance(value, dict) else {} for op, value in values.items()}
        keys = sorted({key for side in self._history.sides for key in maps[side]})
        self._key_count += len(keys)
        if self._key_count > MERGE_KEYS_MAX:
            raise _CannotMergeError
        return [
            element
            for key in keys
            for element in self.merge(key, (*path, key), {op: members.get(key) for op, members in maps.items()})
        ]

    def _replay(
        self, lists: Mapping[EntryId, list[Value]], words: Mapping[EntryId, list[Value]], *, is_single: bool
    ) -> list[tuple[Option, ...]]:
        """Return the options of each element of the merged list. `is_single`: each list stands for one plain value."""
        replay = _Replay(self._history)
        for op in self._history.parents:
            replay.apply(op, lists[op], is_single=is_single)
        words_of: dict[tuple[ElementId, bytes | None], Value] = {}
        for side in self._history.sides:
            for (element_id, versions), typed in zip(replay.states[side].items(), words.get(side, ()), strict=False):
                key = element_id, _first_value(versions)
                if len(_as_map(typed)) > len(_as_map(words_of.get(key))):
                    words_of[key] = typed
        merged = []
        for element_id, versions in replay.join(self._history.sides).items():
            options: dict[bytes | None, Option] = {}
            for op in sorted(versions, key=lambda op: (op != _REPEAT, versions[op] is None, op)):
                encoded = versions[op]
                step = self._steps[op or min(versions.keys() - {_REPEAT})]
                value = replay.decoded[encoded] if encoded else None
                typed = words_of.get((element_id, encoded))
                option = Option(step.id, step.author, step.agency, step.time_ms, value, typed, op == _REPEAT)
                options.setdefault(encoded, option)
            merged.append(tuple(options.values()))
        return merged


class _Replay:
    """The state of one list after each step of a history."""

    def __init__(self, history: FieldHistory) -> None:
        self._history = history
        self.states: dict[EntryId, _ListState] = {}
        self.decoded: dict[bytes, Value] = {}
        self._likenesses: dict[bytes | None, Hashable] = {}
        # the steps that removed each element, by their chain and in its order
        self._removals: defaultdict[ElementId, dict[int, list[EntryId]]] = defaultdict(dict)

    def apply(self, op: EntryId, elements: list[Value], *, is_single: bool) -> None:
        """Compare the list that `op` wrote with the one that its writer found. Its parents must have been applied."""
        parents = self._history.parents[op]
        state_before = self.states[parents[0]] if len(parents) == 1 else self.join(parents)
        found_values = {element_id: set(versions.values()) for element_id, versions in state_before.items()}
        encoded = [encode(element) for element in elements]
        self.decoded.update(zip(encoded, elements, strict=True))
        ids = [START] * len(encoded) if is_single else identify(found_values, encoded, self.decoded)
        written = dict(zip(ids, encoded, strict=True))
        # The step is the new author of a value that it wrote, or that it kept from a conflict. That holds for all equal
        # elements, because nobody can tell which of them it meant.
        restated = {value for values in found_values.values() if len(values) > 1 for value in values}
        restated.update(value for element_id, value in written.items() if value not in found_values.get(element_id, ()))
        self.states[op] = {
            element_id: {op: value} if value in restated else state_before[element_id]
            for element_id, value in written.items()
        }
        for element_id in state_before.keys() - written.keys():
            self._removals[element_id].setdefault(self._history.chain[op], []).append(op)

    def join(self, sides: Sequence[EntryId]) -> _ListState:
        """Return what a writer finds who has these sides: of each element, the values that no side saw and replaced."""
        states = [self.states[side] for side in sides]
        clock = self._history.clock_of(sides)
        copies = [Counter(self._likeness(_first_value(versions)) for versions in state.values()) for state in states]
        element_ids = dict.fromkeys(element_id for state in states for element_id in state)
        surviving = {element_id: self._surviving_versions(element_id, sides) for element_id in element_ids}
        # Of each value, there are no more copies than any side has, and no fewer than every side has.
        copies_left = reduce(or_, copies, Counter[Hashable]())
        copies_lacking = reduce(and_, copies, copies_left) - Counter(
            likeness for versions in surviving.values() for likeness in set(map(self._likeness, versions.values()))
        )
        on_all_sides = Counter(value for state in states for value in set(map(_first_value, state.values())))
        joined: _ListState = {}
        for element_id, versions in surviving.items():
            is_agreed = False
            if not versions:
                versions.update(next(state[element_id] for state in states if element_id in state))
                copies_lacking[self._likeness(_first_value(versions))] -= 1
                if copies_lacking[self._likeness(_first_value(versions))] < 0:
                    continue
                is_agreed = on_all_sides[_first_value(versions)] == len(states)
            if not is_agreed:
                versions.update(dict.fromkeys(self._unanswered_removals(element_id, versions, clock)))
            joined[element_id] = versions
        one_valued = [versions for versions in joined.values() if len(set(versions.values()) - {None}) == 1]
        for versions in sorted(one_valued, key=lambda versions: None in versions.values()):  # the undisputed first
            copies_left[self._likeness(_first_value(versions))] -= 1
            if copies_left[self._likeness(_first_value(versions))] < 0:
                versions[_REPEAT] = None
        return joined

    def _likeness(self, value: bytes | None) -> Hashable:
        """Return what copies of a value have in common: an item's substance and amount, or else the whole value."""
        if value not in self._likenesses:
            self._likenesses[value] = (value and substance_and_amount(self.decoded[value])) or value
        return self._likenesses[value]

    def _surviving_versions(self, element_id: ElementId, sides: Sequence[EntryId]) -> _Versions:
        """Return the values of an element that every side either still has or never saw."""
        by_side = {side: self.states[side].get(element_id, {}) for side in sides}

        def survives(op: EntryId) -> bool:
            return all(op in by_side[side] or not self._history.saw(side, op) for side in sides)

        return {op: value for versions in by_side.values() for op, value in versions.items() if survives(op)}

    def _unanswered_removals(
        self, element_id: ElementId, writers: Iterable[EntryId], clock: Mapping[int, int]
    ) -> list[EntryId]:
        """Return the latest removals of an element within `clock` that none of its values' `writers` saw."""
        history = self._history
        unanswered = []
        for chain, removals in self._removals.get(element_id, {}).items():
            seen_count = bisect_right(removals, clock.get(chain, 0), key=history.position.__getitem__)
            if seen_count and not any(history.saw(writer, removals[seen_count - 1]) for writer in writers):
                unanswered.append(removals[seen_count - 1])

        def is_superseded(op: EntryId) -> bool:
            return any(other != op and history.saw(other, op) for other in unanswered)

        # Which steps share a chain depends on the order of the replay, and the result must not.
        return [op for op in unanswered if not is_superseded(op)]


def _item_words(ancestry: Ancestry) -> dict[EntryId, list[Value]]:
    """Return the words beside each step's items: its own, or else its parents' as far as they still fit."""
    words: dict[EntryId, list[Value]] = {}
    for op, parents in ancestry.parents.items():
        values = ancestry.steps[op].values
        items = _as_list(values.get(ITEMS))
        own_words = _as_list(values.get(ITEM_WORDS))[: len(items)]
        words[op] = [*map(_as_map, own_words), *[{}] * (len(items) - len(own_words))]
        for parent in () if ITEM_WORDS in values else parents:
            old_items = _as_list(ancestry.steps[parent].values.get(ITEMS))
            for index, (old_item, item, old_words) in enumerate(zip(old_items, items, words[parent], strict=False)):
                words[op][index] = words[op][index] or _fitting_words(_as_map(old_item), _as_map(item), old_words)
    return words


def _fitting_words(old_item: Mapping[str, Value], item: Mapping[str, Value], words: Value) -> Value:
    """Return all the words of an item that has not changed, or else those of its unchanged members."""
    if old_item == item:
        return words
    return {key: word for key, word in _as_map(words).items() if key in old_item and old_item[key] == item.get(key)}


def _first_value(versions: _Versions) -> bytes | None:
    return next(iter(versions.values()))


def _as_list(value: Value) -> list[Value]:
    return value if isinstance(value, list) else []


def _as_map(value: Value) -> dict[str, Value]:
    return value if isinstance(value, dict) else {}
