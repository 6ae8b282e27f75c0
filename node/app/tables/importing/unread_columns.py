"""Finds the unread columns that may change what was seized: a count of doses, a second drug, a unit or a denial."""

import re
from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from ledger.records.field_values import decimal
from ledger.records.seized_items import GRAMS
from ledger.search.language.folding import fold
from ledger.search.language.unused_words import denies, meaningful_words
from node.app.forms.amount_doubts import may_be_dose
from node.app.forms.amount_phrases import LINE_CHARS_MAX, find_phrases, split_amount_qualifiers, split_name_qualifiers
from node.app.forms.amounts import read_amount, readings, split_words
from node.app.forms.drug_forms import NEVER_IN_TABLETS, USUAL_FORMS, may_count_packages
from node.app.forms.substances import known_substance
from node.app.tables.column_formats import is_empty
from node.app.tables.column_maps import AMOUNT, SUBSTANCE
from node.app.tables.headers.header_names import (
    counts_pieces,
    drug_named,
    has_other_meaning,
    list_words,
    match_name,
    names_a_mass,
    split_unit,
    unit_named,
)
from node.app.tables.importing.item_remarks import find_changing_clauses, is_other_mass
from node.app.tables.rows.row_fields import FieldPlan, cell_at
from node.app.tables.table_rows import Table
from protocol.codec import Value

_COUNTED_KINDS: Final = ("container or portion", "tablet", "pieces", "quantity")
_SHORT_NAME: Final = re.compile(r"\b(?:kol-?vo|soni|upak|up|fl|amp|qty)\b")  # folded, like the next five
_RESULT_NAME: Final = re.compile(r"ekspert|podtver|tasdiq|confirm|\blab|test|analiz|tahlil|xulosa|zaklyuch")
_FINDING_NAME: Final = re.compile(r"rezultat|result|natija|xulosa|zaklyucheni|^(?:po )?ekspertiz[ae]$")
_CONFIRMED_OR_PENDING: Final = re.compile(
    r"\b(?:podtver|polojit|sootvet|tasdiq|ijobiy|confirm|positive|naznach|ojida|napravl|proved|rabote|tayinlan|kutil"
    r"|jarayon|pending|(?:da|[hx]a|yes|yest|bor)\b)|\d"
)
_UNIT_NAME: Final = re.compile(r"\b(?:yed|ed|izm|birl|olchov|unit|uom)")
_MINUTES_NAME: Final = re.compile(r"min(?:ut[a-z]*)?\.?|daqiqa(?:si)?")
_SIGNS: Final = {"+": "+", "-": "-", "–": "-", "—": "-", "−": "-"}
_SEVERAL: Final = re.compile(r"[2-9]|\d\d")
_HAS_WORD: Final = re.compile(r"(?<![\w/-])[^\W\d_]{2}")


class _ColumnName(NamedTuple):
    """What the name of an unread column says of its cells."""

    may_count: bool  # packs or vials
    is_result: bool  # of a test, so that a lone «нет» denies the drug
    names_finding: bool  # so that «сода» denies it too
    changes_row: bool  # whatever its cell says: «Гашиш, г», «Предположительно», «Мин»
    mass_unit: str | None  # if it has another mass of the drug: "" for one in the unit of the amount
    is_about_other: bool  # such as the packaging, or a class of drugs


def find_telling_cells(table: Table, indexes: Sequence[int]) -> dict[int, str]:
    """Return the first cell that may change its row's items, for each of these columns that has one."""
    examples: dict[int, str] = {}
    names = {
        index: _read_name(table.names[index][:LINE_CHARS_MAX], table.first_values.get(index, ""))
        for index in (indexes if table.columns.items else ())
        if not _numbers_rows(table, index)
    }
    signs: dict[int, set[str]] = {index: set() for index in names}
    for cells in table.visible_rows() if names else ():
        drugs = None
        for index in sorted(names.keys() - examples.keys()):
            text, name = cell_at(cells, index), names[index]
            if name.is_result and text in _SIGNS:  # a dash is an empty cell, unless another row has a plus
                signs[index].add(_SIGNS[text])
                if len(signs[index]) > 1:
                    examples[index] = "-"
            elif text and (name.may_count or name.changes_row or name.mass_unit is not None or _HAS_WORD.search(text)):
                drugs = drugs or [_read_item(plans, cells) for plans in table.columns.items]
                if _is_telling(text, name, drugs):
                    examples[index] = text
    return examples


def _numbers_rows(table: Table, index: int) -> bool:
    """Return whether a column has the rows' numbers. Many tables then need no further pass."""
    return index == 0 and table.first_values.get(index) in ("1", "1.") and not _may_count(table.names[index])


