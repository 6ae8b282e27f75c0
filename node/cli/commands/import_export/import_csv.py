"""`hamkor import-csv`: write a record for each row of a table; safe to repeat."""

from pathlib import Path

from node.app.tables.import_file import import_with_map
from node.app.tables.importing.options import ImportOptions
from node.cli.commands.import_export.importing import named_file, print_import, with_consent
from node.cli.parsing.arguments import Parser, runs
from node.cli.parsing.options import add_import_options
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, import_csv, "hamkor import-csv seizures.csv --type seizure --map seizures.toml --dry-run")
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument("--type", required=True)
    parser.add_argument(
        "--map",
        type=Path,
        required=True,
        metavar="MAPFILE",
        help=_("a column map (TOML), which matches columns to fields"),
    )
    add_import_options(parser)


def import_csv(session: TerminalSession, *, file: Path, options: ImportOptions) -> int:
    """Import the rows that were not imported before. Exits with 1 if any row was refused."""
    with named_file(file) as (path, file_name):
        result = import_with_map(session, path, file_name, with_consent(session, options))
        return print_import(session, result, options)
