"""Stores attached files in chunks named by their hashes, and fetches them from whoever has them (SPEC.md 9.4).

A file is cut into chunks of 256 KiB. Its **list** is the hashes of those chunks in order, and is stored as a chunk too.
An attachment names the hash of the list. So each chunk can be verified alone, a broken link loses at most one, and
chunks that two files share are stored once.
"""

import fcntl
import os
import re
from collections import OrderedDict
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from hashlib import file_digest, sha256
from heapq import heappop, heappush
from itertools import islice
from pathlib import Path
from random import Random
from shutil import disk_usage
from typing import Final

from keys.errors import FormatError, LocalError, StorageError
from keys.files import (
    delete_durably,
    list_abandoned_temporaries,
    owned_folder,
    replace_file,
    replace_files,
    written_file,
)
from keys.paths import exists, is_dir, is_file
from keys.signing import PublicKey
from node.files.strays import find_stray_chunks
from node.system.scratch_folder import locked_folder
from protocol.entry import EntryId
from protocol.limits import CHUNK_BYTES_MAX, FILE_BYTES_MAX
from protocol.sealed_file import PIECE_BYTES_MAX, open_piece, seal_piece

_PINNED: Final = "pinned"  # holds an empty folder for each pinned file, named by the hash of its list
_STEPS: Final = "sealed"  # holds an empty folder LIST-STEP for each sealed step that is known to attach a file
_SPARE_BYTES: Final = 2 << 30  # twice the free space at which entries begin to be rationed
_STEP_FOLDER_NAME: Final = re.compile("([0-9a-f]{64})-([0-9a-f]{64})")
_CHUNKS_MAX: Final = FILE_BYTES_MAX // CHUNK_BYTES_MAX
_ASKED_MAX: Final = 4  # outstanding requests to one peer, which is 1 MiB in flight
_ASKED_FAST_MAX: Final = 16  # for a peer whose chunks arrive within _QUICK_S, so that the link never idles
_QUICK_S: Final = 0.1  # how long an alert may wait behind the chunks beyond _ASKED_MAX
_ASKS_PER_S: Final = 500  # per peer: 125 MB/s, a quarter of the rate at which it would end the link
UNDER_WAY_MAX: Final = 32  # chunks requested or not yet saved, which is 8 MiB of memory for files of any size
SAVED_TOGETHER: Final = UNDER_WAY_MAX // 2  # chunks written at once; the other half arrives meanwhile
_WANTED_MAX: Final = 16_384  # files that are wanted at a time; one that nobody has costs about 300 bytes
# files checked in one step; some of them can always be requested or put to rest
_SCANNED_MAX: Final = 2 * UNDER_WAY_MAX
ANSWER_WAIT_S: Final = 10.0  # without an answer, and without anything else coming from that peer
_ANSWER_MAX_S: Final = 3600.0  # the longest wait for an answer even if other data arrives, since entries go first
_FLOW_BYTES: Final = 256  # bytes per ANSWER_WAIT_S (0.2 kbit/s) that show that an answer may be on its way
LACK_WAIT_S: Final = 20.0  # before a peer that does not have a chunk is asked for it again
_REST_S: Final = (1.0, 300.0)  # the first and the longest pause before a file that nobody has is tried again
DISK_WAIT_S: Final = 30.0


