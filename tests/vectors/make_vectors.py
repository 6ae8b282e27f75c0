"""Generate the JSON files of the test vectors, and the example in SPEC.md 3.6.

Keys are derived from names, so the bytes are the same every time.

    python -m tests.vectors.make_vectors            write them
    python -m tests.vectors.make_vectors --check    compare; exit status 1 when a file differs

Each file is `{"about": text, "valid": [case, ...], "refused": [case, ...]}`. Every case has a `name`.
A valid case has its bytes and what they mean. A refused case has its bytes, the `error` (format, admission or
network) and the `reason`. In a `value`, nil, booleans, text, arrays and maps are plain JSON. Bytes are
`{"bytes": hex}`, and an integer that JSON readers may round (above 2^53) is `{"integer": decimal}`.
The tests in `tests/conformance/` run all cases.
"""

import argparse
import json
import sys
from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from functools import partial
from hashlib import sha256
from io import BytesIO
from pathlib import Path
from typing import Final

from keys.signing import PublicKey, SigningKey
from protocol.acts import (
    Act,
    Admit,
    Approve,
    Certify,
    Cutoff,
    Propose,
    Rekey,
    Remove,
    Revoke,
    Threshold,
    Unit,
    encode_act,
)
from protocol.body import encode_address, encode_record, encode_step
from protocol.bundle import BundleWriter
from protocol.card import CONTEXT as CARD_CONTEXT
from protocol.card import Card, consent_bytes, decode_card_file, encode_card_file
from protocol.charter import CONTEXT as CHARTER_CONTEXT
from protocol.charter import Agency, encode_charter_file
from protocol.codec import decode, encode, pack, unpack_row
from protocol.container import pack_file
from protocol.entry import Entry, EntryId, NetworkId, Place, make_header, open_row, sign_row, signed_bytes
from protocol.erasure import Erasure, encode_erasure
from protocol.frame import Run, encode_frame
from protocol.invitation import Invitation, encode_invitation
from protocol.limits import (
    BODY_BYTES_MAX,
    FRAME_BYTES_MAX,
    FRAME_RUNS_MAX,
    ITEMS_MAX,
    KIND_BYTES_MAX,
    REFS_MAX,
    SEQ_MAX,
    TIME_MS_MAX,
)
from protocol.merkle import EMPTY_ROOT, append, root, tree_root
from protocol.message import (
    Ack,
    Bye,
    Chunk,
    Digest,
    Fork,
    Frame,
    Get,
    Have,
    Hello,
    Ids,
    Keep,
    Message,
    NodeCall,
    Piece,
    Ping,
    Pong,
    Probe,
    Ranges,
    Routes,
    Same,
    Want,
    encode_message,
)
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, SKIP, Head, HeadIndex, HeadPrint, Range, cut
from protocol.version import Version, encode_version
from tests.vectors.audit.audit import make_audit_vectors
from tests.vectors.audit.proof import proofs
from tests.vectors.fixtures.vector_cast import (
    CARDS,
    FIELDS,
    NETWORK,
    NODE,
    OFFICER,
    ROOT_OF,
    ROOTS,
    T0,
    Case,
    bad,
    filler,
    founded,
    in_order,
    officer_log,
    placed,
    plain,
    seeded,
)
from tests.vectors.formats.answer import make_answer_vectors
from tests.vectors.formats.bound import make_bound_vectors
from tests.vectors.formats.checkpoint import attesting_bodies, checkpoints, tree_proofs
from tests.vectors.formats.compartment import compartments
from tests.vectors.formats.edge import EDGES
from tests.vectors.formats.file import heads, key_files, marks, sealed_files
from tests.vectors.formats.hit import make_hit_vectors
from tests.vectors.formats.reading import readings
from tests.vectors.formats.stick import make_stick_vectors
from tests.vectors.formats.text import texts, visits
from tests.vectors.network.duty import make_duty_vectors
from tests.vectors.network.fleet import make_fleet_vectors
from tests.vectors.network.handshake import make_handshake_vectors
from tests.vectors.network.link import make_link_vectors
from tests.vectors.network.outlook import make_outlook_vectors
from tests.vectors.network.stop import make_stop_vectors
from tests.vectors.network.transfer import make_transfer_vectors
from tests.vectors.network.upgrade import make_upgrade_vectors
from tests.vectors.rules.authority import make_ledger_vectors
from tests.vectors.rules.custody import make_custody_vectors
from tests.vectors.rules.document import documents
from tests.vectors.rules.erasing import make_erasing_vectors
from tests.vectors.rules.erasure import make_erasure_vectors
from tests.vectors.rules.event import make_event_vectors
from tests.vectors.rules.handing import make_handing_vectors
from tests.vectors.rules.opened import make_opened_vectors
from tests.vectors.rules.posting import make_posting_vectors
from tests.vectors.rules.readers import make_readers_vectors
from tests.vectors.rules.unit import make_unit_vectors
from tests.vectors.rules.workflow import make_workflow_vectors

FOLDER: Final = Path(__file__).parents[2] / "protocol" / "vectors"
SPEC: Final = FOLDER.parent / "SPEC.md"
EXAMPLE_MARKS: Final = ("<!-- made by tests/vectors/make_vectors.py: begin -->\n", "<!-- end -->\n")

# -- codec ----------------------------------------------------------------------------------------


