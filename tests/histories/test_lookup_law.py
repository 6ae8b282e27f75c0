"""Law 4 for look-ups: every front end gives the same records, and a terminal changes only the layout.

No model says what a look-up finds. Careless officers write about a few people, cars and phones, and the terminal, a
pipe, --json, --format ids, the page and the library are compared with each other.
"""

import random
import re
import shlex
from contextlib import chdir, contextmanager, nullcontext
from pathlib import Path
from unittest.mock import patch

import pytest

import hamkor
from node.cli.parsing.reading_commands import READING
from node.client import connection
from node.text.record_state import is_alert_in_force
from tests.histories.answers import _at_terminal
from tests.histories.officers import PASSPHRASE
from tests.support.copied_keys import copy_with_keys
from tests.support.page_world import serving_officer
from tests.support.persons import PersonTown

pytestmark = [pytest.mark.slow, pytest.mark.history]
SPELLINGS = (
    ("Rahmonov Zafar", "RAKHMONOV ZAFAR", "Раҳмонов Зафар"),
    ("Xolmatov Jamshed", "Холматов Джамшед"),
    ("Saidov Rustam", "Саидов Рустам", "Saidov Rustam Aliyevich", "Saidov Rustam Olimovich"),
    ("Yusupov Anvar", "Anvar Yusupov"),
)
YEARS = ("1979", "1979", "1979", "1985", "")
NUMBERS = ("01A555BC", "75K917MA", "+998901112233")
OFFICERS = ("Karimov", "Tosheva")
PROTECTIONS = ("", "", "", "", "--to mia-hq,Tosheva", "handling.tlp=AMBER")
PURPOSE = "case 7"


class LookupHistory:
    def __init__(self, seed):
        self.draw, self.town = random.Random(seed), PersonTown()
        self.owners, self.persons, self.alerts, self.lines = {}, [], [], []

    def play(self, count):
        first = [self.add_person] * 4 + [self.join, self.send_alert] * 3
        actions = [self.add_person, self.join, self.send_alert, self.seize, self.add_owner, self.take_back]
        for act in (*first, *self.draw.choices(actions, [2, 3, 3, 2, 1, 1], k=count)):
            act()

    def write(self, line, officer=""):
        """Type a command, which may be refused. Return the id of what it has written, or ""."""
        officer = officer or self.draw.choice(OFFICERS)
        status, out, err = self.town.run(f"{line} --json", officer)
        self.lines.append(f"{officer}: {line}: {status} {out[:30]}")
        assert status in (0, 2), err
        ids = re.findall("[0-9a-f]{64}", out.partition('"notices"')[0]) if status == 0 else []
        self.owners |= dict.fromkeys(ids[:1], officer)
        return "".join(ids[:1])

    def name(self):
        return self.draw.choice(self.draw.choice(SPELLINGS))

    def person(self):
        return f"{self.name()} {self.draw.choice(YEARS)}".strip()

    def add(self, type_name, *fields):
        number = self.draw.choice(NUMBERS)
        own_field = {"vehicle": "plate", "phone": "msisdn"}.get(type_name)
        if not own_field and self.draw.random() < 0.6:
            fields = (*fields, f"{'phones' if number.startswith('+') else 'vehicles'}={number}")
        return self.write(f"add {type_name} {shlex.join(fields)} {self.draw.choice(PROTECTIONS)} --yes")

    def add_person(self):
        born = [f"date_of_birth={year}" for year in [self.draw.choice(YEARS)] if year]
        self.persons.append(self.add("person", f"names[0].name={self.name()}", *born))

    def seize(self):
        fields = "seized_at=2026-03-14", "region=Buxoro", "items=heroin 1 kg powder"
        self.add("seizure", *fields, f"suspects[0]={self.person()}")

    def add_owner(self):
        self.add("vehicle", f"plate={self.draw.choice(NUMBERS[:2])}", f"owner={self.person()}")

    def send_alert(self):
        target = self.draw.choice([self.person(), self.draw.choice(NUMBERS)])
        self.alerts.append(self.write(f"alert send --to mia-hq --target '{target}' Detain --yes"))

    def join(self):
        self.write(f"same {' '.join(self.draw.sample(self.persons, 2))} {self.draw.choice(['', '', '', '--no'])}")

    def take_back(self):
        record = self.draw.choice([*self.persons, *self.alerts])
        line = f"alert cancel {record} found" if record in self.alerts else f"retract {record} mistaken"
        self.write(line, self.owners[record])

    def list_queries(self, count):
        words = [self.draw.choice([self.person(), self.person(), self.draw.choice(NUMBERS)]) for _ in range(count)]
        return [f"{one} {self.draw.choice(['', '', '', 'type:alert', 'since:2020'])}".strip() for one in words]

    def ids_in(self, text):
        """Return the records whose lines a command has printed."""
        shorts = tuple(re.findall(r"(?m)^[0-9a-f]{7,}", text))
        return {record for record in self.owners if record.startswith(shorts)}


