"""Recognises a desk's kept targets in questions (SPEC.md 20.4, rule 2).

Another desk's code names come from its answers to this desk's blinds. Each is hashed once for each salt of that desk,
and once more whenever that salt has new questions: 10,000 kept forms cost a question 10,000 hashes. The agency's own
targets are compared unencrypted. The work is done in steps, so that a node with a long history stays responsive.

Another desk's question costs nothing until it has passed that desk's daily quota: see `Matcher.admit`.
"""

from collections import defaultdict, deque
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from keys.code_names import POINT_BYTES
from ledger.hits.papers import DeskQuestion, HitMessages, OwnTarget
from protocol.entry import EntryId
from protocol.hit import (
    TAG_BYTES,
    AnswerBody,
    HitBody,
    Inquirer,
    NamingBody,
    Progress,
    QuestionBody,
    TargetBody,
    split_bytes,
)
from protocol.limits import ASKER_NAME_BYTES_MAX
from protocol.question import item_tagger, open_box, proof_of_hit

LINGER_MS: Final = 30 * 86_400_000  # for this long after a question ends, rounds still report late results
_NOTICE_MS: Final = 2 * 86_400_000  # askers stop being told this much earlier, so that the holder's round can follow
_STEP_HASHES: Final = 100_000  # hashes in one step: 0.1 s
_UNBLIND_HASHES: Final = 200  # one unblinding costs as much as this many hashes
_EAGER_KEYS_MAX: Final = 4  # keys of one desk whose points are unblinded before any question under them has passed
_POINT_ROWS_MAX: Final = 2  # different rows that are tried for one question and key; an honest desk has one


class Match(NamedTuple):
    """A match between a question and a kept target, `holder`.

    `mask` has a bit for each selector of the target that matched. `proof` is empty within one agency.
    """

    question: DeskQuestion
    holder: OwnTarget
    mask: int
    caller: Inquirer
    proof: bytes


@dataclass(slots=True)
class _SaltQuestions:
    """The questions under one salt. `compared` is how many code names they have been compared with."""

    items: dict[bytes, list[tuple[DeskQuestion, int]]] = field(default_factory=dict)
    questions: list[DeskQuestion] = field(default_factory=list)
    compared: int = 0


@dataclass(slots=True)
class _PeerKeyIndex:
    """What is known under one key of another desk: code names with target and mask, and questions by salt."""

    names: list[tuple[bytes, OwnTarget, int]] = field(default_factory=list)
    complete: set[EntryId] = field(default_factory=set)  # targets all of whose code names are here
    salts: dict[bytes, _SaltQuestions] = field(default_factory=dict)
    is_needed: bool = False
    unneeded_points: list[tuple[EntryId, str, bytes, bytes]] = field(default_factory=list)  # until then


