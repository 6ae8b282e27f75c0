"""Signs entries with an officer's key and submits them to a node.

The key is used here and never reaches the daemon: the client asks where the log ends, and submits signed rows.
"""

import fcntl
import os
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Final
lazy from concurrent.futures import ThreadPoolExecutor

from keys.entropy import system_entropy
from keys.errors import AdmissionError, BusyError, HamkorError, KeyFileError, MarkError, StorageError
from keys.mark import Mark, mark_path
from keys.paths import exists
from keys.signing import PublicKey, SigningKey
from keys.translatable import translatable
from node.api.calls.writing import ClockDoubt, PrepareRequest
from node.api.errors import not_understood
from node.api.request import send
from node.api.submit import BATCH_MAX, batch_size, naming, pending_runs, refuse_other_network, remember, salted
from node.client.connection import Node
from node.client.unsent_texts import forget_unsent
from node.system.clock import wall_ms
from node.text.clock_warnings import check_clock
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import current_prompter
from protocol.acts import required_capability
from protocol.entry import EntryId, NetworkId, Place
from protocol.frame import Draft, Run, dated, sign_run

_TYPED_KINDS: Final = ("record", "step", "sealed")  # these are doubled if a command is repeated
_ANY_KIND: Final = ""  # no rank is barred from it; the node checks the real kinds when the rows are submitted
# Called with each batch of drafts and their ids. If it raises, that batch is discarded.
type BeforeSubmit = Callable[[Node, Sequence[Draft], Sequence[EntryId]], None]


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
    before_submit: BeforeSubmit | None = None,
    on_signed: Callable[[Sequence[Draft], Sequence[EntryId]], None] = lambda _drafts, _ids: None,
) -> list[EntryId]:
    """Sign `drafts` and submit them in batches. Return their ids once all are durable.

    Rows that an earlier run signed and could not submit go first. Two commands with the same key take turns, because
    signing at the same position would fork the log. While one batch is being made durable, here and at the node, the
    next is signed. It leaves this process only once the one before it is in the log, and is discarded if that is
    refused.

    `progress` is called with the number of entries done. With `clock_is_right`, this machine's clock is trusted even if
    the ledger contradicts it. `spaces` is passed to `sign_run`. `on_signed` gets each batch that is in the log, or that
    is kept with the key and will enter it.

    Raises:
        MarkError: the home was restored from an older copy.
        AdmissionError: the node refuses the entries.
        ClockError: the clock contradicts what the node knows.
        StorageError: the node has no room. This and any other error says so if entries were signed all the same.
    """
    if not drafts:
        return []
    with lock_key_file(key_path):
        mark = Mark.open(mark_path(key_path), signer.public)
        required = (required_capability(body) for draft_kind, body, _refs in drafts if draft_kind == "act")
        capabilities = {capability for capability in required if capability is not None}
        prepared = _flush_pending(node, mark, kind, sorted(capabilities))
        check_clock(prepared.doubt, prepared.now_ms, insisted=clock_is_right)
        with suppress(OSError, HamkorError):  # this must not stop a writer; `news` tries again and reports the failure
            forget_unsent(node, key_path)

        def submit(run: Run, batch_ids: Sequence[EntryId], start: int) -> None:
            batch = drafts[start : start + len(batch_ids)]
            if before_submit is not None:
                before_submit(node, batch, batch_ids)
            try:
                _submit_run(node, mark, run, batch_ids)
            except (HamkorError, OSError, KeyboardInterrupt) as error:
                if not _is_waiting(mark, batch_ids[-1], error):
                    raise
                on_signed(batch, batch_ids)
                raise _kept_error(error, drafts, start + len(batch_ids)) from error
            on_signed(batch, batch_ids)

        batches = _sign_batches(prepared, signer, drafts, spaces)
        run, ids = next(batches)
        if len(ids) == len(drafts):
            submit(run, ids, 0)
            if progress is not None:
                progress(len(ids))
            return ids
        with ThreadPoolExecutor(1) as submitter:
            submission = submitter.submit(submit, run, list(ids), 0)
            for run, batch_ids in batches:
                submission.result()
                submission = submitter.submit(submit, run, batch_ids, len(ids))
                if progress is not None:
                    progress(len(ids))
                ids += batch_ids
            submission.result()
            if progress is not None:
                progress(len(ids))
    return ids


