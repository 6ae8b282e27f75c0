"""Makes machines write checkpoints, and judges those checkpoints (SPEC.md 15.1).

A machine writes its checkpoints with the ledger's own code. The judge looks up each attested head among all entries
ever signed, and computes roots with the slow model. Now and then it also judges the machine's whole disk at the moment
of signing.
"""

from functools import partial
from hashlib import sha256
from typing import Final

from keys.signing import PublicKey
from ledger.entries.checkpoint_store import KIND, PastRoots, draft_next, is_due, latest, stated
from protocol.charter import Charter
from protocol.checkpoint import CheckpointChain, State, parse_checkpoint
from protocol.entry import EntryId
from protocol.frame import Draft
from sim.actors.writers import Writers, Written
from sim.checks.model import judge_world, naive_root
from sim.machines.stage import Machine, Stage

CALM_S: Final = 4  # between a machine's checks of whether to attest, once the faults have stopped
# how many of a world's checkpoints are compared with the machine's disk, which is the costliest check
JUDGED: Final = 8


class Attesters:
    """Makes the machines write checkpoints, each at its own interval."""

    def __init__(self, stage: Stage, writers: Writers, charter: Charter) -> None:
        self._stage = stage
        self._writers = writers
        self._charter = charter
        self._silenced: set[int] = set()  # machines that may not sign now
        self._drafted = 0
        self._have_converged = False
        self._attested: dict[int, bytes] = {}  # machine -> the heads of which it had nothing to attest
        weather = stage.weather
        for machine in stage.machines if weather.attest_every_s else ():
            if not weather.writers or machine.number < weather.writers:
                stage.at(stage.interval(weather.attest_every_s), partial(self._attest_if_due, machine))

    def _attest_if_due(self, machine: Machine) -> None:
        """Have a machine sign a checkpoint if it is idle and has something new, and schedule its next turn."""
        stage = self._stage
        wait_s = CALM_S if stage.calm else stage.weather.attest_every_s
        stage.at(stage.interval(wait_s), partial(self._attest_if_due, machine))
        ready = machine.alive and not machine.outbox and machine.pending is None
        if not ready or not self._may_attest_now() or not self._has_news(machine):
            return
        self._writers.ask(machine, machine.key, partial(self._draft_checkpoint, machine))
        if self._writers.is_waiting(machine):
            self._silenced.discard(machine.number)
        else:
            self._silenced.add(machine.number)

    def _may_attest_now(self) -> bool:
        """Return whether machines may attest now. After the faults stop, they wait until all have matched once."""
        if self._stage.calm and not self._have_converged:
            self._have_converged = len({machine.ledger.heads.fingerprint() for machine in self._stage.machines}) == 1
        return self._have_converged or not self._stage.calm

    def _has_news(self, machine: Machine) -> bool:
        """Return whether a machine has something to attest and its key may still write."""
        key, heads = machine.key.public, machine.ledger.heads
        forked = heads.get(key).forked or key in self._writers.silent
        if forked or not machine.ledger.authority.may_write(key):
            return False
        if self._attested.get(machine.number) == heads.fingerprint():
            return False
        with machine.storage.read() as view:
            if is_due(view, key):
                return True
        self._attested[machine.number] = heads.fingerprint()
        return False

    def quiet(self) -> bool:
        """Return whether every machine that may sign has attested all that it holds."""
        every_s, writer_count = self._stage.weather.attest_every_s, self._stage.weather.writers
        if not every_s:
            return True
        attesters = [machine for machine in self._stage.machines if not writer_count or machine.number < writer_count]
        return not any(machine.number not in self._silenced and self._has_news(machine) for machine in attesters)

    def _draft_checkpoint(self, machine: Machine) -> list[Draft]:
        """Return the drafts of the machine's next checkpoint, and now and then check them against the model."""
        key = machine.key.public
        with machine.storage.read() as view:
            bodies = draft_next(view, machine.key, self._charter.network_id)
        log = machine.ledger.log(key)
        if log is not None and log.size != machine.ledger.heads.get(key).size:
            return []  # the disk has more than the engine was told of yet
        self._drafted += 1
        if bodies and self._drafted & (self._drafted - 1) == 0 and self._drafted < 1 << JUDGED:
            self._judge_checkpoint(machine, bodies)
        return [(KIND, body, ()) for body in bodies]

    def _judge_checkpoint(self, machine: Machine, bodies: list[bytes]) -> None:
        """Compare a drafted checkpoint with the model's judgement of the machine's disk."""
        model = judge_world(self._charter, self._writers.signed, (), [machine])
        counted = {key: ids for key, ids in model.counted.items() if ids}
        checkpoint = parse_checkpoint(bodies[0])
        with machine.storage.read() as view:
            previous = latest(view, machine.key.public)
        if previous is not None and not checkpoint.full:
            counted = self._leave_out_lagging(machine.key.public, previous.state, counted)
        sizes = sum(map(len, counted.values()))
        if (checkpoint.logs, checkpoint.entries, checkpoint.root) != (
            len(counted),
            sizes,
            _compute_ledger_root(counted),
        ):
            self._stage.problems.append(
                f"invariant 3: machine {machine.number} attests {checkpoint.entries} entries in {checkpoint.logs} logs,"
                f" of what is on its disk it must attest {sizes} in {len(counted)}"
            )

    def _leave_out_lagging(
        self, node: PublicKey, before: State, counted: dict[PublicKey, list[EntryId]]
    ) -> dict[PublicKey, list[EntryId]]:
        """Return the entries that a checkpoint of `node` must attest, if it is not full and follows `before`."""
        keys = sorted(counted)
        later_keys = [key for key in keys if key > node]
        earlier_keys = [key for key in keys if key < node]
        lags: dict[PublicKey, int] = {}  # in the order of the ring
        for key in later_keys + earlier_keys:
            size, last_id = before.get(key, (0, None))
            new_kinds = {self._writers.signed[entry_id].kind for entry_id in counted[key][size:]}
            if size and new_kinds == {KIND} and counted[key][size - 1] == last_id:
                lags[key] = len(counted[key]) - size
        if lags:
            del lags[next(iter(lags))]
        if lags:
            del lags[max(lags, key=lags.__getitem__)]
        return {key: ids[: len(ids) - lags.get(key, 0)] for key, ids in counted.items()}


