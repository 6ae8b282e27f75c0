"""Checks the audit's stretches on all cores: one process per core, forked at the first stretch.

Python's own work on an entry holds the interpreter lock, so threads would not help. Forked processes start in
milliseconds, with everything loaded. They receive what to check, and touch nothing that the parent has open.
"""

import gc
import os
import signal
from collections import deque
from collections.abc import Iterable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor
from concurrent.futures.process import BrokenProcessPool
from itertools import chain, islice
from multiprocessing import get_context, parent_process
from threading import Thread
from typing import Final

from keys.errors import LocalError
from ledger.audit.stretch import Checker, Result, Task, one_by_one

_INLINE_TASKS_MAX: Final = 4  # this many tasks or fewer are not worth a process
_TASKS_AHEAD: Final = 3  # tasks queued in advance for each process, which bounds the memory
_checker: Checker | None = None  # set in the worker processes


def on_all_cores(checker: Checker, tasks: Iterable[Task]) -> Iterator[tuple[Task, Result]]:
    """Check the tasks in parallel, and yield each with its result in order. Raises LocalError if a worker is killed."""
    source = iter(tasks)
    first = list(islice(source, _INLINE_TASKS_MAX + 1))
    cores = len(os.sched_getaffinity(0))
    pool = _create_pool(checker, cores) if len(first) > _INLINE_TASKS_MAX and cores > 1 else None
    if pool is None:
        yield from one_by_one(checker, chain(first, source))
        return
    gc.freeze()  # so that garbage collection does not copy shared pages
    with pool:
        waiting: deque[tuple[Task, Future[Result]]] = deque()
        try:
            for task in chain(first, source):
                waiting.append((task, pool.submit(_check, task)))
                if len(waiting) > _TASKS_AHEAD * cores:
                    yield _next_result(waiting)
            while waiting:
                yield _next_result(waiting)
        finally:
            pool.shutdown(wait=False, cancel_futures=True)
            gc.unfreeze()


def _create_pool(checker: Checker, cores: int) -> ProcessPoolExecutor | None:
    """Return a pool of workers, or None if the machine lacks shared memory for its locks, as in many containers."""
    try:
        return ProcessPoolExecutor(cores, get_context("fork"), _init_worker, (checker,))
    except OSError, NotImplementedError:
        return None


def _next_result(waiting: "deque[tuple[Task, Future[Result]]]") -> tuple[Task, Result]:
    task, future = waiting.popleft()
    try:
        return task, future.result()
    except BrokenProcessPool:
        raise LocalError(
            "a process that checks signatures was killed; check that there is enough memory, and try again"
        ) from None


def _init_worker(checker: Checker) -> None:
    """Set up a worker process. It ignores Ctrl-C, which the parent handles."""
    global _checker  # set once per process, not sent with each task
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    gc.disable()  # there are no cycles in what a check leaves behind
    _checker = checker
    Thread(target=_end_with_parent, daemon=True).start()


def _end_with_parent() -> None:
    """End this worker when the audit is killed. It would wait forever, and keep the audit's temporary files open."""
    parent = parent_process()
    assert parent is not None
    parent.join()
    os._exit(1)


def _check(task: Task) -> Result:
    assert _checker is not None
    return _checker(task)
