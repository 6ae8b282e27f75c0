"""A TLP level cannot be enforced on a reader list or a proof, so whoever uses one is told."""

from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path

import pytest

from tests.support.sealed_town import REPORT, Town, answering

WARNING = "TLP RED is not enforced on a reader list"


@pytest.fixture(scope="module")
def town(town_folder) -> Iterator[Town]:
    with chdir(town_folder):
        yield Town()


def test_a_list_is_warned_of_when_it_gets_a_red_record_and_when_it_grows(town: Town) -> None:
    assert "TLP" not in town.ok("readers shamol --add Saidov --yes", "Karimov")
    assert "TLP" not in town.ok(f"{REPORT} narrative=Oq --to shamol --yes", "Karimov")
    red = f"{REPORT} narrative=Qizil handling.tlp=RED"
    assert WARNING in town.ok(f"{red} --to shamol --allow wider-readers", "Karimov")
    assert "--allow wider-readers" in town.refused(f"{red} --to shamol --yes", "Karimov")
    with answering("no"):
        assert "nothing was written" in town.refused(f"{red} --to shamol", "Karimov")
    assert WARNING not in town.ok(f"{red} --to Saidov --yes", "Karimov")
    assert WARNING in town.ok(
        f"tell {town.report('Sariq handling.tlp=RED')} --to shamol --allow wider-readers --yes", "Karimov"
    )
    assert "any records marked TLP RED" in town.ok("readers shamol --add Umarov --yes", "Saidov")


def test_the_proof_of_a_red_record_needs_a_purpose_and_is_warned_of(town: Town) -> None:
    record = town.report("Manba handling.tlp=RED --to Umarov")
    command = f"prove {record} -o proof --partial"
    assert "say why you need to read it" in town.refused(f"{command} --allow wider-readers", "Umarov")
    assert "--allow wider-readers" in town.refused(f"{command} --why 'case 7'", "Umarov")
    with answering("no"):
        assert "is marked RED" in town.refused(f"{command} --why 'case 7'", "Umarov")
    assert not Path("proof").exists()
    assert "Share the proof only if mia agrees" in town.ok(
        f"{command} --why 'court order 12' --allow wider-readers", "Umarov"
    )
    readings = town.ok(f"consultations {record}", "Karimov")
    assert ("court order 12" in readings, "case 7" in readings) == (True, False)
