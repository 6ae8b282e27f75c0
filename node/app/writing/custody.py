"""Refuses handovers that would not count, and warns of doubtful ones. `ledger/records/exhibits.py` says what counts."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.translatable import translatable
from keys.workplace import workplace_of
from ledger.records.exhibit_accounts import MISSING
from node.api.calls.exhibits import CustodyMove, CustodyRequest, CustodyStep, ExhibitRow
from node.api.calls.members import TeamsRequest, WhoRequest
from node.api.calls.rows import Author
from node.api.errors import not_understood
from node.api.request import NodeRequest, send
from node.api.row_duties import holders, is_pending
from node.api.row_state import workplace_in
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.session import Session
from node.app.reading.purpose import send_signed, to_write
from node.app.writing.target import Target
from node.text.changes import caveat_text
from node.text.formatting import when, who_of
from node.text.holder_statements import only_names_return
from node.text.i18n import _
from node.text.labels import code_label, label
from node.text.notices import Notice
from protocol.codec import Value


def load_exhibit(session: Session, target: Target) -> ExhibitRow:
    """Return an exhibit's row. It is read once for each target, since that is logged if it is marked."""
    if target.record not in target.loaded_exhibits:
        caller = public_key_of(officer_of(session))
        rows = _ask_about(session, target, CustodyRequest(only=[target.record], by=caller, with_retracted=True))["rows"]
        row = next((row for row in rows if row["id"] == target.record.hex()), None)
        if row is None:
            raise not_understood()
        target.loaded_exhibits[target.record] = row
    return target.loaded_exhibits[target.record]


def load_moves(session: Session, target: Target) -> list[CustodyMove]:
    """Return the handovers of an exhibit, in their order."""
    return load_exhibit(session, target)["moves"]


def _ask_about[Answer](session: Session, target: Target, request: NodeRequest[Answer]) -> Answer:
    if target.mine is not None:
        return request.answer_from(target.mine.desk.look_up(request.as_map()))
    with session.node() as node:
        return send_signed(session, node, request.with_purpose(to_write(session)))


def is_holder(owner: KeyOwner, current_holders: Sequence[Author]) -> bool:
    """Return whether an officer's unit is among an exhibit's `holders`."""
    return any(workplace_in(holder) == workplace_of(owner) for holder in current_holders)


def check_holder(session: Session, target: Target) -> tuple[list[CustodyMove], dict[str, Value]]:
    """Raise UsageError unless the officer may hand the exhibit over.

    Return its handovers, and the fields that the `give` step needs if the unit that holds the exhibit is dissolved.
    """
    exhibit = load_exhibit(session, target)
    check_not_gone(exhibit)
    check_not_missing(exhibit)
    moves = exhibit["moves"]
    current_holders = holders(exhibit["author"], moves)
    if is_holder(session.officer, current_holders):
        return moves, {}
    unit = current_holders[-1]["unit"]
    agencies = dissolved_units(session).get(unit)
    if agencies is None:
        raise UsageError(
            "{unit} ({name}) holds this exhibit.",
            unit=workplace_in(current_holders[-1]),
            name=current_holders[-1]["name"],
            hint=translatable(
                "To hand it over, first accept it: hamkor evidence take {id}", id=target.record.hex()[:7]
            ),
        )
    _check_may_hand_on(session, unit, agencies)
    all_takes = filter(None, (move["take"] for move in moves))
    takes = [take["id"] for take in all_takes if take["author"] == current_holders[-1]]
    return moves, {"for_unit": unit, **({"after": takes[-1]} if takes else {})}


def check_not_gone(exhibit: ExhibitRow) -> None:
    """Raise UsageError if an exhibit's holder has recorded that it is gone for good."""
    if account := exhibit.get("gone"):
        command = f"hamkor retract {account['short']} REASON"
        raise UsageError(
            "this exhibit is gone ({what}); nothing was written",
            what=code_label("what", account["what"]),
            hint=translatable("if that is a mistake, withdraw it: {command}", command=command),
        )


def check_not_missing(exhibit: ExhibitRow) -> None:
    """Raise UsageError if an exhibit's holder has recorded that it is lost or stolen."""
    for account in exhibit.get("accounts", ()):
        if account["what"] in MISSING and account["has_held"] and not (account["is_withdrawn"] or account["give"]):
            command = f"hamkor retract {account['short']} REASON"
            raise UsageError(
                "this exhibit is recorded as missing; nothing was written",
                hint=translatable("if it has been found, withdraw that: {command}", command=command),
            )


def require_mass(step: Mapping[str, Value], last_mass_g: object) -> None:
    """Raise UsageError if a step lacks a mass although an earlier one has stated it."""
    if last_mass_g and step.get("net_mass_g") is None:
        hint = translatable("give it with {option} GRAMS", option="--mass")
        raise UsageError("{field}: this field is required", field=label("net_mass_g"), hint=hint)


def dissolved_units(session: Session) -> dict[str, list[str]]:
    """Return the units in which no unrevoked officer serves now, each with the agencies that had officers there."""
    return send(session, TeamsRequest()).get("dissolved", {})


