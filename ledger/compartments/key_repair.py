"""Drafts the entries that give every reader access: new keys, missing boxes, older keys (SPEC.md 13.5).

`mend` repairs the keys of one circle or compartment. Afterwards there is a good key, all readers have it, and it
carries every other key in use. A writer calls it before sealing. For **newcomers**, the nodes among the readers do it
unasked, one after another: see `lacks`.
"""

from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from hashlib import sha256
from itertools import islice
from typing import Final, NamedTuple

from keys.entropy import Entropy
from keys.sealing import SECRET_BYTES, SealingPublic, Secret, carry, seal_secret, sealing_public
from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.key_graph import layers, openers, reach
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import Scope, circle, compartment, readers_of
from ledger.compartments.usable_keys import good, is_known, known_by, recipients, sealings
from protocol.compartment import Definition, Space, encode_readers
from protocol.sealed_keys import Keys, circle_pair, encode_keys, epoch_name, proof_of

WAIT_MS: Final = 60_000  # between one node's turn to help and the next one's
_ENTRY_ITEMS: Final = 2200  # boxes and carried keys in one entry: at most 112 bytes each, so that they fit in a body


class Draft(NamedTuple):
    """An entry to be signed. Its `refs` may name acts, and nothing else."""

    kind: str
    space: Space | None
    body: bytes


@dataclass(frozen=True, slots=True)
class Mended:
    """The key to write under, and what must be signed before anything is sealed with it."""

    secret: Secret = field(repr=False)
    entries: tuple[Keys, ...]


@dataclass(frozen=True, slots=True)
class Lack:
    """A reader lacks a key. This node gives it if no other has done so after `wait_ms`."""

    scope: Scope
    asked: bytes  # who lacks a box, or the space itself: its readers have no good key, or not all older ones
    wait_ms: int


def mend(held: Catalogue, ring: Ring, scope: Scope, entropy: Entropy, only: Set[bytes] | None = None) -> Mended:
    """Bring the keys of a circle or compartment in order.

    only: where there is a good key, give boxes to these alone. Cost: 100 us for each reader at first.
    """
    return _carry_out(held, ring, scope, _plan(held, ring, scope), entropy, only)


def offer_key(held: Catalogue, ring: Ring, scope: Scope, entropy: Entropy) -> Mended:
    """A new key for a compartment's readers, from somebody who is none. It is never good: no reader writes under it."""
    return _carry_out(held, ring, scope, _Plan(None, *recipients(held, scope), ()), entropy, None)


def _carry_out(
    held: Catalogue, ring: Ring, scope: Scope, plan: "_Plan", entropy: Entropy, only: Set[bytes] | None
) -> Mended:
    secrets = ring.secrets(held, scope.space)
    name, made = plan.name, None
    if name is None:
        secret = Secret(entropy(SECRET_BYTES))
        name = circle_pair(secret, scope.space).public if scope.circles is None else epoch_name(secret, scope.space)
        ring.add(scope.space, name, secret)
        made, only = known_by(held, scope.left), None
    secret, giver = secrets[name], ring.public
    people = {
        one: box
        for one in sorted(plan.people)
        if (only is None or one in only) and (box := seal_to(secret, giver, one)) is not None
    }
    circles = {
        one: box
        for one in sorted(plan.circles)
        if (only is None or one in only) and (box := seal_secret(secret, giver, one)) is not None
    }
    carries = {one: carry(secrets[one], secret, giver, one) for one in plan.carries}
    first = Keys(name, made=made, proof=proof_of(secret, giver))
    return Mended(secret, tuple(_entries(first, people, circles, carries)))


def awaits(held: Catalogue, ring: Ring, scope: Scope) -> bool:
    """Whether others have a good key that this ring lacks. They will hand it over; another one would cost much more."""
    found = good(held, scope)
    return bool(found) and found.isdisjoint(ring.secrets(held, scope.space))


