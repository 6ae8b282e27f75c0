"""Comment on a record, retract it or restore it."""

from keys.errors import UsageError
from ledger.records.document import RETRACTED
from node.app.core.interaction import can_ask
from node.app.core.plain_text_rules import refuse_editor
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.core.typed_text import text_to_sign
from node.app.forms.fields import edited_fields
from node.app.records.write import Target, target_of, write_sealed_step, write_step
from node.cli.terminal.editor import typed
from node.cli.terminal.output import note
from node.text.i18n import _
from protocol.codec import Value


def comment(
    session: Session, *, id_: str, text: list[str], edit: bool, readers: list[str] | None = None
) -> WriteResult:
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
            return write_sealed_step(session, target, "comment", {"text": words}, readers)
        return _comment(session, target, words)


def _comment(session: Session, target: Target, text: Value) -> WriteResult:
    if not text:
        raise UsageError("a comment needs words, or --edit")
    return write_step(session, target, "comment", {"text": text})


def retract(
    session: Session, *, id_: str, reason: list[str], undo: bool, hide: bool = False, keep_text: bool = False
) -> WriteResult:
    """`retract`: the record stays and is shown as retracted.

    A sealed one is also hidden from other agencies. A script must ask for that: released ones send nothing new.
    """
    target = target_of(session, id_)
    refs = target.refs([RETRACTED])
    if undo:
        return write_step(session, target, "retract", {"undo": True}, refs)
    if not any(reason) and (reason or not can_ask()):
        raise UsageError("give the reason, or --undo")
    with text_to_sign(session, reason, _("Why?"), target.record.hex(), secret=target.is_secret) as text:
        can_hide = target.mine is not None and session.key[1].agency == target.agency
        if hide and not can_hide:
            raise UsageError("--hide is for sealed records of your own agency; `hamkor erase` removes other texts")
        if target.mine is None or keep_text or not can_hide or not (hide or can_ask()):
            written = write_step(session, target, "retract", {"reason": text}, refs)
            if can_hide and not keep_text:
                note(_("Its readers still see its text. To hide it at other agencies, repeat this with --hide."))
            return written
        written = write_step(session, target, "retract", {"reason": text, "hide": True}, refs)
    from node.app.sealing.withdrawal import report_withdrawal  # imported late: most records are plain

    report_withdrawal(session, target.mine, target.record)
    return written
