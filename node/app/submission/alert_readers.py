"""Offers to add to the readers of a sealed seizure those who have sent the alerts that led to it."""

from collections.abc import Mapping

from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.subjects.prior_records import find_sealed_leads
from node.app.subjects.wanted import list_senders
from node.app.writing.protection import Protector
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def offer_senders(session: Session, fields: Mapping[str, Value], readers: Readers) -> Readers:
    """Say which senders a sealed seizure leaves out. Offer to add them, unless its mark keeps it for a few."""
    protector = Protector(session)
    protection = protector.plan("seizure", fields, readers)
    leads = find_sealed_leads(
        session, {0: (fields, {})}, is_secret=protector.is_secret_from_node("seizure", protection)
    )
    alerts = [alert for rows in leads.get(0, {}).values() for alert in rows]
    units = protector.list_shut_out("seizure", protection, list_senders("seizure", alerts))
    if not units:
        return readers
    unit_names = ", ".join(units)
    notify(Notice(_("{units} sent an alert for this, but will not learn of the seizure.").format(units=unit_names)))
    if not isinstance(readers, list) or is_sealed(fields):
        return readers
    question = _("Add {units} to its readers?").format(units=unit_names)
    is_agreed = accepts(session, QuestionKind.OFFER, YesOrNo(question, _("Add them"), _("Go on without sharing")))
    return [*readers, *units] if is_agreed else readers
