"""A ledger in memory whose records are corrected, retracted and erased, with an index that follows it."""

from typing import Any

from keys.signing import SigningKey
from ledger.records.state import RecordState
from ledger.search.current import CurrentStates
from ledger.search.sqlite.projection import MemoryIndex
from node.requests.router import RequestRouter
from protocol.body import encode_record
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from tests.support.ledgers import World


def drug(substance: str, grams: int) -> dict[str, str]:
    """Return an item of a seizure."""
    return {"substance": substance, "form": "powder", "amount": str(grams), "unit": "g"}


class ChangingLedger(World):
    """`mia` and `scc` are officers of those agencies."""

    def __init__(self) -> None:
        super().__init__("changing ledger")
        self.mia, self.scc = (self.certify(self.key(name), "officer", name) for name in ("mia", "scc"))
        self._index = MemoryIndex()

    @property
    def index(self) -> MemoryIndex:
        """The index, after it has caught up."""
        while self._index.catch_up(self.ledger):
            continue
        return self._index

    def add(self, officer: SigningKey, type_name: str, **fields: object) -> EntryId:
        return self.write(officer, [("record", encode_record(type_name, fields), ())])[0]

    def say_same(self, officer: SigningKey, record: EntryId, other: EntryId) -> EntryId:
        return self.step(officer, record, "link", to=other.hex(), relation="same_event")

    def order_erasure(self, signer: SigningKey, entry: EntryId) -> None:
        self.write(signer, [("erasure", encode_erasure(Erasure((entry,), "court", "order 7")), ())])

    def erase(self, entry: EntryId) -> None:
        """Erase a text of mia with two keys."""
        for signer in (self.key("mia"), self.certify(self.key("mia"), "admin", "mia", entry.hex()[:8])):
            self.order_erasure(signer, entry)

    def state(self, record: EntryId, *, now_ms: int | None = None, marked: bool = True) -> RecordState:
        states = CurrentStates(self.ledger, self.index, now_ms or self.now_ms, marked=marked)
        [(_entry, state)] = states.with_entries([record])
        return state

    def ask(self, op: str, **fields: Any) -> Any:
        """Return the answer that a caller without a purpose gets."""
        return RequestRouter(self.ledger, self.index, clock=lambda: self.now_ms).answer({"op": op, **fields})
