"""Every listed name gives one value by every way in, and no inserted word leaves a value as it was in silence."""

import json
from collections.abc import Callable, Iterator, Sequence
from datetime import date
from importlib import resources
from pathlib import Path
from typing import Any

import pytest

from keys.errors import UsageError
from ledger.records.qualifiers import with_qualifiers
from ledger.search.language.figure_words import with_name_filters
from ledger.search.language.periods import parse_period
from ledger.search.query import parse_query, split_query, with_period, without_question_words
from node.app.core.interaction import QuestionKind
from node.app.core.session import Session
from node.app.forms.drug_forms import FORMS, form_of
from node.app.forms.normalize import fit, record_filler
from node.app.forms.regions import place_of
from node.app.tables.headers.column_samples import sample_columns
from node.app.tables.importing.header_rows import find_header, with_one_header
from node.app.tables.importing.map_choice import refuse_guesses
from node.app.tables.propose_map import likeliest
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.text.i18n import _, speaking
from protocol.country import LANGUAGES
from protocol.schema import record_problems, type_schema
from tests.support.typed_seizure import NOW, OWNER

LISTS = json.loads(resources.files("ledger.search.language").joinpath("gazetteer.json").read_text())
INSERTED = (
    "до", "кроме", "тыс.", "не", "около", "более", "после", "not", "except", "over", "before", "ming", "emas",
    "tashqari", "gacha", ">", "xyzzy", "брумба",
)  # fmt: skip
SEIZURE = {"seized_at": "14.03.2025", "region": "Navoiy"}
HEROIN = {"substance": "heroin", "form": "powder", "amount": "5", "unit": "g"}


def nobody(question: str, options: Sequence[str]) -> int:
    raise UsageError(f"{question} {' | '.join(options)}")


def refuse_to_keep(text: str) -> None:
    raise UsageError(f"shown as kept: {text}")


def signed(fields: dict[str, Any], type_name: str = "seizure", *, typed: bool = True) -> dict[str, Any]:
    """The record that is signed in silence. Raises UsageError for a question, a refusal or a notice."""
    filled = record_filler(type_name, OWNER, NOW, nobody, typed=typed, keep=refuse_to_keep)(fields)
    if problems := record_problems(type_name, filled):
        raise UsageError(str(problems))
    return {name: value for name, value in with_qualifiers(filled).items() if not name.endswith("_as_written")}


def typed_line(line: str) -> dict[str, Any]:
    return dict(signed(SEIZURE | {"items": line})["items"][0])


def typed_fields(**parts: str) -> dict[str, Any]:
    return dict(signed(SEIZURE | {"items": [HEROIN | parts]})["items"][0])


def imported(folder: Path, *lines: str) -> list[dict[str, Any]]:
    """The records of a table. Raises UsageError like `signed`, also if a column is a guess or is left out."""
    (folder / "t.csv").write_text("\n".join(lines))
    sheet = with_one_header(sheet_of(folder / "t.csv", "t.csv"))
    header = find_header(sheet, "")
    proposal = likeliest(header.cells, "", sample_columns(sheet.rows(), header))[0]
    refuse_guesses(Session(allowed={QuestionKind.COLUMN}), proposal.guesses)
    if proposal.guesses or proposal.unknown:
        raise UsageError(f"shown: {proposal.guesses} {proposal.unknown}")
    rows = [*Table(sheet, proposal.map, proposal.type)]
    if problems := [row.problem for row in rows if row.problem]:
        raise UsageError(problems[0])
    return [signed(row.fields, proposal.type, typed=False) for row in rows]


def imported_item(folder: Path, header: str, row: str) -> dict[str, Any]:
    return dict(imported(folder, f"Дата;Область;{header}", f"14.03.2025;Навои;{row}")[0]["items"][0])


def spellings(entry: dict[str, Any]) -> list[str]:
    names = [name for key, name in entry.items() if isinstance(name, str) and key[:2] in LANGUAGES]
    return [*names, *entry.get("also", ()), *entry.get("slang", ())]


def figures_query(text: str) -> str:
    return without_question_words(with_period(with_name_filters(with_period(text, NOW), lambda _name: None), NOW))


