"""Drafts the entries that give every reader access: new keys, missing boxes, older keys (SPEC.md 13.5).

`repair_keys` repairs the keys of one circle or compartment. Afterwards there is a good key, all readers have it, and it
carries every other key in use. A writer calls it before sealing. For **newcomers**, the nodes among the readers do it
automatically, one after another: see `schedule_missing_keys`.
"""

from collections.abc import Iterable, Mapping, Sequence, Set
from dataclasses import dataclass, field, replace
from hashlib import sha256
from itertools import chain, islice
from typing import Final, NamedTuple

from keys.entropy import Entropy
from keys.sealing import SECRET_BYTES, SealingPublic, Secret, mask_secret, seal_secret, sealing_public
from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.key_graph import find_key_holders, layers, reach
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import Scope, circle, compartment, readers_of
from ledger.compartments.usable_keys import find_good_keys, is_known, known_by, recipients, sealings
from protocol.compartment import Definition, Space, encode_readers
from protocol.sealed_keys import Keys, circle_pair, encode_keys, epoch_name, proof_of

WAIT_MS: Final = 60_000  # between one node's turn to help and the next one's
_ENTRY_ITEMS_MAX: Final = (
    2200  # boxes and carried keys in one entry: at most 112 bytes each, so that they fit in a body
)


class Draft(NamedTuple):
    """An entry to be signed. Its `refs` may name acts, and nothing else."""

    kind: str
    space: Space | None
    body: bytes


@dataclass(frozen=True, slots=True)
class KeyRepair:
    """The secret to write under, and the `keys` entries that must be signed before anything is sealed with it."""

    secret: Secret = field(repr=False)
    entries: tuple[Keys, ...]


@dataclass(frozen=True, slots=True)
class MissingKey:
    """A reader lacks a key. This node gives it if no other has done so after `wait_ms`."""

    scope: Scope
    asked: bytes  # the key that lacks a box; or the space itself, if its readers lack a good key or some older ones
    wait_ms: int


def repair_keys(
    held: Catalogue, ring: Ring, scope: Scope, entropy: Entropy, only: Set[bytes] | None = None
) -> KeyRepair:
    """Repair the keys of a circle or compartment: return the secret to write under, and the entries to sign first.

    If there is a good key already and `only` is given, only those recipients get boxes. Cost: the first time, 100 us
    for each reader.
    """
    return _execute_plan(held, ring, scope, _plan_repair(held, ring, scope), entropy, only)


def offer_key(catalogue: Catalogue, ring: Ring, scope: Scope, entropy: Entropy) -> KeyRepair:
    """Make a new key for a compartment's readers on behalf of a writer who is not one of them.

    Such a key is never good, so no reader writes under it.
    """
    return _execute_plan(catalogue, ring, scope, _Plan(None, *recipients(catalogue, scope), ()), entropy, None)


def _execute_plan(
    catalogue: Catalogue, ring: Ring, scope: Scope, plan: "_Plan", entropy: Entropy, only: Set[bytes] | None
) -> KeyRepair:
    """Make a new key if the plan needs one, and build the entries with the planned boxes and carried keys.

    `only` limits who gets a box of an existing key.
    """
    secrets = ring.secrets(catalogue, scope.space)
    name, known_places = plan.name, None
    if name is None:
        secret = Secret(entropy(SECRET_BYTES))
        name = circle_pair(secret, scope.space).public if scope.circles is None else epoch_name(secret, scope.space)
        ring.add(scope.space, name, secret)
        known_places, only = known_by(catalogue, scope.left), None
    secret, giver = secrets[name], ring.public
    to_people = [person for person in sorted(plan.people) if only is None or person in only]
    to_circles = [circle_key for circle_key in sorted(plan.circles) if only is None or circle_key in only]
    people = {person: box for person in to_people if (box := seal_to(secret, giver, person)) is not None}
    circles = {key: box for key in to_circles if (box := seal_secret(secret, giver, key)) is not None}
    carries = {older_name: mask_secret(secrets[older_name], secret, giver, older_name) for older_name in plan.carries}
    template = Keys(name, made=known_places, proof=proof_of(secret, giver))
    return KeyRepair(secret, tuple(_split_into_entries(template, people, circles, carries)))


