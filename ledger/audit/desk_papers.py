"""Collects the decrypted entries about hits, sorted by kind as in the table of SPEC.md 20.3.

This is written from the specification and shares no code with `ledger/hits`. Memory: all these entries, without their
padding (`fill`).
"""

from collections import defaultdict
from collections.abc import Mapping
from typing import NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.audit.desk_traffic import AuditedDesk, readers_of
from ledger.audit.facts import SealingEntry
from ledger.audit.finding import Findings
from ledger.audit.sealed_inventory import SealedInventory
from protocol.compartment import Grantee
from protocol.entry import EntryId
from protocol.hit import (
    HIT_KINDS,
    ONCE,
    AnswerBody,
    DeskReply,
    Evaluation,
    HeardBody,
    HitBody,
    NamingBody,
    OrderBody,
    QuestionBody,
    Response,
    TargetBody,
    TargetQuestion,
    parse_hit,
)
from protocol.limits import ASKED_MS, KEPT_MS
from protocol.question import DeskKey
from protocol.sealed_body import Content


class HitEntryOrigin(NamedTuple):
    """The author, place, time and readers of an entry about hits.

    `by` is the agency's code if a desk's node wrote it, and the officer's name if an officer of this agency did.
    """

    author: PublicKey
    seq: int
    id: EntryId
    time_ms: int
    by: str
    readers: tuple[Grantee, ...]


class AuditedHitMessages:
    """The entries about hits that the desk of one reader's agency can read. `agency` is "" if it has no desk."""

    def __init__(self, desks: Mapping[str, AuditedDesk], sealing: SealedInventory, reader: PublicKey) -> None:
        self._sealing, self._people = sealing, sealing.people
        root = self._people.agencies.get(reader)
        self.agency = next((code for code, desk in desks.items() if desk.circle.agency == root), "")
        self._desk = desks.get(self.agency)
        self._agency_of = {node: code for code, desk in desks.items() for node in desk.nodes}
        self.is_at_desk = self._desk is not None and reader in self._people.now(self._desk.circle)
        self.keys: dict[bytes, DeskKey] = {}
        self.targets: dict[EntryId, tuple[HitEntryOrigin, TargetBody]] = {}
        self.questions: dict[EntryId, tuple[HitEntryOrigin, QuestionBody]] = {}
        self.replies: dict[EntryId, list[tuple[HitEntryOrigin, DeskReply]]] = defaultdict(list)  # by question
        self.points: dict[EntryId, list[tuple[HitEntryOrigin, Evaluation]]] = defaultdict(list)
        self.askings: dict[EntryId, list[tuple[HitEntryOrigin, TargetQuestion]]] = defaultdict(list)  # by target
        self.responses: dict[EntryId, list[tuple[HitEntryOrigin, Response]]] = defaultdict(list)
        self.agreed: dict[EntryId, set[str]] = defaultdict(set)
        self._drops: dict[EntryId, list[HitEntryOrigin]] = defaultdict(list)

    def take(self, findings: Findings, row: SealingEntry, content: Content) -> None:
        """File a decrypted entry that counts, if it is about hits and this desk reads it.

        Note it if it is malformed.
        """
        readers = readers_of(self._sealing, row)
        if content.kind not in HIT_KINDS or self._desk is None or self._desk.circle not in readers:
            return
        try:
            body = parse_hit(content.kind, content.body)
        except FormatError as error:
            findings.note(
                "malformed", row.author, row.seq, row.fact.id, error.told, translatable("the entry is ignored")
            )
            return
        standing, desk_agency = self._people.judgement.standing[row.author], self._agency_of.get(row.author, "")
        is_officer = standing.rank == "officer" and self._people.agencies[row.author] == self._desk.circle.agency
        origin = HitEntryOrigin(
            row.author, row.seq, row.fact.id, row.fact.time_ms, standing.name if is_officer else desk_agency, readers
        )
        if is_officer and isinstance(body, TargetBody):
            self.targets[origin.id] = origin, body
        elif is_officer and isinstance(body, OrderBody):
            for target_id in body.agree if row.author in self._people.ever(self._desk.circle) else ():
                self.agreed[target_id].add(origin.by)
            for target_id in body.drop:
                self._drops[target_id].append(origin)
        elif desk_agency:
            self._take_desk_entry(origin, body)

    def _take_desk_entry(self, origin: HitEntryOrigin, body: HitBody) -> None:
        """File an entry that a desk's node wrote, if its author and readers are the right ones for its kind."""
        match body:
            case NamingBody() if origin.by == self.agency and len(origin.readers) == 1:
                self.keys[DeskKey(body.secret).name] = DeskKey(body.secret)
            case QuestionBody():
                self.questions[origin.id] = origin, body
            case AnswerBody() if len(origin.readers) == 2:
                for reply in body.replies:
                    self.replies[reply.question].append((origin, reply))
                for points in body.points:
                    self.points[points.question].append((origin, points))
            case HeardBody() if origin.by == self.agency:
                for asking in body.questions:
                    self.askings[asking.target].append((origin, asking))
                for response in body.responses:
                    self.responses[response.target].append((origin, response))
            case _:
                return

    def until_ms(self, target: EntryId) -> int:
        """Return the time at which a target expires or was dropped, whichever is earlier."""
        origin, body = self.targets[target]
        drop_times = [drop.time_ms for drop in self._drops.get(target, ()) if drop.readers == origin.readers]
        return min([origin.time_ms + (ASKED_MS if body.mode == ONCE else KEPT_MS), *drop_times])

    def seconds(self, target: EntryId) -> list[str]:
        """Return the sorted names of the desk's officers, other than its author, who have approved a target."""
        return sorted(self.agreed.get(target, set()) - {self.targets[target][0].by})
