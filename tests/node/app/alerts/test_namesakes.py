"""A stop is never signed for the wrong person, and a target that was taken out is tied to nothing."""

import json

import pytest

from node.cli.parsing.choices import list_choice_words, read_choice
from node.cli.toplevel.parser import build_parser
from node.text.i18n import speaking
from tests.support.clerk import Typist
from tests.support.command_table import leaves
from tests.support.sealed_town import prompted
from tests.support.writing_officers import KARIMOV, town

__all__ = ["town"]
MARKED = {"handling": {"tlp": "AMBER"}}


def want(*targets, **more):
    return KARIMOV.add(
        "alert", kind="alert", status="actual", to=["scc-hq"], instruction="Detain", targets=[*targets], **more
    )


def list_reports(town, *alerts):
    """Return the outcome and the target of each alert's sightings."""
    steps = (town.json(f"show {alert} --why check", "Karimov")["steps"] for alert in alerts)
    return [
        [(step["fields"]["outcome"], step["fields"]["target"]) for step in own if step["type"] == "sighting"]
        for own in steps
    ]


def report(town, words, *answers):
    with prompted(Typist(answers)):
        return town.ok(f"alert sighting {words}", "Karimov")


def test_person_chooses_among_namesakes_and_an_alert_without_a_year_is_told_too(town):
    alerts = want("Saidov Rustam 1984"), want("Saidov Rustam 1961"), want("Saidov Rustam")
    report(town, "'Saidov Rustam' stopped", "Saidov Rustam 1961")
    stop = [("stopped", "Saidov Rustam 1961")]
    assert list_reports(town, *alerts) == [[], stop, stop]


@pytest.mark.parametrize(("name", "protection"), [("Aliyev Botir", {}), ("Aliyev Jasur", MARKED)])
def test_scripts_doubtful_stop_reaches_both_alerts_as_a_sighting(town, name, protection):
    alerts = want(f"{name} 1984"), want(f"{name} 1961", **protection)
    said = town.ok(f"alert sighting '{name}' stopped --place Boysun --yes", "Karimov")
    assert list_reports(town, *alerts) == [[("seen", name)]] * 2
    assert ("not as a stop" in " ".join(said.split()), "1961" in said and bool(protection)) == (True, False)
    assert "TARGET STOPPED" not in town.ok(f"find '{name}' --why check", "Karimov")


def test_scripts_doubtful_stop_gets_out_beside_a_sealed_namesake_and_does_not_tell_of_him(town):
    plain = want("Gafurov Aziz 1990")
    sealed = town.ok("alert send --to scc-hq --sealed --target 'Gafurov Aziz 1970' Detain --yes", "Karimov").split()[0]
    town.ok("alert sighting 'Gafurov Aziz' stopped --place Boysun --yes", "Karimov")
    assert list_reports(town, plain, sealed) == [[("seen", "Gafurov Aziz")]] * 2
    assert "his identity is not established" in town.json(f"show {plain}", "Karimov")["steps"][0]["fields"]["text"]


def test_script_can_tell_a_wanted_plate_from_one_that_is_possibly_wanted(town):
    town.ok("alert send --to scc-hq --target 60S310DA 'Escorted by 70B311DA' --yes", "Karimov")
    statuses = [
        town.run(f"wanted {plate} --why camera", "Karimov")[0] for plate in ("60S310DA", "70B311DA", "80C999CC")
    ]
    assert statuses == [0, 9, 1]


def test_person_who_cannot_tell_reports_a_sighting(town):
    alerts = want("Umarov Olim 1984"), want("Umarov Olim 1961")
    report(town, "'Umarov Olim' stopped", "I cannot tell")
    assert list_reports(town, *alerts) == [[("seen", "Umarov Olim")]] * 2


def test_plate_beside_a_doubtful_name_is_still_stopped(town):
    alerts = want("Zokirov Olim 1984"), want("Zokirov Olim 1961"), want("01A771BC")
    town.ok("alert sighting 'Zokirov Olim, 01A771BC' stopped --yes", "Karimov")
    assert [own[0][0] for own in list_reports(town, *alerts)] == ["seen", "seen", "stopped"]


@pytest.mark.parametrize(("name", "year", "outcomes"), [
    ("Nazarov Olim", "1961", [[], ["stopped"]]), ("Nazarov Timur", "", [["seen"], ["seen"]]),
])  # fmt: skip
def test_beside_marked_alerts_she_is_asked_the_year_and_shown_no_value(town, name, year, outcomes):
    alerts = want(f"{name} 1984", **MARKED), want(f"{name} 1961", **MARKED)
    assert "1984" not in report(town, f"'{name}' stopped", year)
    assert [[outcome for outcome, _target in own] for own in list_reports(town, *alerts)] == outcomes


def test_namesakes_within_one_alert_are_told_apart_when_its_id_is_given(town):
    alert = want("Hamidov Anvar 1984", "Hamidov Anvar 1961")
    report(town, f"{alert} stopped --target 'Hamidov Anvar'", "Hamidov Anvar 1984")
    town.ok(f"alert sighting {alert} stopped --target 'Hamidov Anvar' --yes", "Karimov")
    assert list_reports(town, alert) == [[("stopped", "Hamidov Anvar 1984"), ("seen", "Hamidov Anvar")]]


