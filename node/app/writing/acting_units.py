"""Offers to share a sealed record with the units that must act on it, such as a case's lead unit.

The schemas say which fields name them. Unlike an addressee in `to`, such a unit may stay without access: the offer
may be declined, or go unanswered.
"""

from collections.abc import Mapping
from dataclasses import replace
from shlex import quote

from keys.errors import HamkorError
from ledger.records.field_values import names
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.session import Session
from node.app.sealing.addressee_access import ask_to_share, cannot_read_notice
from node.app.sealing.share import check_may_share, tell_command
from node.app.writing.change import RecordChange
from node.app.writing.protection import Protector
from node.app.writing.shown import notify_once
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.codec import Value
from protocol.compartment import Definition
from protocol.field_meanings import field_meanings


def reach_acting_units(session: Session, protector: Protector, change: RecordChange) -> RecordChange:
    """Return a sealed change with the units that it brings in as further readers, if the person agrees to that."""
    units = _list_new_units(change, session.key[1].agency)
    shut_out = protector.planner.list_shut_out(protector.list_audiences(change), units) if units else []
    if not shut_out:
        return change
    audience = protector.planner.define(shut_out)
    return offer_further_readers(session, protector, change, audience, cannot_read_notice(shut_out))


def offer_further_readers(
    session: Session, protector: Protector, change: RecordChange, audience: Definition, warning: Notice
) -> RecordChange:
    """Warn that an audience cannot read a sealed change, and return it with them if the person agrees to share it."""
    readers = protector.planner.name(audience)
    if not session.is_answering or change.position:
        notify_once(session, [replace(warning, advice=_advise(change, readers))])  # once for all rows of a file
        return change
    notify(warning)
    if not _is_sharing_agreed(session, protector, change, audience, readers):
        return change
    return replace(change, told=(*change.told, audience))


def list_acting_units(type_name: str, fields: Mapping[str, Value]) -> list[str]:
    """Return the units that must act on a record, apart from its addressees. A case's members may be units too."""
    kinds = ("acting_unit", "unit_or_officer")
    paths = [field.path for field in field_meanings(type_name).values() if field.kind in kinds and field.path != "to"]
    return [*dict.fromkeys(unit for path in paths for unit in names(fields.get(path)))]


def _list_new_units(change: RecordChange, agency: str) -> list[str]:
    """Another agency's proposal brings in nobody until it is accepted."""
    if change.step == "amend" and change.target is not None and change.target.agency != agency:
        return []
    earlier_units = list_acting_units(change.type, change.before)
    return [unit for unit in list_acting_units(change.type, change.after) if unit not in earlier_units]


def _is_sharing_agreed(
    session: Session, protector: Protector, change: RecordChange, audience: Definition, readers: str
) -> bool:
    """Ask the person, unless they may not share the record. Then say why."""
    target = change.target
    try:
        if target is not None and target.mine is not None:
            check_may_share(session, target.mine, target.record, [audience])
        else:
            protector.check_further_readers(change, audience)
    except HamkorError as error:
        notify(notice_of(error))
        return False
    if target is not None and target.mine is not None:
        return ask_to_share(session, target.mine, target.record, audience)
    notify(Notice(protector.planner.describe([audience]), is_detail=True))
    question = _("Share the record that you are writing with {readers}?").format(readers=readers)
    yes = _("Share with {readers}").format(readers=readers)
    return accepts(session, QuestionKind.OFFER, YesOrNo(question, yes, _("Go on without sharing")))


def _advise(change: RecordChange, readers: str) -> str:
    if change.target is None:
        command = f"hamkor tell ID --to {quote(readers)}"
    else:
        command = tell_command(change.target.record, [readers])
    return _("To share it: {command}").format(command=command)