def codec() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `codec.json` (SPEC.md 2)."""
    values: dict[str, object] = {
        "nil": None,
        "false": False,
        "true": True,
        "0": 0,
        "127": 127,
        "128": 128,
        "255": 255,
        "256": 256,
        "65535": 65535,
        "65536": 65536,
        "2^32-1": 2**32 - 1,
        "2^32": 2**32,
        "2^64-1": 2**64 - 1,
        "-1": -1,
        "-32": -32,
        "-33": -33,
        "-128": -128,
        "-129": -129,
        "-32769": -32769,
        "-2^31-1": -(2**31) - 1,
        "-2^63": -(2**63),
        "empty text": "",
        "31 letters": "a" * 31,
        "32 letters": "a" * 32,
        "256 letters": "a" * 256,
        "Cyrillic": "Қорақалпоғистон",
        "beyond the BMP": "\U0001f33e",
        "no normalisation": "e\u0301",
        "empty bytes": b"",
        "256 bytes": bytes(256),
        "empty array": [],
        "16 items": [0] * 16,
        "empty map": {},
        "keys by UTF-8 bytes": {"b": 1, "a": 2, "aa": 3, "ў": 4, "": 5},
        "16 keys": {f"{i:02}": i for i in range(16)},
        "depth 16": nested(16),
        "most items": [None] * ITEMS_MAX,
    }
    refused = {
        "nothing at all": ("", "no value"),
        "two values": ("c0c0", "bytes after the value"),
        "array cut short": ("92c0", "an item is missing"),
        "text cut short": ("a361", "two bytes are missing"),
        "1 in uint 8": ("cc01", "shorter: 01"),
        "255 in uint 16": ("cd00ff", "shorter: ccff"),
        "1 in int 8": ("d001", "shorter: 01; positive integers take the unsigned forms"),
        "128 in int 16": ("d10080", "shorter: cc80"),
        "-1 in int 8": ("d0ff", "shorter: ff"),
        "-33 in int 16": ("d1ffdf", "shorter: d0df"),
        "1 letter in str 8": ("d90161", "shorter: a161"),
        "32 letters in str 16": ("da0020" + "61" * 32, "shorter: d920..."),
        "1 byte in bin 16": ("c5000100", "shorter: c40100"),
        "1 item in array 16": ("dc0001c0", "shorter: 91c0"),
        "1 key in map 16": ("de0001a161c0", "shorter: 81a161c0"),
        "half precision": ("ca3f800000", "floats are not allowed"),
        "double precision": ("cb3ff0000000000000", "floats are not allowed"),
        "extension": ("d40100", "extension types are not allowed"),
        "timestamp": ("d6ff00000000", "extension types are not allowed"),
        "unused byte": ("c1", "no msgpack type"),
        "key twice": ("82a16101a16102", "map keys are strictly ascending"),
        "keys not sorted": ("82a16201a16102", "map keys are strictly ascending"),
        "long key before short": ("82a2616101a16102", "map keys are strictly ascending"),
        "key is a number": ("810101", "map keys are text"),
        "key is bytes": ("81c4016101", "map keys are text"),
        "key is nil": ("81c001", "map keys are text"),
        "text is not UTF-8": ("a1ff", "text is UTF-8"),
        "overlong UTF-8": ("a2c080", "text is UTF-8"),
        "surrogate": ("a3eda080", "text is UTF-8"),
        "depth 17": ("91" * 17 + "c0", "at most 16 arrays and maps in one another"),
        "depth 5000": ("91" * 5000 + "c0", "at most 16 arrays and maps in one another"),
        "too many items": ("dc1001" + "c0" * (ITEMS_MAX + 1), f"at most {ITEMS_MAX} items"),
        "promise of 2^32-1 items": ("ddffffffff", "more items than bytes"),
        "promise of 2^32-1 bytes": ("c6ffffffff", "more bytes than there are"),
    }
    valid: list[Case] = [
        {"name": name, "hex": encode(value).hex(), "value": plain(in_order(value))} for name, value in values.items()
    ]
    cases = [bad(name, bytes.fromhex(raw), reason) for name, (raw, reason) in refused.items()]
    return "SPEC.md 2. Canonical msgpack.", valid, cases


def nested(depth: int) -> object:
    """Return None wrapped in `depth` nested lists."""
    value: object = None
    for _ in range(depth):
        value = [value]
    return value


# -- entries --------------------------------------------------------------------------------------


def entry_case(name: str, place: Place, row: bytes) -> Case:
    """Return a valid case for `row` at `place`, with the header, signature, id and fields that follow from them."""
    entry = open_row(row, place)
    fields = {
        "refs": list(entry.refs),
        "kind": entry.kind,
        "space": entry.space,
        "body_size": entry.body_size,
        "body_hash": entry.body_hash,
        "time_ms": entry.time_ms,
        "body": entry.body,
    }
    return {
        "name": name,
        "network_id": NETWORK.hex(),
        **placed(place),
        "hex": row.hex(),
        "header": entry.header.hex(),
        "signature": entry.signature.hex(),
        "id": entry.id.hex(),
        "value": plain(fields),
    }


def changed_row(row: bytes, **fields: object) -> bytes:
    """Return `row` with these fields replaced. It is not signed again, so the old signature no longer matches."""
    names = ("kind", "time_ms", "refs", "space", "body", "signature")
    values = dict(zip(names, unpack_row(row), strict=True))
    return bytes(pack(list((values | fields).values())))


def entries() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `entry.json` (SPEC.md 3)."""
    log = officer_log()
    place, row = log[0]
    body = encode_record("seizure", FIELDS)
    refs = [EntryId(filler(f"ref {number}")) for number in range(REFS_MAX + 1)]
    last_place = Place(OFFICER.public, SEQ_MAX, EntryId(filler("before")))
    largest_row = sign_row(
        OFFICER,
        NETWORK,
        last_place,
        kind="x" * KIND_BYTES_MAX,
        body=b"",
        time_ms=TIME_MS_MAX,
        refs=refs[:REFS_MAX],
        space=filler("compartment"),
    )
    valid = [
        entry_case(name, *placed_row)
        for name, placed_row in zip(("record", "step", "in a compartment"), log, strict=True)
    ]
    valid.append(entry_case("every field at its largest", last_place, largest_row))
    withheld = changed_row(row, body=[len(body), sha256(body).digest()])
    valid.append(entry_case("body withheld: the same header and id", place, withheld))
    kind, time_ms, own_refs, space, _, signature = unpack_row(row)
    wide_time = b"\x96" + bytes(pack(kind)) + b"\xd3" + int(str(time_ms)).to_bytes(8, "big")
    wide_time += b"".join(bytes(pack(part)) for part in (own_refs, space, body, signature))
    shapes: dict[str, tuple[bytes, str]] = {
        "five fields": (bytes(pack(unpack_row(row)[:5])), "a row has 6 fields"),
        "seven fields": (bytes(pack([*unpack_row(row), None])), "a row has 6 fields"),
        "not an array": (encode({"kind": "record"}), "a row is an array"),
        "kind empty": (changed_row(row, kind=""), "kind is 1 to 24 of a-z, 0-9 and -"),
        "kind too long": (changed_row(row, kind="x" * (KIND_BYTES_MAX + 1)), "kind is 1 to 24 of a-z, 0-9 and -"),
        "kind in capitals": (changed_row(row, kind="Record"), "kind is 1 to 24 of a-z, 0-9 and -"),
        "kind is bytes": (changed_row(row, kind=b"record"), "kind is text"),
        "kind is an array": (changed_row(row, kind=[]), "kind is text"),
        "time below 0": (changed_row(row, time_ms=-1), "time_ms is 0 to 2^53-1"),
        "time too large": (changed_row(row, time_ms=TIME_MS_MAX + 1), "time_ms is 0 to 2^53-1"),
        "time is true": (changed_row(row, time_ms=True), "time_ms is an integer"),
        "refs are nil": (changed_row(row, refs=None), "refs is an array"),
        "ref too short": (changed_row(row, refs=[bytes(31)]), "a ref is 32 bytes"),
        "ref is text": (changed_row(row, refs=["a" * 32]), "a ref is 32 bytes"),
        "ref twice": (changed_row(row, refs=[bytes(32)] * 2), "refs are strictly ascending"),
        "refs not sorted": (changed_row(row, refs=[b"b" * 32, b"a" * 32]), "refs are strictly ascending"),
        "33 refs": (changed_row(row, refs=sorted(refs)), "at most 32 refs"),
        "space too short": (changed_row(row, space=bytes(16)), "space is nil or 32 bytes"),
        "body is text": (changed_row(row, body="body"), "a body is bytes, or [size, hash]"),
        "withheld body too large": (changed_row(row, body=[BODY_BYTES_MAX + 1, bytes(32)]), "at most 262,144 bytes"),
        "withheld body below 0": (changed_row(row, body=[-1, bytes(32)]), "a size is at least 0"),
        "withheld body without hash": (changed_row(row, body=[1]), "a body is bytes, or [size, hash]"),
        "withheld body, short hash": (changed_row(row, body=[1, bytes(31)]), "a hash is 32 bytes"),
        "signature too short": (changed_row(row, signature=bytes(63)), "a signature is 64 bytes"),
        "time as a signed integer": (wide_time, "canonical form"),
        "bytes after the row": (row + b"\xc0", "one value, no more"),
    }
    refused = [
        bad(name, raw, reason) | {"network_id": NETWORK.hex()} | placed(place) for name, (raw, reason) in shapes.items()
    ]
    wrong: dict[str, tuple[Place, bytes, NetworkId, str, str]] = {
        "other network": (place, row, NetworkId(bytes(32)), "admission", "the signature covers the network id"),
        "other key": (replace(place, key=NODE.public), row, NETWORK, "admission", "the signature covers the key"),
        "other seq": (Place(OFFICER.public, 1, EntryId(bytes(32))), row, NETWORK, "admission", "it covers seq"),
        "other prev": (replace(log[1][0], prev=EntryId(bytes(32))), log[1][1], NETWORK, "admission", "it covers prev"),
        "other body": (place, changed_row(row, body=body[:-1] + b"X"), NETWORK, "admission", "it covers body_hash"),
        "other time": (place, changed_row(row, time_ms=T0 + 1), NETWORK, "admission", "it covers time_ms"),
        "prev at seq 0": (replace(place, prev=EntryId(bytes(32))), row, NETWORK, "format", "prev is nil at seq 0"),
        "no prev at seq 1": (replace(place, seq=1), row, NETWORK, "format", "prev is an id from seq 1 on"),
        "seq too large": (Place(OFFICER.public, SEQ_MAX + 1, EntryId(bytes(32))), row, NETWORK, "format", "seq < 2^53"),
        "small-order key": (replace(place, key=PublicKey(bytes(32))), row, NETWORK, "admission", "strict verification"),
    }
    refused += [
        bad(name, raw, reason, error=error) | {"network_id": network.hex()} | placed(wrong_place)
        for name, (wrong_place, raw, network, error, reason) in wrong.items()
    ]
    return "SPEC.md 3. One entry: the row in `hex`, its place in key, seq, prev.", valid, refused


