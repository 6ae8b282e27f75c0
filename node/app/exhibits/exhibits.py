"""Hand exhibits over and take them over. A handover is pending until the receiver has signed too.

Each side has two actions. The first finds the handover, and stops or warns the officer before they are asked to read
the seal and weigh the exhibit. The second signs. All checks are those of `node/app/writing/rules/evidence.py`.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from keys.errors import UsageError
from keys.translatable import translatable
from node.api.calls.exhibits import CustodyMove, CustodyRequest, CustodyStep, ExhibitRow
from node.api.calls.operations import RecordsRequest
from node.api.request import send
from node.api.row_duties import has_uncounted_take, holder, holders, is_pending
from node.app.case_contents.exhibit_condition import ExhibitCondition, condition_in, last_condition
from node.app.core.interaction import DeclinedError
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.questions.sending import NO_FIELDS, declined, stated_fields
from node.app.reading.reader import open_reading
from node.app.writing.custody import (
    check_calling_off,
    check_holder,
    check_taker,
    describe_calling_off,
    is_called_off,
    is_holder,
    list_reclaimable,
    load_exhibit,
    load_moves,
    may_call_off,
    warn_before_giving,
    warn_before_taking,
)
from node.app.writing.differences import warn_of_plain_step
from node.app.writing.path import WriteBatch, write_changes, write_step
from node.app.writing.read import read_step
from node.app.writing.review import Presentation
from node.app.writing.shown import notify_once
from node.app.writing.target import Target, target_of
from node.text.changes import (
    caveat_text,
    describe_condition_changes,
    describe_condition_correction,
    describe_exhibit_handover_differences,
    describe_uncertain_condition,
)
from node.text.formatting import obstacle_text, when, who_of
from node.text.holder_statements import list_own_alarm, list_statement_alarms, list_statements, name_signers
from node.text.i18n import _
from node.text.labels import code_label, describe_use, label, step_label, value_text
from node.text.notices import Notice
from node.text.uncounted import describe_missing, describe_uncounted
from protocol.codec import Value


@dataclass(frozen=True, slots=True)
class PendingExhibitHandover:
    """An exhibit that was given and not taken yet, and the step that gave it."""

    exhibit: Target
    give: CustodyStep
    step: str = "take"  # or "reclaim", if it was given for the officer's unit; or "recall" or "reject"


@dataclass(frozen=True, slots=True)
class HeldExhibit:
    """An exhibit that the officer's unit was found to hold."""

    exhibit: Target
    last_condition: ExhibitCondition  # as the unit has stated it last; "" for what was not stated


def find_held_exhibit(session: Session, id_: str) -> HeldExhibit:
    """Return the exhibit with this id. Raises UsageError unless the officer's unit holds it."""
    exhibit = target_of(session, id_, "evidence")
    moves, for_dissolved = check_holder(session, exhibit)
    notify_once(session, warn_before_giving(moves, for_dissolved))
    return HeldExhibit(exhibit, last_condition(load_exhibit(session, exhibit), session.officer.unit))


def give_exhibit(
    session: Session,
    held: HeldExhibit,
    condition: ExhibitCondition,
    *,
    to: str,
    fields: Mapping[str, Value] = NO_FIELDS,
    must_confirm: bool = False,
) -> WriteResult:
    """Hand an exhibit to a unit or a person. With `must_confirm`, show a summary and ask before signing."""
    typed = stated_fields(to=to, seal_no=condition.seal_no, net_mass_g=condition.mass_g) | dict(fields)
    give = read_step(session, held.exhibit, "give", typed)
    try:
        return write_changes(session, [give], WriteBatch(Presentation(confirms=must_confirm or None)))
    except DeclinedError:
        return declined()


