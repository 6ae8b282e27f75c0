"""`hamkor retract`: take a record back; it stays and is shown as retracted."""

from keys.errors import UsageError
from ledger.records.document import RETRACTED
from node.cli.arguments import Parser, add_id, add_key, list_of, runs
from node.commands.records.write import target_of, write_step
from node.i18n import _
from node.session import Session
from node.session.prompt import can_ask
from node.session.typed_text import text_to_sign


def declare(parser: Parser) -> None:
    """The arguments of `retract`."""
    runs(parser, retract, "hamkor retract 3fa9c1d 'entered twice'")
    add_id(parser)
    list_of(parser, "reason", str, "WORD", nargs="*")
    parser.add_argument("--undo", action="store_true", help=_("let it stand again"))
    add_key(parser)


def retract(session: Session, *, id_: str, reason: list[str], undo: bool) -> int:
    """`retract`: the record stays and is shown as retracted."""
    target = target_of(session, id_)
    refs = target.refs([RETRACTED])
    if undo:
        return write_step(session, target, "retract", {"undo": True}, refs)
    if not any(reason) and (reason or not can_ask()):
        raise UsageError(_("give the reason, or --undo"))
    with text_to_sign(session, reason, _("Why?"), target.record.hex(), secret=target.is_secret) as text:
        return write_step(session, target, "retract", {"reason": text}, refs)
