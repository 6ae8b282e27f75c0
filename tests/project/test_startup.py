"""The commonest commands load and compile little, and no pattern waits for an officer to turn out broken."""

import re
import subprocess
import sys

import pytest

from tests.bench.startup import measure
from tests.support.paths import ROOT

MODULES_AND_PATTERNS_MAX = {"look-up": (230, 70), "first screen": (275, 20), "add": (310, 190)}


@pytest.mark.medium
def test_daily_commands_load_few_modules_and_compile_few_patterns():
    for command, figures in measure(ROOT, 1).items():
        modules_max, patterns_max = MODULES_AND_PATTERNS_MAX[command]
        assert 0 < figures["modules"] <= modules_max, command
        assert 0 < figures["patterns"] <= patterns_max, command


@pytest.mark.live
def test_every_lazy_pattern_compiles():
    files = [file for folder in ("keys", "protocol", "ledger", "node") for file in (ROOT / folder).rglob("*.py")]
    users = [
        file.relative_to(ROOT).with_suffix("") for file in files if re.search("(Lazy|Word)Pattern", file.read_text())
    ]
    modules = ", ".join(".".join(user.parts).removesuffix(".__init__") for user in users)
    code = f"import {modules}; print(len(keys.patterns.compile_patterns()))"
    assert int(subprocess.check_output([sys.executable, "-c", code], cwd=ROOT)) >= len(users)
