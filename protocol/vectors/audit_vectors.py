"""Ledgers and the faults that an audit finds in them (SPEC.md 3.5, 15.2, 17), for `audit.json`."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256

from protocol.bundle import BundleWriter
from protocol.codec import encode, pack, unpack_row
from protocol.entry import Entry, NetworkId
from protocol.frame import Run, encode_frame
from protocol.message import Fork, Frame
from protocol.vectors.proof_cast import ProofScript
from protocol.vectors.sealed_audit_vectors import sealed_audits
from protocol.vectors.vector_cast import NETWORK, T0, Case, filler


class _Audited(ProofScript):
    """mia's node, and its officer ali with three records."""

    def __init__(self) -> None:
        super().__init__()
        self.certify("mia", "node", "node", "mia")
        self.certify("mia", "ali", "officer", "mia")
        self.written = self.records("ali", 3)

    def finds(
        self, name: str, *faults: str, counts: int | None = None, sent: int | None = None, notes: str = ""
    ) -> Case:
        """The case. counts, sent: of ali's log, where that is not all of it."""
        case = self.case(name, {"ali": counts} if counts else {}, {}, {"ali": sent} if sent else {})
        found = {"faults": sorted(faults), "notes": notes.split()}
        return {"name": name, "hex": case["hex"], "root": case["root"], **found}

    def runs(self, *runs: Run, network: NetworkId = NETWORK) -> Case:
        """A bundle with mia's log and these runs."""
        parts: list[bytes] = []
        writer = BundleWriter(parts.append, network)
        for number, run in enumerate((self.run("mia"), *runs)):
            writer.add(Frame(number, encode_frame([run], compress=False)))
        writer.close()
        return {"hex": b"".join(parts).hex()}

    def run(self, who: str, first: int = 0, end: int | None = None) -> Run:
        """Part of a log."""
        log = self.entries[who][first:end]
        return Run(log[0][0].key, first, log[0][0].prev, tuple(row for _, row in log))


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
        ("no fork: two keys", _fork([second], [one.entries["mia"][1][0]]), 3),
        ("no fork: one side is not signed", _fork([second], [unsigned]), 3),
        ("no fork: the signed entry follows another", _fork([second], [unsigned, third]), 3),
    ):
        one.forks = [fork]
        yield one.finds(name, "fork", counts=counts, notes="disputed" * (counts == 1))


def _checkpoints() -> Iterator[Case]:
    one = _Audited()
    checkpoint = one.attest("node")
    yield one.finds("a true checkpoint")
    yield one.finds("an attested entry is left out", "held-back", counts=2, sent=2)
    one.revoke("mia", "ali", 2)
    yield one.finds("an attested entry is void, and left out", counts=2, sent=2, notes="held-back")
    one.write("node", "alarm", encode({"checkpoint": checkpoint.id, "root": filler("root")}))
    yield one.finds("an alarm about a true checkpoint", "alarm", counts=2, notes="void")

    one = _Audited()
    one.attest("ali", filler("root"))
    yield one.finds("an officer's checkpoint says nothing", notes="checkpoint")
    one.attest("node", filler("root"))
    yield one.finds("a checkpoint with another root", "differs", notes="checkpoint")

    one = _Audited()
    here = bytes.fromhex(str(one.finds("")["root"]))
    one.write("node", "alarm", encode({"checkpoint": one.attest("node", filler("root")).id, "root": here}))
    yield one.finds("an alarm that is right", "differs", notes="alarm")
    one = _Audited()
    one.write("node", "checkpoint", b"\x80")
    yield one.finds("a checkpoint without its fields", "checkpoint")
    for name, hours, notes in (("an hour", 1, ""), ("two hours", 2, "clock")):
        one = _Audited()
        one.now_ms = T0 + hours * 3_600_000
        one.records("ali", 1)
        one.now_ms = T0
        one.attest("node")
        yield one.finds(f"an entry is dated {name} after a checkpoint that attests it", notes=notes)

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

    one = _Audited()
    one.now_ms = T0
    one.records("ali", 1)
    yield one.finds("a date goes back", "time")
    one = _Audited()
    one.spoilt("ali", "record", b"\x80")
    yield one.finds("the last signature fails", "signature", counts=3, notes="disputed")
    one = _Audited()
    one.write("node", "address", b"\x80")
    yield one.finds("an address without its fields", notes="malformed")
    one = _Audited()
    found = one.finds("an author without a certificate", "uncertified")
    one.records("stranger", 1)
    yield found | one.runs(one.run("ali"), one.run("stranger"))


def _runs() -> Iterator[Case]:
    one, other = _Audited(), _Audited()
    first, last = one.run("ali", 0, 1), one.run("ali", 2)
    yield one.finds("an entry is left out", "gap", counts=1) | one.runs(first, last)
    garbled = replace(one.run("ali", 1), rows=(b"\x90",))
    yield one.finds("a row is no entry", "format", counts=1) | one.runs(first, garbled)
    other.entries["ali"].clear()
    other.write("ali", "record", b"\x80")
    other.records("ali", 1)
    yield one.finds("a run follows another entry", "link", counts=1) | one.runs(first, other.run("ali", 1))
    whole = one.finds("a wrong checksum", "container")
    yield whole | {"hex": str(whole["hex"])[:-64] + bytes(32).hex()}
    empty = {"root": sha256().hexdigest()}
    yield one.finds("another network", "network") | one.runs(network=NetworkId(filler("network"))) | empty


def _earlier_audits() -> Iterator[Case]:
    one = _Audited()
    since = {"since": one.attest("node").id.hex()}
    one.records("ali", 1)
    yield one.finds("a ledger has grown since an earlier audit", notes="since") | since
    yield one.finds("what an earlier audit covered is gone", "held-back", "since", counts=2, sent=2) | since


def _sources() -> Iterator[Case]:
    def beside(other: _Audited, *faults: str, notes: str = "") -> Case:
        return {"beside": {"hex": other.finds("")["hex"], "faults": [*faults], "notes": notes.split()}}

    one, other = _Audited(), _Audited()
    yield one.finds("two sources hold the same") | beside(other)
    other.records("ali", 1)
    yield one.finds("one source lacks what another has") | beside(other, "held-back")
    one.write("ali", "record", b"\x80")
    yield one.finds("each of two sources shows one version of an entry") | beside(other, "fork")
    one.revoke("mia", "ali", 3)
    other.revoke("mia", "ali", 3)
    yield one.finds("a cutoff settles two sources' versions", counts=3, notes="void") | beside(other, notes="fork")


def audits() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 17."""
    about = (
        "SPEC.md 3.5, 15.2, 17. Bundles of the network in charter.json: `root`, and the kinds of `faults` and `notes`."
        " `since`: the checkpoint that names an earlier audit. `reader`: the seed of a key that the auditor has."
        " `beside`: a second source, and what is found when the two are compared."
    )
    groups = _forks, _checkpoints, _entries, _runs, _earlier_audits, _sources, sealed_audits
    return about, [case for cases in groups for case in cases()], []