def forged(place: Place, body: bytes, time_ms: int) -> bytes:
    """Return the row of a record whose signature is all zeros. The row does not depend on `place`."""
    return bytes(pack(["record", time_ms, [], None, body, bytes(64)]))


def chains() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `chain.json` (SPEC.md 3.4)."""
    body = encode_record("sitrep", {"text": "x"})

    def chain(*plan: tuple[str, int]) -> list[str]:
        """Return the hex rows of a log with one record for each ("signed" or "forged", time in ms) in `plan`."""
        place = Place(OFFICER.public, 0, None)
        rows = []
        for signing, time_ms in plan:
            if signing == "signed":
                row = sign_row(OFFICER, NETWORK, place, kind="record", body=body, time_ms=time_ms)
            else:
                row = forged(place, body, time_ms)
            rows.append(row.hex())
            place = open_row(row, place).after
        return rows

    good = chain(("signed", T0), ("signed", T0), ("signed", T0 + 1))
    common: Case = {"network_id": NETWORK.hex(), **placed(Place(OFFICER.public, 0, None))}

    def make_case(name: str, rows: list[str], **more: object) -> Case:
        place = Place(OFFICER.public, 0, None)
        ids = []
        for row in rows:
            place = open_row(bytes.fromhex(row), place).after
            ids.append((place.prev or b"").hex())
        return {"name": name, **common, "rows": rows, "ids": ids, **more}

    valid = [
        make_case("three entries, each signed", good),
        make_case(
            "the second is not signed, but the third's signature commits to it",
            chain(("signed", T0), ("forged", T0), ("signed", T0)),
        ),
    ]
    refused = [
        make_case("last signature fails", chain(("signed", T0), ("forged", T0)), error="admission", reason="signature"),
        make_case("dates go back", chain(("signed", T0 + 1), ("signed", T0)), error="admission", reason="time"),
        make_case("first left out", good[1:], error="admission", reason="signature"),
        make_case("second left out", [good[0], good[2]], error="admission", reason="signature"),
        make_case("two exchanged", [good[1], good[0], good[2]], error="admission", reason="signature"),
    ]
    return "SPEC.md 3.4. Runs: authentic when the last signature verifies and dates do not go back.", valid, refused


# -- frames and messages --------------------------------------------------------------------------


def officer_run() -> Run:
    """Return the three entries of `officer_log` as one run."""
    log = officer_log()
    return Run(OFFICER.public, 0, None, tuple(row for _, row in log))


def run_value(run: Run) -> list[object]:
    """Return a run as the array that a frame holds: [key, seq, prev, rows]."""
    return [run.key, run.seq, run.prev, list(run.rows)]


def stored(payload: bytes) -> bytes:
    """Wrap `payload` in a zstd frame (RFC 8878) of one raw block, so that no compressor's version affects the bytes."""
    size = len(payload)
    assert 256 <= size < 65_792
    head = bytes.fromhex("28b52ffd60") + (size - 256).to_bytes(2, "little")
    return head + (size << 3 | 1).to_bytes(3, "little") + payload


