"""People are hired, move and leave in the middle of a history, and the past must stay as it was (law 1).

No model is involved: the outputs of a node are read before and after each event, and compared with each other.
"""

import csv
import random
import shlex
from dataclasses import dataclass
from pathlib import Path

from tests.histories.machine import ACTIONS
from tests.histories.model import HOME
from tests.histories.officers import PURPOSE, Officers
from tests.support.sealed_town import OFFICERS

EVENTS = ("hire", "move", "move", "promote", "demote", "rename", "replace_key", "leave", "dissolve", "remove_agency")
UNITS = {"mia": ("mia-hq", "imt-4", "imt-5"), "scc": ("scc-hq", "imt-4", "imt-5"), "sss": ("sss-hq", "imt-5")}
NODES = ("mia-hq", "scc-hq", "imt-4")


@dataclass
class Person:
    file: str  # the stem of the key file and the card
    agency: str
    unit: str
    node: str  # where they write


class Personnel:
    """The people of a town, and the events that happen to them. All events are signed at mia-hq."""

    def __init__(self, town, draw, log):
        self.town, self.draw, self.log = town, draw, log
        self.people = [
            Person(name, agency, unit, HOME.get(name, "mia-hq"))
            for agency, officers in OFFICERS.items()
            for name, unit in officers.items()
        ]
        self.agencies = sorted(OFFICERS)
        self.written_in = {}  # id -> the unit of its author, as their node knew it then

    # -- events -----------------------------------------------------------------------------------

    def hire(self):
        agency = self.draw.choice(self.agencies)
        person = Person(f"New{len(self.log)}", agency, self.draw.choice(UNITS[agency]), self.draw.choice(NODES))
        self._type(f"certify {self.town.card(person.file, agency, person.unit)}", agency)
        self.people.append(person)

    def move(self):
        person = self.draw.choice(self.people)
        person.unit = self.draw.choice([unit for unit in UNITS[person.agency] if unit != person.unit])
        self._certify(person, f"--unit {person.unit}")

    def promote(self):
        self._certify(self.draw.choice(self.people), "--role coordinator")

    def demote(self):
        """Karimov stays a coordinator: his orders to erase would lapse, which `certify` announces."""
        if people := [person for person in self.people if not person.file.startswith("Karimov")]:
            self._certify(self.draw.choice(people), "--role officer")

    def rename(self):
        self._certify(self.draw.choice(self.people), f"--name Other{len(self.log)}")

    def replace_key(self):
        person = self.draw.choice(self.people)
        new_file = f"{person.file}-{len(self.log)}"
        for command in self.town.json(f"rekey -o {new_file}.key", person.file)["commands"]:
            self._type(shlex.join(shlex.split(command)[1:-2]), person.agency)
        person.file = new_file

    def leave(self):
        if len(self.people) > 2:
            self._revoke(self.draw.choice(self.people))

    def dissolve(self):
        unit = self.draw.choice(self.people).unit
        if len(staff := [person for person in self.people if person.unit == unit]) < len(self.people):
            for person in staff:
                self._revoke(person)

    def remove_agency(self):
        if "sss" in self.agencies and any(person.agency != "sss" for person in self.people):
            self.log.append("the council removes sss")
            self.town.decide("remove sss")
            self.agencies.remove("sss")
            self.people = [person for person in self.people if person.agency != "sss"]

    def _certify(self, person, options):
        self._type(f"certify {person.file}.card {options}", person.agency)

    def _revoke(self, person):
        key = self.town.json(f"officer card {person.file}.card")["key"]
        self._type(f"revoke {key} --reason left --yes --allow void", person.agency)
        self.people.remove(person)

    # -- work between the events ------------------------------------------------------------------

    def work(self):
        """Let somebody seize something and register it, and let two people ask, answer, give and take."""
        first, second = self.draw.choice(self.people), self.draw.choice(self.people)
        self._write(first, "add seizure seized_at=2026-03-14 region=UZ-SU items='opiy 3 kg kukun' --yes")
        exhibit = self._write(first, f"add evidence exhibit_no=E{len(self.log)} object=bag --yes")
        question = self._write(first, f"rfi new --to {second.unit} --yes 'Who owns it?'")
        if first.unit != second.unit:
            self._write(first, f"evidence give {exhibit} --to {second.unit} --seal 1 --mass 10")
            self.town.carry(first.node, second.node)
            self._write(second, f"rfi reply {question} nobody")
            if self.draw.random() < 0.7:
                self._write(second, f"evidence take {exhibit} --seal 1 --mass 10")

    def _write(self, person, line):
        self.log.append(f"{person.file} at {person.node}: {line}")
        entry_id = self.town.json(line, person.file, person.node)["ids"][0]
        self.written_in[entry_id] = person.unit
        return entry_id

    def _type(self, line, agency):
        self.log.append(f"{agency}: {line}")
        self.town.ok(line, agency)

    def carry_everywhere(self):
        self.town.carry("imt-4", "mia-hq")
        self.town.carry("scc-hq", "mia-hq")
        self.town.carry("mia-hq", "scc-hq", "imt-4")


