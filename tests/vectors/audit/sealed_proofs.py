"""Proofs of sealed entries for `proof.json`: valid ones, and one for each fault (SPEC.md 16, check 8)."""

from collections.abc import Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Any, Final

from keys.sealing import NONCE_BYTES, Secret, derived, encrypt
from protocol.body import encode_step
from protocol.codec import encode
from protocol.compartment import Grantee, Space, definition
from protocol.entry import Entry, EntryId, NetworkId
from protocol.proof import Proof, Seal
from protocol.sealed_body import COMMITMENT, body_key, context_of, padded_size
from protocol.sealed_keys import epoch_name
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.proof_cast import RECORD, Town
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, filler

SCC, MIA = ROOTS["scc"].public, ROOTS["mia"].public
READERS: Final = definition([Grantee(SCC), Grantee(MIA, "imt-4"), Grantee(MIA, name="Karimov A.")])
OTHERS: Final = definition([Grantee(SCC)])
OWNED: Final = definition([Grantee(SCC)], owner=SCC, nonce=filler("nonce", 16))
EPOCH: Final = Secret(filler("epoch"))


class SealedTown(Town):
    """A `Town` with sealed entries. `seals` holds the key and the definition that disclose each of them."""

    def __init__(self) -> None:
        super().__init__()
        self.seals: dict[EntryId, Seal] = {}

    def seal(
        self,
        kind: str,
        body: bytes,
        refs: Sequence[EntryId] = (),
        *,
        readers: bytes = READERS.raw,
        text: bytes | None = None,
        network: NetworkId = NETWORK,
        author: str = "scc officer",
        first: bytes = b"\x01",
    ) -> Entry:
        """Let scc's officer write a sealed entry, and return it.

        The keyword arguments allow for faults. `readers` is the encoded definition, `text` replaces the padded
        plaintext, `network` and `author` name the log that it is sealed for, and `first` is the version byte.
        """
        space = Space(sha256(b"hamkor/space/1\x00" + NETWORK + readers).digest())
        context = context_of(network, signer(author).public, space)
        nonce = filler(f"nonce {len(self.seals)}", NONCE_BYTES)
        if text is None:
            text = padded(encode([kind, sorted(refs), body]))
        start = first + epoch_name(EPOCH, space) + nonce
        key = Secret(body_key(start + bytes(32), EPOCH, context))
        sealed = start + derived(key, COMMITMENT) + encrypt(key, nonce, context, text)
        entry = self.write("scc officer", "sealed", sealed, space=space)
        self.seals[entry.id] = Seal(key, readers)
        return entry

    def seal_alone(self, **options: Any) -> Proof:
        """Seal one record with these options of `seal`, and return its proof."""
        return self.shown(self.seal("record", RECORD, **options))

    def shown(self, *entries: Entry) -> Proof:
        """Return a proof of the record `entries[0]` and its steps, with the keys of those that are sealed."""
        proof = self.proof(self.acts, entries, *self.both())
        items = tuple(replace(item, seal=self.seals.get(item.id)) for item in proof.entries)
        return replace(proof, entries=items)


def padded(text: bytes) -> bytes:
    """Return `text` with the end mark and the zeros that sealing requires."""
    return (text + b"\x80").ljust(padded_size(len(text) + 1), b"\x00")


def sound_sealed() -> dict[str, Proof]:
    """Return valid proofs of sealed entries by case name. All are by scc's officer, and attested by two agencies."""
    town = SealedTown()
    first = town.seal("record", RECORD)
    proofs = {"a record that was sealed": town.shown(first)}
    town = SealedTown()
    first = town.seal("record", RECORD)
    steps = [town.seal("step", encode_step(first.id, "comment", {"text": "2" * size}), [first.id]) for size in (1, 999)]
    steps.append(town.write("scc officer", "step", encode_step(first.id, "comment", {}), [first.id]))
    proofs["a sealed record, steps on it sealed and plain"] = town.shown(first, *steps)
    town = SealedTown()
    step = town.seal("step", encode_step(town.record.id, "comment", {}), [town.record.id], readers=OWNED.raw)
    proofs["a plain record, a step on it sealed, its readers' list with an owner"] = town.shown(town.record, step)
    return proofs


def refused_sealed() -> dict[str, Proof]:
    """Return proofs that must be refused with the reason `sealed`, by case name."""
    town = SealedTown()
    first = town.seal("record", RECORD)
    other = town.seal("step", encode_step(first.id, "comment", {}), [first.id])
    good = town.shown(first)
    [item] = good.entries
    seal = town.seals[first.id]

    def with_item_changed(**changes: Any) -> Proof:
        return replace(good, entries=(replace(item, **changes),))

    plain = town.shown(town.record)
    proofs = {
        "the key of another body": with_item_changed(seal=town.seals[other.id]),
        "a key with one bit changed": with_item_changed(
            seal=replace(seal, key=bytes([seal.key[0] ^ 1]) + seal.key[1:])
        ),
        "the secret of all bodies instead of one key": with_item_changed(seal=replace(seal, key=EPOCH)),
        "for others than it was sealed for": with_item_changed(seal=replace(seal, definition=OTHERS.raw)),
        "a sealed body withheld": with_item_changed(body=None),
        "a key for what is plain": replace(plain, entries=(replace(plain.entries[0], seal=seal),)),
    }
    text = encode(["record", [], RECORD])
    ids = sorted(filler(f"entry {number}") for number in range(2))
    texts = {
        "no end mark": text.ljust(256, b"\x00"),
        "a padding of ones": (text + b"\x80").ljust(256, b"\x01"),
        "padded to more than it needs": padded(text) + bytes(16),
        "padded to less than 256": text + b"\x80",
        "nothing but zeros": bytes(256),
        "a text in a longer form": padded(b"\x93\xd9\x06record" + text[8:]),
        "a text of four": padded(encode(["record", [], RECORD, None])),
        "a text that is no array": padded(encode({"record": RECORD})),
        "a body in text": padded(encode(["record", [], "x"])),
        "no kind": padded(encode(["", [], RECORD])),
        "refs out of order": padded(encode(["record", ids[::-1], RECORD])),
        "33 refs": padded(encode(["record", sorted(filler(f"entry {number}") for number in range(33)), RECORD])),
        "an act that was sealed": padded(encode(["act", [], RECORD])),
        "a kind that nobody knows yet": padded(encode(["later", [], RECORD])),
    }
    wrongly_sealed = {name: SealedTown().seal_alone(text=plaintext) for name, plaintext in texts.items()}
    wrongly_sealed |= {
        "sealed in another way": SealedTown().seal_alone(first=b"\x02"),
        "a body of another log": SealedTown().seal_alone(author="mia officer"),
        "a body of another network": SealedTown().seal_alone(network=NetworkId(filler("network"))),
        "for nobody": SealedTown().seal_alone(readers=encode({"nonce": b"", "owner": None, "readers": []})),
        "for readers out of order": SealedTown().seal_alone(
            readers=encode({"nonce": b"", "owner": None, "readers": [[SCC, "", "B"], [SCC, "", "A"]]})
        ),
        "for a circle that is a person": SealedTown().seal_alone(
            readers=encode({"nonce": b"", "owner": None, "readers": [[SCC, "imt-4", "A"]]})
        ),
    }
    return proofs | wrongly_sealed
