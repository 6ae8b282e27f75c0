"""Recognises a desk's kept targets in questions (SPEC.md 20.4, rule 2).

Another desk's code names come from its answers to this desk's blinds. Each is hashed once for each salt of that desk,
and once more whenever that salt has new questions: 10,000 kept forms cost a question 10,000 hashes. The agency's own
targets are compared in plain. The work is done in steps, so that a node with a long history stays responsive.
"""

from collections import defaultdict, deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from keys.code_names import POINT_BYTES
from ledger.hits.papers import DeskQuestion, OwnTarget, Papers
from protocol.entry import EntryId
from protocol.hit import TAG_BYTES, AnswerBody, HitBody, Inquirer, NamingBody, Progress, QuestionBody, TargetBody, cut
from protocol.limits import ASKER_NAME_BYTES_MAX
from protocol.question import item_tagger, open_box, proof_of_hit

LINGER_MS: Final = 30 * 86_400_000  # after its end, rounds still tell what has come late about a question
_NOTICE_MS: Final = 2 * 86_400_000  # before that, askers are told no more: the holder's round must still come
_STEP: Final = 100_000  # hashes in one step: 0.1 s
_UNBLIND: Final = 200  # hashes that one unblinding is worth


class Match(NamedTuple):
    """A question has an item for these selectors of a kept target. proof: empty within one agency."""

    question: DeskQuestion
    holder: OwnTarget
    mask: int
    caller: Inquirer
    proof: bytes


@dataclass(slots=True)
class _Salted:
    """The questions under one salt. compared: with so many of the code names."""

    items: dict[bytes, list[tuple[DeskQuestion, int]]] = field(default_factory=dict)
    questions: list[DeskQuestion] = field(default_factory=list)
    compared: int = 0


@dataclass(slots=True)
class _Named:
    """What is known under one key of another desk: code names with target and mask, and questions by salt."""

    names: list[tuple[bytes, OwnTarget, int]] = field(default_factory=list)
    complete: set[EntryId] = field(default_factory=set)  # targets all of whose code names are here
    salts: dict[bytes, _Salted] = field(default_factory=dict)


