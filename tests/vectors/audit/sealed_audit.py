"""More cases for `audit.json`: what an audit finds in sealed entries, with or without a reader's key (SPEC.md 17)."""

from collections.abc import Iterator, Sequence
from typing import Final

from keys.sealing import Secret, seal_secret, sealing_public
from protocol.body import encode_record
from protocol.compartment import Grantee, definition, encode_readers
from protocol.entry import EntryId
from protocol.sealed_body import contents, context_of, seal_content
from protocol.sealed_keys import Keys, encode_keys, epoch_name, proof_of
from tests.vectors.fixtures.ledger import Script, signer
from tests.vectors.fixtures.vector_cast import NETWORK, ROOTS, Case, filler

_READERS: Final = definition([Grantee(ROOTS["mia"].public)])
_SPACE: Final = _READERS.space(NETWORK)
_SECRET, _ANOTHER = Secret(filler("audited key")), Secret(filler("another key"))


class _SealedScript(Script):
    """A ledger with a compartment for mia's officers ali and bek. scc's officer dilya is not a reader."""

    def __init__(self) -> None:
        super().__init__()
        for agency, who in (("mia", "ali"), ("mia", "bek"), ("scc", "dilya")):
            self.certify(agency, who, "officer", agency, consenting=True)
        self.write("ali", "readers", encode_readers(_READERS))

    def share_key(self, who: str = "ali", to: str = "ali bek", wrong: str = "") -> None:
        """Let `who` make the key and seal it to the space-separated names in `to`.

        `wrong` names a reader whose box holds another key, or is "proof" for a proof of another key.
        """
        author, boxes = signer(who).public, {}
        for reader in to.split():
            public = sealing_public(signer(reader).public)
            box = public and seal_secret(_ANOTHER if reader == wrong else _SECRET, author, public)
            boxes[signer(reader).public] = box or b""
        proof = proof_of(_ANOTHER if wrong == "proof" else _SECRET, author)
        keys = Keys(epoch_name(_SECRET, _SPACE), boxes, made=(), proof=proof)
        self.write(who, "keys", encode_keys(keys), space=_SPACE)

    def seal_record(self, refs: Sequence[EntryId] = (), sealed_by: str = "ali") -> None:
        """Let ali write a record that is sealed under the key for the log of `sealed_by`."""
        context = context_of(NETWORK, signer(sealed_by).public, _SPACE)
        content = contents("record", (), encode_record("intel", {"text": "calm"}))
        self.write("ali", "sealed", seal_content(content, _SECRET, _SPACE, context, bytes), refs, space=_SPACE)

    def audit_case(self, name: str, *faults: str, reader: str = "", notes: str = "") -> Case:
        """Return a case in which an audit, with the key of `reader` if given, reports these faults and notes."""
        case = self.case(name, {}, {})
        key = {"reader": signer(reader).seed.hex()} if reader else {}
        findings = {"faults": [*faults], "notes": notes.split()}
        return {"name": name, "hex": case["hex"], "root": case["root"], **key, **findings}


def make_sealed_audit_cases() -> Iterator[Case]:
    """Yield the cases of `audit.json` that have sealed entries."""
    script = _SealedScript()
    script.share_key()
    script.seal_record()
    yield script.audit_case("all that is sealed opens", reader="bek")
    script.seal_record(sealed_by="bek")
    yield script.audit_case("a body that does not open", "sealed", reader="bek")
    yield script.audit_case("a body that does not open, without a reader's key")

    script = _SealedScript()
    script.share_key(wrong="bek")
    yield script.audit_case("another reader's box is wrong", "boxes", reader="ali")
    yield script.audit_case("the reader's own box is wrong", "boxes", reader="bek")
    script = _SealedScript()
    script.share_key(to="ali bek dilya")
    yield script.audit_case("a box is for somebody who never read there", "given", reader="bek")
    yield script.audit_case("a box is for somebody who never read there, without a reader's key", notes="given")

    script = _SealedScript()
    script.share_key("dilya", wrong="proof")
    yield script.audit_case("somebody offers a key that they do not have", reader="bek", notes="boxes")
    script = _SealedScript()
    script.share_key("dilya")
    script.seal_record()
    yield script.audit_case("a reader seals under an outsider's key", notes="foreign")

    script = _SealedScript()
    script.share_key()
    script.seal_record([script.revoke("mia", "bek", 0)])
    yield script.audit_case("a key had ended, and only the sealed entry itself names that act")
    script.seal_record()
    yield script.audit_case("a key had ended, and an earlier entry names that act", notes="late")