ABOUT_TODAY = ("author", "custody.alarms")  # such as that an exhibit's holder has no officers left


def read_past(town, node, units):
    """Return what a node says of who seized, wrote, answered, acknowledged and holds what, also for these units."""

    def ask(line):
        return town.json(f"{line} {PURPOSE}", at=node)

    def place(author):
        return author["key"], author["agency"], author["unit"]

    def sides(move):
        return [side and (side["id"], place(side["author"])) for side in (move["give"], move["take"])]

    Path("table").unlink(missing_ok=True)
    town.run(f"export table --format csv --sealed {PURPOSE}", at=node)
    table = list(csv.DictReader(Path("table").read_text("utf-8-sig").splitlines()))
    entries = [entry for entry in ask("log --limit 1000")["entries"] if entry["kind"] in ("record", "step", "sealed")]
    return {
        "authors": {entry["id"]: place(entry["author"]) for entry in entries},
        "figures": ask("stats --by agency")["rows"],
        "figures of units": {unit: ask(f"stats unit:{unit}")["rows"] for unit in units},
        "searches": {
            unit: sorted(row["id"] for row in ask(f"find unit:{unit} --limit 1000")["hits"]) for unit in units
        },
        "answers": {
            row["id"]: [(unit["unit"], unit["answer"]) for unit in row.get("units", ())]
            for row in ask("rfi list")["rows"]
        },
        "acknowledgements": {
            row["id"]: [(unit["unit"], unit["acknowledged_ms"]) for unit in row.get("units", ())]
            for row in ask("alert list")["rows"]
        },
        "exhibits": {
            row["id"]: [(sides(move), move["doubt"], move.get("taker_holds")) for move in row.get("moves", ())]
            for row in ask("evidence list")["rows"]
        },
        "export": [{name: cell for name, cell in row.items() if name not in ABOUT_TODAY} for row in table],
    }


def play(number, *, actions=30, events=EVENTS * 2):
    """Play a history from a seed: the officers' usual work, and then the events in a random order with more work."""
    draw, officers = random.Random(number), Officers()
    town, staff = officers.town, Personnel(officers.town, draw, officers.log)
    weights = {action: weight for action, weight in ACTIONS.items() if action != "revoke"}
    for action in (
        "add_seizure",
        "send_alert",
        "ask",
        "register_exhibit",
        *draw.choices([*weights], [*weights.values()], k=actions),
    ):
        getattr(officers, action)(draw, draw.choice(sorted(HOME)))
        if draw.random() < 0.4:
            officers.carry(*draw.sample(NODES, 2))
    units = set()  # in which anybody has served; a search refuses any other
    for event in draw.sample(events, len(events)):
        units |= {person.unit for person in staff.people}
        staff.work()
        staff.carry_everywhere()  # so that no revocation makes anything void
        node = draw.choice(NODES)
        before = read_past(town, node, units)
        getattr(staff, event)()
        staff.carry_everywhere()
        if draw.random() < 0.3:
            town.ok("reindex", at=node)
        after = read_past(town, node, units)
        for output, past in before.items():
            assert after[output] == past, "\n".join([f"{event} changed the {output} at {node}", *officers.log])
        assert {entry_id: after["authors"][entry_id][2] for entry_id in staff.written_in} == staff.written_in
