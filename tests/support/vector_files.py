"""Reads the cases of the vectors for files."""

import json
from typing import Any

import pytest

from tests.vectors import make_vectors

Case = dict[str, Any]
FOLDER = make_vectors.FOLDER


def cases(family: str, title: str) -> list[Any]:
    listed = json.loads((FOLDER / f"{family}.json").read_text())[title]
    return [pytest.param(case, id=case["name"]) for case in listed]
