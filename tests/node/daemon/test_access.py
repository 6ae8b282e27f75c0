"""Who may use a node of this machine: its own account, and those of the group in its settings, by the kernel's word."""

import grp
import os
import shutil
import stat
import subprocess
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
import trio

from keys.errors import BusyError, HomeError, LocalError, UsageError
from node.api.same_program import with_release
from node.app.core.session import Session
from node.app.forms.questions import photo_of
from node.cli import main
from node.daemon.control.access import open_home_to
from node.daemon.control.refused_programs import RefusedPrograms
from node.daemon.control.server import Request, SendItems, serve_control
from node.home import open_home
from node.home.layout import create_home
from node.home.settings import Settings
from node.system.accounts import account_name
from protocol.codec import Value, decode, encode

OTHER, GROUP = 1234, 4321  # an account that is no other's, and a group that it is in
ASK = """import socket, sys
client = socket.socket(socket.AF_UNIX)
client.connect(sys.argv[1])
client.sendall(sys.stdin.buffer.read())
sys.stdout.buffer.write(client.recv(4096))"""
PYTHON = shutil.which("python3", path="/usr/bin:/bin")  # one that other accounts may run, too


@pytest.fixture
def folder() -> Iterator[Path]:
    """A folder that other accounts can reach."""
    made = Path(tempfile.mkdtemp(prefix="hamkor-"))
    made.chmod(0o755)
    yield made
    shutil.rmtree(made)


def asked(path: Path, op: str, groups: list[int]) -> object:
    """What another account, in these groups, is answered; "": nothing; None: it cannot even connect."""
    raw = encode(with_release({"op": op, "user": "root"}))
    done = subprocess.run(
        [str(PYTHON), "-I", "-c", ASK, str(path)], input=len(raw).to_bytes(4, "big") + raw, capture_output=True,
        check=False, user=OTHER, group=OTHER, extra_groups=groups, cwd="/",
    )  # fmt: skip
    if b"PermissionError" in done.stderr:
        return None
    return decode(done.stdout[4:], size_max=4096) if done.stdout else ""


@pytest.mark.medium
@pytest.mark.skipif(os.geteuid() != 0 or PYTHON is None, reason="only root can ask as another account")
async def test_accounts_of_the_group_are_served_in_their_own_name_and_no_others(folder: Path) -> None:
    async def answer(request: Request, _: SendItems) -> Value:
        return request["user"]

    async def told(op: str, *groups: int) -> object:
        return await trio.to_thread.run_sync(partial(asked, folder / "control.sock", op, [*groups]))

    for group, expected in ((GROUP, {"ok": f"uid {OTHER}"}), (None, None)):
        async with trio.open_nursery() as nursery:
            await nursery.start(partial(serve_control, folder / "control.sock", answer, RefusedPrograms(), group=group))
            assert await told("find", GROUP) == expected
            assert await told("find") is None
            if group is not None:
                for op in ("links", "unlink", "visit"):
                    refused = await told(op, GROUP)
                    assert isinstance(refused, dict)
                    assert "only the account that runs the node" in str(refused["error"])
                (folder / "control.sock").chmod(0o666)  # somebody's mistake
                assert await told("find", GROUP) == expected
                assert await told("find") == ""
            nursery.cancel_scope.cancel()


def test_a_home_is_opened_to_the_group_in_its_settings_as_far_as_it_must_be(folder: Path) -> None:
    name = grp.getgrgid(os.getegid()).gr_name
    home = create_home(folder / "home", b"charter", Settings(group=name))
    assert open_home(home.path).settings.group == name
    (home.path / "node.key").touch(0o600)
    assert open_home_to(replace(home, settings=Settings())) is None
    assert stat.S_IMODE(home.path.stat().st_mode) == 0o700
    assert open_home_to(home) == os.getegid()
    modes = {path.name: stat.S_IMODE(path.stat().st_mode) for path in (home.path, *home.path.iterdir())}
    assert modes == {"home": 0o710, "hamkor.toml": 0o640, "charter": 0o640, "node.key": 0o600}
    with pytest.raises(HomeError, match="has no group 'nobody-is-in-it'"):
        open_home_to(replace(home, settings=Settings(group="nobody-is-in-it")))
    home.settings_path.write_text('group = "a b"')
    with pytest.raises(HomeError, match="group must be"):
        open_home(home.path)


