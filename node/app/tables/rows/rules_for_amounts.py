"""The rules of `row_kinds.py` for a row that has amounts, but no word that we know for a total.

A total says less about itself than a seizure does, and its amounts are the sum of the rows above. The rules stand in
the order in which they are tried. In the examples, the rows above add up to 650 g of opium.
"""

from functools import cached_property
from typing import Final

from node.app.tables.rows import row_words as words
from node.app.tables.rows.row_evidence import TEXT_CHARS_MAX, RowEvidence, StatedTotal, Verdict, first_verdict
from node.app.tables.rows.row_fields import cell_at
from node.app.tables.rows.row_shapes import is_region
from node.app.tables.rows.row_sums import Amount, SumComparison, amounts_in, listed_drug

_BARE_ROWS_MIN: Final = 2  # after so many seizures without a description, one more is nothing unusual
_TOTAL_LABELS_MAX: Final = 1000  # that are remembered


def judge_by_amounts(row: RowEvidence) -> Verdict:
    """Return the verdict on a row. What it teaches about the later rows is noted in `row.table`."""
    return first_verdict(_RULES, _PossibleSum(row))


class _PossibleSum:
    """A row with amounts, and the ways in which it says less than a seizure."""

    def __init__(self, row: RowEvidence) -> None:
        self.row, self.table = row, row.table
        descriptions = [text for index in row.shape.describing if words.has_letter(text := cell_at(row.cells, index))]
        self.label = " ".join(descriptions).casefold()[:TEXT_CHARS_MAX]  # what it is called, if it is a total
        self.is_bare = _is_bare(row, descriptions)
        self.is_incomplete = not row.may_be_record
        drug_cells = (cell_at(row.cells, plan.indexes[0]) for _amount, plan, _unit in row.columns.items if plan.indexes)
        drug = next(drug_cells, "")
        self.has_listed_drug = listed_drug(drug[:TEXT_CHARS_MAX]) is not None
        # Such a text is a total's label, or else a drug that is new to us.
        self.has_unknown_drug = bool(drug) and not (self.has_listed_drug or row.table.sums.has_drug(drug.casefold()))

    @property
    def has_label_of_earlier_total(self) -> bool:
        return self.is_bare and self.label in self.table.total_labels

    @cached_property
    def amounts(self) -> list[Amount]:
        amounts = amounts_in(self.row.cells, self.row.columns, self.row.shape.mark)
        return [amount._replace(drug="") for amount in amounts] if self.has_unknown_drug else amounts

    @property
    def stated_count(self) -> int:
        """The number of its amounts that are not zero."""
        return sum(amount.value > 0 for amount in self.amounts)

    @cached_property
    def exact_sum(self) -> SumComparison | None:
        """Which rows its own amounts add up; None if they are no sum."""
        if not self.stated_count or self.row.shares_anchor:
            return None
        comparison = self.table.sums.compare(self.amounts, is_total=False)
        return None if comparison is None or comparison.differences else comparison

    @property
    def is_long_sum(self) -> bool:
        """It adds up several rows. One equal amount may be chance."""
        return self.exact_sum is not None and self.exact_sum.row_count > 1

    def count_signs_of_total(self) -> int:
        """Return how many kinds of evidence, besides its sum, say that the row is a total."""
        lacks_drug = self.has_unknown_drug or (self.is_incomplete and not self.has_listed_drug)
        is_striking_sum = self.is_long_sum and (self.stated_count > 1 or lacks_drug)
        return sum((self.is_bare, self.row.lacks_number, self.is_incomplete, is_striking_sum))


def _is_bare(row: RowEvidence, descriptions: list[str]) -> bool:
    """Return whether a row lacks the description that the others have. One text in place of a region is none."""
    shape = row.shape
    if not shape.describing:
        return False
    if not descriptions:
        return True
    return len(descriptions) == 1 and shape.region is not None and not is_region(cell_at(row.cells, shape.region))


def _complete_seizure(candidate: _PossibleSum) -> Verdict | None:
    """A row that lacks nothing is a seizure, even if it equals the sum: «01.03.2026;Хорезм;опий;650»."""
    row = candidate.row
    says_less = candidate.is_bare or candidate.is_incomplete or row.lacks_number
    shares_cells = row.columns.has_drug_columns and bool(row.shown.merged_columns)
    return None if says_less or candidate.has_unknown_drug or shares_cells else "data"


def _called_like_an_earlier_total(candidate: _PossibleSum) -> Verdict | None:
    """Once «;За сутки;;650» has proved a total, the next such row is one too, even if its sum is wrong."""
    if candidate.has_label_of_earlier_total and (candidate.is_incomplete or candidate.row.lacks_number):
        return StatedTotal(candidate.amounts, candidate.table.sums.compare(candidate.amounts, is_total=True))
    return None


def _no_sum(candidate: _PossibleSum) -> Verdict | None:
    """A row whose amounts are no sum is data, whatever it lacks: «01.03.2026;Хорезм;;50»."""
    if candidate.exact_sum is not None:
        return None
    candidate.table.bare_count += candidate.is_bare
    return "unclear" if candidate.has_label_of_earlier_total else "data"


def _one_more_packet(candidate: _PossibleSum) -> Verdict | None:
    """«;;опий;650» is one more packet of the seizure above. A group joins it to that; otherwise it is refused."""
    names_only_drug = candidate.has_listed_drug and not candidate.label
    may_continue_seizure = candidate.row.columns.group is not None or candidate.is_incomplete
    return "data" if names_only_drug and may_continue_seizure and not candidate.table.ends_in_a_total else None


def _sum_with_two_signs(candidate: _PossibleSum) -> Verdict | None:
    """A sum with two more signs of a total is one: «;За сутки;;650». Its label then proves the later sums."""
    if candidate.count_signs_of_total() < 2 and not candidate.has_label_of_earlier_total:
        return None
    labels = candidate.table.total_labels
    if candidate.label and candidate.is_bare and len(labels) < _TOTAL_LABELS_MAX:
        labels.add(candidate.label)
    return StatedTotal(candidate.amounts, candidate.exact_sum)


def _sum_with_one_sign(candidate: _PossibleSum) -> Verdict | None:
    """A sum with one sign of a total is unclear if it would be signed: «01.03.2026;За сутки;опий;650»."""
    if candidate.is_incomplete or not candidate.count_signs_of_total():
        return None
    is_unusually_bare = candidate.is_bare and candidate.table.bare_count < _BARE_ROWS_MIN
    return "unclear" if candidate.is_long_sum or is_unusually_bare else None


_RULES: Final = (
    _complete_seizure,
    _called_like_an_earlier_total,
    _no_sum,
    _one_more_packet,
    _sum_with_two_signs,
    _sum_with_one_sign,
)
