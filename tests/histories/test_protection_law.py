"""Protection follows, and an addressee can act (law 6), for every writing command.

Karimov types each command without a thought of protection, on a record that is plain, marked or sealed in some way. A
command may be refused. Otherwise its result is judged where it arrives: Tosheva at scc-hq must find all that is
addressed to her and be able to do it, and Aliyev at imt-4 must see no protected word and no sealed id.
"""

import json
import re
from pathlib import Path
from typing import NamedTuple

import pytest

import hamkor
from tests.support.command_table import list_writing_commands
from tests.support.record_examples import example_words
from tests.support.sealed_town import PASSPHRASE
from tests.support.sealed_town import town as town

WHY = "--why 'case 7'"
GIVE = "evidence give {id} --to scc-hq --seal {word} --mass 10"
TRANSFER = "step {id} transfer to=scc-hq reason={word}"
EXHIBIT = "exhibit_no=1 object={word}"
ALERT = "add alert status=actual instruction={word}"
CASE = "title=Open"
ONLY_DATE = """handling:='{{"review_at": "2036-01-01"}}'"""
MAP = '[fields]\nexhibit_no = "no"\nobject = "what"\nrecord = "seizure"\n'
TEXT_FIELDS = {
    "alert": "instruction", "asset": "serial", "case": "title", "evidence": "object", "intel": "narrative",
    "person": "names", "rfi": "question", "seizure": "place", "sop": "title",
}  # fmt: skip
PROTECTIONS = {  # what the command that writes the record gets, and the readers who are then told
    "plain": ("", ""),
    "marked": ("handling.tlp=AMBER handling.codes=H1", ""),
    "sealed": ("--to scc-hq", ""),
    "told": ("--to mia-hq", "scc-hq"),
    "kept from the addressee": ("--to mia-hq", ""),
}


class Case(NamedTuple):
    """Commands, separated by semicolons, of which the last is under test. "T:" lets Tosheva type one.

    {id} is a protected record of the type, {plain} is an unprotected one, {last} is what the previous command wrote,
    and {word} is a word that is as secret as the protected record. Any record is addressed to mia-hq at first.
    """

    type: str
    lines: str
    is_refused: bool = False  # even if everything is plain


def linking(command, type_name):
    """Return the case of a command that writes a new record, which is linked to a protected one."""
    return [
        Case("case", f"{command} {example_words(type_name).replace('{', '{{').replace('}', '}}')} links[0].to={{id}}")
    ]


def answering(line, type_name):
    return [Case(type_name, f"fix {{id}} to=scc-hq; T:{line}")]


