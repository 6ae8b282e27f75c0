"""Phrases are made of parts whose meaning is known. Each gives its right value or a question, and no number is idle."""

import json
import re
from datetime import datetime, timedelta
from decimal import Decimal
from importlib.resources import files
from itertools import permutations
from pathlib import Path
from random import Random

import pytest

from keys.errors import UsageError
from ledger.records.qualifiers import with_qualifiers
from ledger.search.language.misread_words import refuse_misread_words
from node.app.forms.coordinates import read_coordinate, read_coordinates
from node.app.forms.end_times import parse_end
from node.app.forms.fields import removed_fields
from node.app.forms.item_lines import parse_item_line
from node.app.forms.normalize import record_filler
from node.app.forms.plates import take_plate_words
from node.app.forms.questions import questions_of
from node.app.forms.regions import place_of
from node.app.records.field_edits import changes
from node.app.records.show import displayed_fields
from node.app.tables.column_formats import Column
from node.app.tables.headers.header_names import drug_named, judge_drug_column, match_name, split_unit
from node.app.tables.propose_map import proposed
from protocol.schema import record_problems
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town
from tests.support.typed_seizure import ITEM, NOW, OWNER, nobody

SEEDS = [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 30))]
DRUGS = {"героин": "heroin", "geroin": "heroin", "гашиш": "hashish", "marixuana": "cannabis", "opium": "opium"}
DRUG_PARTS = {
    "{}": (), "{} белого цвета": (), "o‘ziga xos hidli {}": (), "{}?": ("suspected",), "{} (?)": ("suspected",),
    "похожее на {}": ("suspected",), "{} hidli modda": ("suspected",), "вещество с резким запахом {}": ("suspected",),
    "{} emas": None, "не {}": None, "{} ошибочно": None, "{} нет": None,
}  # fmt: skip
UNITS = {"г": 1, "gr": 1, "кг": 1000, "kg": 1000}
AMOUNT_PARTS = {
    "{}": (), "весом {}": (), "{} нетто": (), "{} без пакета": (), "около {}": ("approximate",),
    "{} брутто": ("gross",), "{} с пакетом": ("gross",), "paketi bilan {}": ("gross",), "{} с половиной": None,
    "{} на глаз": ("approximate",), "{} с бумагой": ("gross",),
}  # fmt: skip
# "{n}" is a number of packages. The value says whether the amount is then known to be that in all of them.
PACKAGE_PARTS = {
    "{item}": True, "{n} пакета, всего {item}": True, "{n} ta paket, jami {item}": True, "{item} в {n} пакетах": True,
    "{n} пакета {item}": False, "{item} {n} упаковки": False, "{item} ({n} свертка)": False, "{item} x {n}": False,
    "{n} пакета по {item}": False, "всего {n} пакета {item}": False, "{item}, jami {n} ta paket": False,
    "двадцать пакетов {item}": False, "в {n} пакетах, в пакете {item}": False,
}  # fmt: skip
DAYS = {"14.03.2026": "2026-03-14", "14 марта": "2026-03-14", "2026-yil 5-may": "2026-05-05", "вчера": "2026-12-17"}
CLOCKS = {
    "в 22:40": "22:40", "13-45": "13:45", "soat 17.05 da": "17:05", "в 9 часов вечера": "21:00", "в 6 утра": "06:00",
    "в 10 часов 5 минут": "10:05", "в 10-11 часов": None, "22-23": None, "в 12 часов ночи": None, "в 3 часа": None,
    "в 22:40 мск": None, "с 10 до 11": None, "в 15 часов с половиной": None, "не в 22:40": None, "22:40 emas": None,
}  # fmt: skip


def read(field, text, choose=nobody, type_name="seizure"):
    """Return what is signed for a text, or None for a question or a refusal."""
    given = {"seized_at": "2026-03-14 22:40", "region": "UZ-SU", "items": [ITEM]}
    given = given if type_name == "seizure" else {"names": "Olimov Aziz"}
    try:
        record = record_filler(type_name, OWNER, NOW, choose, typed=True, keep=lambda _text: None)(
            given | {field: text}
        )
    except UsageError:
        return None
    return None if record_problems(type_name, record) else with_qualifiers(record)[field]


def read_items(text, choose=nobody):
    items = read("items", text, choose)
    return items and [(item["substance"], Decimal(item["mass_g"]), {*item.get("qualifiers", ())}) for item in items]


def agree(question, options):
    """Answer as a person who accepts whatever is proposed."""
    return len(options) - 1 if "Is that right?" in question else nobody(question, options)


def make_item(random, name):
    """Return a text, its value or None if it must be asked about, and its number of packages."""
    drug, amount, packages = (random.choice([*parts]) for parts in (DRUG_PARTS, AMOUNT_PARTS, PACKAGE_PARTS))
    number, unit, count = random.randrange(11, 400), random.choice([*UNITS]), random.randrange(2, 9)
    halves = [drug.format(name), amount.format(f"{number} {unit}")]
    text = packages.format(item=" ".join(halves if random.random() < 0.7 else halves[::-1]), n=count)
    if None in (DRUG_PARTS[drug], AMOUNT_PARTS[amount]) or not PACKAGE_PARTS[packages]:
        return text, None, count
    return text, (DRUGS[name], number * UNITS[unit], {*DRUG_PARTS[drug], *AMOUNT_PARTS[amount]}), count


def list_changed(text, declared=()):
    """Yield the text with each of its numbers changed in turn, apart from the `declared` ones."""
    for number in re.finditer(r"\d+", text):
        if int(number[0]) not in declared:
            yield f"{text[: number.start()]}{int(number[0]) - 1:0{len(number[0])}}{text[number.end() :]}"


@pytest.mark.parametrize("seed", SEEDS)
def test_joined_amounts_give_their_value_or_a_question(seed):
    random, read_count = Random(seed), 0
    for _ in range(400):
        names = random.sample(["героин", "гашиш", "marixuana", "opium"], random.choice([1, 1, 1, 2, 3]))
        texts, values, counts = zip(*(make_item(random, name) for name in names), strict=True)
        text = random.choice(["; ", ", ", " и "]).join(texts)
        assert read_items(text, agree) in (None, [*values]), text
        if (items := read_items(text)) is not None:
            read_count += 1
            assert all(read_items(changed) != items for changed in list_changed(text, counts)), text
    assert read_count > 20


@pytest.mark.parametrize("seed", SEEDS)
def test_total_or_second_mass_of_a_drug_is_never_one_more_lot(seed):
    random = Random(seed)
    for _ in range(40):
        name, grams = random.choice([*DRUGS]), random.sample(range(11, 400), random.choice([2, 3]))
        lots, separator = [f"{name} {mass} г" for mass in grams], random.choice(["; ", ", ", "\n"])
        if len(grams) == 2 or abs(2 * max(grams) - sum(grams)) > max(grams) / 20:  # else it may be a rounded total
            assert [mass for _code, mass, _qualifiers in read_items(separator.join(lots))] == grams
        extra = random.choice(["{} {} г", "итого {} {} г", "jami {} {} gr", "{} общим весом {} г", "{} {} г брутто"])
        lots.insert(random.choice([0, len(lots)]), extra.format(name, sum(grams) + 7 * ("брутто" in extra)))
        assert read_items(separator.join(lots)) is None, lots


@pytest.mark.medium
def test_joined_times_give_their_value_or_a_question():
    for day, clock, pattern in (
        (d, c, p) for d in DAYS for c in CLOCKS for p in ("{0} {1}", "{1}, {0}", "{0} {1} у КПП")
    ):
        text, expected = pattern.format(day, clock), f"{DAYS[day]}T{CLOCKS[clock]}:00+05:00"
        assert read("seized_at", text, agree) in (None, expected), text
        if (time := read("seized_at", text)) is not None:
            assert all(read("seized_at", changed) != time for changed in list_changed(text)), text
        else:
            assert pattern != "{0} {1}" or CLOCKS[clock] is None, text


