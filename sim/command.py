"""`hamkor sim`: run the simulated world from a seed, or from many, and check its invariants."""

import argparse
import json
import os
import sys
from collections import Counter
from dataclasses import asdict
from operator import attrgetter
from pathlib import Path
from time import perf_counter
from typing import TYPE_CHECKING, Final

from keys.errors import UsageError
from keys.paths import is_dir
from node.cli.terminal.progress import ProgressBar
from node.text.i18n import _
lazy from sim.exercise_scenario import scenario
lazy from sim.parallel import many
lazy from sim.plot import Plot
lazy from sim.scenario import draw, run_case, with_set
lazy from sim.shrink import shrink

if TYPE_CHECKING:  # the simulator is imported only when it runs, not for --help
    from sim.parallel import Done
    from sim.scenario import RunResult, Scenario

NODES_MAX: Final = 2000
HOURS_MAX: Final = 24 * 365
SEEDS_MAX: Final = 1_000_000
JOBS_MAX: Final = 256


def add(commands: "argparse._SubParsersAction[argparse.ArgumentParser]") -> None:
    """Add `hamkor sim` to the command line."""
    parser = commands.add_parser(
        "sim",
        help=_("simulate a network from a seed and check its invariants"),
        description=_("Simulate a network from one seed or from many, and check its invariants."),
        epilog="examples: hamkor sim --seed 7 --nodes 11 --hours 2; hamkor sim --seeds 1000 --nodes 12",
    )
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--seed", type=int, default=None, help=_("the one to play (default: 1)"))
    which.add_argument("--seeds", type=int, metavar="N", help=_("play so many, in parallel"))
    parser.add_argument("--from", dest="first", type=int, default=1, metavar="SEED", help=_("the first of --seeds"))
    parser.add_argument("--exercise", metavar="CASE", help=_("the teams, records and cuts of an exercise"))
    parser.add_argument("--nodes", type=int, help=_("default: 11, with --seeds 12"))
    time = parser.add_mutually_exclusive_group()
    time.add_argument("--hours", type=int, help=_("virtual time in which everything goes wrong (default: 2 hours)"))
    time.add_argument("--minutes", type=int, help=_("the same in minutes (default with --seeds: 20)"))
    parser.add_argument(
        "--set", action="append", default=[], metavar="NAME=VALUE", help=_("change the weather that the seed gives")
    )
    parser.add_argument("--shrink", action="store_true", help=_("make a failing case smaller while it fails"))
    parser.add_argument(
        "--plot", type=Path, metavar="FILE.png", help=_("draw convergence, traffic and lag of one seed")
    )
    parser.add_argument("--jobs", type=int, help=_("processes for --seeds (default: one for each core)"))
    parser.add_argument(
        "--limit", type=int, default=900, metavar="SECONDS", help=_("for one of --seeds (default: 900)")
    )
    parser.add_argument("--json", action="store_true", help=_("print JSON"))
    parser.set_defaults(run=run)


def run(args: argparse.Namespace) -> int:
    """Run one seed or many. Return 0 if no invariant was violated, 1 if one was, and 130 if interrupted before any."""
    _check_arguments(args)
    if args.exercise is not None:
        return _run_one_seed(with_set(scenario(args.exercise, 1 if args.seed is None else args.seed), args.set), args)
    several = args.seeds is not None
    nodes = args.nodes or (12 if several else 11)
    minutes = args.minutes or (args.hours * 60 if args.hours else 20 if several else 120)
    if not several:
        return _run_one_seed(with_set(draw(1 if args.seed is None else args.seed, nodes, minutes), args.set), args)
    cases = [with_set(draw(args.first + number, nodes, minutes), args.set) for number in range(args.seeds)]
    return _run_many_seeds(cases, args)


