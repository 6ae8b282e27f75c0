"""A builder for ledgers whose bundles hold the entries in the order of signing, including other branches."""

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
    """Return the change that admits the agency `code`. `root` names its root key, and defaults to the code."""
    return Admit(Agency(code, f"Agency {code.upper()}", signer(root or code).public))


class Story(CouncilTown):
    """A script that remembers the order in which its entries were signed."""

    def __init__(self, *names: str, threshold: int = 2) -> None:
        self._runs: list[Run] = []
        self._sent: dict[str, int] = {}  # How many entries of each log are in `_runs`.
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
        """Sign an entry and add it to the bundle. Entries with invalid signatures just before it join the same run."""
        entry = super().write(who, kind, body, refs, at, space)
        if unsent := self.entries[who][self._sent.get(who, 0) :]:
            self._runs.append(Run(entry.key, unsent[0][0].seq, unsent[0][0].prev, tuple(row for _, row in unsent)))
            self._sent[who] = len(self.entries[who])
        return entry

    def without_body(self, entry: Entry) -> Entry:
        """Remove the body of `entry`, which must be the last one written, from the bundle. Return the entry."""
        kind, time_ms, refs, space, _, signature = unpack_row(self._runs.pop().rows[0])
        row = pack([kind, time_ms, refs, space, [entry.body_size, entry.body_hash], signature])
        self._runs.append(Run(entry.key, entry.seq, entry.prev, (bytes(row),)))
        return entry

    def branch(self, who: str, count: int) -> None:
        """Continue the log of `who` after its first `count` entries. The former branch stays in the bundle."""
        self._first_branch.setdefault(signer(who).public.hex(), len(self.entries[who]))
        self.entries[who], self._sent[who] = self.entries[who][:count], count

    def hire(self, by: str, who: str, rank: str, agency: str, *roles: str, unit: str = "") -> EntryId:
        """Let `by` certify `who`, with their consent, and return the act's id."""
        key = signer(who)
        return self.act(by, Certify(key.public, rank, who, agency, unit, roles, key.sign(consent_bytes(agency))))

    def removal(self, code: str, kept_sizes: dict[str, int]) -> Remove:
        """Return the change that removes the agency `code` and keeps the given number of entries of each log."""
        return Remove(
            code, tuple(sorted((self.cutoff(*log) for log in kept_sizes.items()), key=lambda cutoff: cutoff.key))
        )

    def bundle(self, name: str) -> Case:
        """Return a case with only a name and the bundle of everything signed so far."""
        parts: list[bytes] = []
        writer = BundleWriter(parts.append, self.network)
        for number, run in enumerate(self._runs):
            writer.add(Frame(number, encode_frame([run], compress=False)))
        for fork in self.forks:
            writer.add(fork)
        writer.close()
        return {"name": name, "hex": b"".join(parts).hex()}

    def counts(self, name: str, counts: dict[str, int], **ranks: str) -> Case:
        """Return a case of `ledger.json`.

        `counts` gives the size of each log that does not count in full. `ranks` maps each rank to the names that have
        it, separated by ", ".
        """
        standing = {who: rank for rank, names in ranks.items() for who in names.split(", ")}
        case = self.case(name, counts, standing)
        logs = case["logs"]
        assert isinstance(logs, list)
        first_branch_logs = [[key, size, self._first_branch.get(key, sent)] for key, size, sent in logs]
        return case | self.bundle(name) | {"logs": first_branch_logs}