def check_attested(stage: Stage, writers: Writers) -> list[str]:
    """Return the faults in honest machines' checkpoints, and in another machine's verdicts on them."""
    problems: list[str] = []
    roots: dict[EntryId, bytes] = {}  # of a log up to that entry
    nodes = {machine.key.public: machine for machine in stage.machines}
    for key, machine in nodes.items() if stage.weather.attest_every_s else ():
        if key not in writers.dishonest:
            problems += _check_chain(writers, machine, roots)
    reader = stage.machines[stage.seed % len(stage.machines)]
    ranges = PastRoots()
    with reader.storage.read() as view:
        for key, machine in nodes.items() if stage.weather.attest_every_s else ():
            for checkpoint in stated(view, key):
                local_root = ranges.ledger_root(view, checkpoint.state)
                if local_root not in (None, checkpoint.whole.root):
                    problems.append(
                        f"invariant 1: machine {reader.number} finds another root at what"
                        f" checkpoint {checkpoint.id.hex()[:12]} of machine {machine.number} attests"
                    )
    return problems


def _check_chain(writers: Writers, machine: Machine, roots: dict[EntryId, bytes]) -> list[str]:
    """Check that each of a machine's checkpoints follows from the one before, and has the root of its state."""
    problems: list[str] = []
    chain = CheckpointChain()
    log = machine.ledger.log(machine.key.public)
    listed = machine.ledger.log_entries(machine.key.public, 0, log.size) if log is not None else []
    for logged in listed:
        if logged.entry.kind != KIND:
            continue
        label = f"checkpoint {logged.entry.id.hex()[:12]} of machine {machine.number}"
        checkpoint, fault = chain.take(logged.entry.seq, logged.entry.body)
        if checkpoint is None or fault:
            problems.append(f"invariant 5: {label} is malformed: {fault}")
            continue
        own = chain.state.get(machine.key.public, (0, None))[0]
        if own != checkpoint.first:
            problems.append(f"invariant 3: {label} is entry {checkpoint.first} and attests {own} before it")
        leaves = []
        for key, (size, last) in sorted(chain.state.items()):
            if last not in roots:
                roots[last] = _compute_log_root(writers.signed, key, last, size)
            leaves.append(_hash_leaf(key, size, roots[last]))
        if checkpoint.root != naive_root(leaves):
            problems.append(f"invariant 1: {label} has another root than what it attests gives")
    return problems


def _compute_log_root(signed: dict[EntryId, Written], key: PublicKey, last: EntryId, size: int) -> bytes:
    """Return the naive root of a log up to the entry `last`, or b"" if that chain does not have `size` entries."""
    ids: list[bytes] = []
    entry_id: EntryId | None = last
    while entry_id is not None and entry_id in signed and signed[entry_id].key == key:
        ids.append(entry_id)
        entry_id = signed[entry_id].prev
    return naive_root(ids[::-1]) if len(ids) == size else b""


def _compute_ledger_root(counted: dict[PublicKey, list[EntryId]]) -> bytes:
    return naive_root([_hash_leaf(key, len(ids), naive_root(list(ids))) for key, ids in sorted(counted.items())])


def _hash_leaf(key: bytes, size: int, log_root: bytes) -> bytes:
    return sha256(b"\x00" + key + size.to_bytes(8, "big") + log_root).digest()
