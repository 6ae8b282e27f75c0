"""Requests about checkpoints: each node's status, one checkpoint in full, receipts, alarms (SPEC.md 15.2).

Verdicts come from the index (`ledger/search/sqlite/comparison.py`), everything else from the store.
"""

from collections.abc import Callable, Mapping
from contextlib import suppress
from itertools import islice
from typing import Final

from keys.errors import FormatError, StorageError, UsageError
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.entries.checkpoint_store import KIND, checkpoints_in, latest
from ledger.entries.count_mismatch import counted_otherwise, held_then
from ledger.entries.ledger import Ledger
from ledger.entries.old_rules import counts_as_released
from ledger.entries.rows import held_id, log_of, said_at, seqs_back
from ledger.entries.versions import versions
from ledger.entries.what_counts import may_count
from ledger.records.view import author_view, short_id
from ledger.search.index import HISTORY_MAX, Index, JudgedCheckpoint
from ledger.storage import Reader
from ledger.storage.layout import PLACE, LogState, decode_log
from node.requests.views.checkpoint_writer import ALARM
from node.system.clock import wall_ms
from protocol.body import Alarm, parse_alarm
from protocol.checkpoint import State, note_key, parse_checkpoint, render_note
from protocol.codec import Value, unpack_row
from protocol.entry import Entry, EntryId

ALARMS_MAX: Final = 100  # shown
LOGS_MAX: Final = 20  # of those held back, shown for each node
_DIFFERING_MAX: Final = 10  # of one node, shown


Held = Callable[[PublicKey], Mapping[PublicKey, int] | None]


