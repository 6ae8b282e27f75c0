"""What a new record type or field needs beyond its schema, and would otherwise lack in silence."""

from ledger.search.language.query_words import _TYPE_NAMES
from ledger.search.sqlite.projection import SCHEMA_VERSION
from protocol.field_meanings import fields_holding
from protocol.schema import type_names
from tests.support.paths import ROOT

INDEXED_AS_NUMBERS = {35: ["msisdn", "phones", "plate", "vehicles"]}  # by the version of the index that first had them


def test_every_type_is_found_by_its_name_in_the_officers_languages():
    assert set(type_names()) == set(_TYPE_NAMES), "see _TYPE_NAMES in ledger/search/language/query_words.py"


def test_specification_lists_every_type():
    lines = (ROOT / "protocol/SPEC.md").read_text().splitlines()
    (listing,) = (line for line in lines if line.startswith("The types of records are"))
    assert [name for name in type_names() if f"`{name}`" not in listing] == []


def test_index_is_rebuilt_for_a_new_plate_or_phone_field():
    """An upgraded node has already indexed the records that newer peers wrote with that field, as mere words."""
    advice = "raise SCHEMA_VERSION, and list the fields under it here"
    assert sorted(fields_holding("plate", "phone")) == INDEXED_AS_NUMBERS[max(INDEXED_AS_NUMBERS)], advice
    assert max(INDEXED_AS_NUMBERS) <= SCHEMA_VERSION, advice