def frames() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `frame.json` (SPEC.md 5.1)."""
    run = officer_run()
    tail = Run(NODE.public, 7, EntryId(filler("before")), (b"\xc0",))
    plans: dict[str, tuple[Run, ...]] = {"one run": (run,), "two runs, rows not looked at": (run, tail)}
    valid: list[Case] = []
    for name, runs in plans.items():
        value = plain([run_value(run) for run in runs])
        valid.append({"name": name, "hex": encode_frame(runs, compress=False).hex(), "value": value})
    packed = b"\x01" + stored(encode_frame((run,), compress=False)[1:])
    valid.append({"name": "zstd, one raw block", "hex": packed.hex(), "value": plain([run_value(run)])})

    def framed(*runs: object) -> bytes:
        return b"\x00" + bytes(pack(list(runs)))

    key, rows = OFFICER.public, [b"\xc0"]
    small = framed([key, 0, None, rows])[1:]
    head = bytes.fromhex("0128b52ffd8060") + len(small).to_bytes(4, "little")
    wide = head + (len(small) << 3 | 1).to_bytes(3, "little") + small
    refused = [
        bad("empty", b"", "from 2 bytes on"),
        bad("only the flag", b"\x00", "from 2 bytes on"),
        bad("unknown flag", b"\x02" + framed([key, 0, None, rows])[1:], "00 or 01"),
        bad("no run", framed(), "1 to 1,024 runs"),
        bad("too many runs", framed(*[[key, 0, None, rows]] * (FRAME_RUNS_MAX + 1)), "1 to 1,024 runs"),
        bad("run of three", framed([key, 0, None]), "a run is [key, seq, prev, rows]"),
        bad("short key", framed([key[:31], 0, None, rows]), "a key is 32 bytes"),
        bad("seq below 0", framed([key, -1, None, rows]), "seq is 0 to 2^53-1"),
        bad("prev at seq 0", framed([key, 0, bytes(32), rows]), "prev is nil exactly at seq 0"),
        bad("no prev at seq 1", framed([key, 1, None, rows]), "prev is nil exactly at seq 0"),
        bad("short prev", framed([key, 1, bytes(31), rows]), "an id is 32 bytes"),
        bad("no rows", framed([key, 0, None, []]), "at least one row"),
        bad("row is no bytes", framed([key, 0, None, [[]]]), "rows are byte strings"),
        bad("not canonical", b"\x00\xdc\x00\x01" + bytes(pack([key, 0, None, rows])), "canonical form"),
        bad("not an array", b"\x00\xc0", "a payload is an array of runs"),
        bad("zstd cut short", packed[:-1], "the whole payload"),
        bad("zstd and more", packed + b"\x00", "one zstd frame and nothing after it"),
        bad("not zstd", b"\x01" + bytes(32), "one zstd frame"),
        bad("zstd, a window of 4 MiB", wide, "a window of at most 2 MiB"),
        bad(
            "zstd bomb: states 1 GiB",
            bytes.fromhex("0128b52ffda00000004055000000"),
            f"a stated size of at most {FRAME_BYTES_MAX}",
        ),
        bad("zstd without a stated size", bytes.fromhex("0128b52ffd005811000091c0"), "a stated size"),
    ]
    return "SPEC.md 5.1. `value` is the array of runs.", valid, refused


def messages() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `message.json` (SPEC.md 6)."""
    key, head_id = OFFICER.public, EntryId(filler("head"))
    head, empty_head = Head(key, 3, head_id), Head(NODE.public, 0, None)
    first, second = fork_of(OFFICER)
    frame = encode_frame((Run(key, 0, None, (b"\xc0",)),), compress=False)
    one_of_each: tuple[Message, ...] = (
        Hello(NETWORK, filler("digest"), 12345, speaker=Version("a peer")),
        Digest(filler("digest")),
        Same(filler("digest")),
        Ranges(
            filler("salt")[:8],
            (
                Range(b"\x20", SKIP),
                Range(b"\x40\x01", FINGERPRINT, (filler("one")[:8], filler("two")[:8])),
                Range(
                    b"\x60",
                    LIST,
                    marks=(HeadPrint(b"\x50" * 8, bytes(8), 9), HeadPrint(b"\x51" * 8, head_id[:8], 300, forked=True)),
                ),
                Range(b"\x80", LIST),
                Range(b"\xa0", ANSWER),
                Range(
                    b"", ANSWER, heads=(Head(PublicKey(b"\xb0" * 32), 9, head_id, forked=True),), asked=(b"\xc0" * 8,)
                ),
            ),
        ),
        Have((head, empty_head)),
        Want(((key, 0, SEQ_MAX), (NODE.public, 3, 4))),
        Frame(0, frame),
        Ack(1),
        Probe(key, (0, 1, 63)),
        Ids(key, ((0, head_id),)),
        Fork(first, second),
        Fork(first, second, (second,), (first, second)),
        Get(filler("chunk")),
        Chunk(filler("chunk"), b"a few bytes"),
        Chunk(filler("chunk"), None),
        Piece(filler("chunk"), 1, 12, b"a few bytes"),
        Keep(filler("chunk"), head_id),
        Routes(8, ((key[:8], 2), (NODE.public[:8], 0))),
        NodeCall("file", NODE.public, filler("list of chunks")),
        Ping(7),
        Pong(7),
        Bye("the disk is full"),
    )
    valid: list[Case] = []
    for message in one_of_each:
        raw = encode_message(message)
        name = type(message).__name__.lower()
        valid.append({"name": name, "hex": raw.hex(), "value": plain(decode(raw, size_max=1 << 20))})
    hello = ["hello", 2, NETWORK, filler("digest"), 12345]
    link_messages: dict[str, list[object]] = {
        "hello, on a link": [*hello, {"can": [], "program": "hamkor 0.2.0"}],
        "hello of a newer program": [*hello, {"can": ["sing"], "mood": 1, "program": "hamkor 7.0.0"}, None],
        "unknown name, on a link": ["sing", 1],
        "an item more, on a link": ["ping", 7, 8],
        "get from a byte on, on a link": ["get", filler("chunk"), 65536],
        "routes, on a link": ["routes", 3, filler("near", 8) + b"\x06" + filler("gone", 8) + b"\x00"],
        "call, on a link": ["call", "attest", filler("caller"), filler("subject")],
    }
    for name, items in link_messages.items():
        raw = encode(items)
        decoded = plain(decode(raw, size_max=1 << 20))
        valid.append({"name": name, "link": True, "hex": raw.hex(), "value": decoded})
    h32 = bytes(32)

    def ranges(*parts: object) -> list[object]:
        return ["ranges", bytes(8), list(parts)]

    values: dict[str, tuple[object, str]] = {
        "not an array": ({"hello": 1}, "an array"),
        "empty": ([], "the first item is the name"),
        "name is a number": ([1], "the first item is the name"),
        "unknown name": (["shout", 1], "a known name"),
        "hello without count": (["hello", 2, h32, h32], "5 fields"),
        "hello, short network": (["hello", 2, h32[1:], h32, 0, {"can": [], "program": "a peer"}], "32 bytes"),
        "digest too long": (["digest", h32 + b"0"], "32 bytes"),
        "count below 0": (["ack", -1], "0 to 2^53-1"),
        "count is true": (["ack", True], "an integer"),
        "range of one": (ranges([b""]), "[upper, mode, ...]"),
        "short salt": (["ranges", bytes(7), []], "8 bytes"),
        "open range first": (ranges([b"", 0], [b"\x01", 0]), "only the last range is open"),
        "ranges not ascending": (ranges([b"\x02", 0], [b"\x02", 0]), "ascending"),
        "upper too long": (ranges([bytes(33), 0]), "at most 32 bytes"),
        "mode 4": (ranges([b"", 4, []]), "modes 0 to 3"),
        "mode is false": (ranges([b"", False]), "a mode is an integer"),
        "skip with content": (ranges([b"", 0, h32]), "skip has no content"),
        "fingerprint without content": (ranges([b"", 1]), "prints of 8 bytes"),
        "no prints": (ranges([b"", 1, b""]), "at least one print"),
        "prints of 9 bytes": (ranges([b"", 1, bytes(9)]), "prints of 8 bytes"),
        "mark without size": (ranges([b"", 2, bytes(16), [], []]), "a size for each mark"),
        "mark of 15 bytes": (ranges([b"", 2, bytes(15), [1], []]), "marks of 16 bytes"),
        "marks not ascending": (ranges([b"", 2, b"b" * 16 + b"a" * 16, [1, 1], []]), "ascending by key"),
        "fork of no mark": (ranges([b"", 2, bytes(16), [1], [1]]), "places below the number of marks"),
        "forks not ascending": (ranges([b"", 2, bytes(32), [1, 1], [1, 0]]), "ascending"),
        "head outside its range": (
            ranges([b"\x10", 3, [[b"\x10" + bytes(31), 1, h32, False]], b""]),
            "in the range",
        ),
        "heads not ascending": (
            ranges([b"", 3, [[b"b" * 32, 1, h32, False], [b"a" * 32, 1, h32, False]], b""]),
            "ascending by key",
        ),
        "asked for by 7 bytes": (ranges([b"", 3, [], bytes(7)]), "tags of 8 bytes"),
        "1,025 ranges": (ranges(*[[n.to_bytes(2, "big"), 0] for n in range(1, 1026)]), "at most 1,024"),
        "log twice": (["have", [[h32, 0, None, False]] * 2], "each log once"),
        "head without id": (["have", [[h32, 1, None, False]]], "an id exactly when the size is not 0"),
        "empty head with id": (["have", [[h32, 0, h32, False]]], "an id exactly when the size is not 0"),
        "forked is a number": (["have", [[h32, 0, None, 0]]], "true or false"),
        "want of nothing": (["want", [[h32, 3, 3]]], "end is greater than seq"),
        "frame too large": (["frame", 0, bytes(FRAME_BYTES_MAX + 1)], "at most 1 MiB"),
        "65 probes": (["probe", h32, list(range(65))], "at most 64"),
        "ids of one": (["ids", h32, [[1]]], "[seq, id]"),
        "fork of one": (["fork", [b"", bytes(64)]], "4 fields"),
        "fork, short signature": (["fork", [b"", bytes(64)], [b"", bytes(63)], [], []], "64 bytes"),
        "fork, side too long": (["fork", first, second, [first] * 128, []], "at most 128"),
        "get, short hash": (["get", bytes(31)], "32 bytes"),
        "chunk of text": (["chunk", h32, "text"], "bytes or nil"),
        "chunk without content": (["chunk", h32], "2 fields"),
        "keep, short id": (["keep", h32, bytes(31)], "32 bytes"),
        "route of seven hops": (["routes", 1, h32[:8] + b"\x07"], "at most 6"),
        "route without its hops": (["routes", 1, h32[:8]], "9 bytes each"),
        "call with a short subject": (["call", "file", h32, h32[:31]], "32 bytes"),
        "piece of nothing": (["piece", h32, 5, 9, b""], "at least a byte"),
        "piece beyond its chunk": (["piece", h32, 5, 9, bytes(5)], "within the chunk"),
        "long reason": (["bye", "x" * 201], "at most 200 characters"),
    }
    refused = []
    for name, (value, reason) in values.items():
        case = bad(name, encode(value), reason)
        if len(encode(value)) > 1 << 16:  # It is one repeated byte, so describe it instead of writing it out.
            case["hex"] = ""
            case["build"] = 'canonical bytes of ["frame", 0, 1,048,577 zero bytes]'
        refused.append(case)
    refused += [
        bad("hello without a map, on a link", encode(hello), "5 fields", link=True),
        bad("hello without program, on a link", encode([*hello, {"can": []}]), "program is text", link=True),
        bad("an item less, on a link", encode(["ping"]), "at least 1 field", link=True),
    ]
    return (
        "SPEC.md 6. `value` is the array. With `link` it came on a link; else it is read as in a bundle.",
        valid,
        refused,
    )


