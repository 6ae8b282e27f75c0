"""The entries about hits that one agency holds, sorted by what they say (SPEC.md 20.3).

Everything here is a set, a greatest value or a union of masks, so the order of arrival leaves no trace. An entry whose
author or readers are not those of its kind, or whose body is malformed, says nothing.
"""

from bisect import insort
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple, TypeAlias

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.people import People
from ledger.entries.ledger import Arrived
from ledger.hits.desks import AgencyDesk
from protocol.compartment import Grantee, Space
from protocol.entry import EntryId
from protocol.hit import (
    HIT_KINDS,
    ONCE,
    PROOF_BYTES,
    SILENT,
    AnswerBody,
    HeardBody,
    HitBody,
    Inquiry,
    NamingBody,
    OrderBody,
    Progress,
    QuestionBody,
    TargetBody,
    cut,
    parse_hit,
)
from protocol.limits import ASKED_MS, KEPT_MS
from protocol.question import DeskKey

Circles: TypeAlias = tuple[Grantee, ...]  # the readers of a compartment, ascending


class Paper(NamedTuple):
    """A sealed entry that counts, opened."""

    id: EntryId
    author: PublicKey
    time_ms: int
    readers: Circles
    kind: str
    body: bytes


def papers_of(held: Catalogue, opened: Iterable[Arrived]) -> Iterator[Paper]:
    """Those of the opened entries that are about hits, count, and are sealed for readers who never change."""
    for item in opened:
        entry, where = item.entry, held.definitions.get(Space(item.space or b""))
        if entry.kind in HIT_KINDS and not item.disputed and where is not None and where.owner is None:
            yield Paper(entry.id, entry.key, entry.time_ms, where.readers, entry.kind, entry.body or b"")


@dataclass(frozen=True, slots=True)
class OwnTarget:
    """A target of this agency. masks: see `TargetBody.masks`."""

    id: EntryId
    author: PublicKey
    from_ms: int
    readers: Circles
    body: TargetBody
    masks: Mapping[str, int]

    @property
    def is_kept(self) -> bool:
        """Whether others' questions are compared with it."""
        return self.body.mode != ONCE

    @property
    def is_silent(self) -> bool:
        """Whether those who ask are told nothing of it."""
        return self.body.mode == SILENT


class DeskQuestion(NamedTuple):
    """A question, and the agency whose desk wrote it."""

    id: EntryId
    agency: str
    time_ms: int
    readers: Circles
    body: QuestionBody


@dataclass(slots=True)
class Replies:
    """All that one desk has answered to one question. points: by the name of its key."""

    progress: Progress = Progress.NONE
    proofs: set[bytes] = field(default_factory=set)
    points: dict[bytes, set[bytes]] = field(default_factory=dict)


@dataclass(slots=True)
class Tidings:
    """All that a unit was told of one target. The masks are by agency and words."""

    questions: set[EntryId] = field(default_factory=set)
    progress: dict[str, Progress] = field(default_factory=dict)
    hits: dict[tuple[str, bytes], int] = field(default_factory=dict)
    asked: dict[tuple[str, bytes], int] = field(default_factory=dict)
    inquiries: set[Inquiry] = field(default_factory=set)


