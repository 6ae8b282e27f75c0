"""`hamkor attach`: attach a file of up to 64 MiB to a record."""

import sys
from contextlib import suppress
from pathlib import Path

from keys.errors import HamkorError
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.app.records.attachments import attach_file
from node.cli.parsing.arguments import Parser, add_id, add_key, runs
from node.text.i18n import _
from node.text.notices import Notice
from node.text.transfers import file_times


def declare(parser: Parser) -> None:
    """The arguments of `attach`."""
    runs(parser, attach, "hamkor attach 3fa9c1d foto.jpg")
    add_id(parser)
    parser.add_argument("file", type=Path, metavar="FILE")
    parser.add_argument("--name", help=_("instead of the file's own name"))
    add_key(parser)


def attach(session: Session, *, id_: str, file: Path, name: str | None) -> WriteResult:
    """`attach`: keep the file here, and name it in a step on the record."""
    written = attach_file(session, id_, file, name or file.name)
    if sys.stderr.isatty():
        with suppress(HamkorError, OSError):  # the node is stopped, or the file has gone: it is attached all the same
            peers = answer_rows(answer_map(session.ask("peers"))["peers"])
            return written.with_notices(*map(Notice, file_times(file.stat().st_size, peers)))
    return written