def begin_taking(session: Session, id_: str, *, reclaims: bool = False) -> PendingExhibitHandover:
    """Return the pending handover that `id_` names, and tell the person who will read that they took it.

    `id_` is that of the exhibit, or of the giving step if several are pending. A handover that was called off
    must be named by that step. With `reclaims`, return instead the handover that a coordinator wrote for the officer's
    unit. Raises UsageError.
    """
    exhibit = target_of(session, id_, "evidence")
    moves = load_moves(session, exhibit)
    named_id = next((exhibit.named for move in moves if move["give"]["id"] == exhibit.named), None)
    if reclaims:
        handover = PendingExhibitHandover(exhibit, list_reclaimable(session, exhibit, named_id)[-1], "reclaim")
    else:
        move = check_taker(session, exhibit, named_id or _choose_takeable(moves))
        notify_once(session, warn_before_taking(move))
        handover = PendingExhibitHandover(exhibit, move["give"])
    warn_of_plain_step(session, exhibit)
    return handover


def _choose_takeable(moves: Sequence[CustodyMove]) -> str:
    """Return the id of the pending `give` step that is for the officer, or else of the last. Raises UsageError."""
    pending = [move for move in moves if is_pending(move)]
    if not pending:
        raise _nothing_pending_error([move for move in moves if is_called_off(move)])
    takeable = [move for move in pending if move.get("may_take", True)]
    if len(takeable) > 1:
        raise UsageError("several handovers are pending; choose one by its id")
    return (takeable or pending)[-1]["give"]["id"]


def _nothing_pending_error(called_off: Sequence[CustodyMove]) -> UsageError:
    gives = [move["give"] for move in called_off if move.get("may_take")]
    if not gives:
        return UsageError("no handover is pending")
    hint = translatable("if the exhibit has reached you all the same: hamkor evidence take {id}", id=gives[-1]["short"])
    return UsageError("no handover is pending: it was withdrawn or declined", hint=hint)


def begin_calling_off(session: Session, id_: str, step: str) -> PendingExhibitHandover | None:
    """Return the pending handover that the officer may withdraw (`step` "recall") or decline ("reject").

    `id_` is as for `begin_taking`. Returns None if the handover is called off already. Raises UsageError.
    """
    exhibit = target_of(session, id_, "evidence")
    moves = load_moves(session, exhibit)
    moves = [move for move in moves if move["give"]["id"] == exhibit.named] or moves
    if not moves:
        raise UsageError("no handover is pending")
    own_moves = [move for move in moves if is_pending(move) and may_call_off(move, step)]
    if len(own_moves) > 1:
        raise UsageError("several handovers are pending; choose one by its id")
    move = (own_moves or [*filter(is_pending, moves)] or moves)[-1]
    if is_called_off(move):
        return None
    check_calling_off(session, exhibit, step, move["give"]["id"])
    warn_of_plain_step(session, exhibit)
    return PendingExhibitHandover(exhibit, move["give"], step)


def call_off_exhibit_handover(session: Session, handover: PendingExhibitHandover | None, reason: str) -> WriteResult:
    """Withdraw or decline the handover that `begin_calling_off` has returned. The exhibit stays with the giver."""
    if handover is None:
        return WriteResult(notices=(Notice(_("the handover is already withdrawn or declined")),))
    fields = stated_fields(give=handover.give["id"], reason=reason)
    return write_step(session, handover.exhibit, handover.step, fields)


def take_exhibit(
    session: Session,
    handover: PendingExhibitHandover,
    condition: ExhibitCondition,
    fields: Mapping[str, Value] = NO_FIELDS,
) -> WriteResult:
    """Confirm a handover, or undo one that was written for the officer's unit."""
    take = stated_fields(give=handover.give["id"], seal_no=condition.seal_no, net_mass_g=condition.mass_g)
    try:
        return write_step(session, handover.exhibit, handover.step, take | dict(fields))
    except DeclinedError:
        return declined()


def list_exhibits(session: Session, seizure: Target | None = None) -> list[ExhibitRow]:
    """Return all exhibits, or those of one seizure, newest first."""
    with open_reading(session) as node:
        exhibits = send(node, CustodyRequest(by=public_key_of(officer_of(session)), **session.purpose()))["rows"]
        if seizure is None:
            return exhibits
        records = send(node, RecordsRequest(type="evidence", **session.purpose()))["rows"]
    seized_ids = {row["id"] for row in records if (row.get("fields") or {}).get("record") == seizure.record.hex()}
    return [exhibit for exhibit in exhibits if exhibit["id"] in seized_ids]


