"""Every field that a schema declares to hold a kind of value reads the same by every way in."""

import csv
from collections.abc import Callable, Iterator
from copy import deepcopy
from dataclasses import replace
from functools import reduce
from pathlib import Path
from typing import Any

import pytest

from keys.errors import UsageError
from node.app.forms.fields import amended_fields, parse_fields
from node.app.forms.questions import Question, questions_of
from node.app.submission.all_fields import all_questions
from node.app.submission.answers import read_answer, split_line
from node.app.tables.column_maps import FieldSource, Map
from node.app.tables.importing.checked_rows import CheckedRow, RowChecker
from node.app.tables.importing.options import ImportOptions
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.app.writing.read import read_correction, read_record
from node.text.prompter import Unattended, prompting
from protocol.field_meanings import FieldMeaning, field_meanings
from protocol.schema import type_names, type_schema
from tests.support.open_store import store_stays_open as store_stays_open
from tests.support.typed_seizure import NOW
from tests.support.write_path import make_target
from tests.support.writing_officers import KARIMOV, listening
from tests.support.writing_officers import town as town

pytestmark = pytest.mark.usefixtures("town", "store_stays_open")
REFUSED = "(refused)"
UNITS = {"SCC HQ": "scc-hq", "Таможня": "scc-hq"}
MEANINGS: dict[str | None, dict[str, Any]] = {  # by kind: what is typed, and what is signed
    "plate": {
        "01 а 123 вс": "01A123BC",
        "Нексия, белая, 01 A 123 BC": "01A123BC",
        "KAMAZ 5320": REFUSED,
        "MAN": REFUSED,
    },
    "phone": {"тел. 90 123 45 67": "+998901234567", "+998 96 490 15 42": "+998964901542", "+9989049015": REFUSED},
    "region": {"Термез": "UZ-SU", "Chilonzor tumanida": "UZ-TK", "метро Алишера Навои": REFUSED},
    "country": {"Таджикистан": "TJ", "Atlantis": REFUSED},
    "agency": {"Customs": "scc", "МВД": "mia", "Interpol": REFUSED},
    "unit": UNITS,
    "acting_unit": UNITS,
    "position": {"38.41, 67.96": {"latitude": "38.41", "longitude": "67.96"}},
}
FIELDS = [(name, field) for name in type_names() for field in field_meanings(name).values() if field.kind in MEANINGS]


@pytest.fixture(autouse=True)
def agencies_have_titles(monkeypatch: pytest.MonkeyPatch) -> None:
    titles = {"mia": "Ministry of Internal Affairs", "scc": "Customs Committee", "sss": "State Security Service"}
    for module in ("node.app.forms.unit_lookup", "node.app.forms.ledger_names"):
        monkeypatch.setattr(f"{module}.agency_titles", lambda _node: titles)


def example(type_name: str, without: str = "") -> dict[str, Any]:
    fields: dict[str, Any] = deepcopy(type_schema(type_name)["examples"][0])
    head, _dot, part = without.partition(".")
    (fields[head] if part else fields).pop(part or head, None)
    return fields


def value_in(fields: Any, field: FieldMeaning) -> Any:
    return reduce(dict.__getitem__, field.path.split("."), fields)


def with_value(type_name: str, field: FieldMeaning, value: Any) -> dict[str, Any]:
    fields, (head, _dot, part) = example(type_name), field.path.partition(".")
    return fields | {head: fields[head] | {part: value} if part else value}


def by_library(type_name: str, field: FieldMeaning, text: str) -> Any:
    fields = with_value(type_name, field, [text] if field.is_list else text)
    return value_in(read_record(KARIMOV.start_session(), type_name, fields).fields, field)


def by_add(type_name: str, field: FieldMeaning, text: str) -> Any:
    fields = with_value(type_name, field, value_in(parse_fields([f"{field.path}={text}"]), field))
    return value_in(read_record(KARIMOV.start_session(), type_name, fields).fields, field)


def by_fix(type_name: str, field: FieldMeaning, text: str) -> Any:
    target = make_target(type_name, example(type_name))
    changed = amended_fields([f"{field.path}={text}"], target.values)
    return value_in(read_correction(KARIMOV.start_session(), target, changed).after, field)


