"""A comparison of many values meets the same marked and sealed alerts as one of a few."""

import re
from pathlib import Path
from unittest.mock import patch

import pytest

from node.app.subjects import linked_records
from node.app.subjects.wanted import WantedReader
from protocol import list_limits
from tests.support.purposes import set_agreed_purpose
from tests.support.sealed_town import town as town


def test_marked_alerts_of_every_batch_are_found(town, monkeypatch):
    monkeypatch.setattr(list_limits, "SOUGHT_BY_WORDS", 1)
    monkeypatch.setattr(list_limits, "SOUGHT_PER_REQUEST", 1)
    plates = ("01A111AA", "01B572KM", "75C938TZ")
    for plate in plates:
        fields = f"kind=alert status=actual to=mia-hq instruction=Stop targets={plate} handling.tlp=AMBER"
        town.ok(f"add alert {fields}", "Tosheva")
    set_agreed_purpose(monkeypatch, "case 7")
    Path("t.csv").write_text("\n".join(("plate", *plates)))
    said = "".join(town.run("import t.csv --type vehicle --yes", "Karimov")[1:])
    assert [plate for plate in plates if f"{plate} is WANTED" in said] == [*plates]


@pytest.mark.parametrize("mark", ["", "handling.tlp=AMBER"])
def test_a_long_table_is_stopped_by_what_only_a_sealed_alert_has_named(town, monkeypatch, mark):
    monkeypatch.setattr(list_limits, "SOUGHT_BY_WORDS", 1)
    fields = f"kind=alert status=actual to=mia-hq instruction=Quiet 'targets[0]=60C446CC' 'targets[1]=60C447CC' {mark}"
    town.ok(f"add alert {fields} --to mia-hq --yes", "Karimov")
    town.ok("alert send --to scc-hq --target 60C447CC Stop --yes", "Karimov")
    set_agreed_purpose(monkeypatch, "case 7" if mark else "")
    rows = "".join(f"15.03.2025,Buxoro,heroin,5 g,{plate}\n" for plate in ("60C446CC", "60C447CC", "75C938TZ"))
    Path("t.csv").write_text(f"date,region,drug,amount,plate\n{rows}")
    said = town.refused("import t.csv --yes", "Karimov")
    assert re.findall(r"Only a sealed alert has named (\w+)", said) == ["60C446CC"], said


def test_a_plate_with_many_owners_fetches_the_wanted_list_once(town, monkeypatch):
    for owner in ("Aliev Olim", "Boboev Jasur", "Nazarov Rustam"):
        town.ok(f"add vehicle plate=85X777XX 'owner={owner}' --yes", "Karimov")
    alert = town.json("alert send --to mia-hq --target 'Boboev Jasur' Detain --yes", "Tosheva")["ids"][0]
    monkeypatch.setattr(list_limits, "SOUGHT_BY_WORDS", 0)
    monkeypatch.setattr(linked_records, "_BATCH_TARGETS", 1)
    with patch.object(WantedReader, "_ask", autospec=True, side_effect=WantedReader._ask) as ask:
        assert [row["id"] for row in town.json("find 85X777XX")["linked_alerts"]] == [alert]
    assert ask.call_count == 2, "once for the plate, and once for all its owners"


def test_a_full_list_of_matches_hides_no_alert(town):
    alert = town.json("alert send --to mia-hq --target 60C446CC 'Stop in Denov' --yes", "Tosheva")["ids"][0]
    cancelled = town.json("alert send --to mia-hq --target 60C447CC 'Stop in Denov' --yes", "Tosheva")["ids"][0]
    town.ok(f"alert cancel {cancelled} found --yes", "Tosheva")
    reports = [town.report(f"'Denov {number}'") for number in (1, 2)]
    answer = town.json("find Denov --limit 2")
    assert [[row["id"] for row in answer[key]] for key in ("hits", "older_alerts")] == [reports[::-1], [alert]]
