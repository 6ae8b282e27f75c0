"""The rules for writing seizures: one that another unit has reported is counted once, and amounts are plausible."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import TYPE_CHECKING, Final

from ledger.records.document import LINK
from ledger.records.field_values import time_ms
from ledger.records.seized_items import FIGURE_FIELDS
from ledger.search.likeness import SAME_EVENT
from node.app.core.interaction import QuestionKind
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.read import read_step
from node.app.writing.rules.amounts import doubt_large_changes, doubt_repeated_lots, note_stated_masses
from node.app.writing.rules.common import Rules
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.labels import value_text
from node.text.notices import Notice
from protocol import list_limits
from protocol.codec import Value
from protocol.ids import EntryId
from protocol.zone import local
lazy from node.app.case_contents.exhibits import find_own_exhibits
lazy from node.app.reading.reader import ReadingNode, open_reading
lazy from node.app.writing.duplicates import TwinCheck
lazy from node.app.writing.joint_reports import describe_joining, load_linked_reports
lazy from node.app.writing.second_reports import may_carry_over, not_counted_notice, offer_proposal

if TYPE_CHECKING:
    from node.api.calls.records import ShowAnswer
    from node.api.calls.search import SearchMatch
    from node.app.writing.joint_reports import LinkedReports

_CLOCK_SLACK_MS: Final = 3_600_000  # a clock may be this far behind
_COMPARED_FIELDS: Final = (*FIGURE_FIELDS, "vehicles")


class SeizureRules(Rules):
    def check(self, change: RecordChange) -> Iterator[RuleFinding]:
        yield from super().check(change)
        yield from self._doubt_future_time(change)
        if change.target is None or self.session.purpose() or not change.target.marked:
            yield from doubt_repeated_lots(change)
        if change.target is not None and (self.session.purpose() or not change.target.marked):
            yield from doubt_large_changes(change)
            yield from note_stated_masses(change)
            if not change.position and _list_substances(change.before) - _list_substances(change.after):
                yield from self._ask_to_check_exhibits(change.target.record.hex())
            if (counted := self._find_counted_instead(change)) is not None:
                yield RuleFinding(not_counted_notice(change, counted))

    def _ask_to_check_exhibits(self, seizure_id: str) -> Iterator[RuleFinding]:
        """The form of an exhibit proposes its seizure's drug. What lies in the bag is for its holder to say."""
        text = _("Exhibit {id} keeps its description. If that names the wrong drug, correct it too.")
        for row in self._find_exhibits(seizure_id):
            command = f"hamkor fix {row['short']} object=TEXT"
            yield RuleFinding(Notice(text.format(id=row["short"]), command=command, is_alarm=True, kind="custody"))

    def _find_exhibits(self, seizure_id: str) -> "list[SearchMatch]":
        with open_reading(self.session) as node, node.coverage.unchanged():
            return find_own_exhibits(self.session, node, [seizure_id])

    def _doubt_future_time(self, change: RecordChange) -> Iterator[RuleFinding]:
        """Yield a question about a time that has not come yet, such as «сегодня 23:40» typed after midnight."""
        seized_ms = time_ms(change.after.get("seized_at")) if change.alters("seized_at") else None
        if seized_ms is not None and seized_ms - self.now_ms > _CLOCK_SLACK_MS:
            text = _("{time} is in the future; by this computer's clock, it is now {now}.")
            times = {"time": value_text(change.after["seized_at"]), "now": value_text(local(self.now_ms).isoformat())}
            yield RuleFinding(Notice(text.format(**times), is_alarm=True), QuestionKind.VALUE)

    def complete(self, changes: list[RecordChange]) -> list[RecordChange]:
        """Add the answer to whether another unit has reported the same seizure. A new record carries it as a link."""
        indexes = [index for index, change in enumerate(changes) if self._may_have_new_twin(change)]
        reports = [(self._with_links(changes[index]), changes[index].draft) for index in indexes]
        answered = self._twin_check.linked(reports) if reports else []
        completed = [*changes]
        for index, report, (fields, draft) in zip(indexes, reports, answered, strict=True):
            change, links = changes[index], fields.get("links")
            if fields is report[0]:
                continue
            if change.target is None:
                completed[index] = replace(change, fields=fields, after=fields, draft=draft)
            elif isinstance(links, list) and isinstance(links[-1], dict):
                completed.append(read_step(self.session, change.target, "link", links[-1]))
        return completed + self._offer_proposals(changes)

    def follow_up(self, signed: Sequence[tuple[RecordChange, EntryId]]) -> Iterator[Notice]:
        yield from super().follow_up(signed)
        joined = [
            (change, change.target.record if change.target else entry_id)
            for change, entry_id in signed
            if any(link.get("relation") == SAME_EVENT for link in change.new_links)
        ]
        if joined:
            is_sealed = any(change.is_sealed for change, _record in joined)
            records = [record for _change, record in joined[: list_limits.DOUBLE_REPORTS]]  # figures name the others
            yield from describe_joining(self.session, records, opens_key=is_sealed)

    def _offer_proposals(self, changes: Sequence[RecordChange]) -> list[RecordChange]:
        """Return the corrections that the person wants to repeat in the reports from which the seizures are counted."""
        session, proposals = self.session, list[RecordChange]()
        for change in changes:
            if not change.position and (counted := self._find_counted_instead(change)) is not None:
                proposals += offer_proposal(session, change, counted) if may_carry_over(change, counted) else []
        return proposals

    def _find_counted_instead(self, change: RecordChange) -> "ShowAnswer | None":
        """Return the other report from which a seizure is counted, if the change would otherwise alter the figures."""
        target = change.target
        if target is None or target.agency != self.agency or not change.alters(*FIGURE_FIELDS):
            return None
        if change.position and not any(slot.startswith(LINK) for slot in target.members or ()):
            return None  # most rows of a table would cost a needless request
        linked = self._load_linked(target)
        counted = linked.counted_for(target.record) if target.record in linked.reports else None
        return None if counted is None or counted == target.record else linked.reports[counted]

    def _load_linked(self, target: Target) -> "LinkedReports":
        if target.record not in self._linked_by_record:
            with self.session.node() as node:
                reading_node = ReadingNode(self.session, node, opens_key=target.mine is not None)
                self._linked_by_record[target.record] = load_linked_reports(
                    reading_node, target.record, self.session.purpose()
                )
        return self._linked_by_record[target.record]

    @cached_property
    def _linked_by_record(self) -> "dict[bytes, LinkedReports]":
        return {}

    def _may_have_new_twin(self, change: RecordChange) -> bool:
        if change.is_sealed:  # the node must not learn even the day of a sealed seizure
            return False
        if change.target is None:
            return True
        return change.target.agency == self.agency and not change.position and change.alters(*_COMPARED_FIELDS)

    @cached_property
    def _twin_check(self) -> "TwinCheck":
        return TwinCheck(self.session)

    def _with_links(self, change: RecordChange) -> Mapping[str, Value]:
        """Return the seizure as a change leaves it, with the reports that are no news: joined, or answered for."""
        if (target := change.target) is None:
            return change.after
        linked = self._load_linked(target)
        known_ids = [
            other.hex() for other in linked.group_of(target.record) | linked.answered_by(self.agency, target.record)
        ]
        known_ids += [slot.rpartition(":")[2] for slot in target.members or () if slot.startswith(LINK)]
        return {**change.after, "links": [{"to": other} for other in dict.fromkeys(known_ids)]}


def _list_substances(seizure: Mapping[str, Value]) -> set[str]:
    items = seizure.get("items")
    return (
        {str(item.get("substance")) for item in items if isinstance(item, dict)} if isinstance(items, list) else set()
    )
