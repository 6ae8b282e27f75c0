"""Tasks that are different at a station: it has several officers, may restart, and may not read the node's files."""

import re
from collections.abc import Iterator

import pytest

from tests.support.cluster import until
from tests.support.page_world import AGREE, Units, form_inputs, running_units, serving

pytestmark = [pytest.mark.live, pytest.mark.medium]


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("tasks"), 2) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


def test_handover_to_a_person_or_a_laboratory_is_confirmed(units: Units) -> None:
    with serving(units) as served:
        served.window.enter()
        for number, receiver in enumerate(("A. Karimov", "City laboratory")):
            exhibit = units.write("tosheva", "add", "evidence", f"exhibit_no=E-{number}", "object=bag")
            until(units.cluster.converged, "both nodes hold the same")
            fields = {"to": receiver, "seal_no": "A1", "net_mass_g": "5"}
            answers = [AGREE] if receiver == "City laboratory" else []  # it is outside the network
            assert "Sent to oct" in served.window.get(served.window.send(f"/r/{exhibit}/step/give", fields, answers))


def test_correction_that_a_tab_brings_back_after_a_restart_is_signed(units: Units) -> None:
    record = units.write("tosheva", "add", "vehicle", "plate=01A300AA", "colour=white")
    address = f"/r/{record[:20]}/correct"
    with serving(units) as served:
        served.window.enter()
        form = form_inputs(served.window.get(address)) | {"colour": ["grey"]}
    with serving(units) as served:
        served.window.enter()
        owner = re.search('data-owner="(.*?)"', served.window.get("/"))[1]
        served.window.post("/typed", form | {":owner": owner, ":key": address, ":back": address})
        assert form_inputs(served.window.get(address))["colour"] == ["grey"]
        served.window.send(address, form)
    assert units.run("tosheva", "show", record)["fields"]["colour"] == "grey"