def can_give(session: Session, exhibit: ExhibitRow) -> bool:
    """Return whether the officer's unit holds an exhibit, or a dissolved unit in which their agency served does."""
    officer, current_holders = session.officer, holders(exhibit["author"], exhibit.get("moves") or ())
    may_give = is_holder(officer, current_holders) or officer.agency in exhibit.get("may_hand_on", ())
    return may_give and "text_state" not in exhibit and "gone" not in exhibit


def takeable_gives(exhibits: Collection[ExhibitRow]) -> dict[str, CustodyStep]:
    """Return, by exhibit id, the latest pending `give` step that the officer who asked for the rows may complete."""
    return {
        exhibit["id"]: move["give"]
        for exhibit in exhibits
        for move in _list_pending_moves(exhibit)
        if move.get("may_take", True)
    }


def list_gives_to_call_off(exhibit: ExhibitRow, step: str) -> list[CustodyStep]:
    """Return the pending `give` steps that the officer who asked for the row may withdraw, or decline."""
    return [move["give"] for move in _list_pending_moves(exhibit) if may_call_off(move, step)]


def _list_pending_moves(exhibit: ExhibitRow) -> list[CustodyMove]:
    return [move for move in exhibit.get("moves") or () if is_pending(move)]


def describe_corrections(exhibit: ExhibitRow, precedes: str | None = None) -> list[str]:
    """Return a line for each correction of an exhibit that is an alarm, with its author.

    With `precedes`, only for those that belong before the `give` with this id; with "", after all handovers.
    """
    return [
        _("CORRECTED by {who} on {time}: {changes}").format(
            who=who_of(correction),
            time=when(correction["time_ms"]),
            changes="; ".join(describe_condition_correction(correction["before"], correction["after"])),
        )
        for correction in exhibit.get("corrections") or ()
        if precedes in (None, correction.get("precedes", "")) and not correction.get("is_harmless")
    ]


def closing_warnings(exhibit: ExhibitRow, *, with_all_corrections: bool = False) -> list[str]:
    """Return the lines that follow an exhibit's handovers: later corrections, and other steps that do not count."""
    missing = {step["short"] for step in exhibit.get("missing_steps", ())}
    uncounted = [step for step in exhibit.get("uncounted", ()) if step["short"] not in missing]
    return describe_corrections(exhibit, None if with_all_corrections else "") + describe_uncounted(uncounted)


def opening_warnings(exhibit: ExhibitRow) -> list[str]:
    """Return the lines that come before an exhibit's handovers: the missing steps, and the answers to those."""
    lines = describe_missing(exhibit.get("missing_steps"))
    for step in exhibit.get("stray_answers", ()):
        description = ", ".join(filter(None, (condition_in(step).text, *quote_remarks(step))))
        start = f"{step['short']}  {when(step['time_ms'])}  {step_label(step['step'])}  {who_of(step)}  {description}"
        lines.append(f"{start}: {_('the handover that it answers is not in this chain')}")
        lines += describe_condition_changes(step.get("last_recorded"), step)
    return lines


def quote_comments(exhibit: ExhibitRow) -> list[str]:
    """Return a line for each comment by a unit that has held an exhibit."""
    text = _("{who} has commented on {time}: «{text}»")
    return [
        " ".join(
            text.format(who=who_of(step), time=when(step["time_ms"]), text=value_text(step.get("text") or "")).split()
        )
        for step in exhibit.get("comments", ())
    ]


def quote_remarks(step: CustodyStep) -> list[str]:
    """Return a line for what the signer of one side of a handover has claimed or remarked, if anything."""
    texts = {name: " ".join(value_text(step.get(name) or "").split()) for name in ("reason", "remark")}  # type: ignore[arg-type]
    return [*filter(None, [describe_use(step)]), *(f"{label(name)}: «{text}»" for name, text in texts.items() if text)]


