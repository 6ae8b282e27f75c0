"""Builds the proof of a record from the ledger (SPEC.md 16). `verdict.py` verifies a proof.

    proof = build_proof(ledger, record, steps)       # without its HTML page; see protocol/proof.py

A proof contains the entry that created the record, and the steps on it that count. For each agency it contains the
first checkpoint that covers the creation, and those that cover its steps. It also contains the certificates
and revocations of all keys that occur in it, and the council's decisions. A checkpoint is skipped if its root differs
from the one that this ledger gives for its state.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from types import MappingProxyType
from typing import Final

from keys.errors import FormatError, LocalError
from keys.signing import PublicKey, verify
from keys.translatable import translatable
from ledger.authority.council import ActEntry, in_order, is_within_cutoff
from ledger.authority.evaluate import Standing
from ledger.entries.causal_past import read
from ledger.entries.checkpoint_store import PastRoots, Stated, latest
from ledger.entries.ledger import Ledger
from ledger.entries.postings import posting_at
from ledger.entries.rows import held_id
from ledger.proof.acts import ProofActs
from ledger.proof.erased_texts import what_remains
from ledger.proof.sealed_entries import decrypt_entry
from ledger.storage import Reader
from ledger.storage.layout import PLACE, LogState, decode_log, stored_id
from protocol.acts import Act, Approve, Propose
from protocol.body import parse_record, parse_step
from protocol.entry import Entry, EntryId, signed_bytes
from protocol.limits import ANCHOR, PROOF_ATTESTATIONS_MAX, PROOF_ITEMS_MAX
from protocol.merkle import inclusion_proofs, log_leaf
from protocol.proof import Attestation, Item, Path, Proof, Seal

_RANK_ORDER: Final = {"admin": 0, "node": 1, "officer": 2}


@dataclass(frozen=True, slots=True)
class _CoveringCheckpoint:
    """A checkpoint whose root was verified, with the Merkle paths from the entries that it covers to that root."""

    node: PublicKey
    id: EntryId
    time_ms: int
    paths: tuple[Path, ...]

    @property
    def covers(self) -> frozenset[int]:
        """The indexes of the proof's entries that the checkpoint covers."""
        return frozenset(path.entry for path in self.paths)


def build_proof(
    ledger: Ledger,
    record: EntryId,
    steps: Iterable[EntryId],
    seals: Mapping[EntryId, Seal] = MappingProxyType({}),
    withheld_ids: Collection[EntryId] = (),
) -> Proof:
    """Return the proof of a record, without its HTML page. If too few agencies attest it, its verdict will say so.

    `steps` are the ids of the steps on the record, in any order; those that do not count are left out. `seals` has the
    keys of the sealed entries, including the record itself. Anybody who has the proof can read these entries.
    `withheld_ids` are those of further plain steps, of which it gets only the headers.

    Raises LocalError if the record is not stored here, does not count, or is too large. Cost: O(acts), plus two past
    ledger roots for each agency, each at one hash per entry that is new since the root before it.
    """
    entries = _load_record_entries(ledger, record, [*steps, *withheld_ids], seals)
    proof = _assemble_proof(ledger, entries, seals)
    pairs = zip(entries, proof.entries, strict=True)
    items = (replace(item, body=None) if entry.id in withheld_ids else item for entry, item in pairs)
    return replace(proof, entries=tuple(items))


def build_erased(ledger: Ledger, known: EntryId) -> Proof:
    """Return a proof, without its HTML page, that the entry with id `known` existed, and who erased its text and why.

    For a step that was erased with its record, this is the record's proof with that step. Raises the same errors as
    `build_proof`.
    """
    entries = what_remains(ledger, _require_entry(ledger, known))
    _check_counts(ledger, entries[0])
    return replace(_assemble_proof(ledger, entries), erased=True)


def _assemble_proof(
    ledger: Ledger, entries: Sequence[Entry], seals: Mapping[EntryId, Seal] = MappingProxyType({})
) -> Proof:
    """Return a proof of `entries`, with the checkpoints that attest them and the acts that certify all signers.

    The first entry is the one that the proof is about. Raises LocalError if too many acts are needed.
    """
    nodes_by_agency = _list_nodes_by_agency(ledger)
    with ledger.storage.read() as reader:
        search = _CheckpointSearch(reader, entries)
        checkpoints = [checkpoint for nodes in nodes_by_agency for checkpoint in search.find_for_agency(nodes)][
            :PROOF_ATTESTATIONS_MAX
        ]
    authors = {entry.key for entry in entries} | {checkpoint.node for checkpoint in checkpoints}
    acts = _order_acts(
        ledger,
        _collect_needed_acts(ledger, authors, _find_past_certificates(ledger, entries)),
        _collect_passing_votes(ledger),
    )
    if len(acts) > PROOF_ITEMS_MAX:
        raise LocalError(
            "the proof would need {count} acts; at most {proof_items_max} fit in one",
            count=len(acts),
            proof_items_max=PROOF_ITEMS_MAX,
        )
    return Proof(
        ledger.network_id,
        entries[0].id,
        tuple(_make_item(ledger, entry) for entry in acts),
        tuple(replace(_make_item(ledger, entry), seal=seals.get(entry.id)) for entry in entries),
        tuple(
            Attestation(_make_item(ledger, _require_entry(ledger, checkpoint.id)), checkpoint.paths)
            for checkpoint in checkpoints
        ),
    )


