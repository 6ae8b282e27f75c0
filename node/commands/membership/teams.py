"""`hamkor team`: whom an agency means when it writes to a joint team. `who.py` shows it."""

import argparse
from collections.abc import Mapping

from keys.errors import UsageError
from ledger.compartments.people import People
from node.client import open_node, write
from node.client.sealed_access import fetch, team_words
from node.i18n import _
from node.render import print_json, say
from node.session import home_of, misuse, unlock
from protocol.team import encode_team
from protocol.team import team as made


def team(args: argparse.Namespace) -> int:
    """`team`: sign of which agencies a team is made; it replaces all that the agency has said of it so far."""
    home = home_of(args)
    signer, owner = unlock(args, args.key, "agency", "admin")
    with open_node(home) as node:
        sealed = fetch(home, node)
        who = sealed.held.people
        named = {code: who.member(code) for code in args.agency}
        _check(who, named)
        before = [said.id for said in team_words(sealed, node, signer.public).get(args.unit, ())]
        with misuse():
            body = encode_team(made(args.unit, [key for key in named.values() if key is not None], before))
        ids = write(node, signer, args.key, "team", [("team", body, ())], clock_is_right=args.clock_is_right)
    if args.json:
        print_json({"ids": ids})
    else:
        means = _("{id}  whoever of {agency} writes to {unit} with --to means the people there of: {agencies}")
        say(means.format(id=ids[0].hex()[:10], agency=owner.agency, unit=args.unit, agencies=", ".join(sorted(named))))
    return 0


def _check(who: People, named: Mapping[str, object]) -> None:
    unknown = [code for code, key in named.items() if key is None]
    if unknown:
        raise UsageError(
            _("no member of the council is called {name}; its members are: {names}").format(
                name=", ".join(unknown), names=", ".join(sorted(who.authority.council.members)))
        )  # fmt: skip
