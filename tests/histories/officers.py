"""What officers do in a history. Each action types real commands at one node, and notes an event for the model.

The nodes are cut off from each other until `carry` brings one's entries to another.
"""

import json
import shlex
from itertools import product
from pathlib import Path

from keys.keyfile import load_key_file
from node.client import open_node
from node.client.writing import write
from node.home import open_home
from node.home.sureness import mark_sure
from protocol.body import encode_step
from tests.histories.model import AGENCY, HOME, NODES, Event, Item, View, Word
from tests.support.sealed_town import Town

PASSPHRASE = b"a long pass phrase 1"
HEADQUARTERS = {"mia": "mia-hq", "scc": "scc-hq"}
BOTH_HEADQUARTERS = frozenset(HEADQUARTERS.values())
OTHER_AGENCY = {"mia": "scc", "scc": "mia"}
REVOCABLE = ("Saidov", "Aliyev")
SUBSTANCES = (("heroin", "opium", "cocaine"), ("cannabis", "hashish", "mephedrone"))  # of the first and second item
TEXT_FIELD = {
    "seizure": "place",
    "alert": "instruction",
    "rfi": "question",
    "evidence": "object",
    "operation": "narrative",
}
LIST_FIELD = {"seizure": "suspects", "alert": "targets", "operation": "targets"}
PLACES = ("38.41,67.96", "41.30,60.50")
PURPOSE = "--why 'case 7'"
_SYLLABLES = ["".join(pair) for pair in product("bdlmnrst", "aiu")]


class NotSignedError(Exception):
    """A command of a history signed nothing. That is no finding of a check, so it does not count as finding a fault."""


