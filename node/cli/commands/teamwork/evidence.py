"""`hamkor evidence`: exhibits and their handovers, confirmed by both sides."""

import argparse
from pathlib import Path
from typing import Any

from node.app.core.interaction import Unranked, can_ask, choose
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.teamwork.exhibits import evidence_give, evidence_take, register
from node.cli.commands.teamwork.boards import read_board
from node.cli.parsing.adapter import Adapter
from node.cli.parsing.arguments import Parser, Words, add_id_or_choice, add_signing, add_why, command, subcommands
from node.cli.terminal.output import red, room, say_row
from node.cli.views.gaps import tell_missing
from node.cli.views.news_lines import seal_text
from node.text.changes import difference_lines
from node.text.formatting import fit, masked_text, when, who_of
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The subcommands of `evidence`."""
    commands = subcommands(parser)
    commands.required = not can_ask()
    parser.description = f"{parser.description} {_('To register an exhibit: hamkor new evidence')}"
    parser.set_defaults(run=Adapter(evidence_menu), typed="evidence")
    if can_ask():
        parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))

    sub = command(
        commands,
        "give",
        evidence_give,
        _("hand an exhibit over; pending until it is taken"),
        "hamkor evidence give 3fa9c1d --to lab --seal 'A 004411' --mass 24350",
    )
    sub.add_argument("--to", required=not can_ask(), help=_("the unit or officer that takes it"))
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
    asks = can_ask()
    words: dict[str, Any] = {"nargs": "+", "action": Words} if asks else {"required": True}
    add_id_or_choice(parser)
    parser.add_argument("--seal", help=_("the seal's number, as you see it"), **words)
    parser.add_argument("--mass", metavar="GRAMS", help=_("net, as you weighed it"), **words)
    parser.set_defaults(fields=[])
    key = argparse.SUPPRESS if asks else None  # else it would undo `evidence --key FILE give`
    parser.add_argument("--key", metavar="FILE", type=Path, default=key, help=_("your key file (default: HAMKOR_KEY)"))
    add_signing(parser)


def evidence_menu(session: Session) -> int | WriteResult:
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
