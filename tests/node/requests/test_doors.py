"""Every way out of a node, tried with records that are marked: none tells what they say, nor whether a word is in them.

The ways are those of the code: the requests in `node/api/table.py` and the commands that the parser knows. One
that is not tried here fails.
"""

import argparse
import json
import re
from collections.abc import Iterator
from contextlib import closing
from itertools import product
from pathlib import Path
from typing import Any

import pytest

from ledger.entries.ledger import load
from ledger.search.wanted_list import WantedAlert
from ledger.storage.lmdb_store import open_lmdb
from node.api.calls.match_table import ORDERS
from node.api.table import DIRECT_STORE_READERS
from node.cli.toplevel.parser import build_parser
from node.client import open_node
from node.text.formatting import shorten_ids
from node.web.app import ADDRESSES
from protocol.body import encode_record, encode_step
from protocol.codec import Value
from protocol.entry import Place
from protocol.frame import sign_run
from protocol.schema import type_names, type_schema
from tests.support.office import SECRET
from tests.support.office import SEIZURE as WHOLE
from tests.support.page_world import serving_home
from tests.support.past import DAY_MS, FIRST_MS, Past
from tests.support.request_table import REQUESTS

SEIZURE = tuple(word for word in WHOLE if not word.startswith("region"))

pytestmark = [pytest.mark.live, pytest.mark.usefixtures("_in_2026")]
WORD, OTHER = "Zarafshonlik", "Nurafshonlik"
CODES = {
    "kind",
    "status",
    "urgency",
    "to",
    "lead_unit",
    "region",
    "script",
    "condition",
    "seized_at",
    "counting_agency",
}
GUESSES = [  # of which only the first is true, and only of marked records
    (WORD, OTHER), (WORD[:7], OTHER[:7]), (f'"{WORD} 7"', f'"{OTHER} 7"'), (f"tag:{WORD}", f"tag:{OTHER}"),
    ("region:UZ-SU", "region:UZ-XO"), ("substance:heroin", "substance:opium"), ("near:38.4,67.9,9", "near:41,61,9"),
    ("phone:+998901112233", "phone:+998901112234"), ("plate:01A777BC", "plate:01A777BD"),
    ("status:retracted", "status:overdue"), ("since:2011-03-14 until:2011-03-14", "since:2011-04 until:2011-04"),
]  # fmt: skip


def said(value: Any, name: str = "") -> Any:
    """A type's example, with the word in every text that is no code."""
    if isinstance(value, dict):
        return {key: said(item, key) for key, item in value.items()}
    if isinstance(value, list):
        return [said(item, name) for item in value]
    return f"{WORD} 7 {value}" if isinstance(value, str) and name not in CODES and value[:1].isalpha() else value


