"""Runs many seeds in worker processes. A crash or hang there is a failure that names its seed.

    for done in many(cases, jobs=2, limit_s=600): ...

Processes are spawned, so nothing of the parent's state comes into a run, and a run gives the same in any of them.
"""

import signal
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from multiprocessing import get_context
from multiprocessing.connection import Connection, wait
from multiprocessing.context import SpawnProcess
from time import perf_counter
from typing import Final

from sim.scenario import RunResult, Scenario, run_case

type Work = Callable[[Scenario], RunResult]
STARTS_WITHIN_S: Final = 60.0  # time for a process to start, which does not count against its first case
_ERROR_CHARS_MAX: Final = 300


@dataclass(frozen=True, slots=True)
class Done:
    """A scenario's result or, if its process died or ran out of time, the reason in `failure`."""

    case: Scenario
    outcome: RunResult | None
    seconds: float
    failure: str = ""

    @property
    def violations(self) -> list[str]:
        """The violations, one sentence each."""
        return [self.failure] if self.outcome is None else self.outcome.violations


@dataclass(slots=True)
class _Worker:
    process: SpawnProcess
    pipe: "Connection[Scenario, tuple[RunResult | None, str] | None]"
    case: Scenario
    since: float  # when its time began, by perf_counter


def many(cases: Sequence[Scenario], jobs: int, limit_s: float, work: Work = run_case) -> Iterator[Done]:
    """Play the cases, in the order in which they get done. Leaving the loop early ends the processes.

    limit_s: the wall time that one case may take. work: what a process does with a case; a function by name.
    """
    waiting = deque(cases)
    workers: list[_Worker] = []
    try:
        while waiting or workers:
            while waiting and len(workers) < jobs:
                workers.append(_start_worker(waiting.popleft(), work))
            left_s = max(0.0, min(worker.since for worker in workers) + limit_s - perf_counter())
            ready = wait([worker.pipe for worker in workers], left_s)
            for worker in list(workers):
                done = _collect_result(worker, limit_s, ready=worker.pipe in ready)
                if done is None:
                    continue
                yield done
                if done.failure or not waiting:
                    workers.remove(worker)
                    _kill_worker(worker)
                else:
                    worker.case, worker.since = waiting.popleft(), perf_counter()
                    worker.pipe.send(worker.case)
    finally:
        for worker in workers:
            _kill_worker(worker)


def _start_worker(case: Scenario, work: Work) -> _Worker:
    """Start a worker process and send it its first scenario."""
    context = get_context("spawn")
    parent_end, child_end = context.Pipe()
    process = context.Process(target=_serve, args=(child_end, work), daemon=True)
    process.start()
    child_end.close()
    parent_end.send(case)
    return _Worker(process, parent_end, case, perf_counter() + STARTS_WITHIN_S)


def _kill_worker(worker: _Worker) -> None:
    worker.pipe.close()
    worker.process.kill()
    worker.process.join()


def _collect_result(worker: _Worker, limit_s: float, *, ready: bool) -> Done | None:
    """Return a worker's result or failure, or None if it is still working. A dead worker's pipe is `ready` too."""
    seconds = max(0.0, perf_counter() - worker.since)
    if ready:
        try:
            answer = worker.pipe.recv()
            if answer is None:  # it has started
                worker.since = perf_counter()
                return None
            outcome, failure = answer
        except EOFError, ConnectionError:
            worker.process.join()
            outcome, failure = None, f"its process died (exit status {worker.process.exitcode})"
        return Done(worker.case, outcome, seconds, failure)
    if seconds > limit_s:
        return Done(worker.case, None, seconds, f"it was not done after {limit_s:.0f} s; --limit gives it more")
    return None


def _serve(pipe: "Connection[tuple[RunResult | None, str] | None, Scenario]", work: Work) -> None:
    """Run the scenarios that arrive on the pipe until the parent is gone. The parent handles Ctrl-C."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    pipe.send(None)
    while True:
        try:
            case = pipe.recv()
        except EOFError, ConnectionError:
            return
        try:
            answer: tuple[RunResult | None, str] = (work(case), "")
        except Exception as error:  # any exception from the engine is a finding
            answer = (None, f"{type(error).__name__}: {error}"[:_ERROR_CHARS_MAX])
        pipe.send(answer)
