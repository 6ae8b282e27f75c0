"""Offers to seal a seizure that only sealed alerts have led to."""

from collections.abc import Mapping

from keys.workplace import workplace_of
from ledger.records.handling import handling_level, is_weaker, strictest
from node.api.calls.rows import EntryView
from node.app.core.interaction import YesOrNo, agreed, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing, unlock_for_sealed_records
from node.app.subjects.prior_records import find_sealed_leads, named_in
from node.app.submission.next_steps import list_senders
from node.app.writing.protection import Protector
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def offer_readers_of_alerts(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> Readers:
    """Return the writer's unit and the alerts' senders if the person agrees to them, and otherwise `readers`."""
    if type_name != "seizure" or not named_in(fields):
        return readers
    if is_sealed(fields, readers=readers):
        return _offer_senders(session, fields, readers)
    if not (alerts := _find_leads(session, fields, is_secret=False)):
        return readers
    mark = strictest(*(alert["marked"] for alert in alerts))
    if is_weaker(handling_level(fields.get("handling")), mark):
        notify(Notice(_("The alert is marked {mark}. The seizure does not get that mark.").format(mark=mark)))
    units = [*dict.fromkeys([workplace_of(session.officer), *list_senders(type_name, alerts)])]
    question = _("Only a sealed alert has named this. Seal the seizure for {units}?").format(units=", ".join(units))
    return units if agreed(YesOrNo(question, _("Seal it for them"), _("Let every agency read it"))) else readers


def _offer_senders(session: Session, fields: Mapping[str, Value], readers: Readers) -> Readers:
    """Say which senders a sealed seizure leaves out. Offer to add them, unless its mark keeps it for a few."""
    protector = Protector(session)
    protection = protector.plan("seizure", fields, readers)
    alerts = _find_leads(session, fields, is_secret=protector.is_secret_from_node("seizure", protection))
    units = protector.list_shut_out("seizure", protection, list_senders("seizure", alerts))
    if not units:
        return readers
    unit_names = ", ".join(units)
    notify(Notice(_("{units} sent an alert for this, but will not learn of the seizure.").format(units=unit_names)))
    if not isinstance(readers, list) or is_sealed(fields):
        return readers
    question = _("Add {units} to its readers?").format(units=unit_names)
    is_agreed = agreed(YesOrNo(question, _("Add them"), _("Go on without sharing")), default=False)
    return [*readers, *units] if is_agreed else readers


def _find_leads(session: Session, fields: Mapping[str, Value], *, is_secret: bool) -> list[EntryView]:
    unlock_for_sealed_records(session)
    with open_search_for_writing(session, is_secret=is_secret) as search:
        return [*find_sealed_leads(search, fields)]
