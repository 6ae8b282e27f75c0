"""Sentences about slow links: what is still to come, and how long that takes."""

from collections.abc import Iterator, Sequence
from decimal import Decimal
from typing import TYPE_CHECKING, Final

from node.text.formatting import span
from node.text.i18n import _
from node.text.notices import Notice
from protocol import list_limits

if TYPE_CHECKING:
    from node.api.calls.operating import PeerRow
    from node.api.calls.rows import IncomingEntries

SLOW_RATE: Final = 128_000  # bytes a second: 1 Mbit/s
_WORTH_MENTIONING_S: Final = 20  # a faster transfer is not mentioned


def duration_text(seconds: int) -> str:
    """Format an estimated wait, rounded to five seconds or to whole minutes."""
    if seconds < 55:
        return _("{seconds} s").format(seconds=max(5, round(seconds / 5) * 5))
    return span(round(seconds / 60) * 60_000)


def megabytes(size_bytes: int, places: int = 2) -> Decimal:
    """Convert bytes to decimal megabytes, which is what providers bill."""
    return round(Decimal(size_bytes) / 1_000_000, places)


def describe_download(coming: "IncomingEntries") -> str:
    """Say how much of the ledger is here during a download, and when the rest will be."""
    progress = _("{count} of {all} entries received").format(
        count=coming["here"], all=coming["here"] + coming["entries"]
    )
    if coming.get("only_node_logs"):
        progress += "; " + _("only the nodes' own logs are missing")
    if coming["seconds"] is not None:
        return f"{progress}; " + _("the rest takes about {time}").format(time=duration_text(coming["seconds"]))
    return f"{progress}; " + (
        _("the rest is on its way") if coming["linked"] else _("the rest is waiting for a connection")
    )


def warn_of_missing(count: int) -> list[Notice]:
    """Warn that a copy or a bundle lacks so many entries, if any."""
    text = _("INCOMPLETE: other nodes have {count} entries that this node has not received yet")
    advice = _("let the node catch up, and then repeat this")
    return [Notice(text.format(count=count), advice, is_alarm=True)] if count else []


def describe_file_times(size_bytes: int, peers: Sequence["PeerRow"]) -> Iterator[str]:
    """Say how long a file takes over each slow link, the slowest first. `peers` are the rows of the request "peers"."""
    linked_peers = [peer for peer in peers if peer["up"]] or peers
    rates = [(peer.get("rate") or 0, peer["name"]) for peer in linked_peers]
    slow_links = sorted((rate, name) for rate, name in rates if 0 < rate * _WORTH_MENTIONING_S < size_bytes)
    for rate, name in slow_links[: list_limits.SLOW_LINKS]:
        size = max(megabytes(size_bytes, 1), Decimal("0.1"))
        text = _("{size} MB: about {time} to {node}, when it fetches the file")
        yield text.format(size=size, time=duration_text(size_bytes // rate), node=name)