def fork_of(key: SigningKey) -> tuple[tuple[bytes, bytes], tuple[bytes, bytes]]:
    """Return (header, signature) of two different entries that `key` signed at seq 0, in ascending order of id."""
    place = Place(key.public, 0, None)
    rows = [
        sign_row(key, NETWORK, place, kind="record", body=b"\x80", time_ms=T0 + offset_ms) for offset_ms in range(2)
    ]
    pair: list[Entry] = sorted((open_row(row, place) for row in rows), key=lambda entry: entry.id)
    return (pair[0].header, bytes(pair[0].signature)), (pair[1].header, bytes(pair[1].signature))


# -- reconciliation, Merkle -----------------------------------------------------------------------


def reconcile() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `reconcile.json` (SPEC.md 6.2)."""
    heads = [
        Head(PublicKey(filler(f"log {number}")), number + 1, EntryId(filler(f"head {number}")), forked=number == 2)
        for number in range(5)
    ]
    index = HeadIndex(heads)
    head_rows = [[head.key.hex(), head.size, head.id.hex() if head.id else None, head.forked] for head in index]
    salt = index.fingerprint()[:8]
    spans: dict[str, tuple[bytes, bytes]] = {
        "everything": (b"", b""),
        "nothing": (b"\xff" * 32, b""),
        "first one": (b"", list(index)[1].key),
        "from 40 to c0": (b"\x40", b"\xc0"),
        "from 40 on": (b"\x40", b""),
        "fewer keys than parts": (b"", bytes(31) + b"\x05"),
    }
    valid: list[Case] = [
        {
            "name": name,
            "heads": head_rows,
            "lower": lower.hex(),
            "upper": upper.hex(),
            "count": index.count(lower, upper),
            "fingerprint": index.fingerprint(lower, upper).hex(),
            "salt": salt.hex(),
            "print": index.prints(salt, lower, [upper])[0].hex(),
            "marks": [
                (mark.tag + mark.print).hex() for mark in map(partial(index.mark, salt), index.between(lower, upper))
            ],
            "cuts": [end.hex() for end in cut(lower, upper, 16)],
        }
        for name, (lower, upper) in spans.items()
    ]
    return "SPEC.md 6.2. Heads are [key, size, id, forked]. The cuts are those into 16 parts.", valid, []


def merkle() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `merkle.json` (SPEC.md 7)."""
    leaves = [filler(f"leaf {number}") for number in range(33)]
    valid: list[Case] = [{"name": "0 leaves", "leaves": 0, "peaks": [], "root": EMPTY_ROOT.hex()}]
    for size in (1, 2, 3, 4, 5, 7, 8, 9, 15, 16, 17, 31, 32, 33):
        peaks = append((), 0, leaves[:size])
        valid.append(
            {
                "name": f"{size} leaves",
                "leaves": size,
                "peaks": [peak.hex() for peak in peaks],
                "root": root(peaks).hex(),
            }
        )
    logs = {PublicKey(filler(f"log {number}")): leaves[: number + 1] for number in range(5)}
    leaf_of = {
        key: sha256(b"\x00" + key + len(ids).to_bytes(8, "big") + tree_root(ids)).digest() for key, ids in logs.items()
    }
    ledger: Case = {
        "name": "ledger root of five logs",
        "logs": [[key.hex(), len(ids)] for key, ids in sorted(logs.items())],
        "root": tree_root(leaf_of[key] for key in sorted(leaf_of)).hex(),
    }
    about = (
        "SPEC.md 7. Leaf n is SHA-256 of the text 'leaf n'; log entries' ids are leaves 0, 1, 2 and so on. With `path`:"
        " an inclusion proof of `leaf`. With `proof`: a consistency proof between `first` and `size`."
    )
    valid_proofs, refused = tree_proofs()
    return about, [*valid, ledger, *valid_proofs], refused


