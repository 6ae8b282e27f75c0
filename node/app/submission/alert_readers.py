"""Offers to seal a seizure that only sealed alerts have led to. The page proposes that when its form begins."""

from collections.abc import Mapping

from keys.workplace import workplace_of
from ledger.search.wanted_list import list_all_sought
from node.app.core.interaction import agreed
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.subjects.wanted import load_wanted
from node.app.submission.next_steps import list_senders
from node.text.i18n import _
from protocol.codec import Value


def offer_readers_of_alerts(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> Readers:
    """Return the writer's unit and the alerts' senders if the person agrees to them, and otherwise `readers`."""
    if type_name != "seizure" or not session.is_answering or is_sealed(fields, readers=readers):
        return readers
    if not (sought := [*list_all_sought(fields)]):
        return readers
    with open_search_for_writing(session, is_secret=False) as search:
        alerts = [alert.row for alert in load_wanted(search, sought).compare(sought) if alert.row["wanted"] == "wanted"]
    if not alerts or not all(alert.get("sealed") for alert in alerts):
        return readers
    units = [*dict.fromkeys([workplace_of(session.officer), *list_senders(type_name, alerts)])]
    question = _("Only a sealed alert wants this. Seal the seizure for {units}?").format(units=", ".join(units))
    return units if agreed(question) else readers
