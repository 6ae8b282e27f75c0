"""What agencies do in a simulated world: certify, revoke, decide in council; and what a thief of a root key does.

Each act is based on the signing machine's ledger at that moment, so acts at two machines race. An agency's root key is
at one machine and its admin's at another. It certifies again any of its people who lack standing. Nodes keep their
standing: their certificates stay below every cutoff.
"""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import Final

from keys.signing import PublicKey, SigningKey
from ledger.authority.evaluate import Authority
from protocol.acts import (
    Act,
    Admit,
    Approve,
    Certify,
    Change,
    Cutoff,
    Propose,
    Rekey,
    Remove,
    Revoke,
    Threshold,
    encode_act,
)
from protocol.card import consent_bytes
from protocol.charter import Agency
from protocol.entry import EntryId, Place
from protocol.frame import Draft
from sim.actors.writers import ALL, Writers
from sim.machines.founding import AGENCIES, GUESTS, Founding, key_of
from sim.machines.stage import MINUTE, SECOND, Machine, Stage

CARE_S: Final = 40  # how often an agency certifies those of its people who lack a certificate
SIT_S: Final = 45  # how often it votes on open proposals
CERTIFIED_AT_ONCE: Final = 8
THRESHOLD_MAX: Final = 4  # with more the council would soon agree on nothing