CASES = {
    "add": [
        Case("seizure", f"add evidence {EXHIBIT} record={{id}}; evidence give {{last}} --to scc-hq --seal A --mass 1"),
        Case("seizure", f"add evidence {EXHIBIT} record={{id:.9}}"),
        Case("seizure", f"T:add evidence {EXHIBIT} record={{id}}"),
        Case("seizure", "add evidence --file exhibits.jsonl"),
        Case("case", f"add case {CASE} links[0].to={{id}}"),
        Case("case", "add case 'title=As in {id:.7}'"),
        Case("alert", f"{ALERT} kind=cancel to=mia-hq links[0].to={{id}} links[0].relation=cancels"),
        Case("alert", f"{ALERT} kind=update to=scc-hq targets=01B204CA links[0].to={{id}} links[0].relation=updates"),
        Case("case", "add rfi to=scc-hq urgency=routine question=Who? --to mia-hq --yes", is_refused=True),
    ],
    "new": [Case("seizure", f"new evidence {EXHIBIT} record={{id}}")],
    "seizure": linking("seizure", "seizure"),
    "asset add": linking("asset add", "asset"),
    "roster add": linking("roster add", "roster"),
    "sitrep add": linking("sitrep add", "sitrep"),
    "sop publish": [Case("case", "sop publish --title 'Follow {id:.10}' --version-of 2 --to scc-hq")],
    "op add": [Case("case", "op add --kind search --from now --to +2h --at 38.4,67.9 --radius 900 links[0].to={id}")],
    "review terms": [Case("case", "review terms person --months 12")],
    "ask": [Case("case", "ask scc-hq 'Is {id:.7} yours?'"), Case("case", "ask scc-hq Who? --sealed --yes")],
    "rfi new": [Case("case", "rfi new --to scc-hq Who? links[0].to={id}")],
    "import": [Case("seizure", "import exhibits.csv --type evidence --map map.toml --yes")],
    "fix": [
        Case("rfi", "fix {id} to=scc-hq question={word}"),
        Case("alert", "fix {id} to+=scc-hq"),
        Case("sop", "fix {id} to=scc-hq"),
        Case("seizure", "add evidence exhibit_no=1 object=bag; fix {last} record={id} object={word}"),
        Case("seizure", f"T:add evidence {EXHIBIT} record={{id}}; T:fix {{last}} --unset handling {WHY}"),
        Case("rfi", "fix {id} to=scc-hq"),
        Case("case", "T:fix {plain} 'title=See {id:.7}'"),
        Case("case", f"fix {{id}} {ONLY_DATE}"),
        Case(
            "seizure",
            f"T:add evidence {EXHIBIT} record={{id}}; T:fix {{last}} record={{plain}} {WHY}; "
            f"T:fix {{last}} handling.tlp=GREEN handling.codes:=[] {WHY}",
        ),
    ],
    "accept": [
        Case("rfi", "T:fix {id} to=scc-hq question={word}; accept {id}"),
        Case("case", f"T:fix {{id}} {ONLY_DATE}; accept {{id}}"),
    ],
    "conflicts": [Case("rfi", "conflicts {id} --take to=1", is_refused=True)],
    "comment": [
        Case("case", "comment {id} {word}"),
        Case("alert", "comment {id} {word} --urgent"),
        Case("case", "comment {plain} 'The same gang as {id:.7}'"),
        Case("case", "comment {plain} '{id:.7}dagi guruh'"),
    ],
    "attach": [
        Case("case", "attach {id} map.toml --name {word}.txt"),
        Case("case", "attach {plain} map.toml --name {id:.7}.txt"),
    ],
    "tag": [
        Case("case", "tag {id} {word}"),
        Case("case", "tag {plain} --add {id:.10}"),
        Case("case", "tag {plain} {id} north"),
    ],
    "case open": [Case("case", "case open As in {id:.7}"), Case("case", "case open Open links[0].to={id}")],
    "case add": [Case("case", "case add {id} {plain}"), Case("case", "case add {plain} {id} --expect 1")],
    "case remove": [Case("case", "case add {id} {plain}; case remove {id} {plain} --expect 1")],
    "case give": [Case("case", "case give {id} scc-hq {word}")],
    "case withdraw": [Case("case", f"{TRANSFER}; case withdraw {{id}} {{word}}")],
    "case decline": [Case("case", f"{TRANSFER}; T:case decline {{id}} {{word}}")],
    "case take": [Case("case", f"{TRANSFER}; T:case take {{id}}")],
    "case close": [Case("case", "case close {id} {word}")],
    "link": [Case("case", "link {id} {plain}"), Case("case", "link {plain} {id} --relation part_of")],
    "same": [
        Case("seizure", "same {id} {plain}"),
        Case("seizure", "same {plain} {id}"),
        Case("person", "same {plain} {id}; same {plain} {id} --no"),
    ],
    "retract": [Case("case", "retract {id} {word}"), Case("case", "retract {plain} 'It repeats {id:.7}'")],
    "step": [
        Case("intel", "step {id} grade source_grade=A info_grade=1 reason={word}"),
        Case("case", TRANSFER),
        Case("case", f"{TRANSFER}; step {{id}} recall reason={{word}}"),
        Case("case", f"{TRANSFER}; T:step {{id}} reject reason={{word}}"),
        Case("case", f"{TRANSFER}; T:step {{id}} takeover"),
        Case("evidence", "step {id} give to=Tosheva seal_no={word} net_mass_g=10"),
        Case("rfi", "fix {plain} to=scc-hq; T:step {plain} reply answer=Here records={id}"),
    ],
    "review keep": [Case("intel", "review keep {id} --reason {word}")],
    "alert send": [
        Case("alert", "alert send --update {id} {word}"),
        Case("alert", "alert send --update {id} {word} handling.tlp=AMBER", is_refused=True),
        Case("alert", "alert send --update {id} --to scc-hq {word} --yes"),
        Case("alert", "fix {id} to=scc-hq; alert send --update {id} {word}"),
        Case("case", "alert send --to scc-hq Stop links[0].to={id}"),
    ],
    "alert cancel": [
        Case("alert", "alert cancel {id} {word}"),
        Case("alert", "fix {id} to=scc-hq; alert cancel {id} {word}"),
        Case("alert", "fix {id} to=scc-hq; T:alert cancel {id} {word}"),
        Case("alert", "fix {id} to=scc-hq; alert cancel {id} {word}; alert cancel {id} --undo"),
    ],
    "alert ack": answering("alert ack {id} text={word}", "alert"),
    "alert sighting": answering("alert sighting {id} stopped --place {word}", "alert"),
    "sop ack": answering("sop ack {id}", "sop"),
    "rfi ack": answering("rfi ack {id} text={word}", "rfi"),
    "reply": [*answering("reply {id} {word}", "rfi"), *answering("reply {id} {word} --sealed --yes", "rfi")],
    "rfi reply": [Case("rfi", "fix {plain} to=scc-hq; T:rfi reply {plain} Here records={id}")],
    "rfi refuse": answering("rfi refuse {id} {word}", "rfi"),
    "rfi task": [
        Case("case", "rfi task --case {id} --to scc-hq --officer Tosheva {word} --yes"),
        Case("case", "rfi task --to scc-hq 'See {id:.7}'"),
    ],
    "rfi done": [Case("rfi", "fix {id} to=scc-hq kind=task officer=Tosheva; T:rfi done {id} {word}")],
    "evidence record": [Case("evidence", "evidence record {id} --what weighed --seal A1 --mass 9 --text {word}")],
    "evidence result": [Case("evidence", "evidence result {id} --substance opium --left 9 --used 1 --report {word}")],
    "rfi delay": answering("rfi delay {id} {word} --until +2d", "rfi"),
    "evidence give": [Case("evidence", GIVE.replace("scc-hq", to)) for to in ("scc-hq", "Tosheva", "Тошева")],
    "evidence take": [Case("evidence", f"{GIVE}; T:evidence take {{id}} --seal A --mass 10 --remark {{word}}")],
    "evidence withdraw": [Case("evidence", f"{GIVE}; evidence withdraw {{id}} --reason {{word}}")],
    "evidence decline": [Case("evidence", f"{GIVE}; T:evidence decline {{id}} --reason {{word}}")],
    "asset move": [Case("asset", "asset move {id} --unit scc-hq --reason {word}")],
    "asset service": [Case("asset", "asset service {id} --condition broken")],
    "tell": [Case("rfi", "tell {id} --to scc-hq --yes", is_refused=True)],
    "erase": [Case("case", "erase {id} --reason Unlawful --yes")],
    "review erase": [Case("case", "review erase {id} --reason Old --yes")],
}
QUICK = {"fix", "evidence give"}


