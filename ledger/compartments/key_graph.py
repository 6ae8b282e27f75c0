"""The graph of keys that carry other keys, walked safely despite cycles.

Two concurrent writers may make keys that carry each other, and a hostile writer can build any graph. Every function
costs O(keys + edges).
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence, Set

from keys.signing import PublicKey
from protocol.sealed_keys import Keys


def reach(starts: Iterable[bytes], carried: Mapping[bytes, Collection[bytes]]) -> set[bytes]:
    """Return the keys that `starts` carry, directly or indirectly, including `starts` themselves."""
    reached, pending = set[bytes](), list(starts)
    while pending:
        name = pending.pop()
        if name not in reached:
            reached.add(name)
            pending += carried.get(name, ())
    return reached


def layers(carried: Mapping[bytes, Collection[bytes]]) -> list[list[bytes]]:
    """Group the keys that can all be decrypted from one another. A group comes before those that it carries.

    These are the strongly connected components, found by Tarjan's algorithm.
    """
    visit_order: dict[bytes, int] = {}
    low_link: dict[bytes, int] = {}
    stack: list[bytes] = []
    grouped = set[bytes]()
    groups: list[list[bytes]] = []
    for start in carried:
        path = [(start, iter(carried[start]))] if start not in visit_order else []
        while path:
            name, successors = path[-1]
            if name not in visit_order:
                visit_order[name] = low_link[name] = len(visit_order)
                stack.append(name)
            successor = next((other for other in successors if other not in grouped), None)
            if successor is None:
                path.pop()
                if path:
                    parent = path[-1][0]
                    low_link[parent] = min(low_link[parent], low_link[name])
                if low_link[name] == visit_order[name]:
                    group = [stack.pop()]
                    while group[-1] != name:
                        group.append(stack.pop())
                    groups.append(group)
                    grouped.update(group)
            elif successor in visit_order:
                low_link[name] = min(low_link[name], visit_order[successor])
            else:
                path.append((successor, iter(carried.get(successor, ()))))
    return groups[::-1]


def find_key_holders(
    offers: Sequence[Keys], circle_holders: Mapping[bytes, Set[PublicKey]]
) -> dict[bytes, set[PublicKey]]:
    """Return, by key name, who can decrypt it: by a box, through a circle's key, or through a key that carries it.

    `circle_holders` says who has each circle's key.
    """
    holders: dict[bytes, set[PublicKey]] = defaultdict(set)
    carried: dict[bytes, set[bytes]] = defaultdict(set)
    for keys in offers:
        holders[keys.key].update(keys.people, *(circle_holders.get(circle_key, ()) for circle_key in keys.circles))
        carried[keys.key].update(keys.carries)
    for group in layers(carried):
        group_holders = set[PublicKey]().union(*(holders[name] for name in group))
        for older in {*group, *(carried_name for name in group for carried_name in carried.get(name, ()))}:
            holders[older] |= group_holders
    return holders
