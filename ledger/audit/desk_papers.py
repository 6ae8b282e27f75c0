"""The entries about hits that a reader's key opens, sorted by the table of SPEC.md 20.3.

Written from the specification; it shares no code with `ledger/hits`. Memory: these entries, without their fill.
"""

from collections import defaultdict
from collections.abc import Mapping
from typing import NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from keys.translatable import told
from ledger.audit.desk_traffic import AuditedDesk, readers_of
from ledger.audit.facts import Hidden
from ledger.audit.finding import Findings
from ledger.audit.sealed_inventory import SealedInventory
from protocol.compartment import Grantee
from protocol.entry import EntryId
from protocol.hit import (
    HIT_KINDS,
    ONCE,
    AnswerBody,
    AskedAs,
    DeskReply,
    Evaluation,
    HeardBody,
    HitBody,
    NamingBody,
    OrderBody,
    QuestionBody,
    Response,
    TargetBody,
    parse_hit,
)
from protocol.limits import ASKED_MS, KEPT_MS
from protocol.question import DeskKey
from protocol.sealed_body import Content


class SaidAt(NamedTuple):
    """Where something was said. by: the agency of a desk's node, or the name of an own officer."""

    author: PublicKey
    seq: int
    id: EntryId
    time_ms: int
    by: str
    readers: tuple[Grantee, ...]


class DeskPapers:
    """What the agency of the reader's key holds. agency: "" if that has no desk."""

    def __init__(self, desks: Mapping[str, AuditedDesk], sealing: SealedInventory, reader: PublicKey) -> None:
        self._sealing, self._people = sealing, sealing.people
        root = self._people.agencies.get(reader)
        self.agency = next((code for code, desk in desks.items() if desk.circle.agency == root), "")
        self._desk = desks.get(self.agency)
        self._agency_of = {node: code for code, desk in desks.items() for node in desk.nodes}
        self.is_at_desk = self._desk is not None and reader in self._people.now(self._desk.circle)
        self.keys: dict[bytes, DeskKey] = {}
        self.targets: dict[EntryId, tuple[SaidAt, TargetBody]] = {}
        self.questions: dict[EntryId, tuple[SaidAt, QuestionBody]] = {}
        self.replies: dict[EntryId, list[tuple[SaidAt, DeskReply]]] = defaultdict(list)  # by question
        self.points: dict[EntryId, list[tuple[SaidAt, Evaluation]]] = defaultdict(list)
        self.askings: dict[EntryId, list[tuple[SaidAt, AskedAs]]] = defaultdict(list)  # by target
        self.responses: dict[EntryId, list[tuple[SaidAt, Response]]] = defaultdict(list)
        self.agreed: dict[EntryId, set[str]] = defaultdict(set)
        self._drops: dict[EntryId, list[SaidAt]] = defaultdict(list)

    def take(self, findings: Findings, row: Hidden, content: Content) -> None:
        """Take an entry that counts, opened. One that is malformed is noted."""
        readers = readers_of(self._sealing, row)
        if content.kind not in HIT_KINDS or self._desk is None or self._desk.circle not in readers:
            return
        try:
            body = parse_hit(content.kind, content.body)
        except FormatError as error:
            findings.note("malformed", row.author, row.seq, row.fact.id, error.told, told("it says nothing"))
            return
        standing, desk = self._people.judgement.standing[row.author], self._agency_of.get(row.author, "")
        is_officer = standing.rank == "officer" and self._people.agencies[row.author] == self._desk.circle.agency
        at = SaidAt(row.author, row.seq, row.fact.id, row.fact.time_ms, standing.name if is_officer else desk, readers)
        if is_officer and isinstance(body, TargetBody):
            self.targets[at.id] = at, body
        elif is_officer and isinstance(body, OrderBody):
            for known in body.agree if row.author in self._people.ever(self._desk.circle) else ():
                self.agreed[known].add(at.by)
            for known in body.drop:
                self._drops[known].append(at)
        elif desk:
            self._take_of_desk(at, body)

    def _take_of_desk(self, at: SaidAt, body: HitBody) -> None:
        match body:
            case NamingBody() if at.by == self.agency and len(at.readers) == 1:
                self.keys[DeskKey(body.secret).name] = DeskKey(body.secret)
            case QuestionBody():
                self.questions[at.id] = at, body
            case AnswerBody() if len(at.readers) == 2:
                for reply in body.replies:
                    self.replies[reply.question].append((at, reply))
                for points in body.points:
                    self.points[points.question].append((at, points))
            case HeardBody() if at.by == self.agency:
                for asking in body.questions:
                    self.askings[asking.target].append((at, asking))
                for response in body.responses:
                    self.responses[response.target].append((at, response))
            case _:
                return

    def until_ms(self, target: EntryId) -> int:
        """When a target no longer stands."""
        at, body = self.targets[target]
        drops = [one.time_ms for one in self._drops.get(target, ()) if one.readers == at.readers]
        return min([at.time_ms + (ASKED_MS if body.mode == ONCE else KEPT_MS), *drops])

    def seconds(self, target: EntryId) -> list[str]:
        """Who at the desk, other than its author, has agreed to a target."""
        return sorted(self.agreed.get(target, set()) - {self.targets[target][0].by})