@pytest.mark.parametrize(
    ("field", "text"),
    [
        ("items", "4 упаковки Лирика 300 мг"), ("items", "упаковка Лирика 300 мг"), ("items", "Лирика 300 мг таблетки"),
        ("items", "в 30 флаконах тропикамид 10 мл"), ("items", "героин 2 кг; опий 1 кг; итого 3 кг"),
        ("items", "героин 2 кг; героин 2000 г"), ("items", "non heroin 5 g"), ("items", "героин 5 г дважды"),
        ("items", "всего 4 упаковки Лирика 300 мг"), ("items", "трамадол-225 таблетки"),
        ("items", "Лирика 300, капсулы"), ("items", "героин 5 г, нет"),
        ("region", "Согдийская область, Зафарабад"),
        ("region", "Туркестанская область, Гулистан"), ("seized_at", "вчера в 10:00 по Москве"),
        ("items", "героин 1 кг, без упаковки 950 г"), ("items", "героин 1 кг брутто 950 г"),
        ("items", "героин 1 кг, 950 г нетто"), ("items", "№2 250 г героина"), ("items", "geroin 5 grammlik paketlar"),
        ("items", "тропикамид 10 мл флаконы"), ("items", "прегабалин капсулы 0,3 г"),
        ("items", "Лирика 0,3 г 1 упаковка"), ("items", "вещества, похожие на героин 5 г и опий 3 г"),
        ("items", "брутто: героин 5 г; опий 3 г"), ("items", "героин 5 г, опий 3 г, вес брутто"),
        ("items", "гашиш 5 г, возможно, кокаин 3 г"), ("items", "гашиш 5 г, примерно, 3 г кокаина"),
        ("items", "героин 5 г, порошок белого цвета, похожий на кокаин, 3 г"), ("items", "героин 0 250 г"),
        ("items", "героин 05 г"), ("items", "героин брутто 1 кг 950 г нетто"), ("items", "героин 2 кг 350 г опия"),
        ("items", "героин общим весом 105 г с 2 пакетами"), ("vehicles", "80B456CA непричастен"),
        ("items", "героин 1О г"), ("items", "пакет 1 250 г героина"), ("items", "героин 5 г (вес упаковки)"),
        ("items", "героин в 50 кг мешке"), ("items", "героин 5 г на пакет"),
        ("items", "героин 2 кг; героин 1 кг; всего обнаружено 3 кг порошка"), ("items", "tramadol 10 talik pachka"),
        ("items", "tramadol 20 tabletka; lirika 10 tabletka; barchasi 30 tabletka"), ("items", "лирика капсулы 300"),
        ("items", "лирика 300 упаковка"), ("items", "geroindek kukun 5 g"), ("items", "героин 5 г + 1 пакет"),
        ("items", "трамадол 20 таблеток; еще 10 таблеток"), ("items", "героин 5 г; уничтожено 2 г порошка"),
        ("items", "марихуана 5 кг; марихуана высушенная 1 кг"), ("items", "Лирика 300 мг"),
        ("items", "героин 5 г, в упаковке героин 7 г"), ("items", "клоназепам 2 мг"), ("items", "гашиш 5 г за штуку"),
        ("items", "2 мешка марихуаны общим объемом 50 л"), ("items", "гашиш 3 куска 15 г"),
        ("region", "Казахстан с. Гулистан"), ("region", "Tojikiston hududi, Guliston shahri"),
        ("region", "Кыргызстан село Каракуль"), ("seized_at", "вчера в 20-09 часов"), ("seized_at", "в 10:00 на днях"),
        ("seized_at", "10:00 Bishkek vaqtida"), ("vehicles", "30B456CA dan boshqa"),
        ("items", "трамадол в ампулах 5 шт"), ("items", "лирика упаковка 3 шт"), ("items", "лирика 2 коробки капсул"),
        ("items", [{"substance": "трамадол (блистеры)", "amount": "3", "unit": "шт", "form": "tablet"}]),
        ("region", "пос. Зафарабад Республики Таджикистан"), ("region", "Южный Казахстан, Гулистан"),
        ("items", "героин 2 пакета и опий 3 пакета общим весом 50 г"), ("items", "трамадол 2к таб"),
        ("items", "гашиш сверток 1 250 г"), ("items", "гашиш 120 150 г"), ("items", "габапентин 600 мг"),
        ("items", "трамадол 1 пачка 3 таблетки"), ("items", "опий 2 кг; опий 500 г; опий 2,5 кг; опий 40 г"),
        ("region", "Худжанд, Гулистан"), ("region", "ЮКО, Сырдарья"), ("seized_at", "вчра на посту 09:10"),
        ("region", "Таджикистан Зафарабадский район трасса М34"), ("items", "героин 5 г отр."),
        ("region", "Tojikiston Respublikasi Guliston shahri chegara posti"),
        ("vehicles", "34 ABC 123 emas"), ("vehicles", "не 34 ABC 123"), ("vehicles", "AB 1234 emas"),
        ("items", "героин в 5 пакетах, в пакете 2 г"), ("items", "2 qutida tramadol, qutida 20 tabletka"),
        ("items", "Лирика в 4 упаковках (14 капсул в упаковке)"), ("items", "героин, общий вес свертков 20 г"),
        ("items", "героин нетто 12 г брутто 10 г"), ("items", "трамадол 3 пачки, в пачке всего 20 таблеток"),
        ("items", "героин в 5 пакетах * 2 г"), ("items", "гашиш в 5 кусках, кусок 2 г"),
        ("items", "героин, вес 1 свертка 0,5 г"), ("items", "geroin, bitta paket og'irligi 2 g"),
        ("items", "героин расфасованный, 1 пакетик 0,5 г"), ("items", "geroin kukun 5 g manfiy"),
        ("items", "гашиш, масса одной плитки 100 г"), ("suspects", "Sobirov Anvar emas"),
        ("suspects", "не Каримов Олим"),
        ("items", "героин + пакет 50 г"), ("items", "geroin 5 g o'nlab paket"), ("seized_at", "сегодня ночью в 23:30"),
        ("items", "сверток весом 1 кг, 950 г героина"), ("vehicles", "Нексия 30 B 456 CA ни при чем"),
        ("items", "гашиш 5 г, столько же дома"), ("items", "гашиш 5 г в среднем"),
        ("items", "опий 5 г, в 3 пакетах, в пакете героин 2 г"),
        ("items", "анаша 40 г; итого марихуана 40 г"), ("vehicles", "Nexia 80 K 422 MA (?)"),
        ("vehicles", "80 K 426 MA ga o'xshash"),
        ("items", "морфин 0,01 г в 5 ампулах"), ("items", "трамадол в 3 блистерах (10 таблеток)"),
        ("seized_at", "март 25 г."), ("seized_at", "20.11 - 21.11"), ("seized_at", "20.11, 21.11"),
        ("seized_at", "20.06.2025 - 21.06"), ("items", "трамадол таблетки №20"),
        ("seized_at", "пару часов назад"), ("seized_at", "вчера ночью"), ("seized_at", "вчера в 2 часа ночи"),
        ("seized_at", "прошлой ночью в 2:00"), ("seized_at", "в ночь с 10 на 15 марта в 2:00"),
        ("vehicles", "01 A 123 BC emas, 01 A 128 BC"), ("vehicles", "01 A 123 BC не тот"), ("vehicles", "01 A 123 BC?"),
        ("vehicles", "не Nexia 01 A 123 BC"), ("region", "Таджикистан, г. Гулистан"), ("region", "РТ, г. Гулистан"),
        ("region", "Tojikiston Respublikasi Guliston shahri"), ("region", "Гулистан (Таджикистан)"),
    ],
)  # fmt: skip
def test_no_guess_is_signed_or_proposed(field, text):
    assert read(field, text, agree) is None


@pytest.mark.parametrize("text", ["героин грязный вес 105 г", "героин 105 г со скотчем", "героин, вес в пакете 105 г"])
def test_mass_with_its_wrapping_is_gross(text):
    assert read_items(text) == [("heroin", 105, {"gross"})]


def test_naming_the_drug_does_not_make_the_amount_in_each_packet_a_total():
    assert read_items("героин в пакетиках по 2 г", lambda _question, _options: 0) is None


def test_correction_adds_no_total_as_a_lot():
    with pytest.raises(UsageError, match="may repeat the others"):
        changes("seizure", ["items+=итого героин 7 г"], {"items": read("items", "героин 5 г; героин 2 г")})


@pytest.mark.parametrize(
    ("query", "cause"),
    [
        ("героин не в мае", "leave something out"),
        ("опий вчера вечером", "since:"),
        ("кокаин 2 декабря в 10 часов", "since:"),
    ],
)
def test_search_that_misreads_a_period_does_not_say_that_nothing_is_on_record(query, cause):
    with pytest.raises(UsageError, match=cause):
        refuse_misread_words(query)


