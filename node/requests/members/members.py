"""Answers requests about keys, nodes and agencies."""

from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.causal_past import read
from ledger.entries.eraser import find_ordered_texts
from ledger.entries.ledger import Ledger
from ledger.entries.versions import lacking
from node.api.calls.members import (
    AgenciesRequest,
    CannotRequest,
    KeyStanding,
    OutdatedNode,
    TeamsRequest,
    UnitRow,
    UnitsRequest,
    WhoRequest,
)
from node.requests.core.key_lookup import standings_named
from node.requests.core.rows import author_row, standing_row
from node.requests.core.sources import Handlers, Sources
from node.requests.members.teams import teams_view, units_view
from protocol.acts import Certify


def who(sources: Sources, request: WhoRequest) -> list[list[KeyStanding]]:
    """Return the certificate chain of each matching key, from that key up to the charter.

    A key whose chain is no longer valid has the rank "uncertified", and its chain is that key alone.
    """
    ledger, folded = sources.ledger, request.name.casefold()
    chains = [
        [standing_row(ledger, link) for link in ledger.authority.chain(standing.key)]
        for standing in standings_named(ledger.authority, request.name)
    ]
    if chains and chains[0][0]["key"] == folded:  # every command of an officer asks so for their own certificate
        if request.history:
            _add_history(ledger, PublicKey(bytes.fromhex(folded)), chains[0][0])
        return chains
    certificates = {act.subject: act for entry in ledger.acts if isinstance(act := read(entry), Certify)}
    for key, act in sorted(certificates.items()):
        is_match = key.hex().startswith(folded) or folded in act.name.casefold()
        if is_match and ledger.authority.of(key) is None:
            row = standing_row(ledger, Standing(key, "uncertified", act.name, act.agency, act.unit, act.roles))
            chains.append([{**row, "name": act.name, "agency": act.agency, "unit": act.unit}])
    return chains


def _add_history(ledger: Ledger, key: PublicKey, row: KeyStanding) -> None:
    postings, log = ledger.postings, ledger.log(key)
    right = postings.careers.replacements(key, postings.corrections).values()
    row["corrections"] = sorted({certificate.act.hex() for certificate in right if certificate.act})
    with ledger.storage.read() as view:
        row["orders"] = [] if log is None else [text.hex() for text in find_ordered_texts(view, log)]


def cannot(sources: Sources, request: CannotRequest) -> list[OutdatedNode]:
    """Return the nodes that lack a capability (SPEC.md 4.5), among those at which the request's keys read."""
    outdated = lacking(sources.ledger, request.can, set(map(PublicKey, request.keys)), sources.programs())
    return [
        {**author_row(sources.ledger.authority, key), "program": version.program}
        for key, version in outdated.items()
        if key != sources.me  # this node runs this program, whether or not its log says so yet
    ]


def units(sources: Sources, request: UnitsRequest) -> list[UnitRow]:
    return units_view(sources.ledger, former=request.former)


def agencies(sources: Sources, _request: AgenciesRequest) -> dict[str, str]:
    standings = sources.ledger.authority.standings.values()
    return {standing.agency: standing.name for standing in standings if standing.rank == "agency"}


HANDLERS: Handlers = [
    WhoRequest.answered_by(who),
    AgenciesRequest.answered_by(agencies),
    TeamsRequest.answered_by(lambda sources, _: teams_view(sources.ledger)),
    UnitsRequest.answered_by(units),
    CannotRequest.answered_by(cannot),
]
