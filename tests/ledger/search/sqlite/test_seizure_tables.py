"""The totals and groups that the index keeps equal those computed from the records, and cost what they show."""

from collections import Counter, defaultdict
from collections.abc import Callable, Collection
from dataclasses import replace
from datetime import datetime, timedelta
from decimal import Decimal
from functools import partial
from random import Random
from typing import Any

import pytest

from keys.signing import SigningKey
from ledger.records.document import Document
from ledger.records.handling import document_mark
from ledger.search.index import SeizureReport, Total
from ledger.search.likeness import SeizureFacts, are_alike, find_alike_pairs, select_by_amount, select_by_plate
from ledger.search.query import Query, parse_query, wanted_authors
from ledger.search.same_event import group_reports
from ledger.search.sqlite.projection import MemoryIndex
from protocol.body import encode_record
from protocol.entry import EntryId
from protocol.zone import ZONE
from tests.support.changing_ledger import ChangingLedger, drug
from tests.support.index_figures import totals_of
from tests.support.indexed_ledger import SEIZURE_TABLES, dump

START = datetime(2025, 1, 1, tzinfo=ZONE)
QUERIES = (
    "",
    "since:2025-02 until:2025-02",
    "since:2025-01-03 until:2025-03-27",
    "since:2025-01-25 until:2025-03-04",
    "since:2025-02-14 until:2025-02-17",
    "until:2025-02-20 region:UZ-SU",
    "substance:heroin agency:mia",
    "substance:heroin,opium since:2025-02",
    "type:person",
    "denov",
    "denov since:2025-02 substance:opium",
    "agency:scc since:2025-01-03 until:2025-03-27",
    "region:UZ-TK",
)


def draw_fields(rng: Random) -> dict[str, Any]:
    moment = START + timedelta(days=rng.randrange(90), milliseconds=rng.choice([0, -1, 36_000_000]))
    amounts = [("g", "5"), ("kg", "0.000000001"), ("piece", "0"), ("ml", "999999999999.999999999"), ("ml", "2.05")]
    items = [
        {"substance": rng.choice(["heroin", "opium", "hashish"]), "unit": unit, "amount": amount}
        for unit, amount in rng.choices(amounts, k=rng.choice([0, 1, 1, 2, 3]))
    ]
    return {
        "seized_at": moment.isoformat(),
        "region": rng.choice(["UZ-SU", "UZ-TK"]),
        "place": rng.choice(["denov", "bekobod"]),
        "counting_agency": rng.choice(["mia", "scc"]),
        "handling": {"tlp": rng.choice(["GREEN"] * 4 + ["AMBER"])},
        "items": items,
    }


class History:
    """Seizures that two agencies write, correct, join, part, retract, erase, and lose to revocations."""

    def __init__(self, seed: int) -> None:
        self.rng, self.world = Random(seed), ChangingLedger()
        self.officers = {"mia": self.world.mia, "scc": self.world.scc}
        self.agency_of: dict[EntryId, str] = {}
        self.last_steps: dict[EntryId, list[EntryId]] = defaultdict(list)
        self.links: list[tuple[EntryId, EntryId]] = []
        self.written: dict[str, list[EntryId]] = defaultdict(list)

    def add(self) -> None:
        agency = self.rng.choice(["mia", "scc"])
        record = self.world.add(self.officers[agency], "seizure", **draw_fields(self.rng))
        self.agency_of[record] = agency
        self.written[agency].append(record)

    def step(self, record: EntryId, name: str, **fields: Any) -> None:
        agency = self.agency_of[record]
        step = self.world.step(self.officers[agency], record, name, self.last_steps[record], **fields)
        self.last_steps[record].append(step)
        self.written[agency].append(step)

    def change(self) -> None:
        rng, world = self.rng, self.world
        record, other = rng.sample(sorted(self.agency_of), 2)
        match rng.choices(
            ["add", "amend", "link", "join", "part", "retract", "erase", "revoke"], [6, 6, 2, 5, 2, 2, 1, 1]
        ):
            case ["add"]:
                self.add()
            case ["amend"]:
                self.step(record, "amend", set=dict(sorted(rng.sample(sorted(draw_fields(rng).items()), 2))))
            case ["link" | "join" as action]:
                for source, target in [(record, other), (other, record)][: 1 + (action == "join")]:
                    self.step(source, "link", to=target.hex(), relation="same_event")
                    self.links.append((source, target))
            case ["part"] if self.links:
                source, target = self.links.pop(rng.randrange(len(self.links)))
                self.step(source, "link", to=target.hex(), relation="same_event", remove=True)
            case ["retract"]:
                self.step(record, "retract", reason="a mistake")
            case ["erase"] if self.agency_of[record] == "mia":
                world.erase(record)
                del self.agency_of[record]
                self.links = [link for link in self.links if record not in link]
            case ["revoke"] if len(self.written["scc"]) > 3:
                world.revoke(world.key("scc"), self.officers["scc"].public, self.written.pop("scc")[-3])
                self.officers["scc"] = world.certify(world.key("scc"), "officer", "scc", str(world.now_ms))
            case _:
                self.add()

    def documents(self) -> dict[bytes, Document]:
        stored = self.world.index.documents(self.world.ledger, self.agency_of)
        return {entry.id: document for _type, entry, document in stored}


