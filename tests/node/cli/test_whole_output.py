"""What a program reads is never cut by default, and what a person must judge is never signed unseen."""

import json
from pathlib import Path

from tests.support.sealed_town import answering, town  # noqa: F401

# ruff: noqa: F811

COUNT = 25


def write_lines(records):
    Path("many.jsonl").write_text("\n".join(map(json.dumps, records)))


def test_every_id_goes_into_a_pipe(town):
    write_lines({"plate": f"01A{100 + number}BC"} for number in range(COUNT))
    written = town.run("add vehicle --file many.jsonl --yes", "Karimov")[1].split()
    found = town.run("find type:vehicle --format ids")[1].split()
    assert len(written) == COUNT
    assert sorted(record[:7] for record in found) == sorted(record[:7] for record in written)
    assert len(town.run("find type:vehicle --format ids --limit 3")[1].split()) == 3


def test_every_risk_of_a_file_is_asked_about(town):
    seizure = {"seized_at": "2026-02-05 10:00", "region": "UZ-SU", "departure_country": "RT"}
    write_lines(seizure | {"items": f"опий {number + 1} г смола"} for number in range(COUNT))
    with answering(*["yes"] * (COUNT - 1), "no"):
        town.refused("add seizure --file many.jsonl", "Karimov")
    assert town.json("find type:seizure")["hits"] == []
