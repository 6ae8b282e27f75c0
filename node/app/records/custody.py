"""Who holds an exhibit. For `evidence` and `step`."""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Any

from keys.errors import UsageError
from keys.keyfile import KeyOwner
from node.app.core.session import Session
from node.app.reading.purpose import ask_to_write
from node.app.reading.reader import answer_map, answer_rows
from node.app.records.write import Target
from node.text.i18n import _


def moves_of(session: Session, target: Target) -> list[dict[str, Any]]:
    """The handovers of an exhibit, the oldest first."""
    if target.mine is not None:
        return answer_rows(target.mine.desk.look_up({"op": "moves", "record": target.record}))
    with session.node() as node:
        return answer_rows(ask_to_write(session, node, "moves", record=target.record))


def holders(origin: Mapping[str, Any], moves: Sequence[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """The authors whose unit has received the exhibit more often than it has handed it on. origin: who recorded it.

    Counting needs no clocks. A pending handover leaves the exhibit with the giver.
    """
    done = [move for move in moves if move["take"] is not None]
    receivers = [origin, *(move["take"]["author"] for move in done)]
    held = Counter(map(_unit_of, receivers))
    held.subtract(_unit_of(move["give"]["author"]) for move in done)
    if min(held.values()) < 0:  # an older program let somebody give what they did not hold
        return receivers[-1:]
    return [author for author in receivers if held[_unit_of(author)] > 0]


def _unit_of(author: Mapping[str, Any]) -> str:
    return str(author["unit"] or author["agency"])


def is_holder(owner: KeyOwner, holding: Sequence[Mapping[str, Any]]) -> bool:
    """Whether the officer or their unit is among the `holders`."""
    return any(one["key"] == owner.public.hex() or _unit_of(one) == (owner.unit or owner.agency) for one in holding)


def check_holder(session: Session, target: Target) -> None:
    """Raise UsageError unless the officer's unit holds the exhibit."""
    origin = answer_map(answer_map(session.ask("show", prefix=target.record.hex()))["author"])
    holding = holders(origin, moves_of(session, target))
    if not is_holder(session.key[1], holding):
        problem = _("{unit} ({name}) holds this exhibit. To pass it on, first take it over: hamkor evidence take {id}")
        last = holding[-1]
        raise UsageError(problem.format(unit=_unit_of(last), name=last["name"], id=target.record.hex()[:7]))
