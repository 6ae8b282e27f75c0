"""The secrets that one person or node can decrypt: from its boxes, its circles' boxes, and the keys these carry."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from keys.errors import FormatError
from keys.sealing import SealingPair, SealingPublic, Secret, mask_secret, seal_secret, sealing_public
from keys.signing import PublicKey, SigningKey
from ledger.compartments.catalogue import Catalogue, GrantEntry, KeyOffer
from protocol.compartment import Space
from protocol.entry import EntryId
from protocol.grant import split_granted_keys
from protocol.sealed_body import body_key, context_of, open_content
from protocol.sealed_keys import EPOCH_BYTES, Keys, circle_pair, epoch_name, proof_of


class Ring:
    """One key's key ring. Secrets are decrypted on demand and then cached. They never leave the process."""

    def __init__(self, key: SigningKey) -> None:
        self.public = key.public
        self._own_pair = SealingPair.of(key)
        self._secrets: dict[Space, dict[bytes, Secret]] = {}
        self._pairs: dict[SealingPublic, SealingPair] = {}  # of circles
        self._correct_boxes: dict[EntryId, set[bytes]] = {}  # for each entry, the recipients whose boxes are correct
        self._tried: set[tuple[EntryId, bytes]] = set()  # boxes and carried keys, so that each is tried only once
        self._granted_keys: dict[EntryId, Mapping[EntryId, bytes]] = {}  # by grant
        self._catalogue: Catalogue | None = None
        self._searched_spaces: set[Space] = set()

    def secrets(self, held: Catalogue, space: Space) -> Mapping[bytes, Secret]:
        """Return the secrets of a circle or compartment that this ring can decrypt, by key name.

        Cost: 200 us for each box of this key or its circles, once per catalogue.
        """
        if self._catalogue is not held:
            self._catalogue, self._searched_spaces = held, set()
            for circle, offers in held.circles.items():
                self._open_offers(circle, offers)
        if space not in self._searched_spaces:
            self._searched_spaces.add(space)
            self._open_offers(space, held.epochs.get(space, ()))
        return self._secrets[space]

    def handed(self, catalogue: Catalogue, grant_entry: GrantEntry) -> Mapping[EntryId, bytes]:
        """Return the body keys in a grant, by entry id; none if the grant is for others or was sealed wrongly."""
        space, epoch = grant_entry.key
        if (
            grant_entry.id not in self._granted_keys
            and (secret := self.secrets(catalogue, space).get(epoch)) is not None
        ):
            context, sealed = context_of(catalogue.network_id, grant_entry.author, space), grant_entry.grant.keys
            try:
                keys = split_granted_keys(
                    grant_entry.grant, open_content(sealed, body_key(sealed, secret, context), context)
                )
            except FormatError:
                keys = {}  # an audit with this key reports it
            self._granted_keys[grant_entry.id] = keys
        return self._granted_keys.get(grant_entry.id, {})

    def add(self, space: Space, name: bytes, secret: Secret | None) -> None:
        """Store a secret of `space`, if it really is the secret of the key called `name`."""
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
        """Add every secret that another ring can decrypt, such as the ring of the same person's former key."""
        for space in held.circles.keys() | held.epochs.keys():
            for name, secret in other.secrets(held, space).items():
                self.add(space, name, secret)

    def true(self, space: Space, said: Iterable[KeyOffer]) -> list[KeyOffer]:
        """Return the offers whose key this ring has, and whose author proved to have it too. Cost: 1 us each."""
        secrets = self._secrets.get(space, {})
        proven_offers = []
        for offer in said:
            secret = secrets.get(offer.keys.key)
            if secret is not None and proof_of(secret, offer.author) == offer.keys.proof:
                proven_offers.append(offer)
        return proven_offers

    def carried(self, space: Space, said: Iterable[KeyOffer]) -> dict[bytes, set[bytes]]:
        """Return, for each key of `space` in this ring, the older keys that the offers correctly carry under it."""
        secrets = self._secrets.get(space, {})
        carried_names: dict[bytes, set[bytes]] = {name: set() for name in secrets}
        for offer in said:
            newer_secret = secrets[offer.keys.key]
            carried_names[offer.keys.key].update(
                name
                for name in offer.keys.carries.keys() & secrets.keys()
                if mask_secret(secrets[name], newer_secret, offer.author, name) == offer.keys.carries[name]
            )
        return carried_names

    def have(self, space: Space, said: Iterable[KeyOffer]) -> set[bytes]:
        """Return the people and circles that have a correct box in these offers. Cost: 100 us for each box, once."""
        secrets, recipients = self._secrets.get(space, {}), set[bytes]()
        for offer in said:
            correct = self._correct_boxes.get(offer.id)
            if correct is None:
                secret, giver, keys = secrets[offer.keys.key], offer.author, offer.keys
                correct = {key for key, box in keys.people.items() if seal_to(secret, giver, key) == box}
                correct |= {key for key, box in keys.circles.items() if seal_secret(secret, giver, key) == box}
            if offer.id:
                self._correct_boxes[offer.id] = correct
            recipients |= correct
        return recipients

    def _open_offers(self, space: Space, offers: Sequence[KeyOffer]) -> None:
        """Decrypt this ring's boxes in the offers, then the older keys that they carry. Nothing is tried twice."""
        secrets = self._secrets.setdefault(space, {})
        carriers_by_name: dict[bytes, list[KeyOffer]] = defaultdict(list)
        for offer in offers:
            if offer.keys.carries:
                carriers_by_name[offer.keys.key].append(offer)
            for pair, box in self._find_boxes(offer.keys) if offer.keys.key not in secrets else ():
                if (offer.id, pair.public) not in self._tried:
                    self._tried.add((offer.id, pair.public))
                    self.add(space, offer.keys.key, pair.open(box, offer.author))
        pending_names = list(secrets)
        while pending_names:
            name = pending_names.pop()
            for offer in self.true(space, carriers_by_name.pop(name, ())):
                for older in offer.keys.carries.keys() - secrets.keys():
                    if (offer.id, older) not in self._tried:
                        self._tried.add((offer.id, older))
                        self.add(
                            space,
                            older,
                            mask_secret(Secret(offer.keys.carries[older]), secrets[name], offer.author, older),
                        )
                        if older in secrets:
                            pending_names.append(older)

    def _find_boxes(self, keys: Keys) -> Iterable[tuple[SealingPair, bytes]]:
        """Yield (key pair, box) for each box that is addressed to this key or to one of its circles."""
        if self.public in keys.people:
            yield self._own_pair, keys.people[self.public]
        for public in keys.circles.keys() & self._pairs.keys():
            yield self._pairs[public], keys.circles[public]


def seal_to(secret: Secret, giver: PublicKey, key: PublicKey) -> bytes | None:
    """Return the box of a secret for a person's or node's key, or None if nothing can be sealed to that key."""
    public = sealing_public(key)
    return None if public is None else seal_secret(secret, giver, public)
