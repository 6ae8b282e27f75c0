"""Two units that write records and comments for each other."""

from ledger.entries.ledger import create
from ledger.search.sqlite.projection import Projection
from node.requests.router import RequestRouter
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step
from protocol.entry import Place
from sim.machines.disk import MemoryStorage
from sim.machines.founding import found, key_of, sign_run
from tests.support.ledgers import ids_of

NAME = "news tests"
ROOT, MINE, OTHER, NODE = (key_of(NAME, who) for who in ("scc", "mine", "other", "node"))
HOUR = 3_600_000


class World:
    """A ledger to which entries come, and the desk over it."""

    def __init__(self, folder):
        self.ledger = create(MemoryStorage(), found(NAME))
        self.projection = Projection(folder / "search.db")
        self.desk = RequestRouter(self.ledger, self.projection, NODE.public, clock=lambda: 100 * HOUR)
        people = (
            (MINE, "officer", "Tosheva", "imt-4"),
            (OTHER, "officer", "Karimov", "hq"),
            (NODE, "node", "n", "imt-4"),
        )
        acts = [Certify(key.public, rank, name, "scc", unit, ()) for key, rank, name, unit in people]
        self.write(ROOT, *(("act", encode_act(act)) for act in acts))

    def write(self, signer, *drafts, hour=1):
        head = self.ledger.heads.get(signer.public)
        run = sign_run(self.ledger.charter, signer, Place(head.key, head.size, head.id), list(drafts), hour * HOUR)
        result = self.ledger.commit([(run,)])
        assert result.outcomes[0].refused is None
        self.ledger.apply(result)
        while self.projection.catch_up(self.ledger):
            continue
        return ids_of(run)

    def news(self, **asked):
        return self.desk.answer({"op": "news", "by": MINE.public, **asked})


def record(type_name, **fields):
    return ("record", encode_record(type_name, fields))


def comment(on, text):
    return ("step", encode_step(on, "comment", {"text": text}))
