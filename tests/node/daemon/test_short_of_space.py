"""A running node that is short of space goes on with alerts and sealed records, and says what it leaves out."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from keys.errors import IndexBehindError
from tests.support.cluster import until
from tests.support.office import Office
from tests.support.small_disk import small  # noqa: F401

pytestmark = [pytest.mark.live, pytest.mark.medium]


@pytest.fixture
def office(small: Path) -> Iterator[Office]:  # noqa: F811
    office = Office(small, 1)
    office.cluster.start()
    yield office
    office.cluster.stop()


def wanted_plates(office: Office) -> set[str]:
    return {target["value"] for target in json.loads(office.run(0, "wanted", "--json")[1])["targets"]}


def send_alert(office: Office, plate: str, *options: str) -> str:
    return office.ok(0, "alert", "send", "--to", "unit-0", "--target", plate, *options, "Stop", by=0).split()[0]


def test_alerts_and_their_ends_are_indexed_on_a_disk_that_has_no_room_for_the_rest(office: Office) -> None:
    first = send_alert(office, "01A111AA")
    send_alert(office, "01A222AA", "--sealed", "--yes")
    office.settled()
    disk = shutil.disk_usage(office.folder)
    (office.folder / "fill").write_bytes(bytes(disk.free - disk.total // 6))

    office.ok(0, "add", "vehicle", "plate=01B333BB", by=0)
    send_alert(office, "01A444AA")
    send_alert(office, "01A555AA", "--sealed", "--yes")
    assert wanted_plates(office) == {"01A111AA", "01A222AA", "01A444AA", "01A555AA"}
    office.ok(0, "alert", "cancel", first, "Found", by=0)
    assert wanted_plates(office) == {"01A222AA", "01A444AA", "01A555AA"}
    for words in (("find", "01B333BB"), ("changes",), ("reindex",)):
        status, _out, err = office.run(0, *words)
        assert (status, "the disk is nearly full" in " ".join(err.split())) == (IndexBehindError.exit_code, True), words
    assert wanted_plates(office) == {"01A222AA", "01A444AA", "01A555AA"}, "also from an index that is being rebuilt"

    (office.folder / "fill").unlink()
    until(lambda: office.run(0, "find", "01B333BB")[0] == 0, "it goes on without a new entry")
