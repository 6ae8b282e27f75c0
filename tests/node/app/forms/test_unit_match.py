"""Units as people say them; and what a hit shows of what was looked for."""

import pytest

from node.app.forms import unit_lookup as named_units
from node.app.forms.unit_lookup import UnitNames
from node.text.matches import matched_text

AGENCIES = {"mia": "Ministry of Internal Affairs", "scc": "State Customs Committee", "sss": "State Security Service"}
UNITS = {"imt-5": "Termiz post", "imt-6": "Termiz bridge", "mia-hq": "", "scc-hq": "", "sss-hq": ""}


class Network:
    def __init__(self, units=UNITS, agencies=AGENCIES):
        self.answers = {"units": [{"unit": one, "title": title} for one, title in units.items()], "agencies": agencies}

    def ask(self, op):
        return self.answers[op]


def names(**network):
    return UnitNames(Network(**network), "imt-5")  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("typed", "units"),
    [
        ("customs", "scc-hq"), ("таможня", "scc-hq"), ("Bojxona", "scc-hq"), ("штаб таможни", "scc-hq"),
        ("SCC", "scc-hq"), ("МВД", "mia-hq"), ("ИМТ 5", "imt-5"), ("imt-5 и imt-6", "imt-5 imt-6"),
        ("imt-5 va bojxona", "imt-5 scc-hq"), ("imt-5 imt-6", "imt-5 imt-6"), ("bridge, and police", "imt-6 mia-hq"),
        ("state", ""), ("Termiz", ""), ("hq", ""), ("imt", ""), ("imt-55", ""), ("customs imt-6", ""), ("и", ""),
    ],
)  # fmt: skip
def test_unit_is_taken_only_where_one_fits(typed, units):
    assert names().match_exactly(typed) == units.split()


def test_title_in_another_language_fits_and_two_units_of_an_agency_are_not_guessed():
    assert names(agencies={"scc": "Таможенный комитет"}).match_exactly("customs") == ["scc-hq"]
    assert names(units=UNITS | {"scc-termiz": ""}).match_exactly("customs") == []


def test_what_is_not_certain_is_chosen_or_typed_again(monkeypatch):
    offered, answers = [], iter([1, 4])
    monkeypatch.setattr(named_units, "choose", lambda _question, options: offered.append(options) or next(answers))
    monkeypatch.setattr(named_units, "text_of", lambda _words, _question: "police")
    assert names().meant("state and nobody") == ["sss-hq", "mia-hq"]
    assert offered == [
        ("scc-hq", "sss-hq", "type it again"), ("imt-6 (Termiz bridge)", "mia-hq", "scc-hq", "sss-hq", "type it again"),
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("line", "units", "text"),
    [
        ("imt-5 и imt-6", "imt-5 и imt-6", ""),
        ("imt-5, imt-6 and customs Whose?", "imt-5, imt-6 and customs", "Whose?"),
        ("customs headquarters", "customs headquarters", ""), ("imt-5 and the car?", "imt-5", "and the car?"),
        ("imt-5 police came?", "imt-5", "police came?"), ("imt-5 and", "imt-5 and", ""),
    ],
)  # fmt: skip
def test_further_units_on_the_command_line_are_no_question(line, units, text):
    assert names().split(line.split()) == (units, text.split())


@pytest.mark.parametrize(
    ("query", "shown", "text"),
    [
        ("+998901234567", "", "description: He calls 90 123-45-67."),
        ("Норматов type:intel", "", "description: Ask Normatov."),
        ("plate:75В443КА", "", "description: Car 75 B 443 KA"), ("normatov", "Норматов Шерзод", ""),
        ("type:intel", "", ""),
    ],
)  # fmt: skip
def test_hit_shows_the_sentence_that_has_what_was_looked_for(query, shown, text):
    fields = {"report_no": "7", "narrative": "Seen at night. He calls 90 123-45-67. Ask Normatov. Car 75 B 443 KA"}
    assert matched_text(query, fields, shown) == text
