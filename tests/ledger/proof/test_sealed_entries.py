"""A court is shown one sealed record: that text, for whom it was, and nothing that opens anything else."""

from dataclasses import replace
from typing import Any

import pytest

from keys.errors import FormatError, LocalError
from ledger.compartments.encryption import read_sealed
from ledger.compartments.proof_keys import seal_of
from ledger.compartments.ring import Ring
from ledger.proof.build import build_proof
from ledger.proof.summary import proof_view
from ledger.proof.verdict import verify_file, verify_proof
from node.reports.proof import render_proof
from protocol import verify_proof as single_file
from protocol.body import encode_record, encode_step
from protocol.compartment import Definition, Grantee, definition
from protocol.entry import Entry, EntryId
from protocol.proof import Proof, Seal, encode_payload, write_proof
from protocol.sealed_body import contents, context_of, open_content
from sim.machines.founding import found
from tests.support.ledgers import World
from tests.support.report_page import Page

WORD, OTHER = "Zarafshonlik", "Qarshilik"


class Court(World):
    """Two sealed records by one officer for the same readers, the first with two steps; nodes of all attest them."""

    def __post_init__(self) -> None:
        super().__post_init__()
        self.nodes = [self.certify(self.key(name), "node", name) for name in ("mia", "ncdc", "scc")]
        self.officer = self.certify(self.key("mia"), "officer", "mia", "Karimov")
        self.where = definition([Grantee(self.key("mia").public), Grantee(self.key("scc").public, name="Saidova")])
        self.record, self.other = self.seal(
            self.officer, self.where, *(contents("record", (), encode_record("intel", {"narrative": text}))
                                        for text in (WORD, OTHER))
        )  # fmt: skip
        self.steps = self.seal(
            self.officer, self.where,
            *(contents("step", [self.record], encode_step(self.record, "comment", {"text": text})) for text in "ab"),
        )  # fmt: skip
        for node in self.nodes:
            self.checkpoint(node)

    def entry(self, known: EntryId) -> Entry:
        entry = self.ledger.entry(known)
        assert entry is not None
        return entry

    def seal_of(self, known: EntryId) -> Seal:
        return seal_of(self.held(), Ring(self.officer), self.entry(known))

    def proof(self, *steps: EntryId) -> Proof:
        return build_proof(self.ledger, self.record, steps, {one: self.seal_of(one) for one in (self.record, *steps)})


@pytest.fixture(scope="module")
def court() -> Court:
    return Court()


def page_of(court: Court, proof: Proof) -> str:
    return render_proof(proof_view(verify_proof(proof, court.charter), court.charter), "proof.html", str, "en")


def test_a_court_reads_the_record_and_the_steps_that_it_is_shown(court: Court) -> None:
    proof = court.proof(court.steps[0])
    raw = write_proof(page_of(court, proof), proof)
    verdict = verify_file(raw, court.charter)
    assert (verdict.verdict, [one.entry.kind for one in verdict.entries]) == ("proven", ["record", "step"])
    assert verdict.to_json()["entries"][0]["sealed"] is True  # type: ignore[index]
    charter = found(court.name)
    assert single_file.check(raw, charter) == verdict.to_json()
    told = single_file.as_text(single_file.examine(raw, charter))
    assert WORD in told
    assert "sealed for " in told
    assert "mia, scc Saidova" in told or "scc Saidova, mia" in told


def test_the_page_says_that_it_was_sealed_and_for_whom(court: Court) -> None:
    alone, more = (" ".join(Page(page_of(court, proof)).words) for proof in (court.proof(), court.proof(*court.steps)))
    for text in (alone, more):
        assert WORD in text
        assert "This text was first sealed for these readers" in text
        assert "all people of mia" in text
        assert "Saidova (scc)" in text
    assert "the key that decrypts this text" in alone
    assert "contains 3 keys" in more


def test_of_a_plain_step_nobody_says_that_it_was_sealed(court: Court) -> None:
    step = court.step(court.officer, court.record, "comment", text="open")
    proof = build_proof(court.ledger, court.record, [step], {court.record: court.seal_of(court.record)})
    text = " ".join(Page(page_of(court, proof)).words)
    assert "1 of the 2 texts in this proof were first sealed for these readers" in text


def test_a_plain_step_changes_nothing_in_a_sealed_record(court: Court) -> None:
    step = court.step(court.officer, court.record, "amend", set={"narrative": "boshqa"})
    proof = build_proof(court.ledger, court.record, [step], {court.record: court.seal_of(court.record)})
    view: Any = proof_view(verify_proof(proof, court.charter), court.charter)
    assert [value["value"] for field in view["fields"] for value in field["values"]] == [WORD]
    assert [(one["step"], one["state"]) for one in view["steps"]] == [("amend", "apart")]


def test_what_is_shown_opens_nothing_else(court: Court) -> None:
    payload = encode_payload(court.proof())
    held, ring = court.held(), Ring(court.officer)
    [secrets] = [ring.secrets(held, space) for space in held.epochs]
    assert not any(secret in payload for secret in secrets.values())
    assert court.officer.seed not in payload
    key = court.seal_of(court.record).key
    for known in (court.other, *court.steps):
        entry = court.entry(known)
        assert entry.space is not None
        with pytest.raises(FormatError, match="the body was sealed with another key"):
            open_content(
                entry.body or b"", key, context_of(held.network_id, entry.key, court.where.space(held.network_id))
            )
        assert read_sealed(held, ring, entry).kind in ("record", "step")  # type: ignore[union-attr]


def test_no_other_text_can_be_shown_as_that_record(court: Court) -> None:
    proof, other = court.proof(), court.seal_of(court.other)
    [item] = proof.entries
    seal = court.seal_of(court.record)
    for wrong in (
        other, replace(seal, definition=definition([Grantee(court.key("scc").public)]).raw),
        replace(seal, key=bytes([seal.key[0] ^ 1]) + seal.key[1:]),
    ):  # fmt: skip
        assert verify_proof(replace(proof, entries=(replace(item, seal=wrong),)), court.charter).reason == "sealed"
    assert verify_proof(replace(proof, entries=(replace(item, seal=None),)), court.charter).reason == "record"


def test_without_a_key_there_is_no_proof_of_it(court: Court) -> None:
    with pytest.raises(LocalError, match="not a record that can be read on this node"):
        build_proof(court.ledger, court.record, ())


def test_lists_with_an_owner_say_that_they_can_change(court: Court) -> None:
    mine = court.key("mia").public
    where: Definition = definition([Grantee(mine), Grantee(mine, "imt-4")], owner=mine, nonce=bytes(16))
    [known] = court.seal(court.officer, where, contents("record", (), encode_record("intel", {"narrative": WORD})))
    proof = build_proof(court.ledger, known, (), {known: court.seal_of(known)})
    text = " ".join(Page(page_of(court, proof)).words)
    assert "the people of mia in imt-4" in text
    assert "mia can add and remove readers" in text
