"""Networks in which the record and most steps are sealed, and what can be wrong with that (SPEC.md 16, check 8; 13.4).

The damages of the other files are done to plain records; these have worlds of their own.
"""

from hashlib import blake2b, sha256
from random import Random
from typing import Any

from keys.sealing import encrypt
from protocol.codec import decode, encode
from protocol.sealed_body import padded_size
from tests.proofs.damage import damages, flip
from tests.proofs.world import Draft, Item, Person, Row, World


def padded(text: bytes) -> bytes:
    return (text + b"\x80").ljust(padded_size(len(text) + 1), b"\x00")


def hidden(context: bytes, key: bytes, nonce: bytes, text: bytes) -> bytes:
    """A sealed body with this key; which epoch it names is no matter to a court."""
    commitment = blake2b(b"hamkor/commitment/1", key=key, digest_size=32).digest()
    return b"\x01" + bytes(16) + nonce + commitment + encrypt(key, nonce, context, text)


class SealedWorld(World):
    """The record is sealed, and four in five of its steps, in texts of many sizes."""

    def write(
        self, person: Person, kind: str, body: bytes, refs: tuple[bytes, ...] = (), *, holds: bool | None = None,
        space: bytes | None = None,
    ) -> Row:  # fmt: skip
        filling = len(body) < 10
        if kind not in ("record", "step") or filling or (kind == "step" and self.random.random() < 0.2):
            return super().write(person, kind, body, refs, holds=holds, space=space)
        if self.random.random() < 0.5:
            body = encode({**self._map(body), "zz": self.random.randbytes(self.random.choice((99, 170, 999, 9999)))})
        definition = self._definition()
        space = sha256(b"hamkor/space/1\x00" + self.network + definition).digest()
        key, nonce = self.random.randbytes(32), self.random.randbytes(24)
        text = padded(encode([kind, sorted(refs), body]))
        row = super().write(
            person, "sealed", hidden(self.context(person.key, space), key, nonce, text), holds=holds, space=space
        )
        self.seals[row.id] = [key, definition]
        return row

    def context(self, author: bytes, space: bytes) -> bytes:
        return b"hamkor/body/1\x00" + self.network + author + space

    def _definition(self) -> bytes:
        keys, random = [one.key for one in self.roots.values()], self.random
        names = [["", ""], ["imt-4", ""], ["", "Karimov O\u2018."]]
        readers = {(random.choice(keys), *random.choice(names)) for _ in range(random.randint(1, 4))}
        owner = random.choice((None, random.choice(keys)))
        return encode({"nonce": random.choice((b"", random.randbytes(16))), "owner": owner, "readers": sorted(readers)})

    @staticmethod
    def _map(body: bytes) -> dict[str, Any]:
        found = decode(body, size_max=1 << 20)
        assert isinstance(found, dict)
        return dict(found)


def _sealed(draft: Draft) -> list[Item]:
    return [item for item in draft.entries if item.seal]


def _resealed(draft: Draft, **how: Any) -> bool | None:
    """The record's creation sealed otherwise, and signed; the damage is in what is not as it was."""
    item, world = draft.entries[0], draft.world
    if not item.seal or draft.world.author.ended:
        return None
    assert isinstance(world, SealedWorld)
    (key, definition), row = item.seal, item.row
    definition = how.get("definition", definition)
    space = sha256(b"hamkor/space/1\x00" + world.network + definition).digest()
    context = how.get("context", world.context(row.key, space))
    text = how.get("text") or padded(encode(["record", [], encode({"fields": {}, "type": "seizure"})]))
    body = how.get("change", lambda raw: raw)(hidden(context, key, bytes(24), text))
    item.become(row.again(body=body, space=space))
    item.seal, draft.record = [key, definition], item.row.id
    return True


@damages("sealed")
def bit_of_a_key(draft: Draft, random: Random) -> bool:
    found = _sealed(draft)
    for item in random.sample(found, min(1, len(found))):
        item.seal = [flip(item.seal[0], random), item.seal[1]]
    return bool(found)


@damages("sealed")
def key_of_another_body(draft: Draft, random: Random) -> bool:
    found = _sealed(draft)
    if len(found) > 1:
        one, other = random.sample(found, 2)
        one.seal = [other.seal[0], one.seal[1]]
    return len(found) > 1


@damages("sealed")
def for_other_readers(draft: Draft, random: Random) -> bool:
    found = _sealed(draft)
    for item in random.sample(found, min(1, len(found))):
        item.seal = [item.seal[0], random.choice((b"", flip(item.seal[1], random), item.seal[1] + b"\x00"))]
    return bool(found)


@damages("sealed")
def sealed_and_withheld(draft: Draft, random: Random) -> bool:
    found = _sealed(draft)
    for item in random.sample(found, min(1, len(found))):
        item.body = None
    return bool(found)


