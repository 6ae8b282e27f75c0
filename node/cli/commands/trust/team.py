"""`hamkor team`: name the agencies of a joint team. This decides who reads what your agency seals for that team."""

from pathlib import Path

from node.app.admin.units import plan_team, sign_team
from node.cli.parsing.arguments import Parser, add_agency_key, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """Declare the arguments of `team`."""
    runs(parser, team, "hamkor team imt-4 mia scc --key mia.key")
    parser.add_argument("unit")
    parser.add_argument("agency", nargs="+", help=_("all agencies of the team; replaces your agency's earlier list"))
    add_agency_key(parser, _("the agency's root key, or an admin's"))


def team(session: TerminalSession, *, unit: str, agency: list[str], key: Path) -> int:
    """Sign the list of a team's agencies. If that would undo answers, they are shown first."""
    plan = plan_team(session, key, unit, agency)
    if plan.present is not None and plan.is_needed:
        note(_("until now: {state}").format(state=", ".join(plan.present) or "–"))
    ids = sign_team(session, key, plan)
    if session.json:
        print_json({"ids": ids, "undone": plan.undone})
    elif not ids:
        say(_("{name} is already set up like this; nothing was signed").format(name=unit))
    else:
        message = _("{id}  when {agency} writes with --to {unit}, the readers are that team's members from: {agencies}")
        say(
            message.format(id=ids[0].hex()[:10], agency=plan.agency, unit=unit, agencies=", ".join(sorted(set(agency))))
        )
    return 0
