"""What a record says elsewhere can give a value a second meaning."""

import re
from decimal import Decimal
from pathlib import Path

import pytest

from keys.errors import UsageError
from ledger.records.qualifiers import with_qualifiers
from node.app.forms.end_times import parse_end
from node.app.forms.item_lines import parse_item_line
from node.app.forms.normalize import fit, local_time
from node.app.forms.regions import find_regions
from node.text.prompter import Unattended, prompting
from node.text.targets import describe_target
from protocol.schema import type_schema
from tests.support.clerk import saying
from tests.support.sealed_town import town as town

NOW_MS = 1_773_500_000_000


@pytest.mark.parametrize(
    ("country", "phone", "others"),
    [
        ("TJ", "935551123", ["+992935551123"]),
        ("KG", "555123457", ["+996555123457"]),
        ("UZ", "935551123", []),
        ("TJ", "+992935551123", []),
    ],
)
def test_phone_that_fits_a_foreigners_own_country_too_is_doubted(town, country, phone, others):
    Path("t.csv").write_text(f"ФИО;Гражданство;Телефон\nШарипов Фируз;{country};{phone}\n")
    for line in (f"add person names=Umed citizenship={country} phones={phone}", "import t.csv --yes --dry-run"):
        assert re.findall(r"if\s(\S+)\sis\smeant", town.ok(line, "Karimov")) == others


@pytest.mark.parametrize(("text", "day"), [("7 мая 84 г.р.", "1984-05-07"), ("12 марта 02", "2002-03-12")])
def test_birth_with_a_named_month_may_have_a_short_year(text, day):
    assert fit(type_schema("person"), {"date_of_birth": text}, NOW_MS)["date_of_birth"] == day


def test_pieces_of_each_drug_get_a_question_of_their_own():
    items = [{"substance": name, "amount": "2", "unit": "шт"} for name in ("марихуана", "гашиш")]
    fitted = fit(
        type_schema("seizure"), {"items": items}, NOW_MS, lambda question, _options: 1 if "hashish" in question else 2
    )
    assert [drug["unit"] for drug in fitted["items"]] == ["plant", "package"]


@pytest.mark.parametrize("span", ["22:10-22:40", "14:00-15:00", "22:10:00-22:40", "22:10-23", "2210-2240", "0910-0940"])
def test_end_of_a_span_is_no_time_zone(span):
    text = f"2026-03-11 {span}"
    assert local_time(text, NOW_MS) == text


@pytest.mark.parametrize(
    "layout",
    ["нетто {}, брутто {}", "{1} брутто {0} нетто", "{} (нетто), {} (брутто)", "чистый вес {}, с упаковкой {}"],
)
@pytest.mark.parametrize(
    ("net", "gross"),
    [("4 г", "5 г 200 мг"), ("950 г", "1 кило 100 г"), ("4 г", "5 г и 200 мг"), ("2 кг", "3 кг, 200 г")],
)
def test_no_part_of_a_gross_mass_joins_the_net_one(layout, net, gross):
    try:
        fitted = fit(type_schema("seizure"), {"items": f"героин {layout.format(net, gross)}"}, NOW_MS, lambda *_: 0)
    except UsageError:
        assert gross not in ("5 г 200 мг", "1 кило 100 г")
    else:
        assert [Decimal(drug["amount"]) for drug in fitted["items"]] == [Decimal(net.split()[0])]


@pytest.mark.parametrize("drug", [{"substance": "листья конопли"}, {"substance": "марихуана", "form": "трава"}])
@pytest.mark.parametrize("count", [{"amount": "5 шт"}, {"amount": "5", "unit": "шт"}])
def test_pieces_of_herb_are_no_plants(drug, count):
    with pytest.raises(UsageError, match="of what"):
        fit(type_schema("seizure"), {"items": [drug | count]}, NOW_MS, typed=False)


@pytest.mark.parametrize(("text", "unit"), [("героин в кол-ве 0,5гр", "g"), ("qoradori yarim kilo", "kg")])
def test_everyday_words_for_half_a_unit_are_read(text, unit):
    (drug,) = fit(type_schema("seizure"), {"items": text}, NOW_MS)["items"]
    assert (drug["amount"], drug["unit"]) == ("0.5", unit)


