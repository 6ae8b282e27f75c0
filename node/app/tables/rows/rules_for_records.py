"""The rules of `row_kinds.py` for a short row that would give a valid record, such as one text in a column of names.

Leaving out a wanted person is as bad as signing a heading as one, so these rules often answer "unclear". They stand in
the order in which they are tried. Most examples are from a table with the header «ФИО;Дата рождения».
"""

from typing import Final

from node.app.tables.rows import row_words as words
from node.app.tables.rows.row_evidence import (
    RowEvidence,
    Verdict,
    ends_in_a_signer,
    first_verdict,
    is_plate,
    names_a_subject,
)


def judge_possible_record(
    row: RowEvidence, texts: dict[int, str], hints: dict[int, words.SuggestedKind], *, is_wide: bool
) -> Verdict:
    """Return the verdict on a row, given its texts without its number, and the kinds that their words suggest."""
    return first_verdict(_RULES, _PossibleRecord(row, texts, hints, is_wide=is_wide))


class _PossibleRecord:
    """A short row that has all that a record needs. Its `subject` is the name, plate or phone that it would sign."""

    def __init__(
        self, row: RowEvidence, texts: dict[int, str], hints: dict[int, words.SuggestedKind], *, is_wide: bool
    ) -> None:
        self.row, self.texts, self.hints, self.is_wide = row, texts, hints, is_wide
        self.subject, self.subject_indexes = row.subject_in(texts), row.shape.required[0]
        self.has_only_subject = texts.keys() <= {*self.subject_indexes}
        hinting_indexes = (*self.subject_indexes, row.shape.serial)
        self.subject_hint = next((kind for index, kind in hints.items() if index in hinting_indexes), None)

    @property
    def has_date(self) -> bool:
        return any(words.has_digit(self.texts.get(index, "")) for index in self.row.shape.dated)

    @property
    def is_like_a_name(self) -> bool:
        """Its subject is written as this table writes names."""
        return words.is_like_a_name(self.subject) and (self.row.shape.has_capitals or not self.subject.isupper())

    @property
    def has_convincing_subject(self) -> bool:
        """Its subject is a whole name, a plate or a number, according to the type of the records."""
        if self.row.columns.type == "vehicle":
            return is_plate(self.subject)
        if self.row.columns.type != "person":
            return words.has_digit(self.subject)
        is_full_name = words.has_surname(self.subject) or (self.row.shape.has_lone_names and " " in self.subject)
        return self.is_like_a_name and is_full_name and not words.has_initials(self.subject)

    @property
    def stands_apart(self) -> bool:
        """It lacks its number, or comes after an empty line or a total."""
        row = self.row
        return row.lacks_number or row.shown.row.line > row.table.previous_line + 1 or row.table.ends_in_a_total


def _complete_record(record: _PossibleRecord) -> Verdict | None:
    """In a table with dates, a row with all the usual cells is a record: «Jami Karimov;01.01.1990»."""
    if record.row.shape.dated and not record.row.is_odd and record.subject_hint != "signature":
        return "data"
    return None


def _merged_across_columns(record: _PossibleRecord) -> Verdict | None:
    """A text that is merged across the table is a heading, «Особо опасные», unless it is a whole name or a plate."""
    if not record.is_wide:
        return None
    if record.hints:
        return next(iter(record.hints.values()))
    if record.has_only_subject:
        return "unclear" if record.has_convincing_subject else "heading"
    return None


def _telling_words_as_subject(record: _PossibleRecord) -> Verdict | None:
    """A post or a region in place of the name is no record, if cells are missing too: «Начальник отдела;», «Бухара;».

    With a name beside the sign for a note, the row is unclear: «*Алиев Вали;».
    """
    row, hint = record.row, record.subject_hint
    is_in_list = row.columns.type in ("person", "vehicle", "phone")
    if hint is None or not (is_in_list or row.lacks_number):
        return None
    if not row.is_odd or record.has_date:
        return "unclear"
    if hint == "heading" and not record.has_only_subject:
        return "unclear"
    if hint == "signature":
        may_be_listed = row.is_numbered or (record.is_like_a_name and not row.lacks_number)
        if may_be_listed:
            return "unclear"
        if words.has_initials(record.subject):  # who signs
            return "signature"
    return "unclear" if names_a_subject(record.subject) else hint


def _under_a_signature(record: _PossibleRecord) -> Verdict | None:
    """The name under a post is who signs: «А. Каримов;» under «Начальник отдела;»."""
    row = record.row
    if row.table.previous_kind != "signature" or not row.is_odd:
        return None
    if row.is_numbered or record.has_date:
        return "unclear"
    is_signer = words.has_initials(record.subject) or (row.lacks_number and not names_a_subject(record.subject))
    return "signature" if is_signer else "unclear"


def _no_name_among_names(record: _PossibleRecord) -> Verdict | None:
    """A text that is not written like the names around it may be a heading: «Особо опасные;»."""
    row = record.row
    if not row.shape.has_names or row.is_numbered or record.is_like_a_name:
        return None
    if row.is_odd:
        return "unclear"
    if record.has_only_subject:  # in a bare list of names, capitals alone are no reason for doubt
        return "data" if record.subject.isupper() else "unclear"
    return None


def _unknown_post_and_signer(record: _PossibleRecord) -> Verdict | None:
    """A post that we do not know looks like a name, but a signer follows it: «Секретарь;А. Каримов»."""
    row = record.row
    if not row.shape.has_names or record.has_only_subject or not ends_in_a_signer(record.texts):
        return None
    is_one_common_word = " " not in record.subject and not words.has_surname(record.subject)
    is_post = is_one_common_word and max(record.texts) not in record.subject_indexes
    return "unclear" if is_post or (row.is_odd and record.stands_apart) else None


def _telling_words_in_odd_row(record: _PossibleRecord) -> Verdict | None:
    """A post in another column is a reason for doubt if cells are missing too: «01A778BC;;Начальник гаража»."""
    return "unclear" if record.hints and record.row.is_odd else None


def _lone_subject(record: _PossibleRecord) -> Verdict | None:
    """Where the other rows have more, a lone text must convince: «Туманов Навои;» does, and «Wanted Men;» does not."""
    row = record.row
    if not (row.is_odd and record.has_only_subject) or row.is_numbered:
        return None
    may_be_signer = row.columns.type == "person" and record.stands_apart
    return None if record.has_convincing_subject and not may_be_signer else "unclear"


_RULES: Final = (
    _complete_record,
    _merged_across_columns,
    _telling_words_as_subject,
    _under_a_signature,
    _no_name_among_names,
    _unknown_post_and_signer,
    _telling_words_in_odd_row,
    _lone_subject,
)