class Marked(Past):
    """A home with a marked record of every type, steps on each, and one open record that they link to."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.office.ok(0, "fix", self.early, "region=UZ-TK", "items[0].substance=cannabis", "--allow=value", by=0)
        self.office.ok(0, "fix", self.late, "region=UZ-TK", "items[0].substance=cannabis", "--allow=value", by=0)
        self.office.ok(0, "fix", self.secret, f"place={WORD}", "--allow=value", "--why=audit", by=0)
        more = {
            "handling": {"tlp": "AMBER", "recipients": [WORD]}, "narrative": f"{WORD} +998 90 111 22 33, 01A777BC",
            "position": {"latitude": "38.4", "longitude": "67.9"}, "seized_at": "2011-03-14T22:40:00+05:00",
        }  # fmt: skip
        self.ids = {}
        for name in type_names():
            example = {**said(type_schema(name)["examples"][0]), **more, "import_id": f"{WORD}7"}
            [self.ids[name]] = self.sign(("record", encode_record(name, example)))
            record = self.ids[name]
            steps: list[tuple[str, dict[str, object]]] = [
                (step, dict.fromkeys(("reason", "answer", "remark", "seal_no", "score", "condition"), WORD))
                for step in type_schema(name)["steps"]
            ]
            steps += [("transfer", {"to": "imt-1", "reason": WORD})] * (name == "case")
            steps += [
                ("comment", {"text": WORD}), ("tag", {"add": [WORD]}), ("amend", {"set": {"place": WORD}}),
                ("amend", {"set": {"place": f"{WORD} 8"}}), ("retract", {"reason": WORD}),
                ("link", {"to": self.early, "relation": WORD.lower()}),
                ("attach", {"name": WORD, "size": 1, "sha256": "00" * 32, "chunks": "00" * 32}),
            ]  # fmt: skip
            for step, fields in steps[: None if name == "case" else -3]:
                self.sign(("step", encode_step(record, step, fields)))
        opened = self.office.write(0, *SEIZURE, f"place={WORD}", "region=UZ-SU", by=0)
        self.then = self.attest(FIRST_MS + 2 * DAY_MS)
        self.office.ok(0, "fix", opened, "handling.tlp=AMBER", by=0)  # what was open then is marked now

    def sign(self, *drafts: tuple[str, bytes]) -> list[Any]:
        """Entries by officer 2, as any program might have written them; their ids."""
        signer = self.office.cluster.officers[2]
        with closing(open_lmdb(self.office.nodes[0].home.store_path)) as storage:
            ledger = load(storage)
            log = ledger.log(signer.public)
            place = log.next if log is not None else Place(signer.public, 0, None)
            refs = [(kind, body, ()) for kind, body in drafts]
            run, ids = sign_run(signer, ledger.network_id, place, refs, FIRST_MS)
            assert ledger.commit([(run,)]).outcomes[0].refused is None
        return ids

    def ask(self, op: str, **fields: Value) -> Value:
        """What the node answers whoever gives no purpose."""
        with open_node(self.office.nodes[0].home) as node:
            return node.ask(op, **fields)

    def journal(self) -> int:
        """How many readings are written down."""
        found: Any = self.ask("consultations", limit=1000)
        return len(found["rows"]) + len(found["pending"])


@pytest.fixture(scope="module")
def marked(tmp_path_factory: pytest.TempPathFactory) -> Marked:
    return Marked(tmp_path_factory.mktemp("doors"))


# -- requests -----------------------------------------------------------------------------------------


def questions(marked: Marked) -> dict[str, list[dict[str, Value]]]:
    """What each request is asked, for every marked record where it is about one."""
    each: list[dict[str, Value]] = [{"prefix": known.hex()} for known in marked.ids.values()]
    ids: list[Value] = list(marked.ids.values())
    key = marked.office.cluster.officers[2].public
    return {
        "show": [*each, *({**one, "history": True} for one in each), {"prefix": marked.early}],
        "history": [*each, {"prefix": marked.early}], "record": each,
        "find": [{"words": "type:" + ",".join(type_names()), "limit": 1000}, {"words": WORD}, {"words": "since:2000"},
                 {"words": "since:2000", "brief_fields": ["place", "items", "title", "narrative"]}],
        "stats": [{"by": by, "also_by": ["agency"]} for by in ("substance", "region", "month", "agency", "unit")],
        "log": [{"limit": 1000}, {"key": key.hex(), "limit": 1000}, {"newest": True}], "conflicts": [{}],
        "consultations": [{}], "requests": [{}, {"due": True}], "alerts": [{}], "procedures": [{}], "custody": [{}],
        "operations": [{"all": True}], "records": [{"type": name} for name in type_names()],
        "moves": [{"record": known} for known in ids], "editions": [{"agency": "mia"}],
        "consult": [{"records": ids, "why": "test", "user": "me"}], "marks": [{"records": ids}],
        "targets": [{"records": ids}], "attached": [{"records": ids}], "overdue": [{}],
        "checkpoints": [{}], "checkpoint": [{"name": "node-1"}], "receipts": [{**one, "all": True} for one in each],
        "who": [{"name": "officer"}], "forks": [{}], "status": [{}], "acts": [{}], "sealed": [{}],
        "prepare": [{"key": key}], "signed": [], "end_reading": [{"reading": "x"}],
        "cannot": [{"can": "sealed", "keys": [key]}],
        "desks": [{}], "teams": [{}], "units": [{}], "same": [{}, {"records": ids}], "erasure": each, "void": [],
        "agencies": [{}], "seizure_facts": [{"days": [*range(20_000, 21_000)]}], "seizure_briefs": [{"records": ids}],
        "seizure_questions": [{"agency": agency, "alike": True} for agency in ("mia", "scc")],
        "knowledge": [{"words": WORD}, *({"record": one["prefix"]} for one in each)], "removed": [{"all": True}],
        "stored": [{"id": ids[0]}],
        "gone": [{"ids": ids}], "returning": [{"keys": [key], "sizes": [0]}], "review": [{"agency": "*"}],
        "waiting": [{"unit": "imt-1", "by": key, "exhibits": True}, {"unit": "imt-1", "given": ["imt-1", WORD]}],
        "signals": [{"unit": "imt-1", "by": key}], "sightings": [{}, {"records": ids}], "new_seizures": [{}],
        "progress": [{"records": ids}], "registers": [{"agency": "mia", "type": "seizure"}],
        "transfers": [{"only": ids}],
        "imported_rows": [{"records": ids, "with_fields": True}],
        "match_table": [{"words": words, "order": order} for words in (WORD, "since:2000") for order in ORDERS],
        "states": [{"records": ids}],
        "plain_states": [{"records": ids}],
        "select": [{}, {"words": WORD}, {"words": WORD, "counted": True}, {"words": WORD, "only_added": True}],
        "news": [{"after": -1}, {"since": "30d"}], "changes": [{}], "wanted": [{}],
        "wanting": [{"sought": sought, "with_ended": True} for sought in ([], ["plate 01A777BC"])],
        "wanted_among": [{"among": ids, "alerts": [WantedAlert("", ["01A777BC"]).pack()]}],
    }  # fmt: skip


@pytest.mark.medium
def test_no_request_tells_what_marked_records_say(marked: Marked) -> None:
    asked = questions(marked)
    assert asked.keys() == REQUESTS.keys(), "a request that is not tried here"
    for op, all_fields in asked.items():
        for fields in all_fields:
            assert WORD.lower() not in str(marked.ask(op, **fields)).lower(), (op, fields)


@pytest.mark.medium
@pytest.mark.parametrize(("true", "false"), GUESSES)
def test_no_guess_about_a_marked_record_is_answered(marked: Marked, true: str, false: str, tmp_path: Path) -> None:
    """Whatever is asked with a word that is in them is answered as with one that is not."""
    found = [marked.ask("find", words=words, limit=1000) for words in (true, false)]
    assert found[0] == found[1]
    found = [marked.ask("find", words=f"{words} nowhere", partly=True) for words in (true, false)]
    assert found[0] == found[1]
    counted = [marked.ask("stats", words=words, by="region", twins=True) for words in (true, false)]
    assert counted[0] == counted[1]
    for command in ("find", "stats"):
        past = [marked.run("node-1", marked.then, command, "--json", *words.split(" ")) for words in (true, false)]
        assert [str(part).replace(json.dumps(true), json.dumps(false)) for part in past[0]] == [*map(str, past[1])]
    with_purpose: Any = marked.ask("find", words=true, why="to see that it is there", command="t")
    assert with_purpose["hits"], "the guess is right"
    for form in ("csv", "jsonl", "geojson", "excel", "i2"):
        tables = []
        for words in (true, false):
            marked.office.run(0, "export", tmp_path / "table", "--format", form, *words.split(" "))
            tables.append((tmp_path / "table").read_text())
        assert tables[0] == tables[1]
    selected = [marked.ask("select", words=words) for words in (true, false)]
    assert selected[0] == selected[1]


# -- commands -----------------------------------------------------------------------------------------


def commands(parser: argparse.ArgumentParser, name: str = "") -> Iterator[tuple[str, argparse.ArgumentParser]]:
    """(words, parser) of every command that a parser knows."""
    for action in parser._actions:
        if isinstance(action, argparse._SubParsersAction):
            for word, inner in action.choices.items():
                yield from commands(inner, f"{name} {word}".strip())
            return
    yield name, parser


MAKING = {  # commands that make or check files of keys, acts and charters: no record is near them
    "restore", "version", "officer passphrase", "agency passphrase",
    "agency new", "agency card", "charter draft", "charter sign", "charter merge", "charter show", "charter verify",
    "certify", "unit", "council propose admit", "council propose remove", "council propose rekey",
    "council propose threshold", "council approve", "council show", "revoke", "rekey", "init", "join", "officer new",
    "officer card", "text", "found", "demo", "exercise", "sim", "setup", "team", "unlock", "lock", "help", "desk",
}  # fmt: skip
# `watch` is tried in tests/node/cli/commands/test_consultations.py, `page` below
AT_A_RUNNING_NODE = {"run", "peers", "offline", "online", "unlink", "watch", "page"}


def ways(marked: Marked, folder: Path) -> dict[str, list[tuple[object, ...]]]:
    """What is typed after each command. ID stands for a marked record of the type that the command is about."""
    ids = {name: known.hex() for name, known in marked.ids.items()}
    case, rfi, file = ids["case"], ids["rfi"], folder / "file"
    one: list[tuple[object, ...]] = [(case,), (rfi,), (marked.early,)]
    (folder / "map.toml").write_text('[fields]\ntitle = "a"\n"handling.tlp" = {value = "AMBER"}\n')
    (folder / "table.csv").write_text(f"a\n{OTHER}\n")
    (folder / "plain").write_text("x")
    return {
        "show": one, "history": one, "find": [("type:rfi",), ("since:2000", "--json"), (WORD,), (WORD, "--format=ids")],
        "log": [("--limit=1000",), ("--json", "--limit=1000")], "conflicts": [(), ("--json",), (case,)],
        "stats": [("--by", by) for by in ("substance", "region", "month", "agency")], "searches": [()], "types": [()],
        "consultations": [()], "who": [("officer",)], "forks": [()], "status": [()], "council list": [()],
        "authority": [(), ("--at", rfi), ("--json", "--at", case)],
        "stolen": [("officer 2",), ("officer 2", "--json")], "receipts": [(case, "--all")], "reindex": [()],
        "checkpoint show": [(), ("node-1",)], "checkpoint export": [("node-1", "-o", file)], "heads": [("-o", file)],
        "copy": [(folder / "copied",)], "stick": [(folder,), (folder, "--json")],
        "as-of": [("node-1", marked.then, command) for command in ("stats", "log")]
        + [("node-1", marked.then, "find", "since:2000")],
        "invite": [("-o", file), ("--text",)],
        "import": [(folder / "plain",), (folder / "table.csv", "--type=case", "--map", folder / "map.toml")],
        "export": [(file, "--format", form) for form in ("csv", "jsonl", "geojson", "excel", "i2")],
        "report": [("-o", file), (WORD[:-2], "-o", file), ("type:case", "-o", file)],
        "prove": [(case, "-o", folder / "proof", "--partial")], "verify": [(file, "--charter", file)],
        "audit": [(marked.office.nodes[0].home.path, "--charter", marked.office.nodes[0].home.charter_path,
                   "--html", file, "--csv", folder / "audit")],
        "fetch": [(case, "-o", folder)], "attach": [(case, folder / "plain")],
        "add": [("case", "title=x")], "step": [(rfi, "ack")], "comment": [(case, "x")],
        "tag": [(case, "x"), (case, "--remove", "x")],
        "link": [(case, marked.early), (case, marked.early, "--remove")], "same": [(ids["seizure"], marked.early)],
        "due": [(), ("--json",)], "case open": [("x",)], "case list": [(), ("--json",)],
        "case add": [(case, marked.early)],
        "case remove": [(case, marked.early)], "case give": [(case, "unit-1", "x")], "case take": [(case,)],
        "case decline": [(case, "x")], "case withdraw": [(case, "x")], "case close": [(case, "x")],
        "retract": [(case, "x"), (case, "--undo")], "accept": [(case,)],
        "rfi new": [("--to=unit-1", "x")], "rfi ack": [(rfi,)], "rfi reply": [(rfi, "x")], "rfi refuse": [(rfi, "x")],
        "rfi delay": [(rfi, "x", "--until=+2d")], "rfi list": [(), ("--json",)], "rfi due": [(), ("--json",)],
        "alert send": [("--to=unit-1", "x"), ("--cancel", ids["alert"], "x")], "alert ack": [(ids["alert"],)],
        "alert cancel": [(ids["alert"], "x")],
        "alert sighting": [(ids["alert"], "seen"), (ids["alert"], "seen", "--target=x")],
        "alert list": [(), ("--json",)], "sop publish": [("--title=x", "--version-of=1")],
        "sop ack": [(ids["sop"],)], "sop list": [(), ("--json",)],
        "evidence give": [(ids["evidence"], "--to=unit-1", "--seal=1", "--mass=1")],
        "rfi task": [("--to=unit-1", "x")], "rfi done": [(rfi,)],
        "evidence record": [(ids["evidence"], "--what=weighed", "--seal=1", "--mass=1")],
        "evidence result": [(ids["evidence"], "--substance=heroin", "--left=1", "--used=1", "--report=x")],
        "evidence withdraw": [(ids["evidence"], "--reason=x")], "evidence decline": [(ids["evidence"], "--reason=x")],
        "evidence take": [(ids["evidence"], "--seal=1", "--mass=1")], "evidence list": [(), ("--json",)],
        "op add": [("--kind=search", "--from=+1d", "--to=+2d", "--at=41,60", "--radius=10")],
        "op list": [("--all",), ("--json", "--all")],
        "asset add": [("serial=1", "kind=scanner")], "asset list": [(), ("--json",)],
        "asset move": [(ids["asset"], "--unit=unit-1")], "asset service": [(ids["asset"], "--condition=good")],
        "roster add": [("unit=unit-1", "officer=x")], "roster list": [(), ("--json",)],
        "seizure": [()], "new": [("case", "title=x", "--yes")], "ask": [("unit-1", "x")], "reply": [(rfi, "x")],
        "fix": [(case, "narrative+=x"), (case,)], "news": [(), ("--since=30d", "--json")],
        "changes": [()], "wanted": [(), ("--json",)],
        "handover": [(), ("--since=30d",)], "completion": [("words", "--", "show", "")],
        "tell": [(case, "--to=unit-1", "--yes")], "readers": [(), ("--unread",)],
        "hit": [("01A777BC", "--why=x")], "hits": [(), (WORD,)],
        "erase": [(case, "--reason=x")], "erased": [(case,)], "review due": [("--all",)],
        "review keep": [(case, "--reason=x")], "review erase": [(case, "--reason=x")],
        "review terms": [(), ("person", "--months=1")],
        "sitrep add": [("unit=unit-1", "period:={}")], "sitrep list": [(), ("--json",)],
        "backup": [(folder,)], "metrics": [()],
    }  # fmt: skip


@pytest.mark.medium
def test_no_command_tells_what_marked_records_say(
    marked: Marked, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("EDITOR", "cat")
    known = dict(commands(build_parser()))
    typed = ways(marked, tmp_path)
    assert typed.keys() | MAKING | AT_A_RUNNING_NODE == known.keys(), "a command that is not tried here"
    assert known.keys() >= {place.partition(":")[2].replace("_", "-") for place in DIRECT_STORE_READERS}
    marked.office.write(0, "add", "case", "title=x", "--to=officer 0", "--yes", by=1)  # only their key opens it
    for command, each in typed.items():
        for words in each:
            signs = "--clock-is-right" in known[command].format_usage()
            by = 0 if signs and "erase" not in command and command != "stolen" else None
            _, out, err = marked.office.run(0, *command.split(" "), *(shorten_ids(str(word)) for word in words), by=by)
            assert "should not happen" not in err, (command, words)
            err = err.replace(f"searched for: the words «{WORD}»", "") if WORD in words else err  # it was typed
            told = (
                out + err + "".join(path.read_text(errors="replace") for path in tmp_path.iterdir() if path.is_file())
            )
            assert WORD.lower() not in told.lower(), (command, words)


@pytest.mark.medium
def test_no_screen_tells_what_marked_records_say(
    marked: Marked, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Every address that the page answers with a screen is tried, for every marked record where it is about one."""
    monkeypatch.setenv("HOME", str(tmp_path))
    office = marked.office
    open_case = office.write(0, "add", "case", "title=open", by=0)
    for member in (marked.ids["seizure"].hex(), marked.ids["evidence"].hex(), marked.early):
        office.ok(0, "link", open_case, member, "--relation=includes", by=0)
    with serving_home(office.nodes[0].home, office.keys[0], tmp_path) as served:
        window = served.window
        window.post("/enter", {"officer": office.cluster.officers[0].public.hex(), ":passphrase": SECRET.decode()})
        found = [window.send("/find", {"words": words}) for words in ("01A777BC", "+998901112233", "since:2000")]
        found.append(window.send("/links", {"entity": "Vehicle:01A777BC"}))
        found.append(window.send("/links", {"query": "since:2000"}))
        choices = {
            "id": [open_case, marked.early, *(record.hex() for record in marked.ids.values())],
            "token": [address.rpartition("/")[2] for address in found],
            "type": ["alert", "evidence"],
        }
        journal_before = marked.journal()
        for path in (address.removeprefix("GET ") for address in ADDRESSES if address.startswith("GET ")):
            names = re.findall("{(.*?)}", path)
            for values in product(*(choices.get(name, ["x"]) for name in names)):
                reply = window.request("GET", re.sub("{.*?}", "{}", path).format(*values) + "?all=1")
                reply = window.request("GET", reply.headers["location"]) if reply.status == 303 else reply
                assert reply.status < 500, (path, values)
                assert WORD.lower().encode() not in reply.content.lower(), (path, values)
        for path in (f"/r/{open_case}/add", f"/r/{marked.early}/case"):  # their dialogs list records
            assert WORD.lower() not in window.post(path, {"words": "since:2000"}).text.lower()
        for address in (f"{found[2]}/export", f"{found[4]}/export", "/picture/export?kind=dates&first=20000101"):
            window.send(address, {"format": "csv"})
        saved = [path.read_text() for path in (tmp_path / "hamkor-saved").glob("*.csv")]
        screens = [window.get(f"{found[2]}?order=amount"), window.get("/picture?kind=dates&first=20000101")]
        assert [WORD.lower() in text.lower() for text in (*saved, *screens)] == [False] * 4
        assert marked.journal() == journal_before
        assert WORD in window.get(window.send("/purpose", {"why": "to see that it is there", ":back": found[0]}))
        assert marked.journal() > journal_before


