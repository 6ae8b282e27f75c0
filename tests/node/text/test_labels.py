"""An officer reads labels and words, never a field's internal name, a code or a notation."""

import re
from collections.abc import Iterator
from typing import Any

import pytest

from keys.errors import FormatError
from node.app.forms.normalize import fit
from node.text.changes import change_lines
from node.text.field_problems import problem_message, typing_advice
from node.text.i18n import translate, use
from node.text.labels import (
    LABELS,
    TYPES,
    code_label,
    describe_tag_or_link,
    describe_use,
    label,
    step_label,
    step_sentence,
)
from protocol import shape
from protocol.schema import record_problems, resolve, step_schemas, type_names, type_schema

ID = "14c06b4" + "0" * 57
SAME_IN_EVERY_LANGUAGE = {"imei", "imsi", "vin", "tlp", "codes", "source_grade", "info_grade"}


@pytest.fixture(autouse=True)
def russian(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("LANGUAGE", "")
    use("ru")
    yield
    use("en")


def fields_in(schema: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yield the path and schema of each field, down to its parts."""
    for name, part in resolve(schema).get("properties", {}).items():
        is_list = "items" in resolve(part)
        inner, inner_path = resolve(resolve(part).get("items", part)), f"{path}{name}{'[0]' if is_list else ''}"
        yield inner_path, inner
        yield from fields_in(inner, f"{inner_path}.")


def all_fields() -> list[tuple[str, str, Any]]:
    """Return the name, path and schema of each field of each record and step."""
    schemas = [schema for name in type_names() for schema in (type_schema(name), *step_schemas(name).values())]
    fields = [field for schema in schemas for field in fields_in(schema)]
    return [(path.rpartition(".")[2].removesuffix("[0]"), path, schema) for path, schema in fields]


def has_latin(text: str) -> bool:
    return bool(re.search("[a-z_]", text))


def test_every_field_has_a_label() -> None:
    assert [path for name, path, _schema in all_fields() if name not in LABELS or has_latin(label(path))] == []


def test_every_type_step_and_code_has_a_label() -> None:
    assert set(type_names()) == set(TYPES)
    assert [step for name in type_names() for step in step_schemas(name) if has_latin(step_label(step))] == []
    codes = [(path, name, code) for name, path, schema in all_fields() for code in schema.get("enum", ())]
    assert len(codes) > 80
    unlabelled = {(name, code) for path, name, code in codes if has_latin(code_label(path, code))}
    assert {(name, code) for name, code in unlabelled if name not in SAME_IN_EVERY_LANGUAGE} == set()


@pytest.mark.parametrize("wrong", ["", "ы ы", "ы" * 3000, -1, True, [], ["ы ы"], {}, [{}]], ids=lambda v: repr(v)[:9])
def test_no_refusal_names_a_field_or_a_rule_of_the_schema(wrong: Any) -> None:
    for name in type_names():
        for problem in record_problems(name, dict.fromkeys(type_schema(name)["properties"], wrong)):
            text = translate(problem_message(problem))
            assert re.findall(r"[a-z]+_[a-z]+|m(?:in|ax)[A-Z]|imum|[\[\]{}^$]|true|pattern|: $", text) == [], text
            assert not has_latin(text.partition(":")[0]), text


def test_refusal_lists_labels_which_can_be_typed() -> None:
    (problem,) = record_problems("case", {"title": "Лочин", "status": "готово"})
    assert translate(problem_message(problem)) == (
        "статус: «готово» не подходит; варианты: открыто, приостановлено, завершено"
    )
    assert typing_advice(problem) == "в команде: status=…"
    assert fit(type_schema("case"), {"status": "Завершено"}, 0) == {"status": "closed"}
    assert fit(type_schema("retention"), {"record_type": "лицо"}, 0) == {"record_type": "person"}
    use("en")
    assert problem_message(problem) == 'status: "готово" is not one of: open, suspended, closed'


def test_refused_unit_is_named_in_the_language() -> None:
    use("uz")
    with pytest.raises(FormatError) as refusal:
        shape.code({"unit": "?"}, "unit")
    assert translate(refusal.value.told).startswith("bo‘linma: ")


def test_changes_are_said_in_words() -> None:
    before = {"status": "open", "region": "UZ-SU", "country": "TJ", "suspects": ["Алиев"]}
    after = {"status": "closed", "region": "UZ-BU", "country": "DE", "suspects": ["Каримов"], "record": ID}
    assert list(change_lines(before, after)) == [
        "статус: открыто → завершено",
        "регион: Сурхандарьинская область → Бухарская область",
        "страна: Таджикистан → Германия",
        "подозреваемые: убрано Алиев, добавлено Каримов",
        "запись: 14c06b4",
    ]
    assert step_sentence("amend", {"set": {"to": "2026-01-01", "place": None}}) == (
        "исправлено: окончание: 2026-01-01; место: убрано"
    )
    assert step_sentence("give", {"after": ID, "net_mass_g": "3400.5", "to": "oct"}) == (
        "передача: масса нетто 3400,5 г, кому oct"
    )


def test_link_is_a_sentence_in_the_order_of_the_language() -> None:
    use("uz")
    text = describe_tag_or_link("link", f"part_of:{ID}", gone=False)
    assert text == "aloqa qo‘shildi: 14c06b4 yozuvi tarkibiga kiradi"
    use("en")
    assert describe_tag_or_link("link", f"part_of:{ID}", gone=True) == "link: − part of 14c06b4"


@pytest.mark.parametrize(("used_g", "has_share"), [("5", True), ("0", False)])
def test_use_of_no_grams_has_no_share(used_g, has_share):
    assert ("%" in describe_use({"used_g": used_g, "net_mass_g": "95"})) == has_share


def test_use_of_no_grams_from_an_empty_exhibit_can_be_described():
    assert describe_use({"used_g": "0", "net_mass_g": "0"}).endswith(": 0 г")
