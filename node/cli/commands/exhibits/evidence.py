"""`hamkor evidence`: exhibits and their handovers, confirmed by both sides."""

import argparse
from functools import partial
from pathlib import Path
from typing import Any

from node.api.calls.exhibits import CustodyAnswer, CustodyMove, CustodyRequest, ExhibitRow
from node.api.row_duties import pending_gives
from node.app.case_contents.exhibit_condition import condition_in, last_condition
from node.app.core.interaction import QuestionKind, Unranked, can_ask, choose
from node.app.core.results import WriteResult
from node.app.exhibits.exhibits import (
    answer_warnings,
    begin_calling_off,
    begin_taking,
    call_off_exhibit_handover,
    closing_warnings,
    describe_corrections,
    describe_holder,
    find_held_exhibit,
    give_exhibit,
    give_warnings,
    move_warnings,
    opening_warnings,
    quote_comments,
    quote_remarks,
    take_exhibit,
)
from node.cli.commands.boards import ShortList, add_all, is_shortened, option_fields, print_board
from node.cli.commands.exhibits.exhibit_questions import (
    ask_condition,
    ask_receiver,
    choose_exhibit,
    choose_exhibit_handover,
    register_exhibit,
    split_trailing_id,
)
from node.cli.commands.exhibits.exhibit_results import (
    add_account_arguments,
    add_claims,
    add_result_arguments,
    describe_drug_differences,
    evidence_record,
    evidence_result,
    print_statements,
    read_claims,
)
from node.cli.parsing.adapter import Adapter
from node.cli.parsing.arguments import (
    Parser,
    Words,
    add_id_or_choice,
    add_signing,
    add_why,
    add_yes,
    command,
    subcommands,
)
from node.cli.terminal.output import hanging_lines, note, say_lines, say_row, terminal_width
from node.cli.terminal.prompt import needed
from node.cli.terminal.row_lines import warning_lines
from node.cli.terminal.session import TerminalSession
from node.system.clock import wall_ms
from node.text.formatting import fit, masked_text, when, who_of
from node.text.holder_statements import list_statement_alarms, list_statements, list_statements_at
from node.text.i18n import _
from node.text.record_state import state_sentences
from node.text.summaries import with_protections
from protocol import list_limits


def declare(parser: Parser) -> None:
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
        _("hand over an exhibit; pending until the receiver takes it"),
        "hamkor evidence give 3fa9c1d --to lab --outside --seal 'A 004411' --mass 24350",
    )
    sub.add_argument("--to", required=not can_ask(), help=_("the unit or officer that takes it"))
    sub.add_argument("--outside", action="store_true", help=_("the receiver is outside the network, and cannot sign"))
    sub.add_argument("--reason")
    _add_condition(sub)

    sub = command(
        commands,
        "take",
        evidence_take,
        _("accept an exhibit that was handed over"),
        "hamkor evidence take 3fa9c1d --seal 'A 004411' --mass 24348",
    )
    sub.add_argument("--remark")
    sub.add_argument("--reclaim", action="store_true", help=_("undo a handover that was written for your unit"))
    _add_condition(sub)

    sub = command(
        commands,
        "withdraw",
        evidence_withdraw,
        _("withdraw a handover that has not been taken"),
        "hamkor evidence withdraw 3fa9c1d --reason 'the wrong unit'",
    )
    _add_reason(sub)

    sub = command(
        commands,
        "decline",
        evidence_decline,
        _("decline an exhibit that was handed over"),
        "hamkor evidence decline 3fa9c1d --reason 'the seal is broken'",
    )
    _add_reason(sub)

    sub = command(
        commands,
        "result",
        evidence_result,
        _("report what a laboratory has found in an exhibit"),
        "hamkor evidence result 3fa9c1d --substance heroin --left 995 --used 5 --report X-1717",
    )
    add_result_arguments(sub)
    _add_key(sub)

    sub = command(
        commands,
        "record",
        evidence_record,
        _("record that an exhibit came back, was resealed, sampled, weighed or dried, or is lost or gone"),
        "hamkor evidence record 3fa9c1d --what destroyed --seal 'A 004411' --mass 995 --document 17/2026",
    )
    add_account_arguments(sub)
    _add_key(sub)

    sub = command(commands, "list", evidence_list, _("list exhibits and their handovers"), "hamkor evidence list")
    add_all(sub)
    add_why(sub)