def test_stop_on_an_unread_marked_alert_is_refused_if_the_year_is_another_alerts(town):
    alerts = want("Sobirov Anvar 1984", **MARKED), want("Sobirov Anvar 1961", **MARKED)
    with prompted(Typist(["1961"])):
        refusal = town.refused(f"alert sighting {alerts[0]} stopped --target 'Sobirov Anvar'", "Karimov")
    assert (f"is WANTED, but by alert {alerts[1][:7]}" in " ".join(refusal.split()), list_reports(town, *alerts)) == (
        True,
        [[], []],
    )


# -- at a terminal ------------------------------------------------------------------------------------


def test_bare_command_asks_its_questions(town):
    alert = want("01A772BC")
    report(town, "", "01 A 772 BC", "stopped", "Boysun")
    [stop] = town.json(f"show {alert}", "Karimov")["steps"]
    assert (stop["fields"]["outcome"], stop["fields"]["place"]) == ("stopped", "Boysun")


@pytest.mark.parametrize(
    ("word", "outcome"),
    [("остановлен", "stopped"), ("Задержана", "stopped"), ("ko'rildi", "seen"), ("тўхтатилди", "stopped")],
)
def test_outcome_is_understood_in_the_officers_language(town, word, outcome):
    alert = want("01A773BC")
    town.ok(f'alert sighting {alert} "{word}" --yes', "Karimov")
    assert list_reports(town, alert) == [[(outcome, "01A773BC")]]


@pytest.mark.parametrize("language", ["ru", "uz"])
def test_every_choice_has_a_word_that_means_only_it(language):
    technical = {"lang", "kdf", "format", "shell"}
    actions = (action for _words, parser in leaves(build_parser(whole=True)) for action in parser._actions)
    with speaking(language):
        for codes in {action.choices for action in actions if action.dest not in technical and action.choices}:
            for code in (code for code in codes if isinstance(code, str)):
                assert {read_choice(word, codes) for word in list_choice_words(code)} == {code}
                assert language == "uz" or not list_choice_words(code)[0].isascii(), code


# -- a target that was taken out ----------------------------------------------------------------------


def look_up(town, words):
    answer = town.run(f"find {words} --json", "Karimov")[1]
    return json.loads(answer)


def test_target_that_an_update_drops_is_no_longer_wanted_and_leads_to_nobody(town):
    first = want("50T135OA", "Ergashev Bobur 1977")
    second = town.ok(f"alert send --update {first} 'Still driving' --yes", "Karimov").split()[0]
    change = "--target 50T153OA --drop-target 50T135OA 'It is 50T153OA, and not 50T135OA'"
    town.ok(f"alert send --update {second} {change} --yes", "Karimov")
    answer = look_up(town, "50T135OA")
    assert (answer["no_longer_wanted"]["alert"][:10], answer["no_longer_wanted"]["author"]["name"]) == (
        second,
        "Karimov",
    )
    assert (answer.get("linked_alerts", []), {hit.get("wanted") for hit in answer["hits"]}) == ([], {None, "known"})
    assert town.run("wanted 50T135OA", "Karimov")[0] != 0
    plates = {row["key"] for row in town.json("stats --by plate --why figures", "Karimov")["rows"]}
    assert ("50T135OA" in plates, "50T153OA" in plates) == (False, True)
    assert "no_longer_wanted" not in look_up(town, "50T153OA")
    want("50T135OA")
    assert "no_longer_wanted" not in look_up(town, "50T135OA")


def test_corrected_and_cancelled_targets_are_no_longer_wanted(town):
    alert = want("60H156KA")
    town.ok(f"fix {alert} targets=70K482MA --yes", "Karimov")
    assert "No longer wanted: since" in town.ok("find 60H156KA", "Karimov")
    town.ok(f"alert cancel {alert} Found --yes", "Karimov")
    assert look_up(town, "70K482MA")["no_longer_wanted"]["alert"] == alert


def test_former_target_of_a_marked_alert_stays_hidden(town):
    alert = want("80A911AA", "80B822BB", **MARKED)
    town.ok(f"alert send --update {alert} --drop-target 80A911AA --yes", "Karimov")
    assert "no_longer_wanted" not in look_up(town, "80A911AA")
    assert "no_longer_wanted" in look_up(town, "80A911AA --why check")


def test_reader_who_is_left_out_of_an_update_is_not_told_that_the_search_is_over(town):
    alert = want("90C733CC")
    town.ok(f"alert send --update {alert} --sealed 'Armed' --yes --allow not-wanted", "Karimov")
    town.carry("mia-hq", "imt-4")
    assert "no_longer_wanted" not in json.loads(town.run("find 90C733CC --json", "Aliyev", "imt-4")[1])


def test_doubtful_sighting_stays_as_it_is_and_a_year_that_nobody_has_is_refused(town):
    alerts = want("Qodirov Aziz 1984", **MARKED), want("Qodirov Aziz 1961", **MARKED)
    assert "not as a stop" not in town.ok("alert sighting 'Qodirov Aziz' seen --yes", "Karimov")
    with prompted(Typist(["1999"])):
        refusal = town.refused(f"alert sighting {alerts[0]} stopped --target 'Qodirov Aziz'", "Karimov")
    assert "another person of that name" in " ".join(refusal.split())
    assert list_reports(town, *alerts) == [[("seen", "Qodirov Aziz")]] * 2