@pytest.mark.parametrize(
    ("text", "people"),
    [
        ("1. Хакимов Олим, 1980 г.р. 2. Мирзаев Шухрат, 1991", ["Хакимов Олим, 1980 г.р.", "Мирзаев Шухрат, 1991"]),
        ("1) Ким Олег 2) Пак Иван", ["Ким Олег", "Пак Иван"]),
        ("Хакимов О.А. Мирзаев Ш.Б.", ["Хакимов О.А.", "Мирзаев Ш.Б."]),
        ("Ким Олег кв. 2. Водитель", ["Ким Олег кв. 2. Водитель"]),
    ],
)
def test_numbers_or_initials_separate_people(text, people):
    assert fit(type_schema("seizure"), {"suspects": text}, NOW_MS)["suspects"] == people


@pytest.mark.parametrize("text", ["93 701-22-33/34", "77 123-44-55 / 56", "71 233-44-55 (12)", "тел. 93 701-22-33/34."])
def test_short_second_phone_makes_no_foreign_number(text):
    with pytest.raises(UsageError, match="each phone in full"):
        fit(type_schema("seizure"), {"phones": text}, NOW_MS)


@pytest.mark.parametrize(
    "place",
    [
        "а/д Ташкент-Термез, 120 км",
        "М-39 Ташкент-Термез",
        "автобус Термез-Ташкент",
        "Toshkent-Urganch avtobusi",
        "по пути в Ургенч",
        "посылка в Коканд",
    ],
)
def test_end_of_a_route_is_not_the_place(place):
    assert not find_regions(place)
    assert [*find_regions(f"г. Карши, {place}")] == ["UZ-QA"]


def test_word_for_nobody_goes_into_the_text(town):
    line = "add seizure seized_at=2026-03-10 region=Buxoro 'items=opiy 1 g' 'suspects=не установлен'"
    assert "is added to the text" in town.ok(line, "Karimov")


@pytest.mark.parametrize(("text", "count"), [("90 111-22-33/+998 91 444-55-66", 2), ("+998/90 111-22-33", 1)])
def test_slash_separates_only_whole_phones(text, count):
    assert fit(type_schema("seizure"), {"phones": text}, NOW_MS)["phones"] == ["+998901112233", "+998914445566"][:count]


def test_target_that_seems_to_be_denied_is_pointed_out_and_stops_no_alert(town):
    for target in (
        "80B855CA emas, 80B856CA",
        "не 80 B 657 CA а 80B658CA",
        "Karimov Olim emas",
        "не 90 123 45 67",
        "30B594KA xato",
        "80B381CA (80B328CA не та)",
        "80B320CA, не подтвердился",
        "80B317CA не он",
        "30B555KA - неверный",
        "не Рахимов, а Рахмонов Азиз",
    ):
        assert "wanted too" in town.ok(f"alert send --to mia-hq --target '{target}' Stop", "Karimov")
    for target in (
        "80B855CA не останавливать",
        "не белая, 80B856CA",
        "80B857CA oq emas",
        "Karimov Olim yosh emas",
        "Xatoyev Olim",
        "80B858CA soxta",
    ):
        assert "wanted too" not in town.ok(f"alert send --to mia-hq --target '{target}' Stop", "Karimov")


@pytest.mark.parametrize(
    ("text", "amount"), [("ун беш грамм опий", "15"), ("кирк беш грамм опий", "45"), ("опий уттиз икки кг", "32")]
)
def test_numeral_from_a_russian_keyboard_is_read_whole(text, amount):
    fields = fit(type_schema("seizure"), {"items": text}, NOW_MS, lambda _question, _options: 0)
    assert [drug["amount"] for drug in fields["items"]] == [amount]


def test_exclusion_from_a_russian_keyboard_is_noticed(town):
    assert "cannot leave something out" in town.refused("find гашиш Бухородан ташкари")


def test_question_without_a_drug_gets_filters(town):
    for question in ("что изъяли в Бухаре в прошлом году", "Buxoroda nima ushlangan"):
        assert "type:seizure region:UZ-BU" in town.refused(f"find {question}")


