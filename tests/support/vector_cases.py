"""Reads the cases of the test vectors."""

import json
from typing import Any

import pytest

from sim.vectors import make_vectors

FOLDER = make_vectors.FOLDER


def cases(family: str, title: str) -> list[Any]:
    listed = json.loads((FOLDER / f"{family}.json").read_text()).get(title, [])
    return [pytest.param(case, id=case["name"]) for case in listed]
