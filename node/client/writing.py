"""Signs entries with an officer's key and hands them to a node.

The key is used here and never reaches the daemon: the client asks where the log ends, and submits signed rows.
"""

import fcntl
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from keys.entropy import system_entropy
from keys.errors import BusyError, KeyFileError, MarkError
from keys.mark import Mark, mark_path
from keys.signing import PublicKey, SigningKey
from keys.translatable import told
from node.api.calls.writing import PrepareRequest
from node.api.errors import not_understood
from node.api.request import as_value, send
from node.api.submit import BATCH_MAX, batch_size, naming, pending_runs, refuse_other_network, remember, salted
from node.client.connection import Node
from node.system.clock import wall_ms
from node.text.clock_warnings import hold
from protocol.acts import word_for
from protocol.codec import Value
from protocol.entry import EntryId, NetworkId, Place
from protocol.frame import Draft, Run, dated, sign_run


def write(
    node: Node,
    signer: SigningKey,
    key_path: Path,
    kind: str,
    drafts: Sequence[Draft],
    progress: Callable[[int], None] | None = None,
    *,
    clock_is_right: bool = False,
    spaces: Sequence[bytes | None] = (),
) -> list[EntryId]:
    """Sign `drafts` and submit them in batches; returns their ids once all are durable.

    Rows that an earlier run signed and could not submit go first. Two commands with one key take turns: signing at
    the same place would fork the log. progress: called with the count done.
    While a batch is made durable, here and at the node, the next one is signed: it leaves this process only once the
    one before it is in the log, and is forgotten where that one is refused.
    clock_is_right: sign by this machine's clock whatever the ledger knows. spaces: as for `sign_run`.
    Raises MarkError when the home was restored from an older copy, AdmissionError when the node refuses, and ClockError
    when the clock contradicts what the node knows.
    """
    if not drafts:
        return []
    with alone_with(key_path):
        mark = Mark.open(mark_path(key_path), signer.public)
        words = {word for of, body, _ in drafts if of == "act" and (word := word_for(body)) is not None}
        prepared = _flush_pending(node, mark, kind, sorted(words))
        hold(prepared.doubt, prepared.now_ms, insisted=clock_is_right)
        batches = _sign_batches(prepared, signer, drafts, spaces)
        run, ids = next(batches)
        if len(ids) == len(drafts):
            _hand_in(node, mark, run, ids)
            if progress is not None:
                progress(len(ids))
            return ids
        from concurrent.futures import ThreadPoolExecutor  # not above: few commands write more than one batch

        with ThreadPoolExecutor(1) as beside:
            handed_in = beside.submit(_hand_in, node, mark, run, ids)
            for run, more in batches:
                handed_in.result()
                handed_in = beside.submit(_hand_in, node, mark, run, more)
                if progress is not None:
                    progress(len(ids))
                ids += more
            handed_in.result()
            if progress is not None:
                progress(len(ids))
    return ids


def _sign_batches(
    prepared: "_Prepared", signer: SigningKey, drafts: Sequence[Draft], spaces: Sequence[bytes | None]
) -> Iterator[tuple[Run, list[EntryId]]]:
    """Batches of `drafts` signed one after another from the prepared place on; the first names its acts."""
    place, time_ms, acts, done = prepared.place, prepared.time_ms, prepared.acts, 0
    while done < len(drafts):
        stop = done + batch_size(drafts[done : done + BATCH_MAX])
        now_ms = wall_ms()
        time_ms, batch = max(now_ms, time_ms), dated(drafts[done:stop], now_ms, time_ms)
        named = salted(naming(batch, acts), system_entropy)
        run, ids = sign_run(signer, prepared.network_id, place, named, time_ms, spaces[done:stop])
        place, acts, done = Place(place.key, run.end, ids[-1]), (), stop
        yield run, ids


