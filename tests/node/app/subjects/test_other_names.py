"""A look-up follows the names in a person's record and in the records that are joined to it."""

from pathlib import Path
from unittest.mock import patch

import pytest

import hamkor
from node.app.core.session import Session
from node.app.news.inbox import _match_saved_searches
from node.app.reading.reader import open_reading
from node.app.subjects import linked_records, person_groups
from tests.histories.answers import _at_terminal
from tests.support.clerk import Typist
from tests.support.persons import town
from tests.support.sealed_town import answering, prompted

__all__ = ["town"]
pytestmark = pytest.mark.medium


def join(town, by="Karimov", born=("1979", "1979")):
    """Return two names, their records by mia and scc, and an alert on the second."""
    first, second = town.names(2)
    ours, theirs = town.person(first, born=born[0]), town.person(second, born=born[1], by="Tosheva")
    town.ok(f"same {ours} {theirs}", by)
    return first, second, ours, theirs, town.alert(f"{second} {born[1]}")


def test_one_record_leads_from_each_of_its_names_to_the_others(town):
    record = town.person("Karimova Aziza", "Tursunova Aziza", born="1985-03-02", more="aliases='Oqsoqol Momo'")
    alert, on_alias = town.alert("Турсунова Азиза"), town.alert("Oqsoqol Momo")
    others = [town.alert("Tursunova Aziza 1961"), town.alert("Tursunov Aziz"), town.seizure("Tursunova Aziza 1961")]
    (line,) = [line for line in town.run("find Karimova Aziza")[1].splitlines() if line.startswith(alert[:7])]
    assert f"Tursunova Aziza 1985: another name in record {record[:7]} (they may be namesakes" in line
    for words in ("Азиза Каримова", "Karimova Aziza 1985", "'\"Karimova Aziza\"'", "Karimova Aziza Olimovna"):
        found = town.followed(words)
        assert alert in found
        assert found.keys().isdisjoint([on_alias, *others])
    assert [*town.followed("Karimova Aziza type:alert")] == [alert]
    assert town.run("find Karimova Aziza type:alert")[0] == 0
    for words in ("Oqsoqol Momo", "Karimova Aziza 1990", "Karimov Aziz", "Karimova Aziza heroin"):
        assert town.followed(words) == {}
    assert town.run("find Karimova Aziza --format ids")[1].split() == [record]


def test_joined_records_lead_to_alerts_seizures_and_cases_even_if_the_years_differ(town):
    first, second, ours, theirs, alert = join(town, born=("1979", "1981"))
    seizure, cancelled = town.seizure(second), town.alert(second)
    town.ok(f"alert cancel {cancelled} found", "Tosheva")
    case = town.write("add case title=Lochin --yes")
    town.ok(f"link {seizure} {case} --relation part_of", "Karimov")
    found = town.followed(f"{first} 1979")
    assert found.keys() == {alert, seizure, case, theirs}
    assert found[alert] == {
        "name": second, "year": "1981", "record": theirs, "way": [ours, theirs], "according_to": ["mia"],
        "denied_by": [], "disputed": False, "may_be_namesake": False,
    }  # fmt: skip
    assert found[seizure]["may_be_namesake"]
    assert town.followed(first)[alert]["may_be_namesake"]
    assert ours in town.followed(second)
    listed = town.json(f"find {first} --limit 1")["followed"]
    assert (listed["hits"][0]["id"], listed["cut"]["total"]) == (alert, 4)
    wanted = [target["value"] for target in town.json("wanted")["targets"] if target["alert"] == alert]
    assert wanted == [second.lower()]


def test_terminal_also_shows_the_alerts_on_the_vehicles_of_a_joined_record(town):
    first, second, _ours, theirs, alert = join(town)
    town.ok(f"fix {theirs} vehicles=30K923EN", "Tosheva")
    on_car = town.alert("30K923EN")
    town.ok(f"add vehicle plate=10C555DE 'owner={first}'", "Karimov")
    with _at_terminal("Karimov", 50):
        screen, of_car = (" ".join(town.run(f"find {words}")[1].split()) for words in (f"{first} 1979", "10C555DE"))
    label = f"{second} 1979: record {theirs[:7]}, the same person according to mia"
    assert f"Alert in force under another name: {label}" in screen
    assert (screen.count(alert[:7]), screen.count(on_car[:7])) == (1, 1)
    assert "Alert in force on a linked vehicle: 30K923EN" in screen
    assert f"Alert in force on a linked person: {first} → {label}" in of_car


