"""Lets the targets run on Python 3.14, since atheris has no build for 3.15. This can go when it has one."""

import os
import re
from shutil import copytree, ignore_patterns

from node.package.bundle import BUNDLE_FOLDER
from tests.support.paths import ROOT

PYTHON = ROOT / ".venv/fuzz/bin/python"  # `make fuzz` makes it
_FOLDERS = ("keys", "protocol", "ledger", "node", "sim", "tests")


def copy_source(copy):
    """Copy the source without the keyword `lazy`, which is all that 3.14 lacks. Every line keeps its number."""
    for name in _FOLDERS:
        copytree(ROOT / name, copy / name, ignore=ignore_patterns("__pycache__", "node_modules"))
    for path in copy.rglob("*.py"):
        path.write_text(re.sub(r"(?m)^lazy (?=import |from )", "", path.read_text()))
    (copy / BUNDLE_FOLDER).symlink_to(ROOT / BUNDLE_FOLDER)


def make_environment(copy):
    return os.environ | {"PYTHONPATH": str(copy), "PYTHONUTF8": "1", "PYTHONSAFEPATH": "1"}
