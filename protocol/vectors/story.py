"""Ledgers whose bundles hold the entries one by one, in the order of signing, other branches included."""

from collections.abc import Sequence

from protocol.acts import Admit, Certify, Remove
from protocol.bundle import BundleWriter
from protocol.card import consent_bytes
from protocol.charter import Agency
from protocol.codec import pack, unpack_row
from protocol.entry import Entry, EntryId
from protocol.frame import Run, encode_frame
from protocol.message import Frame
from protocol.vectors.council_vectors import CouncilTown
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.vector_cast import Case


def admission(code: str, root: str = "") -> Admit:
    """The change that admits an agency. root: the name of its key, where that is not the code."""
    return Admit(Agency(code, f"Agency {code.upper()}", signer(root or code).public))


class Story(CouncilTown):
    """A script that remembers the order in which its entries were signed."""

    def __init__(self, *names: str, threshold: int = 2) -> None:
        self._runs: list[Run] = []
        self._sent: dict[str, int] = {}  # how much of each log is in `_runs`
        self._first_branch: dict[str, int] = {}  # the size of a log when it first branched, by hexadecimal key
        super().__init__(*names, threshold=threshold)

    def write(
        self,
        who: str,
        kind: str,
        body: bytes,
        refs: Sequence[EntryId] = (),
        at: int | None = None,
        space: bytes | None = None,
    ) -> Entry:
        """Sign an entry. Badly signed ones before it go into the same run."""
        entry = super().write(who, kind, body, refs, at, space)
        if unsent := self.entries[who][self._sent.get(who, 0) :]:
            self._runs.append(Run(entry.key, unsent[0][0].seq, unsent[0][0].prev, tuple(row for _, row in unsent)))
            self._sent[who] = len(self.entries[who])
        return entry

    def without_body(self, entry: Entry) -> Entry:
        """Leave the body of the last entry out of the bundle."""
        kind, time_ms, refs, space, _, signature = unpack_row(self._runs.pop().rows[0])
        row = pack([kind, time_ms, refs, space, [entry.body_size, entry.body_hash], signature])
        self._runs.append(Run(entry.key, entry.seq, entry.prev, (bytes(row),)))
        return entry

    def branch(self, who: str, count: int) -> None:
        """Go on writing a log after its first `count` entries. The former branch stays in the bundle."""
        self._first_branch.setdefault(signer(who).public.hex(), len(self.entries[who]))
        self.entries[who], self._sent[who] = self.entries[who][:count], count

    def hire(self, by: str, who: str, rank: str, agency: str, *roles: str, unit: str = "") -> EntryId:
        """Certify somebody with their consent."""
        key = signer(who)
        return self.act(by, Certify(key.public, rank, who, agency, unit, roles, key.sign(consent_bytes(agency))))

    def removal(self, code: str, kept: dict[str, int]) -> Remove:
        """The change that removes an agency, and leaves so many entries of these logs."""
        return Remove(code, tuple(sorted((self.cutoff(*one) for one in kept.items()), key=lambda cut: cut.key)))

    def bundle(self, name: str) -> Case:
        """A case's name and bundle."""
        parts: list[bytes] = []
        writer = BundleWriter(parts.append, self.network)
        for number, run in enumerate(self._runs):
            writer.add(Frame(number, encode_frame([run], compress=False)))
        for fork in self.forks:
            writer.add(fork)
        writer.close()
        return {"name": name, "hex": b"".join(parts).hex()}

    def counts(self, name: str, counts: dict[str, int], **ranks: str) -> Case:
        """A case of `ledger.json`. ranks: of each rank who has it, with commas between."""
        standing = {who: rank for rank, names in ranks.items() for who in names.split(", ")}
        case = self.case(name, counts, standing)
        logs = case["logs"]
        assert isinstance(logs, list)
        held = [[key, size, self._first_branch.get(key, sent)] for key, size, sent in logs]
        return case | self.bundle(name) | {"logs": held}
