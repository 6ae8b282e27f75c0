"""The programs in docs/examples run against real nodes."""

import json
import os
import re
import sqlite3
import subprocess
import sys
from contextlib import closing, contextmanager, suppress
from pathlib import Path

import pytest

from keys.errors import BusyError, IndexBehindError
from node.client import changes, open_node
from node.system.clock import wall_ms
from node.system.descriptors import wait_readable
from protocol.acts import Certify, Revoke, encode_act
from protocol.entry import Place
from protocol.erasure import Erasure, encode_erasure
from tests.bench.work import fill
from tests.support.cluster import HANGS_S, seeded, sign_run, until
from tests.support.office import SECRET, SEIZURE, Office
from tests.support.paths import ROOT

PROGRAMS = {path.name: path.read_text() for path in (ROOT / "docs/examples").glob("*.py")}
ENVIRONMENT = os.environ | {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}", "PYTHONPATH": str(ROOT)}


def command_for(name, folder, *arguments):
    (folder / name).write_text(PROGRAMS[name])
    return [sys.executable, str(folder / name), *map(str, arguments)]


@contextmanager
def running(command):
    """Run a program until the block ends, and then kill it."""
    with subprocess.Popen(command, env=ENVIRONMENT) as process:
        try:
            yield process
        finally:
            process.kill()


def submit(node, signer, kind, body):
    place = node.ask("prepare", key=signer.public, kind=kind)
    place = Place(signer.public, place["seq"], place["prev"])
    with open_node(node.home) as client:
        client.submit(sign_run(node.home.charter().network_id, signer, place, [(kind, body)], wall_ms()))


def select(database, sql):
    with closing(sqlite3.connect(database, timeout=HANGS_S)) as db:
        return db.execute(sql).fetchall()


@pytest.fixture
def office(tmp_path):
    office = Office(tmp_path, nodes=1)
    yield office
    office.cluster.stop()


def test_there_are_four_and_each_is_under_forty_lines():
    assert sorted(PROGRAMS) == ["camera.py", "feed.py", "mirror.py", "pager.py"]
    assert all(len(text.splitlines()) < 40 for text in PROGRAMS.values())


@pytest.mark.medium
def test_they_pass_mypy_and_a_misspelt_key_does_not(tmp_path):
    for name, text in {**PROGRAMS, "misspelt.py": PROGRAMS["mirror.py"].replace('["reset"]', '["rest"]')}.items():
        (tmp_path / name).write_text(text)
    command = [sys.executable, "-m", "mypy", *map(str, tmp_path.glob("*.py"))]
    errors = [
        line for line in subprocess.getoutput(f"cd {ROOT} && {' '.join(command)}").splitlines() if "error:" in line
    ]
    assert len(errors) == 1, errors
    assert re.search(r'misspelt\.py.*no key "rest"', errors[0])