def describe_holder(exhibit: ExhibitRow) -> str:
    """Say which unit holds an exhibit, or how it is gone."""
    if account := exhibit.get("gone"):
        return _("gone: {what}, as {unit} states").format(
            what=code_label("what", account["what"]), unit=holder(exhibit)
        )
    return f"{label('holder_unit')}: {holder(exhibit)}"


def move_warnings(move: CustodyMove) -> list[str]:
    """Say all that is wrong with a handover."""
    return give_warnings(move) + answer_warnings(move)


def give_warnings(move: CustodyMove) -> list[str]:
    """Say why the giver's side of a handover is in doubt or unusual, and what had changed before it."""
    give, doubts = move["give"], list_own_alarm(move["give"])
    if move.get("has_uncounted_receipt"):
        doubts.append(_("GIVEN WITHOUT A RECEIPT THAT COUNTS: a signature of this unit for it is void or disputed"))
    elif doubt := move.get("doubt"):
        doubts.append(caveat_text(doubt))
    if move.get("is_order_open"):
        doubts.append(caveat_text("order_open"))
    if unit := move.get("for_dissolved"):
        doubts.append(_("handed on for the dissolved unit {unit}").format(unit=unit))
    for name, value in move.get("last_recorded", {}).items():
        doubts += describe_condition_changes({name: value}, give)
        if earlier := move.get("recorded_by", {}).get(name):
            doubts.append(name_signers(earlier, give["author"]))
    return doubts + describe_uncertain_condition(move.get("maybe_recorded"), give)


def answer_warnings(move: CustodyMove) -> list[str]:
    """Say what is wrong on the receiver's side: the handover is pending, its sides differ, or others have signed."""
    if move["take"] is not None:
        return describe_exhibit_handover_differences(move["give"], move["take"]) + _list_answer_doubts(move)
    return ([pending_text(move)] if is_pending(move) else []) + _list_answer_doubts(move)


def pending_text(move: CustodyMove) -> str:
    """Say that a handover is pending, without denying a signature that does not count."""
    return _("pending: no signature that counts") if has_uncounted_take(move) else _("pending: not taken yet")


def list_alarms(exhibit: ExhibitRow) -> list[str]:
    """Say all that is wrong with an exhibit's chain, for a list that does not show the chain itself."""
    moves = exhibit.get("moves") or ()
    taken = [(move["give"], move["take"]) for move in moves if move["take"] is not None]
    return [
        *opening_warnings(exhibit),
        *(line for give, take in taken for line in describe_exhibit_handover_differences(give, take)),
        *(line for move in moves for line in move_doubts(move)),
        *(line for statement in list_statements(exhibit) for line in list_statement_alarms(statement)),
        *closing_warnings(exhibit, with_all_corrections=True),
    ]


def move_doubts(move: CustodyMove) -> list[str]:
    """Say why a handover is in doubt or unusual, what changed before it, and who else signed for it."""
    return give_warnings(move) + _list_answer_doubts(move)


def _list_answer_doubts(move: CustodyMove) -> list[str]:
    doubts = [f"{move['give'].get('to')}: {obstacle}"] if (obstacle := obstacle_text(move)) else []
    doubts += [*list_own_alarm(move["take"] or {}), *describe_calling_off(move)]
    if move["take"] is not None and move.get("called_off"):
        doubts.append(caveat_text("taken_anyway"))
    repeated = {step["short"]: step for step in move.get("repeated", ())}
    doubts += [
        f"{short}  {_('taken')}  {who_of(step)}: {line}"
        for short, step in repeated.items()
        for line in (*describe_exhibit_handover_differences(move["give"], step), *quote_remarks(step))
    ]
    doubts += [
        f"{step['short']}  {_('taken')}  {who_of(step)}: {caveat_text('completes_nothing')}"
        for step in move.get("others", ())
        if step["short"] not in repeated
    ]
    return doubts + describe_uncounted(move.get("uncounted"))
