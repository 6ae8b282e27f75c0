"""Generate the cases of `workflow.json` and `custody.json` about records that are erased (SPEC.md 11.2 and 11.4).

The tags are computed here from the text of the specification. The expected values are written out.
"""

from collections.abc import Iterator, Sequence
from hashlib import blake2b, sha256
from typing import Final

from protocol.body import encode_record, encode_step
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from tests.vectors.fixtures.record_story import RecordStory
from tests.vectors.fixtures.vector_cast import Case

_POLICE: Final = "mia/mia-hq officer"
_COLLEAGUE: Final = "mia/mia-south officer"
_CUSTOMS: Final = "scc/scc-hq officer"
_ADMIN: Final = "mia admin"


def _make_tags(record: bytes, values: Sequence[bytes], secret: bytes = bytes(32), nonce: bytes = b"") -> list[EntryId]:
    tags = []
    for number, value in enumerate(values):
        mask = blake2b(b"hamkor/custody/1\x00" + record + bytes([number]) + nonce, key=secret, digest_size=32).digest()
        tags.append(EntryId(bytes(left ^ right for left, right in zip(value, mask, strict=True))))
    return tags


def _state(*statements: str) -> list[bytes]:
    return [sha256(statement.encode()).digest() for statement in statements]


def _sight(*steps: EntryId) -> bytes:
    return b"hamksaw1" + sha256(b"".join(sorted(steps))).digest()[:24]


class _ErasedStory(RecordStory):
    """A story of records of mia whose texts are not in the bundle."""

    def __init__(self) -> None:
        super().__init__()
        for who in (_POLICE, _COLLEAGUE, _CUSTOMS, _ADMIN):
            self.ensure_certified(who)
        self.at(1)

    def gone_record(self, who: str = _POLICE) -> EntryId:
        return self.without_body(self.write(who, "record", encode_record("alert", {}))).id

    def gone_step(self, who: str, record: EntryId, name: str, saw: Sequence[EntryId] = (), **fields: object) -> EntryId:
        return self.without_body(self.write(who, "step", encode_step(record, name, fields), [record, *saw])).id

    def follow(self, earlier: EntryId, kind: str = "update", who: str = _COLLEAGUE) -> EntryId:
        return self.record(who, "alert", kind=kind, links=[{"relation": f"{kind}s", "to": earlier.hex()}])

    def order(self, who: str, text: EntryId, values: Sequence[bytes] = ()) -> None:
        self.write(who, "erasure", encode_erasure(Erasure((text,), "court", "a ruling")), _make_tags(text, values))

    def erase(self, text: EntryId, values: Sequence[bytes] = ()) -> None:
        self.order(_ADMIN, text, values)
        self.order("mia", text)

    def causes(self, name: str, alert: EntryId, cause: str) -> Case:
        return self.bundle(name) | {"causes": {alert.hex(): cause}}

    def holding(self, name: str, exhibit: EntryId, expected: Case | None) -> Case:
        return self.bundle(name) | {"record": exhibit.hex(), "erased": expected}


def make_erased_alert_cases() -> Iterator[Case]:
    """Yield cases about chains with an alert that is erased."""
    story = _ErasedStory()
    first = story.gone_record()
    update = story.at(2).follow(first)
    end = story.at(3).gone_step(_POLICE, first, "end", cause="cancelled")
    story.erase(first)
    yield story.causes("the cancellation of an erased alert still ends its update", update, "cancelled")
    undoing = story.gone_step(_POLICE, first, "end", [end], undo=True)
    yield story.causes("an end that was undone stays undone when its alert is erased", update, "")
    story.erase(undoing)
    yield story.causes("unless that step was erased itself", update, "cancelled")

    story = _ErasedStory()
    first = story.record(_POLICE, "alert", kind="alert")
    middle = story.gone_record()
    last = story.at(2).follow(middle)
    story.at(3).step(_POLICE, first, "end", cause="cancelled")
    story.erase(middle)
    story.order("scc", middle, [first])
    yield story.causes("only an order by a key with a say keeps the link of an erased update", last, "")
    story.order(_ADMIN, middle, [first])
    yield story.causes("a chain goes on through an erased update", last, "cancelled")

    story = _ErasedStory()
    first = story.gone_record()
    update = story.at(2).follow(first)
    story.at(3).follow(first, "cancel", _POLICE)
    story.erase(first)
    yield story.causes("a cancellation that names an erased alert ends its updates", update, "cancelled")


def make_erased_exhibit_cases() -> Iterator[Case]:
    """Yield cases about who holds an exhibit that is erased."""
    on_its_way = _state("held mia-hq", "awaited scc-hq")
    as_stated: Case = {"held_by": ["mia-hq"], "awaited_by": ["scc-hq"]}
    uncertain: Case = {"maybe_held_by": ["mia-hq", "scc-hq"]}

    story = _ErasedStory()
    exhibit = story.gone_record()
    give = story.gone_step(_POLICE, exhibit, "give")
    story.at(5).erase(exhibit, [*on_its_way, _sight(give)])
    yield story.holding("an order says who holds and who awaits an erased exhibit", exhibit, as_stated)
    take = story.at(2).gone_step(_CUSTOMS, exhibit, "take")
    yield story.holding("a step that no order saw makes the holder uncertain", exhibit, uncertain)
    story.at(6).order("mia", exhibit, [*_state("held scc-hq"), _sight(give, take)])
    story.at(7).order(_ADMIN, exhibit, [*on_its_way, _sight(give)])
    name = "an order that saw all steps comes before a later one"
    yield story.holding(name, exhibit, {"held_by": ["scc-hq"], "awaited_by": []})

    story = _ErasedStory()
    exhibit = story.gone_record()
    story.at(5).erase(exhibit, [_sight()])
    yield story.holding("an exhibit that rests with its registrar leaves the lists", exhibit, None)
    story.at(2).gone_step(_CUSTOMS, exhibit, "take")
    yield story.holding("it is listed again after a step that the order missed", exhibit, uncertain)

    story = _ErasedStory()
    exhibit = story.gone_record()
    story.gone_step(_POLICE, exhibit, "give")
    story.at(5).erase(exhibit, on_its_way)
    yield story.holding("an order need not say which steps it saw", exhibit, as_stated)
    story.at(2).gone_step(_CUSTOMS, exhibit, "take")
    yield story.holding("then a step by the place that awaits it makes the holder uncertain", exhibit, uncertain)

    secret, nonce = b"s" * 32, b"\xff" * 8 + b"n" * 24
    for name, refs in (
        ("the tags of a sealed exhibit have a nonce", [*_make_tags(exhibit, on_its_way, secret, nonce), nonce]),
        ("those of version 0.5 have none", _make_tags(exhibit, on_its_way, secret)),
    ):
        order: Case = {"secret": secret.hex(), "refs": [*sorted(map(bytes.hex, refs))], "places": ["mia-hq", "scc-hq"]}
        yield {"name": name, "record": exhibit.hex(), "order": order, "erased": as_stated}
