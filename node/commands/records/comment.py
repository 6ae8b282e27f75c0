"""`hamkor comment`: add a remark to a record."""

from keys.errors import UsageError
from node.cli.arguments import Parser, add_id, add_key, list_of, runs
from node.commands.access.plain_text_rules import add_readers, refuse_editor
from node.commands.records.fields import edited_fields
from node.commands.records.write import Target, target_of, tell_ids, write_sealed_step, write_step
from node.i18n import _
from node.session import Session
from node.session.editor import typed
from node.session.typed_text import text_to_sign
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `comment`."""
    runs(parser, comment, "hamkor comment 3fa9c1d 'Two more packages in the spare wheel'")
    add_id(parser)
    list_of(parser, "text", str, "WORD", nargs="*")
    parser.add_argument("--edit", action="store_true", help=_("write it in $EDITOR"))
    add_readers(parser)
    parser.add_argument("--yes", action="store_true", help=_("do not ask whether these are the right readers"))
    add_key(parser)


def comment(session: Session, *, id_: str, text: list[str], edit: bool, readers: list[str] | None = None) -> int:
    """`comment`."""
    refusal = _("a comment on a sealed record is for all its readers: leave out --to, or add readers with hamkor tell")
    target = target_of(session, id_, sealed=refusal if readers else "")
    if edit:
        refuse_editor(sealed=target.mine is not None or bool(readers))
        with typed(session, f"{target.record.hex()[:10]}-comment") as kept:
            return _comment(session, target, edited_fields({"text": " ".join(text)}, [], kept).get("text"))
    with text_to_sign(
        session, text, _("Comment?"), target.record.hex(), secret=target.is_secret or bool(readers)
    ) as words:
        if readers and words:
            return tell_ids(session, [write_sealed_step(session, target, "comment", {"text": words}, readers)])
        return _comment(session, target, words)


def _comment(session: Session, target: Target, text: Value) -> int:
    if not text:
        raise UsageError(_("a comment needs words, or --edit"))
    return write_step(session, target, "comment", {"text": text})
