"""Builders for the cases of `proof.json`: small logs, nodes that attest them, and proofs that combine both."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Final

from keys.moved import keep_moved_names
from keys.signing import Signature
from protocol.body import encode_record
from protocol.checkpoint import Attested, draft
from protocol.entry import Entry, EntryId
from protocol.merkle import inclusion_proof, tree_root
from protocol.proof import BEGIN, END, Attestation, Item, Path, Proof
from protocol.vectors.ledger_vectors import Script, signer
from protocol.vectors.vector_cast import NETWORK

PAGE: Final = f"<!DOCTYPE html>\n<title>Исбот</title>\n{BEGIN.decode()}{END.decode()}\n"
RECORD: Final = encode_record("seizure", {"amount": "1.250", "place": "Sariosiyo"})
NO_SIGNATURE: Final = Signature(bytes(64))


@dataclass
class ProofScript(Script):
    """A script that can also write checkpoints and build proofs of records."""

    # For each checkpoint, the size of every log that it attests, by the key's name.
    states: dict[EntryId, dict[str, int]] = field(default_factory=dict)

    def heads(self) -> list[Attested]:
        """Return the heads that a checkpoint written now would attest."""
        return sorted(Attested(signer(who).public, len(log), log[-1][0].id) for who, log in self.entries.items())

    def attest(
        self,
        node: str,
        root: bytes | None = None,
        *,
        by: str | None = None,
        kind: str = "checkpoint",
        space: bytes | None = None,
    ) -> Entry:
        """Let `node` write a checkpoint of all logs as they are now, and return it.

        To make an invalid one, `root` replaces the true ledger root, and `by` names another key to sign the note.
        """
        sizes = {who: len(log) for who, log in self.entries.items()}
        ledger_root = tree_root(self.leaf(who, size) for who, size in self.in_order(sizes)) if root is None else root
        [body] = draft(signer(by or node), NETWORK, ledger_root, self.heads(), None)
        entry = self.write(node, kind, body, space=space)
        self.states[entry.id] = sizes
        return entry

    def leaf(self, who: str, size: int) -> bytes:
        """Return the leaf of the ledger's Merkle tree for the first `size` entries of the log of `who`."""
        log_root = tree_root(entry.id for entry, _ in self.entries[who][:size])
        return sha256(b"\x00" + signer(who).public + size.to_bytes(8, "big") + log_root).digest()

    @staticmethod
    def in_order(sizes: dict[str, int]) -> list[tuple[str, int]]:
        """Return (name, size) of each log that is not empty, in ascending order of key."""
        return sorted(((who, size) for who, size in sizes.items() if size), key=lambda log: signer(log[0]).public)

    def path(self, checkpoint: Entry, entry: Entry, index: int) -> Path:
        """Return the Merkle path from `entry`, which is at `index` in the proof, to the root of `checkpoint`."""
        logs = self.in_order(self.states[checkpoint.id])
        leaf_index = next(number for number, (who, _) in enumerate(logs) if signer(who).public == entry.key)
        who, size = logs[leaf_index]
        ids = [log_entry.id for log_entry, _ in self.entries[who][:size]]
        leaves = [self.leaf(*log) for log in logs]
        return Path(
            index, size, tuple(inclusion_proof(ids, entry.seq)), leaf_index, tuple(inclusion_proof(leaves, leaf_index))
        )

    def attestation(self, checkpoint: Entry, entries: Sequence[Entry]) -> Attestation:
        """Return `checkpoint` as an attestation, with a path for each of `entries` that it covers."""
        sizes = {signer(who).public: size for who, size in self.states[checkpoint.id].items()}
        covered = [(index, entry) for index, entry in enumerate(entries) if entry.seq < sizes.get(entry.key, 0)]
        return Attestation(item(checkpoint), tuple(self.path(checkpoint, entry, index) for index, entry in covered))

    def named(self, ids: Iterable[EntryId]) -> list[Entry]:
        """Return the entries with these ids."""
        entries_by_id = {entry.id: entry for log in self.entries.values() for entry, _ in log}
        return [entries_by_id[entry_id] for entry_id in ids]

    def proof(self, acts: Iterable[EntryId], entries: Sequence[Entry], *checkpoints: Entry) -> Proof:
        """Return a proof of the record `entries[0]` and the steps that follow it, attested by `checkpoints`."""
        first, *steps = entries
        ordered = [first, *sorted(steps, key=lambda entry: entry.id)]
        items = tuple(item(act) for act in self.named(acts))
        attested = tuple(self.attestation(checkpoint, ordered) for checkpoint in checkpoints)
        return Proof(NETWORK, first.id, items, tuple(map(item, ordered)), attested)


def item(entry: Entry, rest: Sequence[Entry] = ()) -> Item:
    """Return `entry` as an item of a proof. `rest` are the entries after it, up to one with a valid signature."""
    return Item(entry.header, entry.signature, entry.body, tuple((later.header, later.signature) for later in rest))


class Town(ProofScript):
    """A ledger in which mia and scc each have a node and an officer.

    scc's officer was certified by an admin, and wrote `record`. `acts` holds the ids of the certificates.
    """

    def __init__(self) -> None:
        super().__init__()
        self.acts = [
            self.certify("mia", "mia node", "node", "mia"),
            self.certify("scc", "scc node", "node", "scc"),
            self.certify("mia", "mia officer", "officer", "mia"),
            self.certify("scc", "scc admin", "admin", "scc"),
            self.certify("scc admin", "scc officer", "officer", "scc"),
        ]
        self.write("scc officer", "record", encode_record("sitrep", {"text": "calm"}))
        self.record = self.write("scc officer", "record", RECORD)

    def both(self) -> tuple[Entry, Entry]:
        """Let mia's node and then scc's node write a checkpoint, and return the two."""
        return self.attest("mia node"), self.attest("scc node")

    def sound(self, *more: EntryId) -> Proof:
        """Let both nodes attest, and return a proof of `record` with the certificates and the acts in `more`."""
        return self.proof([*self.acts, *more], [self.record], *self.both())


keep_moved_names(__name__)
