"""Requests about keys, nodes, units and teams."""

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.compartments.teams import entries
from ledger.entries.causal_past import read
from ledger.entries.versions import lacking
from ledger.records.view import author_view, standing_view
from node.api.arguments import LIMIT_MAX, Request, ids_in, text_in
from node.requests.views.key_lookup import standings_named
from node.requests.views.sources import Sources
from node.requests.views.teams import teams_view, units_view
from protocol.acts import Certify
from protocol.codec import Value


def who(sources: Sources, request: Request) -> Value:
    """The certificate chain of a key or name, from it up to the charter, and what became of each key.

    A key whose chain does not hold any longer is "uncertified"; its chain is that key alone.
    """
    name = text_in(request, "name")
    authority = sources.ledger.authority
    chains: list[Value] = []
    for standing in standings_named(authority, name)[:LIMIT_MAX]:
        chain: list[Value] = []
        chain += [standing_view(sources.ledger, step) for step in authority.chain(standing.key)]
        chains.append(chain)
    fallen = {act.subject: act for entry in sources.ledger.acts if isinstance(act := read(entry), Certify)}
    for key, act in sorted(fallen.items()):
        named = key.hex().startswith(name.casefold()) or name.casefold() in act.name.casefold()
        if named and authority.of(key) is None and len(chains) < LIMIT_MAX:
            gone = Standing(key, "uncertified", act.name, act.agency, act.unit, act.roles)
            known = ("name", "agency", "unit")
            chains.append([standing_view(sources.ledger, gone) | {word: getattr(act, word) for word in known}])
    return chains


def cannot(sources: Sources, request: Request) -> Value:
    """The nodes that lack the capability in "can" (SPEC.md 4.5), among those where these "keys" read."""
    keys = set(map(PublicKey, ids_in(request, "keys")))
    found = lacking(sources.ledger, text_in(request, "can"), keys, sources.programs())
    return [  # this node runs this program, whether it has said so yet or not
        author_view(sources.ledger.authority, key) | {"program": one.program}
        for key, one in found.items()
        if key != sources.me
    ]


def agencies(sources: Sources, _: Request) -> Value:
    """The title of each agency, by its code."""
    return {one.agency: one.name for one in sources.ledger.authority.standings.values() if one.rank == "agency"}


def teams(sources: Sources, _: Request) -> Value:
    """The joint teams."""
    return teams_view(sources.ledger)


def desks(sources: Sources, _: Request) -> Value:
    """Header, signature and body of each entry by which an agency names its desk."""
    return [[entry.header, entry.signature, entry.body] for entry in entries(sources.ledger, "desk")]


def units(sources: Sources, _: Request) -> Value:
    """The units."""
    return units_view(sources.ledger)
