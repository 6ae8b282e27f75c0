"""Options that several commands declare."""

import argparse
from argparse import ArgumentParser
from pathlib import Path

from node.cli.parsing.arguments import add_key
from node.text.i18n import _


def add_readers(parser: ArgumentParser) -> None:
    """Add --to, which names the readers for whom a record is sealed."""
    parser.add_argument(
        "--to",
        dest="readers",
        action="append",
        metavar="NAME,...",
        help=_("seal it for a list, or for your own unit and these units, agencies or persons"),
    )


def add_hit(parser: ArgumentParser) -> None:
    """Add the options that decide whether other agencies are asked about the plates and people in a sealed record."""
    choice = parser.add_mutually_exclusive_group()
    for flag, mode, text in (
        ("--hit", "keep", _("with --to: keep its plates, phones and persons as targets; at a terminal the default")),
        ("--silent", "mute", _("the same, but who asks about them is told nothing")),
        ("--no-hit", "", _("do not ask other agencies about them")),
    ):
        choice.add_argument(flag, dest="hit", action="store_const", const=mode, default="auto", help=text)


def add_import_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that `import` and `import-csv` share."""
    parser.add_argument("--dry-run", action="store_true", help=_("check every row, write nothing"))
    parser.add_argument(
        "--refused",
        type=Path,
        metavar="FILE",
        help=_("write refused rows there: as a table to mend and import (.xlsx, .csv), else as JSON lines"),
    )
    parser.add_argument("--sheet", metavar="NAME", help=_("which sheet of a workbook to read"))
    parser.add_argument(
        "--source", metavar="NAME", help=_("the database that the rows come from: a changed row corrects its record")
    )
    parser.add_argument(
        "--whole",
        action="store_true",
        help=_("with --source: the file has all its rows, so retract those that are gone"),
    )
    add_readers(parser)
    parser.add_argument("--yes", action="store_true", help=_("do not ask"))
    add_key(parser)