class Officers:
    """Five officers of two agencies. An action does nothing if its officer finds no record for it."""

    def __init__(self):
        self.town = Town()
        self.town.found()
        for agency, home in HEADQUARTERS.items():
            self.town.ok(f"desk --unit {home} --phone '+998 71 231 00 00' --yes", agency)
        self.town.carry("mia-hq", "scc-hq", "imt-4")
        self.known = {node: frozenset() for node in NODES}
        self.log = []  # the command lines, to show with a failure
        self._word_count = 0

    def view(self, node, *, has_purpose=True):
        return View(node, self.known[node], has_purpose=has_purpose)

    def carry(self, source, target):
        self.log.append(f"carry {source} -> {target}")
        self.town.carry(source, target)
        self.known[target] |= self.known[source]

    # -- new records ------------------------------------------------------------------------------

    def add_seizure(self, draw, officer, *, readers=None):
        agency, home = AGENCY[officer], HOME[officer]
        if readers is None:
            can_seal = home in BOTH_HEADQUARTERS and officer not in REVOCABLE
            readers = draw.choice([NODES, NODES, BOTH_HEADQUARTERS, frozenset([home])]) if can_seal else NODES
        items = {index: self._new_item(draw, index) for index in (0, 1)}
        values = {"text": self._new_text(), "list": _as_list(self._new_name(), self._new_name()), "items": items}
        values["counting"] = agency if draw.random() < 0.8 else OTHER_AGENCY[agency]
        values["handling"] = draw.choice(["", "", "", "AMBER", "" if readers == NODES else "RED"])
        words = ["add", "seizure", "seized_at=2026-03-14", "region=UZ-SU", f"place={values['text']}", "--yes"]
        words += ["position.latitude=38.4", "position.longitude=67.9", f"counting_agency={values['counting']}"]
        words += [f"suspects[]={name}" for name in values["list"]]
        for index, item in items.items():
            words += [*_item_words(index, item), f"items[{index}].form=powder", f"items[{index}].unit=g"]
        words += [f"handling.tlp={values['handling']}"] if values["handling"] else []
        if readers != NODES:  # its plate is also kept as a target for `hit`
            values["plate"] = self._new_plate()
            words += [f"vehicles[]={values['plate']}", "--hit", "--to", ",".join(sorted(readers))]
        self._create(officer, "seizure", values, words, readers)

    def send_alert(self, draw, officer):
        values = {"text": self._new_text(), "list": _as_list(self._new_plate(), self._new_plate()), "handling": ""}
        words = ["alert", "send", *(f"--target={plate}" for plate in values["list"]), values["text"]]
        self._send(draw, officer, "alert", values, words)

    def ask(self, draw, officer):
        values = {"text": self._new_text(), "handling": ""}
        self._send(draw, officer, "rfi", values, ["rfi", "new", values["text"]])

    def cancel_alert(self, draw, officer):
        alerts = [record for record in self._own(officer, "alert") if record.is_in_force and not record.is_marked]
        for alert in _one_of(draw, alerts):
            is_sealed = alert.is_sealed or (
                HOME[officer] in BOTH_HEADQUARTERS and officer not in REVOCABLE and draw.random() < 0.3
            )
            values = {"text": self._new_text(), "cancels": alert.id, "to": alert.creation.value["to"], "handling": ""}
            words = ["alert", "cancel", alert.id, values["text"], "--yes", *["--sealed"] * is_sealed]
            self._create(officer, "alert", values, words, BOTH_HEADQUARTERS if is_sealed else NODES)
            self._note(officer, alert, "", "end")

    def register_exhibit(self, _draw, officer):
        values = {"text": self._new_text(), "handling": ""}
        words = ["add", "evidence", f"exhibit_no={len(self.log)}", f"object={values['text']}", "--yes"]
        self._create(officer, "evidence", values, words)

    def plan_operation(self, draw, officer):
        """It may name another unit as its leader."""
        values = {"text": self._new_text(), "list": _as_list(self._new_plate()), "handling": ""}
        values |= {"place": draw.choice([*PLACES, PLACES[0]]), "lead": draw.choice([HOME[officer], *sorted(NODES)])}
        words = ["op", "add", "--kind=search", "--from=+1d", "--to=+2d", f"--at={values['place']}", "--radius=900"]
        words += [
            f"lead_unit={values['lead']}",
            f"narrative={values['text']}",
            f"targets[]={next(iter(values['list']))}",
        ]
        self._create(officer, "operation", values, words)

    # -- corrections ------------------------------------------------------------------------------

    def correct_text(self, draw, officer):
        for record in _one_of(draw, self._own(officer)):
            text = self._new_text()
            self._set(officer, record, "text", text, ["fix", record.id, f"{TEXT_FIELD[record.type]}={text}"])

    def edit_list(self, draw, officer):
        records = [record for record in self._own(officer) if "list" in record.creation.value]
        records = [record for record in records if record.type != "alert" or record.is_in_force]
        for record in _one_of(draw, [record for record in records if not record.slot("list").conflicts]):
            elements = dict(record.slot("list").value)
            if len(elements) > 1 and draw.random() < 0.4:
                element, sign = draw.choice(sorted(elements)), "-"
                del elements[element]
            else:
                element, sign = self._new_element(record), "+"
                elements[element] = element
            words = ["fix", record.id, f"{LIST_FIELD[record.type]}{sign}={element}"]
            self._set(officer, record, "list", elements, words, edits=((element, elements.get(element)),))

    def correct_item(self, draw, officer):
        seizures = [record for record in self._own(officer, "seizure") if not record.slot("items").conflicts]
        for record in _one_of(draw, seizures):
            index = draw.randrange(2)
            item = self._new_item(draw, index)
            items = record.slot("items").value | {index: item}
            words = ["fix", record.id, *_item_words(index, item)]
            self._set(officer, record, "items", items, words, edits=((index, item),))

    def settle_items(self, draw, officer):
        """Keep, for each item in conflict, the value that counts."""
        seizures = [record for record in self._own(officer, "seizure") if record.slot("items").conflicts - {""}]
        for record in _one_of(draw, seizures):
            items = record.slot("items")
            words = ["conflicts", record.id, *(f"--take=items[{index}]=1" for index in sorted(items.conflicts))]
            edits = tuple((index, items.value[index]) for index in items.conflicts)
            self._set(officer, record, "items", items.value, words, edits=edits)

    def propose(self, draw, officer):
        seizures = [record for record in self._readable(officer, "seizure") if record.agency != AGENCY[officer]]
        for record in _one_of(draw, [record for record in seizures if not record.slot("list").conflicts]):
            name = self._new_name()
            entry_id = self._type(officer, ["fix", record.id, f"suspects+={name}", *shlex.split(PURPOSE)])
            seen = frozenset(record.standing("list"))
            self._note(officer, record, entry_id, "proposal", value=[name, record.slot("list").value], replaces=seen)

    def accept(self, draw, officer):
        """Only the headquarters accept, so that no proposal is accepted twice."""
        records = self._own(officer, "seizure") if HOME[officer] in BOTH_HEADQUARTERS else []
        proposals = [
            (record, proposal)
            for record in records
            if not record.has_void_steps and not record.slot("list").conflicts
            for proposal in record.of_kind("proposal")
            if not any(proposal in event.replaces for event in record.events)
        ]
        for record, proposal in _one_of(draw, proposals):
            name = proposal.value[0]
            elements = record.slot("list").value | {name: name}
            entry_id = self._type(officer, ["accept", proposal.id])
            seen = frozenset([*record.standing("list"), proposal])
            self._note(
                officer, record, entry_id, "set", slot="list", value=elements, replaces=seen, edits=((name, name),)
            )

    def mark(self, draw, officer):
        for record in _one_of(draw, [record for record in self._own(officer) if not record.is_marked]):
            self._set(officer, record, "handling", "AMBER", ["fix", record.id, "handling.tlp=AMBER"])

    def retract_or_undo(self, draw, officer):
        for record in _one_of(draw, self._own(officer)):
            how = ["--undo"] if record.is_retracted else ["a mistake", *["--keep-text"] * record.is_sealed]
            self._set(officer, record, "retracted", not record.is_retracted, ["retract", record.id, *how])

    # -- additions --------------------------------------------------------------------------------

    def tag_or_untag(self, draw, officer):
        for record in _one_of(draw, self._readable(officer)):
            tags = sorted(record.members("tag:")) if record.agency == AGENCY[officer] else []
            if tags and draw.random() < 0.5:
                self._set(officer, record, f"tag:{tags[0]}", None, ["tag", record.id, "--remove", tags[0]])
            else:
                tag = Word(self._new_text().lower())
                self._set(officer, record, f"tag:{tag}", tag, ["tag", record.id, tag])

    def link(self, draw, officer):
        records = self._own(officer)
        others = [other for other in self._readable(officer) if not other.is_sealed]
        for record, other in _one_of(draw, [pair for pair in product(records, others) if pair[0].id != pair[1].id]):
            is_linked = other.id in record.members("link:")
            words = ["link", record.id, other.id, "--relation=part_of", *["--remove"] * is_linked]
            self._set(officer, record, f"link:{other.id}", not is_linked, words)

    def answer_same(self, draw, officer):
        """Say that two seizures are one, or take that back. A pair that the other agency has linked comes first."""
        seizures, agency = self._readable(officer, "seizure"), AGENCY[officer]
        pairs = [
            (first, second)
            for first, second in product(seizures, seizures)
            if (first.is_sealed or first.creation.number < second.creation.number) and not second.is_sealed
            if agency in (first.agency, second.agency) and not (first.has_void_steps or second.has_void_steps)
        ]
        pairs.sort(key=lambda pair: sorted(record.creation.number for record in pair))
        linked = [pair for pair in pairs if pair[0].calls_same(pair[1]) or pair[1].calls_same(pair[0])]
        for first, second in _one_of(draw, linked if linked and draw.random() < 0.6 else pairs):
            slot = f"same:{agency}:{second.id}"
            has_said_yes = any(event.value for event in first.standing(slot))
            self._set(officer, first, slot, not has_said_yes, ["same", first.id, second.id, *["--no"] * has_said_yes])

    def report_jointly(self, draw):
        """Have both headquarters report a seizure and call it the same. Return the report that counts."""
        for officer in ("Karimov", "Tosheva"):
            self.add_seizure(draw, officer, readers=NODES)
        self.carry("mia-hq", "scc-hq")
        first, second = self._readable("Tosheva", "seizure")[-2:]
        for officer, other_home in (("Tosheva", "mia-hq"), ("Karimov", "scc-hq")):
            self._set(officer, first, f"same:{AGENCY[officer]}:{second.id}", True, ["same", first.id, second.id])
            self.carry(HOME[officer], other_home)
        return first if second.id in self.view("mia-hq").counted_as else second

    def retract_by_author(self, record):
        self._set(record.creation.author, record, "retracted", True, ["retract", record.id, "a mistake"])

    def comment(self, draw, officer):
        """At the headquarters, a comment on a plain record may be sealed."""
        for record in _one_of(draw, self._readable(officer)):
            text = self._new_text()
            if not record.is_sealed and HOME[officer] in BOTH_HEADQUARTERS and officer not in REVOCABLE:
                entry_id = self._type(officer, ["comment", record.id, text, "--to", HOME[officer], "--yes"])
                self._note(officer, record, entry_id, "aside", value=text, readers=frozenset([HOME[officer]]))
            else:
                self._note(officer, record, self._type(officer, ["comment", record.id, text]), "comment", value=text)

    def respond(self, draw, officer):
        """Acknowledge an alert, or answer a question, that is addressed to the officer's unit."""
        records = [record for record in self._readable(officer) if record.creation.value.get("to") == HOME[officer]]
        records = [record for record in records if record.type == "rfi" or record.response_state() != "answered"]
        for record in _one_of(draw, [record for record in records if record.status == "stands"]):
            words = (
                ["alert", "ack", record.id] if record.type == "alert" else ["rfi", "reply", record.id, "nothing known"]
            )
            self._note(officer, record, self._type(officer, words), "response")

    def give_exhibit(self, draw, officer):
        """Give an exhibit without hamkor's guard, as a released program may."""
        for record in _one_of(draw, self._readable(officer, "evidence")):
            unit = draw.choice(sorted(BOTH_HEADQUARTERS - {HOME[officer]}))
            entry_id = self._sign_step(officer, record, "give", {"to": unit, "seal_no": "1", "net_mass_g": "10"})
            self._note(officer, record, entry_id, "give", slot=unit)

    def take_exhibit(self, draw, officer):
        """Take an exhibit without hamkor's guard, whoever it was given to."""
        gives = [(record, give) for record in self._readable(officer, "evidence") for give in record.of_kind("give")]
        for record, give in _one_of(draw, gives):
            entry_id = self._sign_step(officer, record, "take", {"give": give.id, "seal_no": "1", "net_mass_g": "10"})
            self._note(officer, record, entry_id, "take", value=give)

    # -- who may read, and what counts ------------------------------------------------------------

    def tell(self, draw, officer):
        """Share an own seizure with the other headquarters."""
        agency, seizures = AGENCY[officer], self._readable(officer, "seizure")
        if officer in REVOCABLE:
            return
        private = [record for record in seizures if len(record.creation.readers) == 1 and not record.of_kind("tell")]
        for record in _one_of(draw, [record for record in private if not record.is_retracted]):
            self._type(officer, ["tell", record.id, "--to", HEADQUARTERS[OTHER_AGENCY[agency]], "--yes"], has_id=False)
            self._note(officer, record, "", "tell", value=BOTH_HEADQUARTERS)

    def try_to_share_red(self, officer):
        """Sharing a RED seizure of another agency must be refused."""
        for record in self._readable(officer, "seizure"):
            if record.agency != AGENCY[officer] and record.slot("handling").value == "RED":
                self.log.append(f"{officer}: tell {record.id}, which must be refused")
                self.town.refused(f"tell {record.id} --to Yusupov --yes", officer, HOME[officer])

    def erase(self, draw, _officer):
        """One order closes a text, and a second erases it."""
        for record in _one_of(draw, self._own("Karimov")):
            words = ["erase", record.id, "--reason", "an order", "--ground", "court", "--yes"]
            self._type("Karimov", words, has_id=False)
            if draw.random() < 0.7:
                self._type("mia", words, at="mia-hq", has_id=False)
            self._note("Karimov", record, "", "erase", readers=NODES)

    def revoke(self, draw, _officer):
        """Void all of an officer's entries, or those that have not reached the headquarters."""
        officer = draw.choice(REVOCABLE)
        agency = AGENCY[officer]
        home = HEADQUARTERS[agency]
        if self._is_revoked(officer, home):
            return
        kept = frozenset(event for event in self.known[home] if event.author == officer)
        kept = kept if draw.random() < 0.5 else frozenset()
        mark_sure(open_home(Path(home)))  # the bundles of a history are no sync, which a default cutoff needs
        self._type(
            agency,
            ["revoke", officer, "--reason=left", "--yes", "--allow=void", *["--all"] * (not kept)],
            at=home,
            has_id=False,
        )
        self.known[home] |= {Event("", "revoke", agency, "", self.known[home], officer, kept)}

    # -- helpers ----------------------------------------------------------------------------------

    def can_write(self, officer):
        return not self._is_revoked(officer, HOME[officer])

    def _is_revoked(self, officer, node):
        return any(event.kind == "revoke" and event.slot == officer for event in self.known[node])

    def _readable(self, officer, type_name=None):
        """Return the records on which an officer may write. Those who may be revoked write no sealed entries."""
        records = self.view(HOME[officer]).present
        records = [record for record in records if not (record.is_sealed and officer in REVOCABLE)]
        return [record for record in records if type_name in (None, record.type)]

    def _own(self, officer, type_name=None):
        return [record for record in self._readable(officer, type_name) if record.agency == AGENCY[officer]]

    def _send(self, draw, officer, type_name, values, words):
        """Write an alert or a question to the other agency's headquarters."""
        values["to"] = HEADQUARTERS[OTHER_AGENCY[AGENCY[officer]]]
        is_sealed = HOME[officer] in BOTH_HEADQUARTERS and officer not in REVOCABLE and draw.random() < 0.3
        words += ["--to", values["to"], "--yes", *["--sealed"] * is_sealed]
        self._create(officer, type_name, values, words, BOTH_HEADQUARTERS if is_sealed else NODES)

    def _create(self, officer, type_name, values, words, readers=NODES):
        entry_id, home = self._type(officer, words), HOME[officer]
        self.known[home] |= {
            Event(entry_id, "create", officer, entry_id, self.known[home], type_name, values, readers=readers)
        }

    def _set(self, officer, record, slot, value, words, *, edits=()):
        purpose = shlex.split(PURPOSE) if words[0] in ("fix", "conflicts") else []
        entry_id, seen = self._type(officer, [*words, *purpose]), frozenset(record.standing(slot))
        self._note(officer, record, entry_id, "set", slot=slot, value=value, replaces=seen, edits=edits)

    def _note(self, officer, record, entry_id, kind, **details):
        home = HOME[officer]
        details.setdefault("readers", record.creation.readers)
        self.known[home] |= {Event(entry_id, kind, officer, record.id, self.known[home], **details)}

    def _type(self, officer, words, *, at=None, has_id=True):
        """Run a command that must sign something, and return the id of its first entry."""
        line = shlex.join([*words, "--json"])
        self.log.append(f"{officer}: {line}")
        status, out, err = self.town.run(line, officer, at or HOME[officer])
        is_done = status == 0 or (words[:2] == ["op", "add"] and out)  # an overlap has a status too
        if not is_done or (has_id and not json.loads(out)["ids"]):
            raise NotSignedError(line, out, err)
        entry_id = json.loads(out)["ids"][0] if has_id else ""
        self.log[-1] += f"  -> {entry_id[:8]}"
        return entry_id

    def _sign_step(self, officer, record, step, fields):
        self.log.append(f"{officer}: signs {step} {fields} on {record.id}")
        key_path, record_id = Path(f"{officer}.key").resolve(), bytes.fromhex(record.id)
        signer, _owner = load_key_file(key_path, PASSPHRASE)
        with open_node(open_home(Path(HOME[officer]))) as node:
            return write(
                node, signer, key_path, "step", [("step", encode_step(record_id, step, fields), (record_id,))]
            )[0].hex()

    def _new_text(self):
        self._word_count += 1
        first, second = divmod(self._word_count, len(_SYLLABLES))
        return Word(f"Zu{_SYLLABLES[first]}{_SYLLABLES[second]}r")

    def _new_name(self):
        stem = self._new_text()
        return Word(f"{stem}ov {stem}jon")

    def _new_plate(self):
        self._word_count += 1
        return Word(f"01Z{self._word_count:03}ZZ")

    def _new_element(self, record):
        return self._new_name() if record.type == "seizure" else self._new_plate()

    def _new_item(self, draw, index):
        self._word_count += 1
        return Item(draw.choice(SUBSTANCES[index]), 100 + self._word_count)


def _one_of(draw, candidates):
    """Return a list of one candidate, or of none. Early ones are preferred, so that actions meet on one record."""
    return [candidates[min(draw.randrange(len(candidates)) for _ in range(2))]] if candidates else []


def _as_list(*words):
    return {word: word for word in words}


def _item_words(index, item):
    return [f"items[{index}].substance={item.substance}", f"items[{index}].amount={item.grams}"]
