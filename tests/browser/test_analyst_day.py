"""An analyst: imports a table, narrows and exports a search, and finds the path between two people on the chart."""

from collections.abc import Iterator

import pytest

from tests.support.browser import Officer, officer_at_work
from tests.support.cluster import until
from tests.support.page_world import Units, running_units

pytestmark = pytest.mark.browser
TABLE = """Дата;Область;Место;Вид;Вес, кг;ФИО;Прочее
01.03.2024;Бухара;Олот;опий;0,4;Саидов Рустам 1984;01A777BC
05.04.2024;Бухара;Олот;героин;1,2;Назаров Комил 1991;01A777BC
09.05.2024;Самарканд;Ургут;героин;0,7;Назаров Комил 1991;01B204CA
12.06.2024;Самарканд;Ургут;героин;2;Расулов Жасур 1988;01B204CA
20.06.2024;Бухара;Олот;гашиш;310;Тошев Улугбек;75A128BB
давно;Бухара;Олот;опий;0,1;;
"""


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with running_units(tmp_path_factory.mktemp("analyst"), 2) as running:
        yield running


@pytest.fixture(scope="module")
def officer(units: Units) -> Iterator[Officer]:
    with officer_at_work(units, "chromium") as signed_in:
        yield signed_in


def test_table_is_checked_and_signed(units: Units, officer: Officer) -> None:
    (path := units.folder / "svodka.csv").write_text(TABLE)
    officer.follow("#duties [href='/import']")
    officer.inspect("import-empty")
    officer.do("upload", "#table", str(path))
    officer.see("#doubts", "155 times the next largest")
    officer.do("run", "document.querySelector('[name=column-6]').value = 'vehicles'")
    officer.follow("#apply")
    officer.see("#sums", "01A777BC")
    officer.inspect("import")
    for number in range(officer.do("run", "document.querySelectorAll('#doubts input').length")):
        officer.click(f"#doubts li:nth-child({number + 1}) input")
    officer.click("#readers label", "very agency")
    officer.follow("#sign")
    officer.see("main", "5 written")
    until(lambda: len(units.run("karimov", "find", "type:seizure")["hits"]) == 5, "the other node has them")


def test_search_is_narrowed_sorted_and_exported(units: Units, officer: Officer) -> None:
    officer.search("type:seizure")
    officer.inspect("search")
    officer.follow("#filters button", "eroin")
    officer.follow("#order-amount")
    officer.see("#hits tbody tr:first-child", "Расулов Жасур")
    officer.click("#export summary")
    officer.follow("#export button", "Excel")
    officer.see("main", "Records in the file: 3")
    assert [path.suffix for path in (units.folder / "hamkor-saved").iterdir()] == [".xlsx"]


def test_selected_record_is_tagged_and_linked(units: Units, officer: Officer) -> None:
    officer.click("#hits tbody input")
    officer.click("#tag-selected")
    officer.fill("dialog input", "konvoy north")
    officer.do("press", "Enter")
    officer.see("dialog", "records that change: 1")
    officer.inspect("plan-for-many")
    officer.follow("dialog button", "Sign it as shown")
    until(lambda: len(units.run("karimov", "find", "tag:konvoy")["hits"]) == 1, "the other node has the tag")
    officer.follow("#hits tbody .day a")
    officer.follow("#tags [value=north]")
    officer.open_menu()
    officer.click("[data-opens=add-link]")
    officer.fill("#add-link [name=words]", "75A128BB")
    officer.inspect("tags-and-links")
    officer.click("#add-link button")
    officer.follow("dialog button", "hashish")
    officer.see("#fields", "Remove the link")
    assert officer.see("#tags").split() == ["konvoy"]
    officer.search("type:seizure substance:heroin")


def test_chart_is_widened_to_a_path_and_narrowed_in_time(officer: Officer) -> None:
    officer.follow("#to-chart")
    officer.follow("#widen")
    officer.follow("[data-entity*=Саидов] use")
    officer.follow("#selected button", "Path from here")
    officer.follow("[data-entity*=Расулов] use")
    assert officer.see("#path", "Назаров").count("→") == 4
    officer.inspect("chart")
    officer.do("run", "document.querySelector('#until').focus()")
    officer.do("press", "Home")
    assert officer.do("run", "document.querySelectorAll('.tie:not(.outside)').length") == 1
    officer.follow("#selected button", "Hide")
    officer.see("#hidden", "hidden: 1")
