"""The seizures that the demonstration imports, and its search for leaked words."""

import contextlib
import json
from importlib import resources
from pathlib import Path
from typing import Final

from keys.errors import LocalError
from keys.paths import is_file

SUBSTANCES: Final = {"BASE DE COCA": "cocaine_base", "BASUCO": "basuco"}
DEPARTMENTS: Final = {"AMAZONAS": "CO-AMA", "ANTIOQUIA": "CO-ANT", "CESAR": "CO-CES", "VALLE": "CO-VAC"}


class DemoError(LocalError):
    """The demonstration could not go on."""


def seizures(path: Path | None) -> tuple[str, list[tuple[str, dict[str, object]]]]:
    """Return where the reports come from, and the unit (or "") and fields of each.

    path: a file of Colombian open data; None for the invented seizures that come with the program.
    """
    if path is None:
        lines = [json.loads(line) for line in scenario_text("seizures.jsonl").splitlines()]
        return "a shipped scenario", [(line["unit"], line["fields"]) for line in lines]
    try:
        rows = json.loads(path.read_text())
        return "Colombian open data, 2018", [("", _from_colombia(row)) for row in rows]
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise DemoError("{path} cannot be read as seizures: {error}", path=path, error=error) from None


def _from_colombia(row: dict[str, str]) -> dict[str, object]:
    """Convert a row of the Colombian open data to the fields of a seizure."""
    substance = row["clase_de_estupefaciente"]
    item = {
        "substance": SUBSTANCES.get(substance, substance.lower()),
        "form": "powder",
        "amount": row["cantidad"],
        "unit": "g",
    }
    return {
        "seized_at": row["fecha"].split(".")[0] + "-05:00",
        "region": DEPARTMENTS.get(row["departamento"], "CO-XX"),
        "place": row["municipio"].title(),
        "items": [item],
        "narrative": f"{row['clase_de_sitio'].capitalize()}, zona {row['zona'].lower()}.",
    }


def scenario_text(name: str) -> str:
    """Return the text of a file in the folder `scenarios`."""
    return resources.files("sim").joinpath("scenarios", name).read_text()


def is_on_disk(home: Path, word: str) -> bool:
    """Return whether a word occurs in any file of a node's home. Files that a running node deletes are skipped."""
    for path in home.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            if is_file(path) and word.encode() in path.read_bytes():
                return True
    return False