class CheckpointRequests:
    """Reads one ledger and its index; `me` is the node's own key.

    held: how many entries of the council's logs, and of its own, a node had when it last held the same as this one.
    """

    def __init__(self, ledger: Ledger, projection: Index, me: PublicKey | None, held: Held = lambda _: None) -> None:
        self._held = held
        self._ledger = ledger
        self._projection = projection
        self._me = me

    # -- how the nodes stand ----------------------------------------------------------------------

    def status(self) -> dict[str, Value]:
        """For every certified node: its last checkpoint, what is wrong, held back, not attested; and the alarms."""
        ledger = self._ledger
        stated = versions(ledger)
        with ledger.storage.read() as view:
            logs = {PublicKey(key): decode_log(key, raw) for key, raw in view.scan("logs")}
            rows: list[Value] = []
            rows += [
                self._node(view, standing, logs) | {"checkpoint_s": stated[standing.key].checkpoint_s}
                for standing in self._nodes()
            ]
        return {"nodes": rows, "alarms": self.alarms()}

    def lacks(self, held: Mapping[PublicKey, Mapping[PublicKey, int]]) -> dict[PublicKey, Value]:
        """For each node: how many entries that count here it is not known to have, and the date of the oldest.

        held: how much of each log the node was seen to hold, beside what it attests. Checkpoints are not counted.
        """
        found: dict[PublicKey, Value] = {}
        with self._ledger.storage.read() as view:
            logs = {PublicKey(key): decode_log(key, raw) for key, raw in view.scan("logs")}
            for node, sizes in held.items():
                attested: dict[PublicKey, int] = {}
                with suppress(StorageError):  # `status` tells of the index
                    attested = _sizes(self._projection.attested(node))
                attested |= {key: size for key, size in sizes.items() if size > attested.get(key, 0)}
                found[node] = _behind(view, attested, {key: log for key, log in logs.items() if key != node})
        return found

    def _nodes(self) -> list[Standing]:
        authority = self._ledger.authority
        return [known for key, known in sorted(authority.standings.items()) if authority.is_node(key)]

    def _node(self, view: Reader, standing: Standing, logs: Mapping[PublicKey, LogState]) -> dict[str, Value]:
        node, index = standing.key, self._projection
        state, last = index.attested(node), index.last_checkpoint(node)
        differing: list[Value] = [one.id.hex() for one in index.judged("differs", node, _DIFFERING_MAX)]
        malformed: list[Value] = [one.id.hex() for one in index.judged("malformed", node, _DIFFERING_MAX)]
        held = held_then(self._held(node), node, last.seq if last is not None else 0, state)
        return {
            **author_view(self._ledger.authority, node),
            "me": node == self._me,
            "checkpoint": _row(last) if last is not None else None,
            "differing": differing,
            "malformed": malformed,
            "held_back": self._held_back(node, state, logs),
            "behind": _behind(view, _sizes(state), logs),
            "differs_since_ms": index.differs_since_ms(node),
            "otherwise": self._otherwise(view, state, logs, held) if last is not None else None,
        }

    def _otherwise(
        self, view: Reader, state: State, logs: Mapping[PublicKey, LogState], held: Mapping[PublicKey, int]
    ) -> dict[str, Value] | None:
        """The logs that a node's last checkpoint counts differently despite the same acts; None if there are none.

        released: it is of version 0.1, which reads some acts otherwise.
        """
        mismatch = counted_otherwise(view, self._ledger.authority, state, logs, held)
        if not mismatch:
            return None
        listed: list[Value] = []
        listed += [author_view(self._ledger.authority, key) for key in mismatch[:LOGS_MAX]]
        released = counts_as_released(self._ledger, {key: state.get(key, (0, None))[0] for key in mismatch})
        return {"logs": listed, "differing": len(mismatch), "released": released}

    def _held_back(self, node: PublicKey, state: State, logs: Mapping[PublicKey, LogState]) -> dict[str, Value]:
        """The entries that a node's last checkpoint attests and that are missing here, if they would count."""
        authority = self._ledger.authority
        listed: list[Value] = []
        total, since = 0, []
        for key, (size, _) in sorted(state.items()):
            log = logs.get(key)
            held = log.held if log is not None else 0
            if held >= size or may_count(key, log, authority) < size:
                continue
            seen_ms = self._projection.lacking_since_ms(node, key, held)
            total += size - held
            since.append(seen_ms if seen_ms is not None else wall_ms())
            if len(listed) < LOGS_MAX:
                listed.append(author_view(authority, key) | {"entries": size - held, "since_ms": since[-1]})
        return {"entries": total, "since_ms": min(since, default=None), "logs": listed}

    def alarms(self) -> list[Value]:
        """The newest alarms that nodes have raised and that count: by whom, about which checkpoint of whom."""
        ledger = self._ledger
        found: list[tuple[Entry, Alarm]] = []
        with ledger.storage.read() as view:
            for key, standing in ledger.authority.standings.items():
                log = log_of(view, key) if standing.rank == "node" else None
                for known in _last_of(view, log, ALARM, ALARMS_MAX) if log is not None else ():
                    entry = ledger.entry(known)
                    with suppress(FormatError):  # then it says nothing; `hamkor log` shows it
                        found += [] if entry is None else [(entry, parse_alarm(entry.plain or b""))]
        rows: list[Value] = []
        for entry, alarm in sorted(found, key=lambda pair: -pair[0].time_ms)[:ALARMS_MAX]:
            about = ledger.entry(alarm.checkpoint)
            rows.append(
                {
                    "id": entry.id.hex(),
                    "time_ms": entry.time_ms,
                    "by": author_view(ledger.authority, entry.key),
                    "checkpoint": alarm.checkpoint.hex(),
                    "root": alarm.root.hex(),
                    "about": author_view(ledger.authority, about.key) if about is not None else None,
                }
            )
        return rows

    # -- checkpoints ------------------------------------------------------------------------------

    def checkpoints(self, _: Mapping[str, Value]) -> Value:
        """The last checkpoint of every certified node; None for one that has written none."""
        return self.status()["nodes"]

    def checkpoint(self, request: Mapping[str, Value]) -> Value:
        """One checkpoint in full, with its signed note: the one whose id begins so, or a node's last; "": our own."""
        ledger, named = self._ledger, str(request.get("name") or "")
        entry = self._checkpoint_entry(named)
        if entry is None:
            return None
        view: dict[str, Value] = {
            "id": entry.id.hex(),
            "short": short_id(ledger, entry.id),
            "seq": entry.seq,
            "time_ms": entry.time_ms,
            "author": author_view(ledger.authority, entry.key),
            "status": ledger.status(entry),
            "verdict": None,
            "fault": "",
            "here": None,
            "vkey": note_key(entry.key),
            "note": None,
            "heads": [],
        }
        judged = self._projection.checkpoint(entry.id)
        view |= _row(judged) if judged is not None else {}
        try:
            said = parse_checkpoint(entry.plain or b"")
        except FormatError as error:
            return view | {"verdict": "malformed", "fault": str(error)}
        with ledger.storage.read() as reader:
            whole = latest(reader, entry.key, entry.seq + 1)
        heads = whole.whole.heads if whole is not None and whole.id == entry.id else said.heads
        listed: list[Value] = [
            author_view(ledger.authority, head.key) | {"size": head.size, "id": head.id.hex() if head.id else None}
            for head in heads
        ]
        return view | {
            "root": said.root.hex(),
            "logs": said.logs,
            "entries": said.entries,
            "full": said.full,
            "heads": listed,
            "note": render_note(entry.key, ledger.network_id, said).decode(),
        }

    def _checkpoint_entry(self, named: str) -> Entry | None:
        """The checkpoint with that id, or that node's last one. Raises UsageError if `named` is neither."""
        ledger = self._ledger
        if named:
            with suppress(FormatError):
                ids = [known for known in ledger.ids_with(named) if self._is_checkpoint(known)]
                if len(ids) > 1:
                    raise UsageError(
                        "{named} is the beginning of several checkpoints' ids; give more digits", named=named
                    )
                if ids:
                    return ledger.entry(ids[0])
        key = self._one_node(named) if named else self._me
        if key is None:
            return None
        with ledger.storage.read() as view:
            found = latest(view, key)
        return None if found is None else ledger.entry(found.id)

    def _is_checkpoint(self, entry_id: EntryId) -> bool:
        entry = self._ledger.entry(entry_id)
        return entry is not None and entry.kind == KIND

    def _one_node(self, name: str) -> PublicKey:
        wanted = name.casefold()
        nodes = [known for known in self._ledger.authority.standings.values() if known.rank == "node"]
        exact = [known.key for known in nodes if wanted in (known.name.casefold(), known.unit)]
        found = exact or [known.key for known in nodes if known.key.hex().startswith(wanted)]
        if len(found) != 1:
            raise UsageError(
                "{name} names no node and no checkpoint, or several; see hamkor checkpoint show", name=repr(name)
            )
        return found[0]

    # -- receipts ---------------------------------------------------------------------------------

    def receipts(self, request: Mapping[str, Value]) -> Value:
        """For the entry whose id begins with `prefix`, by which checkpoint each node first attested it.

        all: for each step on that record, too. None: no id has that prefix.
        """
        ledger, prefix = self._ledger, str(request.get("prefix") or "").strip()
        ids = ledger.ids_with(prefix) if prefix else []
        if len(ids) > 1:
            raise UsageError("{prefix} is the beginning of several ids; give more digits", prefix=prefix)
        entry = ledger.entry(ids[0]) if ids else None
        if entry is None:
            return None
        entries = [entry]
        if request.get("all") is True and entry.kind == "record":
            found = (ledger.entry(step) for step in self._projection.steps_of(entry.id, HISTORY_MAX))
            entries += [step for step in found if step is not None]
        rows: list[Value] = []
        with ledger.storage.read() as view:
            rows += [
                {
                    "id": item.id.hex(),
                    "short": short_id(ledger, item.id),
                    "kind": item.kind,
                    "time_ms": item.time_ms,
                    "status": ledger.status(item),
                    "author": author_view(ledger.authority, item.key),
                    "nodes": self._receipts(view, item),
                }
                for item in entries
            ]
        return rows

    def _receipts(self, view: Reader, entry: Entry) -> list[Value]:
        """A row for each certified node, by unit: its checkpoint, or None while it has not attested the entry."""
        ledger = self._ledger
        log = log_of(view, entry.key)
        mine = log is not None and held_id(view, log, entry.seq) == entry.id
        nodes = {standing.key for standing in self._nodes()} | self._projection.attesting(entry.key)
        rows: list[tuple[str, dict[str, Value]]] = []
        for node in sorted(nodes):
            found = self._first(view, log, node, entry.seq) if mine and log is not None else None
            if found is not None or ledger.authority.is_node(node):
                who = author_view(ledger.authority, node)
                rows.append((f"{who['unit']} {who['name']}", who | {"checkpoint": found}))
        return [row for _, row in sorted(rows, key=lambda pair: pair[0])]

    def _first(self, view: Reader, log: LogState, node: PublicKey, seq: int) -> dict[str, Value] | None:
        """The first checkpoint of a node whose state has the entry held at that place."""
        found = self._projection.first_attesting(node, log.key, seq)
        while found is not None:
            if held_id(view, log, found.size - 1) == found.last:  # the same branch as ours up to there
                return _row(found.checkpoint)
            found = self._projection.first_attesting(node, log.key, seq, found.checkpoint.seq)
        return None


