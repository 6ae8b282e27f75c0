"""Networks in which the record was erased, and what can be wrong with that (SPEC.md 16, check 9; 14)."""

from collections.abc import Callable
from random import Random
from typing import Any

from protocol.codec import encode
from tests.proofs.damage import damages
from tests.proofs.world import Draft, Item, Person, World, body_of


class ErasedWorld(World):
    """Some of the steps are words by which the record goes."""

    def __init__(self, random: Random) -> None:
        super().__init__(random)
        while len({row.key for row in self.steps if row.made["kind"] == "erasure"}) < 2:
            super().__init__(random)  # too few had a say: another network

    def _step(self) -> None:
        able = self.able()
        for who in self.random.sample(able, min(len(able), self.random.choice((1, 2, 2, 3)))):
            self.steps.append(self.write(who, "erasure", self.words()))
        if self.random.random() < 0.5:
            super()._step()

    def able(self) -> list[Person]:
        """Who has a say over the record."""
        found = self.of("root", "admin", "officer", agency=self.author.agency)
        return [one for one in found if one.rank != "officer" or "coordinator" in one.roles]

    def words(self, **changes: Any) -> bytes:
        more = [self.random.randbytes(32) for _ in range(self.random.choice((0, 0, 3)))]
        ground = self.random.choice(("court", "expired", "person", "unfounded"))
        said = {"entries": sorted([self.record.id, *more]), "ground": ground, "reason": "muddati o‘tgan"}
        return encode({**said, **changes})

    def draft(self) -> Draft:
        """The proof without the text, and with enough words."""
        draft = super().draft()
        while len({item.row.key for item in said_in(draft)}) < 2:
            draft = super().draft()
        for item in said_in(draft):
            item.body = item.row.body
        draft.entries[0].body, draft.erased = None, True
        return draft


def said_in(draft: Draft) -> list[Item]:
    """The erasures in a proof."""
    return [item for item in draft.entries if item.row.made["kind"] == "erasure"]


def _otherwise(change: Callable[[Item, Draft, Random], object]) -> Callable[[Draft, Random], bool]:
    """Something is changed in one of the words, which is signed again."""

    def made(draft: Draft, random: Random) -> bool:
        item = random.choice(said_in(draft))
        if draft.world.person(item.row.key).ended:
            return False  # it would lie after the end of its log by its new id
        change(item, draft, random)
        draft.entries[1:] = sorted(draft.entries[1:], key=lambda one: one.row.id)
        return True

    made.__name__ = getattr(change, "__name__", "")
    return made


@damages("record")
@_otherwise
def erasure_of_another_text(item: Item, _draft: Draft, random: Random) -> None:
    item.become(item.row.again(body=encode({**body_of(item.row), "entries": [random.randbytes(32)]})))


@damages("record")
@_otherwise
def erasure_in_another_form(item: Item, _draft: Draft, random: Random) -> None:
    known = body_of(item.row)
    item.become(item.row.again(body=encode({**known, **random.choice((
        {"ground": None}, {"ground": "later"}, {"reason": ""}, {"reason": "o" * 2001}, {"reason": "a\u202eb"},
        {"entries": []}, {"entries": [*known["entries"], known["entries"][-1]]}, {"more": 1}, {"reason": None},
    ))})))  # fmt: skip


@damages("record")
@_otherwise
def erasure_withheld(item: Item, _draft: Draft, _random: Random) -> None:
    item.body = None


@damages("record")
@_otherwise
def erasure_with_a_space(item: Item, _draft: Draft, random: Random) -> None:
    item.become(item.row.again(space=random.randbytes(32)))


@damages("record")
def words_of_one_key(draft: Draft, random: Random) -> bool:
    """The others' are left out, and with them all paths, which count the entries."""
    said = said_in(draft)
    left = random.choice(said).row.key if said else b""
    draft.entries = [item for item in draft.entries if item not in said or item.row.key == left]
    draft.attestations = []
    return True


@damages("form")
def erased_text_that_is_there(draft: Draft, _random: Random) -> bool:
    draft.entries[0].body = draft.entries[0].row.body
    return True


@damages("record")
def erased_text_in_a_usual_proof(draft: Draft, _random: Random) -> bool:
    draft.erased = False
    return True
