"""Drugs, countries, places, units and dates as real tables have them."""

from collections.abc import Sequence

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from keys.errors import FormatError, UsageError
from keys.keyfile import KeyOwner
from keys.signing import SigningKey
from node.app.core.interaction import Unranked
from node.app.forms.countries import country_written
from node.app.forms.fields import parse_fields, parse_json, read_json
from node.app.forms.normalize import fill_record
from node.app.forms.parse_values import item_of
from node.app.forms.regions import find_regions, is_abroad, place_of
from node.app.forms.substances import own_code
from protocol.schema import record_problems

NOW = 1_797_600_000_000  # December 2026
OWNER = KeyOwner(SigningKey.from_seed(bytes(32)).public, "officer", "O", "scc", "imt-4")


def nobody(question: str, options: Sequence[str]) -> int:
    raise UsageError(f"{question} {' | '.join(options)}")


def seizure(when: str = "02.03.2026", **drug: str) -> dict:
    item = {"substance": "heroin", "form": "unspecified", "amount": "5", "unit": "g"} | drug
    fields = {"seized_at": when, "region": "UZ-XX", "items": [item]}
    filled = fill_record("seizure", fields, OWNER, NOW, nobody, typed=False)
    assert record_problems("seizure", filled) == []
    return filled


@pytest.mark.parametrize(("name", "code"), [
    ("Oxycodone", "oxycodone"), ("дезоморфин", "desomorphine"), ("эфедрон", "methcathinone"), ("GBL", "gbl"),
    ("лоразепам", "lorazepam"), ("гашиш (смола)", "hashish"), ("Cannabis resin (hashish)", "hashish"),
    ("Cannabis herb (marijuana)", "cannabis"), ("Subutex (buprenorphine)", "buprenorphine"),
    ("Mephedrone (4-methylmethcathinone, 4-MMC)", "mephedrone"), ("Non-specified cocaine-type", "cocaine"),
    ("Other synthetic cannabinoids (spice)", "synthetic_cannabinoid"), ("Other-miscellaneous", "other"),
    ("Illicit morphine", "morphine"), ("Poppy seeds", "poppy_seeds"), ("Other NPS", "nps"),
    ("героин, порошок", "heroin"),
])  # fmt: skip
def test_listed_drug_is_found_by_its_usual_names(name: str, code: str) -> None:
    assert seizure(substance=name)["items"][0]["substance"] == code


@pytest.mark.parametrize(("name", "code"), [
    ("JWH-018", "jwh_018"), ("серная кислота", "sernaya_kislota"), ("Нордазепам", "nordazepam"), ("MDA", "mda"),
    ("3-MMC", "drug_3_mmc"), ("α-PHP", "alpha_php"), ("Taren", "taren"),
])  # fmt: skip
def test_unlisted_drug_gets_its_own_code_and_keeps_its_name(name: str, code: str) -> None:
    filled = seizure(substance=name)
    assert (filled["items"][0]["substance"], filled["items_as_written"]) == (code, [{"substance": name}])


@pytest.mark.parametrize(("name", "message"), [("героин, опий", "several drugs"), ("cocaina", "cocaine")])
def test_drug_that_is_unclear_is_refused(name: str, message: str) -> None:
    with pytest.raises(UsageError, match=message):
        seizure(substance=name)


@settings(max_examples=50, derandomize=True, deadline=None)
@given(st.text(max_size=80))
@pytest.mark.medium
def test_own_code_fits_the_schema_and_keeps_long_names_apart(name: str) -> None:
    first, second = own_code(name + " ab 1"), own_code(name + " ab 2")
    assert first is not None
    assert first != second
    seizure(substance=first)


@pytest.mark.parametrize("line", ["нордазепам 5 таб", "метедрон 5 г порошок", "heroine powder 5 g"])
def test_enter_picks_no_other_drug(line: str) -> None:
    offered = []
    item_of(line, lambda _question, options: offered.append(options) or len(options) - 1)
    assert all(isinstance(options, Unranked) for options in offered)


def test_digits_in_a_name_are_no_amount() -> None:
    assert item_of("JWH-018 5 g powder", nobody) == {
        "substance": "jwh_018",
        "form": "powder",
        "amount": "5",
        "unit": "g",
    }


