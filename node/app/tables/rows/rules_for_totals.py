"""The rules of `row_kinds.py` for a row that has a word for a total, such as «Итого».

A total needs more than the word: a sum that agrees, or cells that no record could have. How much more depends on where
the word stands, and there is one rule for each place. A rule returns None if the word is part of the row's data.
"""

import re
from typing import Final

from ledger.search.language.folding import fold
from ledger.search.language.gazetteer import concepts, substance_codes
from node.app.tables.rows import row_words as words
from node.app.tables.rows.row_evidence import TEXT_CHARS_MAX, RowEvidence, StatedTotal, Verdict, names_a_subject
from node.app.tables.rows.row_shapes import texts_of
from node.app.tables.rows.row_sums import Amount, amounts_in

_NUMBER: Final = re.compile(r"(?<![\d.,])\d{1,9}(?![.,]?\d)")


class _TotalWord:
    """The cell of a row that has a word for a total, and how the row's numbers compare with the rows above."""

    def __init__(self, row: RowEvidence, texts: dict[int, str], index: int) -> None:
        self.texts, self.index, self.text = texts, index, texts[index]
        self.is_label = words.is_label(self.text)  # «Итого за сутки»
        self.may_be_name = words.may_be_a_name(self.text)  # "Jami Karimov"
        self.counts_parts = words.counts_parts(self.text)  # «героин (всего 3 свертка)»
        self.is_no_name = index in row.shape.typed or not self.may_be_name
        self.is_in_numbered_row = row.is_numbered and index != row.shape.serial
        amounts = _stated_amounts(row, texts, self.text)
        comparison = row.table.sums.compare(amounts, is_total=True) if amounts else None
        self.total = StatedTotal(amounts, comparison)
        self.is_sum = self.is_long_sum = False
        if comparison is not None and not comparison.differences:
            self.is_sum = True
            self.is_long_sum = comparison.row_count > 1  # one equal amount may be chance

    def doubt(self) -> Verdict | None:
        """Return the usual verdict on a row that is not proved a total: unclear, unless the word may be a name."""
        return "unclear" if self.is_sum or not self.may_be_name else None


def judge_by_total_word(row: RowEvidence) -> Verdict | None:
    """Return the verdict on a row; None if it has no word for a total, or the word is part of its data."""
    shape, texts = row.shape, texts_of(row.cells, row.columns)
    indexes = [index for index, text in texts.items() if words.names_a_total(text)]
    if not indexes:
        return None
    # The word says most among dates, numbers or codes, and least among remarks.
    word = _TotalWord(row, texts, min(indexes, key=lambda index: (index not in shape.typed, index in shape.remarks)))
    if word.index in shape.remarks:
        return _word_among_remarks(row, word)
    if not row.columns.items:
        return _word_in_table_without_amounts(row, word)
    replaces_day = word.index in shape.days and word.is_label
    if not row.may_be_record or replaces_day:
        return _word_in_incomplete_seizure(word)
    is_label_of_sum = word.is_label and word.is_sum and not words.has_digit(word.text)
    if word.index in row.columns.of_items and not is_label_of_sum:
        return _word_in_drug_or_amount(row, word)
    return _word_in_complete_seizure(row, word)


def _word_among_remarks(row: RowEvidence, word: _TotalWord) -> Verdict | None:
    """A remark may have any word, so one sign of a total is no reason for doubt: «01A778BC;MAN;total black»."""
    has_other_words = any(words.has_letter(text) for index, text in word.texts.items() if index != word.index)
    if not row.may_be_record and (word.is_sum or not has_other_words):
        return word.total
    signs = (word.is_sum, words.is_short_label(word.text), row.is_odd)
    return "unclear" if sum(signs) > 1 else None


def _word_in_table_without_amounts(row: RowEvidence, word: _TotalWord) -> Verdict | None:
    """A list ends in a count of its rows: «Всего: 3 человека;».

    A row that names somebody is never taken for that: «Юсупов Али (всего 2 судимости);».
    """
    texts, serial = word.texts, row.shape.serial
    is_sparse = row.is_odd or len(texts) == 1
    if names_a_subject(row.subject_in(texts)):
        return word.doubt() if is_sparse and not word.is_in_numbered_row else None
    first_index = min(texts.keys() - {serial} or texts)
    is_lone_label = word.is_label and is_sparse and word.index in (serial, first_index)
    if word.is_no_name and (word.is_sum or is_lone_label or not row.may_be_record):
        return word.total
    return word.doubt()


def _word_in_incomplete_seizure(word: _TotalWord) -> Verdict | None:
    """A row that could be no seizure is a total, even if its sum is wrong: «Итого;;;700».

    But «;;опий (всего 3 свертка);7» may be one more drug of the seizure above.
    """
    may_be_data = word.counts_parts or (word.is_in_numbered_row and not word.is_label)
    if word.is_no_name and (word.is_long_sum or not may_be_data):
        return word.total
    return word.doubt()


def _word_in_drug_or_amount(row: RowEvidence, word: _TotalWord) -> Verdict | None:
    """Beside a drug, the word mostly counts its packets: «01.03.2026;Хорезм;героин (всего 3 свертка);7».

    «02.03.2026;Хорезм;опий;всего 9» is unclear.
    """
    if word.is_sum and row.lacks_number and not word.counts_parts:
        return word.total
    only_counts_parts = word.counts_parts and not word.is_long_sum
    looks_like_seizure = word.is_in_numbered_row or only_counts_parts
    return None if looks_like_seizure and not word.is_label else "unclear"


def _word_in_complete_seizure(row: RowEvidence, word: _TotalWord) -> Verdict | None:
    """A total may have all the cells of a seizure, and then its sum gives it away: «01.03.2026;Jami;opiy;650»."""
    if word.is_in_numbered_row:
        return word.doubt() if word.is_sum or word.is_label else None
    is_out_of_place = word.index in row.shape.typed and not word.counts_parts
    is_proved_by_sum = word.is_sum and word.is_no_name and (word.is_long_sum or is_out_of_place)
    is_proved_by_cells = is_out_of_place and word.is_label and row.is_odd
    return word.total if is_proved_by_sum or is_proved_by_cells else word.doubt()


def _stated_amounts(row: RowEvidence, texts: dict[int, str], label: str) -> list[Amount]:
    """Return the numbers that a total states: amounts of drugs, or else the count of the rows."""
    if not row.columns.items:
        numbers = _NUMBER.findall(" ".join(texts.values()))
        return [Amount(float(number), "", "rows", number) for number in numbers if len(numbers) == 1]
    named_drugs = [code for code in concepts(fold(label[:TEXT_CHARS_MAX])) if code in substance_codes()]
    drug = named_drugs[0] if len(named_drugs) == 1 else ""
    return [
        amount._replace(drug=drug) if not amount.drug or words.names_a_total(amount.drug) else amount
        for amount in amounts_in(row.cells, row.columns, row.shape.mark)
    ]