@pytest.mark.parametrize(("text", "word"), [("героин 800 г с капсулами", "gross"), ("опий (предв.) 5 г", "suspected")])
def test_rare_wording_keeps_its_qualifier(text, word):
    assert with_qualifiers(fit(type_schema("seizure"), {"items": text}, NOW_MS))["items"][0]["qualifiers"] == [word]


@pytest.mark.parametrize(
    "items",
    [
        "героин в сумке 2 кг брутто, в пакете 30 г нетто",
        "героин в сумке 35 г брутто, в пакете 30 г нетто",
        "гашиш брутто 1,2 кг, нетто 1,15 г",
        [{"substance": "опий", "amount": "500 г с пакетом, 20 г без упаковки", "unit": "g"}],
        "50 kg qopda nasha",
        "опий 30 г; опий 10 г; опий 20 г; опий 7 г",
        *([{"substance": f"опий ({words})", "amount": "5", "unit": "g"}] for words in ("х3", "за 1 сверток")),
    ],
)
def test_amount_that_may_count_too_often_or_too_seldom_is_refused(items):
    with pytest.raises(UsageError):
        fit(type_schema("seizure"), {"items": items}, NOW_MS, typed=isinstance(items, str))


@pytest.mark.parametrize("cell", ["не подтвердился, сода", "секретно"])
def test_column_that_was_left_out_once_is_looked_at_in_the_next_table(town, cell):
    for day, text in enumerate(["не готова", "героин", cell], 1):
        Path(f"{day}.csv").write_text(f"Дата;Область;Вид;Вес, г;Экспертиза\n0{day}.03.2026;Навои;героин;9;{text}\n")
    Path("map.toml").write_text('[options]\nignore = ["#5"]\n')
    town.ok("import 1.csv --yes --map map.toml", "Karimov")
    assert "in the same way" in town.ok("import 2.csv --yes", "Karimov")
    assert cell in town.refused("import 3.csv --yes", "Karimov")


def test_column_of_packaging_may_change_the_amount(town):
    for cell, status in {"3 свертка по 6 г": 2, "вес с упаковкой": 2, "3 свертка по 2 г": 0, "пакет": 0}.items():
        Path("t.csv").write_text(f"Дата;Область;Вид;Вес, г;Упаковка\n01.03.2026;Навои;героин;6;{cell}\n")
        assert town.run("import t.csv --yes --dry-run", "Karimov")[0] == status, cell


@pytest.mark.parametrize(
    ("target", "phone"),
    [
        ("Жумабаев Азамат, тел. +996 555 223456, 700 223488", "+996700223488"),
        ("Жумабаев Азамат, тел. 222 223488", "+996222223488"),
        ("Назаров Фируз, гр. Таджикистана, тел. 92 777 11 88", "+992927771188"),
    ],
)
def test_foreign_phone_without_its_code_is_wanted_beside_a_name(town, target, phone):
    town.ok(f"alert send --to mia-hq --target '{target}' Stop", "Karimov")
    assert phone in town.ok("wanted")


def test_answer_about_tashkent_holds_for_one_place_and_one_table(town):
    for name, places in (("a", ["дача", ""]), ("b", [""])):
        rows = [f"0{len(places)}.03.2026;Ташкент;{place};опий;5" for place in places]
        Path(f"{name}.csv").write_text("\n".join(["Дата;Область;Место;Вид;Вес, г", *rows]))
    with saying("Tashkent Region", "Tashkent City", "yes"):
        town.ok("import a.csv", "Karimov")
    with saying("Tashkent Region", "yes"):
        town.ok("import b.csv", "Karimov")
    assert sorted(hit["fields"]["region"] for hit in town.json("find опий")["hits"]) == ["UZ-TK", "UZ-TO", "UZ-TO"]


def test_person_may_confirm_tablets_in_a_column_of_grams(town):
    Path("t.csv").write_text("Дата;Область;Вид;Вес, г\n01.03.2026;Навои;трамадол;40 таб.\n")
    with saying("yes", "yes"):
        town.ok("import t.csv", "Karimov")
    (drug,) = town.json("find трамадол")["hits"][0]["fields"]["items"]
    assert (drug["amount"], drug["unit"], drug.get("mass_g")) == ("40", "tablet", None)


