"""Finds the words in a table's other cells that say more of a seized item than its own cells do."""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from decimal import Decimal
from functools import lru_cache
from typing import Final

from keys.errors import UsageError
from keys.patterns import LETTER
from ledger.records.field_values import decimal, names
from ledger.records.qualifiers import listed_qualifiers, with_qualifiers
from ledger.records.seized_items import GRAMS
from ledger.search.language.findings import confirms, read_finding
from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import concepts, substance_codes
from ledger.search.language.unused_words import denies, meaningful_words
from ledger.search.language.uzbek_letters import restore_uzbek_letters
from ledger.search.language.word_lists import has_listed
from node.app.forms.amount_doubts import may_count_doses, names_other_unit, says_each
from node.app.forms.amount_phrases import LINE_CHARS_MAX, list_opposed_qualifiers, split_amount_qualifiers
from node.app.forms.amounts import NUMBER, read_amount, readings, split_words
from node.app.forms.kept_values import is_kept_line
from node.app.forms.lots import find_doubtful_lots
from node.app.forms.substances import read_drug
from node.app.forms.value_doubts import list_drugs
from node.app.tables.rows.row_words import factor_stated, unit_stated
from node.text.i18n import _
from node.text.labels import describe_item
from protocol.codec import Value

_REMARK_CHARS_MAX: Final = 160  # a longer description tells a story
_YEAR: Final = re.compile(r"\b(?:19|20)\d\d ?г")


def doubt_remark(fields: Mapping[str, Value]) -> Iterator[str]:
    """Yield a sentence if only an imported row's remark says something of its drug, as «вес с упаковкой» does."""
    remark = fields.get("narrative")
    if isinstance(remark, str):
        remark = "\n".join(line for line in remark.splitlines() if not is_kept_line(line))
        for clause in find_changing_clauses(remark, list_drugs(with_qualifiers(fields))):
            text = _("{text}: the remark is kept as written, and does not count in figures").format(text=clause)
            yield f"{text}; {_('put it into the cell of the drug or amount')}"


def doubt_heading(heading: str) -> Iterator[str]:
    """Yield a sentence if a title or a note qualifies a table's drugs, as «Изъятия (вес брутто)» does."""
    if split_amount_qualifiers(heading).qualifiers or _denies_drug(heading):
        text = _("{text}: this is not applied to any row").format(text=heading)
        yield f"{text}; {_('put it into the cell of the drug or amount')}"


def doubt_unit_in_note(note: str, units: Collection[str]) -> Iterator[str]:
    """Yield a sentence if a note names a factor, or another unit than the columns have."""
    if unit_stated(note) not in ("", *units) or factor_stated(note) > 1:
        yield _("{text}: this is not applied to any row").format(text=note)


def doubt_own_lots(fields: Mapping[str, Value]) -> Iterator[str]:
    """Yield a sentence if one of a record's items may repeat others, as in merged rows with a gross and a net mass."""
    drugs = list_drugs(fields)
    if len(drugs) > len({str(drug.get("substance")) for drug in drugs}):
        qualified_drugs = list_drugs(with_qualifiers(fields))
        keys = ("substance", "amount", "unit")
        lines = [
            " ".join([*(str(drug.get(key)) for key in keys), *listed_qualifiers(drug)]) for drug in qualified_drugs
        ]
        try:
            may_repeat = any(find_doubtful_lots(lines))
        except UsageError:  # one of them seems to be a total without a drug
            may_repeat = True
        if may_repeat:
            yield _describe_repeat(qualified_drugs)


def _describe_repeat(drugs: Sequence[dict[str, Value]]) -> str:
    text = "; ".join(map(describe_item, drugs))
    return _("These amounts are all added up, but one may repeat the others: {text}").format(text=text)