def _check_may_hand_on(session: Session, unit: str, agencies: Sequence[str]) -> None:
    """Raise UsageError unless the officer is a coordinator of one of the agencies that served in a dissolved unit."""
    own_key = session.officer.public.hex()
    own = [chain[0] for chain in send(session, WhoRequest(name=own_key)) if chain[0]["key"] == own_key]
    if not own or own[0]["agency"] not in agencies or "coordinator" not in own[0]["roles"]:
        raise UsageError(
            "{unit} holds this exhibit, but no officer serves there now. A coordinator of {agencies} can pass it on.",
            unit=unit,
            agencies=", ".join(agencies),
        )


def warn_before_giving(moves: Sequence[CustodyMove], for_dissolved: Mapping[str, Value]) -> Iterator[Notice]:
    """Yield what a giver must know whatever they state. The arguments are the result of `check_holder`."""
    if for_dissolved:
        message = _("No officer serves in {unit} now. You hand this exhibit on for that unit.")
        yield Notice(message.format(unit=for_dissolved["for_unit"]))
    for move in moves:
        if is_pending(move) and move.get("doubt") != "not_held":
            command = f"hamkor evidence withdraw {move['give']['short']}"
            advice = _("To withdraw that handover first: {command}").format(command=command)
            yield replace(given_twice_notice(str(move["give"].get("to", "-"))), advice=advice)


def given_twice_notice(earlier_taker: str) -> Notice:
    text = _("The exhibit was already given to {taker}, who has not taken it yet. It will be marked as given twice.")
    return Notice(text.format(taker=earlier_taker), is_alarm=True, kind="custody")


def find_move(session: Session, target: Target, give_id: str) -> CustodyMove | None:
    """Return the handover that begins with this `give` step, or None if the exhibit has no such step."""
    return next((move for move in load_moves(session, target) if move["give"]["id"] == give_id), None)


def is_called_off(move: CustodyMove) -> bool:
    """Return whether a handover was withdrawn or declined, and not taken all the same."""
    return move["take"] is None and bool(move.get("called_off"))


def check_taker(session: Session, target: Target, give_id: str) -> CustodyMove:
    """Return the handover that begins with this `give` step. Raises UsageError unless the officer can complete it.

    One that was called off can be completed, since the exhibit may have arrived all the same.
    """
    move = find_move(session, target, give_id)
    if move is None or not (is_pending(move) or is_called_off(move)):
        raise UsageError("no handover is pending")
    if not move.get("may_take", True):
        raise UsageError(
            "{unit} gave this exhibit to {taker}. Only the receiver can accept it.",
            unit=workplace_in(move["give"]["author"]),
            taker=str(move["give"].get("to", "-")),
        )
    return move


def warn_before_taking(move: CustodyMove) -> list[Notice]:
    """Return what a receiver must know whatever they state: that the handover is in doubt, or was called off."""
    doubts = [caveat_text(doubt)] if (doubt := move.get("doubt")) else []
    return [Notice(text, is_alarm=True, kind="custody") for text in (*doubts, *describe_calling_off(move))]


def describe_calling_off(move: CustodyMove) -> list[str]:
    """Say who has withdrawn or declined a handover, when and why. A return from outside is neither."""
    texts = {
        "recall": _("WITHDRAWN by {who} on {time}: {reason}"),
        "reject": _("DECLINED by {who} on {time}: {reason}"),
    }
    return [
        texts[step["step"]].format(who=who_of(step), time=when(step["time_ms"]), reason=step.get("reason") or "-")
        for step in move.get("called_off", ())
        if not (move.get("ended_by") and only_names_return(step.get("reason")))
    ]


def may_call_off(move: CustodyMove, step: str) -> bool:
    """Return whether the officer who asked for the row has the right to its step `recall`, or to `reject`."""
    return bool(move.get("may_recall") if step == "recall" else move.get("may_take"))


def check_calling_off(session: Session, target: Target, step: str, give_id: str) -> None:
    """Raise UsageError unless this `give` step is pending, and the officer may withdraw or decline it."""
    move = find_move(session, target, give_id)
    if move is not None and move["take"] is not None:
        raise UsageError(
            "{name} has already signed for this exhibit; nothing was written",
            name=move["take"]["author"]["name"],
            hint=translatable("to get it back, its holder must hand it over: hamkor evidence give"),
        )
    if move is None or not is_pending(move):
        raise UsageError("no handover is pending")
    if not may_call_off(move, step):
        giver, taker = workplace_in(move["give"]["author"]), str(move["give"].get("to", "-"))
        raise UsageError(
            "{unit} gave this exhibit to {taker}. Only the giver can withdraw that, and only the receiver can decline.",
            unit=giver,
            taker=taker,
        )


def list_reclaimable(session: Session, target: Target, give_id: str | None = None) -> list[CustodyStep]:
    """Return the `give` steps that the officer may undo, or the one with this id. Raises UsageError for none."""
    moves = load_moves(session, target)
    gives = [move["give"] for move in moves if move.get("may_reclaim") and give_id in (None, move["give"]["id"])]
    if not gives:
        raise UsageError("no handover of this exhibit in your unit's place is in effect")
    return gives


def without_marked_values(session: Session, exhibit: Target, differences: list[str]) -> list[str]:
    """Return the lines on a changed seal or mass. Those of a marked exhibit need a purpose."""
    if differences and exhibit.marked and not session.purpose():
        return [_("The seal or the mass differs from the last one recorded. To see that, give --why.")]
    return differences
