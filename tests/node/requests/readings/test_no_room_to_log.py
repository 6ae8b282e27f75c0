"""When the disk has no room to log a reading, marked records are left out, and everything else goes on."""

from collections.abc import Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

from protocol.body import consulted_ms
from protocol.frame import dated
from protocol.limits import CLOCK_CARRIED_MS
from tests.support.sealed_town import Town, town

__all__ = ["town"]
ALERT = "add alert kind=alert status=actual 'to[0]=scc-hq' instruction=Stop --yes"
WHY = "--why 'post 3, patrol'"


def leave_room(spare_bytes: int) -> object:
    return patch("node.client.offline.measure_spare_room", return_value=(spare_bytes, 1))


@pytest.fixture
def marked(town: Town) -> Iterator[str]:
    """The id of a marked alert, beside an unmarked one, at a node that has no room."""
    town.ok(f"{ALERT} 'targets[0]=30X555AA'", "Karimov")
    record = town.json(f"{ALERT} 'targets[0]=01B204CA' handling.tlp=AMBER", "Karimov")["ids"][0]
    with leave_room(0):
        yield record


def test_unmarked_records_are_answered_and_the_answer_says_what_it_lacks(town: Town, marked: str) -> None:
    status, out, err = town.run(f"find 30X555AA {WHY}", "Karimov")
    assert (status, "30X555AA" in out, "no room to log who reads them: 1" in err) == (9, True, True)
    status, out, err = town.run(f"find 01B204CA {WHY}")
    assert (status, marked[:7] in out, "--why" in err) == (9, False, False)
    assert town.json(f"find 01B204CA {WHY}")["no_room_to_log"] == {"count": 1}
    status, out, err = town.run(f"wanted {WHY}")
    assert ("30X555AA" in out, "01B204CA" in out, "no room" in err) == (True, False, True)
    assert "no room to log" in town.refused(f"show {marked} {WHY}")
    assert "01B204CA" not in town.run(f"alert list {WHY}")[1]
    assert not town.json("consultations")["pending"]


def test_sealed_records_of_the_officer_are_still_found(town: Town, marked: str) -> None:
    town.ok("add case title='Lochin ochiq' --to Karimov --yes", "Karimov")
    with leave_room(10**9):
        town.ok("add case title='Lochin yashirin' handling.tlp=AMBER --to Karimov --yes", "Karimov")
    status, out, err = town.run(f"find Lochin {WHY}", "Karimov")
    assert (status, "ochiq" in out, "yashirin" in out, "no room to log who reads them: 2" in err) == (
        9,
        True,
        False,
        True,
    )


def test_backup_works_and_is_logged(town: Town, marked: str) -> None:
    town.ok("backup copies")
    assert [row["command"] for row in town.json("consultations")["pending"]] == ["backup"]
    [copy] = Path("copies").iterdir()
    assert town.json("consultations", at=str(copy))["pending"]


@pytest.mark.medium
def test_status_warns_when_half_of_the_room_is_used(town: Town, marked: str) -> None:
    assert "marked records cannot be shown" in town.ok("status")
    with leave_room(10**9):
        for _ in range(3):
            town.ok(f"find 01B204CA {WHY}")
        assert "SPACE" not in town.ok("status")
        size_bytes = town.json("status")["readings"]["size_bytes"]
        listed = town.json("consultations --limit 2")
        assert (len(listed["pending"]), listed["pending_total"]) == (2, 3)
    with leave_room(5 * size_bytes):
        assert "are left for more" in " ".join(town.ok("status").split())
        assert marked[:7] in town.ok(f"find 01B204CA {WHY}")


def test_reading_that_is_signed_late_keeps_its_time() -> None:
    draft = ("consultation", b"", ())
    assert dated([draft], 1000, 1000 + CLOCK_CARRIED_MS - 1) == [draft]
    [(_kind, _body, refs)] = dated([draft], 1000, 1000 + CLOCK_CARRIED_MS)
    assert consulted_ms([bytes(range(32)), *refs], 10**9) == 1000
    assert consulted_ms(refs, 999) == 999
