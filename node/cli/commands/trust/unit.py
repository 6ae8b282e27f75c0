"""`hamkor unit`: name a joint team and the regions it covers."""

from pathlib import Path

from node.app.admin.units import name_unit
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import print_json, say
from node.text.i18n import _
from protocol.acts import Unit


def declare(parser: Parser) -> None:
    """Declare the arguments of `unit`."""
    runs(parser, unit, "hamkor unit imt-4 --title 'Mobile Team 4' --region UZ-SU --region UZ-QA --key mia.key")
    parser.add_argument("unit")
    parser.add_argument("--title", required=True)
    parser.add_argument("--region", action="append", default=[], metavar="CODE", help=_("ISO 3166-2, such as UZ-SU"))
    parser.add_argument("--key", metavar="FILE", type=Path, required=True)
    add_signing(parser)


def unit(session: Session, *, unit: str, title: str, region: list[str], key: Path) -> int:
    """Sign the act that gives a unit its title and regions."""
    ids = name_unit(session, key, Unit(unit, title, tuple(sorted(set(region)))))
    if session.json:
        print_json({"ids": ids})
    else:
        message = _("{id}  unit {unit} covers {regions}")
        say(message.format(id=ids[0].hex()[:10], unit=unit, regions=", ".join(region) or _("no region")))
    return 0
