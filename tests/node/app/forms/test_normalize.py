"""What people write in a field becomes the one form that the type asks for; what has two readings is not guessed."""

import pytest

from keys.errors import FormatError, UsageError
from node.app.forms.normalize import fill_record, fill_step, fit, keep_words, record_filler
from node.app.forms.questions import questions_of
from protocol.body import encode_record, parse_record
from protocol.limits import ITEMS_MAX
from protocol.schema import record_problems, resolve, type_names, type_schema
from tests.support.typed_seizure import ITEM, NOW, OWNER, nobody, seizure


def item(**fields):
    filled = seizure(items=[ITEM | fields])
    assert not record_problems("seizure", filled)
    return filled["items"][0], filled.get("items_as_written", [{}])[0]


@pytest.mark.parametrize(
    ("fields", "became", "words"),
    [
        ({"substance": "геройин"}, {"substance": "heroin"}, {"substance": "геройин"}),
        ({"substance": "карфентанил"}, {"substance": "carfentanil"}, {"substance": "карфентанил"}),
        ({"substance": "катинон"}, {"substance": "cathinone"}, {"substance": "катинон"}),
        ({"substance": "nomalum"}, {"substance": "other"}, {"substance": "nomalum"}),
        ({"unit": "ампула", "form": "жидкость"}, {"unit": "package", "form": "liquid"},
         {"unit": "ампула", "form": "жидкость"}),
        ({"unit": "dona", "form": "tabletka"}, {"unit": "tablet", "form": "tablet"},
         {"unit": "dona", "form": "tabletka"}),
        ({"amount": "1 250,5", "unit": "г"}, {"amount": "1250.5", "unit": "g", "mass_g": "1250.5"}, {}),
        ({"amount": "1,200", "unit": "tablet", "form": "tablet"}, {"amount": "1200"}, {}),
    ],
)  # fmt: skip
def test_code_keeps_the_word_that_was_given(fields, became, words):
    filled, written = item(**fields)
    assert {name: filled[name] for name in became} == became
    assert written == words


@pytest.mark.parametrize(
    "fields",
    [{"items": [ITEM | {"amount": "1,500"}]}, {"items": [ITEM | {"substance": "cocaina"}]},
     {"items": [ITEM | {"unit": "dona"}]}, {"seized_at": "2026-03-31 10:00-12:00"}, {"seized_at": "01/02/2026"}],
)  # fmt: skip
def test_what_has_two_readings_is_refused_where_nobody_can_be_asked(fields):
    with pytest.raises(UsageError):
        seizure(**fields)


@pytest.mark.parametrize("phone", ["90 123 45 6", "234-56-78", "901234567.0"])
def test_number_of_no_country_is_no_phone(phone):
    filled = fill_record("phone", {"msisdn": phone}, OWNER, NOW, nobody)
    assert [problem.field for problem in record_problems("phone", filled)] == ["msisdn"]


def test_number_of_two_countries_is_asked_about() -> None:
    with pytest.raises(UsageError, match=r"Which number is meant\? \+74951234567 \| \+84951234567"):
        fill_record("phone", {"msisdn": "84951234567"}, OWNER, NOW, nobody)


@pytest.mark.parametrize("plate", ["01A777BC 01B204CA", "01A777BC 2", "?"])
def test_plate_stands_alone_in_its_field(plate):
    filled = fill_record("vehicle", {"plate": plate}, OWNER, NOW, nobody)
    assert [problem.field for problem in record_problems("vehicle", filled)] == ["plate"]


@pytest.mark.parametrize(
    ("word", "meaning"), [("Ha", True), ("да", True), ("yes", True), ("yo‘q", False), ("yo'q", False), ("Нет", False)]
)
def test_yes_and_no_are_understood_in_three_languages(word, meaning):
    assert fill_step("seizure", "retract", {"reason": "duplicate", "hide": word}, NOW)["hide"] is meaning


def test_day_without_an_hour_says_so():
    filled = seizure(seized_at="01.02.2026")
    assert (filled["seized_at"], filled["seized_at_as_written"]) == ("2026-02-01T00:00:00+05:00", "01.02.2026")
    assert not record_problems("seizure", filled)


