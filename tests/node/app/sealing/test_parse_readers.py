"""Whom a name after `--to` means."""

import pytest

from keys.errors import UsageError
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import evaluate
from ledger.compartments.people import People, people
from node.app.sealing.parse_readers import readers_named
from protocol.acts import Certify, encode_act
from protocol.compartment import Grantee
from protocol.entry import Place, open_row, sign_row
from sim.vectors.fixtures.vector_cast import NETWORK, ROOTS, founded, seeded

SCC = ROOTS["scc"].public


def certified(*ones: tuple[str, str, str, str]) -> People:
    """(agency, rank, name, unit) of each."""
    places = {agency: Place(root.public, 0, None) for agency, root in ROOTS.items()}
    acts = []
    for agency, rank, name, unit in ones:
        said = encode_act(Certify(seeded(f"{agency} {rank} {name}").public, rank, name, agency, unit, ()))
        entry = open_row(sign_row(ROOTS[agency], NETWORK, places[agency], kind="act", body=said, time_ms=1),
                         places[agency])  # fmt: skip
        places[agency] = entry.after
        acts.append(ActEntry(entry.id, entry.key, entry.seq, (), entry.body))
    return people(evaluate(founded().charter, acts), acts)


def test_headquarters_are_the_agency_where_its_people_have_no_unit() -> None:
    who = certified(("scc", "node", "scc-hq", ""), ("scc", "officer", "Saidova", ""), ("mia", "node", "scc-post", ""))
    assert readers_named(who, "scc-hq") == readers_named(who, "unit scc-hq") == [Grantee(SCC)]
    assert seeded("scc node scc-hq").public in who.of(Grantee(SCC))
    for unknown in ("scc-hw", "scc-post"):  # a slip; and a name that another agency gave to its own node
        with pytest.raises(UsageError, match="scc-hq"):
            readers_named(who, unknown)


def test_headquarters_with_people_of_their_own_are_those() -> None:
    who = certified(("scc", "node", "scc-hq", "scc-hq"), ("scc", "officer", "Saidova", "scc-hq"))
    assert readers_named(who, "scc-hq") == [Grantee(SCC, "scc-hq")]


def test_nobody_puts_their_own_people_among_the_readers_of_another_agencys_unit() -> None:
    stranger = ("mia", "officer", "Begona", "scc-hq")
    who = certified(("scc", "node", "scc-hq", ""), ("scc", "officer", "Tosheva", "scc-hq"), stranger)
    assert readers_named(who, "scc-hq") == [Grantee(SCC, "scc-hq")]
    alone = certified(("scc", "node", "scc-hq", ""), ("scc", "officer", "Tosheva", ""), stranger)
    assert readers_named(alone, "scc-hq") == [Grantee(SCC)]