def test_time_that_is_days_ago_is_approximate():
    assert [read("seized_at", text).endswith("[approximate]") for text in ("2 дня назад", "час назад")] == [True, False]


def test_uzbek_hour_needs_no_word_for_hour():
    assert {read("seized_at", text)[:16] for text in ("kecha kechqurun 8 da", "kecha 20 da")} == {"2026-12-17T20:00"}


def test_person_can_say_what_a_number_means():
    def choose_last(question, options):
        return len(options) - 1 if "form" not in question else nobody(question, options)

    assert read_items("3 пакета героина 15 г", choose_last) == [("heroin", 15, set())]
    assert len(read_items("героин 2 кг; героин 1 кг; героин 3 кг", choose_last)) == 3
    assert read("seized_at", "14.03.2026 10-11", choose_last) == "2026-03-14T10:00:00+05:00 [approximate]"
    assert read("seized_at", "14.03.2026 10-11", lambda _question, _options: 0) == "2026-03-14T10:11:00+05:00"
    assert read("seized_at", "14.03.2026 10:30-11:00", lambda _question, _options: 0).endswith("[approximate]")
    assert read("seized_at", "вчера ночью", choose_last)[:10] == "2026-12-18"
    for text in ("kecha tunda 2 da", "вчера ночью в 2"):
        assert read("seized_at", text, choose_last)[:16] == "2026-12-18T02:00"


@pytest.mark.parametrize(
    ("text", "region"),
    [
        ("Таш. обл.", "UZ-TO"),
        ("Tojikiston bilan davlat chegarasi, Sariosiyo tumani", "UZ-SU"),
        ("Tosh.vil., Chirchiq", "UZ-TO"),
        ("у границы с Таджикистаном, Сариасийский район", "UZ-SU"),
    ],
)
def test_region_is_read(text, region):
    assert read("region", text) == region


@pytest.mark.parametrize(
    ("text", "date"),
    [("09.11.1982 г.р.", "1982-11-09"), ("1985 года рождения", "1985"), ("born 5 July 1975", "1975-07-05"),
     ("39.11.1982 г.р.", None), ("1982 или 1983 г.р.", None)],
)  # fmt: skip
def test_date_of_birth_may_have_its_words(text, date):
    assert read("date_of_birth", text, type_name="person") == date


@pytest.mark.parametrize(
    "text",
    [
        "37°13'30\"N 67°16'30\"E", "37°13′30″ с. ш., 67°16′30″ в. д.", "N 37 13.5 E 67 16.5", "E67.275 N37.225",
        "37°13,5' 67°16,5'", "https://www.google.com/maps/@37.225,67.275,9z", "geo:37.225,67.275",
        "https://yandex.uz/maps/?ll=67.275%2C37.225&z=9", "https://www.openstreetmap.org/#map=9/37.225/67.275",
        "https://www.google.com/maps/place/X/@9.9,9.9,9z/data=!3d37.225!4d67.275",
    ],
)  # fmt: skip
def test_position_is_read_with_every_number(text):
    assert read_coordinates(text) == ("37.225", "67.275")
    for changed in list_changed(text.replace("%2C", ","), declared=(9, 3, 4)):
        assert read_coordinates(changed) != ("37.225", "67.275"), changed


@pytest.mark.parametrize(
    "text",
    ["37°61'N 67°16'E", "N37.2 N67.2", "37.22 67.27 15", "38,41", "https://maps.app.goo.gl/abc",
     "https://www.google.com/maps/place/Termez/@37.2,67.2,9z", "https://google.com/maps/!3d37.1!4d67.1!3d37.2!4d67.2",
     "https://www.google.com/maps/dir/37.1,67.1/37.2,67.2/@37.15,67.15,9z"],
)  # fmt: skip
def test_unclear_position_is_refused(text):
    with pytest.raises(UsageError):
        read_coordinates(text)


def test_one_coordinate_must_have_its_own_hemisphere():
    assert [read_coordinate("37°13'30\"N", name) for name in ("latitude", "longitude")] == ["37.225", None]


@pytest.mark.parametrize(
    ("query", "advice"),
    [
        ("героин больше 1 кг", "amounts, search for: substance:heroin"), ("geroin 1 kgdan ortiq", "substance:heroin"),
        ("опий 1-5 кг since:2026", "since:2026 substance:opium"), ("опий кроме Сурхандарьи", "UZ-SI,UZ-TK"),
        ("opiy Surxondaryodan tashqari", "UZ-SI,UZ-TK"), ("гашиш не в Навои", "UZ-NG,UZ-QA"),
        ("героин больше килограмма", "substance:heroin"), ("героин более двух кг", "substance:heroin"),
        ("24,35 кг", "type:seizure"),
    ],
)  # fmt: skip
def test_search_gets_the_filter_for_words_that_it_does_not_understand(query, advice):
    with pytest.raises(UsageError, match=advice):
        refuse_misread_words(query)


@pytest.mark.parametrize("query", ["героин под сиденьем", "сумка 2 кг", "опий до 2025 г", '"опий кроме Навои"'])
def test_other_words_are_only_text(query):
    assert refuse_misread_words(query) is None


def test_items_and_their_parts_can_be_removed():
    fields = {"items": [{"a": 1, "b": 2}, {"a": 3}, {"a": 4}], "handling": {"tlp": "RED"}}
    assert removed_fields(["items[1]", "items[2]", "items[0].b"], fields) == {"items": [{"a": 1}]}
    assert removed_fields(["handling.tlp", "place"], fields) == {"handling": None, "place": None}
    with pytest.raises(UsageError, match="no such item"):
        removed_fields(["items[3]"], fields)


@pytest.mark.parametrize(
    ("name", "amount"),
    [
        ("Лирика капсулы", "300 мг"),
        ("Лирика (4 упаковки)", "300 мг"),
        ("тропикамид (30 флаконов)", "10 мл"),
        ("geroin (tasdiqlanmadi)", "10 г"),
        ("героин (тест отрицательный)", "10 г"),
    ],
)
def test_count_or_denial_in_the_cell_of_a_drugs_name_is_not_signed_away(name, amount):
    assert read("items", [{"substance": name.split()[0], "amount": amount, "form": "unspecified"}]) is not None
    assert read("items", [{"substance": name, "amount": amount, "form": "unspecified"}]) is None


@pytest.mark.parametrize(
    ("field", "text"),
    [
        ("items", "тропикамид 10 мл во флаконах"),
        ("region", "Респ. Тадж., Зафарабад"),
        ("region", "Кирг., с. Учкурган"),
        ("vehicles", "80B456CA вместо 80B465CA"),
        *(("seized_at", f"{words} 9:30") for words in ("вчера после ужина в", "dushanbada", "пн", "позовчера")),
    ],
)
def test_abbreviation_or_slip_leads_to_no_proposal(field, text):
    assert read(field, text, agree) is None


def test_count_of_vials_is_no_part_of_the_drugs_name():
    assert read("items", "тропикамид 30фл. 10 мл", lambda _question, _options: 0) is None


@pytest.mark.parametrize(
    ("text", "qualifier"),
    [
        ("вещество с характерным запахом (марихуана) 20 г", "suspected"),
        ("marixuanaga o'ziga xos hidli modda 20 g", "suspected"),
        ("похоже на героин 20 г", "suspected"),
        ("geroin bo'lishi mumkin 20 g", "suspected"),
        ("опий (по запаху) 20 г", "suspected"),
        ("героин (с упак.) 20 г", "gross"),
        ("taxminan geroin 20 g", "suspected"),
        ("героин 20 г под вопросом", "suspected"),
        ("героин 20 г с весом упаковки", "gross"),
        ("героин 20 г с лишним", "approximate"),
        ("героин от 20 г", "approximate"),
        ("o'ziga xos nasha hidli modda 20 g", "suspected"),
        ("героин масса в полиэтиленовом пакете 20 г", "gross"),
        ("героин 20 г с п/э пакетом", "gross"),
        ("героин 20 г с рваным пакетом", "gross"),
        ("nasha hidi bor modda 20 gr", "suspected"),
        ("героин 20 г (в т.ч. упаковка)", "gross"),
        ("героин (предпол.) 20 г", "suspected"),
        ("героин 20 г+", "approximate"),
        ("вещество цвета гашиша 20 г", "suspected"),
        ("geroin ko'rinishidagi modda 20 g", "suspected"),
    ],
)
def test_doubt_or_wrapping_qualifies_the_item(text, qualifier):
    [(_drug, grams, qualifiers)] = read_items(text, agree)
    assert (grams, qualifier in qualifiers) == (20, True)