def answer(type_name: str, field: FieldMeaning, text: str, questions: list[Question]) -> Any:
    name = "place" if (type_name, field.path) == ("seizure", "region") else field.path
    question = next((question for question in questions if question.name == name), None)
    if question is None:
        return None
    session = KARIMOV.start_session()
    values = [read_answer(session, type_name, question, part, typed_ms=NOW) for part in split_line(question, text)]
    return values if field.is_list else value_in(values[0], field) if name != field.path else values[0]


def by_page(type_name: str, field: FieldMeaning, text: str) -> Any:
    return answer(type_name, field, text, all_questions(KARIMOV.start_session(), type_name, NOW))


def by_form(type_name: str, field: FieldMeaning, text: str) -> Any:
    """A terminal leaves the rare fields to the page."""
    return answer(type_name, field, text, questions_of(type_name, NOW)) or by_page(type_name, field, text)


def by_cell(type_name: str, field: FieldMeaning, text: str) -> Any:
    with Path("cell.csv").open("w", newline="") as file:
        csv.writer(file).writerows([["value", "other"], [text, "2025-03-14"]])
    column_map = Map((FieldSource(field.path, ("value",)),), {"data_lines": [2]})
    (row,) = Table(sheet_of(Path("cell.csv"), "cell.csv"), column_map, type_name)
    row = replace(row, fields=with_value(type_name, field, value_in(row.fields, field)))
    checked = RowChecker(KARIMOV.start_session(), ImportOptions(type=type_name), {}).check(row)
    if not isinstance(checked, CheckedRow) or field.path.partition(".")[0] not in checked.fields:
        return REFUSED  # or only kept in the text
    return value_in(checked.fields, field)


WAYS: tuple[Callable[[str, FieldMeaning, str], Any], ...] = (by_form, by_page, by_add, by_fix, by_cell, by_library)


def list_readings(type_name: str, field: FieldMeaning) -> Iterator[tuple[str, str, Any, Any]]:
    for text, meaning in MEANINGS[field.kind].items():
        for way in WAYS:
            try:
                value = way(type_name, field, text)
            except UsageError, KeyError:  # or only kept in a seizure's text
                value = REFUSED
            yield way.__name__, text, value, [meaning] if field.is_list and meaning != REFUSED else meaning


@pytest.mark.medium
def test_every_field_is_read_alike_by_every_way_in() -> None:
    with prompting(Unattended()):
        readings = [(name, field.path, *reading) for name, field in FIELDS for reading in list_readings(name, field)]
    assert not "\n".join(str(reading) for reading in readings if reading[-1] != reading[-2])
    assert {field.kind for _name, field in FIELDS} == MEANINGS.keys()


def test_a_step_reads_a_unit_as_a_record_does() -> None:
    with listening() as listener:
        step = KARIMOV.draft_step(make_target("asset", example("asset")), "move", holder_unit="Customs")
    assert step.fields["holder_unit"] == "scc-hq"
    assert [notice.text for notice in listener.notices] == ["«Customs» is read as scc-hq"]


@pytest.mark.parametrize(("text", "plates", "words"), [
    ("Nexia 01 A 123 BC", ["01A123BC"], "Nexia"), ("KAMAZ 5320 (01A123BC)", ["01A123BC"], "KAMAZ 5320"),
    ("Nexia-01A123BC", ["01A123BC"], "Nexia"), ("ВАЗ 2107, г/н 01A123BC", ["01A123BC"], "ВАЗ 2107"),
    ("MAN 01A123BC прицеп 01 1234 AB", ["01A123BC", "011234AB"], "01A123BC: MAN; 011234AB: прицеп"),
    ("01A123BC, oq, 34 ABC 123; 01B204CA", ["01A123BC", "34ABC123", "01B204CA"], "01A123BC: oq"),
])  # fmt: skip
def test_the_words_beside_plates_go_to_the_end_of_the_text(text: str, plates: list[str], words: str) -> None:
    fields = example("seizure") | {"narrative": "At the gate"}
    with listening() as listener:
        added = KARIMOV.draft_record("seizure", **fields | {"vehicles": text}).after
        fixed = KARIMOV.draft_fix(make_target("seizure", fields), vehicles=text).after
    for record in (added, fixed):
        assert (record["vehicles"], record["narrative"]) == (plates, f"At the gate; {words}")
    assert {notice.text for notice in listener.notices} == {f"«{words}» is added to the text of the record"}


