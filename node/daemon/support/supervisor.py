"""Keeps an unforeseen error in one part of a node, or in one request, from ending the node."""

import logging
from collections.abc import Awaitable, Callable
from traceback import walk_tb
from typing import Final

import trio

from keys.errors import HamkorError, LocalError
from node.daemon.support.program_files import REPLACED, is_replaced
from node.system.clock import retry_wait_s

log = logging.getLogger("hamkor")
_CALLS_MAX: Final = 20  # of a traceback, the innermost
_SOUND_S: Final = 60.0  # a service that has run for so long works again


class Services:
    """The tasks of a node that can begin anew at any moment."""

    def __init__(self) -> None:
        self._failed: dict[str, tuple[str, float]] = {}  # by name: why, and when it begins anew

    async def keep_running(self, name: str, service: Callable[[], Awaitable[None]]) -> None:
        """Run a service until it returns; after an error it begins anew, after a pause that grows."""
        failures = 0
        while True:
            try:
                return await service()
            except Exception as error:
                failures = failures + 1 if name in self.failures() else 0
                again_s = trio.current_time() + retry_wait_s(failures)
                self._failed[name] = report_failure(name, error).told, again_s
            await trio.sleep_until(again_s)

    def failures(self) -> dict[str, str]:
        """The services that failed lately, and why."""
        return {name: why for name, (why, again_s) in self._failed.items() if trio.current_time() < again_s + _SOUND_S}


def report_failure(part: str, error: Exception) -> HamkorError:
    """Log an error and where it arose; returns what a person is told of it.

    The text of a foreign error is left out: it may quote a record that is sealed, or will be erased.
    """
    while isinstance(error, ExceptionGroup):
        error = error.exceptions[0]
    what = str(error) if isinstance(error, (HamkorError, OSError, ImportError)) else type(error).__name__
    calls = [f"{frame.f_code.co_filename}:{line}" for frame, line in walk_tb(error.__traceback__)]
    log.error("failed", extra={"in": part, "error": what, "calls": calls[-_CALLS_MAX:]})
    if isinstance(error, HamkorError):
        return error
    if is_replaced():
        return LocalError(REPLACED)
    return LocalError(
        "the node met an unforeseen error ({kind} in {part}) and goes on; hamkor.log has the details",
        kind=type(error).__name__,
        part=part,
    )
