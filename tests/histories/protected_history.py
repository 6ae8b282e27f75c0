"""Draws a history whose commands can be typed twice: all plain, and with each record and comment protected somehow."""

import random
from dataclasses import dataclass, field
from itertools import pairwise, product

UNITS = {"Karimov": "mia-hq", "Tosheva": "scc-hq"}  # both work at the node mia-hq
OTHER = {"Karimov": "Tosheva", "Tosheva": "Karimov"}
PLAIN, MARKED, FOR_NODE, FOR_OFFICER = LEVELS = range(4)  # Karimov reads all four
_SYLLABLES = ["".join(pair) for pair in product("bdlmnrst", "aiu")]
_STEPS = (  # whether the record is the officer's own, its type, and the command
    (True, "seizure", "fix {id} place={word}"),
    (False, "seizure", "fix {id} place={word}"),  # a proposal
    (True, "seizure", "tag {id} {word}"),
    (True, "seizure", "attach {id} photo.txt --name {word}.txt"),
    (True, "person", "retract {id} {word} --keep-text"),
    (False, "rfi", "reply {id} {word}"),
    (False, "rfi", "rfi ack {id}"),
    (False, "alert", "alert ack {id} text={word}"),
    (False, "alert", "alert sighting {id} stopped --place {word} --at 2026-03-05T10:00"),
    (True, "evidence", "evidence give {id} --to {unit} --seal {word} --mass 10"),
    (False, "evidence", "evidence result {id} --substance heroin --left 9 --used 1 --report {word}"),
    (True, "asset", "asset move {id} --unit {unit} --reason {word}"),
    (False, "sop", "sop ack {id}"),
)


@dataclass
class Action:
    """A command. `{N}` in it stands for the id that action N has written."""

    officer: str
    line: str
    level: int = PLAIN
    type: str = ""  # of the record that it creates
    protection: str = ""  # what the command gets in the second history
    other_way: str = ""  # what an officer tries next if the command is refused there; the plain history follows suit


