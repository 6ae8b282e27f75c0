"""Who may come into the page: a test for each row of the table in `node/web/core/gate.py`. The node is stopped."""

import os
import re
import shutil
import stat
import subprocess
import threading
from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest

from keys import keyfile
from keys.errors import LocalError
from keys.unlocked_key import find_unlocked_key
from node.cli import main
from node.system.subprocesses import python
from node.web import server, window
from node.web.app import ADDRESSES
from node.web.core import gate
from tests.support.cluster import HANGS_S, seeded
from tests.support.page_world import OFFICERS, PASSPHRASE, PLATE, Served, Units, page_process, serving

pytestmark = pytest.mark.live


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOME", str(tmp_path_factory.mktemp("account")))
        yield Units(tmp_path_factory.mktemp("page"), 1)


@pytest.fixture(scope="module")
def page(units: Units) -> Iterator[Served]:
    with serving(units) as served:
        yield served


@pytest.fixture
def entered(page: Served) -> Served:
    if page.workplace.shift is None:
        assert page.window.enter().status == 200
    return page


def test_another_account_is_refused_though_it_has_the_cookie(page: Served, monkeypatch: pytest.MonkeyPatch) -> None:
    with closing(HTTPConnection(page.window.host)) as connection:
        connection.connect()
        if os.getuid() == 0:
            os.fchown(connection.sock.fileno(), 65534, -1)
        else:
            monkeypatch.setattr(gate, "os", SimpleNamespace(getuid=lambda: 0))
        connection.request("GET", "/", headers=page.window.headers)
        assert connection.getresponse().status == 403


@pytest.mark.parametrize("origin", [None, "null", "http://127.0.0.1:1"])
def test_another_site_cannot_post(page: Served, origin: str | None) -> None:
    assert page.window.request("POST", "/language", b"language=en").status == 303
    assert page.window.request("POST", "/language", b"language=en", Origin=origin).status == 403


@pytest.mark.parametrize("site", ["same-site", "cross-site"])
def test_another_site_cannot_load_or_frame_a_screen(page: Served, site: str) -> None:
    assert page.window.request("GET", "/", Sec_Fetch_Site=site).status == 403
    assert page.window.request("GET", "/").headers["x-frame-options"] == "DENY"
    assert {"HttpOnly", "SameSite=strict"} <= set(page.window.welcome.headers["set-cookie"].split("; "))


def test_another_name_for_this_machine_is_refused(page: Served) -> None:
    for host in (page.window.host.replace("127.0.0.1", "localhost"), page.window.host + "0"):
        assert page.window.request("GET", "/", Host=host).status == 421


def test_address_alone_opens_nothing(page: Served, monkeypatch: pytest.MonkeyPatch) -> None:
    for cookie in (None, page.window.headers["Cookie"][:-1]):
        assert page.window.request("GET", "/", Cookie=cookie).status == 401
    used, late = (urlsplit(page.server.gate.issue_ticket()).path for _ in range(2))
    assert [page.window.request("GET", used, Cookie=None).status for _ in range(2)] == [200, 401]
    later_s = gate.seconds_since_boot() + 61
    monkeypatch.setattr(gate, "seconds_since_boot", lambda: later_s)
    assert page.window.request("GET", late, Cookie=None).status == 401


