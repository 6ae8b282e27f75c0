"""Loads the reports of one joint seizure, and says what an erasure would do to its figures (SPEC.md 10.2)."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from keys.errors import HamkorError
from ledger.records.seized_items import GRAMS, sum_by_drug
from ledger.search.index import SeizureReport
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from ledger.search.same_event import choose_counted, group_reports
from node.api.calls.erasures import ErasureAnswer
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import Purpose, send
from node.app.core.session import Session
from node.app.reading.reader import ReadingNode
from node.client import Node
from node.text.formatting import abbreviate_list
from node.text.i18n import _
from node.text.labels import item_text
from node.text.notices import Notice, notice_of
from protocol import list_limits
from protocol.codec import Value
lazy from node.app.case_contents.total_notes import describe_second_reports

type _Pair = tuple[bytes, bytes]
_RELATIONS: Final = (SAME_EVENT, OTHER_EVENT)


@dataclass(frozen=True, slots=True)
class LinkedReports:
    """The readable seizures that links connect with one, by id. `links` has the agencies that call a pair the same."""

    reports: Mapping[bytes, ShowAnswer]
    links: Mapping[_Pair, frozenset[str]]

    def group_of(self, record: bytes) -> frozenset[bytes]:
        """Return the reports that count once together with this one, including it and the retracted ones."""
        components = group_reports(self.links, self._standings()).components
        return next((component for component in components if record in component), frozenset([record]))

    def counted_for(self, record: bytes) -> bytes | None:
        """Return the report from which this one's seizure is counted; None if all are retracted."""
        standings = self._standings()
        standing = [other for other in self.group_of(record) if not standings[other].is_retracted]
        plain = [other for other in standing if not self.reports[other].get("sealed")]  # they come first
        return choose_counted(plain or standing, standings) if standing else None

    def answered_by(self, agency: str, record: bytes) -> set[bytes]:
        """Return the reports of which an agency has said whether they are the same seizure as this one."""
        pairs = (
            (source, bytes.fromhex(link["to"]))
            for source, report in self.reports.items()
            for link in report.get("links", ())
            if link["relation"] in _RELATIONS and agency in link["by"]
        )
        return {other for pair in pairs if record in pair for other in pair}

    def as_if_agreed(self, agency: str) -> "LinkedReports":
        """Return the reports as they will be once their writers agree to what this agency has said."""
        writers = frozenset(report["author"]["agency"] for report in self.reports.values())
        return replace(self, links={pair: by | writers if agency in by else by for pair, by in self.links.items()})

    def _standings(self) -> dict[bytes, SeizureReport]:
        standings = {}
        for record, report in self.reports.items():
            agency = report["author"]["agency"]
            is_counting = report["fields"].get("counting_agency", agency) == agency
            standings[record] = SeizureReport(agency, report.get("retracted") is not None, is_counting)
        return standings


def load_linked_reports(node: Node, record: bytes, purpose: Purpose) -> LinkedReports:
    """Load a seizure and all that are linked to it as the same or another one. Marked ones need a purpose."""
    reports, links = dict[bytes, ShowAnswer](), dict[_Pair, frozenset[str]]()
    seen_ids, unvisited = {record}, [record]
    while unvisited:
        report = _show(node, source := unvisited.pop(), purpose)
        if report is None or not _is_readable_seizure(report):
            continue
        reports[source] = report
        others = {
            bytes.fromhex(link["from"]) for link in report.get("linked_from", ()) if link["relation"] in _RELATIONS
        }
        for link in report.get("links", ()):
            if link["relation"] == SAME_EVENT and (target := bytes.fromhex(link["to"])) != source:
                pair = min(source, target), max(source, target)
                links[pair] = links.get(pair, frozenset()).union(link["by"])
                others.add(target)
        unvisited += others - seen_ids
        seen_ids |= others
    return LinkedReports(reports, links)


def _show(node: Node, entry: bytes, purpose: Purpose) -> ShowAnswer | None:
    return send(node, ShowRequest(prefix=entry.hex(), is_unshown=True, **purpose))


def _is_readable_seizure(row: ShowAnswer) -> bool:
    return row["type"] == "seizure" and row["status"] == "ok" and "gone" not in row and not row.get("masked")


def describe_figures(item_lists: Iterable[Value]) -> str:
    """Return what the `items` of some seizures add to the figures, such as "heroin 8 kg"."""
    sums = sum_by_drug(drug for items in item_lists if isinstance(items, list) for drug in items)
    texts = []
    for drug, by_unit in sums.items():
        for unit, amount in by_unit.items():
            is_heavy = unit == "g" and amount >= GRAMS["kg"]
            number = f"{(amount / GRAMS['kg'] if is_heavy else amount).normalize():f}"
            texts.append(item_text({"substance": drug, "amount": number, "unit": "kg" if is_heavy else unit}))
    return ", ".join(texts) or "–"


