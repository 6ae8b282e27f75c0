"""Hand exhibits over and take them over. A handover is pending until the receiver has signed too.

Each side has two actions. The first checks that the officer can do it, before they are asked to read the seal and weigh
the exhibit. The second takes the result of the first, and signs.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from operator import itemgetter

from keys.errors import UsageError
from keys.translatable import translatable
from node.api.calls.rows import Fields
from node.api.calls.teamwork import CustodyMove, CustodyRequest, CustodyStep, ExhibitRow, RecordsRequest
from node.api.request import send
from node.api.row_duties import holders, is_pending
from node.app.core.interaction import agreed, can_ask, notify
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.normalize import fill_step
from node.app.reading.reader import open_reading
from node.app.teamwork.sending import NO_FIELDS, declined, stated_fields
from node.app.writing.custody import (
    check_calling_off,
    check_holder,
    is_holder,
    list_reclaimable,
    load_moves,
    may_call_off,
    not_addressee_error,
)
from node.app.writing.path import warn_of_plain_step, write_step
from node.app.writing.target import Target, target_of
from node.system.clock import wall_ms
from node.text.changes import (
    caveat_text,
    describe_condition_changes,
    describe_condition_correction,
    describe_handover_differences,
    describe_uncertain_condition,
)
from node.text.formatting import obstacle_text, when, who_of
from node.text.i18n import _
from node.text.labels import amount_text, format_amount_for_reader
from node.text.notices import Notice
from protocol.codec import Value


@dataclass(frozen=True, slots=True)
class PendingHandover:
    """An exhibit that was given and not taken yet, and the step that gave it."""

    exhibit: Target
    give: CustodyStep
    step: str = "take"  # or "reclaim", if it was given for the officer's unit; or "recall" or "reject"


@dataclass(frozen=True, slots=True)
class ExhibitCondition:
    """The number of an exhibit's seal and its net mass, as one side of a handover has seen them."""

    seal_no: str
    mass_g: str

    @property
    def text(self) -> str:
        """Such as "seal A111111, 3400 g", without what was not stated."""
        seal = _("seal {seal}").format(seal=self.seal_no) if self.seal_no else ""
        return ", ".join(filter(None, (seal, self.mass_g and format_amount_for_reader(self.mass_g, "g"))))


@dataclass(frozen=True, slots=True)
class HeldExhibit:
    """An exhibit that the officer's unit was found to hold."""

    exhibit: Target
    last_condition: ExhibitCondition  # when it was last taken over, or else registered; "" for what was not stated
    for_dissolved: Mapping[str, Value] = field(default_factory=dict)  # fields that name the holder, if it is dissolved


def find_held_exhibit(session: Session, id_: str) -> HeldExhibit:
    """Return the exhibit with this id. Raises UsageError unless the officer's unit holds it.

    It warns if the exhibit was given already, and that handover was neither taken nor called off.
    """
    exhibit = target_of(session, id_, "evidence")
    moves, for_dissolved = check_holder(session, exhibit)
    if for_dissolved:
        message = _("No officer serves in {unit} now. You hand this exhibit on for that unit.")
        notify(Notice(message.format(unit=for_dissolved["for_unit"])))
    for move in moves:
        if is_pending(move) and move.get("doubt") != "not_held":
            warning = _(
                "The exhibit was already given to {taker}, who has not taken it yet. It will be marked as given twice."
            )
            advice = _("To withdraw that handover first: {command}").format(
                command=f"hamkor evidence withdraw {move['give']['short']}"
            )
            notify(Notice(warning.format(taker=move["give"].get("to", "-")), advice, is_alarm=True))
    return HeldExhibit(exhibit, last_condition(exhibit.values, moves, session.officer.unit), for_dissolved)


def last_condition(registered: Mapping[str, object], moves: Sequence[CustodyMove], unit: str = "") -> ExhibitCondition:
    """Return the seal and mass under which the holder took an exhibit, or else those with which it was registered.

    If it was given twice and has several holders, `unit` says which one is meant.
    """
    takes = [take for move in moves if (take := move["take"]) is not None and move.get("taker_holds", True)]
    own_takes = [take for take in takes if unit == (take["author"]["unit"] or take["author"]["agency"])]
    return condition_in(max(own_takes or takes, key=itemgetter("time_ms")) if takes else registered)


