"""Making a question of a target, and opening one with a code name (SPEC.md 20.2).

    item  = H16(code name; "item" salt)  ‖  content key XOR H(code name; "lock" tag)
    box   = XChaCha20-Poly1305(content key; who asks, why, and the words that they will say)
    proof = H4(code name; "proof" tag)

Everything follows from the desk's secret and the target, so that the desk's other nodes and its auditor can make it
again. Each purpose stands for "hamkor/hit/PURPOSE/1" and a zero.
"""

from collections.abc import Callable
from functools import cached_property
from typing import Final

from keys.code_names import POINT_BYTES, blind, code_name, evaluate, scalar, unblind
from keys.errors import FormatError
from keys.sealing import NONCE_BYTES, Secret, decrypt, derived, encrypt
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.hit import (
    CALLER_BYTES,
    ONCE,
    PROOF_BYTES,
    SILENT,
    TAG_BYTES,
    WORDS_BYTES,
    Inquirer,
    QuestionBody,
    TargetBody,
    parse_caller,
)

_NO_NONCE: Final = bytes(NONCE_BYTES)  # a content key follows from the one text that it seals
_END: Final = b"\x80"


def _purpose(word: str) -> bytes:
    return f"hamkor/hit/{word}/1\x00".encode()


class DeskKey:
    """What follows from one secret of a desk. name: by which questions and answers refer to it."""

    def __init__(self, secret: Secret) -> None:
        self._secret = secret
        self.name = derived(secret, _purpose("key"), TAG_BYTES)

    @cached_property
    def _scalar(self) -> bytes:
        return scalar(self._secret, _purpose("scalar"))

    def code_name(self, form: str) -> bytes:
        """This desk's code name of a form."""
        return code_name(self._scalar, form.encode())

    def tag(self, target: EntryId) -> bytes:
        """By which this desk, and no other, knows the target of its question."""
        return derived(self._secret, _purpose("tag") + target, TAG_BYTES)

    def words(self, tag: bytes) -> bytes:
        """What the asker says on the telephone."""
        return derived(self._secret, _purpose("words") + tag, WORDS_BYTES)

    def salt(self, day: int, number: int) -> bytes:
        """One of a day's salts."""
        return derived(self._secret, _purpose("salt") + day.to_bytes(4, "big") + number.to_bytes(4, "big"), TAG_BYTES)

    def question(self, target: TargetBody, caller: Inquirer, tag: bytes, salt: bytes, from_ms: int) -> QuestionBody:
        """The question about a target. A silent one has items that nobody knows. Cost: 0.4 ms a form."""
        forms = list(target.masks())
        text = (encode(list(caller)) + _END).ljust(CALLER_BYTES, b"\x00")
        content = derived(self._secret, _purpose("box") + tag + text)
        names = [
            derived(self._secret, _purpose("decoy") + tag + _index(at))
            if target.mode == SILENT
            else self.code_name(form)
            for at, form in enumerate(forms)
        ]
        tagged = item_tagger(salt)
        items = tuple(tagged(name) + _locked(content, name, tag) for name in names)
        kept = () if target.mode == ONCE else forms
        blinds = tuple(blind(form.encode(), self._factor(tag, at)) for at, form in enumerate(kept))
        return QuestionBody(self.name, tag, salt, items, encrypt(content, _NO_NONCE, tag, text), blinds, from_ms)

    def evaluate(self, question: QuestionBody) -> bytes:
        """The points that answer another desk's blinds; zeros for what is no point."""
        return b"".join(evaluate(self._scalar, point) or bytes(POINT_BYTES) for point in question.blinds)

    def unblind(self, tag: bytes, index: int, form: str, point: bytes) -> bytes | None:
        """The other desk's code name of the form at that index of this desk's question; None if it sent no point."""
        return unblind(form.encode(), self._factor(tag, index), point)

    def _factor(self, tag: bytes, index: int) -> bytes:
        return scalar(self._secret, _purpose("blind") + tag + _index(index))


def item_tagger(salt: bytes) -> Callable[[bytes], bytes]:
    """Gives the first 16 bytes of a code name's item under that salt. Cost: 0.7 us a call."""
    purpose = _purpose("item") + salt
    return lambda name: derived(name, purpose, TAG_BYTES)


def proof_of_hit(name: bytes, tag: bytes) -> bytes:
    """What shows the asking desk that the answering one has this code name."""
    return derived(name, _purpose("proof") + tag, PROOF_BYTES)


def open_box(question: QuestionBody, index: int, name: bytes) -> Inquirer | None:
    """Who asks, for whoever has the code name of the item at that index; None if the box does not open or say it."""
    content = _locked(question.items[index][TAG_BYTES:], name, question.tag)
    text = (decrypt(content, _NO_NONCE, question.tag, question.box) or b"").rstrip(b"\x00")
    try:
        return parse_caller(decode(text[:-1], size_max=CALLER_BYTES)) if text.endswith(_END) else None
    except FormatError:
        return None


def _locked(content: bytes, name: bytes, tag: bytes) -> bytes:
    """A content key under a code name; the same call undoes it."""
    return bytes(one ^ other for one, other in zip(content, derived(name, _purpose("lock") + tag), strict=True))


def _index(index: int) -> bytes:
    return index.to_bytes(4, "big")