@pytest.mark.live
@pytest.mark.slow
@pytest.mark.parametrize("size", [pytest.param(2500, marks=pytest.mark.medium), 20_000])
def test_the_mirror_equals_the_export_after_kills_corrections_a_revocation_and_an_erasure(office, tmp_path, size):
    node, database = office.nodes[0], tmp_path / "mirror.db"
    fill(node, office.cluster.officers[2:], size, time_ms=wall_ms())
    office.cluster.start()
    mirror = command_for("mirror.py", tmp_path, node.home.path, database, "the mirror")

    def wait_for_the_feed():
        """A revocation makes the node build its indexes again. Until then the mirror is told to try later."""

        def is_up_to_date():
            with suppress(BusyError, IndexBehindError), open_node(node.home) as client:
                return not changes(client, why="the test", limit=1).get("not_searched")
            return False

        until(is_up_to_date, "the index", wait_s=HANGS_S + size / 100, poll_s=0.5)

    def kill_in_the_middle():
        """Kill the mirror and the node after the mirror has stored one more page."""
        before = select(database, "SELECT cursor FROM progress") if database.exists() else [("",)]

        def has_stored_a_page():
            has_tables = (
                database.exists() and len(select(database, "SELECT 1 FROM sqlite_master WHERE type = 'table'")) == 2
            )
            return has_tables and select(database, "SELECT cursor FROM progress") != before

        wait_for_the_feed()
        with running(mirror):
            until(has_stored_a_page, "a page", wait_s=HANGS_S + size / 100)
        node.kill()
        office.cluster.start()

    def expect_equal():
        wait_for_the_feed()
        subprocess.run(mirror, env=ENVIRONMENT, check=True)
        lines = []
        for words in ((), ("status:retracted",)):
            path = tmp_path / f"export-{len(words)}.jsonl"
            office.ok(0, "export", path, *words, "--format=jsonl", "--sealed", "--why=to compare")
            lines += path.read_text().splitlines()
            path.unlink()
        exported = {
            row["id"]: (row["type"], row["record_state"], row["counted_as"], row["fields"])
            for row in map(json.loads, lines)
        }
        rows = select(database, "SELECT id, type, status, coalesce(counted_as, ''), fields FROM records")
        assert {row[0]: (*row[1:4], json.loads(row[4])) for row in rows} == exported
        return exported

    corrected, retracted, erased = (
        office.write(0, *SEIZURE, f"place=post {name}", by=0) for name in ("A", "B", "Zarafshon")
    )
    sealed = office.write(0, *SEIZURE, "place=post D", "handling.tlp=AMBER", "--to=unit-0", "--yes", by=0)
    kill_in_the_middle()
    office.ok(0, "fix", corrected, "items[0].substance=opium", by=0)
    office.ok(0, "retract", retracted, "twice", by=0)
    exported = expect_equal()
    assert len(exported) == size + 4
    assert (exported[retracted][1], exported[sealed][3]["place"]) == ("retracted", "post D")

    office.ok(0, "fix", sealed, "place=post E", "--why=to correct it", by=0)
    root, admin = seeded("test", "mia"), seeded("admin")
    submit(node, root, "act", encode_act(Revoke(office.cluster.officers[2].public, 0, None, "lost")))
    submit(node, root, "act", encode_act(Certify(admin.public, "admin", "admin", "mia", "", ("admin",))))
    for signer in (root, admin):
        submit(node, signer, "erasure", encode_erasure(Erasure((bytes.fromhex(erased),), "court", "order 7")))
    kill_in_the_middle()
    exported = expect_equal()
    assert len(exported) == size // 2 + 3
    assert exported[sealed][3]["place"] == "post E"
    assert b"Zarafshon" not in database.read_bytes()


@pytest.mark.live
@pytest.mark.medium
def test_the_pager_misses_nothing_while_it_or_the_node_restarts(office, tmp_path):
    node, messages = office.nodes[0], tmp_path / "messages"
    messages.touch()
    arguments = node.home.path, tmp_path / "pager.db", "sh", "-c", f"cat >> {messages}"
    pager = command_for("pager.py", tmp_path, "--in-clear", *arguments)

    def send(plate, *more, status="actual"):
        return office.write(
            0,
            "add",
            "alert",
            "kind=alert",
            f"status={status}",
            "to[]=unit-0",
            "instruction=Stop",
            f"targets[]={plate}",
            *more,
            by=0,
        )

    def wait_for(count):
        until(lambda: len(set(messages.read_text().splitlines())) >= count, f"{count} messages")

    office.cluster.start()
    send("01A000AA", status="test")
    first = send("01A111AA")
    with running(pager):
        wait_for(1)
    marked = send("01A222AA", "handling.tlp=AMBER")
    office.ok(0, "alert", "cancel", first, "found", by=0)
    with running(pager):
        wait_for(3)
        node.kill()
        office.cluster.start()
        office.ok(0, "fix", marked, "instruction=Armed", "--why=to correct it", by=0)
        wait_for(4)
    assert set(messages.read_text().splitlines()) == {
        f"{first[:7]}: to unit-0: Stop 01A111AA",
        f"{first[:7]}: no longer in force",
        f"{marked[:7]}: to unit-0: Stop 01A222AA",
        f"{marked[:7]}: to unit-0: Armed 01A222AA",
    }