def recompute(
    world: ChangingLedger, documents: dict[bytes, Document], query: Query, hidden: Collection[bytes]
) -> tuple[list[Document], dict[bytes, bytes], list[tuple[bytes, bytes]]]:
    """Return the seizures that count, the second reports and the possible pairs, from the documents alone."""
    present = {
        record: document
        for record, document in documents.items()
        if record not in hidden and (query.marked or not document_mark(document))
    }
    reports = {
        record: SeizureReport(doc.agency, doc.retracted is not None, doc.fields()["counting_agency"] == doc.agency)
        for record, doc in present.items()
    }
    groups = group_reports(world.index.said_same(), reports)
    event_of = {record: groups.counted_as.get(record, record) for record in present}
    events = {event_of[record] for record, document in present.items() if selects_event(document, query)}
    matching = {
        record for record in present if event_of[record] in events and has_time_and_drug(present[record], query)
    }
    repeated = {record: first for record, first in groups.counted_as.items() if record in matching - {first}}
    counted = [present[record] for record in matching - repeated.keys()]
    return counted, repeated, [pair for pair in groups.possible if matching.issuperset(pair)]


def moment_of(document: Document) -> datetime:
    return datetime.fromisoformat(str(document.fields()["seized_at"]))


def items_of(document: Document, query: Query) -> list[dict[str, str]]:
    items: Any = document.fields()["items"]
    return [item for item in items if not query.substances or item["substance"] in query.substances]


def has_time_and_drug(document: Document, query: Query) -> bool:
    at_ms = round(moment_of(document).timestamp() * 1000)
    is_in_period = (query.since_ms or 0) <= at_ms < (query.until_ms or at_ms + 1)
    return is_in_period and (not query.substances or bool(items_of(document, query)))


def selects_event(document: Document, query: Query) -> bool:
    fields = document.fields()
    return (
        document.retracted is None
        and not query.types
        and fields["region"] in (query.regions or [fields["region"]])
        and document.agency in (query.agencies or [document.agency])
        and (not query.exact or fields["place"] == "denov")
    )


def add_up(seizures: list[Document], query: Query, by: str) -> list[Total]:
    counts, amounts = Counter[str](), defaultdict[str, dict[str, Decimal]](dict)
    for seizure in seizures:
        fields, items = seizure.fields(), items_of(seizure, query)
        keys = {
            "region": str(fields["region"]),
            "agency": str(fields["counting_agency"]),
            "month": f"{moment_of(seizure):%Y-%m}",
            "unit": f"unit-{seizure.agency}",
            "credit": f"{fields['counting_agency']} {seizure.agency}",
        }
        counts.update({keys.get(by) or item["substance"] for item in items} or {keys.get(by, "")})
        for item in items:
            unit, amount = item["unit"], Decimal(item["amount"])
            unit, amount = ("g", amount * 1000) if unit == "kg" else (unit, amount)
            sums = amounts[keys.get(by) or item["substance"]]
            sums[unit] = sums.get(unit, Decimal(0)) + amount
    return [Total(key, counts[key], amounts[key].pop("g", Decimal(0)), amounts[key]) for key in sorted(counts)]