def test_every_writing_command_has_a_case():
    assert list_writing_commands() == CASES.keys()


class CarelessWriter:
    """Types the cases at mia-hq, and notes what must stay hidden."""

    def __init__(self, town, protection):
        self.town, self.protection = town, protection
        self.word_count, self.sealed_ids, self.log = 0, [], []
        Path("map.toml").write_text(MAP)

    def new_word(self):
        self.word_count += 1
        return f"zusecret{self.word_count}x"

    def add(self, type_name, text, options=""):
        fields = f"{example_words(type_name, TEXT_FIELDS[type_name])} {TEXT_FIELDS[type_name]}={text}"
        fields = fields.replace('["scc-hq"]', '["mia-hq"]')
        return self.town.json(f"add {type_name} {fields} {options} --yes", "Karimov")["ids"][0]

    def play(self, case):
        """Return whether every command of the case was accepted."""
        options, told = PROTECTIONS[self.protection]
        ids = {"id": self.add(case.type, self.new_word(), options), "last": ""}
        if "{plain}" in case.lines:
            ids["plain"] = self.add(case.type, "Open")
        if "--to" in options:
            self.sealed_ids.append(ids["id"])
        if told:
            self.town.ok(f"tell {ids['id']} --to {told} --yes", "Karimov")
        exhibit = {"exhibit_no": "1", "object": self.new_word(), "record": ids["id"]}
        Path("exhibits.jsonl").write_text(json.dumps(exhibit))
        Path("exhibits.csv").write_text(f"no,what,seizure\n{','.join(exhibit.values())}\n")
        for template in case.lines.split("; "):
            officer = "Tosheva" if template.startswith("T:") else "Karimov"
            if officer == "Tosheva" and self.protection == "kept from the addressee":
                return False  # at this node she could read what its unit reads
            line = template.removeprefix("T:").format(**ids, word=self.new_word())
            status, out, err = self.town.run(line, officer)
            self.log.append(f"{officer}: {line} -> {status} {err.strip()}")
            if status:
                return False
            ids["last"] = out.split()[0] if out else ""
        return True


