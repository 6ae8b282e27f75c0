"""Requests for information: ask other units, and reply to, delay or refuse their questions.

A question, answer or reason that is None is asked for. `fields` are further fields of the record or step. `seen` is
as for `check_unchanged`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import (
    NO_FIELDS,
    Audience,
    ask_for_code,
    ask_for_end,
    check_addressees,
    check_unchanged,
    is_from_own_unit,
    message_text,
    quote_answered,
    resolve_units,
    stated_fields,
    unless_declined,
    warn_before_typing,
    write_message,
)
from node.app.records.sealed_statements import find_sealed_reply
from node.app.writing.change import RecordChange
from node.app.writing.path import WriteBatch, write_step
from node.app.writing.read import read_record, read_step
from node.app.writing.review import Presentation
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from protocol.codec import Value

_URGENCIES: Final = ("normal", "urgent", "routine")  # the usual one first


@unless_declined
def ask_units(
    session: Session, question: str | None, *, to: Sequence[str], audience: Audience, fields: Mapping[str, Value]
) -> WriteResult:
    """Send a question to units. A person who is asked for its text is also asked how urgent it is."""
    units = resolve_units(session, to)
    check_addressees(session, units)
    command, is_dialogue = f"ask {','.join(units)}", question is None
    if is_dialogue:
        warn_before_typing(session, audience, command)
    is_secret = audience is Audience.ADDRESSEES
    with message_text(session, question, _("Question?"), ",".join(units), is_secret=is_secret) as text:
        request = stated_fields(to=[*units], question=text) | dict(fields)
        if is_dialogue and session.is_answering:
            request |= _ask_urgency_and_deadline(request)

        def read(readers: Audience) -> list[RecordChange]:
            sealed_for = units if readers is Audience.ADDRESSEES else None
            return [read_record(session, "rfi", {"urgency": _URGENCIES[0], **request}, readers=sealed_for)]

        return write_message(
            session, read, audience, command, WriteBatch(Presentation(confirms=is_dialogue or None)), units
        )


def _ask_urgency_and_deadline(stated: Mapping[str, Value]) -> dict[str, Value]:
    urgency = stated.get("urgency") or ask_for_code(_("How urgent is it?"), "urgency", _URGENCIES)
    due = stated.get("due_at") or ask_for_end(_("By when? Type nothing for the deadline that the urgency sets."))
    return stated_fields(urgency=urgency, due_at=due)


@unless_declined
def reply_to(
    session: Session,
    id_: str,
    answer: str | None,
    *,
    is_sealed: bool = False,
    fields: Mapping[str, Value] = NO_FIELDS,
    seen: str | None = None,
) -> WriteResult:
    """Answer a question. With `is_sealed`, only the officer's unit and the other side can read the answer."""
    target = target_of(session, id_, "rfi")
    check_unchanged(target, seen)
    quote_answered(session, target)
    command = f"reply {target.record.hex()[:7]}"
    if target.mine is not None:
        audience = Audience.EVERY_AGENCY  # of those who read the question
    else:
        is_sealed = is_sealed or find_sealed_reply(session, target) is not None
        audience = Audience.ADDRESSEES if is_sealed else Audience.NOT_CHOSEN
    if answer is None:
        warn_before_typing(session, audience, command)
    is_secret = target.is_secret or is_sealed
    with message_text(session, answer, _("Answer?"), target.record.hex(), is_secret=is_secret) as text:
        steps: list[RecordChange] = []

        def read(readers: Audience) -> list[RecordChange]:
            reply = read_step(session, target, "reply", stated_fields(answer=text) | dict(fields))
            steps[:] = [
                replace(reply, readers=_list_other_side(session, target)) if readers is Audience.ADDRESSEES else reply
            ]
            return steps

        written = write_message(session, read, audience, command, WriteBatch())
        return _point_to_sealed_reply(session, target, written) if written.ids and steps[0].readers else written


def refuse(
    session: Session, id_: str, reason: str | None, fields: Mapping[str, Value] = NO_FIELDS, *, seen: str | None = None
) -> WriteResult:
    """Tell the asker that their question will not be answered."""
    return _write_with_reason(session, id_, "refuse", reason, fields, seen=seen)


def delay(
    session: Session, id_: str, reason: str | None, *, until: str, fields: Mapping[str, Value] = NO_FIELDS
) -> WriteResult:
    """Tell the asker when the answer will come. `until` is a time as a person types it, such as "+2d"."""
    return _write_with_reason(session, id_, "delay", reason, stated_fields(until=until) | dict(fields))


def _write_with_reason(
    session: Session, id_: str, step: str, reason: str | None, fields: Mapping[str, Value], *, seen: str | None = None
) -> WriteResult:
    target = target_of(session, id_, "rfi")
    check_unchanged(target, seen)
    quote_answered(session, target)
    with message_text(session, reason, _("Why?"), target.record.hex(), is_secret=target.is_secret) as text:
        return write_step(session, target, step, stated_fields(reason=text) | dict(fields))


def _list_other_side(session: Session, question: Target) -> list[str]:
    asker = f"unit {question.unit}" if question.unit else f"agency {question.agency}"
    return [*question.to] if is_from_own_unit(session, question) else [asker]


def _point_to_sealed_reply(session: Session, target: Target, sealed: WriteResult) -> WriteResult:
    """Write a plain reply that points to the sealed one, and stops the clock at every node."""
    pointer = _("The answer is sealed: hamkor show {id}").format(id=sealed.ids[0].hex()[:10])
    session.writing.readers_shown = pointer  # "Every agency will read it" would seem to be about the answer
    plain = write_step(session, replace(target, named=target.record.hex(), step=None), "reply", {"answer": pointer})
    return replace(sealed + plain, ids=plain.ids)
