"""After each edition the records in force equal the table, apart from officers' corrections. Undo gives the one before.

Each seed plays a few weeks of one register: rows come, go, change, move and get other numbers, in files of new names.
"""

import random
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from tests.support.clerk import Clerk
from tests.support.open_store import store_stays_open  # noqa: F401
from tests.support.sealed_town import prompted, town  # noqa: F401

# ruff: noqa: F811
pytestmark = pytest.mark.usefixtures("store_stays_open")

REGIONS = {"Бухара": "UZ-BU", "Навои": "UZ-NW", "Хорезм": "UZ-XO"}
DRUGS = {"героин": "heroin", "опий": "opium"}
ADDRESS = '[fields]\nto = { value = "scc-hq" }\ninstruction = { value = "Detain" }\n'


@dataclass(frozen=True)
class Row:
    number: int  # is in its key, day and plate
    region: str
    drug: str
    grams: int
    shelf: str

    @property
    def plate(self):
        return f"01A{100 + self.number}BC"


class Journal:
    header, type, changeable = "Дата;Область;Вид;Вес, г;Полка", "seizure", ("region", "drug", "grams", "shelf")

    def cells(self, row):
        return f"{1 + row.number // 2:02}.02.2026;{row.region};{row.drug};{row.grams};{row.shelf}"

    def expect(self, row):
        return f"2026-02-{1 + row.number // 2:02}", REGIONS[row.region], DRUGS[row.drug], str(row.grams), row.shelf

    def read(self, fields):
        (item,) = fields["items"]
        return fields["seized_at"][:10], fields["region"], item["substance"], item["amount"], fields["own"]["Полка"]

    def correct(self, row):
        return "own.Полка=сейф", replace(row, shelf="сейф")


class WantedList:
    header, type, changeable = "Госномер;Телефон;Примечание", "alert", ("grams", "shelf")

    def cells(self, row):
        return f"{row.plate};+99890{row.grams:07};{row.shelf}"

    def expect(self, row):
        return row.plate, f"+99890{row.grams:07}", f"Detain\n{row.shelf}"

    def read(self, fields):
        return *fields["targets"], fields["instruction"]

    def correct(self, row):
        return "'instruction=Detain\nсейф'", replace(row, shelf="сейф")


class Decider(Clerk):
    """Corrects what has changed, and ends what is gone."""

    def choose(self, question, options):
        return next(at for at, option in enumerate(options) if option.startswith(("correct", "retract", "end")))

    def agree(self, question, *, default):
        return True


class Weeks:
    def __init__(self, town, seed):
        self.town, self.draw, self.log = town, random.Random(seed), []
        self.kind = (Journal, WantedList)[seed % 2]()
        self.has_key, self.is_person, self.is_sealed = (bool(seed >> bit & 1) for bit in (1, 2, 3))
        self.next_number = 0
        self.rows = [self.new_row() for _row in range(9)]
        self.corrected = set()  # the numbers of the rows whose shelf an officer has corrected
        options = "[options]\n" + 'key = "Код"\n' * self.has_key
        options += 'own = { "Полка" = "Полка" }\n' if self.kind.type == "seizure" else ""
        Path("map.toml").write_text(ADDRESS * (self.kind.type == "alert") + options)

    def new_row(self):
        draw, self.next_number = self.draw, self.next_number + 1
        grams = 100 * self.next_number + draw.randrange(50)
        return Row(self.next_number, draw.choice([*REGIONS]), draw.choice([*DRUGS]), grams, f"П{self.next_number}")

    def edit(self):
        draw = self.draw
        for _change in range(draw.randrange(3)):
            at, name = draw.randrange(len(self.rows)), draw.choice(self.kind.changeable)
            value = self.rows[at].grams + 1 if name == "grams" else getattr(self.new_row(), name)
            self.rows[at] = replace(self.rows[at], **{name: value})
        for _removal in range(draw.randrange(3)):
            self.rows.pop(draw.randrange(len(self.rows)))
        self.rows += [self.new_row() for _addition in range(draw.randint(1, 2))]
        if draw.random() < 0.5:
            draw.shuffle(self.rows)

    def take(self, name):
        key = "Код;" * self.has_key
        lines = [
            f"{at};{f'K{row.number};' * self.has_key}{self.kind.cells(row)}" for at, row in enumerate(self.rows, 1)
        ]
        Path(name).write_text("\n".join([f"№;{key}{self.kind.header}", *lines, ""]))
        line = f"import '{name}' --type {self.kind.type} --map map.toml {'--to scc-hq' * self.is_sealed}"
        self.log += [line, *lines]
        if self.is_person:
            with prompted(Decider([])):
                self.log.append(self.town.ok(line, "Karimov"))
        else:
            self.log.append(self.town.ok(f"{line} --source weekly --whole --yes", "Karimov"))

    def list_in_force(self):
        hits = self.town.json(f"find type:{self.kind.type}", "Karimov")["hits"]
        return {hit["id"]: self.kind.read(hit["fields"]) for hit in hits if not hit.get("retracted")}

    def check(self, rows):
        expected = (self.kind.correct(row)[1] if row.number in self.corrected else row for row in rows)
        assert sorted(self.list_in_force().values()) == sorted(map(self.kind.expect, expected)), "\n".join(self.log)

    def correct_a_record(self):
        row = self.draw.choice([row for row in self.rows if row.number not in self.corrected])
        record = next(id_ for id_, values in self.list_in_force().items() if values == self.kind.expect(row))
        self.town.ok(f"fix {record} {self.kind.correct(row)[0]} --yes", "Karimov")
        self.corrected.add(row.number)
        self.log.append(f"an officer corrects {row}")


@pytest.mark.parametrize(
    "seed",
    [
        pytest.param(seed, marks=[] if seed in (0, 7) else [pytest.mark.slow, *[pytest.mark.medium] * (seed < 16)])
        for seed in range(64)
    ],
)
def test_records_in_force_equal_each_edition_and_undo_gives_the_one_before(town, seed):
    weeks = Weeks(town, seed)
    weeks.take("first.csv")
    weeks.check(weeks.rows)
    for week in range(4):
        if weeks.draw.random() < 0.6:
            weeks.correct_a_record()
        before, records_before = [*weeks.rows], weeks.list_in_force()
        weeks.edit()
        weeks.take(name := weeks.draw.choice(["first.csv", f"week {week}.csv"]))
        weeks.check(weeks.rows)
        entries = town.json("status")["entries"]
        weeks.take("again.csv")
        assert town.json("status")["entries"] == entries, "\n".join(weeks.log)
        if weeks.draw.random() < 0.4:
            weeks.log.append(town.ok(f"import --undo '{name}' --yes", "Karimov"))
            assert weeks.list_in_force() == records_before, "\n".join(weeks.log)
            weeks.rows = before
