"""Withdraws one statement or file from a record, or puts it back. The record itself stays as it is."""

from keys.errors import UsageError
from ledger.records.document import FILE, WITHDRAWN
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records.sealed_statements import find_sealed_statement
from node.app.records.twin_statements import describe_twin_sightings
from node.app.writing.change import RecordChange
from node.app.writing.path import write_changes
from node.app.writing.read import read_step
from node.app.writing.rules.steps import check_withdrawal
from node.app.writing.target import Target, target_of
from node.app.writing.twin_replies import find_twin_replies
from node.text.i18n import _
from node.text.labels import step_label
from node.text.notices import Notice
from protocol.codec import Value
from protocol.schema import statement_steps


def find_retraction_target(session: Session, id_: str) -> Target:
    """Return the record that an id names, or that its statement or file is on. Raises UsageError for another step."""
    try:
        target = target_of(session, id_, steps={*statement_steps(), "attach"})
    except UsageError:
        if (aside := find_sealed_statement(session, id_)) is None:
            raise
        return aside
    if target.names_step and target.marked and target.mine is None:
        return target_of(session, id_, content=True)
    return target


def check_may_withdraw(session: Session, target: Target) -> None:
    """Raise the rules' UsageError now, so that nobody types a reason for a step that they cannot withdraw."""
    for error in check_withdrawal(target, session.key[1].agency):
        raise error


def withdraw(session: Session, target: Target, reason: str | None) -> WriteResult:
    """Withdraw the statement or file that `target` names. Without a `reason`, put it back."""
    twin_ids = find_twin_replies(session, target)
    twin_notices = describe_twin_sightings(session, target) if reason else []
    steps, notices = list[RecordChange](), list[Notice]()
    for id_ in (target.named, *twin_ids):
        half = target if id_ == target.named else find_retraction_target(session, id_)
        is_reason_secret = reason and twin_ids and half.mine is None  # it is about the sealed half
        step, notice = _read_withdrawal(session, half, _("the reason is sealed") if is_reason_secret else reason)
        steps += filter(None, [step])
        notices.append(notice)
    return write_changes(session, steps).with_notices(*notices, *twin_notices)


def _read_withdrawal(session: Session, target: Target, reason: str | None) -> tuple[RecordChange | None, Notice]:
    """Return the step, unless it is needless, and what to say afterwards."""
    step, short = target.step, target.named[:7]
    assert step is not None, "the target names a statement or a file"
    names = {"step": step_label(step["type"]), "id": short, "record": target.record.hex()[:7]}
    if step["is_withdrawn"] == (reason is not None):
        text = _("{step} {id} is withdrawn already") if reason else _("{step} {id} is not withdrawn")
        return None, Notice(text.format(**names))
    fields: dict[str, Value]
    if step["type"] in statement_steps():
        fields = {"comment": target.named, **({"undo": True} if reason is None else {"reason": reason})}
        if step["type"] != "comment":
            fields["kind"] = step["type"]
        change = read_step(session, target, "withdraw", fields, target.refs([WITHDRAWN + target.named], target.named))
    elif reason is None:
        change = read_step(session, target, "attach", step["file"])
    else:
        # It does not repeat the file's name, which would outlive an erasure of the step that attached it.
        fields = {"chunks": step["file"]["chunks"], "detach": True, "reason": reason}
        change = read_step(session, target, "attach", fields, target.refs([f"{FILE}{fields['chunks']}"], target.named))
    if reason is None:
        return change, Notice(_("{step} {id} is part of record {record} again").format(**names))
    text = _("{step} {id} is withdrawn. Record {record} stays, and its history still shows both.")
    advice = _("To remove it from every node: {command}").format(command=f"hamkor erase {short}")
    return change, Notice(text.format(**names), advice)
