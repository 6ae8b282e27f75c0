"""Schedules the events of a case in a simulated world."""

from functools import partial

from protocol.body import encode_record
from sim.exercise.case import Case, Inject, Move, spoken_in
from sim.exercise.command import case_of
from sim.machines.stage import MS, Machine
from sim.world import World


def planned(case: Case) -> list[tuple[int, Inject | Move]]:
    """Return (ms since the start, event) for each event, assuming that every expectation is met at the last moment."""
    times: dict[str, int] = {}
    unplanned = list(case.events())
    while unplanned:
        newly_planned = [
            (time, event) for event in unplanned if (time := _planned_time(case, event, times)) is not None
        ]
        for time, event in newly_planned:
            times[event.name] = time
            times |= {
                expectation.name: time + expectation.within_ms
                for expectation in case.expected
                if expectation.of == event.name
            }
        if not newly_planned:  # they wait for what a search finds
            times |= {event.name: case.lasts_ms // 2 for event in unplanned}
            break
        unplanned = [event for event in unplanned if event.name not in times]
    return sorted(((times[event.name], event) for event in case.events()), key=lambda item: (item[0], item[1].name))


def _planned_time(case: Case, event: Inject | Move, times: dict[str, int]) -> int | None:
    """Return an event's time given the `times` planned so far, or None if it depends on one that is not planned."""
    when = event.when
    if when.at_ms is not None:
        return when.at_ms + when.wait_ms
    wanted = (
        [when.upon]
        if when.upon
        else [expectation.name for expectation in case.expected if expectation.of == when.answered]
    )
    if when.found or not all(name in times for name in [*wanted, *([when.answered] if when.answered else [])]):
        return None
    since = max(times[name] for name in [*wanted, when.answered] if name in times) + when.wait_ms
    return since if when.latest_ms is None else min(since, when.latest_ms)


def schedule(name: str, world: World) -> None:
    """Schedule the link cuts and records of the case `name` in a fresh simulated world."""
    case, _raw = case_of(name)
    units = [team.unit for team in case.teams]
    cut: frozenset[int] = frozenset()
    for time_ms, event in planned(case):
        if isinstance(event, Inject):
            changed = (cut | {units.index(unit) for unit in event.cut}) - {units.index(unit) for unit in event.back}
            if changed != cut:
                cut = changed
                world.at(time_ms * MS, partial(world.links.cut_off, cut))
        elif event.do == "add":
            machine = world.machines[units.index(event.officer.partition("@")[2])]
            body = encode_record(event.type, spoken_in(event.fields, "en"))
            world.at(time_ms * MS, partial(_write, world, machine, body))


def _write(world: World, machine: Machine, body: bytes) -> None:
    """Make the machine's first officer write a record, if the machine runs and the officer may write."""
    officer = machine.officers[0]
    if machine.alive and machine.ledger.authority.may_write(officer.public):
        world.writers.ask(machine, officer, lambda: [("record", body, ())])
