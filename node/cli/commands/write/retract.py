"""`hamkor retract`: take a record back; it stays and is shown as retracted."""

from node.app.core.interaction import ask_text, can_ask
from node.app.core.results import WriteResult
from node.app.records.steps import retract
from node.cli.parsing.arguments import Parser, add_key, add_text, add_why, runs
from node.cli.parsing.many_records import NamedRecords, add_records
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
lazy from node.app.many.actions import restoring, retracting


def declare(parser: Parser) -> None:
    runs(parser, retract_records, "hamkor retract 3fa9c1d 'entered twice'")
    add_records(parser)
    add_text(parser, "reason", is_optional=True)
    parser.add_argument("--undo", action="store_true", help=_("undo the retraction"))
    text = parser.add_mutually_exclusive_group()
    text.add_argument("--hide", action="store_true", help=_("hide a sealed record from other agencies (the default)"))
    text.add_argument(
        "--keep-text", action="store_true", help=_("let other agencies still see the text of a sealed record")
    )
    add_why(parser)
    add_key(parser)


def retract_records(
    session: TerminalSession,
    *,
    id_: str | None,
    reason: list[str],
    undo: bool,
    hide: bool,
    keep_text: bool,
    where: str | None,
    expect: int | None,
) -> WriteResult | int:
    """Retract records, or with `undo` restore them."""
    named = NamedRecords(session, id_, reason, where, expect, is_text=True)
    if not named.is_many:
        return retract(session, id_=named.ids[0], reason=reason, undo=undo, hide=hide, keep_text=keep_text)
    if undo:
        return named.change(restoring(session))
    text = " ".join(named.words) or (ask_text(_("Why?")) if can_ask() else "")
    return named.change(retracting(session, text, keep_text=keep_text))
