"""Options that several commands declare."""

import argparse
from argparse import ArgumentParser
from pathlib import Path

from node.cli.parsing.arguments import add_key, add_why
from node.text.i18n import _


def add_readers(parser: ArgumentParser) -> None:
    """Add --to, which names the readers for whom a record is sealed."""
    parser.add_argument(
        "--to",
        dest="readers",
        action="append",
        metavar="NAME,...",
        help=_("seal the record for a reader list, or for your own unit and these units, agencies or persons"),
    )


def add_period(parser: ArgumentParser) -> None:
    """Add --since and --until, which take times as a query does."""
    parser.add_argument("--since", metavar="TIME", help=_("start time: 2026-03-14T22:00, 3d"))
    parser.add_argument("--until", metavar="TIME", help=_("end time"))


def add_cursor(parser: ArgumentParser) -> None:
    """Add --since-cursor, which continues a list that was cut short."""
    text = _("continue a list that was cut short")
    parser.add_argument("--since-cursor", dest="cursor", type=int, default=0, metavar="CURSOR", help=text)


def add_hit(parser: ArgumentParser) -> None:
    """Add the options that decide whether other agencies are asked about the plates and people in a sealed record."""
    choice = parser.add_mutually_exclusive_group()
    for flag, mode, text in (
        (
            "--hit",
            "keep",
            _("watch a sealed record's plates, phones and persons, without a question"),
        ),
        ("--silent", "mute", _("the same, but anyone who asks about them is told nothing")),
        ("--no-hit", "", _("do not ask other agencies about them")),
    ):
        choice.add_argument(flag, dest="hit", action="store_const", const=mode, default="auto", help=text)


def add_import_options(parser: argparse.ArgumentParser) -> None:
    """Add the options from which `ImportOptions` is made."""
    parser.add_argument("--dry-run", action="store_true", help=_("check every row, write nothing"))
    parser.add_argument(
        "--refused",
        type=Path,
        metavar="FILE",
        help=_(
            "write rejected rows to this file: as a table to fix and import again (.xlsx, .csv), otherwise as "
            "JSON lines"
        ),
    )
    parser.add_argument("--sheet", metavar="NAME", help=_("which sheet of a workbook to read"))
    parser.add_argument(
        "--source", metavar="NAME", help=_("the register's name; a changed row then corrects its record")
    )
    parser.add_argument(
        "--whole",
        action="store_true",
        help=_("the file has all rows of its register, so retract records whose rows are gone"),
    )
    parser.add_argument(
        "--expect",
        type=int,
        metavar="N",
        help=_("allow up to N records to be retracted or corrected, even if that is much of the register"),
    )
    add_readers(parser)
    parser.add_argument(
        "--publish",
        dest="allow",
        action="append_const",
        const="publish",
        help=_("write new rows openly, even if the last import of this source was sealed or stamped"),
    )
    add_key(parser)
    add_why(parser)