@pytest.mark.parametrize(
    "words", [("export", "new"), ("import", "FILE"),
              ("prove", "abcd", "-o", "new.html")],
)  # fmt: skip
def test_what_needs_the_files_of_a_home_says_whose_account_can_do_it(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], words: tuple[str, ...]
) -> None:
    home = create_home(folder / "home", b"charter", Settings())
    (folder / "FILE").write_bytes(b"hamkor bundle")
    monkeypatch.chdir(folder)
    monkeypatch.setattr("os.access", lambda *_, **__: False)  # as an account of the group finds it
    assert main(["--home", str(home.path), "--lang", "en", *words]) == HomeError.exit_code
    said = capsys.readouterr().err
    assert "only the account that runs this node can do that" in said
    assert said.endswith(f": {account_name(os.getuid())}\n")
    assert sorted(path.name for path in folder.iterdir()) == ["FILE", "home"]


@pytest.mark.parametrize(
    ("mode", "told"), [(0o700, "only the account {me} can use"), (0o710, "usermod -aG {group} NAME")]
)
def test_an_account_that_may_not_use_a_node_is_told_whom_to_ask(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], mode: int, told: str
) -> None:
    path = folder / "home"
    path.mkdir()
    path.chmod(mode)  # as a package makes it for the node and a group
    home = create_home(path, b"charter", Settings())
    home.key_path.touch()  # a folder without one is read as a copy
    group = grp.getgrgid(path.stat().st_gid).gr_name
    assert open_home(path).settings.group == (group if mode == 0o710 else "")

    def refuse(*_: object) -> bytes:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr("node.home.layout.read_bounded", refuse)
    assert main(["--home", str(home.path), "--lang", "en", "status"]) == HomeError.exit_code
    assert told.format(me=account_name(os.getuid()), group=group) in " ".join(capsys.readouterr().err.split())


@pytest.mark.parametrize(("own", "machines"), [(True, True), (False, True), (False, False)])
def test_an_account_finds_its_own_node_or_else_the_machines(
    folder: Path, monkeypatch: pytest.MonkeyPatch, *, own: bool, machines: bool
) -> None:
    monkeypatch.setenv("HOME", str(folder))
    monkeypatch.delenv("HAMKOR_HOME", raising=False)
    monkeypatch.setattr("node.system.accounts.HOME", folder / "var")
    for name, there in ((".hamkor", own), ("var", machines)):
        if there:
            (folder / name).mkdir()
    session, expected = Session(), folder / ("var" if machines and not own else ".hamkor")
    assert (session.home_path, session.new_home_path) == (expected, expected)
    assert session.found_machine_home == (machines and not own)
    assert not Session(home_option=folder / "var").found_machine_home
    monkeypatch.setattr("os.access", lambda *_, **__: False)  # as an ordinary account finds it
    assert (session.home_path, session.new_home_path) == (expected, folder / ".hamkor")
    monkeypatch.setenv("HAMKOR_HOME", str(folder / "var"))
    assert (session.new_home_path, session.found_machine_home) == (folder / "var", False)


def test_an_own_home_on_a_disk_that_is_away_is_not_replaced_by_the_machines(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HOME", str(folder))
    monkeypatch.delenv("HAMKOR_HOME", raising=False)
    monkeypatch.setattr("node.system.accounts.HOME", folder)
    (folder / ".hamkor").symlink_to(folder / "not mounted")
    assert Session().home_path == folder / ".hamkor"


def test_who_only_uses_a_node_is_told_where_it_does_not_run(
    folder: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    home = create_home(folder / "home", b"charter", Settings())
    monkeypatch.setattr("os.access", lambda *_, **__: False)  # as an account of the group finds it
    for words in (("find", "x"), ("fetch", "abcd")):
        assert main(["--home", str(home.path), "--lang", "en", *words]) == BusyError.exit_code
        assert "this node is not running, or your account" in capsys.readouterr().err


def test_an_account_that_only_uses_a_node_keeps_its_own_searches(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    home = create_home(folder / "home", b"charter", Settings())
    assert home.searches_path == home.path / "searches.json"
    monkeypatch.setenv("HOME", str(folder))
    monkeypatch.setattr("os.geteuid", lambda: home.path.stat().st_uid + 1)
    assert home.searches_path == folder / ".hamkor-searches.json"
    assert home.told_path == folder / ".hamkor-told"


def test_an_account_without_a_home_directory_is_told_what_to_do(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    for name in ("HOME", "HAMKOR_HOME"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setattr("node.system.accounts.HOME", Path("/nowhere"))
    monkeypatch.setattr(os, "getuid", lambda: 54_321)  # nobody's: so `~` means nothing
    assert main(["--lang", "en", "status"]) == LocalError.exit_code
    assert "no home directory: give the node folder with --home" in " ".join(capsys.readouterr().err.split())
    with pytest.raises(UsageError, match="no file ~nobody-of-this-name/a"):
        photo_of("~nobody-of-this-name/a.jpg")