def test_words_go_with_the_codes_that_they_were_given_for():
    before = seizure(region="Сурхандарья", items=[ITEM | {"substance": "геройин"}, ITEM | {"substance": "карфентанил"}])
    assert before["region_as_written"] == "Сурхандарья"
    assert keep_words(before, {"region": "UZ-TK"}) == {"region": "UZ-TK", "region_as_written": None}
    items = [before["items"][0] | {"amount": "3"}, before["items"][1] | {"substance": "fentanyl"}]
    assert "items_as_written" not in keep_words(before, {"items": [items[0], before["items"][1]]})
    assert keep_words(before, {"items": items})["items_as_written"] == [{"substance": "геройин"}, {}]


def lists(schema, fields):
    """(name, items) of the lists in an example, and of those that its type has and it has not."""
    for name, part in schema["properties"].items():
        full = resolve(part)
        if full.get("type") == "array" and not name.endswith("_as_written"):
            yield name, fields.get(name) or SAID.get(name) or ["imt-4"]


SAID = {"links": ["ab" * 32], "names": ["Karimov Jasur"], "vehicles": ["01 A 777 BC"], "phones": ["90 123 45 67"],
        "regions": ["Surxondaryo"], "items": ["geroin 24,35 kg kukun"], "targets": ["01A777BC"]}  # fmt: skip


@pytest.mark.parametrize("type_name", type_names())
def test_one_value_is_right_wherever_there_may_be_many(type_name):
    schema = type_schema(type_name)
    for example in schema["examples"]:
        for name, items in lists(schema, example):
            for one in (items[0], *SAID.get(name, [])):
                alone = fill_record(type_name, example | {name: one}, OWNER, NOW, nobody)
                assert alone == fill_record(type_name, example | {name: [one]}, OWNER, NOW, nobody)
                assert not record_problems(type_name, alone), (name, one)


def test_what_was_seized_is_taken_as_people_say_it():
    filled = seizure(items="geroin 24,35 kg kukun; 1200 dona tramadol tabletka")
    assert [(one["substance"], one["amount"], one["unit"]) for one in filled["items"]] == [
        ("heroin", "24.35", "kg"), ("tramadol", "1200", "tablet")
    ]  # fmt: skip
    assert filled["items_as_written"] == [{"text": "geroin 24,35 kg kukun"}, {"text": "1200 dona tramadol tabletka"}]
    weighed = [filled["items"][0] | {"amount": "24.41"}, filled["items"][1]]
    assert keep_words(filled, {"items": weighed})["items_as_written"] == [{}, {"text": "1200 dona tramadol tabletka"}]


def test_form_or_unit_that_is_not_known_is_asked_about_and_its_word_kept():
    asked = []

    def answer(question, options):
        asked.append(question)
        return options.index("liquid" if "form" in question else "package")

    items = [ITEM | {"form": "ампула", "unit": "kanistra"}]
    given = {"seized_at": "2026-03-14 22:40", "region": "UZ-BU", "items": items}
    filled = fill_record("seizure", given, OWNER, NOW, answer)
    assert [question.split(":")[0] for question in asked] == ["items[0].form", "items[0].unit"]
    assert (filled["items"][0]["form"], filled["items"][0]["unit"]) == ("liquid", "package")
    assert filled["items_as_written"] == [{"form": "ампула", "unit": "kanistra"}]
    refused = record_problems("seizure", fill_record("seizure", given, OWNER, NOW, nobody))
    assert [problem.values["value"] for problem in refused] == ['"ампула"', '"kanistra"']


def test_a_record_among_many_is_filled_as_it_would_be_alone() -> None:
    """What "pieces" are, and so what 1,200 is, depends on the row."""
    said = ("tablet", "шт", "1,200", 1), ("plant", "шт", "7", 3), ("kukun", "кг", "2,5", 2)
    items = [[ITEM | {"form": form, "unit": unit, "amount": amount}] * count for form, unit, amount, count in said]
    rows = [{"seized_at": "14.03.2026", "region": "Бухара", "items": one} for one in (*items, *items)]
    fill = record_filler("seizure", OWNER, NOW, nobody, typed=False)
    filled = [*map(fill, rows)]
    assert filled == [fill_record("seizure", row, OWNER, NOW, nobody, typed=False) for row in rows]
    assert [one["items"][-1]["unit"] for one in filled] == ["tablet", "plant", "kg"] * 2


def test_a_record_with_too_long_a_list_is_not_encoded() -> None:
    assert parse_record(encode_record("case", {"tags": [0] * ITEMS_MAX})).type == "case"
    for type_name, count in (("case", ITEMS_MAX + 1), ("", 1)):
        with pytest.raises(FormatError):
            encode_record(type_name, {"tags": [0] * count})


