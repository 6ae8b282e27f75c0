"""Generate the cases of `workflow.json` about a case that is handed over (SPEC.md 11.7).

The expected values are written out here, not computed.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from protocol.entry import EntryId
from protocol.team import encode_team, team
from tests.vectors.fixtures.record_story import RecordStory
from tests.vectors.fixtures.vector_cast import ROOTS, Case

_GIVER: Final = "mia/mia-hq officer"
_TAKER: Final = "scc/scc-hq officer"
_OUTSIDER: Final = "ncdc/ncdc-hq officer"


class _HandoverStory(RecordStory):
    """A story of a case of mia. Each transfer is written an hour after the last."""

    def __init__(self, to: str = "scc-hq") -> None:
        super().__init__()
        self._hours = 1
        self.first = self.at(1).record(_GIVER, "case", title="Burgut")
        self.offer(to)

    def offer(self, to: str, who: str = _GIVER) -> None:
        self._hours += 1
        self.transfer = self.at(self._hours).step(who, self.first, "transfer", to=to, reason="inquiry")

    def answer(self, who: str, name: str, **fields: object) -> None:
        self.step(who, self.first, name, [self.transfer], transfer=self.transfer.hex(), **fields)

    def take(self, who: str = _TAKER) -> EntryId:
        """Let `who` take the case over, and return the id of their own case."""
        own = self.record(who, "case", title="Burgut", links=[{"relation": "continues_case", "to": self.first.hex()}])
        self.answer(who, "takeover", case=own.hex())
        return own

    def expect(self, name: str, states: Sequence[str], *continued_by: EntryId) -> Case:
        return self.bundle(name) | {"handovers": {self.first.hex(): [[*states], sorted(map(bytes.hex, continued_by))]}}


def make_case_handover_cases() -> Iterator[Case]:
    yield from _make_writer_cases()
    yield from _make_crossing_cases()
    yield from _make_lapse_cases()


def _make_writer_cases() -> Iterator[Case]:
    story = _HandoverStory()
    story.take("ncdc/scc-hq officer")
    story.answer("scc/scc-south officer", "reject")
    story.answer(_TAKER, "recall")
    story.step(_TAKER, story.first, "reject")
    story.answer(_TAKER, "takeover")
    story.offer("ncdc-hq", _OUTSIDER)
    yield story.expect("steps by the wrong writers, or without their ids, hand no case over", ["waiting"])

    story = _HandoverStory()
    yield story.expect("an officer without a unit takes a case over", ["taken"], story.take("scc officer"))

    story = _HandoverStory("imt-4")
    story.take("ncdc/imt-4 officer")
    story.write("mia", "team", encode_team(team("imt-4", [ROOTS["mia"].public, ROOTS["scc"].public])))
    yield story.expect("only agencies that the case's agency means take it for a team", ["waiting"])


def _make_crossing_cases() -> Iterator[Case]:
    story = _HandoverStory()
    story.answer("mia/mia-south officer", "recall")
    yield story.expect("any officer of a case's agency withdraws its transfer", ["recalled"])
    story.answer(_TAKER, "reject")
    yield story.expect("a declined transfer comes before a withdrawn one", ["rejected"])
    own = story.take()
    yield story.expect("a takeover comes before all other answers", ["taken"], own)
    yield story.expect("two takeovers give two cases", ["taken"], own, story.take("scc officer"))

    story = _HandoverStory()
    story.answer(_TAKER, "reject")
    story.offer("scc-hq")
    yield story.expect("an answer is only for the transfer that it names", ["rejected", "waiting"])
    story.offer("ncdc-hq")
    own = story.take(_OUTSIDER)
    yield story.expect("no transfer waits while a case is handed over", ["rejected", "needless", "taken"], own)

    story = _HandoverStory()
    story.step(_GIVER, story.first, "retract", reason="a mistake")
    yield story.expect("no transfer of a retracted case waits", ["needless"])


def _make_lapse_cases() -> Iterator[Case]:
    story = _HandoverStory()
    story.step(_TAKER, story.take(), "retract", reason="a mistake")
    yield story.expect("a takeover lapses when its case is retracted", ["lapsed"])
    story.revoke("scc", _TAKER, 0)
    yield story.expect("a void takeover answers nothing", ["waiting"])

    story = _HandoverStory()
    story.answer(_TAKER, "takeover", case=story.record(_OUTSIDER, "case", title="Lochin").hex())
    yield story.expect("another agency's case continues nothing", ["lapsed"])

    story, unknown = _HandoverStory(), EntryId(b"\xab" * 32)
    story.answer(_TAKER, "takeover", case=unknown.hex())
    yield story.expect("a continuing case that is not held stands", ["taken"], unknown)

    story = _HandoverStory()
    first, middle = story.first, story.take()
    story.first = middle
    story.offer("mia-hq", _TAKER)
    last = story.take(_GIVER)
    story.step(_TAKER, middle, "retract", reason="no longer ours")
    story.first = first
    yield story.expect("a chain goes on through a retracted case", ["taken"], last)
