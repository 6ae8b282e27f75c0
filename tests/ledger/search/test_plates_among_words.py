"""A plate among other words is the one that it is by itself, whatever its shape and its spaces."""

import pytest

from ledger.records.lookalikes import compact_number
from ledger.search.language.selectors import phones
from ledger.search.language.targets import list_untargeted_plates, read_alert_target
from ledger.search.wanted_list import WantedAlert, WantedList, list_all_sought, read_sought

PLATES = [
    "01 A 123 BC", "01 123 ABC", "01 1234 AA", "10 M 004512", "30 Н 007788", "30 h 007788", "01 123 AB", "CMD 01-23",
    "01 KG 123 ABC", "1234 AB 01", "123 ABC 02", "A 123 BC 77", "34 KRS 226", "AG 1234 BH", "KBL 12345", "D 012345",
]  # fmt: skip


@pytest.mark.parametrize("gap", [" ", "", "-"])
@pytest.mark.parametrize("plate", PLATES)
def test_plate_among_words_is_wanted_and_found(plate, gap):
    typed = plate.replace(" ", gap)
    text = f"Stop Malibu {typed}, heroin in the boot"
    alerts = [WantedAlert("text", [], [text]), WantedAlert("target", [f"Karimov Olim 1980, {typed}"])]
    assert [match.kind for match in WantedList(alerts).compare(read_sought(plate))] == ["wanted", "wanted"]
    wanted = WantedList([WantedAlert("a", [plate])])
    assert wanted.compare(read_sought(f"Cobalt {typed}"))
    assert wanted.compare(list_all_sought({"narrative": text}))
    assert wanted.compare(list_all_sought({"suspects": [f"Karimov Olim, {typed}"]}))
    assert len(list_untargeted_plates(text, [])) == 1, "the sender must be told that cameras lack it"
    assert list_untargeted_plates(text, [plate]) == []


@pytest.mark.parametrize("sentence", ["{}ni to'xtating", "{}ни тўхтатинг", "а/м г/н {} с грузом", "{} 5 kg geroin"])
def test_ending_or_short_word_does_not_become_a_part_of_a_plate(sentence):
    for plate in PLATES:
        matches = WantedList([WantedAlert("a", [], [sentence.format(plate)])]).compare(read_sought(plate))
        assert [match.kind for match in matches] == ["wanted"], plate


def test_small_letters_of_a_plate_are_no_ending():
    assert list_untargeted_plates("Cobalt 01A123ka", []) == ["01A123KA"]


@pytest.mark.parametrize("typed", ["10482даб", "10 482 даб", "10-482-Даб"])
def test_companys_plate_in_small_cyrillic_letters_is_wanted(typed):
    wanted = WantedList([WantedAlert("a", ["10 482 DAB"]), WantedAlert("other car", ["10 484 даб"])])
    for sought in (read_sought(typed), list_all_sought({"narrative": f"остановлен исузу {typed}"})):
        assert [(match.alert, match.kind) for match in wanted.compare(sought)] == [("a", "wanted")]


@pytest.mark.parametrize("word", ["руб", "грн", "тыс", "для", "таб"])
def test_amount_before_a_short_word_is_no_plate(word):
    assert list_untargeted_plates(f"везёт 20 500 {word} и героин", []) == []


@pytest.mark.parametrize(
    ("plate", "typed"),
    [("10 4821 DA", "10 4821 ДА"), ("123 ABD 02", "123 АБД 02"), ("1234 AD 01", "1234АД01"), ("10 482 DOL", "10482дол"),
     ("10 D 482 AB", "10 Д 482 АБни")],
)  # fmt: skip
def test_plate_of_any_usual_shape_may_be_typed_by_its_sound(plate, typed):
    wanted = WantedList([WantedAlert("a", [plate])])
    for sought in (
        read_sought(typed),
        read_sought(typed.lower()),
        list_all_sought({"narrative": f"фура {typed} ушла"}),
    ):
        assert [match.kind for match in wanted.compare(sought)] == ["wanted"]


def test_dates_with_a_short_word_between_them_are_no_plate():
    assert list_untargeted_plates("с 05.01.2025 по 01.02.2025, с 10 2025 до весны, 500 для 10 человек", []) == []


@pytest.mark.parametrize("text", ["{model} {plate}", "{model}, {plate}"])
@pytest.mark.parametrize(
    ("model", "doubts"),
    [("GAZ 3302", []), ("VAZ 2107 1998", []), ("Lexus LX 570", ["similar"]), ("Mercedes 1844 LS", ["similar"])],
)
def test_other_car_of_a_wanted_model_is_not_wanted(text, model, doubts):
    wanted = WantedList([WantedAlert("a", [text.format(model=model, plate="47 B 471 BB")])])
    assert [match.doubt for match in wanted.compare(read_sought(text.format(model=model, plate="30B223KA")))] == doubts
    assert [match.doubt for match in wanted.compare(read_sought(text.format(model=model, plate="47B471BB")))] == [""]


@pytest.mark.parametrize("number", ["AA1234567", "MANU1234567", "JACDH58W3R7900001", "34 KRS 226"])
def test_document_container_or_trailer_beside_another_plate_stays_wanted(number):
    wanted = WantedList([WantedAlert("a", [f"47 B 471 BB, {number}"])])
    assert [match.doubt for match in wanted.compare(read_sought(f"30 B 223 KA, {number}"))] == [""]


@pytest.mark.parametrize("plate", ["KIA 4821", "MAH 4821", "MAZT 482"])
def test_foreign_plate_that_begins_like_a_make_stays_a_target(plate):
    wanted = WantedList([WantedAlert("a", [f"47B471BB, {plate}"])])
    assert [match.kind for match in wanted.compare(read_sought(plate))] == ["wanted"]


