"""The model: who is after the same thing, from what the officers meant. It shares no code with `ledger/hits`.

It knows things by number, whatever their spelling, and nothing of forms, keys or code names. Two targets *may* meet if
nothing that their desks knew forbade it, and *must* if nothing at all does. What units are shown lies between the two.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import permutations
from typing import Final, NamedTuple

from keys.signing import PublicKey
from ledger.hits.papers import Paper
from ledger.hits.standing import TargetStanding
from protocol.entry import EntryId
from protocol.hit import AnswerBody, HeardBody, Progress, QuestionBody, parse_hit
from sim.hits.cast import Actor

DAY_MS: Final = 86_400_000
_KEPT_DAYS: Final = 180


class Measures(NamedTuple):
    """For one day: an officer's selectors; an agency's items that are asked once, and that are kept."""

    officer: int = 200
    asked: int = 2000
    kept: int = 500


@dataclass(eq=False)
class Wish:
    """What an officer meant by a target, and what people did about it later."""

    why: str  # no other has it
    officer: Actor
    things: Mapping[str, int]  # by spelling
    mode: str
    known: Mapping[str, frozenset[EntryId | str]]  # at each desk, when it was written
    id: EntryId | None = None  # None: it was never signed
    from_ms: int = 0
    drops: dict[EntryId, int] = field(default_factory=dict)  # the orders that end it, and their times
    is_agreed: bool = False
    is_erased: bool = False

    def until_ms(self, known: frozenset[EntryId | str] | None = None) -> int:
        """Its end; by these drops alone, if any are named."""
        ends = [time_ms for order, time_ms in self.drops.items() if known is None or order in known]
        return min([self.from_ms + DAY_MS * (1 if self.mode == "once" else _KEPT_DAYS), *ends])

    def shared(self, other: "Wish") -> set[str]:
        """Its spellings of what both are after."""
        return {text for text, thing in self.things.items() if thing in other.things.values()}


def may_meet(asker: Wish, holder: Wish) -> bool:
    """Whether the holder may be told of the asker."""
    until_ms = holder.until_ms(asker.known[holder.officer.agency])
    stood = max(asker.from_ms, holder.from_ms) < min(asker.until_ms(frozenset()), until_ms)
    is_open = holder.mode == "keep" or (holder.mode == "mute" and holder.is_agreed)
    return stood and is_open and asker.mode != "mute" and asker.officer.unit != holder.officer.unit


class HitJudge:
    """Compares what units are shown with the model. shown: by target. Violations are sentences."""

    def __init__(self, wishes: Iterable[Wish], shown: Mapping[EntryId, TargetStanding]) -> None:
        self._wishes = [wish for wish in wishes if wish.id is not None]
        self._shown = {wish: shown[wish.id] for wish in self._wishes if wish.id is not None and wish.id in shown}
        self.hits = 0  # pairs that had to meet

    def invented(self) -> Iterator[str]:
        """What is shown and is not so. It holds at any time."""
        for wish, standing in self._shown.items():
            for call in standing.calls:
                holders = [one for one in self._wishes if one.officer.agency == call.agency and one.mode == "keep"]
                texts = {text for one in holders if may_meet(wish, one) for text in wish.shared(one)}
                if not texts.issuperset(call.selectors):
                    yield f"invented: {wish.why} is told to call {call.agency} about {call.selectors}"
            for told in standing.askers:
                said = told.caller.why, told.agency, told.caller.name, told.caller.unit, told.time_ms, told.keeps
                asker = next((one for one in self._wishes if said == _as_caller(one)), None)
                if asker is None or not may_meet(asker, wish) or not wish.shared(asker).issuperset(told.selectors):
                    yield f"invented: {wish.why} is told that {told.caller.why} asked about {told.selectors}"

    def missed(self, *, before_round: Sequence[Wish] = ()) -> Iterator[str]:
        """What is so and is not shown, once all is calm. before_round: only the answers to these are looked at."""
        for wish in before_round or self._wishes:
            if wish not in self._shown and not wish.is_erased:
                yield f"missed: the unit of {wish.why} cannot read it"
            for agency in wish.known if wish in self._shown else ():
                if self._is_asked(wish, agency) and self._shown[wish].progress[agency] != Progress.DONE:
                    yield f"missed: {wish.why} has no full answer from {agency}"
        for asker, holder in permutations(self._shown, 2):
            if asker.shared(holder) and (asker in before_round or not before_round) and self._must_meet(asker, holder):
                self.hits += 1
                yield from self._untold(asker, holder, is_round_over=not before_round)

    def hasty(self, papers: Iterable[Paper]) -> Iterator[str]:
        """Where a unit heard "done" without the hit, although that desk had long kept the target."""
        done, namings = defaultdict[tuple[EntryId | None, str], list[int]](list), defaultdict[str, set[EntryId]](set)
        for paper in papers:
            body = parse_hit(paper.kind, paper.body)
            namings[paper.readers[0].unit].update([paper.id] if paper.kind == "naming" else [])
            for row in body.responses if isinstance(body, HeardBody) else ():
                if row.progress == Progress.DONE:
                    done[row.target, row.agency].append(int.from_bytes(row.mask, "little"))
        for asker, holder in permutations(self._shown, 2):
            agency, bits = holder.officer.agency, [text in asker.shared(holder) for text in asker.things]
            if any(bits) and holder.mode == "keep" and agency != asker.officer.agency:
                needed = {holder.id, *self._shown[holder].questions, *namings[f"{agency}-desk"]}
                is_known = needed <= asker.known[agency]
                if is_known and len(self._shown[asker].questions) == 1 and self._must_meet(asker, holder):
                    mask = sum(bit << at for at, bit in enumerate(bits))
                    if any(mask & ~told for told in done[asker.id, agency]):
                        yield f"missed: {asker.why} heard that {agency} is done before it heard of {holder.why}"

    def _untold(self, asker: Wish, holder: Wish, *, is_round_over: bool) -> Iterator[str]:
        calls = [one for one in self._shown[asker].calls if one.agency == holder.officer.agency]
        if holder.mode == "keep" and not asker.shared(holder) <= {text for one in calls for text in one.selectors}:
            yield f"missed: {asker.why} is not told to call about {holder.why}"
        told = [one for one in self._shown[holder].askers if one.caller.why == asker.why]
        if is_round_over and not holder.shared(asker) <= {text for one in told for text in one.selectors}:
            yield f"missed: {holder.why} is not told that {asker.why} asked"
        elif is_round_over and holder.mode == "keep":
            expected = {one.caller.words for one in told}
            if any(one.words not in expected and asker.shared(holder) & {*one.selectors} for one in calls):
                yield f"missed: {asker.why} is to say words that {holder.why} does not expect"

    def _must_meet(self, asker: Wish, holder: Wish) -> bool:
        stood = max(asker.from_ms, holder.from_ms) < min(asker.until_ms(), holder.until_ms())
        are_asked = self._is_asked(asker, holder.officer.agency) and self._is_asked(holder, asker.officer.agency)
        return stood and are_asked and may_meet(asker, holder)

    def _is_asked(self, wish: Wish, agency: str) -> bool:
        """Whether that desk must have been asked. A target that has ended is not asked of a desk that is new."""
        own = wish.officer.agency
        if wish.is_erased or (wish.mode == "mute" and not wish.is_agreed):
            return False
        if wish.drops and self._shown[wish].progress[own] != Progress.DONE:
            return False
        return agency in wish.known[own] or (wish.mode != "once" and not wish.drops)


def _as_caller(wish: Wish) -> tuple[object, ...]:
    return wish.why, wish.officer.agency, wish.officer.name, wish.officer.unit, wish.from_ms, wish.mode != "once"


def beyond_measure(
    papers: Iterable[Paper],
    wishes: Iterable[Wish],
    agreed: frozenset[EntryId],
    agency_of: Mapping[PublicKey, str],
    measures: Measures,
) -> Iterator[str]:
    """The days on which one node alone, with nobody's agreement, let more pass than the measure."""
    bodies = [(paper, parse_hit(paper.kind, paper.body)) for paper in papers]
    questions = {paper.id: (paper, body) for paper, body in bodies if isinstance(body, QuestionBody)}
    targets = {wish.id: wish for wish in wishes if not wish.is_erased}
    passed: dict[tuple[EntryId, str], list[tuple[int, PublicKey]]] = defaultdict(list)  # by what, and at which desk
    for paper, body in bodies:
        for reply in body.replies if isinstance(body, AnswerBody) else ():
            if reply.progress >= Progress.PARTLY and reply.question in questions:
                passed[reply.question, agency_of[paper.author]].append((paper.time_ms // DAY_MS, paper.author))
        for row in body.questions if isinstance(body, HeardBody) else ():
            if row.question in questions and row.target in targets:
                asked = questions[row.question][0]
                passed[row.target, ""].append((asked.time_ms // DAY_MS, asked.author))
    left = Counter[tuple[tuple[int, PublicKey], str, str]]()
    for (known, desk), times in passed.items():
        if known not in agreed and len({node for _, node in times}) == 1:
            if desk:
                paper, question = questions[known]
                left[min(times), agency_of[paper.author], "kept" if question.blinds else "asked"] += len(question.items)
            else:
                left[min(times), targets[known].officer.name, "officer"] += len(targets[known].things)
    for ((day, _), whose, measure), count in sorted(left.items()):
        if count > getattr(measures, measure):
            yield f"measure: on day {day} a node let {count} of {whose} pass ({measure})"
