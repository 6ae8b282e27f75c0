"""Requests for information: ask other units, and reply to, delay or refuse their questions.

A question, answer or reason that is None is asked for. `fields` are further fields of the record or step. `seen` is
as for `check_unchanged`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import (
    NO_FIELDS,
    Audience,
    check_addressees,
    check_unchanged,
    declined,
    is_from_own_unit,
    message_text,
    quote_answered,
    resolve_units,
    settle_audience,
    stated_fields,
    warn_of_readers,
)
from node.app.records.sealed_statements import find_sealed_reply
from node.app.writing.path import write_changes, write_record, write_step
from node.app.writing.read import read_step
from node.app.writing.target import Target, target_of
from node.text.i18n import _
from protocol.codec import Value


def ask_units(
    session: Session, question: str | None, *, to: Sequence[str], audience: Audience, fields: Mapping[str, Value]
) -> WriteResult:
    """Send a question to units. `fields` must state its urgency."""
    units = resolve_units(session, to)
    check_addressees(session, units)
    choice = settle_audience(session, audience, units, f"ask {','.join(units)}", has_text=question is not None)
    if choice is None:
        return declined()
    is_sealed = choice is Audience.ADDRESSEES
    with message_text(session, question, _("Question?"), ",".join(units), is_secret=is_sealed) as text:
        request = stated_fields(to=[*units], question=text) | dict(fields)
        return write_record(session, "rfi", request, readers=units if is_sealed else None)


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
    is_plain_question = target.mine is None
    is_sealed = is_sealed or find_sealed_reply(session, target) is not None
    if is_plain_question and not is_sealed:
        warn_of_readers(session, (), f"reply {target.record.hex()[:7]}")
    is_secret = target.is_secret or is_sealed
    with message_text(session, answer, _("Answer?"), target.record.hex(), is_secret=is_secret) as text:
        if is_plain_question and is_sealed:
            return _write_sealed_reply(session, target, {"answer": text, **fields})
        return write_step(session, target, "reply", stated_fields(answer=text) | dict(fields))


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


def _write_sealed_reply(session: Session, target: Target, fields: Mapping[str, Value]) -> WriteResult:
    """Write a sealed reply to a plain question, and a plain one that points to it and stops the clock at every node."""
    asker = f"unit {target.unit}" if target.unit else f"agency {target.agency}"
    readers = [*target.to] if is_from_own_unit(session, target) else [asker]
    sealed = write_changes(session, [replace(read_step(session, target, "reply", fields), readers=readers)])
    pointer = _("The answer is sealed: hamkor show {id}").format(id=sealed.ids[0].hex()[:10])
    session.writing.readers_shown = pointer  # "Every agency will read it" would seem to be about the answer
    plain = write_step(session, replace(target, named=target.record.hex(), step=None), "reply", {"answer": pointer})
    return replace(sealed + plain, ids=plain.ids)
