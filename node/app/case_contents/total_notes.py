"""Says what a total of some seizures leaves out or may count twice, in the words of the figures."""

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from ledger.records.handling import strictest
from ledger.search.disagreements import compare_amounts, describe_items, list_uncounted
from ledger.search.doc_columns import seizure_facts
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT, find_alike_pairs
from node.api.calls.records import ShowAnswer
from node.api.calls.states import StateRow
from node.app.case_contents.contents import CaseContents
from node.app.case_contents.exhibits import Report, event_of
from node.text.double_counting import possible_double_notices, uncounted_notices
from node.text.i18n import _
from node.text.labels import item_text
from node.text.notices import Notice
from node.text.summaries import with_protections


def explain_total(contents: CaseContents, *, is_printed: bool) -> list[Notice]:
    """A report outside the case is no part of its printed file, unless that costs the file no further protection."""
    in_total = {event_of(row): row for row in contents.count_seizures_once()}
    members = [contents.case, *contents.standing]
    mark, is_sealed = strictest(*(row["marked"] for row in members)), any(row.get("sealed") for row in members)

    def may_name(report: Report) -> bool:
        return not is_printed or (strictest(mark, report["marked"]) == mark and (is_sealed or not report.get("sealed")))

    pairs = [
        (row, in_total[event_of(row)]) for row in contents.joint_reports if event_of(row) in in_total and may_name(row)
    ]
    return [
        *describe_second_reports(pair for pair in pairs if "counted_as" not in pair[1]),
        *_describe_other_figures(pair for pair in pairs if "counted_as" in pair[1]),
        *possible_double_notices(_find_possible_doubles([*in_total.values()])),
    ]


def _describe_other_figures(pairs: Iterable[tuple[Report, Report]]) -> Iterator[Notice]:
    """Name what other reports say of a seizure of which the case has only a second report."""
    text = _("This total has report {own}. Report {other} of the same seizure says {drugs}.")
    for other, own in pairs:
        items, own_items = (describe_items(row["fields"].get("items")) for row in (other, own))
        if list_uncounted(items, own_items) or list_uncounted(own_items, items) or compare_amounts(items, own_items):
            sentence = text.format(own=own["short"], other=other["short"], drugs=", ".join(map(item_text, items)))
            if "counted_as" not in other:
                sentence += f" {_('Figures count that one.')}"
            yield Notice(with_protections(other, sentence))


def describe_second_reports(pairs: Iterable[tuple[Report | ShowAnswer, Report | ShowAnswer]]) -> list[Notice]:
    """Name the drugs that only the second report has, or has in another amount. A pair is (second, counted report)."""
    found: dict[str, Any] = {"uncounted": [], "differing": []}
    for second, counted in pairs:
        items, counted_items = (describe_items(row["fields"].get("items")) for row in (second, counted))
        names: dict[str, Any] = {"report": second["short"], "counted": counted["short"]}
        names["sealed"] = bool(second.get("sealed") or counted.get("sealed"))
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