class Matcher:
    """Matches the questions in `papers` with kept targets. Its results are complete once `step` returns False."""

    def __init__(self, papers: HitMessages) -> None:
        self.papers = papers
        self.asked: dict[EntryId, list[DeskQuestion]] = {}  # this desk's questions, by target
        self.target_of: dict[EntryId, OwnTarget] = {}  # by question
        self.kept: set[EntryId] = set()  # kept targets that have a question: only these are compared
        self.linked: list[EntryId] = []  # this desk's questions, in the order in which their targets became known
        self._matches: dict[EntryId, set[tuple[EntryId, int, Inquirer, bytes]]] = defaultdict(set)  # by question
        self._cursor = 0
        self._by_tag: dict[tuple[bytes, bytes], OwnTarget] = {}
        self._unlinked: list[DeskQuestion] = []
        self._by_form: dict[str, list[OwnTarget]] = defaultdict(list)
        self._named: dict[tuple[str, bytes], _PeerKeyIndex] = defaultdict(_PeerKeyIndex)
        self._pending_points: deque[tuple[EntryId, str, bytes, bytes]] = deque()  # question, agency, key, points
        self._queued: dict[tuple[EntryId, str, bytes], set[bytes]] = defaultdict(set)
        self._eager_keys: dict[str, set[bytes]] = defaultdict(set)
        self._admitted: set[EntryId] = set()
        self._pending_salts: dict[tuple[str, bytes, bytes], None] = {}  # agency, key and salt with something to compare

    def step(self, now_ms: int) -> bool:
        """Do a bounded part of the pending matching work. Return True if more is left."""
        self._catch_up()
        budget, updated_keys = _STEP_HASHES, set[tuple[str, bytes]]()
        while self._pending_points and budget > 0:
            question_id, agency, key, points = self._pending_points.popleft()
            budget -= _UNBLIND_HASHES * self._unblind(
                self.papers.questions[question_id], self._named[agency, key], points
            )
            updated_keys.add((agency, key))
        for agency_and_key in updated_keys:
            self._pending_salts.update({(*agency_and_key, salt): None for salt in self._named[agency_and_key].salts})
        while self._pending_salts and budget > 0:
            (agency, key, salt), _ = self._pending_salts.popitem()
            budget -= self._compare(self._named[agency, key], salt, now_ms)
        return bool(self._pending_points or self._pending_salts)

    def admit(self, question: DeskQuestion) -> None:
        """Compare another desk's question from the next step on, because it is within the quota or was agreed to."""
        if question.id in self._admitted:
            return
        self._admitted.add(question.id)
        body, key_index = question.body, self._named[question.agency, question.body.key]
        key_index.is_needed = True
        self._pending_points += key_index.unneeded_points
        key_index.unneeded_points.clear()
        salted = key_index.salts.setdefault(body.salt, _SaltQuestions())
        salted.questions.append(question)
        salted.compared = 0
        for index, item in enumerate(body.items):
            salted.items.setdefault(item[:TAG_BYTES], []).append((question, index))
        self._pending_salts[question.agency, body.key, body.salt] = None

    def matches(self, question: DeskQuestion) -> Iterator[Match]:
        """Yield the matches of a question with kept targets that were active at the same time."""
        for target_id, mask, caller, proof in self._matches.get(question.id, ()):
            holder = self.papers.targets[target_id]
            if self.papers.overlaps_in_time(holder, question.body):
                yield Match(question, holder, mask, caller, proof)

    def all_matches(self, now_ms: int) -> Iterator[Match]:
        """Yield the matches of all questions that are recent enough for rounds to report them."""
        for question in map(self.papers.questions.__getitem__, self._matches):
            if now_ms < question.body.until_ms + LINGER_MS:
                yield from self.matches(question)

    def calls(self, question: DeskQuestion, now_ms: int) -> Iterator[Match]:
        """Yield the matches of a question that its asker may be told of.

        That excludes silent targets, and matches so old that the holder's unit would never hear of them.
        """
        for match in self.matches(question):
            end_ms = min(question.body.until_ms, self.papers.until_ms(match.holder))
            if not match.holder.is_silent and now_ms < end_ms + LINGER_MS - _NOTICE_MS:
                yield match

    def unnamed(self, agency: str, key: bytes) -> list[OwnTarget]:
        """Return the kept targets whose code names under that agency's key have not all arrived."""
        return [self.papers.targets[target_id] for target_id in self.kept - self._named[agency, key].complete]

    def caller(self, target: OwnTarget, words: bytes) -> Inquirer:
        """Return the contact details of the target's author, with the name and unit from their certificate."""
        standing = self.papers.who.authority.of(target.author)
        assert standing is not None, "the papers take officers' targets only"
        name = standing.name.encode()[:ASKER_NAME_BYTES_MAX].decode(errors="ignore")
        return Inquirer(name, standing.unit, target.body.phone, target.body.why, words)

    # -- indexing new entries -----------------------------------------------------------------------

    def _catch_up(self) -> None:
        """Index the entries that arrived since the last call, and link this desk's questions to their targets."""
        log, self._cursor = self.papers.log[self._cursor :], len(self.papers.log)
        for paper, author_agency, body in log:
            self._index_entry(paper.id, author_agency, body)
        if log:
            unlinked, self._unlinked = self._unlinked, []
            for question in unlinked:
                self._link(question)

    def _index_entry(self, entry_id: EntryId, author_agency: str, body: HitBody) -> None:
        """Index one new entry, and queue the matching work that it causes."""
        papers = self.papers
        if isinstance(body, TargetBody):
            self._by_tag.update(
                {(key.name, key.tag(entry_id)): papers.targets[entry_id] for key in papers.keys.values()}
            )
        elif isinstance(body, NamingBody):
            for key in papers.keys.values():
                self._by_tag.update({(key.name, key.tag(target.id)): target for target in papers.targets.values()})
        elif isinstance(body, QuestionBody) and author_agency == papers.agency:
            self._unlinked.append(papers.questions[entry_id])
        elif isinstance(body, QuestionBody):
            self._admit_if_answered(entry_id)
        elif isinstance(body, AnswerBody) and author_agency == papers.agency:
            for reply in body.replies:
                self._admit_if_answered(reply.question)
        elif isinstance(body, AnswerBody):
            for row in body.points:
                self._queue_points(row.question, author_agency)

    def _admit_if_answered(self, question_id: EntryId) -> None:
        """Admit another desk's question if it is here, and this desk has let it pass."""
        papers = self.papers
        question, replies = papers.questions.get(question_id), papers.replies.get((question_id, papers.agency))
        if question and question.agency != papers.agency and replies and replies.progress >= Progress.PARTLY:
            self.admit(question)

    def _link(self, question: DeskQuestion) -> None:
        """Tie this desk's question to its target, if that is here, and compare it with the agency's other targets."""
        target = self._by_tag.get((question.body.key, question.body.tag))
        if target is None or len(question.body.items) != len(target.masks):
            self._unlinked.append(question)
            return
        is_first = target.id not in self.asked
        self.asked.setdefault(target.id, []).append(question)
        self.target_of[question.id] = target
        self.linked.append(question.id)
        if target.is_kept:
            self.kept.add(target.id)
        for form in target.masks:
            for other in self._by_form[form]:
                self._match_within_agency(question, other, form)
                for other_question in self.asked[other.id] if is_first and target.is_kept else ():
                    self._match_within_agency(other_question, target, form)
            if is_first:
                self._by_form[form].append(target)
        for agency in self.papers.desks.keys() - {self.papers.agency}:
            self._queue_points(question.id, agency)

    def _match_within_agency(self, question: DeskQuestion, holder: OwnTarget, form: str) -> None:
        """Record that a question of this desk and `holder`, a target of the same agency, share `form`.

        Nothing is recorded unless `holder` is kept, the asking target is not silent, and the two have different
        readers.
        """
        asking_target = self.target_of[question.id]
        if holder.is_kept and not asking_target.is_silent and asking_target.readers != holder.readers:
            caller = self.caller(asking_target, self.papers.keys[question.body.key].words(question.body.tag))
            self._matches[question.id].add((holder.id, holder.masks[form], caller, b""))

    def _queue_points(self, question_id: EntryId, agency: str) -> None:
        """Queue for unblinding the new points that `agency` returned for a question about a kept target."""
        replies = self.papers.replies.get((question_id, agency))
        if replies is None or question_id not in self.target_of or not self.target_of[question_id].is_kept:
            return
        for key, point_sets in sorted(replies.points.items()):
            queued, key_index = self._queued[question_id, agency, key], self._named[agency, key]
            if len(self._eager_keys[agency]) < _EAGER_KEYS_MAX:
                self._eager_keys[agency].add(key)
            is_needed = key_index.is_needed or key in self._eager_keys[agency]
            for points in sorted(point_sets - queued)[: _POINT_ROWS_MAX - len(queued)]:
                queued.add(points)
                row = question_id, agency, key, points
                (self._pending_points if is_needed else key_index.unneeded_points).append(row)

    # -- unblinding and comparing ---------------------------------------------------------------------

    def _unblind(self, question: DeskQuestion, key_index: _PeerKeyIndex, points: bytes) -> int:
        """Unblind another desk's points for a question of this desk, and add the code names to `key_index`.

        Return the number of forms that were tried.
        """
        target, key = self.target_of[question.id], self.papers.keys[question.body.key]
        names = [
            (name, target, target.masks[form])
            for index, (form, point) in enumerate(zip(target.masks, split_bytes(points, POINT_BYTES), strict=False))
            if (name := key.unblind(question.body.tag, index, form, point)) is not None
        ]
        key_index.names += names
        if len(names) == len(target.masks):
            key_index.complete.add(target.id)
        return len(target.masks)

    def _compare(self, key_index: _PeerKeyIndex, salt: bytes, now_ms: int) -> int:
        """Look for new code names among the items under one salt, and record the matches. Return the cost in hashes."""
        salted, tagged = key_index.salts[salt], item_tagger(salt)
        if all(self._is_over(question, now_ms) for question in salted.questions):
            return 1
        names, salted.compared = key_index.names[salted.compared :], len(key_index.names)
        for name, holder, mask in names:
            for question, index in salted.items.get(tagged(name), ()):
                caller = open_box(question.body, index, name)
                if caller is not None:  # an asker who does not identify themselves is told nothing
                    self._matches[question.id].add((holder.id, mask, caller, proof_of_hit(name, question.body.tag)))
        return len(names)

    def _is_over(self, question: DeskQuestion, now_ms: int) -> bool:
        """Return True if the question was fully answered, and is too old for late results to be reported."""
        replies = self.papers.replies.get((question.id, self.papers.agency))
        return (
            now_ms >= question.body.until_ms + LINGER_MS and replies is not None and replies.progress == Progress.DONE
        )
