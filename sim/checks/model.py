"""A model of which entries must count, from everything ever signed: independent of the ledger, slow, obvious.

    found = judge_world(world)      what survived somewhere, who may write, and of every log what counts
    found.counted[key]              the ids that count, in order
    found.forks[key]                where two entries stand for one place

Plain dictionaries and loops over everything. Who may write is the auditor's own reading of the text
(`ledger/audit/authority.py`); of a log counts what SPEC.md 4.4.4 says. Nodes are asked for two things only: which ids
their disks hold, and which proofs of forks. An entry that was signed and is on no disk has gone with a crash: it
proves nothing and counts nowhere.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from hashlib import sha256
from typing import Final

from keys.signing import PublicKey
from ledger.audit.authority import HeldAct, Judgement, judge
from protocol.charter import Charter
from protocol.entry import EntryId, entry_id
from sim.actors.writers import Written
from sim.machines.stage import Machine

type _Logs = dict[PublicKey, dict[EntryId, Written]]
_NOTHING: Final[Mapping[PublicKey, EntryId]] = {}


@dataclass(slots=True)
class Found:
    """The state that every node must reach."""

    judgement: Judgement
    counted: dict[PublicKey, list[EntryId]]
    forks: dict[PublicKey, int]  # the lowest seq at which two entries survive, or are proved
    must_know: set[PublicKey]  # the logs of whose fork every node must know: it bears on what counts
    problems: list[str] = field(default_factory=list)


def judge_world(
    charter: Charter, signed: Mapping[EntryId, Written], honest: Iterable[PublicKey], machines: list[Machine]
) -> Found:
    """Return the state that every node must reach, judging all entries that survive on the machines' disks.

    `honest` are the keys whose logs must not fork.
    """
    problems: list[str] = []
    ids_by_machine = {machine.number: _read_held_ids(machine) for machine in machines}
    for machine in machines:
        unknown = ids_by_machine[machine.number] - signed.keys()
        if unknown:
            problems.append(f"invariant 3: machine {machine.number} holds {len(unknown)} entries that nobody signed")
    logs: _Logs = {}
    for signed_id in set().union(*ids_by_machine.values()) & signed.keys():
        logs.setdefault(signed[signed_id].key, {})[signed_id] = signed[signed_id]
    forks = _find_forks(logs, signed, machines, problems)
    problems += [
        f"invariant 2: log {key.hex()[:12]} was written twice at {forks[key]}, by one who keeps to the rules"
        for key in honest
        if key in forks
    ]
    judgement, endorsed = _judge_acts(charter, logs, forks)
    model = Found(judgement, {}, forks, set(), problems)
    for key, log in logs.items():
        model.counted[key] = [entry.id for entry in _list_counted(key, log, forks, judgement, endorsed)]
        cutoff = judgement.cutoffs.get(key)
        end = len(log) if cutoff is None else 0 if cutoff.id is None else cutoff.seq + 1
        if key in judgement.standing and key in forks and forks[key] < end:
            model.must_know.add(key)
    return model


def naive_root(leaves: list[bytes]) -> bytes:
    """Return the Merkle tree hash as RFC 9162, 2.1.1 defines it: slowly, and sharing no code with the ledger."""
    if not leaves:
        return sha256(b"").digest()
    if len(leaves) == 1:
        return leaves[0]
    split = 1
    while split * 2 < len(leaves):
        split *= 2
    return sha256(b"\x01" + naive_root(leaves[:split]) + naive_root(leaves[split:])).digest()


def _read_held_ids(machine: Machine) -> set[EntryId]:
    with machine.storage.read() as view:
        return {EntryId(stored_id) for stored_id, _ in view.scan("ids")}


def _find_forks(
    logs: _Logs, signed: Mapping[EntryId, Written], machines: list[Machine], problems: list[str]
) -> dict[PublicKey, int]:
    """Return the lowest forked seq of each log, from the surviving entries and from any machine's fork proofs."""
    forks: dict[PublicKey, int] = {}
    for key, log in logs.items():
        seqs = [entry.seq for entry in log.values()]
        for seq in seqs:
            if seqs.count(seq) > 1:
                forks[key] = min(seq, forks.get(key, seq))
    for machine in machines:
        for key, seq, proof in machine.ledger.forks():
            sides = [signed.get(entry_id(*side[0])) for side in proof.sides]
            if any(side is None or (side.key, side.seq) != (key, seq) for side in sides) or sides[0] == sides[1]:
                problems.append(f"invariant 4: machine {machine.number} holds a proof of a fork that is none")
                continue
            forks[key] = min(seq, forks.get(key, seq))
    return forks


