"""The screen of a plate, phone or person, and what it joins."""

import json
import re
from collections.abc import Iterator
from html import unescape

import pytest

from node.app.analysis import ties
from node.app.reading import all_matches
from node.app.subjects.identity import is_unlikely_name, read_subject
from node.client import connection
from protocol import list_limits
from tests.support.page_world import AGREE, Units, Window, entered_window, form_inputs, running_units
from tests.support.subject_screens import SEIZURE, part, search, verdict


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("subjects"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with entered_window(units) as entered:
        yield entered


def caveats(screen: str) -> dict[str, str]:
    """The short id of each event -> why it is not certain."""
    events = re.findall('(?s)<li id="hit-([0-9a-f]+)">(.*?)</li>', screen)
    return {short[:7]: "".join(re.findall('pill unsure">([^<]*)', event)) for short, event in events}


@pytest.mark.parametrize(
    ("words", "text"),
    [
        ("01 в 204 са", "01B204CA"), ("plate:01B204CA", "01B204CA"), ("90 123-45-67", "+998901234567"),
        ("phone:+998901234567", "+998901234567"), ("Рустам Саидов, 1984 г.р.", "Саидов Рустам 1984"),
        ("plate:204", None), ("01B204CA heroin", None), ("01B204CA type:alert", None), ("Saidov", None), ("4567", None),
    ],
)  # fmt: skip
def test_only_one_whole_plate_phone_or_name_is_a_subject(words: str, text: str | None) -> None:
    subject = read_subject(words)
    assert (subject and subject.text) == text


@pytest.mark.medium
@pytest.mark.live
def test_plate_has_its_alert_facts_events_and_associates(units: Units, window: Window) -> None:
    plate = "01A777BC"
    units.write("karimov", "add", "vehicle", f"plate={plate}", "make=Cobalt", "colour=silver", "owner=Kim Oleg")
    units.write("tosheva", "add", "vehicle", f"plate={plate}", "make=cobalt", "colour=white", "owner=Ким Олег")
    seizure = units.write("karimov", *SEIZURE, f"vehicles={plate}", "phones=901112233")
    mention = units.write("karimov", *SEIZURE, "narrative=It drove behind 01 A 777 BC", "suspects=Other Person")
    alert = units.write("karimov", "alert", "send", "--to=imt-4", f"--target={plate}", "May be armed")
    screen = search(window, "01 a 777 bc")
    assert re.search('id="verdict"[^>]*>Alert in force<', screen)
    assert "May be armed" in verdict(screen)
    assert re.search(r"cobalt imt-4, oct .* white imt-4 .* oct wrote «silver»", part(screen, "facts"))
    assert re.search(r"Kim Oleg owner .* name only 2 \+998901112233 2025-03-14 1$", part(screen, "associates"))
    assert next(iter(caveats(screen).items())) == (alert[:7], "")
    assert (caveats(screen)[seizure[:7]], caveats(screen)[mention[:7]]) == ("", "only in the text")
    units.write("karimov", "fix", seizure, "vehicles=30K923EN")
    units.write("karimov", "alert", "cancel", alert, "found")
    screen = search(window, plate)
    assert "Alert in force" not in screen
    assert "+998901112233" not in part(screen, "associates")


@pytest.mark.live
@pytest.mark.medium
def test_timeline_marks_exactly_the_alerts_in_force(units: Units, window: Window) -> None:
    send = ("alert", "send", "--to=imt-4", "--target=10C555DE")
    plain, disputed, ended = (units.write("karimov", *send, text) for text in ("Stop it", "Search it", "Follow it"))
    units.write("karimov", "alert", "cancel", ended, "10C555DE was found")
    units.write("tosheva", "alert", "send", f"--cancel={disputed}", "--yes", "We think that it left")
    events = re.findall('(?s)<li id="hit-([0-9a-f]{7}).*?class="(mark[^"]*)', search(window, "10C555DE"))
    assert len(events) > 3
    assert {short for short, classes in events if "wrong" in classes} == {plain[:7], disputed[:7]}


@pytest.mark.medium
@pytest.mark.live
def test_people_are_joined_by_name_and_year(units: Units, window: Window) -> None:
    born_1984 = units.write("karimov", "add", "person", "names=Саидов Рустам", "date_of_birth=1984-05-17")
    born_1961 = units.write("karimov", "add", "person", "names=Saidov Rustam", "date_of_birth=1961", "phones=907776655")
    with_year, without_year, two_others = (
        units.write("karimov", *SEIZURE, f"suspects={suspects}")
        for suspects in ("Rustam Saidov 1984", "Saidov Rustam", "Saidov Botir; Karimov Rustam")
    )
    screen = search(window, "Saidov Rustam 1984")
    assert caveats(screen) == {born_1984[:7]: "", with_year[:7]: "", without_year[:7]: "name only"}
    assert "Others with this name Saidov Rustam 1961" in part(screen, "facts")
    assert "907776655" not in screen
    assert re.search('name="entity" value="Person:[^"]* 1984"', screen)  # or the chart would include his namesake
    screen = search(window, "Saidov Rustam")
    assert caveats(screen) == dict.fromkeys(
        (id_[:7] for id_ in (born_1984, born_1961, with_year, without_year)), "name only"
    )
    assert "date of birth" not in part(screen, "facts")
    assert two_others[:7] not in screen
    for other_search in ("Saidov Rustam heroin", "geroin Surxondaryo"):
        assert 'id="subject"' not in search(window, other_search)


@pytest.mark.live
def test_unknown_phone_says_so_and_fills_in_the_forms(window: Window) -> None:
    address = window.send("/find", {"words": "93 555 00 11"})
    assert "nothing on record here" in window.get(address).lower()
    assert form_inputs(window.follow(f"{address}/new/seizure"))["phones"][0] == "+998935550011"
    assert form_inputs(window.follow(f"{address}/new/alert"))["targets"][0] == "+998935550011"
    assert "+998935550011" in form_inputs(window.follow(f"{address}/new/rfi"))["question"][0]


@pytest.mark.live
def test_id_in_the_search_box_opens_its_record(units: Units, window: Window) -> None:
    record = units.write("karimov", *SEIZURE)
    assert window.send("/find", {"words": record[:7].upper()}) == f"/r/{record[:7]}"
    assert window.send("/find", {"words": "0000000"}).startswith("/found/")
    assert record[:7] in search(window, "героин за март 2025")


@pytest.mark.live
@pytest.mark.medium
def test_subject_counts_the_records_that_it_does_not_show(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    plate = "95Z951ZZ"
    units.write("karimov", "alert", "send", "--to=imt-4", f"--target={plate}", "Stop it")
    for _ in range(2):
        units.write("tosheva", *SEIZURE, f"vehicles={plate}", "--yes")
    for limit in (3, 2, 1):
        monkeypatch.setattr(list_limits, "PAGE_EVENTS", limit)
        screen = window.get(window.send("/find", {"words": plate}))
        assert "On record: 3 " in screen
        assert "Alert in force" in screen
        assert (f"shown: {limit} of 3" in screen) == (limit < 3)


@pytest.mark.live
@pytest.mark.medium
def test_subject_says_how_many_of_its_records_are_retracted(units: Units, window: Window) -> None:
    plate = "95Z952ZZ"
    seizure = units.write("tosheva", *SEIZURE, f"vehicles={plate}", "--yes")
    address = window.send("/find", {"words": plate})
    assert "retracted: " not in part(window.get(address), "subject")
    units.write("tosheva", "retract", seizure, "wrong car")
    assert "retracted: 1" in part(window.get(address), "subject")


@pytest.fixture(scope="module")
def courier(units: Units) -> str:
    """A person whose alert and own record are older than 30 seizures, each with another vehicle."""
    name = "Normatov Sherzod"
    units.write("karimov", "alert", "send", "--to=imt-4", f"--target={name}", "--target=80X800XX", "Wanted for opium")
    units.write("karimov", "add", "person", f"names={name}", "date_of_birth=1975-02-03")
    add_seizures(units, [{"suspects": [name], "vehicles": [f"80A{number}AA"]} for number in range(100, 130)])
    return name


def add_seizures(units: Units, rows: list[dict[str, object]]) -> None:
    path = units.folder / "seizures.jsonl"
    common = {"seized_at": "2024-05-06 12:00", "region": "UZ-SU", "items": "opiy 5 g kukun"}
    path.write_text("\n".join(json.dumps(common | row) for row in rows))
    units.write("karimov", "add", "seizure", "--file", str(path))


@pytest.mark.live
@pytest.mark.medium
def test_subject_cuts_only_its_lists(window: Window, courier: str) -> None:
    address = window.send("/find", {"words": courier})
    screen = window.get(address)
    assert re.search(r"On record: 32\b", screen)
    assert re.findall(r"shown: \d+ of \d+", screen) == ["shown: 25 of 32", "shown: 8 of 31"]
    assert "Wanted for opium" in verdict(screen)
    assert "1975" in part(screen, "facts")
    screen = window.get(f"{address}?all=1")
    assert ("shown: " in screen, "On record: 32" in screen) == (False, True)
    assert all(f"80A{number}AA" in part(screen, "associates") for number in range(100, 130))


@pytest.mark.live
@pytest.mark.parametrize("form", [{"entity": "Person:Normatov Sherzod"}, {"query": "Normatov"}])
@pytest.mark.medium
def test_chart_opens_with_an_excerpt_that_keeps_its_alert(window: Window, courier: str, form: dict[str, str]) -> None:
    address = window.send("/links", form)
    screen = window.get(address)
    assert "shown: 21 of 32" in screen
    assert "80X800XX, Alert in force" in screen
    assert (screen.count('data-entity="Vehicle:80A'), "ring whole" in screen) == (20, False)
    window.get(address + re.search('id="excerpt".*?href="([^"]*)', screen)[1])
    screen = window.get(window.send(address, {"select": "Vehicle:80A100AA"}))
    assert (screen.count('data-entity="Vehicle:80A'), "built from" in screen) == (30, False)
    screen = window.get(window.send(window.send("/links", form), {"entity": f"Person:{courier}"}))
    assert (screen.count('data-entity="Vehicle:80A'), "ring whole" in screen) == (30, True)


@pytest.mark.live
def test_chart_loads_what_it_draws_and_counts_each_match_once(
    units: Units, window: Window, courier: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    add_seizures(units, [{"vehicles": ["81B555BB"], "phones": [f"+99890555{number}"]} for number in range(1000, 1025)])
    loaded, send = [], ties.send

    def count_rows(node, request):
        answer = send(node, request)
        loaded.append(len(answer.get("hits", ())))
        return answer

    monkeypatch.setattr(ties, "send", count_rows)
    monkeypatch.setattr(all_matches, "send", count_rows)
    for form in ({}, {"entity": "Vehicle:81B555BB"}):
        assert "shown: 20 of 25" in window.get(window.send("/links", {"query": "81B555BB", **form}))
    assert max(loaded) == 20
    assert "shown: 41 of 57" in window.get(window.send("/links", {"query": "81B555BB", "entity": f"Person:{courier}"}))


@pytest.mark.live
def test_chart_keeps_an_alert_beyond_all_bounds(window: Window, courier: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(list_limits, "CHART_MATCHES", 25)
    address = window.send("/links", {"entity": f"Person:{courier}"})
    assert "shown: 21 of 32" in window.get(address)
    screen = window.get(f"{address}?all=1")
    assert "The chart is full" in screen
    assert "80X800XX, Alert in force" in screen


@pytest.mark.live
def test_later_namesake_does_not_hide_a_person(units: Units, window: Window, monkeypatch: pytest.MonkeyPatch) -> None:
    for limit in ("PAGE_EVENTS", "CHART_FIRST_MATCHES"):
        monkeypatch.setattr(list_limits, limit, 2)
    own = {"suspects": ["Ergashev Olim 1960"], "vehicles": ["85A001AA"]}
    add_seizures(
        units, [own, *({"suspects": ["Ergashev Olim 1999"], "vehicles": [f"85B{n}BB"]} for n in range(100, 104))]
    )
    assert "85A001AA" in part(search(window, "Ergashev Olim 1960"), "associates")
    assert "85A001AA" in window.get(window.send("/links", {"entity": "Person:Ergashev Olim 1960"}))


@pytest.mark.live
def test_ordinary_words_are_searched_as_a_name_only_if_their_table_has_it(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert [*map(is_unlikely_name, ("spare wheel", "chen wei", "saidov rustam", "01B204CA"))] == [
        True,
        True,
        False,
        False,
    ]
    units.write("karimov", *SEIZURE, "suspects=Chen Wei", "narrative=It was in the spare wheel")
    assert 'id="subject"' in search(window, "chen wei")
    asked, request = [], connection.request
    monkeypatch.setattr(
        connection, "request", lambda path, fields, *wait: asked.append(fields) or request(path, fields, *wait)
    )
    assert "Chen Wei" in search(window, "spare wheel")
    assert [fields["op"] for fields in asked if "words" in fields and fields["op"] != "same"] == ["match_table", "find"]


@pytest.mark.live
@pytest.mark.medium
def test_a_plate_with_many_records_keeps_its_older_alert_and_facts(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(list_limits, "PAGE_EVENTS", 3)
    plate = "90Y900YY"
    units.write("karimov", "alert", "send", "--to=imt-4", f"--target={plate}", "Search the tanks")
    units.write("karimov", "add", "vehicle", f"plate={plate}", "make=Kamaz")
    add_seizures(units, [{"vehicles": [plate], "suspects": [f"Aliyev Olim {year}"]} for year in range(1960, 1963)])
    screen = search(window, plate)
    assert "shown: 3 of 5" in screen
    assert "Search the tanks" in verdict(screen)
    assert "Kamaz" in part(screen, "facts")


@pytest.mark.live
def test_a_wanted_man_is_shown_by_any_spelling_and_before_not_on_record(units: Units, window: Window) -> None:
    units.write("karimov", *SEIZURE, "suspects=Юсупов Азиз 1987")
    sister = units.write("karimov", *SEIZURE, "suspects=Юсупова Азиза 1987")
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "--target=Юсупов Азиз 1987", "Задержать, опасен")
    for words in ("Юсупов Азиз 1978", "IUSUPOV AZIZ 1987", "Юсупов Анвар 1987"):
        assert f'/r/{alert[:20]}">' in search(window, words).partition("<main")[2], words
    chart = window.get(window.send("/links", {"query": "Юсупов Анвар 1987"}))
    assert "Similar alerts in force" in chart
    told = units.write("karimov", "alert", "send", "--to=imt-4", "Следить за Юсуповым Азизом")
    events = caveats(search(window, "Юсупов Азиз 1987"))
    assert (events[alert[:7]], events[told[:7]], sister[:7] in events) == ("", "only in the text", False)


@pytest.mark.live
def test_a_suspects_line_shows_a_declined_or_a_near_alert(units: Units, window: Window) -> None:
    units.write("karimov", "alert", "send", "--to=imt-4", "Задержать Щеглова Якова, вооружён")
    for name, caveat in (("Щеглов Яков", "similar spelling"), ("Щеглов Захар", "matches «Щеглов»")):
        line = window.post("/new/seizure/line", {"name": "suspects", "text": name, "finished": "1"}).json["html"]
        assert re.search(f"вооружён.*{caveat}", unescape(line)), name


# Tests that seal a record come last, because each later screen takes longer for decrypting it.


@pytest.mark.live
@pytest.mark.medium
def test_sealed_and_marked_records_keep_their_protection(units: Units, window: Window) -> None:
    window.send("/new/vehicle", {"plate": "75H001HA", "owner": "Lochin Bek", ":readers": "oct"}, press=[AGREE])
    units.write("karimov", "add", "vehicle", "plate=75H001HA", "make=Burgut", "handling.tlp=AMBER")
    address = window.send("/find", {"words": "75H001HA"})
    screen = window.get(address)
    assert ("Lochin Bek" in screen, "Burgut" in screen, "sealed" in part(screen, "hits")) == (True, False, True)
    assert ":sealed" in form_inputs(window.follow(f"{address}/new/alert"))
    screen = window.get(window.send("/purpose", {"why": "case 7, duty officer", ":back": address}))
    assert "Burgut" in screen
    assert "AMBER" in screen.partition('class="banner')[2][:40]


@pytest.mark.live
@pytest.mark.medium
def test_form_that_begins_on_a_marked_plate_keeps_the_mark_or_warns(units: Units, window: Window) -> None:
    units.write("karimov", "add", "vehicle", "plate=75H002HA", "handling.tlp=AMBER", "handling.codes=H1")
    address = window.send("/find", {"words": "75H002HA"})
    assert "Marked records were not searched" in window.follow(f"{address}/new/alert")
    window.send("/purpose", {"why": "case 7, duty officer", ":back": address})
    form = form_inputs(window.follow(f"{address}/new/alert"))
    assert (form[":tlp"], form["handling.codes"]) == (["AMBER"], ["H1"])


@pytest.mark.medium
def test_plate_beside_its_make_in_a_target_is_not_called_only_in_the_text(units: Units, window: Window) -> None:
    alert = units.write("karimov", "alert", "send", "--to=imt-4", "--target=oq Cobalt 30 B 456 CA", "Stop")
    assert caveats(search(window, "30B456CA")) == {alert[:7]: ""}
