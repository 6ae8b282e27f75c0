"""Signs the entries of a network that works day by day: one record at a time, each followed by every node's checkpoint.

Sixteen officers write. Half the records get a comment, tag or correction, and alerts and requests get their answers. A
tenth of the records are sealed, and a twentieth are marked. Every month, two coordinators erase a few older records.

Two in three sealed records are for the two units, so a joint team's node reads them. The rest are for two agencies as a
whole, which at such a node only an officer's own key decrypts.
"""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Final

from keys.entropy import system_entropy
from keys.signing import SigningKey
from ledger.compartments.catalogue import empty_catalogue
from ledger.compartments.encryption import prepare
from ledger.compartments.people import people
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Ledger
from protocol.acts import Certify, encode_act
from protocol.body import encode_record, encode_step
from protocol.compartment import Grantee, definition
from protocol.entry import EntryId
from protocol.erasure import Erasure, encode_erasure
from protocol.frame import Draft, Run
from protocol.sealed_body import contents
from tests.bench.daily_records import RecordSource
from tests.bench.signed_logs import SignedLogs
from tests.bench.work import admit
from tests.support.cluster import Cluster, seeded, sign_run

NODES: Final = 8
RECORDS_A_YEAR: Final = 4000
_GAP_S: Final = 365 * 86_400 // RECORDS_A_YEAR
_UNITS: Final = ("imt-4", "oct")  # the officers serve in them in turn
_SEALED_SHARE: Final = 0.1
_ERASED_A_MONTH: Final = 3


class DailyHistory:
    """Certifies its officers and nodes in `ledger`, and then signs their entries without reading it again.

    `own_node` is certified already. Its checkpoints are signed here too, until `release_own_node`.
    """

    def __init__(self, ledger: Ledger, own_node: SigningKey, seed: int) -> None:
        self._network_id, self._rng, self._source = ledger.network_id, Random(seed), RecordSource(seed)
        self._officers = [seeded("daily officer", number) for number in range(16)]
        self._nodes = [seeded("daily node", number) for number in range(NODES - 1)]
        self.coordinators = self._officers[:2]
        self.erasable: list[EntryId] = []  # the plain records that are not erased, oldest first
        self.last_sealed = EntryId(b"")  # the latest record that is sealed for the units
        self._certify(ledger)
        self._nodes.append(own_node)
        mia, scc = (seeded("test", agency).public for agency in ("mia", "scc"))
        catalogue = empty_catalogue(self._network_id, people(ledger.authority, ledger.acts))
        self._units_pen, self._agencies_pen = (
            prepare(catalogue, Ring(self._officers[0]), definition(readers), system_entropy)
            for readers in (
                [Grantee(scc, _UNITS[0]), *(Grantee(mia, unit) for unit in _UNITS)],
                [Grantee(mia), Grantee(scc)],
            )
        )
        self._unwritten_keys = [*self._units_pen.drafts, *self._agencies_pen.drafts]
        self._logs = SignedLogs(ledger)
        self._now_s = 0

    def _certify(self, ledger: Ledger) -> None:
        acts = [
            Certify(key.public, "node", f"post-{at}", "mia", f"post-{at}", ()) for at, key in enumerate(self._nodes)
        ]
        for number, key in enumerate(self._officers):
            roles = ("coordinator", "officer") if key in self.coordinators else ("officer",)
            acts.append(Certify(key.public, "officer", f"Officer {number}", "mia", _UNITS[number % 2], roles))
        root, drafts = seeded("test", "mia"), [("act", encode_act(act)) for act in acts]
        admit(ledger, [sign_run(self._network_id, root, Cluster.place(ledger, root), drafts, 1)])

    def write_records(self, count: int, until_s: int, gap_s: int = _GAP_S) -> Iterator[list[Run]]:
        """Yield, for each record, its run and those that follow from it. The last is written at `until_s`."""
        for left in reversed(range(count)):
            self._now_s = until_s - left * gap_s
            runs = [*self._write_record()]
            if left % (RECORDS_A_YEAR // 12) == RECORDS_A_YEAR // 24 and len(self.erasable) > _ERASED_A_MONTH:
                ids = [self.erasable.pop(self._rng.randrange(len(self.erasable) // 2)) for _ in range(_ERASED_A_MONTH)]
                runs += [self.order_erasure(coordinator, ids) for coordinator in self.coordinators]
            yield [*runs, *(self._logs.attest(node, self._now_s) for node in self._nodes)]

    def release_own_node(self) -> None:
        """Sign nothing more for the node that is about to run. It would fork the node's log."""
        self._nodes.pop()

    def order_erasure(self, coordinator: SigningKey, ids: Sequence[EntryId]) -> Run:
        erasure = Erasure(tuple(sorted(ids)), "expired", "the monthly review")
        return self._sign(coordinator, [("erasure", encode_erasure(erasure), ())])[0]

    def _write_record(self) -> Iterator[Run]:
        is_sealed = self._rng.random() < _SEALED_SHARE
        number = 0 if is_sealed else self._rng.randrange(len(self._officers))
        author, colleague = self._officers[number], self._officers[number ^ 1]  # the colleague is in the other unit
        unit, other_unit = _UNITS[number % 2], _UNITS[1 - number % 2]
        type_name, fields = self._source.make_record(self._now_s, unit, other_unit)
        body = encode_record(type_name, fields)
        if is_sealed:
            pen = self._rng.choice((self._units_pen, self._units_pen, self._agencies_pen))
            sealed, self._unwritten_keys = [*self._unwritten_keys, pen.seal(contents("record", (), body))], []
            drafts: list[Draft] = [(draft.kind, draft.body, ()) for draft in sealed]
            run, record = self._sign(author, drafts, [draft.space for draft in sealed])
            if pen is self._units_pen:
                self.last_sealed = record
            yield run
            return
        run, record = self._sign(author, [("record", body, ())])
        self.erasable.append(record)
        yield run
        text, chance = self._source.make_text(8), self._rng.random()
        if type_name == "alert":
            yield self._write_step(colleague, record, "ack")
        elif type_name == "rfi":
            yield self._write_step(colleague, record, "reply", answer=text)
        elif chance < 0.35:
            yield self._write_step(colleague, self._rng.choice(self.erasable[-50:]), "comment", text=text)
        elif chance < 0.45:
            yield self._write_step(author, record, "tag", add=["route"])
        elif chance < 0.55 and "narrative" in fields:
            yield self._write_step(author, record, "amend", set={"narrative": f"{fields['narrative']} {text}"})

    def _write_step(self, author: SigningKey, record: EntryId, step: str, **fields: object) -> Run:
        return self._sign(author, [("step", encode_step(record, step, fields), (record,))])[0]

    def _sign(
        self, signer: SigningKey, drafts: Sequence[Draft], spaces: Sequence[bytes | None] = ()
    ) -> tuple[Run, EntryId]:
        return self._logs.sign(signer, drafts, self._now_s, spaces)
