"""Each rule of an entry's form refuses by itself, also where a fast path skips most checks."""

from hashlib import sha256

import pytest

from keys.errors import FormatError
from protocol.codec import pack
from protocol.entry import Place, open_header, open_row, read_rows, sign_row, sign_rows
from protocol.limits import BODY_BYTES_MAX, HEADER_BYTES_MAX, KIND_BYTES_MAX, REFS_MAX, SEQ_MAX, TIME_MS_MAX
from tests.support.audit_world import NETWORK, key

SIGNER = key("aziza")
START = Place(SIGNER.public, 0, None)
SOME_ID = bytes(32)
HEADER = {
    "version": 1, "key": SIGNER.public, "seq": 1, "prev": SOME_ID, "refs": [], "kind": "record", "space": None,
    "size": 1, "hash": sha256(b"x").digest(), "time_ms": 5,
}  # fmt: skip
ROW = {"kind": "record", "time_ms": 5, "refs": [], "space": None, "body": b"x", "signature": bytes(64)}


def entry_at(place):
    return open_row(sign_row(SIGNER, NETWORK, place, kind="record", body=b"x", time_ms=5), place)


def unsigned_row(**change):
    return pack([*(ROW | change).values()])


@pytest.mark.parametrize(
    ("first_seq", "kind", "size", "refs", "reason"),
    [
        (1, "Record", 1, [], "kind must be"),
        (1, "record", BODY_BYTES_MAX + 1, [], "attach larger content"),
        (1, "record", 1, [b"short"], "refs must be 32-byte ids"),
        (SEQ_MAX, "record", 1, [], "out of range"),
    ],
)
def test_bad_draft_is_not_signed_after_a_good_one(first_seq, kind, size, refs, reason):
    drafts = [("record", b"x", []), (kind, bytes(size), refs)]
    with pytest.raises(FormatError, match=reason):
        sign_rows(SIGNER, NETWORK, Place(SIGNER.public, first_seq, SOME_ID), drafts, 5)


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"version": True}, "must have version 1"),
        ({"version": 2}, "must have version 1"),
        ({"key": bytes(31)}, "a 32-byte key"),
        ({"hash": bytes(31)}, "a 32-byte hash"),
        ({"seq": True}, "must be whole numbers"),
        ({"size": True}, "must be whole numbers"),
        ({"prev": bytes(31)}, "prev must be nil or 32 bytes"),
        ({"prev": None}, "prev must be nil at seq 0"),
        ({"kind": "Record"}, "kind must be"),
        ({"eleventh": 0}, "canonical array of 10 fields"),
        ({"kind": "a" * HEADER_BYTES_MAX}, "a header must be at most"),
    ],
)
def test_header_with_one_bad_field_is_refused(change, reason):
    with pytest.raises(FormatError, match=reason):
        open_header(pack([*(HEADER | change).values()]), bytes(64), None)


@pytest.mark.parametrize(
    ("last_field", "signature", "body", "reason"),
    [
        (b"\xcc\x05", bytes(64), None, "canonical array"),
        (b"\x05", bytes(63), None, "a signature must be 64 bytes"),
        (b"\x05", bytes(64), b"y", "the body does not match"),
    ],
)
def test_header_needs_its_one_encoding_a_signature_and_its_own_body(last_field, signature, body, reason):
    with pytest.raises(FormatError, match=reason):
        open_header(pack([*HEADER.values()])[:-1] + last_field, signature, body)


@pytest.mark.parametrize("count", [1, 20])
@pytest.mark.parametrize(
    ("row", "reason"),
    [
        *((unsigned_row(kind=kind), "kind must be") for kind in ([], "", "Record", "a" * (KIND_BYTES_MAX + 1))),
        *((unsigned_row(time_ms=time_ms), "time_ms must be") for time_ms in (True, -1, TIME_MS_MAX + 1)),
        *((unsigned_row(refs=refs), "refs must be an array") for refs in (None, b"x", [SOME_ID] * (REFS_MAX + 1))),
        *((unsigned_row(body=body), "if it is withheld") for body in ([True, SOME_ID], [1, bytes(31)])),
        *((unsigned_row(body=[size, SOME_ID]), "but the limit is") for size in (-1, BODY_BYTES_MAX + 1)),
        (unsigned_row(space=bytes(31)), "space must be"),
        (unsigned_row(signature=bytes(63)), "a signature must be"),
        (unsigned_row().replace(b"\x05", b"\xcc\x05"), "not in canonical form"),
    ],
    ids=lambda value: value if isinstance(value, str) else "row",
)
def test_run_of_any_length_is_refused_for_one_bad_field(count, row, reason):
    entry_at(START)  # the fast paths take only kinds that they have seen
    with pytest.raises(FormatError, match=reason):
        read_rows([row] * count, SIGNER.public, 0, None, 0)


@pytest.mark.parametrize("count", [1, 20])
@pytest.mark.parametrize(
    ("seq", "prev", "reason"),
    [
        (0, SOME_ID, "prev must be nil at seq 0"),
        (1, None, "prev must be nil at seq 0"),
        (-1, SOME_ID, "out of range"),
        (SEQ_MAX + 1, SOME_ID, "out of range"),
    ],
)
def test_run_of_any_length_needs_a_possible_place(count, seq, prev, reason):
    entry_at(START)
    with pytest.raises(FormatError, match=reason):
        read_rows([unsigned_row()] * count, SIGNER.public, seq, prev, 0)


@pytest.mark.parametrize("bad_refs", [[b"short"], [SOME_ID, SOME_ID], [b"\x01" * 32, SOME_ID], [7]])
def test_bad_refs_are_found_among_many_good_ones(bad_refs):
    entry_at(START)
    rows = [unsigned_row(refs=[bytes([number]) * 32]) for number in range(20)]
    with pytest.raises(FormatError, match=r"entry 20 of .* refs must be 32-byte ids"):
        read_rows([*rows, unsigned_row(refs=bad_refs)], SIGNER.public, 0, None, 0)
