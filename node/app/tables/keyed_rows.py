"""Imports rows that a program gives as values, each under its key in the program's own register."""

from collections.abc import Callable, Iterator, Mapping

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.tables.import_rows import import_source
from node.app.tables.importing.guards import import_turn
from node.app.tables.importing.options import ImportOptions, ImportResult
from node.app.tables.importing.read_rows import RowSource
from node.app.tables.rows.row_ids import identify_by_key
from node.app.tables.table_rows import ImportedRow
from node.text.notices import notice_of
from protocol.codec import Value
from protocol.schema import type_schema


def import_keyed_rows[Row](
    session: Session, rows: Mapping[str, Row], read_fields: Callable[[Row], dict[str, Value]], options: ImportOptions
) -> ImportResult:
    """Do what the import of a table with these keys does. Both give a row the same record, under the same source.

    A row is refused if `read_fields` raises UsageError for it. The line of a row is its position, from 1 on.
    """
    type_schema(options.type or "")

    def read_rows() -> Iterator[ImportedRow]:
        for line, (key, content) in enumerate(rows.items(), 1):
            row = ImportedRow(line, [], known_as=identify_by_key("", key), key=key)
            try:
                row.fields = read_fields(content)
            except UsageError as error:
                row.problem = notice_of(error).with_advice()
            yield row

    with import_turn(session):
        return import_source(session, RowSource(read_rows(), len(rows), options.source or ""), options)
