"""Finds what the ledger already says about the targets of a question, which no desk would report."""

from collections.abc import Sequence
from dataclasses import dataclass

from ledger.hits.forms import TargetMeaning, group_by_text, list_compared, list_texts
from ledger.search.wanted_list import read_sought
from node.api.calls.search import FindRequest, SearchMatch
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.app.reading.discreet_search import DiscreetSearch, open_search_for_writing
from node.app.subjects.near_alerts import find_near_alerts
from node.app.subjects.wanted import describe_marked_match, label_alert, load_wanted
from node.text.i18n import _
from node.text.notices import Notice
from node.text.record_state import is_alert_in_force
from protocol.hit import Selector


@dataclass(frozen=True, slots=True)
class OnRecord:
    """The records that name some targets, with the alerts in force first.

    `has_alert` is True if such an alert is on the wanted list for a target, or names it in its own text.
    """

    matches: Sequence[SearchMatch] = ()
    has_alert: bool = False
    notices: Sequence[Notice] = ()  # what was not searched
    near_alerts: Sequence[SearchMatch] = ()  # in force, and only possibly about a target

    @property
    def may_be_wanted(self) -> bool:
        """Whether an alert wants a target, or possibly does."""
        is_possibly_wanted = any(match.get("wanted") == "possibly_wanted" for match in self.matches)
        return self.has_alert or is_possibly_wanted or bool(self.near_alerts)


def find_on_record(session: Session, selectors: Sequence[Selector]) -> OnRecord:
    """Search for each selector as `find` does without a purpose, and leave out retracted records."""
    with open_search_for_writing(session.without_purpose(), is_secret=False) as search:
        return _search_selectors(search, selectors)


def _search_selectors(search: DiscreetSearch, selectors: Sequence[Selector]) -> OnRecord:
    sought = [sought_value for text in list_texts(selectors) for sought_value in read_sought(text)]
    sought = [sought_value for sought_value in sought if sought_value.kind != "runs"]  # a hit is for an exact value
    node, loaded = search.node, load_wanted(search, sought)
    node.coverage.uncompared_alerts = loaded.marked_left_out
    compared = [alert for alert in loaded.compare(sought) if not alert.match.characters]
    matches = {row["id"]: row for row, match in compared if match.doubt in ("", "text")}
    verdicts = {row["id"]: row for row, _match in compared}
    near_alerts = dict(verdicts)
    has_alert, left_out_count = bool(matches), 0
    for selector, *_further in group_by_text(selectors):
        for meaning in list_compared(selector) or ():
            query = _make_query(meaning)
            answer = find_all(node, FindRequest(words=query))
            records, left_out_count = answer["hits"], answer.get("marked_left_out", 0)
            if meaning.kind == "person" and not any(map(is_alert_in_force, records)):
                for alert in find_near_alerts(node, f"{query} {meaning.year}"):
                    near_alerts.setdefault(alert["id"], alert)
            for match in records:
                if not match.get("retracted") and (meaning.kind == "person" or not match.get("alike")):
                    if is_alert_in_force(match):
                        label_alert(match, None)  # unless the list has a verdict, only its words were found
                    matches.setdefault(match["id"], verdicts.get(match["id"], match))
    masked = ((row, match.sought) for row, match in compared if row.get("masked"))
    notices = [describe_marked_match(value.value, row) for row, value in masked if value is not None]
    notices += map(Notice, search.list_gaps())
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