@pytest.mark.medium
def test_every_listed_drug_is_the_same_by_every_way_in(tmp_path: Path) -> None:
    drugs = {name: code for code, entry in LISTS["substances"].items() for name in spellings(entry) if code != "other"}
    rows = imported(tmp_path, "Дата;Область;Вид;Вес, г", *(f"14.03.2025;Навои;{name};5" for name in drugs))
    ways = {
        "cell": [row["items"][0]["substance"] for row in rows],
        "line": [typed_line(f"{name} 7 г порошок")["substance"] for name in drugs],
        "line that begins with the amount": [typed_line(f"7 g powder {name}")["substance"] for name in drugs],
        "field": [typed_fields(substance=name)["substance"] for name in drugs],
        "filter": [parse_query(f'substance:"{name}"', NOW).substances[0] for name in drugs],
        "figures": [",".join(parse_query(figures_query(name), NOW).substances) for name in drugs],
    }
    for way, codes in ways.items():
        assert dict(zip(drugs, codes, strict=True)) == drugs, way


@pytest.mark.medium
def test_every_listed_unit_is_the_same_by_every_way_in(tmp_path: Path) -> None:
    units = {name: code for code, names in LISTS["units"].items() for name in names}
    start = "14.03.2025;Навои;трамадол;таблетки"
    in_cell = imported(tmp_path, "Дата;Область;Вид;Форма;Количество", *(f"{start};24 {name}" for name in units))
    in_column = imported(tmp_path, "Дата;Область;Вид;Форма;Количество;Ед.", *(f"{start};24;{name}" for name in units))
    ways = {
        "cell": [row["items"][0] for row in in_cell],
        "column": [row["items"][0] for row in in_column],
        "line": [typed_line(f"трамадол таблетки в количестве 24 {name}") for name in units],
        "field": [typed_fields(form="tablet", amount="24", unit=name) for name in units],
    }
    for way, items in ways.items():
        read = {name: (item["amount"], item["unit"]) for name, item in zip(units, items, strict=True)}
        assert read == {name: ("24", code) for name, code in units.items()}, way


@pytest.mark.medium
def test_every_listed_drug_and_unit_is_the_same_in_a_header(tmp_path: Path) -> None:
    units = {name: code for code, names in LISTS["units"].items() for name in names}
    assert {name: imported_item(tmp_path, f"Вид;Количество, {name}", "трамадол;24")["unit"] for name in units} == units
    drugs = {name: code for code, entry in LISTS["substances"].items() for name in spellings(entry) if code != "other"}
    assert {name: imported_item(tmp_path, f"{name}, г", "24")["substance"] for name in drugs} == drugs


def test_every_listed_region_is_the_same_by_every_way_in(tmp_path: Path) -> None:
    codes_by_name: dict[str, set[str]] = {}
    for code, entry in LISTS["regions"].items():
        for name in spellings(entry):
            codes_by_name.setdefault(name, set()).add(code)
    regions = {name: codes.pop() for name, codes in codes_by_name.items() if len(codes) == 1}
    rows = imported(tmp_path, "Дата;Область;Вид;Вес, г", *(f"14.03.2025;{name};опий;5" for name in regions))
    ways = {
        "cell": [row["region"] for row in rows],
        "field": [signed(SEIZURE | {"region": name, "items": [HEROIN]})["region"] for name in regions],
        "form": [place_of(name, nobody)["region"] for name in regions],
        "filter": [parse_query(f'region:"{name}"', NOW).regions[0] for name in regions],
    }
    for way, codes in ways.items():
        assert dict(zip(regions, codes, strict=True)) == regions, way


@pytest.mark.parametrize("language", LANGUAGES)
def test_what_the_program_calls_a_form_is_that_form(language: str) -> None:
    with speaking(language):
        assert [form_of(_(form)) for form in FORMS] == [*FORMS]
        assert [typed_line(f"heroin 5 g {_(form)}")["form"] for form in FORMS] == [*FORMS]


def with_inserted_words(phrase: str) -> Iterator[str]:
    words = phrase.split()
    for index in range(len(words) + 1):
        for word in INSERTED:
            yield " ".join([*words[:index], word, *words[index:]])


def silently_unchanged(read: Callable[[str], object], phrases: Sequence[str]) -> list[str]:
    """The phrases with an inserted word that give the old value without a question, a refusal or a notice."""
    unchanged = []
    for phrase in phrases:
        old_value = read(phrase)
        for text in with_inserted_words(phrase):
            try:
                unchanged += [text] if read(text) == old_value else []
            except UsageError:
                continue
    return unchanged


def read_figures_query(text: str) -> object:
    return split_query(figures_query(text))


