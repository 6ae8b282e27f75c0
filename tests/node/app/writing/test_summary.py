"""A person sees every value that was read from words before it is signed, whichever command or form reads it."""

import pytest

from keys.errors import UsageError
from node.app.forms.coordinates import read_coordinates
from node.app.forms.questions import MASS_FIELDS, questions_of, step_questions
from node.app.writing.summary import _describe, _name_field, was_read
from protocol.schema import step_schemas, type_names, type_schema
from tests.support.clerk import saying
from tests.support.custody_desk import Bag
from tests.support.sealed_town import answering
from tests.support.sealed_town import town as town

SEIZURE = "add seizure region=UZ-SU seized_at=2026-03-14T22:40:00+05:00"


def list_forms():
    for type_name in type_names():
        yield type_schema(type_name), questions_of(type_name, 0)
        yield from ((schema, step_questions(type_name, step)) for step, schema in step_schemas(type_name).items())


def test_every_time_and_mass_that_a_form_asks_for_counts_as_read():
    asked = [(schema["properties"], question) for schema, questions in list_forms() for question in questions]
    read = [(fields[q.name], q.name) for fields, q in asked if q.name in fields and (q.as_of or q.name in MASS_FIELDS)]
    assert len(read) > 15
    assert [name for schema, name in read if not was_read(schema, "some words", "a value")] == []


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        (f"{SEIZURE} items='анаша 19 г'", "← «анаша 19 г»"),
        (f"{SEIZURE} items='анаша 19гр'", "← «анаша 19гр»"),
        ("add person names='Ali Vali' date_of_birth=07.03.1984", "1984-03-07  ← «07.03.1984»"),
        ("alert send --to scc-hq --target 01A777BC --until 01.02.2099 Stop", "← «01.02.2099»"),
        ("rfi task --to scc-hq --due 01.02.2099 Look", "← «01.02.2099»"),
        ("fix {bag} net_mass_g='1,02 кг'", "1020 g  ← «1,02 кг»"),
        ("evidence give {bag} --to scc-hq --seal A1 --mass '1 кг'", "1000 g  ← «1 кг»"),
        ("evidence record {bag} --what weighed --seal A1 --mass '1 кг'", "1000 g  ← «1 кг»"),
        ("evidence result {bag} --substance opiy --left '0,9 кг' --used 100 --report 1", "900 g  ← «0,9 кг»"),
    ],
)
def test_person_sees_the_reading_and_can_refuse_it(town, line, shown):
    line = line.format(bag=Bag(town).id)
    entries = town.json("status")["entries"]
    with answering("no") as questions:
        _status, printed, said = town.run(line, "Karimov")
    assert (questions, shown in printed + said) == (["Is this right?"], True), said
    assert town.json("status")["entries"] == entries


def test_nothing_is_asked_if_no_value_was_read_or_the_person_has_said_yes(town):
    bag = Bag(town)
    with answering():
        town.ok(f"comment {bag.id} dry", "Karimov")
        town.ok(f"evidence give {bag.id} --to scc-hq --seal A1 --mass 1000", "Karimov")
        town.ok(f"evidence record {Bag(town).id} --what weighed --seal A1 --mass '1 кг' --yes", "Karimov")
        seizure = town.ok(f"{SEIZURE} items='марихуана 43 г' --yes", "Karimov").split()[0]
    assert town.json(f"show {seizure}")["fields"]["items"][0]["form"] == "unspecified"


def test_summary_lets_a_person_add_the_form_of_one_drug_in_a_new_record_and_in_a_correction(town):
    def list_forms_signed():
        return [drug["form"] for drug in town.json(f"show {seizure}")["fields"]["items"]]

    with saying("+", "opium", "liquid", "yes"):
        seizure = town.ok(f"{SEIZURE} items='героин 5 г; опий 7 г'", "Karimov").split()[0]
    assert list_forms_signed() == ["unspecified", "liquid"]
    with saying("+", "powder", "yes") as questions:
        town.ok(f"fix {seizure} items='героин 6 г'", "Karimov")
    assert list_forms_signed() == ["powder"]
    assert questions[1].startswith("heroin 6 g")


def test_link_gives_its_one_point_and_its_middle_only_if_it_is_just_a_view():
    view = "#map=12/37.2242/67.2783"
    assert read_coordinates(f"https://www.openstreetmap.org/{view}") == ("37.2242", "67.2783")
    assert read_coordinates(f"https://osm.org/search?lat=37.2841&lon=67.3583{view}") == ("37.2841", "67.3583")
    for other in ("note/1", "?anything=1"):
        with pytest.raises(UsageError, match="no coordinates of one point"):
            read_coordinates(f"https://www.openstreetmap.org/{other}{view}")


@pytest.mark.parametrize(("name", "typed", "value", "is_read"), [
    ("net_mass_g", "1 kg", "1000", True), ("net_mass_g", "1000", "1000", False), ("seal_no", " A1", "A1", False),
])  # fmt: skip
def test_only_a_changed_amount_counts_as_read_and_a_tidied_text_does_not(name, typed, value, is_read):
    assert was_read(type_schema("evidence")["properties"][name], typed, value) == is_read


def test_summary_names_a_link_by_its_relation_and_a_short_id():
    assert _describe("links", [{"relation": "mentions", "to": "ab" * 32}]) == "mentions abababa"


def test_label_keeps_its_comma_unless_a_unit_of_mass_follows():
    assert _name_field("purity_pct", "40") == "purity, percent"
    assert "," not in _name_field("net_mass_g", "40")
