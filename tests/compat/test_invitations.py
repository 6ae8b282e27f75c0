"""A node is invited into a network that has been used, with a released program on either side."""

import os
import subprocess
import sys
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from node.home import open_home
from node.home.layout import write_settings
from tests.support.cluster import until
from tests.support.paths import ROOT
from tests.support.ports import lasting_port
from tests.support.raw_writing import write_as_admin
from tests.support.released import LAST_RELEASE, released_program
from tests.support.sealed_town import NODE
from tests.support.sealed_town import town as town

pytestmark = [pytest.mark.live, pytest.mark.medium]
SETUP = f"setup new.inv --name post --agency mia --unit post {NODE}"


def command_of(source, home, line):
    words = [sys.executable, "-m", "node.cli", "--home", home, *line.split()]
    return {"args": words, "env": os.environ | {"PYTHONPATH": str(source)}, "stdin": subprocess.DEVNULL}


def run(source, home, line):
    done = subprocess.run(**command_of(source, home, line), capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


@contextmanager
def running(source, home):
    with subprocess.Popen(**command_of(source, home, "run"), stderr=subprocess.DEVNULL) as node:
        try:
            until(Path(home, "control.sock").exists, f"{home} runs")
            yield
        finally:
            node.terminate()


def write_around_an_act(town):
    """Give an admin's log a record, an act and another record, and a root key's log a desk."""
    home = open_home(Path("mia-hq"))
    write_settings(replace(home, settings=replace(home.settings, listen=(f"/ip4/127.0.0.1/tcp/{lasting_port()}",))))
    town.ok(f"certify {town.card('Chief', 'mia', 'mia-hq', more='--role admin')}", "mia")
    write_as_admin("Chief", "Burgut")
    town.ok(f"certify {town.card('Nazarov', 'mia', 'mia-hq')}", "Chief")
    write_as_admin("Chief", "Lochin")
    town.ok("desk --phone '+998 71 120 75 00' --yes", "mia")


def check_that_the_newcomer_gets_everything(town, newcomer, line):
    assert run(newcomer, "post", SETUP)[0] == 0
    town.ok("certify post/node.card", "mia")
    with ExitStack() as nodes:
        nodes.enter_context(running(ROOT, "mia-hq"))
        nodes.enter_context(running(newcomer, "post"))
        for title in ("Burgut", "Lochin"):
            until(lambda title=title: run(newcomer, "post", f"find {title}")[0] == 0, f"{title} is found")
        if line:
            until(lambda: "120" in run(newcomer, "post", line)[1], "the desk is known")


@pytest.mark.parametrize("commit", [LAST_RELEASE, None])
def test_a_newcomer_of_this_release_or_the_last_gets_what_the_invitation_withheld(town, tmp_path_factory, commit):
    newcomer = released_program(tmp_path_factory.getbasetemp(), commit) if commit else ROOT
    write_around_an_act(town)
    town.ok("invite -o new.inv")
    check_that_the_newcomer_gets_everything(town, newcomer, "desk")


def test_the_invitation_of_the_last_release_sets_up_a_node(town, tmp_path_factory):
    write_around_an_act(town)
    assert run(released_program(tmp_path_factory.getbasetemp()), "mia-hq", "invite -o new.inv")[0] == 0
    check_that_the_newcomer_gets_everything(town, ROOT, "desk")
