"""`hamkor evidence`: exhibits and their handovers, confirmed by both sides."""

import argparse
from pathlib import Path
from typing import Any

from keys.errors import UsageError
from node.change_text import difference_lines
from node.cli.adapter import Adapter
from node.cli.arguments import Parser, Words, add_id_or_choice, add_signing, add_why, at_terminal, command, subcommands
from node.clock import wall_ms
from node.commands.records.custody import check_holder, moves_of
from node.commands.records.fit_to_type import fill_step
from node.commands.records.write import target_of, tell_readers, write_step
from node.commands.teamwork.boards import given_values, read_board
from node.commands.teamwork.exhibit_questions import (
    ask_mass,
    ask_receiver,
    ask_seal,
    chosen_exhibit,
    last_seen,
    register,
    split_id,
)
from node.commands.teamwork.news_lines import seal_text
from node.i18n import _
from node.render import alarm, fit, masked_text, note, red, room, say_row, when, who_of
from node.session import Session
from node.session.answers import tell_missing
from node.session.prompt import Unranked, agreed, can_ask, choose
from node.values import amount_text


def declare(parser: Parser) -> None:
    """The subcommands of `evidence`."""
    commands = subcommands(parser)
    commands.required = not at_terminal()
    parser.description = f"{parser.description} {_('To register an exhibit: hamkor new evidence')}"
    parser.set_defaults(run=Adapter(evidence_menu), typed="evidence")
    if at_terminal():
        parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))

    sub = command(
        commands,
        "give",
        evidence_give,
        _("hand an exhibit over; pending until it is taken"),
        "hamkor evidence give 3fa9c1d --to lab --seal 'A 004411' --mass 24350",
    )
    sub.add_argument("--to", required=not at_terminal(), help=_("the unit or officer that takes it"))
    sub.add_argument("--reason")
    _add_side(sub)

    sub = command(
        commands,
        "take",
        evidence_take,
        _("take over what was given"),
        "hamkor evidence take 3fa9c1d --seal 'A 004411' --mass 24348",
    )
    sub.add_argument("--remark")
    _add_side(sub)

    sub = command(commands, "list", evidence_list, _("exhibits and every move"), "hamkor evidence list")
    add_why(sub)


def _add_side(parser: argparse.ArgumentParser) -> None:
    """What both sides of a handover state. At a terminal, what is left out is asked for."""
    asks = at_terminal()
    words: dict[str, Any] = {"nargs": "+", "action": Words} if asks else {"required": True}
    add_id_or_choice(parser)
    parser.add_argument("--seal", help=_("the seal's number, as you see it"), **words)
    parser.add_argument("--mass", metavar="GRAMS", help=_("net, as you weighed it"), **words)
    parser.set_defaults(fields=[])
    key = argparse.SUPPRESS if asks else None  # else it would undo `evidence --key FILE give`
    parser.add_argument("--key", metavar="FILE", type=Path, default=key, help=_("your key file (default: HAMKOR_KEY)"))
    add_signing(parser)


def evidence_menu(session: Session) -> int:
    """`evidence` alone, at a terminal."""
    options = (_("register an exhibit"), _("hand one over"), _("take one over"), _("list them"))
    match choose(_("What do you want to do?"), Unranked(options)):
        case 0:
            return register(session)
        case 1:
            return evidence_give(session, id_=None, to=None, reason=None, seal=None, mass=None, fields=[])
        case 2:
            return evidence_take(session, id_=None, remark=None, seal=None, mass=None, fields=[])
        case _:
            return evidence_list(session)


def evidence_give(
    session: Session,
    *,
    id_: str | None,
    to: str | None,
    reason: str | None,
    seal: str | None,
    mass: str | None,
    fields: list[str],
) -> int:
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
            return 1
    values = given_values(fields, to=to, seal_no=seal, net_mass_g=mass, reason=reason)
    return write_step(session, target, "give", values)


def evidence_take(
    session: Session, *, id_: str | None, remark: str | None, seal: str | None, mass: str | None, fields: list[str]
) -> int:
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
            return 1
    elif can_ask() and not session.json:
        agree = _("Seal and mass agree with what was given: {seal}, {mass}")
        note(agree.format(seal=give["seal_no"], mass=amount_text(str(give["net_mass_g"]), "g")))
    return write_step(session, target, "take", values)


def evidence_list(session: Session) -> int:
    """`evidence list`: exhibits and every move. Exit 1 when there is none."""
    answer, rows = read_board(session, "custody")
    if session.json:
        return 0 if answer["rows"] else 1
    for row in rows:
        if row.get("masked"):
            say_row(f"{row['short']}  {masked_text(row)}")
            continue
        sealed = seal_text(row)
        start = f"{row['short']}  {row['exhibit_no']}  "
        say_row(start + fit(str(row["object"]), max(12, room() - len(start) - len(sealed) - 2)) + "  " + sealed)
        for move in row["moves"]:
            for side, name in ((move["give"], _("given")), (move["take"], _("taken"))):
                if side is None:
                    say_row("        " + red(_("pending: not taken yet")))
                    continue
                to = f" → {side['to']}" if "to" in side else ""
                say_row(f"    {side['short']}  {when(side['time_ms'])}  {name}{to}  {who_of(side)}  {seal_text(side)}")
            for line in difference_lines(move["give"], move["take"]) if move["take"] else ():
                say_row("        " + red(line))
    tell_missing(answer.get("not_heard") if rows else None)
    return 0 if rows else 1
