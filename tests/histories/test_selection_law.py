"""Every table, the feed and the library add up to `stats`, or say how many records they lack, and why.

No model says what the totals are. A random history of seizures is played, and the outputs are compared with `stats`
120 days later, when some reviews are overdue.
"""

import csv
import io
import json
import random
import re
import time
from collections import Counter
from contextlib import chdir, contextmanager, nullcontext
from decimal import Decimal
from itertools import pairwise
from pathlib import Path
from unittest.mock import patch

import pytest

import hamkor
from ledger.search.reviews import day_of
from node.app.tables.export_formats import FORMATS
from node.system.clock import wall_ms
from tests.histories.officers import PASSPHRASE
from tests.histories.protected_history import OTHER, UNITS
from tests.histories.shifts import running, unlocked
from tests.support.past import DAY_MS
from tests.support.purposes import agreed_purpose
from tests.support.sealed_town import Town
from tests.support.workbooks import read_first_sheet

DRUGS = ("heroin", "opium", "cocaine")
PLACES = ("Boysun", "Termiz", "Denov", "Xiva", "Urganch")
FILTERS = ("region:UZ-SU", "agency:mia", "since:2026-03-03", "substance:opium", "region:UZ-XO until:2026-03-02")
PURPOSE = "--why 'case 7'"
_AGE_NS = 120 * DAY_MS * 10**6
# The keys of `export --json` that count records which `stats` has and the file lacks.
_LEFT_OUT = ("left_out", "sealed_left_out", "plain_left_out", "unreviewed_left_out")


class SeizureHistory:
    """Karimov and Tosheva report seizures at mia-hq, protect them at random, and change them afterwards."""

    def __init__(self, seed, count):
        self.draw, self.town, self.lines = random.Random(seed), Town(), []
        self.owners, self.overdue, self.erased = {}, set(), set()
        self.overdue_share = 0.25 if seed % 3 else 0  # without any, a table has no excuse to differ
        self.town.found()
        for _ in range(count):
            self.seize()
        for record in self.draw.sample([*self.owners], count):
            self.draw.choice([self.correct, self.comment, self.comment, self.retract])(record)
        self.erase(self.draw.choice([record for record, owner in self.owners.items() if owner == "Karimov"]))

    def write(self, line, officer):
        """Type a command. It may be refused, for instance if it would reveal a sealed record."""
        status, out, err = self.town.run(f"{line} --json", officer)
        self.lines.append(f"{officer}: {line}: {status} {out[:80]} {err[-200:] if status else ''}")
        assert status in (0, 2), self.lines[-1]
        return json.loads(out) if status == 0 else None

    def report(self, officer):
        draw, is_overdue = self.draw, self.draw.random() < self.overdue_share
        only_karimov = "--to Karimov" if officer == "Tosheva" else "handling.tlp=RED --to Tosheva"
        fields = [
            f"seized_at=2026-03-0{draw.randint(1, 4)}T1{len(self.owners) % 10}:00 place={draw.choice(PLACES)}",
            f"region={draw.choice(['UZ-SU', 'UZ-XO'])}",
            *(
                f"items[{number}].substance={drug} items[{number}].form=powder items[{number}].unit=g"
                f" items[{number}].amount={draw.randint(100, 9000)}"
                for number, drug in enumerate(draw.sample(DRUGS, draw.randint(1, 2)))
            ),
            "position.latitude=38.41 position.longitude=67.96" * (draw.random() < 0.9),
            f"vehicles=01Z{len(self.owners):03}ZZ",
            f"handling.review_at={day_of(wall_ms() + 3 * DAY_MS)}" * is_overdue,
            draw.choice(["", "", "handling.tlp=AMBER", "--to mia-hq,scc-hq", only_karimov]),
        ]
        written = self.write(f"add seizure {' '.join(fields)} --yes --allow value", officer)
        assert written, self.lines[-1]
        record = written["ids"][0]
        self.owners[record] = officer
        self.overdue |= {record} if is_overdue else set()
        return record

    def seize(self):
        officer = self.draw.choice([*UNITS])
        reports = [self.report(officer), *(self.report(OTHER[officer]) for _ in range(self.draw.choice([0, 1, 1, 2])))]
        for first, second in pairwise(reports):
            for speaker in UNITS:
                _ = self.write(f"same {first} {second}", speaker) or self.write(f"same {second} {first}", speaker)

    def correct(self, record):
        change = self.draw.choice([f"place={self.draw.choice(PLACES)}", "items[0].amount=77", "region=UZ-SU"])
        self.write(f"fix {record} {change}", self.owners[record])

    def comment(self, record):
        line = f"comment {record} 'seen at {self.draw.choice(PLACES)}' --yes"
        readers = self.draw.choice(["", "--to mia-hq,scc-hq", "--to Karimov"])
        _ = self.write(f"{line} {readers}", "Tosheva") or self.write(line, "Tosheva")

    def retract(self, record):
        self.write(f"retract {record} mistaken --keep-text", self.owners[record])

    def erase(self, record):
        for key in ("Karimov", "mia"):
            assert self.write(f"erase {record} --reason unfounded --yes", key), self.lines[-1]
        self.erased.add(record)

    def read(self, line):
        status, out, err = self.town.run(f"{line} --key Karimov.key --json")
        assert status in (0, 1, 9), (line, err)
        return [json.loads(page) for page in out.splitlines()]