def test_a_program_gets_the_alerts_on_linked_vehicles_beside_the_released_output(town):
    (name,) = town.names(1)
    person, alert = town.person(name, more="vehicles=40K111EN"), town.alert("40K111EN")
    source = {"kind": "plate", "value": "40K111EN", "linked": True, "may_be_namesake": False, "uncertain": False}
    for words in (f"{name} 1979", f"{name} 1979 type:alert"):
        assert [(row["id"], row["via"]) for row in town.json(f"find {words}")["linked_alerts"]] == [(alert, source)]
    assert town.run(f"find {name} type:alert")[0] == 1
    for form in ("text", "ids"):
        _status, out, err = town.run(f"find {name} --format {form}")
        assert [line[:7] for line in out.splitlines()] == [person[:7]]
        assert err == "Alert in force on a linked vehicle: 1; --json lists them\n"
    found = hamkor.Client("mia-hq").find(f"{name} 1979")
    assert [(row["record"]["id"], row["via"]) for row in found.linked_alerts] == [(alert, source)]
    assert [notice.records for notice in found.notices if notice.kind == "linked"] == [(alert,)]
    town.ok(f"retract {person} mistaken", "Karimov")
    assert "linked_alerts" not in town.json(f"find {name}")


def test_a_program_is_told_the_closest_records_and_why_nothing_matches(town):
    record = town.person("Shodmonqulov Eldor")
    found = hamkor.Client("mia-hq").find("Shodmonqulov Percival")
    assert (found, [(row["id"], row["words"]) for row in found.partial]) == ([], [(record, ["Shodmonqulov"])])
    reasons = ["records that match without «Percival»: 1"]
    assert [notice for notice in found.notices if notice.kind == "empty"] == reasons
    answer = town.json("find Shodmonqulov Percival")
    assert (answer["hits"], [row["id"] for row in answer["partial"]], answer["why_empty"]) == ([], [record], reasons)


def test_a_similar_spelling_gives_only_the_alerts_and_calls_them_uncertain(town):
    (other,) = town.names(1)
    ours, theirs = town.person("Rahmonov Shuhrat"), town.person(other, more="vehicles=40K222EN")
    town.ok(f"same {ours} {theirs}", "Karimov")
    alert, on_car = town.alert(f"{other} 1979"), town.alert("40K222EN")
    town.seizure(other)
    answer = town.json("find RAKHMONOV SHUKHRAT 1979")
    assert [(row["id"], row["via"]["uncertain"]) for row in answer["followed"]["hits"]] == [(alert, True)]
    assert answer["followed"]["names"] == answer["followed"]["ties"] == []
    assert [(row["id"], row["via"]["uncertain"]) for row in answer["linked_alerts"]] == [(on_car, True)]
    assert "(UNCERTAIN: similar spelling)" in town.ok("find RAKHMONOV SHUKHRAT 1979")
    assert town.followed("RAKHMONOV SHUKHRAT 1980") == {}
    fields = "seized_at=2026-03-14 region=Buxoro 'items=heroin 1 kg powder' 'suspects=RAKHMONOV SHUKHRAT 1979'"
    notices = town.json(f"add seizure {fields} --yes", "Karimov")["notices"]
    assert [notice["kind"] for notice in notices if alert in notice["records"]] == ["possibly_wanted"]
    assert other not in town.ok("alert send --to scc-hq --target 'RAKHMONOV SHUKHRAT 1979' Detain", "Karimov")


def test_a_followed_name_finds_its_other_spellings_which_lead_no_further(town):
    first, third = town.names(2)
    town.ok(f"same {town.person(first)} {town.person('Холматов Джамшед')}", "Karimov")
    seizure = town.seizure("Xolmatov Jamshed 1979", more="vehicles=40K333EN")
    twin = town.person("Xolmatov Jamshed")
    town.ok(f"same {twin} {town.person(third)}", "Karimov")
    beyond = [town.alert("40K333EN"), town.alert(third)]
    found = town.followed(f"{first} 1979")
    assert found[seizure]["uncertain"]
    assert found[twin]["uncertain"]
    assert [alert for alert in beyond if alert in str(town.json(f"find {first} 1979"))] == []


def test_a_namesake_that_its_owner_has_kept_apart_is_shown_only_with_the_denial(town):
    first, second, ours, theirs, _alert = join(town)
    namesake, on_car = town.person(second, by="Umarov", more="vehicles=40K444EN"), town.alert("40K444EN")
    assert [row["id"] for row in town.json(f"find {first}")["linked_alerts"]] == [on_car]
    town.ok(f"same {namesake} {theirs} --no", "Umarov")
    via = town.followed(first)[namesake]
    assert (via["disputed"], via["denied_by"], via["denials"][0]["records"]) == (True, ["sss"], [theirs, namesake])
    (line,) = [line for line in town.run(f"find {first}")[1].splitlines() if line.startswith(namesake[:7])]
    assert "another person according to sss" in line
    assert "linked_alerts" not in town.json(f"find {first}")
    assert town.json(f"find {second}")["followed"]["denials"][0]["denied_by"] == ["sss"]
    assert not town.followed(second)[ours]["disputed"]


