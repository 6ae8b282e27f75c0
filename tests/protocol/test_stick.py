"""The file on a stick and the words in it, apart from any node."""

from compression import zstd
from functools import partial
from io import BytesIO
from random import Random

import pytest

from keys.errors import FormatError
from keys.signing import SigningKey
from protocol.limits import STICK_BYTES_MAX, STICK_BYTES_MIN, STICK_WORDS_BYTES_MAX
from protocol.stick import OpenedStick, StickWriter, box_pad, largest_file_size, open_stick, padded_file_size
from protocol.stick_word import unpack_words
from tests.support.cluster import seeded

NETWORK = bytes(range(32))
NODES = [seeded("reader", number) for number in range(9)]


def sealed(parts: list[tuple[int, bytes]], readers: int = 3, room_bytes: int = STICK_BYTES_MAX) -> bytes:
    out = BytesIO()
    writer = StickWriter(out.write, NETWORK, [key.public for key in NODES[:readers]], Random(1).randbytes, room_bytes)
    assert all(writer.add(*part) for part in parts)
    assert writer.close() == out.tell()
    assert opened(out.getvalue()) is None, "nobody reads a file that is not finished"
    return writer.ephemeral + out.getvalue()[32:]


def opened(raw: bytes, key: SigningKey = NODES[0], network: bytes = NETWORK) -> OpenedStick | None:
    return open_stick(BytesIO(raw), partial(box_pad, key, network))


def parts_before_damage(raw: bytes) -> tuple[list[tuple[int, bytes]], bool]:
    stick, found = opened(raw), []
    try:
        found += stick.parts() if stick else ()
    except FormatError:
        return found, True
    return found, stick is None


@pytest.mark.parametrize("size", [0, 1, 65_094, 65_095, 65_096, 65_511, 65_515, 65_520, 131_031, 1_000_000])
def test_each_reader_and_nobody_else_gets_the_parts(size: int) -> None:
    parts = [(2, Random(size).randbytes(size))]
    raw = sealed(parts)
    assert len(raw) == padded_file_size(len(raw)) <= max(STICK_BYTES_MIN, (size + 500) * 1.12)
    assert [list(stick.parts()) if (stick := opened(raw, key)) else None for key in NODES[:4]] == [*[parts] * 3, None]
    assert opened(raw, network=bytes(32)) is None


def test_a_small_file_tells_neither_how_much_it_holds_nor_for_how_many() -> None:
    files = [sealed([]), sealed([(2, bytes(50_000))], readers=9)]
    assert {len(raw) for raw in files} == {STICK_BYTES_MIN}
    assert all(len(zstd.compress(raw, 19)) > len(raw) for raw in files)


@pytest.mark.parametrize("room", [65_536, 67_583, 67_584, 131_072, 200_000, 1_048_575])
def test_a_file_fills_its_room_and_never_takes_more(room: int) -> None:
    writer = StickWriter(len, NETWORK, [NODES[0].public], Random(1).randbytes, room)
    assert not writer.add(2, bytes(writer.room_bytes + 1))
    assert writer.add(2, bytes(writer.room_bytes))
    assert not writer.add(2, b"")
    assert room * 0.88 < writer.close() == largest_file_size(room) <= room


def test_no_file_is_too_large_for_fat() -> None:
    assert padded_file_size(largest_file_size(1 << 40)) < 1 << 32
    assert largest_file_size(STICK_BYTES_MIN - 1) == 0


def test_damage_is_noticed_and_what_stands_before_it_is_read() -> None:
    parts = [(2, bytes([number]) * 40_000) for number in range(6)]
    raw, head = sealed(parts), 32 + 8 * 48
    for at in range(head, 240_000, 9_973):
        intact = parts[: (at - head) // 65_536 * 65_520 // 40_005]
        assert parts_before_damage(raw[:at]) == (intact, True)
        assert parts_before_damage(raw[:at] + bytes([raw[at] ^ 1]) + raw[at + 1 :]) == (intact, True)
    one, two = raw[head : head + 65_536], raw[head + 65_536 : head + 131_072]
    assert parts_before_damage(raw[:head] + two + one + raw[head + 131_072 :]) == ([], True)


def test_words_that_unpack_to_too_much_are_refused_unread() -> None:
    with pytest.raises(FormatError, match="at most 8388608 bytes"):
        list(unpack_words(b"\x01" + zstd.compress(bytes(STICK_WORDS_BYTES_MAX + 1))))
