"""A node's state in the Prometheus text format (https://prometheus.io/docs/instrumenting/exposition_formats/).

Labels hold only fixed words, and the names, agencies and keys of certified nodes. Nothing comes from a record.
A value that is not known is left out, never reported as 0. `docs/alerts.yml` has rules for these metrics.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import median
from typing import Final, cast

from node.api.calls.operating import PeerRow, PeersAnswer
from node.api.calls.status import StatusAnswer

_LABEL_ESCAPES: Final = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n"})
_KEY_DIGITS: Final = 12
type _Sample = tuple[Mapping[str, str], float | None]


@dataclass(frozen=True, slots=True)
class NodeFacts:
    """Everything that the metrics are made from."""

    now_ms: int
    disk_size_bytes: int
    disk_free_bytes: int
    store_bytes_max: int | None
    status: StatusAnswer | None  # None if the node did not answer
    peers: PeersAnswer | None  # None unless it runs
    is_healthy: bool
    problems: Mapping[str, bool]  # whether each fact of `status` that can need attention does so now


def render_metrics(facts: NodeFacts) -> str:
    """Return the metrics as text, with a line break at the end."""
    lines = [*_health_metrics(facts), *_disk_metrics(facts)]
    if facts.status is not None:
        lines += _ledger_metrics(facts.status)
        backup_ms = facts.status.get("last_backup_ms")
        age_s = None if backup_ms is None else max(0, facts.now_ms - backup_ms) / 1000
        lines += _single("backup_age_seconds", "Age of the last backup; absent if none is known.", age_s)
    if facts.status is not None and facts.peers is not None:
        peers = [peer for peer in facts.peers["peers"] if not peer.get("ended")]
        lines += _link_metrics(facts.status, facts.peers)
        lines += _peer_metrics(peers, facts.now_ms)
    return "".join(f"{line}\n" for line in lines)


def _health_metrics(facts: NodeFacts) -> Iterator[str]:
    status = facts.status
    yield from _single("up", "1 if the node runs and answers.", status is not None and status["running"])
    yield from _single("healthy", "1 if status --check would exit with 0.", facts.is_healthy)
    problems = [({"kind": kind}, is_present) for kind, is_present in facts.problems.items()]
    yield from _family("problem", "1 if this key of status --json needs attention.", problems)
    yield from _single("metrics_timestamp_seconds", "When these metrics were collected.", facts.now_ms / 1000)
    if status is not None and (node := status["node"]) is not None:
        labels = {"node": node["name"], "agency": node["agency"], "key": node["key"][:_KEY_DIGITS]}
        yield from _family("node_info", "The name, agency and key of this node.", [(labels, 1)])


def _disk_metrics(facts: NodeFacts) -> Iterator[str]:
    yield from _single("disk_size_bytes", "Size of the disk that holds the home.", facts.disk_size_bytes)
    yield from _single("disk_free_bytes", "Free space on the disk that holds the home.", facts.disk_free_bytes)
    yield from _single("store_limit_bytes", "The setting store_mib_max, if it is set.", facts.store_bytes_max)


def _ledger_metrics(status: StatusAnswer) -> Iterator[str]:
    indexed = status.get("projected")
    index_lag = None if indexed is None else max(0, status["arrived"] - indexed)
    yield from _single("store_bytes", "Size of the store.", status["store_bytes"])
    yield from _single("entries", "Entries in the ledger.", status["entries"])
    yield from _single("index_lag_entries", "Entries that the search index lacks.", index_lag)
    yield from _single("forks", "Keys that signed two entries at one position.", status["forks"])
    yield from _single("files_only_here", "Attached files with no known copy elsewhere.", status.get("files_only_here"))


def _link_metrics(status: StatusAnswer, peers: PeersAnswer) -> Iterator[str]:
    incoming = status.get("coming")
    offsets_ms = [offset_ms for peer in peers["peers"] if (offset_ms := peer.get("ahead_ms")) is not None]
    yield from _single("connections", "Nodes that are linked to this one.", status["peers"])
    yield from _single("offline", "1 after hamkor offline.", status.get("offline"))
    yield from _single("incoming_entries", "Entries that are still to come.", incoming["entries"] if incoming else 0)
    yield from _single("sent_bytes_total", "Bytes of messages sent since the start.", status.get("bytes_sent"))
    yield from _single("received_bytes_total", "Bytes of messages received since then.", status.get("bytes_received"))
    refused = sum(stranger["times"] for stranger in peers.get("strangers") or ())
    yield from _single("refused_connections_total", "Connections of uncertified machines since the start.", refused)
    clock_error_s = -median(offsets_ms) / 1000 if offsets_ms else None
    yield from _single("clock_error_seconds", "How far this clock is ahead of the linked nodes' median.", clock_error_s)


def _peer_metrics(peers: Sequence[PeerRow], now_ms: int) -> Iterator[str]:
    rows = [(_peer_labels(peer), _peer_values(peer, now_ms)) for peer in peers]
    descriptions = {
        "peer_connected": "1 if the peer is linked to this node.",
        "peer_reachable": "1 if the peer is linked, or is reached through another node.",
        "peer_unlinked": "1 if hamkor unlink blocks the peer's agency.",
        "peer_last_contact_timestamp_seconds": "When the peer was last heard; 0 if never.",
        "peer_lag_entries": "Entries that the peer is not known to have.",
        "peer_lag_seconds": "Age of the oldest entry that the peer is not known to have.",
        "peer_clock_offset_seconds": "How far the peer's clock is ahead of this one.",
        "peer_faults": "Faults that the peer last reported about itself.",
    }
    for name, description in descriptions.items():
        yield from _family(name, description, ((labels, values[name]) for labels, values in rows))
    traffic = (
        ({**_peer_labels(peer), "purpose": purpose}, size)
        for peer in peers
        for purpose, size in cast("Mapping[str, int]", peer.get("month_bytes", {})).items()
    )
    yield from _family("peer_month_bytes", "Bytes exchanged with the peer in this calendar month.", traffic)


def _peer_labels(peer: PeerRow) -> dict[str, str]:
    """Return a peer's labels. The key keeps two nodes of one name apart: Prometheus refuses a repeated series."""
    return {"peer": peer["name"], "agency": peer["agency"], "key": peer["key"][:_KEY_DIGITS]}


