"""`hamkor import`: import a bundle, a table (CSV, xlsx, ods) or JSON; the format is detected."""

from pathlib import Path

from node.cli.commands.import_export.importing import import_file
from node.cli.parsing.arguments import Parser, runs
from node.cli.parsing.options import add_import_options
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, import_file, "hamkor import seizures.xlsx")
    parser.add_argument(
        "file", type=Path, nargs="?", metavar="FILE", help=_("a table or a bundle; - reads standard input")
    )
    parser.add_argument("--type", help=_("the record type, such as seizure (default: detected from the columns)"))
    parser.add_argument(
        "--map", type=Path, metavar="MAPFILE", help=_("a column map (TOML), which matches columns to fields")
    )
    add_import_options(parser)
    parser.add_argument(
        "--undo", metavar="NAME", help=_("take back the latest import of a file with this name, or with this id")
    )
    parser.add_argument("--list", action="store_true", help=_("list your agency's imports"))