def condition_in(fields: Mapping[str, object]) -> ExhibitCondition:
    """Return the seal and mass that an exhibit's record, or one side of a handover, states."""
    return ExhibitCondition(str(fields.get("seal_no") or ""), str(fields.get("net_mass_g") or ""))


def give_exhibit(
    session: Session,
    held: HeldExhibit,
    condition: ExhibitCondition,
    *,
    to: str,
    fields: Mapping[str, Value] = NO_FIELDS,
    must_confirm: bool = False,
) -> WriteResult:
    """Hand an exhibit to a unit or a person. With `must_confirm`, show a summary and ask before signing.

    If the seal or the mass is not the one that was last recorded, warn, and ask a person in any case.
    """
    give = stated_fields(to=to, seal_no=condition.seal_no, net_mass_g=condition.mass_g) | dict(fields)
    give |= held.for_dissolved
    warn_of_plain_step(session, held.exhibit)
    last: Fields = {"seal_no": held.last_condition.seal_no, "net_mass_g": held.last_condition.mass_g}
    changes = describe_condition_changes(last, fill_step("evidence", "give", give, wall_ms()))
    for change in changes:
        notify(Notice(change, is_alarm=True))
    if must_confirm or (changes and session.is_answering):
        summary = _("To {unit}: seal {seal}, {mass}")
        notify(Notice(summary.format(unit=to, seal=condition.seal_no, mass=amount_text(condition.mass_g, "g"))))
        if not agreed(_("Hand it over?"), default=not changes):
            return declined()
    return write_step(session, held.exhibit, "give", give)


def begin_taking(session: Session, id_: str, *, reclaims: bool = False) -> PendingHandover:
    """Return the pending handover that `id_` names, and tell the person who will read that they took it.

    `id_` is that of the exhibit, or of the giving step if several are pending. A handover that was called off
    must be named by that step. With `reclaims`, return instead the handover that a coordinator wrote for the officer's
    unit. Raises UsageError.
    """
    exhibit = target_of(session, id_, "evidence")
    if reclaims:
        gives = list_reclaimable(session, exhibit)
        warn_of_plain_step(session, exhibit)
        return PendingHandover(
            exhibit, next((give for give in gives if give["id"] == exhibit.named), gives[-1]), "reclaim"
        )
    moves = load_moves(session, exhibit)
    called_off = [move for move in moves if move["take"] is None and move.get("called_off")]
    pending = [move for move in moves if is_pending(move)]
    pending = [move for move in (*pending, *called_off) if move["give"]["id"] == exhibit.named] or pending
    if not pending:
        raise _nothing_pending_error(called_off)
    takeable = [move for move in pending if move.get("may_take", True)]
    if not takeable:
        raise not_addressee_error(pending[-1])
    if len(takeable) > 1:
        raise UsageError("several handovers are pending; choose one by its id")
    if doubt := takeable[0].get("doubt"):
        notify(Notice(caveat_text(doubt), is_alarm=True))
    for line in describe_calling_off(takeable[0]):
        notify(Notice(line, is_alarm=True))
    warn_of_plain_step(session, exhibit)
    return PendingHandover(exhibit, takeable[0]["give"])


def _nothing_pending_error(called_off: Sequence[CustodyMove]) -> UsageError:
    gives = [move["give"] for move in called_off if move.get("may_take")]
    if not gives:
        return UsageError("no handover is pending")
    hint = translatable("if the exhibit has reached you all the same: hamkor evidence take {id}", id=gives[-1]["short"])
    return UsageError("no handover is pending: it was withdrawn or declined", hint=hint)


def begin_calling_off(session: Session, id_: str, step: str) -> PendingHandover | None:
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
    if move["take"] is None and move.get("called_off"):
        return None
    check_calling_off(session, exhibit, step, move["give"]["id"])
    warn_of_plain_step(session, exhibit)
    return PendingHandover(exhibit, move["give"], step)


def call_off_handover(session: Session, handover: PendingHandover | None, reason: str) -> WriteResult:
    """Withdraw or decline the handover that `begin_calling_off` has returned. The exhibit stays with the giver."""
    if handover is None:
        return WriteResult(notices=(Notice(_("the handover is already withdrawn or declined")),))
    give = handover.give
    written = write_step(session, handover.exhibit, handover.step, stated_fields(give=give["id"], reason=reason))
    text = _("The handover to {taker} is called off, and the exhibit stays with {unit}.")
    giver = give["author"]["unit"] or give["author"]["agency"]
    return written.with_notices(Notice(text.format(taker=give.get("to", "-"), unit=giver)))


