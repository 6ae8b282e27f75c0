"""Generate `audit.json`: ledgers, and the faults that an audit finds in them (SPEC.md 3.5, 15.2, 17)."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256

from protocol.bundle import BundleWriter
from protocol.checkpoint import parse_checkpoint, render_note
from protocol.codec import encode, pack, unpack_row
from protocol.entry import Entry, NetworkId
from protocol.frame import Run, encode_frame
from protocol.merkle import tree_root
from protocol.message import Fork, Frame
from tests.vectors.audit.sealed_audit import make_sealed_audit_cases
from tests.vectors.fixtures.proof_cast import ProofScript
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, T0, Case, filler


class _AuditedLedger(ProofScript):
    """A ledger in which the agency mia has a node, and an officer ali who has written three records."""

    def __init__(self) -> None:
        super().__init__()
        self.certify("mia", "node", "node", "mia")
        self.certify("mia", "ali", "officer", "mia")
        self.written = self.records("ali", 3)

    def audit_case(
        self,
        name: str,
        *faults: str,
        counts: int | None = None,
        sent: int | None = None,
        notes: str = "",
        altered: bool = False,
        unchecked: str = "",
    ) -> Case:
        """Return a case in which an audit of the ledger reports these faults and space-separated notes.

        `counts` is how many of ali's entries count, and `sent` how many are in the bundle. Both default to all.
        """
        case = self.case(name, {"ali": counts} if counts else {}, {}, {"ali": sent} if sent else {})
        findings = {"faults": sorted(faults), "notes": notes.split(), "altered": altered}
        unchecked_faults = {"unchecked": unchecked.split()} if unchecked else {}
        return {"name": name, "hex": case["hex"], "root": case["root"], **findings, **unchecked_faults}

    def remove_body(self, who: str, seq: int) -> None:
        entry, row = self.entries[who][seq]
        bare_row = pack([*unpack_row(row)[:4], [entry.body_size, entry.body_hash], row[-64:]])
        self.entries[who][seq] = entry, bytes(bare_row)

    def bundle_of(self, *runs: Run, network: NetworkId = NETWORK) -> Case:
        """Return the `hex` field of a case: a bundle of mia's log followed by these runs."""
        parts: list[bytes] = []
        writer = BundleWriter(parts.append, network)
        for number, run in enumerate((self.run("mia"), *runs)):
            writer.add(Frame(number, encode_frame([run], compress=False)))
        writer.close()
        return {"hex": b"".join(parts).hex()}

    def run(self, who: str, first: int = 0, end: int | None = None) -> Run:
        """Return the entries of `who` from seq `first` up to, but not including, `end`."""
        log = self.entries[who][first:end]
        return Run(log[0][0].key, first, log[0][0].prev, tuple(row for _, row in log))


def _make_fork_proof(*sides: Sequence[Entry], descending: bool = False) -> Fork:
    """Return a fork proof of two sequences of entries, ordered by the ids of their first entries."""
    ordered = sorted(sides, key=lambda side: side[0].id, reverse=descending)
    first, second = (tuple((entry.header, entry.signature) for entry in side) for side in ordered)
    return Fork(first[0], second[0], first[1:], second[1:])


def _make_fork_cases() -> Iterator[Case]:
    """Yield cases with true and false fork proofs. A false proof is a fault too, but the whole log still counts."""
    ledger = _AuditedLedger()
    copy = _AuditedLedger()
    _, second, third = ledger.written
    rival = ledger.write("ali", "record", b"\x80", at=1)
    del copy.entries["ali"][1:]
    unsigned, successor = copy.spoilt("ali", "record", b"\x80"), copy.records("ali", 1)[0]
    for name, fork, counts in (
        ("a fork", _make_fork_proof([second], [rival]), 1),
        ("a fork that a later signature proves", _make_fork_proof([second], [unsigned, successor]), 1),
        ("no fork: the ids descend", _make_fork_proof([second], [rival], descending=True), 3),
        ("no fork: one entry twice", _make_fork_proof([second], [second]), 3),
        ("no fork: two seqs", _make_fork_proof([second], [third]), 3),
        ("no fork: two keys", _make_fork_proof([second], [ledger.entries["mia"][1][0]]), 3),
        ("no fork: one side is not signed", _make_fork_proof([second], [unsigned]), 3),
        ("no fork: the signed entry follows another", _make_fork_proof([second], [unsigned, third]), 3),
    ):
        ledger.forks = [fork]
        yield ledger.audit_case(
            name, "fork", counts=counts, notes="disputed" if counts == 1 else "", altered=counts == 3
        )