def test_chance_match_does_not_hide_a_misread_search(town):
    town.ok("add seizure seized_at=2026-03-10 region=Buxoro 'items=opiy 1 g' 'narrative=2 дня назад брутто'", "Karimov")
    assert "such a period" in town.refused("find опий 2 дня назад")
    assert "or qualifier" in town.refused("find опий брутто")
    assert "cannot compare" in town.refused("find больше килограмма")
    assert "near:" in town.refused("find N37°13.45 E67°16.7")


@pytest.mark.parametrize(
    ("header", "cells", "qualifiers"),
    [
        ("Вид;Вес брутто, г", "опий;20 нетто", []),
        ("Вид;Вес брутто, г", "опий;30 (без упаковки)", []),
        ("Вид;Вес брутто, г", "опий;30", ["gross"]),
        ("Вещество (предположительно);Вес, г", "опий (подтверждено экспертизой);3", []),
    ],
)
def test_cell_takes_back_the_qualifier_of_its_column(town, header, cells, qualifiers):
    Path("t.csv").write_text(f"Дата;Область;{header}\n01.03.2026;Навои;{cells}\n")
    town.ok("import t.csv --yes", "Karimov")
    (drug,) = with_qualifiers(town.json("find опий")["hits"][0]["fields"])["items"]
    assert drug.get("qualifiers", []) == qualifiers


def test_net_beside_a_column_of_gross_masses_is_asked_about(town):
    Path("t.csv").write_text("Дата;Область;Вид;Вес брутто, г;Прочее\n01.03.2026;Навои;опий;5;нетто\n")
    assert "may change what was seized" in town.refused("import t.csv --yes", "Karimov")


def test_uzbek_end_may_have_a_bare_hour():
    assert parse_end("ertaga kechki 8 gacha", NOW_MS, None) == "2026-03-15T20:00:00+05:00"


def test_any_denial_among_several_plates_is_doubted(town):
    assert "wanted too" in town.ok("alert send --to mia-hq --target '80B372CA, 80B319CA не трогать' Stop", "Karimov")


def test_day_that_does_not_exist_refuses_only_its_row(town):
    days = ["31/04/2019", "2019-04-31", "2019-04-31 10:00", "2019-13-01", "2019-02-30T10:00+05:00", "2019-04-30"]
    Path("t.csv").write_text("Дата;Область;Вид;Вес, г\n" + "".join(f"{day};Навои;опий;5\n" for day in days))
    assert "1 written" in town.refused("import t.csv --yes", "Karimov")


def test_place_across_from_a_town_does_not_get_its_region():
    assert [*map(find_regions, ["Жетысай, напротив Гулистана", "Термез, напротив рынка"])] == [[], ["UZ-SU"]]


@pytest.mark.parametrize(("amounts", "is_doubted"), [("1050 брутто|900 нетто", True), ("2|3|5", True), ("2|3", False)])
def test_rows_of_one_record_may_repeat_each_other(town, amounts, is_doubted):
    rows = "".join(f"7;01.03.2026;Навои;героин;{amount}\n" for amount in amounts.split("|"))
    Path("t.csv").write_text(f"N;Дата;Область;Вид;Вес, г\n{rows}")
    Path("m.toml").write_text('[options]\ngroup = "N"\n')
    assert ("may repeat" in town.ok("import t.csv --yes --map m.toml --allow amount", "Karimov")) == is_doubted


@pytest.mark.parametrize("name", ["анаша (трава)", "анаша сушеная", "quritilgan anasha"])
def test_anasha_that_is_described_as_a_herb_is_asked_about(name):
    def choose_herb(_question, options):
        return next((index for index, option in enumerate(options) if "cannabis" in option.lower()), 0)

    for items in (f"{name} 20 г", [{"substance": name, "amount": "20", "unit": "g"}]):
        assert fit(type_schema("seizure"), {"items": items}, NOW_MS, choose_herb)["items"][0]["substance"] == "cannabis"
        with pytest.raises(UsageError):
            fit(type_schema("seizure"), {"items": items}, NOW_MS)