def lacks(held: Catalogue, ring: Ring) -> list[Lack]:
    """The missing keys that this node can give, and how long it waits before each.

    The nodes among the readers help in the order of SHA-256(asked ‖ node), each a minute after the one before. When
    the time has come, ask again, and sign what `help_out` gives for what is still lacking. A circle that no compartment
    names needs no key. Cost: O(boxes held).
    """
    lacking = []
    for scope, asked in _missing_keys(held, ring):
        order = _helpers(held, scope, asked)
        if ring.public in order:
            rounds = 1 if scope.circles is None and awaits(held, ring, scope) else 0  # all others have their turn first
            lacking.append(Lack(scope, asked, WAIT_MS * (rounds * len(order) + order.index(ring.public))))
    return lacking


def lacks_now(held: Catalogue, ring: Ring) -> list[Lack]:
    """The missing keys that a person can give at once, without waiting for nodes."""
    return [
        Lack(scope, asked, 0)
        for scope, asked in _missing_keys(held, ring)
        if scope.circles is not None or not awaits(held, ring, scope)
    ]


def wanting(held: Catalogue, ring: Ring) -> list[tuple[PublicKey, list[PublicKey]]]:
    """The members of this ring's circles who lack a key, itself included, each with its helper nodes in order."""
    found = {asked: scope for scope, asked in _missing_keys(held, ring) if asked != scope.space}
    named = {reader for definition in held.definitions.values() for reader in readers_of(held, definition)[0]}
    for scope in [circle(held, one) for one in held.people.circles(ring.public) if one in named]:
        found |= {ring.public: scope} if awaits(held, ring, scope) else {}
    return [(PublicKey(asked), _helpers(held, scope, asked)) for asked, scope in sorted(found.items())]


def _missing_keys(held: Catalogue, ring: Ring) -> list[tuple[Scope, bytes]]:
    """The scopes in which a reader lacks a key, each with who is affected: see `Lack`."""
    found: list[tuple[Scope, bytes]] = []
    named = {reader for definition in held.definitions.values() for reader in readers_of(held, definition)[0]}
    for reader in [one for one in held.people.circles(ring.public) if one in named]:
        scope = circle(held, reader)
        plan = _plan(held, ring, scope)
        found += [(scope, one) for one in sorted(plan.people if plan.name is not None else ())]
        found += [(scope, scope.space)] if plan.name is None or plan.carries else []
    for space in sorted(held.used.keys() & held.definitions.keys()):
        scope = compartment(held, held.definitions[space])
        if ring.public in scope.people and (space not in held.stated or _is_left_out(held, ring, scope)):
            found.append((scope, space))
    return found


def help_out(held: Catalogue, ring: Ring, due: Iterable[Lack], entropy: Entropy) -> list[Draft]:
    """The entries to be signed for those of `lacks` whose time has come."""
    asked: dict[Space, tuple[Scope, set[bytes]]] = {}
    for lack in due:
        asked.setdefault(lack.scope.space, (lack.scope, set()))[1].add(lack.asked)
    drafts = []
    for space, (scope, ones) in asked.items():
        drafts += state(held, held.definitions[space]) if scope.circles is not None else []
        drafts += to_sign(space, mend(held, ring, scope, entropy, None if scope.circles is not None else ones).entries)
    return drafts


def state(held: Catalogue, definition: Definition) -> list[Draft]:
    """A draft of the compartment's definition, unless an entry that counts already has it."""
    stated = definition.space(held.network_id) in held.stated
    return [] if stated else [Draft("readers", None, encode_readers(definition))]


def to_sign(space: Space, entries: Iterable[Keys]) -> list[Draft]:
    """The `keys` entries that say this."""
    return [Draft("keys", space, encode_keys(keys)) for keys in entries]


# -- what is missing ------------------------------------------------------------------------------


class _Plan(NamedTuple):
    name: bytes | None  # of the key to write under; None: a new one is needed
    people: frozenset[PublicKey]  # who lack a box of it
    circles: frozenset[SealingPublic]
    carries: tuple[bytes, ...]  # older keys that are in use and cannot be had from it


