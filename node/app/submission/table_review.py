"""An import that a person reviews on one screen: they change its columns, confirm what is doubtful, and then sign.

The table stays in memory, since its records may be sealed.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from keys.errors import UsageError
from keys.files import file_in_memory
from node.app.core.session import Session
from node.app.forms.parse_values import UNITS
from node.app.submission.table_questions import QuestionCollector, TableQuestion
from node.app.tables.column_formats import same_name
from node.app.tables.column_maps import FieldSource, Map, position_of
from node.app.tables.import_file import import_records, preview_import
from node.app.tables.importing.change_map import JOINABLE_FIELDS, list_fields, with_column
from node.app.tables.importing.map_choice import remember_map
from node.app.tables.importing.options import ImportOptions, ImportResult
from node.app.tables.importing.preview import FieldPreview, ImportPreview
from node.app.tables.importing.preview_text import guess_notice, list_table_risks, warning_notices
from node.app.tables.importing.wanted_import import complete_address, read_address, without_address
from node.app.tables.propose_map import Guess
from node.text.notices import Notice
from node.text.prompter import prompting
from protocol import list_limits
from protocol.own_fields import OWN


@dataclass(frozen=True, slots=True)
class DroppedTable:
    """A file, and what has been decided about it."""

    name: str
    content: bytes = field(repr=False)
    options: ImportOptions = field(default_factory=ImportOptions)
    guesses: tuple[Guess, ...] = ()  # still undecided in `options.map`, which would otherwise count as confirmed
    answers: Mapping[str, int] = field(default_factory=dict)  # about rows and values, by `key_of_question`


@dataclass(frozen=True, slots=True)
class ReviewedColumn:
    index: int
    name: str
    fields: Sequence[FieldPreview]  # that are read from it
    is_guess: bool
    is_own: bool = False
    lacks_unit: bool = False

    @property
    def field(self) -> str:
        """The field that a person would say it holds; "" if it is not read. A place may also give the region."""
        if self.is_own:
            return OWN
        names = [preview.source.field for preview in self.fields]
        return "place" if "place" in names else next(iter(names), "")


@dataclass(frozen=True, slots=True)
class TableReview:
    preview: ImportPreview
    guesses: tuple[Guess, ...]
    columns: Sequence[ReviewedColumn]
    doubts: Sequence[str]  # sentences, each of which must be confirmed before anything is signed
    questions: Sequence[TableQuestion] = ()  # while one has no answer, the preview counts its rows as refused

    @property
    def has_open_questions(self) -> bool:
        return any(question.answer is None for question in self.questions)

    @property
    def field_names(self) -> list[str]:
        """The fields that a column can be read as."""
        type_fields = list_fields(self.preview.type, self.preview.map or Map(())) if self.columns else []
        return [*dict.fromkeys([*type_fields, *filter(None, (column.field for column in self.columns))])]

    @property
    def address(self) -> dict[str, str]:
        """The addressees and the instruction of a wanted list. Until it has them, there is no plan to show."""
        return {**self.preview.missing_address, **read_address(self.preview.map or Map(()))}


def review_table(session: Session, table: DroppedTable, *, compares: bool = False) -> TableReview:
    """Describe what signing would do. Raises what `preview_import` does."""
    preview, questions = _preview_with_answers(session, table, compares=compares)
    guesses = (*table.guesses, *preview.guesses)
    header, unread = preview.header, {column.position for column in preview.unread}
    column_map, columns = preview.map or Map(()), []
    own, ignored = column_map.own_labels(header), column_map.ignored(header)
    for index, name in enumerate(header):
        fields = [field for field in preview.fields if _is_among(header, index, field.source.all_columns)]
        is_guess = any(_is_among(header, index, guess.columns) for guess in guesses)
        lacks_unit = _is_among(header, index, preview.unitless.values())
        if fields or index in own or index in ignored or f"#{index + 1}" in unread:
            columns.append(
                ReviewedColumn(index, name.strip() or f"#{index + 1}", fields, is_guess, index in own, lacks_unit)
            )
    other_warnings = warning_notices(replace(preview, fields=(), differences=()))  # outliers are warned of by field
    outliers = [notice for notice in warning_notices(preview) if notice not in other_warnings]
    doubts = [notice.text for notice in (*map(guess_notice, guesses), *outliers, *_list_risks(preview))]
    return TableReview(preview, guesses, columns, [*doubts, *preview.telling_columns], questions)


def _list_risks(preview: ImportPreview) -> list[Notice]:
    return [warning for _kind, warning in list_table_risks(preview)]


def _preview_with_answers(
    session: Session, table: DroppedTable, *, compares: bool
) -> tuple[ImportPreview, list[TableQuestion]]:
    """Return the preview, and its questions: all that are answered, and the first of the others."""
    with file_in_memory(table.content) as path:
        with prompting(collector := QuestionCollector(table.answers)):
            preview = preview_import(session, path, table.name, table.options, compares=compares, asks=True)
        session.memory.choices.clear()  # some of them nobody has made
        session.accepted_warnings.clear()
        open_keys = [key for key, question in collector.questions.items() if question.answer is None]
        if open_keys:
            preview = preview_import(session, path, table.name, table.options, compares=compares)
    later_keys = set(open_keys[list_limits.PAGE_TABLE_QUESTIONS :])
    return preview, [question for key, question in collector.questions.items() if key not in later_keys]


def with_answers(table: DroppedTable, review: TableReview, chosen: Mapping[str, str]) -> DroppedTable:
    """Return the table with the index of an option for some of its questions, by their keys."""
    answers = dict(table.answers)
    for question in review.questions:
        if chosen.get(question.key, "") in map(str, range(len(question.options))):
            answers[question.key] = int(chosen[question.key])
    return table if answers == table.answers else replace(table, answers=answers)


def change_columns(table: DroppedTable, review: TableReview, fields: Mapping[int, str]) -> DroppedTable:
    """Return the table with these fields for its columns, by index; "" leaves a column out.

    Several columns for a name or a text are joined. Otherwise a changed column takes the field from any other.
    """
    preview, column_map = review.preview, review.preview.map
    wanted = {column.index: fields.get(column.index, column.field) for column in review.columns}
    changed = [column.index for column in review.columns if wanted[column.index] != column.field]
    if column_map is None or not changed:
        return table
    for index in changed:
        if wanted[index] and wanted[index] not in review.field_names:
            raise UsageError("{what}: not known here", what=wanted[index][:40])
        sharing = [other for other in wanted if wanted[other] == wanted[index]]
        joined = sharing if wanted[index] in JOINABLE_FIELDS else [index]
        column_map = with_column(column_map, preview.type, preview.header, index, wanted[index], joined)
    guesses = [
        guess for guess in review.guesses if not any(_is_among(preview.header, i, guess.columns) for i in changed)
    ]
    return replace(table, options=replace(table.options, type=preview.type, map=column_map), guesses=tuple(guesses))


def with_unit(table: DroppedTable, review: TableReview, unit: str) -> DroppedTable:
    """Return the table with a unit for the amounts that have none."""
    preview = review.preview
    if preview.map is None or not preview.unitless or unit not in UNITS:
        return table
    sources = (*preview.map.sources, *(FieldSource(name, value=unit) for name in preview.unitless))
    options = replace(table.options, type=preview.type, map=replace(preview.map, sources=sources))
    return replace(table, options=options, guesses=review.guesses)


def with_hidden_rows(table: DroppedTable) -> DroppedTable:
    """Return the table with the rows that are hidden in its sheet."""
    column_map = table.options.map if isinstance(table.options.map, Map) else Map(())
    return replace(table, options=replace(table.options, map=column_map.with_options(hidden=True)))


def with_address(
    session: Session, table: DroppedTable, review: TableReview, address: Mapping[str, str]
) -> DroppedTable:
    """Return a wanted list with these addressees and this instruction. Raises UsageError if a unit is unknown."""
    preview = review.preview
    if preview.map is None or not all(address.values()) or (address == review.address and not preview.missing_address):
        return table
    column_map = complete_address(session, without_address(preview.map), **address)
    return replace(table, options=replace(table.options, type=preview.type, map=column_map), guesses=review.guesses)


def sign_table(
    session: Session, table: DroppedTable, review: TableReview, confirmed: Collection[str], shown_plan: str
) -> ImportResult:
    """Import the table if its plan is still the one that was shown. Raises PlanChangedError otherwise.

    Raises UsageError unless all doubts of `review` are among `confirmed`.
    """
    if unconfirmed := [doubt for doubt in review.doubts if doubt not in confirmed]:
        raise UsageError("Confirm this first, or change the column: {doubt}", doubt=unconfirmed[0])
    if review.has_open_questions or review.preview.missing_address:
        raise UsageError("Answer the questions in the table first.")
    preview = review.preview
    session.accepted_warnings.update(_list_risks(preview))
    with file_in_memory(table.content) as path:
        result = import_records(
            session, path, table.name, replace(_settled_options(table, review), shown_plan=shown_plan)
        )
    if preview.map is not None:
        has_refused = bool(result.counts.refused)
        remember_map(session, preview.header, preview.type, preview.map, was_asked=True, has_refused_rows=has_refused)
    return result


def save_refused(session: Session, table: DroppedTable, review: TableReview, target: Path) -> None:
    """Write the refused rows with their reasons to a table that can be fixed and imported. Nothing is signed."""
    options = replace(_settled_options(table, review), dry_run=True, refused=target)
    with file_in_memory(table.content) as path:
        import_records(session, path, table.name, options)


def _settled_options(table: DroppedTable, review: TableReview) -> ImportOptions:
    return replace(table.options, type=review.preview.type or None, map=review.preview.map or table.options.map)


def _is_among(header: Sequence[str], index: int, columns: Collection[str]) -> bool:
    """Return whether a map's columns, given by name or as "#3", include the one with this index."""
    return any(position_of(name) == index or (name and same_name(name) == same_name(header[index])) for name in columns)
