"""Finds what the ledger already says about the targets of a question, which no desk would report."""

from collections.abc import Sequence
from dataclasses import dataclass

from ledger.hits.forms import TargetMeaning, forms_of, group_by_text, list_compared
from ledger.records.field_values import names
from node.api.calls.search import FindRequest, SearchMatch
from node.api.request import as_value
from node.app.reading.all_matches import find_all
from node.app.reading.near_alerts import find_near_alerts
from node.client import Node
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import is_alert_in_force
from protocol.hit import Selector


@dataclass(frozen=True, slots=True)
class OnRecord:
    """The records that name some targets, with the alerts in force first.

    `has_alert` is True if such an alert is certainly about a target: a name alone, without its year, is not enough.
    """

    matches: Sequence[SearchMatch] = ()
    has_alert: bool = False
    notices: Sequence[Notice] = ()  # what was not searched
    near_alerts: Sequence[SearchMatch] = ()  # in force, and with only one of a person's two names, but with the year


def find_on_record(node: Node, selectors: Sequence[Selector]) -> OnRecord:
    """Search for each selector as `find` does without a purpose, and leave out retracted records."""
    matches, has_alert, left_out_count = dict[str, SearchMatch](), False, 0
    near_alerts: dict[str, SearchMatch] = {}
    for selector, *_further in group_by_text(selectors):
        for meaning in list_compared(selector) or ():
            query = _make_query(meaning)
            answer = find_all(node, FindRequest(words=query))
            records, left_out_count = answer["hits"], answer.get("marked_left_out", 0)
            if meaning.kind == "person" and not any(map(is_alert_in_force, records)):
                near_alerts |= {alert["id"]: alert for alert in find_near_alerts(node, f"{query} {meaning.year}")}
            for match in records:
                if not match.get("retracted") and (meaning.kind == "person" or not match.get("alike")):
                    matches.setdefault(match["id"], match)
                    has_alert |= is_alert_in_force(match) and (meaning.kind != "person" or _names(match, selector))
    notices = []
    if left_out_count:
        text = _("marked records left out of this answer: {count}").format(count=left_out_count)
        notices.append(Notice(text, command="hamkor find --why"))
    ordered = sorted(matches.values(), key=lambda match: not is_alert_in_force(match))
    similar = [alert for alert in near_alerts.values() if alert["id"] not in matches]
    return OnRecord(ordered, has_alert, notices, similar)


def _make_query(meaning: TargetMeaning) -> str:
    if meaning.kind in ("phone", "plate") and len(meaning.value) <= (16 if meaning.kind == "phone" else 12):
        return f"{meaning.kind}:{meaning.value}"
    return meaning.value.replace(" + ", " ")


def _names(alert: SearchMatch, selector: Selector) -> bool:
    """Return True if one of an alert's targets is this selector."""
    forms = forms_of(selector.text)
    return any(forms_of(text) & forms for text in names(as_value(alert["fields"].get("targets"))))