class FileStore:
    """The chunks in one folder. Two processes may use it at once, since a chunk appears complete or not at all."""

    def __init__(self, folder: Path, *, is_foreign: bool = False) -> None:
        self._folder = folder
        self._is_foreign = is_foreign  # it belongs to a copy, which reading must not change

    def path(self, known: bytes) -> Path:
        """Return the path at which the chunk with this hash is stored."""
        return Path(self._path_text(known))

    def _path_text(self, chunk_hash: bytes) -> str:
        digits = chunk_hash.hex()
        return f"{self._folder}/{digits[:2]}/{digits[2:]}"  # building a Path costs more than the disk access

    def has(self, known: bytes) -> bool:
        """Return whether the chunk with this hash is stored. Its content is verified only when it is read."""
        return os.path.exists(self._path_text(known))  # noqa: PTH110  a chunk that may not be read counts as lacking

    def read(self, known: bytes) -> bytes | None:
        """Return a chunk, or None if it is missing or damaged. A damaged one is deleted, to be fetched again."""
        try:
            with open(self._path_text(known), "rb", buffering=0) as file:  # noqa: PTH123
                content = file.readall()
        except OSError:
            return None
        if sha256(content).digest() == known:
            return content
        if not self._is_foreign:
            with suppress(OSError):
                self.path(known).unlink()
        return None

    def save(self, content: bytes, known: bytes | None = None) -> bytes:
        """Store a chunk and return its hash. Pass `known` if the hash is already verified. Raises LocalError."""
        chunk_hash = known or sha256(content).digest()
        self.save_all({chunk_hash: content})
        return chunk_hash

    def save_all(self, chunks: Mapping[bytes, bytes]) -> None:
        """Store up to SAVED_TOGETHER chunks, keyed by their verified hashes. Raises LocalError if a write fails."""
        try:
            replace_files({self._path_text(chunk_hash): content for chunk_hash, content in chunks.items()})
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=self._folder, strerror=error) from None

    def add_file(self, path: Path, key: bytes | None = None) -> tuple[bytes, int, bytes]:
        """Store a file, and return (the hash of its list, its size, its SHA-256). Uses 4 MiB of memory.

        With `key`, the stored chunks are encrypted (`protocol/sealed_file.py`); the size and SHA-256 are still those of
        the file itself. Raises LocalError.
        """
        with self._adding():
            return self._add_file(path, key)

    @contextmanager
    def _adding(self) -> Iterator[None]:
        """Keep `delete_strays` away from chunks whose list is not stored yet, however long that takes."""
        with ExitStack() as until_listed:
            try:
                owned_folder(self._folder)
                until_listed.enter_context(locked_folder(self._folder, fcntl.LOCK_SH))
            except OSError as error:
                raise LocalError("{path} cannot be written: {strerror}", path=self._folder, strerror=error) from None
            yield

    def _add_file(self, path: Path, key: bytes | None) -> tuple[bytes, int, bytes]:
        file_hash, size, chunks, unsaved = sha256(), 0, list[bytes](), dict[bytes, bytes]()
        try:
            with path.open("rb") as file:
                while content := file.read(CHUNK_BYTES_MAX if key is None else PIECE_BYTES_MAX):
                    size += len(content)
                    if size > FILE_BYTES_MAX or len(chunks) == _CHUNKS_MAX:
                        raise LocalError(
                            "{path} is larger than {file_bytes_max} MiB; attach it in parts",
                            path=path,
                            file_bytes_max=FILE_BYTES_MAX >> 20,
                        )
                    file_hash.update(content)
                    chunk = content if key is None else seal_piece(key, len(chunks), content)
                    chunks.append(sha256(chunk).digest())
                    unsaved[chunks[-1]] = chunk
                    if len(unsaved) == SAVED_TOGETHER:
                        self.save_all(unsaved)
                        unsaved.clear()
        except OSError as error:
            raise LocalError("{path} cannot be read: {strerror}", path=path, strerror=error) from None
        self.save_all(unsaved)
        list_hash = self.save(b"".join(chunks))
        if key is not None:
            self.pin(list_hash)
        return list_hash, size, file_hash.digest()

    def pin(self, list_hash: bytes) -> None:
        """Protect a sealed file that was attached here from `drop`. Raises LocalError.

        No unencrypted step names such a file. Without the pin, any reader could delete it by attaching its chunks
        elsewhere and erasing that step.
        """
        path = self._folder / _PINNED / list_hash.hex()
        try:
            owned_folder(path)
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None

    def pinned(self) -> set[bytes]:
        """Return the list hashes of the sealed files that were attached here."""
        return {bytes.fromhex(path.name) for path in (self._folder / _PINNED).glob("[0-9a-f]" * 64)}

    def unpin(self, list_hash: bytes) -> None:
        """Remove a file's pin, because the sealed step that attached it was erased."""
        self._delete([self._folder / _PINNED / list_hash.hex()])

    def is_pinned(self, list_hash: bytes) -> bool:
        """Return whether this sealed file was attached here, and so is protected from `drop`."""
        return exists(self._folder / _PINNED / list_hash.hex())

    def note_step(self, list_hash: bytes, step: bytes) -> None:
        """Record the id of a sealed step that attaches a file, for nodes that cannot decrypt it. Raises LocalError."""
        path = self._folder / _STEPS / f"{list_hash.hex()}-{step.hex()}"
        try:
            owned_folder(path)
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None

    def steps(self) -> dict[bytes, set[EntryId]]:
        """Return the recorded steps of each sealed file."""
        steps: dict[bytes, set[EntryId]] = {}
        for path in (self._folder / _STEPS).glob("*"):
            if names := _STEP_FOLDER_NAME.fullmatch(path.name):
                steps.setdefault(bytes.fromhex(names[1]), set()).add(EntryId(bytes.fromhex(names[2])))
        return steps

    def steps_version(self) -> object:
        """Return a value that changes whenever the result of `steps` does. Costs one system call."""
        try:
            folder_stat = (self._folder / _STEPS).stat()
        except OSError:
            return None
        return folder_stat.st_mtime_ns, folder_stat.st_nlink

    def forget_steps(self, files: Iterable[bytes]) -> None:
        """Delete the recorded steps of these files."""
        steps = self.steps()
        names = (f"{list_hash.hex()}-{step.hex()}" for list_hash in files for step in steps.get(list_hash, ()))
        self._delete(self._folder / _STEPS / name for name in names)

    def missing(self, list_hash: bytes) -> list[bytes]:
        """Return the hashes of a file's missing chunks, or of the list if that is missing. Raises FormatError."""
        listed = self.read(list_hash)
        if listed is None:
            return [list_hash]
        return [chunk_hash for chunk_hash in dict.fromkeys(_split_hashes(listed)) if not self.has(chunk_hash)]

    def drop(self, gone: Iterable[bytes], kept: Iterable[bytes]) -> None:
        """Delete the files in `gone`, except the chunks that they share with files in `kept` or with pinned files.

        The deletions are durable when this returns. Raises StorageError.
        """
        protected, lists = {*kept, *self.pinned()}, set(gone)
        chunks = lists.union(*map(self.listed_chunks, lists))
        unshared = chunks.difference(protected, *map(self.listed_chunks, protected))
        # The lists go last: after an interruption, only they tell the next attempt which chunks are left.
        self._delete(map(self.path, unshared - lists))
        self._delete(map(self._holder_path, unshared))
        self._delete(map(self.path, unshared & lists))
        if chunks:
            self.sweep()

    def sweep(self) -> None:
        """Delete the partial chunks that a killed process left. This lists all chunks, at 1 us each."""
        self._delete(path for folder in self._folder.glob("??") for path in list_abandoned_temporaries(folder))

    def delete_strays(self, find_attached: Callable[[], set[bytes]], settled_ns: int | None = None) -> bool:
        """Delete the chunks that no stored list names, and return False if some had to be spared.

        `find_attached` returns the lists that unencrypted steps name. A chunk that was stored after `settled_ns` may
        belong to a file that is on its way, and is spared. Raises StorageError.
        """
        if not is_dir(self._folder):
            return True
        try:
            with locked_folder(self._folder, fcntl.LOCK_EX | fcntl.LOCK_NB):
                strays = find_stray_chunks(self._folder, lambda: find_attached() | self.pinned() | self.steps().keys())
                paths = [*map(self.path, strays)]
                settled = [path for path in paths if settled_ns is None or path.stat().st_mtime_ns <= settled_ns]
                self._delete(settled)
        except BlockingIOError, FileNotFoundError:  # a file is being attached, or erased
            return False
        except OSError as error:
            raise StorageError("{path} cannot be read: {strerror}", path=self._folder, strerror=error) from None
        return len(settled) == len(paths)

    def _delete(self, paths: Iterable[Path]) -> None:
        try:
            delete_durably(*paths)
        except OSError as error:
            raise StorageError("{path} cannot be written: {strerror}", path=self._folder, strerror=error) from None

    def chunk_sizes(self, list_hash: bytes) -> dict[bytes, int]:
        """Return the sizes of a file's list and of each chunk, by hash. The result is empty if any is missing."""
        try:
            return {
                chunk_hash: self.path(chunk_hash).stat().st_size
                for chunk_hash in (list_hash, *self.listed_chunks(list_hash))
            }
        except OSError:
            return {}

    def holder(self, list_hash: bytes) -> PublicKey | None:
        """Return another node that is known to have the complete file, or None."""
        try:
            return PublicKey(self._holder_path(list_hash).read_bytes())
        except OSError:
            return None

    def note_holder(self, list_hash: bytes, node: PublicKey, *, is_coming: bool = False) -> None:
        """Record that `node` has the complete file. `is_coming` means that we have yet to fetch it. Raises OSError."""
        if is_coming or self.has(list_hash):  # otherwise it was erased meanwhile
            owned_folder(self._holder_path(list_hash).parent)
            replace_file(self._holder_path(list_hash), node)

    def _holder_path(self, list_hash: bytes) -> Path:
        # outside files/, whose backup may go to another node
        return self._folder.parent / "file-holders" / list_hash.hex()

    def has_room(self) -> bool:
        """Return whether the disk has space to spare for files that nobody has asked for. Raises OSError."""
        disk = disk_usage(self._folder if exists(self._folder) else self._folder.parent)
        return disk.free >= min(_SPARE_BYTES, disk.total // 10)

    def listed_chunks(self, list_hash: bytes) -> list[bytes]:
        """Return the chunk hashes in a file's list, or none if the list is missing or malformed."""
        listed = self.read(list_hash)
        return (
            []
            if listed is None or len(listed) % 32
            else [listed[offset : offset + 32] for offset in range(0, len(listed), 32)]
        )

    def is_whole(self, list_hash: bytes) -> bool:
        """Return whether all chunks of a file are stored. A malformed list gives False."""
        try:
            return not self.missing(list_hash)
        except FormatError:
            return False

    def write_out(
        self, list_hash: bytes, whole: bytes, path: Path, *, mode: int = 0o666, key: bytes | None = None
    ) -> int:
        """Write a stored file to the new file `path`, verify its SHA-256 `whole`, and return its size.

        The umask applies to `mode`. `key` is as for `add_file`, and a wrong one raises FormatError. Raises LocalError.
        """
        if os.path.lexists(path):
            raise LocalError("{path} exists already; nothing was changed", path=path)
        try:
            with written_file(path, mode=mode, fresh=True) as out:
                return sum(map(out.write, self.pieces(list_hash, whole, path.name, key)))
        except FileExistsError:
            raise LocalError("{path} exists already; nothing was changed", path=path) from None
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None

    def pieces(self, list_hash: bytes, whole: bytes, name: str, key: bytes | None) -> Iterator[bytes]:
        """Yield the content of a stored file.

        Use none of it until the end, since a wrong hash raises LocalError there.
        """
        listed, check = self.read(list_hash), sha256()
        for number, chunk_hash in enumerate(_split_hashes(listed or b"")):
            content = self.read(chunk_hash)
            if content is None:
                raise LocalError("part of {name} is damaged on this node; fetch it again", name=name)
            content = content if key is None else open_piece(key, number, content)
            check.update(content)
            yield content
        if listed is None or check.digest() != whole:
            raise LocalError("{name} is not the file that was attached: its SHA-256 differs", name=name)


def has_content(path: Path, size: int, whole: bytes) -> bool:
    """Return whether `path` is a regular file with this size and the SHA-256 `whole`."""
    try:
        if path.is_symlink() or not is_file(path) or path.stat().st_size != size:
            return False
        with path.open("rb") as file:
            return file_digest(file, "sha256").digest() == whole
    except OSError:
        return False


def _split_hashes(listed: bytes) -> Iterator[bytes]:
    """Split a list of chunks into its 32-byte hashes. Raises FormatError if it is malformed or too long."""
    if len(listed) % 32 or len(listed) > 32 * _CHUNKS_MAX:
        raise FormatError("a chunk list must consist of at most 256 hashes of 32 bytes")
    return (listed[offset : offset + 32] for offset in range(0, len(listed), 32))


@dataclass(slots=True)
class _PeerRequests:
    """One peer's open requests, in order, and the chunks that it lacks. Times are expiry times."""

    deadlines: dict[bytes, tuple[float, float]] = field(default_factory=dict)  # chunk -> (next, final)
    late: dict[bytes, None] = field(default_factory=dict)  # timed out, but still accepted if they arrive
    lacks: dict[bytes, float] = field(default_factory=dict)
    received: int = 0  # its byte count when that last grew by _FLOW_BYTES
    asks_left: float = _ASKS_PER_S
    counted_s: float = 0.0
    window: int = _ASKED_MAX  # the most requests that may be outstanding
    is_busy: bool = False  # it had enough outstanding requests when this round began

    def has_room(self, now_s: float) -> bool:
        """Return whether another request may be sent to this peer now."""
        self.asks_left = min(_ASKS_PER_S, self.asks_left + (now_s - self.counted_s) * _ASKS_PER_S)
        self.counted_s = now_s
        return not self.is_busy and len(self.deadlines) < self.window and self.asks_left >= 1

    def owes_enough(self) -> bool:
        """Return whether enough requests are outstanding. A wide window is refilled by halves, which is cheaper."""
        return len(self.deadlines) >= max(self.window // 2 + 1, _ASKED_MAX)

    def pace(self, chunk_hash: bytes, now_s: float) -> None:
        """Adjust the window after a full chunk has arrived: widen it by one if it came quickly, else halve it."""
        is_quick = chunk_hash in self.deadlines and now_s - (self.deadlines[chunk_hash][1] - _ANSWER_MAX_S) <= _QUICK_S
        self.window = min(self.window + 1, _ASKED_FAST_MAX) if is_quick else max(self.window // 2, _ASKED_MAX)

    def answers(self, chunk_hash: bytes) -> bool:
        """Record an answer, and return whether it was requested.

        Answers come in order, so earlier requests are lost.
        """
        if chunk_hash in self.deadlines:
            for passed in list(self.deadlines):
                self.give_up(passed)
                if passed == chunk_hash:
                    break
        was_requested = chunk_hash in self.late
        self.late.pop(chunk_hash, None)
        return was_requested

    def give_up(self, chunk_hash: bytes) -> None:
        """Stop waiting for a chunk, but still accept it if it arrives."""
        del self.deadlines[chunk_hash]
        self.late[chunk_hash] = None
        while len(self.late) > UNDER_WAY_MAX:
            del self.late[next(iter(self.late))]


@dataclass(slots=True)
class _WantedFile:
    """The fetch state of one wanted file."""

    chunks_max: int
    missing: dict[bytes, None] | None = None  # None: to be looked up
    rest_s: float = _REST_S[0]


class Exchange:
    """Decides which chunks to request from which peers. The caller reports events and the time.

    A chunk is **asked** of one peer through `send_get`, then **saved**, and is then in the store. At most UNDER_WAY_MAX
    are in the first two states. So each arrives once, and a slow disk slows the peers down instead of filling the
    memory.

    `received` returns the total bytes from a peer; while that grows, its answer may be on its way over a slow link.
    `rng` shuffles a file's chunks, so that nodes that fetch it at the same time have something for each other.
    """

    def __init__(
        self,
        store: FileStore,
        send_get: Callable[[PublicKey, bytes], bool],
        received: Callable[[PublicKey], int] = lambda _: 0,
        rng: Random | None = None,
    ) -> None:
        self._store = store
        self._send_get = send_get
        self._received = received
        self._rng = rng
        self._peers: dict[PublicKey, _PeerRequests] = {}
        self._wanted: OrderedDict[bytes, _WantedFile] = OrderedDict()  # by list hash, in order of priority
        self._resting: dict[bytes, _WantedFile] = {}  # files that no peer has now, oldest first
        self._rests: list[tuple[float, bytes]] = []  # a heap by end of rest; stale items are skipped
        self._saving: set[bytes] = set()
        self._disk_rests_until = 0.0

    def fetch(self, list_hash: bytes) -> tuple[int, int]:
        """Fetch a file before all others, and return (missing chunks, total chunks).

        While the list is missing, it counts as the only chunk. Raises FormatError on a malformed list.
        """
        missing = self._store.missing(list_hash)
        if missing:
            self._wanted.pop(list_hash, None)
            self._resting.pop(list_hash, None)
            self.want(list_hash)
            self._wanted.move_to_end(list_hash, last=False)
        listed = self._store.read(list_hash)
        return len(missing), 1 if listed is None else max(1, len(listed) // 32)

    def want(self, list_hash: bytes, size_max: int = FILE_BYTES_MAX) -> None:
        """Queue a file for fetching. It may be at most `size_max`, whatever its list claims.

        If the queue is full, a file that no peer had is dropped, or else the last one.
        """
        if list_hash not in self._wanted and list_hash not in self._resting:
            if len(self._wanted) + len(self._resting) >= _WANTED_MAX:
                if self._resting:
                    del self._resting[next(iter(self._resting))]
                else:
                    self._wanted.popitem()
            self._wanted[list_hash] = _WantedFile(-(-size_max // CHUNK_BYTES_MAX))

    @property
    def busy(self) -> bool:
        """Whether any file is wanted."""
        return bool(self._wanted or self._resting)

    @property
    def is_saturated(self) -> bool:
        """Whether every peer has enough outstanding requests, so that `ask` would send nothing."""
        return bool(self._peers) and all(peer.owes_enough() for peer in self._peers.values())

    def unheld(self) -> list[bytes]:
        """Return the wanted files that the connected peers did not have when they were last asked."""
        return [
            *self._resting,
            *(list_hash for list_hash, wanted in self._wanted.items() if wanted.rest_s > _REST_S[0]),
        ]

    def is_resting(self, list_hash: bytes) -> bool:
        """Return whether a file is wanted but no connected peer has its missing chunks."""
        return list_hash in self._resting

    def ask(self, peers: Iterable[PublicKey], now_s: float) -> None:
        """Request the missing chunks, spread over the linked peers."""
        self._refresh_peers(list(peers), now_s)
        for chunk_hash in [chunk_hash for chunk_hash in self._saving if self._store.has(chunk_hash)]:
            self._saving.discard(chunk_hash)
            for wanted in islice(self._wanted.values(), _SCANNED_MAX):
                if wanted.missing:
                    wanted.missing.pop(chunk_hash, None)
        under_way = self._saving.union(*(peer.deadlines for peer in self._peers.values()))
        for list_hash, wanted in list(islice(self._wanted.items(), _SCANNED_MAX)):
            if not self._has_room(under_way, now_s) or now_s < self._disk_rests_until:
                return
            self._request_file(list_hash, wanted, under_way, now_s)

    def _refresh_peers(self, linked: list[PublicKey], now_s: float) -> None:
        """Update the set of peers, expire their overdue requests, and wake the files whose pause is over."""
        if not self._peers.keys() >= set(linked):  # a new peer may have what nobody had
            self._rests = [(now_s, list_hash) for list_hash in self._resting]
            for wanted in self._resting.values():
                wanted.rest_s = _REST_S[0]
        while self._rests and self._rests[0][0] <= now_s:
            _, list_hash = heappop(self._rests)
            if list_hash in self._resting:
                self._wanted[list_hash] = self._resting.pop(list_hash)
        self._peers = {key: self._peers.get(key) or _PeerRequests() for key in linked}
        for key, peer in self._peers.items():
            received = self._received(key)
            if received - peer.received >= _FLOW_BYTES:
                peer.received = received
                peer.deadlines = {
                    chunk_hash: (now_s + ANSWER_WAIT_S, final_deadline)
                    for chunk_hash, (_, final_deadline) in peer.deadlines.items()
                }
            for chunk_hash in [chunk_hash for chunk_hash, times in peer.deadlines.items() if min(times) < now_s]:
                peer.give_up(chunk_hash)  # to be requested again from any free peer
            peer.lacks = {chunk_hash: until for chunk_hash, until in peer.lacks.items() if until > now_s}
            peer.is_busy = peer.owes_enough()

    def _has_room(self, under_way: set[bytes], now_s: float) -> bool:
        """Return whether another request may be sent to any peer."""
        return len(under_way) < UNDER_WAY_MAX and any(peer.has_room(now_s) for peer in self._peers.values())

    def _request_file(self, list_hash: bytes, wanted: _WantedFile, under_way: set[bytes], now_s: float) -> None:
        """Request the missing chunks of one file, and pause the file if no peer has any of them."""
        if not wanted.missing:
            wanted.missing = self._find_missing(list_hash, wanted.chunks_max)
        if not wanted.missing:
            del self._wanted[list_hash]
            return
        is_progressing = False
        for chunk_hash in list(wanted.missing):
            if chunk_hash in under_way:
                is_progressing = True
            elif not self._has_room(under_way, now_s):
                return
            elif self._store.has(chunk_hash):
                del wanted.missing[chunk_hash]
                is_progressing = True
            elif self._request_chunk(chunk_hash, now_s):
                under_way.add(chunk_hash)
                is_progressing = True
        if not is_progressing:
            wanted.missing = None
            self._resting[list_hash] = self._wanted.pop(list_hash)
            heappush(self._rests, (now_s + wanted.rest_s, list_hash))
            wanted.rest_s = min(2 * wanted.rest_s, _REST_S[1])

    def _find_missing(self, list_hash: bytes, chunks_max: int) -> dict[bytes, None]:
        """Return a file's missing chunks in random order, or none if its list is malformed or too long."""
        try:
            missing = self._store.missing(list_hash)
        except FormatError:
            return {}
        if len(missing) > chunks_max:
            return {}
        if self._rng is not None:
            self._rng.shuffle(missing)
        return dict.fromkeys(missing)

    def _request_chunk(self, chunk_hash: bytes, now_s: float) -> bool:
        """Request a chunk from the least busy peer that may have it. Return whether a request was sent."""
        candidates = [
            item for item in self._peers.items() if item[1].has_room(now_s) and chunk_hash not in item[1].lacks
        ]
        for key, peer in sorted(candidates, key=lambda item: (chunk_hash in item[1].late, len(item[1].deadlines))):
            if self._send_get(key, chunk_hash):
                peer.deadlines[chunk_hash] = now_s + ANSWER_WAIT_S, now_s + _ANSWER_MAX_S
                peer.asks_left -= 1
                return True
        return False

    def expects(self, key: PublicKey) -> bool:
        """Return whether any request to this peer is outstanding."""
        return key in self._peers and bool(self._peers[key].deadlines)

    def waits_for(self, key: PublicKey, known: bytes) -> bool:
        """Return whether this chunk was requested from this peer and is still accepted."""
        peer = self._peers.get(key)
        return peer is not None and (known in peer.deadlines or known in peer.late)

    def brought(self, key: PublicKey, known: bytes, content: bytes | None, now_s: float) -> bool:
        """Record a peer's answer, and return whether to save the chunk: it must be requested, intact and new."""
        peer = self._peers.get(key)
        if peer is None:
            return False
        if len(content or b"") == CHUNK_BYTES_MAX:
            peer.pace(known, now_s)
        if not peer.answers(known):
            return False
        if content is None or sha256(content).digest() != known:
            peer.lacks[known] = now_s + LACK_WAIT_S
            return False
        if known in self._saving or len(self._saving) >= UNDER_WAY_MAX or self._store.has(known):
            return False
        self._saving.add(known)
        return True

    def drop(self, files: Iterable[bytes]) -> None:
        """Stop fetching these files. All open requests are dropped, and those for other files are sent again."""
        for list_hash in files:
            self._wanted.pop(list_hash, None)
            self._resting.pop(list_hash, None)
        self._peers.clear()
        self._saving.clear()
        for wanted in self._wanted.values():
            wanted.missing = None

    def forget(self, key: PublicKey) -> None:
        """Forget a disconnected peer and its outstanding requests."""
        self._peers.pop(key, None)

    def not_saved(self, known: bytes, now_s: float) -> None:
        """Record that a chunk could not be written, and pause all requests until the disk may have space again."""
        self._saving.discard(known)
        self._disk_rests_until = now_s + DISK_WAIT_S