@contextmanager
def some_months_ago():
    """Turn the clock back for writing. For reading, the node's other processes would keep the real time."""
    now_ns = time.time_ns
    with patch.object(time, "time_ns", lambda: now_ns() - _AGE_NS):
        yield


# -- what each output adds up to: the number of seizures, and the grams of each drug ------------------


def add_up(seizures, query):
    """Each seizure is a list of (drug, grams). As in `stats`, a query that names a drug adds up only that."""
    totals = Counter(seizures=len(seizures))
    for drug, grams in (seized for items in seizures for seized in items):
        if "substance:" not in query or drug in query:
            totals[drug] += Decimal(str(grams))
    return +totals


def list_counting(rows, state_key="record_state"):
    """Follow the manual: add up the rows whose state is `stands` and that have no `counted_as`."""
    return [row for row in rows if row.get(state_key) == "stands" and not row.get("counted_as")]


def items_of(fields):
    return [(seized["substance"], seized["amount"]) for seized in fields["items"]]


def read_cells(table):
    rows = list_counting(dict(zip(table[0], line, strict=False)) for line in table[1:])
    columns = [(f"items[{number}].substance", f"items[{number}].amount") for number in range(2)]
    return [[(row[drug], row[amount]) for drug, amount in columns if row.get(drug)] for row in rows]


def read_csv(path):
    text = path.read_text("utf-8-sig")
    return read_cells([*csv.reader(io.StringIO(text), delimiter=";" if ";" in text[:40] else ",")])


def read_workbook(path):
    with path.open("rb") as stream:
        return read_cells(read_first_sheet(stream))


def read_jsonl(path):
    return [items_of(row["fields"]) for row in list_counting(map(json.loads, path.read_text().splitlines()))]


def read_map(path):
    features = json.loads(path.read_text())["features"]
    return [items_of(row) for row in list_counting(feature["properties"] for feature in features)]


def read_i2(path):
    """It has no amounts. The row of the report that counts has the event's own id, and each report has a plate."""
    rows = csv.DictReader(io.StringIO(path.read_text("utf-8-sig")))
    return [
        [] for _ in {row["Record"] for row in rows if row["Entity 1 identity"].startswith(f"Event {row['Record']}")}
    ]


def read_unodc(path):
    """It does not say which rows are of one seizure, so the command's count stands in."""
    rows = csv.DictReader(io.StringIO(path.read_text("utf-8-sig")))
    return [[(re.search("|".join(DRUGS), row["Drug/Substance"].lower())[0], row["Quantity Seized"]) for row in rows]]


READERS = {
    "csv": read_csv, "excel": read_csv, "xlsx": read_workbook, "jsonl": read_jsonl, "geojson": read_map,
    "i2": read_i2, "unodc": read_unodc,
}  # fmt: skip


def read_statistics(history, query, purpose):
    (by_drug,), (by_month,) = (history.read(f"stats {query} {purpose} --by {by}") for by in ("substance", "month"))
    grams = {row["key"]: Decimal(row["mass_g"]) for row in by_drug["rows"]}
    return +Counter(seizures=sum(row["count"] for row in by_month["rows"]), **grams)