class CarelessProgram(CarelessWriter):
    """Makes each writing call of the library, with Karimov's key, on a record of the given protection."""

    def play_all(self):
        """Return how many calls were refused."""
        client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE, why="case 7")
        options, told = PROTECTIONS[self.protection]
        ids = {name: self.add(name, self.new_word(), options) for name in ("seizure", "alert", "rfi", "evidence")}
        ids["person"] = self.add("person", self.new_word(), options)
        self.sealed_ids += ids.values() if "--to" in options else ()
        for record in ids.values() if told else ():
            self.town.ok(f"tell {record} --to {told} --yes", "Karimov")
        plain, word = self.add("case", "Open"), self.new_word()
        exhibit = {"exhibit_no": "1", "object": word, "record": ids["seizure"]}
        update = {"kind": "update", "status": "actual", "to": ["scc-hq"], "targets": ["01B204CA"], "instruction": word}
        car = {"plate": "01A777BC", "owner": word}
        stamp = {"handling": {"tlp": "AMBER"}} if self.protection == "marked" else {}
        readers = options.split()[1:] if "--to" in options else None
        calls = [
            lambda: client.feed("vehicle", {1: car | stamp}, source="cars", to=readers),
            lambda: client.feed("vehicle", {1: car | {"make": "MAN"}}, source="cars"),
            lambda: client.feed("vehicle", {2: car | stamp}, source="cars"),
            lambda: client.feed("evidence", {2: {"exhibit_no": "2", "object": "bag"}}, source="store"),
            lambda: client.feed("evidence", {2: exhibit | {"exhibit_no": "2"}}, source="store"),
            lambda: client.fix(ids["person"], {"handling": {"review_at": "2036-01-01"}}),
            lambda: client.add("evidence", exhibit, once="exhibit"),
            lambda: client.add("alert", {**update, "links": [{"to": ids["alert"], "relation": "updates"}]}),
            lambda: client.add("case", {"title": "Open", "links": [{"to": ids["seizure"]}]}),
            lambda: client.feed("evidence", {1: exhibit}, source="register"),
            lambda: client.fix(ids["rfi"], {"to": ["scc-hq"], "question": word}),
            lambda: client.step(ids["seizure"], "comment", {"text": word}),
            lambda: client.step(plain, "comment", {"text": f"As in {ids['seizure'][:7]}"}),
            lambda: client.step(ids["evidence"], "give", {"to": "Tosheva", "seal_no": word, "net_mass_g": 10}),
            lambda: client.same(self.add("person", "Open"), ids["person"]),
            lambda: client.step(
                ids["evidence"], "result", {"substance": "opium", "net_mass_g": 9, "used_g": 1, "report_no": word}
            ),
            lambda: client.task({"to": ["scc-hq"], "question": word}, case=self.add("case", "Open", options)),
            lambda: client.retract(ids["seizure"], word),
        ]
        for call in calls:
            try:
                call()
            except hamkor.RefusedError as error:
                self.log.append(str(error))
        return len(self.log)


