"""Shows one plan for a change to many records, asks once, and signs it as an edition that can be taken back."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from keys.errors import LocalError, UsageError
from keys.patterns import WHOLE_ID
from node.app.core.interaction import RISKS, YesOrNo, count_on, insist, notify, planning, progress
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.many.actions import ManyAction
from node.app.many.selection import ChosenRecords, check_expected, list_chosen_ids
from node.app.reading.purpose import note_sealed_ids, prompt_for_purpose
from node.app.tables.importing.unfinished_editions import choose_edition, name_command, signing_edition
from node.app.writing.change import CommandNames, RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.path import WriteBatch, list_obstacles, write_changes
from node.app.writing.read import in_edition
from node.app.writing.review import Presentation
from node.app.writing.target import Target, load_plain_targets, target_of
from node.text.cut_list import cut_list
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from node.text.prompter import Unattended, current_prompter, prompting
from node.text.record_state import warn_of_restored_alerts
from node.text.review import ReviewQuestion
from protocol import list_limits
from protocol.schema import is_proposal


@dataclass(slots=True)
class RecordFates:
    """What became of each record, by its id. `edition` is "" if nothing was signed that can be taken back."""

    changed: list[str] = field(default_factory=list)
    proposed: list[str] = field(default_factory=list)  # to the record's agency
    held: list[str] = field(default_factory=list)  # it was like that already, or the same proposal is open
    refused: dict[str, str] = field(default_factory=dict)  # with the reason
    marked_skipped: int = 0  # by a query without a purpose
    edition: str = ""


class _Reader(Unattended):
    """Keeps what is said about one record, so that the plan can say it once for all to which it applies."""

    def __init__(self) -> None:
        super().__init__()
        self.notices: list[Notice] = []

    def notify(self, notice: Notice) -> None:
        self.notices.append(notice)

    def can_ask_passphrase(self) -> bool:
        return self._absent.can_ask_passphrase()

    def ask_passphrase(self, prompt: str) -> bytes:
        return self._absent.ask_passphrase(prompt)


def change_many(session: Session, chosen: ChosenRecords, action: ManyAction) -> tuple[RecordFates, WriteResult]:
    """Sign an action on all the chosen records that do not refuse it. Raises UsageError if all of them do."""
    plan = _Plan(session, chosen, action)
    with session.node():  # a stopped node is then opened once, and not for each record
        targets = plan.load()
        check_expected(session, chosen, len(targets))
        plan.read(targets)
    outcome = plan.outcome
    if plan.changes:
        return outcome, plan.sign()
    for notice in plan.list_counts():
        notify(notice)
    if outcome.refused and not outcome.held:
        raise UsageError("nothing was written: {why}", why=next(iter(outcome.refused.values())))
    return outcome, WriteResult(notices=(Notice(_("There is nothing to sign.")),))


class _Plan:
    def __init__(self, session: Session, chosen: ChosenRecords, action: ManyAction) -> None:
        self._session, self._chosen, self._action = session, chosen, action
        self._batch = WriteBatch()
        self._is_by_sealed: dict[str, bool] = {}  # as in `list_chosen_ids`
        self._planned: dict[str, tuple[Target, list[RecordChange]]] = {}
        self._risks: dict[RuleFinding, list[str]] = {}  # with the ids of their records
        self._remarks: dict[Notice, None] = {}
        self._retracted_count = 0
        self.outcome = RecordFates()

    @property
    def changes(self) -> list[RecordChange]:
        return [change for _target, changes in self._planned.values() for change in changes]

    def load(self) -> list[Target]:
        """Return the records with their content. A query passes over marked ones, unless there is a purpose."""
        session, action, is_query = self._session, self._action, self._chosen.where is not None
        self._is_by_sealed = list_chosen_ids(session, self._chosen)
        ids = [*self._is_by_sealed]
        if session.purpose() and not is_query:
            with session.node() as node:
                note_sealed_ids(session, node, [*ids])
        targets = self._load_each(ids, content=False)
        if is_query:
            standing = [target for target in targets if action.takes_retracted or target.cause != "retracted"]
            self._retracted_count = len(targets) - len(standing)
            targets = [target for target in standing if session.purpose() or not target.marked]
            self.outcome.marked_skipped = max(len(standing) - len(targets), session.coverage.marked)
        marked = [target for target in targets if target.marked]
        if (plain := [one for one in marked if one.mine is None]) and action.needs_purpose and not session.purpose():
            session.why = prompt_for_purpose(plain[0].marked)
        opened = self._load_each([target.named for target in marked], content=True)
        return [*(target for target in targets if not target.marked), *opened]

    def _load_each(self, ids: Sequence[str], *, content: bool) -> list[Target]:
        session, action, targets = self._session, self._action, list[Target]()
        whole_ids, merges = [*filter(WHOLE_ID.fullmatch, ids)], action.answers_proposals
        plain = load_plain_targets(session, whole_ids, content=content, merge_proposal=merges)
        with progress(_("records")) as bar:
            for id_ in count_on(bar, ids, len(ids)):
                try:
                    with prompting(_Reader()):
                        targets.append(
                            plain.get(id_)
                            or target_of(session, id_, content=content, steps=action.steps, merge_proposal=merges)
                        )
                except (UsageError, LocalError) as error:
                    if session.memory.has_sealed_target:
                        session.signer(session.key[0])  # a wrong passphrase is not the fault of this record
                    self.outcome.refused[id_] = notice_of(error).text
        return targets

    def read(self, targets: Sequence[Target]) -> None:
        """Work out what becomes of each record."""
        named, wanted = dict[str, str](), dict[str, tuple[Target, list[RecordChange]]]()
        with progress(_("records")) as bar:
            for target in count_on(bar, targets, len(targets)):
                id_ = target.record.hex()
                if named.setdefault(id_, target.named) != target.named:
                    if self._action.answers_proposals:  # the second would be merged without the first
                        self.outcome.refused[target.named] = _("its record has another proposal, which comes first")
                elif id_ not in wanted and (changes := self._read_changes(target)) is not None:
                    wanted[id_] = target, changes
        self._batch.selected = targets
        all_changes = [change for _target, changes in wanted.values() for change in changes]
        with prompting(_Reader()):
            obstacles = iter(list_obstacles(self._session, all_changes, self._batch))
            for target, changes in wanted.values():
                self._decide(target, [(change, next(obstacles)) for change in changes])

    def _read_changes(self, target: Target) -> list[RecordChange] | None:
        """Return the steps that the action wants on a record, or None if it refuses that."""
        reader = _Reader()
        try:
            with prompting(reader):
                names = self._name_for(target)
                changes = [replace(change, position=target.short, names=names) for change in self._action.read(target)]
        except UsageError as error:
            reasons = reader.notices or [notice_of(error)]
            self.outcome.refused[target.record.hex()] = "; ".join(notice.text for notice in reasons)
            return None
        self._remarks |= dict.fromkeys(reader.notices)
        return changes

    def _name_for(self, target: Target) -> CommandNames:
        """A query names no alert, but only the targets that are among its words."""
        where = self._chosen.where
        if where is None or self._action.answers_proposals:
            return CommandNames()
        targets = [where, *where.split(), *self._action.removed_targets]
        return CommandNames(targets, is_selected_by_sealed=self._is_by_sealed[target.record.hex()])

    def _decide(self, target: Target, checked: Sequence[tuple[RecordChange, list[RuleFinding]]]) -> None:
        """Note a record's fate. As in `write_changes`, a step that is refused is never said to hold already."""
        session, id_ = self._session, target.record.hex()
        if refusal := next((finding for _change, findings in checked for finding in findings if finding.error), None):
            self.outcome.refused[id_] = refusal.notice.text
            return
        needed = []
        for change, risks in checked:
            if not self._batch.rules(session, change.type).is_held(change):
                needed.append(change)
                for risk in (risk for risk in risks if risk.kind in RISKS):
                    self._risks.setdefault(risk, []).append(id_)
        if not needed:
            self.outcome.held.append(id_)
            return
        self._planned[id_] = target, needed
        if is_proposal(needed[0].step, session.key[1].agency, target.agency):
            self.outcome.proposed.append(id_)
        else:
            self.outcome.changed.append(id_)

    def list_counts(self) -> list[Notice]:
        outcome = self.outcome
        counts = {
            _("records that change: {count}"): len(outcome.changed),
            _("proposals to other agencies, which decide on them: {count}"): len(outcome.proposed),
            _("like that already: {count}"): len(outcome.held),
            _("skipped, because they are retracted: {count}"): self._retracted_count,
            _("marked records that may match, and were skipped for want of a purpose: {count}"): outcome.marked_skipped,
        }
        steps = (self._planned[id_][1][0] for id_ in outcome.changed)
        restored_count = sum(
            step.type == "alert" and step.step == "retract" and "undo" in step.fields for step in steps
        )
        remarks = cut_list([*self._remarks], list_limits.DETAIL_ROWS)
        return [
            Notice(self._action.title),
            *(Notice(text.format(count=count)) for text, count in counts.items() if count),
            *warn_of_restored_alerts(restored_count),
            *_list_refusals(outcome.refused),
            *remarks.rows,
            *remarks.notices(),
        ]

    def sign(self) -> WriteResult:
        """Have the plan reviewed, and sign it. Raises DeclinedError or RiskError."""
        session, action, chosen = self._session, self._action, self._chosen
        text = _("Sign this for all these records ({count})?").format(count=len(self._planned))
        question = ReviewQuestion(YesOrNo(text, _("Sign it as shown")))
        self._batch.shown = Presentation(confirms=True, question=question, counts=self.list_counts())
        notices = [Notice(_("Records signed for: {count}.").format(count=len(self._planned)))]
        changes = self.changes
        command = name_command(action.title, action.content, [*chosen.ids], chosen.where)
        if not action.answers_proposals:
            edition = self.outcome.edition = choose_edition(session, command)
            self._batch.signing = signing_edition(session, command, edition)
            changes = [in_edition(change, edition) for change in changes]
            if current_prompter().can_type_commands:
                advice = _("to take it back: hamkor import --undo {id}").format(id=edition)
                notices = [Notice(notices[0].text.removesuffix("."), advice)]
            elif current_prompter().is_person():
                notices.append(Notice(_("You can take it back on the screen for imports.")))
        with planning(session):
            self._put_risks()
            written = write_changes(session, changes, self._batch)
        later = cut_list([*dict.fromkeys(written.notices)], list_limits.DETAIL_ROWS)
        return replace(written, notices=(*notices, *later.rows, *later.notices()))

    def _put_risks(self) -> None:
        """Ask about a risk once, however many records have it."""
        session = self._session
        for risk, ids in self._risks.items():
            assert risk.kind is not None, "an obstacle that is no error is a risk"
            warning = replace(risk.notice, text=f"{_name_records(ids)}: {risk.notice.text}")
            insist(session, risk.kind, warning, risk.question or _("Is that what you mean?"))
            session.accepted_warnings.add(risk.notice)
        if self._action.ask is not None:
            for target, _changes in self._planned.values():
                self._action.ask(target)


def _list_refusals(refused: Mapping[str, str]) -> Iterator[Notice]:
    ids_by_reason: dict[str, list[str]] = {}
    for id_, reason in refused.items():
        ids_by_reason.setdefault(reason, []).append(id_)
    if refused:
        yield Notice(_("refused: {count}").format(count=len(refused)), is_alarm=True)
    listed = cut_list([*ids_by_reason.items()], list_limits.DETAIL_ROWS)
    yield from (Notice(f"    {_name_records(ids)}: {reason}") for reason, ids in listed.rows)
    yield from listed.notices()


def _name_records(ids: Sequence[str]) -> str:
    listed = ", ".join(id_[:7] for id_ in ids[: list_limits.PAGE_EXAMPLES])
    more = len(ids) - list_limits.PAGE_EXAMPLES
    return f"{listed} {_('and {count} more').format(count=more)}" if more > 0 else listed
