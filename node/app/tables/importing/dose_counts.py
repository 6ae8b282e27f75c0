"""Finds the unread columns that count packs or vials, beside an amount that may be the size of each."""

import re
from collections.abc import Sequence
from typing import Final

from ledger.search.language.folding import fold
from node.app.forms.amount_doubts import may_be_dose
from node.app.forms.amount_phrases import LINE_CHARS_MAX, find_phrases
from node.app.forms.amounts import read_amount, readings
from node.app.forms.drug_forms import NEVER_IN_TABLETS, USUAL_FORMS
from node.app.forms.substances import known_substance
from node.app.tables.headers.header_names import unit_named
from node.app.tables.rows.row_fields import FieldPlan, cell_at
from node.app.tables.table_rows import Table

_COUNTED_KINDS: Final = ("container or portion", "tablet", "pieces", "quantity")
_SHORT_NAME: Final = re.compile(r"\b(?:kol-?vo|soni|upak|up|fl|amp|qty)\b")  # folded
_SEVERAL: Final = re.compile(r"[2-9]|\d\d")


def find_counts_of_doses(table: Table, indexes: Sequence[int]) -> dict[int, str]:
    """Return the first such count in each of these columns that has one, as «40 флаконов» beside 10 ml is."""
    counts: dict[int, str] = {}
    wanted = {index for index in indexes if _may_count(f"{table.names[index]} {table.first_values.get(index, '')}")}
    for cells in table.visible_rows() if wanted else ():
        texts = {index: text for index in wanted - counts.keys() if _SEVERAL.search(text := cell_at(cells, index))}
        if texts and any(_is_dose(*(_read_cell(plan, cells) for plan in item)) for item in table.columns.items):
            counts |= texts
    return counts


def _may_count(words: str) -> bool:
    if len(words) > LINE_CHARS_MAX:
        return False
    return any(find_phrases(kind, words) for kind in _COUNTED_KINDS) or _SHORT_NAME.search(fold(words)) is not None


def _read_cell(plan: FieldPlan, cells: Sequence[str]) -> str:
    return cell_at(cells, plan.indexes[0]) if plan.indexes else plan.source.value


def _is_dose(amount: str, name: str, column_unit: str) -> bool:
    """Half a gram of heroin in three packets is an ordinary total, so a drug that comes loose has no doses."""
    code = known_substance(name)
    is_loose = code in NEVER_IN_TABLETS or USUAL_FORMS.get(str(code), "tablet") != "tablet"
    if is_loose or len(amount) > LINE_CHARS_MAX or (reading := read_amount(amount)) is None:
        return False
    digits, (own_unit, _factor), _is_plain = reading.value
    unit = own_unit or unit_named(column_unit)
    return any(may_be_dose({"amount": number, "unit": unit}) for number in readings(digits))