@pytest.mark.parametrize(
    "query",
    [
        "gashish kamida 100 g",
        "gashish 100 grammdan yuqori",
        "гашиш тяжелее килограмма",
        "гашиш -Навои",
        "гашиш в других областях",
        "крупные партии гашиша",
        "гашиш с понедельника",
        "kechagi gashish",
        "гашиш осенью",
        "гашиш около килограмма",
        "gashish uch kilo",
        "гашиш на прошлых выходных",
        "гашиш до 500",
        "гашиш 100-500",
        "gashish Xorazmsiz",
        "гашиш >40",
        "гашиш вчера и сегодня",
        "gashish dekabr boshida",
        "предположительно гашиш",
        "гашиш 70 грамм",
        "гашиш от килограмма",
        "gashish bir kilodan katta",
        "substance:hashish больше килограмма",
        "гашиш полкило и больше",
    ],
)
def test_further_comparisons_get_the_filter(query):
    with pytest.raises(UsageError, match="substance:hashish"):
        refuse_misread_words(query)


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("items", "опий в 4 бутылках объемом 1,5 л"),
        ("items", "марихуана в банке объемом 3 л"),
        ("items", "героин в пакетах, 1 пакет 5 г"),
        ("items", "героин, вес упаковки 12 г"),
        ("items", "героиноподобный порошок 12 г"),
        ("items", "geroinmas 12 g kukun"),
        ("items", "geroin, qadoq og'irligi 14 g"),
        ("items", "50 kg lik qopda marixuana"),
        ("items", "Лирика капсулы массой 300 мг"),
        ("items", "Лирика 300 в капсулах"),
        ("items", "Tramadol 225 tabletkalari"),
        ("items", [{"substance": "героин (в каждом из 3 свертков)", "amount": "5 г", "form": "powder"}]),
        ("region", "РТ г. Гулистан"),
        ("region", "с. Учкурган КР"),
    ],
)
def test_capacity_strength_or_place_abroad_is_not_signed_as_the_value(field, value):
    assert read(field, value) is None


def test_time_with_a_point_follows_a_part_of_the_day():
    assert read("seized_at", "14.03.2026 вечером 9.30") == "2026-03-14T21:30:00+05:00"


def test_header_that_calls_its_drugs_suspected_qualifies_each(town):
    Path("t.csv").write_text("Дата;Область;Предполагаемое вещество;Вес, г\n13.04.2026;Бухара;героин;250\n")
    town.ok("import t.csv --yes", "Karimov")
    assert "suspected" in town.ok("stats")


@pytest.mark.parametrize(
    "weights", [("Вес брутто, кг", "гр"), ("Вес изъятого вещества, кг", "Вес изъятого вещества, гр")]
)
def test_kilograms_and_grams_are_never_rivals(weights):
    proposal = proposed("seizure", ["Дата", "Область", "Вид", *weights])
    [amount] = [source for source in proposal.map.sources if source.field.endswith("amount")]
    assert (*amount.columns, amount.grams) == weights
    assert {guess.columns for guess in proposal.guesses} <= {weights[:1]}


@pytest.mark.medium
def test_packages_return_from_our_unodc_table_as_packages(town):
    town.ok("add seizure seized_at=2026-03-14 region=UZ-SU items='Лирика 4 упаковки'", "Karimov")
    town.ok("export unodc.csv --format unodc")
    Path("later.csv").write_text(Path("unodc.csv").read_text().replace("2026", "2025"))
    town.ok("import later.csv --yes", "Karimov")
    assert [row["fields"]["items"][0]["unit"] for row in town.json("find type:seizure")["hits"]] == ["package"] * 2


def test_two_masses_of_an_exhibit_are_not_added(town):
    assert "950" in town.refused("add evidence exhibit_no=1 object=bag net_mass_g='1 кг, 950 г нетто'", "Karimov")


def test_brackets_after_a_stated_mass_are_read_too():
    assert parse_item_line("героин порошок 2 пакета = 500 г (брутто)")["qualifiers"] == ["gross"]
    with pytest.raises(UsageError, match="каждый"):
        parse_item_line("героин порошок 2 пакета = 50 г (каждый)")


def test_question_about_a_drug_says_which_words_will_not_count():
    questions = []
    read("items", "типа героин 5 г порошок", lambda question, _options: questions.append(question) or 0)
    assert "«типа» will then not count, and the drug is signed as certain" in questions[0]


@pytest.mark.parametrize(("grams", "is_signed"), [("5", False), ("15", True)])
def test_mass_of_one_packet_in_the_column_of_totals_is_doubted(grams, is_signed):
    drug = {"substance": "опий (3 свертка по 5 г)", "amount": grams, "unit": "g", "form": "unspecified"}
    assert (read("items", [drug], lambda _question, _options: 0) is not None) == is_signed


def test_colour_of_a_drug_is_no_doubt_and_a_new_drug_is_no_remark():
    text = "вещество темного цвета гашиш 5 г; ацетилфентанил 2 г порошок"
    assert read_items(text) == [("hashish", 5, set()), ("asetilfentanil", 2, set())]


@pytest.mark.parametrize("text", ["героин и опий 5 г", "героин кило 200 г", "героин в 10 пакетах 5 г/пакет"])
def test_naming_the_drug_or_unit_drops_nothing(text):
    assert read_items(text, lambda _question, _options: 0) is None


def test_later_hour_of_today_is_not_last_year():
    assert read("seized_at", "18.12 18:30")[:16] == "2026-12-18T18:30"


@pytest.mark.parametrize(
    "remark", ["вес с упаковкой", "экспертизой не подтверждено", "в каждом из 10 свертков", "по 250 г"]
)
def test_import_says_that_a_qualifier_among_the_remarks_does_not_count(town, remark):
    Path("t.csv").write_text(f"Дата;Область;Вещество;Вес, г;Примечание\n13.04.2026;Бухара;героин;250;{remark}\n")
    assert f"{remark}: the remark" in town.ok("import t.csv --dry-run --allow amount", "Karimov")


def test_cigarette_pack_makes_no_plants_of_tablets():
    [drug] = read("items", "трамадол 10 шт в пачке от сигарет")
    assert (drug["amount"], drug["unit"], drug["form"]) == ("10", "tablet", "tablet")


@pytest.mark.parametrize("text", ["гашиш 3 куска общим весом 45 г", "3 bo'lak gashish jami 45 gr"])
def test_count_of_pieces_beside_a_total_is_read(text):
    assert read_items(text) == [("hashish", 45, set())]


def test_denied_drug_is_not_offered():
    drug = {"substance": "героин (не подтвердился)", "amount": "5 г", "form": "powder"}
    assert read("items", [drug], lambda _question, _options: 0) is None


def test_tablets_keep_both_their_number_and_their_total_mass():
    [drug] = read("items", "трамадол 20 таблеток общим весом 8,5 г")
    assert (drug["amount"], drug["unit"], drug["mass_g"]) == ("20", "tablet", "8.5")


def test_grass_in_which_a_drug_lay_is_not_its_form():
    assert read("items", "героин 5 г в траве")[0]["form"] == "unspecified"


def test_drug_stays_suspected_beside_a_conflict_about_another(town):
    seizure = town.json("add seizure seized_at=now region=UZ-SU items='opium 5 g; heroin? 3 g'", "Karimov")["ids"][0]
    town.carry("mia-hq", "imt-4")
    town.ok(f"fix {seizure} items[0].amount=6", "Karimov")
    town.ok(f"fix {seizure} items[0].amount=7", "Yusupov", "imt-4")
    town.carry("imt-4", "mia-hq")
    [drug] = displayed_fields(town.json(f"show {seizure}"))["items"]
    assert (drug["substance"], drug.get("qualifiers")) == ("heroin", ["suspected"])


def test_total_that_is_given_as_an_item_of_its_own_is_asked_about(town):
    items = "items[0]='опий 7 г порошок' items[1]='опий 8 г порошок' items[2]='итого опий 16 г порошок'"
    with answering("yes", "no"):
        assert "may repeat the others" in town.refused(f"add seizure seized_at=now region=UZ-SU {items}", "Karimov")


