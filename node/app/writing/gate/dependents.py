"""What hangs on the records that a plan retracts or erases, and what is still open in a case that it concludes."""

from collections.abc import Iterator, Sequence
from itertools import batched
from typing import Final, NamedTuple

from ledger.records.document import FIELD, LINK
from ledger.records.same_person import PERSON_RELATIONS
from node.api.arguments import LIMIT_MAX
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.records import HistoryRow, ShowRequest, TargetsRequest
from node.api.request import send
from node.api.row_duties import holder, holding_units, is_pending, units_owing
from node.api.row_state import workplace_in
from node.api.source_ids import list_linked_ids
from node.app.case_contents.alerts import find_case_alerts
from node.app.case_contents.contents import CaseContents, load_case_contents
from node.app.case_contents.exhibits import load_exhibits
from node.app.case_contents.members import is_readable
from node.app.case_contents.open_items import list_open_items
from node.app.core.interaction import QuestionKind
from node.app.core.session import Session
from node.app.reading.reader import ReadingNode
from node.app.writing.gate.reading import find_naming, load_targets, open_all_records
from node.app.writing.target import Target
from node.text.case_handovers import describe_waits
from node.text.coverage import explain_doubts
from node.text.formatting import who_of
from node.text.i18n import _
from node.text.notices import Notice, NoticeKind
from node.text.tasks import describe_outstanding
from protocol.body import CORRECTING_STEPS
from protocol.entry import EntryId
lazy from node.app.subjects.ending_ties import describe_ending_ties

_NOTICE_KINDS: Final[dict[QuestionKind, NoticeKind]] = {QuestionKind.CUSTODY: "custody"}


class Dependent(NamedTuple):
    """Work that hangs on a record."""

    record: bytes
    kind: QuestionKind  # of the risk to end that record
    notice: Notice
    is_own: bool = False  # the officer's, or a correction by the record's writer, so only an undo spares it
    is_correction: bool = False
    own_record: bytes = b""  # if the work is a record itself, which the same plan may end too

    @property
    def text(self) -> str:
        """The notice's text without the id with which it begins."""
        return self.notice.text.removeprefix(f"{self.record.hex()[:7]}: ")


def list_dependents(session: Session, records: Sequence[Target]) -> list[Dependent]:
    """Return the corrections, exhibits, open tasks, pending handovers and ties between persons that hang on these."""
    with open_all_records(session) as (reading, node):
        finder = _Finder(session, reading, node)
        by_type = {
            "seizure": finder.list_exhibits,
            "evidence": finder.list_handovers,
            "case": finder.list_open_work,
            "person": finder.list_ties,
        }
        dependents = [*finder.list_corrections(records)]
        for type_name, find in by_type.items():
            if of_type := [target for target in records if target.type == type_name]:
                dependents += find(of_type)
    return [*dict.fromkeys(dependents)]


def describe_open_items(session: Session, case: Target) -> tuple[list[str], list[Notice]]:
    """Return a line for all that is still open in a case, the most pressing first, and why there may be more."""
    with open_all_records(session) as (reading, node):
        lines = _list_open_items(reading, node, case)
        doubts = [*explain_doubts(reading.coverage)]
        if not lines or session.purpose():
            return lines, doubts
        # A line may rest on several records. So the officer gets only those that she would have got without the marked.
        visible = _list_open_items(reading.without_purpose(), node, case)
    shown = [line for line in lines if line in visible]
    hidden = [_("More is open in marked records. To see it, give your purpose.")] * (len(shown) < len(lines))
    return [*shown, *hidden], doubts


def _list_open_items(reading: Session, node: ReadingNode, case: Target) -> list[str]:
    contents = _load_contents(reading, node, case)
    items = list_open_items(contents, find_case_alerts(reading, node, contents)) if contents else []
    return [item.text for item in items]


def _load_contents(reading: Session, node: ReadingNode, case: Target) -> CaseContents | None:
    row = send(node, ShowRequest(prefix=case.record.hex(), is_unshown=True, **reading.purpose()))
    return load_case_contents(reading, node, row) if row and is_readable(row) else None