@pytest.mark.live
@pytest.mark.medium
def test_the_pager_leaves_out_sealed_and_marked_texts(office, tmp_path):
    node, messages = office.nodes[0], tmp_path / "messages"
    messages.touch()
    pager = command_for("pager.py", tmp_path, node.home.path, tmp_path / "pager.db", "sh", "-c", f"cat >> {messages}")
    alert = "add", "alert", "kind=alert", "status=actual", "to[]=unit-0", "instruction=Stop", "targets[]=01A111AA"
    office.cluster.start()
    plain = office.write(0, *alert, by=0)
    marked = office.write(0, *alert, "handling.tlp=AMBER", by=0)
    sealed = office.write(0, *alert, "--to=unit-0", "--yes", by=0)
    with running(pager):
        until(lambda: len(messages.read_text().splitlines()) >= 3, "3 messages")
    assert set(messages.read_text().splitlines()) == {
        f"{plain[:7]}: to unit-0: Stop 01A111AA",
        f"{marked[:7]}: a sealed or marked alert; read it in hamkor",
        f"{sealed[:7]}: a sealed or marked alert; read it in hamkor",
    }


@pytest.mark.medium
@pytest.mark.live
def test_the_nightly_feed_corrects_changed_rows_and_names_retracted_ones(office, tmp_path):
    register, passphrase = tmp_path / "register.db", tmp_path / "passphrase"
    passphrase.write_bytes(SECRET + b"\n")
    feed = command_for("feed.py", tmp_path, office.nodes[0].home.path, register, office.keys[0], passphrase)

    def send_after(sql):
        with closing(sqlite3.connect(register)) as db:
            db.executescript(sql)
        finished = subprocess.run(feed, env=ENVIRONMENT, capture_output=True, text=True, check=False)
        hits = office.json(0, "find", "type:vehicle", "--limit=100")["hits"]
        return finished, {hit["fields"]["plate"]: hit for hit in hits if not hit["retracted"]}

    rows = ", ".join(f"({number}, '01A{100 + number}AA', 'seen')" for number in range(30))
    finished, first = send_after(f"CREATE TABLE vehicles (number, plate, remark); INSERT INTO vehicles VALUES {rows}")
    assert (finished.returncode, len(first)) == (0, 30), finished.stderr
    office.ok(0, "retract", first["01A102AA"]["id"], "a mistake", by=0)
    finished, second = send_after(
        "UPDATE vehicles SET plate = '01B100AA' WHERE number = 0; DELETE FROM vehicles WHERE number = 1"
    )
    assert second.keys() == first.keys() - {"01A100AA", "01A101AA", "01A102AA"} | {"01B100AA"}, finished.stderr
    assert second["01B100AA"]["id"] == first["01A100AA"]["id"]
    assert finished.stdout == "row 2 was not sent, because its record is retracted: fix the register\n"


@pytest.mark.medium
@pytest.mark.live
def test_the_camera_records_each_sighting_once_and_learns_of_new_alerts(office, tmp_path):
    (passphrase := tmp_path / "passphrase").write_bytes(SECRET + b"\n")
    camera = command_for("camera.py", tmp_path, office.nodes[0].home.path, office.keys[0], passphrase)
    alert = "add", "alert", "kind=alert", "status=actual", "to[]=unit-0", "instruction=Stop"
    office.cluster.start()
    first = office.write(0, *alert, "targets[]=01 A 111 AA", by=2)
    with subprocess.Popen(camera, env=ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:

        def show(line):
            process.stdin.write(f"{line}\n")
            process.stdin.flush()

        for line in ("0", "1 01A999AA", "2 01A111AA", "2 01 a 111 aa"):
            show(line)
        assert [process.stdout.readline() for _ in range(2)] == ["01A111AA is wanted\n"] * 2
        second = office.write(0, *alert, "targets[]=01A222AA", by=2)
        until(lambda: show("3 01A222AA") or wait_readable([process.stdout], 0.5), "the new alert is known")
        process.communicate()
    for record, seen in ((first, ("01A111AA", "camera 3, frame 2")), (second, ("01A222AA", "camera 3, frame 3"))):
        sightings = [step["fields"] for step in office.json(0, "show", record)["steps"] if step["type"] == "sighting"]
        assert [(fields["target"], fields["text"]) for fields in sightings] == [seen]