class Matcher:
    """Follows `papers`. All that it offers is complete once `step` has returned False."""

    def __init__(self, papers: Papers) -> None:
        self.papers = papers
        self.asked: dict[EntryId, list[DeskQuestion]] = {}  # the own desk's questions, by target
        self.target_of: dict[EntryId, OwnTarget] = {}  # by question
        self.kept: set[EntryId] = set()  # kept targets that have a question: only these are compared
        self.linked: list[EntryId] = []  # own questions, as their targets became known
        self._matches: dict[EntryId, set[tuple[EntryId, int, Inquirer, bytes]]] = defaultdict(set)  # by question
        self._cursor = 0
        self._by_tag: dict[tuple[bytes, bytes], OwnTarget] = {}
        self._unlinked: list[DeskQuestion] = []
        self._by_form: dict[str, list[OwnTarget]] = defaultdict(list)
        self._named: dict[tuple[str, bytes], _Named] = defaultdict(_Named)
        self._points: deque[tuple[EntryId, str, bytes, bytes]] = deque()  # question, agency, key, points
        self._queued: set[tuple[EntryId, str, bytes, bytes]] = set()
        self._behind: dict[tuple[str, bytes, bytes], None] = {}  # agency, key and salt with something to compare

    def step(self, now_ms: int) -> bool:
        """Do a part of what the papers call for; True if more is left."""
        self._follow()
        budget, grown = _STEP, set[tuple[str, bytes]]()
        while self._points and budget > 0:
            question, agency, key, points = self._points.popleft()
            budget -= _UNBLIND * self._unblind(self.papers.questions[question], self._named[agency, key], points)
            grown.add((agency, key))
        for where in grown:
            self._behind.update({(*where, salt): None for salt in self._named[where].salts})
        while self._behind and budget > 0:
            (agency, key, salt), _ = self._behind.popitem()
            budget -= self._compare(self._named[agency, key], salt, now_ms)
        return bool(self._points or self._behind)

    def matches(self, question: DeskQuestion) -> Iterator[Match]:
        """The kept targets that a question asks about, and that stood while it did."""
        for known, mask, caller, proof in self._matches.get(question.id, ()):
            holder = self.papers.targets[known]
            if self.papers.stood_with(holder, question.body):
                yield Match(question, holder, mask, caller, proof)

    def all_matches(self, now_ms: int) -> Iterator[Match]:
        """The matches of all questions that rounds still tell of."""
        for question in map(self.papers.questions.__getitem__, self._matches):
            if now_ms < question.body.until_ms + LINGER_MS:
                yield from self.matches(question)

    def calls(self, question: DeskQuestion, now_ms: int) -> Iterator[Match]:
        """The matches of which the asker is told: not silent, nor so old that the holder's unit would never hear."""
        for match in self.matches(question):
            end_ms = min(question.body.until_ms, self.papers.until_ms(match.holder))
            if not match.holder.is_silent and now_ms < end_ms + LINGER_MS - _NOTICE_MS:
                yield match

    def unnamed(self, agency: str, key: bytes) -> list[OwnTarget]:
        """The kept targets whose code names under that key have not come."""
        return [self.papers.targets[known] for known in self.kept - self._named[agency, key].complete]

    def caller(self, target: OwnTarget, words: bytes) -> Inquirer:
        """Who asks about a target, by their certificate."""
        standing = self.papers.who.authority.of(target.author)
        assert standing is not None, "the papers take officers' targets only"
        name = standing.name.encode()[:ASKER_NAME_BYTES_MAX].decode(errors="ignore")
        return Inquirer(name, standing.unit, target.body.phone, target.body.why, words)

    # -- following the papers -----------------------------------------------------------------------

    def _follow(self) -> None:
        log, self._cursor = self.papers.log[self._cursor :], len(self.papers.log)
        for paper, by, body in log:
            self._note(paper.id, by, body)
        if log:
            waiting, self._unlinked = self._unlinked, []
            for question in waiting:
                self._link(question)

    def _note(self, known: EntryId, by: str, body: HitBody) -> None:
        papers = self.papers
        if isinstance(body, TargetBody):
            self._by_tag.update({(key.name, key.tag(known)): papers.targets[known] for key in papers.keys.values()})
        elif isinstance(body, NamingBody):
            for key in papers.keys.values():
                self._by_tag.update({(key.name, key.tag(one.id)): one for one in papers.targets.values()})
        elif isinstance(body, QuestionBody) and by == papers.agency:
            self._unlinked.append(papers.questions[known])
        elif isinstance(body, QuestionBody):
            salted = self._named[by, body.key].salts.setdefault(body.salt, _Salted())
            salted.questions.append(papers.questions[known])
            salted.compared = 0
            for index, item in enumerate(body.items):
                salted.items.setdefault(item[:TAG_BYTES], []).append((papers.questions[known], index))
            self._behind[by, body.key, body.salt] = None
        elif isinstance(body, AnswerBody) and by != papers.agency:
            for row in body.points:
                self._queue_points(row.question, by)

    def _link(self, question: DeskQuestion) -> None:
        """Tie an own question to its target, if that is here, and compare it with the agency's other targets."""
        target = self._by_tag.get((question.body.key, question.body.tag))
        if target is None or len(question.body.items) != len(target.masks):
            self._unlinked.append(question)
            return
        is_first = target.id not in self.asked
        self.asked.setdefault(target.id, []).append(question)
        self.target_of[question.id] = target
        self.linked.append(question.id)
        self.kept.update([target.id] if target.is_kept else [])
        for form in target.masks:
            for other in self._by_form[form]:
                self._meet(question, other, form)
                for theirs in self.asked[other.id] if is_first and target.is_kept else ():
                    self._meet(theirs, target, form)
            self._by_form[form] += [target] if is_first else []
        for agency in self.papers.desks.keys() - {self.papers.agency}:
            self._queue_points(question.id, agency)

    def _meet(self, question: DeskQuestion, holder: OwnTarget, form: str) -> None:
        """Within one agency. Those who read the same targets are not told of each other."""
        asking = self.target_of[question.id]
        if holder.is_kept and not asking.is_silent and asking.readers != holder.readers:
            caller = self.caller(asking, self.papers.keys[question.body.key].words(question.body.tag))
            self._matches[question.id].add((holder.id, holder.masks[form], caller, b""))

    def _queue_points(self, question: EntryId, agency: str) -> None:
        said = self.papers.replies.get((question, agency))
        if said is not None and question in self.target_of and self.target_of[question].is_kept:
            rows = {(question, agency, key, points) for key, found in said.points.items() for points in found}
            self._points += rows - self._queued
            self._queued |= rows

    # -- the work -------------------------------------------------------------------------------------

    def _unblind(self, question: DeskQuestion, named: _Named, points: bytes) -> int:
        """Take the code names that answer an own question; returns how many were tried."""
        target, key = self.target_of[question.id], self.papers.keys[question.body.key]
        names = [
            (name, target, target.masks[form])
            for index, (form, point) in enumerate(zip(target.masks, cut(points, POINT_BYTES), strict=False))
            if (name := key.unblind(question.body.tag, index, form, point)) is not None
        ]
        named.names += names
        named.complete.update([target.id] if len(names) == len(target.masks) else [])
        return len(target.masks)

    def _compare(self, named: _Named, salt: bytes, now_ms: int) -> int:
        """Look for the code names among the items under one salt; returns how many were hashed."""
        salted, tagged = named.salts[salt], item_tagger(salt)
        if all(self._is_over(question, now_ms) for question in salted.questions):
            return 1
        names, salted.compared = named.names[salted.compared :], len(named.names)
        for name, holder, mask in names:
            for question, index in salted.items.get(tagged(name), ()):
                caller = open_box(question.body, index, name)
                if caller is not None:  # who does not say who asks is told nothing
                    self._matches[question.id].add((holder.id, mask, caller, proof_of_hit(name, question.body.tag)))
        return len(names)

    def _is_over(self, question: DeskQuestion, now_ms: int) -> bool:
        said = self.papers.replies.get((question.id, self.papers.agency))
        return now_ms >= question.body.until_ms + LINGER_MS and said is not None and said.progress == Progress.DONE