def _trace_chain(log: dict[EntryId, Written], last: EntryId | None) -> list[Written]:
    """Return the entries from the log's first up to `last`, or [] if one of them did not survive."""
    chain: list[Written] = []
    while last is not None:
        if last not in log:
            return []
        chain.append(log[last])
        last = log[last].prev
    return chain[::-1]


def _take_trunk(log: dict[EntryId, Written], end: int) -> list[Written]:
    """Return the log's entries below seq `end` in order, as far as there is exactly one for each position."""
    trunk = sorted((entry for entry in log.values() if entry.seq < end), key=lambda entry: entry.seq)
    return [entry for at, entry in enumerate(trunk) if entry.seq == at]


def _judge_acts(
    charter: Charter, logs: _Logs, forks: Mapping[PublicKey, int]
) -> tuple[Judgement, Mapping[PublicKey, EntryId]]:
    """Judge the acts repeatedly, adding endorsed branches, until the endorsed branches are those that were read.

    On a cycle, only the branches endorsed in every round are read. Also returns each such branch's last id.
    """

    def read(endorsed: Mapping[PublicKey, EntryId]) -> Judgement:
        acts = []
        for key, log in logs.items():
            chain = _trace_chain(log, endorsed[key]) if key in endorsed else _take_trunk(log, forks.get(key, len(log)))
            acts += [
                HeldAct(act.key, act.seq, act.id, act.refs, act.body)
                for act in chain
                if act.kind == "act" and act.space is None
            ]
        return judge(charter, acts)

    readings: list[Mapping[PublicKey, EntryId]] = [_NOTHING]
    while True:
        judgement = read(readings[-1])
        endorsed = _find_endorsed(judgement, logs, forks)
        if endorsed == readings[-1]:
            return judgement, endorsed
        if endorsed in readings:
            circle = readings[readings.index(endorsed) :]
            endorsed = dict(set.intersection(*(set(reading.items()) for reading in circle)))
            return read(endorsed), endorsed
        readings.append(endorsed)


def _find_endorsed(judgement: Judgement, logs: _Logs, forks: Mapping[PublicKey, int]) -> dict[PublicKey, EntryId]:
    """Return the last id of each branch that a cutoff beyond its fork names, if all of the branch exists."""
    endorsed = {}
    for key, fork_seq in forks.items():
        cutoff = judgement.cutoffs.get(key)
        if cutoff is None or cutoff.id is None or cutoff.seq < fork_seq:
            continue
        if len(_trace_chain(logs.get(key, {}), cutoff.id)) == cutoff.seq + 1:
            endorsed[key] = cutoff.id
    return endorsed


def _list_counted(
    key: PublicKey,
    log: dict[EntryId, Written],
    forks: Mapping[PublicKey, int],
    judgement: Judgement,
    endorsed: Mapping[PublicKey, EntryId],
) -> list[Written]:
    """Return the entries of one log that count, following the steps of SPEC.md 4.4.4."""
    if key not in judgement.standing:
        return []
    cutoff = judgement.cutoffs.get(key)
    end = len(log) if cutoff is None else 0 if cutoff.id is None else cutoff.seq + 1
    chain = _trace_chain(log, endorsed[key]) if key in endorsed else _take_trunk(log, min(end, forks.get(key, end)))
    while chain and not chain[-1].holds:
        chain.pop()
    return chain