@dataclass
class History:
    draw: random.Random
    actions: list[Action] = field(default_factory=list)
    words: dict[str, int] = field(default_factory=dict)  # each with the level at which it was first written
    names: list[str] = field(default_factory=list)  # of the persons that may be joined
    taken_steps: set[tuple[int, str]] = field(default_factory=set)

    def word(self, level, *, is_plate=False):
        count = len(self.words)
        word = f"01Z{count:03}ZZ" if is_plate else f"Zu{_SYLLABLES[count // 24]}{_SYLLABLES[count % 24]}r"
        self.words[word] = level
        return word

    def pick(self, *types, by=None):
        numbers = [n for n, made in enumerate(self.actions) if made.type in types and by in (None, made.officer)]
        return self.draw.choice(numbers) if numbers else None

    def add(self, officer, type_name, level, fields):
        line = f"add {type_name} {fields} --yes"
        self.actions.append(Action(officer, line, level, type_name, _protect(officer, level)))
        return len(self.actions) - 1

    def do(self, officer, line, protection=""):
        self.actions.append(Action(officer, line, protection=protection))

    def link(self, officer, command, first, second, more=""):
        """Link from either side, whatever is protected."""
        line, other_way = (f"{command} {{{a}}} {{{b}}} {more}" for a, b in ((first, second), (second, first)))
        self.actions.append(Action(officer, line, other_way=other_way))

    def seizure(self, officer, level, day, plate, counting):
        items = "".join(
            f" items[{n}].substance={drug} items[{n}].form=powder items[{n}].unit=g"
            f" items[{n}].amount={self.draw.randint(100, 9000)}"
            for n, drug in enumerate(self.draw.sample(["heroin", "opium", "cocaine"], self.draw.randint(1, 2)))
        )
        region = self.draw.choice(["UZ-SU", "UZ-XO"])
        fields = f"seized_at=2026-03-0{day}T1{self.draw.randrange(9)}:00 region={region} place={self.word(level)}"
        return self.add(officer, "seizure", level, f"{fields} vehicles[]={plate} counting_agency={counting}{items}")

    def seize(self, officer, level):
        """Report a seizure. The other agency may report it too, and each may then say that it is the same or not."""
        day, agency = self.draw.randint(1, 5), UNITS[officer][:3]
        other_level = self.draw.choice(LEVELS)
        if other_level < FOR_NODE <= level:  # a plain report always counts in place of a sealed one: see the manual
            level, other_level = other_level, level
        is_joint = self.draw.random() < 0.8
        plate = self.word(min(level, other_level) if is_joint else level, is_plate=True)
        first = self.seizure(officer, level, day, plate, agency)
        if is_joint:
            second = self.seizure(OTHER[officer], other_level, day, plate, agency)
            answers = self.draw.choice([("", ""), ("", ""), ("",), ("--no",), ("", "--no"), (), ()])
            for speaker, answer in zip(self.draw.sample([*UNITS], 2), answers, strict=False):
                self.link(speaker, "same", first, second, answer)

    def join_persons(self):
        """Enter one man three times, with an alert on each name, and let the agencies join or part the records."""
        records = []
        for officer in ("Karimov", "Tosheva", self.draw.choice([*UNITS])):
            level, alert_level = self.draw.choice(LEVELS), self.draw.choice(LEVELS)
            name = f"{self.word(min(level, alert_level))} {self.word(min(level, alert_level))}"
            self.names.append(name)
            records.append(self.add(officer, "person", level, f"'names={name}' date_of_birth=1979"))
            fields = f"kind=alert status=actual to={UNITS[OTHER[officer]]} instruction={self.word(alert_level)}"
            self.add(officer, "alert", alert_level, f"{fields} 'targets={name}'")
        for first, second in pairwise(records):
            answers = self.draw.choice([("",), ("",), ("", ""), ("", "--no")])
            for speaker, answer in zip(self.draw.sample([*UNITS], 2), answers, strict=False):
                self.link(speaker, "same", first, second, answer)

    def create(self, officer, level):
        to, text = UNITS[OTHER[officer]], self.word(level)
        seizure, task = self.pick("seizure"), f" kind=task officer={OTHER[officer]}"
        type_name, fields = self.draw.choice([
            ("alert", f"kind=alert status=actual to={to} instruction={text} targets={self.word(level, is_plate=True)}"),
            ("rfi", f"to={to} urgency=routine question={text}" + task * (len(self.actions) % 2)),
            ("case", f"title={text}"),
            ("person", f"names={text} handling.review_at=2026-01-05"),
            ("evidence", f"exhibit_no={len(self.actions)} object={text} record={{{seizure}:.9}}"),
        ])  # fmt: skip
        number = self.add(officer, type_name, level, fields)
        if type_name == "evidence" and level <= (inherited := self.actions[seizure].level):
            exhibit = self.actions[number]  # nobody thinks of protecting it, and it must follow its seizure
            exhibit.level, exhibit.protection, self.words[text] = inherited, "", inherited

    def organise(self, officer, level):
        """Write one of the records that have only a board of their own."""
        unit, text = UNITS[officer], self.word(level)
        area = "area.point.latitude=38.41 area.point.longitude=67.96 area.radius_m=900"
        window = f"window.from=2036-03-1{self.draw.randrange(3)}T10:00 window.to=2036-03-14T10:00"
        type_name, fields = self.draw.choice([
            ("asset", f"serial={text} kind=radio holder_unit={unit}"),
            ("roster", f"unit={unit} officer={text}"),
            ("sitrep", f"unit={unit} period.from=2026-03-01T08:00 period.to=2026-03-02T08:00 narrative={text}"),
            ("sop", f"title={text} version=1 to=mia-hq,scc-hq"),
            *[("operation", f"kind=search {window} {area} lead_unit={unit} narrative={text}")] * 2,
        ])  # fmt: skip
        self.add(officer, type_name, level, fields)

    def comment(self, officer, level):
        record = self.pick("seizure", "alert", "rfi", "case", "person")
        record_level = self.actions[record].level
        is_sealed = record_level < FOR_NODE <= level
        protection = _protect("Tosheva", level) if is_sealed else ""
        word = self.word(level if is_sealed else record_level, is_plate=self.draw.random() < 0.5)
        self.do("Tosheva" if is_sealed else officer, f"comment {{{record}}} 'seen {word}' --yes", protection)
        if self.draw.random() < 0.2:
            self.do(self.actions[-1].officer, f"retract {{{len(self.actions) - 1}}} mistaken")

    def relate(self, officer, _level):
        case, member = self.pick("case"), self.pick("seizure", "person", "alert", "rfi")
        if case is not None and self.draw.random() < 0.7:
            is_on_case = self.actions[case].level >= max(MARKED, self.actions[member].level)  # as `add_to_case` does
            line = (
                f"{{{case}}} {{{member}}} --relation includes"
                if is_on_case
                else f"{{{member}}} {{{case}}} --relation part_of"
            )
            self.do(officer, f"link {line}")
        elif (other := self.pick("seizure", "person")) != member:
            self.link(officer, "link", member, other, "--relation relates_to")

    def change(self, officer, _level):
        """Write a step, which is protected as its record is."""
        is_own, type_name, line = self.draw.choice(_STEPS)
        record = self.pick(type_name, by=officer if is_own else OTHER[officer])
        if record is not None and (record, line) not in self.taken_steps:
            self.taken_steps.add((record, line))
            word = self.word(self.actions[record].level)
            self.do(officer, line.format(id=f"{{{record}}}", word=word, unit=UNITS[OTHER[officer]]))


def _protect(officer, level):
    if level == FOR_OFFICER:  # what Karimov seals is for his node too, unless it is RED
        return "--to Karimov" if officer == "Tosheva" else "handling.tlp=RED --to Tosheva"
    return ("", "handling.tlp=AMBER", "--to mia-hq,scc-hq")[level]


def draw_history(seed, length):
    history = History(random.Random(seed))
    kinds = [history.seize, history.create, history.organise, history.comment, history.relate, history.change]
    history.add("Tosheva", "case", level := history.draw.choice(LEVELS), f"title={history.word(level)}")
    for act in (history.seize, *history.draw.choices(kinds, [3, 5, 3, 4, 4, 9], k=length)):
        act(history.draw.choice([*UNITS]), history.draw.choice(LEVELS))
    history.join_persons()
    return history
