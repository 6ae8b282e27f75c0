"""What people type is read as they mean it; what can be read in two ways is asked about, never guessed."""

import pytest

from keys.errors import UsageError
from node.app.forms.amounts import readings
from node.app.forms.parse_values import item_of, time_of
from node.app.forms.plates import plate_of
from node.app.forms.regions import place_of
from node.text.i18n import use
from node.text.labels import item_text

NOW = 1_797_600_000_000  # 2026-12-18 18:20 in Uzbekistan


class AskedError(Exception):
    """That a person would be asked."""


def nobody(question, options):
    raise AskedError(question, tuple(options))


def none_of_these(_question, options):
    return len(options) - 1


@pytest.mark.parametrize(
    ("text", "readings_"),
    [("24", ["24"]), ("24,35", ["24.35"]), ("24.35", ["24.35"]), ("1 250,5", ["1250.5"]), ("1,250.5", ["1250.5"]),
     ("1.250,5", ["1250.5"]), ("1,250,000", ["1250000"]), ("0,350", ["0.350"]), ("24,350", ["24.350", "24350"]),
     ("24.350", ["24.350", "24350"]), ("1234,500", ["1234.500"]), ("1,25,000", []), ("1,250.5.5", [])],
)  # fmt: skip
def test_number_has_every_reading_that_people_give_it(text, readings_):
    assert readings(text) == readings_


def test_there_are_no_thousandths_of_a_tablet():
    assert readings("1,200", counted=True) == ["1200"]


@pytest.mark.parametrize(
    ("text", "substance", "form", "amount", "unit"),
    [
        ("geroin 24,35 kg kukun", "heroin", "powder", "24.35", "kg"),
        ("героин 24,35 кг порошок", "heroin", "powder", "24.35", "kg"),
        ("heroin powder 24.35kg", "heroin", "powder", "24.35", "kg"),
        ("tramadol 1200 tabletka", "tramadol", "tablet", "1200", "tablet"),
        ("tramadol 1 200 dona tabletka", "tramadol", "tablet", "1200", "tablet"),
        ("1200 dona tramadol tabletka", "tramadol", "tablet", "1200", "tablet"),
        ("1200 tramadol tabletka", "tramadol", "tablet", "1200", "tablet"),
        ("1,200 таблеток трамадол", "tramadol", "tablet", "1200", "tablet"),
        ("ko‘knor poyasi 4 tup", "poppy_straw", "plant", "4", "plant"),
        ("40 tablets of tramadol", "tramadol", "tablet", "40", "tablet"),
        ("40 ta tramadol tabletkasi", "tramadol", "tablet", "40", "tablet"),
        ("40 таблеток трамадола", "tramadol", "tablet", "40", "tablet"),
        ("гашиш 400 г смола", "hashish", "unspecified", "400", "g"),
        ("opiy 250 g kukun", "opium", "powder", "250", "g"),
    ],
)
def test_substance_is_read_as_people_say_it(text, substance, form, amount, unit):
    item = item_of(text, nobody)
    assert item == {"substance": substance, "form": form, "amount": amount, "unit": unit}


@pytest.mark.parametrize(
    ("text", "told"),
    [("geroin 24,350 kg kukun", "24 kg 350 g"), ("marixuana 30 dona", "package"),
     ("geroin 24,35 kukun", "kg"), ("cocaina 1 kg kukun", "cocaine")],
)  # fmt: skip
def test_what_may_be_two_things_is_asked_about(text, told):
    with pytest.raises(AskedError) as asked:
        item_of(text, nobody)
    assert told in asked.value.args[1]


def test_word_for_a_drug_that_nobody_knows_is_kept_where_the_person_says_so():
    assert item_of("nomalum 3 g kukun", none_of_these)["substance"] == "nomalum"


@pytest.mark.parametrize("text", ["geroin", "geroin 2 x 3 kg", "24,35 kg kukun", "geroin 1,25,000 kg kukun"])
def test_what_cannot_be_read_is_refused(text):
    with pytest.raises(UsageError):
        item_of(text, nobody)


@pytest.mark.parametrize("code", ["en", "uz", "ru"])
def test_item_reads_back_from_its_own_text(code):
    use(code)
    try:
        for item in (
            {"substance": "heroin", "form": "powder", "amount": "24.35", "unit": "kg"},
            {"substance": "tramadol", "form": "tablet", "amount": "1200", "unit": "tablet"},
            {"substance": "hashish", "form": "plant", "amount": "3.2", "unit": "kg"},
            {"substance": "methadone", "form": "liquid", "amount": "40", "unit": "ml"},
            {"substance": "cannabis", "form": "plant", "amount": "7", "unit": "package"},
        ):
            assert item_of(item_text(item), nobody) == item
    finally:
        use("en")