def _make_checkpoint_cases() -> Iterator[Case]:
    """Yield cases with true and false checkpoints and alarms."""
    ledger = _AuditedLedger()
    checkpoint = ledger.attest("node")
    yield ledger.audit_case("a true checkpoint")
    yield ledger.audit_case("an attested entry is left out", "held-back", counts=2, sent=2)
    ledger.revoke("mia", "ali", 2)
    yield ledger.audit_case("an attested entry is void, and left out", counts=2, sent=2, notes="held-back")
    ledger.write("node", "alarm", encode({"checkpoint": checkpoint.id, "root": filler("root")}))
    yield ledger.audit_case("an alarm about a true checkpoint", "alarm", counts=2, notes="void")

    ledger = _AuditedLedger()
    ledger.attest("ali", filler("root"))
    yield ledger.audit_case("an officer's checkpoint says nothing", notes="checkpoint")
    ledger.attest("node", filler("root"))
    yield ledger.audit_case("a checkpoint with another root", "differs", notes="checkpoint")

    ledger = _AuditedLedger()
    true_root = bytes.fromhex(str(ledger.audit_case("")["root"]))
    ledger.write("node", "alarm", encode({"checkpoint": ledger.attest("node", filler("root")).id, "root": true_root}))
    yield ledger.audit_case("an alarm that is right", "differs", notes="alarm")
    ledger = _AuditedLedger()
    ledger.write("node", "checkpoint", b"\x80")
    yield ledger.audit_case("a checkpoint without its fields", "checkpoint")
    for name, hours, notes in (("an hour", 1, ""), ("two hours", 2, "clock")):
        ledger = _AuditedLedger()
        ledger.now_ms = T0 + hours * 3_600_000
        ledger.records("ali", 1)
        ledger.now_ms = T0
        ledger.attest("node")
        yield ledger.audit_case(f"an entry is dated {name} after a checkpoint that attests it", notes=notes)

    ledger = _AuditedLedger()
    ledger.attest("node", by="ali")
    yield ledger.audit_case("a note by another key", "checkpoint-note")
    ledger = _AuditedLedger()
    ledger.attest("node")
    del ledger.entries["ali"][2:]
    ledger.write("ali", "record", b"\x80")
    yield ledger.audit_case("another branch was attested", "parts")


def _make_reach_cases() -> Iterator[Case]:
    """Yield cases that say until when the nodes of each agency attest a ledger."""
    nobody: dict[str, int | None] = dict.fromkeys(sorted(ROOTS))
    ledger = _AuditedLedger()
    yield ledger.audit_case("no node attests the ledger") | {"reach": nobody}
    ledger.certify("mia", "post", "node", "mia")
    ledger.certify("scc", "gate", "node", "scc")
    dates = {}
    for hours, node in enumerate(("post", "gate", "node", "gate"), 1):
        ledger.now_ms = T0 + hours * 3_600_000
        dates[node] = ledger.attest(node).time_ms
    reach = {"reach": nobody | {"mia": dates["node"], "scc": dates["gate"]}}
    yield ledger.audit_case("each agency reaches as far as its latest node") | reach
    ledger.now_ms = T0 + 5 * 3_600_000
    ledger.records("ali", 1)
    ledger.attest("gate")
    yield ledger.audit_case("a checkpoint of missing entries reaches nowhere", "held-back", counts=3, sent=3) | reach
    ledger = _AuditedLedger()
    ledger.attest("node", filler("root"))
    yield ledger.audit_case("a false checkpoint reaches nowhere", "differs") | {"reach": nobody}
    ledger = _AuditedLedger()
    ledger.attest("node")
    ledger.spoilt("ali", "record", b"\x80")
    case = ledger.audit_case("nobody attests an altered source", "signature", counts=3, notes="disputed", altered=True)
    yield case | {"reach": None}


