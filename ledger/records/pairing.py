"""Works out which elements of a list a step kept, changed or added (SPEC.md 10.1.1).

A step holds the whole new list, and its elements carry no ids. So they are compared with those that its writer found.
"""

import re
from collections import defaultdict, deque
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from fractions import Fraction
from itertools import count
from typing import Final

from protocol.codec import Value

# An element's encoding when it was added, and a number that tells equal elements apart. Two officers who add the same
# element therefore give it the same id.
type ElementId = tuple[bytes, int]
START: ElementId = (b"", 0)  # stands for the beginning of a list
_AMOUNT: Final = re.compile(r"[0-9]{1,30}(\.[0-9]{1,30})?")
_SMALLEST_UNITS: Final = {"kg": ("mg", 1_000_000), "g": ("mg", 1000), "l": ("ml", 1000)}


def substance_and_amount(element: Value) -> tuple[str, Fraction, str] | None:
    """Return what is equal for "500 g" and "0.5 kg" of one substance, or None if the element is no seized item."""
    match element:
        case {"substance": str() as substance, "amount": str() as amount, "unit": str() as unit}:
            smallest_unit, factor = _SMALLEST_UNITS.get(unit, (unit, 1))
            return (substance, Fraction(amount) * factor, smallest_unit) if _AMOUNT.fullmatch(amount) else None
        case _:
            return None


def identify(
    found: Mapping[ElementId, Collection[bytes | None]], written: Sequence[bytes], decoded: Mapping[bytes, Value]
) -> list[ElementId]:
    """Return an id for each element of the list `written`: that of an element in `found`, or a new one.

    `found` has the encoded values of each element, in the list's order. Cost: linear in the length of both lists.
    """

    def substance(encoded: bytes | None) -> str | None:
        element = decoded[encoded] if encoded else None
        name = element.get("substance") if isinstance(element, dict) else None
        return name if isinstance(name, str) else None

    pairs = _pair_ends(found, written)
    _pair_by_key(pairs, found, found.__getitem__, written)
    _pair_by_key(pairs, found, lambda old: map(substance, found[old]), [substance(new) for new in written])
    paired_ids = set(pairs.values())
    old_neighbours = dict(zip(found, _last_paired(old if old in paired_ids else None for old in found), strict=True))
    new_neighbours = list(_last_paired(map(pairs.get, range(len(written)))))
    _pair_by_key(pairs, found, lambda old: [old_neighbours[old]], new_neighbours)

    numbers: defaultdict[bytes, Iterator[int]] = defaultdict(count)

    def make_unused_id(encoded: bytes) -> ElementId:
        return next((encoded, number) for number in numbers[encoded] if (encoded, number) not in found)

    return [pairs.get(index) or make_unused_id(new) for index, new in enumerate(written)]


def _pair_ends(found: Mapping[ElementId, Collection[bytes | None]], written: Sequence[bytes]) -> dict[int, ElementId]:
    """Pair the equal elements at the beginning of both lists, and then those at their end."""
    old_ids = list(found)
    shorter = min(len(old_ids), len(written))
    pairs: dict[int, ElementId] = {}
    for index in range(shorter):
        if written[index] not in found[old_ids[index]]:
            break
        pairs[index] = old_ids[index]
    for distance in range(1, shorter - len(pairs) + 1):
        if written[-distance] not in found[old_ids[-distance]]:
            break
        pairs[len(written) - distance] = old_ids[-distance]
    return pairs


def _pair_by_key(
    pairs: dict[int, ElementId],
    old_ids: Iterable[ElementId],
    keys_of: Callable[[ElementId], Iterable[Hashable]],
    new_keys: Sequence[Hashable],
) -> None:
    """Pair each unpaired new element with the first unpaired old one that has its key. None matches nothing."""
    paired_positions = set(pairs.values())
    candidates: defaultdict[Hashable, deque[ElementId]] = defaultdict(deque)
    for old_id in old_ids:
        for key in () if old_id in paired_positions else keys_of(old_id):
            candidates[key].append(old_id)
    candidates.pop(None, None)
    for index, key in enumerate(new_keys):
        queue = candidates.get(key)
        while queue and index not in pairs:
            old_id = queue.popleft()
            if old_id not in paired_positions:
                pairs[index] = old_id
                paired_positions.add(old_id)


def _last_paired(ids: Iterable[ElementId | None]) -> Iterator[ElementId]:
    """Yield, for each position, the last id so far that is not None."""
    last = START
    for element_id in ids:
        last = element_id or last
        yield last
