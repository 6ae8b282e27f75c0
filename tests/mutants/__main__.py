"""Plant one fault at a time, and list those that no test notices. Exits with 1 if there are any."""

import hashlib
import os
import sys
from argparse import ArgumentParser
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from tests.mutants.loader import install, list_files_of_areas, list_guarded_files
from tests.mutants.runner import MutantRunner
from tests.mutants.slips import list_changed_lines


def read_harmless():
    """Return (file, mutant's name) for each mutant that is listed with the check that makes it harmless."""
    file, listed = "", set()
    for path in sorted(Path(__file__).with_name("harmless").glob("*.txt")):
        for line in path.read_text().splitlines():
            if line.startswith("["):
                file = line.strip("[]")
            elif line and not line.startswith(("#", " ")):
                listed.add((file, line))
    return listed


def parse_options():
    parser = ArgumentParser(prog="make mutants", description=__doc__)
    parser.add_argument("files", nargs="*", help="source files or folders; by default all that have mutants")
    parser.add_argument("--only", choices=("guards", "omissions"))
    parser.add_argument("--since", metavar="COMMIT", help="plant ordinary slips in the lines that changed since then")
    parser.add_argument("--skip", type=int, default=0, help="leave out the mutants of an earlier sample of this size")
    parser.add_argument("--sample", type=int, help="try only this many mutants")
    parser.add_argument("--seed", type=int, default=1, help="of the sample")
    parser.add_argument("--tests", nargs="+", default=[], help="by default those of `make test`")
    parser.add_argument("--again", type=Path, help="try only the survivors that an earlier run printed into this file")
    parser.add_argument(
        "--traces",
        type=Path,
        help="a folder that spares later runs the first pass over unchanged tests; it serves runs on the same "
        "source files or on fewer, until those change",
    )
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--seconds", type=float, default=10, help="of processor time for one mutant's tests")
    options = parser.parse_args()
    known = []
    if options.only != "omissions":
        known += list_guarded_files()
    if options.only != "guards":
        known += list_files_of_areas()
    options.changed_lines = list_changed_lines(options.since) if options.since else {}
    known = options.changed_lines if options.since else known
    options.files = {file for file in known if file.startswith(tuple(options.files or [""]))}
    if not options.files:
        parser.error("these files have no mutants; see GUARDED and AREAS in tests/mutants")
    return options


def choose_mutants(mutants, harmless, options):
    """Return the numbers of the mutants to try. A sample keeps its other members when the source changes."""
    chosen = {(mutant.file, mutant.name): number for number, mutant in enumerate(mutants)}
    pairs = chosen.keys() - harmless
    if options.since:
        pairs = {pair for pair in pairs if mutants[chosen[pair]].line in options.changed_lines[pair[0]]}
    if options.only:
        pairs = {pair for pair in pairs if mutants[chosen[pair]].is_omission == (options.only == "omissions")}
    if options.again:
        lines = options.again.read_text().splitlines()
        pairs &= {(line.partition(":")[0], line.partition("  ")[2]) for line in lines}
    shuffled = sorted(pairs, key=lambda pair: hashlib.sha256(f"{options.seed} {pair}".encode()).digest())
    return [chosen[pair] for pair in shuffled[options.skip :][: options.sample]]


def main():
    options = parse_options()
    switches = install(options.files, options.changed_lines)
    harmless = {pair for pair in read_harmless() if pair[0] in options.files}
    numbers = choose_mutants(switches.mutants, harmless, options)
    with TemporaryDirectory(prefix="hk-") as name:
        folder = Path(name)
        traces = options.traces or folder / "traces"
        traces.mkdir(parents=True, exist_ok=True)
        runner = MutantRunner(switches, numbers, folder, traces, jobs=options.jobs, seconds=options.seconds)
        arguments = ["-p", "no:cacheprovider", "-q", "--no-header", "--tb=no", "--hypothesis-profile=unshrunk"]
        if pytest.main([*arguments, *options.tests], [runner]):
            return 2
    survivors = [number for number in sorted(numbers) if not runner.verdicts[number]]
    stale = [] if options.since else sorted(harmless - {(mutant.file, mutant.name) for mutant in switches.mutants})
    lines = ["", *(f"left out, because it fails as it is: {test}" for test in runner.failing)]
    for title, is_tripped in (
        ("No test trips these:", False),
        ("Tests trip these, and pass with the fault:", True),
    ):
        mutants = [str(switches.mutants[number]) for number in survivors if bool(runner.tests[number]) == is_tripped]
        lines += [title, *mutants] if mutants else []
    lines += (f"listed as harmless, but gone: {file} {name}" for file, name in stale)
    caught = len(numbers) - len(survivors)
    lines.append(f"tried: {len(numbers)}; caught: {caught}; survived: {len(survivors)}; harmless: {len(harmless)}")
    sys.stdout.write("\n".join(lines) + "\n")
    return int(bool(survivors or stale))


if __name__ == "__main__":
    sys.exit(main())
