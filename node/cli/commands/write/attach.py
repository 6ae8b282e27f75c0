"""`hamkor attach`: attach a file of up to 64 MiB to a record."""

import sys
from contextlib import suppress
from pathlib import Path

from node.app.core.results import WriteResult
from node.app.records.attachments import attach_file, transfer_notices
from node.cli.parsing.arguments import Parser, add_id, add_key, runs
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, attach, "hamkor attach 3fa9c1d foto.jpg")
    add_id(parser)
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument("--name", help=_("the name to show instead of the file name"))
    add_key(parser)


def attach(session: TerminalSession, *, id_: str, file: Path, name: str | None) -> WriteResult:
    """Store the file at this node, and name it in a step on the record."""
    written = attach_file(session, id_, file, name or file.name)
    if sys.stderr.isatty():
        with suppress(OSError):  # the file has gone meanwhile: it is attached all the same
            return written.with_notices(*transfer_notices(session, file.stat().st_size))
    return written