class _Finder:
    """`reading` and `node` read marked records too. `session` says what the officer may be shown."""

    def __init__(self, session: Session, reading: Session, node: ReadingNode) -> None:
        self._session, self._reading, self._node = session, reading, node
        self._own_key = session.key[1].public.hex()

    def _describe(self, target: Target, kind: QuestionKind, text: str, *, mark: str = "") -> Dependent:
        """`mark` is that of the other record which the text is about."""
        if (mark or target.marked) and not self._session.purpose():
            text = _("Work on marked records hangs on it. To see what, give your purpose.")
        notice = Notice(f"{target.short}: {text}", is_alarm=True, kind=_NOTICE_KINDS.get(kind, "still_open"))
        return Dependent(target.record, kind, notice)

    def list_corrections(self, records: Sequence[Target]) -> Iterator[Dependent]:
        masked = load_targets(self._session, [target.record.hex() for target in records if target.is_masked])
        records = [*(target for target in records if not target.is_masked), *masked]
        corrected = {target.record: target for target in records if _list_live_corrections(target)}
        for target, history in self._load_histories([*corrected.values()]):
            live = _list_live_corrections(target)
            own_keys = {self._own_key, *(step["author"]["key"] for step in history if step["step"] == "created")}
            for step in (
                step for step in history if is_edit(step) and any(op.startswith(step["short"]) for op in live)
            ):
                # What was accepted is the proposing agency's correction, whoever has signed the acceptance.
                is_own = step["author"]["key"] in own_keys and step["step"] == "amend"
                text = _("{who} has corrected it.").format(who=who_of(step))
                yield self._describe(target, QuestionKind.OPEN_ITEMS, text)._replace(is_own=is_own, is_correction=True)
        for target in records:
            for proposal in (proposal for proposal in target.proposals.values() if proposal["set"]):
                text = _("{agency} has proposed a correction, and has no answer yet.").format(agency=proposal["agency"])
                yield self._describe(target, QuestionKind.OPEN_ITEMS, text)

    def _load_histories(self, records: Sequence[Target]) -> Iterator[tuple[Target, Sequence[HistoryRow]]]:
        plain = {target.record: target for target in records if target.mine is None}
        for batch in batched(plain, LIMIT_MAX, strict=False):
            request = TargetsRequest(records=batch, with_history=True, **self._reading.purpose())
            yield from (
                (plain[EntryId(row["record"])], row.get("history", ())) for row in send(self._node, request)["rows"]
            )
        for target in records:
            if target.mine is not None:
                request = TargetsRequest(records=[target.record], with_history=True, **self._reading.purpose())
                rows = request.answer_from(target.mine.desk.look_up(request.as_map()))["rows"]
                yield from ((target, row.get("history", ())) for row in rows)

    def list_exhibits(self, seizures: Sequence[Target]) -> Iterator[Dependent]:
        by_id = {seizure.record.hex(): seizure for seizure in seizures}
        rows = find_naming(self._reading, self._node, "evidence", [seizure.record for seizure in seizures])
        seizure_of = {row["id"]: by_id.get(str(row["fields"].get("record"))) for row in rows}
        text = _("Exhibit {id} names this seizure. Its results are shown with no other, until you correct that.")
        for exhibit in load_exhibits(self._reading, self._node, seizure_of):
            if (seizure := seizure_of[exhibit["id"]]) is not None:
                is_own = exhibit["author"]["key"] == self._own_key and not self._describe_custody(exhibit)
                found = self._describe(
                    seizure, QuestionKind.CUSTODY, text.format(id=exhibit["short"]), mark=exhibit["marked"]
                )
                yield found._replace(is_own=is_own, own_record=bytes.fromhex(exhibit["id"]))

    def list_handovers(self, exhibits: Sequence[Target]) -> Iterator[Dependent]:
        by_id = {exhibit.record.hex(): exhibit for exhibit in exhibits}
        for batch in batched(by_id, LIMIT_MAX, strict=False):
            for row in load_exhibits(self._reading, self._node, batch):
                if text := self._describe_custody(row):
                    yield self._describe(by_id[row["id"]], QuestionKind.CUSTODY, text)

    def _describe_custody(self, exhibit: ExhibitRow) -> str:
        """Return a sentence if an exhibit is on its way, or with another unit than the one that has registered it."""
        if waiting := [str(move["give"].get("to")) for move in exhibit["moves"] if is_pending(move)]:
            text = _("{exhibit} has not been accepted by {taker} yet")
            return text.format(exhibit=exhibit["exhibit_no"], taker=", ".join(dict.fromkeys(waiting)))
        if "gone" in exhibit or holding_units(exhibit) == [workplace_in(exhibit["author"])]:
            return ""
        return f"{exhibit['exhibit_no']}: {_('now at {unit}').format(unit=holder(exhibit))}"

    def list_open_work(self, cases: Sequence[Target]) -> Iterator[Dependent]:
        for case in cases:
            if (contents := _load_contents(self._reading, self._node, case)) is None:
                continue
            yield from (self._describe(case, QuestionKind.OPEN_ITEMS, text) for text in describe_waits(contents.case))
            for task in filter(units_owing, contents.questions):
                text = f"{task['short']} {describe_outstanding(task, units_owing(task))}"
                found = self._describe(case, QuestionKind.OPEN_ITEMS, text, mark=task["marked"])
                yield found._replace(own_record=bytes.fromhex(task["id"]))

    def list_ties(self, persons: Sequence[Target]) -> Iterator[Dependent]:
        """Few persons have a link at all, and only those cost requests of their own."""
        rows = find_naming(self._reading, self._node, "person", [person.record for person in persons])
        linked_ids = {link["to"] for row in rows for link in row.get("links", ())}
        for person in persons:
            has_links = any(slot.startswith(LINK) for slot in person.members or ()) or person.is_masked
            if not (has_links or list_linked_ids(person.values, PERSON_RELATIONS) or person.record.hex() in linked_ids):
                continue
            ids, has_sealed = [person.record.hex()], person.mine is not None
            ties = [one for one in describe_ending_ties(self._reading, ids, has_sealed=has_sealed) if one.records]
            visible = describe_ending_ties(self._session, ids, has_sealed=has_sealed) if ties else []
            yield from (
                Dependent(person.record, QuestionKind.ENDED_TIE, notice) for notice in visible if notice.records
            )
            if any(notice not in visible for notice in ties):
                yield self._describe(person, QuestionKind.ENDED_TIE, "", mark="marked")


def _list_live_corrections(target: Target) -> list[str]:
    """A mark is no work on the record, and holds whether that is retracted or not."""
    slots = (slot for slot in target.live if slot.startswith(FIELD) and slot != FIELD + "handling")
    return [step for slot in slots for step in target.live[slot]]


def is_edit(step: HistoryRow) -> bool:
    """Return whether a step is a correction that no import has signed."""
    return step["step"] in CORRECTING_STEPS and all(change["field"] != "import_edition" for change in step["changes"])
