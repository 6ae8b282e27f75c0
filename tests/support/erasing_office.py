"""A ledger whose officers write and erase texts."""

from keys.signing import SigningKey
from protocol.acts import Certify
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from tests.support.ledgers import World

MARK = "marker-word-77"


class Office(World):
    """An agency whose officer wrote a record, on which others said something."""

    def __init__(self) -> None:
        super().__init__("erased")
        root = self.key("mia")
        self.officer = self.certify(root, "officer", "mia")
        self.other = self.certify(self.key("scc"), "officer", "scc")
        self.node = self.certify(root, "node", "mia")
        self.chiefs = [self.key("chief", number) for number in range(2)]
        for key in self.chiefs:
            self.act(root, Certify(key.public, "officer", "c", "mia", "", ("coordinator",)))
        self.kept = self.record(self.officer, narrative="stays")
        self.gone = self.record(self.officer, narrative=MARK)
        self.steps = [
            self.step(self.officer, self.gone, "amend", narrative=f"{MARK} 2"),
            self.step(self.other, self.gone, "comment", text=f"{MARK} 3"),
        ]
        self.receipt = self.step(self.node, self.gone, "receipt", unit="mia")
        self.step(self.other, self.kept, "comment", text="stays, too")

    def erase(self, signer: SigningKey, *ids: EntryId, ground: str | None = "court") -> EntryId:
        said = Erasure(tuple(sorted(ids)), ground, "by order")
        return self.write(signer, [("erasure", encode_erasure(said), ())])[0]
