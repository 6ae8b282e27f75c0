"""Indexes the entries about hits that one agency can read (SPEC.md 20.3).

Everything here is a set, a maximum or a union of masks, so the order of arrival does not matter. An entry has no effect
if its body is malformed, or if its author or its readers are wrong for its kind.
"""

from bisect import insort
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import NamedTuple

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
    parse_hit,
    split_bytes,
)
from protocol.limits import ASKED_MS, KEPT_MS
from protocol.question import DeskKey

type Circles = tuple[Grantee, ...]  # the readers of a compartment, ascending


class HitMessage(NamedTuple):
    """A decrypted entry about hits that counts."""

    id: EntryId
    author: PublicKey
    time_ms: int
    readers: Circles
    kind: str
    body: bytes


def select_hit_messages(catalogue: Catalogue, decrypted: Iterable[Arrived]) -> Iterator[HitMessage]:
    """Yield those decrypted entries that are about hits, count, and are sealed for a fixed list of readers."""
    for arrived in decrypted:
        entry, definition = arrived.entry, catalogue.definitions.get(Space(arrived.space or b""))
        if entry.kind in HIT_KINDS and not arrived.disputed and definition is not None and definition.owner is None:
            yield HitMessage(entry.id, entry.key, entry.time_ms, definition.readers, entry.kind, entry.body or b"")


@dataclass(frozen=True, slots=True)
class OwnTarget:
    """A target of this agency. `masks` maps each form to a bit mask of the selectors that have it."""

    id: EntryId
    author: PublicKey
    from_ms: int
    readers: Circles
    body: TargetBody
    masks: Mapping[str, int]

    @property
    def is_kept(self) -> bool:
        """Whether other desks' questions are compared with this target."""
        return self.body.mode != ONCE

    @property
    def is_silent(self) -> bool:
        """Whether those who ask about this target are told nothing."""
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
    """All that one desk has answered to one question. `points` is keyed by the name of that desk's key."""

    progress: Progress = Progress.NONE
    proofs: set[bytes] = field(default_factory=set)
    points: dict[bytes, set[bytes]] = field(default_factory=dict)
    done_ms: int | None = None  # the time of the earliest reply that says "done"


@dataclass(slots=True)
class TargetResults:
    """All results that were reported to a unit for one target. The masks are keyed by agency and words."""

    questions: set[EntryId] = field(default_factory=set)
    progress: dict[str, Progress] = field(default_factory=dict)
    hits: dict[tuple[str, bytes], int] = field(default_factory=dict)
    inquiry_masks: dict[tuple[str, bytes], int] = field(default_factory=dict)
    inquiries: set[Inquiry] = field(default_factory=set)
    done_ms: dict[str, int] = field(default_factory=dict)  # by agency, the time of the earliest report of "done"


