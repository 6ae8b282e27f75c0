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
_KEPT_MAX: Final = 256  # keys and hosts counted separately; all others share one count
_HOSTS_MAX: Final = 16  # that are remembered of one key
OTHERS: Final = "?"


@dataclass(slots=True)
class _Knocks:
    times: int = 0
    hosts: dict[str, None] = field(default_factory=dict)


class Strangers:
    """Counts them by key, or, where no key was proved, all together; and by the host they came from."""

    def __init__(self) -> None:
        self._keys: dict[str, _Knocks] = {}
        self._hosts: Counter[str] = Counter()

    def count(self, key: str, host: str, reason: str) -> None:
        """Note one more. key: OTHERS where none was proved."""
        if key not in self._keys and len(self._keys) >= _KEPT_MAX:
            key = OTHERS
        if host not in self._hosts and len(self._hosts) >= _KEPT_MAX:
            host = OTHERS
        knocks = self._keys.setdefault(key, _Knocks())
        knocks.times += 1
        self._hosts[host] += 1
        if len(knocks.hosts) < _HOSTS_MAX:
            knocks.hosts[host] = None
        if _is_told(knocks.times) and (key != OTHERS or _is_told(self._hosts[host])):
            times = {"times": knocks.times, "from_there": self._hosts[host]}
            log.warning("refused", extra={"peer": key[:12], "address": host, "reason": reason, **times})

    def view(self) -> list[Value]:
        """By key: how often, and from which hosts."""
        return [
            {"key": key, "times": known.times, "addresses": [*sorted(known.hosts)]}
            for key, known in sorted(self._keys.items())
        ]


def _is_told(times: int) -> bool:
    """1, 10, 100 and so on."""
    return str(times).strip("0") == "1"