# -- entries --------------------------------------------------------------------------------------


def _load_record_entries(
    ledger: Ledger, record: EntryId, steps: Iterable[EntryId], seals: Mapping[EntryId, Seal]
) -> list[Entry]:
    """Return the entry that created the record, followed by the steps that count in ascending order of id."""
    creation = _require_entry(ledger, record)
    try:
        decrypted = decrypt_entry(creation, seals.get(record), ledger.network_id)
        parse_record(decrypted.body if decrypted.kind == "record" and decrypted.body is not None else b"")
    except FormatError:
        raise LocalError(
            "cannot prove {record}: it is not a record that can be read on this node", record=record.hex()[:12]
        ) from None
    _check_counts(ledger, creation)
    stored_steps = {step: entry for step in steps if (entry := ledger.entry(step)) is not None}
    valid_steps = [
        entry
        for step, entry in sorted(stored_steps.items())
        if _is_step(decrypt_entry(entry, seals.get(step), ledger.network_id), record) and ledger.status(entry) == "ok"
    ]
    if len(valid_steps) >= PROOF_ITEMS_MAX:
        raise LocalError(
            "the record has {count} steps; at most {proof_items_max} fit in one proof",
            count=len(valid_steps),
            proof_items_max=PROOF_ITEMS_MAX - 1,
        )
    return [creation, *valid_steps]


def _check_counts(ledger: Ledger, creation: Entry) -> None:
    """Raise LocalError unless the entry that created a record counts."""
    status = ledger.status(creation)
    if status != "ok":
        raise LocalError(
            "the record {record} is {status}: it is not valid, so there is nothing to prove",
            record=creation.id.hex()[:12],
            status=translatable(status),
        )


def _is_step(entry: Entry, record: EntryId) -> bool:
    """Return True if `entry` is a well-formed step on `record`. If its body is absent, its refs decide."""
    if entry.kind != "step" or record not in entry.refs:
        return False
    try:
        return entry.body is None or parse_step(entry.body).record == record
    except FormatError:
        return False


def _require_entry(ledger: Ledger, entry_id: EntryId) -> Entry:
    """Return the stored entry with this id, or raise LocalError."""
    entry = ledger.entry(entry_id)
    if entry is None:
        raise LocalError("entry {known} is not on this node", known=entry_id.hex()[:12])
    return entry


def _make_item(ledger: Ledger, entry: Entry) -> Item:
    """Convert an entry to a proof item. If its own signature is invalid, add its successors up to a valid one."""
    successors: list[Entry] = []
    last = entry
    while not verify(last.key, signed_bytes(ledger.network_id, last.header), last.signature):
        following = ledger.log_entries(entry.key, last.seq + 1, 1)
        if not following or len(successors) == ANCHOR - 1:
            raise LocalError("this node has no signature that proves who wrote entry {id}", id=entry.id.hex()[:12])
        last = following[0].entry
        successors.append(last)
    return Item(
        entry.header,
        entry.signature,
        entry.body,
        tuple((successor.header, successor.signature) for successor in successors),
    )


# -- attestations ---------------------------------------------------------------------------------


def _list_nodes_by_agency(ledger: Ledger) -> list[list[PublicKey]]:
    """Return one list of node keys for each member of the council, in order of agency code."""
    nodes: dict[str, list[PublicKey]] = {name: [] for name in sorted(ledger.authority.council.members)}
    for key, standing in sorted(ledger.authority.standings.items()):
        if standing.rank == "node" and standing.agency in nodes:
            nodes[standing.agency].append(key)
    return list(nodes.values())


