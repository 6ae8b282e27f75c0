"""`hamkor ask`: ask another unit; its answer comes as news."""

from node.cli.arguments import Parser, add_key, add_sealed, add_text, runs
from node.commands.teamwork.rfi import rfi_new
from node.i18n import _
from node.session import Session


def declare(parser: Parser) -> None:
    """The arguments of `ask`."""
    runs(parser, ask, "hamkor ask scc-hq 'Owner of 01A777BC?' --urgent")
    parser.add_argument("unit", metavar="UNIT", help=_("several with commas between"))
    add_text(parser, "question")
    parser.add_argument("--urgent", action="store_true", help=_("within 8 hours, not 3 days"))
    add_sealed(parser)
    add_key(parser)


def ask(session: Session, *, unit: str, question: list[str], urgent: bool, sealed: bool = False) -> int:
    """`ask`: a request for information."""
    units = [name.strip().casefold() for name in unit.split(",") if name.strip()]
    urgency = "urgent" if urgent else "normal"
    return rfi_new(
        session, question=question, to=units, urgency=urgency, purpose=None, due=None, sealed=sealed, fields=[]
    )
