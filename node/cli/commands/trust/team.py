"""`hamkor team`: name the agencies of a joint team. This decides who reads what your agency seals for that team."""

from collections.abc import Mapping
from pathlib import Path

from keys.errors import UsageError
from ledger.authority.units import owner_of
from ledger.compartments.people import People
from node.app.core.input_errors import as_usage_error
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import print_json, say
from node.client import open_node
from node.client.sealed_access import fetch, team_words
from node.text.i18n import _
from protocol.team import encode_team
from protocol.team import team as make_team


def declare(parser: Parser) -> None:
    """Declare the arguments of `team`."""
    runs(parser, team, "hamkor team imt-4 mia scc --key mia.key")
    parser.add_argument("unit")
    parser.add_argument("agency", nargs="+", help=_("all agencies of the team; replaces your agency's earlier list"))
    parser.add_argument(
        "--key", metavar="FILE", type=Path, required=True, help=_("the agency's root key, or an admin's")
    )
    add_signing(parser)


def team(session: Session, *, unit: str, agency: list[str], key: Path) -> int:
    """Sign the list of a team's agencies. It replaces this agency's earlier lists for that team."""
    home = session.home
    owner = session.key_owner(key, "agency", "admin")
    with open_node(home) as node:
        sealed = fetch(home, node)
        people = sealed.held.people
        root_keys = {code: people.member(code) for code in agency}
        _check_members(people, root_keys)
        unit_agency = owner_of(unit, people.authority.agencies)
        if unit_agency is not None and set(agency) != {unit_agency}:
            raise UsageError(
                "{unit} belongs to {agency} alone; the name of a joint team must not begin with an agency's code",
                unit=unit,
                agency=unit_agency,
            )
        earlier_ids = [earlier.id for earlier in team_words(sealed, node, owner.public).get(unit, ())]
        with as_usage_error():
            body = encode_team(make_team(unit, [root for root in root_keys.values() if root is not None], earlier_ids))
        signer, _owner = session.unlock(key, "agency", "admin", signs="team", node=node)
        ids = session.sign(node, signer, key, "team", [("team", body, ())])
    if session.json:
        print_json({"ids": ids})
    else:
        message = _("{id}  when {agency} writes with --to {unit}, the readers are that team's members from: {agencies}")
        say(message.format(id=ids[0].hex()[:10], agency=owner.agency, unit=unit, agencies=", ".join(sorted(root_keys))))
    return 0


def _check_members(people: People, root_keys: Mapping[str, object]) -> None:
    """Raise UsageError if an agency has no root key, because it is not a member of the council."""
    unknown = [code for code, key in root_keys.items() if key is None]
    if unknown:
        raise UsageError(
            "the council has no member {name}; its members are: {names}",
            name=", ".join(unknown),
            names=", ".join(sorted(people.authority.council.members)),
        )
