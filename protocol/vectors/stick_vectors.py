"""Vectors of the file on a stick and of the words in it (SPEC.md 21).

Short files are put together here from the text of the protocol, without their padding; one is `StickWriter`'s own.
"""

import re
from collections.abc import Sequence
from hashlib import sha256, shake_128
from itertools import count
from typing import Final

from keys.sealing import agreed_secret, derived, encrypt, private_of, public_of
from keys.signing import SigningKey
from protocol.codec import encode
from protocol.frame import Run, encode_frame
from protocol.stick import StickWriter
from protocol.stick_word import Word, encode_word, pack_heads, pack_spans, word_signature
from protocol.vectors.vector_cast import NETWORK, NODE, OFFICER, T0, Case, filler, officer_log, seeded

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


def sticks() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 21."""
    about = (
        "SPEC.md 21. Files are opened with the key of `seed`; `parts` has kind and SHA-256 of each. `words` is the "
        "content of a part of kind 1, whose signatures are to hold. The network is that of the charter in charter.json."
    )
    valid_files, refused_files = _files()
    valid_words, refused_words = _words()
    return about, valid_files + valid_words, refused_files + refused_words


def short_file(parts: Sequence[tuple[int, bytes]], reader: SigningKey) -> bytes:
    """A file of these parts with one reader, without its padding."""
    return _sealed(_text(parts) + _END, reader=reader)


def word_part(word: Word, key: SigningKey) -> bytes:
    """The content of a part with one word, not compressed."""
    return _packed(_signed(encode_word(word), key))


def _files() -> tuple[list[Case], list[Case]]:
    place, row = officer_log()[0]
    frame = encode_frame([Run(place.key, place.seq, place.prev, (row,))], compress=False)
    parts = [(1, _packed(_signed(encode_word(_WORD)))), (2, frame), (4, sha256(b"photo").digest()), (5, b"photo")]
    text, long = _text(parts), [*parts, (5, bytes(65_000))]
    valid = [
        _file("a word, a frame and a file", _sealed(text + _END), parts),
        _file("nothing", _sealed(_END), []),
        _file("16 boxes", _sealed(text + _END, exponent=4), parts),
        _file("a box out of line does not hide the one in line", _sealed(text + _END, copy_at=1), parts),
        _file("a part of a newer program, and an empty one", _sealed(_text([(9, b"")]) + _END), [(9, b"")]),
        _file("what follows the end is not looked at", _sealed(text + _END + b"more"), parts),
        _file("two segments, padded as a writer pads", _written(long), long),
    ]
    raw = _sealed(text + _END)
    refused = {
        "for other nodes": _sealed(text + _END, reader=_OTHER),
        "of another network": _sealed(text + _END, network=filler("network")),
        "not finished": bytes(32) + raw[32:],
        "4 boxes": _sealed(text + _END, exponent=2),
        "a box that is out of line": _sealed(text + _END, shift=1),
        "one bit changed": raw[:-20] + bytes([raw[-20] ^ 1]) + raw[-19:],
        "cut short": raw[:-1],
        "no segment": raw[: 32 + 8 * 48],
        "the first segment has number 1": _sealed(text + _END, number=1),
        "no end mark": _sealed(text),
        "a part that is cut short": _sealed(text[:-1]),
    }
    seed = NODE.seed.hex()
    return valid, [{"name": name, "is": "file", "hex": raw.hex(), "seed": seed} for name, raw in refused.items()]


def _file(name: str, raw: bytes, parts: Sequence[tuple[int, bytes]]) -> Case:
    digests = [[kind, sha256(content).hexdigest()] for kind, content in parts]
    return {"name": name, "is": "file", "hex": raw.hex(), "seed": NODE.seed.hex(), "parts": digests}


def _text(parts: Sequence[tuple[int, bytes]]) -> bytes:
    return b"".join((1 + len(content)).to_bytes(4, "big") + bytes([kind]) + content for kind, content in parts)


def _sealed(
    text: bytes,
    *,
    reader: SigningKey = NODE,
    network: bytes = NETWORK,
    exponent: int = 3,
    number: int = 0,
    shift: int = 0,
    copy_at: int | None = None,
) -> bytes:
    """A file of one segment, in which the reader's box is the third."""
    private, key = filler("ephemeral"), filler("key of the file")
    ephemeral, secret = public_of(private), agreed_secret(private, public_of(private_of(reader))) or b""
    pad = derived(secret, b"hamkor/stick/box/1\x00" + network + ephemeral + reader.public, 48)
    box = bytes(one ^ other for one, other in zip(bytes(15) + bytes([exponent]) + key, pad, strict=True))
    others, at = shake_128(b"boxes").digest((48 << exponent) - 48), 96 + shift
    if copy_at is not None:
        others = others[:copy_at] + box + others[copy_at + 48 :]
    return ephemeral + others[:at] + box + others[at:] + encrypt(key, number.to_bytes(24, "big"), ephemeral, text)


