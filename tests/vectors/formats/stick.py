"""Generate `stick.json`: the file on a stick, and the words in it (SPEC.md 21).

Short files are assembled here as the specification describes, without their padding. One case uses `StickWriter`.
"""

import re
from collections.abc import Sequence
from hashlib import sha256, shake_128
from itertools import count
from typing import Final

from keys.sealing import compute_shared_secret, derive_sealing_private, derive_x25519_public, derived, encrypt
from keys.signing import SigningKey
from protocol.codec import encode
from protocol.frame import Run, encode_frame
from protocol.stick import StickWriter
from protocol.stick_word import Word, encode_word, pack_heads, pack_spans, sign_word
from tests.vectors.fixtures.vector_cast import NETWORK, NODE, OFFICER, T0, Case, filler, officer_log, seeded

_OTHER: Final = seeded("node two")
_WORD: Final = Word(
    _OTHER.public,
    T0 + 1,
    T0,
    3,
    pack_heads({OFFICER.public: (2, filler("last", 8))}),
    pack_spans([(OFFICER.public, 0, 1)]),
    filler("wanted"),
    filler("offered"),
    filler("taken"),
)
_END: Final = bytes(4)
_WORDS_BYTES: Final = 8 * 1024 * 1024


def make_stick_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `stick.json` (SPEC.md 21)."""
    about = (
        "SPEC.md 21. Files are opened with the key of `seed`; `parts` has kind and SHA-256 of each. `words` is the "
        "content of a part of kind 1, whose signatures are to hold. The network is that of the charter in charter.json."
    )
    valid_files, refused_files = _make_file_cases()
    valid_words, refused_words = _make_word_cases()
    return about, valid_files + valid_words, refused_files + refused_words


def make_unpadded_file(parts: Sequence[tuple[int, bytes]], reader: SigningKey) -> bytes:
    """Return a stick file of these (kind, content) parts for one reader, without padding."""
    return _seal_file(_encode_parts(parts) + _END, reader=reader)


def make_word_part(word: Word, key: SigningKey) -> bytes:
    """Return the uncompressed content of a part that holds one word, signed by `key`."""
    return _pack_words(_sign_word(encode_word(word), key))


def _make_file_cases() -> tuple[list[Case], list[Case]]:
    """Return the valid and the refused cases of whole stick files."""
    place, row = officer_log()[0]
    frame = encode_frame([Run(place.key, place.seq, place.prev, (row,))], compress=False)
    parts = [
        (1, _pack_words(_sign_word(encode_word(_WORD)))),
        (2, frame),
        (4, sha256(b"photo").digest()),
        (5, b"photo"),
    ]
    text, long = _encode_parts(parts), [*parts, (5, bytes(65_000))]
    valid = [
        _make_valid_case("a word, a frame and a file", _seal_file(text + _END), parts),
        _make_valid_case("nothing", _seal_file(_END), []),
        _make_valid_case("16 boxes", _seal_file(text + _END, exponent=4), parts),
        _make_valid_case("a box out of line does not hide the one in line", _seal_file(text + _END, copy_at=1), parts),
        _make_valid_case(
            "a part of a newer program, and an empty one", _seal_file(_encode_parts([(9, b"")]) + _END), [(9, b"")]
        ),
        _make_valid_case("what follows the end is not looked at", _seal_file(text + _END + b"more"), parts),
        _make_valid_case("two segments, padded as a writer pads", _write_padded_file(long), long),
    ]
    raw = _seal_file(text + _END)
    refused = {
        "for other nodes": _seal_file(text + _END, reader=_OTHER),
        "of another network": _seal_file(text + _END, network=filler("network")),
        "not finished": bytes(32) + raw[32:],
        "4 boxes": _seal_file(text + _END, exponent=2),
        "a box that is out of line": _seal_file(text + _END, shift=1),
        "one bit changed": raw[:-20] + bytes([raw[-20] ^ 1]) + raw[-19:],
        "cut short": raw[:-1],
        "no segment": raw[: 32 + 8 * 48],
        "the first segment has number 1": _seal_file(text + _END, number=1),
        "no end mark": _seal_file(text),
        "a part that is cut short": _seal_file(text[:-1]),
    }
    seed = NODE.seed.hex()
    return valid, [{"name": name, "is": "file", "hex": raw.hex(), "seed": seed} for name, raw in refused.items()]


def _make_valid_case(name: str, raw: bytes, parts: Sequence[tuple[int, bytes]]) -> Case:
    """Return a case in which the stick file `raw` holds these (kind, content) parts."""
    digests = [[kind, sha256(content).hexdigest()] for kind, content in parts]
    return {"name": name, "is": "file", "hex": raw.hex(), "seed": NODE.seed.hex(), "parts": digests}


def _encode_parts(parts: Sequence[tuple[int, bytes]]) -> bytes:
    """Return the plaintext of these (kind, content) parts, without the end mark."""
    return b"".join((1 + len(content)).to_bytes(4, "big") + bytes([kind]) + content for kind, content in parts)


def _seal_file(
    text: bytes,
    *,
    reader: SigningKey = NODE,
    network: bytes = NETWORK,
    exponent: int = 3,
    number: int = 0,
    shift: int = 0,
    copy_at: int | None = None,
) -> bytes:
    """Return a stick file of one segment with 2**`exponent` boxes, of which the reader's is the third.

    To make faults, `number` sets the segment's number, `shift` moves the reader's box by that many bytes, and `copy_at`
    puts a copy of it at that offset.
    """
    private, key = filler("ephemeral"), filler("key of the file")
    ephemeral = derive_x25519_public(private)
    secret = compute_shared_secret(private, derive_x25519_public(derive_sealing_private(reader))) or b""
    pad = derived(secret, b"hamkor/stick/box/1\x00" + network + ephemeral + reader.public, 48)
    box_content = bytes(15) + bytes([exponent]) + key
    box = bytes(plain_byte ^ pad_byte for plain_byte, pad_byte in zip(box_content, pad, strict=True))
    other_boxes, box_offset = shake_128(b"boxes").digest((48 << exponent) - 48), 96 + shift
    if copy_at is not None:
        other_boxes = other_boxes[:copy_at] + box + other_boxes[copy_at + 48 :]
    return (
        ephemeral
        + other_boxes[:box_offset]
        + box
        + other_boxes[box_offset:]
        + encrypt(key, number.to_bytes(24, "big"), ephemeral, text)
    )


def _write_padded_file(parts: Sequence[tuple[int, bytes]]) -> bytes:
    """Return the file that `StickWriter` makes of these parts, with deterministic randomness."""
    pieces, numbers = list[bytes](), count()
    writer = StickWriter(
        pieces.append, NETWORK, [NODE.public, _OTHER.public], lambda size: shake_128(b"%d" % next(numbers)).digest(size)
    )
    for part in parts:
        writer.add(*part)
    writer.close()
    return writer.ephemeral + b"".join(pieces)[32:]


def _make_word_cases() -> tuple[list[Case], list[Case]]:
    """Return the valid and the refused cases of parts that hold words."""
    fields: dict[str, object] = {name: getattr(_WORD, name) for name in Word.__dataclass_fields__ if name != "unsure"}
    word = _sign_word(encode(fields))
    empty = Word(NODE.public, 0, 0, 0)
    plain, head = _pack_words(word)[1:], _WORD.heads
    frame = b"\x28\xb5\x2f\xfd\xa0" + len(plain).to_bytes(4, "little") + (len(plain) << 3 | 1).to_bytes(3, "little")
    valid: dict[str, tuple[bytes, list[Word]]] = {
        "one word": (_pack_words(word), [_WORD]),
        "two words": (_pack_words(word, _sign_word(encode_word(empty), NODE)), [_WORD, empty]),
        "a name of a newer program": (_pack_words(_sign_word(encode(fields | {"zone": 5}))), [_WORD]),
        "compressed": (b"\x01" + frame + plain, [_WORD]),
        "compressed words of 8 MiB": (_compress(_pad_word(fields, _WORDS_BYTES)), [_WORD]),
        "no word": (b"\x00", []),
        "no word, compressed": (_compress(b""), []),
    }
    changed: dict[str, dict[str, object]] = {
        "a serial of 2^53": {"serial": 2**53},
        "a time below 0": {"time_ms": -1},
        "text in signed": {"signed": "3"},
        "a head of 47 bytes": {"heads": head[:-1]},
        "65 stretches": {"bodies": _WORD.bodies * 65},
        "a log of 2^53 entries": {"heads": head[:32] + (2**53).to_bytes(8, "big") + head[40:]},
        "a hash of 31 bytes": {"wants": bytes(31)},
        "nil for a list": {"took": None},
        "4,097 wants": {"wants": bytes(32 * 4097)},
    }
    refused = {name: _pack_words(_sign_word(encode(fields | change))) for name, change in changed.items()} | {
        "signed by another node": _pack_words(_sign_word(encode(fields), NODE)),
        "signed for another network": _pack_words(_sign_word(encode(fields), network=filler("network"))),
        "a length beyond the end": b"\x00" + (len(word) + 1).to_bytes(4, "big") + word,
        "a zstd frame that does not state its size": b"\x01" + frame[:4] + b"\x00\x58" + frame[9:] + plain,
        "compressed words of 8 MiB and one byte": _compress(_pad_word(fields, _WORDS_BYTES + 1)),
        "a zstd frame that states 8 MiB and holds less": _compress(plain, _WORDS_BYTES),
        "a zstd frame that states 0 bytes and holds a word": _compress(plain, 0),
        "a byte after the zstd frame": _compress(plain) + b"\x00",
        "a second zstd frame": _compress(plain) + _compress(plain)[1:],
        "a byte after an empty zstd frame": _compress(b"") + b"\x00",
        "an empty zstd frame that is cut short": _compress(b"")[:-3],
        "a skippable frame": b"\x01\x50\x2a\x4d\x18" + bytes(4),
        "an unknown encoding": b"\x02" + plain,
    }
    valid_cases: list[Case] = [
        {"name": name, "is": "words", "hex": raw.hex(), "words": [_describe_word(word) for word in words]}
        for name, (raw, words) in valid.items()
    ]
    return valid_cases, [{"name": name, "is": "words", "hex": raw.hex()} for name, raw in refused.items()]


def _pad_word(fields: dict[str, object], size_bytes: int) -> bytes:
    """Return one signed word with its length prefix, which an unknown field pads to `size_bytes` in all."""
    # The prefix of a long byte string has 5 bytes, and that of an empty one 2.
    used_bytes = len(_pack_words(_sign_word(encode(fields | {"zone": b""})))[1:]) + 3
    return _pack_words(_sign_word(encode(fields | {"zone": bytes(size_bytes - used_bytes)})))[1:]


def _compress(plain: bytes, stated_bytes: int | None = None) -> bytes:
    """Return `plain` as compressed words, in a zstd frame (RFC 8878) that does not depend on any compressor.

    Long runs of zeros become RLE blocks, and the rest raw blocks. `stated_bytes` overrides the size in the header.
    """
    blocks = b""
    for piece in re.split(rb"(\x00{1024,131072})", plain):
        if piece:
            is_run = not any(piece[:1024])
            blocks += (len(piece) << 3 | is_run << 1).to_bytes(3, "little") + (piece[:1] if is_run else piece)
    size = (len(plain) if stated_bytes is None else stated_bytes).to_bytes(4, "little")
    return b"\x01\x28\xb5\x2f\xfd\x80\x58" + size + blocks + b"\x01\x00\x00"  # a window of 2 MiB; an empty last block


def _sign_word(raw: bytes, key: SigningKey = _OTHER, network: bytes = NETWORK) -> bytes:
    """Return the encoded word `raw`, preceded by its signature."""
    return sign_word(key, network, sha256(raw).digest()) + raw


def _pack_words(*words: bytes) -> bytes:
    """Return the uncompressed content of a part that holds these signed words."""
    return b"\x00" + b"".join(len(word).to_bytes(4, "big") + word for word in words)


def _describe_word(word: Word) -> Case:
    """Return the fields of `word` that a case states, as JSON values."""
    heads = [[key.hex(), size, last.hex()] for key, (size, last) in word.holding().items()]
    return {"node": word.node.hex(), "serial": word.serial, "heads": heads}