READERS: dict[str, tuple[Callable[[str], object], Sequence[str]]] = {
    "line": (typed_line, [
        "героин 5 г порошок", "трамадол 2400 таблеток", "смола каннабиса 300 г", "40 tablets of tramadol",
        "geroin 2 kg 350 g kukun", "ko‘knor poyasi 4 tup", "метамфетамин (кристаллы) 3 г", "xylazine 7 g powder",
    ]),
    "amount": (lambda text: typed_fields(amount=text), ["5", "5 г", "2 кг 350 гр", "1,5 тонны"]),
    "unit": (lambda text: typed_fields(unit=text, form="tablet"), ["кг", "шт.", "dona tabletka"]),
    "drug": (lambda text: typed_fields(substance=text), ["героин", "опий сырец", "героин (порошок)", "гашиш (смола)"]),
    "date": (lambda text: signed(SEIZURE | {"items": [HEROIN], "seized_at": text}), [
        "14.03.2025", "14 марта 2025 г.", "2025-yil 12-yanvar", "March 14, 2025", "15 декабря",
    ]),
    "birth": (lambda text: signed({"names": "Али", "date_of_birth": text}, "person"), ["1985", "4 марта 1985 года"]),
    "end": (lambda text: fit(type_schema("alert"), {"valid_until": text}, NOW, nobody), ["2 kun", "конца недели"]),
    "phone": (lambda text: signed({"names": "Али", "phones": text}, "person"), ["тел. 90 123 45 67", "+77012345678"]),
    "query": (read_figures_query, [
        "героин за март 2025", "до марта 2025", "2025-yil 3-chorak geroin", "last month heroin", "героин в Навои",
        "с марта по май 2025", "всего за 2026 год", "Каримов за прошлый месяц", "героин и опий в Навои и Бухаре",
    ]),
}  # fmt: skip
# These say again what the phrase says without them; and a search for text has no use for a preposition.
HARMLESS = {
    "end": {"до 2 kun", "2 kun gacha", "до конца недели", "конца недели gacha"},
    "query": {"с марта по май 2025 gacha", "до Каримов за прошлый месяц", "около Каримов за прошлый месяц"},
}
SLOW = [pytest.mark.medium]


@pytest.mark.parametrize("kind", [pytest.param(kind, marks=SLOW if kind == "query" else ()) for kind in READERS])
def test_an_inserted_word_never_gives_the_old_value_in_silence(kind: str) -> None:
    assert set(silently_unchanged(*READERS[kind])) == HARMLESS.get(kind, set())


@pytest.mark.medium
def test_a_word_inserted_into_a_table_never_gives_the_old_value_in_silence(tmp_path: Path) -> None:
    def read_header(text: str) -> object:
        return imported_item(tmp_path, f"Вид;{text}", "трамадол;12")

    def read_drug_column(text: str) -> object:
        return imported_item(tmp_path, text, "12")

    def read_cell(text: str) -> object:
        return imported_item(tmp_path, "Вид;Количество", f"трамадол;{text}")

    assert silently_unchanged(read_header, ["Вес, г", "Количество, тыс. шт.", "Miqdori (kg)", "Weight, kg"]) == []
    assert silently_unchanged(read_drug_column, ["Героин, г", "Трамадол (таб.)"]) == []
    assert silently_unchanged(read_cell, ["2400 таблеток", "1 кг 200 гр"]) == []


@pytest.mark.parametrize(("line", "word"), [
    ("героин до 5 г порошок", "до"), ("ксилазин до 5 г порошок", "до"), ("героин 5 брумба г порошок", "брумба"),
    ("героин 5 гр ортиқ порошок", "ортиқ"), ("heroin >5 g powder", ">"), ("not heroin 5 g powder", "not"),
])  # fmt: skip
def test_a_word_beside_an_amount_is_refused_by_name_even_if_somebody_could_be_asked(line: str, word: str) -> None:
    with pytest.raises(UsageError, match=f"«{word}»"):
        fit(type_schema("seizure"), {"items": line}, NOW, lambda *_: 0)