@pytest.mark.parametrize(
    ("text", "qualifiers"),
    [
        ("героин ориентировочно 50 г", "approximate"),
        ("героин 50 г (ориентировочно)", "approximate"),
        ("героин, вес предположительно 50 г", "approximate"),
        ("героин предполагаемый вес 50 г", "approximate"),
        ("героин предположительно 50 г", "suspected"),
        ("порошок, ориентировочно героин, весом 50 г", "suspected approximate"),
        ("50 g oq kukun, geroin taxminan", "suspected approximate"),
        ("героин, предварительно 50 г", "suspected approximate"),
    ],
)
def test_word_of_doubt_qualifies_what_it_stands_beside(text, qualifiers):
    assert read_items(text) == [("heroin", 50, {*qualifiers.split()})]


def test_import_warns_of_packages_that_only_a_remark_counts(town):
    Path("t.csv").write_text("Дата;Место;Вид;Вес;Примечание\n07.10.2026;Термез;Лирика;300 мг;4 упаковки\n")
    assert "4 упаковки: the remark" in town.ok("import t.csv --dry-run --allow amount", "Karimov")


@pytest.mark.parametrize("words", ["двацать пакетов", "в кажом", "с хвостиком", "липовый", "xarbirida", "с рюкзаком"])
def test_no_amount_is_proposed_beside_words_that_no_list_has(words):
    assert read_items(f"героин 5 г {words}", agree) is None


@pytest.mark.parametrize("words", ["в носке", "в левом кармане", "под сиденьем", "yukxonada", "hidden in the boot"])
def test_amount_is_proposed_beside_its_hiding_place(words):
    assert read_items(f"героин 5 г {words}", agree) == [("heroin", 5, set())]


def test_region_that_its_writer_doubts_is_asked_about():
    assert read("region", "Навои?") is None


@pytest.mark.parametrize("name", [
    "марихуана с семенами", "марихуана (листья, семена)", "марихуана (с семенами)", "марихуана в синтетическом мешке",
    "sintetik qopda marixuana", "marixuana sintetik qopda", "гашиш в бутылке с маслом", "urug‘li marixuana",
    "кокаин в пасте", "мак в соломе", "nasha topildi", "mahalliy nashani", "афганский герыч", "афганский гироин",
    "листья, семена конопли", "в масле гашиш", "гашиш масляного цвета", "травка",
])  # fmt: skip
def test_words_beside_a_drug_do_not_make_another_of_it(name):
    assert read("items", f"{name} 50 г порошок") is None
    assert read("items", [{"substance": name, "amount": "50 г", "form": "powder"}]) is None


@pytest.mark.parametrize("place", ["Куня-Ургенч", "Ko'hna Urganch", "Бухара, ошибочно"])
def test_place_that_only_contains_an_uzbek_name_has_no_region(place):
    assert read("region", place) is None


@pytest.mark.parametrize(("text", "qualifiers"), [
    ("гашиш 5 г в таре", {"gross"}), ("вещество в виде гашиша 5 г", {"suspected"}),
    ("наркотическое средство в виде гашиша 5 г", set()), ("каннабис в виде смолы 5 г", set()),
    ("nasha smolasi 5 g", set()),
])  # fmt: skip
def test_packaging_and_looks_qualify_a_drug(text, qualifiers):
    assert read_items(text) == [("hashish", 5, qualifiers)]


@pytest.mark.parametrize(("name", "is_read"), [
    ("трамадол (таб.)", False), ("марихуана (кг)", False), ("конопля (кустов)", False), ("nasha (tup)", False),
    ("трамадол (шт)", False), ("трамадол, таблеток", False), ("гашиш (вес в кг)", False), ("героин (пакетов)", False),
    ("трамадол (таблетки)", True), ("героин (в пакете)", True), ("гашиш (грамм)", True),
])  # fmt: skip
def test_unit_beside_a_drug_must_agree_with_that_of_its_column(name, is_read):
    assert bool(read("items", [{"substance": name, "amount": "40", "unit": "g", "form": "unspecified"}])) == is_read


@pytest.mark.parametrize(("mass", "qualifier"), [("около 12 кг", "approximate"), ("12 кг брутто", "gross")])
def test_total_mass_of_plants_may_be_qualified(mass, qualifier):
    assert read_items(f"конопля 45 кустов общим весом {mass}") == [("cannabis", 12000, {qualifier})]


def test_hours_ago_may_be_counted_in_words():
    assert read("seized_at", "три часа назад") == read("seized_at", "3 часа назад") is not None


@pytest.mark.parametrize("words", ["Buxoro noyabr boshida", "изъятия позавчера и вчера", "изъятия в Бухаре осенью"])
def test_loose_period_gets_the_filters_without_a_drug_too(words):
    with pytest.raises(UsageError, match="since: and until:"):
        refuse_misread_words(words)


@pytest.mark.parametrize("text", [
    "трамадол 225,100 таблеток", "лирика 300,14 капсул", "лирика-300,56 шт", "лирика 300.14 капсул",
    "габапентин 400 120 капсул", "gabapentin 400 120 dona", "баклофен 25 100 таблеток", "габапентин 400 капсулы",
    "клоназепам 2 в таблетках", "лирика 300,4 упаковки", "героин св.25 г", "героин 5 г под подозрительным",
    "трамадол 225.100 таблеток",
])  # fmt: skip
def test_strength_or_stray_point_never_joins_an_amount(text):
    assert read("items", text, agree) is None


@pytest.mark.parametrize(("text", "amount", "qualifiers"), [
    ("героин ок.25 г", "25", ["approximate"]), ("героин с упак.25 г", "25", ["gross"]),
    ("geroin 5 g shubha ostida", "5", ["suspected"]), ("героин 2 пакета общ. весом 5 г", "5", None),
    ("клоназепам 2 таблетки", "2", None), ("трамадол 1 200 таблеток", "1200", None),
    ("героин брутто,25 г", "25", ["gross"]),
])  # fmt: skip
def test_abbreviations_and_plain_counts_are_read_at_once(text, amount, qualifiers):
    [drug] = read("items", text)
    assert (drug["amount"], drug.get("qualifiers")) == (amount, qualifiers)


@pytest.mark.parametrize("text", ["ЛСД 200 мкг", "героин или кокаин 5 г"])
def test_no_question_is_asked_that_has_only_wrong_answers(text):
    assert read("items", text, lambda _question, _options: 0) is None


@pytest.mark.parametrize("text", [
    "героин 1 кг 20 г; героин 985 г; героин около 2 кг", "героин 10,25 г; героин 5,13 г; героин 15,4 г",
    "героин около 500 г; героин 470 г", "всего анаша 500 г; марихуана 200 г; марихуана 300 г",
    "всего марихуана 500 г; гашиш 200 г; анаша 300 г",
])  # fmt: skip
def test_rounded_or_leading_total_is_not_one_more_lot(text):
    assert read("items", text) is None


def test_terminal_shows_a_total_mass_and_reads_it_back():
    [question] = [question for question in questions_of("seizure", 0) if question.name == "items"]
    drug = question.read("конопля 12 кустов общим весом 4 кг")
    assert question.read(question.show(drug).replace("12", "13")) == drug | {"amount": "13", "mass_g": "4000"}


@pytest.mark.parametrize(("field", "text"), [
    ("region", "г. Чирчик, Навои"), ("region", "Бекабад, Сырдарья"), ("region", "в 40 км от г. Ташкента"),
    ("region", "Amudaryo qirg'og'i"), ("seized_at", "вчера в 3 часа 20 минут"),
    ("items", "героин 3 пакета, вес героина 150 г"), ("items", "листья конопли 20 шт"),
    ("items", "части растения конопли 12 шт"), ("items", "героин около 1 кг, 980 г"),
    ("items", "прегабалин 42 г 300 мг"), ("seized_at", "10 декабря в 2015"),
    ("seized_at", "kecha soat 3 dan 20 daqiqa o'tganda"), ("seized_at", "вчера в 1 час 20 минут"),
])  # fmt: skip
def test_text_with_two_ordinary_meanings_is_asked_about(field, text):
    assert read(field, text) is None


def test_place_that_is_corrected_to_one_abroad_does_not_keep_its_region():
    with pytest.raises(UsageError):
        place_of("Таджикистан, Пенджикент", nobody, "UZ-BU")


def test_hour_is_approximate_in_uzbek_too():
    assert read("seized_at", "kecha soat 22 ga yaqin") == read("seized_at", "вчера около 22:00") is not None