@pytest.mark.parametrize(
    ("text", "fields"),
    [("Sariosiyo posti", {"region": "UZ-SU", "place": "Sariosiyo posti"}),
     ("Sariosiyo posti, 2-yo‘lak, Surxondaryo", {"region": "UZ-SU", "place": "Sariosiyo posti, 2-yo‘lak"}),
     ("Термез, ул. Навои 5", {"region": "UZ-SU", "place": "Термез, ул. Навои 5"}),
     ("Сурхандарьинская область", {"region": "UZ-SU"})],
)  # fmt: skip
def test_region_follows_from_the_place(text, fields):
    assert place_of(text, nobody) == fields


@pytest.mark.parametrize("text", ["ул. Навои 5", "Buxoro ko‘chasi", "поезд Термез", "km-45"])
def test_region_does_not_follow_from_the_name_of_a_street_or_a_train(text):
    with pytest.raises(AskedError) as asked:
        place_of(text, nobody)
    assert len(asked.value.args[1]) == 15  # all regions, and "region unknown"


def test_region_is_asked_where_several_have_the_place():
    with pytest.raises(AskedError) as asked:
        place_of("Toshkent", nobody)
    assert asked.value.args[1] == ("Tashkent City", "Tashkent Region", "region unknown")


@pytest.mark.parametrize(
    ("text", "time"),
    [("now", "2026-12-18T18:20:00+05:00"), ("14:05", "2026-12-18T14:05:00+05:00"),
     ("22:40", "2026-12-17T22:40:00+05:00"), ("kecha 9:15", "2026-12-17T09:15:00+05:00"),
     ("вчера 22:40", "2026-12-17T22:40:00+05:00"), ("14.03 22:40", "2026-03-14T22:40:00+05:00"),
     ("24.12 22:40", "2025-12-24T22:40:00+05:00"), ("14.03.25 22:40", "2025-03-14T22:40:00+05:00"),
     ("2026-03-14 22:40", "2026-03-14T22:40:00+05:00")],
)  # fmt: skip
def test_time_is_the_last_that_it_can_be(text, time):
    assert time_of(text, NOW) == time


@pytest.mark.parametrize("text", ["", "2026-03-14", "25:00", "31.02 10:00", "soon"])
def test_what_is_no_time_is_refused(text):
    with pytest.raises(UsageError):
        time_of(text, NOW)


def test_plate_stands_alone():
    assert plate_of("01 а 777 вс") == "01A777BC"
    assert plate_of("34 ABC 123") == "34ABC123"
    for text in ("01A777BC (MAN)", "01A777BC 01B204CA", "MAN"):
        with pytest.raises(UsageError):
            plate_of(text)


@pytest.mark.parametrize(("text", "substance", "amount"), [
    ("JWH-018 250 g", "jwh_018", "250"), ("JWH 018 250 g", "jwh_018", "250"), ("JWH–018,250 g", "jwh_018", "250"),
    ("JWH-018 1 250 g", "jwh_018", "1250"), ("UR-144 100 g", "ur_144", "100"), ("jwh122 250g", "jwh122", "250"),
    ("JWH-122 250 kg 350 g", "jwh_122", "250.350"), ("Трамадол-225 200 таблеток", "tramadol", "200"),
    ("tramadol 12 500 tablets", "tramadol", "12500"), ("героин - 1 250 г", "heroin", "1250"),
    ("героин-1 050 г", "heroin", "1050"), ("geroin-125,5 g", "heroin", "125.5"), ("PVP 1 200 g", "pvp", "1200"),
    ("heroin .5 g", "heroin", "0.5"), (".25 kg heroin", "heroin", "0.25"), ("heroin,5 g", "heroin", "5"),
])  # fmt: skip
def test_digits_of_a_name_are_no_part_of_the_amount(text, substance, amount):
    def keep_the_name(question, options):
        assert "is not a known drug" in question
        return len(options) - 1

    drug = item_of(f"{text} powder", keep_the_name)
    assert (drug["substance"], drug["amount"]) == (substance, amount)


@pytest.mark.parametrize(("text", "amounts"), [
    ("JWH 122 250 g", ["250", "122250"]), ("JWH-122,5 g", ["5", "122.5"]), ("heroin ,5 g", ["0.5", "5"]),
    ("tramadol 225 200 tablets", ["200", "225200"]), ("героин-1 250 г", ["250", "1250"]),
])  # fmt: skip
def test_digits_that_may_belong_to_the_name_are_asked_about(text, amounts):
    with pytest.raises(AskedError, match="which do you mean"):
        item_of(f"{text} powder", nobody)
    choices = (lambda *_: 0, none_of_these)
    assert [item_of(f"{text} powder", choose)["amount"] for choose in choices] == amounts


def test_a_form_that_is_not_given_is_unspecified():
    def script(question, _options):
        raise UsageError(question)

    assert item_of("gashish 3,2 kg", lambda _question, options: options.index("plant"))["form"] == "unspecified"
    assert item_of("gashish 3,2 kg", script)["form"] == "unspecified"
