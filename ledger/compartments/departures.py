"""Finds the acts by which readers left (SPEC.md 13.5). A node that has read a log that far knows of them.

Only entries that count are used, plus root keys' council acts. Other void entries are not on every node, and all nodes
must get the same result. A reader whose certificate became void left when its signer's log was ended.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from keys.signing import PublicKey
from ledger.authority.council import ActEntry
from ledger.authority.evaluate import Authority
from protocol.acts import Act, Approve, Certify, Propose
from protocol.entry import EntryId
from protocol.sealed_keys import FORKED, KnownPosition

_NO_PLACES: Final = frozenset[KnownPosition]()


class Departures:
    """Looks up the log positions of the acts by which keys joined and left."""

    def __init__(
        self, authority: Authority, acts: Iterable[tuple[ActEntry, Act | None]], forks: Mapping[PublicKey, int]
    ) -> None:
        """Index `acts`, which must be every stored act with its parsed body. Cost: O(acts)."""
        self._authority = authority
        self._forks = forks
        self._places: dict[EntryId, KnownPosition] = {}
        self._certificates: list[tuple[PublicKey, int, Certify]] = []
        passed_ids = {motion.id for motion in authority.council.proposals if motion.passed is not None}
        first_yes_seqs: dict[tuple[PublicKey, EntryId], int] = {}
        for entry, act in acts:
            self._places[entry.id] = KnownPosition(entry.key, entry.seq)
            if isinstance(act, Certify):
                self._certificates.append((entry.key, entry.seq, act))
            elif isinstance(act, (Propose, Approve)) and self._reaches_every_node(entry):
                proposal = entry.id if isinstance(act, Propose) else act.proposal
                if proposal in passed_ids:  # only a key's first yes matters
                    first_yes_seqs[entry.key, proposal] = min(
                        entry.seq, first_yes_seqs.get((entry.key, proposal), entry.seq)
                    )
        self._council_places = frozenset(KnownPosition(key, seq) for (key, _), seq in first_yes_seqs.items())

    def _reaches_every_node(self, entry: ActEntry) -> bool:
        """Return True if a council act reaches every node: a root key signed it, and it is not on a void branch."""
        if entry.key not in self._authority.council.roots:
            return False
        standing = self._authority.of(entry.key)
        counts = entry.key in self._authority.endorsed and standing is not None and standing.counts(entry.seq)
        return counts or entry.seq < self._forks.get(entry.key, FORKED)

    def certified(self) -> Iterator[tuple[PublicKey, Certify]]:
        """Yield (signer, certificate) for every certificate that counts, even a superseded one."""
        for signer, seq, act in self._certificates:
            standing = self._authority.of(signer)
            if standing is None or standing.agency != act.agency or not self._authority.certifies(signer):
                continue
            endorsed = signer in self._authority.endorsed
            if standing.counts(seq) and (endorsed or seq < self._forks.get(signer, FORKED)):
                yield signer, act

    def why(self, key: PublicKey) -> frozenset[KnownPosition]:
        """Return the log positions of the acts or forks that gave the key its present standing, or ended it.

        The result is empty for a root key that is in use, and for a key without standing.
        """
        standing = self._authority.of(key)
        if standing is None:
            return _NO_PLACES
        if standing.ended is None:
            act_id, fork_places = standing.act, frozenset({KnownPosition(key, FORKED)} if key in self._forks else ())
        elif standing.ended.by is None:
            return self._council_places
        else:
            act_id, fork_places = standing.ended.act, _NO_PLACES
        return fork_places | {self._places[act_id]} if act_id in self._places else fork_places

    def grounds(self, key: PublicKey) -> set[KnownPosition]:
        """Return the log positions of the certificates in the key's chain."""
        chain = self._authority.chain(key)
        return {
            self._places[standing.act]
            for standing in chain
            if standing.act is not None and standing.act in self._places
        }