def date_for_sealing(node: Node, key: PublicKey, drafts: Sequence[Draft]) -> Sequence[Draft]:
    """Add the true time to drafts if the key's log has run ahead. `write` cannot do that once they are encrypted."""
    prepared = _fetch_next_position(node, key, "sealed")
    return dated(drafts, prepared.now_ms, prepared.time_ms)


def _sign_batches(
    prepared: "_NextPosition", signer: SigningKey, drafts: Sequence[Draft], spaces: Sequence[bytes | None]
) -> Iterator[tuple[Run, list[EntryId]]]:
    """Yield consecutive signed batches with their ids, from the prepared position on. The first refers to its acts."""
    place, time_ms, acts, done = prepared.place, prepared.time_ms, prepared.acts, 0
    while done < len(drafts):
        stop = done + batch_size(drafts[done : done + BATCH_MAX])
        now_ms = wall_ms()
        time_ms, batch = max(now_ms, time_ms), dated(drafts[done:stop], now_ms, time_ms)
        ready_drafts = salted(naming(batch, acts, prepared.certificate), system_entropy)
        run, ids = sign_run(signer, prepared.network_id, place, ready_drafts, time_ms, spaces[done:stop])
        place, acts, done = Place(place.key, run.end, ids[-1]), (), stop
        yield run, ids


def _submit_run(node: Node, mark: Mark, run: Run, ids: Sequence[EntryId]) -> None:
    """Record a signed run durably in the key's mark, and only then submit it. It is in the log when this returns."""
    remember(mark, run, ids)
    node.submit(run)


def _is_waiting(mark: Mark, last_id: EntryId, error: BaseException) -> bool:
    """Return whether a run whose submission ended with `error` is in the mark's file, and can still enter the log."""
    if isinstance(error, AdmissionError) and error.reason != "uncertified":
        return False
    return Mark.open(mark.path, mark.public).id == last_id  # a mark may be durable although saving it failed


def _kept_error(cause: BaseException, drafts: Sequence[Draft], signed_count: int) -> HamkorError:
    """Return the error for a write whose first `signed_count` drafts are signed, though the node may lack some.

    It has the exit status of its cause, but not a store's words, which say that nothing was written.
    """
    if isinstance(cause, StorageError | OSError):
        why = translatable("its disk is full or has a fault")
    elif isinstance(cause, BusyError):
        why = cause.told
    else:
        why = translatable("the write was interrupted")
    is_typed = any(kind in _TYPED_KINDS for kind, _body, _refs in drafts)
    if not is_typed:  # such as keys that precede a record; the same command does only what is left
        message = translatable(
            "this is signed and kept with the key, but the node has not confirmed it: {why}. To send it, do the same "
            "again when the node works",
            why=why,
        )
    elif signed_count < len(drafts):
        message = translatable(
            "only the first {signed} of {count} entries are signed, and the node has not confirmed them all: {why}. "
            "They are kept with your key. Do NOT enter them again, except by repeating an import",
            why=why,
            signed=signed_count,
            count=len(drafts),
        )
    else:
        message = translatable(
            "this is signed and kept with your key, but the node has not confirmed it: {why}. Do NOT enter it again: "
            "it is sent when the node works and you next read the news or write",
            why=why,
        )
    error: HamkorError
    if isinstance(cause, AdmissionError):
        error = AdmissionError(cause.reason, message)
    else:
        family = StorageError if isinstance(cause, StorageError | OSError) else BusyError
        error = MarkError(message) if isinstance(cause, MarkError) else family(message)
    error.is_kept = is_typed and signed_count == len(drafts)
    return error


def _flush_pending(
    node: Node,
    mark: Mark,
    kind: str,
    capabilities: Sequence[str] = (),
    announce: Callable[[Notice], None] | None = None,
) -> "_NextPosition":
    """Resubmit any pending rows and say so, then return where the log ends. `capabilities` is `PrepareRequest.can`."""
    prepared = _fetch_next_position(node, mark.public, kind, capabilities)
    if _check_mark(mark, prepared) == "resubmit":
        runs = pending_runs(mark)
        for run in runs:
            node.submit(run)
        prepared = _fetch_next_position(node, mark.public, kind)
        if _check_mark(mark, prepared) == "resubmit":
            raise BusyError("the node accepted the last signed entries, but its log did not grow; restart the node")
        message = _("Entries that were signed earlier and kept with the key are now stored: {count}. The last is {id}.")
        count = sum(len(run.rows) for run in runs)
        announce = announce or current_prompter().notify
        announce(Notice(message.format(count=count, id=(mark.id or b"").hex()[:10]), is_alarm=True))
    return prepared