def _check_arguments(args: argparse.Namespace) -> None:
    """Raise UsageError for an option that is out of range or does not go with another."""
    for name, least, most in (
        ("nodes", 2, NODES_MAX),
        ("hours", 1, HOURS_MAX),
        ("minutes", 1, 60 * HOURS_MAX),
        ("seeds", 1, SEEDS_MAX),
        ("jobs", 1, JOBS_MAX),
        ("limit", 1, 7 * 86400),
    ):
        value = getattr(args, name)
        if value is not None and not least <= value <= most:
            raise UsageError(
                "--{name} is from {least} to {most}, not {value}", name=name, least=least, most=most, value=value
            )
    sizes = (args.seeds, args.nodes, args.hours, args.minutes)
    if args.exercise is not None and (args.shrink or any(size is not None for size in sizes)):
        raise UsageError("--exercise plays one seed, with the teams and the time that the case has")
    if args.plot is not None and args.seeds is not None:
        raise UsageError("--plot draws one seed: say --seed")
    if args.plot is not None and args.plot.suffix.lower() != ".png":
        raise UsageError("--plot writes PNG: {name} should end in .png", name=args.plot.name)
    if args.plot is not None and not is_dir(args.plot.absolute().parent):
        raise UsageError("--plot: there is no folder {parent}", parent=args.plot.parent)


# -- one seed ---------------------------------------------------------------------------------------


def _run_one_seed(case: "Scenario", args: argparse.Namespace) -> int:
    """Run one scenario, print its result, and return 1 if an invariant was violated, else 0."""
    plot = None
    if args.plot is not None:
        plot = Plot(case)
    bar = ProgressBar(_("virtual minutes"))
    started = perf_counter()
    try:
        if plot is None:
            outcome = run_case(case, bar.count)
        else:
            outcome = run_case(case, bar.count, plot.watch, plot.every_s)
    finally:
        bar.clear()
    seconds = perf_counter() - started
    if plot is not None:
        plot.save(args.plot, outcome)
    if args.json:
        report = asdict(outcome) | {"seconds": round(seconds, 2), "again": case.line()}
        sys.stdout.write(json.dumps(report, sort_keys=True) + "\n")
        if outcome.violations:
            sys.stderr.write(f"again: {case.line()}\n")
    else:
        _print_result(case, outcome, seconds)
    if outcome.violations and args.shrink:
        _shrink_and_print(case)
    return 1 if outcome.violations else 0


def _print_result(case: "Scenario", outcome: "RunResult", seconds: float) -> None:
    out = sys.stdout.write
    out(f"seed {case.seed}: {case.nodes} nodes, {case.minutes} virtual minutes, {outcome.forks} forked logs\n")
    out(f"faults: {_format_fault_counts(outcome.faults)}\n")
    out(f"{outcome.entries} entries, {outcome.steps} steps in {seconds:.1f} s; all held the same")
    out(f" {outcome.settled_s} virtual s after the faults stopped\n" if outcome.converged else " never\n")
    out(f"digest {outcome.digest}\n")
    if not outcome.violations:
        out("all nodes hold the same; nothing that must hold was broken\n")
        return
    out("what happened last, in virtual time:\n")
    for line in outcome.trace:
        out(f"  {line}\n")
    for violation in outcome.violations:
        out(f"VIOLATION {violation}\n")
    out(f"again: {case.line()}\n")


def _format_fault_counts(faults: dict[str, int]) -> str:
    return ", ".join(f"{name} {count:,}" for name, count in sorted(faults.items())) or "none"


def _shrink_and_print(case: "Scenario") -> None:
    """Print the smallest failing scenario that can be found. Ctrl-C ends the search with the smallest so far."""
    smallest, runs = case, 0

    def play(smaller: "Scenario") -> tuple[list[str], int]:
        nonlocal runs
        runs += 1
        outcome = run_case(smaller)
        return outcome.violations, outcome.broken_minute

    def report_smaller(smaller: "Scenario") -> None:
        nonlocal smallest
        smallest = smaller
        sys.stderr.write(f"run {runs}, still fails: {smaller.line()}\n")

    try:
        shrink(case, play, report_smaller)
    except KeyboardInterrupt:
        sys.stderr.write("interrupted\n")
    sys.stdout.write(f"smallest: {smallest.line()}\n")