class HitMessages:
    """An index of the entries about hits that `agency` can read.

    Build a new one when desks or people change, or when an entry is erased or stops counting.
    """

    def __init__(self, agency: str, desks: Mapping[str, AgencyDesk], people: People) -> None:
        self.agency, self.desks, self.who = agency, desks, people
        self.desk = desks[agency]
        self.keys: dict[bytes, DeskKey] = {}  # by name
        self.namings: list[tuple[HitMessage, NamingBody]] = []
        self.targets: dict[EntryId, OwnTarget] = {}
        self.questions: dict[EntryId, DeskQuestion] = {}  # of all desks
        self.replies: dict[tuple[EntryId, str], Replies] = defaultdict(Replies)  # by question and answering agency
        # Number of items answered per question, by asking agency and day.
        self.served: dict[tuple[str, int], dict[EntryId, int]] = defaultdict(dict)
        self.first_served: dict[EntryId, int] = {}  # the day on which each question was first answered
        self._target_results: dict[tuple[EntryId, Circles], TargetResults] = defaultdict(
            TargetResults
        )  # by target and readers
        self.rounds: dict[tuple[str, Circles], list[int]] = defaultdict(list)  # their times, by kind and readers
        self.overflow: dict[Circles, tuple[int, int]] = {}  # the last round's time, and its `more`
        self.agreed: dict[EntryId, set[str]] = defaultdict(set)  # the officers who agreed to each target or question
        self.dropped: dict[tuple[EntryId, Circles], int] = {}  # when each target was dropped
        self.last_writer = (0, b"")  # the time and author of this desk's latest entry
        self.log: list[tuple[HitMessage, str, HitBody]] = []  # every entry that was accepted, for incremental readers
        self._seen: set[EntryId] = set()
        self._agency_by_node = {node: code for code, desk in desks.items() for node in desk.nodes}

    def take(self, papers: Iterable[HitMessage]) -> None:
        """Index these entries, skipping those that were seen before, are malformed, or are not for this desk."""
        for paper in papers:
            if paper.id not in self._seen and self.desk.circle in paper.readers:
                self._seen.add(paper.id)
                with suppress(FormatError):  # an audit with the desk's key reports it
                    self._add_entry(paper, parse_hit(paper.kind, paper.body))

    def until_ms(self, target: OwnTarget) -> int:
        """Return the time at which a target expires or was dropped, whichever is earlier."""
        until_ms = target.from_ms + (KEPT_MS if target.is_kept else ASKED_MS)
        return min(until_ms, self.dropped.get((target.id, target.readers), until_ms))

    def overlaps_in_time(self, target: OwnTarget, question: QuestionBody) -> bool:
        """Return True if the target and the question were active at the same time."""
        return max(target.from_ms, question.from_ms) < min(self.until_ms(target), question.until_ms)

    def told(self, target: OwnTarget) -> TargetResults:
        """Return the results that were reported to the target's readers."""
        return self._target_results[target.id, target.readers]

    def has_second_approval(self, target: OwnTarget) -> bool:
        """Return True if somebody at the desk, other than its author, has agreed to the target."""
        return bool(self.agreed.get(target.id, set()) - {self.name_of(target.author)})

    def name_of(self, key: PublicKey) -> str:
        """Return the name of this agency's officer who has the key, or "" for any other key."""
        is_ours = self.who.is_officer(key) and self.who.agency(key) == self.desk.circle.agency
        standing = self.who.authority.of(key)
        return standing.name if is_ours and standing is not None else ""

    def _add_entry(self, paper: HitMessage, body: HitBody) -> None:
        """Index one parsed entry, if its author and readers are right for its kind."""
        author_agency = self._agency_by_node.get(paper.author, "")
        is_own, is_officer = author_agency == self.agency, bool(self.name_of(paper.author))
        match body:
            case TargetBody() if is_officer:
                self.targets[paper.id] = OwnTarget(
                    paper.id, paper.author, paper.time_ms, paper.readers, body, body.masks()
                )
            case OrderBody() if is_officer:
                self._add_order(paper, body)
            case NamingBody() if is_own and paper.readers == (self.desk.circle,):
                self.namings.append((paper, body))
                key = DeskKey(body.secret)
                self.keys[key.name] = key
            case QuestionBody() if author_agency:
                self.questions[paper.id] = DeskQuestion(paper.id, author_agency, paper.time_ms, paper.readers, body)
            case AnswerBody() if (
                author_agency and len(paper.readers) == 2 and self.desks[author_agency].circle in paper.readers
            ):
                self._add_answer(paper, author_agency, body)
            case HeardBody() if is_own:
                self._add_report(paper, body)
            case _:
                return
        if is_own:
            self.last_writer = max(self.last_writer, (paper.time_ms, paper.author))
            if isinstance(body, AnswerBody | HeardBody) and body.fill is not None:
                insort(self.rounds[paper.kind, paper.readers], paper.time_ms)
        self.log.append((paper, author_agency, body))

    def _add_order(self, paper: HitMessage, order: OrderBody) -> None:
        """Record the order's approvals if its author is at the desk, and its drops if its author is a reader."""
        author_grantees = self.who.grantees(paper.author)
        for entry_id in order.agree if self.desk.circle in author_grantees else ():
            self.agreed[entry_id].add(self.name_of(paper.author))
        for entry_id in order.drop if set(author_grantees) & set(paper.readers) else ():
            before_ms = self.dropped.get((entry_id, paper.readers), paper.time_ms)
            self.dropped[entry_id, paper.readers] = min(before_ms, paper.time_ms)

    def _add_answer(self, paper: HitMessage, author_agency: str, answer: AnswerBody) -> None:
        """Record a desk's replies and points. This desk's own replies also count against the asker's quota."""
        asking_agency = next(
            (code for code, desk in self.desks.items() if code != author_agency and desk.circle in paper.readers), ""
        )
        day = paper.time_ms // ASKED_MS
        for row in answer.replies:
            replies = self.replies[row.question, author_agency]
            replies.progress = max(replies.progress, row.progress)
            if row.progress == Progress.DONE:
                replies.done_ms = paper.time_ms if replies.done_ms is None else min(paper.time_ms, replies.done_ms)
            replies.proofs.update(filter(any, split_bytes(row.proofs, PROOF_BYTES)))
            if (
                author_agency == self.agency and row.progress >= Progress.PARTLY
            ):  # counted here: the question may be erased
                self.served[asking_agency, day][row.question] = len(row.proofs) // PROOF_BYTES
                self.first_served[row.question] = min(day, self.first_served.get(row.question, day))
        for evaluation in answer.points:
            self.replies[evaluation.question, author_agency].points.setdefault(evaluation.key, set()).add(
                evaluation.points
            )

    def _add_report(self, paper: HitMessage, heard: HeardBody) -> None:
        """Record what a `heard` entry reported to its readers about their targets."""
        for asked_as in heard.questions:
            self._target_results[asked_as.target, paper.readers].questions.add(asked_as.question)
        for row in heard.responses:
            results = self._target_results[row.target, paper.readers]
            results.progress[row.agency] = max(row.progress, results.progress.get(row.agency, Progress.NONE))
            if row.progress == Progress.DONE:
                results.done_ms[row.agency] = min(paper.time_ms, results.done_ms.get(row.agency, paper.time_ms))
            add_mask(results.hits, (row.agency, row.words), int.from_bytes(row.mask, "little"))
        for inquiry in heard.inquiries:
            results = self._target_results[inquiry.target, paper.readers]
            results.inquiries.add(inquiry)
            add_mask(
                results.inquiry_masks, (inquiry.agency, inquiry.caller.words), int.from_bytes(inquiry.mask, "little")
            )
        if heard.fill is not None:
            self.overflow[paper.readers] = max(self.overflow.get(paper.readers, (0, 0)), (paper.time_ms, heard.more))


def add_mask(masks: dict[tuple[str, bytes], int], agency_and_words: tuple[str, bytes], mask: int) -> None:
    """Add the bits of `mask` to `masks[agency_and_words]`. An empty mask adds no key."""
    if mask:
        masks[agency_and_words] = masks.get(agency_and_words, 0) | mask