@pytest.mark.parametrize(("amount", "unit", "right"), [
    ("0.5029100000000001", "kg", ("0.50291", "kg", "502.91")), ("1,5", "т", ("1500", "kg", "1500000")),
    ("2 тонны", "kg", ("2000", "kg", "2000000")), ("10", "lbs", ("4.535924", "kg", "4535.924")),
    ("1.000001", "mg", ("1.000001", "mg", "0.001")), ("500 кг", "Ton", ("500", "kg", "500000")),
])  # fmt: skip
def test_amounts_are_converted_and_rounded(amount: str, unit: str, right: tuple[str, str, str]) -> None:
    (drug,) = seizure(amount=amount, unit=unit)["items"]
    assert (drug["amount"], drug["unit"], drug["mass_g"]) == right


@pytest.mark.parametrize("amount", ["-5", "5-10", "5 10"])
def test_sign_or_range_is_not_dropped_from_an_amount(amount: str) -> None:
    with pytest.raises(AssertionError, match="amount"):
        seizure(amount=amount)


def test_tonnes_are_kept_as_written_and_not_confused_with_tablets() -> None:
    assert seizure(amount="1,5", unit="т")["items_as_written"] == [{"unit": "т", "amount": "1,5"}]
    assert item_of("гашиш 1,5 тонны смола", nobody)["amount"] == "1500"
    with pytest.raises(AssertionError, match="unit"):
        seizure(substance="трамадол", unit="т")


@pytest.mark.parametrize(("name", "code"), [
    ("Республика Таджикистан", "TJ"), ("Кыргызская Республика", "KG"), ("Литва", "LT"), ("Армения", "AM"),
    ("UZB", "UZ"), ("Korea, Republic of", "KR"), ("Côte d'Ivoire", "CI"), ("Armaniston", "AM"), ("США", "US"),
    ("United Kingdom (England and Wales)", "GB"), ("Tojikiston Respublikasi", "TJ"), ("Viet Nam", "VN"),
    ("Congo, the Democratic Republic of the", "CD"), ("Niger", "NE"), ("Nigeria", "NG"), ("Atlantis", None),
])  # fmt: skip
def test_every_country_is_known(name: str, code: str | None) -> None:
    assert country_written(name) == code


@pytest.mark.parametrize(("place", "regions"), [
    ("Музрабадский район", ["UZ-SU"]), ("Tashkent, Bekabad district", ["UZ-TO"]), ("Dzharkurgan district", ["UZ-SU"]),
    ('Таможенный комплекс "Дустлик"', ["UZ-AN"]), ("Дустликский район", ["UZ-JI"]), ("Syrdarinskaya", ["UZ-SI"]),
    ("неизвестно", ["UZ-XX"]), ("Термез, неизвестно", ["UZ-SU"]), ("Asia", []), ("Airport", []),
])  # fmt: skip
def test_places_are_found_in_any_transliteration(place: str, regions: list[str]) -> None:
    assert find_regions(place) == regions


def test_region_may_be_unknown_but_a_foreign_town_is_not_in_it() -> None:
    assert place_of("кишлак", lambda _question, options: list(options).index("region unknown"))["region"] == "UZ-XX"
    assert [is_abroad(place) for place in ("Душанбе", "Tajikistan", "граница с Афганистаном")] == [True, True, False]


@pytest.mark.parametrize(("written", "day"), [("04.03.85", "1985-03-04"), ("04.03.05", "2005-03-04"), ("1985", "1985")])
def test_birth_with_two_digits_lies_in_the_past(written: str, day: str) -> None:
    assert fill_record("person", {"date_of_birth": written}, OWNER, NOW, nobody, typed=False)["date_of_birth"] == day


@pytest.mark.parametrize("when", ["02.03.2062", "02.03.62", "02.03.1900", "0226-03-02", "2027-01-01 10:00"])
def test_impossible_day_of_a_seizure_is_refused(when: str) -> None:
    with pytest.raises(UsageError, match=r"in the future|before 1970"):
        seizure(when)


@pytest.mark.medium
def test_json_beyond_the_limits_is_refused_by_name(tmp_path) -> None:
    with pytest.raises(FormatError, match="more than 32 levels"):
        parse_json('{"a":' * 40 + "1" + "}" * 40)
    with pytest.raises(UsageError, match="not a valid field name"):
        parse_fields(["a." * 900 + "a=1"])
    (tmp_path / "t.json").write_text("[" + "{}," * 3_100_000 + "{}]")
    with pytest.raises(FormatError, match="objects and lists, near line 1"):
        list(read_json(str(tmp_path / "t.json")))