def doubt_second_weighing(previous: Mapping[str, Value], fields: Mapping[str, Value]) -> Iterator[str]:
    """Yield a sentence if two adjacent rows may be one seizure, weighed with and without its packaging."""
    if any(previous.get(name) != fields.get(name) for name in ("seized_at", "region", "place")):
        return
    for pair in zip(list_drugs(with_qualifiers(previous)), list_drugs(with_qualifiers(fields)), strict=False):
        gross_count = sum("gross" in listed_qualifiers(drug) for drug in pair)
        if gross_count == 1 and pair[0].get("substance") == pair[1].get("substance"):
            yield _describe_repeat(pair)


def find_changing_clauses(
    remark: str, drugs: Sequence[Mapping[str, Value]], *, is_about_packaging: bool = False
) -> Iterator[str]:
    """Yield each part of a short remark that qualifies, denies, replaces or multiplies one of a row's drugs."""
    if len(remark) > _REMARK_CHARS_MAX or not drugs or not LETTER.search(remark):
        return
    amounts = "; ".join(str(drug.get("amount")) for drug in drugs)
    for clause in map(str.strip, re.split(r"[;:\n]|,(?!\d)", remark)):
        qualifiers, named_drug = _list_bare_qualifiers(clause), _name_drug(clause)
        if (
            _denies_drug(clause)
            or (_gives_other_mass(clause, drugs) and not is_about_packaging)
            or any(list_opposed_qualifiers(clause).intersection(names(drug.get("qualifiers"))) for drug in drugs)
            or says_each(clause, amounts)
            or any(may_count_doses(clause, drug) or names_other_unit(clause, drug) for drug in drugs)
            or not any(qualifiers.issubset(names(drug.get("qualifiers"))) for drug in drugs)
            or (named_drug and not any(confirms(named_drug, str(drug.get("substance"))) for drug in drugs))
        ):
            yield clause


def _gives_other_mass(clause: str, drugs: Sequence[Mapping[str, Value]]) -> bool:
    """Return whether a clause is like «по экспертизе 18 г» beside another amount. «2026 г.» is a year."""
    reading = None if _YEAR.search(clause) else read_amount(clause)
    return reading is not None and reading.value.unit.code in ("g", "kg") and is_other_mass(clause, "", drugs)


def is_other_mass(text: str, column_unit: str, drugs: Sequence[Mapping[str, Value]]) -> bool:
    """Return whether a cell under «Общий вес, г» or «Нетто» has neither the mass of an item nor their sum."""
    reading = read_amount(text[:LINE_CHARS_MAX])
    if reading is None:
        return False
    masses = [(decimal(drug["amount"]) or 0) * GRAMS.get(str(drug["unit"]), 0) for drug in drugs]
    factor = GRAMS.get(reading.value.unit.code or column_unit or str(drugs[0]["unit"]), 1)
    return {*masses, sum(masses)}.isdisjoint(Decimal(number) * factor for number in readings(reading.value.digits))


@lru_cache(1 << 10)
def _list_bare_qualifiers(clause: str) -> frozenset[str]:
    """Return the qualifiers in a clause that speaks of nothing else. «около рынка» has none."""
    rest, qualifiers, _declared = split_amount_qualifiers(clause)
    return frozenset(qualifiers if qualifiers and not meaningful_words(read_drug(rest).unused, "drug") else ())


@lru_cache(1 << 10)
def _name_drug(clause: str) -> str:
    code = read_drug(NUMBER.sub(" ", clause)).value.code if concepts(fold(clause)) else None
    return code if code and code != "other" and code in substance_codes() else ""


@lru_cache(1 << 10)
def _denies_drug(clause: str) -> bool:
    """A lone «нет» may answer any question, such as whether somebody was detained."""
    clause = restore_uzbek_letters(clause)
    words = split_words(clause)
    if has_listed(fold(clause), "withdrawn_row") or (len(words) > 1 and read_finding(clause) == "none"):
        return True
    return bool(_name_drug(clause)) and any(map(denies, words))
