"""Reads the cases of the vectors for compartments."""

import json
from typing import Any

import pytest

from tests.vectors import make_vectors

Case = dict[str, Any]
FILE = json.loads((make_vectors.FOLDER / "compartment.json").read_text())


def cases(title: str, *kinds: str) -> list[Any]:
    return [pytest.param(case, id=f"{case['is']}: {case['name']}") for case in FILE[title] if case["is"] in kinds]
