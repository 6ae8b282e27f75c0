"""Count seizures, and warn of what the figures leave out or may count twice."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from node.api.calls.seizures import StatsAnswer, StatsRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.doubts import claim_all_records
from node.app.records.contradicted import count_contradicted
from node.app.records.find import read_search, with_country_filter
from node.app.subjects.unfollowed_names import describe_unfollowed, warn_of_unfollowed_names
from node.client import Node
from node.text.double_counting import credited_lines, possible_double_notices, uncounted_notices
from node.text.i18n import _
from node.text.labels import code_text
from node.text.notices import Notice
from node.text.qualified_totals import qualified_lines


@dataclass(frozen=True, slots=True)
class StatsResult:
    """The figures, and the warnings that go with them."""

    query: str  # as it was read
    answer: StatsAnswer
    gap_notices: Sequence[Notice]  # what the figures lack: erased records, and a person's other names
    double_count_notices: Sequence[Notice]
    contradicted_count: int = 0  # of the seizures, by laboratories' results

    @property
    def is_empty(self) -> bool:
        """Whether nothing was counted, and nothing is known to be left out as a second report."""
        return not self.answer["rows"] and not uncounted_notices(self.answer)

    def with_totals(self, totals: StatsAnswer) -> "StatsResult":
        """Return this result with the numbers of another answer to the same request. It names no other record."""
        answer = self.answer.copy()
        answer["rows"], answer["tables"], answer["credited"] = totals["rows"], totals["tables"], totals["credited"]
        notices = [*double_count_notices(answer), *_describe_contradicted(self.contradicted_count)]
        return replace(self, answer=answer, double_count_notices=notices)

    def describe_for_programs(self) -> dict[str, Any]:
        answer = {key: value for key, value in self.answer.items() if key not in ("items", "own_fields")}
        contradicted = {"contradicted": self.contradicted_count} if self.contradicted_count else {}
        return {**answer, "query": self.query, **contradicted, **describe_unfollowed(self.gap_notices)}


def count_seizures(
    session: Session,
    node: Node,
    words: str,
    *,
    by: str,
    also_by: Sequence[str] = (),
    values_of: Sequence[str] | None = None,
) -> StatsResult:
    """Count the seizures that match a query and add up their masses, by substance, region, month, agency or unit."""
    query = read_search(session, node, words, for_figures=True)
    request = StatsRequest(words=query, by=by, also_by=also_by, twins=True, values_of=values_of, **session.purpose())
    answer = send(node, request)
    if not answer["rows"] and (by_country := with_country_filter(query)):
        return count_seizures(session, node, by_country, by=by, also_by=also_by, values_of=values_of)
    answer.pop("repeated", None)
    claim_all_records(session, answer["marked_left_out"])
    gap_notices = []
    if count := answer.get("erased"):
        text = _("records since erased, which may have been counted before: {count}")
        gap_notices.append(Notice(text.format(count=count)))
    gap_notices += warn_of_unfollowed_names(session, node, query)
    contradicted_count = count_contradicted(session, node, query) if answer["rows"] else 0
    notices = [*double_count_notices(answer), *_describe_contradicted(contradicted_count)]
    return StatsResult(query, answer, gap_notices, notices, contradicted_count)


def warn_of_sums(session: Session, node: Node, query: str, *, has_second_reports: bool) -> list[Notice]:
    """Return the warnings of the figures for a query that was read already, for a file that somebody will add up."""
    with node.coverage.unchanged():
        answer = send(node, StatsRequest(words=query, by="substance", twins=True, **session.purpose()))
    notices = []
    if has_second_reports and answer["same"]:
        text = _("second reports of a joint seizure: {count}. Leave the rows with counted_as out of sums")
        notices.append(Notice(text.format(count=answer["same"])))
        answer["same"] = 0
    contradicted_count = count_contradicted(session, node, query) if answer["rows"] else 0
    return [*notices, *double_count_notices(answer), *_describe_contradicted(contradicted_count)]


def _describe_contradicted(count: int) -> list[Notice]:
    text = _("seizures that are counted as reported, although a laboratory has found something else: {count}")
    return [Notice(text.format(count=count), command="hamkor evidence list", kind="differs")] if count else []


def double_count_notices(answer: StatsAnswer) -> list[Notice]:
    """Say what the figures count once although it was reported twice, and what they may count twice.

    They also say how much of each total is suspected, approximate or gross. Figures by agency say what one agency has
    reported in another's name.
    """
    credited = answer.get("credited", ()) if answer["by"] == "agency" else ()
    notices = [Notice(line) for line in (*_describe_qualified(answer), *credited_lines(credited))]
    if count := answer["same"]:
        notices.append(Notice(_("{count} reports left out: the same event is counted once").format(count=count)))
    notices += uncounted_notices(answer)
    return notices + possible_double_notices([*answer["possibly"], *answer.get("alike", ())])


def _describe_qualified(answer: StatsAnswer) -> list[str]:
    """Say it drug by drug if the answer has that table, and otherwise for its own rows."""
    by_drug = answer.get("tables", {}).get("substance")
    by, rows = ("substance", by_drug) if by_drug else (answer["by"], answer["rows"])
    return qualified_lines((code_text(by, row["key"] or "?"), row) for row in rows)