@damages("sealed")
def key_for_what_is_plain(draft: Draft, random: Random) -> bool:
    found, plain = _sealed(draft), [item for item in draft.entries if not item.seal]
    if found and plain:
        random.choice(plain).seal = random.choice(found).seal
    return bool(found and plain)


@damages("sealed")
def bit_of_a_sealed_body(draft: Draft, random: Random) -> bool | None:
    """Anywhere but in the name of the epoch, of which a court knows nothing."""

    def change(raw: bytes) -> bytes:
        return flip(raw[:1], random) + raw[1:] if random.random() < 0.2 else raw[:17] + flip(raw[17:], random)

    return _resealed(draft, change=change)


@damages("sealed")
def sealed_body_of_another_size(draft: Draft, random: Random) -> bool | None:
    return _resealed(draft, change=lambda raw: raw[: random.randrange(len(raw))])


@damages("sealed")
def sealed_for_another_place(draft: Draft, random: Random) -> bool | None:
    parts = [b"hamkor/body/1\x00", draft.network, draft.entries[0].row.key, draft.entries[0].row.made["space"] or b""]
    at = random.randrange(4)
    parts[at] = flip(parts[at], random) if parts[at] else b"x"
    return _resealed(draft, context=b"".join(parts))


@damages("sealed")
def text_in_another_form(draft: Draft, random: Random) -> bool | None:
    body = encode({"fields": {}, "type": "seizure"})
    good = encode(["record", [], body])
    ids = sorted(random.randbytes(32) for _ in range(33))
    return _resealed(draft, text=random.choice((
        good.ljust(256, b"\x00"), (good + b"\x80").ljust(256, b"\x01"), padded(good) + bytes(16), good + b"\x80",
        (good + b"\x80").ljust(1024, b"\x00"), (good + b"\x80").ljust(255, b"\x00"), bytes(256), padded(b""),
        padded(good + b"\xc0"), padded(good[:-1]), padded(b"\x93\xd9\x06" + good[2:]),
        padded(encode(["record", [], None])),
        padded(encode(["record", [], body, []])), padded(encode([b"record", [], body])), padded(encode(["", [], body])),
        padded(encode(["Record", [], body])), padded(encode(["record", ids, body])),
        padded(encode(["record", ids[1::-1], body])), padded(encode(["record", [ids[0][1:]], body])),
        *(padded(encode([kind, [], body])) for kind in ("act", "keys", "readers", "sealed", "version", "later")),
    )))  # fmt: skip


@damages("sealed")
def readers_that_are_none(draft: Draft, random: Random) -> bool | None:
    key = draft.entries[0].row.key
    good: dict[str, Any] = {"nonce": b"", "owner": None, "readers": [[key, "", "A"], [key, "", "B"]]}
    return _resealed(draft, definition=random.choice((
        b"", b"\xc1", encode(None), encode({**good, "more": 1}), encode({**good, "nonce": bytes(15)}),
        encode({**good, "owner": key[1:]}), encode({**good, "readers": []}), encode({**good, "readers": None}),
        encode({**good, "readers": good["readers"][::-1]}), encode({**good, "readers": [[key, "", "A"]] * 2}),
        encode({**good, "readers": [[key, "u", "A"]]}), encode({**good, "readers": [[key, "U", ""]]}),
        encode({**good, "readers": [[key, "", "a\u202eb"]]}), encode({**good, "readers": [[key, ""]]}),
        encode({**good, "readers": [[key, "", "o" * 201]]}), encode({**good, "readers": [[None, "", ""]]}),
        encode({**good, "readers": [[key, f"{n:03}", ""] for n in range(257)]}), encode(good) + b"\xc0",
    )))  # fmt: skip


@damages("record")
def sealed_step_without_its_key(draft: Draft, random: Random) -> bool:
    found = _sealed(draft)
    if len(found) > 1:
        random.choice(found).seal = None
    return len(found) > 1


@damages("record")
def sealed_text_of_another_kind(draft: Draft, random: Random) -> bool | None:
    body, ids = encode({"fields": {}, "type": "seizure"}), [random.randbytes(32)]
    contents = ["step", ids, body], ["record", ids, b""], ["record", [], encode({"type": "x"})]
    return _resealed(draft, text=padded(encode(random.choice(contents))))


@damages("form")
def key_in_another_form(draft: Draft, random: Random) -> bool:
    found = _sealed(draft)
    for item in random.sample(found, min(1, len(found))):
        key, definition = item.seal
        item.seal = random.choice((
            [key], [key[1:], definition], [key, None], [key, definition, None], [None, definition], [key, [definition]],
            key, {"key": key}, "key", 1, [key.hex(), definition],
        ))  # fmt: skip
    return bool(found)