class _CheckpointSearch:
    """Finds the checkpoints that cover a proof's entries, within one view of the store. Entries are named by index."""

    def __init__(self, reader: Reader, entries: Sequence[Entry]) -> None:
        self._reader = reader
        self._entries = entries
        self._past_roots = PastRoots()
        self._logs: dict[PublicKey, LogState] = {}
        for key in {entry.key for entry in entries}:
            self._logs[key] = decode_log(key, reader.get("logs", key) or b"")

    def find_for_agency(self, nodes: Sequence[PublicKey]) -> list[_CoveringCheckpoint]:
        """Return the nodes' first checkpoint that covers the creation, and as few others as cover all that they attest.

        One more is usually enough. It takes several if the agency's nodes have received different steps.
        """
        first = self._find_earliest(nodes, frozenset({0}))
        if first is None:
            return []
        covering, covered = [first], first.covers
        covered_sets = (self._find_covered(last) for node in nodes if (last := latest(self._reader, node)) is not None)
        for indexes in sorted(covered_sets, key=len, reverse=True):
            if not indexes <= covered and (later := self._find_earliest(nodes, indexes)) is not None:
                covering.append(later)
                covered |= later.covers
        return covering

    def _find_earliest(self, nodes: Sequence[PublicKey], indexes: frozenset[int]) -> _CoveringCheckpoint | None:
        """Return the earliest checkpoint of `nodes` that covers the entries at `indexes` and has a correct root.

        Only two checkpoints of each node are tried: its first that covers them, and then its latest. Returns None if
        none of these is correct.
        """
        firsts = [
            (checkpoint.time_ms, checkpoint.id, node, checkpoint)
            for node in nodes
            if (checkpoint := self._find_earliest_of_node(node, indexes))
        ]
        lasts = []
        for node in nodes:
            checkpoint = latest(self._reader, node)
            if checkpoint is not None and indexes <= self._find_covered(checkpoint):
                lasts.append((checkpoint.time_ms, checkpoint.id, node, checkpoint))
        firsts.sort(key=lambda candidate: candidate[:2])
        lasts.sort(key=lambda candidate: candidate[:2])
        for _, _, node, candidate in [*firsts, *lasts]:
            verified = self._build_paths(node, candidate)
            if verified is not None:
                return verified
        return None

    def _find_earliest_of_node(self, node: PublicKey, indexes: frozenset[int]) -> Stated | None:
        """Return a node's first checkpoint that covers the entries at `indexes`, or None if its latest does not.

        This is a binary search, which relies on a covered entry usually staying covered.
        """
        earliest = latest(self._reader, node)
        if earliest is None or not indexes <= self._find_covered(earliest):
            return None
        low, high = 0, earliest.seq + 1  # no checkpoint below `low` covers them, and one below `high` does
        while high - low > 1:
            middle = (low + high) // 2
            checkpoint = latest(self._reader, node, middle)
            if checkpoint is not None and indexes <= self._find_covered(checkpoint):
                earliest, high = checkpoint, checkpoint.seq + 1
            else:
                low = middle
        return earliest

    def _find_covered(self, checkpoint: Stated) -> frozenset[int]:
        """Return the indexes of the proof's entries that a checkpoint attests on the branch that is stored here."""
        attested_sizes: dict[PublicKey, int] = {}
        for key, log in self._logs.items():
            size, head_id = checkpoint.state.get(key, (0, None))
            attested_sizes[key] = size if size and held_id(self._reader, log, size - 1) == head_id else 0
        return frozenset(index for index, entry in enumerate(self._entries) if entry.seq < attested_sizes[entry.key])

    def _build_paths(self, node: PublicKey, checkpoint: Stated) -> _CoveringCheckpoint | None:
        """Build the Merkle paths from the covered entries to a checkpoint's root; None if the root is not verified."""
        covered = sorted(self._find_covered(checkpoint))
        by_log: dict[PublicKey, list[int]] = {}
        for index in covered:
            by_log.setdefault(self._entries[index].key, []).append(index)
        leaf_of = {key: index for index, key in enumerate(sorted(checkpoint.state))}
        leaves = []
        for key in leaf_of:
            size, head_id = checkpoint.state[key]
            log_root = self._past_roots.log_root(self._reader, key, size, head_id)
            if log_root is None:
                return None
            leaves.append(log_leaf(key, size, log_root))
        root, ledger_paths = inclusion_proofs(leaves, [leaf_of[key] for key in by_log])
        if root != checkpoint.whole.root:
            return None
        paths: list[Path] = []
        for key, indexes in by_log.items():
            size = checkpoint.state[key][0]
            _, log_paths = inclusion_proofs(self._read_ids(key, size), [self._entries[index].seq for index in indexes])
            paths += [
                Path(
                    index,
                    size,
                    tuple(log_paths[self._entries[index].seq]),
                    leaf_of[key],
                    tuple(ledger_paths[leaf_of[key]]),
                )
                for index in indexes
            ]
        return _CoveringCheckpoint(
            node, checkpoint.id, checkpoint.time_ms, tuple(sorted(paths, key=lambda path: path.entry))
        )

    def _read_ids(self, key: PublicKey, size: int) -> Iterator[bytes]:
        """Return an iterator over the ids of the first `size` entries of a log."""
        number = self._logs[key].number
        rows = self._reader.scan("rows", PLACE.pack(number, 0), PLACE.pack(number, size))
        return (stored_id(id_and_row) for _, id_and_row in rows)


