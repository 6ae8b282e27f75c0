"""The invariants of a world, checked against plain lists and sets. Violations name them by these numbers.

1. Same entries, any order, any repetition: same authority, heads and ledger root.
2. An entry acknowledged to its writer is on that node's disk after any crash, and in the end on every node.
3. No entry counts that its author did not sign: nodes hold what was written, and nothing else.
4. A fork is known to all, and nothing above it counts.
6. Memory does not grow with the ledger: what an engine holds is bounded by links and logs.
8. No relay withholds a body: if one node has the body of an entry that counts, all have it.
9. What is sealed opens for its readers and for nobody else, and says the same to all of them
(`sim/checks/access_judge.py`).
10. A text that two keys of its agency erased is on no disk.
11. Lists merge to what their writers meant (`sim/checks/merged_lists.py`).
7. What was signed by a right clock is shown with its time, however far that clock was ahead before.
"""

from hashlib import sha256
from random import Random

from keys.signing import PublicKey
from ledger.entries.checkpoint_store import latest
from ledger.entries.count_mismatch import counted_otherwise, held_then
from ledger.entries.ledger import Ledger, create, load
from ledger.storage.layout import decode_log
from protocol.body import time_of
from protocol.frame import Run
from protocol.limits import CLOCK_CARRIED_MS
from protocol.message import Fork
from sim.actors.erasures import still_held
from sim.checks.access_judge import Judge
from sim.checks.attesters import check_attested
from sim.checks.merged_lists import wrong_merges
from sim.checks.model import Found, judge_world, naive_root
from sim.checks.withheld_bodies import kept_back
from sim.machines.disk import MemoryStorage
from sim.machines.stage import Machine
from sim.world import World

SPARE = 512  # objects that an engine may hold besides those for each link and log
RECENT = 20  # acknowledged entries of each machine that are looked for while the world runs


def look(world: World) -> list[str]:
    """Return the violations in a running world: of equal ledgers for equal heads, of durability, and of bounds."""
    problems = []
    first: dict[bytes, Machine] = {}
    for machine in world.machines:
        if not machine.alive:
            continue
        twin = first.setdefault(machine.ledger.heads.fingerprint(), machine)
        problems += _compare_machines(twin, machine)
        problems += _check_false_alarms(world, machine)
        if any(machine.ledger.entry(entry.id) is None for entry in machine.acknowledged[-RECENT:]):
            problems.append(f"invariant 2: machine {machine.number} lacks an entry that it acknowledged")
    return problems + _check_memory(world)


def _check_false_alarms(world: World, machine: Machine) -> list[str]:
    """Check that `hamkor status` on this machine would accuse no honest machine."""
    honest = {other.key.public: other.number for other in world.machines if other is not machine}
    accused = machine.engine.disagreements.found.keys() & honest.keys()
    with machine.storage.read() as view:
        logs = {PublicKey(key): decode_log(key, raw) for key, raw in view.scan("logs")}
        for key in honest:
            checkpoint = latest(view, key)
            if checkpoint is not None:
                held_logs = held_then(machine.engine.disagreements.held.get(key), key, checkpoint.seq, checkpoint.state)
                if counted_otherwise(view, machine.ledger.authority, checkpoint.state, logs, held_logs):
                    accused.add(key)
    return [f"machine {machine.number} raises a false alarm on machine {honest[key]}" for key in sorted(accused)]


