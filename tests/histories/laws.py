"""Checks laws 2 and 3 on random histories, by comparing the product with itself before and after each command.

Law 2: nothing that was replaced or ended returns when something else is erased, retracted or void.
Law 3: a command changes only what it names or announces.

Nothing here knows how records merge. Every value is a word that occurs nowhere else.
"""

import json
import random
import re
from contextlib import chdir
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import TemporaryDirectory

from node.client import changes, open_node, wanted
from node.home import open_home
from tests.support.sealed_town import Town

# All are officers of mia. Karimov is a coordinator, and the keys of Saidov and Nazarov get stolen.
HOME = {"Karimov": "mia-hq", "Saidov": "mia-hq", "Yusupov": "imt-4", "Nazarov": "imt-4"}
NODES = ("mia-hq", "imt-4", "scc-hq")
ACTIONS = {
    "correct": 10, "edit_list": 6, "comment": 2, "attach": 1, "withdraw": 3, "send_alert": 2, "update": 4, "cancel": 2,
    "cancel_as_released": 2, "acknowledge": 2, "retract_follower": 3, "erase_follower": 3, "erase_step": 4,
    "revoke": 1, "carry": 6, "edit_items_apart": 1, "correct_targets_apart": 1,
}  # fmt: skip
LONG_RUN_SEEDS = range(1, 13)
KEPT_BY_UPDATE = ("targets", "valid_until", "precedence", "status", "handling", "to", "headline")
WHY = "--why 'case 7'"
_WORD = re.compile(r"Zu\d+|01Z\d{3}ZZ")


@dataclass
class Correction:
    id: str
    officer: str
    outdated: set[str]  # the words that its writer had seen in the field, and left out
    is_gone: bool = False


