"""Programs written against a release find every module, name and argument of then.

`names_0_1.txt` lists those of b68b5eb, `names_0_2.txt` what 3799082 added or changed.
"""

import subprocess
import sys
from importlib import import_module
from pathlib import Path

import pytest

from keys.moved import table
from tests.support.public_names import accepts, parameters

MODULES = {}
for _release in ("names_0_1.txt", "names_0_2.txt"):
    for _line in (Path(__file__).parent / _release).read_text().splitlines():
        _module, _, _rest = _line.partition(" ")
        MODULES.setdefault(_module, []).append(_rest)


@pytest.mark.slow
@pytest.mark.ci
def test_each_module_has_every_name_of_then():
    for module in MODULES:
        check_names_of(module)


def check_names_of(module):
    found = import_module(module)
    for listed in MODULES[module]:
        name, _, told = listed.partition(" ")
        thing = found
        for part in name.split("."):
            assert hasattr(thing, part), f"{module} lacks {name}"
            thing = getattr(thing, part)
        if told:
            assert accepts(parameters(thing), told[1:-1]), f"{module}.{name} took {told}, and takes {parameters(thing)}"


@pytest.mark.parametrize(
    ("now", "then", "fits"),
    [("a b", "a b", True), ("a b c=", "a b", True), ("a b c", "a b", False), ("b a", "a b", False), ("a", "a b", False),
     ("a b=", "a b", True), ("a b", "a b=", False), ("a * b=", "a", True), ("a * c=", "a * b=", False)],
)  # fmt: skip
def test_a_new_argument_may_only_be_one_that_can_be_left_out(now, then, fits):
    assert accepts(now, then) is fits


def test_former_name_is_the_same_module():
    modules, _names = table()
    assert modules["ledger.store"] == "ledger.entries.ledger"
    for former, now in modules.items():
        assert import_module(former) is import_module(now)


@pytest.mark.slow
@pytest.mark.ci
def test_former_name_runs_as_a_program():
    """As a service file or a script of 0.1 may have it."""
    for former, answer in (("node.indexer", "--help is not a node folder"), ("protocol.make_vectors", "usage:")):
        run = subprocess.run([sys.executable, "-m", former, "--help"], capture_output=True, text=True, check=False)
        assert run.stdout.startswith(answer), former


def test_module_that_kept_its_name_looks_up_what_it_lost():
    """In one process another former name may have put them back already, which would hide that it does not."""
    modules, names = table()
    for former in names.keys() - modules.keys():
        module = import_module(former)
        assert not hasattr(module, "__file__") or "__getattr__" in vars(module), former
