"""Generate the vectors of key files, marks, heads files and sealed chunks (SPEC.md 8.1, 13.7, A.1, A.2)."""

import json
from hashlib import sha256
from struct import pack
from typing import Final

from keys.keyfile import KdfCost, KeyOwner, encode_key_file
from protocol.codec import encode
from protocol.sealed_file import seal_piece
from tests.vectors.fixtures.vector_cast import NETWORK, OFFICER, Case, bad, filler, officer_log

WORDS: Final = "to‘g‘ri ot"


def key_files() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `keyfile.json` (SPEC.md A.1)."""
    owner = KeyOwner(OFFICER.public, "officer", "Karimov A.", "mia", "imt-4")
    raw = _make_key_file(owner)
    valid: list[Case] = [
        {
            "name": "an officer's key",
            "hex": raw.hex(),
            "passphrase": WORDS,
            "seed": OFFICER.seed.hex(),
            "owner": {"agency": "mia", "name": "Karimov A.", "rank": "officer", "unit": "imt-4"},
            "public": OFFICER.public.hex(),
        }
    ]
    fields = json.loads(raw.split(b"\n")[1])
    changed = {
        "other name": (fields | {"name": "Somebody"}, "the owner is sealed with the key"),
        "other public key": (fields | {"public": filler("x").hex()}, "the owner is sealed with the key"),
        "other salt": (fields | {"kdf": fields["kdf"] | {"salt": bytes(16).hex()}}, "wrong passphrase, or altered"),
        "21 passes": (fields | {"kdf": fields["kdf"] | {"ops": 21}}, "at most 20 passes"),
        "2 GiB": (fields | {"kdf": fields["kdf"] | {"mem": 1 << 31}}, "at most 1 GiB"),
        "other derivation": (fields | {"kdf": fields["kdf"] | {"name": "scrypt"}}, "argon2id13"),
        "no rank": ({name: value for name, value in fields.items() if name != "rank"}, "rank is missing"),
        "name of 201 bytes": (fields | {"name": "x" * 201}, "at most 200 bytes"),
    }
    refused = [
        _make_refused_case(name, _append_checksum(b"hamkor key 1\n" + _to_json_line(value)), reason)
        for name, (value, reason) in changed.items()
    ]
    refused += [
        _make_refused_case("wrong passphrase", raw, "the passphrase") | {"passphrase": "to‘g‘ri it"},
        _make_refused_case("wrong checksum", raw[:-2] + bytes([raw[-2] ^ 1]) + b"\n", "SHA-256 of all before it"),
        _make_refused_case(
            "other version", _append_checksum(b"hamkor key 2\n" + _to_json_line(fields)), "the first line"
        ),
        _make_refused_case("no JSON", _append_checksum(b"hamkor key 1\n[[[\n"), "a JSON object"),
        _make_refused_case("cut short", raw[:-1], "the last line feed"),
    ]
    return "SPEC.md A.1. Opened with `passphrase` (UTF-8).", valid, refused


def _make_key_file(owner: KeyOwner) -> bytes:
    """Return a deterministic file of the officer's key, with a key derivation cost so low that it opens quickly."""
    count = 0

    def entropy(size: int) -> bytes:
        nonlocal count
        count += 1
        return filler(f"entropy {count}", size)

    return encode_key_file(OFFICER, WORDS.encode(), owner, KdfCost(1, 8192), entropy)


def _to_json_line(fields: object) -> bytes:
    return json.dumps(fields, sort_keys=True, separators=(",", ":")).encode() + b"\n"


def _append_checksum(content: bytes) -> bytes:
    """Return `content` followed by a line with its SHA-256."""
    return content + sha256(content).hexdigest().encode() + b"\n"


def _make_refused_case(name: str, raw: bytes, reason: str) -> Case:
    return bad(name, raw, reason, error="key file", passphrase=WORDS)


