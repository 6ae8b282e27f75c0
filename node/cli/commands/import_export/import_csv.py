"""`hamkor import-csv`: write a record for each row of a table; safe to repeat."""

from pathlib import Path

from node.app.core.session import Session
from node.app.tables.column_maps import read_map
from node.app.tables.import_rows import ImportOptions, check_rows, has_rows_of_0_1, named_file, take
from node.app.tables.own_exports import with_records
from node.app.tables.propose_map import with_one_header
from node.app.tables.sheet import sheet_of
from node.app.tables.table_rows import Table
from node.cli.commands.import_export.unread_columns import settle_numbers
from node.cli.parsing.arguments import Parser, runs
from node.cli.parsing.options import add_import_options
from node.text.i18n import _
from protocol.schema import type_schema


def declare(parser: Parser) -> None:
    """The arguments of `import-csv`."""
    runs(parser, import_csv, "hamkor import-csv seizures.csv --type seizure --map seizures.toml --dry-run")
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument("--type", required=True)
    parser.add_argument(
        "--map", type=Path, required=True, metavar="MAPFILE", help=_("which column is which field (TOML)")
    )
    add_import_options(parser)


def import_csv(session: Session, *, file: Path, options: ImportOptions) -> int:
    """`import-csv`: exit 1 when rows were refused. A row that was imported before is left out."""
    assert options.type is not None, "the parser requires it"
    assert options.map is not None, "the parser requires it"
    type_schema(options.type)
    found = read_map(options.map)
    with named_file(file) as (path, name):
        encoding, separator, sheet = (found.option(one) for one in ("encoding", "delimiter", "sheet"))
        rows = sheet_of(path, name, encoding, separator, sheet)
        check_rows(rows)
        table = Table(with_one_header(rows, found), found, options.type, by_0_1=has_rows_of_0_1(session))
        table = table.with_map(settle_numbers(table, own_map=True))
        return take(session, with_records(table), table.names, table.rows, name, left_out=table.total, options=options)
