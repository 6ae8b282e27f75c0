"""`hamkor accept`: accept or decline another agency's proposal."""

from typing import cast

from keys.errors import UsageError
from node.cli.arguments import Parser, add_key, runs
from node.commands.records.write import target_of, write_changes, write_step
from node.i18n import _
from node.session import Session
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `accept`."""
    runs(parser, accept, "hamkor accept 3fa9c1d")
    parser.add_argument("id", help=_("the proposal, or the record where it has only one"))
    parser.add_argument("--decline", nargs="?", const="", metavar="REASON", help=_("let it lapse"))
    add_key(parser)


def accept(session: Session, *, id_: str, decline: str | None) -> int:
    """`accept`: make a proposal count, or decline it."""
    target = target_of(session, id_, content=True)
    chosen = [op for op in target.proposals if op == target.named] or list(target.proposals)
    if not chosen:
        raise UsageError(_("{id} has no open proposals").format(id=id_))
    if len(chosen) > 1:
        ids = ", ".join(op[:10] for op in chosen)
        raise UsageError(_("{id} has several proposals; name one of: {ids}").format(id=id_, ids=ids))
    if session.key[1].agency != target.agency:
        answer = _("only officers of {agency}, whose record it is, answer proposals")
        raise UsageError(answer.format(agency=target.agency))
    proposal = chosen[0]
    if decline is not None:
        fields: dict[str, Value] = {"proposal": proposal, **({"reason": decline} if decline else {})}
        return write_step(session, target, "decline", fields, target.refs([], proposal))
    changed = cast("dict[str, Value]", target.proposals[proposal]["set"])
    if not changed:  # to retract it
        raise UsageError(_("this proposes to take the record back: do so with hamkor retract, or use --decline"))
    return write_changes(session, target, "accept", changed, proposal)
