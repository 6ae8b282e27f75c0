"""`hamkor unit`: name a joint team and the regions it covers."""

from pathlib import Path

from node.app.admin.units import name_unit, plan_unit
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _
from protocol.acts import Unit


def declare(parser: Parser) -> None:
    """Declare the arguments of `unit`."""
    runs(parser, unit, "hamkor unit imt-4 --title 'Mobile Team 4' --region UZ-SU --region UZ-QA --key mia.key")
    parser.add_argument("unit")
    parser.add_argument("--title", help=_("default: the present title"))
    parser.add_argument(
        "--region",
        action="append",
        default=[],
        metavar="CODE",
        help=_("a name or a code, such as Buxoro or UZ-SU, or none (default: the present regions)"),
    )
    parser.add_argument("--key", metavar="FILE", type=Path, required=True)
    add_signing(parser)


def unit(session: TerminalSession, *, unit: str, title: str | None, region: list[str], key: Path) -> int:
    """Give a unit its title and regions. What is not given stays, and nothing is signed unless something changes."""
    act, present = plan_unit(session, key, unit, title, [] if region == ["none"] else region or None)
    if present is not None and act != present:
        note(_("until now: {state}").format(state=f"{present.title}; {_format_regions(present)}"))
    ids = [] if act == present else name_unit(session, key, act)
    if session.json:
        print_json({"ids": ids})
    elif ids:
        message = _("{id}  unit {unit} covers {regions}")
        say(message.format(id=ids[0].hex()[:10], unit=unit, regions=_format_regions(act)))
    else:
        say(_("{name} is already set up like this; nothing was signed").format(name=unit))
    return 0


def _format_regions(act: Unit) -> str:
    return ", ".join(act.regions) or _("no region")