# -- charter, card, acts, bodies ------------------------------------------------------------------


def charters() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `charter.json` (SPEC.md 4.1)."""
    signed = founded()
    charter = signed.charter
    charter_fields = charter.value()
    full = encode_charter_file(signed)

    def signers(agencies: object) -> Iterable[tuple[object, object]]:
        assert isinstance(agencies, list)
        return ((agency["name"], agency["key"]) for agency in agencies)

    def refile(**fields: object) -> bytes:
        """Return a charter file with these fields replaced, correctly signed by the agencies that it lists."""
        changed = dict(charter_fields) | fields
        content = CHARTER_CONTEXT + encode(changed)
        signatures = {str(name): ROOT_OF[key].sign(content) for name, key in signers(changed["agencies"])}
        return pack_file("charter", {"charter": changed, "signatures": signatures})

    agencies = [{"key": agency.key, "name": agency.name, "title": agency.title} for agency in charter.agencies]
    wrong = ROOTS["scc"].sign(b"something else")
    swapped = replace(signed, signatures={**signed.signatures, "mia": signed.signatures["scc"]})
    elsewhere = replace(signed, signatures={**signed.signatures, "scc": wrong})
    unsigned = replace(
        signed, signatures={who: signature for who, signature in signed.signatures.items() if who != "scc"}
    )
    stranger = {"charter": charter_fields, "signatures": {**signed.signatures, "zzz": wrong}}
    refused = [
        bad("not signed by scc", encode_charter_file(unsigned), "every agency signs", error="admission"),
        bad("scc signed something else", encode_charter_file(elsewhere), "strict verification", error="admission"),
        bad("scc's signature for mia's", encode_charter_file(swapped), "strict verification", error="admission"),
        bad("signature of a stranger", pack_file("charter", stranger), "only agencies of the charter sign"),
        bad("threshold 0", refile(threshold=0), "1 to the number of agencies"),
        bad("threshold 4 of 3", refile(threshold=4), "1 to the number of agencies"),
        bad("no agencies", refile(agencies=[], threshold=1), "1 to 64 agencies"),
        bad("agencies not sorted", refile(agencies=agencies[::-1]), "ascending by name"),
        bad("one name twice", refile(agencies=[agencies[0], {**agencies[1], "name": "mia"}]), "different names"),
        bad("one key twice", refile(agencies=[agencies[0], agencies[1] | {"key": CARDS[0].key}]), "different keys"),
        bad("name in capitals", refile(agencies=[{**agencies[0], "name": "MIA"}], threshold=1), "a-z, 0-9 and -"),
        bad("name of 25", refile(agencies=[{**agencies[0], "name": "a" * 25}], threshold=1), "at most 24"),
        bad("version 2", refile(version=2), "version is 1"),
        bad("nonce of 8", refile(nonce=bytes(8)), "a nonce is 16 bytes"),
        bad("no network name", refile(network=""), "1 to 200 bytes"),
        bad("line feed in the network name", refile(network="a\nb"), "no control characters"),
        bad("unknown field", refile(extra=1), "exactly these fields"),
        bad("this is a card", encode_card_file(CARDS[0], ROOTS["mia"]), "the kind in the first line"),
        bad("version 2 of the file", full.replace(b" 1\n", b" 2\n", 1), "the version in the first line"),
        bad("no first line", full.partition(b"\n")[2], "the first line"),
    ]
    case: Case = {
        "name": "three agencies",
        "hex": full.hex(),
        "value": plain(in_order(charter_fields)),
        "signed": charter.encode().hex(),
        "network_id": charter.network_id.hex(),
    }
    about = "SPEC.md 4.1. `hex` is the charter file, `signed` what is hashed and, after its context, signed."
    return about, [case], refused


def cards() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `card.json` (SPEC.md 4.2)."""
    node = Card("node", NODE.public, "term-1", "mia", "imt-4", (), ("/ip4/192.0.2.1/tcp/4001",))
    officer = Card("officer", OFFICER.public, "A. Karimov", "mia", "imt-4", ("coordinator", "officer"))
    valid: list[Case] = []
    for name, card, key in (("node", node, NODE), ("officer", officer, OFFICER), ("agency", CARDS[0], ROOTS["mia"])):
        raw = encode_card_file(card, key)
        valid.append({"name": name, "hex": raw.hex(), "value": plain(in_order(decode_card_file(raw).value()))})

    def refile(signer: SigningKey = OFFICER, **fields: object) -> bytes:
        """Return the officer's card file with these fields replaced, signed by `signer`."""
        card_fields = officer.value() | {"consent": OFFICER.sign(consent_bytes("mia"))} | fields
        return pack_file("card", {"card": card_fields, "signature": signer.sign(CARD_CONTEXT + encode(card_fields))})

    refused = [
        bad("signed by another key", refile(NODE), "the card's own key signs", error="admission"),
        bad(
            "consent to another agency",
            refile(consent=OFFICER.sign(consent_bytes("scc"))),
            "signed to be of mia",
            error="admission",
        ),
        bad("rank king", refile(rank="king"), "agency, admin, node or officer"),
        bad("no name", refile(name=""), "1 to 200 bytes"),
        bad("no agency", refile(agency=""), "1 to 24 of a-z, 0-9 and -"),
        bad("roles not sorted", refile(roles=["officer", "coordinator"]), "ascending"),
        bad("unknown role", refile(roles=["king"]), "admin, auditor, coordinator or officer"),
        bad("address too long", refile(addresses=["/" * 257]), "at most 256 bytes"),
        bad("17 addresses", refile(addresses=["/"] * 17), "at most 16"),
        bad("version 2", refile(version=2), "version is 1"),
        bad("unknown field", refile(extra=1), "exactly these fields"),
        bad("text turned round", refile(name="a\u202eb"), "no control characters"),
    ]
    return "SPEC.md 4.2. `hex` is the card file.", valid, refused


