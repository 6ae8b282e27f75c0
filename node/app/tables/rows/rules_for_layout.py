"""The rules of `row_kinds.py` that find headings, signatures and notes, by the cells that they fill and their words.

The rules stand in the order in which they are tried. A row that would give a valid record needs more care, and goes to
`rules_for_records.py` instead.
"""

from functools import cached_property
from typing import Final

from node.app.forms.substances import known_substance
from node.app.tables.column_formats import is_empty
from node.app.tables.rows import row_words as words
from node.app.tables.rows.row_evidence import RowEvidence, Verdict, ends_in_a_signer, first_verdict
from node.app.tables.rows.row_shapes import SERIAL_NUMBER
from node.app.tables.rows.rules_for_records import judge_possible_record

_SIGNATURE_CELLS_MAX: Final = 4  # a post, a rank, a line to sign on, and a name


def judge_by_layout(row: RowEvidence) -> Verdict:
    """Return the verdict on a row without amounts."""
    texts, serial = row.own_texts(), row.shape.serial
    if serial is not None and SERIAL_NUMBER.fullmatch(texts.get(serial, "")):
        del texts[serial]
    if not texts:  # a form's rows are numbered before they are filled: «3;;»
        return "data" if row.columns.key is not None or row.shown.merged_columns else "note"
    if len(texts) > _SIGNATURE_CELLS_MAX:
        return "data"
    hints, is_wide = _find_hints(row, texts), _is_wide(row)
    if row.may_be_record and not row.shares_anchor:
        return judge_possible_record(row, texts, hints, is_wide=is_wide)
    return first_verdict(_RULES, _ShortRow(row, texts, hints, is_wide=is_wide))


def _find_hints(row: RowEvidence, texts: dict[int, str]) -> dict[int, words.SuggestedKind]:
    """Return, by column, the kinds that a row's words suggest. Only a signature may begin after the first text."""
    hints: dict[int, words.SuggestedKind] = {}
    first_index = min(texts)
    for index, text in texts.items():
        if (kind := words.suggested_kind(text)) is None:
            continue
        if index == first_index or (kind == "signature" and index not in row.shape.remarks):
            hints[index] = kind
    return hints


def _is_wide(row: RowEvidence) -> bool:
    """Return whether a cell of the row is merged across several columns that have names."""
    span = row.table.spans.get(row.shown.row.line)
    if span is None:
        return False
    return sum(1 for name in row.columns.names[span.start : span.stop] if name.strip()) > 1


class _ShortRow:
    """A row with a few texts that gives no record of its own."""

    def __init__(
        self, row: RowEvidence, texts: dict[int, str], hints: dict[int, words.SuggestedKind], *, is_wide: bool
    ) -> None:
        self.row, self.texts, self.is_wide = row, texts, is_wide
        self.first_index, self.first_text = min(texts.items())
        self.has_one_text = len(texts) == 1
        # Beside other texts, a region's name is a value and no heading.
        self.hint = next((kind for kind in hints.values() if kind != "heading" or self.has_one_text), None)

    @property
    def may_continue_record(self) -> bool:
        """A merged cell, or the map's group, may join it to the record above."""
        row = self.row
        return bool(row.shown.merged_columns) or (row.columns.group is not None and row.table.previous_kind == "data")

    @cached_property
    def has_drug(self) -> bool:
        indexes = self.texts.keys() & (self.row.columns.of_items - self.row.columns.anchors)
        return any(known_substance(self.texts[index]) for index in indexes)

    @property
    def begins_like_a_label(self) -> bool:
        """Its first text stands in a column where people write a heading or a post."""
        shape, columns = self.row.shape, self.row.columns
        return self.first_index in {0, shape.serial, *shape.days, *columns.anchors, *columns.of_field("region")}


def _merged_across_columns(short: _ShortRow) -> Verdict | None:
    """One text that is merged across the table is a heading, unless its words say otherwise: «Юг»."""
    if short.is_wide and (short.hint or short.has_one_text):
        return short.hint or "heading"
    return None


def _telling_words(short: _ShortRow) -> Verdict | None:
    """A post, a region or the word for a note says what a row is: «Начальник отдела;;;»."""
    is_remark_on_record = short.first_index in short.row.shape.remarks and short.may_continue_record
    if short.hint and not is_remark_on_record and not short.has_drug:
        return short.hint
    return None


def _part_of_a_record(short: _ShortRow) -> Verdict | None:
    """A row that continues a record, or has a drug or a key, is data even if it is refused: «;;опий;»."""
    columns = short.row.columns
    begins_with_subject = short.first_index in (*columns.anchors, columns.key) and words.has_digit(short.first_text)
    return "data" if short.may_continue_record or begins_with_subject or short.has_drug else None


def _under_a_signature(short: _ShortRow) -> Verdict | None:
    """A signature may go on in the next row: «А. Каримов;;;» under «Начальник отдела;;;»."""
    return "signature" if short.row.table.previous_kind == "signature" else None


def _unknown_post_and_signer(short: _ShortRow) -> Verdict | None:
    """A post that we do not know still has a name with initials after it: «Секретарь;А. Каримов;;»."""
    if short.has_one_text or not ends_in_a_signer(short.texts):
        return None
    if is_empty(short.first_text) or not short.begins_like_a_label:
        return None
    return "unclear" if words.has_surname(short.first_text) else "signature"


def _lone_heading(short: _ShortRow) -> Verdict | None:
    """One text is a heading, «Юг;;;», unless it may be a value that belongs to the record above."""
    if not short.has_one_text:
        return None
    may_be_value = short.first_index in short.row.columns.read and short.row.table.previous_kind == "data"
    return "heading" if short.begins_like_a_label or not may_be_value else None


_RULES: Final = (
    _merged_across_columns,
    _telling_words,
    _part_of_a_record,
    _under_a_signature,
    _unknown_post_and_signer,
    _lone_heading,
)