def check(world: World, *, converged: bool) -> list[str]:
    """Return all violations at the end of a run, one sentence each, including those that were noted on the way."""
    problems = list(world.problems)
    if not converged:
        problems.append("invariant 2: the nodes do not hold the same in time after the faults have stopped")
    writers = world.writers
    honest = {entry.key for entry in writers.signed.values()} - writers.dishonest
    model = judge_world(world.founding.charter, writers.signed, honest, world.machines)
    problems += model.problems
    for machine in world.machines:
        problems += _compare_with_model(machine, model)
        problems += _compare_authority(machine, model)
        problems += _check_false_alarms(world, machine)
    problems += _check_acknowledged(world, model)
    problems += _check_dates(world)
    problems += check_attested(world, writers)
    problems += _check_memory(world)
    if converged:
        problems += [f"invariant 8: {missing}" for missing in kept_back(world.machines)]
        problems += [f"invariant 10: {leftover}" for leftover in still_held(world.machines, world.erasing.chosen)]
        for machine in world.machines:
            problems += _compare_machines(world.machines[0], machine)
            disk = load(machine.storage)
            if (disk.root(), disk.heads.fingerprint()) != (machine.ledger.root(), machine.ledger.heads.fingerprint()):
                problems.append(f"invariant 1: machine {machine.number} finds another ledger on its disk")
        problems += _check_any_order(world, world.seed)
        if world.editors is not None:
            wrong = wrong_merges(world.editors, writers.signed, model, world.machines)
            problems += [f"invariant 11: {sentence}" for sentence in wrong]
        if world.sealing is not None and not problems:
            problems += Judge(world, world.writers, world.sealing, world.agencies.staff, model).problems()
    return list(dict.fromkeys(problems))


def _compare_with_model(machine: Machine, model: Found) -> list[str]:
    """Check that a machine holds exactly what was written, with the root that a naive computation gives."""
    problems = []
    leaves = []
    for key, ids in sorted(model.counted.items()):
        if ids:
            leaves.append(sha256(b"\x00" + key + len(ids).to_bytes(8, "big") + naive_root(list(ids))).digest())
        head = machine.ledger.heads.get(key)
        if (key in model.must_know and not head.forked) or (head.forked and key not in model.forks):
            problems.append(f"invariant 4: machine {machine.number} and log {_shorten_id(key)}: unknown fork, or none")
        log = machine.ledger.log(key)
        size, last = (0, None) if log is None else (log.size, log.id)
        if (size, last) != (len(ids), ids[-1] if ids else None):
            problems.append(
                f"invariants 1, 3: machine {machine.number} counts {size} entries of log {_shorten_id(key)},"
                f" of what was written {len(ids)} count"
            )
    if machine.ledger.root() != naive_root(leaves):
        problems.append(f"invariants 1, 3: machine {machine.number} has another root than what was written gives")
    if machine.ledger.entries != sum(map(len, model.counted.values())):
        problems.append(f"invariant 3: machine {machine.number} counts {machine.ledger.entries} entries")
    return problems


def _compare_authority(machine: Machine, model: Found) -> list[str]:
    """Check that a machine derives the same authority from the acts as the auditor does."""
    authority, judged = machine.ledger.authority, model.judgement
    node_standings = {
        key: (standing.rank, standing.agency, standing.name, standing.unit, standing.certifier)
        for key, standing in authority.standings.items()
    }
    audited_standings = {
        key: (standing.rank, standing.agency, standing.name, standing.unit, standing.certifier)
        for key, standing in judged.standing.items()
    }
    cutoffs = {key: cutoff for key in authority.standings if (cutoff := authority.cutoff(key)) is not None}
    members = {name: agency.key for name, agency in authority.council.members.items()}
    wrong = [
        what
        for what, at_node, at_auditor in (
            ("standing", node_standings, audited_standings),
            ("cutoffs", cutoffs, judged.cutoffs),
            ("members of the council", members, judged.members),
            ("threshold", authority.council.threshold, judged.threshold),
        )
        if at_node != at_auditor
    ]
    return [f"invariant 1: machine {machine.number} reads other {what} from the acts" for what in wrong]


def _compare_machines(first: Machine, second: Machine) -> list[str]:
    """Check that two machines with the same heads have the same root, authority and count of entries."""
    same = first.ledger.root() == second.ledger.root() and _have_same_authority(first.ledger, second.ledger)
    if same and first.ledger.entries == second.ledger.entries:
        return []
    return [f"invariant 1: machines {first.number} and {second.number} hold the same and mean something else by it"]


