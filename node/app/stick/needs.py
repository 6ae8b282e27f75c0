"""Works out which node lacks which entries, from words and checkpoints. A node with neither lacks everything."""

from collections.abc import Collection, Iterator, Mapping
from contextlib import suppress

from keys.errors import FormatError, StorageError
from keys.signing import PublicKey
from ledger.entries.checkpoint_store import latest
from ledger.entries.ledger import Ledger
from node.app.stick.intake import LAYERS_MAX
from protocol.stick_word import PRINT_BYTES, Holding, Word

type Stretch = tuple[PublicKey, int, int]  # log, first seq, end


class MissingEntries:
    """What the nodes in `readers` lack of a ledger. Memory: O(logs + nodes). Cost: O(logs x nodes)."""

    def __init__(self, ledger: Ledger, readers: Collection[PublicKey], words: Mapping[PublicKey, Word]) -> None:
        self._ledger = ledger
        self.words = {node: word for node, word in words.items() if node in readers}
        self.lacking: dict[PublicKey, int] = {}  # node -> how many entries, if any
        self.unknown: set[PublicKey] = set()  # nodes without a word or a checkpoint
        self.starts: dict[PublicKey, int] = {}  # log -> the first entry that any node lacks
        for node in readers:
            starts = self._starts_of(node)
            if starts:
                self.lacking[node] = sum(ledger.heads.get(key).size - start for key, start in starts.items())
            for key, start in starts.items():
                self.starts[key] = min(start, self.starts.get(key, start))

    @property
    def entries(self) -> int:
        """Return how many entries at least one node lacks."""
        return sum(self._ledger.heads.get(key).size - start for key, start in self.starts.items())

    def stretches(self, urgent: Collection[PublicKey], *, layered: bool) -> Iterator[Stretch]:
        """Yield the ranges that go on a stick, the most important first.

        `urgent` has the logs with a recent alert, request or procedure. The logs that certify go in full: without them
        a node that lost its store could not answer.

        Set `layered` if there is no room for everything. Then the nodes that lack least are served first. Otherwise a
        node that lacks much and never gets the stick would fill every stick with the same old entries.
        """
        heads, authority = self._ledger.heads, self._ledger.authority
        authority_logs = [head for head in heads if authority.certifies(head.key) or authority.speaks(head.key)]
        authority_logs.sort(key=lambda head: len(authority.chain(head.key)))
        yield from ((head.key, 0, head.size) for head in authority_logs)
        ends = {head.key: head.size for head in heads} | {head.key: 0 for head in authority_logs}
        nodes = sorted(self.lacking, key=lambda node: (self.lacking[node], node))[: LAYERS_MAX - 1] if layered else []
        for starts in (*map(self._starts_of, nodes), self.starts):
            layer = [(key, start, ends[key]) for key, start in starts.items() if start < ends[key]]
            yield from sorted(
                layer, key=lambda stretch: (stretch[0] not in urgent, stretch[2] - stretch[1], stretch[0])
            )
            ends.update((key, start) for key, start, _ in layer)
        for key, first, end in sorted({span for word in self.words.values() for span in word.spans()}):
            if first < ends.get(key, 0):
                yield key, first, min(end, ends[key])

    def _starts_of(self, node: PublicKey) -> dict[PublicKey, int]:
        """Return the first seq that a node lacks in each log.

        If it has another branch that is 0, so it finds the fork.
        """
        holding, starts = self._holding_of(node), {}
        for head in self._ledger.heads:
            size, last_id_prefix = holding.get(head.key, (0, b""))
            if 0 < size <= head.size:
                ids = [(size - 1, head.id)] if size == head.size else self._ledger.ids_at(head.key, [size - 1])
                size = (
                    size if all(entry_id is None or entry_id.startswith(last_id_prefix) for _, entry_id in ids) else 0
                )
            if size < head.size:
                starts[head.key] = size
        return starts

    def _holding_of(self, node: PublicKey) -> Holding:
        """Return what a node last reported that it holds, in a word or in a checkpoint."""
        word, checkpoint = self.words.get(node), None
        with suppress(FormatError, StorageError), self._ledger.storage.read() as view:  # an audit reports these
            checkpoint = latest(view, node)
        if word is not None and (
            checkpoint is None or checkpoint.seq < word.signed or checkpoint.time_ms <= word.time_ms
        ):
            return word.holding()
        if checkpoint is None:
            self.unknown.add(node)
            return {}
        holding = {key: (size, (entry_id or b"")[:PRINT_BYTES]) for key, (size, entry_id) in checkpoint.state.items()}
        own_head = self._ledger.heads.get(node)  # it has all that it wrote, including the checkpoint
        return holding | {node: (own_head.size, (own_head.id or b"")[:PRINT_BYTES])}
