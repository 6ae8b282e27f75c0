"""Who lets a text go: one key closes it, a second one of the same agency erases it."""

import pytest

from keys.signing import SigningKey
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agreed
from protocol.acts import Certify
from protocol.entry import EntryId
from protocol.erasure import Erasure
from tests.support.ledgers import World

TEXT = EntryId(bytes(32))


@pytest.fixture(scope="module")
def world() -> World:
    world = World("erasing")
    for agency in ("mia", "scc"):
        root = world.key(agency)
        world.certify(root, "officer", agency)
        world.certify(root, "node", agency)
        world.certify(root, "admin", agency)
        for number in range(2):
            key = world.key("coordinator", agency, number)
            world.act(root, Certify(key.public, "officer", "c", agency, "", ("coordinator", "officer")))
    return world


def word(key: SigningKey, seq: int = 0, ground: str | None = "court") -> ErasureOrder:
    return ErasureOrder(key.public, seq, Erasure((TEXT,), ground, "as ordered"))


def test_only_those_of_the_authors_agency_who_answer_for_it_have_a_say(world: World) -> None:
    mia = {"mia"}
    able = [world.key("mia"), world.key("admin", "mia"), *(world.key("coordinator", "mia", n) for n in range(2))]
    others = [world.key("scc"), world.key("admin", "scc"), world.key("coordinator", "scc", 0),
              world.key("officer", "mia"), world.key("node", "mia"), world.key("nobody")]  # fmt: skip
    found = agreed(world.ledger.authority, mia, map(word, [*others, *able]))
    assert [one.key for one in found] == sorted(key.public for key in able)
    assert agreed(world.ledger.authority, set(), map(word, able)) == ()


def test_a_key_that_says_it_twice_is_one_key_and_its_last_word_holds(world: World) -> None:
    mia, one, other = {"mia"}, world.key("mia"), world.key("admin", "mia")
    authority = world.ledger.authority
    assert len(agreed(authority, mia, [word(one, 1), word(one, 2)])) == 1 < KEYS_MIN
    back = word(one, 3, None)
    assert agreed(authority, mia, [back, word(one, 2), word(other)]) == (word(other),)
    assert len(agreed(authority, mia, [back, word(one, 4), word(other)])) == KEYS_MIN