def describe_joining(session: Session, records: Iterable[bytes], *, opens_key: bool) -> list[Notice]:
    """Say what the figures lose by the joining of these reports, even if the other unit has yet to agree to it."""
    pairs: dict[bytes, tuple[ShowAnswer, ShowAnswer]] = {}
    is_pending = False
    session.memory.opened.clear()  # what was decrypted before lacks the new links
    with suppress(HamkorError), session.node() as node, node.coverage.unchanged():  # they are signed in any case
        for record in records:
            linked = load_linked_reports(ReadingNode(session, node, opens_key=opens_key), record, session.purpose())
            agreed = linked.as_if_agreed(session.key[1].agency)
            if record in agreed.reports and (counted := agreed.counted_for(record)):
                is_pending |= agreed.group_of(record) != linked.group_of(record)
                seconds = (one for one in agreed.group_of(record) if agreed.reports[one].get("retracted") is None)
                pairs |= {second: (agreed.reports[second], agreed.reports[counted]) for second in sorted(seconds)}
    notices = describe_second_reports(pairs.values())
    return [Notice(_("Once both units have answered:")), *notices] if notices and is_pending else notices


def describe_splits(session: Session, rows: Sequence[ErasureAnswer]) -> list[Notice]:
    """Say which joint seizures would fall apart, or be counted from another report, without these entries."""
    try:
        return _list_splits(session, rows)
    except HamkorError as error:  # a broken index must not stop an erasure
        return [
            Notice(_("not checked for joint seizures that would fall apart: {why}").format(why=notice_of(error).text))
        ]


def _list_splits(session: Session, rows: Sequence[ErasureAnswer]) -> list[Notice]:
    ids = [bytes.fromhex(row["id"]) for row in rows]
    notices = []
    with session.node() as plain_node:
        node = ReadingNode(session, plain_node, opens_key=any(row["kind"] == "sealed" for row in rows))
        entries = [*filter(None, (_show(node, entry, {}) for entry in ids))]  # without a purpose, it logs no reading
        link_steps = [row for row in entries if row["type"] == "link" and row["fields"].get("relation") == SAME_EVENT]
        seizures = [row for row in entries if row["type"] == "seizure" and "gone" not in row]
        if not session.purpose() and any(row.get("masked") for row in seizures):
            text = _("A marked seizure was not checked for other reports that would then count apart.")
            notices.append(Notice(text, _("--why has it checked")))
        examined = set[bytes]()
        for record in (bytes.fromhex(row.get("record") or row["id"]) for row in (*seizures, *link_steps)):
            if record not in examined:
                before = load_linked_reports(node, record, session.purpose())
                examined |= before.reports.keys()
                notices += _describe_changes(before, _without(before, ids, link_steps))
    return notices


def _without(linked: LinkedReports, ids: Collection[bytes], link_steps: Iterable[ShowAnswer]) -> LinkedReports:
    """Return the reports as they would be without some of them, and without the links that these steps have added."""
    links = dict(linked.links)
    for step in link_steps:
        first, second = sorted(bytes.fromhex(str(end)) for end in (step["record"], step["fields"].get("to", "")))
        if (first, second) in links and not step["fields"].get("remove"):
            links[first, second] -= {step["author"]["agency"]}
    return replace(linked, reports={id_: row for id_, row in linked.reports.items() if id_ not in ids}, links=links)


def _describe_changes(before: LinkedReports, after: LinkedReports) -> Iterator[Notice]:
    """Yield a notice for each joint seizure whose figures differ afterwards."""
    for counted in sorted({*filter(None, map(before.counted_for, before.reports))}):
        remaining = before.group_of(counted) & after.reports.keys()
        reports = [after.reports[id_] for id_ in sorted({*filter(None, map(after.counted_for, remaining))})]
        old = describe_figures([before.reports[counted]["fields"].get("items")])
        new = describe_figures(report["fields"].get("items") for report in reports)
        names = abbreviate_list([report["short"] for report in reports], list_limits.DOUBLE_REPORTS)
        if len(reports) > 1:
            text = _("This splits a joint seizure: reports {ids} will count apart. Its total changes: {old} → {new}.")
            command = f"hamkor same {reports[0]['short']} {reports[1]['short']}"
            advice = _("To keep counting it once, first join them directly: {command}").format(command=command)
            yield Notice(text.format(ids=names, old=old, new=new), advice, is_alarm=True)
        elif reports and new != old:
            text = _("This joint seizure will be counted from report {ids}. Its total changes: {old} → {new}.")
            yield Notice(text.format(ids=names, old=old, new=new))
