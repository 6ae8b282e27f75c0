"""The model of who is watching the same thing, from what the officers meant. It shares no code with `ledger/hits`.

It knows things by number, whatever their spelling, and nothing of forms, keys or code names. Two targets *may* meet if
nothing that their desks knew forbade it, and *must* if nothing at all does. What units are shown lies between the two.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import permutations
from typing import Final, NamedTuple

from keys.signing import PublicKey
from ledger.hits.papers import HitMessage
from ledger.hits.standing import TargetStatus
from protocol.entry import EntryId
from protocol.hit import AnswerBody, HeardBody, Progress, QuestionBody, parse_hit
from tests.sim.hits.cast import Actor

DAY_MS: Final = 86_400_000
_KEPT_DAYS: Final = 180


class Measures(NamedTuple):
    """The daily limits: selectors for one officer, and items that one agency asks about once or keeps."""

    officer: int = 200
    asked: int = 2000
    kept: int = 500


@dataclass(eq=False)
class Wish:
    """What an officer meant by a target, and what people did about it later."""

    why: str  # the purpose, which is unique and so identifies the wish
    officer: Actor
    things: Mapping[str, int]  # a spelling -> the number of the thing
    mode: str
    known_by_desk: Mapping[str, frozenset[EntryId | str]]  # what each desk knew when it was written
    id: EntryId | None = None  # None: it was never signed
    from_ms: int = 0
    drops: dict[EntryId, int] = field(default_factory=dict)  # the orders that end it, and their times
    is_agreed: bool = False
    is_erased: bool = False

    def until_ms(self, known_orders: frozenset[EntryId | str] | None = None) -> int:
        """Return when the target ends. If `known_orders` is given, only those orders to drop it count."""
        ends = [time_ms for order, time_ms in self.drops.items() if known_orders is None or order in known_orders]
        return min([self.from_ms + DAY_MS * (1 if self.mode == "once" else _KEPT_DAYS), *ends])

    def shared(self, other: "Wish") -> set[str]:
        """Return this wish's spellings of the things that `other` names too."""
        return {text for text, thing in self.things.items() if thing in other.things.values()}


def may_meet(asker: Wish, holder: Wish) -> bool:
    """Return whether the protocol may tell the holder of a target that the asker has asked about it."""
    until_ms = holder.until_ms(asker.known_by_desk[holder.officer.agency])
    stood = max(asker.from_ms, holder.from_ms) < min(asker.until_ms(frozenset()), until_ms)
    is_open = holder.mode == "keep" or (holder.mode == "mute" and holder.is_agreed)
    return stood and is_open and asker.mode != "mute" and asker.officer.unit != holder.officer.unit