def _written(parts: Sequence[tuple[int, bytes]]) -> bytes:
    pieces, numbers = list[bytes](), count()
    writer = StickWriter(
        pieces.append, NETWORK, [NODE.public, _OTHER.public], lambda size: shake_128(b"%d" % next(numbers)).digest(size)
    )
    for part in parts:
        writer.add(*part)
    writer.close()
    return writer.ephemeral + b"".join(pieces)[32:]


def _words() -> tuple[list[Case], list[Case]]:
    fields: dict[str, object] = {name: getattr(_WORD, name) for name in Word.__dataclass_fields__}
    word, empty = _signed(encode(fields)), Word(NODE.public, 0, 0, 0)
    plain, head = _packed(word)[1:], _WORD.heads
    frame = b"\x28\xb5\x2f\xfd\xa0" + len(plain).to_bytes(4, "little") + (len(plain) << 3 | 1).to_bytes(3, "little")
    valid: dict[str, tuple[bytes, list[Word]]] = {
        "one word": (_packed(word), [_WORD]),
        "two words": (_packed(word, _signed(encode_word(empty), NODE)), [_WORD, empty]),
        "a name of a newer program": (_packed(_signed(encode(fields | {"zone": 5}))), [_WORD]),
        "compressed": (b"\x01" + frame + plain, [_WORD]),
        "compressed words of 8 MiB": (_compressed(_filled(fields, _WORDS_BYTES)), [_WORD]),
        "no word": (b"\x00", []),
        "no word, compressed": (_compressed(b""), []),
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
    refused = {name: _packed(_signed(encode(fields | other))) for name, other in changed.items()} | {
        "signed by another node": _packed(_signed(encode(fields), NODE)),
        "signed for another network": _packed(_signed(encode(fields), network=filler("network"))),
        "a length beyond the end": b"\x00" + (len(word) + 1).to_bytes(4, "big") + word,
        "a zstd frame that does not state its size": b"\x01" + frame[:4] + b"\x00\x58" + frame[9:] + plain,
        "compressed words of 8 MiB and one byte": _compressed(_filled(fields, _WORDS_BYTES + 1)),
        "a zstd frame that states 8 MiB and holds less": _compressed(plain, _WORDS_BYTES),
        "a zstd frame that states 0 bytes and holds a word": _compressed(plain, 0),
        "a byte after the zstd frame": _compressed(plain) + b"\x00",
        "a second zstd frame": _compressed(plain) + _compressed(plain)[1:],
        "a byte after an empty zstd frame": _compressed(b"") + b"\x00",
        "an empty zstd frame that is cut short": _compressed(b"")[:-3],
        "a skippable frame": b"\x01\x50\x2a\x4d\x18" + bytes(4),
        "an unknown encoding": b"\x02" + plain,
    }
    return [
        {"name": name, "is": "words", "hex": raw.hex(), "words": [_shown(one) for one in words]}
        for name, (raw, words) in valid.items()
    ], [{"name": name, "is": "words", "hex": raw.hex()} for name, raw in refused.items()]


def _filled(fields: dict[str, object], size_bytes: int) -> bytes:
    """One word, which a name of a newer program brings to that size with its length and its signature."""
    taken = len(_packed(_signed(encode(fields | {"zone": b""})))[1:]) + 3  # long bytes begin with 5, empty ones with 2
    return _packed(_signed(encode(fields | {"zone": bytes(size_bytes - taken)})))[1:]


def _compressed(plain: bytes, stated_bytes: int | None = None) -> bytes:
    """A zstd frame (RFC 8878) that depends on no compressor: long runs of zeros are RLE blocks, the rest raw ones."""
    blocks = b""
    for piece in re.split(rb"(\x00{1024,131072})", plain):
        if piece:
            is_run = not any(piece[:1024])
            blocks += (len(piece) << 3 | is_run << 1).to_bytes(3, "little") + (piece[:1] if is_run else piece)
    size = (len(plain) if stated_bytes is None else stated_bytes).to_bytes(4, "little")
    return b"\x01\x28\xb5\x2f\xfd\x80\x58" + size + blocks + b"\x01\x00\x00"  # a window of 2 MiB; an empty last block


def _signed(raw: bytes, key: SigningKey = _OTHER, network: bytes = NETWORK) -> bytes:
    return word_signature(key, network, sha256(raw).digest()) + raw


def _packed(*words: bytes) -> bytes:
    return b"\x00" + b"".join(len(word).to_bytes(4, "big") + word for word in words)


def _shown(word: Word) -> Case:
    heads = [[key.hex(), size, last.hex()] for key, (size, last) in word.holding().items()]
    return {"node": word.node.hex(), "serial": word.serial, "heads": heads}