def _hand_in(node: Node, mark: Mark, run: Run, ids: Sequence[EntryId]) -> None:
    """Make the mark of a signed run durable, and then let it out; the run is in the log when this returns."""
    remember(mark, run, ids)
    node.submit(run)


def _flush_pending(node: Node, mark: Mark, kind: str, can: Sequence[str] = ()) -> "_Prepared":
    """Resubmit any pending rows, then return where the log ends. can: see `next_entry.prepare`."""
    prepared = _prepare(node, mark.public, kind, can)
    if _check_mark(mark, prepared) == "resubmit":
        for run in pending_runs(mark):
            node.submit(run)
        prepared = _prepare(node, mark.public, kind)
        if _check_mark(mark, prepared) == "resubmit":
            raise BusyError("the node accepted the last signed entries, but its log did not grow; restart the node")
    return prepared


def resubmit(node: Node, public: PublicKey, key_path: Path, kind: str) -> None:
    """Submit the rows that an earlier command signed and could not submit. Raises as `write` does.

    Call this before reading the ledger to decide what to write next.
    """
    with alone_with(key_path):
        _flush_pending(node, Mark.open(mark_path(key_path), public), kind)


@contextmanager
def alone_with(key_path: Path) -> Iterator[None]:
    """Only one process at a time signs with a key: others wait for it. The system drops the lock of a dead one."""
    try:
        descriptor = os.open(key_path, os.O_RDWR)  # never written; some file systems lock only what could be
    except OSError as error:
        raise KeyFileError(
            "{key_path} cannot be locked for signing: {strerror}", key_path=key_path, strerror=error
        ) from None
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX)
        yield
    finally:
        os.close(descriptor)


@dataclass(frozen=True, slots=True)
class _Prepared:
    """Where a log ends at the node, and the acts to name in its next entry."""

    place: Place
    network_id: NetworkId
    time_ms: int  # of the log's last entry
    acts: tuple[EntryId, ...]
    whole: bool  # the node has caught up with another node, or there is no other
    now_ms: int  # by this machine's clock
    doubt: Value  # what speaks against that clock: see `node.text.clock_warnings.hold`
    awaited: str = ""  # why the node does not know yet how far logs went


def _prepare(node: Node, key: PublicKey, kind: str, can: Sequence[str] = ()) -> _Prepared:
    now_ms = wall_ms()
    prepared = send(node, PrepareRequest(key=key, kind=kind, now_ms=now_ms, can=can))
    match prepared:  # nothing is signed for a position that is not well formed
        case {
            "seq": int() as seq,
            "prev": None | bytes() as prev,
            "network_id": bytes() as network_id,
            "time_ms_min": int() as time_ms,
            "acts": list() as acts,
            "whole": bool() as whole,
        }:
            place = Place(key, seq, EntryId(prev) if prev is not None else None)
            named = tuple(EntryId(act) for act in acts if isinstance(act, bytes))
            against = as_value(prepared.get("clock"))
            awaited = prepared.get("awaited") or ""
            return _Prepared(place, NetworkId(network_id), time_ms, named, whole, now_ms, against, awaited)
        case _:
            raise not_understood()


def _check_mark(mark: Mark, prepared: _Prepared) -> str:
    """Whether the key may sign: "ok" or "resubmit". A lost mark is recreated if the log is complete."""
    place = prepared.place
    if place.prev != mark.id:
        refuse_other_network(mark, prepared.network_id, place.seq)
    try:
        state = mark.check(place.seq, place.prev)
    except MarkError:
        if prepared.awaited:  # what the key has signed comes back with the rest
            raise BusyError(prepared.awaited) from None
        raise
    if state != "lost":
        return state
    if not prepared.whole:
        raise MarkError(
            "the high-water mark {path} is missing, so the key's entries must come from other nodes first",
            hint=told("run the node, let it link with another (hamkor peers), and try again"),
            path=mark.path,
        )
    mark.adopt(place.seq, place.prev)
    return "ok"
