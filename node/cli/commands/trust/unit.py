"""`hamkor unit`: name a joint team and the regions it covers."""

from pathlib import Path

from keys.errors import UsageError
from ledger.authority.units import owner_of
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import print_json, say
from node.client import open_node
from node.client.sealed_access import fetch_people
from node.text.i18n import _
from protocol.acts import Unit, encode_act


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
    with as_usage_error():
        body = encode_act(Unit(unit, title, tuple(sorted(set(region)))))
    home = session.home
    owner = session.key_owner(key, "agency", "admin")
    with open_node(home) as node:
        unit_agency = owner_of(unit, fetch_people(home.charter(), node).authority.agencies)
        if unit_agency not in (None, owner.agency):
            raise UsageError(
                "{unit} belongs to {agency}, so only {agency} can set its title and regions",
                unit=unit,
                agency=unit_agency,
            )
        signer, _owner = session.unlock(key, "agency", "admin", signs="act", node=node)
        ids = session.sign(node, signer, key, "act", [("act", body, ())])
    if session.json:
        print_json({"ids": ids})
    else:
        message = _("{id}  unit {unit} covers {regions}")
        say(message.format(id=ids[0].hex()[:10], unit=unit, regions=", ".join(region) or _("no region")))
    return 0
