"""`hamkor reply`: answer a question that another unit asked."""

from node.cli.arguments import Parser, add_key, add_text, runs
from node.commands.teamwork.rfi import rfi_reply
from node.i18n import _
from node.session import Session


def declare(parser: Parser) -> None:
    """The arguments of `reply`."""
    runs(parser, reply, "hamkor reply 3fa9c1d 'A. Rahimov, Denov; crossed twice in January'")
    parser.add_argument("id", help=_("the first digits of its id"))
    add_text(parser, "answer")
    parser.add_argument(
        "--sealed", action="store_true", help=_("only your unit and the one that asked read the answer")
    )
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether these are the right readers"))
    add_key(parser)


def reply(session: Session, *, id_: str, answer: list[str], sealed: bool = False) -> int:
    """`reply`."""
    return rfi_reply(session, fields=[], id_=id_, answer=answer, sealed=sealed)