class Agencies:
    """The agencies of one world, and the thief of one's root key."""

    def __init__(self, stage: Stage, writers: Writers, founding: Founding) -> None:
        self._stage = stage
        self._writers = writers
        self._charter = founding.charter
        self._network = founding.name
        self._keys: dict[PublicKey, SigningKey] = {}
        self._admins: dict[str, SigningKey] = {}
        self._keys_made = 0
        self._founding_acts = {run.key: len(run.rows) for run in founding.runs}
        self._considered: set[tuple[str, EntryId]] = set()
        self.staff: dict[PublicKey, str] = {}  # root keys and admins that there ever were -> whose
        self._stolen: tuple[str, SigningKey, int] | None = None  # whose, which, and how long its log was
        for agency_index, agency in enumerate(ALL):
            root = key_of(self._network, agency)
            self._keys[root.public] = root
            self._admins[agency] = key_of(self._network, agency, "admin")
            self.staff |= {root.public: agency, self._admins[agency].public: agency}
            stage.at(stage.rng.randrange(20 * SECOND), partial(self._certify_missing, agency_index))
            stage.every(CARE_S, partial(self._certify_missing, agency_index))
            if stage.weather.council_every_s or stage.weather.stolen or stage.weather.hostile_every_s:
                stage.every(SIT_S, partial(self._vote, agency_index))
        stage.every(stage.weather.revoke_every_s, self._revoke_somebody)
        stage.every(stage.weather.council_every_s, self._propose_something)
        if stage.weather.stolen:
            stage.at(stage.rng.randrange(MINUTE, 4 * MINUTE), self._steal)

    # -- who and where ----------------------------------------------------------------------------

    def _get_root_machine(self, agency_index: int) -> Machine:
        """Return the machine that has the root key of the agency with this index."""
        return self._stage.machines[agency_index % len(self._stage.machines)]

    def _get_admin_machine(self, agency_index: int) -> Machine:
        size = len(self._stage.machines)
        return self._stage.machines[(agency_index + size // 2) % size]

    def _get_root_key(self, agency_index: int) -> SigningKey | None:
        """Return the agency's root key as its own machine knows it, or None if it is no member there."""
        member = self._get_root_machine(agency_index).ledger.authority.council.members.get(ALL[agency_index])
        return None if member is None else self._keys.get(member.key)

    def elders(self, which: int) -> list[tuple[Machine, SigningKey]]:
        """Return (machine, key) for each key that signs for agency number `which`: its root key and its admin's."""
        root = self._get_root_key(which)
        root_place = [] if root is None else [(self._get_root_machine(which), root)]
        return [*root_place, (self._get_admin_machine(which), self._admins[ALL[which]])]

    def _make_root_key(self, agency: str) -> SigningKey:
        self._keys_made += 1
        key = key_of(self._network, agency, "root", self._keys_made)
        self._keys[key.public] = key
        self.staff[key.public] = agency
        return key

    def _queue_acts(
        self, machine: Machine, signer: SigningKey | None, *acts: Act, refs: Sequence[EntryId] = ()
    ) -> None:
        """Have `signer` sign these acts at a machine when its turn comes. Do nothing without a signer or acts."""
        if signer is not None and acts:
            drafts: list[Draft] = [("act", encode_act(act), tuple(refs)) for act in acts]
            self._writers.ask(machine, signer, lambda: drafts)

    # -- certificates -----------------------------------------------------------------------------

    def _certify_missing(self, agency_index: int) -> None:
        """Certify whoever lacks standing: the admin by the root key, officers by either."""
        agency, root, machine = (
            ALL[agency_index],
            self._get_root_key(agency_index),
            self._get_root_machine(agency_index),
        )
        if root is None:
            return
        authority = machine.ledger.authority
        admin = self._admins[agency]
        silent = admin.public in self._writers.silent
        if silent or not authority.may_write(admin.public):
            if silent or authority.of(admin.public) is not None:
                self._keys_made += 1
                admin = self._admins[agency] = key_of(self._network, agency, "admin", self._keys_made)
                self.staff[admin.public] = agency
            self._queue_acts(machine, root, Certify(admin.public, "admin", "admin", agency, "", ("admin",)))
        by_admin = self._stage.rng.randrange(2) == 0
        signing_machine, signer = (self._get_admin_machine(agency_index), admin) if by_admin else (machine, root)
        officers = (officer.public for machine in self._stage.machines for officer in machine.officers)
        people = [
            key
            for key in officers
            if self._writers.agency[key] == agency and signing_machine.ledger.authority.of(key) is None
        ]
        if signing_machine.alive and not signing_machine.outbox:
            acts = [Certify(key, "officer", "officer", agency, "", ("officer",)) for key in people]
            self._queue_acts(signing_machine, signer, *acts[:CERTIFIED_AT_ONCE])

    def authority(self, which: int) -> Authority:
        """Return the authority as it is seen at the machine that has the root key of agency number `which`."""
        return self._get_root_machine(which).ledger.authority

    def certify(self, which: int, people: Iterable[tuple[SigningKey, str, str]]) -> None:
        """Have agency number `which` certify people who have consented to it. Each is given as (key, name, unit)."""
        machine, agency = self._get_root_machine(which), ALL[which]
        if machine.alive and not machine.outbox:
            acts = [
                Certify(key.public, "officer", name, agency, unit, ("officer",), key.sign(consent_bytes(agency)))
                for key, name, unit in people
            ]
            self._queue_acts(machine, self._get_root_key(which), *acts)

    # -- revocations ------------------------------------------------------------------------------

    def _revoke_somebody(self) -> None:
        """Let a root key or an admin revoke an officer, or a root key an admin, at or before its last entry."""
        rng = self._stage.rng
        agency_index = rng.randrange(len(ALL))
        agency = ALL[agency_index]
        by_admin = rng.randrange(3) == 0
        machine = self._get_admin_machine(agency_index) if by_admin else self._get_root_machine(agency_index)
        signer = self._admins[agency] if by_admin else self._get_root_key(agency_index)
        staff = [key for key, whose in self._writers.agency.items() if whose == agency]
        staff = [key for key in staff if machine.ledger.authority.of(key) is not None]
        forked_keys = [key for key in staff if machine.ledger.heads.get(key).forked]
        if not by_admin and rng.randrange(3) == 0:
            staff.append(self._admins[agency].public)
        if not staff or signer is None or not machine.alive or machine.outbox:
            return
        cutoff = self._draw_cutoff(machine, rng.choice(forked_keys or staff))
        self._stage.count("revoke", f"revokes {cutoff.key.hex()[:12]} at {_format_cutoff(cutoff)}", machine)
        self._queue_acts(machine, signer, Revoke(cutoff.key, cutoff.seq, cutoff.id, "left"))

    def _draw_cutoff(self, machine: Machine, key: PublicKey, floor: int = 0) -> Cutoff:
        """Return a random cutoff in the machine's copy of a log that keeps `floor` entries. It may endorse a branch."""
        rng, log = self._stage.rng, machine.ledger.log(key)
        if log is None or log.held <= floor or (floor == 0 and rng.randrange(8) == 0):
            last_kept = machine.ledger.ids_at(key, [floor - 1]) if floor else []
            return Cutoff(key, *last_kept[0]) if last_kept else Cutoff(key, 0, None)
        seq = log.held - 1 if rng.randrange(3) else rng.randrange(floor, log.held)
        if log.forked_at is not None and seq >= log.forked_at:
            self._stage.count("endorse", f"endorses a branch of {key.hex()[:12]}", machine)
        return Cutoff(key, *machine.ledger.ids_at(key, [seq])[0])

    # -- the council ------------------------------------------------------------------------------

    def _propose_something(self) -> None:
        """Let an agency propose a random change, which may remove or rekey another where that is allowed."""
        rng = self._stage.rng
        agency_index = rng.randrange(len(ALL))
        machine, root = self._get_root_machine(agency_index), self._get_root_key(agency_index)
        if root is None or not machine.alive or machine.outbox:
            return
        change = self._draw_change(machine, ALL[agency_index])
        if change is not None:
            self._stage.count("council", f"{ALL[agency_index]} proposes {type(change).__name__.lower()}", machine)
            self._queue_acts(machine, root, Propose(change))

    def _draw_change(self, machine: Machine, proposer: str) -> Change | None:
        """Return a random change for `proposer` to propose, or None if the drawn one is not allowed."""
        rng, council = self._stage.rng, machine.ledger.authority.council
        absent = [name for name in GUESTS if name not in council.members]
        kinds = ["threshold", "rekey", "rekey", "remove"] + ["admit", "admit"] * len(absent)
        match rng.choice(kinds):
            case "threshold":
                return Threshold(rng.randint(2, THRESHOLD_MAX))
            case "admit":
                name = rng.choice(absent)
                return Admit(Agency(name, name.upper(), self._make_root_key(name).public))
            case "remove":
                name = rng.choice(GUESTS)
                if name == proposer or name not in council.members:
                    return None
                keys = [council.members[name].key, self._admins[name].public]
                keys += [key for key, whose in self._writers.agency.items() if whose == name]
                named = [key for key in sorted(set(keys)) if rng.randrange(4)]
                return Remove(name, tuple(self._draw_cutoff(machine, key) for key in named))
            case _:
                return self._draw_rekey(machine, proposer)

    def _draw_rekey(self, machine: Machine, proposer: str) -> Change | None:
        """Return a proposal to replace another agency's root key, preferably a stolen one, or None if none fits."""
        members = machine.ledger.authority.council.members
        name = self._stage.rng.choice(ALL)
        if self._stolen is not None and members.get(self._stolen[0], None) is not None:
            name, stolen, size = self._stolen
            if members[name].key == stolen.public and name != proposer:
                before = machine.ledger.ids_at(stolen.public, [size - 1]) if size else []
                if before and self._stage.rng.randrange(3):
                    return Rekey(name, self._make_root_key(name).public, *before[0])
        if name == proposer or name not in members:
            return None
        old = members[name].key
        floor = self._founding_acts.get(old, 0) if name in AGENCIES else 0
        cutoff = self._draw_cutoff(machine, old, floor)
        return Rekey(name, self._make_root_key(name).public, cutoff.seq, cutoff.id)

    def _vote(self, agency_index: int) -> None:
        """Let an agency approve most of the open proposals that are new to it."""
        machine, root, rng = self._get_root_machine(agency_index), self._get_root_key(agency_index), self._stage.rng
        if root is None or not machine.alive or machine.outbox:
            return
        for proposal in self._list_open_proposals(machine.ledger.authority):
            if (ALL[agency_index], proposal) in self._considered:
                continue
            self._considered.add((ALL[agency_index], proposal))
            if rng.randrange(4):
                self._queue_acts(machine, root, Approve(proposal), refs=[proposal])

    def _list_open_proposals(self, authority: Authority) -> list[EntryId]:
        """Return the open proposals. With hostile agencies present, those that would cut off machines are left out."""
        wary = self._stage.weather.hostile_every_s > 0
        proposals = [proposal for proposal in authority.council.proposals if proposal.passed is None]
        return [proposal.id for proposal in proposals if not wary or self.spares_machines(proposal.change)]

    def spares_machines(self, change: Change) -> bool:
        """Return whether, if `change` passes, all machines remain nodes and no agency can decide alone.

        A machine that stopped being a node could not converge with the others.
        """
        nodes = {machine.key.public for machine in self._stage.machines}
        match change:
            case Admit(agency):
                return agency.key not in nodes
            case Rekey() if change.name in AGENCIES:
                founding = max(self._founding_acts.values())
                return change.key in self._keys and change.id is not None and change.seq + 1 >= founding
            case Rekey():
                return change.key not in nodes
            case Remove():
                return change.name not in AGENCIES
            case Threshold():
                return 1 < change.threshold <= THRESHOLD_MAX

    def keys(self) -> list[SigningKey]:
        """Return the agencies' root keys, including former ones, and their admins' keys."""
        return [*self._keys.values(), *self._admins.values()]

    # -- a stolen root key ------------------------------------------------------------------------

    def _steal(self) -> None:
        """Let a thief copy the root key of a random agency and begin to use it."""
        rng = self._stage.rng
        agency_index = rng.randrange(len(ALL))
        root, machine = self._get_root_key(agency_index), self._get_root_machine(agency_index)
        if root is not None and not self._stage.calm:
            self._stolen = (ALL[agency_index], root, machine.ledger.heads.get(root.public).size)
            self._writers.dishonest.add(root.public)
            self._use_stolen()

    def _use_stolen(self) -> None:
        """Sign what serves the thief at some machine, without refs: it may look as old as the charter."""
        stage, rng = self._stage, self._stage.rng
        if stage.calm or self._stolen is None:
            return
        stage.at(stage.interval(40), self._use_stolen)
        agency, root, size = self._stolen
        machine = rng.choice(stage.machines)
        head = machine.ledger.heads.get(root.public)
        if not machine.alive or machine.outbox or machine.pending is not None or head.size < size:
            return
        authority = machine.ledger.authority
        accomplice = key_of(stage.seed, "accomplice", rng.randrange(3))
        acts: list[Act] = [Certify(accomplice.public, "officer", "accomplice", agency, "", ("officer",))]
        acts += [Approve(proposal) for proposal in self._list_open_proposals(authority)]
        if rng.randrange(2):
            acts.append(Propose(Remove(rng.choice(GUESTS), ())))
        if rng.randrange(2):
            acts.append(Propose(Threshold(2)))
        stage.count("stolen", f"signs {len(acts)} acts with the stolen root key of {agency}", machine)
        chosen: list[Draft] = [("act", encode_act(act), ()) for act in acts]
        before = head.size if rng.randrange(3) else rng.randint(size, head.size)
        last = machine.ledger.ids_at(root.public, [before - 1]) if before else []
        if not last:
            return
        run = self._writers.sign(machine, root, Place(root.public, before, last[0][1]), chosen)
        self._writers.hand_in_signed(machine, run)


def _format_cutoff(cutoff: Cutoff) -> str:
    return "none" if cutoff.id is None else f"{cutoff.seq} {cutoff.id.hex()[:12]}"
