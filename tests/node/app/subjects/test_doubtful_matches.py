"""A comparison with the wanted list is no surer than it can be, and loses no possible match."""

from pathlib import Path
from unittest.mock import patch

import pytest

from ledger.search.record_persons import find_person
from ledger.search.wanted_list import Sought, WantedAlert, WantedList, describe_suspect, read_sought
from node.app.alerts.sightings import _compare_with_wanted
from node.app.analysis.connections import add_own_alerts
from node.app.analysis.wanted_alerts import compare_look_up
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.cli.views.other_names import print_connections
from tests.support.alert_chains import add_alert
from tests.support.sealed_town import REPORT
from tests.support.writing_officers import KARIMOV, MARKED, TOSHEVA
from tests.support.writing_officers import town as town


def test_text_that_repeats_a_name_does_not_settle_the_doubt_about_its_date_of_birth():
    record = {"suspects": ["Karimov Olim 15.03.1985"], "narrative": "Karimov Olim, 1985, was stopped"}
    assert find_person(describe_suspect("Karimov Olim 14.03.1985"), [record]).doubt == "date_of_birth"


def test_year_of_a_companion_does_not_rule_out_the_wanted_person():
    wanted = WantedList([WantedAlert("a", ["Ким Виктор 1985"], [""])])
    suspects = Sought("name", "Азимов Ботир, 1990 г.р., с ним Ким Виктор")
    assert [match.kind for match in wanted.compare([suspects])] == ["possibly_wanted"]


def test_net_keeps_the_whole_number_that_it_has_caught():
    [match] = WantedList([WantedAlert("a", ["998901234567"], [""])]).compare(read_sought("77998901234567"))
    assert (match.sought.value, match.characters) == ("77998901234567", "901234567")


def test_plate_that_a_report_runs_together_with_other_characters_is_possibly_wanted(town):
    alert = add_alert(targets=["01A123BC"])
    said = town.ok(f"{REPORT} narrative='seen: x01A123BC77'", "Karimov")
    assert (said.count(alert[:7]), "may be wanted" in said) == (1, True)


def test_alert_whose_plate_was_read_in_a_report_is_not_also_called_uncertain(town):
    alert = add_alert(targets=["01A124BC"])
    said = town.ok(f"{REPORT} narrative='seen: 01A124BC, also as x01A124BC77'", "Karimov")
    assert (said.count(alert[:7]), "uncertain" in said) == (1, False)


def test_stop_with_a_locked_key_compares_marked_alerts_and_says_that_sealed_ones_were_not(town):
    add_alert(targets=["01A125BC"], handling=MARKED)
    TOSHEVA.add("vehicle", ["Tosheva"], plate="01A125BC")  # which this node, of another agency, cannot read
    session = Session(home_option=Path("mia-hq"), key_option=Path("Tosheva.key"))
    left_out = [notice.text for notice in _compare_with_wanted(session, read_sought("01A125BC"))[2]]
    assert [any(word in text for text in left_out) for word in ("marked", "locked")] == [False, True]


def test_search_does_not_say_that_it_was_cut_if_it_was_not(town):
    assert "only the first" not in town.ok("add vehicle plate=01A126BC", "Karimov")


@pytest.mark.parametrize("is_partial_match", [True, False])
def test_terminal_prints_the_alert_on_the_name_itself_unless_it_was_a_partial_match(town, capsys, is_partial_match):
    alert, session = add_alert(targets=["Ergashev Sardor 1979"]), KARIMOV.start_session()
    with open_reading(session) as node:
        own_alerts = compare_look_up(session, node, "Ergashev Sardor 1979", [])[1]
    with patch("sys.stdout.isatty", return_value=True):
        print_connections(add_own_alerts(None, own_alerts), 10, partial_ids=[alert] * is_partial_match)
    assert (alert[:7] in capsys.readouterr().out) != is_partial_match
