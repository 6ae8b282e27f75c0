"""The library takes nothing from the account that it runs in, and leaves its host's process as it found it."""

import os
import subprocess
import sys
from contextlib import chdir

import pytest

import hamkor
from node.system import clock
from tests.histories.shifts import unlocked
from tests.support.library_network import net as net
from tests.support.sealed_town import PASSPHRASE
from tests.support.sealed_town import town as town

HOST = """
import csv, ctypes, decimal, gc, gettext, locale, logging, os, signal, socket, sqlite3, sys, tempfile, warnings

def state():
    handlers = [signal.getsignal(number) for number in signal.valid_signals()]
    is_dumpable = ctypes.CDLL(None).prctl(3, 0, 0, 0, 0)
    return [dict(os.environ), handlers, locale.setlocale(locale.LC_ALL), gettext.textdomain(), is_dumpable,
            gc.get_threshold(), gc.get_freeze_count(), os.getcwd(), [*sys.path], [*logging.root.handlers],
            sqlite3.connect(":memory:").execute("PRAGMA temp_store_directory").fetchone(), dict(sqlite3.adapters),
            csv.field_size_limit(), decimal.getcontext().prec, sys.getrecursionlimit(), socket.getdefaulttimeout(),
            [*warnings.filters], sys.excepthook, logging.root.level, logging.raiseExceptions, tempfile.gettempdir()]

before = state()
import hamkor.testing
with hamkor.testing.network() as net:
    client = net.client("mia")
    record = client.add("vehicle", {"plate": "01A777BC"}, to=["mia program"], once="1").id
    client.feed("vehicle", {1: {"plate": "01A888BC"}}, source="register")
    assert len(client.find("type:vehicle")) == len(next(client.changes())["rows"]) == 2
    net.stop("mia")  # now this process opens the index itself
    client.feed("vehicle", {2: {"plate": "01A999BC"}}, source="register")
    assert len(client.find("type:vehicle")) == 3
    hamkor.audit(net.home("mia"), charter=net.charter, answers=True)
    try:
        client.fix(record, {"colur": "oq"})
    except hamkor.RefusedError as error:
        print(error)
    assert state() == before, [pair for pair in zip(before, state()) if pair[0] != pair[1]]
"""


def run_python(folder, *words):
    environment = os.environ | {"LC_ALL": "C.UTF-8", "LANG": "ru_RU.UTF-8"}
    environment.pop("LANGUAGE", None)
    command = [sys.executable, *words]
    return subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, check=False)


def test_a_client_never_uses_the_key_or_the_purpose_of_its_account(town, monkeypatch):
    sealed = town.json("add vehicle plate=01A777BC --to Karimov --yes", "Umarov")["ids"][0]
    marked = town.json("add vehicle plate=01A888BC handling.tlp=AMBER", "Karimov")["ids"][0]
    monkeypatch.setenv("HAMKOR_KEY", "Karimov.key")
    monkeypatch.setenv("HAMKOR_WHY", "case 7")
    with unlocked("Karimov"):
        assert [hit["id"] for hit in town.json("find plate:01A777BC")["hits"]] == [sealed]
        client = hamkor.Client("mia-hq")
        assert client.get(marked)["status"] == "masked"
        assert client.find("plate:01A777BC") == []
        with pytest.raises(hamkor.RefusedError, match="needs a key"):
            client.add("vehicle", {"plate": "01A999BC"})
        with pytest.raises(hamkor.RefusedError, match="passphrase"):
            hamkor.Client("mia-hq", key="Karimov.key")
        own = hamkor.Client("mia-hq", key="Saidov.key", passphrase=f"{PASSPHRASE}\n")
        with chdir("/"):
            assert own.get(own.add("vehicle", {"plate": "01A999BC"}).id)["author"]["name"] == "Saidov"
    with pytest.raises(hamkor.RefusedError, match="rank"):
        hamkor.Client("mia-hq", key="mia-hq/node.key")


def test_the_log_of_a_program_has_no_word_and_no_id_of_a_sealed_record(town, caplog):
    alert = town.json("alert send --to mia-hq --target 01A777BC Oqtepa --sealed --yes", "Karimov")["ids"][0]
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    with caplog.at_level("DEBUG", "hamkor"):
        written = client.add("vehicle", {"plate": "01A777BC"}, to=["mia-hq"])
    assert any("01A777BC" in notice and alert in notice.records for notice in written.notices)
    assert "kind wanted" in caplog.text
    assert not [word for word in ("Oqtepa", "01A777BC", alert[:7], written.id[:7]) if word in caplog.text]


def test_a_call_leaves_the_clock_of_an_exercise_in_the_same_process(net, tmp_path):
    clock.set_clock(tmp_path / "clock", clock.Pace(0, 1000, 0))
    clock.follow_clock_file(tmp_path / "clock")
    try:
        client = net.client("scc")
        record = client.get(client.add("vehicle", {"plate": "01A777BC"}).id)
        assert clock.wall_ms() == 1000 < record["time_ms"]
    finally:
        clock.follow_clock_file(None)


@pytest.mark.live
@pytest.mark.medium
def test_the_process_of_a_host_stays_as_it_was(tmp_path):
    finished = run_python(tmp_path, "-c", HOST)
    assert finished.returncode == 0, finished.stderr
    assert finished.stdout.startswith("nothing was written")
    assert run_python(tmp_path, "-m", "hamkor", "--version").stdout.startswith("hamkor ")


@pytest.mark.parametrize("name", ["keys.py", "node.py", "ledger/__init__.py", "protocol.py"])
def test_a_module_that_hides_ours_is_named(tmp_path, name):
    (tmp_path / name).parent.mkdir(exist_ok=True)
    (tmp_path / name).write_text("TOKEN = 1\n")
    assert f"{tmp_path / name} hides" in run_python(tmp_path, "-c", "import hamkor").stderr