class Papers:
    """What `agency` holds. It is made anew when desks or people change, or an entry is erased or stops counting."""

    def __init__(self, agency: str, desks: Mapping[str, AgencyDesk], who: People) -> None:
        self.agency, self.desks, self.who = agency, desks, who
        self.desk = desks[agency]
        self.keys: dict[bytes, DeskKey] = {}  # by name
        self.namings: list[tuple[Paper, NamingBody]] = []
        self.targets: dict[EntryId, OwnTarget] = {}
        self.questions: dict[EntryId, DeskQuestion] = {}  # of all desks
        self.replies: dict[tuple[EntryId, str], Replies] = defaultdict(Replies)  # by question, and who answers
        self.served: dict[tuple[str, int], dict[EntryId, int]] = defaultdict(dict)  # items, by who asked and the day
        self.first_served: dict[EntryId, int] = {}  # the day
        self.tidings: dict[tuple[EntryId, Circles], Tidings] = defaultdict(Tidings)  # by target, and who was told
        self.rounds: dict[tuple[str, Circles], list[int]] = defaultdict(list)  # their times, by kind and readers
        self.overflow: dict[Circles, tuple[int, int]] = {}  # the last round's time, and its `more`
        self.agreed: dict[EntryId, set[str]] = defaultdict(set)  # by whom
        self.dropped: dict[tuple[EntryId, Circles], int] = {}  # when
        self.last_writer = (0, b"")  # the time and key of the own desk's latest entry
        self.log: list[tuple[Paper, str, HitBody]] = []  # all that said something, for those who follow
        self._seen: set[EntryId] = set()
        self._desk_of = {node: code for code, desk in desks.items() for node in desk.nodes}

    def take(self, papers: Iterable[Paper]) -> None:
        """Take in entries, each once."""
        for paper in papers:
            if paper.id not in self._seen and self.desk.circle in paper.readers:
                self._seen.add(paper.id)
                with suppress(FormatError):  # an audit with the desk's key names it
                    self._take(paper, parse_hit(paper.kind, paper.body))

    def until_ms(self, target: OwnTarget) -> int:
        """When a target no longer stands."""
        until_ms = target.from_ms + (KEPT_MS if target.is_kept else ASKED_MS)
        return min(until_ms, self.dropped.get((target.id, target.readers), until_ms))

    def stood_with(self, target: OwnTarget, question: QuestionBody) -> bool:
        """Whether the two stood at one time."""
        return max(target.from_ms, question.from_ms) < min(self.until_ms(target), question.until_ms)

    def told(self, target: OwnTarget) -> Tidings:
        """What a target's readers were told of it."""
        return self.tidings[target.id, target.readers]

    def has_second(self, target: OwnTarget) -> bool:
        """Whether somebody at the desk, other than its author, has agreed to a target."""
        return bool(self.agreed.get(target.id, set()) - {self.name_of(target.author)})

    def name_of(self, key: PublicKey) -> str:
        """The name of this agency's officer who has that key; "" for any other key."""
        is_ours = self.who.is_officer(key) and self.who.agency(key) == self.desk.circle.agency
        standing = self.who.authority.of(key)
        return standing.name if is_ours and standing is not None else ""

    def _take(self, paper: Paper, body: HitBody) -> None:
        by = self._desk_of.get(paper.author, "")
        is_own, is_officer = by == self.agency, bool(self.name_of(paper.author))
        match body:
            case TargetBody() if is_officer:
                self.targets[paper.id] = OwnTarget(
                    paper.id, paper.author, paper.time_ms, paper.readers, body, body.masks()
                )
            case OrderBody() if is_officer:
                self._take_order(paper, body)
            case NamingBody() if is_own and paper.readers == (self.desk.circle,):
                self.namings.append((paper, body))
                key = DeskKey(body.secret)
                self.keys[key.name] = key
            case QuestionBody() if by:
                self.questions[paper.id] = DeskQuestion(paper.id, by, paper.time_ms, paper.readers, body)
            case AnswerBody() if by and len(paper.readers) == 2 and self.desks[by].circle in paper.readers:
                self._take_answer(paper, by, body)
            case HeardBody() if is_own:
                self._take_heard(paper, body)
            case _:
                return
        if is_own:
            self.last_writer = max(self.last_writer, (paper.time_ms, paper.author))
            if isinstance(body, AnswerBody | HeardBody) and body.fill is not None:
                insort(self.rounds[paper.kind, paper.readers], paper.time_ms)
        self.log.append((paper, by, body))

    def _take_order(self, paper: Paper, order: OrderBody) -> None:
        serves = self.who.grantees(paper.author)
        for known in order.agree if self.desk.circle in serves else ():
            self.agreed[known].add(self.name_of(paper.author))
        for known in order.drop if set(serves) & set(paper.readers) else ():
            before_ms = self.dropped.get((known, paper.readers), paper.time_ms)
            self.dropped[known, paper.readers] = min(before_ms, paper.time_ms)

    def _take_answer(self, paper: Paper, by: str, answer: AnswerBody) -> None:
        other = next((code for code, desk in self.desks.items() if code != by and desk.circle in paper.readers), "")
        day = paper.time_ms // ASKED_MS
        for row in answer.replies:
            said = self.replies[row.question, by]
            said.progress = max(said.progress, row.progress)
            said.proofs.update(filter(any, cut(row.proofs, PROOF_BYTES)))
            if by == self.agency and row.progress >= Progress.PARTLY:  # counted here: the question may be erased
                self.served[other, day][row.question] = len(row.proofs) // PROOF_BYTES
                self.first_served[row.question] = min(day, self.first_served.get(row.question, day))
        for one in answer.points:
            self.replies[one.question, by].points.setdefault(one.key, set()).add(one.points)

    def _take_heard(self, paper: Paper, heard: HeardBody) -> None:
        for asking in heard.questions:
            self.tidings[asking.target, paper.readers].questions.add(asking.question)
        for row in heard.responses:
            told = self.tidings[row.target, paper.readers]
            told.progress[row.agency] = max(row.progress, told.progress.get(row.agency, Progress.NONE))
            add_mask(told.hits, (row.agency, row.words), int.from_bytes(row.mask, "little"))
        for one in heard.inquiries:
            told = self.tidings[one.target, paper.readers]
            told.inquiries.add(one)
            add_mask(told.asked, (one.agency, one.caller.words), int.from_bytes(one.mask, "little"))
        if heard.fill is not None:
            self.overflow[paper.readers] = max(self.overflow.get(paper.readers, (0, 0)), (paper.time_ms, heard.more))


def add_mask(masks: dict[tuple[str, bytes], int], where: tuple[str, bytes], mask: int) -> None:
    """Set these bits there; an empty mask leaves no trace."""
    if mask:
        masks[where] = masks.get(where, 0) | mask
