"""Makes agencies erase texts (SPEC.md 14) while nodes are cut off, crash and are restored from older disks.

Two keys of an agency sign the erasure at different machines, some time apart. In the end no disk holds such a text,
whatever brought it back meanwhile, and all roots are equal. The erasures use their own random stream.
"""

from functools import partial
from random import Random

from keys.signing import SigningKey
from ledger.authority.erasure_orders import KEYS_MIN, ErasureOrder, agencies_of, agreed
from ledger.entries.eraser import words_on
from ledger.storage import TABLES
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure, parse_erasure
from sim.actors.agencies import Agencies
from sim.actors.writers import ALL, Writers, Written
from sim.machines.stage import MINUTE, Machine, Stage


class ErasurePlan:
    """The erasures of one world."""

    def __init__(self, stage: Stage, writers: Writers, agencies: Agencies) -> None:
        self._rng = Random(f"erasing world {stage.seed}")
        self._stage = stage
        self._writers = writers
        self._agencies = agencies
        self.chosen: dict[EntryId, Written] = {}
        stage.every(stage.weather.erase_every_s, self._erase_random_record)

    def _erase_random_record(self) -> None:
        """Let two keys of an agency, one after the other, erase a record by one of its officers."""
        agency_of = self._writers.agency
        records = [
            entry for entry in self._writers.signed.values() if entry.kind == "record" and entry.key in agency_of
        ]
        if not records:
            return
        record = self._rng.choice(records)
        self.chosen[record.id] = record
        body = encode_erasure(Erasure((record.id,), "expired", "its time is over"))
        for machine, signer in self._agencies.elders(ALL.index(agency_of[record.key])):
            self._stage.at(self._rng.randrange(MINUTE), partial(self._sign_erasure, machine, signer, body))

    def _sign_erasure(self, machine: Machine, signer: SigningKey, body: bytes) -> None:
        if not self._stage.calm:
            self._stage.note("lets a text go", machine)
            self._writers.ask(machine, signer, lambda: [("erasure", body, ())])


def still_held(machines: list[Machine], chosen: dict[EntryId, Written]) -> list[str]:
    """Return a sentence for each text that two keys erased and a disk still holds. Call it after convergence."""
    problems = []
    erased = [record for record_id, record in sorted(chosen.items()) if _is_agreed(machines[0], record_id, record)]
    for machine in machines if erased else ():
        with machine.storage.read() as view:
            disk = b"\n".join(value for table in TABLES for _, value in view.scan(table))
        problems += [
            f"machine {machine.number} holds the text of {record.id.hex()[:12]}, which was erased"
            for record in erased
            if record.body in disk
        ]
    return problems


def _is_agreed(machine: Machine, record_id: EntryId, record: Written) -> bool:
    """Return whether the machine holds valid erasures of the record's text by two keys."""
    ledger, orders = machine.ledger, []
    with machine.storage.read() as view:
        erasures = words_on(view, record_id)
    for log, seq, erasure in erasures:
        entry = ledger.entry(erasure)
        if entry is not None and entry.body is not None and seq < log.size:
            orders.append(ErasureOrder(log.key, seq, parse_erasure(entry.body)))
    agencies = agencies_of(ledger.authority, record.key, ledger.acts)
    return len(agreed(ledger.authority, agencies, orders)) >= KEYS_MIN
