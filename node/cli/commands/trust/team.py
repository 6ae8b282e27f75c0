"""`hamkor team`: name the agencies of a joint team, for your agency's use of --to."""

from collections.abc import Mapping
from pathlib import Path

from keys.errors import UsageError
from ledger.compartments.people import People
from node.app.core.input_errors import misuse
from node.app.core.session import Session
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import print_json, say
from node.client import open_node
from node.client.sealed_access import fetch, team_words
from node.text.i18n import _
from protocol.team import encode_team
from protocol.team import team as made


def declare(parser: Parser) -> None:
    """The arguments of `team`."""
    runs(parser, team, "hamkor team imt-4 mia scc --key mia.key")
    parser.add_argument("unit")
    parser.add_argument("agency", nargs="+", help=_("all of them; it replaces what your agency said before"))
    parser.add_argument(
        "--key", metavar="FILE", type=Path, required=True, help=_("the agency's root key, or an admin's")
    )
    add_signing(parser)


def team(session: Session, *, unit: str, agency: list[str], key: Path) -> int:
    """`team`: sign the list of a team's agencies. It replaces this agency's earlier lists for that team."""
    home = session.home
    signer, owner = session.unlock(key, "agency", "admin")
    with open_node(home) as node:
        sealed = fetch(home, node)
        who = sealed.held.people
        named = {code: who.member(code) for code in agency}
        _check(who, named)
        before = [said.id for said in team_words(sealed, node, signer.public).get(unit, ())]
        with misuse():
            body = encode_team(made(unit, [root for root in named.values() if root is not None], before))
        ids = session.sign(node, signer, key, "team", [("team", body, ())])
    if session.json:
        print_json({"ids": ids})
    else:
        means = _("{id}  when people of {agency} write with --to {unit}, the readers are its people from: {agencies}")
        say(means.format(id=ids[0].hex()[:10], agency=owner.agency, unit=unit, agencies=", ".join(sorted(named))))
    return 0


def _check(who: People, named: Mapping[str, object]) -> None:
    unknown = [code for code, key in named.items() if key is None]
    if unknown:
        raise UsageError(
            "no member of the council is called {name}; its members are: {names}",
            name=", ".join(unknown),
            names=", ".join(sorted(who.authority.council.members)),
        )
