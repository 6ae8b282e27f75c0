"""The laws hold for the handover of a case, after a random history of careless steps by three agencies.

The history is played once for each protection. Law 6 is in `test_protection_law.py`.
"""

import random
import re

import pytest

import hamkor
from tests.support.sealed_town import PASSPHRASE, Town
from tests.support.sealed_town import town as town

PROTECTIONS = ("", "handling.tlp=AMBER", "--to scc-hq,sss-hq", "handling.tlp=RED --to Tosheva,Umarov")
UNITS = {"Karimov": "mia-hq", "Tosheva": "scc-hq", "Umarov": "sss-hq"}
MOVES = (  # each officer's usual steps, and two that are not theirs
    ("Karimov", "step {first} transfer to=scc-hq reason=inquiry"),
    ("Karimov", "step {first} transfer to=sss-hq reason=inquiry"),
    ("Karimov", "step {first} recall"),
    *((name, f"step {{first}} {step}") for name in ("Tosheva", "Umarov") for step in ("takeover", "reject")),
    ("Tosheva", "retract {second} mistake"),
    ("Tosheva", "step {first} recall"),
    ("Karimov", "step {first} takeover"),
)


def read_handover(first: str, at: str = "mia-hq") -> dict:
    client = hamkor.Client(at, key="Karimov.key", passphrase=PASSPHRASE)  # which needs no purpose
    return client.get(first).get("handover", {"transfers": [], "continued_by": []})


def outline(handover: dict) -> list[tuple]:
    """Return a handover without its ids and times, and with each writer's unit."""
    return [
        (transfer["to"], transfer["state"], sorted((row["step"], row["author"]["unit"]) for row in transfer["answers"]))
        for transfer in handover["transfers"]
    ]


def play(town: Town, protection: str, moves: list[tuple[str, str]]) -> tuple[str, list[tuple]]:
    """Return the case's id, and the exit status and the handover after each move."""
    first = town.json(f"add case title=Burgut {protection} --yes", "Karimov")["ids"][0]
    outcomes, before = [], read_handover(first)
    for officer, line in moves:
        continuing = before["continued_by"]
        if "{second}" in line and not (continuing and before["transfers"][-1]["to"] == UNITS[officer]):
            continue
        status, out, err = town.run(line.format(first=first, second="".join(continuing)), officer)
        after = read_handover(first)
        # Law 3: a command changes the handover exactly if it says that it has signed something.
        assert (after != before) == bool(re.match("[0-9a-f]{10}", out)), (line, out, err)
        outcomes.append((status, outline(after)))
        before = after
    return first, outcomes


@pytest.mark.slow
@pytest.mark.parametrize("seed", [pytest.param(1, marks=pytest.mark.medium), 2, 3, 4])
def test_handover_is_the_same_whatever_its_protection_its_node_and_later_events(town: Town, seed: int) -> None:
    draw = random.Random(seed)
    moves = [MOVES[0], *draw.choices(MOVES, k=4), draw.choice(MOVES[:2]), *draw.choices(MOVES[2:8], k=2)]
    moves.append(("Tosheva", "step {first} reject"))  # in case the first transfer still waits
    played = [play(town, protection, moves) for protection in PROTECTIONS]
    assert all(outcomes == played[0][1] for _first, outcomes in played), "law 5"
    assert any(transfer[2] for transfer in played[0][1][-1][1]), "no transfer was answered, so this shows little"

    expected = {first: read_handover(first) for first, _outcomes in played}
    town.carry("mia-hq", "scc-hq")
    assert {first: read_handover(first, "scc-hq") for first in expected} == expected, "law 4"

    remarks = [town.json(f"comment {first} seen", "Karimov")["ids"][0] for first in expected]
    for key in ("Karimov", "mia"):
        town.ok(f"erase {' '.join(remarks)} --reason court --yes", key)
    assert {first: read_handover(first) for first in expected} == expected, "law 2"

    town.ok("revoke Tosheva --reason left --yes --allow void", "scc")
    assert [outline(read_handover(first)) for first in expected] == [*map(outline, expected.values())], "law 1"