def _add_condition(parser: argparse.ArgumentParser) -> None:
    """Add the arguments that both sides of a handover have. At a terminal they are optional, and are asked for."""
    is_interactive = can_ask()
    options: dict[str, Any] = {"nargs": "+", "action": Words} if is_interactive else {"required": True}
    add_id_or_choice(parser)
    parser.add_argument("--seal", help=_("the seal number, as you see it"), **options)
    options.pop("required", None)  # a thing that has never been weighed needs none
    parser.add_argument("--mass", metavar="GRAMS", help=_("the net mass, as you weighed it"), **options)
    add_claims(parser)
    parser.set_defaults(fields=[])
    _add_key(parser)


def _add_reason(parser: argparse.ArgumentParser) -> None:
    """Add the arguments of the commands that call off a handover."""
    add_id_or_choice(parser)
    parser.add_argument("--reason", required=not can_ask(), help=_("why; it stays in the chain of custody"))
    _add_key(parser)


def _add_key(parser: argparse.ArgumentParser) -> None:
    key = argparse.SUPPRESS if can_ask() else None  # None would undo `evidence --key FILE give`
    parser.add_argument("--key", metavar="FILE", type=Path, default=key, help=_("your key file (default: HAMKOR_KEY)"))
    add_signing(parser)
    add_yes(parser)


def evidence_menu(session: TerminalSession) -> int | WriteResult:
    """Ask what the officer wants to do. This is `evidence` alone at a terminal."""
    options = (_("register an exhibit"), _("hand over an exhibit"), _("accept an exhibit"), _("show the list"))
    calling_off = (_("withdraw a handover"), _("decline an exhibit"))
    stating = (_("report a laboratory result"), _("record what has happened to an exhibit"))
    match choose(_("What do you want to do?"), Unranked((*options, *calling_off, *stating))):
        case 0:
            return register_exhibit(session)
        case 1:
            return evidence_give(session, id_=None, to=None, reason=None, seal=None, mass=None, fields=[])
        case 2:
            return evidence_take(session, id_=None, remark=None, seal=None, mass=None, fields=[])
        case 3:
            return evidence_list(session)
        case 4:
            return evidence_withdraw(session, id_=None, reason=None)
        case 5:
            return evidence_decline(session, id_=None, reason=None)
        case 6:
            return evidence_result(session)
        case _:
            return evidence_record(session)


def evidence_give(
    session: TerminalSession,
    *,
    id_: str | None,
    to: str | None,
    reason: str | None,
    seal: str | None,
    mass: str | None,
    fields: list[str],
    analysed: str | None = None,
    kept: str | None = None,
    dried: str | None = None,
    outside: bool = False,
) -> WriteResult:
    """Hand an exhibit over. If anything had to be asked for, show a summary before signing."""
    if outside:
        session.allowed |= {QuestionKind.ADDRESSEE}
    id_, seal, mass = split_trailing_id(session, id_, seal, mass)
    is_incomplete = can_ask() and None in (id_, to, seal, mass)
    exhibit = find_held_exhibit(session, choose_exhibit(session, id_, giving=True))
    receiver = ask_receiver(session) if to is None else to
    condition = ask_condition(
        session, seal, mass, exhibit.last_condition, needs_mass=bool(exhibit.last_condition.mass_g)
    )
    more_fields = option_fields(fields, reason=reason, **read_claims(session, analysed, kept, dried))
    return give_exhibit(session, exhibit, condition, to=receiver, fields=more_fields, must_confirm=is_incomplete)


def evidence_take(
    session: TerminalSession,
    *,
    id_: str | None,
    remark: str | None,
    seal: str | None,
    mass: str | None,
    fields: list[str],
    reclaim: bool = False,
    analysed: str | None = None,
    kept: str | None = None,
    dried: str | None = None,
) -> WriteResult:
    """Take an exhibit over. No defaults are offered: the receiver must read the seal and weigh it themselves."""
    id_, seal, mass = split_trailing_id(session, id_, seal, mass)
    handover = begin_taking(session, choose_exhibit(session, id_, giving=False), reclaims=reclaim)
    if not reclaim and can_ask() and None in (seal, mass):
        message = _("{who} is handing the exhibit to {unit}. Check the seal number and weigh the exhibit yourself.")
        note(message.format(who=who_of(handover.give), unit=handover.give.get("to", "-")))
    condition = ask_condition(session, seal, mass, needs_mass=handover.give.get("net_mass_g") is not None)
    more_fields = option_fields(fields, remark=remark, **read_claims(session, analysed, kept, dried))
    return take_exhibit(session, handover, condition, more_fields)


