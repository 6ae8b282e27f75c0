"""Work out from an exhibit's handovers who holds it."""

from collections import Counter
from collections.abc import Sequence

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from keys.translatable import translatable
from node.api.calls.records import ShowRequest
from node.api.calls.rows import Author
from node.api.calls.teamwork import CustodyMove, MoveRow, MovesRequest
from node.api.errors import not_understood
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.purpose import send_signed, to_write
from node.app.records.write import Target


def load_moves(session: Session, target: Target) -> list[MoveRow]:
    """Return the handovers of an exhibit, oldest first. For a marked one, this is logged as a reading."""
    request = MovesRequest(record=target.record)
    if target.mine is not None:
        return request.answer_from(target.mine.desk.look_up(request.as_map()))
    with session.node() as node:
        return send_signed(session, node, request.with_purpose(to_write(session)))


def holders(registrar: Author, moves: Sequence[CustodyMove]) -> list[Author]:
    """Return the people whose unit has received an exhibit more often than it has handed it on.

    `registrar` wrote the exhibit's record. Counting needs no clocks. A pending handover leaves the exhibit with the
    giver.
    """
    receivers = [registrar, *(move["take"]["author"] for move in moves if move["take"] is not None)]
    balances = Counter(map(_unit_or_agency, receivers))
    balances.subtract(_unit_or_agency(move["give"]["author"]) for move in moves if move["take"] is not None)
    if min(balances.values()) < 0:  # an older version let somebody give what they did not hold
        return receivers[-1:]
    return [author for author in receivers if balances[_unit_or_agency(author)] > 0]


def is_holder(owner: KeyOwner, current_holders: Sequence[Author]) -> bool:
    """Return whether an officer or their unit is among an exhibit's `holders`."""
    key, unit = owner.public.hex(), owner.unit or owner.agency
    return any(holder["key"] == key or _unit_or_agency(holder) == unit for holder in current_holders)


def check_holder(session: Session, target: Target) -> None:
    """Raise UsageError unless the officer's unit holds the exhibit."""
    record = send(session, ShowRequest(prefix=target.record.hex()))
    if record is None:
        raise not_understood()
    current_holders = holders(record["author"], load_moves(session, target))
    if not is_holder(session.key[1], current_holders):
        raise UsageError(
            "{unit} ({name}) holds this exhibit.",
            unit=_unit_or_agency(current_holders[-1]),
            name=current_holders[-1]["name"],
            hint=translatable(
                "To pass it on, first take it over: hamkor evidence take {id}", id=target.record.hex()[:7]
            ),
        )


def _unit_or_agency(author: Author) -> str:
    return author["unit"] or author["agency"]