def test_a_person_may_keep_a_word_beside_a_phone_but_a_script_is_refused() -> None:
    fields = {"names": "Али", "phones": "90 123 45 67 (брат)"}
    with listening(answer=False) as listener:  # the second option is "yes"
        person = KARIMOV.draft_record("person", **fields).after
    assert (person["phones"], person["narrative"], len(listener.questions)) == (["+998901234567"], "брат", 1)
    assert by_page("person", field_meanings("person")["phones"], fields["phones"]) == person["phones"]
    with prompting(Unattended()), pytest.raises(UsageError, match="an accepted form is"):
        KARIMOV.draft_record("person", **fields)


def test_words_beside_a_plate_do_not_settle_a_conflict_about_the_text() -> None:
    target = make_target("seizure", example("seizure"), conflicting={"narrative": ["one", "other"]})
    with pytest.raises(UsageError, match="is not a plate"):
        KARIMOV.draft_fix(target, vehicles="Nexia 01A123BC")


@pytest.mark.parametrize("text", ["не 01A123BC", "MAN 18 TGX 440", "VAZ 2107", "Nexia 3", "BMW X5"])
def test_no_guess_is_signed_as_a_plate(text: str) -> None:
    fields = KARIMOV.draft_record("seizure", **example("seizure") | {"vehicles": text}).fields
    assert (fields.get("vehicles", []), text in fields["narrative"]) == ([], True)


def test_a_correction_keeps_the_values_that_the_record_has() -> None:
    old_values = {"vehicles": ["MAN"], "participating_agencies": ["customs"]}
    target = make_target("seizure", example("seizure") | old_values)
    fixed = KARIMOV.draft_fix(target, vehicles=["MAN", "01 A 123 BC"], participating_agencies=["customs", "МВД"])
    assert (fixed.after["vehicles"], fixed.after["participating_agencies"]) == (["MAN", "01A123BC"], ["customs", "mia"])
    assert KARIMOV.check(fixed) == []


def test_a_seizure_without_a_region_gets_that_of_its_place() -> None:
    fields = example("seizure", without="region") | {"place": "в Ургутском районе"}
    assert KARIMOV.draft_record("seizure", **fields).after["region"] == "UZ-SA"


def test_a_person_is_asked_which_agency_an_unknown_title_means() -> None:
    with listening(answer=True) as listener:
        change = KARIMOV.draft_record(
            "seizure", **example("seizure") | {"participating_agencies": "Customs, Ministry X"}
        )
    assert (listener.questions, change.after["participating_agencies"]) == (
        ["Ministry X: which agency?"],
        ["scc", "mia"],
    )


@pytest.mark.parametrize(("fields", "doubt"), [
    ({"phones": "+998 96 490 15 42"}, "+998964901542: this operator code is not known"),
    ({"vehicles": "KAMAZ5320"}, "KAMAZ5320 looks like a make or a model"),
    ({"participating_agencies": "dca-tj"}, "dca-tj is not an agency of this network"),
    ({"position": "41.31, 69.28"}, "the position 41.31, 69.28 is about 27"),
    ({"position": {"latitude": "67,96", "longitude": "38,41"}}, "the position 67.96, 38.41 is about 3"),
    ({"position": "38.41, 67.96", "phones": "90 123 45 67", "participating_agencies": "sss"}, ""),
])  # fmt: skip
def test_a_person_must_confirm_a_doubtful_value(fields: dict[str, Any], doubt: str) -> None:
    findings = KARIMOV.check(KARIMOV.draft_record("seizure", **example("seizure") | fields))
    assert [finding[: len(f"doubt: {doubt}")] for finding in findings] == [f"doubt: {doubt}"] * bool(doubt)
