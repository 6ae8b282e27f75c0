"""Signs the entries of a network of any size, in the order in which its officers and nodes would write them.

Each node has five officers, who each write 250 records a year, at random moments of a working day of 14 hours. Half the
records get a comment within two hours, and alerts and requests get a receipt and an acknowledgement. A node signs a
checkpoint when the product's own timer would.
"""

import heapq
from collections.abc import Callable, Iterator
from functools import partial
from itertools import count
from random import Random
from typing import Final

from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from node.daemon.links.fleet_size import checkpoint_wait_s
from node.engine.link_choice import FleetSummary
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step
from protocol.entry import EntryId
from protocol.frame import Draft, Run
from protocol.version import CHECKPOINT_S
from tests.bench.daily_records import RecordSource
from tests.bench.signed_logs import SignedLogs
from tests.bench.work import admit
from tests.support.cluster import Cluster, seeded, sign_run

OFFICERS_PER_NODE: Final = 5
RECORDS_A_YEAR_PER_NODE: Final = 250 * OFFICERS_PER_NODE
_DAY_S: Final = 86_400
_WORK_S: Final = 14 * 3600
_BURST_S: Final = 2  # that a node waits after a quiet time


class FleetHistory:
    """Certifies its nodes and officers in `ledger`, and then signs `record_count` records that end before `until_s`."""

    def __init__(self, ledger: Ledger, node_count: int, record_count: int, until_s: int) -> None:
        self.nodes = [seeded("fleet node", number) for number in range(node_count)]
        self.officers = [seeded("fleet officer", number) for number in range(OFFICERS_PER_NODE * node_count)]
        self._certify(ledger)
        self._logs = SignedLogs(ledger)
        self._rng, self._source = Random(node_count), RecordSource(node_count)
        self._events: list[tuple[float, int, Callable[[], Run]]] = []
        self._event_numbers = count()
        self._attested_s = dict.fromkeys(range(node_count), 0.0)  # when each node signed its last checkpoint
        self._due: set[int] = set()  # the nodes whose next checkpoint is planned
        self._now_s = 0.0
        self._plan_records(record_count, until_s)

    def write(self) -> Iterator[Run]:
        """Yield all runs, oldest first."""
        while self._events:
            self._now_s, _, sign = heapq.heappop(self._events)
            yield sign()

    def _certify(self, ledger: Ledger) -> None:
        acts = [Certify(key.public, "node", f"post-{at}", "mia", f"post-{at}", ()) for at, key in enumerate(self.nodes)]
        for number, key in enumerate(self.officers):
            unit = f"post-{number // OFFICERS_PER_NODE}"
            acts.append(Certify(key.public, "officer", f"Officer {number}", "mia", unit, ("officer",)))
        root, drafts = seeded("test", "mia"), [("act", encode_act(act)) for act in acts]
        admit(ledger, [sign_run(ledger.network_id, root, Cluster.place(ledger, root), drafts, 1)])

    def _plan_records(self, record_count: int, until_s: int) -> None:
        working_s = record_count / (RECORDS_A_YEAR_PER_NODE * len(self.nodes)) * 365 * _WORK_S
        start_s = until_s - (working_s // _WORK_S + 2) * _DAY_S
        for _ in range(record_count):
            day, second = divmod(self._rng.uniform(0, working_s), _WORK_S)
            self._plan(start_s + day * _DAY_S + second, self._write_record)

    def _plan(self, at_s: float, sign: Callable[[], Run]) -> None:
        heapq.heappush(self._events, (at_s, next(self._event_numbers), sign))

    def _write_record(self) -> Run:
        author, colleague = (self._rng.randrange(len(self.officers)) for _ in range(2))
        unit, other_unit = (f"post-{number // OFFICERS_PER_NODE}" for number in (author, colleague))
        type_name, fields = self._source.make_record(int(self._now_s), unit, other_unit)
        run, record = self._write(self.officers[author], ("record", encode_record(type_name, fields), ()))
        answer = partial(self._write_step, self.officers[colleague], record)
        later_s = self._now_s + self._rng.uniform(60, 7200)
        if type_name in ("alert", "rfi"):
            node = self.nodes[colleague // OFFICERS_PER_NODE]
            self._plan(self._now_s + 1, partial(self._write_step, node, record, "receipt", unit=other_unit))
            self._plan(later_s, partial(answer, "ack"))
        elif self._rng.random() < 0.5:
            self._plan(later_s, partial(answer, "comment", text=self._source.make_text(8)))
        return run

    def _write_step(self, author: SigningKey, record: EntryId, step: str, **fields: object) -> Run:
        return self._write(author, ("step", encode_step(record, step, fields), (record,)))[0]

    def _write(self, author: SigningKey, draft: Draft) -> tuple[Run, EntryId]:
        """Sign an entry, and plan a checkpoint for each node that has none planned."""
        census = FleetSummary(running=len(self.nodes))
        for number in sorted(self._attested_s.keys() - self._due):
            last_s = self._attested_s[number]
            wait_s = checkpoint_wait_s(CHECKPOINT_S, census, self.nodes[number].public, round(last_s * 1000))
            self._plan(max(self._now_s + _BURST_S, last_s + wait_s), partial(self._attest, number))
            self._due.add(number)
        return self._logs.sign(author, [draft], self._now_s)

    def _attest(self, number: int) -> Run:
        self._due.remove(number)
        self._attested_s[number] = self._now_s
        return self._logs.attest(self.nodes[number], self._now_s)
