"""A network for the tests of the library, and the command line at its nodes."""

import io
import json
from contextlib import redirect_stderr, redirect_stdout

import pytest

import hamkor.testing
from node.cli import main

SEIZURE = {
    "seized_at": "2026-03-14 21:15",
    "region": "UZ-SU",
    "vehicles": ["75K482MA"],
    "items": [{"substance": "heroin", "form": "powder", "amount": "3.2", "unit": "kg"}],
}
ALERT = {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop", "targets": ["01A777BC"]}


@pytest.fixture
def net():
    """Two agencies whose nodes are stopped."""
    with hamkor.testing.network("mia", "scc", running=False) as founded:
        yield founded


def run(net, agency, *words, has_key=True):
    """Return the exit status and the two streams of a command at an agency's node."""
    out, err = io.StringIO(), io.StringIO()
    key = ["--key", str(net.key(agency))] if has_key else []
    with redirect_stdout(out), redirect_stderr(err):
        status = main(["--home", str(net.home(agency)), *map(str, words), *key])
    return status, out.getvalue(), err.getvalue()


def run_json(net, agency, *words, has_key=True):
    return json.loads(run(net, agency, *words, "--json", has_key=has_key)[1])


def carry(net, source, target):
    """Bring all that one agency's node holds to another."""
    bundle = net.folder / "carried.bundle"
    assert run(net, source, "export", bundle, has_key=False)[0] == 0
    assert run(net, target, "import", bundle, has_key=False)[0] == 0
