"""The acts by which readers left (SPEC.md 13.5), as places in logs: a node that has read that far knows of them.

Only entries that count are used, plus root keys' council acts. Other void entries are not on every node, and all nodes
must get the same result. A reader whose certificate became void left when its signer's log was ended.
"""

from collections.abc import Iterable, Iterator, Mapping
from typing import Final

from keys.signing import PublicKey
from ledger.authority import Authority
from ledger.authority.council import ActEntry
from protocol.acts import Act, Approve, Certify, Propose
from protocol.entry import EntryId
from protocol.sealed_keys import FORKED, Known

_NOTHING: Final = frozenset[Known]()


class Leaving:
    """Looks up the acts by which keys joined and left."""

    def __init__(
        self, authority: Authority, acts: Iterable[tuple[ActEntry, Act | None]], forks: Mapping[PublicKey, int]
    ) -> None:
        """acts: every act held, with its parsed body. Cost: O(acts)."""
        self._authority = authority
        self._forks = forks
        self._places: dict[EntryId, Known] = {}
        self._certified: list[tuple[PublicKey, int, Certify]] = []
        passed = {one.id for one in authority.council.proposals if one.passed is not None}
        yes: dict[tuple[PublicKey, EntryId], int] = {}
        for entry, act in acts:
            self._places[entry.id] = Known(entry.key, entry.seq)
            if isinstance(act, Certify):
                self._certified.append((entry.key, entry.seq, act))
            elif isinstance(act, (Propose, Approve)) and self._has_everybody(entry):
                proposal = entry.id if isinstance(act, Propose) else act.proposal
                if proposal in passed:  # a second yes says nothing new
                    yes[entry.key, proposal] = min(entry.seq, yes.get((entry.key, proposal), entry.seq))
        self._council = frozenset(Known(key, seq) for (key, _), seq in yes.items())

    def _has_everybody(self, entry: ActEntry) -> bool:
        """Whether a council act reaches every node: a root key signed it, and it is not void on a branch."""
        if entry.key not in self._authority.council.roots:
            return False
        standing = self._authority.of(entry.key)
        counts = entry.key in self._authority.endorsed and standing is not None and standing.counts(entry.seq)
        return counts or entry.seq < self._forks.get(entry.key, FORKED)

    def certified(self) -> Iterator[tuple[PublicKey, Certify]]:
        """Yield every certificate that counts, even a superseded one, with its signer."""
        for signer, seq, act in self._certified:
            standing = self._authority.of(signer)
            if standing is None or standing.agency != act.agency or not self._authority.certifies(signer):
                continue
            endorsed = signer in self._authority.endorsed
            if standing.counts(seq) and (endorsed or seq < self._forks.get(signer, FORKED)):
                yield signer, act

    def why(self, key: PublicKey) -> frozenset[Known]:
        """The places of the acts or forks that gave a key its present standing; none for a root key in use."""
        standing = self._authority.of(key)
        if standing is None:
            return _NOTHING
        if standing.ended is None:
            act, forked = standing.act, frozenset({Known(key, FORKED)} if key in self._forks else ())
        elif standing.ended.by is None:
            return self._council
        else:
            act, forked = standing.ended.act, _NOTHING
        return forked | {self._places[act]} if act in self._places else forked

    def grounds(self, key: PublicKey) -> set[Known]:
        """The places of the certificates in a key's chain."""
        steps = self._authority.chain(key)
        return {self._places[step.act] for step in steps if step.act is not None and step.act in self._places}