def test_a_bundle_with_marked_records_is_written_down(marked: Marked, tmp_path: Path) -> None:
    before = marked.journal()
    marked.office.ok(0, "export", tmp_path / "all.bundle")
    found: Any = marked.ask("consultations")
    assert marked.journal() == before + 1
    assert "a bundle" in found["pending"][-1]["why"]
    for known in marked.ids.values():
        assert "a bundle" in marked.ask("consultations", about=known.hex())["pending"][-1]["why"]


@pytest.mark.medium
def test_what_a_next_step_rests_on_is_written_down(marked: Marked) -> None:
    case = marked.ids["case"].hex()
    for words, count in (("comment", "x"), 0), (("fix", "title=y"), 1), (("tag", "y"), 0), (("tag", "--remove=y"), 1):
        before = marked.journal()
        marked.office.ok(0, words[0], case, words[1], *["--why=a slip"] * (words[0] == "fix"), by=0)
        assert marked.journal() == before + count, words


def test_a_marked_record_is_corrected_for_a_purpose_and_keeps_what_it_says(marked: Marked) -> None:
    case = marked.ids["case"].hex()
    assert "--why" in marked.office.run(0, "fix", case, "narrative+=and more", by=0)[2]
    marked.office.ok(0, "fix", case, "narrative+=and more", "--why", "case 7", by=0)
    told = marked.office.ok(0, "show", case, "--why", "case 7")
    assert (WORD in told.split("narrative", 1)[1], "and more" in told) == (True, True)