def test_figures_and_exports_say_that_they_leave_out_the_other_names(town):
    first, second, ours, theirs, _alert = join(town)
    town.seizure(first)
    town.seizure(second)
    warning, client = "other names are NOT included", hamkor.Client("mia-hq")
    assert warning in town.ok(f"stats {first}")
    assert warning in town.ok(f"export first.csv {first} --format csv")
    town.ok(f"report {first} -o first.html")
    assert warning in Path("first.html").read_text()
    assert town.json(f"stats {first}")["other_names_left_out"]
    assert town.json(f"export again.csv {first} --format csv")["other_names_left_out"]
    assert "other_name" in [notice.kind for notice in client.stats(first).notices]
    town.ok(f"same {ours} {theirs} --remove", "Karimov")
    assert warning not in town.ok(f"stats {first}")


def test_only_an_owners_denial_disputes_a_tie_and_stops_the_walk(town):
    first, second, ours, theirs, alert = join(town)
    (third,) = town.names(1)
    further, further_alert = town.person(third, by="Tosheva"), town.alert(third)
    town.ok(f"same {further} {theirs}", "Tosheva")
    town.ok(f"same {ours} {theirs} --no", "Umarov")
    found = town.followed(first)
    assert (found[alert]["disputed"], found[alert]["denied_by"]) == (False, ["sss"])
    assert found[further_alert]["according_to"] == ["mia", "scc"]
    assert "DISPUTED" in town.ok(f"same {theirs} {ours} --no", "Tosheva")
    assert "DISPUTED: the same person according to mia, but not according to scc, sss" in town.page(theirs)
    seizure = town.seizure(second)
    found = town.followed(first)
    assert found[alert]["disputed"]
    assert found.keys().isdisjoint([further_alert, seizure])
    town.ok(f"same {ours} {further}", "Karimov")  # a detour
    assert town.followed(first)[alert]["disputed"]
    town.ok(f"same {ours} {theirs} --remove", "Tosheva")
    assert not town.followed(first)[alert]["disputed"]


def test_an_agency_has_one_word_and_can_take_back_only_that(town):
    first, _second, ours, theirs, alert = join(town)
    assert town.json(f"same {theirs} {ours}", "Saidov")["ids"] == []
    assert "only they can take it back" in town.refused(f"same {ours} {theirs} --remove", "Tosheva")
    town.ok(f"same {theirs} {ours} --no", "Saidov")
    assert town.followed(first) == {}
    town.ok(f"same {ours} {theirs} --no --remove", "Karimov")
    assert town.followed(first) == {}  # the earlier yes does not return
    town.ok(f"same {ours} {theirs}", "Tosheva")
    town.ok(f"same {ours} {theirs}", "Karimov")
    town.ok(f"same {ours} {theirs} --remove", "Karimov")
    assert town.followed(first)[alert]["according_to"] == ["scc"]
    assert "linked to itself" in town.refused(f"same {ours} {ours}", "Karimov")
    assert "only two persons" in town.refused(f"same {ours} {alert}", "Karimov")


