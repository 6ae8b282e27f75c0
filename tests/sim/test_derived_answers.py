"""After forks, revocations, erasures and crashes, an honest index is never accused, and all digests are equal."""

from contextlib import closing
from dataclasses import replace

import pytest

from ledger.entries.closed_texts import find_wrongly_closed
from ledger.entries.ledger import create
from ledger.entries.readmission import readmit
from ledger.search.sqlite.index_check import find_damage, find_differences
from ledger.search.state_digest import compute_digest
from node.home.derived import build_index
from sim.machines.disk import MemoryStorage
from sim.scenario import draw, run_case

pytestmark = pytest.mark.slow


def follow(path, ledger):
    with closing(build_index(path, ledger, lambda *_: None)) as index:
        return compute_digest(ledger, index)


MARKS = {seed: [pytest.mark.medium] for seed in (6, 10, 12)}  # in 12, a fork's branch is displaced


@pytest.mark.parametrize("seed", [pytest.param(seed, marks=MARKS.get(seed, ())) for seed in range(1, 13)])
def test_indexes_that_followed_a_simulation_agree_with_derived_ones(seed, tmp_path):
    case, worlds = draw(seed, 4, 8), []
    erasing = {"erase_every_s": 60} if seed % 2 else {}
    weather = replace(case.weather, edit_every_s=8, restore_every_s=0, replace_every_s=0, **erasing)

    def update_indexes(world):
        worlds[:] = [world]
        for machine in (machine for machine in world.machines if machine.alive):
            build_index(tmp_path / f"{machine.number}.db", machine.ledger, lambda *_: None).close()

    result = run_case(replace(case, weather=weather), watch=update_indexes, watch_every_s=20)
    assert result.converged
    digests = set()
    for machine in worlds[0].machines:
        found, derived, readmitted = (tmp_path / f"{machine.number}{end}.db" for end in ("", "-derived", "-anew"))
        digests |= {follow(found, machine.ledger), follow(derived, machine.ledger)}
        assert (find_damage(derived, found), set(find_differences(derived, found))) == ("", set())
        assert find_wrongly_closed(machine.ledger) == []
        anew = create(MemoryStorage(), machine.ledger.charter_file)
        with machine.ledger.storage.read() as view:
            anew.apply(readmit(view, anew, lambda *_: None))
        assert anew.root() == machine.ledger.root()
        digests.add(follow(readmitted, anew))
    assert len(digests) == 1
    assert digests.pop().records > 0
