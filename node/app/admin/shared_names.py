"""Warns before a certificate uses a name that already means something else in the network."""

from collections.abc import Iterator, Sequence

from ledger.authority.evaluate import Authority, Standing
from node.text.i18n import _
from node.text.notices import Notice
from protocol.acts import Certify


def warn_of_shared_names(authority: Authority, acts: Sequence[Certify]) -> list[Notice]:
    """Return the warnings about the names of units and nodes in these certificates, each once."""
    live = [standing for standing in authority.standings.values() if standing.ended is None]
    texts = (text for act in acts for text in (*_describe_unit(authority, live, act), *_describe_node(live, act)))
    return [Notice(text, is_alarm=True) for text in dict.fromkeys(texts)]


def _describe_unit(authority: Authority, live: Sequence[Standing], act: Certify) -> Iterator[str]:
    """A unit is nothing but its name, so whoever uses another agency's name joins that unit."""
    if not act.unit:
        return
    standings = authority.standings.values()
    agencies = {standing.agency for standing in standings if authority.unit_under(standing) == act.unit}
    if agencies and act.agency not in agencies:
        text = _(
            "So far only {agencies} uses the unit {unit}. It becomes a joint team, whose members all sign for its "
            "exhibits and answer for it. For a unit of your own, call it {own}."
        )
        yield text.format(agencies=", ".join(sorted(agencies)), unit=act.unit, own=f"{act.agency}-{act.unit}")
    for node in live if not agencies else ():
        if node.rank == "node" and node.name == act.unit and node.key != act.subject:
            text = _("{name} is so far the name of a node of {agency}, and of no unit. That node serves {unit}.")
            yield text.format(name=node.name, agency=node.agency, unit=node.unit or "-")


def _describe_node(live: Sequence[Standing], act: Certify) -> Iterator[str]:
    for node in live if act.rank == "node" else ():
        if node.rank == "node" and node.name.casefold() == act.name.casefold() and node.agency != act.agency:
            yield _("{agency} has a node called {name} too.").format(agency=node.agency, name=node.name)