@pytest.mark.parametrize("plate", ["01 A 777 BC", "47 B 471 BB", "01 777 ABC", "30 4471 BA", "01 А 777 ВС"])
@pytest.mark.parametrize("model", ["Sprinter 313 CDI", "Mercedes 1844 LS", "Nexia 2015 oq", "Spark 2020 AT"])
@pytest.mark.parametrize("rest", ["", "ni", " 20 kg", " 90 123 45 67"])
def test_plate_is_not_lost_in_a_model_that_looks_like_a_foreign_plate(model, plate, rest):
    text = f"{model} {plate}{rest}"
    for target, sought in [(text, read_sought(plate)), (plate, list_all_sought({"narrative": text}))]:
        assert [match.kind for match in WantedList([WantedAlert("a", [target])]).compare(sought)] == ["wanted"]


def test_turkish_plate_is_no_part_of_the_model_before_it():
    wanted = WantedList([WantedAlert("a", ["Scania R 450 LA 34 KRS 226"])])
    assert [match.kind for match in wanted.compare(read_sought("34KRS226"))] == ["wanted"]


@pytest.mark.parametrize("pair", [("123 ABC 01", "456 DEF 01"), ("1234 AB 01", "5678 CD 01")])
def test_no_uzbek_plate_is_read_between_two_foreign_ones(pair):
    assert list_untargeted_plates(" ".join(pair), pair) == []


@pytest.mark.parametrize("plate", ["01 234 MAR", "01 236 SUM", "30 235 OCT", "30 234 FOR"])
def test_plate_whose_letters_spell_a_word_is_wanted_as_it_is(plate):
    wanted = WantedList([WantedAlert("a", [plate])])
    assert read_alert_target(plate) == [("plate", plate.replace(" ", ""))]
    for sought in (read_sought(plate.lower()), list_all_sought({"narrative": f"Isuzu {plate} ushlandi"})):
        assert [match.kind for match in wanted.compare(sought)] == ["wanted"]


def test_amount_before_a_word_is_still_no_plate():
    assert list_untargeted_plates("paid 20 500 USD, on 05.01 300 SUM, and 10 000 for the car", []) == []


@pytest.mark.parametrize("plate", ["123 ABC 02", "1234 AB 01", "А 123 ВС 77", "BH 1234 AG"])
@pytest.mark.parametrize("before", ["Camry 50", "Isuzu NQR 71", "в 14:30", "YPX 10"])
def test_digits_before_a_foreign_plate_do_not_hide_its_alert(before, plate):
    wanted = WantedList([WantedAlert("a", [plate])])
    assert wanted.compare(read_sought(f"{before} {plate}"))
    assert wanted.compare(list_all_sought({"narrative": f"Остановлен {before} {plate} возле рынка"}))


@pytest.mark.parametrize("words", ["Volvo туркменский", "Opel таджикский", "BYD Han"])
def test_other_car_with_the_same_description_is_not_wanted(words):
    wanted = WantedList([WantedAlert("a", [f"{words} 1234 AB 01"])])
    assert "wanted" not in [match.kind for match in wanted.compare(read_sought(f"{words} 5555 KM 02"))]


def test_surname_that_is_an_adjective_stays_wanted_beside_a_plate():
    wanted = WantedList([WantedAlert("a", ["Покровский Иван 1234 AB 01"])])
    assert [match.kind for match in wanted.compare(read_sought("Покровский Иван"))] == ["wanted"]


@pytest.mark.parametrize("after", ["1985 г.р.", "2 kg", "500 г героина", "300 dollar", "12 500 000 сум"])
@pytest.mark.parametrize("before", ["", "Каримов Олим тел. "])
def test_phone_is_not_lost_in_the_year_or_amount_after_it(before, after):
    typed = f"{before}90 123 45 67 {after}"
    for target, sought in ((typed, "+998901234567"), ("+998901234567", typed)):
        assert [match.kind for match in WantedList([WantedAlert("a", [target])]).compare(read_sought(sought))] == [
            "wanted"
        ]


@pytest.mark.parametrize("amount", ["90 123 456 789 сум", "901234567 сум", "15 03 2026 90 123 456 000 сум"])
def test_amount_is_still_no_phone(amount):
    assert phones(f"изъято {amount}") == []


def test_mass_is_not_read_as_a_last_digit_and_a_country():
    assert ("plate", "A123BC77") in read_alert_target("А 123 ВС 77 2 kg")
    assert read_alert_target("01 123 ABC kg") == [("plate", "01KG123ABC")]


def test_model_after_a_turkish_plate_does_not_hide_its_alert():
    assert WantedList([WantedAlert("a", ["34 KRS 226"])]).compare(read_sought("34 KRS 226 FH 12"))


@pytest.mark.parametrize(
    "remark", ["ст. 273 УК", "СТ. 273 УК", "ст. 246, 273 УК", "ст 251-1 УК", "art. 273 CC", "рост 180 см", "вес 100 кг"]
)
@pytest.mark.parametrize("target", ["01 A 777 BC,", "Каримов Олим 1985", "AA 1234567"])
def test_charge_height_and_weight_are_no_wanted_numbers(target, remark):
    numbers = [value for kind, value in read_alert_target(f"{target} {remark}") if kind != "name"]
    assert numbers == [value for kind, value in read_alert_target(target) if kind != "name"]


@pytest.mark.parametrize("target", ["CT 273 YK", "СТ 273 УК", "BEC 100", "ст. 273, 01 777 ABC", "ст. 273, 123 ABC 02"])
def test_plate_that_looks_like_a_charge_or_follows_one_stays_a_target(target):
    assert [value for _kind, value in read_alert_target(target)] == [compact_number(target.rpartition(",")[2])]
