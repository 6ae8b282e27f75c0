"""Who becomes wanted by a plan, and who stops being so for anybody who could read the alert."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import islice
from typing import Final, NamedTuple

from ledger.records.causes import ENDING_RELATIONS
from ledger.records.field_values import names
from ledger.search.language.target_parts import split_targets
from ledger.search.named_targets import list_wanted
from ledger.search.wanted_list import WantedAlert, read_sought
from node.api.arguments import MATCHES_MAX
from node.api.source_ids import list_linked_ids
from node.api.wanted_alerts import can_want, is_on_wanted_list, read_wanted_alert
from node.app.core.interaction import QuestionKind, YesOrNo
from node.app.core.session import Session
from node.app.reading.discreet_search import open_search_for_writing
from node.app.subjects.wanted import WantedReader
from node.app.writing.change import RecordChange
from node.app.writing.ended_alerts import find_latest_update, may_end
from node.app.writing.findings import RuleFinding
from node.app.writing.gate.alert_targets import (
    Targets,
    is_lapsed_after,
    is_named,
    to_wanted_alert,
    wanted_after,
    wanted_now,
)
from node.app.writing.gate.readers import Circle, circle_of, is_wider
from node.app.writing.gate.reading import load_targets
from node.app.writing.protection import Protector
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits
from protocol.schema import is_proposal
lazy from node.app.sealing.addressee_access import cannot_read_notice

_DECIDING_STEPS: Final = ("retract", "end", "review", "link")  # besides corrections
_NOTHING: Final = WantedAlert("", ())


class _Mention(NamedTuple):
    """A target of one alert."""

    target: str
    alert: Target | None  # None for a new one

    def describe(self, session: Session) -> str:
        if self.alert is not None and self.alert.marked and not session.purpose():
            return _("a target of the marked alert {id}").format(id=self.alert.short)
        return self.target


class _NewAlert(NamedTuple):
    wanted: WantedAlert
    circle: Circle
    ended_ids: Sequence[bytes]


@dataclass(slots=True)
class _Fate:
    """What a plan does to an existing alert."""

    alert: Target
    steps: list[RecordChange] = field(default_factory=list)
    ended_by: RecordChange | None = None  # the later alert, or the step on it
    is_erased: bool = False
    lapses: bool | None = None  # None if no step decides that

    @property
    def after(self) -> WantedAlert:
        if self.ended_by or self.is_erased:
            return _NOTHING
        return wanted_after(
            self.alert, self.steps, is_lapsed=self.alert.is_lapsed if self.lapses is None else self.lapses
        )


class _Loss(NamedTuple):
    target: str
    fate: _Fate
    is_kept_for_some: bool  # by an alert with fewer readers


class Losses(NamedTuple):
    notices: Sequence[Notice] = ()
    risks: Sequence[RuleFinding] = ()
    total: int = 0  # of the targets


class WantedEffects:
    """Collects what a plan does to alerts."""

    def __init__(self, session: Session, protector: Protector) -> None:
        self._session, self._protector = session, protector
        self._new: list[_NewAlert] = []
        self._fates: dict[bytes, _Fate] = {}
        self._shut_out: dict[str, None] = {}  # the addressees who cannot read an alert

    @property
    def has_state(self) -> bool:
        """Whether the effects depend on alerts that somebody else may change."""
        return bool(self._fates)

    def add(self, changes: Sequence[RecordChange]) -> None:
        """Take in changes to alerts."""
        changes = [change for change in changes if self._has_effect(change)]
        masked_ids = [change.target.record.hex() for change in changes if change.target and change.target.is_masked]
        opened = {alert.record: alert for alert in load_targets(self._session, masked_ids)}
        for change in changes:
            alert = change.target and opened.get(change.target.record, change.target)
            ended = self._list_ended(change, alert)
            for earlier in ended:
                self._fate_of(earlier).ended_by = change
            if alert is not None:
                fate = self._fate_of(alert)
                fate.steps.append(change)
                if change.step == "review" or "handling" in change.assigned:
                    fate.lapses = is_lapsed_after(self._session, alert, change)
            else:
                self._add_new(change, ended)
            self._note_shut_out(change)

    def _add_new(self, alert: RecordChange, ended: Sequence[Target]) -> None:
        wanted = to_wanted_alert(alert.after, is_addition=alert.after.get("kind") == "update" and not ended)
        self._new.append(_NewAlert(wanted, circle_of(self._protector, alert), [earlier.record for earlier in ended]))

    def add_erased(self, alert: Target) -> None:
        self._fate_of(alert).is_erased = True

    def reload(self) -> None:
        """Read the alerts again. An update that has replaced one meanwhile is ended by a cancellation too."""
        for alert in load_targets(self._session, [record.hex() for record in self._fates]):
            fate = self._fates[alert.record]
            fate.alert = alert
            if fate.ended_by is not None and fate.ended_by.after.get("kind") == "cancel":
                for update in self._list_latest(alert):
                    self._fate_of(update).ended_by = fate.ended_by

    def _fate_of(self, alert: Target) -> _Fate:
        return self._fates.setdefault(alert.record, _Fate(alert))

    def _has_effect(self, change: RecordChange) -> bool:
        if change.target is None:
            return True
        if change.step == "link" and change.fields.get("relation") not in ENDING_RELATIONS:
            return False
        is_deciding = bool(change.assigned) or change.step in _DECIDING_STEPS
        return is_deciding and not is_proposal(change.step, self._session.key[1].agency, change.target.agency)

    def _list_ended(self, change: RecordChange, alert: Target | None) -> Sequence[Target]:
        """Return the earlier alerts that an update or a cancellation ends from now on."""
        kind = {**(alert.values if alert else {}), **change.assigned}.get("kind")
        if change.ends or kind not in ("update", "cancel"):
            return change.ends
        ids = list_linked_ids({"links": [*map(dict, change.new_links)]}, ENDING_RELATIONS)
        if alert is not None and (change.alters("kind") or (change.step == "retract" and "undo" in change.fields)):
            ids += (link["to"] for link in alert.links if link["relation"] in ENDING_RELATIONS)
        ended = [one for one in load_targets(self._session, ids) if one.type == "alert" and may_end(self._session, one)]
        return [*ended, *(update for one in ended if kind == "cancel" for update in self._list_latest(one))]

    def _list_latest(self, alert: Target) -> list[Target]:
        update = find_latest_update(self._session, alert)
        return load_targets(self._session, [update.record.hex()]) if update else []

    def _note_shut_out(self, change: RecordChange) -> None:
        if change.is_sealed and change.after.get("kind") != "cancel" and change.alters("to", "targets"):
            audiences, units = self._protector.list_audiences(change), names(change.after.get("to"))
            self._shut_out |= dict.fromkeys(self._protector.planner.list_shut_out(audiences, units))

    # -- the effects ------------------------------------------------------------------------------

    def describe_gains(self) -> Iterator[Notice]:
        gained: list[_Mention] = []
        for new in self._new:
            earlier = [self._fates[record].alert for record in new.ended_ids]
            before, marked = Targets(map(wanted_now, earlier)), next((one for one in earlier if one.marked), None)
            gained += (_Mention(target, marked) for target in list_wanted(new.wanted) if target not in before)
        for fate in self._fates.values():
            before = Targets([wanted_now(fate.alert)])
            gained += (_Mention(target, fate.alert) for target in list_wanted(fate.after) if target not in before)
        if gained:
            yield Notice(_("Will be wanted: {targets}").format(targets=self._list_names(gained)), kind="target")

    def judge_losses(self) -> Losses:
        """Return who is no longer wanted, and the risk if the command does not name them all."""
        lost = self._without_wanted_elsewhere([*self._list_lost()])
        unnamed = [loss for loss in lost if not self._is_named(loss)]
        risks = []
        if unnamed:
            text = _("This ends searches that the command does not name.")
            warning = " ".join([text, *(f"{notice.text}." for notice in self._describe_losses(unnamed))])
            ids = tuple(dict.fromkeys(loss.fate.alert.record.hex() for loss in unnamed))
            notice = Notice(warning, is_alarm=True, kind="no_longer_wanted", records=ids)
            risks.append(RuleFinding(notice, QuestionKind.NOT_WANTED, word_loss_question()))
        return Losses([*self._describe_losses(lost)], risks, len(lost))

    def _list_lost(self) -> Iterator[_Loss]:
        if not self._fates:
            return
        by_circle: dict[Circle, list[WantedAlert]] = {}
        for wanted, circle, _ended_ids in self._new:
            by_circle.setdefault(circle, []).append(wanted)
        for fate in self._fates.values():
            by_circle.setdefault(fate.alert.audiences, []).append(fate.after)
        after = {circle: Targets(alerts) for circle, alerts in by_circle.items()}
        for fate in self._fates.values():
            for target in list_wanted(wanted_now(fate.alert)):
                circles = [circle for circle, targets in after.items() if target in targets]
                if all(is_wider(self._protector, fate.alert.audiences, circle) for circle in circles):
                    yield _Loss(target, fate, is_kept_for_some=bool(circles))

    def _without_wanted_elsewhere(self, lost: Sequence[_Loss]) -> list[_Loss]:
        """Leave out the targets that an unmarked alert, which the plan leaves alone, wants for the same readers."""
        if not lost:
            return []
        session, protector = self._session.without_purpose(), self._protector
        sought = {value for loss in lost for value in read_sought(loss.target)}
        is_secret = any(protector.is_hidden_record(loss.fate.alert) for loss in lost)
        reader = WantedReader(other_than=[*islice(self._fates, MATCHES_MAX)])  # no more fit into a request
        with open_search_for_writing(session, is_secret=is_secret) as search:
            others = reader.load_readable(search, sought, is_secret=is_secret)
        by_circle: dict[Circle, list[WantedAlert]] = {}
        for row in filter(is_on_wanted_list, others.rows.values()):
            if bytes.fromhex(row["id"]) not in self._fates:
                source = protector.finder.find_source(row["id"]) if row.get("sealed") else None
                by_circle.setdefault(frozenset(source.audiences if source else ()), []).append(read_wanted_alert(row))
        wanted = {circle: Targets(alerts) for circle, alerts in by_circle.items()}
        return [
            loss
            for loss in lost
            if not any(
                loss.target in targets and not is_wider(protector, loss.fate.alert.audiences, circle)
                for circle, targets in wanted.items()
            )
        ]

    def _is_named(self, loss: _Loss) -> bool:
        target, fate, alert = loss.target, loss.fate, loss.fate.alert
        if (later := fate.ended_by) is not None:
            if loss.is_kept_for_some:  # whoever gives a sealed alert other addressees has chosen its readers
                return alert.mine is not None and {*names(later.after.get("to"))} != {*alert.to}
            if later.names.targets is None and later.after.get("kind") == "cancel":
                return is_named(target, self._list_cancelled_by_id(later))
            return is_named(target, later.names.targets or ())
        if fate.is_erased:
            return self._is_its_own(target, alert)
        return any(self._is_named_by_step(target, alert, step) for step in fate.steps)

    def _is_named_by_step(self, target: str, alert: Target, step: RecordChange) -> bool:
        if step.names.targets is not None:
            return is_named(target, step.names.targets)
        if step.step == "retract":
            return self._is_its_own(target, alert)
        # An alert without targets wants what its text names, and a first target says nothing about those.
        return step.step == "end" or ("targets" in step.assigned and bool(alert.all_targets))

    def _list_cancelled_by_id(self, cancellation: RecordChange) -> list[str]:
        ids = map(bytes.fromhex, list_linked_ids(cancellation.after, ENDING_RELATIONS))
        alerts = (self._fates[record].alert for record in ids if record in self._fates)
        return [target for alert in alerts for target in list_wanted(wanted_now(alert, if_in_force=True))]

    def _is_its_own(self, target: str, alert: Target) -> bool:
        """Whoever takes an update away may expect the alert before it to be in force again, but that stays ended."""
        earlier = load_targets(self._session, alert.follows)
        is_gone = any(link["relation"] in ENDING_RELATIONS and link.get("ended") for link in alert.links)
        if is_gone or len(earlier) < len(alert.follows):  # nobody can tell what it has added
            return False
        return target not in Targets(wanted_now(one, if_in_force=True) for one in earlier)

    def _describe_losses(self, lost: Sequence[_Loss]) -> Iterator[Notice]:
        sentences = {
            False: _("Will no longer be wanted: {targets}"),
            True: _("Will no longer be wanted for those who cannot read the update: {targets}"),
        }
        for is_kept_for_some, text in sentences.items():
            losses = [loss for loss in lost if loss.is_kept_for_some == is_kept_for_some]
            if mentions := [_Mention(loss.target, loss.fate.alert) for loss in losses]:
                yield Notice(text.format(targets=self._list_names(mentions)), is_alarm=True, kind="no_longer_wanted")

    def list_shortfalls(self) -> Iterator[Notice]:
        """Say which targets of the input will not be wanted, and which addressees will be unable to read them."""
        if self._shut_out:
            yield cannot_read_notice(self._shut_out)
        missed: list[_Mention] = []
        for fate in self._fates.values():
            before, after = Targets([wanted_now(fate.alert, if_in_force=True)]), Targets([fate.after])
            for step in (step for step in fate.steps if can_want(step.after) and not step.names.takes_back):
                given = split_targets(names(step.assigned.get("targets")))
                missed += (_Mention(one, None) for one in given if one not in before and one not in after)
        if missed:
            yield _describe_not_wanted(self._list_names(missed))

    def _list_names(self, mentions: Sequence[_Mention]) -> str:
        return _join_names(mention.describe(self._session) for mention in mentions)


def list_unwanted(session: Session, given: Mapping[bytes, Sequence[str]]) -> Iterator[Notice]:
    """Name those of the targets that neither their alert nor its latest update wants. No change gives them to it."""
    missed: list[str] = []
    for alert in load_targets(session, [record.hex() for record in given]):
        update = find_latest_update(session, alert)
        wanted = Targets(map(wanted_now, load_targets(session, [update.record.hex()]) if update else [alert]))
        missed += (target for target in split_targets(given[alert.record]) if target not in wanted)
    if missed:
        yield _describe_not_wanted(_join_names(missed))


def word_loss_question() -> YesOrNo:
    """Return the question about targets that a command does not name."""
    return YesOrNo(_("End these searches?"), _("End these searches"))


def _join_names(targets: Iterable[str]) -> str:
    texts = [*dict.fromkeys(targets)]
    listed, more = "; ".join(texts[: list_limits.DETAIL_ROWS]), len(texts) - list_limits.DETAIL_ROWS
    return f"{listed} {_('and {count} more').format(count=more)}" if more > 0 else listed


def _describe_not_wanted(targets: str) -> Notice:
    return Notice(_("Given, but NOT wanted: {targets}").format(targets=targets), is_alarm=True, kind="not_in_force")