def awaits(held: Catalogue, ring: Ring, scope: Scope) -> bool:
    """Return True if the scope has good keys, but this ring has none of them yet.

    Others will then supply one, which costs much less than making a new key.
    """
    good_keys = find_good_keys(held, scope)
    return bool(good_keys) and good_keys.isdisjoint(ring.secrets(held, scope.space))


def schedule_missing_keys(held: Catalogue, ring: Ring) -> list[MissingKey]:
    """Return the missing keys that this node can supply, and how long it waits before supplying each.

    The nodes among the readers help in the order of SHA-256(subject ‖ node), each a minute after the one before. When
    the time has come, call this again, and sign what `draft_missing_keys` returns for the keys that are still missing.
    A circle that no compartment names needs no key. Cost: O(stored boxes).
    """
    lacking = []
    for scope, subject in _find_missing_keys(held, ring):
        helpers = _order_helpers(held, scope, subject)
        if ring.public in helpers:
            rounds = 1 if scope.circles is None and awaits(held, ring, scope) else 0  # all others have their turn first
            lacking.append(MissingKey(scope, subject, WAIT_MS * (rounds * len(helpers) + helpers.index(ring.public))))
    return lacking


def list_suppliable_keys(held: Catalogue, ring: Ring) -> list[MissingKey]:
    """Return the missing keys that the person with this ring can supply at once, without waiting for nodes."""
    return [
        MissingKey(scope, subject, 0)
        for scope, subject in _find_missing_keys(held, ring)
        if scope.circles is not None or not awaits(held, ring, scope)
    ]


def list_members_without_key(held: Catalogue, ring: Ring) -> list[tuple[PublicKey, list[PublicKey]]]:
    """Return the members of this ring's circles who lack a key, each with the nodes that will help, in order.

    The ring's own key is included if it lacks one.
    """
    scope_by_member = {subject: scope for scope, subject in _find_missing_keys(held, ring) if subject != scope.space}
    for scope in _list_named_circles(held, ring.public):
        if awaits(held, ring, scope):
            scope_by_member[ring.public] = scope
    return [
        (PublicKey(subject), _order_helpers(held, scope, subject)) for subject, scope in sorted(scope_by_member.items())
    ]


def _list_named_circles(catalogue: Catalogue, key: PublicKey) -> list[Scope]:
    """Return the scopes of the key's circles that are readers of some compartment. Other circles need no key."""
    named_readers = {
        reader for definition in catalogue.definitions.values() for reader in readers_of(catalogue, definition)[0]
    }
    return [circle(catalogue, reader) for reader in catalogue.people.circles(key) if reader in named_readers]


def _find_missing_keys(catalogue: Catalogue, ring: Ring) -> list[tuple[Scope, bytes]]:
    """Return (scope, subject) for each key that is missing in this ring's circles and compartments.

    The subject is the member who lacks a box, or the space itself if it needs more than a box.
    """
    missing: list[tuple[Scope, bytes]] = []
    for scope in _list_named_circles(catalogue, ring.public):
        plan = _plan_repair(catalogue, ring, scope)
        if plan.name is not None:
            missing += [(scope, person) for person in sorted(plan.people)]
        if plan.name is None or plan.carries:
            missing.append((scope, scope.space))
    for space in sorted(catalogue.used.keys() & catalogue.definitions.keys()):
        scope = compartment(catalogue, catalogue.definitions[space])
        if ring.public in scope.people and (
            space not in catalogue.stated or _is_any_reader_locked_out(catalogue, ring, scope)
        ):
            missing.append((scope, space))
    return missing


