"""The node's side of a service, with a socket in place of systemd. `make service` tries the real one."""

import grp
import os
import signal
import socket
import stat
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
import trio

from keys.errors import HomeError, HomeInUseError, KeyFileError, UsageError
from keys.files import owned_file
from keys.keyfile import COSTS, create_key_file, read_owner
from node.cli import main
from node.client.connection import request
from node.daemon.indexer.process import Indexing
from node.daemon.main import _open_store
from node.daemon.support.signal import RepeatingEvent
from node.home import open_home
from protocol.codec import Value
from tests.support.cluster import HANGS_S, Cluster, charter_file

pytestmark = pytest.mark.live


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    made = Cluster.found(tmp_path, nodes=1, checkpoint_s=0)
    yield made
    made.stop()


@pytest.fixture
def systemd(monkeypatch: pytest.MonkeyPatch) -> Iterator[socket.socket]:
    name = f"hamkor-test-{os.getpid()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as listener:
        listener.bind(f"\0{name}")
        listener.settimeout(HANGS_S)
        monkeypatch.setenv("NOTIFY_SOCKET", f"@{name}")
        yield listener


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The machine's home as the package leaves it, for an account without a node of its own."""
    home = tmp_path / "var"
    home.mkdir()
    home.chmod(0o710)
    for name, path in (("accounts.HOME", home), ("systemd.UNIT", tmp_path), ("systemd.BOOTED", tmp_path)):
        monkeypatch.setattr(f"node.system.{name}", path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("SUDO_USER", "admin")
    monkeypatch.delenv("HAMKOR_HOME", raising=False)
    monkeypatch.chdir(tmp_path)
    return home


def with_secret(*words: str) -> int:
    reading, writing = os.pipe()
    os.write(writing, b"long secret\nlong secret\n")
    try:
        return main([*words, "--kdf", "interactive", "--passphrase-fd", str(reading)])
    finally:
        os.close(reading)
        os.close(writing)


def found() -> int:
    node = ("--name", "hq", "--unit", "hq", "--listen", "/ip4/127.0.0.1/tcp/4090")
    return with_secret("found", "--agency", "scc", "--title", "SCC", "--network", "n", "--count", "1", "--mail", *node)


@pytest.mark.medium
def test_systemd_gives_the_passphrase_and_hears_when_the_node_serves_and_stops(
    cluster: Cluster, systemd: socket.socket, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    node = cluster.nodes[0]
    owner = read_owner(node.home.key_path)
    for path in (node.home.key_path, node.home.mark_path):
        path.unlink()
    create_key_file(node.home.key_path, node.key, b"secret", owner, cost=COSTS["interactive"])
    (tmp_path / "hamkor").write_text("secret\n")
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(tmp_path))
    node.prefix = ("env",)  # a process that has this environment
    node.start()
    assert systemd.recv(4096).startswith(b"READY=1\n")
    assert node.status()["addresses"]
    assert node.stop() == 0
    assert systemd.recv(4096).startswith(b"STOPPING=1\n")


@pytest.mark.medium
def test_found_names_the_service_and_systemd_hears_why_it_does_not_start(
    machine: Path, systemd: socket.socket, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    run = ["--home", str(machine), "run"]
    assert main(run) == HomeError.exit_code
    assert b"hamkor setup" in systemd.recv(4096)
    assert found() == 0
    printed = capsys.readouterr().out
    assert "encrypt --tpm2-pcrs= - /etc/credstore.encrypted/hamkor'\n  sudo systemctl enable --now hamkor\n" in printed
    assert main(run) == UsageError.exit_code
    assert b"STATUS=the node's key has a passphrase; store it in systemd: sudo sh -c" in systemd.recv(4096)
    Path("hamkor").write_text("another\n")
    monkeypatch.setenv("CREDENTIALS_DIRECTORY", str(Path.cwd()))
    assert main(run) == KeyFileError.exit_code
    assert b"does not unlock the node's key" in systemd.recv(4096)
    monkeypatch.delenv("NOTIFY_SOCKET")
    capsys.readouterr()
    assert (main(["run"]), main(["status"])) == (UsageError.exit_code, 1)
    assert all("sudo systemctl start hamkor" in " ".join(text.split()) for text in capsys.readouterr())


@pytest.mark.medium
def test_account_that_forgets_sudo_is_warned_and_gets_its_own_node(
    machine: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    access = os.access
    monkeypatch.setattr("os.access", lambda path, *more, **named: path != machine and access(path, *more, **named))
    assert found() == 0
    printed = capsys.readouterr()
    assert "Without sudo, the node is created in" in printed.err
    assert printed.out.endswith("\n  hamkor run\n")
    assert not any(machine.iterdir())


@pytest.mark.medium
def test_group_reads_settings_and_charter_whenever_they_are_written(machine: Path) -> None:
    Path("charter").write_bytes(charter_file())
    assert with_secret("init", "--charter", "charter", "--name", "hq", "--agency", "mia") == 0
    assert open_home(machine).settings.group == grp.getgrgid(machine.stat().st_gid).gr_name
    shared = {path.name for path in machine.iterdir() if stat.S_IMODE(path.stat().st_mode) & 0o077}
    assert shared == {"hamkor.toml", "charter", "unsure"}


@pytest.mark.medium
async def test_service_waits_for_a_command_that_has_the_store(
    cluster: Cluster, systemd: socket.socket, monkeypatch: pytest.MonkeyPatch, autojump_clock: trio.abc.Clock
) -> None:
    home = cluster.nodes[0].home
    with closing(home.open_store()):
        with trio.move_on_after(15) as waiting:
            await _open_store(home)
        assert waiting.cancelled_caught
        assert systemd.recv(4096) == b"STATUS=waiting for a command that is using the store"
        monkeypatch.delenv("NOTIFY_SOCKET")
        with pytest.raises(HomeInUseError):
            await _open_store(home)


async def test_stop_signal_that_meets_an_indexer_still_starting_is_no_failure(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    starting = ["sh", "-c", f"echo >>{tmp_path}/starts; kill -{int(signal.SIGTERM)} $$"]
    monkeypatch.setattr("node.daemon.indexer.process.python", lambda *_: (starting, os.environ))
    monkeypatch.setattr("node.daemon.indexer.process._GAP_S", 0.01)
    indexing = Indexing(tmp_path, None, None, RepeatingEvent())
    (tmp_path / "starts").touch()
    async with trio.open_nursery() as nursery:
        nursery.start_soon(indexing.run)
        while (tmp_path / "starts").stat().st_size < 2 and not indexing.failure:
            await trio.sleep(0.01)
        nursery.cancel_scope.cancel()
    assert indexing.failure == ""


@pytest.mark.medium
def test_machines_node_reads_a_bundle_from_its_own_home(
    cluster: Cluster, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A service sees neither /tmp nor /home as its administrator does."""
    home, bundle = cluster.nodes[0].home, tmp_path / "all.bundle"
    assert main(["--home", str(home.path), "export", str(bundle)]) == 0
    home.incoming_path.mkdir()  # left by a command that was killed
    cluster.start()
    assert not home.incoming_path.exists()
    monkeypatch.setattr("node.system.accounts.HOME", home.path)
    paths = []

    def noting(to: Path, asked: dict[str, Value], *more) -> Value:
        paths.append(asked.get("path"))
        return request(to, asked, *more)

    monkeypatch.setattr("node.client.connection.request", noting)
    assert main(["--home", str(home.path), "import", str(bundle)]) == 0
    assert "0 entries are new, 2 were already on this node" in capsys.readouterr().out
    assert str(home.incoming_path / "all.bundle") in paths
    assert not home.incoming_path.exists()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file away")
def test_root_gives_away_no_file_that_a_link_in_a_home_points_to(tmp_path: Path) -> None:
    (tmp_path / "roots").touch()
    (tmp_path / "home").mkdir()
    os.chown(tmp_path / "home", 1234, 1234)
    (tmp_path / "home" / "hamkor.log").symlink_to(tmp_path / "roots")
    owned_file(tmp_path / "home" / "hamkor.log")
    assert (tmp_path / "roots").stat().st_uid == 0