def _last_of(view: Reader, log: LogState, kind: str, most: int) -> list[bytes]:
    """The ids of a log's last entries of a kind that count, the last first, at most so many."""
    return [said_at(view, log, seq).id for seq in islice(seqs_back(view, log, kind, log.size), most)]


def _row(judged: JudgedCheckpoint) -> dict[str, Value]:
    """A judged checkpoint as plain values."""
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


def _sizes(state: State) -> dict[PublicKey, int]:
    return {key: size for key, (size, _last) in state.items()}


def _behind(view: Reader, sizes: Mapping[PublicKey, int], logs: Mapping[PublicKey, LogState]) -> dict[str, Value]:
    """How much counts here, checkpoints left out, beyond these sizes of logs; and when the oldest of it was written."""
    total, since = 0, []
    for key, log in logs.items():
        size = sizes.get(key, 0)
        missing = log.size - size - (checkpoints_in(view, log, size, log.size) if log.size > size else 0)
        if missing > 0:
            total += missing
            since.append(_first_time(view, log, size))
    return {"entries": total, "since_ms": min(since, default=None)}


def _first_time(view: Reader, log: LogState, seq: int) -> int:
    """When the first entry from `seq` on that is no checkpoint was written, by its author's clock."""
    time_ms = 0
    for _, raw in view.scan("rows", PLACE.pack(log.number, seq), PLACE.pack(log.number, log.size)):
        kind, at = unpack_row(raw[32:])[:2]
        time_ms = at if isinstance(at, int) else 0
        if kind != KIND:
            break
    return time_ms
