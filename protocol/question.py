"""Builds the question about a target, and opens a question with a code name (SPEC.md 20.2).

    item  = H16(code name; "item" salt)  ‖  content key XOR H(code name; "lock" tag)
    box   = XChaCha20-Poly1305(content key; who asks, why, and the words that they will say)
    proof = H4(code name; "proof" tag)

Everything is derived from the desk's secret and the target, so that the desk's other nodes and its auditor can
recompute it. Each purpose stands for "hamkor/hit/PURPOSE/1" and a zero.
"""

from collections.abc import Callable
from functools import cached_property
from typing import Final

from keys.code_names import POINT_BYTES, blind, code_name, derive_scalar, evaluate, unblind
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

_NO_NONCE: Final = bytes(NONCE_BYTES)  # safe, because a content key is derived from the one text that it encrypts
_END: Final = b"\x80"


def _purpose_label(word: str) -> bytes:
    return f"hamkor/hit/{word}/1\x00".encode()


class DeskKey:
    """The keys and values derived from one secret of a desk. Questions and answers refer to it by `name`."""

    def __init__(self, secret: Secret) -> None:
        self._secret = secret
        self.name = derived(secret, _purpose_label("key"), TAG_BYTES)

    @cached_property
    def _scalar(self) -> bytes:
        return derive_scalar(self._secret, _purpose_label("scalar"))

    def code_name(self, form: str) -> bytes:
        """Return this desk's code name of a form."""
        return code_name(self._scalar, form.encode())

    def tag(self, target: EntryId) -> bytes:
        """Return the tag of the question about `target`. Only this desk can tell which target it belongs to."""
        return derived(self._secret, _purpose_label("tag") + target, TAG_BYTES)

    def words(self, tag: bytes) -> bytes:
        """Return the bytes that the asker speaks as words on the telephone, for the question with this tag."""
        return derived(self._secret, _purpose_label("words") + tag, WORDS_BYTES)

    def salt(self, day: int, number: int) -> bytes:
        """Return the salt with this number among a day's salts."""
        return derived(
            self._secret, _purpose_label("salt") + day.to_bytes(4, "big") + number.to_bytes(4, "big"), TAG_BYTES
        )

    def question(self, target: TargetBody, caller: Inquirer, tag: bytes, salt: bytes, from_ms: int) -> QuestionBody:
        """Build the question about a target.

        A silent target gets decoy items that match nothing. Cost: 0.4 ms a form.
        """
        forms = list(target.masks())
        text = (encode(list(caller)) + _END).ljust(CALLER_BYTES, b"\x00")
        content_key = derived(self._secret, _purpose_label("box") + tag + text)
        names = [
            derived(self._secret, _purpose_label("decoy") + tag + _encode_index(index))
            if target.mode == SILENT
            else self.code_name(form)
            for index, form in enumerate(forms)
        ]
        tag_item = item_tagger(salt)
        items = tuple(tag_item(name) + _mask_content_key(content_key, name, tag) for name in names)
        blinded_forms = () if target.mode == ONCE else forms
        blinds = tuple(
            blind(form.encode(), self._blinding_factor(tag, index)) for index, form in enumerate(blinded_forms)
        )
        return QuestionBody(self.name, tag, salt, items, encrypt(content_key, _NO_NONCE, tag, text), blinds, from_ms)

    def evaluate(self, question: QuestionBody) -> bytes:
        """Multiply another desk's blinds by this desk's key, and join the points. An invalid blind gives zeros."""
        return b"".join(evaluate(self._scalar, point) or bytes(POINT_BYTES) for point in question.blinds)

    def unblind(self, tag: bytes, index: int, form: str, point: bytes) -> bytes | None:
        """Return the other desk's code name for the form at `index` in our question; None if `point` is invalid."""
        return unblind(form.encode(), self._blinding_factor(tag, index), point)

    def _blinding_factor(self, tag: bytes, index: int) -> bytes:
        return derive_scalar(self._secret, _purpose_label("blind") + tag + _encode_index(index))


def item_tagger(salt: bytes) -> Callable[[bytes], bytes]:
    """Return a function that maps a code name to the first 16 bytes of its item under `salt`. Cost: 0.7 us a call."""
    purpose = _purpose_label("item") + salt
    return lambda name: derived(name, purpose, TAG_BYTES)


def proof_of_hit(name: bytes, tag: bytes) -> bytes:
    """Return the bytes that show the asking desk that the answering desk has the code name `name`."""
    return derived(name, _purpose_label("proof") + tag, PROOF_BYTES)


def open_box(question: QuestionBody, index: int, name: bytes) -> Inquirer | None:
    """Decrypt the asker's details with `name`, the code name of the item at `index`.

    Returns None if the box does not open or its content is malformed.
    """
    content_key = _mask_content_key(question.items[index][TAG_BYTES:], name, question.tag)
    text = (decrypt(content_key, _NO_NONCE, question.tag, question.box) or b"").rstrip(b"\x00")
    try:
        return parse_caller(decode(text[:-1], size_max=CALLER_BYTES)) if text.endswith(_END) else None
    except FormatError:
        return None


def _mask_content_key(content_key: bytes, name: bytes, tag: bytes) -> bytes:
    """XOR a content key with a mask derived from a code name and a tag. The same call unmasks it."""
    return bytes(
        key_byte ^ mask_byte
        for key_byte, mask_byte in zip(content_key, derived(name, _purpose_label("lock") + tag), strict=True)
    )


def _encode_index(index: int) -> bytes:
    return index.to_bytes(4, "big")