@pytest.mark.parametrize(("earlier", "later"), [("", "--no"), ("--no", "")])
def test_the_later_of_two_unaware_officers_speaks_for_the_agency(town, earlier, later):
    first, second = town.names(2)
    ours, theirs = town.person(first), town.person(second, by="Tosheva")
    town.carry("mia-hq", "imt-4")
    town.ok(f"same {ours} {theirs} {earlier}", "Karimov")
    town.ok(f"same {theirs} {ours} {later}", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")
    assert [via["disputed"] for via in town.followed(first).values()] == ([] if later else [False])


def test_a_large_group_keeps_the_owners_ties_and_says_that_it_was_cut(town):
    first, *others = town.names(4)
    ours, records = town.person(first), [town.person(name, by="Tosheva") for name in others]
    for record, officer in zip(records, ("Umarov", "Tosheva", "Karimov"), strict=True):
        town.ok(f"same {record} {ours}", officer)
    assert not town.json(f"find {first}")["followed"]["is_group_cut"]
    for size in (1, 2):
        with patch.object(person_groups, "JOINED_RECORDS_MAX", size):
            assert town.followed(first).keys() == {*records[-size:]}
            assert town.json(f"find {first}")["followed"]["is_group_cut"]
            assert "the group was cut" in town.ok(f"find {first}")


def test_a_name_with_too_many_matches_keeps_its_alerts_and_says_so(town):
    first, second, _ours, _theirs, alert = join(town)
    town.seizure(second)
    with patch.object(linked_records, "_EXAMINED_MAX", 1):
        assert alert in town.followed(first)
        assert "only the alerts and the latest were examined: 1/3" in town.ok(f"find {first}")


def test_retracting_or_erasing_a_record_first_shows_the_ties_that_end(town):
    first, second, ours, theirs, _alert = join(town, by="Tosheva")
    (third,) = town.names(1)
    further = town.person(third)
    step = town.write(f"same {further} {theirs}")
    with answering("no"):
        said = town.refused(f"retract {theirs} mistaken", "Tosheva")
    assert all(words in said for words in ("This ends the ties", first, third))
    assert further in town.followed(first)
    town.ok(f"retract {theirs} mistaken --allow ended-tie", "Tosheva")
    assert town.followed(first) == town.followed(second) == {}
    assert "is retracted" in town.refused(f"same {ours} {theirs}", "Karimov")
    town.ok(f"retract {theirs} --undo", "Tosheva")
    with answering("no"):
        assert "This ends the statement of mia" in town.refused(f"erase {step} --reason wrong", "Karimov")
    assert f"This ends the ties of {ours[:7]}" in town.refused(f"erase {ours} --reason wrong --yes", "Karimov")
    town.ok(f"erase {ours} --reason wrong --yes --allow ended-tie", "Karimov")
    assert town.followed(third).keys().isdisjoint([ours])


def test_a_new_record_warns_of_an_alert_under_another_name_before_it_is_signed(town):
    first, _second, _ours, _theirs, alert = join(town)
    fields = "seized_at=2026-03-14 region=Buxoro 'items=heroin 1 kg powder'"
    notices = town.json(f"add seizure {fields} 'suspects={first}' --yes", "Karimov")["notices"]
    (warning,) = [notice for notice in notices if notice["kind"] == "wanted"]
    assert warning["records"] == [alert]
    assert "according to mia" in warning["text"]


def test_alert_gets_another_name_as_a_target_only_if_a_person_says_so(town):
    first, second, ours, theirs, _alert = join(town)
    send = f"alert send --to scc-hq --target '{first}' Detain"

    def list_targets(said):
        return town.json(f"show {said.split()[0]}")["fields"]["targets"]

    said = town.ok(send, "Karimov")
    assert list_targets(said) == [first]
    assert f"--target '{second} 1979'" in said
    with prompted(Typist(["2", ""])):
        assert list_targets(town.ok(send, "Karimov")) == [first, f"{second} 1979"]
    with prompted(Typist([""])):
        assert list_targets(town.ok(send, "Karimov")) == [first]
    town.ok(f"same {ours} {theirs} --no", "Tosheva")
    assert second not in town.ok(send, "Karimov")


def test_likely_pairs_are_offered_and_never_joined(town):
    (name,) = town.names(1)
    twin = town.person(name, born="1979-05-17", by="Tosheva")
    by_phone = town.person("Кадыров Улугбек", born="", by="Tosheva", more="phones=901112233")
    town.person(name, born="1979-05-18", by="Tosheva")
    town.person("Qodirov Ulugbek", by="Tosheva")
    town.person("Qodirova Malika", by="Tosheva", more="phones=901112233")

    def add(fields):
        answer = town.json(f"add person {fields} --yes", "Karimov")
        return answer["ids"][0], [notice["records"] for notice in answer["notices"] if notice["kind"] == "same_person"]

    def list_pairs():
        return [[row["id"] for row in pair["records"]] for pair in town.json("same", "Karimov")["persons"]]

    ours, offered = add(f"'names={name}' date_of_birth=1979-05-17")
    assert offered == [[twin]]
    ours_by_phone, offered = add("'names=Qodirov Ulugbek' phones=901112233")
    assert offered == [[by_phone]]
    assert list_pairs() == [[ours_by_phone, by_phone], [ours, twin]]
    assert f"hamkor same {ours[:7]} {twin[:7]}" in town.ok("same", "Karimov")
    assert "followed" not in town.json(f"find {name}")
    town.ok(f"same {twin} {ours}", "Umarov")
    town.ok(f"same {ours_by_phone} {by_phone} --no", "Tosheva")
    assert list_pairs() == []
    assert "the same person according to sss" in town.ok(f"find {name}")


def test_a_saved_search_for_a_name_also_matches_the_other_names(town):
    first, second, *_ids = join(town)
    town.ok(f"find {first} --save suspect")
    seizure = town.seizure(second)
    session, cursor = Session(home_option=Path("mia-hq")), town.json("find type:seizure")["cursor"]
    with open_reading(session) as node:
        assert _match_saved_searches(session, node, -1)[0][seizure] == "@suspect"
        assert _match_saved_searches(session, node, cursor)[0] == {}
