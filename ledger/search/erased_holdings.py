"""Says who holds an exhibit whose text is closed or erased, and what a new order must state of it (SPEC.md 11.4)."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from ledger.authority.evaluate import Standing
from ledger.entries.in_memory import InMemory
from ledger.entries.ledger import Ledger
from ledger.records.custody_tags import Custody, TagReader, describe_sight, read_sight
from ledger.records.document import Document, Operation, fold
from ledger.records.exhibits import ANSWER_STEPS, RECALL, REJECT, Receivers, list_custodies
from ledger.search.exhibit_state import trace_custody
from ledger.search.operations import operation_of, step_operations
from ledger.search.remains import StoredOrder, list_orders, list_secrets, read_closed_record
from protocol.entry import Entry, EntryId
from protocol.limits import REFS_MAX
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

_CUSTODIES_MAX: Final = REFS_MAX // 2  # the other refs of an order are for acts, its sight and its nonce


@dataclass(frozen=True, slots=True)
class Holding:
    """Who holds and awaits an exhibit. If that is not certain, `custodies` has all who may."""

    custodies: list[Custody]
    is_certain: bool = True
    secret: bytes = b""  # with which the order's tags were read


class ErasedHoldings:
    """Reads one ledger. Make a new one for each answer."""

    def __init__(self, ledger: Ledger, index: SearchIndex, receivers: Receivers) -> None:
        self._ledger, self._index, self._receivers = ledger, index, receivers
        self._is_sealed = isinstance(ledger, InMemory)
        self._owners_by_author: dict[bytes, frozenset[str]] = {}

    def find(self, exhibit: Entry) -> Holding | None:
        """Return what the best informed order says, with the steps that it did not see. None if no order says it."""
        candidates = []
        for order in list_orders(self._ledger, exhibit, self._owners_by_author):
            for secret in () if order.is_cancelled else list_secrets(self._ledger, exhibit):
                stated = Holding(self._reader.read(secret, exhibit.id, order.entry.refs), secret=secret)
                sight = read_sight(secret, exhibit.id, order.entry.refs)
                if stated.custodies or sight is not None:
                    holding = self._bring_up_to_date(exhibit, order, stated, sight)
                    rank = len(order.erasure.entries), holding.is_certain, order.entry.time_ms, order.entry.id
                    candidates.append((rank, holding))
        return max(candidates, key=lambda candidate: candidate[0])[1] if candidates else None

    def list_statements(
        self, exhibit: Document, steps: Sequence[Operation], eraser: Standing | None
    ) -> list[Custody | bytes]:
        """Return what the first order on an exhibit states."""
        custodies = self._list_custodies(exhibit, steps, eraser)
        return self._with_sight(exhibit.record, exhibit.agency, Holding(custodies))

    def restate(self, exhibit: Entry, eraser: Standing | None) -> tuple[list[Custody | bytes], bytes | None]:
        """Return what a further order on a closed exhibit states, and the secret of an earlier order's tags.

        Steps may have arrived since the first order. This is the last moment at which they can be read.
        """
        earlier = self.find(exhibit)
        author = self._receivers.author(exhibit.key, exhibit.id)
        holding, agency = earlier, author.agency if author else ""
        closed = None if self._is_sealed else read_closed_record(self._ledger, self._index, exhibit)
        if closed is not None and closed.type == "evidence":
            document = fold(closed.creation, closed.steps)
            custodies = self._list_custodies(document, closed.steps, eraser, closed.creation)
            if not custodies and earlier is not None and earlier.custodies:  # once listed, it stays on the list
                custodies = [Custody("held", self._receivers.workplace(author))]
            holding = Holding(custodies)
        if holding is None:
            return [], None
        return self._with_sight(exhibit.id, agency, holding), earlier.secret if earlier else None

    def _list_custodies(
        self, exhibit: Document, steps: Sequence[Operation], eraser: Standing | None, creation: Operation | None = None
    ) -> list[Custody]:
        """An exhibit that is gone for good is on nobody's list. `creation` is needed if its text is closed."""
        creations = [creation] if creation else step_operations(self._ledger, [exhibit.record])
        if creations and trace_custody(creations[0], steps, self._receivers).end is not None:
            return []
        return list_custodies(exhibit, steps, self._receivers, eraser)

    def _with_sight(self, record: EntryId, agency: str, holding: Holding) -> list[Custody | bytes]:
        if self._is_sealed and not holding.custodies:
            return []  # a later step stays readable, and tags would show outsiders that this is an exhibit
        if not holding.is_certain:
            seen_ids = [record]  # no reader has such a step
        elif self._is_sealed:  # the agency's own steps are erased with the record
            seen_ids = [step.id for step in self._list_readable_steps(record) if step.agency != agency]
        else:
            seen_ids = [step.id for step in self._list_plain_steps(record)]
        return [*holding.custodies[:_CUSTODIES_MAX], describe_sight(seen_ids)]

    def _bring_up_to_date(self, exhibit: Entry, order: StoredOrder, stated: Holding, sight: bytes | None) -> Holding:
        """Return what an order states if its writer had the steps that are here, and otherwise what follows."""
        steps = self._list_readable_steps(exhibit.id) if self._is_sealed else self._list_plain_steps(exhibit.id)
        places = [self._receivers.workplace(self._receivers.signer(step)) for step in steps]
        if sight is None:  # version 0.5 wrote it
            is_awaited = any(Custody("awaited", place) in stated.custodies for place in places)
            if not is_awaited and all(step.time_ms <= order.entry.time_ms for step in steps):
                return stated
        for seen_count in range(len(steps), -1, -1) if self._is_sealed else [len(steps)]:
            if describe_sight(step.id for step in steps[:seen_count]) == sight:
                custodies = self._replay(stated.custodies, steps[seen_count:])
                if custodies is not None:
                    return replace(stated, custodies=custodies)
                break
        registrar = self._receivers.workplace(self._receivers.author(exhibit.key, exhibit.id))
        possible = {*([custody.place for custody in stated.custodies] or [registrar]), *places}
        return Holding([Custody("held", place) for place in sorted(possible)], is_certain=False, secret=stated.secret)

    def _replay(self, custodies: list[Custody], unseen: Sequence[Operation]) -> list[Custody] | None:
        """Return who holds the exhibit after readable steps that an order did not see; None unless that is plain."""
        for step in unseen:
            place = self._receivers.workplace(self._receivers.signer(step))
            holders, awaited = ([other for role, other in custodies if role == name] for name in ("held", "awaited"))
            if len(holders) != 1:
                return None
            if step.step == "give" and holders == [place] and not awaited:
                addressees = sorted(self._receivers.find_addressees(step))
                custodies = [*custodies, *(Custody("awaited", addressee) for addressee in addressees)]
            elif step.step == "take" and awaited == [place]:
                custodies = [Custody("held", place)]
            elif len(awaited) == 1 and (step.step, place) in ((RECALL, holders[0]), (REJECT, awaited[0])):
                custodies = [Custody("held", holders[0])]
            else:
                return None
        return custodies

    def _list_readable_steps(self, record: EntryId) -> list[Operation]:
        """Return the steps of a sealed exhibit's handovers that can be read, by time."""
        steps = step_operations(self._ledger, self._index.steps_of(record))
        handing = (step for step in steps if step.step in ("give", *ANSWER_STEPS))
        return sorted(handing, key=lambda step: (step.time_ms, step.id))

    def _list_plain_steps(self, record: EntryId) -> list[Operation]:
        """Return all steps by people on a plain record that count, without their texts."""
        operations = []
        for step in self._ledger.entries_of(self._index.all_steps_of(record)):
            if self._ledger.status(step) != "ok":
                continue
            writer = self._ledger.authority.of(step.key)
            if writer is not None and writer.rank != "node":
                operations.append(operation_of(self._ledger, step, "", {}))
        return operations

    @cached_property
    def _reader(self) -> TagReader:
        return TagReader(self._receivers.list_places())
