"""Kinds of words beside drugs, amounts and times are read, and what is not understood is never signed in silence."""

from collections.abc import Sequence
from pathlib import Path
from random import Random
from typing import Any

import pytest

from keys.errors import UsageError
from ledger.records.qualifiers import store_qualifiers, with_qualifiers
from ledger.search.query import with_period
from node.app.forms.normalize import fit, keep_words, record_filler
from node.app.forms.parse_values import item_of
from node.app.forms.questions import Answers, questions_of
from node.app.tables.propose_map import likeliest
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.text.i18n import speaking
from node.text.labels import describe_item, value_text
from protocol.country import LANGUAGES
from protocol.schema import record_problems, type_schema
from tests.bench.wording import HALVES, read_half
from tests.support.typed_seizure import ITEM, NOW, OWNER, nobody


def signed(choose=nobody, **fields: Any) -> dict[str, Any]:
    given = {"seized_at": "2026-03-14 22:40", "region": "UZ-SU", "items": [ITEM]} | fields
    record = record_filler("seizure", OWNER, NOW, choose, typed=True, keep=lambda _text: None)(given)
    if problems := record_problems("seizure", record):
        raise UsageError(str(problems))
    return record


def shown(name: str, value: Any, choose=nobody) -> str:
    return value_text(with_qualifiers(signed(choose, **{name: value}))[name]).replace(" unspecified", "")


def agreeing(question: str, options: Sequence[str]) -> int:
    return 1 if "is not understood" in question else nobody(question, options)


@pytest.mark.parametrize(("line", "item"), [
    ("героин 250 г белый порошок", "heroin 250 g powder"), ("трамадол 200 шт", "tramadol 200 tablet"),
    ("конопля 35 шт", "cannabis 35 plants"), ("белый китаец 2 г", "fentanyl 2 g"), ("qora dori 5 g", "opium 5 g"),
    ("героин 15 г (в 3 пакетах)", "heroin 15 g"), ("героин 5 полиэтиленовых пакетов", "heroin 5 package"),
    ("героин 5 г без упаковки", "heroin 5 g"), ("трамадол 20 упаковок (всего 200 таблеток)", "tramadol 200 tablet"),
    ("героин ок. 5 г", "heroin 5 g (approximate)"), ("tramadol 100 taga yaqin", "tramadol 100 tablet (approximate)"),
    ("a bag of heroin weighing 40 g gross", "heroin 40 g (gross)"), ("героин 5 г с упаковкой", "heroin 5 g (gross)"),
    ("approx. 2 kg of white powder suspected to be cocaine", "cocaine 2 kg powder (suspected, approximate)"),
    ("два килограмма опия", "opium 2 kg"), ("опий нетто 5 г, брутто 7 г", "opium 5 g"),
    ("опий 7 г брутто 5 г нетто", "opium 5 g"), ("opiy brutto vazni 1 kg 70 g, sof vazni 990 g", "opium 990 g"),
    ("вещество с запахом конопли 5 г", "cannabis 5 g (suspected)"),
    ("героин около 5 г, 2 пакета опия общим весом 3 г", "heroin 5 g (approximate), opium 3 g"),
])  # fmt: skip
def test_a_line_is_read_with_its_qualifiers(line: str, item: str) -> None:
    assert shown("items", line) == item


@pytest.mark.parametrize(("name", "code"), [
    ("гашиш (масло)", "cannabis_oil"), ("marixuana (moyi)", "cannabis_oil"), ("hashish (oil)", "cannabis_oil"),
    ("марихуана (семена)", "cannabis_seeds"), ("каннабис (синтетический)", "synthetic_cannabinoid"),
    ("экстракт маковой соломы", "poppy_straw_extract"), ("опий (экстракционный)", "poppy_straw_extract"),
    ("опий (ацетилированный)", "acetylated_opium"), ("cocaine (base)", "cocaine_base"),
    ("мефедрон (синтетический наркотик)", "mephedrone"),
])  # fmt: skip
def test_a_bracket_that_makes_another_drug_is_no_remark(name: str, code: str) -> None:
    assert signed(items=[ITEM | {"substance": name}])["items"][0]["substance"] == code
    assert signed(items=f"{name} 2 кг")["items"][0]["substance"] == code


