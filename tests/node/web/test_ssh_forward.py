"""The page from another machine, through a real sshd. The gate refuses there what it refuses at the node's own desk."""

import re
import shlex
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path
from shutil import which

import pytest

from tests.support.cluster import until
from tests.support.namespaces import HAMKOR, HQ, Sites, open_sites
from tests.support.page_world import OFFICERS, PASSPHRASE, Units
from tests.support.paths import ROOT
from tests.support.shell import Shell

PORT = 8443
PAGE = f"http://127.0.0.1:{PORT}"
# sshd gets accounts of its own, in a mount namespace: the officer's, which is root's id here, and a colleague's.
ACCOUNTS = "root:*:0:0::{folder}:/bin/sh\ncolleague:*:61003:61003::/:/bin/sh\nsshd:*:61004:61004::/:/bin/false\n"
START_SSHD = (
    'mount --bind passwd /etc/passwd; mount -t tmpfs none /run; mkdir /run/sshd; cp id.pub /run/keys; exec "$@"'
)


@pytest.fixture
def sites(tmp_path: Path) -> Iterator[Sites]:
    with open_sites(tmp_path, "sshd", "ssh", "curl") as made:
        for key in ("id", "host"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / key], check=True)
        (tmp_path / "passwd").write_text(ACCOUNTS.format(folder=tmp_path))
        (tmp_path / "known").write_text(f"{HQ} {(tmp_path / 'host.pub').read_text()}")
        options = (f"-oListenAddress={HQ}", "-oAuthorizedKeysFile=/run/keys", "-oStrictModes=no", "-oPidFile=none")
        sshd = (which("sshd"), "-De", "-f/dev/null", f"-h{tmp_path}/host", *options)
        made.start("hq", "sshd.out", "unshare", "--mount", "sh", "-ec", START_SSHD, "sh", *sshd)
        made.wait_for_port("hq", 22)
        yield made


def forward(sites: Sites, account: str, local_port: int, *command: str) -> subprocess.Popen[bytes]:
    """Log in from the office with a forward to the page's port, and run `command` if there is one."""
    options = ("-F/dev/null", "-iid", "-oUserKnownHostsFile=known", "-oBatchMode=yes", "-oExitOnForwardFailure=yes")
    session = ("-tt", f"{account}@{HQ}", shlex.join(command)) if command else ("-N", f"{account}@{HQ}")
    process = sites.start("office", f"ssh-{local_port}", "ssh", *options, f"-L{local_port}:127.0.0.1:{PORT}", *session)
    sites.wait_for_port("office", local_port)
    return process


def fetch(sites: Sites, address: str, *options: str) -> tuple[int, str]:
    """Return the HTTP status and the body that the office gets."""
    printed = sites.run("office", "curl", "-s", "-w%{http_code}", *options, address)[1]
    return int(printed[-3:]), printed[:-3]


@pytest.mark.medium
def test_officer_works_through_a_forward_and_nobody_else_can(sites: Sites) -> None:
    units, folder = Units(sites.folder, 1), sites.folder
    environment = ("env", f"PYTHONPATH={ROOT}", f"XDG_RUNTIME_DIR={folder}", f"TMPDIR={folder}", "LC_ALL=C.UTF-8")
    page = ("--home", str(units.nodes["tosheva"].home.path), "page", f"--key={units.key('tosheva')}", f"--port={PORT}")
    login = forward(sites, "root", PORT, *environment, *HAMKOR, *page)
    ticket = re.findall(r"http://\S+", sites.wait_for(f"ssh-{PORT}", "/open/"))[0]
    assert ticket.startswith(f"{PAGE}/open/")

    forward(sites, "colleague", 9001)
    forward(sites, "root", 9002)
    as_colleague = ("--connect-to", "::127.0.0.1:9001")
    assert fetch(sites, ticket, *as_colleague)[0] == 403
    status, text = fetch(sites, ticket.replace(f":{PORT}/", ":9002/"))
    assert (status, "the same port number" in text) == (421, True)
    assert fetch(sites, f"http://{HQ}:{PORT}/")[0] == 0  # it listens on loopback only
    assert fetch(sites, PAGE)[0] == 401
    assert fetch(sites, ticket, "-cjar")[0] == 200
    assert fetch(sites, ticket)[0] == 401
    assert fetch(sites, PAGE, "-bjar", *as_colleague)[0] == 403

    post = ("-bjar", f"-HOrigin: {PAGE}")
    entry = (f"-dofficer={OFFICERS['tosheva'].public.hex()}", "--data-urlencode", f":passphrase={PASSPHRASE}")
    assert fetch(sites, f"{PAGE}/enter", "-bjar", "-HOrigin: http://127.0.0.1:9002", *entry)[0] == 403
    assert fetch(sites, f"{PAGE}/enter", *post, *entry)[0] == 303
    fetch(sites, f"{PAGE}/new/case", *post, "-dtitle=Boysun")
    assert len(units.run("tosheva", "find", "boysun")["hits"]) == 1

    login.terminate()
    until(lambda: f":{PORT}" not in sites.run("hq", "ss", "-Hltn")[1], "the page ends with the login", poll_s=0.2)


@pytest.mark.live
@pytest.mark.medium
def test_port_that_another_program_holds_gives_no_address(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    units = Units(tmp_path, 1)
    monkeypatch.setattr("node.web.server.close_to_others", lambda: None)
    page = ("--home", units.nodes["tosheva"].home.path, "page", "--key", units.key("tosheva"), "--port")
    with socket.create_server(("127.0.0.1", 0)) as other:
        status, printed, error = Shell(tmp_path).here(*page, other.getsockname()[1])
    assert (status, printed) == (7, "")
    assert "the page there is not yours" in error
    assert "--port must be from 1024" in Shell(tmp_path).here(*page, 80)[2]
