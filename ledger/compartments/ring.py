"""The secrets that one person or node can open: from its own boxes, its circles' boxes, and the keys these carry."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from keys.errors import FormatError
from keys.sealing import SealingPair, SealingPublic, Secret, carry, seal_secret, sealing_public
from keys.signing import PublicKey, SigningKey
from ledger.compartments.catalogue import Catalogue, GrantEntry, KeyOffer
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.grant import handed_keys
from protocol.sealed_body import body_key, context_of, open_content
from protocol.sealed_keys import EPOCH_BYTES, Keys, circle_pair, epoch_name, proof_of


class Ring:
    """Secrets, found as they are asked for and kept from then on. They never leave the process."""

    def __init__(self, key: SigningKey) -> None:
        self.public = key.public
        self._own = SealingPair.of(key)
        self._secrets: dict[Space, dict[bytes, Secret]] = {}
        self._pairs: dict[SealingPublic, SealingPair] = {}  # of circles
        self._right: dict[EntryId, set[bytes]] = {}  # for whom an entry has right boxes
        self._tried: set[tuple[EntryId, bytes]] = set()  # boxes and carried keys: each costs its try once
        self._handed: dict[EntryId, Mapping[EntryId, bytes]] = {}  # by grant
        self._held: Catalogue | None = None
        self._looked: set[Space] = set()

    def secrets(self, held: Catalogue, space: Space) -> Mapping[bytes, Secret]:
        """The secrets of a circle or compartment that can be opened, by the names of its keys.

        Cost: 200 us for each box of this key or its circles, once per catalogue.
        """
        if self._held is not held:
            self._held, self._looked = held, set()
            for circle, said in held.circles.items():
                self._open(circle, said)
        if space not in self._looked:
            self._looked.add(space)
            self._open(space, held.epochs.get(space, ()))
        return self._secrets[space]

    def handed(self, held: Catalogue, entry: GrantEntry) -> Mapping[EntryId, bytes]:
        """The keys of bodies in a grant; none where it is for others, or was sealed wrongly."""
        space, epoch = entry.key
        if entry.id not in self._handed and (secret := self.secrets(held, space).get(epoch)) is not None:
            context, sealed = context_of(held.network_id, entry.author, space), entry.grant.keys
            try:
                keys = handed_keys(entry.grant, open_content(sealed, body_key(sealed, secret, context), context))
            except FormatError:
                keys = {}  # an audit with this key names it
            self._handed[entry.id] = keys
        return self._handed.get(entry.id, {})

    def add(self, space: Space, name: bytes, secret: Secret | None) -> None:
        """Keep a secret if it matches the name."""
        secrets = self._secrets.setdefault(space, {})
        if secret is None or name in secrets:
            return
        if len(name) == EPOCH_BYTES:
            if epoch_name(secret, space) == name:
                secrets[name] = secret
            return
        pair = circle_pair(secret, space)
        if pair.public == name:
            secrets[name] = secret
            self._pairs[pair.public] = pair

    def take(self, held: Catalogue, other: "Ring") -> None:
        """Add every secret that another ring opens, such as the ring of the same person's former key."""
        for space in held.circles.keys() | held.epochs.keys():
            for name, secret in other.secrets(held, space).items():
                self.add(space, name, secret)

    def true(self, space: Space, said: Iterable[KeyOffer]) -> list[KeyOffer]:
        """The offers whose key is open here and whose author proved to have it. Cost: 1 us each."""
        known = self._secrets.get(space, {})
        return [
            one
            for one in said
            if (secret := known.get(one.keys.key)) is not None and proof_of(secret, one.author) == one.keys.proof
        ]

    def carried(self, space: Space, said: Iterable[KeyOffer]) -> dict[bytes, set[bytes]]:
        """For each open key, the keys that these offers correctly carry under it."""
        secrets = self._secrets.get(space, {})
        found: dict[bytes, set[bytes]] = {name: set() for name in secrets}
        for one in said:
            under = secrets[one.keys.key]
            found[one.keys.key].update(
                name
                for name in one.keys.carries.keys() & secrets.keys()
                if carry(secrets[name], under, one.author, name) == one.keys.carries[name]
            )
        return found

    def have(self, space: Space, said: Iterable[KeyOffer]) -> set[bytes]:
        """The people and circles that have a correct box in these offers. Cost: 100 us for each box, once."""
        known, found = self._secrets.get(space, {}), set[bytes]()
        for one in said:
            right = self._right.get(one.id)
            if right is None:
                secret, giver, keys = known[one.keys.key], one.author, one.keys
                right = {key for key, box in keys.people.items() if seal_to(secret, giver, key) == box}
                right |= {key for key, box in keys.circles.items() if seal_secret(secret, giver, key) == box}
            if one.id:
                self._right[one.id] = right
            found |= right
        return found

    def _open(self, space: Space, said: Sequence[KeyOffer]) -> None:
        """Open the boxes, then the keys that they carry. Nothing is tried twice."""
        secrets = self._secrets.setdefault(space, {})
        under: dict[bytes, list[KeyOffer]] = defaultdict(list)
        for one in said:
            if one.keys.carries:
                under[one.keys.key].append(one)
            for pair, box in self._boxes(one.keys) if one.keys.key not in secrets else ():
                if (one.id, pair.public) not in self._tried:
                    self._tried.add((one.id, pair.public))
                    self.add(space, one.keys.key, pair.open(box, one.author))
        rest = list(secrets)
        while rest:
            name = rest.pop()
            for one in self.true(space, under.pop(name, ())):
                for older in one.keys.carries.keys() - secrets.keys():
                    if (one.id, older) not in self._tried:
                        self._tried.add((one.id, older))
                        self.add(space, older, carry(Secret(one.keys.carries[older]), secrets[name], one.author, older))
                        rest += [older] if older in secrets else []

    def _boxes(self, keys: Keys) -> Iterable[tuple[SealingPair, bytes]]:
        """The boxes that may be for this key or its circles."""
        if self.public in keys.people:
            yield self._own, keys.people[self.public]
        for public in keys.circles.keys() & self._pairs.keys():
            yield self._pairs[public], keys.circles[public]


def seal_to(secret: Secret, giver: PublicKey, key: PublicKey) -> bytes | None:
    """The box of a secret for a person or node; None: nothing can be sealed to that key."""
    public = sealing_public(key)
    return None if public is None else seal_secret(secret, giver, public)
