"""Counts the bytes that each link has carried this month, by purpose, and measures its speed. Saved in the home.

The total is that of the IP packets in both directions, which is what a SIM card is billed for. Whatever is not entries,
files or comparing counts as upkeep: handshakes, pings, acknowledgements and packet headers. Failed dials are not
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
from node.transport.libp2p_patches.raw_stream import FlowMeter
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
_UNSAVED_BYTES_MAX: Final = 32 * 1024  # a power cut loses no more than this, or one minute of a busy link
_SAVE_GAP_S: Final = 60.0
_BUSY_S_MIN: Final = 2.0  # a shorter time shows single packets, not a rate
_BUSY_BYTES_MIN: Final = 512  # less than this is only acknowledgements and pings
_SPEEDUP_FACTOR: Final = 8  # if the kernel reports this multiple of the known rate, a cable has replaced the modem
_BUSY_SAMPLES_MAX: Final = 12  # a rate is averaged over this many samples


@dataclass(slots=True)
class _MonthlyUsage:
    """The bytes exchanged with one peer in one month."""

    total: int = 0
    entries: int = 0
    files: int = 0
    comparing: int = 0
    rate: int = 0  # bytes a second when the link was last busy; 0 if it never was for long


@dataclass(slots=True)
class _Sample:
    """The counters of a link when they were last read."""

    at_s: float
    flow: FlowMeter
    received: int = 0
    brings: bool = False
    busy_looks: int = 0


class LinkUsage:
    """One node's traffic counts, saved in the file `path`. An unreadable file counts as empty."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._month = _month()
        self._usage: dict[PublicKey, _MonthlyUsage] = {}
        self._samples: dict[PublicKey, _Sample] = {}
        self._unsaved_bytes = 0
        self._saved_s = float("-inf")
        with suppress(OSError, ValueError, LookupError, TypeError, AttributeError, OverflowError, RecursionError):
            saved = json.loads(path.read_text())
            self._month, self._usage = (
                str(saved["month"]),
                {
                    PublicKey(bytes.fromhex(key)): _MonthlyUsage(**{name: int(count) for name, count in counts.items()})
                    for key, counts in saved["peers"].items()
                },
            )
        self._reset_if_new_month()

    def __contains__(self, node: object) -> bool:
        """Return whether a node was ever connected."""
        return node in self._usage

    def count(self, peer: PublicKey, message: bytes) -> None:
        """Add a message to or from a peer to the count for its purpose."""
        purpose = _PURPOSES.get(message[2 : 2 + (message[1] & 31)]) if len(message) > 1 else None  # the message's name
        if purpose is not None:
            usage = self._usage.setdefault(peer, _MonthlyUsage())
            setattr(usage, purpose, getattr(usage, purpose) + len(message))

    def look(self, peer: PublicKey, flow: FlowMeter, received: int, now_s: float, *, brings: bool) -> None:
        """Update a peer's byte count and rate from the counters of its link.

        `received` is the total received so far. `brings` says whether the peer still has more to send.
        """
        self._reset_if_new_month()
        usage, last = (
            self._usage.setdefault(peer, _MonthlyUsage()),
            self._samples.get(peer) or _Sample(now_s, FlowMeter()),
        )
        if flow.packet_bytes <= last.flow.packet_bytes and not flow.waiting_bytes:
            last.brings = False
            return  # it is idle, or has just ended
        grown = max(0, flow.packet_bytes - last.flow.packet_bytes)
        usage.total += grown
        self._unsaved_bytes += grown
        sent = flow.taken_bytes - last.flow.taken_bytes if flow.waiting_bytes and last.flow.waiting_bytes else 0
        moved = max(sent, received - last.received if brings and last.brings else 0)
        busy_looks = last.busy_looks
        if moved >= _BUSY_BYTES_MIN and now_s - last.at_s >= _BUSY_S_MIN:
            busy_looks = min(busy_looks + 1, _BUSY_SAMPLES_MAX)
            usage.rate += round((moved / (now_s - last.at_s) - usage.rate) / busy_looks)
        elif not (brings or flow.waiting_bytes) and flow.rate > _SPEEDUP_FACTOR * usage.rate:
            usage.rate = busy_looks = 0
        self._samples[peer] = _Sample(now_s, flow, received, brings, busy_looks)
        if self._unsaved_bytes >= _UNSAVED_BYTES_MAX and now_s - self._saved_s >= _SAVE_GAP_S:
            self._saved_s = now_s
            self.save()

    def ended(self, peer: PublicKey, packet_bytes: int) -> None:
        """Add the remaining bytes of a closed link that carried `packet_bytes` in all, and save the counts."""
        last = self._samples.pop(peer, None)
        counted = 0 if last is None else last.flow.packet_bytes
        self._usage.setdefault(peer, _MonthlyUsage()).total += max(0, packet_bytes - counted)
        self.save()

    def rate(self, node: PublicKey) -> int:
        """Return the bytes a second when the link to a node was last busy, or 0 if that is unknown."""
        return self._usage[node].rate if node in self._usage else 0

    def view(self, node: PublicKey) -> dict[str, Value]:
        """Return, for `hamkor peers`, this month's bytes by purpose and the rate in bytes a second or None."""
        self._reset_if_new_month()
        usage = self._usage.get(node, _MonthlyUsage())
        parts = {"entries": usage.entries, "files": usage.files, "comparing": usage.comparing}
        upkeep = max(0, usage.total - sum(parts.values()))
        return {"month_bytes": {**parts, "upkeep": upkeep}, "rate": usage.rate or None}

    def save(self) -> None:
        """Write the counts to the file. A full disk is only logged."""
        peers = {key.hex(): asdict(usage) for key, usage in sorted(self._usage.items())}
        try:
            replace_file(self._path, (json.dumps({"month": self._month, "peers": peers}) + "\n").encode())
            self._unsaved_bytes = 0
        except OSError as error:
            log.warning("not kept what the links carried", extra={"error": str(error)})

    def _reset_if_new_month(self) -> None:
        """Reset the byte counts if a new month has begun. The rates are kept."""
        if (month := _month()) != self._month:
            self._month, self._usage = (
                month,
                {key: _MonthlyUsage(rate=usage.rate) for key, usage in self._usage.items()},
            )


def _month() -> str:
    """Return the current month in local time, as YYYY-MM."""
    return datetime.fromtimestamp(wall_ms() / 1000).astimezone().strftime("%Y-%m")
