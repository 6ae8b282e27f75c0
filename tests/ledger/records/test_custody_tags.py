"""The tags in an order to erase an exhibit (SPEC.md 11.4)."""

from hashlib import blake2b, sha256

from ledger.records.custody_tags import PLAIN_SECRET, Custody, TagReader, make_tags

EXHIBIT, SECRET = bytes(range(32)), b"s" * 32
CUSTODIES = [Custody("awaited", "scc"), Custody("held", "imt-4")]


def test_tag_has_the_bytes_that_the_specification_gives():
    mask = blake2b(b"hamkor/custody/1\x00" + EXHIBIT + b"\x01", key=bytes(32), digest_size=32).digest()
    expected = bytes(left ^ right for left, right in zip(sha256(b"held imt-4").digest(), mask, strict=True))
    assert make_tags(PLAIN_SECRET, EXHIBIT, CUSTODIES)[1] == expected


def test_tags_are_read_in_any_order_among_other_refs_and_only_with_their_secret_and_exhibit():
    reader, refs = TagReader(["imt-4", "scc", "mia"]), [bytes(32), *reversed(make_tags(SECRET, EXHIBIT, CUSTODIES))]
    assert reader.read(SECRET, EXHIBIT, refs) == CUSTODIES
    assert reader.read(PLAIN_SECRET, EXHIBIT, refs) == reader.read(SECRET, bytes(32), refs) == []


def test_two_orders_with_their_own_nonces_share_no_mask():
    first, second = (make_tags(SECRET, EXHIBIT, CUSTODIES, nonce * 24) for nonce in (b"1", b"2"))
    assert set(first).isdisjoint(second)
    reader = TagReader(["imt-4", "scc"])
    assert reader.read(SECRET, EXHIBIT, sorted(first)) == reader.read(SECRET, EXHIBIT, second) == CUSTODIES


def test_order_with_nothing_to_say_gets_no_ref_that_marks_it_as_an_exhibits():
    assert make_tags(bytes(32), bytes(32), [], nonce=bytes(16)) == []


def test_only_an_order_with_a_nonce_has_a_ref_beyond_its_tags():
    assert len(make_tags(PLAIN_SECRET, EXHIBIT, CUSTODIES)) == 2
    assert make_tags(SECRET, EXHIBIT, CUSTODIES, b"n" * 24)[2:] == [b"\xff" * 8 + b"n" * 24]
