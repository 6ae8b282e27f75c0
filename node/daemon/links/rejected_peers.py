"""Counts refused connections. The log gets a line for the first, the tenth, the hundredth and so on.

Any machine that reaches the port can connect without limit, with a new key each time. So both the counters and the log
lines are bounded.
"""

import logging
from collections import Counter
from dataclasses import dataclass, field
from typing import Final

from protocol.codec import Value

log = logging.getLogger("hamkor")
_COUNTERS_MAX: Final = 256  # keys and hosts counted separately; all others share one count
_HOSTS_MAX: Final = 16  # hosts remembered for one key
OTHERS: Final = "?"


@dataclass(slots=True)
class _Attempts:
    times: int = 0
    hosts: dict[str, None] = field(default_factory=dict)


class RejectedPeers:
    """Counts refused connections by key and by host. Those that proved no key share one counter."""

    def __init__(self) -> None:
        self._keys: dict[str, _Attempts] = {}
        self._hosts: Counter[str] = Counter()

    def count(self, key: str, host: str, reason: str) -> None:
        """Count one refused connection, and log it now and then. `key` is OTHERS if none was proved."""
        if key not in self._keys and len(self._keys) >= _COUNTERS_MAX:
            key = OTHERS
        if host not in self._hosts and len(self._hosts) >= _COUNTERS_MAX:
            host = OTHERS
        attempts = self._keys.setdefault(key, _Attempts())
        attempts.times += 1
        self._hosts[host] += 1
        if len(attempts.hosts) < _HOSTS_MAX:
            attempts.hosts[host] = None
        if _is_power_of_ten(attempts.times) and (key != OTHERS or _is_power_of_ten(self._hosts[host])):
            times = {"times": attempts.times, "from_there": self._hosts[host]}
            log.warning("refused", extra={"peer": key[:12], "address": host, "reason": reason, **times})

    def view(self) -> list[Value]:
        """Return for each key how often it was refused, and from which hosts."""
        return [
            {"key": key, "times": attempts.times, "addresses": [*sorted(attempts.hosts)]}
            for key, attempts in sorted(self._keys.items())
        ]


def _is_power_of_ten(times: int) -> bool:
    return str(times).strip("0") == "1"
