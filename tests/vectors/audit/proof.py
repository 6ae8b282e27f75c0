"""Generate `proof.json`. The accepted proofs are here, with verdicts that are written out, not computed."""

from dataclasses import replace

from protocol.acts import Admit, Propose, Rekey, Remove, Threshold, Unit
from protocol.body import encode_step
from protocol.charter import Agency
from protocol.codec import unpack_row
from protocol.entry import Entry
from protocol.proof import Item, Proof, write_proof
from tests.vectors.audit.erased_proofs import sound_erased
from tests.vectors.audit.proof_refusals import file_case, refused_proofs
from tests.vectors.audit.sealed_proofs import sound_sealed
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.proof_cast import PAGE, RECORD, ProofScript, Town, item
from tests.vectors.fixtures.vector_cast import NETWORK, Case


def proofs() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `proof.json` (SPEC.md 16)."""
    valid = [
        *_make_basic_cases(),
        *_make_log_cases(),
        *_make_council_cases(),
        *_make_sealed_cases(),
        *_make_erased_cases(),
        *_make_correction_cases(),
    ]
    about = (
        "SPEC.md 16. `file` is the proof's file (or `hex`, where that is not UTF-8), `result` what it comes to, or"
        " `reason` why it is refused; the charter"
        " is that of charter.json. Some have `fields`: the values that stand by the attested entries."
    )
    return about, valid, refused_proofs()


def _make_valid_case(name: str, proof: Proof, *attested: tuple[str, str], threshold: int = 2, page: str = PAGE) -> Case:
    """Return the case of an accepted proof, with its expected result.

    `attested` has a pair for each entry: its author's agency, and the space-separated agencies that attest it.
    """
    rows = []
    for proof_item, (agency, names) in zip(proof.entries, attested, strict=True):
        author = _get_author_key(proof_item)
        row: Case = {"id": proof_item.id.hex(), "author": author.hex(), "agency": agency, "agencies": names.split()}
        if proof_item.seal:
            row["sealed"] = True
        kind = unpack_row(proof_item.header)[5]
        if kind == "erasure":
            row |= {"ground": "court", "reason": "as ordered"}
        rows.append(row)
    proven = len(attested[0][1].split()) >= threshold
    result = {
        "verdict": "proven" if proven else "unproven",
        "reason": None if proven else "threshold",
        "network": NETWORK.hex(),
        "record": proof.record.hex(),
        "threshold": threshold,
        "entries": rows,
    }
    result |= {"erased": True} if proof.erased else {}
    return {"name": name, **file_case(write_proof(page, proof)), "result": result}


def _get_author_key(proof_item: Item) -> bytes:
    key = unpack_row(proof_item.header)[1]
    assert isinstance(key, bytes)
    return key


def _make_basic_cases() -> list[Case]:
    """Return cases with different numbers of steps and attesting nodes."""
    cases = []
    script = ProofScript()
    record = script.write("ncdc", "record", RECORD)
    cases.append(_make_valid_case("by a root key, attested by nobody", script.proof([], [record]), ("ncdc", "")))
    town = Town()
    cases.append(_make_valid_case("attested by nodes of two agencies", town.sound(), ("scc", "mia scc")))
    cases.append(_make_valid_case("in another page", town.sound(), ("scc", "mia scc"), page=f"\ufeff«{PAGE}»</script>"))
    town = Town()
    step = town.write("mia officer", "step", encode_step(town.record.id, "comment", {"text": "2"}), [town.record.id])
    first = town.attest("mia node")
    own_step = town.write("scc officer", "step", encode_step(town.record.id, "tag", {"add": ["x"]}), [town.record.id])
    last = town.attest("scc node")
    proof = town.proof(town.acts, [town.record, step, own_step], first, last)
    attested_by_id = {town.record.id: ("scc", "mia scc"), step.id: ("mia", "mia scc"), own_step.id: ("scc", "scc")}
    cases.append(
        _make_valid_case(
            "steps by two agencies, attested in part",
            proof,
            *(attested_by_id[proof_item.id] for proof_item in proof.entries),
        )
    )
    step_index = next(number for number, proof_item in enumerate(proof.entries) if proof_item.id == step.id)
    entries = (
        *proof.entries[:step_index],
        replace(proof.entries[step_index], body=None),
        *proof.entries[step_index + 1 :],
    )
    withheld = replace(proof, entries=entries)
    cases.append(
        _make_valid_case(
            "a step's body withheld", withheld, *(attested_by_id[proof_item.id] for proof_item in proof.entries)
        )
    )
    town = Town()
    certificate = town.certify("scc", "scc node 2", "node", "scc")
    proof = town.proof([*town.acts, certificate], [town.record], town.attest("scc node"), town.attest("scc node 2"))
    cases.append(_make_valid_case("by two nodes of one agency", proof, ("scc", "scc")))
    town = Town()
    twice = town.attest("mia node"), town.attest("mia node"), town.attest("scc node")
    cases.append(
        _make_valid_case("by one node twice", town.proof(town.acts, [town.record], *twice), ("scc", "mia scc"))
    )
    return cases


def _make_log_cases() -> list[Case]:
    """Return cases that vary the author's log: later signatures, its length, and revocations."""
    cases = []
    town = Town()
    town.spoilt("scc officer", "record", RECORD)
    spoilt = town.spoilt("scc officer", "record", RECORD)
    rest = [town.spoilt("scc officer", "record", RECORD), *town.records("scc officer", 1)]
    proof = town.proof(town.acts, [spoilt], *town.both())
    proof = replace(proof, entries=(item(spoilt, rest),))
    cases.append(_make_valid_case("signed by an entry two after it", proof, ("scc", "mia scc")))
    town = Town()
    proof = replace(town.sound(), entries=(item(town.record, town.records("scc officer", 2)),))
    cases.append(_make_valid_case("followed by others without need", proof, ("scc", "mia scc")))
    town = Town()
    town.records("scc officer", 300)
    late = town.records("scc officer", 1)[0]
    town.records("scc officer", 7)
    proof = town.proof(town.acts, [late], *town.both())
    cases.append(_make_valid_case("in a long log", proof, ("scc", "mia scc")))
    town = Town()
    revocation = town.revoke("scc", "scc officer", 2)
    cases.append(_make_valid_case("the author revoked at the record", town.sound(revocation), ("scc", "mia scc")))
    town = Town()
    town.records("scc officer", 3)
    revocations = [town.revoke("scc admin", "scc officer", 5), town.revoke("scc", "scc officer", 4)]
    cases.append(_make_valid_case("revoked twice, by an admin too", town.sound(*revocations), ("scc", "mia scc")))
    town = Town()
    unit = town.act("scc admin", Unit("imt-4", "Team 4", ("UZ-SU",)))
    cases.append(_make_valid_case("with a unit", town.sound(unit), ("scc", "mia scc")))
    town = Town()
    checkpoint = town.attest("scc node")
    proof = town.proof(town.acts, [town.record], checkpoint)
    cases.append(_make_valid_case("by its author's agency alone", proof, ("scc", "scc")))
    return cases