@pytest.mark.parametrize(("header", "row", "line", "amount", "unit"), [
    ("Вид;Количество, тыс. шт.", "трамадол;12", "трамадол 12 тыс. таблеток", "12000", "tablet"),
    ("Вид;Количество (тыс.шт.)", "трамадол;1,5", "tramadol 1,5 ming dona tabletka", "1500", "tablet"),
    ("Вид;Miqdori, ming dona", "трамадол;12", "12 thousand tablets of tramadol", "12000", "tablet"),
    ("Вид;Количество, тыс.;Ед.", "конопля;12;кустов", "конопля 12 тыс. кустов", "12000", "plant"),
    ("Вид;Количество;Ед.", "трамадол;2;млн таблеток", "трамадол 2 млн таб", "2000000", "tablet"),
    ("Трамадол, тыс. таб.", "12", "трамадол 12000 таб", "12000", "tablet"),
    ("Вид;Количество", "трамадол;12 тыс. таблеток", "трамадол 12000 таб", "12000", "tablet"),
    ("Вид;Форма;Количество, шт.", "конопля;растение;35", "конопля растение 35 шт", "35", "plant"),
])  # fmt: skip
def test_factors_and_pieces_are_read(tmp_path: Path, header: str, row: str, line: str, amount: str, unit: str) -> None:
    items = imported_item(tmp_path, header, row), typed_line(line)
    assert [(item["amount"], item["unit"]) for item in items] == [(amount, unit)] * 2


@pytest.mark.parametrize(("lines", "message"), [
    (["Дата;Вид;Количество, тыс. шт.", "14.03.2025;трамадол;500 шт"], "units of 1000"),
    (["Дата;Вид;Количество, шт.", "14.03.2025;марихуана;35"], "of what"),
    (["Дата;Вид;Вес, г", "14.03.2025;героин (афганский);35"], "shown as kept"),
    (["Дата;Вид;Вес, г", "14.03.2025;героин (не подтверждено);35"], "which substance"),
    (["Дата;Вид;Вес, г", "до 14.03.2025;героин;35"], "«до»"),
    (["Сведения об изъятиях (тыс. шт.)", "Дата;Вид;Количество;Ед.", "14.03.2025;трамадол;12;таб"], "line 1 says"),
])  # fmt: skip
def test_what_a_table_leaves_unclear_is_not_signed_in_silence(tmp_path: Path, lines: list[str], message: str) -> None:
    with pytest.raises(UsageError, match=message):
        imported(tmp_path, *lines)


@pytest.mark.parametrize(("name", "substance", "form"), [
    ("каннабис (смола)", "hashish", "unspecified"), ("каннабис масло", "cannabis_oil", "liquid"),
    ("crystal meth", "methamphetamine", "crystal"), ("liquid heroin", "heroin", "liquid"),
    ("Трамадол-225 таблетки", "tramadol", "tablet"),
])  # fmt: skip
def test_a_name_gives_one_drug_and_form_typed_or_in_a_cell(
    tmp_path: Path, name: str, substance: str, form: str
) -> None:
    name += " жидкость" * (substance == "cannabis_oil")
    items = imported_item(tmp_path, "Вид;Вес, г", f"{name};5"), typed_line(f"5 г {name}")
    assert [(item["substance"], item["form"]) for item in items] == [(substance, form)] * 2


@pytest.mark.parametrize(("text", "count"), [
    ("Назаров Фаррух, 1979 г.р., гражданин Республики Таджикистан", 1), ("Aliyev Vali, Tojikiston Respublikasi", 1),
    ("John Smith, citizen of the Russian Federation", 1), ("Алиев Вали, житель Сурхандарьинской Области", 1),
    ("Иванов И.И., гражданин России, Петров П.П.", 2), ("Алиев Вали, гражданин Ли Вей", 2),
])  # fmt: skip
def test_suspects_are_split_alike_typed_or_in_a_cell(tmp_path: Path, text: str, count: int) -> None:
    (row,) = imported(tmp_path, "Дата;Область;Вид;Вес, г;ФИО", f"14.03.2025;Навои;опий;5;{text}")
    assert row["suspects"] == signed(SEIZURE | {"items": [HEROIN], "suspects": text})["suspects"]
    assert len(row["suspects"]) == count


@pytest.mark.parametrize("column", ["Alias", "Кличка", "Laqabi"])
def test_a_column_of_aliases_fills_them(tmp_path: Path, column: str) -> None:
    (row,) = imported(tmp_path, f"ФИО;{column};Год рождения", "Алиев Вали;Кора, Шеф;1985")
    assert row["aliases"] == ["Кора", "Шеф"]


