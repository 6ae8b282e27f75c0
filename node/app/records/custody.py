"""Refuses handovers that would not count. `ledger/records/exhibits.py` has the rule, which the node applies."""

from collections.abc import Sequence

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.translatable import translatable
from node.api.calls.records import ShowRequest
from node.api.calls.rows import Author
from node.api.calls.teamwork import MoveRow, MovesRequest
from node.api.errors import not_understood
from node.api.request import send
from node.api.row_duties import holders
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.session import Session
from node.app.reading.purpose import send_signed, to_write
from node.app.records.write import Target


def load_moves(session: Session, target: Target) -> list[MoveRow]:
    """Return the handovers of an exhibit, oldest first. For a marked one, this is logged as a reading."""
    request = MovesRequest(record=target.record, by=public_key_of(officer_of(session)))
    if target.mine is not None:
        return request.answer_from(target.mine.desk.look_up(request.as_map()))
    with session.node() as node:
        return send_signed(session, node, request.with_purpose(to_write(session)))


def is_holder(owner: KeyOwner, current_holders: Sequence[Author]) -> bool:
    """Return whether an officer or their unit is among an exhibit's `holders`."""
    key, unit = owner.public.hex(), owner.unit or owner.agency
    return any(holder["key"] == key or _unit_or_agency(holder) == unit for holder in current_holders)


def check_holder(session: Session, target: Target) -> list[MoveRow]:
    """Raise UsageError unless the officer's unit holds the exhibit. Return its handovers."""
    record = send(session, ShowRequest(prefix=target.record.hex()))
    if record is None:
        raise not_understood()
    moves = load_moves(session, target)
    current_holders = holders(record["author"], moves)
    if not is_holder(session.key[1], current_holders):
        raise UsageError(
            "{unit} ({name}) holds this exhibit.",
            unit=_unit_or_agency(current_holders[-1]),
            name=current_holders[-1]["name"],
            hint=translatable(
                "To hand it over, first accept it: hamkor evidence take {id}", id=target.record.hex()[:7]
            ),
        )
    return moves


def check_taker(session: Session, target: Target, give_ids: Sequence[str]) -> None:
    """Raise UsageError if one of these `give` steps is pending, and the officer is not its addressee."""
    for move in load_moves(session, target):
        if move["give"]["id"] in give_ids and not move.get("may_take", True):
            raise not_addressee_error(move)


def not_addressee_error(move: MoveRow) -> UsageError:
    return UsageError(
        "{unit} gave this exhibit to {taker}. Only the receiver can accept it.",
        unit=_unit_or_agency(move["give"]["author"]),
        taker=str(move["give"].get("to", "-")),
    )


def _unit_or_agency(author: Author) -> str:
    return author["unit"] or author["agency"]