def _plan(held: Catalogue, ring: Ring, scope: Scope) -> _Plan:
    secrets, counting = ring.secrets(held, scope.space), [one for one in sealings(held, scope) if one.counts]
    true = ring.true(scope.space, counting)
    carried = ring.carried(scope.space, true)
    groups = layers(carried)
    made = {one.keys.key for one in true if one.keys.made is not None and one.author in scope.people}
    name = _head(good(held, scope) & made, groups, carried)  # a reader may say so of a key that an outsider offers
    people, circles = recipients(held, scope)
    mine = [one for one in scope.circles or () if ring.public in one.people]
    if mine and all(awaits(held, ring, one) for one in mine):
        people |= {ring.public}  # a newcomer must be able to read their own entries
    people = frozenset(one for one in people if sealing_public(one) is not None)
    have = ring.have(scope.space, [one for one in true if one.keys.key == name])
    used = held.sealed_to if scope.circles is None else held.used.get(scope.space, frozenset())
    had, carries = reach([] if name is None else [name], carried), []
    lost = (used & secrets.keys()) - had
    for one in (one for group in groups for one in sorted(group)) if lost else ():
        if one in lost - had and one in _to_pass_on(held, ring, scope):
            carries.append(one)
            had |= reach([one], carried)
    return _Plan(name, people - have, circles - have, tuple(carries))


def _head(able: Set[bytes], groups: Iterable[Sequence[bytes]], carried: Mapping[bytes, Set[bytes]]) -> bytes | None:
    """The key to write under: the smallest name among the usable keys that no other usable key carries."""
    heads, below = set[bytes](), set[bytes]()
    for group in groups:
        if not below.isdisjoint(group):
            below.update(group)
        elif found := able & set(group):
            heads |= found
        if not below.isdisjoint(group) or not heads.isdisjoint(group):
            below.update(older for one in group for older in carried[one] if older not in group)
    return min(heads, default=None)


def _to_pass_on(held: Catalogue, ring: Ring, scope: Scope) -> set[bytes]:
    """The keys that are safe to pass on: their makers knew of no departure that is unknown here.

    A former reader may have made a key, but can no longer stop it from being passed on.
    """
    claims = [
        (one.keys.key, is_known(held, one.keys.made), one.counts and one.author in scope.people)
        for one in ring.true(scope.space, sealings(held, scope))
        if one.keys.made is not None
    ]
    return {key for key, known, _ in claims if known} - {key for key, known, reads in claims if reads and not known}


def _is_left_out(held: Catalogue, ring: Ring, scope: Scope) -> bool:
    """Whether some reader cannot open a key that is in use and that this ring opens.

    If there is no good key, the boxes are trusted unchecked: the next writer makes a new key for everybody.
    """
    plan = _plan(held, ring, scope)
    if plan.name is not None:
        return bool(plan.people or plan.circles or plan.carries)
    secrets = ring.secrets(held, scope.space)
    used = held.used.get(scope.space, frozenset()) & secrets.keys() & _to_pass_on(held, ring, scope)
    if not used:
        return False
    members: dict[bytes, set[PublicKey]] = {}
    for one in scope.circles or ():
        members |= openers([said.keys for said in sealings(held, one) if said.counts], {})
    holders = openers([one.keys for one in ring.true(scope.space, sealings(held, scope)) if one.counts], members)
    can = {one for one in scope.people if sealing_public(one) is not None}
    return any(not can <= holders.get(name, set()) for name in used)


def _helpers(held: Catalogue, scope: Scope, asked: bytes) -> list[PublicKey]:
    """The nodes that help, in order."""
    nodes = [one for one in scope.people if held.people.authority.is_node(one) and one != asked]
    return sorted(nodes, key=lambda node: sha256(asked + node).digest())


# -- entries --------------------------------------------------------------------------------------


def _entries(
    first: Keys,
    people: Mapping[PublicKey, bytes],
    circles: Mapping[SealingPublic, bytes],
    carries: Mapping[bytes, bytes],
) -> Iterable[Keys]:
    """Split boxes and carried keys over as many entries as needed. first: the fields that they share."""
    rest = iter(people.items()), iter(circles.items()), iter(carries.items())
    while True:
        some = dict(islice(rest[0], _ENTRY_ITEMS))
        groups = dict(islice(rest[1], _ENTRY_ITEMS - len(some)))
        older = dict(islice(rest[2], _ENTRY_ITEMS - len(some) - len(groups)))
        if not some and not groups and not older:
            return
        yield replace(first, people=some, circles=groups, carries=older)
