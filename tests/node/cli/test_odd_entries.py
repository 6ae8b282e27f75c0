"""Another program may sign records and steps that lack fields, or have them in other shapes. No screen stops at one."""

import io
import sys
from contextlib import closing, redirect_stderr, redirect_stdout

import pytest

from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.app.core.session import Session
from node.cli import main
from node.cli.commands.exhibits import exhibit_questions
from node.system.clock import wall_ms
from protocol.body import encode_record, encode_step
from protocol.frame import sign_run
from protocol.schema import step_schemas, type_names, type_schema
from tests.support.cluster import Cluster, seeded
from tests.support.page_world import Units, serving
from tests.support.terminal import Terminal

pytestmark = pytest.mark.live
SHAPES = (5, "x", ["x", 5, {}], {"x": []}, None, b"\xff")
OF_ENTRIES = ("id", "short", "author", "time_ms")  # what a row says of the entry itself
LISTS = (
    "", "news --since 1d", "handover", "log --limit 1000", "find since:2000 --limit 1000", "conflicts", "stats", "same",
    "rfi list", "rfi due", "alert list", "evidence list", "op list --all", "sop list", "asset list", "roster list",
    "sitrep list", "review due --all", "report since:2000 -o paper", "report since:2000 --full -o page",
    "export table --format csv", "export chart --format i2", "export map --format geojson",
)  # fmt: skip
PAGES = ("/", "/board", "/custody", "/review", "/handover", "/picture")


def sign(units, kind, bodies):
    """The ids of entries by Karimov."""
    with closing(open_lmdb(units.nodes["karimov"].home.store_path)) as storage:
        ledger, signer = load(storage), seeded("karimov")
        drafts = [(kind, body, ()) for body in bodies]
        run, ids = sign_run(signer, ledger.network_id, Cluster.place(ledger, signer), drafts, wall_ms())
        assert ledger.commit([(run,)]).outcomes[0].refused is None
    return ids


def odd_fields(schema, shapes):
    """No field at all; then all of them, and those of an entry, in each shape."""
    return [{}, *(dict.fromkeys((*schema["properties"], *OF_ENTRIES), shape) for shape in shapes)]


def fill(units, shapes):
    """The ids of odd records of each type, and of a sound one with odd steps."""
    records = []
    for name in type_names():
        sound = type_schema(name)["examples"][0] | ({"to": ["imt-4"]} if name in ("rfi", "alert") else {})
        odd = odd_fields(type_schema(name), shapes)
        odd += [fields | {"to": ["imt-4"]} for fields in odd if name in ("rfi", "alert")]
        records += sign(units, "record", [encode_record(name, fields) for fields in (*odd, sound)])
        steps = [
            (step, fields) for step, schema in step_schemas(name).items() for fields in odd_fields(schema, shapes)
            if step != "retract" or name == "case"
        ]  # fmt: skip
        steps += [("amend", {"set": fields}) for fields in odd if name == "case"]
        ids = sign(units, "step", [encode_step(records[-1], *step) for step in steps])
        takes = [fields | {"give": id_.hex()} for id_, (step, fields) in zip(ids, steps, strict=True) if step == "give"]
        if takes:
            sign(units, "step", [encode_step(records[-1], "take", fields) for fields in takes[1:]])
    return [record.hex()[:10] for record in records]


def typed(units, words, screen):
    with redirect_stdout(screen), redirect_stderr(screen):
        status = main(["--home", str(units.nodes["tosheva"].home.path), *words.split()])
    return status, screen.getvalue()


@pytest.fixture
def units(tmp_path, monkeypatch):
    made = Units(tmp_path, 1)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("HAMKOR_KEY", str(made.key("tosheva")))
    monkeypatch.setattr(sys, "stdin", io.StringIO())
    return made


@pytest.mark.slow
def test_no_screen_stops_at_an_odd_entry(units):
    records = fill(units, SHAPES)
    screens = (("en", io.StringIO), ("ru", Terminal))
    for words in (*LISTS, *(f"{command} {record}" for record in records for command in ("show", "history"))):
        for language, open_screen in screens:
            status, told = typed(units, f"--lang {language} {words}", open_screen())
            assert status in (0, 1), (words, told[-200:])
    with serving(units) as served:
        served.window.enter()
        found = served.window.send("/find", {"words": "since:2000"})
        for path in (found, *PAGES, *(f"/r/{record}" for record in records)):
            assert served.window.request("GET", path).status == 200, path


@pytest.mark.medium
def test_a_move_of_an_exhibit_cannot_name_another_author_or_time(units):
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=1", "object=bag")
    give = units.write("tosheva", "evidence", "give", exhibit, "--to=oct", "--seal=A1", "--mass=5")
    author = units.run("tosheva", "show", give)["author"]
    fields = {"give": give, "seal_no": "A1", "net_mass_g": "5", "author": author, "time_ms": 1, "id": give}
    [take] = sign(units, "step", [encode_step(bytes.fromhex(exhibit), "take", fields)])
    [row] = units.run("tosheva", "evidence", "list")["rows"]
    shown = row["moves"][0]["take"]
    assert (shown["id"], shown["author"]["name"], shown["time_ms"] > 1) == (take.hex(), "A. Karimov", True)


@pytest.mark.parametrize("fields", [{}, {"to": ["oct"]}])
def test_exhibit_that_is_given_to_no_name_is_offered_for_taking(units, monkeypatch, fields):
    exhibit = units.write("tosheva", "add", "evidence", "exhibit_no=1", "object=bag")
    sign(units, "step", [encode_step(bytes.fromhex(exhibit), "give", fields)])
    monkeypatch.setattr(exhibit_questions, "choose", lambda _question, _options: 0)
    session = Session(home_option=units.nodes["tosheva"].home.path, key_option=units.key("tosheva"))
    assert exhibit_questions.choose_exhibit(session, None, giving=False) == exhibit