def resubmit(node: Node, public: PublicKey, key_path: Path, kind: str) -> None:
    """Submit the rows that an earlier command signed and could not submit. Raises as `write` does.

    Call this before reading the ledger to decide what to write next.
    """
    with lock_key_file(key_path):
        _flush_pending(node, Mark.open(mark_path(key_path), public), kind)


def resubmit_unless_signing(node: Node, public: PublicKey, key_path: Path, announce: Callable[[Notice], None]) -> None:
    """Do what `resubmit` does, unless another command is signing with the key: that one submits its own rows."""
    with suppress(BlockingIOError), lock_key_file(key_path, waits=False):
        _flush_pending(node, Mark.open(mark_path(key_path), public), _ANY_KIND, announce=announce)


@contextmanager
def lock_key_file(key_path: Path, *, waits: bool = True) -> Iterator[None]:
    """Lock a key file for signing. A process that dies loses its lock.

    If another process has it, wait; or without `waits`, raise BlockingIOError.
    """
    while True:
        try:
            descriptor = os.open(key_path, os.O_RDWR)  # never written; some file systems lock only what could be
        except OSError as error:
            raise KeyFileError(
                "{key_path} cannot be locked for signing: {strerror}", key_path=key_path, strerror=error
            ) from None
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX if waits else fcntl.LOCK_EX | fcntl.LOCK_NB)
            # A new passphrase replaces the file, and a lock on the old one would keep nobody out.
            if exists(key_path) and os.path.samestat(os.fstat(descriptor), key_path.stat()):
                yield
                return
        finally:
            os.close(descriptor)


@dataclass(frozen=True, slots=True)
class _NextPosition:
    """Where a log ends at the node, and the acts that its next entry must refer to."""

    place: Place
    network_id: NetworkId
    time_ms: int  # of the log's last entry
    acts: tuple[EntryId, ...]
    is_caught_up: bool  # with another node; also true if there is no other
    now_ms: int  # by this machine's clock
    doubt: ClockDoubt | None  # a reason to distrust that clock, or None: see `node.text.clock_warnings.check_clock`
    awaited: str = ""  # why the node is still getting a lost store back, if it is
    certificate: EntryId | None = None  # the key's present one


def _fetch_next_position(node: Node, key: PublicKey, kind: str, capabilities: Sequence[str] = ()) -> _NextPosition:
    """Ask the node where the key's next entry goes. Raises AdmissionError if the key may not write this kind."""
    now_ms = wall_ms()
    prepared = send(node, PrepareRequest(key=key, kind=kind, now_ms=now_ms, can=capabilities))
    match prepared:  # nothing is signed for a position that is not well formed
        case {
            "seq": int() as seq,
            "prev": None | bytes() as prev,
            "network_id": bytes() as network_id,
            "time_ms_min": int() as time_ms,
            "acts": list() as acts,
            "whole": bool() as is_caught_up,
        }:
            place = Place(key, seq, EntryId(prev) if prev is not None else None)
            act_ids = tuple(EntryId(act) for act in acts if isinstance(act, bytes))
            clock_doubt = prepared.get("clock")
            awaited = prepared.get("awaited") or ""
            certificate = EntryId(raw) if isinstance(raw := prepared.get("certificate"), bytes) else None
            return _NextPosition(
                place, NetworkId(network_id), time_ms, act_ids, is_caught_up, now_ms, clock_doubt, awaited, certificate
            )
        case _:
            raise not_understood()


def _check_mark(mark: Mark, prepared: _NextPosition) -> str:
    """Compare the key's mark with the node's log, and return "ok" or "resubmit". Raises if the key must not sign.

    A lost mark is recreated if the node has the complete log.
    """
    place = prepared.place
    if place.prev != mark.id:
        refuse_other_network(mark, prepared.network_id, place.seq)
    try:
        state = mark.check(place.seq, place.prev)
    except MarkError:
        if prepared.awaited:  # the key's entries will come back with the rest of the store
            raise BusyError(prepared.awaited) from None
        raise
    if state != "lost":
        return state
    if not prepared.is_caught_up:
        raise MarkError(
            "the high-water mark {path} is missing, so this node must first get the key's entries from other nodes",
            hint=translatable("start the node, let it connect to another node (hamkor peers), and try again"),
            path=mark.path,
        )
    mark.adopt(place.seq, place.prev)
    return "ok"
