"""`hamkor reply`, which is also `hamkor rfi reply`: answer a question that another unit asked."""

from argparse import ArgumentParser

from keys.errors import UsageError
from node.app.core.results import WriteResult
from node.app.questions.rfi import reply_to
from node.cli.commands.boards import choose_id, joined_words, waiting_rows
from node.cli.parsing.arguments import Parser, add_id_or_choice, add_key, add_text, runs
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, reply, "hamkor reply 3fa9c1d 'A. Rahimov, Denov; crossed twice in January'")
    add_answer(parser)


def add_answer(parser: ArgumentParser) -> None:
    add_id_or_choice(parser)
    add_text(parser, "answer")
    parser.add_argument(
        "--sealed", action="store_true", help=_("only your unit and the asking unit can read the answer")
    )
    add_key(parser)


def reply(session: TerminalSession, *, id_: str | None, answer: list[str], sealed: bool = False) -> WriteResult:
    """Answer a question. Without an id, offer those that wait for the officer's unit."""
    if id_ is None:
        if_none = UsageError("no question is waiting for your unit; to add to an earlier answer: hamkor reply ID")
        id_ = choose_id(_("Which question?"), waiting_rows(session, "rfi"), if_none)
    return reply_to(session, id_, joined_words(answer), is_sealed=sealed, fields={})