def acts() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `act.json` (SPEC.md 4.3)."""
    entry_id = EntryId(filler("last that counts"))
    ends = [Cutoff(OFFICER.public, 0, None), Cutoff(NODE.public, 7, entry_id)]
    cutoffs = tuple(sorted(ends, key=lambda cutoff: cutoff.key))
    good: dict[str, Act] = {
        "certify officer": Certify(
            OFFICER.public,
            "officer",
            "A. Karimov",
            "mia",
            "imt-4",
            ("coordinator", "officer"),
            OFFICER.sign(consent_bytes("mia")),
        ),
        "certify node": Certify(NODE.public, "node", "term-1", "mia", "", ()),
        "revoke from entry 8 on": Revoke(OFFICER.public, 7, entry_id, "laptop stolen"),
        "revoke all": Revoke(OFFICER.public, 0, None, ""),
        "unit": Unit("imt-4", "Joint team 4", ("UZ-QA", "UZ-SU")),
        "propose to admit": Propose(Admit(Agency("sss", "Agency SSS", seeded("root of sss").public))),
        "propose to remove": Propose(Remove("scc", cutoffs)),
        "propose a root key": Propose(Rekey("scc", seeded("second root of scc").public, 7, entry_id)),
        "propose a threshold": Propose(Threshold(3)),
        "approve": Approve(entry_id),
    }
    valid: list[Case] = []
    for name, act in good.items():
        raw = encode_act(act)
        valid.append({"name": name, "hex": raw.hex(), "value": plain(decode(raw, size_max=1 << 20))})
    certify = _to_fields(good["certify officer"])
    revoke, unit = _to_fields(good["revoke from entry 8 on"]), _to_fields(good["unit"])
    values: dict[str, tuple[object, str]] = {
        "not a map": ([], "a map"),
        "no act": ({}, "act names what it is"),
        "unknown act": ({"act": "crown"}, "a known act"),
        "certify an agency": (certify | {"rank": "agency"}, "admin, node or officer"),
        "certify, short key": (certify | {"subject": bytes(31)}, "32 bytes"),
        "certify, no name": (certify | {"name": ""}, "1 to 200 bytes"),
        "certify, agency in capitals": (certify | {"agency": "MIA"}, "a-z, 0-9 and -"),
        "certify, unknown role": (certify | {"roles": ["king"]}, "known roles"),
        "certify, role twice": (certify | {"roles": ["officer", "officer"]}, "strictly ascending"),
        "certify, one field more": (certify | {"until": 1}, "exactly these fields"),
        "revoke, seq without id": (revoke | {"id": None}, "seq is 0 when id is nil"),
        "revoke, seq below 0": (revoke | {"seq": -1}, "0 to 2^53-1"),
        "revoke, long reason": (revoke | {"reason": "x" * 2001}, "at most 2,000 bytes"),
        "unit, name in capitals": (unit | {"unit": "IMT-4"}, "a-z, 0-9 and -"),
        "unit, regions not sorted": (unit | {"regions": ["UZ-SU", "UZ-QA"]}, "strictly ascending"),
        "unit, no ISO region": (unit | {"regions": ["Surxondaryo"]}, "ISO 3166-2"),
        "propose nothing": ({"act": "propose", "change": {}}, "exactly one change"),
        "propose two": ({"act": "propose", "change": {"remove": "scc", "threshold": 2}}, "exactly one change"),
        "propose, cutoff twice": (
            {"act": "propose", "change": {"remove": {"cutoffs": [[NODE.public, 7, entry_id]] * 2, "name": "scc"}}},
            "strictly ascending by key",
        ),
        "propose, cutoff without id": (
            {"act": "propose", "change": {"remove": {"cutoffs": [[NODE.public, 7, None]], "name": "scc"}}},
            "seq is 0 when id is nil",
        ),
        "propose threshold 0": ({"act": "propose", "change": {"threshold": 0}}, "1 to 64"),
        "approve, short id": ({"act": "approve", "proposal": bytes(31)}, "32 bytes"),
    }
    refused = [bad(name, encode(value), reason) for name, (value, reason) in values.items()]
    return "SPEC.md 4.3. Bodies of entries of kind act.", valid, refused


def _to_fields(act: Act) -> dict[str, object]:
    """Return the map that encodes `act`."""
    fields = decode(encode_act(act), size_max=1 << 20)
    assert isinstance(fields, dict)
    return dict(fields)


def bodies() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `body.json` (SPEC.md 4.5, 9.1, 12, 14, 15)."""
    record_id = EntryId(filler("record"))
    newer = encode({"fields": {"a": "1"}, "later": True, "type": "seizure"})
    good: dict[str, tuple[str, bytes]] = {
        "record": ("record", encode_record("seizure", FIELDS)),
        "record with a name this version does not know": ("record", newer),
        "step": ("step", encode_step(record_id, "comment", {"text": "‘o‘"})),
        "address": ("address", encode_address(["/ip4/192.0.2.1/tcp/4001"])),
        "no address": ("address", encode_address([])),
        "version": ("version", encode_version(Version("hamkor 0.2.0"))),
        "erasure": ("erasure", encode_erasure(Erasure((record_id,), "expired", "five years have passed"))),
        "erasure taken back": ("erasure", encode_erasure(Erasure((record_id,), None, "a court needs it"))),
        "version with a name this version does not know": (
            "version",
            encode({"can": ["sing", "whistle"], "mood": 1, "program": "hamkor 7.0.0"}),
        ),
    }
    valid: list[Case] = [
        {"name": name, "kind": kind, "hex": raw.hex(), "value": plain(decode(raw, size_max=1 << 20))}
        for name, (kind, raw) in good.items()
    ]
    values: dict[str, tuple[str, object, str]] = {
        "record without fields": ("record", {"type": "seizure"}, "fields is a map"),
        "record type in capitals": ("record", {"type": "Seizure", "fields": {}}, "a-z, 0-9 and _, a letter first"),
        "record type of 25": ("record", {"type": "a" * 25, "fields": {}}, "at most 24"),
        "fields in an array": ("record", {"type": "seizure", "fields": []}, "fields is a map"),
        "step, short record id": ("step", {"record": bytes(31), "step": "ack", "fields": {}}, "32 bytes"),
        "step without name": ("step", {"record": record_id, "fields": {}}, "step is a word"),
        "address, one field more": ("address", {"addresses": [], "extra": 1}, "exactly these fields"),
        "version, words not ascending": ("version", {"can": ["b", "a"], "program": "x"}, "strictly ascending"),
        "version without program": ("version", {"can": []}, "program is text"),
        "erasure of nothing": ("erasure", {"entries": [], "ground": "court", "reason": "x"}, "at least one"),
        "erasure, ids not ascending": (
            "erasure",
            {"entries": [record_id, bytes(32)], "ground": "court", "reason": "x"},
            "strictly ascending",
        ),
        "erasure on another ground": (
            "erasure",
            {"entries": [record_id], "ground": "dull", "reason": "x"},
            "one of four",
        ),
        "erasure without reason": ("erasure", {"entries": [record_id], "ground": "court", "reason": ""}, "1 to 2,000"),
        "erasure, one field more": (
            "erasure",
            {"entries": [record_id], "ground": "court", "more": 1, "reason": "x"},
            "exactly these fields",
        ),
        "17 addresses": ("address", {"addresses": ["/"] * 17}, "at most 16"),
    }
    refused = [bad(name, encode(value), reason, kind=kind) for name, (kind, value, reason) in values.items()]
    more_valid, more_refused = attesting_bodies()
    return "SPEC.md 4.5, 9.1, 12, 14, 15. Bodies of other kinds.", valid + more_valid, refused + more_refused


# -- bundle, invitation ---------------------------------------------------------------------------


def bundle_bytes(*items: Frame | Fork, network_id: bytes = NETWORK) -> bytes:
    """Return a bundle file that holds these messages."""
    stream = BytesIO()
    writer = BundleWriter(stream.write, network_id)
    for message in items:
        writer.add(message)
    writer.close()
    return stream.getvalue()


