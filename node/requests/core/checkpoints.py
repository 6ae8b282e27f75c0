"""Answers about checkpoints: each node's state, one checkpoint in full, receipts and alarms (SPEC.md 15.2).

Verdicts come from the index (`ledger/search/sqlite/comparison.py`), and everything else from the store.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from itertools import islice
from typing import Final

from keys.errors import FormatError, StorageError, UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.authority.evaluate import Standing
from ledger.entries.checkpoint_store import KIND, checkpoints_in, latest, read_changed_head
from ledger.entries.count_mismatch import counted_otherwise, held_then
from ledger.entries.ledger import Ledger
from ledger.entries.rows import held_id, log_of, read_row_content, seqs_back, stored_kind_and_time
from ledger.entries.versions import versions
from ledger.entries.what_counts import may_count
from ledger.records.view import short_id
from ledger.search.index import JudgedCheckpoint, LogAttested
from ledger.storage import Reader
from ledger.storage.layout import PLACE, LogState, decode_log
from node.api.calls.checkpoints import (
    AlarmRow,
    CheckpointAnswer,
    CheckpointRequest,
    CheckpointRow,
    CheckpointStatus,
    CountMismatch,
    EntryBacklog,
    HeldBackEntries,
    HeldBackLog,
    NodeCheckpoints,
    NodeReceipt,
    ReceiptsRequest,
    ReceiptsRow,
)
from node.requests.core.checkpoint_writer import ALARM
from node.requests.core.rows import author_row, writer_row
from node.system.clock import wall_ms
from protocol import list_limits
from protocol.body import Alarm, parse_alarm
from protocol.checkpoint import State, note_key, parse_checkpoint, render_note
from protocol.entry import Entry, EntryId
from protocol.limits import SEQ_MAX
from protocol.version import UNKNOWN
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

type Held = Callable[[PublicKey], Mapping[PublicKey, int] | None]
type _Logs = Mapping[PublicKey, LogState]
_SPAN_ENTRIES: Final = 512


class CheckpointRequests:
    """Reads one ledger and its index. `me` is the node's own key.

    `held` returns how many entries of the council's logs, and of its own log, a node had when it last held the same
    entries as this one.
    """

    def __init__(
        self, ledger: Ledger, projection: SearchIndex, me: PublicKey | None, held: Held = lambda _: None
    ) -> None:
        self._held = held
        self._ledger = ledger
        self._projection = projection
        self._me = me
        self._span_counts: dict[tuple[PublicKey, int], int] = {}  # of checkpoints, by log and first seq
        # log -> its last id, and a seq from which it has checkpoints alone. Most nodes' states end in such a tail.
        self._checkpoint_tails: dict[PublicKey, tuple[EntryId | None, int]] = {}

    def status(self) -> CheckpointStatus:
        """Return the alarms, and for every certified node its last checkpoint and how that compares with this node."""
        node_versions = versions(self._ledger)  # it lacks a node whose certificate another thread stores just now
        with self._ledger.storage.read() as view:
            logs = _read_logs(view)
            rows = [
                self._node_row(view, standing.key, logs, node_versions.get(standing.key, UNKNOWN).checkpoint_s)
                for standing in self._certified_nodes()
            ]
        alarms, last_ids = self._read_alarms(), {row["checkpoint"]["id"] for row in rows if row["checkpoint"]}
        listed = [
            (entry, alarm)
            for number, (entry, alarm) in enumerate(alarms)
            if number < list_limits.CHECKPOINT_ALARMS or alarm.checkpoint.hex() in last_ids
        ]
        return {"nodes": rows, "alarms": self._alarm_rows(listed), "alarms_total": len(alarms)}

    def lacks(self, held: Mapping[PublicKey, Mapping[PublicKey, int]]) -> dict[PublicKey, EntryBacklog]:
        """Return, for each node, the entries that count here and that it is not known to have, except checkpoints.

        `held` gives the size of each log that a node was seen to hold, in addition to what it attests.
        """
        backlogs: dict[PublicKey, EntryBacklog] = {}
        with self._ledger.storage.read() as view:
            logs = _read_logs(view)
            for node, seen_sizes in held.items():
                sizes: dict[PublicKey, int] = {}
                with suppress(StorageError):  # `status` reports a failed index
                    sizes = _log_sizes(self._projection.attested(node))
                sizes |= {key: size for key, size in seen_sizes.items() if size > sizes.get(key, 0)}
                backlogs[node] = self._backlog(view, sizes, {key: log for key, log in logs.items() if key != node})
        return backlogs

    def _backlog(self, view: Reader, sizes: Mapping[PublicKey, int], logs: _Logs) -> EntryBacklog:
        """Count the entries beyond these log sizes that count here, except checkpoints, and date the oldest."""
        total, first_times = 0, []
        for key, log in logs.items():
            size = sizes.get(key, 0)
            missing = self._count_other_entries(view, log, size)
            if missing > 0:
                total += missing
                first_times.append(_first_time_ms(view, log, size))
        return {"entries": total, "since_ms": min(first_times, default=None)}

    def _count_other_entries(self, view: Reader, log: LogState, first: int) -> int:
        """Count a log's entries from seq `first` on that count and are not checkpoints."""
        last_id, tail_seq = self._checkpoint_tails.get(log.key, (None, 0))
        if first >= log.size or (last_id == log.id and first >= tail_seq):
            return 0
        count = log.size - first - self._count_checkpoints(view, log, first)
        if not count:
            self._checkpoint_tails[log.key] = log.id, first
        return count

    def _count_checkpoints(self, view: Reader, log: LogState, first: int) -> int:
        """Count a log's checkpoints from seq `first` on. For a node that has attested nothing, those are all.

        Whole spans are counted only once, unless the log has forked.
        """
        count = 0
        for start in range(first - first % _SPAN_ENTRIES, log.size, _SPAN_ENTRIES):
            stop = start + _SPAN_ENTRIES
            if start < first or stop > log.size or log.forked_at is not None:
                count += checkpoints_in(view, log, max(start, first), min(stop, log.size))
                continue
            if (log.key, start) not in self._span_counts:
                self._span_counts[log.key, start] = checkpoints_in(view, log, start, stop)
            count += self._span_counts[log.key, start]
        return count

    def _certified_nodes(self) -> list[Standing]:
        authority = self._ledger.authority
        return [standing for key, standing in sorted(authority.standings.items()) if authority.is_node(key)]

    def _node_row(self, view: Reader, node: PublicKey, logs: _Logs, checkpoint_s: int) -> NodeCheckpoints:
        """Return how one node's checkpoints compare with this ledger."""
        index = self._projection
        state, last = index.attested(node), index.last_checkpoint(node)
        held_sizes = held_then(self._held(node), node, last.seq if last is not None else 0, state)

        def list_judged(verdict: str) -> list[str]:
            return [judged.id.hex() for judged in index.judged(verdict, node, list_limits.FAULTY_CHECKPOINTS)]

        return {
            **author_row(self._ledger.authority, node),
            "me": node == self._me,
            "checkpoint": _checkpoint_row(last) if last is not None else None,
            "checkpoint_s": checkpoint_s,
            "differing": list_judged("differs"),
            "malformed": list_judged("malformed"),
            "held_back": self._held_back(node, state, logs),
            "behind": self._backlog(view, _log_sizes(state), logs),
            "differs_since_ms": index.differs_since_ms(node),
            "otherwise": self._count_mismatch(view, state, logs, held_sizes) if last is not None else None,
        }

    def _count_mismatch(
        self, view: Reader, state: State, logs: _Logs, held_sizes: Mapping[PublicKey, int]
    ) -> CountMismatch | None:
        """Return the logs that a node's last checkpoint counts differently despite the same acts, or None."""
        keys = counted_otherwise(view, self._ledger.authority, state, logs, held_sizes)
        if not keys:
            return None
        return {
            "logs": [author_row(self._ledger.authority, key) for key in keys[: list_limits.CHECKPOINT_LOGS]],
            "differing": len(keys),
        }

    def _held_back(self, node: PublicKey, state: State, logs: _Logs) -> HeldBackEntries:
        """Return the entries that a node's last checkpoint attests and that are missing here, if they would count."""
        authority = self._ledger.authority
        rows: list[HeldBackLog] = []
        for key, (attested_size, _) in sorted(state.items()):
            log = logs.get(key)
            size_here = log.held if log is not None else 0
            if size_here >= attested_size or may_count(key, log, authority) < attested_size:
                continue
            seen_ms = self._projection.lacking_since_ms(node, key, size_here)
            since_ms = seen_ms if seen_ms is not None else wall_ms()
            rows.append({**author_row(authority, key), "entries": attested_size - size_here, "since_ms": since_ms})
        return {
            "entries": sum(row["entries"] for row in rows),
            "since_ms": min((row["since_ms"] for row in rows), default=None),
            "logs": rows[: list_limits.CHECKPOINT_LOGS],
        }

    def alarms(self) -> list[AlarmRow]:
        """Return the newest alarms that count: who raised each, and about whose checkpoint."""
        return self._alarm_rows(self._read_alarms()[: list_limits.CHECKPOINT_ALARMS])

    def _read_alarms(self) -> list[tuple[Entry, Alarm]]:
        """Return all alarms that count, the newest first."""
        ledger = self._ledger
        alarms: list[tuple[Entry, Alarm]] = []
        with ledger.storage.read() as view:
            for key, standing in ledger.authority.standings.items():
                log = log_of(view, key) if standing.rank == "node" else None
                ids = _last_ids(view, log, ALARM, SEQ_MAX) if log is not None else []
                for entry in filter(None, map(ledger.entry, ids)):
                    with suppress(FormatError):  # a malformed alarm says nothing; `hamkor log` shows it
                        alarms.append((entry, parse_alarm(entry.plain or b"")))
        return sorted(alarms, key=lambda pair: -pair[0].time_ms)

    def _alarm_rows(self, alarms: list[tuple[Entry, Alarm]]) -> list[AlarmRow]:
        ledger = self._ledger
        rows: list[AlarmRow] = []
        for entry, alarm in alarms:
            checkpoint = ledger.entry(alarm.checkpoint)
            rows.append(
                {
                    "id": entry.id.hex(),
                    "time_ms": entry.time_ms,
                    "by": author_row(ledger.authority, entry.key),
                    "checkpoint": alarm.checkpoint.hex(),
                    "root": alarm.root.hex(),
                    "about": author_row(ledger.authority, checkpoint.key) if checkpoint is not None else None,
                }
            )
        return rows

    def show_checkpoint(self, request: CheckpointRequest) -> CheckpointAnswer | None:
        """Return one checkpoint in full with its signed note, or None if that node has written none."""
        ledger = self._ledger
        entry = self._find_checkpoint(request.name or "")
        if entry is None:
            return None
        answer: CheckpointAnswer = {
            "id": entry.id.hex(),
            "short": short_id(ledger, entry.id),
            "seq": entry.seq,
            "time_ms": entry.time_ms,
            "author": writer_row(ledger, entry.key, entry.id),
            "status": ledger.status(entry),
            "verdict": None,
            "fault": "",
            "here": None,
            "vkey": note_key(entry.key),
            "note": None,
            "heads": [],
        }
        judged = self._projection.checkpoint(entry.id, (entry.key, entry.seq))
        if judged is not None:
            answer = {**answer, **_checkpoint_row(judged)}
        try:
            checkpoint = parse_checkpoint(entry.plain or b"")
        except FormatError as error:
            return {**answer, "verdict": "malformed", "fault": str(error)}
        with ledger.storage.read() as view:
            stored = latest(view, entry.key, entry.seq + 1)
        heads = stored.whole.heads if stored is not None and stored.id == entry.id else checkpoint.heads
        return {
            **answer,
            "root": checkpoint.root.hex(),
            "logs": checkpoint.logs,
            "entries": checkpoint.entries,
            "full": checkpoint.full,
            "heads": [
                {**author_row(ledger.authority, head.key), "size": head.size, "id": head.id.hex() if head.id else None}
                for head in heads
            ],
            "note": render_note(entry.key, ledger.network_id, checkpoint).decode(),
        }

    def _find_checkpoint(self, name: str) -> Entry | None:
        """Return the checkpoint whose id begins with `name`, or the last one of that node; for "", this node's last.

        Raises UsageError if `name` is neither, or is ambiguous.
        """
        ledger = self._ledger
        if name:
            with suppress(FormatError):
                ids = [entry_id for entry_id in ledger.ids_with(name) if self._is_checkpoint(entry_id)]
                if len(ids) > 1:
                    raise UsageError("{named} matches several checkpoint ids; give more digits", named=name)
                if ids:
                    return ledger.entry(ids[0])
        key = self._find_node(name) if name else self._me
        if key is None:
            return None
        with ledger.storage.read() as view:
            last = latest(view, key)
        return None if last is None else ledger.entry(last.id)

    def _is_checkpoint(self, entry_id: EntryId) -> bool:
        entry = self._ledger.entry(entry_id)
        return entry is not None and entry.kind == KIND

    def _find_node(self, name: str) -> PublicKey:
        """Return the key of the only node with this name, unit or first digits. Raises UsageError."""
        folded = name.casefold()
        nodes = [standing for standing in self._ledger.authority.standings.values() if standing.rank == "node"]
        by_name = [node.key for node in nodes if folded in (node.name.casefold(), node.unit)]
        matches = by_name or [node.key for node in nodes if node.key.hex().startswith(folded)]
        if len(matches) != 1:
            raise UsageError(
                "{name} does not match exactly one node or checkpoint",
                name=repr(name),
                hint=translatable("see hamkor checkpoint show"),
            )
        return matches[0]

    def list_receipts(self, request: ReceiptsRequest) -> list[ReceiptsRow] | None:
        """Return by which checkpoint each node first attested an entry, or None if no id has that prefix."""
        ledger, prefix = self._ledger, request.prefix.strip()
        ids = ledger.ids_with(prefix) if prefix else []
        if len(ids) > 1:
            raise UsageError("{prefix} matches several ids; give more digits", prefix=prefix)
        named_entry = ledger.entry(ids[0]) if ids else None
        if named_entry is None:
            return None
        entries = [named_entry]
        if request.all and named_entry.kind == "record":
            entries += filter(None, map(ledger.entry, self._projection.steps_of(named_entry.id)))
        with ledger.storage.read() as view:
            return [
                {
                    "id": entry.id.hex(),
                    "short": short_id(ledger, entry.id),
                    "kind": entry.kind,
                    "time_ms": entry.time_ms,
                    "status": ledger.status(entry),
                    "author": writer_row(ledger, entry.key, entry.id),
                    "nodes": self._node_receipts(view, entry),
                }
                for entry in entries
            ]

    def _node_receipts(self, view: Reader, entry: Entry) -> list[NodeReceipt]:
        """Return a row for each node that is certified or has attested the entry, sorted by unit and name."""
        authority = self._ledger.authority
        log = log_of(view, entry.key)
        is_on_our_branch = log is not None and held_id(view, log, entry.seq) == entry.id
        nodes = {standing.key for standing in self._certified_nodes()} | self._projection.attesting(entry.key)
        rows: list[NodeReceipt] = []
        for node in sorted(nodes):
            first = self._first_attesting(view, log, node, entry.seq) if is_on_our_branch and log is not None else None
            if first is not None or authority.is_node(node):
                owner = (
                    writer_row(self._ledger, node, bytes.fromhex(first["id"])) if first else author_row(authority, node)
                )
                rows.append({**owner, "checkpoint": first})
        return sorted(rows, key=lambda row: f"{row['unit']} {row['name']}")

    def _first_attesting(self, view: Reader, log: LogState, node: PublicKey, seq: int) -> CheckpointRow | None:
        """Return the first checkpoint of `node` that attests the entry that this node holds at `seq` of `log`."""
        attested = self._projection.first_attesting(node, log.key, seq)
        while attested is not None:
            if self._is_on_our_branch(view, log, attested):
                return _checkpoint_row(attested.checkpoint)
            attested = self._projection.first_attesting(node, log.key, seq, attested.checkpoint.seq)
        return None

    def _is_on_our_branch(self, view: Reader, log: LogState, attested: LogAttested) -> bool:
        """Return whether a checkpoint attests the entries of a log that are held here, and not another branch."""
        judged = attested.checkpoint
        if judged.verdict == "agrees" and log.forked_at is None and self._ledger.authority.cutoff(log.key) is None:
            return True
        head = read_changed_head(view, judged.node, judged.seq, log.key)  # the index keeps no ids of heads
        return head is not None and head.id == held_id(view, log, attested.size - 1)