def draft_missing_keys(held: Catalogue, ring: Ring, due: Iterable[MissingKey], entropy: Entropy) -> list[Draft]:
    """Draft the entries that supply the missing keys in `due`."""
    subjects_by_space: dict[Space, tuple[Scope, set[bytes]]] = {}
    for lack in due:
        subjects_by_space.setdefault(lack.scope.space, (lack.scope, set()))[1].add(lack.asked)
    drafts = []
    for space, (scope, subjects) in subjects_by_space.items():
        if scope.circles is None:
            repair = repair_keys(held, ring, scope, entropy, only=subjects)
        else:
            drafts += state(held, held.definitions[space])
            repair = repair_keys(held, ring, scope, entropy)
        drafts += to_sign(space, repair.entries)
    return drafts


def state(held: Catalogue, definition: Definition) -> list[Draft]:
    """Draft the entry that states the compartment's definition. Return [] if an entry that counts has it already."""
    is_stated = definition.space(held.network_id) in held.stated
    return [] if is_stated else [Draft("readers", None, encode_readers(definition))]


def to_sign(space: Space, entries: Iterable[Keys]) -> list[Draft]:
    """Return a draft of a `keys` entry for each of these bodies."""
    return [Draft("keys", space, encode_keys(keys)) for keys in entries]


# -- what is missing ------------------------------------------------------------------------------


class _Plan(NamedTuple):
    """The repairs that the keys of one circle or compartment need."""

    name: bytes | None  # of the key to write under; None: a new one is needed
    people: frozenset[PublicKey]  # those who lack a box of that key
    circles: frozenset[SealingPublic]
    carries: tuple[bytes, ...]  # older keys that are in use and that it does not carry yet


def _plan_repair(catalogue: Catalogue, ring: Ring, scope: Scope) -> _Plan:
    """Choose the key to write under, and find who lacks a box of it and which older keys it must carry."""
    secrets = ring.secrets(catalogue, scope.space)
    valid_offers = [offer for offer in sealings(catalogue, scope) if offer.counts]
    proven_offers = ring.true(scope.space, valid_offers)
    carried = ring.carried(scope.space, proven_offers)
    groups = layers(carried)
    made_by_readers = {
        offer.keys.key for offer in proven_offers if offer.keys.made is not None and offer.author in scope.people
    }
    # A reader may claim to have made a key that an outsider offered, so only proven offers are considered.
    name = _choose_write_key(find_good_keys(catalogue, scope) & made_by_readers, groups, carried)
    people, circles = recipients(catalogue, scope)
    if _awaits_own_circles(catalogue, ring, scope):
        people |= {ring.public}  # a newcomer must be able to read their own entries
    people = frozenset(person for person in people if sealing_public(person) is not None)
    with_box = ring.have(scope.space, [offer for offer in proven_offers if offer.keys.key == name])
    used = catalogue.sealed_to if scope.circles is None else catalogue.used.get(scope.space, frozenset())
    reachable, carries = reach([] if name is None else [name], carried), []
    unreachable = (used & secrets.keys()) - reachable
    if unreachable:
        for older_name in chain.from_iterable(map(sorted, groups)):
            if older_name in unreachable - reachable and older_name in _find_shareable_keys(catalogue, ring, scope):
                carries.append(older_name)
                reachable |= reach([older_name], carried)
    return _Plan(name, people - with_box, circles - with_box, tuple(carries))


def _awaits_own_circles(catalogue: Catalogue, ring: Ring, scope: Scope) -> bool:
    """Return True if the ring's owner is in some of the scope's circles, and still awaits the key of each."""
    own_circles = [circle_scope for circle_scope in scope.circles or () if ring.public in circle_scope.people]
    return bool(own_circles) and all(awaits(catalogue, ring, circle_scope) for circle_scope in own_circles)


