"""Shows a plan with its effects once, and gets an answer to each of its risks, before anything is signed."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from ledger.records.field_values import names
from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.core.interaction import YesOrNo, can_ask, hold_review, insist, is_question_open, notify, planning
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.differences import describe_difference, name_change
from node.app.writing.gate.effects import Effects, Gate
from node.app.writing.shown import notify_once
from node.text.cut_list import CutList, cut_list
from node.text.formatting import fit
from node.text.i18n import _
from node.text.labels import describe_tag_or_link, in_words, type_label
from node.text.notices import Notice
from node.text.prompter import id_and_name
from node.text.review import ChangeRow, Review, ReviewQuestion
from protocol import list_limits
lazy from ledger.records.view import summary
lazy from node.app.writing.summary import summarize

_NAME_CHARS_MAX: Final = 60


@dataclass(slots=True)
class Presentation:
    """What an action adds to the review of its plan."""

    # Whether a person confirms the whole. By default they do if a value was read from words, or several searches end.
    confirms: bool | None = None
    question: ReviewQuestion | None = None  # with which they do, if not the usual one
    counts: Sequence[Notice] = ()
    lines: Sequence[str] = ()  # that say what changes, in place of all the fields that are signed
    names_readers: bool = False  # even if nothing is asked
    advice: str = ""  # on how to choose other readers
    other_answer: str = ""  # as in `YesOrNo`


@dataclass(slots=True)
class ChangeRows:
    """The changes of a plan, as the review lists them. Of many, it keeps only the first few."""

    single: list[RecordChange] = field(default_factory=list)  # those that are not among many
    _groups: dict[str, CutList[str]] = field(default_factory=dict)
    _unlisted: int = 0

    def add(self, session: Session, changes: Iterable[RecordChange]) -> None:
        is_shown = session.is_answering
        for change in changes:
            if not change.position:
                self.single.append(change)
            elif is_shown:
                self._add_to_group(session, change)

    def _add_to_group(self, session: Session, change: RecordChange) -> None:
        text = _describe(session, change)
        if text not in self._groups and len(self._groups) >= list_limits.DETAIL_ROWS:
            self._unlisted += 1
            return
        group = self._groups.get(text, CutList([], 0))
        named = [_name_record(session, change)] if len(group.rows) < list_limits.DETAIL_ROWS else []
        self._groups[text] = CutList([*group.rows, *named], group.total + 1)

    def list_groups(self) -> CutList[ChangeRow]:
        rows = [ChangeRow(text, records) for text, records in self._groups.items()]
        return CutList(rows, len(rows) + self._unlisted)


def review_plan(session: Session, gate: Gate, rows: ChangeRows, shown: Presentation) -> Effects:
    """Return the effects once they are agreed to, and still hold. Raises DeclinedError or RiskError."""
    entry_count = _count_entries(session, gate)
    effects = gate.judge()
    while _show_and_ask(session, effects, rows, shown) or _must_unlock(session, gate):
        earlier_count, entry_count = entry_count, _count_entries(session, gate, is_waiting_over=True)
        if entry_count == earlier_count:
            break
        gate.reload()
        agreed_effects, effects = effects, gate.judge()
        if effects == agreed_effects:
            break
        notify(Notice(_("The records have changed meanwhile. This is the plan now:"), is_alarm=True))
        shown = replace(shown, confirms=True, question=shown.question or ReviewQuestion(_("Sign this?")))
    return effects


def _must_unlock(session: Session, gate: Gate) -> bool:
    return gate.has_state and can_ask() and session.open_signer(session.key[0]) is None


def _count_entries(session: Session, gate: Gate, *, is_waiting_over: bool = False) -> int:
    """Return 0 if nothing that arrives matters, or if nobody is there who could keep the plan waiting."""
    if not (gate.has_state and can_ask()):
        return 0
    if is_waiting_over and session.key[1].rank == "officer":
        session.signer(session.key[0], signs="step")  # typing the passphrase takes time too
    return send(session, StatusRequest(brief=True))["entries"]


def _show_and_ask(session: Session, effects: Effects, rows: ChangeRows, shown: Presentation) -> bool:
    """Return whether a person was asked anything."""
    with planning(session):
        remarks = cut_list(effects.remarks, list_limits.DETAIL_ROWS)
        notify_once(session, [*remarks.rows, *remarks.notices()])
        for risk in effects.risks:
            assert risk.kind is not None, "a risk has a kind"
            insist(session, risk.kind, risk.notice, risk.question)
        values = _list_values(session, rows.single) if session.is_answering else []
        has_words = any(words for _text, words in values)
        confirms = session.is_answering and (
            (has_words or effects.lost_count > 1) if shown.confirms is None else shown.confirms
        )
        if confirms and shown.confirms is None and not has_words and effects.risks:
            confirms = False  # the risk's own question says it
        is_asked = confirms or is_question_open()
        lines = [*shown.lines, *_list_differences(session, rows.single)]
        if confirms or (is_asked and shown.confirms is not False):
            lines += [text for text, words in values if words or not lines]
        groups = rows.list_groups() if is_asked else CutList[ChangeRow]([], 0)
        listed = CutList([*map(ChangeRow, dict.fromkeys(lines)), *groups.rows], len({*lines}) + groups.total)
        head = [*shown.counts, *_list_readers(session, effects, shown, is_asked=is_asked), *effects.wanted]
        question = YesOrNo(_("Is this right?"), _("Sign it as shown"), other=shown.other_answer)
        confirmation = (shown.question or ReviewQuestion(question, is_yes_usual=True)) if confirms else None
        # What is not achieved is said again with the outcome, where a script finds it.
        head += effects.shortfalls if is_asked else ()
        hold_review(session, Review(head, listed, confirmation=confirmation))
    return is_asked


def _list_values(session: Session, changes: Sequence[RecordChange]) -> list[tuple[str, str]]:
    """Return a line for each field that is signed, and the words from which it was read, if any."""
    by_label: dict[str, list[tuple[str, str]]] = {}  # so that records which differ in one field read as one
    for row in (row for change in changes for row in summarize(change, session.writing.typed_words)):
        by_label.setdefault(row.label, []).append((row.text, row.words))
    return [line for lines in by_label.values() for line in lines]


def _list_differences(session: Session, changes: Sequence[RecordChange]) -> list[str]:
    corrections = ((change.target, change.assigned) for change in changes if change.target and change.assigned)
    lines = (line for target, values in corrections for line in describe_difference(session, target, values))
    return [line for line in lines if line not in session.writing.shown]


def _list_readers(session: Session, effects: Effects, shown: Presentation, *, is_asked: bool) -> list[Notice]:
    state = session.writing
    is_repeated = is_asked and shown.confirms is not False  # a form has just shown them with its own summary
    is_due = is_asked or shown.names_readers
    sentences = [text for text in effects.readers if is_repeated or (is_due and text != state.readers_shown)]
    state.readers_shown = sentences[-1] if sentences else state.readers_shown
    return [Notice(text, shown.advice, is_detail=True) for text in sentences]


def _describe(session: Session, change: RecordChange) -> str:
    """Return what a change does, in words that do not depend on its record."""
    target, fields = change.target, change.fields
    if target is None:
        return _("new: {what}").format(what=name_change(change))
    if change.assigned:
        return "; ".join(describe_difference(session, target, change.assigned))
    if change.step == "tag":
        tags = ((tag, part == "remove") for part in ("add", "remove") for tag in names(fields.get(part)))
        return "; ".join(describe_tag_or_link("tag", tag, gone=is_gone) for tag, is_gone in tags)
    if change.step == "link" and (session.purpose() or not target.marked):
        link = f"{fields.get('relation', 'related')}:{fields['to']}"
        return describe_tag_or_link("link", link, gone=bool(fields.get("remove")))
    return name_change(change)


def _name_record(session: Session, change: RecordChange) -> str:
    target, values = change.target, change.before or change.after
    text = fit("; ".join(names(values.get("targets"))) or in_words(summary(values)), _NAME_CHARS_MAX)
    if target is None:
        return f"{change.position}: {text}"
    text = _("marked") if target.marked and not session.purpose() else text
    labels = "".join(f" [{word}]" for word in (_("sealed") * bool(target.mine), target.marked) if word)
    return id_and_name(target.short, f"{type_label(target.type)}: {text}") + labels