@pytest.mark.parametrize(
    "name", ["соль", "tuz", "bath salts", "скорость", "амфетамин (мет)", "гашиш (синтетический)", "мефедрон (аналог)"]
)
def test_a_name_that_may_be_several_drugs_is_asked_about(name: str) -> None:
    for items in (f"{name} 25 г кристаллы", [ITEM | {"substance": name}]):
        with pytest.raises(UsageError, match="is it one of these"):
            signed(items=items)


@pytest.mark.parametrize("line", [
    "3 пакета по 5 г героина", "3 bags of 5 g heroin", "героин 3 пакета 5 г", "geroin 5 grammdan 3 ta paket",
    "2 ta 5 grammlik paket geroin", "2 пачки трамадола 20 таблеток", "героин 0,5 г х 10 пакетов", "героин по 5 г",
    "двадцать с лишним граммов героина", "o‘n-o‘n ikki gramm geroin",
    "героин не около 5 г", "вещество, не похожее на героин, 5 г", "героин 5 г тыс.", "героин 3 шт", "белый порошок 5 г",
])  # fmt: skip
def test_an_amount_or_a_drug_in_doubt_cannot_be_confirmed(line: str) -> None:
    with pytest.raises(UsageError):
        signed(agreeing, items=line)


@pytest.mark.parametrize("half", HALVES)
@pytest.mark.medium
def test_the_wording_of_press_releases_is_read_and_never_wrongly(half: str) -> None:
    results = [*read_half(half)]
    assert [result for result in results if result.verdict == "wrong"] == []
    assert sum(result.verdict == "right" for result in results) >= 97


def test_the_name_of_a_column_qualifies_its_amounts(tmp_path: Path) -> None:
    header = ["Дата", "Область", "Вид", "Вес брутто, г"]
    (tmp_path / "t.csv").write_text(";".join(header) + "\n14.03.2025;Навои;opium;около 20\n")
    proposal = likeliest(header, "", {})[0]
    (row,) = Table(sheet_of(tmp_path / "t.csv", "t.csv"), proposal.map, proposal.type)
    assert shown("items", row.fields["items"]) == "opium 20 g (approximate, gross)"


def test_the_parts_of_an_item_keep_their_qualifiers_in_their_own_words() -> None:
    record = signed(items=[ITEM | {"substance": "героин (предположительно)", "amount": "около 5 кг брутто"}])
    assert record["items_as_written"] == [
        {"substance": "героин (предположительно) [suspected]", "amount": "около 5 кг брутто [approximate, gross]"}
    ]


@pytest.mark.parametrize(("text", "time"), [
    ("14.03.2025 в 11:30 вечера", "2025-03-14 23:30"), ("14.03.2025 в 12:30 ночи", "2025-03-14 00:30"),
    ("14.03.2025 12:30 дня", "2025-03-14 12:30"), ("kecha kechasi soat 11 da", "2026-12-17 23:00"),
    ("14/03/2025 в 22:15 часов", "2025-03-14 22:15"), ("mart oyining 14-kuni soat 9:05da", "2026-03-14 09:05"),
    ("в ночь с 14 на 15 марта в 2 часа", "2026-03-15 02:00"),
    ("14-martdan 15-martga o‘tar kechasi soat 01:30 da", "2026-03-15 01:30"),
    ("14 March last year at about 9 in the evening", "2025-03-14 21:00 (approximate)"),
    ("2025-03-14 около 22:15", "2025-03-14 22:15 (approximate)"), ("2025-03-14 вечером", "2025-03-14 00:00"),
])  # fmt: skip
def test_a_time_is_read_with_its_part_of_the_day(text: str, time: str) -> None:
    assert shown("seized_at", text) == time


