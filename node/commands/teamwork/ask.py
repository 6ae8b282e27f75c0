"""`hamkor ask`: ask another unit; its answer comes as news."""

from node.cli.arguments import Parser, add_key, list_of, runs
from node.commands.records.write import write_record
from node.i18n import _
from node.render import note
from node.session import Session
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `ask`."""
    runs(parser, ask, "hamkor ask scc-hq 'Owner of 01A777BC?' --urgent")
    parser.add_argument("unit", metavar="UNIT", help=_("several with commas between"))
    list_of(parser, "question", str, "TEXT")
    parser.add_argument("--urgent", action="store_true", help=_("within 8 hours, not 3 days"))
    add_key(parser)


def ask(session: Session, *, unit: str, question: list[str], urgent: bool) -> int:
    """`ask`: a request for information."""
    units = [name.strip().casefold() for name in unit.split(",") if name.strip()]
    urgency = "urgent" if urgent else "normal"
    fields: dict[str, Value] = {"to": list(units), "question": " ".join(question), "urgency": urgency}
    status = write_record(session, "rfi", fields, to_units=True)
    if not session.json:
        note(_("asked; the answer will be in: hamkor news"))
    return status
