"""What `hamkor evidence` asks at a terminal: which exhibit, to whom, the seal and the mass."""

import re
from collections.abc import Mapping
from typing import Any, Final

from keys.errors import UsageError
from node.cli.arguments import at_terminal
from node.clock import wall_ms
from node.commands.records.custody import holders, is_holder, moves_of
from node.commands.records.forms import Answers, grams_of
from node.commands.records.offers import other_units
from node.commands.records.write import Target, target_of
from node.i18n import _, spoken
from node.render import alarm, fit, masked_text, note, room
from node.requests.waiting import pending_gives
from node.session import Session
from node.session.answers import answer_map, answer_rows, open_reading
from node.session.prompt import Unranked, agreed, can_ask, choose, line, needed
from node.values import amount_text
from protocol.codec import Value

_SHOWN_MAX: Final = 12  # exhibits in a menu
_LAST_ID: Final = re.compile(r"(.+) ([0-9a-fA-F]{4,64})")


def register(session: Session, seizure: Target | None = None) -> int:
    """Fill in the form of a new exhibit. One of a sealed seizure is sealed for the same readers."""
    from node.commands.records.new import write_form  # not above: a handover needs no form

    answers = Answers("evidence", began_ms=wall_ms())
    if seizure is not None:
        answers.lines["record"], answers.values["record"] = [seizure.record.hex()[:10]], [seizure.record.hex()]
    return write_form(session, answers, readers=seizure.readers if seizure else None)


def split_id(
    session: Session, id_: str | None, seal: str | None, mass: str | None
) -> tuple[str | None, str | None, str | None]:
    """(id, seal, mass). In `--seal A1 3fa9c1d` the last word is the id, in `--seal A 004411` it is not."""
    for text in (mass, seal) if id_ is None else ():
        if (found := _LAST_ID.fullmatch(text or "")) and session.ask("record", prefix=found[2].lower()):
            return (found[2], seal, found[1]) if text is mass else (found[2], found[1], mass)
    return id_, seal, mass


def chosen_exhibit(session: Session, id_: str | None, *, giving: bool) -> str:
    """The id of the exhibit that is meant. At a terminal, none or a seizure's leads to a choice. Raises UsageError."""
    seizure = target_of(session, id_) if id_ is not None and at_terminal() else None
    if id_ is not None and (seizure is None or seizure.type != "seizure"):
        return id_
    rows = _exhibits(session, seizure)
    rows = [row for row in rows if _is_ours(session, row)] if giving else _waiting_for_us(session, rows)
    options = [fit(_exhibit_text(row), room() - 12) for row in rows[:_SHOWN_MAX]]
    if rows[_SHOWN_MAX:]:
        note(
            _("The last {count} of {total}. For another, give its id: hamkor evidence list").format(
                count=_SHOWN_MAX, total=len(rows)
            )
        )
    if not giving and not rows:
        raise UsageError(_("no exhibit waits for your unit here; all of them: hamkor evidence list"))
    if rows:
        options += [_("register another")] if giving else []
        at = choose(_("Which exhibit?"), options if len(rows) == 1 else Unranked(options))
        if at < len(rows[:_SHOWN_MAX]):
            return str(rows[at]["id"])
    else:
        note(_("Your unit holds no exhibit of this seizure.") if seizure else _("Your unit holds no exhibit."))
    if not (rows or agreed(_("Register one now?"))) or register(session, seizure) or session.memory.written is None:
        raise UsageError(_("nothing was handed over"))
    session.memory.last_words.clear()  # they say how to hand it over
    return session.memory.written.hex()


def _exhibits(session: Session, seizure: Target | None) -> list[dict[str, Any]]:
    """The exhibits with their moves, the newest first; with a seizure, those of it."""
    with open_reading(session) as node:
        rows = answer_rows(answer_map(node.ask("custody", **session.purpose()))["rows"])
        if seizure is None:
            return rows
        records = answer_rows(answer_map(node.ask("records", type="evidence", **session.purpose()))["rows"])
    of_it = {row["id"] for row in records if (row.get("fields") or {}).get("record") == seizure.record.hex()}
    return [row for row in rows if row["id"] in of_it]


def _is_ours(session: Session, row: Mapping[str, Any]) -> bool:
    return is_holder(session.key[1], holders(row["author"], row.get("moves") or ()))


def _waiting_for_us(session: Session, rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Those that are given and not taken, unless to another unit: `to` may name a person in any spelling."""
    others = {unit for unit, _shown in other_units(session)}
    return [row for row in rows if any(str(give.get("to")) not in others for give in pending_gives(row))]


def _exhibit_text(row: Mapping[str, Any]) -> str:
    if row.get("masked"):
        return f"{row['short']} {masked_text(row)}"
    given = [f"→ {give.get('to', '-')}" for give in pending_gives(row)]
    return ", ".join([str(row["object"]), str(row["exhibit_no"]), *given])


def last_seen(session: Session, target: Target) -> Mapping[str, Value]:
    """The seal and the mass of an exhibit when it was last taken, else when it was registered."""
    taken = [move["take"] for move in moves_of(session, target) if move["take"] is not None]
    return taken[-1] if taken else target.values


def ask_receiver(session: Session) -> str:
    """A unit of the network, or anybody by name."""
    units = other_units(session)
    at = choose(_("To whom?"), Unranked([*(shown for _unit, shown in units), _("somebody else")]))
    return units[at][0] if at < len(units) else needed(_("To whom?"))


def ask_seal(given: str | None, last: Value = None) -> str:
    """The seal of the command line, else the one that the officer types. last: what Enter takes."""
    return _answer(_("Number of the seal?"), str(last or "")) if given is None else given


def ask_mass(given: str | None, last: Value = None) -> str:
    """The same for the mass. Where somebody can be asked, "2.410" is asked about, and the result is in grams."""
    if given is not None:
        return grams_of(given) if can_ask() else given
    offer = amount_text(str(last), "g") if last else ""
    while True:
        said = _answer(_("Net mass in grams?"), offer)
        try:
            return str(last) if said == offer else grams_of(said)
        except UsageError as error:
            alarm("  " + spoken(error.told))


def _answer(question: str, offer: str) -> str:
    return (line(f"  {question} [{offer}] > ") or offer) if offer else needed(question)