def _make_council_cases() -> list[Case]:
    """Return cases in which the council has changed the members, the threshold or a root key."""
    cases = []
    town = Town()
    votes = town.decide(Admit(Agency("sss", "SSS", signer("sss").public)), "mia", "scc")
    node = town.certify("sss", "sss node", "node", "sss")
    proof = town.proof([*town.acts, *votes, node], [town.record], town.attest("mia node"), town.attest("sss node"))
    cases.append(_make_valid_case("attested by an agency that was admitted", proof, ("scc", "mia sss")))
    town = Town()
    votes = town.decide(Threshold(1), "mia", "ncdc")
    proof = town.proof([*town.acts, *votes], [town.record], town.attest("mia node"))
    cases.append(_make_valid_case("a threshold of one by now", proof, ("scc", "mia"), threshold=1))
    town = Town()
    votes = [town.act("mia", Propose(Threshold(3)))]
    cases.append(_make_valid_case("a proposal that did not pass", town.sound(*votes), ("scc", "mia scc")))
    town = Town()
    late = town.certify("scc", "scc officer 2", "officer", "scc")
    record = town.write("scc", "record", RECORD)
    votes = town.decide(Rekey("scc", signer("scc second").public, record.seq, record.id), "mia", "ncdc")
    new = town.certify("scc second", "scc node 2", "node", "scc")
    proof = town.proof([*town.acts, late, *votes, new], [record], town.attest("mia node"), town.attest("scc node 2"))
    cases.append(_make_valid_case("by a root key that was replaced, below its end", proof, ("scc", "mia scc")))
    town = Town()
    checkpoints = town.both()
    cutoffs = tuple(
        sorted(
            (
                town.cutoff("scc officer", 2),
                town.cutoff("scc node", 1),
                town.cutoff("scc admin", 1),
                town.cutoff("scc", 2),
            ),
            key=lambda cutoff: cutoff.key,
        )
    )
    votes = town.decide(Remove("scc", cutoffs), "mia", "ncdc")
    proof = town.proof([*town.acts, *votes], [town.record], *checkpoints)
    cases.append(_make_valid_case("by an agency that was removed since", proof, ("scc", "mia")))
    return cases


def _make_correction_cases() -> list[Case]:
    """Return cases about which steps make the record that is proven."""
    town = Town()
    record = town.record.id

    def correct(who: str, **fields: str) -> Entry:
        return town.write(who, "step", encode_step(record, "amend", {"set": fields}), [record])

    attested = [correct("scc officer", place="Termiz"), correct("scc officer", place="Denov")]
    proposal = correct("mia officer", amount="9")
    first = town.attest("mia node")
    late = correct("scc officer", amount="0.001")
    second = town.attest("scc node")
    cases = []
    for name, more, amount in (
        ("a correction that too few agencies attest changes nothing", [], "1.250"),
        ("it counts once enough of them do", [town.attest("mia node")], "0.001"),
    ):
        proof = town.proof(town.acts, [town.record, *attested, proposal, late], first, second, *more)
        rows = {proposal.id: ("mia", "mia scc"), late.id: ("scc", "mia scc" if more else "scc")}
        case = _make_valid_case(name, proof, *(rows.get(entry.id, ("scc", "mia scc")) for entry in proof.entries))
        cases.append(case | {"fields": {"amount": [amount], "place": ["Denov"]}})
    return cases


def _make_sealed_cases() -> list[Case]:
    attested = "scc", "mia scc"
    return [_make_valid_case(name, proof, *[attested] * len(proof.entries)) for name, proof in sound_sealed().items()]


def _make_erased_cases() -> list[Case]:
    attested = "scc", "mia scc"
    return [_make_valid_case(name, proof, *[attested] * len(proof.entries)) for name, proof in sound_erased().items()]
