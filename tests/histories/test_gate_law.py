"""What the gate shows is what an addressee and an outsider find, and a script without --allow causes no risk."""

import json
import os
import random
import re
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path

import pytest

from tests.support.command_table import list_writing_commands
from tests.support.record_examples import add_example
from tests.support.sealed_town import Person, prompted
from tests.support.sealed_town import town as town
from tests.support.writing_cases import CASES, CONFLICT, MAP, TABLE

SEED = int(os.environ.get("HAMKOR_TEST_SEED") or 0)
PLATE = re.compile(r"\d\d[A-Z]\d{3}[A-Z]{2}")
OBSERVERS = {"addressee": ("Tosheva", "scc-hq"), "outsider": ("Aliyev", "imt-4")}
PROTECTIONS = ("", "handling.tlp=AMBER", "--to scc-hq")
SILENT_ENDS = ("status=test", "kind=cancel", "headline=Car", "handling.review_at=2020")
WANTED_MAP = (
    '[fields]\n"wanted.plate" = "plate"\nto = { value = "scc-hq" }\ninstruction = "note"\n[options]\nkey = "no"\n'
)


class Reviewer(Person):
    """Agrees to everything, and keeps the reviews. Offers get either answer."""

    def __init__(self, chance):
        self.chance, self.heads, self.questions, self.answers = chance, [], [], []

    def review(self, review):
        self.heads += (notice.text for notice in review.head)
        return True

    def offer(self, question, *, default):
        return self.chance.random() < 0.5

    def check(self, checklist):
        rows = [row._replace(is_ticked=self.chance.random() < 0.7) for row in checklist.rows]
        ticked = checklist._replace(rows=rows)
        return ticked if ticked.is_complete else checklist

    def agree(self, question, *, default):
        return True

    def choose(self, question, options):
        return 0

    def list_plates(self, start):
        return {plate for text in self.heads if text.startswith(start) for plate in PLATE.findall(text)}


def list_wanted(town, place, purpose="--why check"):
    return {*PLATE.findall(town.run(f"wanted {purpose or '--allow without-marked'}", *place)[1])}


def observe_wanted(town):
    town.carry("mia-hq", "scc-hq", "imt-4")
    return {who: list_wanted(town, place) for who, place in OBSERVERS.items()}


def check_wanted_is_as_shown(town, reviewer, before, after):
    lost = {who: before[who] - after[who] for who in OBSERVERS}
    for_all, for_some = (
        reviewer.list_plates("Will no longer be wanted:"),
        reviewer.list_plates("Will no longer be wanted for"),
    )
    observed = lost["addressee"] | lost["outsider"]
    assert observed <= for_all | for_some
    if others := (for_all | for_some) - observed:  # a marked alert does not stand in for one that everybody reads
        assert not others & list_wanted(town, OBSERVERS["outsider"], "")
        assert others <= after["addressee"]
    assert for_some <= after["addressee"]
    gained = reviewer.list_plates("Will be wanted:")
    assert after["addressee"] - before["addressee"] <= gained <= after["addressee"]


@dataclass
class Command:
    line: str
    named: set = field(default_factory=set)  # the plates whose search it may end
    word: str = ""  # a text that it writes


