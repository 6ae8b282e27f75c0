"""Lists cases, the open ones first."""

from collections.abc import Sequence
from dataclasses import dataclass

from node.api.calls.rows import EntryView
from node.api.calls.search import FindAnswer, FindRequest, SearchMatch
from node.api.case_rows import case_status
from node.app.core.session import Session
from node.app.reading.all_matches import find_all
from node.client import Node
from node.text.labels import value_text
from node.text.summaries import row_text


@dataclass(frozen=True, slots=True)
class CaseList:
    cases: Sequence[SearchMatch]
    answer: FindAnswer


def case_title(case: EntryView) -> str:
    """Return a case's title, or what stands in for it if the case is masked or has none."""
    return value_text(case["fields"].get("title") or "") or row_text(case) or case["short"]


def list_cases(session: Session, node: Node) -> CaseList:
    """Return the cases that are not retracted. The open ones come first, and the newest first among equals."""
    answer = find_all(node, FindRequest(words="type:case", **session.purpose()))
    cases = [match for match in answer["hits"] if match["kind"] == "record" and not match.get("retracted")]
    return CaseList(sorted(cases, key=lambda case: case_status(case) != "open"), answer)
