"""`hamkor retract`: take a record back; it stays and is shown as retracted."""

from keys.errors import UsageError
from ledger.records.document import RETRACTED
from node.cli.arguments import Parser, add_id, add_key, list_of, runs
from node.commands.records.write import target_of, write_step
from node.i18n import _
from node.render import note
from node.session import Session
from node.session.prompt import can_ask
from node.session.typed_text import text_to_sign


def declare(parser: Parser) -> None:
    """The arguments of `retract`."""
    runs(parser, retract, "hamkor retract 3fa9c1d 'entered twice'")
    add_id(parser)
    list_of(parser, "reason", str, "WORD", nargs="*")
    parser.add_argument("--undo", action="store_true", help=_("let it stand again"))
    text = parser.add_mutually_exclusive_group()
    text.add_argument(
        "--hide", action="store_true", help=_("of a sealed record: hide it from other agencies, from a script too")
    )
    text.add_argument("--keep-text", action="store_true", help=_("of a sealed record: other agencies go on seeing it"))
    add_key(parser)


def retract(
    session: Session, *, id_: str, reason: list[str], undo: bool, hide: bool = False, keep_text: bool = False
) -> int:
    """`retract`: the record stays and is shown as retracted.

    A sealed one is also hidden from other agencies. A script must ask for that: released ones send nothing new.
    """
    target = target_of(session, id_)
    refs = target.refs([RETRACTED])
    if undo:
        return write_step(session, target, "retract", {"undo": True}, refs)
    if not any(reason) and (reason or not can_ask()):
        raise UsageError(_("give the reason, or --undo"))
    with text_to_sign(session, reason, _("Why?"), target.record.hex(), secret=target.is_secret) as text:
        can_hide = target.mine is not None and session.key[1].agency == target.agency
        if hide and not can_hide:
            raise UsageError(_("--hide is for sealed records of your own agency; `hamkor erase` removes other texts"))
        if target.mine is None or keep_text or not can_hide or not (hide or can_ask()):
            status = write_step(session, target, "retract", {"reason": text}, refs)
            if can_hide and not keep_text:
                note(_("Its readers still see its text. To hide it at other agencies, repeat this with --hide."))
            return status
        status = write_step(session, target, "retract", {"reason": text, "hide": True}, refs)
    from node.commands.access.withdrawal import report_withdrawal  # imported late: most records are plain

    report_withdrawal(session, target.mine, target.record)
    return status
