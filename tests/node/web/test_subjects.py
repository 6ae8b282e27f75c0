"""The screen of a plate, phone or person, and what it joins."""

import re
from collections.abc import Iterator
from html import unescape

import pytest

from node.app.subjects import dossier
from node.app.subjects.identity import read_subject
from node.web.screens import subject as subject_screen
from tests.support.page_world import Units, Window, form_inputs, running_units, serving

SEIZURE = ("add", "seizure", "seized_at=14.03.2025 22:40", "region=UZ-SU", "items=geroin 2 kg kukun")


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("subjects"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with serving(units) as served:
        served.window.enter()
        yield served.window


def search(window: Window, words: str) -> str:
    return unescape(window.get(window.send("/find", {"words": words})))


def part(screen: str, id_: str) -> str:
    """The text of the section with this id; "" if there is none."""
    section = screen.partition(f' id="{id_}">')[2].partition("</section>")[0]
    return " ".join(re.sub("<[^>]*>", " ", section).split())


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


@pytest.mark.live
def test_plate_has_its_alert_facts_events_and_associates(units: Units, window: Window) -> None:
    plate = "01A777BC"
    units.write("karimov", "add", "vehicle", f"plate={plate}", "make=Cobalt", "colour=silver", "owner=Kim Oleg")
    units.write("tosheva", "add", "vehicle", f"plate={plate}", "make=cobalt", "colour=white", "owner=Ким Олег")
    seizure = units.write("karimov", *SEIZURE, f"vehicles={plate}", "phones=901112233")
    mention = units.write("karimov", *SEIZURE, "narrative=It drove behind 01 A 777 BC", "suspects=Other Person")
    alert = units.write("karimov", "alert", "send", "--to=imt-4", f"--target={plate}", "May be armed")
    screen = search(window, "01 a 777 bc")
    assert f"/r/{alert}/step/ack" in screen
    assert re.search(r"cobalt imt-4, oct .* white imt-4 .* oct wrote «silver»", part(screen, "facts"))
    assert re.search(r"Kim Oleg owner .* name only 2 \+998901112233 2025-03-14 1$", part(screen, "associates"))
    assert next(iter(caveats(screen).items())) == (alert[:7], "")
    assert (caveats(screen)[seizure[:7]], caveats(screen)[mention[:7]]) == ("", "only in the text")
    units.write("karimov", "amend", seizure, "vehicles=30K923EN")
    units.write("karimov", "alert", "cancel", alert, "found")
    screen = search(window, plate)
    assert "Alert in force" not in screen
    assert "+998901112233" not in part(screen, "associates")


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
def test_sealed_and_marked_records_keep_their_protection(units: Units, window: Window) -> None:
    window.send("/new/vehicle", {"plate": "75H001HA", "owner": "Lochin Bek", ":readers": "oct"}, press=["Yes"])
    units.write("karimov", "add", "vehicle", "plate=75H001HA", "make=Burgut", "handling.tlp=AMBER")
    address = window.send("/find", {"words": "75H001HA"})
    screen = window.get(address)
    assert ("Lochin Bek" in screen, "Burgut" in screen, "sealed" in part(screen, "hits")) == (True, False, True)
    assert ":sealed" in form_inputs(window.follow(f"{address}/new/alert"))
    screen = window.get(window.send("/purpose", {"why": "case 7, duty officer", ":back": address}))
    assert "Burgut" in screen
    assert "AMBER" in screen.partition('class="banner')[2][:40]


@pytest.mark.live
def test_id_in_the_search_box_opens_its_record(units: Units, window: Window) -> None:
    record = units.write("karimov", *SEIZURE)
    assert window.send("/find", {"words": record[:7].upper()}) == f"/r/{record[:7]}"
    assert window.send("/find", {"words": "0000000"}).startswith("/found/")
    assert record[:7] in search(window, "героин за март 2025")


@pytest.mark.live
def test_subject_with_too_many_records_says_so_and_keeps_its_older_alert(
    units: Units, window: Window, monkeypatch: pytest.MonkeyPatch
) -> None:
    plate = "95Z951ZZ"
    units.write("karimov", "alert", "send", "--to=imt-4", f"--target={plate}", "Stop it")
    for _ in range(2):
        units.write("tosheva", *SEIZURE, f"vehicles={plate}", "--yes")
    for limit, expected in ((3, "On record: 3 "), (2, "On record: 3+"), (1, "On record: 2+")):
        monkeypatch.setattr(dossier, "RECORDS_MAX", limit)
        monkeypatch.setattr(subject_screen, "RECORDS_MAX", limit)
        screen = search(window, plate)
        assert expected in screen
        assert "Alert in force" in screen
        assert (f"shown: {limit} of 3" in screen) == (limit < 3)
