"""What a desk owes the other desks: replies to their questions, and code names (SPEC.md 20.4, rules 3 to 5).

Whether and when a reply is written, and its size, never depend on a hit. A hit that is found after the reply waits for
the next round, which is written in any case.
"""

from collections.abc import Iterator
from typing import Final

from ledger.hits.letters import ROWS_AT_ONCE, Letter, day_of, fitting, round_bytes, round_start_ms
from ledger.hits.matching import LINGER_MS, Matcher
from ledger.hits.papers import Circles, DeskQuestion, OwnTarget, Replies
from protocol.entry import EntryId
from protocol.hit import PROOF_BYTES, AnswerBody, DeskReply, Evaluation, Progress, QuestionBody, filled
from protocol.question import DeskKey

ASKED_MEASURE: Final = 2000  # items a day that one agency may ask about once
KEPT_MEASURE: Final = 500  # items a day that it may begin to keep
_POINTS_AT_ONCE: Final = 2000  # 0.2 s, 64 KB
_LATE_PROOFS: Final = 32  # in one row of a round, so that every row fits in the smallest


class Answerer:
    """Answers for the desk whose matcher this is."""

    def __init__(self, matcher: Matcher) -> None:
        self._matcher, self._papers = matcher, matcher.papers
        self._cursor = 0
        self._open: dict[EntryId, DeskQuestion] = {}  # others' questions whose last reply may be missing
        self._blinded: list[DeskQuestion] = []  # others' questions that have blinds
        self._unserved: dict[bytes, dict[EntryId, DeskQuestion]] = {}  # those that may lack points, by own key
        self._spans: dict[bytes, tuple[int, int]] = {}  # from when to when the questions under each own key stand

    def due(self, key: DeskKey, now_ms: int) -> Iterator[Letter]:
        """At most two entries for each other desk: what it is owed now, and its round. key: the present one."""
        self._follow()
        for agency in sorted(self._papers.desks.keys() - {self._papers.agency}):
            replies = self._replies(agency, now_ms)
            passed = (row.question for row in replies if row.progress >= Progress.PARTLY)
            first = {known for known in passed if self._said(known).progress < Progress.PARTLY}
            points = self._points(agency, key, first, now_ms)
            if replies or points:
                yield Letter(self._readers(agency), AnswerBody(tuple(replies), tuple(points)))
            else:
                yield from self._round(agency, now_ms)

    def waiting(self) -> list[DeskQuestion]:
        """The questions that were told to wait."""
        self._follow()
        return [one for one in self._open.values() if self._said(one.id).progress == Progress.WAITS]

    def _follow(self) -> None:
        papers = self._papers
        log, self._cursor = papers.log[self._cursor :], len(papers.log)
        for name in papers.keys.keys() - self._unserved.keys():
            self._unserved[name] = {one.id: one for one in self._blinded}
        for paper, by, body in log:
            if isinstance(body, QuestionBody) and by == papers.agency:
                from_ms, until_ms = self._spans.get(body.key, (body.from_ms, body.until_ms))
                self._spans[body.key] = min(from_ms, body.from_ms), max(until_ms, body.until_ms)
            elif isinstance(body, QuestionBody):
                question = self._open[paper.id] = papers.questions[paper.id]
                self._blinded += [question] if body.blinds else []
                for unserved in self._unserved.values() if body.blinds else ():
                    unserved[paper.id] = question

    def _said(self, question: EntryId) -> Replies:
        return self._papers.replies[question, self._papers.agency]

    def _readers(self, agency: str) -> Circles:
        return tuple(sorted((self._papers.desk.circle, self._papers.desks[agency].circle)))

    # -- replies --------------------------------------------------------------------------------------

    def _replies(self, agency: str, now_ms: int) -> list[DeskReply]:
        """A row for each question of that agency with which the desk has come further, the earliest first."""
        self._open = {known: one for known, one in self._open.items() if self._said(known).progress < Progress.DONE}
        theirs = sorted((one.body.from_ms, one.id) for one in self._open.values() if one.agency == agency)
        left = self._left(agency, day_of(now_ms)) if theirs else {}
        lacking: dict[bytes, list[OwnTarget]] = {}
        rows, items = list[DeskReply](), 0
        for question in (self._open[known] for _, known in theirs):
            body, before = question.body, self._said(question.id).progress
            if before < Progress.PARTLY and not self._passes(question, left, now_ms):
                rows += [DeskReply(question.id, Progress.WAITS, b"")] if before < Progress.WAITS else []
            else:
                if body.key not in lacking:
                    lacking[body.key] = self._lacking(agency, body.key, now_ms)
                is_partly = any(self._papers.stood_with(target, body) for target in lacking[body.key])
                progress = Progress.PARTLY if is_partly else Progress.DONE
                if progress > before:
                    proofs = b"".join(self._proofs(question, now_ms)[: len(body.items)])
                    rows.append(DeskReply(question.id, progress, proofs.ljust(PROOF_BYTES * len(body.items), b"\x00")))
                    items += len(body.items)
            if len(rows) >= ROWS_AT_ONCE or items >= _POINTS_AT_ONCE:
                break
        return rows

    def _left(self, agency: str, day: int) -> dict[bool, int]:
        """What is left of an agency's two measures that day, by whether it is that for what is kept."""
        left = {False: ASKED_MEASURE, True: KEPT_MEASURE}
        for known, items in self._papers.served.get((agency, day), {}).items():
            if self._papers.first_served[known] == day and not self._papers.agreed.get(known):
                left[bool(self._said(known).points)] -= items
        return left

    def _passes(self, question: DeskQuestion, left: dict[bool, int], now_ms: int) -> bool:
        """Whether a question is answered now; if by the measure, it is taken off `left`."""
        body = question.body
        if self._papers.agreed.get(question.id):
            return True
        has_lapsed = now_ms >= body.until_ms and self._said(question.id).progress == Progress.WAITS
        if has_lapsed or len(body.items) > left[bool(body.blinds)]:
            return False
        left[bool(body.blinds)] -= len(body.items)
        return True

    def _lacking(self, agency: str, key: bytes, now_ms: int) -> list[OwnTarget]:
        """The kept targets whose code names that desk owes: it was asked about them, or is about to be."""
        circle = self._papers.desks[agency].circle
        return [
            target
            for target in self._matcher.unnamed(agency, key)
            if now_ms < self._papers.until_ms(target)
            or any(circle in one.readers for one in self._matcher.asked[target.id])
        ]

    def _proofs(self, question: DeskQuestion, now_ms: int) -> list[bytes]:
        return sorted({one.proof for one in self._matcher.calls(question, now_ms)})

    # -- code names -----------------------------------------------------------------------------------

    def _points(self, agency: str, present: DeskKey, first: set[EntryId], now_ms: int) -> list[Evaluation]:
        """An agency's blinds under each key whose questions they may meet. first: are let through in this entry."""
        owed = [(self._open[known], present.name) for known in sorted(first) if self._open[known].body.blinds]
        size = sum(len(question.body.blinds) for question, _ in owed)
        for name, unserved in sorted(self._unserved.items()):
            from_ms, until_ms = self._spans.get(name, (now_ms, 0))
            if name == present.name:
                from_ms, until_ms = min(from_ms, now_ms), max(until_ms, now_ms + 1)
            meeting = [
                one
                for one in unserved.values()
                if one.agency == agency and from_ms < one.body.until_ms and one.body.from_ms < until_ms
            ]
            for question in sorted(meeting, key=lambda one: one.id):
                said = self._said(question.id)
                if name in said.points:
                    del unserved[question.id]
                elif said.progress >= Progress.PARTLY and size < _POINTS_AT_ONCE and len(owed) < ROWS_AT_ONCE:
                    owed.append((question, name))
                    size += len(question.body.blinds)
        return [Evaluation(one.id, name, self._papers.keys[name].evaluate(one.body)) for one, name in owed]

    # -- rounds ---------------------------------------------------------------------------------------

    def _round(self, agency: str, now_ms: int) -> Iterator[Letter]:
        """The round for that desk, if the period has none and this desk keeps anything."""
        papers, readers = self._papers, self._readers(agency)
        start_ms = round_start_ms(papers, "answer", readers, now_ms)
        if start_ms is None:
            return
        targets = map(papers.targets.__getitem__, self._matcher.kept)
        kept = sum(one.from_ms < start_ms < papers.until_ms(one) + LINGER_MS for one in targets)
        if not kept:
            return
        matched = {one.question.id for one in self._matcher.all_matches(now_ms) if one.question.agency == agency}
        late = {
            known: set(self._proofs(papers.questions[known], now_ms)) - self._said(known).proofs
            for known in matched
            if self._said(known).progress >= Progress.PARTLY
        }
        rows = [
            DeskReply(known, Progress.NONE, b"".join(sorted(proofs)[at : at + _LATE_PROOFS]))
            for known, proofs in sorted(late.items())
            for at in range(0, len(proofs), _LATE_PROOFS)
        ]
        size = round_bytes(kept) // 2
        yield Letter(readers, filled(AnswerBody(tuple(fitting(rows, size))), size))
