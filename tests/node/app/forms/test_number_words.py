"""An amount that is said in words is read, and words that are no single number are not."""

import pytest

from keys.errors import UsageError
from node.app.forms.item_lines import parse_item_line


@pytest.mark.parametrize(
    ("line", "grams"),
    [
        ("heroin two kilograms three hundred grams", 2300),
        ("героин два килограмма триста граммов", 2300),
        ("два кило триста пятьдесят грамм гашиша", 2350),
        ("geroin ikki kilo uch yuz gramm", 2300),
        ("opiy o‘n besh gramm", 15),
        ("opiy yuz yigirma besh gramm", 125),
        ("opiy bir ming ikki yuz gramm", 1200),
        ("опий тысяча двести грамм", 1200),
        ("опий сто одиннадцать грамм", 111),
        ("опий около двадцати граммов", 20),
        ("heroin twenty-five grams", 25),
    ],
)
def test_mass_in_words_is_read(line, grams):
    drug = parse_item_line(line)
    assert float(drug["amount"]) * {"kg": 1000, "g": 1}[drug["unit"]] == pytest.approx(grams)


@pytest.mark.parametrize(
    "line",
    [
        "героин двадцать-тридцать грамм", "героин два-три кило", "героин кило триста грамм", "героин два кило триста",
        "героин десять пять грамм", "героин сто двести грамм", "geroin ikki-uch yuz gramm", "geroin yuz-ikki yuz gramm",
        "heroin two point five kg", "heroin two or three kilos", "героин полкило двести грамм",
        "героин ноль пять кг", "героин двадцать пакетов по пять грамм", "heroin one fifty grams",
    ],
)  # fmt: skip
def test_words_that_are_not_one_amount_are_refused(line):
    with pytest.raises(UsageError):
        parse_item_line(line)
