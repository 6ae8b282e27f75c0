"""What an audit finds of sealed entries (SPEC.md 17), with a reader's key or without: more cases for `audit.json`."""

from collections.abc import Iterator, Sequence
from typing import Final

from keys.sealing import Secret, seal_secret, sealing_public
from protocol.body import encode_record
from protocol.compartment import Grantee, definition, encode_readers
from protocol.entry import EntryId
from protocol.sealed_body import contents, context_of, seal_content
from protocol.sealed_keys import Keys, encode_keys, epoch_name, proof_of
from protocol.vectors.ledger_vectors import Script, signer
from protocol.vectors.vector_cast import NETWORK, ROOTS, Case, filler

_READERS: Final = definition([Grantee(ROOTS["mia"].public)])
_SPACE: Final = _READERS.space(NETWORK)
_SECRET, _ANOTHER = Secret(filler("audited key")), Secret(filler("another key"))


class _Sealed(Script):
    """A compartment for mia's ali and bek. scc's dilya does not read there."""

    def __init__(self) -> None:
        super().__init__()
        for agency, who in (("mia", "ali"), ("mia", "bek"), ("scc", "dilya")):
            self.certify(agency, who, "officer", agency, consenting=True)
        self.write("ali", "readers", encode_readers(_READERS))

    def gives(self, who: str = "ali", to: str = "ali bek", wrong: str = "") -> None:
        """Make the key, and seal it to these. wrong: whose box holds another key, or "proof"."""
        author, boxes = signer(who).public, {}
        for reader in to.split():
            public = sealing_public(signer(reader).public)
            box = public and seal_secret(_ANOTHER if reader == wrong else _SECRET, author, public)
            boxes[signer(reader).public] = box or b""
        proof = proof_of(_ANOTHER if wrong == "proof" else _SECRET, author)
        keys = Keys(epoch_name(_SECRET, _SPACE), boxes, made=(), proof=proof)
        self.write(who, "keys", encode_keys(keys), space=_SPACE)

    def seals(self, refs: Sequence[EntryId] = (), sealed_by: str = "ali") -> None:
        """A record by ali, sealed under the key for the log of `sealed_by`."""
        context = context_of(NETWORK, signer(sealed_by).public, _SPACE)
        inside = contents("record", (), encode_record("intel", {"text": "calm"}))
        self.write("ali", "sealed", seal_content(inside, _SECRET, _SPACE, context, bytes), refs, space=_SPACE)

    def finds(self, name: str, *faults: str, reader: str = "", notes: str = "") -> Case:
        """The case."""
        case, key = self.case(name, {}, {}), {"reader": signer(reader).seed.hex()} if reader else {}
        found = {"faults": [*faults], "notes": notes.split()}
        return {"name": name, "hex": case["hex"], "root": case["root"], **key, **found}


def sealed_audits() -> Iterator[Case]:
    """The cases."""
    one = _Sealed()
    one.gives()
    one.seals()
    yield one.finds("all that is sealed opens", reader="bek")
    one.seals(sealed_by="bek")
    yield one.finds("a body that does not open", "sealed", reader="bek")
    yield one.finds("a body that does not open, without a reader's key")

    one = _Sealed()
    one.gives(wrong="bek")
    yield one.finds("another reader's box is wrong", "boxes", reader="ali")
    yield one.finds("the reader's own box is wrong", "boxes", reader="bek")
    one = _Sealed()
    one.gives(to="ali bek dilya")
    yield one.finds("a box is for somebody who never read there", "given", reader="bek")
    yield one.finds("a box is for somebody who never read there, without a reader's key", notes="given")

    one = _Sealed()
    one.gives("dilya", wrong="proof")
    yield one.finds("somebody offers a key that they do not have", reader="bek", notes="boxes")
    one = _Sealed()
    one.gives("dilya")
    one.seals()
    yield one.finds("a reader seals under an outsider's key", notes="foreign")

    one = _Sealed()
    one.gives()
    one.seals([one.revoke("mia", "bek", 0)])
    yield one.finds("a key had ended, and only the sealed entry itself names that act")
    one.seals()
    yield one.finds("a key had ended, and an earlier entry names that act", notes="late")
