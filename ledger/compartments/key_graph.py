"""The graph of keys that carry other keys, walked safely despite cycles.

Two concurrent writers may make keys that carry each other, and a hostile writer can build any graph. Every function
costs O(keys + edges).
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence, Set

from keys.signing import PublicKey
from protocol.sealed_keys import Keys


def reach(starts: Iterable[bytes], carried: Mapping[bytes, Collection[bytes]]) -> set[bytes]:
    """The keys that can be had from these, themselves included."""
    found, rest = set[bytes](), list(starts)
    while rest:
        one = rest.pop()
        if one not in found:
            found.add(one)
            rest += carried.get(one, ())
    return found


def layers(carried: Mapping[bytes, Collection[bytes]]) -> list[list[bytes]]:
    """Group the keys that can all be opened from one another. A group comes before those that it carries.

    These are the strongly connected components, as Tarjan finds them.
    """
    number: dict[bytes, int] = {}
    lowest: dict[bytes, int] = {}
    open_: list[bytes] = []
    done = set[bytes]()
    groups: list[list[bytes]] = []
    for start in carried:
        walk = [(start, iter(carried[start]))] if start not in number else []
        while walk:
            one, below = walk[-1]
            if one not in number:
                number[one] = lowest[one] = len(number)
                open_.append(one)
            new = next((other for other in below if other not in done), None)
            if new is None:
                walk.pop()
                if walk:
                    above = walk[-1][0]
                    lowest[above] = min(lowest[above], lowest[one])
                if lowest[one] == number[one]:
                    group = [open_.pop()]
                    while group[-1] != one:
                        group.append(open_.pop())
                    groups.append(group)
                    done.update(group)
            elif new in number:
                lowest[one] = min(lowest[one], number[new])
            else:
                walk.append((new, iter(carried.get(new, ()))))
    return groups[::-1]


def openers(said: Sequence[Keys], members: Mapping[bytes, Set[PublicKey]]) -> dict[bytes, set[PublicKey]]:
    """Who can open each key: by a box, through a circle's key, or through a key that carries it."""
    found: dict[bytes, set[PublicKey]] = defaultdict(set)
    carried: dict[bytes, set[bytes]] = defaultdict(set)
    for keys in said:
        found[keys.key].update(keys.people, *(members.get(one, ()) for one in keys.circles))
        carried[keys.key].update(keys.carries)
    for group in layers(carried):
        able = set[PublicKey]().union(*(found[one] for one in group))
        for older in {*group, *(below for one in group for below in carried.get(one, ()))}:
            found[older] |= able
    return found
