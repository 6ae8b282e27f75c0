"""Every field that holds a person, a plate or a phone is treated as one. The cases come from the schemas."""

import csv
from pathlib import Path
from string import ascii_lowercase

import pytest

from ledger.search.personal_words import find_personal_spans
from node.app.writing.path import preview
from protocol.field_meanings import field_meanings
from protocol.schema import resolve, type_names, type_schema
from tests.support.writing_officers import FUTURE, KARIMOV, TOSHEVA, listening, town  # noqa: F401

ENTITIES = {"person": "Person", "own_name": "Person", "plate": "Vehicle", "phone": "Phone"}
GIVEN_NAMES = ("Botir", "Sherzod", "Jasur", "Rustam", "Farhod", "Ulugbek", "Dilshod")
SURNAMES = ("Ergashev", "Normatov", "Qodirov", "Boboyev", "Hamidov", "Yusupov", "Tursunov", "Mirzayev", "Sobirov")


def list_cases():
    """Return (type, field, kind of entity, a text that no other case has). A target may be of any kind."""
    cases = []
    for type_name in type_names():
        for field in field_meanings(type_name).values():
            kinds = ("person", "plate", "phone") if field.kind == "target" else (field.kind,)
            for entity in filter(None, map(ENTITIES.get, kinds)):
                cases.append((type_name, field, entity, make_text(entity, len(cases))))
    return cases


def make_text(entity, number):
    if entity == "Vehicle":
        return f"01A{100 + 37 * number % 900}{ascii_lowercase[number % 26].upper()}B"
    if entity == "Phone":
        return f"+99890{1234567 + 111_113 * number}"
    return f"{SURNAMES[number % len(SURNAMES)]} {GIVEN_NAMES[number % len(GIVEN_NAMES)]}"


CASES = list_cases()
every_case = pytest.mark.parametrize(
    "case", CASES, ids=[f"{type_name}.{field.name}-{entity}" for type_name, field, entity, _text in CASES]
)


def fields_of(case):
    """Return the type's example with the case's text in the case's field."""
    type_name, field, _entity, text = case
    schema = type_schema(type_name)
    element_schema = resolve(schema["properties"][field.name]).get("items", {})
    element = {"name": text} if "properties" in element_schema else text
    fields = {**schema["examples"][0], field.name: [element] if field.is_list else element}
    return fields | ({"to": ["scc-hq"]} if type_name == "alert" else {})


@pytest.fixture(scope="module")
def records(town):  # noqa: F811
    """Write a record for each case, and return its id by the case's text."""
    links = [{"to": KARIMOV.add("case", title="Chart")}]  # a table of links has no row for what stands alone
    return {case[3]: KARIMOV.add(case[0], **fields_of(case), links=links) for case in CASES}


@pytest.fixture(scope="module")
def alert(town):  # noqa: F811
    targets = [text for *_rest, text in CASES]
    fields = {"kind": "alert", "status": "actual", "to": ["mia-hq"], "instruction": "Stop", "valid_until": FUTURE}
    return TOSHEVA.add("alert", targets=targets, **fields)


@pytest.fixture(scope="module")
def chart(town, records):  # noqa: F811
    town.ok("export chart.csv --format i2", "Karimov")
    with Path("chart.csv").open(encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))


def test_cases_cover_the_fields_that_were_once_forgotten():
    assert {"owner", "holder", "persons", "aliases", "targets"} <= {field.name for _type, field, *_rest in CASES}


@pytest.mark.medium
@every_case
def test_it_is_found(town, records, case):  # noqa: F811
    _type_name, _field, entity, text = case
    words = {"Vehicle": f"plate:{text}", "Phone": f"phone:{text}"}.get(entity, text)
    assert records[text] in town.run(f"find '{words}' --format ids")[1].split()


@pytest.mark.medium
@every_case
def test_writer_is_warned_that_it_is_wanted(alert, case):
    type_name, field, _entity, _text = case
    with listening() as listener:
        preview(KARIMOV.start_session(), [KARIMOV.draft_record(type_name, **fields_of(case))])
    is_warned = any(notice.kind == "wanted" and alert in notice.records for notice in listener.notices)
    assert is_warned == field.is_looked_up
    assert field.is_looked_up or type_name == "alert"


@every_case
def test_it_is_on_the_chart_for_i2(chart, records, case):
    _type_name, _field, entity, text = case
    rows = [row for row in chart if records[text].startswith(row["Record"])]
    ends = {(row[f"Entity {side} type"], row[f"Entity {side}"]) for row in rows for side in (1, 2)}
    assert (entity, text) in ends


@every_case
def test_it_is_removed_from_the_reason_for_an_erasure(case):
    reason = f"the court has cleared {case[3]} of this"
    spans = find_personal_spans(reason, [fields_of(case)], prose=False)
    assert " ".join(reason[start:stop] for start, stop in spans) == case[3]


@pytest.mark.parametrize(
    ("fields", "secret"),
    [
        ({"kind": "passport", "number": "AA 1234567"}, "AA1234567"),
        ({"imei": "490154203237518"}, "490154203237518"),
        ({"plate": "KZ777ABC02"}, "kz 777 abc 02"),
        ({"officer": "Tosheva"}, "Тошева"),
        ({"set": {"holder": "Normatov"}}, "Normatovning"),
    ],
)
def test_numbers_officers_and_corrections_are_removed_from_the_reason_too(fields, secret):
    reason = f"order 12 about {secret} of 1990"
    spans = find_personal_spans(reason, [fields, {"number": "12", "suspects": ["Li 1990"]}])
    assert [reason[start:stop] for start, stop in spans] == [secret]
