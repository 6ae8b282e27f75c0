"""Remembers who keeps asking with a program of another release, so that `status` can say so.

Such a program may outlive its refusal unseen: a camera then goes on with the last list of wanted plates that it got.
"""

import logging
from typing import Final, NamedTuple

from node.api.calls.status import RefusedProgram
from node.daemon.control.access import Caller

log = logging.getLogger("hamkor")
_SHOWN_NS_MIN: Final = 15 * 10**9  # after the last refusal; a program that follows the node asks four times a second
_PAUSE_NS_MAX: Final = 900 * 10**9  # a script that runs at least this often counts as one that keeps asking


class _Refusal(NamedTuple):
    pid: int
    at_ns: int
    shown_until_ns: int


class RefusedPrograms:
    """The latest refusal of each account. Only the accounts that may use the node get this far."""

    def __init__(self) -> None:
        self._latest: dict[str, _Refusal] = {}

    def add(self, caller: Caller, now_ns: int) -> None:
        """Note a refusal. It is shown for twice the pause before it, so that a slow poller is shown without gaps."""
        shown_until_ns = now_ns + _SHOWN_NS_MIN
        before = self._latest.get(caller.name)
        if before is None or now_ns - before.at_ns > _PAUSE_NS_MAX:
            log.warning("program of another release refused", extra={"account": caller.name, "pid": caller.pid})
        else:
            shown_until_ns = max(shown_until_ns, before.shown_until_ns, now_ns + 2 * (now_ns - before.at_ns))
        self._latest[caller.name] = _Refusal(caller.pid, now_ns, shown_until_ns)

    def list_asking(self, now_ns: int) -> list[RefusedProgram]:
        """Return the accounts that are still asking, each with the process that did so last."""
        return [
            {"account": account, "pid": refusal.pid}
            for account, refusal in sorted(self._latest.items())
            if now_ns < refusal.shown_until_ns
        ]
