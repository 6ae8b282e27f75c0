"""The released steps of an audit that read checkpoints, erasures, repeats and sealed entries in passes of their own."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.audit.authority import AuditedStanding
from ledger.audit.branch import link_branches
from ledger.audit.checkpoint import Checkpoints, open_scratch
from ledger.audit.erased_bodies import AbsentBodies, AbsentBody
from ledger.audit.facts import SealingEntry
from ledger.audit.finding import Findings
from ledger.audit.log import Logs
from ledger.audit.readership import Readership
from ledger.audit.sealed_inventory import SealedInventory, read_sealing_entries, take_inventory
from ledger.audit.source_contract import Source
from ledger.audit.state import Audit
from protocol.checkpoint import parse_checkpoint
from protocol.entry import EntryId, NetworkId, read_row
from protocol.frame import Run


@dataclass(slots=True)
class CheckpointBodies:
    """The bodies of checkpoint entries, by node and SHA-256. All fit in one round, so `later` stays empty."""

    later: set[PublicKey] = field(default_factory=set)
    done: set[PublicKey] = field(default_factory=set)
    held: dict[PublicKey, dict[bytes, bytes]] = field(default_factory=dict)
    _size: int = 0

    def take(self, key: PublicKey, body: bytes) -> None:
        if key not in self.done:
            self.held.setdefault(key, {})[sha256(body).digest()] = body

    def next_round(self) -> "CheckpointBodies":
        return CheckpointBodies(done=self.done | set(self.held))

    def wanted(self) -> dict[PublicKey, set[int]]:
        """Return, for each log, the sizes that any of the checkpoints attests."""
        sizes: dict[PublicKey, set[int]] = {}
        for body in (body for bodies in self.held.values() for body in bodies.values()):
            with suppress(FormatError):  # a malformed checkpoint attests nothing
                for head in parse_checkpoint(body).heads:
                    if head.size:
                        sizes.setdefault(head.key, set()).add(head.size)
        return sizes


def first_look(source: Source, bodies: CheckpointBodies) -> None:
    for key, _seq, _id, body in source.marks():
        bodies.take(key, body)


def want(audit: Audit, bodies: CheckpointBodies) -> None:
    """Have the roots that these checkpoints attest put into `Log.roots`."""
    for key, sizes in bodies.wanted().items():
        audit.logs.log(key).wanted = sorted(sizes, reverse=True)


def check_all(checkpoints: Checkpoints, bodies: CheckpointBodies) -> None:
    """Check all checkpoints in the first round. The logs have their bodies."""
    if not bodies.done:
        checkpoints.check_nodes()


def note_branches(logs: Logs, source: Source, wanted: Mapping[PublicKey, set[int]]) -> None:
    for log in logs.logs.values():
        if log.asides:
            link_branches(log)


def sort_out(logs: Logs, runs: Iterator[Run]) -> None:
    logs.drop_repeats()


def hidden_rows(logs: Logs, source: Source, named: dict[PublicKey, set[EntryId]]) -> Iterator[SealingEntry]:
    return read_sealing_entries(logs, named)


def read_sealing(
    network_id: NetworkId, people: Readership, logs: Logs, source: Source, findings: Findings
) -> SealedInventory:
    return take_inventory(network_id, people, logs, findings)


def judge_holes(
    holes: Sequence[AbsentBody],
    rows: Iterable[tuple[PublicKey, int, EntryId | None, EntryId, bytes]],
    standing: Mapping[PublicKey, AuditedStanding],
    findings: Findings,
) -> None:
    """Note the erased bodies and report the missing ones, given all rows of the source."""
    absent_bodies, is_record = AbsentBodies(open_scratch()), dict[EntryId, bool]()
    refs = {ref for hole in holes for ref in hole.refs}
    for key, seq, prev, entry_id, row in rows:
        with suppress(FormatError):  # the check of the logs reports it
            fact = read_row(row, key, seq, prev)
            absent_bodies.take_order(key, fact)
            if entry_id in refs:
                is_record[entry_id] = fact.kind == "record"

    def is_owner(key: PublicKey, author: PublicKey) -> bool:
        return standing[key].agency == standing[author].agency

    def find_records(_ids: Collection[EntryId]) -> dict[EntryId, bool]:
        return is_record

    absent_bodies.judge(lambda: holes, standing, is_owner, find_records, findings)