def evidence_withdraw(session: TerminalSession, *, id_: str | None, reason: str | None) -> WriteResult:
    return _call_off(session, id_, "recall", reason)


def evidence_decline(session: TerminalSession, *, id_: str | None, reason: str | None) -> WriteResult:
    return _call_off(session, id_, "reject", reason)


def _call_off(session: TerminalSession, id_: str | None, step: str, reason: str | None) -> WriteResult:
    handover = begin_calling_off(session, id_ or choose_exhibit_handover(session, step), step)
    if handover is not None and reason is None:
        reason = needed(_("Why?"))
    return call_off_exhibit_handover(session, handover, reason or "")


def evidence_list(session: TerminalSession, *, all_: bool = False) -> int:
    """List the exhibits with all their handovers. Exit with 1 if there is none."""
    print_rows = partial(_print_exhibits, session)
    if not is_shortened(session, all_=all_):
        return print_board(session, CustodyRequest(), print_rows)
    short = ShortList("hamkor evidence list --all", _urgency_of)
    return print_board(
        session,
        CustodyRequest(settled_max=list_limits.BOARD_ROWS, open_max=list_limits.BOARD_CANDIDATES),
        print_rows,
        short,
    )


def _urgency_of(exhibit: ExhibitRow) -> int | None:
    """Put the exhibits that wait to be taken before those with a handover that went wrong."""
    if pending_gives(exhibit):
        return 0
    if exhibit.get("missing_steps") or any(map(list_statement_alarms, list_statements(exhibit))):
        return 1
    return 1 if describe_corrections(exhibit) or any(map(move_warnings, exhibit.get("moves") or ())) else None


def _print_exhibits(session: TerminalSession, board: CustodyAnswer) -> None:
    offers = describe_drug_differences(session, board["rows"])
    for exhibit in board["rows"]:
        if exhibit.get("masked"):
            say_row(f"{exhibit['short']}  {masked_text(exhibit)}")
            continue
        if exhibit.get("text_state"):
            say_row(f"{exhibit['short']}  {masked_text(exhibit)}; {describe_holder(exhibit)}")
            continue
        start = f"{exhibit['short']}  {with_protections(exhibit, str(exhibit['exhibit_no']))}  "
        condition = last_condition(exhibit).text
        width = max(12, terminal_width() - len(start) - len(condition) - 2)
        say_row(f"{start}{fit(str(exhibit['object']), width)}  {condition}")
        say_lines(warning_lines(state_sentences(exhibit, wall_ms()), 4))
        say_lines(warning_lines(opening_warnings(exhibit), 4))
        if "gone" in exhibit or not any(move["take"] for move in exhibit["moves"]):  # or the last taker is named below
            say_row(f"    {describe_holder(exhibit)}")
        for move in exhibit["moves"]:
            say_lines(warning_lines(describe_corrections(exhibit, move["give"]["id"]), 4))
            print_statements(list_statements_at(exhibit, move["give"]["id"], is_before=True))
            _print_move(move)
            print_statements(list_statements_at(exhibit, move["give"]["id"]))
        print_statements(list_statements_at(exhibit, ""))
        say_lines(warning_lines(offers.get(exhibit["id"], ()), 4))
        say_lines(warning_lines(closing_warnings(exhibit), 4))
        for comment in quote_comments(exhibit):
            say_lines(hanging_lines(" " * 4, comment, 8))


def _print_move(move: CustodyMove) -> None:
    """Print both sides of a handover, and under each in red what is wrong there."""
    give, take = move["give"], move["take"]
    for side, verb, warnings in ((give, _("given"), give_warnings(move)), (take, _("taken"), answer_warnings(move))):
        if side is not None:
            action = _("given to {unit}").format(unit=side["to"]) if "to" in side else verb
            condition = condition_in(side).text
            say_row(f"    {side['short']}  {when(side['time_ms'])}  {action}  {who_of(side)}  {condition}")
            for remark in quote_remarks(side):
                say_lines(hanging_lines(" " * 8, remark, 8))
        say_lines(warning_lines(warnings, 8))