def bundles() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `bundle.json` (SPEC.md 8.2, 8.3)."""
    frame = Frame(0, encode_frame((officer_run(),), compress=False))
    fork = Fork(*fork_of(OFFICER))
    full = bundle_bytes(frame, fork)
    valid: list[Case] = [
        {"name": "nothing", "kind": "bundle", "hex": bundle_bytes().hex(), "messages": []},
        {
            "name": "a frame and a fork",
            "kind": "bundle",
            "hex": full.hex(),
            "messages": [encode_message(frame).hex(), encode_message(fork).hex()],
        },
    ]
    invitation = Invitation(encode_charter_file(founded()), bundle_bytes(frame), ("/ip4/192.0.2.1/tcp/4001",))
    value = {"charter": invitation.charter_file, "bundle": invitation.bundle, "addresses": invitation.addresses}
    valid.append(
        {"name": "invitation", "kind": "invitation", "hex": encode_invitation(invitation).hex(), "value": plain(value)}
    )

    def append_checksum(body: bytes) -> bytes:
        return body + sha256(body).digest()

    start = full[:48]
    ping = encode_message(Ping(1))
    refused = [
        bad("other network", bundle_bytes(network_id=bytes(32)), "the network that is expected", error="network"),
        bad("a ping", append_checksum(start + len(ping).to_bytes(4, "big") + ping + bytes(4)), "frame and fork only"),
        bad("message too large", append_checksum(start + b"\x7f\xff\xff\xff"), "at most 1 MiB and 4,096 bytes"),
        bad("no end mark", full[:-36], "a length of 0 and the checksum"),
        bad("more after the end", full + b"\x00", "nothing after the end"),
        bad("wrong checksum", full[:-1] + bytes([full[-1] ^ 1]), "SHA-256 of all before it"),
        bad("a card", encode_card_file(CARDS[0], ROOTS["mia"]), "the first line"),
    ]
    return "SPEC.md 8.2, 8.3. The expected network is that of the charter in charter.json.", valid, refused


FILES: Final[dict[str, Callable[[], tuple[str, list[Case], list[Case]]]]] = {
    "act": acts,
    "answer": make_answer_vectors,
    "audit": make_audit_vectors,
    "bound": make_bound_vectors,
    "upgrade": make_upgrade_vectors,
    "body": bodies,
    "bundle": bundles,
    "card": cards,
    "chain": chains,
    "charter": charters,
    "checkpoint": checkpoints,
    "codec": codec,
    "compartment": compartments,
    "custody": make_custody_vectors,
    "document": documents,
    "entry": entries,
    "erasing": make_erasing_vectors,
    "erasure": make_erasure_vectors,
    "event": make_event_vectors,
    "fleet": make_fleet_vectors,
    "frame": frames,
    "handing": make_handing_vectors,
    "heads": heads,
    "hit": make_hit_vectors,
    "keyfile": key_files,
    "ledger": make_ledger_vectors,
    "link": make_link_vectors,
    "mark": marks,
    "duty": make_duty_vectors,
    "handshake": make_handshake_vectors,
    "opened": make_opened_vectors,
    "outlook": make_outlook_vectors,
    "merkle": merkle,
    "message": messages,
    "posting": make_posting_vectors,
    "proof": proofs,
    "readers": make_readers_vectors,
    "reading": readings,
    "reconcile": reconcile,
    "sealed_file": sealed_files,
    "stick": make_stick_vectors,
    "stop": make_stop_vectors,
    "text": texts,
    "transfer": make_transfer_vectors,
    "unit": make_unit_vectors,
    "visit": visits,
    "workflow": make_workflow_vectors,
}


def render(about: str, valid: Iterable[Case], refused: Iterable[Case]) -> str:
    """Return the JSON text of a vector file, with one line for each case."""
    sections = []
    for title, cases in (("valid", valid), ("refused", refused)):
        lines = [json.dumps(case, ensure_ascii=False) for case in cases]
        if lines:
            sections.append(f' "{title}": [\n  ' + ",\n  ".join(lines) + "\n ]")
    return f'{{\n "about": {json.dumps(about)},\n' + ",\n".join(sections) + "\n}\n"


def example() -> str:
    """Return the Markdown of the worked example in SPEC.md 3.6, which shows every byte of one entry."""
    place, row = officer_log()[0]
    entry = open_row(row, place)
    parts: dict[str, object] = {
        "version": 1,
        "key": entry.key,
        "seq": entry.seq,
        "prev": entry.prev,
        "refs": list(entry.refs),
        "kind": entry.kind,
        "space": entry.space,
        "body_size": entry.body_size,
        "body_hash": entry.body_hash,
        "time_ms": entry.time_ms,
    }
    lines = ['seed          SHA-256 of the text "officer one"', f"network_id    {NETWORK.hex()}", ""]
    lines += [f"{'' if number else 'body':14}{line}" for number, line in enumerate(wrapped(entry.body or b""))]
    lines += ["", "header, field by field", "              9a"]
    lines += [f"{name:14}{bytes(pack(value)).hex()}" for name, value in parts.items()]
    lines.append("")
    named = {
        "signed": signed_bytes(NETWORK, entry.header),
        "signature": entry.signature,
        "id": entry.id,
        "row": row,
    }
    for name, raw in named.items():
        lines += [f"{'' if number else name:14}{line}" for number, line in enumerate(wrapped(raw))]
    assert entry.header == make_header(
        place, entry.refs, entry.kind, entry.space, entry.body_size, entry.body_hash, entry.time_ms
    )
    return "```text\n" + "\n".join(line.rstrip() for line in lines) + "\n```\n"


def wrapped(raw: bytes) -> list[str]:
    """Return `raw` in hexadecimal, split into lines of 48 bytes."""
    return [raw[start : start + 48].hex() for start in range(0, len(raw), 48)]


def main(arguments: Sequence[str]) -> int:
    """Write the files that are out of date, and return the exit status.

    With `--check`, write nothing, and return 1 if a file differs.
    """
    program = "python -m tests.vectors.make_vectors"
    parser = argparse.ArgumentParser(prog=program, description="Make the test vectors.")
    parser.add_argument("--check", action="store_true", help="compare with the files that are there; write nothing")
    check = parser.parse_args(arguments).check
    contents = {}
    for name, make in FILES.items():
        about, valid, refused = make()
        more_valid, more_refused = EDGES[name]() if name in EDGES else ([], [])
        contents[FOLDER / f"{name}.json"] = render(about, valid + more_valid, refused + more_refused)
    before, begin, rest = SPEC.read_text().partition(EXAMPLE_MARKS[0])
    _, end, after = rest.partition(EXAMPLE_MARKS[1])
    contents[SPEC] = before + begin + example() + end + after
    differing = [path for path, text in contents.items() if not path.exists() or path.read_text() != text]
    for path in differing:
        sys.stdout.write(f"{path.name} {'differs' if check else 'written'}\n")
        if not check:
            path.parent.mkdir(exist_ok=True)
            path.write_text(contents[path])
    return 1 if check and differing else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