def _peer_values(peer: PeerRow, now_ms: int) -> dict[str, float | None]:
    backlog, ahead_ms, troubles = peer.get("lacks"), peer.get("ahead_ms"), peer.get("troubles")
    oldest_ms = backlog["since_ms"] if backlog and backlog["entries"] else None
    lag_s = 0 if oldest_ms is None else max(0, now_ms - oldest_ms) / 1000
    return {
        "peer_connected": peer["up"],
        "peer_reachable": peer["up"] or bool(peer.get("through")),
        "peer_unlinked": peer.get("unlinked"),
        "peer_last_contact_timestamp_seconds": (peer["heard_ms"] or 0) / 1000,
        "peer_lag_entries": backlog["entries"] if backlog else None,
        "peer_lag_seconds": lag_s if backlog else None,
        "peer_clock_offset_seconds": None if ahead_ms is None else ahead_ms / 1000,
        "peer_faults": None if troubles is None else len(troubles),
    }


def _single(name: str, description: str, value: float | None) -> Iterator[str]:
    return _family(name, description, [({}, value)])


def _family(name: str, description: str, samples: Iterable[_Sample]) -> Iterator[str]:
    """Yield the lines of one metric, or none if it has no known value. A name that ends in _total is a counter."""
    measured = [(labels, value) for labels, value in samples if value is not None]
    if measured:
        yield f"# HELP hamkor_{name} {description}"
        yield f"# TYPE hamkor_{name} {'counter' if name.endswith('_total') else 'gauge'}"
    for labels, value in measured:
        pairs = ",".join(f'{label}="{text.translate(_LABEL_ESCAPES)}"' for label, text in labels.items())
        number = int(value) if value == int(value) else round(value, 3)
        yield f"hamkor_{name}{{{pairs}}} {number}" if pairs else f"hamkor_{name} {number}"