def _have_same_authority(first: Ledger, second: Ledger) -> bool:
    """Return whether two ledgers agree on every key's standing, the units and the council."""
    first_authority, second_authority = first.authority, second.authority
    return (
        first_authority.standings,
        first_authority.units,
        first_authority.council.members,
        first_authority.council.threshold,
        first_authority.council.cutoffs,
    ) == (
        second_authority.standings,
        second_authority.units,
        second_authority.council.members,
        second_authority.council.threshold,
        second_authority.council.cutoffs,
    )


def _check_acknowledged(world: World, model: Found) -> list[str]:
    """Check acknowledged entries: those that count are everywhere, the others at least where they were written."""
    problems = []
    counted = {entry_id for ids in model.counted.values() for entry_id in ids}
    acknowledged = [(machine, entry) for machine in world.machines for entry in machine.acknowledged]
    for machine in world.machines:
        expected = [entry for where, entry in acknowledged if where is machine or entry.id in counted]
        missing = [entry for entry in expected if machine.ledger.entry(entry.id) is None]
        if missing:
            problems.append(
                f"invariant 2: machine {machine.number} lacks {len(missing)} acknowledged entries,"
                f" the first {_shorten_id(missing[0].id)}"
            )
    return problems


def _check_dates(world: World) -> list[str]:
    """Check that an entry which was signed by a correct clock is shown with that clock's time."""
    ledger = world.machines[0].ledger
    dated = [(entry, when_ms) for entry_id, when_ms in world.writers.when.items() if (entry := ledger.entry(entry_id))]
    # its time went with an erased text
    dated = [(entry, when_ms) for entry, when_ms in dated if entry.body is not None]
    wrong = [entry for entry, when_ms in dated if abs(time_of(entry) - when_ms) > CLOCK_CARRIED_MS]
    return [f"invariant 7: entry {_shorten_id(entry.id)} is shown with a wrong time" for entry in wrong[:1]]


def _check_memory(world: World) -> list[str]:
    """Check that no engine ever held more objects than its links and logs allow."""
    logs = len(world.machines[0].ledger.heads) + len({entry.key for entry in world.writers.signed.values()})
    links = world.size + 1
    bound = SPARE + links * (4 * logs + 64) + 4 * logs
    if world.size_max > bound:
        return [f"invariant 6: an engine held {world.size_max} things; {bound} are the bound"]
    return []


def _check_any_order(world: World, attempt: int) -> list[str]:
    """Check that admitting all entries again, split, shuffled and partly repeated, gives the same ledger."""
    rng = Random(f"order {world.seed} {attempt}")
    source = world.machines[attempt % world.size].ledger
    parts = _split_into_runs(source, rng)
    if parts is None:
        return ["invariant 1: a log cannot be read back"]
    rng.shuffle(parts)
    ledger = create(MemoryStorage(), world.charter_file)
    waiting = parts + rng.sample(parts, len(parts) // 4)
    while waiting:
        deferred = []
        for part in waiting:
            result = ledger.commit([part])
            ledger.apply(result)
            if result.outcomes[0].set_aside:
                deferred.append(part)
        if len(deferred) == len(waiting):
            return [f"invariant 1: {len(deferred)} runs are never admitted in another order"]
        waiting = deferred
    same = ledger.root() == source.root() and _have_same_authority(ledger, source)
    same = same and ledger.heads.fingerprint() == source.heads.fingerprint()
    return [] if same else ["invariant 1: the same entries in another order give another root, authority or heads"]


def _split_into_runs(source: Ledger, rng: Random) -> "list[tuple[Run, ...] | Fork] | None":
    """Split everything that a ledger may send into runs of random length."""
    admits = source.authority.admits
    parts: list[tuple[Run, ...] | Fork] = [fork for key, _, fork in source.forks() if admits(key)]
    for head in source.heads:
        at = 0
        while at < head.size:
            run = source.run(head.key, at, min(head.size, at + rng.randint(1, 50)))
            if run is None:
                return None
            parts.append((run,))
            at = run.end
    return parts


def _shorten_id(entry_id: bytes) -> str:
    return entry_id.hex()[:12]
