"""A program that was written against a release's `hamkor` and `hamkor.testing` works with today's."""

import json
import os
import subprocess
import sys

import pytest

from tests.support.public_names import accepts
from tests.support.released import ROOT, released_program, without_additions

LIST_NAMES = """
import dataclasses, inspect, json
import hamkor, hamkor.testing
from tests.support.public_names import parameters

names = {"source": hamkor.__file__}
for module in (hamkor, hamkor.testing):
    for name in module.__all__:
        thing, path = getattr(module, name), f"{module.__name__}.{name}"
        names[path] = parameters(thing)
        for base in thing.__mro__ if inspect.isclass(thing) else ():
            if base.__module__.partition(".")[0] not in ("hamkor", "node"):
                continue
            names[f"{path} is a {base.__name__}"] = None
            for inner in {*vars(base), *vars(base).get("__annotations__", ())}:
                value = getattr(thing, inner, None)
                if not inner.startswith("_"):
                    names[f"{path}.{inner}"] = parameters(value) if inspect.isroutine(value) else None
print(json.dumps(names))
"""

PROGRAM = """
import json
import hamkor, hamkor.testing

SEIZURE = {"seized_at": "2026-03-14 22:40", "region": "UZ-SU", "items": "heroin powder 2 kg",
           "vehicles": ["01 A 777 BC"]}
with hamkor.testing.network("mia", "scc") as net:
    mia, scc = net.client("mia"), net.client("scc")
    alert = mia.add("alert", {"kind": "alert", "status": "actual", "to": ["scc-hq"], "instruction": "Stop",
                              "targets": ["01A777BC"]})
    net.settle()
    seizure = scc.add("seizure", SEIZURE, once="row 1")
    scc.fix(seizure.id, {"place": "Termiz"})
    scc.step(alert.id, "ack")
    try:
        scc.add("vehicle", {})
    except hamkor.RefusedError as error:
        problems = len(error.problems)
    net.settle()
    (total,) = mia.stats()
    print(json.dumps({
        "notices": [(notice.kind, notice.records == (alert.id,)) for notice in seizure.notices if notice.kind],
        "repeated": scc.add("seizure", SEIZURE, once="row 1").is_new,
        "found": sorted(record["type"] for record in mia.find("01A777BC")),
        "fields": mia.get(seizure.id)["fields"],
        "keys": dict.fromkeys(mia.get(seizure.id)),
        "total": [total["key"], total["count"], str(total["mass_g"])],
        "wanted": [target["value"] for target in next(net.client("scc", why="patrol").wanted())],
        "changes": sorted(row["type"] for page in mia.changes() for row in page["rows"]),
        "problems": problems,
        "notes": hamkor.audit(net.home("mia"), charter=net.charter).entries > 0,
    }))
"""


def run(source, program):
    """Run a program with the library in the checkout `source`."""
    env = os.environ | {"PYTHONPATH": os.pathsep.join(map(str, (source, source / "node" / "library")))}
    done = subprocess.run(
        [sys.executable, "-c", program], cwd=source, env=env, capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


@pytest.fixture
def release(tmp_path_factory):
    return released_program(tmp_path_factory.getbasetemp())


@pytest.mark.medium
def test_library_has_every_name_and_argument_of_the_release(release):
    then, today = run(release, LIST_NAMES), run(ROOT, LIST_NAMES)
    assert then.pop("source").startswith(str(release))
    assert {"hamkor.Client.find", "hamkor.Found.followed", "hamkor.testing.Network.settle"} <= then.keys()
    assert then.keys() - today.keys() == set()
    assert {name: today[name] for name, taken in then.items() if taken and not accepts(today[name], taken)} == {}


@pytest.mark.live
@pytest.mark.medium
def test_program_gets_the_answers_that_the_release_gave(release):
    then = run(release, PROGRAM)
    assert (then["found"], then["notices"]) == (["alert", "seizure"], [["wanted", True]])
    assert without_additions(run(ROOT, PROGRAM), then) == then