def marks() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `mark.json` (SPEC.md A.2)."""
    rows = [row for _, row in officer_log()]
    last = filler("an id")

    def mark(
        size: int,
        last_id: bytes,
        blobs: list[bytes],
        *,
        state: int = 0,
        count: int | None = None,
        public: bytes = OFFICER.public,
        magic: bytes = b"hamkor mark 2\n",
    ) -> bytes:
        """Return a mark file for a log of `size` entries, whose last rows are `blobs`.

        `count` overrides the number of rows that the file claims to hold.
        """
        first = size - len(blobs)
        raw = magic + public + pack(">Q", size) + last_id + pack(">BQ", state, 0) + bytes(32)
        raw += pack(">QI", first, len(blobs) if count is None else count)
        raw += b"".join(pack(">I", len(blob)) + blob for blob in blobs)
        return raw + sha256(raw).digest()

    good = {
        "nothing signed yet": (mark(0, bytes(32), []), 0, bytes(32), []),
        "three entries, two of them at hand": (mark(3, last, rows[1:]), 3, last, rows[1:]),
    }
    valid: list[Case] = [
        {
            "name": name,
            "hex": raw.hex(),
            "key": OFFICER.public.hex(),
            "size": size,
            "id": last_id.hex(),
            "rows": [row.hex() for row in stored_rows],
        }
        for name, (raw, size, last_id, stored_rows) in good.items()
    ]
    refused = [
        bad("wrong checksum", good["nothing signed yet"][0][:-1] + b"\0", "SHA-256 of all before it", error="mark"),
        bad("of another key", mark(0, bytes(32), [], public=filler("x")), "the key", error="mark"),
        bad("of another version", mark(0, bytes(32), [], magic=b"hamkor mark 9\n"), "the first line", error="mark"),
        bad("fewer rows than it says", mark(3, last, rows[1:], count=3), "count", error="mark"),
        bad("more rows than it says", mark(3, last, rows[1:], count=1), "count", error="mark"),
        bad("a promise of 2^32-1 rows", mark(3, last, [], count=2**32 - 1), "count", error="mark"),
        bad("cut short", good["nothing signed yet"][0][:40], "the head", error="mark"),
        bad("barred", mark(1, last, rows[:1], state=1), "may not sign", error="mark"),
        bad("replaced", mark(1, last, rows[:1], state=2), "may not sign", error="mark"),
    ]
    about = (
        "SPEC.md A.2, of the key in `key` (the refused ones too: officer one's). birth_ns and machine are zeros, so"
        " that nothing is compared with the file system. The last two are read, and sign nothing."
    )
    return about, valid, refused


def heads() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `heads.json` (SPEC.md 8.1)."""
    keys = sorted(filler(f"log {number}") for number in range(3))
    packed_heads = b"".join(key + pack(">Q", size) for size, key in enumerate(keys, 1))

    def file(fields: object, line: bytes = b"hamkor heads 1\n") -> bytes:
        return line + encode(fields)

    fields = {"heads": packed_heads, "network": NETWORK}
    valid: list[Case] = [
        {
            "name": "three logs",
            "hex": file(fields).hex(),
            "heads": [[key.hex(), size] for size, key in enumerate(keys, 1)],
        },
        {"name": "none", "hex": file(fields | {"heads": b""}).hex(), "heads": []},
    ]
    refused = [
        bad("half a head", file(fields | {"heads": packed_heads[:-1]}), "40 bytes each"),
        bad("heads are an array", file(fields | {"heads": [packed_heads]}), "heads is bytes"),
        bad("no map", file([]), "a map"),
        bad("of another network", file(fields | {"network": bytes(32)}), "the network id", error="network"),
        bad("a card", file(fields, b"hamkor card 1\n"), "the first line"),
        bad("another version", file(fields, b"hamkor heads 2\n"), "the version"),
        bad("bytes after the value", file(fields) + b"\xc0", "one value, no more"),
        bad("no first line", encode(fields), "the first line"),
    ]
    return "SPEC.md 8.1, kind `heads`, of the network in charter.json.", valid, refused


def sealed_files() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `sealed_file.json` (SPEC.md 13.7)."""
    key = filler("file key")
    chunks = [seal_piece(key, number, piece) for number, piece in enumerate((b"first", b"last"))]

    def case(name: str, number: int, chunk: bytes, key: bytes = key) -> Case:
        return {"name": name, "key": key.hex(), "number": number, "chunk": chunk.hex()}

    valid = [
        case("first piece", 0, chunks[0]) | {"piece": b"first".hex()},
        case("last piece", 1, chunks[1]) | {"piece": b"last".hex()},
        case("an empty piece", 255, seal_piece(key, 255, b"")) | {"piece": ""},
    ]
    refused = [
        case("in another place", 1, chunks[0]),
        case("another key", 0, chunks[0], filler("another key")),
        case("a bit changed", 0, bytes([chunks[0][0] ^ 1]) + chunks[0][1:]),
        case("cut short", 0, chunks[0][:-1]),
        case("nothing", 0, b""),
    ]
    return "SPEC.md 13.7. One chunk of a sealed file, and the piece in it.", valid, refused