def _read_logs(view: Reader) -> dict[PublicKey, LogState]:
    return {PublicKey(key): decode_log(key, raw) for key, raw in view.scan("logs")}


def _last_ids(view: Reader, log: LogState, kind: str, count_max: int) -> list[bytes]:
    """Return the ids of a log's last entries of one kind that count, the newest first."""
    return [read_row_content(view, log, seq).id for seq in islice(seqs_back(view, log, kind, log.size), count_max)]


def _checkpoint_row(judged: JudgedCheckpoint) -> CheckpointRow:
    return {
        "id": judged.id.hex(),
        "seq": judged.seq,
        "time_ms": judged.time_ms,
        "entries": judged.entries,
        "seen_ms": judged.seen_ms,
        "verdict": judged.verdict,
        "fault": judged.fault,
        "here": judged.here.hex() if judged.here is not None else None,
    }


def _log_sizes(state: State) -> dict[PublicKey, int]:
    return {key: size for key, (size, _last) in state.items()}


def _first_time_ms(view: Reader, log: LogState, seq: int) -> int:
    """Return the date of the first entry from `seq` on that is not a checkpoint, by its author's clock."""
    time_ms = 0
    for _, raw in view.scan("rows", PLACE.pack(log.number, seq), PLACE.pack(log.number, log.size)):
        kind, time_ms = stored_kind_and_time(raw)
        if kind != KIND:
            break
    return time_ms