# -- acts -----------------------------------------------------------------------------------------


def _find_past_certificates(ledger: Ledger, entries: Sequence[Entry]) -> dict[PublicKey, Standing]:
    """Return, for each author who has a newer one, the certificate under which they first wrote on the record.

    A proof can hold only one certificate of a key. Whoever ordered an erasure keeps the present one, which gives the
    right to do so.
    """
    postings, past = ledger.postings, {}
    for key in {entry.key for entry in entries} - {entry.key for entry in entries if entry.kind == "erasure"}:
        if key in postings.careers.recertified:
            seq, career = min(entry.seq for entry in entries if entry.key == key), postings.careers.of(key)
            posting = posting_at(postings.of(key, seq), seq)
            if (act_id := posting.corrected_by or posting.certificate.act) != career[-1].act:
                past[key] = next(certificate for certificate in career if certificate.act == act_id)
    return past


def _collect_needed_acts(ledger: Ledger, keys: Iterable[PublicKey], past: Mapping[PublicKey, Standing]) -> list[Entry]:
    """Return the certificates and revocations of `keys` and, transitively, of the keys that signed those acts.

    `past` has the certificates to take instead of present ones. Admins' come first, and revocations last.
    """
    authority = ledger.authority
    signers = {standing.certifier for standing in authority.standings.values()}
    signers |= {standing.ended.by for standing in authority.standings.values() if standing.ended}
    signers |= {standing.certifier for standing in past.values()}
    past = {key: standing for key, standing in past.items() if key not in signers}  # they need their present rank
    sort_keys: dict[EntryId, tuple[int, int]] = {}
    pending_keys, seen = list(keys), set[PublicKey]()
    while pending_keys:
        key = pending_keys.pop()
        standing = past.get(key) or authority.of(key)
        if key in seen or standing is None:
            continue
        seen.add(key)
        if standing.act is not None and standing.certifier is not None:
            sort_keys[standing.act] = (0, _RANK_ORDER[standing.rank])
            pending_keys.append(standing.certifier)
        if standing.ended is not None and standing.ended.by is not None:
            sort_keys[standing.ended.act] = (1, 0)
            pending_keys.append(standing.ended.by)
    return [
        _require_entry(ledger, act_id) for act_id, _ in sorted(sort_keys.items(), key=lambda pair: (pair[1], pair[0]))
    ]


def _collect_passing_votes(ledger: Ledger) -> list[Entry]:
    """Return the votes that count for all proposals that passed, in the order in which the council reads them."""
    council = ledger.authority.council
    passed = {proposal.id for proposal in council.proposals if proposal.passed is not None}
    votes: list[tuple[ActEntry, Act]] = []
    for entry in ledger.acts if passed else ():
        act = read(entry)
        if isinstance(act, Propose | Approve) and ledger.authority.speaks(entry.key):
            votes.append((entry, act))
    ordered = in_order(votes)  # sort with the void votes too, because they affect the heights of the others
    passing_votes = [entry for entry, act in ordered if _get_proposal_id(entry, act) in passed]
    return [
        _require_entry(ledger, entry.id)
        for entry in passing_votes
        if is_within_cutoff(ledger.authority.cutoff(entry.key), entry.seq)
    ]


def _get_proposal_id(entry: ActEntry, act: Act) -> EntryId:
    """Return the id of the proposal that a vote approves, or the vote's own id if it is the proposal."""
    return act.proposal if isinstance(act, Approve) else entry.id


def _order_acts(ledger: Ledger, needed_acts: Sequence[Entry], votes: Sequence[Entry]) -> list[Entry]:
    """Return the acts in an order in which each has an effect. Acts that have none in any order are left out.

    Certificates and revocations come as early as they can: before the council replaces the root key that signed them.
    A disowned vote is left out, since it would make a change pass earlier than it did.
    """
    authority = ProofActs(ledger.charter)
    pending = list(needed_acts)
    ordered: list[Entry] = []

    def apply_pending() -> None:
        previous_count = -1
        while len(pending) != previous_count:
            previous_count = len(pending)
            applied = [entry for entry in pending if not authority.take(entry)]
            ordered.extend(applied)
            pending[:] = [entry for entry in pending if entry not in applied]

    deciding_votes = {proposal.passed for proposal in ledger.authority.council.proposals}
    apply_pending()
    for entry in votes:
        if (entry.id in deciding_votes or not authority.passes(entry)) and not authority.take(entry):
            ordered.append(entry)
            apply_pending()
    return ordered
