"""Messages: each is read back as it was written; anything else is one kind of error, at a bounded cost."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from keys.errors import FormatError
from keys.signing import PublicKey
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.limits import (
    CHUNK_BYTES_MAX,
    FRAME_BYTES_MAX,
    HEADS_MAX,
    HOPS_MAX,
    MESSAGE_BYTES_MAX,
    RANGES_MAX,
    SEQ_MAX,
)
from protocol.message import (
    PROBES_MAX,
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
    decode_message,
    encode_message,
    read_message,
)
from protocol.reconcile import ANSWER, FINGERPRINT, LIST, SKIP, Head, HeadPrint, Range
from protocol.version import THIS, Version

HASHES = st.binary(min_size=32, max_size=32)
KEYS = HASHES.map(PublicKey)
IDS = HASHES.map(EntryId)
COUNTS = st.integers(0, SEQ_MAX)
HEADS = st.builds(Head, KEYS, st.integers(1, SEQ_MAX), IDS, st.booleans()) | KEYS.map(lambda key: Head(key, 0, None))
TAGS = st.binary(min_size=8, max_size=8)
MARKS = st.builds(HeadPrint, TAGS, TAGS, COUNTS, st.booleans())
SIGNED = st.tuples(st.binary(max_size=400), st.binary(min_size=64, max_size=64))


@st.composite
def some_ranges(draw: st.DrawFn) -> Ranges:
    uppers: list[bytes] = sorted(draw(st.sets(st.binary(min_size=1, max_size=32), max_size=6)))
    parts, lower = [], b""
    for upper in uppers + ([b""] if draw(st.booleans()) else []):
        mode = draw(st.integers(0, 3))
        prints = draw(st.lists(TAGS, min_size=1, max_size=3)) if mode == FINGERPRINT else []
        marks = sorted(draw(st.lists(MARKS, max_size=3)), key=lambda mark: mark.tag) if mode == LIST else []
        heads: list[Head] = []
        asked: list[bytes] = []
        if mode == ANSWER:
            listed = draw(st.lists(HEADS, max_size=3, unique_by=lambda head: head.key))
            heads = sorted((h for h in listed if lower <= h.key and (not upper or h.key < upper)), key=lambda h: h.key)
            asked = draw(st.lists(TAGS, max_size=3))
        parts.append(Range(upper, mode, tuple(prints), tuple(marks), tuple(heads), tuple(asked)))
        lower = upper
    return Ranges(draw(TAGS), tuple(parts))


WANTS = st.tuples(KEYS, st.integers(0, SEQ_MAX - 1), st.integers(1, 99)).map(
    lambda want: (want[0], want[1], min(want[1] + want[2], SEQ_MAX))
)
MESSAGES: st.SearchStrategy[Message] = st.one_of(
    st.builds(Hello, HASHES, HASHES, COUNTS, st.integers(0, 255)),
    st.builds(Digest, HASHES),
    st.builds(Same, HASHES),
    some_ranges(),
    st.builds(Have, st.lists(HEADS, max_size=5, unique_by=lambda head: head.key).map(tuple)),
    st.builds(Want, st.lists(WANTS, max_size=5).map(tuple)),
    st.builds(Frame, COUNTS, st.binary(max_size=400)),
    st.builds(Ack, COUNTS),
    st.builds(Probe, KEYS, st.lists(COUNTS, max_size=PROBES_MAX).map(tuple)),
    st.builds(Ids, KEYS, st.lists(st.tuples(COUNTS, IDS), max_size=5).map(tuple)),
    st.builds(Fork, SIGNED, SIGNED),
    st.builds(Get, HASHES),
    st.builds(Chunk, HASHES, st.none() | st.binary(max_size=400)),
    st.builds(Keep, HASHES, HASHES),
    st.builds(Routes, COUNTS, st.lists(st.tuples(TAGS, st.integers(0, HOPS_MAX)), max_size=5).map(tuple)),
    st.builds(NodeCall, st.sampled_from(["attest", "file", "link", "later"]), KEYS, HASHES),
    st.builds(Ping, COUNTS),
    st.builds(Pong, COUNTS),
    st.tuples(HASHES, st.integers(0, 99), st.binary(min_size=1, max_size=99), st.integers(0, 99)).map(
        lambda piece: Piece(piece[0], piece[1], piece[1] + len(piece[2]) + piece[3], piece[2])
    ),
    st.builds(Bye, st.text(st.characters(exclude_categories=["Cs"]), max_size=200)),
)


@given(MESSAGES)
def test_a_message_is_read_back_as_it_was_written(message: Message) -> None:
    raw = encode_message(message)
    again = decode_message(raw)
    assert again == message
    assert encode_message(again) == raw


VERSIONS = st.builds(
    Version,
    st.text("hamkor 0.3", min_size=1, max_size=64),
    st.sets(st.text("az-9", min_size=1, max_size=24)).map(sorted).map(tuple),
)
HELLOS = st.builds(Hello, HASHES, HASHES, COUNTS, st.integers(2, 255), VERSIONS)
GETS = st.builds(Get, HASHES, st.integers(1, CHUNK_BYTES_MAX))  # on links of version 2 alone, as the item at the end
LATER = HELLOS | GETS | MESSAGES.filter(lambda message: not isinstance(message, (Hello, Get)))


@given(LATER, st.lists(st.integers(0, SEQ_MAX) | HASHES, max_size=3))
def test_items_at_the_end_are_passed_over_on_a_link_of_version_2(message: Message, more: list[object]) -> None:
    raw = encode_message(message)
    assert read_message(raw) == (message, 0)
    longer = encode([*decode(raw, size_max=MESSAGE_BYTES_MAX), *more])  # type: ignore[misc]
    assert read_message(longer) == (message, len(longer) - len(raw))


def test_what_is_known_keeps_its_form_on_a_link_of_version_2() -> None:
    for wrong in (
        ["ping"],
        ["ping", -1, 5],
        ["hello", 2, bytes(32), bytes(32), 0],
        ["hello", 2, bytes(32), bytes(32), 0, {}],
    ):
        with pytest.raises(FormatError):
            read_message(encode(wrong))


@given(st.binary(max_size=300))
def test_garbage_is_refused_with_a_format_error(raw: bytes) -> None:
    try:
        message = decode_message(raw)
    except FormatError:
        return
    assert encode_message(message) == raw


SCALARS = st.none() | st.booleans() | st.integers(-(2**63), 2**64 - 1) | st.text("ab", max_size=4) | HASHES
SHAPES = st.recursive(SCALARS, lambda inner: st.lists(inner, max_size=4), max_leaves=12)
NAMES = st.sampled_from([kind.__name__.lower() for kind in Message.__value__.__args__])


@given(NAMES, st.lists(SHAPES, max_size=4))
def test_well_encoded_nonsense_is_refused_with_a_format_error(name: str, content: list[object]) -> None:
    raw = encode([name, *content])
    try:
        message = decode_message(raw)
    except FormatError:
        return
    assert encode_message(message) == raw


@given(MESSAGES, st.data())
def test_a_damaged_message_is_refused_or_says_something_else(message: Message, data: st.DataObject) -> None:
    raw = bytearray(encode_message(message))
    raw[data.draw(st.integers(0, len(raw) - 1))] ^= data.draw(st.integers(1, 255))
    try:
        found = decode_message(bytes(raw))
    except FormatError:
        return
    assert repr(found) != repr(message)


def test_every_message_is_tried_here() -> None:
    assert len(Message.__value__.__args__) == 20


def test_sizes_are_met_exactly() -> None:
    largest = encode_message(Frame(SEQ_MAX, bytes(FRAME_BYTES_MAX)))
    assert len(largest) <= MESSAGE_BYTES_MAX
    assert decode_message(largest) == Frame(SEQ_MAX, bytes(FRAME_BYTES_MAX))
    with pytest.raises(FormatError, match="a frame is at most 1048576 bytes"):
        decode_message(encode_message(Frame(0, bytes(FRAME_BYTES_MAX + 1))))


def test_a_hello_carries_its_version_first() -> None:
    """So that a node of a later version can be told apart before its other fields are looked at."""
    assert encode_message(Hello(bytes(32), bytes(32), 0, 2, THIS))[:8] == b"\x96\xa5hello\x02"


def test_a_skipped_range_has_no_content() -> None:
    assert decode_message(encode(["ranges", bytes(8), [[b"", SKIP]]])) == Ranges(bytes(8), (Range(b"", SKIP),))


def test_what_a_reconciliation_message_speaks_of_is_bounded_over_all_its_ranges() -> None:
    most = (
        Range(b"\x10", FINGERPRINT, (bytes(8),) * RANGES_MAX),
        Range(b"", LIST, marks=(HeadPrint(bytes(8), bytes(8), 0),) * HEADS_MAX),
    )
    assert decode_message(encode_message(Ranges(bytes(8), most))) == Ranges(bytes(8), most)
    for more in (
        (Range(b"\x10", FINGERPRINT, (bytes(8),)), Range(b"", FINGERPRINT, (bytes(8),) * RANGES_MAX)),
        (Range(b"\x10", ANSWER, asked=(bytes(8),)), Range(b"", LIST, marks=most[1].marks)),
    ):
        with pytest.raises(FormatError, match=r"at most 4096 logs.* 1024 prints"):
            decode_message(encode_message(Ranges(bytes(8), more)))