@pytest.mark.parametrize("label", ["всего", "итого:", "jami", "всего изъято", "в количестве"])
@pytest.mark.parametrize(
    "parts",
    [("Лирика", "300 мг", "4 упаковки"), ("тропикамид", "10 мл", "50 флаконов"), ("Лирика", "0,3 г", "4 пачки")],
)
def test_word_for_a_total_drops_the_packs_only_if_it_stands_between_them_and_the_amount(label, parts):
    _name, dose, packs = parts
    for order in permutations([label, *parts]):
        text = " ".join(order)
        if not (f"{label} {dose}" in text and order.index(packs) < order.index(label)):
            assert read("items", text) is None, text


def test_night_of_a_weekday_has_two_dates():
    assert read("seized_at", "в четверг ночью в 2:00") is None


def test_time_ago_may_have_hours_and_minutes():
    assert read("seized_at", "1 soat 20 daqiqa oldin") == read("seized_at", "80 минут назад") is not None


@pytest.mark.parametrize("text", ["завтра до 00:00", "завтра ночью в 2", "сегодня до 00:00", "сегодня ночью в 02:00"])
def test_end_at_night_may_be_on_the_next_date(text):
    first, second = (parse_end(text, 1_797_600_000_000, lambda _question, _options, at=at: at) for at in (0, 1))
    assert datetime.fromisoformat(second) - datetime.fromisoformat(first) == timedelta(days=1)


@pytest.mark.parametrize(
    "text",
    ["Россия (не подтвердилось)", "Таджикистан (или Афганистан)", "Афганистан (предположительно)", "Афганистан?"],
)
def test_country_that_its_writer_doubts_is_not_signed(text):
    assert read("destination_country", "Россия") == "RU"
    assert read("destination_country", text) is None


@pytest.mark.parametrize("tail", [
    "3 пакета = 5 г (каждый по 5 г)", "14 капсул = 300 мг", "3 пакета = 1,5", "2 пакета = 15 г (и опий 3 г)",
    "3 пакета = 5 г (не трамадол)", "5 г = 50 г",
])  # fmt: skip
def test_mass_after_an_equals_sign_is_checked_like_any_other(tail):
    assert parse_item_line("трамадол 3 пакета = 15 г (каждый по 5 г)")["mass_g"] == "15"
    with pytest.raises(UsageError):
        parse_item_line(f"трамадол {tail}")


def test_count_with_its_total_mass_may_stand_in_a_list():
    expected = [("tramadol", 8, set()), ("hashish", 3, set())]
    assert read_items("трамадол 20 таблеток общим весом 8 г, гашиш 3 г") == expected


@pytest.mark.parametrize(("text", "expected"), [
    ("2 дня назад в 15:00", "12-16T15:00"), ("uch kun oldin soat 15 da", "12-15T15:00"), ("вчера в 21", "12-17T21:00"),
    ("полтора часа назад", "12-18T16:50"), ("yarim soat oldin", "12-18T17:50"), ("вчера в 24:00", "12-18T00:00"),
    ("сорок минут назад", "12-18T17:40"), ("прошлой ночью в 23:00", "12-17T23:00"),
    ("30.11.2026 24:00", "12-01T00:00"), ("30 ноября в 24:00", "12-01T00:00"), ("в час дня", "12-18T13:00"),
    ("вчера в 17.12", "12-17T17:12"), ("вчера 21.10", "12-17T21:10"), ("12 марта 26 г. 14:00", "03-12T14:00"),
    ("в пятницу 27.11", "11-27T00:00"), ("17.12 21.10", "12-17T21:10"),
    ("kecha kechqurun soat 9 yarimda", "12-17T21:30"), ("позавчера в половине восьмого вечера", "12-16T19:30"),
])  # fmt: skip
def test_spoken_time_is_read_at_once(text, expected):
    assert read("seized_at", text) == f"2026-{expected}:00+05:00"


def test_unit_before_its_number_makes_a_time_approximate():
    assert read("seized_at", "минут 20 назад") == read("seized_at", "около 18:00") != read("seized_at", "18:00")


@pytest.mark.parametrize(("text", "expected"), [
    ("вчера в 12 ночи", ["17T00", "18T00"]), ("вчера в час ночи", ["17T01", "18T01"]),
    ("2 дня назад в 2 ночи", ["16T02", "17T02"]), ("14.12.26 в 9", ["14T09", "14T21"]),
    ("21.10 17.12", ["21T17", "17T21"]), ("вчера в половине десятого", ["17T09", "17T21"]),
])  # fmt: skip
def test_spoken_time_with_two_meanings_offers_both(text, expected):
    assert read("seized_at", text) is None
    assert [read("seized_at", text, lambda *_, at=index: at)[8:13] for index in (0, 1)] == expected


@pytest.mark.parametrize("text", ["Широта 38.41, долгота 67.96", "lon: 67.96 lat: 38.41"])
def test_coordinates_follow_their_labels(text):
    assert read_coordinates(text) == ("38.41", "67.96")


@pytest.mark.parametrize("text", [
    "гашиш 7 г, белый порошок, героин 3 г", "nasha 50 g, oq kukun, geroin 3 g", "примерно: героин 3 кг; опий 1 кг",
    "героин (-) 5 г", "весы с героином 300 г", "героин 5 г «-»",
    "марихуана 51 г, семена", "сумка 5 кг с героином", "героин 5 г, гашиш 3 г (вес примерный)",
])  # fmt: skip
def test_words_that_may_belong_to_another_thing_are_not_signed(text):
    assert read("items", text) is None


@pytest.mark.parametrize("gross", ["около 1 кг брутто", "брутто около 1 кг", "1 200 г брутто"])
def test_gross_mass_leaves_nothing_on_the_net_one(gross):
    assert read_items(f"героин {gross}, нетто 951 г") == [("heroin", 951, set())]


@pytest.mark.parametrize(("text", "hours"), [
    ("до 18 ч", {18}), ("до 18ч", {18}), ("до 18 час.", {18}), ("к 18 часам", {18}), ("к 9 ч", {9, 21}),
    ("до шести часов", {6, 18}), ("до 3 дня", {15}), ("до часу дня", {13}), ("завтра до 5 ч утра", {5}),
    ("until 18h", {18}), ("до часа", {1, 13}),
])  # fmt: skip
def test_hour_of_a_deadline_is_no_length_of_time(text, hours):
    ends = [parse_end(text, NOW, lambda *_, at=index: at) for index in (0, 1)]
    assert {end[11:16] for end in ends} == {f"{hour:02}:00" for hour in hours}


@pytest.mark.parametrize("text", ["гашиш 5,опий 7 г", "героин и опий по 3 кг", "гашиш 5,прочее 7 г"])
def test_no_answer_drops_a_second_drug(text):
    assert read("items", text, lambda *_: 0) is None


@pytest.mark.parametrize("text", ["до 27 года", "до 5 месяца"])
def test_number_of_a_year_or_month_is_no_length_of_time(text):
    assert parse_end(text, NOW, nobody) is None


@pytest.mark.parametrize("style", [
    "{} bojxona posti", "{} chegara bojxona postida", "{} CHBP", "т/п {}", "ТП «{}»", "пункт пропуска {}", "КПП {}",
    "{} nazorat-o‘tkazish punkti",
])  # fmt: skip
def test_every_post_lies_in_its_own_region_however_it_is_called(style):
    places = json.loads(files("ledger.search.language").joinpath("gazetteer.json").read_text())["places"]
    posts = {code: names for code, names in places.items() if code.startswith("UZ") and code.endswith("posti")}
    assert len(posts) > 10
    for code, names in posts.items():
        for name in (names["uz"].removesuffix(" posti"), names["ru"].removeprefix("пост ")):
            assert read("region", style.format(name)) in (code[:5], None), name
    assert read("region", style.format("Do‘stlik")) == "UZ-AN"


@pytest.mark.parametrize("text", [
    "село Гулистан", "с. Гулистан", "Guliston qishlog‘i", "Янгиабад", "Бустон", "Do‘stlik", "на Сырдарье",
    "пост ГАИ Навои", "Navoiy YPX posti", "Navoiy aeroporti bojxona posti",
])  # fmt: skip
def test_place_does_not_take_the_region_of_its_namesake(text):
    assert read("region", text) is None


@pytest.mark.parametrize(
    "text", ["nashaga o‘xshash modda 35 gr", "нашага ўхшаш модда 35 гр", "nasha rangli modda 35 g"]
)
def test_slang_is_qualified_like_any_name(text):
    assert read_items(text) == [("cannabis", 35, {"suspected"})]