@dataclass
class LawHistory:
    draw: random.Random
    town: Town = field(default_factory=Town)
    log: list[str] = field(default_factory=list)
    corrections: list[Correction] = field(default_factory=list)
    additions: list[tuple[str, str]] = field(default_factory=list)  # (record, id) of comments and files
    revoked: set[str] = field(default_factory=set)
    word_count: int = 0

    def begin(self):
        self.town.found()
        self.town.hire("Nazarov", "mia", "imt-4")
        for _ in range(2):
            self.add_seizure("geroin 2 kg kukun")
        self.send_alert("Karimov")
        self.heal()

    # -- reading ----------------------------------------------------------------------------------

    def read(self, node):
        """Return all that a node's feed says, by record."""
        with open_node(open_home(Path(node))) as opened:
            page = changes(opened, "", why="case 7")
        assert not page["more"]
        return {row["id"]: row for row in page["rows"] if row["status"] != "gone"}

    def wanted(self, node):
        with open_node(open_home(Path(node))) as opened:
            return {(target["alert"], target["value"]) for target in wanted(opened, why="case 7")["targets"]}

    def pick(self, officer, type_name, *kinds, status="stands"):
        """Return one record at the officer's node in a list, or none. Early ones are preferred."""
        rows = [row for row in self.read(HOME[officer]).values() if row["type"] == type_name]
        rows = [
            row for row in rows if status in (None, row["status"]) and (not kinds or row["fields"]["kind"] in kinds)
        ]
        rows.sort(key=lambda row: row["time_ms"])
        return [rows[min(self.draw.randrange(len(rows)) for _ in range(2))]] if rows else []

    # -- running commands -------------------------------------------------------------------------

    def run(self, officer, line, *, named=(), may_refuse=False):
        """Run a command, and check that only the `named` records change. Return its first id and all that it said."""
        node = HOME.get(officer, "mia-hq")
        before = self.read(node)
        status, out, err = self.town.run(line, officer, node)
        self.log.append(f"{officer}: {line}  -> {status} {out[:10]}")
        assert status == 0 or may_refuse, (line, out, err)
        after = self.read(node)
        for record in before.keys() - set(named if status == 0 else ()):
            assert after.get(record) == before[record], f"law 3: {line} changed {record}"
        return out.split()[0] if status == 0 and out else "", out + err

    def take_away(self, officer, line, gone_ids=()):
        """Erase, retract or revoke, and check that nothing returns which that does not announce and cause itself."""
        before, wanted_before = self.read("mia-hq"), self.wanted("mia-hq")
        _id, said = self.run(officer, line, named=before)
        for correction in self.corrections:
            correction.is_gone |= correction.id in gone_ids
        after = self.read("mia-hq")
        for record in before.keys() & after.keys():
            for word in words_in(after[record]) - words_in(before[record]):
                assert word in said, f"law 2: {word} returned unannounced after {line}"
                # Two steps that both followed a missing one cannot be merged, and each side shows what it has.
                if word not in words_in(after[record]["conflicts"].get("suspects")):
                    survivors = [step.id for step in self.corrections if word in step.outdated and not step.is_gone]
                    assert not survivors, f"law 2: {word} returned after {line}, although {survivors} replaced it"
            if before[record]["cause"] in ("cancelled", "replaced") and after[record]["status"] == "stands":
                assert line.startswith("revoke"), f"law 2: alert {record} returned after {line}"
                assert record[:7] in said, f"law 2: alert {record} returned unannounced"
        assert line.startswith("revoke") or self.wanted("mia-hq") <= wanted_before

    def carry(self, _officer, source=None, target=None):
        source, target = (source, target) if source else self.draw.sample(NODES, 2)
        self.log.append(f"carry {source} -> {target}")
        self.town.carry(source, target)

    def heal(self):
        """Bring everything everywhere. All nodes then want the same plates, and list them in their handovers."""
        for source, target in (("imt-4", "mia-hq"), ("scc-hq", "mia-hq"), ("mia-hq", "imt-4"), ("mia-hq", "scc-hq")):
            self.carry("", source, target)
        targets = self.wanted("scc-hq")
        assert targets == self.wanted("mia-hq") == self.wanted("imt-4")
        assert self.read("scc-hq").items() <= self.read("mia-hq").items()
        handover = self.town.ok(f"handover {WHY}", at="imt-4").partition("what changed")[0]
        assert [plate for _alert, plate in targets if plate not in handover] == []

    def new_word(self):
        self.word_count += 1
        return f"Zu{self.word_count}"

    def new_plate(self):
        self.word_count += 1
        return f"01Z{self.word_count:03}ZZ"

    # -- seizures ---------------------------------------------------------------------------------

    def add_seizure(self, items):
        fields = f"seized_at=2026-03-14 region=UZ-SU place={self.new_word()} suspects={self.new_word()}"
        return self.run("Karimov", f"add seizure {fields} 'items={items}' --yes")[0]

    def correct(self, officer):
        for row in self.pick(officer, "seizure"):
            self._correct(officer, row, "place", f"place={self.new_word()}")

    def edit_list(self, officer):
        for row in self.pick(officer, "seizure"):
            names = row["fields"].get("suspects", [])
            if "suspects" in row["conflicts"]:
                change = f"suspects={self.new_word()}"
            elif len(names) > 1 and self.draw.random() < 0.6:
                change = f"suspects-={self.draw.choice(names)}"
            else:
                change = f"suspects+={self.new_word()}"
            self._correct(officer, row, "suspects", change)

    def _correct(self, officer, row, name, change):
        history = self.town.json(f"history {row['id']}", at=HOME[officer])["history"]
        seen = words_in([part for step in history for part in step["changes"] if part["field"] == name])
        step_id, _said = self.run(officer, f"fix {row['id']} {change}", named=[row["id"]])
        after = self.read(HOME[officer])[row["id"]]
        assert without(after, name) == without(row, name), "law 3: a correction changed another field"
        self.corrections.append(Correction(step_id, officer, seen - words_in(after)))

    def edit_items_apart(self, _officer):
        """Two officers each take out a different copy of an item. The second time, each adds the same parcel too."""
        self.heal()
        heroin, opium = "geroin 2 kg kukun", "opiy 1 kg kukun"
        hashish, tramadol = "gashish 3 kg smola", "tramadol 4 kg kukun"
        rest, done = f"{heroin}; {opium}; {heroin}", f"{hashish}; {tramadol}"
        record = self.add_seizure(f"{done}; {hashish}; {rest}")
        self.carry("", "mia-hq", "imt-4")
        named = [record_id for record_id in self.read("mia-hq") if record_id.startswith(record)]

        def merge_apart(first_items, second_items):
            self.run("Karimov", f"fix {record} 'items={first_items}'", named=named)
            self.run("Yusupov", f"fix {record} 'items={second_items}'", named=named)
            self.heal()
            return sorted(item["substance"] for item in self.read("mia-hq")[named[0]]["fields"]["items"])

        substances = merge_apart(f"{done}; {rest}", f"{tramadol}; {hashish}; {rest}")
        assert substances == ["hashish", "heroin", "heroin", "opium", "tramadol"]
        substances = merge_apart(
            f"{done}; {heroin}; {opium}; kokain 500 g kukun", f"{done}; {opium}; {heroin}; кокаин 0,5 кг порошок"
        )
        assert substances == ["cocaine", "hashish", "heroin", "opium", "tramadol"]

    def comment(self, officer):
        for row in self.pick(officer, "seizure"):
            self.additions.append((row["id"], self.run(officer, f"comment {row['id']} remark")[0]))

    def attach(self, _officer):
        for row in self.pick("Karimov", "seizure"):
            Path("photo.txt").write_text(self.new_word())
            self.additions.append((row["id"], self.run("Karimov", f"attach {row['id']} photo.txt")[0]))

    def withdraw(self, _officer):
        """Take back a comment or a file. Of its record, only that step is shown differently."""
        self.carry("", "imt-4", "mia-hq")
        for record, step_id in self.draw.sample(self.additions, min(1, len(self.additions))):
            before = self.town.json(f"show {record}")
            if self.run("Karimov", f"retract {step_id} wrong", may_refuse=True)[0]:
                after = self.town.json(f"show {record}")
                changed = [step for step in after["steps"][: len(before["steps"])] if step not in before["steps"]]
                assert [(step["id"][:10], step["caveat"]) for step in changed] == [(step_id, "withdrawn")]
                assert len(before["files"]) - len(after["files"]) == (changed[0]["type"] == "attach")

    # -- alerts -----------------------------------------------------------------------------------

    def send_alert(self, officer):
        fields = f"targets[]={self.new_plate()} targets[]={self.new_plate()} to[]=imt-4 to[]=scc-hq valid_until=+2d"
        more = self.draw.choice(["", "precedence=flash", "handling.tlp=AMBER", "headline=Cobalt"])
        self.run(officer, f"add alert kind=alert status=actual instruction=Stop {fields} {more} --yes")

    def update(self, officer):
        for row in self.pick(officer, "alert", "alert", "update"):
            node = HOME[officer]
            before, plates = self.read(node), {plate for _alert, plate in self.wanted(node)}
            update_id, said = self.run(officer, f"alert send --update {row['id']} Armed {WHY}", named=before)
            after = self.read(node)
            replaced = [record for record in before if before[record] != after[record]]
            assert row["id"] in replaced
            assert all(record[:7] in said and after[record]["cause"] == "replaced" for record in replaced)
            assert {plate for _alert, plate in self.wanted(node)} == plates, "law 3: an update changed the wanted list"
            [update] = [new["fields"] for record, new in after.items() if record.startswith(update_id)]
            if len(replaced) == 1 and not row["conflicts"]:
                assert [update.get(name) for name in KEPT_BY_UPDATE] == [row["fields"].get(n) for n in KEPT_BY_UPDATE]

    def cancel(self, officer):
        for row in self.pick(officer, "alert", "alert", "update"):
            before = self.read(HOME[officer])
            seal = "--to mia-hq --sealed" if officer == "Karimov" and self.draw.random() < 0.5 else ""
            chain = chain_of(row, before)
            self.run(officer, f"alert send --cancel {row['id']} Found {seal} --yes", named=chain)
            self.heal()
            assert not words_in(row) & {plate for _alert, plate in self.wanted("scc-hq")}

    def cancel_as_released(self, officer):
        """Write only the later alert, as an earlier release does."""
        for row in self.pick(officer, "alert", "alert", "update"):
            kind, before = self.draw.choice(["cancel", "update"]), self.read(HOME[officer])
            link = f"links[0].to={row['id']} links[0].relation={kind}s"
            line = f"add alert kind={kind} status=actual to[]=imt-4 instruction=Old {link} --allow not-wanted"
            self.run(officer, line, named=before)

    def correct_targets_apart(self, _officer):
        self.heal()
        for row in self.pick("Karimov", "alert", "alert"):
            plates = {officer: self.new_plate() for officer in ("Karimov", "Yusupov")}
            for officer, plate in plates.items():
                self.run(officer, f"fix {row['id']} targets={plate} {WHY}", named=[row["id"]])
            self.heal()
            assert {(row["id"], plate) for plate in plates.values()} <= self.wanted("scc-hq"), "a target was lost"

    def acknowledge(self, _officer):
        for row in self.pick("Yusupov", "alert", "alert", "update"):
            self.run("Yusupov", f"alert ack {row['id']}")

    # -- taking things away -----------------------------------------------------------------------

    def retract_follower(self, _officer):
        for row in self.pick("Karimov", "alert", "cancel", "update", status=None):
            self.take_away("Karimov", f"retract {row['id']} mistake --allow not-wanted")

    def erase_follower(self, _officer):
        for row in self.pick("Karimov", "alert", "cancel", "update", status=None):
            self._erase(row["id"])

    def erase_step(self, _officer):
        self.carry("", "imt-4", "mia-hq")
        steps = [step.id for step in self.corrections if not step.is_gone and step.officer not in self.revoked]
        for step_id in self.draw.sample(steps, min(1, len(steps))):
            self._erase(step_id)

    def _erase(self, entry_id):
        for signer in ("Karimov", "mia"):
            self.take_away(
                signer, f"erase {entry_id} --reason order --ground court --yes --allow not-wanted", [entry_id]
            )

    def revoke(self, _officer):
        """Cut a log in the middle of its corrections."""
        self.carry("", "imt-4", "mia-hq")
        officer = self.draw.choice(["Saidov", "Nazarov"])
        own = [step.id for step in self.corrections if step.officer == officer]
        if officer not in self.revoked and len(own) > 1:
            last = self.draw.randrange(len(own) - 1)
            self.revoked.add(officer)
            self.take_away("mia", f"revoke {officer} --last {own[last]} --reason stolen --yes", own[last + 1 :])


def words_in(value):
    return set(_WORD.findall(json.dumps(value)))


def chain_of(alert, rows):
    """Return the ids of the alerts that share a plate or a link with this one, directly or through others."""
    marks = {
        record: words_in(row) | {record, *(link["to"] for link in row["links"])}
        for record, row in rows.items()
        if row["type"] == "alert"
    }
    chain, known = set(), set(marks[alert["id"]])
    while joining := {record for record in marks.keys() - chain if marks[record] & known}:
        chain |= joining
        known.update(*(marks[record] for record in joining))
    return chain


def without(row, name):
    return row | {
        part: {key: value for key, value in row[part].items() if key != name} for part in ("fields", "conflicts")
    }


def play_laws(seed, *, steps=60):
    with TemporaryDirectory() as folder, chdir(folder):
        history = LawHistory(random.Random(seed))
        try:
            history.begin()
            for action in history.draw.choices(list(ACTIONS), list(ACTIONS.values()), k=steps):
                getattr(history, action)(history.draw.choice(sorted(HOME.keys() - history.revoked)))
            history.heal()
        except AssertionError as error:
            error.add_note("\n".join(history.log))
            raise
