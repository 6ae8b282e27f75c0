"""Sealing: one body is one text, whoever opens it with whatever key; boxes are libsodium's; sizes tell little."""

from random import Random
from struct import pack, unpack

import pytest
from hypothesis import given
from hypothesis import strategies as st
from nacl.bindings import crypto_box_seal_open, crypto_sign_ed25519_sk_to_curve25519

from keys.errors import FormatError
from keys.sealing import NONCE_BYTES, SealingPublic, Secret, decrypt, derived, encrypt, seal_secret, sealing_public
from keys.signing import PublicKey
from protocol.compartment import Space
from protocol.limits import BODY_BYTES_MAX, PADDED_BYTES_MAX
from protocol.sealed_body import (
    COMMITMENT,
    body_key,
    contents,
    context_of,
    epoch_of,
    open_content,
    padded_size,
    seal_content,
)
from tests.vectors.fixtures.vector_cast import NETWORK, seeded

AUTHOR, READER = seeded("author"), seeded("reader")
SPACE = Space(bytes(range(32)))
CONTEXT = context_of(NETWORK, AUTHOR.public, SPACE)
ONE, OTHER = Secret(b"1" * 32), Secret(b"2" * 32)
PRIME = 2**130 - 5


def test_box_opens_with_libsodium_alone() -> None:
    public = sealing_public(READER.public)
    assert public is not None
    box = seal_secret(ONE, AUTHOR.public, public)
    assert crypto_box_seal_open(box, public, crypto_sign_ed25519_sk_to_curve25519(READER.seed + READER.public)) == ONE


@pytest.mark.parametrize("key", [bytes(32), b"\x01" + bytes(31), b"\xff" * 32])
def test_keys_of_small_order_get_no_box(key: bytes) -> None:
    assert sealing_public(PublicKey(key)) is None
    assert seal_secret(ONE, AUTHOR.public, SealingPublic(bytes(32))) is None


# -- two texts in one body ----------------------------------------------------------------------------


def chacha(words: list[int]) -> list[int]:
    """The twenty rounds (RFC 8439, 2.3)."""
    state = list(words)
    quarters = [(0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15),
                (0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)]  # fmt: skip
    for a, b, c, d in quarters * 10:
        for to, by, turned, bits in ((a, b, d, 16), (c, d, b, 12), (a, b, d, 8), (c, d, b, 7)):
            state[to] = (state[to] + state[by]) & 0xFFFFFFFF
            mixed = state[turned] ^ state[to]
            state[turned] = (mixed << bits | mixed >> 32 - bits) & 0xFFFFFFFF
    return state


def one_time_key(key: bytes, nonce: bytes) -> tuple[int, int]:
    """The r and s of Poly1305 that XChaCha20-Poly1305 uses with this key and nonce."""
    start = list(unpack("<4I", b"expand 32-byte k"))
    inner = chacha([*start, *unpack("<8I", key), *unpack("<4I", nonce[:16])])
    words = [*start, *inner[:4], *inner[12:], 0, 0, *unpack("<2I", nonce[16:])]
    block = pack("<16I", *[(one + other) & 0xFFFFFFFF for one, other in zip(words, chacha(words), strict=True)])
    r = int.from_bytes(block[:16], "little") & 0x0FFFFFFC0FFFFFFC0FFFFFFC0FFFFFFF
    return r, int.from_bytes(block[16:32], "little")


def tag(key: tuple[int, int], blocks: list[int]) -> int:
    total = 0
    for block in blocks:
        total = (total + block) * key[0] % PRIME
    return (total + key[1]) % 2**128


