"""What officers do in a world of desks: ask, keep, agree, drop, erase and change records; and the verdict."""

from collections.abc import Sequence
from functools import cache
from random import Random
from typing import Final

from ledger.hits.clerk import OFFICER_QUOTA
from ledger.hits.forms import read_selector
from ledger.hits.keeping import count_room
from ledger.hits.papers import HitMessage, HitMessages
from ledger.hits.standing import TargetStatus, list_target_statuses
from protocol.entry import EntryId
from protocol.hit import KEEP, ONCE, SILENT, OrderBody, Progress, Selector, TargetBody, parse_hit
from tests.sim.hits.cast import CODES, DUTY, NODES, OFFICERS, Actor, HitWorld
from tests.sim.hits.judge import DAY_MS, HitJudge, Measures, Wish, beyond_measure
from tests.sim.hits.records import StoryRecord, correct

THINGS: Final = (  # each as different people write it. Some differ from the next in one sign only
    ("01A777BC", "01 а 777 вс", "01-a-777-bc"),
    ("01A777BD",),
    ("+998901234567", "8 (90) 123-45-67", "+998 90 123 45 67"),
    ("+998901234568",),
    ("Karimov Olim 1985", "Каримов Олим 1985", "OLIM KARIMOV 1985", "гр. Олим Акмалович Каримов 1985"),
    ("Karimov Olim 1986",),
    ("AB1234567", "АВ 1234567"),
    ("356938035643809",),
)
_THING_OF: Final = {text: thing for thing, texts in enumerate(THINGS) for text in texts}
_selector = cache(read_selector)


