"""What each link has carried this month and what for, and how fast it is. Kept in the home.

The total is that of the IP packets, both ways, which is what a SIM card is billed for. What is neither entries, files
nor comparing is upkeep: handshakes, pings, acknowledgements, and the packets' own headers. Dials that fail are not
counted.
"""

import json
import logging
from contextlib import suppress
from dataclasses import asdict, dataclass
from datetime import datetime
from pathlib import Path
from typing import Final

from keys.files import replace_file
from keys.signing import PublicKey
from node.system.clock import wall_ms
from node.transport.libp2p_patches import FlowMeter
from protocol.codec import Value

log = logging.getLogger("hamkor")
_PURPOSES: Final = {
    b"frame": "entries",
    b"fork": "entries",
    b"get": "files",
    b"chunk": "files",
    b"piece": "files",
    **dict.fromkeys((b"digest", b"same", b"ranges", b"have", b"want", b"probe", b"ids"), "comparing"),
}
_UNSAVED_BYTES_MAX: Final = 32 * 1024  # a power cut forgets no more than this, or than a minute of a busy link
_SAVE_GAP_S: Final = 60.0
_BUSY_S_MIN: Final = 2.0  # a shorter time shows single packets, and no rate
_BUSY_BYTES_MIN: Final = 512  # less is acknowledgements and pings
_FASTER: Final = 8  # times the known rate, by the kernel's word: the modem has given way to a cable
_BUSY_LOOKS_MAX: Final = 12  # over which a rate is averaged


@dataclass(slots=True)
class _Used:
    """Bytes of one peer's links in one month."""

    total: int = 0
    entries: int = 0
    files: int = 0
    comparing: int = 0
    rate: int = 0  # bytes a second, when the link was last busy; 0: it never was for long


@dataclass(slots=True)
class _Look:
    """A link at the last look."""

    at_s: float
    flow: FlowMeter
    received: int = 0
    brings: bool = False
    busy_looks: int = 0


class LinkUsage:
    """The counts of one node, in the file `path`. A file that cannot be read counts as empty."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._month = _month()
        self._used: dict[PublicKey, _Used] = {}
        self._looks: dict[PublicKey, _Look] = {}
        self._unsaved_bytes = 0
        self._saved_s = float("-inf")
        with suppress(OSError, ValueError, LookupError, TypeError, AttributeError, OverflowError, RecursionError):
            kept = json.loads(path.read_text(encoding="utf-8"))
            self._month, self._used = (
                str(kept["month"]),
                {
                    PublicKey(bytes.fromhex(key)): _Used(**{name: int(count) for name, count in counts.items()})
                    for key, counts in kept["peers"].items()
                },
            )
        self._turn_month()

    def __contains__(self, node: object) -> bool:
        """Whether that node was ever linked."""
        return node in self._used

    def count(self, peer: PublicKey, message: bytes) -> None:
        """Note a message to or from a peer."""
        purpose = _PURPOSES.get(message[2 : 2 + (message[1] & 31)]) if len(message) > 1 else None  # its name
        if purpose is not None:
            used = self._used.setdefault(peer, _Used())
            setattr(used, purpose, getattr(used, purpose) + len(message))

    def look(self, peer: PublicKey, flow: FlowMeter, received: int, now_s: float, *, brings: bool) -> None:
        """Read a link's counters. received: bytes so far; brings: the peer has more to send than it has sent."""
        self._turn_month()
        used, last = self._used.setdefault(peer, _Used()), self._looks.get(peer) or _Look(now_s, FlowMeter())
        if flow.packet_bytes <= last.flow.packet_bytes and not flow.waiting_bytes:
            last.brings = False
            return  # it is idle, or has just ended
        grown = max(0, flow.packet_bytes - last.flow.packet_bytes)
        used.total += grown
        self._unsaved_bytes += grown
        sent = flow.taken_bytes - last.flow.taken_bytes if flow.waiting_bytes and last.flow.waiting_bytes else 0
        moved = max(sent, received - last.received if brings and last.brings else 0)
        busy_looks = last.busy_looks
        if moved >= _BUSY_BYTES_MIN and now_s - last.at_s >= _BUSY_S_MIN:
            busy_looks = min(busy_looks + 1, _BUSY_LOOKS_MAX)
            used.rate += round((moved / (now_s - last.at_s) - used.rate) / busy_looks)
        elif not (brings or flow.waiting_bytes) and flow.rate > _FASTER * used.rate:
            used.rate = busy_looks = 0
        self._looks[peer] = _Look(now_s, flow, received, brings, busy_looks)
        if self._unsaved_bytes >= _UNSAVED_BYTES_MAX and now_s - self._saved_s >= _SAVE_GAP_S:
            self._saved_s = now_s
            self.save()

    def ended(self, peer: PublicKey, packet_bytes: int) -> None:
        """A link is gone, after so many bytes in all. The next one counts from nothing."""
        last = self._looks.pop(peer, None)
        counted = 0 if last is None else last.flow.packet_bytes
        self._used.setdefault(peer, _Used()).total += max(0, packet_bytes - counted)
        self.save()

    def rate(self, node: PublicKey) -> int:
        """Bytes a second when the link to a node was last busy; 0: not known."""
        return self._used[node].rate if node in self._used else 0

    def view(self, node: PublicKey) -> dict[str, Value]:
        """For `peers`: the bytes of this month by purpose, and the rate in bytes a second, or None."""
        self._turn_month()
        used = self._used.get(node, _Used())
        parts = {"entries": used.entries, "files": used.files, "comparing": used.comparing}
        upkeep = max(0, used.total - sum(parts.values()))
        return {"month_bytes": {**parts, "upkeep": upkeep}, "rate": used.rate or None}

    def save(self) -> None:
        """Write the counts; a full disk only costs their precision."""
        peers = {key.hex(): asdict(used) for key, used in sorted(self._used.items())}
        try:
            replace_file(self._path, (json.dumps({"month": self._month, "peers": peers}) + "\n").encode())
            self._unsaved_bytes = 0
        except OSError as error:
            log.warning("not kept what the links carried", extra={"error": str(error)})

    def _turn_month(self) -> None:
        if (month := _month()) != self._month:
            self._month, self._used = month, {key: _Used(rate=used.rate) for key, used in self._used.items()}


def _month() -> str:
    return datetime.fromtimestamp(wall_ms() / 1000).astimezone().strftime("%Y-%m")
