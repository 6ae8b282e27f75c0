"""Says what a total of some seizures leaves out or may count twice, in the words of the figures."""

from collections.abc import Iterable, Sequence
from typing import Any

from ledger.search.disagreements import compare_amounts, describe_items, list_uncounted
from ledger.search.doc_columns import seizure_facts
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT, find_alike_pairs
from node.api.calls.records import ShowAnswer
from node.api.calls.states import StateRow
from node.app.case_contents.contents import CaseContents
from node.app.case_contents.exhibits import Report, event_of
from node.text.double_counting import possible_double_notices, uncounted_notices
from node.text.notices import Notice


def explain_total(contents: CaseContents) -> list[Notice]:
    counted = {event_of(row): row for row in contents.count_seizures_once()}
    pairs = [(row, counted[event_of(row)]) for row in contents.joint_reports if event_of(row) in counted]
    return [*describe_second_reports(pairs), *possible_double_notices(_find_possible_doubles([*counted.values()]))]


def describe_second_reports(pairs: Iterable[tuple[Report | ShowAnswer, Report | ShowAnswer]]) -> list[Notice]:
    """Name the drugs that only the second report has, or has in another amount. A pair is (second, counted report)."""
    found: dict[str, Any] = {"uncounted": [], "differing": []}
    for second, counted in pairs:
        items, counted_items = (describe_items(row["fields"].get("items")) for row in (second, counted))
        names = {"report": second["short"], "counted": counted["short"]}
        if uncounted := list_uncounted(items, counted_items):
            found["uncounted"].append({**names, "agency": counted["author"]["agency"], "items": uncounted})
        if amounts := compare_amounts(items, counted_items):
            found["differing"].append(names | amounts)
    return uncounted_notices({"uncounted": found["uncounted"], "differing": found["differing"], "uncompared": 0})


def _find_possible_doubles(seizures: Sequence[StateRow]) -> list[list[str]]:
    """Return the pairs that one side calls the same seizure, or that look like one, unless a writer has denied that."""
    rows = {bytes.fromhex(row["id"]): row for row in seizures}
    claimed, denied = set[tuple[bytes, bytes]](), set[tuple[bytes, bytes]]()
    for record, row in rows.items():
        for link in (link for link in row["links"] if link["relation"] in (SAME_EVENT, OTHER_EVENT)):
            if (other := bytes.fromhex(link["to"])) not in rows:
                continue
            pair = min(record, other), max(record, other)
            if link["relation"] == SAME_EVENT:
                claimed.add(pair)
            elif any(rows[one]["author"]["agency"] in link["by"] for one in pair):
                denied.add(pair)
    facts = [
        seizure_facts(record, row["author"]["agency"], row["author"]["unit"], row["fields"], row["time_ms"])
        for record, row in rows.items()
    ]
    pairs = [*sorted(claimed - denied), *find_alike_pairs(facts, claimed | denied)]
    return [[rows[record]["short"] for record in pair] for pair in pairs]
