"""A ledger in memory in which people of several units hand exhibits to each other."""

from ledger.authority.units import Voices
from ledger.records.document import fold as fold_record
from ledger.records.exhibits import Receivers, compute_possession, custody
from ledger.search.language.folding import fold
from ledger.search.operations import operation
from protocol.acts import Certify
from protocol.body import encode_record
from tests.support.ledgers import World

_TEAMS = {("mia", "hq"): frozenset({"mia"}), ("mia", "imt-4"): frozenset({"mia", "scc"})}


class ExhibitWorld(World):
    """People are known by their names. For mia, the team hq consists of mia alone, and imt-4 of mia and scc."""

    def hire(self, name, agency, unit, rank="officer", roles=()):
        """Certify a person, or move them, and return the act's id."""
        return self.act(self.key(agency), Certify(self.key(name).public, rank, name, agency, unit, roles))

    def certificate(self, name):
        return self.ledger.authority.of(self.key(name).public)

    @property
    def receivers(self):
        return Receivers(self.ledger, Voices(self.ledger.authority.agencies, _TEAMS), fold)


class Exhibit:
    """An exhibit, and the steps on it."""

    def __init__(self, world, registrar):
        self.world, self.steps = world, []
        [self.id] = world.write(world.key(registrar), [("record", encode_record("evidence", {}), ())])

    def step(self, writer, name, **fields):
        step = self._read(self.world.step(self.world.key(writer), self.id, name, **fields))
        self.steps.append(step)
        return step

    def answer(self, writer, name, give, **fields):
        """Write a step that names a handover."""
        return self.step(writer, name, give=give.id.hex(), **fields)

    def hand_over(self, giver, taker, **fields):
        """Write a handover to a person and their receipt, and return the `give`."""
        give = self.step(giver, "give", to=taker, **fields)
        self.answer(taker, "take", give)
        return give

    def document(self):
        return fold_record(self._read(self.id), self.steps)

    def handovers(self):
        return custody(self.steps, self.world.receivers)

    def possession(self):
        receivers = self.world.receivers
        return compute_possession(receivers.signer(self._read(self.id)), self.handovers(), receivers)

    def _read(self, entry_id):
        return operation(self.world.ledger, self.world.ledger.entry(entry_id))
