"""Ledgers and the faults that an audit finds in them (SPEC.md 3.5, 15.2, 17), for `audit.json`."""

from collections.abc import Iterator, Sequence

from protocol.codec import encode, pack, unpack_row
from protocol.entry import Entry
from protocol.message import Fork
from protocol.vectors.proof_cast import ProofScript
from protocol.vectors.vector_cast import Case, filler


class _Audited(ProofScript):
    """mia's node, and its officer ali with three records."""

    def __init__(self) -> None:
        super().__init__()
        self.certify("mia", "node", "node", "mia")
        self.certify("mia", "ali", "officer", "mia")
        self.written = self.records("ali", 3)

    def finds(self, name: str, *faults: str, counts: int | None = None, sent: int | None = None) -> Case:
        """The case. counts, sent: of ali's log, where that is not all of it."""
        case = self.case(name, {"ali": counts} if counts else {}, {}, {"ali": sent} if sent else {})
        return {"name": name, "hex": case["hex"], "root": case["root"], "faults": sorted(faults)}


def _fork(*sides: Sequence[Entry], descending: bool = False) -> Fork:
    ordered = sorted(sides, key=lambda side: side[0].id, reverse=descending)
    first, second = (tuple((entry.header, entry.signature) for entry in side) for side in ordered)
    return Fork(first[0], second[0], first[1:], second[1:])


def _forks() -> Iterator[Case]:
    """A false proof is a fault too, but it leaves the log whole."""
    one, copy = _Audited(), _Audited()
    _, second, third = one.written
    other = one.write("ali", "record", b"\x80", at=1)
    del copy.entries["ali"][1:]
    unsigned, after = copy.spoilt("ali", "record", b"\x80"), copy.records("ali", 1)[0]
    for name, fork, counts in (
        ("a fork", _fork([second], [other]), 1),
        ("a fork that a later signature proves", _fork([second], [unsigned, after]), 1),
        ("no fork: the ids descend", _fork([second], [other], descending=True), 3),
        ("no fork: one entry twice", _fork([second], [second]), 3),
        ("no fork: two seqs", _fork([second], [third]), 3),
        ("no fork: one side is not signed", _fork([second], [unsigned]), 3),
        ("no fork: the signed entry follows another", _fork([second], [unsigned, third]), 3),
    ):
        one.forks = [fork]
        yield one.finds(name, "fork", counts=counts)


def _checkpoints() -> Iterator[Case]:
    one = _Audited()
    checkpoint = one.attest("node")
    yield one.finds("a true checkpoint")
    yield one.finds("an attested entry is left out", "held-back", counts=2, sent=2)
    one.revoke("mia", "ali", 2)
    yield one.finds("an attested entry is void, and left out", counts=2, sent=2)
    one.write("node", "alarm", encode({"checkpoint": checkpoint.id, "root": filler("root")}))
    yield one.finds("an alarm about a true checkpoint", "alarm", counts=2)

    one = _Audited()
    one.attest("ali", filler("root"))
    yield one.finds("an officer's checkpoint says nothing")
    one.attest("node", filler("root"))
    yield one.finds("a checkpoint with another root", "differs")

    one = _Audited()
    one.attest("node", by="ali")
    yield one.finds("a note by another key", "checkpoint-note")
    one = _Audited()
    one.attest("node")
    del one.entries["ali"][2:]
    one.write("ali", "record", b"\x80")
    yield one.finds("another branch was attested", "parts")


def _entries() -> Iterator[Case]:
    one = _Audited()
    entry, row = one.entries["ali"][1]
    one.entries["ali"][1] = entry, bytes(pack([*unpack_row(row)[:4], [entry.body_size, entry.body_hash], row[-64:]]))
    yield one.finds("a text is absent, and nobody erased it", "missing")


def audits() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 17."""
    about = "SPEC.md 3.5, 15.2, 17. Bundles of the network in charter.json: their `root`, and the kinds of `faults`."
    return about, [*_forks(), *_checkpoints(), *_entries()], []
