"""The schemas say what each field holds, and the differences that are meant."""

import re
from typing import get_args

import pytest

from protocol.field_meanings import FieldKind, _read_fields, field_meanings, fields_holding, kind_of, texts_holding
from protocol.schema import step_schemas, type_names
from tests.support.paths import ROOT

NAMING_KINDS = ("person", "own_name", "plate", "phone", "target", "number", "officer", "place", "region")


def list_all_fields():
    steps = [(name, step) for name in type_names() for step in ("", *step_schemas(name))]
    return [field for name, step in steps for field in field_meanings(name, step).values()]


def test_every_field_of_every_type_and_step_declares_a_known_kind():
    assert {field.kind for field in list_all_fields()} == set(get_args(FieldKind.__value__))


@pytest.mark.parametrize(
    "field",
    [
        {"type": "string"},
        {"$ref": "hamkor:common#/$defs/text"},
        {"$ref": "hamkor:common#/$defs/unit"},  # it must say whether the unit has to act
        {"type": "array", "items": {"$ref": "hamkor:common#/$defs/text"}},
        {"type": "object", "properties": {"driver": {"type": "string"}}},
    ],
)
def test_field_that_declares_nothing_is_an_error(field):
    with pytest.raises(AssertionError, match="does not say what the field trailer"):
        list(_read_fields({"properties": {"trailer": field}}, ""))


def test_field_that_names_somebody_or_something_means_the_same_wherever_its_name_is_used():
    by_name = fields_holding(*NAMING_KINDS)
    for field in list_all_fields():
        if other := by_name.get(field.name):
            assert field.path == field.name, "only the fields at the top of a record are read"
            assert (field.kind, field.tie, field.is_matched) == (other.kind, other.tie, other.is_matched), field


def test_desks_match_exactly_the_fields_that_the_specification_lists():
    text = (ROOT / "protocol" / "SPEC.md").read_text()
    listed = re.search(r"declared `matched`: (.*?)\. An ", text)[1]
    assert {field.name for field in list_all_fields() if field.is_matched} == set(re.findall(r"`(\w+)`", listed))


def test_path_may_lead_into_a_field():
    assert kind_of("person", "names[0].name") == "own_name"
    assert kind_of("seizure", "items[2].mass_g") == "filled"
    assert kind_of("asset", "holder_unit", "move") == "acting_unit"
    assert kind_of("person", "shoe_size") is kind_of("boat", "owner") is None


def test_values_of_a_shape_that_no_schema_allows_are_passed_over():
    fields = {"names": [{"name": "Aliyev Bek"}, {"name": 7}, None], "owner": "", "suspects": "Li Bo", "holder": {}}
    assert [text for _field, text in texts_holding(fields, "own_name", "person")] == ["Aliyev Bek", "Li Bo"]