@pytest.mark.parametrize(("text", "phone"), [
    ("8 (371) 233-44-55", "+998712334455"), ("(371) 233-44-55", "+998712334455"), ("8 366 233 44 55", "+998662334455"),
    ("8 495 123-45-67", "+74951234567"), ("+998 96 490 15 42", "+998964901542"), ("+9989049015", None),
    ("+998 09 123 45 67", None),
    ("8 000 123 45 67", None), ("+1 000 555 0100", None),
])  # fmt: skip
def test_only_a_phone_that_may_exist_is_signed(text: str, phone: str | None) -> None:
    if phone is None:
        with pytest.raises(UsageError, match="no country has"):
            signed({"names": "Али", "phones": text}, "person")
    else:
        assert signed({"names": "Али", "phones": text}, "person")["phones"] == [phone]
        assert phone[1:] in parse_query(f'phone:"{text}"', NOW).exact


def test_a_correction_may_keep_an_impossible_phone_that_the_record_has() -> None:
    earlier, schema = {"phones": ["+70001234567"]}, type_schema("person")
    phones = fit(schema, {"phones": ["+70001234567", "90 123 45 67"]}, NOW, nobody, earlier=earlier)["phones"]
    assert phones == ["+70001234567", "+998901234567"]


@pytest.mark.parametrize(("first", "last", "texts"), [
    ("", "2025-02-28", "до марта 2025|before March 2025|2025-yil martgacha|2025 yil mart oyidan oldin|до 01.03.2025"),
    ("", "2025-02-28", "до начала марта 2025 года|за период до марта 2025|2025 йил мартгача|prior to March 2025"),
    ("", "2025-03-31", "по март 2025|until March 2025|до марта 2025 включительно|до конца марта 2025|up to Q1 2025"),
    ("", "2025-03-31", "не позднее марта 2025|2025-yil mart oxirigacha|по состоянию на 31.03.2025"),
    ("", "2024-12-31", "до 2025 года|before 2025|2025 yilgacha"),
    ("2025-04-01", "", "после марта 2025|after March 2025|2025-yil martdan keyin|после 1 квартала 2025"),
    ("2025-03-01", "2026-12-18", "начиная с марта 2025|March 2025 onwards|2025-yil martdan boshlab"),
    ("2026-01-01", "2026-12-18", "за истекший период 2026 года|so far this year|2026-yilning o‘tgan davrida"),
    ("2026-01-01", "2026-12-18", "за истекший период текущего года|joriy yilning o‘tgan davri mobaynida"),
    ("2025-01-01", "2025-12-31", "за весь 2025 год|по 2025 году|за истекший год"),
    ("2025-01-01", "2025-02-28", "с января до начала марта 2025"),
    ("", "", "за всё время|all time|за весь период"),
])  # fmt: skip
def test_a_period_may_be_open_at_either_end(first: str, last: str, texts: str) -> None:
    read = {text: tuple(map(str, parse_period(text, NOW) or ())) for text in texts.split("|")}
    assert read == dict.fromkeys(read, (first or str(date.min), last or str(date.max)))


@pytest.mark.parametrize(("text", "query"), [
    ("всего за 2026 год", "since:2026-01-01 until:2026-12-31"),
    ("сколько героина изъято до марта 2025?", "substance:heroin until:2025-02-28"),
    ("героин,опий в Навоийской и Бухарской областях", "substance:heroin substance:opium region:UZ-NW region:UZ-BU"),
    ("Toshkent va Buxoro viloyatlarida jami", "region:UZ-TO region:UZ-BU"),
    ("Каримов до марта 2025 Навои", "region:UZ-NW until:2025-02-28 Каримов"),
    ("Каримов за 2025 год", "since:2025-01-01 until:2025-12-31 Каримов"),
    ("Каримов 1985 года", "Каримов 1985 года"), ("Каримов 12 марта 1985", "Каримов 12 марта 1985"),
    ("Karimov born in 1985", "Karimov born in 1985"), ("Jami Karimov", "Jami Karimov"),
])  # fmt: skip
def test_common_phrases_of_a_request_for_figures(text: str, query: str) -> None:
    assert figures_query(text) == query


@pytest.mark.parametrize(
    "text", ["героин кроме марта 2025", "героин кроме марта", "героин не в Навои", "с конца марта 2025", "Navoiy emas"]
)
def test_figures_are_refused_if_a_word_would_turn_their_meaning(text: str) -> None:
    with pytest.raises(UsageError, match=r"«(кроме|не|конца|emas)»"):
        figures_query(text)
