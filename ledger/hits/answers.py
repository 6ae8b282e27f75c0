"""Drafts a desk's answers to other desks: replies to their questions, and code names (SPEC.md 20.4, rules 3 to 5).

Whether and when a reply is written, and its size, never depend on a hit. A hit that is found after the reply waits for
the next round, which is written in any case.

A question beyond its agency's daily quota is told to wait. It is then set aside, and is neither compared nor looked at
again until there is new room or somebody agrees to it.
"""

from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from ledger.hits.letters import ROWS_AT_ONCE, OutgoingHitMessage, day_of, round_bytes, round_start_ms, take_fitting_rows
from ledger.hits.matching import LINGER_MS, Matcher
from ledger.hits.papers import Circles, DeskQuestion, OwnTarget, Replies
from protocol.entry import EntryId
from protocol.hit import PROOF_BYTES, AnswerBody, DeskReply, Evaluation, OrderBody, Progress, QuestionBody, pad_round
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
        self._set_aside: dict[str, dict[EntryId, DeskQuestion]] = defaultdict(dict)  # those that wait, by agency
        self._set_aside_under: dict[str, tuple[int, dict[bool, int]]] = {}  # the day, and the quota that was left
        self._blinded: dict[EntryId, DeskQuestion] = {}  # others' questions that have blinds and have passed
        self._unserved: dict[bytes, dict[EntryId, DeskQuestion]] = {}  # those that may lack points, by this desk's key
        # for each key of this desk, the time span in which its questions stand
        self._spans: dict[bytes, tuple[int, int]] = {}

    def admit(self, now_ms: int) -> None:
        """Give the matcher the questions that pass now, so that they are compared before `due` replies to them."""
        self._catch_up()
        for agency in self._papers.desks.keys() - {self._papers.agency}:
            for question, passes in self._list_open_questions(agency, now_ms):
                if passes:
                    self._matcher.admit(question)

    def due(self, key: DeskKey, now_ms: int, *, is_complete: bool) -> Iterator[OutgoingHitMessage]:
        """Yield at most one entry for each other desk: the replies and points that are due, or else its round.

        `key` is this desk's present key. Unless `is_complete`, the desk may keep more than it can compare.
        """
        self._catch_up()
        for agency in sorted(self._papers.desks.keys() - {self._papers.agency}):
            replies = self._draft_replies(agency, now_ms, is_complete=is_complete)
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
        groups = (self._open_questions, *self._set_aside.values())
        questions = (question for group in groups for question in group.values())
        return [question for question in questions if self._get_own_replies(question.id).progress == Progress.WAITS]

    def _catch_up(self) -> None:
        """Index the questions, keys, approvals and own replies that arrived since the last call."""
        papers = self._papers
        log, self._cursor = papers.log[self._cursor :], len(papers.log)
        for key_name in papers.keys.keys() - self._unserved.keys():
            self._unserved[key_name] = dict(self._blinded)
        for paper, author_agency, body in log:
            if isinstance(body, QuestionBody) and author_agency == papers.agency:
                from_ms, until_ms = self._spans.get(body.key, (body.from_ms, body.until_ms))
                self._spans[body.key] = min(from_ms, body.from_ms), max(until_ms, body.until_ms)
            elif isinstance(body, QuestionBody):
                self._reopen(paper.id)
            elif isinstance(body, OrderBody):
                for question_id in body.agree:
                    self._reopen(question_id)
            elif isinstance(body, AnswerBody) and author_agency == papers.agency:
                for reply in body.replies:
                    if reply.progress >= Progress.PARTLY:
                        self._reopen(reply.question)

    def _reopen(self, question_id: EntryId) -> None:
        """Look at another desk's question in the next turn, if it is here. Once it has passed, it may get points."""
        question = self._papers.questions.get(question_id)
        if question is None or question.agency == self._papers.agency:
            return
        self._set_aside[question.agency].pop(question_id, None)
        self._open_questions[question_id] = question
        has_passed = self._get_own_replies(question_id).progress >= Progress.PARTLY
        if has_passed and question.body.blinds and question_id not in self._blinded:
            self._blinded[question_id] = question
            for unserved in self._unserved.values():
                unserved[question_id] = question

    def _get_own_replies(self, question_id: EntryId) -> Replies:
        """Return all that this desk has answered to a question so far."""
        return self._papers.replies[question_id, self._papers.agency]

    def _get_readers(self, agency: str) -> Circles:
        """Return the readers of an answer to `agency`: the circles of this desk and of that agency's desk, sorted."""
        return tuple(sorted((self._papers.desk.circle, self._papers.desks[agency].circle)))

    # -- replies --------------------------------------------------------------------------------------

    def _list_open_questions(self, agency: str, now_ms: int) -> Iterator[tuple[DeskQuestion, bool]]:
        """Yield the questions of `agency` that may need a reply, earliest first, each with whether it passes now."""
        set_aside, day = self._set_aside[agency], day_of(now_ms)
        self._open_questions = {
            question_id: candidate
            for question_id, candidate in self._open_questions.items()
            if self._get_own_replies(question_id).progress < Progress.DONE
        }
        if not set_aside and all(question.agency != agency for question in self._open_questions.values()):
            return
        quota = self._compute_remaining_quota(agency, day)
        last_day, last_quota = self._set_aside_under.get(agency, (day, quota))
        if day != last_day or any(quota[kind] > last_quota[kind] for kind in quota):
            self._open_questions |= set_aside
            set_aside.clear()
        self._set_aside_under[agency], remaining_quota = (day, quota), dict(quota)
        questions = (question for question in self._open_questions.values() if question.agency == agency)
        for question in sorted(questions, key=lambda candidate: (candidate.body.from_ms, candidate.id)):
            progress, body = self._get_own_replies(question.id).progress, question.body
            passes = progress >= Progress.PARTLY or self._try_admit(question, remaining_quota, now_ms)
            if not passes and progress == Progress.WAITS and len(body.items) > quota[bool(body.blinds)]:
                set_aside[question.id] = self._open_questions.pop(question.id)
            else:
                yield question, passes

    def _draft_replies(self, agency: str, now_ms: int, *, is_complete: bool) -> list[DeskReply]:
        """Return a reply for each question of `agency` whose progress has risen, earliest first, up to a batch."""
        awaiting_by_key: dict[bytes, list[OwnTarget]] = {}
        rows, item_count = list[DeskReply](), 0
        for question, passes in self._list_open_questions(agency, now_ms):
            body, old_progress = question.body, self._get_own_replies(question.id).progress
            if not passes:
                if old_progress < Progress.WAITS:
                    rows.append(DeskReply(question.id, Progress.WAITS, b""))
            else:
                if body.key not in awaiting_by_key:
                    awaiting_by_key[body.key] = self._find_targets_awaiting_names(agency, body.key, now_ms)
                is_partly = any(self._papers.overlaps_in_time(target, body) for target in awaiting_by_key[body.key])
                progress = Progress.PARTLY if is_partly or not is_complete else Progress.DONE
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

        def was_asked(target: OwnTarget) -> bool:
            return any(circle in question.readers for question in self._matcher.asked[target.id])

        unnamed = self._matcher.unnamed(agency, key)
        return [target for target in unnamed if now_ms < self._papers.until_ms(target) or was_asked(target)]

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
            of_agency = (candidate for candidate in unserved.values() if candidate.agency == agency)
            overlapping = [
                candidate
                for candidate in of_agency
                if from_ms < candidate.body.until_ms and candidate.body.from_ms < until_ms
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