@pytest.mark.parametrize("text", [
    "14.03.2025 22:15 утра", "14.03.2025 в 12 ночи", "сегодня в 3 часа", "вчера ночью в 2:00", "вчера, 16 декабря",
    "в ночь на 15 марта", "в ночь на 15 марта в 23:30",
    "понедельник, 17 декабря", "03/04/2025 в 22:15 часов", "около 14 марта", "14 марта 2025 прошлого года",
])  # fmt: skip
def test_a_time_with_two_meanings_or_none_is_not_signed_by_a_script(text: str) -> None:
    with pytest.raises(UsageError):
        signed(seized_at=text)


@pytest.mark.parametrize(("text", "end"), [("2 дня", "2026-12-20T18:20"), ("до 18 часов", "2026-12-19T18:00")])
def test_a_length_of_time_and_an_hour_are_told_apart(text: str, end: str) -> None:
    assert str(fit(type_schema("alert"), {"valid_until": text}, NOW, nobody)["valid_until"]).startswith(end)


@pytest.mark.parametrize(("name", "value", "understood"), [
    ("items", "героин 5 г порошок в носке", "heroin 5 g powder"),
    ("items", "героин более 5 г порошок", "heroin 5 g powder (approximate)"),
    ("items", "geroin 5 grammgacha kukun", "heroin 5 g powder (approximate)"),
    ("items", [ITEM | {"amount": "5 кг в носке"}], "heroin 5 kg powder"),
    ("seized_at", "14.03.2025 22:15 у брумбы", "2025-03-14 22:15"),
    ("seized_at", "14.03.2025 после 22:15", "2025-03-14 22:15 (approximate)"),
])  # fmt: skip
def test_a_person_may_confirm_what_a_script_is_refused(name: str, value: Any, understood: str) -> None:
    for choose in (nobody, lambda _question, _options: 0):
        with pytest.raises(UsageError, match="an accepted form is") as refusal:
            signed(choose, **{name: value})
        assert "without" not in str(refusal.value)
    questions = []
    record = signed(lambda question, _options: questions.append(question) or 1, **{name: value})
    assert [understood in question for question in questions] == [True]
    assert value_text(with_qualifiers(record)[name]) == understood
    assert (value if isinstance(value, str) else value[0]["amount"]) in str(record[f"{name}_as_written"])


@pytest.mark.parametrize("language", LANGUAGES)
def test_a_form_reads_back_the_qualifiers_that_it_shows(language: str) -> None:
    drug = ITEM | {"qualifiers": ["suspected", "approximate", "gross"]}
    when = questions_of("seizure", NOW)[0]
    with speaking(language):
        assert item_of(describe_item(drug), nobody) == drug
        time = when.read("вчера около 22:15")
        assert when.read(when.line_for("вчера около 22:15", time)) == time
    fields = Answers("seizure", values={"seized_at": [time]}).fields([when])
    assert value_text(with_qualifiers(fields)["seized_at"]) == "2026-12-17 22:15 (approximate)"


def test_a_qualifier_follows_its_item_through_any_order() -> None:
    random = Random(102)
    drugs = [ITEM | {"amount": str(amount)} for amount in range(1, 5)]
    for _ in range(50):
        items = [drug | {"qualifiers": ["suspected"]} if random.random() < 0.5 else drug for drug in drugs]
        order = random.sample(range(4), random.randint(1, 4))
        before = store_qualifiers({"items": items})
        after = before | keep_words(before, {"items": [drugs[index] for index in order]})
        assert with_qualifiers(after)["items"] == [items[index] for index in order]


@pytest.mark.parametrize(("text", "query"), [
    ("за последние сутки", "since:24h"), ("героин за сутки", "since:24h героин"), ("за двое суток", "since:48h"),
    ("so‘nggi 24 soatda", "since:24h"), ("last 12 hours", "since:12h"), ("вчера вечером", "вчера вечером"),
    ("за текущие сутки", "since:2026-12-18 until:2026-12-18"),
])  # fmt: skip
def test_the_last_hours_do_not_begin_at_midnight(text: str, query: str) -> None:
    assert with_period(text, NOW) == query
