"""Detects a node that has the same acts as this one and yet counts different entries (SPEC.md 15.2).

A correct checkpoint root only matches the entries that the checkpoint names. It does not show that these are the
entries that count. That follows from the acts alone (4.4). Suppose a node attests every act that counts here, and we
hold every act that it attests. Then every entry that it attests must count here too, or one of us misreads the acts.
The same goes for entries that it held and omitted. We know of those only in the council's logs: peers announce all
that they hold of these (6.2), so two nodes can count different parts and still have one digest.
"""

from collections.abc import Mapping

from keys.signing import PublicKey
from ledger.authority.evaluate import Authority
from ledger.entries.rows import held_id, seqs_of
from ledger.entries.what_counts import end_of
from ledger.storage import Reader
from ledger.storage.layout import LogState
from protocol.checkpoint import State
from protocol.limits import CHECKPOINT_HEADS_MAX


def counted_otherwise(
    view: Reader,
    authority: Authority,
    state: State,
    logs: Mapping[PublicKey, LogState],
    held: Mapping[PublicKey, int],
) -> list[PublicKey]:
    """Return the sorted keys of the logs that another node's state counts differently, despite the same acts.

    `held` has the sizes of the council's logs at that node when it attested. The result is empty if the node may know
    other acts, or may have missed a fork. Cost: O(logs), plus a few reads per certifier if any log differs.
    """
    differing_keys = {key for key in state if state[key][0] > _get_size_limit(authority, key)}
    peer_sizes = {key: min(size, logs[key].size) for key, size in held.items() if authority.speaks(key) and key in logs}
    differing_keys |= {key for key, size in peer_sizes.items() if state.get(key, (0, None))[0] < size}
    if not differing_keys:
        return []
    certifier_keys = [key for key in logs.keys() | state.keys() if authority.certifies(key) or authority.speaks(key)]
    same_acts = all(
        _knew_same_acts(view, authority, state, key, logs.get(key), peer_sizes.get(key, 0)) for key in certifier_keys
    )
    return sorted(differing_keys) if same_acts else []


def held_then(held: Mapping[PublicKey, int] | None, node: PublicKey, seq: int, state: State) -> Mapping[PublicKey, int]:
    """Return `held` if the node wrote the checkpoint that ends at `seq` after it reported those sizes, else {}.

    `held` has the node's log sizes from when it last matched this node. The size of its own log shows which checkpoints
    came later.
    """
    first = seq - len(state) // CHECKPOINT_HEADS_MAX
    return held if held is not None and first >= held.get(node, 0) else {}


def _get_size_limit(authority: Authority, key: PublicKey) -> int:
    """Return how many entries of the key's log may count, ignoring forks."""
    return 0 if authority.of(key) is None else end_of(authority.cutoff(key))


def _knew_same_acts(
    view: Reader, authority: Authority, state: State, key: PublicKey, log: LogState | None, peer_size: int
) -> bool:
    """Return True if the node with this state knew exactly those acts of the key's log that count here.

    More acts may follow after a cutoff. `peer_size` is how many of the log's entries the node held at least, whether
    they are in its state or not.
    """
    size, last_id = state.get(key, (0, None))
    end = _get_size_limit(authority, key)
    if log is None or log.forked_at is not None or min(size, end) > log.held:
        return log is None and size == 0
    if 0 < size <= end and held_id(view, log, size - 1) != last_id:
        return False
    acts_end = log.held if authority.speaks(key) else log.size  # the council's acts are read whether they count or not
    return next(seqs_of(view, log, "act", max(size, peer_size), acts_end), None) is None
