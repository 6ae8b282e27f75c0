"""Takes in all changes of a plan, in any number of batches, and judges what they do together."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import batched

from node.api.arguments import LIMIT_MAX
from node.app.core.interaction import QuestionKind, YesOrNo, can_ask
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.gate.readers import ReaderEffects
from node.app.writing.protection import Protector
from node.app.writing.target import Target
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits
lazy from node.app.writing.gate.dependents import Dependent, describe_open_items, list_dependents
lazy from node.app.writing.gate.reading import load_targets
lazy from node.app.writing.gate.wanted import WantedEffects


@dataclass(frozen=True, slots=True)
class Effects:
    """What a plan does. Two are equal if a person who has agreed to one has agreed to the other."""

    readers: Sequence[str] = ()  # a sentence for each circle; only a person gets them
    wanted: Sequence[Notice] = ()  # who becomes wanted, and who stops being so
    lost_count: int = 0
    remarks: Sequence[Notice] = ()
    risks: Sequence[RuleFinding] = ()
    shortfalls: Sequence[Notice] = ()  # what the input asks for, and the plan does not achieve


class Gate:
    """It keeps ids and alerts, and no other change, so a plan of a million rows needs little memory."""

    def __init__(self, session: Session, protector: Protector) -> None:
        self._session, self._protector = session, protector
        self._readers = ReaderEffects(protector)
        self._has_alerts = False
        self._ending: dict[bytes, None] = {}  # the records that are retracted or erased
        self._dependents: list[Dependent] = []
        self._concluded: list[Target] = []

    @cached_property
    def _wanted(self) -> "WantedEffects":
        self._has_alerts = True
        return WantedEffects(self._session, self._protector)

    @property
    def has_state(self) -> bool:
        """Whether its judgement depends on records that somebody else may change meanwhile."""
        return bool(self._ending or self._concluded or (self._has_alerts and self._wanted.has_state))

    def add(self, changes: Sequence[RecordChange], asked_for: Sequence[RecordChange]) -> None:
        """Take in changes as they will be signed. The others than `asked_for` were offered and accepted."""
        asked_records = {change.target.record for change in asked_for if change.target is not None}
        for change in changes:
            self._readers.add(change, is_asked_for=change.target is None or change.target.record in asked_records)
        if alerts := [change for change in changes if change.type == "alert"]:
            self._wanted.add(alerts)
        steps = [(change, change.target) for change in changes if change.target and change.type != "alert"]
        agency = self._session.key[1].agency
        self._add_ending([target for step, target in steps if step.is_retraction and target.agency == agency])
        self._concluded += (target for step, target in steps if step.is_conclusion)

    def add_erased(self, records: Sequence[Target]) -> None:
        for alert in (record for record in records if record.type == "alert"):
            self._wanted.add_erased(alert)
        self._add_ending([record for record in records if record.type != "alert" and record.cause != "retracted"])

    def add_selected(self, records: Sequence[Target]) -> None:
        """Take in all records that a command for many is about, even those that stay as they are. Call it last."""
        self._readers.add_selected(records)

    def _add_ending(self, records: Sequence[Target]) -> None:
        if records:
            self._ending |= dict.fromkeys(record.record for record in records)
            self._dependents += list_dependents(self._session, records)

    def reload(self) -> None:
        """Read again all that the judgement depends on."""
        ids, self._dependents = [record.hex() for record in self._ending], []
        for batch in batched(ids, LIMIT_MAX, strict=False):
            self._add_ending(load_targets(self._session, batch))
        if self._has_alerts:
            self._wanted.reload()

    def judge(self) -> Effects:
        hanging = [work for work in self._dependents if work.own_record not in self._ending]
        remarks = [work.notice for work in hanging if work.is_own and work.own_record]
        risks = [*self._readers.list_risks(), *_join_by_kind([work for work in hanging if not work.is_own])]
        for case in self._concluded:
            lines, doubts = describe_open_items(self._session, case)
            remarks += doubts
            if lines:  # the most pressing stands next to the question
                heading = [f"{case.short}:"] * (len(self._concluded) > 1)
                warning = Notice("\n".join([*heading, *reversed(lines)]), is_alarm=True, kind="still_open")
                question = _("These items are still open. Conclude the case anyway?")
                risks.append(RuleFinding(warning, QuestionKind.OPEN_ITEMS, question))
        readers = self._readers.describe() if can_ask() else []
        if not self._has_alerts:
            return Effects(readers, remarks=remarks, risks=risks)
        losses, gains = self._wanted.judge_losses(), self._wanted.describe_gains() if can_ask() else ()
        wanted, shortfalls = [*gains, *losses.notices], [*self._wanted.list_shortfalls()]
        return Effects(readers, wanted, losses.total, remarks, [*losses.risks, *risks], shortfalls)


def _join_by_kind(hanging: "Sequence[Dependent]") -> Iterator[RuleFinding]:
    """Yield one risk of each kind, however many records it is about."""
    for kind in dict.fromkeys(work.kind for work in hanging):
        of_kind = [work for work in hanging if work.kind == kind]
        listed = cut_list([*dict.fromkeys(work.notice for work in of_kind)], list_limits.DETAIL_ROWS)
        first = listed.rows[0]
        text = "\n".join([*(notice.text for notice in listed.rows), *listed.lines()])
        ids = tuple(dict.fromkeys(id_ for work in of_kind for id_ in work.notice.records or [work.record.hex()]))
        warning = Notice(text, first.advice, is_alarm=True, kind=first.kind, records=ids)
        yield RuleFinding(warning, kind, word_ending_question())


def word_ending_question() -> YesOrNo:
    """Return the question about a record on which something hangs."""
    return YesOrNo(_("End it all the same?"), _("End it all the same"))
