"""A marked alert is compared without a purpose, since it is there so that an officer recognises its target."""

import json
from pathlib import Path
from unittest.mock import patch

import pytest

import hamkor
import hamkor.testing
from tests.support.cluster import until
from tests.support.library_network import run
from tests.support.sealed_town import PASSPHRASE, town  # noqa: F401

# ruff: noqa: F811

PLATE, REASON = "30X555AA", "Lochin"


@pytest.fixture
def alert(town):
    line = f"add alert kind=alert status=actual to=mia-hq targets[]={PLATE} targets[]='Sobirov Olim, 1985'"
    return town.json(f"{line} instruction='{REASON} is armed' handling.tlp=AMBER --yes", "Tosheva")["ids"][0]


def list_readings(town, by=""):
    answer = town.json("consultations", by)
    return [*answer["rows"], *answer["pending"]]


def import_seizure():
    Path("t.csv").write_text(f"Дата;Область;Вид;Вес, г;Госномер\n04.02.2026;Бухара;героин;127;{PLATE}\n")
    return "import t.csv --yes"


@pytest.mark.parametrize(
    "line",
    [f"find {PLATE}", "find 30 х 555 аа", "find Sobirov Olim 1985", f"add vehicle plate={PLATE}", import_seizure],
)
def test_match_names_the_alert_and_its_sender_but_not_its_reason_and_is_logged(town, alert, line):
    said = town.ok(line() if callable(line) else line, "Karimov")
    assert (alert[:7] in said, "scc" in said, "--why" in said, REASON in said) == (True, True, True, False)
    [reading] = list_readings(town)
    assert alert in str(reading)
    assert PLATE not in str(reading)


@pytest.mark.parametrize("words", ["30X556AA", "30X555", "Sobirov", REASON, "armed"])
def test_anything_but_a_whole_target_matches_nothing_and_logs_nothing(town, alert, words):
    status, out, err = town.run(f"find {words}", "Karimov")
    assert (status, alert[:7] in out + err, list_readings(town)) == (1, False, [])


def test_program_finds_the_alert_without_its_content(town, alert):
    [row] = hamkor.Client("mia-hq").find(PLATE)
    assert (row["id"], REASON in str(row)) == (alert, False)


@pytest.mark.slow
@pytest.mark.live
def test_other_agencies_see_no_reading_that_would_give_a_secret_away():
    with hamkor.testing.network("mia", "scc") as net:
        fields = {"kind": "alert", "status": "actual", "to": ["all"], "instruction": REASON, "targets": [PLATE]}
        alert = net.client("scc").add("alert", fields | {"handling": {"tlp": "AMBER"}}).id
        root_key = net.folder / "roots" / "mia.key"
        assert (
            run(net, "mia", "desk", "--phone", "+998 71 120 75 00", "--yes", "--key", root_key, has_key=False)[0] == 0
        )
        net.settle()

        def count_readings(agency, *words):
            return json.loads(run(net, agency, "consultations", *words, "--json", has_key=False)[1])["total"]

        for line in (f"add vehicle plate={PLATE} --to mia --yes", f"hit {PLATE} --why patrol", f"find {PLATE}"):
            assert alert[:7] in "".join(run(net, "mia", *line.split())[1:]), line
        run(net, "mia", "add", "vehicle", f"plate={PLATE}", "--to=mia", "--why=patrol", "--yes")
        until(lambda: count_readings("mia") == 4, "the readings are written")
        net.settle()
        assert count_readings("scc") == 1
        assert (count_readings("mia", alert), count_readings("scc", alert)) == (4, 1)


def test_full_disk_is_said_whether_or_not_the_plate_is_wanted_and_stops_no_write(town, alert):
    with patch("node.client.offline.measure_spare_room", return_value=(0, 1)):
        said = [town.ok(f"add vehicle plate={plate}", "Karimov") for plate in (PLATE, "30X556AA")]
        statuses = [town.run(f"find {plate}", "Karimov")[0] for plate in (PLATE, "30X556AA")]
    assert [("NOT compared: 1" in text, alert[:7] in text) for text in said] == [(True, False)] * 2
    assert (statuses, list_readings(town)) == ([9, 9], [])


def test_list_without_the_marked_alerts_is_printed_but_is_not_a_whole_one(town, alert):
    town.ok("alert send --to mia-hq --target 40B111BB Stop --yes", "Tosheva")
    status, out, _err = town.run("wanted")
    assert (status, "40B111BB" in out, PLATE in out) == (9, True, False)
    assert PLATE in town.ok("wanted --why 'post 4'", "Karimov")


def test_camera_is_refused_when_it_is_set_up_and_not_when_the_first_marked_alert_comes(town):
    client = hamkor.Client("mia-hq", key="Karimov.key", passphrase=PASSPHRASE)
    with pytest.raises(hamkor.RefusedError, match="why="):
        client.wanted()
    assert [*next(client.wanted(why="camera 1"))] == [*next(client.wanted(allow="without-marked"))] == []


def test_sealed_reading_of_a_plain_alert_is_listed_for_that_alert(town, alert):
    town.ok(f"add vehicle plate={PLATE} --to mia --yes", "Karimov")
    everything, about = list_readings(town, "Karimov"), town.json(f"consultations {alert[:8]}", "Karimov")
    assert len(everything) == 1
    assert [*about["rows"], *about["pending"]] == everything
