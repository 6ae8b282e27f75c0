"""`hamkor link`: say how a record relates to another."""

from keys.errors import UsageError
from ledger.records.document import LINK
from node.cli.arguments import Parser, add_id, add_key, runs
from node.commands.records.write import target_of, write_step
from node.i18n import _
from node.session import Session
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `link`."""
    runs(parser, link, "hamkor link 3fa9c1d 77be012 --relation part_of")
    add_id(parser)
    add_id(parser, "to")
    parser.add_argument("--relation", default="related", metavar="WORD", help=_("such as part_of, mentions"))
    parser.add_argument("--remove", action="store_true", help=_("take the link away"))
    add_key(parser)


def link(session: Session, *, id_: str, to: str, relation: str, remove: bool) -> int:
    """`link`."""
    return write_link(session, id_, to, relation, remove=remove)


def write_link(session: Session, prefix: str, other: str, relation: str, *, remove: bool) -> int:
    """Write the step that links two records, or takes the link away."""
    source = target_of(session, prefix, content=remove)
    named = _("{id} is sealed, and this link would reveal it in plain").format(id=other)
    target = target_of(session, other, sealed="" if source.mine is not None else named)
    if source.record == target.record:
        raise UsageError(_("a record cannot be linked to itself"))
    if relation == "same_event" and {source.type, target.type} != {"seizure"}:
        raise UsageError(_("only seizures are counted, so only two seizures can be the same event"))
    fields: dict[str, Value] = {"to": target.record.hex(), "relation": relation}
    slot = f"{LINK}{relation}:{target.record.hex()}"
    if remove:
        fields["remove"] = True
    return write_step(session, source, "link", fields, source.refs([slot] if remove else []))
