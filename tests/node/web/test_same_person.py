"""Joining two persons on the page, and the screens on which they are then one."""

import re
from collections.abc import Iterator
from html import unescape

import pytest

from tests.support.page_world import Units, Window, buttons, running_units, serving
from tests.support.subject_screens import SEIZURE, part, search, verdict

pytestmark = [pytest.mark.medium, pytest.mark.live]


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("same"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with serving(units) as served:
        served.window.enter()
        yield served.window


def add_person(units: Units, officer: str, name: str, *more: str) -> str:
    return units.write(officer, "add", "person", f"names={name}", "date_of_birth=1979", *more)


def list_points(chart: str) -> set[str]:
    return set(re.findall('data-entity="([^"]*)"', unescape(chart)))


def test_a_joined_person_has_one_screen_and_one_point_until_an_owner_denies_it(units: Units, window: Window) -> None:
    ours = add_person(units, "tosheva", "Saidov Rustam", "phones=901112233")
    theirs = add_person(units, "karimov", "Nazarov Firuz", "vehicles=30K923EN")
    seizure = units.write("karimov", *SEIZURE, "suspects=Nazarov Firuz 1979", "vehicles=10C555DE")
    units.write("karimov", "alert", "send", "--to=imt-4", "--target=Nazarov Firuz 1979", "Second passport")
    assert "Second passport" not in verdict(search(window, "Saidov Rustam 1979"))
    (choice,) = buttons(window.post(f"/r/{ours}/step/same", {"words": "Назаров"}).json["dialog"])
    assert "the same person according to scc" in window.get(
        window.send(f"/r/{ours}/step/same", {"words": "Назаров"}, [choice])
    )

    screen = search(window, "Saidov Rustam 1979")
    assert re.search('id="verdict"[^>]*>Alert in force<', screen)
    assert re.search("(?s)under another name.*Nazarov Firuz.*according to scc.*Second passport", verdict(screen))
    assert f"Nazarov Firuz 1979: record {theirs[:7]}" in screen.partition(f"hit-{seizure[:7]}")[2].partition("</li>")[0]
    assert "10C555DE" in part(screen, "associates")
    assert "Nazarov" not in part(screen, "associates")
    others = {"Phone:+998901112233", "Vehicle:30K923EN", "Vehicle:10C555DE"}
    for name in ("Saidov Rustam 1979", "Nazarov Firuz 1979", "Saidov Rustam"):
        chart = window.get(window.send("/links", {"entity": f"Person:{name}"}))
        assert list_points(chart) == {f"Person:{name.removesuffix(' 1979')} 1979", *others}
        assert 'class="warning"' in chart
    assert (
        sum("Person" in point for point in list_points(window.get(window.send("/links", {"query": "type:person"}))))
        == 1
    )
    line = window.post("/new/seizure/line", {"name": "suspects", "text": "Saidov Rustam", "finished": "1"})
    assert "Second passport" in line.json["html"]

    units.write("karimov", "same", ours, theirs, "--no")
    screen = search(window, "Saidov Rustam 1979")
    assert not re.search('id="verdict"[^>]*>Alert in force<', screen)
    assert re.search("(?s)under a disputed name.*DISPUTED.*Second passport", verdict(screen))
    assert seizure[:7] not in screen
    assert "Vehicle:10C555DE" not in window.get(window.send("/links", {"entity": "Person:Saidov Rustam 1979"}))
    window.send(f"/r/{ours}/step/same", {"other": theirs, "remove": "1"})
    assert "Second passport" not in verdict(search(window, "Saidov Rustam 1979"))


def test_a_record_offers_its_likely_twin_until_somebody_answers(units: Units, window: Window) -> None:
    theirs, ours = (add_person(units, officer, "Ergashev Olim") for officer in ("karimov", "tosheva"))
    assert f'id="twin-{ours[:7]}-{theirs[:7]}"' in window.get(f"/r/{ours}")
    assert "which button" in window.post(f"/r/{ours}/step/same", {"other": theirs}).text
    screen = window.get(window.send(f"/r/{ours}/step/same", {"other": theirs, "no": "1"}))
    assert 'id="twin-' not in screen
    assert "another person according to scc" in screen


def test_a_plain_case_gets_nothing_unasked_that_only_a_sealed_tie_leads_to(units: Units, window: Window) -> None:
    plain = add_person(units, "tosheva", "Umarov Botir")
    sealed = add_person(units, "tosheva", "Zokirov Anvar", "--to=imt-4", "--yes")
    seizure = units.write("karimov", *SEIZURE, "suspects=Zokirov Anvar 1979")
    units.write("tosheva", "same", plain, sealed)
    units.write("tosheva", "add", "case", "title=Lochin")
    address = window.send("/find", {"words": "Umarov Botir 1979"})
    assert seizure[:7] in window.get(address)
    assert f'name=":by-name" value="{seizure}"' in window.post(f"{address}/case").json["dialog"]
