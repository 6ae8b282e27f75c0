"""A header's columns are matched with their fields, and whatever is not sure is called a guess."""

from pathlib import Path
from typing import Any

import pytest

from keys.errors import UsageError
from node.app.tables.column_maps import parse_map, written_map
from node.app.tables.headers.column_samples import sample_columns
from node.app.tables.importing.header_rows import find_header, with_one_header
from node.app.tables.propose_map import Proposal, likeliest
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table


def read(folder: Path, *lines: str) -> tuple[Proposal, dict[str, Any]]:
    """The proposal for a table, and the fields of its first row."""
    (folder / "t.csv").write_text("\n".join(lines))
    sheet = with_one_header(sheet_of(folder / "t.csv", "t.csv"))
    header = find_header(sheet, "")
    (proposal,) = likeliest(header.cells, "", sample_columns(sheet.rows(), header))
    written = parse_map(written_map(proposal.map), "map")
    assert (set(map(repr, written.sources)), written.options) == (
        set(map(repr, proposal.map.sources)),
        proposal.map.options,
    )
    row = next(iter(Table(sheet, proposal.map, proposal.type)))
    assert row.problem == ""
    return proposal, row.fields


@pytest.mark.parametrize(("header", "row", "guesses"), [
    ("Дата протокола;Вид;Вес, г", "01.02.2026;опий;5", [("seized_at", "partial")]),
    ("Дата;Вид;Вес нетто, г", "01.02.2026;опий;5", [("items[0].amount", "partial")]),
    ("Дата;Дата рождения;Вид;Вес, г", "01.02.2026;04.03.1985;опий;5", []),
    ("Дата;Дата изъятия;Вид;Вес, г", "02.02.2026;01.02.2026;опий;5", []),
    ("Дата рождения;Дата протокола;Вид;Вес, г", "04.03.1985;01.02.2026;опий;5", [("seized_at", "competing")]),
    ("Дата рождения;Вид;Вес, г", "04.03.1985;опий;5", [("seized_at", "other_meaning")]),
    ("Дата;Вид;Количество фактов;Изъято, кг", "01.02.2026;опий;1;5", []),
    ("Дата;Вид;Количество фактов", "01.02.2026;опий;1", [("items[0].amount", "other_meaning")]),
    ("Дата;Вид;Количество;Вес, г", "01.02.2026;опий;1;5", [("items[0].amount", "competing")]),
    ("Дата;Вид;Вес, г;Место жительства", "01.02.2026;опий;5;Термез", [("place", "other_meaning")]),
    ("Дата;Вид;Вес, г;ФИО следователя", "01.02.2026;опий;5;Каримов", []),
    ("Дата;Вид;Наименование;Вес, г", "01.02.2026;оптовая;опий;5", []),
    ("Дата;Вид;Вес, г;Вид;Вес, г", "01.02.2026;опий;5;героин;1",
     [("items[0].substance", "competing"), ("items[0].amount", "competing")]),
])  # fmt: skip
def test_what_is_not_sure_is_a_guess(tmp_path: Path, header: str, row: str, guesses: list) -> None:
    proposal, fields = read(tmp_path, header, row)
    assert [(guess.field, guess.reason) for guess in proposal.guesses] == guesses
    if all(reason == "partial" for _field, reason in guesses):
        drug = fields["items"][0]
        assert (fields["seized_at"], drug["substance"], drug["amount"]) == ("01.02.2026", "опий", "5")


@pytest.mark.parametrize(("header", "row", "field", "value"), [
    ("Имя;Фамилия;Отчество;Дата рождения", "Олим;Каримов;Алиевич;1985", "names", [{"name": "Каримов Олим Алиевич"}]),
    ("Familiyasi;Ismi;Otasining ismi;Tug‘ilgan yili", "Karimov;Olim;;1985", "names", [{"name": "Karimov Olim"}]),
    ("ФИО;Фамилия;Гражданство", "Каримов Олим;Каримов;UZ", "names", [{"name": "Каримов Олим"}]),
    ("Дата;Вид;Вес, г;Фамилия;Имя", "01.02.2026;опий;5;Каримов;Олим", "suspects", ["Каримов Олим"]),
    ("Дата;Время;Вид;Вес, г", "13/02/2026;22.40;опий;5", "seized_at", "2026-02-13 22:40"),
    ("Дата;Время;Вид;Вес, г", "01.02.2026;;опий;5", "seized_at", "01.02.2026"),
    ("Год;Месяц;День;Вид;Вес, г", "2026;февраль;1;опий;5", "seized_at", "1 февраль 2026"),
    ("Дата;Вид;Вес, г;Тел 1;Тел 2", "01.02.2026;опий;5;901234567;911234567", "phones", ["901234567", "911234567"]),
    ("Дата;Вид;Вес, г;Транспорт", "01.02.2026;опий;5;поезд", "transport", "поезд"),
    ("Дата;Область;Место;Вид;Вес, г", "01.02.2026;;Термез;опий;5", "region", "UZ-SU"),
    ("Дата;Область;Место;Вид;Вес, г", "01.02.2026;Ташкент;Бекабад;опий;5", "region", "UZ-TO"),
    ("Дата;Вид;Вес, г", "01.02.2026;опий;5", "region", "UZ-XX"),
])  # fmt: skip
def test_columns_make_fields(tmp_path: Path, header: str, row: str, field: str, value: object) -> None:
    assert read(tmp_path, header, row)[1][field] == value


@pytest.mark.parametrize("header", [
    ["Дата;Область;Героин, г;Опий (кг);Гашиш, г;Трамадол, таб;Всего, г"],
    ["Дата;Область;Героин;Опий;Гашиш;Трамадол;Всего", ";;г;кг;г;таб;г"],
    ["Дата;Область;Изъято;;;;", ";;героин, г;опий, кг;гашиш, г;трамадол, таб;всего, г"],
])  # fmt: skip
def test_one_column_for_each_drug(tmp_path: Path, header: list[str]) -> None:
    proposal, fields = read(tmp_path, *header, "01.02.2026;Бухара;;1,5;0;40;1500")
    assert [(drug["substance"], drug["amount"], drug["unit"]) for drug in fields["items"]] == [
        ("opium", "1.5", "kg"), ("tramadol", "40", "tablet"),
    ]  # fmt: skip
    assert proposal.guesses == ()


@pytest.mark.parametrize("text", [
    '[fields]\nseized_at = ""', "[fields]\nplace = { columns = [] }", '[fields]\nplace = { value = "a", grams = "b" }',
    "[options]\nignore = [1]", "[options]\nplaces = { a = 1 }", "a = " + "[" * 5000, "a" + ".a" * 50_000 + " = 1", "",
], ids=range(8))  # fmt: skip
def test_mistake_in_a_map_is_named(text: str) -> None:
    with pytest.raises(UsageError, match="map"):
        parse_map(text, "map")
