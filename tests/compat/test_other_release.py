"""A node and a program of different releases refuse each other, and nobody is left with a frozen list unawares."""

import os
import subprocess
import sys
from contextlib import contextmanager

import pytest

from node.system.descriptors import wait_readable
from protocol.release import RELEASE
from tests.support.cluster import until
from tests.support.office import SECRET, Office
from tests.support.paths import ROOT
from tests.support.released import released_program

pytestmark = [pytest.mark.live, pytest.mark.medium]
ALERT = "add", "alert", "kind=alert", "status=actual", "to[]=unit-0", "instruction=Stop"
REFUSED = f"the node runs hamkor {RELEASE}, and refuses older programs: upgrade this program's hamkor, and restart it"


@pytest.fixture
def office(tmp_path):
    office = Office(tmp_path, nodes=1)
    yield office
    office.cluster.stop()


@pytest.fixture
def release(tmp_path_factory):
    return released_program(tmp_path_factory.getbasetemp())


@contextmanager
def running_example(source, name, folder, *arguments):
    """Run an example of the manual with the library of the same release. What it warns of goes to NAME.log."""
    command = [sys.executable, source / "docs/examples" / f"{name}.py", *arguments]
    environment = os.environ | {"PYTHONPATH": f"{source}{os.pathsep}{source / 'node/library'}"}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with (
        (folder / f"{name}.log").open("w") as log,
        subprocess.Popen(command, cwd=folder, env=environment, stderr=log, **pipes) as process,
    ):
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def running_camera_and_pager(source, office, folder):
    home, passphrase = office.nodes[0].home.path, folder / "passphrase"
    passphrase.write_bytes(SECRET + b"\n")
    with (
        running_example(source, "camera", folder, home, office.keys[0], passphrase) as camera,
        running_example(source, "pager", folder, "--in-clear", home, "pager.db", "sh", "-c", "cat >>pages") as pager,
    ):
        yield camera, pager


def check_both_know(plate, camera, folder):
    camera.stdin.write(f"1 {plate}\n")
    camera.stdin.flush()
    until(lambda: wait_readable([camera.stdout], 0.5), "the camera answers")
    assert camera.stdout.readline() == f"{plate} is wanted\n"
    until(lambda: plate in (folder / "pages").read_text(), "the pager has the alert")


def test_status_warns_until_the_camera_and_the_pager_are_upgraded_too(office, release, tmp_path):
    (node,) = office.nodes
    (tmp_path / "pages").touch()
    office.write(0, *ALERT, "targets[]=01A111AA", by=2)
    node.program = release
    office.cluster.start()
    with running_camera_and_pager(release, office, tmp_path) as (camera, pager):
        check_both_know("01A111AA", camera, tmp_path)
        assert node.stop() == 0
        node.program = None
        office.cluster.start()
        office.write(0, *ALERT, "targets[]=01A222AA", by=2)
        until(lambda: node.status()["refused_programs"], "they ask again")
        (refused,) = node.status()["refused_programs"]
        assert refused["pid"] in (camera.pid, pager.pid)
        status, out, _err = office.run(0, "status", "--check")
        assert (status, "a program of another release keeps asking" in " ".join(out.split())) == (1, True)
        assert 'hamkor_problem{kind="refused_programs"} 1\n' in office.run(0, "metrics")[1]
        until(lambda: REFUSED in (tmp_path / "camera.log").read_text(), "the camera says why")
        assert (camera.poll(), pager.poll()) == (None, None)

    with running_camera_and_pager(ROOT, office, tmp_path) as (camera, pager):
        check_both_know("01A222AA", camera, tmp_path)
        until(lambda: not node.status()["refused_programs"], "the warning ends", poll_s=0.5)
        assert 'hamkor_problem{kind="refused_programs"} 0\n' in office.run(0, "metrics")[1]
    assert (tmp_path / "pages").read_text().count("01A111AA") == 1


def test_command_of_the_last_release_is_told_to_upgrade_and_signs_nothing(office, release):
    (node,) = office.nodes
    office.cluster.start()
    before = node.status()["records"]
    words = ["--home", node.home.path, "add", "case", "title=Late", "--key", office.keys[0], "--passphrase-fd", "0"]
    done = subprocess.run(
        [sys.executable, "-m", "node.cli", *words], cwd=release, input=SECRET + b"\n", capture_output=True, check=False
    )
    assert (done.returncode, REFUSED in " ".join(done.stderr.decode().split())) == (7, True)
    assert node.status()["records"] == before