# -- many seeds -------------------------------------------------------------------------------------


def _run_many_seeds(cases: "list[Scenario]", args: argparse.Namespace) -> int:
    """Run scenarios in parallel, print their summary, and return the exit status as `run` describes it."""
    results: list[Done] = []
    failed = 0
    interrupted = False
    bar = ProgressBar(_("seeds"))
    started = perf_counter()
    try:
        for done in many(cases, args.jobs or len(os.sched_getaffinity(0)), args.limit):
            results.append(done)
            if done.violations:
                failed += 1
                bar.say(f"seed {done.case.seed}: {done.violations[0]}")
            bar.count(len(results), len(cases), f", {failed} failed")
    except KeyboardInterrupt:
        interrupted = True
    finally:
        bar.clear()
    results.sort(key=lambda done: done.case.seed)
    totals = summary(results, len(cases), perf_counter() - started)
    if args.json:
        sys.stdout.write(json.dumps(totals, sort_keys=True) + "\n")
    else:
        _print_summary(totals)
    first = next((done.case for done in results if done.violations and done.outcome is not None), None)
    if args.shrink and first is not None and not interrupted:
        _shrink_and_print(first)
    return 1 if failed else 130 if interrupted else 0


def summary(results: "list[Done]", asked: int, seconds: float) -> dict[str, object]:
    """Return the totals and failures of many seeds, as `--json` prints them. `asked` is how many were to be run."""
    outcomes = [done.outcome for done in results if done.outcome is not None]
    faults: Counter[str] = Counter()
    for outcome in outcomes:
        faults.update(outcome.faults)
    slowest = max(
        (result for result in outcomes if result.converged), key=lambda result: result.settled_s, default=None
    )
    totals = {name: sum(map(attrgetter(name), outcomes)) for name in ("entries", "steps", "forks", "crashes")}
    unused_faults = sorted(name for name, count in faults.items() if not count)
    failures = [
        {"seed": done.case.seed, "violations": done.violations, "again": done.case.line()}
        for done in results
        if done.violations
    ]
    return {
        "asked": asked,
        "done": len(results),
        "seconds": round(seconds, 1),
        "seeds_per_s": round(len(results) / seconds, 2) if seconds else 0.0,
        **totals,
        "faults": dict(sorted(faults.items())),
        "never": unused_faults,
        "slowest": None if slowest is None else {"seed": slowest.seed, "settled_s": slowest.settled_s},
        "failed": failures,
    }


def _print_summary(sums: "dict[str, object]") -> None:
    out = sys.stdout.write
    out(f"{sums['done']} of {sums['asked']} seeds in {sums['seconds']} s, {sums['seeds_per_s']} a second\n")
    out(f"{sums['entries']:,} entries, {sums['steps']:,} steps, {sums['crashes']:,} crashes, {sums['forks']:,} forks\n")
    faults, never, slowest, failed = sums["faults"], sums["never"], sums["slowest"], sums["failed"]
    assert isinstance(faults, dict) and isinstance(never, list) and isinstance(failed, list)  # noqa: PT018
    out(f"faults: {_format_fault_counts(faults)}\n")
    if never:
        out(f"NEVER HAPPENED: {', '.join(never)}\n")
    if isinstance(slowest, dict):
        out(f"slowest to come together: seed {slowest['seed']}, {slowest['settled_s']} virtual s\n")
    for failure in failed:
        out(f"FAILED seed {failure['seed']}\n")
        for violation in failure["violations"]:
            out(f"  {violation}\n")
        out(f"  again: {failure['again']}\n")
    out("nothing that must hold was broken\n" if not failed else f"{len(failed)} seeds failed\n")