def _make_entry_cases() -> Iterator[Case]:
    """Yield cases in which one entry lacks its body, or has a wrong date, signature, form or author."""
    ledger = _AuditedLedger()
    ledger.remove_body("ali", 1)
    yield ledger.audit_case("a text is absent, and nobody erased it", "missing")
    ledger = _AuditedLedger()
    ledger.certify("mia", "vali", "officer", "mia")
    ledger.remove_body("mia", 2)
    yield ledger.audit_case("an act lacks its body", "missing", altered=True)

    ledger = _AuditedLedger()
    ledger.now_ms = T0
    ledger.records("ali", 1)
    yield ledger.audit_case("a date goes back", "time")
    ledger = _AuditedLedger()
    ledger.spoilt("ali", "record", b"\x80")
    yield ledger.audit_case("the last signature fails", "signature", counts=3, notes="disputed", altered=True)
    ledger.records("ali", 1)
    yield ledger.audit_case("a signature fails, and a later one covers it", "signature")
    ledger = _AuditedLedger()
    ledger.write("node", "address", b"\x80")
    yield ledger.audit_case("an address without its fields", notes="malformed")
    ledger = _AuditedLedger()
    case = ledger.audit_case("an author without a certificate", "uncertified", unchecked="uncertified")
    ledger.records("stranger", 1)
    yield case | ledger.bundle_of(ledger.run("ali"), ledger.run("stranger"))
    ledger = _AuditedLedger()
    ledger.attest("node")
    del ledger.entries["mia"][1:]
    case = ledger.audit_case("an attested certificate is left out", "held-back", "uncertified", unchecked="uncertified")
    leaves = (ledger.leaf(who, size) for who, size in ledger.in_order({"mia": 1, "node": 1}))
    yield case | {"root": tree_root(leaves).hex()}


def _make_run_cases() -> Iterator[Case]:
    """Yield cases in which the bundle's runs, checksum or network id are wrong."""
    ledger = _AuditedLedger()
    other = _AuditedLedger()
    first, last = ledger.run("ali", 0, 1), ledger.run("ali", 2)
    yield ledger.audit_case("an entry is left out", "gap", counts=1, altered=True) | ledger.bundle_of(first, last)
    case = ledger.audit_case("only the newer entries were exported", "gap") | ledger.bundle_of(last)
    yield case | {"root": tree_root([ledger.leaf("mia", 2)]).hex()}
    garbled = replace(ledger.run("ali", 1), rows=(b"\x90",))
    yield ledger.audit_case("a row is no entry", "format", counts=1, altered=True) | ledger.bundle_of(first, garbled)
    other.entries["ali"].clear()
    other.write("ali", "record", b"\x80")
    other.records("ali", 1)
    yield ledger.audit_case("a run follows another entry", "link", counts=1) | ledger.bundle_of(
        first, other.run("ali", 1)
    )
    case = ledger.audit_case("a wrong checksum", "container", altered=True)
    yield case | {"hex": str(case["hex"])[:-64] + bytes(32).hex()}
    empty_root = {"root": sha256().hexdigest()}
    yield (
        ledger.audit_case("another network", "network")
        | ledger.bundle_of(network=NetworkId(filler("network")))
        | empty_root
    )


def _make_earlier_audit_cases() -> Iterator[Case]:
    """Yield cases that compare a ledger with the checkpoint of an earlier audit."""
    ledger = _AuditedLedger()
    since = {"since": ledger.attest("node").id.hex()}
    ledger.records("ali", 1)
    yield ledger.audit_case("a ledger has grown since an earlier audit", notes="since") | since
    yield ledger.audit_case("what an earlier audit covered is gone", "held-back", "since", counts=2, sent=2) | since