def test_one_of_a_drugs_gross_and_net_columns_is_chosen():
    columns = ("Geroin (brutto), g", "Geroin (netto), g")
    proposal = proposed("seizure", ["Sana", *columns])
    assert [guess.columns for guess in proposal.guesses] == [columns[::-1]]
    assert proposal.unknown == columns[:1]


@pytest.mark.parametrize(("name", "code"), [("ko'knori", "poppy"), ("tramadol", "tramadol"), ("nasha", "cannabis")])
@pytest.mark.parametrize("packages", ["3 ta qopda", "3 дона қутида", "3 ta oq paketda"])
def test_number_of_containers_is_no_number_of_tablets_or_plants(name, code, packages):
    [item] = read("items", f"{name} {packages} jami 45 gramm")
    assert (item["substance"], item["amount"], item["unit"]) == (code, "45", "g")
    assert read("items", f"{name} {packages}") is None


@pytest.mark.parametrize(("field", "text"), [
    ("vehicles", "01 A 791 BC или 01 A 797 BC"), ("vehicles", "Nexia 01 A 791 BC yoki 01 A 797 BC"),
    ("vehicles", "похожий на 01 A 773 BC"), ("items", "кокаин в 60 капсулах"),
    ("items", "героин 50 капсул общим весом 500 г"),
    ("items", [{"substance": "героин", "amount": "50 капсул", "form": "unspecified"}]),
])  # fmt: skip
def test_doubted_plate_and_couriers_capsules_are_refused(field, text):
    assert read(field, text) is None


@pytest.mark.parametrize("text", ["сумка с брикетами гашиша общим весом 5 г", "гашиш 5 г около дома"])
def test_words_for_a_place_qualify_no_amount(text):
    assert read_items(text, agree) == [("hashish", 5, set())]


@pytest.mark.parametrize(("text", "day"), [
    ("вчера, 17.12", "12-17"), ("bugun 17.12", "12-17"), ("в четверг 10.12", "12-10"), ("вчера (17.12)", "12-17"),
    ("16.12 17.12", "12-17"), ("kecha 17-12", "12-17"), ("примерно 10.12", "12-10"),
])  # fmt: skip
def test_date_after_a_word_for_its_day_is_not_taken_for_an_hour(text, day):
    assert read("seized_at", text) is None
    assert read("seized_at", text, lambda *_: 1).startswith(f"2026-{day}T00:00")


@pytest.mark.parametrize(("text", "code"), [
    ("КР", "KG"), ("РТ", "TJ"), ("Узб.", "UZ"), ("KR", "KR"), ("BEL", "BE"), ("РУ", None), ("Кыр.", None),
    ("Kir", None), ("Бел.", None), ("Тур.", None), ("Республика КР", None),
])  # fmt: skip
def test_short_name_of_a_neighbour_is_not_the_code_of_another_country(text, code):
    assert read("departure_country", text) == code


def test_one_and_a_half_is_read_only_as_a_whole_amount():
    assert read("items", "opiy bir yarim kilo")[0]["mass_g"] == "1500"
    assert read("items", "героин полтора грамма")[0]["mass_g"] == "1.5"
    assert read("items", "opiy o‘n bir yarim kilo") is read("items", "opiy yigirma bir yarim kilo") is None


def test_end_on_the_weekday_of_today_may_be_in_a_week():
    ends = [parse_end("до пятницы", NOW, lambda *_, at=index: at)[:10] for index in (0, 1)]
    assert ends == ["2026-12-18", "2026-12-25"]
    assert parse_end("до конца апреля", NOW, nobody).startswith("2027-04-30T23:59")


def test_fast_watch_does_not_cost_a_day_in_silence(capsys):
    assert read("seized_at", "18:23").startswith("2026-12-17")
    assert "has not come yet today" in capsys.readouterr().err


@pytest.mark.parametrize("text", [
    "nasha 2 kg va 300 g urug'i", "гашиш 1 кг и 200 г масла", "марихуана 2 кг, 300 г смолы", "мак 2 кг 300 г соломки",
    "гашиш 1 кг, 200 г белого порошка", "порошок 1 кг и 200 г гашиша", "кукнар 20 туп", "анаша 20 кустов",
])  # fmt: skip
def test_no_answer_signs_one_thing_as_another(text):
    assert read("items", text, agree) is None


@pytest.mark.parametrize("text", ["2 кг и 300 г опия", "опий 2 кг и 300 г", "опий 2 кг 300 г без учета упаковки"])
def test_kilograms_and_grams_of_one_drug_are_one_amount(text):
    assert [drug["mass_g"] for drug in read("items", text)] == ["2300"]


def test_end_that_has_just_passed_is_not_moved_by_a_year_in_silence(capsys):
    assert parse_end("до 20 декабря включительно", NOW, nobody).startswith("2026-12-20T23:59")
    assert not capsys.readouterr().err
    assert parse_end("до 17 декабря", NOW, nobody).startswith("2027-12-17")
    assert "is read as 2027-12-17" in capsys.readouterr().err


def test_hour_that_contradicts_its_part_of_the_day_gets_no_question():
    assert read("seized_at", "kecha kechqurun soat 1 da", lambda *_: pytest.fail("a question was asked")) is None


@pytest.mark.parametrize("place", [
    "Sug'd viloyati Zafarobod tumani", "Сырдарьинский район Кызылординской области", "Учкурган, Кадамжайский район",
])  # fmt: skip
def test_place_in_an_unknown_province_or_district_has_no_region(place):
    assert read("region", place) is None


def test_numbers_of_a_list_are_no_amounts():
    assert [drug["amount"] for drug in read("items", "1. героин 5 г; 2) опий 7 г")] == ["5", "7"]
    assert read("items", "1. героин 5 г; 3. опий 7 г") is None


def test_total_that_may_be_a_strength_is_asked_about():
    assert read("items", "Лирика 14 капсул всего 300 мг") is None


@pytest.mark.parametrize(("text", "code"), [("deu", "DE"), ("Chn", "CN"), ("AND", "AD"), ("And", None), ("Bel.", None)])
def test_three_letter_code_is_read_in_any_case_unless_it_begins_a_name_nearby(text, code):
    assert read("departure_country", text) == code


@pytest.mark.parametrize("text", ["Гулистан (Согд)", "Гулистан, Хатлон", "провинция Балх Термез", "Амударья"])
def test_foreign_province_or_river_gives_no_region(text):
    assert read("region", text) is None


@pytest.mark.parametrize(("text", "expected"), [
    ("кусты конопли 12 шт", ("cannabis", "12", "plant")), ("куст мака 1 шт.", ("poppy", "1", "plant")),
    ("кусты конопли 5 кг", ("cannabis", "5", "kg")), ("4-ММС порошок 5 г", ("mephedrone", "5", "g")),
    ("марихуана 5 г и куст", None), ("куст и марихуана 5 г", None), ("куст, марихуана 5 г", None),
])  # fmt: skip
def test_bushes_and_abbreviations_in_cyrillic_name_their_drug(text, expected):
    drugs = read("items", text)
    assert (drugs and (drugs[0]["substance"], drugs[0]["amount"], drugs[0]["unit"])) == expected


def test_amount_in_each_package_is_refused_without_a_question_about_the_drug():
    assert read("items", "героин в пакетах по 5 г", lambda question, _options: pytest.fail(question)) is None


@pytest.mark.parametrize(("amount", "unit"), [("20 таб.", "g"), ("20 шт", "kg"), ("5 г", "tablet")])
def test_amount_with_another_kind_of_unit_is_refused_with_that_cause(amount, unit):
    fill = record_filler("seizure", OWNER, NOW, nobody, typed=False)
    with pytest.raises(UsageError, match="names another unit"):
        fill({"items": [{"substance": "tramadol", "amount": amount, "unit": unit}]})


@pytest.mark.parametrize(("text", "words"), [
    ("75 482 KAA прицеп 75 1234 BA", "751234BA: прицеп"),
    ("75 482 KAA с полуприцепом 75 1234 BA Krone", "751234BA: с полуприцепом Krone"),
    ("75 482 KAA MAN tirkama 75 1234 BA Krone", "75482KAA: MAN; 751234BA: tirkama Krone"),
    ("MAN 75 482 KAA белый прицеп 75 1234 BA", "75482KAA: MAN; 751234BA: белый прицеп"),
    ("75 1234 BA прицеп 75 482 KAA тягач", "751234BA: прицеп; 75482KAA: тягач"),
    ("75 1234 BA (прицеп) 75 482 KAA", "751234BA: (прицеп)"),
    ("75 1234 BA тягач 75 482 KAA", "75482KAA: тягач"),
])  # fmt: skip
def test_word_for_a_trailer_goes_with_its_own_plate(text, words):
    assert take_plate_words({"vehicles": text})[1] == {"vehicles": words}


