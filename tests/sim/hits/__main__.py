"""Run seeds one after another, and print the totals. Exit with 1 if a hit was missed or invented."""

import argparse
import sys
from collections import Counter
from time import process_time

from tests.sim.hits.seeds import play_hits


def main() -> int:
    """Run the seeds and return the exit status.

    A failing seed is named at once; a single seed prints its whole trace.
    """
    parser = argparse.ArgumentParser(prog="python -m tests.sim.hits", description=__doc__)
    parser.add_argument("--seeds", type=int, default=1, metavar="N")
    parser.add_argument("--from", dest="first", type=int, default=1, metavar="SEED")
    parser.add_argument("--engine", action="store_true", help="sealed entries over real engines and ledgers")
    args, counts, failed = parser.parse_args(), Counter[str](), 0
    for seed in range(args.first, args.first + args.seeds):
        run = play_hits(seed, engine=args.engine)
        counts.update(run.counts)
        failed += bool(run.violations)
        lines = (
            [*run.trace, *run.violations]
            if args.seeds == 1
            else [f"seed {seed}: {violation}" for violation in run.violations[:1]]
        )
        sys.stdout.writelines(f"{line}\n" for line in lines)
        sys.stdout.flush()
    sys.stdout.write(", ".join(f"{name} {count:,}" for name, count in sorted(counts.items())) + "\n")
    verdict = f"{failed} failed; play one alone with --from SEED" if failed else "no hit was missed, and none invented"
    sys.stdout.write(f"{args.seeds} seeds in {process_time():.0f} s of processor time: {verdict}\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
