"""`hamkor comment`: add a remark to a record."""

from node.app.core.plain_text_rules import refuse_editor
from node.app.core.results import WriteResult
from node.app.records import steps
from node.cli.parsing.arguments import Parser, add_id, add_key, add_text, add_yes, runs
from node.cli.parsing.options import add_readers
from node.cli.terminal.editor import edited_fields, typed
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, comment, "hamkor comment 3fa9c1d 'Two more packages in the spare wheel'")
    add_id(parser)
    add_text(parser, "text", is_optional=True)
    parser.add_argument("--edit", action="store_true", help=_("write the text in $EDITOR"))
    parser.add_argument("--urgent", action="store_true", help=_("on your agency's alert: ring its addressees"))
    add_readers(parser)
    add_yes(parser)
    add_key(parser)


def comment(
    session: TerminalSession,
    *,
    id_: str,
    text: list[str],
    edit: bool,
    readers: list[str] | None = None,
    urgent: bool = False,
) -> WriteResult:
    """Add a comment from the command line, a prompt or an editor."""
    if not edit:
        return steps.comment(session, id_=id_, text=text, readers=readers, is_urgent=urgent)
    target = steps.comment_target(session, id_, readers, is_urgent=urgent)
    refuse_editor(sealed=target.mine is not None or bool(readers))
    with typed(session, "comment", target) as editor_text:
        fields = edited_fields({"text": " ".join(text)}, [], editor_text)
        return steps.write_comment(session, target, fields.get("text"), is_urgent=urgent)
