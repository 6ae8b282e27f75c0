"""Lists the evidence that somebody had or knew a record, for `node/requests/auditing/knowledge.py`.

If only a step brought what is asked about into a record, each event is dated against that step.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, cast, get_args

from ledger.records.naming_history import Acquaintance, NamingHistory
from ledger.search.operations import operation_of, step_operations
from node.api.calls.auditing import KnowledgeEvent
from node.api.calls.checkpoints import ReceiptsRequest
from node.api.calls.readings import LoggedReading, ReadingRow
from node.api.calls.rows import EntryView
from node.requests.core.rows import entry_row, writer_row
from node.requests.core.sources import Sources
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX

_WHAT_STEPS_SHOW: Final = {"receipt": "received", "read": "read", "ack": "acknowledged"}  # any other: "wrote"
_SUREST_FIRST: Final = get_args(Acquaintance.__value__)


class RecordEvents:
    """The events of one record. Without a `history`, the record itself is what is asked about."""

    def __init__(self, sources: Sources, record: EntryView, history: NamingHistory | None) -> None:
        self.record, self._sources, self._history = record, sources, history
        self._is_dated = history is not None and not history.is_from_start
        bringing_ids = [bringer.id.hex() for bringer in history.bringers] if history and self._is_dated else []
        attestations = (event for id_ in bringing_ids or [record["id"]] for event in self.list_attestations(id_))
        self._attestations = _keep_first_of_each_node(attestations)

    def list_events(self) -> Iterator[KnowledgeEvent]:
        """Yield who wrote the record and its steps, and when each other node first said that it had the record."""
        ledger, record_id = self._sources.ledger, EntryId(bytes.fromhex(self.record["id"]))
        step_ids = self._sources.index.all_steps_of(record_id, SEQ_MAX)
        readable = {op.id: op for op in step_operations(ledger, [record_id, *step_ids] if self._history else ())}
        receipts = [*self._attestations.values()]
        for entry in ledger.entries_of([record_id, *step_ids]):
            view = self.record if entry.id == record_id else entry_row(ledger, entry)
            how = "record" if view["kind"] == "record" else view["type"] or "step"
            event = make_event(self.record, _WHAT_STEPS_SHOW.get(how, "wrote"), how, view)
            if self._history is not None and how in ("receipt", "read"):  # a node writes them, and names no amendment
                _note_doubt(event, self.judge_at_node(entry.key.hex(), event["time_ms"]))
            elif self._history is not None:
                step = readable.get(entry.id) or operation_of(ledger, entry, how, {})  # its text may be erased
                _note_doubt(event, self._history.judge(step))
            if event["what"] == "received":
                receipts.append(event)
            else:
                yield event
        yield from _keep_first_of_each_node(receipts).values()

    def judge_at_node(self, node_key: str, time_ms: int) -> Acquaintance:
        """Return whether a node had what is asked about at a time of its own clock."""
        attestation = self._attestations.get(node_key)
        if self._history is None or (attestation is not None and attestation["time_ms"] <= time_ms):
            return "known"
        return self._history.judge_date(time_ms)

    def list_attestations(self, entry_id: str) -> Iterator[KnowledgeEvent]:
        """Yield for each node the first checkpoint that attests an entry, which is the record or a step about it."""
        for row in self._sources.checkpoints.list_receipts(ReceiptsRequest(prefix=entry_id)) or ():
            for node in row["nodes"]:
                if (checkpoint := node["checkpoint"]) is not None:
                    key, checkpoint_id = bytes.fromhex(node["key"]), bytes.fromhex(checkpoint["id"])
                    yield {
                        "time_ms": checkpoint["time_ms"],
                        "what": "received",
                        "records": [self.record["short"]],
                        "who": writer_row(self._sources.ledger, key, checkpoint_id),
                        "how": "checkpoint",
                        "entry": checkpoint["id"],
                        "status": "ok",
                    }


def list_ends(sources: Sources, records: Sequence[RecordEvents]) -> Iterator[KnowledgeEvent]:
    """Yield who received the step that ends an alert, unless a listed later alert already says who knew of its end.

    That alert may be sealed, marked or erased. A step on an alert that is not listed is also yielded as written.
    """
    listed_ids = {events.record["id"] for events in records}
    for events in records:
        record, end = events.record, events.record.get("end")
        later_alerts = [later for later in record.get("followed_by", ()) if later["id"] in listed_ids]
        if end is None or any(end["cause"] == "replaced" or later["relation"] == "cancels" for later in later_alerts):
            continue
        for step in sources.ledger.entries_of([bytes.fromhex(end["id"])]):
            if listed_ids.isdisjoint(ref.hex() for ref in step.refs):
                yield make_event(record, "wrote", "end", entry_row(sources.ledger, step))
        for event in events.list_attestations(end["id"]):
            event["of_end"] = True
            yield event


def make_reading_event(
    reading: LoggedReading | ReadingRow, node_key: str, listed: Mapping[str, RecordEvents], dates_ms: Mapping[str, int]
) -> KnowledgeEvent:
    """Return the event of a reading through a node.

    `listed` has the records of the answer by id, and `dates_ms` the date in the header of each marked one.
    """
    named_ids = [row["id"] for row in reading["records"] if row["id"] in listed]
    held_ids = [id_ for id_, date_ms in dates_ms.items() if date_ms <= reading.get("held_up_to_ms", -1)]
    ids = sorted({*named_ids, *held_ids})
    reading["records"] = [{"id": id_, "short": listed[id_].record["short"]} for id_ in ids]
    if len(ids) > len(named_ids):
        reading["may_have_held"] = True
    logged = cast("LoggedReading", reading)
    event: KnowledgeEvent = {
        "time_ms": reading["time_ms"],
        "what": "read",
        "records": [row["short"] for row in reading["records"]],
        "who": reading["officer"],
        "how": "consultation",
        "entry": logged.get("id"),
        "status": logged.get("status", "pending"),
        "reading": reading,
    }
    verdicts = [listed[row["id"]].judge_at_node(node_key, reading["time_ms"]) for row in reading["records"]]
    _note_doubt(event, min(verdicts, key=_SUREST_FIRST.index, default="known"))
    return event


def make_event(record: EntryView, what: str, how: str, evidence: EntryView) -> KnowledgeEvent:
    return {
        "time_ms": evidence["time_ms"],
        "what": what,
        "records": [record["short"]],
        "who": evidence["author"],
        "how": how,
        "entry": evidence["id"],
        "status": evidence["status"],
    }


def _note_doubt(event: KnowledgeEvent, acquaintance: Acquaintance) -> None:
    if acquaintance != "known":
        event["doubt"] = acquaintance


def _keep_first_of_each_node(receipts: Iterable[KnowledgeEvent]) -> dict[str, KnowledgeEvent]:
    """Return each node's earliest event by its key. One that is in doubt counts only if the node has no other."""
    last_first = sorted(receipts, key=lambda event: ("doubt" in event, event["time_ms"], event["entry"]), reverse=True)
    return {event["who"]["key"]: event for event in last_first if event["who"] is not None}