@contextmanager
def collecting_requests():
    """Yield the list of all that is asked of a stopped node, without what differs from run to run."""
    requests, ask = [], connection._Direct.ask

    def note_and_ask(node, op, **fields):
        # Only a person waits for the test of the connections. It reads no record.
        if op != "heard":
            requests.append((op, {name: value for name, value in fields.items() if name != "reading"}))
        return ask(node, op, **fields)

    with patch.object(connection._Direct, "ask", note_and_ask):
        yield requests


def run_with_and_without_terminal(town, line):
    """Return the status, output, notes and requests of both runs."""
    runs = []
    for surroundings in (_at_terminal("Karimov", 100), nullcontext()):
        environment = patch.dict("os.environ", NO_COLOR="1", HAMKOR_KEY="Karimov.key")
        with surroundings, environment, collecting_requests() as requests:
            runs.append((*town.run(line), requests))
        for path in Path().glob("out.*"):
            path.unlink()
    return runs


def ids_of(rows):
    return {row["id"] for row in rows}


def check_terminal(history, words, answer):
    matches, partial = ids_of(answer["hits"]), ids_of(answer.get("partial", ()))
    followed, linked = ids_of(answer.get("followed", {}).get("hits", ())), ids_of(answer.get("linked_alerts", ()))
    at_terminal, in_pipe = run_with_and_without_terminal(history.town, f"find {words}")
    assert at_terminal[0] == in_pipe[0]
    assert without_screen_arguments(at_terminal[3]) == without_screen_arguments(in_pipe[3])
    assert history.ids_in(at_terminal[1]) == matches | partial | followed | linked
    assert history.ids_in(in_pipe[1]) == matches | followed
    assert sum(map(int, re.findall(r"(?:Alert in force[a-z ]*|Possibly wanted): (\d+); --json", in_pipe[2]))) == len(
        linked
    )
    status, out, err = history.town.run(f"find {words} --format ids")
    assert (status, {*out.split()}) == (0 if matches else 1, matches)
    assert not re.search(r"Detain|[0-9a-f]{7}|\w+ov\b", err), "a log gets more than kinds and counts"


def check_library(client, words, answer):
    found = client.find(words)
    assert ids_of(found) == ids_of(answer["hits"])
    assert ids_of(found.partial) == ids_of(answer.get("partial", ()))
    for rows, expected in (
        (found.followed, answer.get("followed", {}).get("hits", ())),
        (found.linked_alerts, answer.get("linked_alerts", ())),
    ):
        assert {row["record"]["id"]: row["via"] for row in rows} == {row["id"]: row["via"] for row in expected}
    assert [notice for notice in found.notices if notice.kind == "empty"] == answer.get("why_empty", [])


def check_page(history, window, words, answer):
    def find_shown(screen, kinds):
        shorts = tuple(re.findall(rf'id="(?:{kinds})-([0-9a-f]{{7,}})"', screen))
        return {record for record in history.owners if record.startswith(shorts)}

    led = [*answer.get("followed", {}).get("hits", ()), *answer.get("linked_alerts", ())]
    address = window.send("/find", {"words": words})
    table, screen = window.get(f"{address}?list=1&all=1"), window.get(f"{address}?all=1")
    assert find_shown(table, "hit") == ids_of(answer["hits"])
    assert find_shown(table, "part") == ids_of(answer.get("partial", ()))
    assert find_shown(table, "alert|followed") == ids_of(led)
    # A subject's own screen sorts out the records of other people, but never an alert that the words lead to.
    alerts = ids_of(filter(is_alert_in_force, (*answer["hits"], *led)))
    assert alerts <= find_shown(screen, "alert|in-force")
    assert find_shown(screen, "alert|in-force") <= alerts | ids_of(answer.get("partial", ()))


