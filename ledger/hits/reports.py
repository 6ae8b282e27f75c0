"""What a desk owes its own units: the answers to their targets, and who has asked (SPEC.md 20.4, rules 6, 7).

A unit hears at once whenever a desk has come further with its question, hit or not. All else waits for the next round.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from ledger.hits.letters import ROWS_AT_ONCE, Letter, fitting, round_bytes, round_start_ms
from ledger.hits.matching import LINGER_MS, Matcher
from ledger.hits.papers import Circles, OwnTarget, add_mask
from protocol.entry import EntryId
from protocol.hit import WORDS_BYTES, AnswerBody, AskedAs, HeardBody, Inquirer, Inquiry, Progress, Response, filled
from protocol.question import proof_of_hit

GATHER_MS: Final = 1500  # so long after a question its answers wait for one another, to share an entry


class Reporter:
    """Reports for the desk whose matcher this is. gathered_ms: when the first gathering ends, as of the last `due`."""

    def __init__(self, matcher: Matcher) -> None:
        self._matcher, self._papers = matcher, matcher.papers
        self._cursor = self._linked = 0
        self._stirred: set[EntryId] = set()  # targets of which there may be something to tell at once
        self._proofs: dict[EntryId, dict[bytes, int]] = {}  # by own question: the masks by their proofs
        self.gather_ms = GATHER_MS
        self.gathered_ms = 0

    def due(self, waiting: Iterable[OwnTarget], now_ms: int) -> Iterator[Letter]:
        """An entry for each unit that has something to hear, or else its round. waiting: targets that may not pass."""
        papers, agency = self._papers, self._papers.agency
        askings: dict[Circles, list[AskedAs]] = defaultdict(list)
        responses: dict[Circles, list[Response]] = defaultdict(list)
        for target in waiting:
            if agency not in papers.told(target).progress and len(responses[target.readers]) < ROWS_AT_ONCE:
                responses[target.readers].append(_response(target, agency, Progress.WAITS))
        for target, further in self._further(now_ms):
            if len(responses[target.readers]) + len(askings[target.readers]) < ROWS_AT_ONCE:
                asked = {one.id for one in self._matcher.asked[target.id]} - papers.told(target).questions
                askings[target.readers] += [AskedAs(target.id, known) for known in sorted(asked)]
                responses[target.readers] += [self._first_row(target, *one, now_ms) for one in further.items()]
        prompt = [where for where in sorted(responses) if responses[where] or askings[where]]
        yield from (Letter(where, HeardBody(tuple(askings[where]), tuple(responses[where]))) for where in prompt)
        if not prompt:
            yield from self._rounds(now_ms)

    def progress(self, target: OwnTarget) -> dict[str, Progress]:
        """How far each desk that has replied has come with a target that was asked about."""
        papers, questions = self._papers, self._matcher.asked[target.id]
        found = {agency: max(papers.replies[one.id, agency].progress for one in questions) for agency in papers.desks}
        return {agency: far for agency, far in (found | {papers.agency: Progress.DONE}).items() if far}

    def hits(self, target: OwnTarget, now_ms: int) -> dict[tuple[str, bytes], int]:
        """By agency and words, the selectors of a target for which it says "call us". A wrong proof says nothing."""
        papers, found = self._papers, dict[tuple[str, bytes], int]()
        for question in () if target.is_silent else self._matcher.asked.get(target.id, ()):
            key, tag = papers.keys[question.body.key], question.body.tag
            for agency in papers.desks.keys() - {papers.agency}:
                said = papers.replies.get((question.id, agency))
                for proof in said.proofs if said is not None else ():
                    if question.id not in self._proofs:
                        masks = target.masks.items()
                        self._proofs[question.id] = {proof_of_hit(key.code_name(x), tag): mask for x, mask in masks}
                    add_mask(found, (agency, key.words(tag)), self._proofs[question.id].get(proof, 0))
            for holder in {one.holder.id for one in self._matcher.calls(question, now_ms)}:
                for form in target.masks.keys() & papers.targets[holder].masks.keys():
                    add_mask(found, (papers.agency, key.words(tag)), target.masks[form])
        return found

    def inquiries(self, now_ms: int) -> list[Inquiry]:
        """Who has asked about the kept targets, the earliest first, whether or not their units have heard of it."""
        masks: dict[tuple[int, EntryId, str, int, Inquirer], int] = defaultdict(int)
        for question, holder, mask, caller, _ in self._matcher.all_matches(now_ms):
            masks[question.body.from_ms, holder.id, question.agency, int(bool(question.body.blinds)), caller] |= mask
        return [
            Inquiry(known, agency, self._papers.targets[known].body.mask(mask), time_ms, kept, caller)
            for (time_ms, known, agency, kept, caller), mask in sorted(masks.items())
        ]

    def _further(self, now_ms: int) -> Iterator[tuple[OwnTarget, dict[str, Progress]]]:
        """The targets with which a desk has come further than their unit knows, and how far."""
        self._follow()
        papers, self.gathered_ms = self._papers, 0
        for target in map(papers.targets.__getitem__, sorted(self._stirred)):
            progress, told, questions = self.progress(target), papers.told(target), self._matcher.asked[target.id]
            further = {agency: far for agency, far in progress.items() if far > told.progress.get(agency, 0)}
            end_ms = min(one.time_ms for one in questions) + self.gather_ms
            if not further and all(one.id in told.questions for one in questions):
                self._stirred.remove(target.id)
            elif len(progress) < len(papers.desks) and end_ms - self.gather_ms <= now_ms < end_ms:
                self.gathered_ms = min(self.gathered_ms or end_ms, end_ms)
            else:
                yield target, further

    def _follow(self) -> None:
        matcher = self._matcher
        log, self._cursor = self._papers.log[self._cursor :], len(self._papers.log)
        questions, self._linked = matcher.linked[self._linked :], len(matcher.linked)
        questions += [row.question for _, _, body in log if isinstance(body, AnswerBody) for row in body.replies]
        self._stirred.update(matcher.target_of[known].id for known in questions if known in matcher.target_of)

    def _first_row(self, target: OwnTarget, agency: str, progress: Progress, now_ms: int) -> Response:
        """One row, whatever was hit. Only a target that was asked under two keys has hits with other words left."""
        hits = [(words, mask) for (code, words), mask in self.hits(target, now_ms).items() if code == agency]
        return _response(target, agency, progress, *min(hits, default=(bytes(WORDS_BYTES), 0)))

    def _rounds(self, now_ms: int) -> Iterator[Letter]:
        """The round for each unit that lacks it in this period, and has asked about anything lately."""
        papers, round_ms = self._papers, self._papers.desk.said.round_ms
        start_ms, units = now_ms - now_ms % round_ms, defaultdict[Circles, list[OwnTarget]](list)
        for target in map(papers.targets.__getitem__, self._matcher.asked):
            if target.from_ms < start_ms < papers.until_ms(target) + LINGER_MS:
                units[target.readers].append(target)
        owed = [where for where in sorted(units) if round_start_ms(papers, "heard", where, now_ms) is not None]
        inquiries = self.inquiries(now_ms) if owed else []
        for where in owed:
            rows: list[Response | Inquiry] = [
                _response(target, agency, Progress.NONE, words, mask)
                for target in sorted(units[where], key=lambda one: one.id)
                for (agency, words), mask in sorted(self.hits(target, now_ms).items())
                if mask & ~papers.told(target).hits.get((agency, words), 0)
            ]
            rows += [one for one in inquiries if papers.targets[one.target].readers == where and self._is_news(one)]
            size = round_bytes(sum(target.is_kept for target in units[where]))
            sent = fitting(rows, size)
            responses = tuple(row for row in sent if isinstance(row, Response))
            asked = tuple(row for row in sent if isinstance(row, Inquiry))
            yield Letter(where, filled(HeardBody((), responses, asked, len(rows) - len(sent)), size))

    def _is_news(self, inquiry: Inquiry) -> bool:
        told = self._papers.told(self._papers.targets[inquiry.target])
        return bool(int.from_bytes(inquiry.mask, "little") & ~told.asked.get((inquiry.agency, inquiry.caller.words), 0))


def _response(
    target: OwnTarget, agency: str, progress: Progress, words: bytes = bytes(WORDS_BYTES), mask: int = 0
) -> Response:
    return Response(target.id, agency, progress, target.body.mask(mask), words)