def list_leaks(writer):
    """Yield what an outsider without a purpose can read of the words and ids, in all entries and in all records."""
    town = writer.town
    entries, cursor = [], 0
    while (page := town.json(f"log --limit 1000 --since-cursor {cursor}", at="imt-4"))["entries"]:
        entries += page["entries"]
        cursor = page["cursor"]
    town.ok("export all.jsonl --format jsonl --allow without-marked", at="imt-4")
    seen = json.dumps([entry.get("fields") for entry in entries]) + Path("all.jsonl").read_text()
    words = sorted(set(re.findall(r"zusecret\d+x", seen)))
    if writer.protection == "plain":
        assert words, "an outsider reads plain records, so this check can fail"
    else:
        yield from words
    yield from (f"the id {sealed_id[:7]}" for sealed_id in writer.sealed_ids if sealed_id[:7] in seen)


def list_work_for_addressee(town):
    """Return (id, the command that does it) for all that the sender's lists show as awaited from Tosheva."""

    def list_rows(board):
        return town.json(f"{board} list {WHY}")["rows"]

    work = [
        (row["id"], "reply {} Done")
        for row in list_rows("rfi")
        if any(unit["unit"] == "scc-hq" and not unit["answer"] for unit in row["units"])
    ]
    work += [
        (row["id"], "alert ack {}")
        for row in list_rows("alert")
        if not (row.get("followed_by") or row.get("end") or row["author"]["unit"] == "scc-hq")
        if any(unit["unit"] == "scc-hq" and not unit["acknowledged_ms"] for unit in row["units"])
    ]
    work += [
        (row["id"], "step {} takeover")
        for row in town.json(f"handover {WHY}", "Karimov")["cases"]
        if row["handover"]["transfers"][-1]["to"] == "scc-hq"
    ]
    return work + [
        (row["id"], "evidence take {} --seal A --mass 10")
        for row in list_rows("evidence")
        if any(move["take"] is None and not move.get("called_off") for move in row["moves"])
    ]


def list_undoable_work(town):
    waiting = town.run(f"handover {WHY}", "Tosheva", "scc-hq")[1].partition("what changed")[0]
    work = list_work_for_addressee(town)
    work += [(row["id"], "sop ack {}") for row in town.json(f"sop list {WHY}")["rows"] if "scc-hq" in row["to"]]
    town.carry("mia-hq", "scc-hq")  # with the readings, since Tosheva's key signs at both nodes
    for record, line in work:
        if record[:7] not in waiting and not line.startswith("sop"):
            yield f"{line.format(record[:7])} does not wait"
        status, _out, err = town.run(line.format(record), "Tosheva", "scc-hq")
        if status:
            yield f"{line.format(record[:7])} fails: {err}"


@pytest.mark.parametrize(
    ("commands", "protection"),
    [
        pytest.param(QUICK, "kept from the addressee", id="quick"),
        *(pytest.param(CASES, name, id=name, marks=pytest.mark.medium) for name in PROTECTIONS if name != "told"),
        pytest.param(CASES, "told", id="told", marks=pytest.mark.slow),  # it takes longer than the others together
    ],
)
def test_a_careless_write_is_refused_or_reaches_its_addressee_and_no_outsider(town, commands, protection):
    writer = CarelessWriter(town, protection)
    for case in (case for command in sorted(commands) for case in CASES[command]):
        is_accepted = writer.play(case)
        if protection == "plain":
            assert is_accepted != case.is_refused, writer.log[-1]  # so no case passes by being mistyped
    town.carry("mia-hq", "scc-hq", "imt-4")
    faults = [*list_leaks(writer), *list_undoable_work(town)]
    assert not faults, "\n".join([*writer.log, *faults])


@pytest.mark.medium
@pytest.mark.parametrize("protection", PROTECTIONS)
def test_a_careless_program_is_refused_or_reaches_its_addressee_and_no_outsider(town, protection):
    program = CarelessProgram(town, protection)
    refused_count = program.play_all()
    assert protection != "plain" or not refused_count, program.log  # so no call passes by being mistyped
    town.carry("mia-hq", "scc-hq", "imt-4")
    faults = [*list_leaks(program), *list_undoable_work(town)]
    assert not faults, "\n".join([*program.log, *faults])