def compare(name, totals, statistics, left_out):
    """Yield a complaint unless the totals equal the statistics, or lack no more seizures than the output has said."""
    lacking = statistics["seizures"] - totals["seizures"]
    is_explained = totals <= statistics and 0 < lacking <= left_out
    if totals != statistics and not is_explained:
        yield f"{name}: {dict(totals)} and {left_out} left out, but stats has {dict(statistics)}"


def compare_table(history, query, options, format_, statistics):
    line = f"export table type:seizure {query} {options} --format {format_}"
    Path("table").unlink(missing_ok=True)
    (said,) = history.read(line)
    totals = add_up(READERS[format_](Path("table")), query)
    if format_ == "unodc":
        totals = +Counter({**totals, "seizures": said["records"]})
    if format_ == "i2":
        statistics = +Counter(seizures=statistics["seizures"])
    assert said["unreviewed_left_out"] == said.get("coverage", {}).get("unreviewed", 0)
    if format_ == "unodc" and "--sealed" in options:
        left_out = 0
    elif said["is_sealed_counted"]:
        left_out = sum(said[key] for key in _LEFT_OUT)
    else:
        left_out = len(history.owners)
    yield from compare(line, totals, statistics, left_out)


def compare_feed(history, purpose, statistics):
    rows = {row["id"]: row for page in history.read(f"changes --own {purpose}") for row in page["rows"]}.values()
    totals = add_up([items_of(row["fields"]) for row in list_counting(rows, "status")], "")
    yield from compare(f"the feed {purpose}", totals, statistics, sum(row["cause"] == "unreviewed" for row in rows))


def compare_library(query, purpose, statistics):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE, why="case 7" if purpose else "")
    words = query.replace("'", "")
    rows, name = client.find(f"type:seizure {words}"), f"the library, {query} {purpose}"
    totals = add_up([items_of(row["fields"]) for row in list_counting(rows, "status")], query)
    yield from compare(name, totals, statistics, rows.doubts.get("unreviewed", 0))
    grams = {row["key"]: row["mass_g"] for row in client.stats(words, allow="without-marked")}
    yield from compare(f"{name}, its statistics", +Counter(seizures=statistics["seizures"], **grams), statistics, 0)


def list_differences(history, queries):
    """Every format gets some of the queries, and the two ways to select get them all."""
    other_formats = [format_ for format_ in FORMATS if format_ not in ("jsonl", "unodc")]
    for number, query in enumerate(queries):
        purpose = PURPOSE if number % 3 else ""
        statistics = read_statistics(history, query, purpose)
        for format_ in ("jsonl", "unodc", other_formats[number % len(other_formats)]):
            for sealed in ("--sealed", ""):
                yield from compare_table(history, query, f"{purpose} {sealed}", format_, statistics)
        yield from compare_library(query, purpose, statistics)
        if not query:
            yield from compare_feed(history, purpose, statistics)


def test_every_format_is_read() -> None:
    assert READERS.keys() == FORMATS.keys()


@pytest.mark.slow
@pytest.mark.history
@pytest.mark.live
@pytest.mark.parametrize("seed", range(1, 9))
def test_every_output_adds_up_to_the_statistics_or_says_why_not(seed, tmp_path):
    """With an even seed, the node runs while it is read."""
    is_running = seed % 2 == 0
    queries = ["", "", *(f"'\"{place}\"'" for place in PLACES), *FILTERS, "'\"Boysun\"' region:UZ-SU"]
    if seed == 1:  # continuous integration has little time
        queries = queries[1:4] + queries[6:9]
    with chdir(tmp_path):
        with agreed_purpose("case 7"), some_months_ago():
            history = SeizureHistory(seed, 6)
        with running("mia-hq") if is_running else nullcontext(), unlocked("Karimov", has_cache=is_running):
            differences = [*list_differences(history, queries)]
            (whole,) = history.read(f"export whole.jsonl --sealed {PURPOSE}")
    assert not differences, "\n".join([*history.lines, *differences])
    assert whole["unreviewed_left_out"] == len(history.overdue - history.erased), "\n".join(history.lines)
    assert any(re.match(r"\w+: same .*: 0 ", line) for line in history.lines), "no seizure is joint"