def test_mass_without_that_of_the_packaging_is_net():
    (drug,) = with_qualifiers(fit(type_schema("seizure"), {"items": "опий 15 г без учета веса упаковки"}, NOW_MS))[
        "items"
    ]
    assert (drug["amount"], drug.get("qualifiers")) == ("15", None)


@pytest.mark.parametrize(
    ("target", "plate"),
    [
        ("50 D 426/427 EA", "50D426EA"),
        ("50D426/7EA", "50D426EA"),
        ("50 D 466 EA/EB", "50D466EB"),
        ("50 D 466 EA (или EB)", "50D466EB"),
        ("50 D 466 EA / 01 A 123 BC", ""),
        ("50 D 466 EA / Nexia", ""),
    ],
)
def test_plate_with_two_possible_parts_is_doubted(target, plate):
    assert describe_target(target).doubt.partition(" is not compared")[0] == plate


def test_comparison_in_signs_is_not_answered_by_a_chance_match(town):
    town.ok("add seizure seized_at=2026-03-10 region=Buxoro 'items=опий 1,5 кг брутто'", "Karimov")
    for query in ("опий 1-5 кг", "опий > 1.5 кг", "опий 5 гр"):
        assert "cannot compare" in town.refused(f"find '{query}'")


def test_moisture_is_no_purity():
    assert parse_item_line("героин порошок 500 г 12%")["purity_pct"] == "12"
    with pytest.raises(UsageError):
        parse_item_line("героин порошок 500 г влажный 12%")


def test_misspelt_day_is_not_offered_to_be_dropped():
    with pytest.raises(UsageError):
        fit(type_schema("seizure"), {"seized_at": "12:10 у поста вчира"}, NOW_MS, lambda _question, _options: 1)


def test_program_is_told_the_times_that_it_may_have_meant():
    with prompting(Unattended()), pytest.raises(UsageError, match=r"-13.02:00.*-14.02:00|-14.02:00.*-13.02:00"):
        fit(type_schema("seizure"), {"seized_at": "вчера в 2 часа ночи"}, NOW_MS)


def test_matches_of_an_amount_as_text_are_not_passed_off_as_a_comparison(town):
    town.ok("add seizure seized_at=now region=UZ-SU items='героин 1,5 кг'", "Karimov")
    assert "cannot compare amounts" in town.ok("find героин 5 кг")
    assert "cannot compare amounts" not in town.ok("find героин Сурхандарья")


def test_writer_is_told_that_a_part_of_the_day_is_no_hour(town):
    line = "add seizure region=UZ-SU items='опий 5 г' seized_at="
    assert town.ok(f"{line}'вчера вечером'", "Karimov").count("only the day counts") == 1
    assert "only the day counts" not in town.ok(f"{line}'вчера в 9 вечера'", "Karimov")


def test_doubted_town_is_no_position(town):
    line = "add seizure region=UZ-SU items='опий 5 г' seized_at=now position=Термез?"
    assert "doubtful" in town.refused(line, "Karimov")


@pytest.mark.parametrize(("target", "doubt"), [
    ("01A123B", "no known shape"), ("+998 90 123 45 6", "no known shape"), ("oq AG 1234 BH", "no known shape"),
    ("Camry 70 123 ABC 02", "123ABC02 is not compared"), ("Собировы Анвар и Ботир", "Ботир is not compared"),
    ("40 Д 318 РС", "Latin letters"),
])  # fmt: skip
def test_sender_is_warned_of_a_target_that_cameras_may_miss(target, doubt):
    assert doubt in describe_target(target).doubt


@pytest.mark.parametrize(
    "target", ["34 KRS 226", "AB 1234567", "VIN XWB3L32EDCA123456", "MSKU 1234567", "10 B 555 CA 01 A 123 BC"]
)
def test_usual_number_is_not_doubted(target):
    assert describe_target(target).doubt == ""


@pytest.mark.parametrize(("target", "left_out"), [
    ("Camry 70 AG 1234 BH", "AG1234BH"), ("Wang Lei, 80 F 404 FA", "Wang Lei"), ("Li Wei 01A123BC", "Li Wei"),
])  # fmt: skip
def test_sender_is_told_of_a_plate_or_foreign_name_that_will_not_be_wanted(target, left_out):
    assert left_out in " ".join(describe_target(target))
