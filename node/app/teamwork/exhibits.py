"""Register exhibits, hand them over and take them over."""

import re
from collections.abc import Mapping
from typing import Any, Final

from keys.errors import UsageError
from node.app.core.interaction import Unranked, agreed, can_ask, choose
from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.forms.defaults import other_units
from node.app.forms.normalize import fill_step
from node.app.forms.questions import Answers, grams_of
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.records.custody import check_holder, holders, is_holder, moves_of
from node.app.records.write import Target, target_of, tell_readers, write_step
from node.app.teamwork.boards import given_values
from node.cli.terminal.output import alarm, note, room
from node.cli.terminal.prompt import line, needed
from node.cli.views.written import print_ids
from node.requests.handlers.waiting import pending_gives
from node.system.clock import wall_ms
from node.text.changes import difference_lines
from node.text.formatting import fit, masked_text, who_of
from node.text.i18n import _, spoken
from node.text.labels import amount_text
from protocol.codec import Value

_SHOWN_MAX: Final = 12  # exhibits in a menu
_LAST_ID: Final = re.compile(r"(.+) ([0-9a-fA-F]{4,64})")


def evidence_give(
    session: Session,
    *,
    id_: str | None,
    to: str | None,
    reason: str | None,
    seal: str | None,
    mass: str | None,
    fields: list[str],
) -> WriteResult:
    """`evidence give`: pending until the other side takes it."""
    id_, seal, mass = split_id(session, id_, seal, mass)
    is_whole = None not in (id_, to, seal, mass)
    target = target_of(session, chosen_exhibit(session, id_, giving=True), "evidence")
    check_holder(session, target)
    last = {} if is_whole else last_seen(session, target)
    to = ask_receiver(session) if to is None else to
    seal, mass = ask_seal(seal, last.get("seal_no")), ask_mass(mass, last.get("net_mass_g"))
    tell_readers(session, target)
    if not is_whole:
        note(_("To {unit}: seal {seal}, {mass}").format(unit=to, seal=seal, mass=amount_text(mass, "g")))
        if not agreed(_("Hand it over?")):
            note(_("nothing was changed; nothing was written"))
            return DECLINED
    values = given_values(fields, to=to, seal_no=seal, net_mass_g=mass, reason=reason)
    return write_step(session, target, "give", values)


def evidence_take(
    session: Session, *, id_: str | None, remark: str | None, seal: str | None, mass: str | None, fields: list[str]
) -> WriteResult:
    """`evidence take`: the receiver confirms a handover. No answer is offered: they read and weigh for themselves."""
    id_, seal, mass = split_id(session, id_, seal, mass)
    target = target_of(session, chosen_exhibit(session, id_, giving=False), "evidence")
    pending = [move for move in moves_of(session, target) if move["take"] is None]
    if len(pending) != 1:
        named = [move for move in pending if move["give"]["id"] == target.named]
        if not named:
            what = _("several handovers are pending; name one by its id") if pending else _("no handover is pending")
            raise UsageError(what)
        pending = named
    give = pending[0]["give"]
    tell_readers(session, target)
    if seal is None or mass is None:
        told = _("{who} hands it to {unit}. Read the seal and weigh it yourself.")
        note(told.format(who=who_of(give), unit=give.get("to", "-")))
    values = given_values(fields, give=give["id"], seal_no=ask_seal(seal), net_mass_g=ask_mass(mass), remark=remark)
    values = fill_step("evidence", "take", values, wall_ms())
    if not session.json and (lines := difference_lines(give, values)):
        for line in lines:
            alarm(line)
        if can_ask() and not session.yes and not agreed(_("Take it over with this difference on record?")):
            note(_("nothing was changed; nothing was written"))
            return DECLINED
    elif can_ask() and not session.json:
        agree = _("Seal and mass agree with what was given: {seal}, {mass}")
        note(agree.format(seal=give["seal_no"], mass=amount_text(str(give["net_mass_g"]), "g")))
    return write_step(session, target, "take", values)


def register(session: Session, seizure: Target | None = None) -> int | WriteResult:
    """Fill in the form of a new exhibit. One of a sealed seizure is sealed for the same readers."""
    from node.cli.commands.write.new import write_form  # not above: a handover needs no form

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
    seizure = target_of(session, id_) if id_ is not None and can_ask() else None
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
        raise UsageError("no exhibit waits for your unit here; all of them: hamkor evidence list")
    if rows:
        options += [_("register another")] if giving else []
        at = choose(_("Which exhibit?"), options if len(rows) == 1 else Unranked(options))
        if at < len(rows[:_SHOWN_MAX]):
            return str(rows[at]["id"])
    else:
        note(_("Your unit holds no exhibit of this seizure.") if seizure else _("Your unit holds no exhibit."))
    registered = register(session, seizure) if rows or agreed(_("Register one now?")) else None
    if not isinstance(registered, WriteResult):
        raise UsageError("nothing was handed over")
    print_ids(session, registered)
    return registered.ids[0].hex()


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
