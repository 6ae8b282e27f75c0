"""Reads the cases of the test vectors."""

import json
import re
from functools import cache
from typing import Any

import pytest

from tests.support.paths import ROOT
from tests.vectors import make_vectors

FOLDER = make_vectors.FOLDER


def cases(family: str, title: str) -> list[Any]:
    listed = json.loads((FOLDER / f"{family}.json").read_text()).get(title, [])
    return [pytest.param(case, id=case["name"]) for case in listed]


def reason_for(family: str, case: dict[str, Any]) -> str:
    """Return the pattern that the error for a refused case must match. A new case needs a row in `reasons.txt`."""
    return re.escape(_read_reasons()[family, case["name"]])


@cache
def _read_reasons() -> dict[tuple[str, str], str]:
    reasons, family = {}, ""
    for line in (ROOT / "tests/conformance/reasons.txt").read_text().splitlines():
        if line.startswith("["):
            family = line.strip("[]")
        elif line and not line.startswith("#"):
            name, words = line.split("  ::  ")
            reasons[family, name] = words
    return reasons