class History:
    """Karimov works carelessly on alerts, reports and a wanted list."""

    def __init__(self, town, seed):
        self.town, self.chance, self._numbers = town, random.Random(seed), count(101)
        self.rows, self.editions, self.plates = {}, [], []
        self.listed = set()  # all plates that the list has had
        Path("map.toml").write_text(WANTED_MAP)
        self.list_readers = self.chance.choice(["", "--to scc-hq"])

    def new_plate(self):
        if self.plates and self.chance.random() < 0.1:
            return self.chance.choice(self.plates)
        self.plates.append(f"01A{next(self._numbers)}BC")
        return self.plates[-1]

    def new_word(self):
        return "Zor" + "".join("bdfgklmnpr"[int(digit)] + "a" for digit in str(next(self._numbers)))

    def list_alerts(self):
        rows = [*self.find("type:alert"), *self.find("type:alert status:retracted")]
        return [row for row in rows if row["fields"]["kind"] != "cancel"]

    def find(self, words, by="Karimov", at="mia-hq"):
        return self.town.json(f"find {words} --why check --limit 200", by, at)["hits"]

    def find_text(self, word, *place):
        """A search also finds similar spellings."""
        return [row for row in self.find(word, *place) if word in json.dumps(row["fields"])]

    def send(self):
        targets, word = (
            " ".join(f"targets+={self.new_plate()}" for _ in range(self.chance.randint(0, 2))),
            self.new_word(),
        )
        targets = targets.replace("targets+=", "targets[]=") or f"headline={self.new_plate()}"
        protection = self.chance.choice(PROTECTIONS)
        return Command(
            f"add alert kind=alert status=actual to=scc-hq instruction={word} tags=all {targets} {protection}",
            word=word,
        )

    def change_alert(self):
        if not (alerts := self.list_alerts()):
            return self.send()
        alert = self.chance.choice(alerts)
        id_, fields, word = alert["id"], alert["fields"], self.new_word()
        own = {*PLATE.findall(json.dumps(fields.get("targets") or fields))}
        earlier_ids = {row["id"] for row in self.town.json(f"show {id_} --why check", "Karimov").get("follows", ())}
        inherited = {
            plate for row in alerts if row["id"] in earlier_ids for plate in PLATE.findall(json.dumps(row["fields"]))
        }
        one = self.chance.choice(sorted(own) or ["01A999ZZ"])
        assigned = own if fields.get("targets") else set()
        return self.chance.choice([
            Command(f"alert send --update {id_} --target {self.new_plate()} {word}", word=word),
            Command(f"alert send --update {id_} --drop-target {one} {word}", {one}, word),
            Command(f"alert send --update {id_} --sealed {word}", word=word),
            Command(f"alert send --update {id_} --headline Car {word}", word=word),
            Command(f"alert cancel {id_} {word}", own, word),
            Command(f"alert cancel {id_} --undo"),
            Command(f"retract {id_} wrong", own - inherited),
            Command(f"retract {id_} --undo"),
            Command(f"erase {id_} --reason expired", own - inherited),
            Command(f"fix {id_} targets={self.new_plate()}", assigned),
            Command(f"fix {id_} targets+={self.new_plate()}"),
            Command(f"fix {id_} {self.chance.choice(SILENT_ENDS)}"),
            Command(f"fix {id_} handling.tlp=AMBER"),
            Command(f"retract --where {one} wrong --expect 50", {one}),
            Command(f"fix --where {one} targets={self.new_plate()} --expect 50", {one}),
            Command(f"fix --where tag:all instruction+={word} --expect 50", word=word),
        ])  # fmt: skip

    def edition(self):
        for number in self.chance.sample(range(1, 6), 2):
            self.rows[number] = self.chance.choice([None, (self.new_plate(), "Stop"), (self.new_plate(), "Stop")])
        rows = {number: row for number, row in self.rows.items() if row} or {9: (self.new_plate(), "Stop")}
        self.editions.append(name := f"list{len(self.editions)}.csv")
        Path(name).write_text(
            "no,plate,note\n" + "".join(f"{number},{plate},{note}\n" for number, (plate, note) in rows.items())
        )
        self.listed |= {plate for plate, _note in rows.values()}
        return Command(
            f"import {name} --type alert --map map.toml --source cars --whole {self.list_readers}", {*self.listed}
        )

    def undo(self):
        status, out, _err = self.town.run("import --list --json", "Karimov")
        if status:
            return self.edition()
        edition = self.chance.choice(json.loads(out)["editions"][:2])
        return Command(f"import --undo {edition['id']}", {*self.plates} if edition["changed"] else {*self.listed})

    def draw(self):
        return self.chance.choices([self.send, self.change_alert, self.edition, self.undo], [3, 9, 2, 1])[0]()