@pytest.mark.parametrize(("name", "is_snap"), [("chromium", False), ("chromium", True), ("firefox", False)])
def test_window_has_its_own_profile_and_no_secret_in_its_arguments(
    name: str, is_snap: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    started: list[list[str]] = []
    (tmp_path / name).touch(0o700)
    for variable in ("PATH", "HOME", "DISPLAY"):
        monkeypatch.setenv(variable, str(tmp_path))
    monkeypatch.setattr(window, "_SNAPS", tmp_path if is_snap else tmp_path / "none")
    monkeypatch.setattr(window.subprocess, "Popen", lambda command, **_: started.append(command))
    browser = window.find_browser(tmp_path / "run")
    browser.open("http://127.0.0.1:1/open/SECRET")
    ticket, words = browser.folder / "open.html", " ".join(map(str, started[0]))
    assert "SECRET" not in words
    assert "SECRET" in ticket.read_text()
    assert stat.S_IMODE(ticket.stat().st_mode) == 0o600
    assert re.search(f"(--user-data-dir=|--profile ){browser.folder}/profile (--incognito|--private-window)", words)
    assert browser.folder.is_relative_to(tmp_path / ("snap/chromium/common" if is_snap else "run"))


@pytest.mark.medium
def test_browser_that_fails_ends_the_page_with_its_last_words(units: Units, tmp_path: Path) -> None:
    scripts = {"chromium": "echo noise >&2; echo Missing X server >&2; exit 1", "notify-send": 'echo "$@" > "$0.text"'}
    for name, script in scripts.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o700)
    home = units.nodes["tosheva"].home.path
    command, environment = python("node.cli", "--home", str(home), "page", f"--key={units.key('tosheva')}")
    own = {**environment, **dict.fromkeys(("PATH", "HOME", "XDG_RUNTIME_DIR", "DISPLAY"), str(tmp_path))}
    ended = subprocess.run(command, env=own, capture_output=True, text=True, timeout=HANGS_S, check=False)
    assert ended.returncode == LocalError.exit_code
    assert "chromium cannot be started: Missing X server" in " ".join(ended.stderr.split())
    assert "Missing X server" in (tmp_path / "notify-send.text").read_text()


def test_text_of_others_stays_text(units: Units, entered: Served) -> None:
    text = '"><script>x</script>\u202e'
    record = units.write("karimov", "add", "person", f"names={text}", f"narrative={text}", f"vehicles={PLATE}")
    units.write("karimov", "comment", record, text)
    found = entered.window.send("/find", {"words": PLATE})
    chart = entered.window.send("/links", {"entity": f"Vehicle:{PLATE}"})
    for address in ("/", f"/r/{record}", f"/r/{record}/correct", found, chart, "/handover"):
        reply = entered.window.request("GET", address)
        assert "&lt;script&gt;" in reply.text
        assert "<script>" not in reply.text
        assert "\u202e" not in reply.text or address.endswith("correct")  # a form holds what was signed
        assert "default-src 'none'; script-src 'self';" in reply.headers["content-security-policy"]


def test_page_works_while_the_node_is_stopped(entered: Served) -> None:
    client = entered.window
    assert client.send("/seen") == "/"
    for address in ("/frame", "/board", "/picture", "/custody", "/review", client.send("/find", {"words": "nobody"})):
        assert "stopped" in client.get(address).partition("<footer")[2]


def test_form_leads_back_only_into_the_page(page: Served) -> None:
    for address in ("//127.0.0.1:1/", "/\\127.0.0.1:1", "http://127.0.0.1:1"):
        assert page.window.send("/language", {"language": "en", ":back": address}) == "/"


def test_files_open_without_rights_or_go_to_one_folder_that_lock_offers_to_empty(entered: Served) -> None:
    client, content = entered.window, b"<script>x</script>"
    tokens = [client.request("POST", "/upload", content, X_Name=name).json["token"] for name in ("a.png", "../b.html")]
    screen = client.get(client.send("/new/case", {"title": "files", ":file": tokens}))
    picture, other = (re.search(f'{place}="([^"]*/file/[^"]*)"', screen)[1] for place in ("href", "action"))
    reply = client.request("GET", picture)
    assert (reply.content, reply.headers["content-type"]) == (content, "image/png")
    assert "sandbox" in reply.headers["content-security-policy"]
    assert reply.headers["x-content-type-options"] == "nosniff"
    assert client.request("GET", other).status == 404
    client.send(other)
    (saved,) = (Path.home() / "hamkor-saved").iterdir()
    assert saved.read_bytes() == content
    assert "/saved/delete" in client.get(client.send("/lock"))
    client.send("/saved/delete")
    assert not saved.exists()