class HitStory:
    """The officers of one world."""

    def __init__(self, world: HitWorld, measures: Measures) -> None:
        self._world, self._measures = world, measures
        self._rng = Random(f"hit story {world.stage.seed}")
        self._wishes: dict[str, Wish] = {}
        self._agreed: set[EntryId] = set()
        self._refused: set[str] = set()  # silent targets to which no second person ever agrees
        self._records: list[StoryRecord] = []

    def act(self) -> None:
        """Let a random officer ask about, keep, approve, drop or erase a target, or write or change a record."""
        rng = self._rng
        officer = rng.choice(OFFICERS[rng.choice(sorted(self._world.people()[1]))])
        action = rng.choices(
            (ONCE, KEEP, SILENT, "agree", "drop", "erase", "record", "change"), (8, 5, 2, 3, 2, 1, 3, 6)
        )[0]
        if action in (ONCE, KEEP, SILENT):
            self._ask(officer, rng.sample(range(len(THINGS)), rng.choice((1, 1, 2, 3))), action)
        elif action == "agree":
            self.agree(officer.agency)
        elif action == "change" and self._records:
            self._change_record(rng.choice(self._records))
        elif action in ("record", "change"):
            self._write_record(officer)
        elif own_targets := [
            standing_row
            for standing_row in self._list_shown_targets(officer)
            if standing_row.target.author == officer.key.public and standing_row.target.body.record is None
        ]:
            (self._drop if action == "drop" else self._erase)(officer, rng.choice(own_targets))

    def probe(self) -> list[Wish]:
        """Let an officer of each agency ask about two random things once, and return what they meant."""
        rng = self._rng
        return [self._ask(rng.choice(OFFICERS[code]), rng.sample(range(len(THINGS)), 2), ONCE) for code in CODES]

    def agree(self, agency: str) -> bool:
        """Let the duty officer approve what waits at their desk. Return whether anything did."""
        papers = self._load_papers(DUTY[agency])
        targets = [
            standing_row.target
            for standing_row in list_target_statuses(papers)
            if standing_row.progress[agency] == Progress.WAITS and standing_row.target.body.why not in self._refused
        ]
        ids = {
            question_id
            for (question_id, by), reply in papers.replies.items()
            if (by, reply.progress) == (agency, Progress.WAITS)
        }
        ids = ids.union(standing_row.id for standing_row in targets) - papers.agreed.keys()
        for target in targets:
            self._wishes[target.body.why].is_agreed = True
        if ids:
            self._agreed |= ids
            self._world.stage.count("agree", f"{agency} agrees to {len(ids)}")
            self._world.write(DUTY[agency], OrderBody(agree=tuple(sorted(ids))))
        return bool(ids)

    def verdict(self, before_round: Sequence[Wish] = ()) -> list[str]:
        """Return the violations in a world that has become quiet. For `before_round`, see `HitJudge.missed`."""
        everything = {paper.id: paper for code in CODES for paper in self._world.opened(DUTY[code])}
        for paper in everything.values():
            self._learn(paper)
        shown_targets = {
            standing_row.target.id: standing_row
            for code in CODES
            for officer in OFFICERS[code]
            for standing_row in self._list_shown_targets(officer)
            if standing_row.target.author == officer.key.public
        }
        judge, agency_of = (
            HitJudge(self._wishes.values(), shown_targets),
            {n.key.public: c for c in CODES for n in NODES[c]},
        )
        violations = [*judge.invented(), *judge.missed(before_round=before_round), *judge.hasty(everything.values())]
        violations += [violation for record in self._records for violation in record.violations()]
        self._world.stage.faults["hits"] = max(judge.hits, self._world.stage.faults["hits"])
        wishes, agreed = self._wishes.values(), frozenset(self._agreed)
        return [*violations, *beyond_measure(everything.values(), wishes, agreed, agency_of, self._measures)]

    def _ask(self, officer: Actor, things: Sequence[int], mode: str) -> Wish:
        """Let an officer write a target for these things in random spellings, and return what they meant."""
        return self._write_target(officer, [_selector(self._spell(thing)) for thing in things], mode)

    def _spell(self, thing: int) -> str:
        return self._rng.choice(THINGS[thing])

    def _write_target(
        self, officer: Actor, selectors: Sequence[Selector], mode: str, record: EntryId | None = None
    ) -> Wish:
        world, why = self._world, f"target {len(self._wishes)}"
        texts = {selector.text: _THING_OF[selector.text] for selector in selectors}
        wish = self._wishes[why] = Wish(why, officer, texts, mode, {code: world.known_at_desk(code) for code in CODES})
        self._refused.update([why] if mode == SILENT and self._rng.randrange(3) == 0 else [])
        world.stage.count("targets", f"{officer.name}: {why}, {mode}, things {[*texts.values()]}")
        world.write(officer, TargetBody(tuple(selectors), mode, why, record=record))
        return wish

    def _write_record(self, officer: Actor) -> None:
        """Let an officer write a record that names one to three things, and keep them."""
        rng = self._rng
        record = StoryRecord(EntryId(rng.randbytes(32)), officer, rng.choice((KEEP, KEEP, KEEP, SILENT)))
        record.things = {self._spell(thing): thing for thing in rng.sample(range(len(THINGS)), rng.randint(1, 3))}
        record.add_version(self._world.time_ms(officer))
        self._records.append(record)
        self._world.stage.count("records", f"{officer.name} writes record {record.id.hex()[:7]}")
        record.wishes += [
            self._write_target(officer, first_target, record.mode, record.id)
            for first_target in record.first_targets(rng)
        ]

    def _change_record(self, record: StoryRecord) -> None:
        """Let its author correct, retract or restore a record, and their program keep and drop targets to match."""
        world, officer = self._world, record.officer
        for paper in world.opened(officer):
            self._learn(paper)
        papers, now_ms = self._load_papers(officer), world.time_ms(officer)
        if not record.is_visible(papers) or now_ms > record.versions[0].time_ms + 90 * DAY_MS:
            return  # the model does not know of targets that expire
        change = "restore" if record.is_retracted else self._rng.choice(("correct", "correct", "retract"))
        if change == "correct":
            record.things = correct(record.things, len(THINGS), self._spell, self._rng)
        record.add_version(now_ms, is_retracted=change == "retract")
        world.stage.count(change, f"{officer.name}: {change} {record.id.hex()[:7]}, things {[*record.things.values()]}")
        room = count_room(papers, officer.name, now_ms) - OFFICER_QUOTA + self._measures.officer
        changes = record.plan(papers, room, now_ms)
        record.wishes += [
            self._write_target(officer, new.body.selectors, record.mode, record.id) for new in changes.write
        ]
        record.is_deferred = bool(changes.deferred)
        if dropped := {target.id for target in changes.drop}:
            record.dropped |= dropped
            world.write(officer, OrderBody(drop=tuple(sorted(dropped))))

    def _drop(self, officer: Actor, standing: TargetStatus) -> None:
        self._world.stage.count("drop", f"{officer.name} drops {standing.target.body.why}")
        self._world.write(officer, OrderBody(drop=(standing.target.id,)))

    def _erase(self, officer: Actor, standing: TargetStatus) -> None:
        for paper in self._world.opened(officer):
            self._learn(paper)
        self._wishes[standing.target.body.why].is_erased = True
        self._world.stage.count("erase", f"{officer.agency} erases {standing.target.body.why}")
        self._world.erase(officer.agency, {standing.target.id, *standing.questions})

    def _learn(self, paper: HitMessage) -> None:
        """Tell the model the id and time with which a target or a drop was signed."""
        body = parse_hit(paper.kind, paper.body) if paper.kind in ("target", "order") else None
        if isinstance(body, TargetBody):
            self._wishes[body.why].id, self._wishes[body.why].from_ms = paper.id, paper.time_ms
        for wish in self._wishes.values() if isinstance(body, OrderBody) else ():
            if isinstance(body, OrderBody) and wish.id in body.drop:
                wish.drops[paper.id] = paper.time_ms

    def _load_papers(self, reader: Actor) -> HitMessages:
        who, desks = self._world.people()
        papers = HitMessages(reader.agency, desks, who)
        papers.take(self._world.opened(reader))
        return papers

    def _list_shown_targets(self, officer: Actor) -> list[TargetStatus]:
        """Return the targets that an officer can read, each with its answers."""
        return list_target_statuses(self._load_papers(officer))