def play(town, seed, steps):
    history = History(town, seed)
    before, signed_count = observe_wanted(town), 0
    for _step in range(steps):
        command, reviewer = history.draw(), Reviewer(history.chance)
        is_script = history.chance.random() < 0.5
        why = "--why check" if command.line.startswith(("fix", "retract", "alert send", "import")) else ""
        if is_script:
            status, _out, said = town.run(f"{command.line} --yes {why}", "Karimov")
        else:
            with prompted(reviewer), pytest.MonkeyPatch.context() as patched:
                patched.setattr("node.cli.terminal.session.TerminalSession.default_purpose", lambda _session: "check")
                status, _out, said = town.run(command.line, "Karimov")
        after = observe_wanted(town)
        try:
            assert status in (0, 1, 2), said
            is_public = bool(command.word and history.find_text(command.word, *OBSERVERS["outsider"]))
            if status == 2:
                assert (after, is_public) == (before, False), "a refusal has signed something"
            elif is_script:
                assert all(before[who] - after[who] <= command.named for who in OBSERVERS), (
                    "an unnamed search has ended"
                )
                is_secret = command.word and any(row.get("sealed") for row in history.find_text(command.word))
                assert not (is_public and is_secret), "one text is sealed and public"
            else:
                check_wanted_is_as_shown(town, reviewer, before, after)
                if readers := [
                    text for text in reviewer.heads if command.word and re.match("Every agency|who will", text)
                ]:
                    assert is_public == any(text.startswith("Every agency") for text in readers)
        except AssertionError as error:
            error.add_note(f"seed {seed}: {command.line}\n{said}\n{reviewer.heads}")
            raise
        before, signed_count = after, signed_count + (status != 2)
    assert signed_count > steps // 3


@pytest.mark.parametrize("number", [0, *(pytest.param(number, marks=pytest.mark.medium) for number in (1, 2))])
def test_a_short_history(town, number):
    play(town, SEED * 100 + number, 20 if number else 6)


@pytest.mark.slow
@pytest.mark.parametrize("number", range(10, 14))
def test_a_long_history(town, number):
    play(town, SEED * 100 + number, 50)


def read_as_outsider(town):
    Path("all.jsonl").unlink(missing_ok=True)
    town.run("export all.jsonl --format jsonl --sealed --why check", *OBSERVERS["outsider"])
    return Path("all.jsonl").read_text() if Path("all.jsonl").exists() else ""


@pytest.mark.slow
@pytest.mark.parametrize("command", sorted(list_writing_commands()))
def test_every_writing_command_has_the_effects_that_it_shows(town, command):
    chance = random.Random(f"{SEED} {command}")
    Path("table.csv").write_text(TABLE)
    Path("map.toml").write_text(MAP)
    for case in (case for case in CASES[command] if case.first != CONFLICT):
        protection = chance.choice(PROTECTIONS)
        ids = {name: add_example(town, case.type, f"{case.more} {protection} --yes") for name in ("id", "other")}
        if case.first:
            town.run(re.sub(r"\{(id|other)\}", lambda match, ids=ids: ids[match[1]], case.first[0]), case.first[1])
        before, readable, reviewer = observe_wanted(town), read_as_outsider(town), Reviewer(chance)
        with prompted(reviewer), pytest.MonkeyPatch.context() as patched:
            patched.setattr("node.cli.terminal.session.TerminalSession.default_purpose", lambda _session: "check")
            status, _out, said = town.run(
                re.sub(r"\{(id|other)\}", lambda match, ids=ids: ids[match[1]], case.line), case.by
            )
        after = observe_wanted(town)
        assert "QuestionOrderError" not in said
        if status in (0, 1):
            check_wanted_is_as_shown(town, reviewer, before, after)
        is_sealed = any(text.startswith("who will") for text in reviewer.heads)
        if status == 2 or (is_sealed and not re.search("Every agency|imt-4", " ".join(reviewer.heads))):
            assert read_as_outsider(town) == readable, (case.line, protection)