@pytest.mark.medium
def test_next_person_finds_nothing(units: Units, entered: Served) -> None:
    client, record = entered.window, units.write("karimov", "add", "vehicle", f"plate={PLATE}")
    found = client.send("/find", {"words": PLATE})
    for address in (found, client.send("/links", {"entity": f"Vehicle:{PLATE}"}), f"/r/{record}"):
        reply = client.request("GET", address)
        assert PLATE in reply.text
        assert PLATE not in " ".join(
            [address, reply.text.partition("</title>")[0], *re.findall(r"href=\S*", reply.text)]
        )
        assert reply.headers["cache-control"] == "no-store"
    client.send("/lock")
    assert find_unlocked_key() is None
    assert client.enter("wrong").status == 401
    for method, path in map(str.split, ADDRESSES):
        reply = client.request(method, re.sub("{.*?}", record, path))
        assert reply.headers["location"] == "/" or 'action="/enter"' in reply.text, path
    client.enter()
    assert client.request("GET", found).status == 303
    assert main(["lock"]) == 0
    assert 'action="/enter"' in client.get(f"/r/{record}")


def test_on_a_shared_account_every_signature_asks(units: Units, page: Served, monkeypatch: pytest.MonkeyPatch) -> None:
    client, fields = page.window, {"title": "shared"}
    other = Path(shutil.copy(units.key("karimov"), units.key("tosheva").parent))
    monkeypatch.setattr(keyfile, "SigningKey", None)  # so this process cannot open a key file
    client.enter()
    other.unlink()
    assert find_unlocked_key() is None
    assert client.send("/new/case", fields | {":passphrase": PASSPHRASE}).startswith("/r/")
    for wrong in ({}, {":passphrase": "wrong"}):
        assert 'type="password"' in client.post("/new/case", fields | wrong).json["dialog"]
    assert len(units.run("karimov", "find", "shared")["hits"]) == 1
    page.workplace.welcome()  # somebody clicks the icon
    assert 'action="/enter"' in client.get("/")


@pytest.mark.medium
def test_page_ends_once_no_window_is_open(units: Units, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    key = tmp_path / "exercise.key"
    keyfile.create_key_file(key, seeded("tosheva"), b"", OFFICERS["tosheva"], cost=keyfile.COSTS["none"])
    earlier_threads = set(threading.enumerate())
    with serving(units, key) as served:
        served.workplace.welcome()
        with closing(HTTPConnection(served.window.host)) as listener:
            listener.request("GET", "/changes", headers=served.window.headers)
            assert b'"entered": true' in listener.getresponse().read1()
            monkeypatch.setattr(served.server, "unused_s_max", 0.001)
            served.thread.join(2 * server._POLL_S)
            assert served.thread.is_alive()
        served.thread.join(HANGS_S)
        assert not served.thread.is_alive()
    for worker in set(threading.enumerate()) - earlier_threads:
        if worker.name.startswith("page"):
            worker.join(HANGS_S)
            assert not worker.is_alive()


def test_icon_names_home_and_key(units: Units, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    home, key = units.nodes["tosheva"].home.path, shutil.copy(units.key("tosheva"), tmp_path / "my $100%.key")
    assert main(["--home", str(home), "--lang", "uz", "page", "--icon", "--key", str(key)]) == 0
    entry = (tmp_path / "applications" / "hamkor.desktop").read_text()
    assert f'"--home" "{home}" "--lang" "uz" "page" "--key" "{tmp_path}/my \\\\$100%%.key"\n' in entry


def test_icon_can_be_made_before_the_first_start(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path))
    monkeypatch.delenv("HAMKOR_KEY", raising=False)
    assert main(["--home", str(tmp_path / "node"), "page", "--icon"]) == 0
    assert f'"--home" "{tmp_path}/node"' in (tmp_path / "applications" / "hamkor.desktop").read_text()
    assert not (tmp_path / "node").exists()


@pytest.mark.browser
def test_second_command_opens_the_same_page(units: Units) -> None:
    with page_process(units) as (_pid, first), page_process(units) as (_other, second):
        assert first != second
        assert urlsplit(first).netloc == urlsplit(second).netloc
