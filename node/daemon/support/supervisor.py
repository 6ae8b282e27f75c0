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
_FRAMES_MAX: Final = 20  # the innermost frames of a traceback that are logged
_RECOVERED_S: Final = 60.0  # a service that has run this long since its restart counts as working


class Services:
    """Supervises the tasks of a node that can safely be restarted at any moment."""

    def __init__(self) -> None:
        self._failed: dict[str, tuple[str, float]] = {}  # by name: why it failed, and when it restarts

    async def keep_running(self, name: str, service: Callable[[], Awaitable[None]]) -> None:
        """Run a service until it returns. After an error, restart it with a growing delay."""
        failures = 0
        while True:
            try:
                return await service()
            except Exception as error:
                failures = failures + 1 if name in self.failures() else 0
                restart_s = trio.current_time() + retry_wait_s(failures)
                self._failed[name] = report_failure(name, error).told, restart_s
            await trio.sleep_until(restart_s)

    def failures(self) -> dict[str, str]:
        """Return the services that failed recently, each with the reason."""
        return {
            name: why for name, (why, again_s) in self._failed.items() if trio.current_time() < again_s + _RECOVERED_S
        }


def report_failure(part: str, error: Exception) -> HamkorError:
    """Log an error with its traceback, and return the error to show to a person.

    The text of an unexpected error is left out, because it may quote a record that is sealed or will be erased.
    """
    while isinstance(error, ExceptionGroup):
        error = error.exceptions[0]
    description = str(error) if isinstance(error, (HamkorError, OSError, ImportError)) else type(error).__name__
    calls = [f"{frame.f_code.co_filename}:{line}" for frame, line in walk_tb(error.__traceback__)]
    log.error("failed", extra={"in": part, "error": description, "calls": calls[-_FRAMES_MAX:]})
    if isinstance(error, HamkorError):
        return error
    if is_replaced():
        return LocalError(REPLACED)
    return LocalError(
        "the node had an unexpected error ({kind} in {part}) and is still running; see hamkor.log for details",
        kind=type(error).__name__,
        part=part,
    )