def check_statistics(history: History) -> None:
    world, documents = history.world, history.documents()
    for words in QUERIES:
        for marked, hidden in ((True, []), (False, []), (True, sorted(documents)[:3])):
            query = replace(parse_query(words, world.now_ms), marked=marked)
            authors = wanted_authors(query, world.ledger.authority)
            counted, repeated, possible = recompute(world, documents, query, hidden)
            doubles = world.index.doubles(query, now_ms=world.now_ms, authors=authors, hidden=hidden)
            assert (doubles.counted_as, doubles.possible) == (repeated, possible), words
            groupings = ("substance", "region", "agency", "month", "unit", "credit")
            totals = world.index.totals_by(groupings, query, now_ms=world.now_ms, authors=authors, hidden=hidden)
            for by in groupings:
                assert sorted(totals[by], key=lambda total: total.key) == add_up(counted, query, by), (words, by)


@pytest.mark.medium
@pytest.mark.parametrize("seed", range(4))
def test_kept_totals_equal_recomputed_ones_after_any_history(seed: int) -> None:
    history = History(seed)
    for _ in range(12):
        history.add()
    for number in range(1, 61):
        history.change()
        if history.rng.random() < 0.6:  # otherwise several changes are indexed together
            assert history.world.index.cursor()
        if number % 20 == 0:
            check_statistics(history)
    rebuilt = MemoryIndex()
    while rebuilt.catch_up(history.world.ledger):
        continue
    kept, fresh = dump(history.world.index), dump(rebuilt)
    assert [kept[table] for table in SEIZURE_TABLES] == [fresh[table] for table in SEIZURE_TABLES]


def test_a_report_that_arrives_after_the_link_to_it_is_counted_once() -> None:
    world, later = ChangingLedger(), ChangingLedger()
    for one in (world, later):
        first = one.add(one.mia, "seizure", items=[drug("heroin", 5)])
    fields = {"items": [drug("heroin", 5)], "links": [{"to": first.hex(), "relation": "same_event"}]}
    start_ms = world.now_ms
    second = later.add(later.scc, "seizure", **fields)  # the same entry will get the same id in `world`
    world.say_same(world.mia, first, second)
    assert not world.index.doubles(Query(), now_ms=0).counted_as
    world.now_ms = start_ms
    assert world.add(world.scc, "seizure", **fields) == second
    assert [(total.count, total.mass_g) for total in totals_of(world.index, "region", Query(), now_ms=0)] == [(1, 5)]


def test_the_heaviest_seizures_are_those_that_count() -> None:
    world = ChangingLedger()
    light = world.add(world.mia, "seizure", items=[drug("heroin", 5)])
    mixed = world.add(world.mia, "seizure", items=[drug("heroin", 4), drug("opium", 4)])
    joint = [world.add(officer, "seizure", items=[drug("opium", 7)]) for officer in (world.mia, world.scc)]
    world.say_same(world.mia, *joint)
    world.say_same(world.scc, *joint[::-1])
    world.add(world.mia, "seizure", items=[drug("heroin", 900)], handling={"tlp": "RED"})
    world.step(world.mia, world.add(world.mia, "seizure", items=[drug("heroin", 800)]), "retract", reason="twice")
    matches = world.ask("match_table", words="type:seizure", order="amount", heaviest=True)["matches"]
    expected = [(mixed.hex(), 8000), (min(joint).hex(), 7000), (light.hex(), 5000)]
    assert [(match["id"], match["key"]) for match in matches] == expected


@pytest.mark.parametrize(("seed", "days"), [(1, 2), (2, 30), (3, 300)])
def test_preselection_keeps_every_report_that_is_alike_to_another(seed: int, days: int) -> None:
    rng, reports = Random(seed), list[SeizureFacts]()
    for number in range(150):
        at_ms = round(START.timestamp()) * 1000 + (rng.randrange(days) * 24 + rng.choice([0, *range(24)])) * 3_600_000
        plates = rng.sample(["A", "B", "C", "D", "E", "F"], rng.choice([0, 0, 1, 2]))
        amounts = [
            (name, "g", rng.choice([100.0, 105.0, 106.0, 300.0])) for name in rng.sample("xyz", rng.randint(1, 2))
        ]
        reports.append(SeizureFacts(bytes([number]), "mia", rng.choice("ab"), at_ms, "UZ-SU", plates, amounts))
    reports.sort(key=lambda report: report.at_ms)
    selected = select_by_plate(
        [report.record[0] for report in reports],
        [report.at_ms for report in reports],
        [" ".join(report.plates) for report in reports],
    ) | select_by_amount(
        (report.record[0], report.at_ms, None if position else bool(report.plates), name, amount)
        for report in reports
        for position, (name, _unit, amount) in enumerate(report.amounts)
    )
    alike = {one.record[0] for one in reports for other in reports if one is not other and are_alike(one, other)}
    assert alike
    assert selected >= alike
    assert days == 2 or selected == alike, "only crowded days are selected without comparing"
    assert find_alike_pairs([one for one in reports if one.record[0] in selected], ()) == find_alike_pairs(reports, ())


