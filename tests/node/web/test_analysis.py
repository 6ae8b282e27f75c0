"""The search table, the figures, the chart and the import of a table, over HTTP at a running node."""

import json
import re
from collections.abc import Iterator
from html import unescape
from io import BytesIO
from pathlib import Path

import pytest

from node.app.submission.readers import EVERY_AGENCY
from node.app.tables.workbooks.writer import open_workbook_writer
from protocol import list_limits
from tests.support.page_world import AGREE, Units, Window, running_units, serving, without_socket_table

pytestmark = pytest.mark.live
HEADER = "Дата;Область;Место;Вид;Вес, кг;ФИО;Прочее\n"


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    """Thirty seizures of 100 g to 3 kg in March 2023, in no order; one each in February, sealed, and marked."""
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("analysis"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        rows = [
            {"seized_at": f"2023-03-{day:02} 12:00", "region": "UZ-SU", "items": f"{drug} {day * 100} g kukun"}
            for number in range(30)
            for day, drug in [(number * 7 % 30 + 1, "opiy" if number < 10 else "geroin")]
        ]
        (running.folder / "rows.jsonl").write_text("\n".join(map(json.dumps, rows)))
        running.write("karimov", "add", "seizure", "--file", str(running.folder / "rows.jsonl"))
        seize(running, "2023-02-10", "geroin 25 kg")
        seize(running, "2023-03-31", "gashish 3500 g", "--to=Z. Tosheva", "--yes")
        seize(running, "2023-03-15", "kokain 90 kg", "handling.tlp=AMBER")
        yield running


@pytest.fixture(scope="module")
def window(units: Units) -> Iterator[Window]:
    with without_socket_table(), serving(units) as served:
        served.window.enter()
        yield served.window


def seize(units: Units, day: str, item: str, *more: str) -> str:
    fields = (f"seized_at={day} 12:00", "region=UZ-BU", f"items={item} kukun")
    return units.write("tosheva", "add", "seizure", *fields, *more)


def text_of(html: str, element_id: str = "screen") -> str:
    """The text of an element, up to the end of its section or else of the screen."""
    part = html.partition(f'id="{element_id}"')[2].partition(">")[2]
    part = part.partition("</main>" if element_id == "screen" else "</section>")[0]
    return " ".join(unescape(re.sub("<[^>]*>", " ", part)).split())


def days_listed(html: str) -> list[str]:
    return re.findall(r'<th class="day"><a [^>]*>2023-([0-9-]+)', html)


def ties_of(html: str) -> dict[frozenset[str], tuple[int, bool]]:
    """For each drawn tie: the number of its records, and whether it is firm."""
    names = [unescape(name) for name in re.findall('data-entity="[A-Za-z]+:([^"]*)"', html)]
    ties = re.findall(r'class="tie([^"]*)" data-ends="(\d+) (\d+)" data-days="([^"]*)"', html)
    return {
        frozenset((names[int(a)], names[int(b)])): (len(days.split()), "loose" not in style)
        for style, a, b, days in ties
    }


def choose_answers(html: str, *options: str) -> dict[str, str]:
    """Return the fields that answer a preview's questions in turn, each with the option that begins so."""
    questions = re.findall('(?s)<select name="(answer-[^"]*)"(.*?)</select>', html)
    return {
        name: re.search(f'value="([0-9]+)"[^>]*>{option}', listed)[1]
        for (name, listed), option in zip(questions, options, strict=True)
    }


def plan_of(screen: str) -> dict[str, str]:
    """Return the field that says which plan the screen has shown."""
    return {"plan": re.search('name="plan" value="([^"]*)"', screen)[1]}


def drop(window: Window, name: str, content: bytes) -> str:
    token = window.request("POST", "/upload", content, X_Name=name).json["token"]
    return window.send("/import", {":file": token})


@pytest.mark.medium
def test_table_is_sorted_and_paged_over_plain_and_sealed_records(window: Window) -> None:
    address = window.send("/find", {"words": "type:seizure за март 2023"})
    pages = [days_listed(window.get(f"{address}?page={page}")) for page in (1, 2, 9)]
    assert [*pages[0], *pages[1]] == [f"03-{day:02}" for day in range(31, 0, -1)]
    assert pages[2] == pages[1]
    assert days_listed(window.get(f"{address}?order=amount&up=1"))[:2] == ["03-01", "03-02"]
    assert re.search("03-31 hashish sealed 3500 g", text_of(window.get(f"{address}?order=amount"), "hits"))


@pytest.mark.medium
@pytest.mark.parametrize(("query", "words"), [("type:seizure since:2023", ""), ("opium since:2023", "opium")])
def test_filters_are_shown_in_words_and_not_in_the_search_box(window: Window, query: str, words: str) -> None:
    screen = window.get(window.send("/find", {"words": query}))
    assert re.findall(r'id="search"[^>]* value="([^"]*)"', screen) == [words]
    assert "From: 2023" in screen


@pytest.mark.medium
def test_filter_leaves_as_many_rows_as_it_says(window: Window) -> None:
    screen = window.get(window.send("/find", {"words": "type:seizure since:2023 until:2023"}))
    choices = re.findall(r'value="([^"]*)"><span>([^<]*)</span> <small>(\d+)', screen)
    assert {("opium", "10"), ("hashish", "1"), ("2023-02", "1"), ("imt-4", "2")} <= {choice[1:] for choice in choices}
    for query, _name, count in choices:
        assert f"On record: {count}<" in window.get(window.send("/find", {"words": unescape(query)}))


@pytest.mark.medium
def test_a_short_page_is_sorted_and_counted_from_all_matches(window: Window, monkeypatch: pytest.MonkeyPatch) -> None:
    address = window.send("/find", {"words": "type:seizure since:2023 until:2023"})
    views = [f"{address}?{part}" for part in ("page=1", "up=1", "order=amount")]
    whole = [window.get(view) for view in views]
    monkeypatch.setattr(list_limits, "PAGE_SEARCH_ROWS", 2)
    for view, expected in zip(views, whole, strict=True):
        screen = window.get(view)
        ids, expected_ids = (re.findall(r'class="day"><a href="/r/(\w+)', page) for page in (screen, expected))
        assert (len(ids), ids) == (2, expected_ids[:2])
        assert re.findall(r"On record: \d+<", screen) == re.findall(r"On record: \d+<", expected) != []
        assert "opium 10" in text_of(screen)


@pytest.mark.medium
def test_marked_record_is_sorted_and_counted_only_for_a_purpose(window: Window) -> None:
    address = window.send("/find", {"words": "type:seizure"}) + "?order=amount"
    screen = window.get(address)
    assert "cocaine" not in screen
    assert days_listed(screen)[0] == "02-10"
    screen = window.get(window.send("/purpose", {"why": "case 12, yearly review", ":back": address}))
    assert "cocaine 1" in text_of(screen).partition("Drug heroin")[2]
    assert days_listed(screen)[0] == "03-15"


@pytest.mark.medium
def test_export_has_all_pages_and_says_what_it_lacks(window: Window) -> None:
    address = window.send("/find", {"words": "type:seizure since:2023-03 until:2023-03"})
    screen = window.get(window.send(f"{address}/export", {"format": "csv", ":back": address}))
    assert "sealed records left out: 1" in screen
    assert len(Path(re.search(r"Saved as (\S+\.csv)", screen)[1]).read_text().splitlines()) == 31


@pytest.mark.medium
def test_saved_search_can_be_stopped(units: Units, window: Window) -> None:
    address = window.send("/find", {"words": "Lochinbek"})
    assert "Saved as lochin" in window.get(window.send(f"{address}/watch", {"name": "lochin", ":back": address}))
    assert "already" in window.post(f"{address}/watch", {"name": "lochin"}).json["dialog"]
    assert "lochin" in json.dumps(units.run("tosheva", "searches"))
    assert "Notify me of new matches" in window.get(
        window.send(f"{address}/watch", {"forget": "lochin", ":back": address})
    )


@pytest.mark.medium
def test_month_is_compared_with_the_one_before_and_the_paper_follows(window: Window) -> None:
    screen = window.get("/picture?kind=month&first=20230320")
    assert "March 2023 2023-03-01 to 2023-03-31, compared with 2023-02-01 to 2023-02-28" in text_of(screen)
    assert "50 kg ↑ 100% before: 25 kg seizures 31" in text_of(screen, "totals")
    assert "oct 46.5 kg 30 imt-4 3.5 kg ↓ 86% 1" in text_of(screen, "by-unit")
    assert re.search("hashish.*sealed.*3000 g", text_of(screen, "largest"))
    assert "partial" not in screen
    assert "From 1 March 2023 to 31 March 2023" in window.get(
        unescape(re.search('"(/picture/preview[^"]*)', screen)[1])
    )


@pytest.mark.medium
def test_preview_has_the_figures_of_the_whole_report_and_links_to_it(window: Window) -> None:
    preview = window.get("/picture/preview?kind=month&first=20230320")
    assert "This preview lists 20 of 30 seizures." in preview
    whole = window.get(unescape(re.search('id="whole" href="([^"]*)', preview)[1]))
    assert "preview" not in whole
    assert preview.partition("Prepared by")[0] == whole.partition("Prepared by")[0]
    preview_rows, all_rows = (set(re.findall(r'<td class="s">\d\d\.03\.2023.*', page)) for page in (preview, whole))
    assert (len(preview_rows), len(all_rows)) == (20, 30)
    assert preview_rows < all_rows


@pytest.mark.medium
def test_preview_of_a_short_report_is_the_report(window: Window) -> None:
    preview, whole = (window.get(f"/picture/{name}?kind=month&first=20230210") for name in ("preview", "report"))
    assert re.sub("Prepared by.*", "", preview) == re.sub("Prepared by.*", "", whole)


@pytest.mark.medium
def test_part_of_a_month_is_marked_on_the_screen_and_on_paper(window: Window) -> None:
    dates = "kind=dates&first=2023-02-01&last=2023-03-10"
    assert re.findall(r'(?s)partial">.*?<span>([^<]*)', window.follow(f"/picture?{dates}")) == ["1–10 Mar"]
    assert "only part of its month: 2023-03." in window.get(f"/picture/report?{dates}")
    assert "This node has no seizures" in window.get("/picture?kind=year&first=20010101")
    for bad in ("first=x", "first=99991231", "first=00010101", "kind=dates&first=20230302&last=20230301"):
        assert window.request("GET", f"/picture?{bad}").status == 422


@pytest.mark.medium
def test_chart_folds_records_into_ties_and_finds_a_path(units: Units, window: Window) -> None:
    saidov, truck, car, phone = "Saidov Rustam 1984", "75A128BB", "01A777BC", "+998901234567"
    for day in ("2021-01-05", "2021-06-05"):
        seize(units, day, "opiy 5 g", f"suspects={saidov}", f"vehicles={truck}")
    seize(units, "2021-07-01", "opiy 6 g", "suspects=Саидов Рустам", f"vehicles={car}")
    seize(units, "2021-08-01", "opiy 7 g", "suspects=Saidov Olim, Karimov Rustam", "vehicles=30A111AA")
    units.write(
        "tosheva",
        "retract",
        seize(units, "2021-09-01", "opiy 8 g", f"suspects={saidov}", "vehicles=40A111AA"),
        "a mistake",
    )
    seize(units, "2021-10-01", "opiy 9 g", f"vehicles={truck}", f"phones={phone}")
    address = window.send("/links", {"entity": f"Person:{saidov}"})
    first_ties = {frozenset((saidov, truck)): (2, True), frozenset((saidov, car)): (1, False)}
    assert ties_of(window.get(address)) == first_ties
    window.send(address, {"entity": f"Vehicle:{truck}", "path": f"Vehicle:{car}", "select": f"Phone:{phone}"})
    assert f"Path {car} → {saidov} → {truck} → {phone}" in text_of(window.get(address))
    assert "Records in the file: 4." in window.get(window.send(f"{address}/export"))
    assert "has no path" in window.get(window.send(address, {"since": "2021-07-01", "until": ""}))
    window.send(address, {"since": "", "hide": f"Phone:{phone}"})
    assert ties_of(window.get(address)) == first_ties
    units.write("tosheva", "add", "case", "title=Truck")
    (by_name,) = re.findall('value="([0-9a-f]{64})"', window.post(f"{address}/case").json["dialog"])
    picked = {":picked": "1", ":by-name": by_name}
    option = re.search(r">(Truck [^<]*)<", window.post(f"{address}/case", picked).json["dialog"])[1]
    assert "name only: opium 6 g" in window.get(window.send(f"{address}/case", picked, press=[option]))


@pytest.mark.medium
def test_table_is_signed_only_as_it_was_confirmed_and_can_be_undone(units: Units, window: Window) -> None:
    rows = [
        f"0{day}.04.2020;Бухара;Олот;опий;{mass};Тошев Улугбек;10A55{day}AA"
        for day, mass in enumerate((1, 2, 3, 4, 900), 1)
    ]
    address = drop(window, "april.csv", (HEADER + "\n".join([*rows, "нет;Бухара;Олот;опий;1;;"])).encode())
    assert "New, will be signed 5 Refused Save them for fixing 1" in text_of(window.get(address), "outcomes")
    form = {"do": "sign", **plan_of(window.get(address))}
    assert "Choose who will read it" in window.post(address, form).json["dialog"]
    form["readers"] = re.search('name="readers" value="([^"]*)"', window.get(address))[1]
    assert "225 times the next largest" in window.post(address, form).json["dialog"]
    assert "refused-" in window.get(window.send(address, {"do": "refused"}))
    address = window.send(address, form | {"column-6": "vehicles", "column-5": ""})
    screen = window.get(address)
    assert "Nothing is signed yet" in screen
    confirmed = [unescape(doubt) for doubt in re.findall('name="confirmed" value="([^"]*)"', screen)]
    assert "5 written" in window.get(window.send(address, form | {"confirmed": confirmed} | plan_of(screen)))
    (match,) = units.run("karimov", "find", "plate:10A555AA")["hits"]
    assert (match["fields"]["items"][0]["mass_g"], "suspects" in match["fields"]) == ("900000", False)
    edition = re.search('name="edition" value="([^"]*)"', window.get("/import"))[1]
    assert "5 records from april.csv" in window.get(window.send("/import/undo", {"edition": edition}, press=[AGREE]))


@pytest.mark.medium
def test_form_shows_what_is_left_out_and_asks_about_what_is_unclear(units: Units, window: Window) -> None:
    rows = "01.06.2019;Бухара;опий;600\n01.06.2019;Навои;опий;50\n01.06.2019;За сутки;опий;650\nВсего;;;700\n"
    address = drop(window, "form.csv", f"Сводка <b>\nДата;Область;Вид;Вес\n{rows}Начальник отдела;;;\n".encode())
    screen = window.get(address)
    assert "line 1: title of the table: Сводка <b> line 6: grand total: Всего | 700" in text_of(screen, "not-data")
    assert not re.search('id="sign"[^>]*disabled', screen)
    confirmed = [unescape(doubt) for doubt in re.findall('name="confirmed" value="([^"]*)"', screen)]
    assert confirmed == ["the total in line 6 is 700, but its rows add up to 650"]
    form = {"do": "sign", "readers": EVERY_AGENCY, "confirmed": confirmed, **plan_of(screen)}
    assert "Answer the questions in the table first" in window.post(address, form).json["dialog"]
    address = window.send(address, {"unit": "g", **choose_answers(screen, "not a record")})
    form["confirmed"] = [*map(unescape, re.findall('name="confirmed" value="([^"]*)"', window.get(address)))]
    assert "2 written" in window.get(window.send(address, form | plan_of(window.get(address))))
    assert units.run("karimov", "stats", "since:2019", "until:2019")["rows"][0]["mass_g"] == "650"


@pytest.mark.medium
def test_doubtful_values_are_asked_beside_their_cells_and_signed_as_answered(units: Units, window: Window) -> None:
    rows = "01.07.2018;Бухара;героен;2\n02.07.2018;Навои;опий;3\n"
    address = drop(window, "slips.csv", f"Дата;Область;Вид;Вес, кг\n{rows}".encode())
    screen = window.get(address)
    assert re.search("2 01.07.2018 Бухара героен 2 .*героен is not a known drug", text_of(screen, "columns"))
    assert "New, will be signed 1" in text_of(screen, "outcomes")
    address = window.send(address, {"do": "sign", **choose_answers(screen, "heroin")})
    screen = window.get(address)
    assert "Nothing is signed yet" in screen
    assert "New, will be signed 2" in text_of(screen, "outcomes")
    assert "2 written" in window.get(window.send(address, {"do": "sign", "readers": EVERY_AGENCY, **plan_of(screen)}))
    assert len(units.run("karimov", "find", "substance:heroin", "since:2018", "until:2018")["hits"]) == 1


@pytest.mark.parametrize("content", [b"", b"\xff\x00\x01", b"PK\x03\x04 broken", b"a;b\n1;2", b"[1]", b"hamkor bundle"])
@pytest.mark.medium
def test_file_that_is_no_table_gets_a_sentence(window: Window, content: bytes) -> None:
    assert 'role="alert"' in window.get(drop(window, "odd.csv", content))


@pytest.mark.medium
def test_import_says_which_rows_are_wanted_and_compares_marked_alerts_too(units: Units, window: Window) -> None:
    for mark in ((), ("handling.tlp=AMBER",)):
        fields = ("kind=alert", "status=actual", "to=imt-4", "targets=75W404WW", "instruction=Stop")
        units.write("tosheva", "add", "alert", *fields, *mark)
    address = drop(window, "wanted.csv", b"date,region,drug,amount,plate\n09.05.2022,Buxoro,opium,5 g,75W404WW\n")
    screen = window.get(address)
    assert "75W404WW is WANTED" in text_of(screen, "wanted")
    confirmed = [unescape(doubt) for doubt in re.findall('name="confirmed" value="([^"]*)"', screen)]
    form = {"do": "sign", "readers": re.search('name="readers" value="([^"]*)"', screen)[1], "confirmed": confirmed}
    outcome = window.get(window.send(address, form | plan_of(screen)))
    assert ("1 written" in outcome, "75W404WW is WANTED" in outcome, "NOT compared" in outcome) == (True, True, False)


@pytest.mark.medium
def test_unit_and_own_column_are_chosen_beside_their_cells_and_remembered(window: Window) -> None:
    table = "Дата;Область;Вид;Вес;Дежурный\n14.03.2019;Навои;героин;50;Умаров\n"
    address = drop(window, "journal.csv", table.encode())
    assert "Вес: in which unit?" in text_of(window.get(address), "columns")
    address = window.send(window.send(address, {"column-4": "own"}), {"unit": "g"})
    screen = window.get(address)
    assert "Дежурный: Умаров" in text_of(screen, "sums")
    window.send(
        address, {"do": "sign", "readers": re.search('name="readers" value="([^"]*)"', screen)[1], **plan_of(screen)}
    )
    assert '<option value="Дежурный = ">' in window.get("/new/seizure")
    assert '<option value="own" selected>' in window.get(drop(window, "next.csv", table.replace("14.", "15.").encode()))


@pytest.mark.medium
def test_unread_column_that_denies_the_drug_must_be_confirmed(window: Window) -> None:
    table = "Дата;Область;Вид;Вес, г;Результат экспертизы\n14.03.2021;Навои;героин;50;сода\n"
    screen = window.get(drop(window, "results.csv", table.encode()))
    assert "Confirm: Column #5 Результат экспертизы would not be read" in text_of(screen, "doubts")


@pytest.mark.medium
def test_workbook_is_sealed_for_the_readers_that_were_shown(units: Units, window: Window, tmp_path: Path) -> None:
    """It comes last, because later tables of its type would be asked about."""
    content = BytesIO()
    with open_workbook_writer(content, tmp_path) as append:
        for line in (HEADER.removesuffix(";Прочее\n"), "01.05.2020;Бухара;Олот;опий;2;Жураев Анвар"):
            append(line.split(";"))
    address = drop(window, "may.xlsx", content.getvalue())
    confirmed = [unescape(doubt) for doubt in re.findall('name="confirmed" value="([^"]*)"', window.get(address))]
    form = {"do": "sign", "readers": "", "named": "Z. Tosheva", "confirmed": confirmed, **plan_of(window.get(address))}
    assert "Z. Tosheva" in window.post(address, form).json["dialog"]
    window.send(address, form, press=[AGREE])
    assert units.run("tosheva", "find", "Жураев")["hits"][0]["sealed"]
    assert units.run("karimov", "find", "Жураев")["hits"] == []
