"""Offers to seal a seizure that only sealed alerts have led to."""

from collections.abc import Mapping

from keys.workplace import workplace_of
from ledger.records.handling import handling_level, is_weaker, strictest
from node.app.core.interaction import YesOrNo, agreed, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.subjects.prior_records import list_alerts_by_subject, named_in
from node.app.submission.next_steps import list_sealed_leads, list_senders
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def offer_readers_of_alerts(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> Readers:
    """Return the writer's unit and the alerts' senders if the person agrees to them, and otherwise `readers`."""
    if type_name != "seizure" or not session.is_answering or is_sealed(fields, readers=readers):
        return readers
    if not named_in(fields):
        return readers
    with open_search_for_writing(session, is_secret=False) as search:
        alerts = [alert for rows in list_alerts_by_subject(search, fields) for alert in list_sealed_leads(rows)]
    if not alerts:
        return readers
    mark = strictest(*(alert["marked"] for alert in alerts))
    if is_weaker(handling_level(fields.get("handling")), mark):
        notify(Notice(_("The alert is marked {mark}. The seizure does not get that mark.").format(mark=mark)))
    units = [*dict.fromkeys([workplace_of(session.officer), *list_senders(type_name, alerts)])]
    question = _("Only a sealed alert has named this. Seal the seizure for {units}?").format(units=", ".join(units))
    return units if agreed(YesOrNo(question, _("Seal it for them"), _("Let every agency read it"))) else readers