def test_the_index_selects_the_same_pairs_as_comparing_every_report() -> None:
    rng, world = Random(5), ChangingLedger()
    plates = ["01A111AA", "01A222AA", "01 A333AA", "01\tA333AA", *(f"75B{number}BB" for number in range(100, 140))]
    for _ in range(120):
        region = rng.choice(["UZ-SU", "UZ-TK"])  # only in the first do some reports lack a plate
        world.add(
            rng.choice([world.mia, world.scc]),
            "seizure",
            seized_at=(START + timedelta(hours=rng.randrange(24 * 20))).isoformat(),
            region=region,
            vehicles=rng.sample(plates, rng.randint(region == "UZ-TK", 2)),
            items=[
                drug(name, rng.choice([100, 104, 300])) for name in rng.sample(["heroin", "opium"], rng.randint(1, 2))
            ],
        )
    every_report = world.index.seizure_facts(Query(), 1000, now_ms=0)
    selected = world.index.possibly_alike(Query(), now_ms=0)
    alike = [one for one in every_report if any(one is not other and are_alike(one, other) for other in every_report)]
    assert {bool(report.plates) for report in alike} == {True, False}
    assert selected == alike


def count_instructions(world: ChangingLedger, work: Callable[[], object]) -> int:
    """Return how many instructions SQLite runs for some work."""
    ticks: list[None] = []
    with world.index.connection() as db:
        db.set_progress_handler(lambda: ticks.append(None), 1)
        work()
        db.set_progress_handler(None, 1)
    return len(ticks)


def add_many(world: ChangingLedger, officer: SigningKey, count: int, type_name: str, **fields: object) -> None:
    world.write(officer, [("record", encode_record(type_name, fields), ())] * count)


@pytest.fixture(scope="module")
def few_and_many() -> list[ChangingLedger]:
    """Two ledgers with the same records of March 2025. The second has 300 more from a year before."""
    march = {"seized_at": "2025-03-05T10:00:00+05:00", "items": [drug("heroin", 5)], "suspects": ["Boboyev Botir"]}
    worlds = [ChangingLedger(), ChangingLedger()]
    for world, count in zip(worlds, (1, 151), strict=True):
        joint = [world.add(world.mia, "seizure", **march), world.add(world.scc, "seizure", **march, place="Boysun")]
        world.say_same(world.mia, *joint)
        world.say_same(world.scc, *joint[::-1])
        world.add(world.mia, "case", title="Denov")
        add_many(world, world.mia, count, "seizure", seized_at="2024-03-05T10:00:00+05:00", items=[drug("heroin", 5)])
        add_many(world, world.mia, count, "alert", instruction="geroin", valid_until="2024-03-05T10:00:00+05:00")
    return worlds


@pytest.mark.parametrize(
    ("op", "fields"),
    [
        ("stats", {"words": "", "by": "agency"}),
        ("stats", {"words": "since:2025-03-01 until:2025-03-20", "by": "region", "twins": True}),
        ("stats", {"words": "Boboyev Botir", "by": "region", "twins": True}),
        ("stats", {"words": "agency:scc since:2025-03", "by": "region", "twins": True}),
        ("stats", {"words": "agency:mia since:2025-03", "by": "region", "twins": True}),
        ("stats", {"words": "Boysun", "by": "region", "twins": True}),
        ("find", {"words": "since:2025-03 until:2025-03"}),
        ("find", {"words": "type:case"}),
        ("find", {"words": "type:seizure since:2025", "counted_seizures": True}),
        ("find", {"words": "type:alert geroin", "unexpired_alerts": True}),
        ("match_table", {"words": "type:seizure since:2025-03 until:2025-03", "heaviest": True}),
    ],
)
def test_a_request_does_not_read_the_records_that_it_does_not_show(
    few_and_many: list[ChangingLedger], op: str, fields: dict[str, object]
) -> None:
    costs = [count_instructions(world, partial(world.ask, op, **fields)) for world in few_and_many]
    assert costs[1] < costs[0] + 1000, "reading each of the 300 other records would take more"