def take_exhibit(
    session: Session, handover: PendingHandover, condition: ExhibitCondition, fields: Mapping[str, Value] = NO_FIELDS
) -> WriteResult:
    """Confirm a handover. If the seal or the mass differs from what the giver stated, warn and ask first."""
    give = handover.give
    take = stated_fields(give=give["id"], seal_no=condition.seal_no, net_mass_g=condition.mass_g) | dict(fields)
    take = fill_step("evidence", "take", take, wall_ms())
    if handover.step == "reclaim":
        notify(Notice(_("This undoes the handover {id}, and all that follow from it.").format(id=give["short"])))
        if session.is_answering and not agreed(_("Does your unit still have the exhibit?")):
            return declined()
    elif differences := describe_handover_differences(give, take):
        for difference in differences:
            notify(Notice(difference, is_alarm=True))
        if session.is_answering and not agreed(_("Accept the exhibit and record this difference?")):
            return declined()
    elif can_ask():
        message = _("Seal and mass match the handover: {seal}, {mass}")
        notify(Notice(message.format(seal=give["seal_no"], mass=amount_text(str(give["net_mass_g"]), "g"))))
    return write_step(session, handover.exhibit, handover.step, take)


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
    return may_give and "text_state" not in exhibit


def takeable_gives(exhibits: Collection[ExhibitRow]) -> dict[str, CustodyStep]:
    """Return, by exhibit id, the latest pending `give` step that the officer who asked for the rows may complete."""
    return {
        exhibit["id"]: move["give"]
        for exhibit in exhibits
        for move in exhibit.get("moves") or ()
        if is_pending(move) and move.get("may_take", True)
    }


def list_gives_to_call_off(exhibit: ExhibitRow, step: str) -> list[CustodyStep]:
    """Return the pending `give` steps that the officer who asked for the row may withdraw, or decline."""
    return [move["give"] for move in exhibit.get("moves") or () if is_pending(move) and may_call_off(move, step)]


def describe_calling_off(move: CustodyMove) -> list[str]:
    """Say who has withdrawn or declined a handover, when and why."""
    texts = {
        "recall": _("WITHDRAWN by {who} on {time}: {reason}"),
        "reject": _("DECLINED by {who} on {time}: {reason}"),
    }
    return [
        texts[step["step"]].format(who=who_of(step), time=when(step["time_ms"]), reason=step.get("reason") or "-")
        for step in move.get("called_off", ())
    ]


def describe_corrections(exhibit: ExhibitRow) -> list[str]:
    """Return a line for each correction of an exhibit's seal or mass, with its author."""
    return [
        _("CORRECTED by {who} on {time}: {changes}").format(
            who=who_of(correction),
            time=when(correction["time_ms"]),
            changes="; ".join(describe_condition_correction(correction["before"], correction["after"])),
        )
        for correction in exhibit.get("corrections") or ()
    ]


def move_warnings(move: CustodyMove) -> list[str]:
    """Say what is wrong with a handover: it is pending or in doubt, its sides differ, or others have signed for it."""
    take = move["take"]
    differences = [] if take is None else describe_handover_differences(move["give"], take)
    return ([_("pending: not taken yet")] if is_pending(move) else differences) + move_doubts(move)


def move_doubts(move: CustodyMove) -> list[str]:
    """Say why a handover is in doubt or unusual, what changed before it, and who else signed for it."""
    doubts = [caveat_text(doubt)] if (doubt := move.get("doubt")) else []
    if unit := move.get("for_dissolved"):
        doubts.append(_("handed on for the dissolved unit {unit}").format(unit=unit))
    if obstacle := obstacle_text(move):
        doubts.append(f"{move['give'].get('to')}: {obstacle}")
    doubts += describe_condition_changes(move.get("last_recorded"), move["give"])
    doubts += describe_uncertain_condition(move.get("maybe_recorded"), move["give"])
    doubts += describe_calling_off(move)
    if move["take"] is not None and move.get("called_off"):
        doubts.append(caveat_text("taken_anyway"))
    return doubts + [
        f"{step['short']}  {_('taken')}  {who_of(step)}: {caveat_text('completes_nothing')}"
        for step in move.get("others", ())
    ]