def two_faced(keys: tuple[bytes, bytes], nonce: bytes, context: bytes, size: int) -> bytes:
    """A ciphertext with a tag that holds under both keys: one block is solved for, which XChaCha20-Poly1305 allows."""
    random, high = Random(7), 1 << 128
    first, second = (one_time_key(key, nonce) for key in keys)
    padded = context.ljust((len(context) + 15) // 16 * 16, b"\x00")
    before = [int.from_bytes(padded[at : at + 16], "little") | high for at in range(0, len(padded), 16)]
    sizes = int.from_bytes(pack("<2Q", len(context), size), "little") | high
    while True:
        blocks = [random.getrandbits(128) | high for _ in range(size // 16)]
        blocks[-1] = 0
        sums = []
        for key in (first, second):
            total = 0
            for block in [*before, *blocks, sizes]:
                total = (total + block) * key[0] % PRIME
            sums.append(total + key[1])
        factor = (pow(first[0], 2, PRIME) - pow(second[0], 2, PRIME)) % PRIME
        blocks[-1] = (sums[1] - sums[0]) * pow(factor, -1, PRIME) % PRIME
        whole = [*before, *blocks, sizes]
        if high <= blocks[-1] < 2 * high and tag(first, whole) == tag(second, whole):
            text = b"".join((block - high).to_bytes(16, "little") for block in blocks)
            return text + tag(first, whole).to_bytes(16, "little")


def test_two_readers_never_see_two_texts_in_one_body() -> None:
    nonce = b"n" * NONCE_BYTES
    keys = derived(ONE, CONTEXT + nonce), derived(OTHER, CONTEXT + nonce)
    sealed = two_faced(keys, nonce, CONTEXT, 256)
    texts = [decrypt(key, nonce, CONTEXT, sealed) for key in keys]
    assert None not in texts, "the cipher alone accepts both keys"
    assert texts[0] != texts[1]
    for mine, theirs in (keys, keys[::-1]):
        body = b"\x01" + bytes(16) + nonce + derived(Secret(mine), COMMITMENT) + sealed
        with pytest.raises(FormatError, match="with another key"):
            open_content(body, theirs, CONTEXT)


# -- sizes, and the same bytes drawn twice --------------------------------------------------------


@given(st.integers(1, PADDED_BYTES_MAX))
def test_padding_adds_little_and_has_few_sizes(size: int) -> None:
    padded = padded_size(size)
    assert padded_size(padded) == padded >= size
    assert padded == 256 or padded - size < size * 0.12


def test_largest_content_fits_in_a_body_and_a_larger_one_is_refused() -> None:
    largest = PADDED_BYTES_MAX - 1 - len(b"\x93\xa6record\x90\xc6....")
    body = seal_content(contents("record", (), bytes(largest)), ONE, SPACE, CONTEXT, bytes)
    assert len(body) == 89 + PADDED_BYTES_MAX <= BODY_BYTES_MAX
    assert open_content(body, body_key(body, ONE, CONTEXT), CONTEXT).body == bytes(largest)
    with pytest.raises(FormatError, match="attach larger content"):
        seal_content(contents("record", (), bytes(largest + 1)), ONE, SPACE, CONTEXT, bytes)


@pytest.mark.parametrize("kind", ["act", "address", "alarm", "checkpoint", "keys", "readers", "sealed", "Record", ""])
def test_what_decides_anything_is_never_sealed(kind: str) -> None:
    with pytest.raises(FormatError):
        seal_content(contents(kind, (), b"\x80"), ONE, SPACE, CONTEXT, bytes)


def test_random_bytes_that_come_twice_give_two_nonces() -> None:
    bodies = [seal_content(contents("record", (), text), ONE, SPACE, CONTEXT, bytes) for text in (b"a", b"b")]
    assert bodies[0][17:41] != bodies[1][17:41]
    assert epoch_of(bodies[0]) == epoch_of(bodies[1])


def test_ciphertext_of_the_pinned_cipher() -> None:
    assert decrypt(ONE, bytes(24), b"", encrypt(ONE, bytes(24), b"", b"text")) == b"text"
    assert decrypt(ONE, bytes(24), b"other", encrypt(ONE, bytes(24), b"", b"text")) is None
