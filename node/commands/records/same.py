"""`hamkor same`: say that two seizures are one event; sure, and counted once, when both agencies have said so."""

from node.cli.arguments import Parser, add_id, add_key, runs
from node.commands.records.link import write_link
from node.i18n import _
from node.session import Session


def declare(parser: Parser) -> None:
    """The arguments of `same`."""
    runs(parser, same, "hamkor same 3fa9c1d 77be012")
    add_id(parser)
    add_id(parser, "other")
    parser.add_argument("--remove", action="store_true", help=_("take it back"))
    add_key(parser)


def same(session: Session, *, id_: str, other: str, remove: bool) -> int:
    """`same`: two seizures are one event; sure once officers of both records' agencies have said so."""
    return write_link(session, id_, other, "same_event", remove=remove)