def _make_absent_checkpoint_cases() -> Iterator[Case]:
    """Yield cases in which a source lacks the checkpoint that names an earlier audit."""

    def note_by(who: str, signed_by: str | None = None) -> Case:
        checkpoint = _AuditedLedger().attest(who, by=signed_by)
        return {"since_note": render_note(checkpoint.key, NETWORK, parse_checkpoint(checkpoint.body or b"")).decode()}

    no_verdict = {"no_verdict": True}
    ledger = _AuditedLedger()
    yield ledger.audit_case("a source ends before a signed note", "since") | note_by("node")
    yield ledger.audit_case("a source ends before the certificate of a note's node", "since") | note_by("post")
    yield ledger.audit_case("a note that its node did not sign proves nothing") | note_by("node", "ali") | no_verdict
    yield ledger.audit_case("an officer's note proves nothing") | note_by("ali") | no_verdict
    yield ledger.audit_case("an unknown id proves nothing") | {"since": filler("checkpoint").hex()} | no_verdict
    ledger.attest("node")
    yield ledger.audit_case("a source has the checkpoint of a note", notes="since") | note_by("node")
    ledger.revoke("mia", "node", 1)
    del ledger.entries["node"]
    yield ledger.audit_case("a source ends before a note that a cutoff leaves valid", "since") | note_by("node")
    ledger = _AuditedLedger()
    ledger.revoke("mia", "node", 0)
    yield ledger.audit_case("a void checkpoint need not be in a source") | note_by("node") | no_verdict


def _make_second_source_cases() -> Iterator[Case]:
    """Yield cases that compare two copies of a ledger."""

    def second_source(other: _AuditedLedger, *faults: str, notes: str = "") -> Case:
        return {"beside": {"hex": other.audit_case("")["hex"], "faults": [*faults], "notes": notes.split()}}

    ledger = _AuditedLedger()
    other = _AuditedLedger()
    yield ledger.audit_case("two sources hold the same") | second_source(other)
    other.records("ali", 1)
    yield ledger.audit_case("one source lacks what another has") | second_source(other, "held-back")
    ledger.write("ali", "record", b"\x80")
    yield ledger.audit_case("each of two sources shows one version of an entry") | second_source(other, "fork")
    altered = _AuditedLedger()
    altered.records("ali", 1)
    altered.spoilt("node", "record", b"\x80")
    yield ledger.audit_case("an altered row in another log hides no fork") | second_source(altered, "fork")
    altered = _AuditedLedger()
    altered.spoilt("ali", "record", b"\x80")
    yield ledger.audit_case("an altered row is no fork, and nothing is held back") | second_source(altered)
    ledger.revoke("mia", "ali", 3)
    other.revoke("mia", "ali", 3)
    yield ledger.audit_case("a cutoff settles two sources' versions", counts=3, notes="void") | second_source(
        other, notes="fork"
    )


def make_audit_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `audit.json` (SPEC.md 17)."""
    about = (
        "SPEC.md 3.5, 15.2, 17. Bundles of the network in charter.json: `root`, and the kinds of `faults` and `notes`."
        " `since`: the checkpoint that names an earlier audit, or `since_note`: its signed note; with `no_verdict`, the"
        " auditor refuses it. `unchecked`: the kinds of faults that are no evidence against a key, since entries are"
        " missing. `reader`: the seed of a key that the auditor has."
        " `beside`: a second source, and what is found when the two are compared."
        " `altered`: the source was changed after signing; false if absent. `reach`: until when each agency attests it."
    )
    groups = (
        _make_fork_cases,
        _make_checkpoint_cases,
        _make_reach_cases,
        _make_entry_cases,
        _make_run_cases,
        _make_earlier_audit_cases,
        _make_absent_checkpoint_cases,
        _make_second_source_cases,
        make_sealed_audit_cases,
    )
    return about, [case for make_cases in groups for case in make_cases()], []
