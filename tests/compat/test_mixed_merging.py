"""A node of 0.1 or 0.2, which does not merge lists, and today's node correct one record in the same network."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

import pytest

from tests.support.office import SECRET, SEIZURE, Office
from tests.support.released import RELEASES, released_program, released_store
from tests.support.released_bundles import bundle, certified

pytestmark = pytest.mark.live


@pytest.fixture(params=[*(pytest.param(commit, marks=pytest.mark.slow) for commit in RELEASES[:2]), RELEASES[2]])
def office(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    """Node 0 runs today's program, and node 1 a released one."""
    office = Office(tmp_path_factory.mktemp("mixed"))
    new, old = office.nodes
    old.program = released_program(tmp_path_factory.getbasetemp(), request.param)
    released_store(old.program, old.home, bundle(old.home.path / "acts", *certified(new)))
    try:
        office.cluster.start()
        yield office
    finally:
        office.cluster.stop()


def run_released(office: Office, *words: str, signs: bool = False) -> Any:
    """Return the JSON that the released program prints at its node. If it `signs`, officer 2 of mia does."""
    old = office.nodes[1]
    key = ["--key", str(office.keys[2]), "--passphrase-fd", "0"] if signs else []
    command = [sys.executable, "-m", "node.cli", "--home", str(old.home.path), *words, "--json", *key]
    environment = os.environ | {"PYTHONPATH": str(old.program)}
    done = subprocess.run(
        command, cwd=old.program, env=environment, input=SECRET + b"\n", capture_output=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.mark.slow
@pytest.mark.ci
def test_released_node_shows_a_conflict_until_the_next_correction(office: Office) -> None:
    record = office.write(0, *SEIZURE, "suspects[0]=Aliev", by=0)
    office.both(record)
    with office.apart():
        office.ok(0, "fix", record, "suspects+=Boboev", by=0)
        run_released(office, "amend", record, "suspects[1]=Choriev", signs=True)

    merged = office.json(0, "show", record)
    assert (sorted(merged["fields"]["suspects"]), merged["conflicts"]) == (["Aliev", "Boboev", "Choriev"], {})
    sides = [version["value"] for version in run_released(office, "show", record)["conflicts"]["suspects"]]
    assert sorted(sides) == [["Aliev", "Boboev"], ["Aliev", "Choriev"]]
    # Today's command line cannot get the merge from the released node, and must not drop a side there.
    assert office.run(1, "fix", record, "suspects+=Ergashev", by=2)[0] == 2

    office.both(office.write(0, "fix", record, "suspects+=Davronov", by=0))
    shown = run_released(office, "show", record)
    assert (shown["fields"]["suspects"], shown["conflicts"]) == ([*merged["fields"]["suspects"], "Davronov"], {})