@pytest.mark.parametrize("header", ["Opiy (kg, brutto)", "Opiy (brutto, kg)", "Опий, кг (брутто)"])
def test_qualifier_may_share_its_brackets_with_the_unit(header):
    assert (drug_named(header), judge_drug_column(header)) == (("opium", "kg"), "ignore")


@pytest.mark.parametrize(("answer", "counts"), [(0, ["12", "1.5"]), (1, ["12000", "1500"])])
def test_one_answer_settles_the_counts_of_a_column_and_leaves_its_masses(monkeypatch, answer, counts):
    answers = [answer]
    monkeypatch.setattr("node.app.tables.column_formats.choose", lambda *_: answers.pop())
    column = Column("Кол-во", "number")
    assert [column.settle_count(column.read(text)) for text in ("12.000", "1.500")] == counts
    assert column.read("2.350") == "2.350"


@pytest.mark.parametrize(("cells", "first"), [
    (["1,250", "2.5"], None), (["1.250", "2,5"], None), (["1,250", "1,002.5"], "1250"), (["1,250", "2,5"], "1.250"),
    (["0,250", "2.5"], "0.250"), (["0.250", "1.002,5"], "0.250"), (["1,250", "0,250"], "1.250"), (["0 250", "5"], None),
])  # fmt: skip
def test_other_separator_in_a_column_makes_no_thousands_of_a_fraction(cells, first):
    column = Column("Вес, кг", "number")
    for text in cells:
        column.see(text)
    try:
        drugs = read("items", [{**ITEM, "amount": column.read(cells[0]), "unit": "kg"}])
    except UsageError:
        drugs = None
    assert (drugs and drugs[0]["amount"]) == first


@pytest.mark.parametrize("header", [
    "Вес, кг (нетто)", "Вес (кг, брутто)", "Масса, кг нетто", "Vazni, kg (sof)", "Вес, кг (с упаковкой)",
    "Вес (кг) без упаковки",
])  # fmt: skip
def test_unit_of_a_header_may_stand_before_net_or_gross(header):
    match = match_name("seizure", header)
    assert (match.field, match.verdict, split_unit(header)[1]) == ("items[0].amount", "ignore", "kg")


@pytest.mark.parametrize("header", ["Вес с упаковкой", "Масса без упаковки", "Вес растений", "Масса таблеток"])
def test_header_without_a_unit_does_not_count_packages(header):
    assert (match_name("seizure", header).field, split_unit(header)[1]) == ("items[0].amount", "")


@pytest.mark.parametrize(("text", "clock"), [
    ("в течение 2 ч 30 мин", "20:50"), ("через 2 часа 30 минут", "20:50"), ("2 soat 30 daqiqa ichida", "20:50"),
    ("на полчаса", "18:50"), ("на 1.5 часа", "19:50"), ("до 18 ч 30 мин", "18:30"), ("на 19:00", "19:00"),
    ("через 1:30", None), ("на 12-24 часа", None), ("через пятницу", None),
])  # fmt: skip
def test_length_of_time_is_not_read_as_a_time_of_day(text, clock):
    assert parse_end(text, NOW, nobody) == (clock and f"2026-12-18T{clock}:00+05:00")


@pytest.mark.parametrize(("text", "ends"), [
    ("на 1 ч 30 мин", ["18T19:50", "19T01:30"]), ("2 ч 30 мин", ["18T20:50", "19T02:30"]),
    ("в течение дня", ["19T18:20", "18T23:59"]),
])  # fmt: skip
def test_end_that_may_be_a_length_or_a_time_is_asked_about(text, ends):
    assert [parse_end(text, NOW, lambda *_, answer=answer: answer)[8:16] for answer in (0, 1)] == ends


@pytest.mark.parametrize("text", ["ок рангли героин кукуни 5,2 гр", "героин ок рангли 5 гр", "героин 5 гр ок пакетда"])
def test_white_without_its_uzbek_letter_is_no_estimate(text):
    assert "qualifiers" not in read("items", text)[0]


@pytest.mark.parametrize("remark", ["амп.", "фл.", "пластинки", "р-р", "уколы"])
def test_pieces_beside_an_unknown_remark_are_not_taken_for_tablets(remark):
    drug = {"substance": f"трамадол ({remark})", "form": "unspecified", "amount": "10", "unit": "шт"}
    assert read("items", [drug]) is None
    assert read("items", [drug | {"substance": "трамадол"}])[0]["unit"] == "tablet"


def test_poppy_is_one_drug_on_either_keyboard():
    assert [drug["substance"] for drug in read("items", "кукнор 3 кг; кўкнор 2 кг")] == ["poppy", "poppy"]


RUSSIAN_KEYBOARD = str.maketrans("ўқғҳ", "укгх")


@pytest.mark.parametrize(("field", "text"), [
    ("items", "героинга ўхшаш 5 гр"), ("items", "героин бўлиши мумкин 5 гр"), ("items", "героин қадоғи билан 5 гр"),
    ("items", "героин 5 гр га яқин"), ("items", "героин 3 та қути жами 5 гр"), ("items", "героин ҳидли модда 5 гр"),
    ("items", "героин 3 та ўрам жами 5 гр"), ("vehicles", "01A123BC йўқ"), ("vehicles", "01A123BC нотўғри"),
    ("vehicles", "01A123BC дан бошқа"), ("vehicles", "01A123BC га ўхшаш"),
])  # fmt: skip
def test_uzbek_means_the_same_without_its_own_letters(field, text):
    assert read(field, text.translate(RUSSIAN_KEYBOARD)) == read(field, text)
    assert (read(field, text) is None) == (field == "vehicles")


@pytest.mark.parametrize(("text", "region"), [
    ("Бекабад, на границе с Сырдарьинской областью", "UZ-TO"), ("на границе с Наманганской областью", None),
    ("Jizzax viloyati bilan chegaradagi post", None), ("Термез на границе с Афганистаном", "UZ-SU"),
])  # fmt: skip
def test_region_on_the_other_side_of_a_border_is_not_the_place(text, region):
    assert read("region", text) == region


@pytest.mark.parametrize("text", ["трамадол р-р 10 шт", "трамадол для инъекций 10 шт"])
def test_typed_pieces_beside_unknown_words_are_asked_about(text):
    assert read("items", text, lambda question, _options: int("of what" in question))[0]["unit"] == "package"


@pytest.mark.parametrize(("text", "grams"), [
    ("geroin 2 yarim kg", "2500"), ("героин 12 ярим гр", "12.5"), ("ок героин 5 гр", "5"),
    ("geroin 2,5 yarim kg", None), ("geroin 2 ta yarim kg", None), ("geroin 2 yarim kg lik paket", None),
    ("geroin 2 yarim kilolik", None),
])  # fmt: skip
def test_half_after_a_number_and_white_before_a_drug_are_read_exactly(text, grams):
    drugs = read("items", text)
    assert (drugs and (drugs[0]["mass_g"], drugs[0].get("qualifiers"))) == (grams and (grams, None))


@pytest.mark.parametrize(("text", "grams"), [
    ("полкило героина", "500"), ("geroin ikki yarim kilo", "2500"), ("героин 2 с половиной кг", "2500"),
    ("по полкило героина", None), ("героин кило и полкило", None), ("героин двадцать два с половиной кг", None),
    ("героин 5 г с учетом пакета", "5"), ("героин 5 г не включая пакет", None),
])  # fmt: skip
def test_spoken_mass_is_read_whole_or_not_at_all(text, grams):
    drugs = read("items", text)
    assert (drugs and drugs[0]["mass_g"]) == grams


def test_mass_that_includes_its_bag_is_gross():
    assert read("items", "героин 5 г с учетом пакета")[0]["qualifiers"] == ["gross"]


@pytest.mark.parametrize(
    "text", ["героин 1 кг, 950 г без упаковки", "geroin 1 kg, 950 gr qadoqsiz", "героин брутто 1 кг, 950 г нетто"]
)
def test_sum_of_a_gross_and_a_net_mass_is_never_proposed(text):
    assert read("items", text, lambda _question, options: len(options) - 1) is None