class HitJudge:
    """Compares what units are shown about each target with the model. Violations are sentences."""

    def __init__(self, wishes: Iterable[Wish], shown: Mapping[EntryId, TargetStatus]) -> None:
        self._wishes = [wish for wish in wishes if wish.id is not None]
        self._shown = {wish: shown[wish.id] for wish in self._wishes if wish.id is not None and wish.id in shown}
        self.hits = 0  # pairs that had to meet

    def invented(self) -> Iterator[str]:
        """Yield a violation for each hit that is shown but did not happen. This must hold at any time."""
        for wish, standing in self._shown.items():
            for call in standing.calls:
                holders = [
                    other for other in self._wishes if other.officer.agency == call.agency and other.mode == "keep"
                ]
                texts = {text for other in holders if may_meet(wish, other) for text in wish.shared(other)}
                if not texts.issuperset(call.selectors):
                    yield f"invented: {wish.why} is told to call {call.agency} about {call.selectors}"
            for caller in standing.askers:
                description = (
                    caller.caller.why,
                    caller.agency,
                    caller.caller.name,
                    caller.caller.unit,
                    caller.time_ms,
                    caller.keeps,
                )
                asker = next((other for other in self._wishes if description == _describe_caller(other)), None)
                if asker is None or not may_meet(asker, wish) or not wish.shared(asker).issuperset(caller.selectors):
                    yield f"invented: {wish.why} is told that {caller.caller.why} asked about {caller.selectors}"

    def missed(self, *, before_round: Sequence[Wish] = ()) -> Iterator[str]:
        """Yield a violation for each hit or answer that is not shown once all is quiet.

        If `before_round` names wishes, only the answers to those are checked.
        """
        for wish in before_round or self._wishes:
            if wish not in self._shown and not wish.is_erased:
                yield f"missed: the unit of {wish.why} cannot read it"
            for agency in wish.known_by_desk if wish in self._shown else ():
                if self._is_asked(wish, agency) and self._shown[wish].progress[agency] != Progress.DONE:
                    yield f"missed: {wish.why} has no full answer from {agency}"
        for asker, holder in permutations(self._shown, 2):
            if asker.shared(holder) and (asker in before_round or not before_round) and self._must_meet(asker, holder):
                self.hits += 1
                yield from self._check_pair_is_told(asker, holder, is_round_over=not before_round)

    def hasty(self, papers: Iterable[HitMessage]) -> Iterator[str]:
        """Yield a violation if a unit heard "done" without the hit, although that desk had long kept the target."""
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
                is_known = needed <= asker.known_by_desk[agency]
                if is_known and len(self._shown[asker].questions) == 1 and self._must_meet(asker, holder):
                    mask = sum(bit << at for at, bit in enumerate(bits))
                    if any(mask & ~heard_mask for heard_mask in done[asker.id, agency]):
                        yield f"missed: {asker.why} heard that {agency} is done before it heard of {holder.why}"

    def _check_pair_is_told(self, asker: Wish, holder: Wish, *, is_round_over: bool) -> Iterator[str]:
        """Yield a violation if the asker or holder of a shared target was not told, or was told other code words."""
        calls = [other for other in self._shown[asker].calls if other.agency == holder.officer.agency]
        if holder.mode == "keep" and not asker.shared(holder) <= {text for other in calls for text in other.selectors}:
            yield f"missed: {asker.why} is not told to call about {holder.why}"
        callers = [other for other in self._shown[holder].askers if other.caller.why == asker.why]
        if is_round_over and not holder.shared(asker) <= {text for other in callers for text in other.selectors}:
            yield f"missed: {holder.why} is not told that {asker.why} asked"
        elif is_round_over and holder.mode == "keep":
            expected = {other.caller.words for other in callers}
            if any(other.words not in expected and asker.shared(holder) & {*other.selectors} for other in calls):
                yield f"missed: {asker.why} is to say words that {holder.why} does not expect"

    def _must_meet(self, asker: Wish, holder: Wish) -> bool:
        """Return whether both targets were in force at once and both desks were asked, so that a hit is due."""
        stood = max(asker.from_ms, holder.from_ms) < min(asker.until_ms(), holder.until_ms())
        are_asked = self._is_asked(asker, holder.officer.agency) and self._is_asked(holder, asker.officer.agency)
        return stood and are_asked and may_meet(asker, holder)

    def _is_asked(self, wish: Wish, agency: str) -> bool:
        """Return whether that desk must have been asked. A target that has ended is not asked of a new desk."""
        own = wish.officer.agency
        if wish.is_erased or (wish.mode == "mute" and not wish.is_agreed):
            return False
        if wish.drops and self._shown[wish].progress[own] != Progress.DONE:
            return False
        return agency in wish.known_by_desk[own] or (wish.mode != "once" and not wish.drops)


def _describe_caller(wish: Wish) -> tuple[object, ...]:
    return wish.why, wish.officer.agency, wish.officer.name, wish.officer.unit, wish.from_ms, wish.mode != "once"


def beyond_measure(
    papers: Iterable[HitMessage],
    wishes: Iterable[Wish],
    agreed: frozenset[EntryId],
    agency_of: Mapping[PublicKey, str],
    measures: Measures,
) -> Iterator[str]:
    """Yield a violation for each day on which one node, with nobody's approval, let more pass than a daily limit."""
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
                question_paper = questions[row.question][0]
                passed[row.target, ""].append((question_paper.time_ms // DAY_MS, question_paper.author))
    totals = Counter[tuple[tuple[int, PublicKey], str, str]]()
    for (passed_id, desk), times in passed.items():
        if passed_id not in agreed and len({node for _, node in times}) == 1:
            if desk:
                paper, question = questions[passed_id]
                totals[min(times), agency_of[paper.author], "kept" if question.blinds else "asked"] += len(
                    question.items
                )
            else:
                totals[min(times), targets[passed_id].officer.name, "officer"] += len(targets[passed_id].things)
    for ((day, _), whose, measure), count in sorted(totals.items()):
        if count > getattr(measures, measure):
            yield f"measure: on day {day} a node let {count} of {whose} pass ({measure})"