@pytest.mark.parametrize(("type_name", "name", "old", "typed", "new"), [
    ("seizure", "seized_at", "2025-03-14T22:40:00+05:00", "23:10", "2025-03-14T23:10:00+05:00"),
    ("seizure", "seized_at", "2025-03-14T22:40:00+03:00", "01:10", "2025-03-15T01:10:00+05:00"),
    ("seizure", "seized_at", "2025-03-14T22:40:00+05:00", "15.03 00:10", "2025-03-15T00:10:00+05:00"),
    ("seizure", "seized_at", "2025-03-14T22:40:00+05:00", "20 декабря", "2025-12-20T22:40:00+05:00"),
    ("seizure", "seized_at", "2025-03-14T22:40:00+05:00", "2025-03-15", "2025-03-15T22:40:00+05:00"),
    ("seizure", "seized_at", "2025-03-14T22:40:00+05:00", "kecha 09:00", "2026-12-17T09:00:00+05:00"),
    ("seizure", "seized_at", "2025-12-31T23:50:00+05:00", "01.01 00:10", "2026-01-01T00:10:00+05:00"),
    ("seizure", "seized_at", "2026-03-14T22:40:00+05:00", "25 dekabr", "2025-12-25T22:40:00+05:00"),
    ("alert", "valid_until", "2027-02-10T10:00:00+05:00", "18:00", "2027-02-10T18:00:00+05:00"),
    ("alert", "valid_until", "2028-02-10T10:00:00+05:00", "1 mart", "2028-03-01T23:59:00+05:00"),
    ("alert", "valid_until", "2026-12-30T10:00:00+05:00", "1 avgust", "2027-08-01T23:59:00+05:00"),
    ("person", "date_of_birth", "1985", "17 мая", "1985-05-17"),
    ("asset", "next_service", "2029-05-01", "3 june", "2029-06-03"),
])  # fmt: skip
def test_a_correction_takes_omitted_parts_of_a_date_from_the_old_value(type_name, name, old, typed, new):
    assert fit(type_schema(type_name), {name: typed}, NOW, nobody, earlier={name: old}) == {name: new}
    question = next(question for question in questions_of(type_name, NOW) if question.name == name)
    assert question.correct(typed, old) == new


def test_a_corrected_day_gets_no_hour_if_it_had_none():
    old = seizure(seized_at="2025-03-14")
    fitted = fit(type_schema("seizure"), {"seized_at": "15 mart"}, NOW, nobody, earlier=old)
    assert fitted == {"seized_at": "2025-03-15T00:00:00+05:00", "seized_at_as_written": "15 mart"}


def test_a_part_of_a_window_is_corrected_from_its_own_old_value():
    old = {"from": "2025-03-14T20:00:00+05:00", "to": "2025-03-16T06:00:00+05:00"}
    fitted = fit(type_schema("operation"), {"window": old | {"to": "08:00"}}, NOW, nobody, earlier={"window": old})
    assert fitted == {"window": old | {"to": "2025-03-16T08:00:00+05:00"}}


@pytest.mark.parametrize(("type_name", "name", "values"), [
    ("seizure", "suspects", ["Каримов Олим, 1985 г.р."]), ("seizure", "suspects", ["Normatov, Sherzod"]),
    ("seizure", "suspects", ["Каримов Олим, 1985 г.р., уроженец Термеза", "Петров П., 14.03.1990"]),
    ("seizure", "suspects", ["Ali", "Vali"]), ("intel", "persons", ["Karimov Olim, 1985-yilda tug'ilgan", "Aliyev"]),
    ("alert", "targets", ["01A777BC", "Каримов Олим, 1985 г.р.", "901234567"]), ("case", "members", ["Aliyev", "Li"]),
])  # fmt: skip
def test_a_comma_separates_people_but_not_a_name_from_its_year_of_birth(type_name, name, values):
    assert fit(type_schema(type_name), {name: ", ".join(values)}, NOW, nobody) == {name: values}


def test_an_amount_may_begin_with_its_point():
    assert item(amount=".5")[0]["amount"] == "0.5"
    assert fill_step("evidence", "take", {"net_mass_g": ".5"}, NOW) == {"net_mass_g": "0.5"}