def check_short_list(history, words, answer):
    """A limit cuts the list of matches, but loses no alert."""

    def list_alerts(one):
        rows = [*one["hits"], *one.get("older_alerts", ()), *one.get("linked_alerts", ())]
        return ids_of(filter(is_alert_in_force, [*rows, *one.get("followed", {}).get("hits", ())]))

    if "type:" not in words:  # the list of such a search says itself how many alerts it lacks
        assert list_alerts(history.town.json(f"find {words} --limit 1")) == list_alerts(answer)


def check_one_reading(history, words):
    def count_readings():
        return len(history.town.json("consultations", "Karimov")["rows"])

    before = count_readings()
    history.town.run(f"find {words} --why '{PURPOSE}'", "Karimov")
    assert count_readings() - before <= 1


@pytest.fixture
def folder(original_town, tmp_path):
    copy_with_keys(original_town, tmp_path)
    with chdir(tmp_path):
        yield


@pytest.mark.usefixtures("folder")
@pytest.mark.parametrize("seed", range(1, 9))
def test_all_front_ends_give_the_same_records(seed):
    history, led_count = LookupHistory(seed), 0
    history.play(12)
    client = hamkor.Client("mia-hq")
    with serving_officer("mia-hq", "Karimov", PASSPHRASE) as served:
        for words in history.list_queries(8):
            print(*history.lines, f"find {words}", sep="\n")  # pytest shows it if the test fails
            history.lines.clear()
            answer = history.town.json(f"find {words}")
            led_count += "followed" in answer or "linked_alerts" in answer
            check_terminal(history, words, answer)
            check_library(client, words, answer)
            check_page(history, served.window, words, answer)
            check_short_list(history, words, answer)
            check_one_reading(history, words)
    assert led_count, "the history is too dull"


# What follows the name of a command that needs more words.
ARGUMENTS = {
    "find": "Saidov Rustam", "show": "{record}", "history": "{record}", "who": "Karimov", "receipts": "{record}",
    "report": "2026-03 -o out.html", "export": "out.csv --format csv", "news": "--since 1d", "fetch": "{record}",
}  # fmt: skip
NOT_RUN = {"watch", "prove", "as-of", "checkpoint export"}  # they wait, or need a checkpoint
# A screen holds only so many rows. The node counts the others, which `test_same_answers.py` checks.
SCREEN_ARGUMENTS = {"limit", "updates_max", "open_max", "settled_max", "owed_max", "own_max", "brief", "named"}
SHORTENED = {"alert list", "evidence list", "rfi list", "rfi due", "news", "handover"}
SHORTENED |= {"find", "erased", "review", "review due", "hits", "consultations", "due"}
# These print something else in a pipe, on which released scripts rely.
OTHER_OUTPUT = {
    "log",  # a terminal gets the newest entries, and a pipe all
    "stats",  # a terminal also gets the total, for which each seizure must count once
    "news --since 1d",  # a terminal also lists what the unit itself has written
    "report 2026-03 -o out.html",  # a terminal gets the paper's figures, and a pipe the count of all records
}


def without_screen_arguments(requests):
    return [
        (op, {name: one for name, one in fields.items() if one and name not in SCREEN_ARGUMENTS})
        for op, fields in requests
    ]


@pytest.mark.medium
@pytest.mark.usefixtures("folder")
def test_a_terminal_does_not_decide_what_a_reading_command_asks_for():
    history, differing = LookupHistory(1), set()
    history.play(0)
    for name in sorted(READING - NOT_RUN):
        line = f"{name} {ARGUMENTS.get(name, '')}".format(record=history.alerts[0]).strip()
        at_terminal, in_pipe = (run[3] for run in run_with_and_without_terminal(history.town, line))
        if name in SHORTENED:
            at_terminal, in_pipe = map(without_screen_arguments, (at_terminal, in_pipe))
        if at_terminal != in_pipe:
            differing.add(line)
    assert differing == OTHER_OUTPUT