def _choose_write_key(
    usable_keys: Set[bytes], groups: Iterable[Sequence[bytes]], carried: Mapping[bytes, Set[bytes]]
) -> bytes | None:
    """Return the smallest name among the usable keys that no other usable key carries, or None.

    `groups` is the result of `layers(carried)`.
    """
    heads, superseded = set[bytes](), set[bytes]()
    for group in groups:
        if not superseded.isdisjoint(group):
            superseded.update(group)
        elif usable_in_group := usable_keys & set(group):
            heads |= usable_in_group
        if not superseded.isdisjoint(group) or not heads.isdisjoint(group):
            superseded.update(older for name in group for older in carried[name] if older not in group)
    return min(heads, default=None)


def _find_shareable_keys(catalogue: Catalogue, ring: Ring, scope: Scope) -> set[bytes]:
    """Return the keys that are safe to give to others: their makers knew of no departure that is unknown here.

    A former reader may have made a key, but can no longer stop it from being shared.
    """
    safe_keys, doubtful_keys = set[bytes](), set[bytes]()
    for offer in ring.true(scope.space, sealings(catalogue, scope)):
        if offer.keys.made is None:
            continue
        if is_known(catalogue, offer.keys.made):
            safe_keys.add(offer.keys.key)
        elif offer.counts and offer.author in scope.people:
            doubtful_keys.add(offer.keys.key)
    return safe_keys - doubtful_keys


def _is_any_reader_locked_out(catalogue: Catalogue, ring: Ring, scope: Scope) -> bool:
    """Return True if some reader cannot decrypt a key that is in use and that this ring has.

    If there is no good key, the boxes are trusted unchecked: the next writer makes a new key for everybody.
    """
    plan = _plan_repair(catalogue, ring, scope)
    if plan.name is not None:
        return bool(plan.people or plan.circles or plan.carries)
    secrets = ring.secrets(catalogue, scope.space)
    used = catalogue.used.get(scope.space, frozenset()) & secrets.keys() & _find_shareable_keys(catalogue, ring, scope)
    if not used:
        return False
    members: dict[bytes, set[PublicKey]] = {}
    for circle_scope in scope.circles or ():
        members |= find_key_holders([offer.keys for offer in sealings(catalogue, circle_scope) if offer.counts], {})
    holders = find_key_holders(
        [offer.keys for offer in ring.true(scope.space, sealings(catalogue, scope)) if offer.counts], members
    )
    recipient_keys = {person for person in scope.people if sealing_public(person) is not None}
    return any(not recipient_keys <= holders.get(name, set()) for name in used)


def _order_helpers(catalogue: Catalogue, scope: Scope, subject: bytes) -> list[PublicKey]:
    """Return the scope's nodes in the order in which they supply a key that `subject` lacks (SPEC.md 13.5)."""
    nodes = [key for key in scope.people if catalogue.people.authority.is_node(key) and key != subject]
    return sorted(nodes, key=lambda node: sha256(subject + node).digest())


# -- entries --------------------------------------------------------------------------------------


def _split_into_entries(
    template: Keys,
    people: Mapping[PublicKey, bytes],
    circles: Mapping[SealingPublic, bytes],
    carries: Mapping[bytes, bytes],
) -> Iterable[Keys]:
    """Split boxes and carried keys over as many `keys` bodies as needed. `template` has the fields that they share."""
    remaining = iter(people.items()), iter(circles.items()), iter(carries.items())
    while True:
        people_part = dict(islice(remaining[0], _ENTRY_ITEMS_MAX))
        circles_part = dict(islice(remaining[1], _ENTRY_ITEMS_MAX - len(people_part)))
        carries_part = dict(islice(remaining[2], _ENTRY_ITEMS_MAX - len(people_part) - len(circles_part)))
        if not people_part and not circles_part and not carries_part:
            return
        yield replace(template, people=people_part, circles=circles_part, carries=carries_part)
