"""An exhibit that leaves a unit with another seal or mass than it came with is flagged for every reader."""

import pytest

from tests.support.sealed_town import Town, town  # noqa: F401

EXHIBIT = "add evidence exhibit_no=E-1 object=powder seal_no=A1 net_mass_g=500"


def differences(town: Town, command: str) -> list[str]:  # noqa: F811
    return [line.strip() for line in town.ok(command).splitlines() if "last recorded" in line]


@pytest.mark.medium
def test_each_give_is_compared_with_what_its_unit_had_recorded(town: Town) -> None:  # noqa: F811
    seizure = town.json("add seizure seized_at=now region=Buxoro 'items=heroin 500 g powder'", "Karimov")["ids"][0]
    exhibit = town.json(f"{EXHIBIT} record={seizure}", "Karimov")["ids"][0]
    town.ok(f"evidence give {exhibit} --to scc --seal A1 --mass 450", "Karimov")
    town.ok(f"evidence take {exhibit} --seal A1 --mass 449", "Tosheva")
    town.ok(f"evidence give {exhibit} --to mia --seal 'a 1' --mass 449.0", "Tosheva")
    town.ok(f"evidence take {exhibit} --seal A1 --mass 449", "Saidov")
    town.ok(f"evidence give {exhibit} --to sss --seal B2 --mass 449", "Karimov")
    expected = ["the mass differs: last recorded 500 g, now 450 g", "the seal differs: last recorded A1, now B2"]
    assert differences(town, f"show {exhibit}") == differences(town, "evidence list") == expected

    town.ok(f"fix {exhibit} net_mass_g=450", "Karimov")
    assert differences(town, f"show {exhibit}") == differences(town, "evidence list") == expected

    town.ok(f"fix {exhibit} handling.tlp=AMBER", "Karimov")
    assert "A1" not in town.ok("evidence list --json")
