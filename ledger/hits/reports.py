"""Drafts a desk's reports to its own units: answers about their targets, and who asked (SPEC.md 20.4, rules 6, 7).

A unit is told at once whenever a desk makes progress with its question, hit or not. Everything else waits for the next
round.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final

from ledger.hits.letters import ROWS_AT_ONCE, OutgoingHitMessage, round_bytes, round_start_ms, take_fitting_rows
from ledger.hits.matching import LINGER_MS, Matcher
from ledger.hits.papers import Circles, OwnTarget, add_mask
from protocol.entry import EntryId
from protocol.hit import (
    WORDS_BYTES,
    AnswerBody,
    HeardBody,
    Inquirer,
    Inquiry,
    Progress,
    Response,
    TargetQuestion,
    pad_round,
)
from protocol.question import proof_of_hit

GATHER_MS: Final = 1500  # for this long after a question, its answers are collected so that they share one entry


class Reporter:
    """Drafts the reports of the matcher's desk to its own units.

    `gathered_ms` is the earliest time at which answers that the last `due` held back must be reported, or 0.
    """

    def __init__(self, matcher: Matcher) -> None:
        self._matcher, self._papers = matcher, matcher.papers
        self._cursor = self._linked_cursor = 0
        self._changed_targets: set[EntryId] = set()  # targets for which there may be something to report at once
        self._proofs: dict[EntryId, dict[bytes, int]] = {}  # for each question of this desk, the masks by proof
        self.gather_ms = GATHER_MS
        self.gathered_ms = 0

    def due(self, waiting: Iterable[OwnTarget], now_ms: int, *, is_complete: bool) -> Iterator[OutgoingHitMessage]:
        """Yield an entry for each unit that has news. If no unit has any, yield the rounds that are due.

        `waiting` has the targets that may not be asked about yet. Unless `is_complete`, the desk may keep more than it
        can compare.
        """
        papers, agency = self._papers, self._papers.agency
        asked_rows: dict[Circles, list[TargetQuestion]] = defaultdict(list)
        responses: dict[Circles, list[Response]] = defaultdict(list)
        for target in waiting:
            if agency not in papers.told(target).progress and len(responses[target.readers]) < ROWS_AT_ONCE:
                responses[target.readers].append(_build_response(target, agency, Progress.WAITS))
        for target, new_progress in self._find_new_progress(Progress.DONE if is_complete else Progress.PARTLY, now_ms):
            if len(responses[target.readers]) + len(asked_rows[target.readers]) < ROWS_AT_ONCE:
                unreported_ids = {question.id for question in self._matcher.asked[target.id]} - papers.told(
                    target
                ).questions
                asked_rows[target.readers] += [
                    TargetQuestion(target.id, question_id) for question_id in sorted(unreported_ids)
                ]
                responses[target.readers] += [
                    self._draft_response(target, *agency_progress, now_ms) for agency_progress in new_progress.items()
                ]
        units_with_news = [readers for readers in sorted(responses) if responses[readers] or asked_rows[readers]]
        yield from (
            OutgoingHitMessage(readers, HeardBody(tuple(asked_rows[readers]), tuple(responses[readers])))
            for readers in units_with_news
        )
        if not units_with_news:
            yield from self._draft_rounds(now_ms)

    def _get_progress(self, target: OwnTarget, own_progress: Progress) -> dict[str, Progress]:
        """Return, by agency, the progress of each desk that has replied about a target that was asked about."""
        papers, questions = self._papers, self._matcher.asked[target.id]
        by_agency = {
            agency: max(papers.replies[question.id, agency].progress for question in questions)
            for agency in papers.desks
        }
        return {
            agency: progress for agency, progress in (by_agency | {papers.agency: own_progress}).items() if progress
        }

    def hits(self, target: OwnTarget, now_ms: int) -> dict[tuple[str, bytes], int]:
        """Return masks of the target's selectors for which an agency says "call us", keyed by agency and words.

        A wrong proof is ignored.
        """
        papers, hit_masks = self._papers, dict[tuple[str, bytes], int]()
        for question in () if target.is_silent else self._matcher.asked.get(target.id, ()):
            key, tag = papers.keys[question.body.key], question.body.tag
            for agency in papers.desks.keys() - {papers.agency}:
                replies = papers.replies.get((question.id, agency))
                for proof in replies.proofs if replies is not None else ():
                    if question.id not in self._proofs:
                        masks = target.masks.items()
                        self._proofs[question.id] = {
                            proof_of_hit(key.code_name(form), tag): mask for form, mask in masks
                        }
                    add_mask(hit_masks, (agency, key.words(tag)), self._proofs[question.id].get(proof, 0))
            for holder_id in {match.holder.id for match in self._matcher.calls(question, now_ms)}:
                for form in target.masks.keys() & papers.targets[holder_id].masks.keys():
                    add_mask(hit_masks, (papers.agency, key.words(tag)), target.masks[form])
        return hit_masks

    def inquiries(self, now_ms: int) -> list[Inquiry]:
        """Return who has asked about the kept targets, earliest first, whether or not their units have been told."""
        masks: dict[tuple[int, EntryId, str, int, Inquirer], int] = defaultdict(int)
        for question, holder, mask, caller, _ in self._matcher.all_matches(now_ms):
            masks[question.body.from_ms, holder.id, question.agency, int(bool(question.body.blinds)), caller] |= mask
        return [
            Inquiry(target_id, agency, self._papers.targets[target_id].body.mask(mask), time_ms, is_kept, caller)
            for (time_ms, target_id, agency, is_kept, caller), mask in sorted(masks.items())
        ]

    def _find_new_progress(
        self, own_progress: Progress, now_ms: int
    ) -> Iterator[tuple[OwnTarget, dict[str, Progress]]]:
        """Yield each target with the progress, by agency, that its unit has not been told yet.

        A target whose answers are still being collected is held back, and `gathered_ms` is set.
        """
        self._catch_up()
        papers, self.gathered_ms = self._papers, 0
        for target in map(papers.targets.__getitem__, sorted(self._changed_targets)):
            progress = self._get_progress(target, own_progress)
            results, questions = papers.told(target), self._matcher.asked[target.id]
            new_progress = {
                agency: agency_progress
                for agency, agency_progress in progress.items()
                if agency_progress > results.progress.get(agency, 0)
            }
            end_ms = min(question.time_ms for question in questions) + self.gather_ms
            if not new_progress and all(question.id in results.questions for question in questions):
                if results.progress.get(papers.agency) == Progress.DONE:  # otherwise it is reported again later
                    self._changed_targets.remove(target.id)
            elif len(progress) < len(papers.desks) and end_ms - self.gather_ms <= now_ms < end_ms:
                self.gathered_ms = min(self.gathered_ms or end_ms, end_ms)
            else:
                yield target, new_progress

    def _catch_up(self) -> None:
        """Mark as changed the targets that got a question or a reply since the last call."""
        matcher = self._matcher
        log, self._cursor = self._papers.log[self._cursor :], len(self._papers.log)
        question_ids, self._linked_cursor = matcher.linked[self._linked_cursor :], len(matcher.linked)
        question_ids += [row.question for _, _, body in log if isinstance(body, AnswerBody) for row in body.replies]
        self._changed_targets.update(
            matcher.target_of[question_id].id for question_id in question_ids if question_id in matcher.target_of
        )

    def _draft_response(self, target: OwnTarget, agency: str, progress: Progress, now_ms: int) -> Response:
        """Return the one response that reports an agency's progress with a target, whether there was a hit or not.

        Hits under other words wait for a round. Only a target that was asked about under two keys has any.
        """
        hits = [(words, mask) for (code, words), mask in self.hits(target, now_ms).items() if code == agency]
        return _build_response(target, agency, progress, *min(hits, default=(bytes(WORDS_BYTES), 0)))

    def _draft_rounds(self, now_ms: int) -> Iterator[OutgoingHitMessage]:
        """Yield the round for each unit that has none in this period yet, and has asked about anything recently."""
        papers, round_ms = self._papers, self._papers.desk.body.round_ms
        start_ms, targets_by_unit = now_ms - now_ms % round_ms, defaultdict[Circles, list[OwnTarget]](list)
        for target in map(papers.targets.__getitem__, self._matcher.asked):
            if target.from_ms < start_ms < papers.until_ms(target) + LINGER_MS:
                targets_by_unit[target.readers].append(target)
        units_due = [
            readers
            for readers in sorted(targets_by_unit)
            if round_start_ms(papers, "heard", readers, now_ms) is not None
        ]
        inquiries = self.inquiries(now_ms) if units_due else []
        for readers in units_due:
            rows: list[Response | Inquiry] = [
                _build_response(target, agency, Progress.NONE, words, mask)
                for target in sorted(targets_by_unit[readers], key=lambda candidate: candidate.id)
                for (agency, words), mask in sorted(self.hits(target, now_ms).items())
                if mask & ~papers.told(target).hits.get((agency, words), 0)
            ]
            rows += [
                inquiry
                for inquiry in inquiries
                if papers.targets[inquiry.target].readers == readers and self._is_unreported(inquiry)
            ]
            size_bytes = round_bytes(sum(target.is_kept for target in targets_by_unit[readers]))
            sent_rows = take_fitting_rows(rows, size_bytes)
            responses = tuple(row for row in sent_rows if isinstance(row, Response))
            sent_inquiries = tuple(row for row in sent_rows if isinstance(row, Inquiry))
            yield OutgoingHitMessage(
                readers, pad_round(HeardBody((), responses, sent_inquiries, len(rows) - len(sent_rows)), size_bytes)
            )

    def _is_unreported(self, inquiry: Inquiry) -> bool:
        """Return True if the inquiry concerns a selector that the target's unit has not been told of."""
        results = self._papers.told(self._papers.targets[inquiry.target])
        return bool(
            int.from_bytes(inquiry.mask, "little")
            & ~results.inquiry_masks.get((inquiry.agency, inquiry.caller.words), 0)
        )


def _build_response(
    target: OwnTarget, agency: str, progress: Progress, words: bytes = bytes(WORDS_BYTES), mask: int = 0
) -> Response:
    """Build the row that reports an agency's progress with a target. By default it reports no hit."""
    return Response(target.id, agency, progress, target.body.mask(mask), words)
