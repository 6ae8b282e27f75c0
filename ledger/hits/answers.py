"""Drafts a desk's answers to other desks: replies to their questions, and code names (SPEC.md 20.4, rules 3 to 5).

Whether and when a reply is written, and its size, never depend on a hit. A hit that is found after the reply waits for
the next round, which is written in any case.
"""

from collections.abc import Iterator
from typing import Final

from ledger.hits.letters import ROWS_AT_ONCE, OutgoingHitMessage, day_of, round_bytes, round_start_ms, take_fitting_rows
from ledger.hits.matching import LINGER_MS, Matcher
from ledger.hits.papers import Circles, DeskQuestion, OwnTarget, Replies
from protocol.entry import EntryId
from protocol.hit import PROOF_BYTES, AnswerBody, DeskReply, Evaluation, Progress, QuestionBody, pad_round
from protocol.question import DeskKey

ASKED_QUOTA: Final = 2000  # daily quota of items that one agency may ask about once
KEPT_QUOTA: Final = 500  # daily quota of items that one agency may begin to keep
_POINTS_AT_ONCE: Final = 2000  # 0.2 s, 64 KB
_LATE_PROOFS_MAX: Final = 32  # in one row of a round, so that every row fits in the smallest round


class Answerer:
    """Drafts the answers of the matcher's desk to the other desks' questions."""

    def __init__(self, matcher: Matcher) -> None:
        self._matcher, self._papers = matcher, matcher.papers
        self._cursor = 0
        self._open_questions: dict[EntryId, DeskQuestion] = {}  # others' questions whose last reply may be missing
        self._blinded: list[DeskQuestion] = []  # others' questions that have blinds
        self._unserved: dict[bytes, dict[EntryId, DeskQuestion]] = {}  # those that may lack points, by this desk's key
        # for each key of this desk, the time span in which its questions stand
        self._spans: dict[bytes, tuple[int, int]] = {}

    def due(self, key: DeskKey, now_ms: int) -> Iterator[OutgoingHitMessage]:
        """Yield at most one entry for each other desk: the replies and points that are due, or else its round.

        `key` is this desk's present key.
        """
        self._catch_up()
        for agency in sorted(self._papers.desks.keys() - {self._papers.agency}):
            replies = self._draft_replies(agency, now_ms)
            admitted_ids = (row.question for row in replies if row.progress >= Progress.PARTLY)
            newly_admitted = {
                question_id
                for question_id in admitted_ids
                if self._get_own_replies(question_id).progress < Progress.PARTLY
            }
            points = self._evaluate_blinds(agency, key, newly_admitted, now_ms)
            if replies or points:
                yield OutgoingHitMessage(self._get_readers(agency), AnswerBody(tuple(replies), tuple(points)))
            else:
                yield from self._draft_round(agency, now_ms)

    def waiting(self) -> list[DeskQuestion]:
        """Return the other desks' questions that were told to wait, because they exceed a quota."""
        self._catch_up()
        return [
            question
            for question in self._open_questions.values()
            if self._get_own_replies(question.id).progress == Progress.WAITS
        ]

    def _catch_up(self) -> None:
        """Index the questions and keys that arrived since the last call."""
        papers = self._papers
        log, self._cursor = papers.log[self._cursor :], len(papers.log)
        for key_name in papers.keys.keys() - self._unserved.keys():
            self._unserved[key_name] = {blinded.id: blinded for blinded in self._blinded}
        for paper, author_agency, body in log:
            if isinstance(body, QuestionBody) and author_agency == papers.agency:
                from_ms, until_ms = self._spans.get(body.key, (body.from_ms, body.until_ms))
                self._spans[body.key] = min(from_ms, body.from_ms), max(until_ms, body.until_ms)
            elif isinstance(body, QuestionBody):
                question = self._open_questions[paper.id] = papers.questions[paper.id]
                if body.blinds:
                    self._blinded.append(question)
                for unserved in self._unserved.values() if body.blinds else ():
                    unserved[paper.id] = question

    def _get_own_replies(self, question_id: EntryId) -> Replies:
        """Return all that this desk has answered to a question so far."""
        return self._papers.replies[question_id, self._papers.agency]

    def _get_readers(self, agency: str) -> Circles:
        """Return the readers of an answer to `agency`: the circles of this desk and of that agency's desk, sorted."""
        return tuple(sorted((self._papers.desk.circle, self._papers.desks[agency].circle)))

    # -- replies --------------------------------------------------------------------------------------

    def _draft_replies(self, agency: str, now_ms: int) -> list[DeskReply]:
        """Return a reply for each question of `agency` whose progress has risen, earliest first, up to a batch."""
        self._open_questions = {
            question_id: candidate
            for question_id, candidate in self._open_questions.items()
            if self._get_own_replies(question_id).progress < Progress.DONE
        }
        agency_questions = sorted(
            (candidate.body.from_ms, candidate.id)
            for candidate in self._open_questions.values()
            if candidate.agency == agency
        )
        remaining_quota = self._compute_remaining_quota(agency, day_of(now_ms)) if agency_questions else {}
        awaiting_by_key: dict[bytes, list[OwnTarget]] = {}
        rows, item_count = list[DeskReply](), 0
        for question in (self._open_questions[question_id] for _, question_id in agency_questions):
            body, old_progress = question.body, self._get_own_replies(question.id).progress
            if old_progress < Progress.PARTLY and not self._try_admit(question, remaining_quota, now_ms):
                if old_progress < Progress.WAITS:
                    rows.append(DeskReply(question.id, Progress.WAITS, b""))
            else:
                if body.key not in awaiting_by_key:
                    awaiting_by_key[body.key] = self._find_targets_awaiting_names(agency, body.key, now_ms)
                is_partly = any(self._papers.overlaps_in_time(target, body) for target in awaiting_by_key[body.key])
                progress = Progress.PARTLY if is_partly else Progress.DONE
                if progress > old_progress:
                    proofs = b"".join(self._collect_proofs(question, now_ms)[: len(body.items)])
                    rows.append(DeskReply(question.id, progress, proofs.ljust(PROOF_BYTES * len(body.items), b"\x00")))
                    item_count += len(body.items)
            if len(rows) >= ROWS_AT_ONCE or item_count >= _POINTS_AT_ONCE:
                break
        return rows

    def _compute_remaining_quota(self, agency: str, day: int) -> dict[bool, int]:
        """Return how many more items `agency` may ask about on `day`: under True kept ones, under False the others."""
        remaining = {False: ASKED_QUOTA, True: KEPT_QUOTA}
        for question_id, item_count in self._papers.served.get((agency, day), {}).items():
            if self._papers.first_served[question_id] == day and not self._papers.agreed.get(question_id):
                remaining[bool(self._get_own_replies(question_id).points)] -= item_count
        return remaining

    def _try_admit(self, question: DeskQuestion, remaining_quota: dict[bool, int], now_ms: int) -> bool:
        """Return True if the question may be answered now, and deduct its items from `remaining_quota`.

        A question that somebody at the desk has agreed to always passes, and is not deducted.
        """
        body = question.body
        if self._papers.agreed.get(question.id):
            return True
        has_lapsed = now_ms >= body.until_ms and self._get_own_replies(question.id).progress == Progress.WAITS
        if has_lapsed or len(body.items) > remaining_quota[bool(body.blinds)]:
            return False
        remaining_quota[bool(body.blinds)] -= len(body.items)
        return True

    def _find_targets_awaiting_names(self, agency: str, key: bytes, now_ms: int) -> list[OwnTarget]:
        """Return the kept targets whose code names under `key` that agency's desk has yet to supply.

        Only targets that it was asked about, or is about to be asked about, are included.
        """
        circle = self._papers.desks[agency].circle
        return [
            target
            for target in self._matcher.unnamed(agency, key)
            if now_ms < self._papers.until_ms(target)
            or any(circle in question.readers for question in self._matcher.asked[target.id])
        ]

    def _collect_proofs(self, question: DeskQuestion, now_ms: int) -> list[bytes]:
        """Return the sorted proofs of those matches of a question that the asker may be told of."""
        return sorted({match.proof for match in self._matcher.calls(question, now_ms)})

    # -- code names -----------------------------------------------------------------------------------

    def _evaluate_blinds(
        self, agency: str, present_key: DeskKey, newly_admitted: set[EntryId], now_ms: int
    ) -> list[Evaluation]:
        """Apply this desk's secret keys to the blinded targets in an agency's questions, one batch at a time.

        A question is evaluated under each key whose own questions overlap it in time. Those in `newly_admitted`, which
        the same entry answers for the first time, are evaluated under `present_key`.
        """
        pending = [
            (self._open_questions[question_id], present_key.name)
            for question_id in sorted(newly_admitted)
            if self._open_questions[question_id].body.blinds
        ]
        point_count = sum(len(question.body.blinds) for question, _ in pending)
        for key_name, unserved in sorted(self._unserved.items()):
            from_ms, until_ms = self._spans.get(key_name, (now_ms, 0))
            if key_name == present_key.name:
                from_ms, until_ms = min(from_ms, now_ms), max(until_ms, now_ms + 1)
            overlapping = [
                candidate
                for candidate in unserved.values()
                if candidate.agency == agency
                and from_ms < candidate.body.until_ms
                and candidate.body.from_ms < until_ms
            ]
            for question in sorted(overlapping, key=lambda candidate: candidate.id):
                replies = self._get_own_replies(question.id)
                if key_name in replies.points:
                    del unserved[question.id]
                elif (
                    replies.progress >= Progress.PARTLY
                    and point_count < _POINTS_AT_ONCE
                    and len(pending) < ROWS_AT_ONCE
                ):
                    pending.append((question, key_name))
                    point_count += len(question.body.blinds)
        return [
            Evaluation(question.id, key_name, self._papers.keys[key_name].evaluate(question.body))
            for question, key_name in pending
        ]

    # -- rounds ---------------------------------------------------------------------------------------

    def _draft_round(self, agency: str, now_ms: int) -> Iterator[OutgoingHitMessage]:
        """Yield the round for that agency's desk, if this period has none yet and this desk keeps any target."""
        papers, readers = self._papers, self._get_readers(agency)
        start_ms = round_start_ms(papers, "answer", readers, now_ms)
        if start_ms is None:
            return
        targets = map(papers.targets.__getitem__, self._matcher.kept)
        kept_count = sum(target.from_ms < start_ms < papers.until_ms(target) + LINGER_MS for target in targets)
        if not kept_count:
            return
        matched_ids = {
            match.question.id for match in self._matcher.all_matches(now_ms) if match.question.agency == agency
        }
        late_proofs = {
            question_id: set(self._collect_proofs(papers.questions[question_id], now_ms))
            - self._get_own_replies(question_id).proofs
            for question_id in matched_ids
            if self._get_own_replies(question_id).progress >= Progress.PARTLY
        }
        rows = [
            DeskReply(question_id, Progress.NONE, b"".join(sorted(proofs)[start : start + _LATE_PROOFS_MAX]))
            for question_id, proofs in sorted(late_proofs.items())
            for start in range(0, len(proofs), _LATE_PROOFS_MAX)
        ]
        size_bytes = round_bytes(kept_count) // 2
        yield OutgoingHitMessage(readers, pad_round(AnswerBody(tuple(take_fitting_rows(rows, size_bytes))), size_bytes))
