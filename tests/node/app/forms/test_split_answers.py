"""Lines of a form that hold several answers."""

import pytest

from keys.errors import UsageError
from ledger.search.language.date_words import date_parts
from node.app.forms.plates import plate_of, split_plate_and_words, split_plates
from node.app.forms.split_answers import split_items, split_people


@pytest.mark.parametrize("text", [
    "Normatov, Sherzod", "Normatov, Sherzod Akmalovich", "Ivanov I.I., 1984 г.р.", "Иванов, И.И., 1984 года рождения",
    "Qodirov Aziz, born 05.03.1991", "Aliyev Vali, haydovchi", "aliyev vali, 1990 yilda tug'ilgan", "Sherzod, Normatov",
])  # fmt: skip
def test_one_person_is_not_asked_about(text):
    assert split_people(text, lambda *asked: pytest.fail(str(asked))) == [text]


@pytest.mark.parametrize(("between", "people"), [
    (", ", ["Ergashev Botir 1988", "Qodirov Aziz born 05.03.1991"]), (",", ["Jo'rayev Akmal", "Xolmatov Bahrom"]),
    (" и ", ["Иванов И.И., 1984 г.р.", "Петров П.П."]), (" va ", ["Akmal", "Bahrom"]), (", ", ["Ivanov", "Petrov"]),
    (", ", ["aliyev vali", "karimov olim", "john smith"]), (", and ", ["Normatov, Sherzod", "Aliyev, Vali"]),
])  # fmt: skip
def test_the_officer_says_whether_it_is_several_people(between, people):
    text = between.join(people)
    assert (split_people(text, lambda *_: 0), split_people(text, lambda *_: 1)) == ([text], people)


@pytest.mark.parametrize(("between", "items"), [
    (", ", ["heroin 2 kg 350 g", "hashish 400 g", "40 tablets of tramadol"]), (",", ["geroin 2,5 kg", "0,4 kg opiy"]),
    (" и ", ["героин 2 кг и 350 г", "400 г гашиша", "5 г опия"]), (" va ", ["geroin, 2kg, kukun", "tramadol 40 dona"]),
    (", ", ["geroin 2 kg", "350 g gashish"]), ("", ["geroin 2, 5 kg"]), ("", ["geroin 2, 5 kg opiy"]),
    ("", ["heroin 2 kg, in 3 packages"]), ("", ["geroin va gashish 2 kg"]), ("", ["geroin 2 kg, gashish"]),
])  # fmt: skip
def test_drugs_are_split_only_where_each_is_whole(between, items):
    assert split_items(between.join(items)) == items


@pytest.mark.parametrize(("text", "vehicles"), [
    ("белая Нексия 75 А 128 ВВ", [("75A128BB", "белая Нексия")]), ("01A777BC 2", [("01A777BC 2", "")]),
    ("01A777BC, MAN, oq va 01 B 204 CA", [("01A777BC", "MAN, oq"), ("01 B 204 CA", "")]),
    ("01A777BC MAN 01B204CA", [("01A777BC", "MAN"), ("01B204CA", "")]),
])  # fmt: skip
def test_plates_and_the_words_beside_them(text, vehicles):
    assert [split_plate_and_words(part) for part in split_plates(text)] == vehicles


@pytest.mark.parametrize(("text", "clocks"), [
    ("today at 2 am", [(2, 0)]), ("2 pm", [(14, 0)]), ("12AM", [(0, 0)]), ("12 p.m.", [(12, 0)]),
    ("yesterday 2.30 pm", [(14, 30)]), ("14 am", []),
])  # fmt: skip
def test_hours_of_a_twelve_hour_clock(text, clocks):
    assert [parts.clock for parts in date_parts(text)] == clocks


@pytest.mark.parametrize("words", ["Nexia 2015 oq", "Sprinter 313 CDI", "Mercedes 1844 LS", "Camry 70 XLE"])
def test_model_and_region_are_not_signed_as_a_foreign_plate(words):
    assert split_plate_and_words(f"{words} 01 A 777 BC") == ("01A777BC", words)


@pytest.mark.parametrize(
    ("words", "plate"), [("Nexia 2015 oq", "01 777 ABC"), ("Camry 70", "123 ABC 02"), ("Camry 70", "A 123 BC 77")]
)
def test_plate_that_may_begin_in_the_model_is_refused_until_a_comma_shows_it(words, plate):
    with pytest.raises(UsageError, match="two different plates"):
        plate_of(split_plate_and_words(f"{words} {plate}").value)
    assert split_plate_and_words(f"{words}, {plate}") == (plate.replace(" ", ""), words)


@pytest.mark.parametrize("rest", ["20 kg", "12 шт", "90 123 45 67", "2015 oq"])
def test_amount_or_phone_after_a_plate_is_no_second_reading(rest):
    assert split_plate_and_words(f"Nexia 01 A 777 BC {rest}") == ("01A777BC", f"Nexia {rest}")


def test_kyrgyz_plate_beside_its_make_is_not_signed_as_its_uzbek_double():
    with pytest.raises(UsageError, match="two different plates"):
        plate_of(split_plate_and_words("Nexia KG 01 123 ABC").value)


@pytest.mark.parametrize(
    ("text", "vehicles"),
    [
        ("DAF 34 ABC 123", [("34ABC123", "DAF")]),
        ("Lexus 01 H 123456", [("01H123456", "Lexus")]),
        ("DAF 34 ABC 123, прицеп 01 1234 AB", [("34ABC123", "DAF"), ("011234AB", "прицеп")]),
        ("MAN 18 TGX 440, 01 A 777 BC", [("01A777BC", "MAN 18 TGX 440")]),
    ],
)
def test_turkish_or_foreigners_plate_is_taken_from_beside_its_make(text, vehicles):
    assert [split_plate_and_words(part) for part in split_plates(text)] == vehicles


@pytest.mark.parametrize("plate", ["01 235 OCT", "30 235 OCT", "235 OCT 02"])
def test_letter_o_in_a_plate_that_spells_a_month_is_not_signed_as_a_zero(plate):
    assert plate_of(plate) == plate.replace(" ", "")


def test_end_of_a_turkish_plate_and_its_model_are_not_signed_as_a_kazakh_plate():
    with pytest.raises(UsageError, match="two different plates"):
        plate_of(split_plate_and_words("Volvo 34 KRS 226 FH 12").value)


@pytest.mark.parametrize("text", ["60 Д 118 ФА", "Нексия 60 Д 118 ФА"])
def test_plate_typed_by_its_sound_is_refused_with_its_latin_form(text):
    with pytest.raises(UsageError, match=r"Latin letters .* 60D118FA"):
        plate_of(split_plate_and_words(text).value)
