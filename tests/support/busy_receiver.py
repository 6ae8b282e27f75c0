"""Two nodes, of which the second is made busy in the ways that must not delay an alert."""

from contextlib import closing
from functools import partial
from pathlib import Path
from threading import Thread

from keys.signing import SigningKey
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.api.submit import run_request
from node.client.connection import request
from protocol.acts import Certify, Revoke, encode_act
from protocol.erasure import Erasure, encode_erasure
from tests.bench.pair import WAIT_S, Pair, holding, number
from tests.bench.work import admit, fill
from tests.support.cluster import Cluster, seeded, sign_run, until

_ADMIN = seeded("busy admin")


class BusyReceiver:
    """The sender holds `size` records of one key, which the receiver lacks. `officer` has written nothing."""

    def __init__(self, folder: Path, size: int) -> None:
        self.cluster = Cluster.found(folder, nodes=2, officers=2)
        self.sender, self.receiver = self.cluster.nodes
        self.officer, self._feed = self.cluster.officers
        self._pair = Pair(self.cluster)
        self._ordering: Thread | None = None
        fill(self.sender, [self._feed], size)
        with closing(open_lmdb(self.sender.home.store_path)) as storage:
            ledger, root = load(storage), seeded("test", "mia")
            act = encode_act(Certify(_ADMIN.public, "admin", "admin", "mia", "", ()))
            admit(ledger, [sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", act)], 3)])
        self.situations = {
            "has just received the records": self.receive,
            "is rebuilding its index": self.rebuild,
            "is closing a record": partial(self.order_erasure, seeded("test", "mia")),
            "is erasing it": partial(self.order_erasure, _ADMIN),
            "has just learnt that their key is revoked": self.revoke,
        }

    def receive(self) -> None:
        """Start both nodes, and return when the records are durable at the receiver."""
        self.cluster.start([self.sender], linked=False)
        until(
            lambda: number(self.sender, "projected") >= number(self.sender, "arrived"),
            "the sender's index",
            wait_s=WAIT_S,
        )
        self.cluster.start([self.receiver], linked=False)
        self.wait_for_entries()

    def rebuild(self) -> None:
        self.receiver.ask("reindex")

    def order_erasure(self, signer: SigningKey) -> None:
        """Hand in an order to erase the newest record, and return as soon as the sender has stored it."""
        with closing(open_lmdb(self.sender.home.store_path, readonly=True)) as storage:
            ledger = load(storage)
            order = encode_erasure(Erasure((ledger.heads.get(self._feed.public).id,), "expired", "review"))
            run = sign_run(ledger.network_id, signer, Cluster.place(ledger, signer), [("erasure", order)], 3)
        self._ordering = Thread(target=request, args=(self.sender.home.socket_path, run_request(run)))
        self._ordering.start()  # its answer waits for the wipe
        with closing(open_lmdb(self.sender.home.store_path, readonly=True)) as storage:
            until(
                lambda: load(storage).heads.get(signer.public).size == run.end, "the order", wait_s=WAIT_S, poll_s=0.005
            )

    def revoke(self) -> None:
        root = seeded("test", "mia")
        with closing(open_lmdb(self.sender.home.store_path, readonly=True)) as storage:
            ledger = load(storage)
            act = encode_act(Revoke(self._feed.public, 0, None, "stolen"))
            run = sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", act)], 4)
        request(self.sender.home.socket_path, run_request(run))

    def wait_for_entries(self) -> None:
        with holding(self.receiver, number(self.sender, "arrived")) as holds:
            until(holds, "the entries", wait_s=WAIT_S, poll_s=0.005)

    def settle(self) -> None:
        """Wait until both nodes hold the same and have indexed it, and no order waits for its answer."""
        if self._ordering is not None:
            self._ordering.join()
        self._pair.settle()
        for node in self.cluster.nodes:
            until(lambda node=node: number(node, "projected") >= number(node, "arrived"), "the index", wait_s=WAIT_S)
