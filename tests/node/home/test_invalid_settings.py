"""A mistake in hamkor.toml stops only what needs the settings, as long as the node runs."""

import json
from pathlib import Path

import pytest

from keys.errors import HomeError
from node.client import open_node
from node.home import open_home
from tests.support.office import Office


@pytest.mark.live
@pytest.mark.medium
def test_officers_work_on_and_status_names_the_mistake(tmp_path: Path) -> None:
    office = Office(tmp_path, 1)
    home = office.nodes[0].home
    office.cluster.start()
    try:
        for number, mistake in enumerate((b"= =", b'links = "two"', b"colour = 1", b"\xff\xfe\x00")):
            home.settings_path.write_bytes(mistake)
            plate = f"01A77{number}BC"
            office.ok(0, "alert", "send", "--to", "unit-0", "--target", plate, "Stop", by=0)
            assert all(plate in office.ok(0, *words) for words in (["find", plate], ["wanted"]))
            status, out, _err = office.run(0, "status", "--json")
            (failure,) = json.loads(out)["unwell"]
            assert (status, failure["part"], "hamkor.toml" in failure["why"]) == (1, "settings", True)
        office.ok(0, "reindex")  # it starts another indexer
        office.ok(0, "export", tmp_path / "alerts.csv", "--format", "csv")
        with open_node(open_home(str(home.path))) as node:
            assert node.ask("find", words="type:alert", total=True)["total"] == 4
        assert office.run(0, "invite", "-o", tmp_path / "invitation")[0] == HomeError.exit_code
    finally:
        office.cluster.stop()
    assert office.run(0, "find", "01A770BC")[0] == HomeError.exit_code
