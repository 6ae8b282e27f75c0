"""Links so thin that a first sync takes minutes: everything arrives, and what is urgent does not wait for it."""

from collections.abc import Callable

import pytest

from node.engine.backlog import BacklogEstimate
from sim.machines.stage import MINUTE, SECOND, Machine, Weather
from sim.world import World

pytestmark = pytest.mark.sim
THIN = Weather(delay_ms=300, bytes_per_s=1200, write_every_s=10**7)  # 9.6 kbit/s


def wait(world: World, until: Callable[[], bool]) -> int:
    """Let time pass until something is so; how many seconds."""
    began_ns = world.now_ns
    while not until():
        world.run(world.now_ns + SECOND)
        assert world.now_ns < began_ns + 30 * MINUTE
    return (world.now_ns - began_ns) // SECOND


def write(world: World, machine: Machine) -> None:
    """Have an officer there write, and wait until that is on the disk."""
    entries = machine.ledger.entries
    world.writers._write(machine)
    wait(world, lambda: machine.ledger.entries > entries)


@pytest.mark.medium
def test_what_is_written_during_a_first_sync_is_there_within_seconds() -> None:
    """It once waited for all that had been asked for before it: a minute here, five with more."""
    world = World(5, 2, THIN)
    here, there = world.machines
    world.run(MINUTE)
    world.links.cut_off(frozenset({0}))
    for _ in range(400):
        write(world, here)
    here.officers = there.officers[:]  # somebody else writes now
    log, behind, began_ns = here.officers[0].public, here.ledger.entries, world.now_ns
    world.links.heal()
    wait(world, lambda: there.ledger.entries > 100)
    waits = []
    while there.ledger.entries < behind:
        write(world, here)
        size = here.ledger.heads.get(log).size
        waits.append(wait(world, lambda size=size: there.ledger.heads.get(log).size >= size))
    assert len(waits) > 3
    assert max(waits) < 10
    assert (world.now_ns - began_ns) // SECOND > 60


@pytest.mark.medium
def test_a_node_knows_how_long_the_rest_takes_and_that_it_lacks_it_while_the_link_is_dark() -> None:
    world = World(5, 2, THIN)
    here, there = world.machines
    world.run(MINUTE)
    world.links.cut_off(frozenset({0}))
    for _ in range(400):
        write(world, here)
    assert there.engine.backlog.rest(world.now_ns) is None
    world.links.heal()
    wait(world, lambda: there.ledger.entries > 200)
    world.links.cut_off(frozenset({0}))
    world.run(world.now_ns + 5 * SECOND)
    missing = BacklogEstimate(here.ledger.entries - there.ledger.entries, None, is_linked=False)
    assert there.engine.backlog.rest(world.now_ns) == missing
    world.run(world.now_ns + 600 * MINUTE)
    assert there.engine.backlog.rest(world.now_ns) == missing
    world.links.heal()
    wait(world, lambda: there.ledger.entries > 450)
    rest = there.engine.backlog.rest(world.now_ns)
    assert rest is not None
    assert rest.entries == here.ledger.entries - there.ledger.entries
    assert rest.seconds == pytest.approx(wait(world, lambda: there.ledger.entries == here.ledger.entries), rel=0.3)
    assert there.engine.backlog.rest(world.now_ns) is None