def _read_name(name: str, first_cell: str) -> _ColumnName:
    rest, qualifiers, _declared = split_amount_qualifiers(name.rstrip("? "))
    is_bare_qualifier = bool(qualifiers) and not meaningful_words(list_words(rest), "drug")
    is_bare_qualifier = is_bare_qualifier and not any(map(str.isdigit, first_cell))
    drug = drug_named(name)
    is_result = _RESULT_NAME.search(fold(name)) is not None
    match = match_name("seizure", name)
    is_second_item = match is not None and match.field in (AMOUNT, SUBSTANCE) and match.rest.isdigit()  # «Вес 2»
    unit = split_unit(name)[1]
    is_mass = (unit in GRAMS or names_a_mass(name)) and "gross" not in qualifiers
    is_other_drug = bool(drug and drug[0] != "other" and drug[1])
    is_minutes = _MINUTES_NAME.fullmatch(fold(name)) is not None
    return _ColumnName(
        may_count=_may_count(f"{name} {first_cell}"),
        is_result=is_result,
        names_finding=is_result and _FINDING_NAME.search(fold(name)) is not None,
        changes_row=is_bare_qualifier or is_second_item or is_other_drug or is_minutes,
        mass_unit=unit if is_mass else None,
        is_about_other=has_other_meaning(SUBSTANCE, list_words(name)) and not _UNIT_NAME.search(fold(name)),
    )


def _is_telling(text: str, name: _ColumnName, drugs: Sequence[Mapping[str, Value]]) -> bool:
    if name.may_count and _SEVERAL.search(text) and any(map(_is_dose, drugs)):  # «40 флаконов» beside 10 ml
        return True
    if name.is_result and any(map(denies, split_words(text[:LINE_CHARS_MAX]))):
        return True
    if is_empty(text) or text == "0":
        return False
    if fold(text) in ("netto", "sof"):
        return any(find_changing_clauses(text, drugs))
    if text.casefold().replace(".", "") == "pm":
        return True
    if name.changes_row or (name.mass_unit is not None and is_other_mass(text, name.mass_unit, drugs)):
        return True
    is_in_pieces = any(drug["is_in_pieces"] for drug in drugs)
    if is_in_pieces and len(text.split()) <= 2 and may_count_packages(text):  # «ампулы» beside «15 шт»
        return True
    if name.is_about_other and not name.is_result:
        return name.may_count and any(find_changing_clauses(text, drugs, is_about_packaging=True))
    if name.names_finding and not (_CONFIRMED_OR_PENDING.search(fold(text)) or known_substance(text)):
        return True
    return any(find_changing_clauses(text, drugs))


def _may_count(words: str) -> bool:
    if len(words) > LINE_CHARS_MAX:
        return False
    return any(find_phrases(kind, words) for kind in _COUNTED_KINDS) or _SHORT_NAME.search(fold(words)) is not None


def _read_item(plans: Sequence[FieldPlan], cells: Sequence[str]) -> dict[str, Value]:
    """Return an item as far as its cells can be read without a question. Of two readings, it has the smaller."""
    amount, substance, unit = plans
    name = split_name_qualifiers(_read_cell(substance, cells))
    written = split_amount_qualifiers(_read_cell(amount, cells))
    reading = read_amount(written.text)
    number = decimal(next(iter(readings(reading.value.digits)), "")) if reading else None
    if amount.grams and (grams := decimal(_read_cell(amount.grams, cells))):
        number = (number or 0) + grams / 1000
    unit_texts = (_read_cell(unit, cells), written.text, *amount.source.columns)
    return {
        "is_in_pieces": any(map(counts_pieces, unit_texts)),
        "substance": known_substance(name.text) or "",
        "amount": "" if number is None else f"{number:f}",
        "unit": (reading.value.unit.code if reading else "") or unit_named(_read_cell(unit, cells)),
        "qualifiers": [*name.qualifiers, *written.qualifiers, *substance.qualifiers, *amount.qualifiers],
    }


def _read_cell(plan: FieldPlan, cells: Sequence[str]) -> str:
    return cell_at(cells, plan.indexes[0])[:LINE_CHARS_MAX] if plan.indexes else plan.source.value


def _is_dose(drug: Mapping[str, Value]) -> bool:
    """Half a gram of heroin in three packets is an ordinary total, so a drug that comes loose has no doses."""
    code = str(drug["substance"])
    is_loose = code in NEVER_IN_TABLETS or USUAL_FORMS.get(code, "tablet") != "tablet"
    return not is_loose and bool(drug["amount"]) and may_be_dose(drug)
