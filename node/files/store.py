"""Attached files: kept in chunks named by their hashes, fetched from whoever has them (SPEC.md 9.4).

A file is cut into chunks of 256 KiB; its **list** is the hashes of the chunks one after another, and is kept as a
chunk too. An attachment names the hash of the list. So each piece is checked by itself, a cut loses at most one,
and what two files share is kept once.
"""

import os
import re
from collections import OrderedDict
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import file_digest, sha256
from heapq import heappop, heappush
from itertools import islice
from pathlib import Path
from random import Random
from shutil import disk_usage
from typing import Final

from keys.errors import FormatError, LocalError
from keys.files import is_abandoned, owned_folder, replace_file, replace_files, written_file
from keys.signing import PublicKey
from protocol.entry import EntryId
from protocol.limits import CHUNK_BYTES_MAX, FILE_BYTES_MAX
from protocol.sealed_file import PIECE_BYTES_MAX, open_piece, seal_piece

_PINNED: Final = "pinned"  # holds an empty folder for each pinned file, named by the hash of its list
_STEPS: Final = "sealed"  # holds an empty folder LIST-STEP for each sealed step that is known to attach a file
_SPARE_BYTES: Final = 2 << 30  # twice the room at which entries begin to be rationed
_NOTE: Final = re.compile("([0-9a-f]{64})-([0-9a-f]{64})")
_CHUNKS_MAX: Final = FILE_BYTES_MAX // CHUNK_BYTES_MAX
_ASKED_MAX: Final = 4  # chunks asked for at a time from one peer: 1 MiB under way
_ASKED_FAST_MAX: Final = 16  # the same of a peer whose chunks come within _QUICK_S, so that the link never idles
_QUICK_S: Final = 0.1  # so long an alert may wait behind the chunks beyond _ASKED_MAX
_ASKS_PER_S: Final = 500  # per peer: 125 MB/s, a quarter of the rate at which it would end the link
UNDER_WAY_MAX: Final = 32  # chunks asked for, or come and not yet on disk: 8 MiB of memory, however large the files
SAVED_TOGETHER: Final = UNDER_WAY_MAX // 2  # chunks that the disk gets at once; the other half comes meanwhile
_WANTED_MAX: Final = 16_384  # files that are wanted at a time; one that nobody has costs about 300 bytes
_LOOKED_MAX: Final = 2 * UNDER_WAY_MAX  # files looked at in one step: some of them can always be asked for, or rest
ANSWER_WAIT_S: Final = 10.0  # without an answer, and without anything else coming from that peer
_ANSWER_MAX_S: Final = 3600.0  # for an answer, whatever else comes: entries go before files
_FLOW_BYTES: Final = 256  # that come in ANSWER_WAIT_S from a peer whose answer may be on its way: 0.2 kbit/s
LACK_WAIT_S: Final = 20.0  # before a peer that does not have a chunk is asked for it again
_REST_S: Final = (1.0, 300.0)  # before a file that nobody has is looked at again: at first, and at most
DISK_WAIT_S: Final = 30.0  # before more is asked for when the disk took nothing
SERVE_QUEUE_BYTES_MAX: Final = CHUNK_BYTES_MAX  # waits for a peer: no chunk is added, so that an alert is not held up


class FileStore:
    """The chunks in one folder. Two processes may use it at once: a chunk appears whole or not at all."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder

    def path(self, known: bytes) -> Path:
        """The path of a chunk."""
        return Path(self._name(known))

    def _name(self, known: bytes) -> str:
        digits = known.hex()
        return f"{self._folder}/{digits[:2]}/{digits[2:]}"  # a Path costs more than the look at the disk

    def has(self, known: bytes) -> bool:
        """Whether a chunk is here. It is checked when it is read."""
        return os.path.exists(self._name(known))  # noqa: PTH110  where a folder may not be read, Path's raises

    def read(self, known: bytes) -> bytes | None:
        """A chunk, or None where it is not here, or damaged: then it is dropped, to be fetched again."""
        try:
            with open(self._name(known), "rb", buffering=0) as file:  # noqa: PTH123
                content = file.readall()
        except OSError:
            return None
        if sha256(content).digest() == known:
            return content
        with suppress(OSError):
            self.path(known).unlink()
        return None

    def save(self, content: bytes, known: bytes | None = None) -> bytes:
        """Keep a chunk; returns its hash: `known`, where that was checked. Raises LocalError when the disk refuses."""
        known = known or sha256(content).digest()
        self.save_all({known: content})
        return known

    def save_all(self, chunks: Mapping[bytes, bytes]) -> None:
        """Keep up to SAVED_TOGETHER chunks, by their checked hashes. Raises LocalError when the disk refuses any."""
        try:
            replace_files({self._name(known): content for known, content in chunks.items()})
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=self._folder, strerror=error) from None

    def add_file(self, path: Path, key: bytes | None = None) -> tuple[bytes, int, bytes]:
        """Keep a file; returns (hash of its list, size, SHA-256 of it). Memory: 4 MiB. Raises LocalError.

        key: encrypts the stored chunks (`protocol/sealed_file.py`); size and SHA-256 are of the file itself.
        """
        whole, size, chunks, unsaved = sha256(), 0, list[bytes](), dict[bytes, bytes]()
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
                    whole.update(content)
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
        return list_hash, size, whole.digest()

    def pin(self, list_hash: bytes) -> None:
        """Let `drop` spare a sealed file that was attached here. Raises LocalError.

        No plain step names it. So any reader could delete it by attaching its chunks elsewhere and erasing that step.
        """
        path = self._folder / _PINNED / list_hash.hex()
        try:
            owned_folder(path)
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None

    def pinned(self) -> set[bytes]:
        """The lists of the sealed files that were attached here."""
        return {bytes.fromhex(path.name) for path in (self._folder / _PINNED).glob("[0-9a-f]" * 64)}

    def unpin(self, list_hash: bytes) -> None:
        """The sealed step that attached this file is erased."""
        with suppress(FileNotFoundError):  # it was attached at another node
            (self._folder / _PINNED / list_hash.hex()).rmdir()

    def is_pinned(self, list_hash: bytes) -> bool:
        """See `pin`."""
        return (self._folder / _PINNED / list_hash.hex()).exists()

    def note_step(self, list_hash: bytes, step: bytes) -> None:
        """Note the id of a sealed step that attaches a file, for nodes that cannot open it. Raises LocalError."""
        path = self._folder / _STEPS / f"{list_hash.hex()}-{step.hex()}"
        try:
            owned_folder(path)
        except OSError as error:
            raise LocalError("{path} cannot be written: {strerror}", path=path, strerror=error) from None

    def steps(self) -> dict[bytes, set[EntryId]]:
        """The noted steps of each sealed file."""
        found: dict[bytes, set[EntryId]] = {}
        for path in (self._folder / _STEPS).glob("*"):
            if names := _NOTE.fullmatch(path.name):
                found.setdefault(bytes.fromhex(names[1]), set()).add(EntryId(bytes.fromhex(names[2])))
        return found

    def steps_version(self) -> object:
        """A value that changes when `steps` does. Cost: one call of the system."""
        try:
            found = (self._folder / _STEPS).stat()
        except OSError:
            return None
        return found.st_mtime_ns, found.st_nlink

    def forget_steps(self, files: Iterable[bytes]) -> None:
        """Delete the notes of these files."""
        steps = self.steps()
        for list_hash in files:
            for step in steps.get(list_hash, ()):
                with suppress(FileNotFoundError):
                    (self._folder / _STEPS / f"{list_hash.hex()}-{step.hex()}").rmdir()

    def missing(self, list_hash: bytes) -> list[bytes]:
        """The chunks that are not here: the list itself while that is missing. Raises FormatError on a bad list."""
        listed = self.read(list_hash)
        if listed is None:
            return [list_hash]
        return [known for known in dict.fromkeys(_hashes(listed)) if not self.has(known)]

    def drop(self, gone: Iterable[bytes], kept: Iterable[bytes]) -> None:
        """Delete the files of these lists, except the chunks that kept files share."""
        kept = {*kept, *self.pinned()}
        chunks = {known for listed in gone for known in (listed, *self._chunks(listed))}
        for known in chunks.difference(kept, *map(self._chunks, kept)):
            self.path(known).unlink(missing_ok=True)
            self._holder_path(known).unlink(missing_ok=True)
        if chunks:
            self.sweep()

    def sweep(self) -> None:
        """Delete the chunks that a killed process was writing. Cost: lists all chunks, 1 us each."""
        for folder in self._folder.glob("??"):
            with suppress(OSError):  # the next sweep tries again
                for name in filter(is_abandoned, os.listdir(folder)):  # noqa: PTH208  a Path costs more than the list
                    (folder / name).unlink()

    def chunk_sizes(self, list_hash: bytes) -> dict[bytes, int]:
        """The size of a file's list, and then of each chunk; empty unless all are here."""
        try:
            return {known: self.path(known).stat().st_size for known in (list_hash, *self._chunks(list_hash))}
        except OSError:
            return {}

    def holder(self, list_hash: bytes) -> PublicKey | None:
        """Another node that was seen to have all of a file."""
        try:
            return PublicKey(self._holder_path(list_hash).read_bytes())
        except OSError:
            return None

    def note_holder(self, list_hash: bytes, node: PublicKey, *, is_coming: bool = False) -> None:
        """See `holder`. is_coming: the file is still to be fetched. Raises OSError."""
        if is_coming or self.has(list_hash):  # else it was erased meanwhile
            owned_folder(self._holder_path(list_hash).parent)
            replace_file(self._holder_path(list_hash), node)

    def _holder_path(self, list_hash: bytes) -> Path:
        return self._folder.parent / "file-holders" / list_hash.hex()  # beside: a backup may go to another node

    def has_room(self) -> bool:
        """Whether the disk can spare room for files that nobody has asked for. Raises OSError."""
        disk = disk_usage(self._folder if self._folder.exists() else self._folder.parent)
        return disk.free >= min(_SPARE_BYTES, disk.total // 10)

    def _chunks(self, list_hash: bytes) -> list[bytes]:
        listed = self.read(list_hash)
        return [] if listed is None or len(listed) % 32 else [listed[at : at + 32] for at in range(0, len(listed), 32)]

    def is_whole(self, list_hash: bytes) -> bool:
        """Whether all of a file is here; False if its list is malformed."""
        try:
            return not self.missing(list_hash)
        except FormatError:
            return False

    def write_out(
        self, list_hash: bytes, whole: bytes, path: Path, *, mode: int = 0o666, key: bytes | None = None
    ) -> int:
        """Write a file that is here to `path`, checked by its SHA-256; returns its size. Raises LocalError.

        mode: the umask applies. key: as for `add_file`; raises FormatError if it is the wrong one.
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
        """The content of a file that is here. Raises LocalError, after the last piece too: use none before that."""
        listed, check = self.read(list_hash), sha256()
        for number, known in enumerate(_hashes(listed or b"")):
            content = self.read(known)
            if content is None:
                raise LocalError("a part of {name} is damaged here; fetch it again", name=name)
            content = content if key is None else open_piece(key, number, content)
            check.update(content)
            yield content
        if listed is None or check.digest() != whole:
            raise LocalError("{name} is not the file that was attached: its SHA-256 differs", name=name)


def is_file(path: Path, size: int, whole: bytes) -> bool:
    """Whether an ordinary file of that size and SHA-256 is at `path`."""
    try:
        if path.is_symlink() or not path.is_file() or path.stat().st_size != size:
            return False
        with path.open("rb") as file:
            return file_digest(file, "sha256").digest() == whole
    except OSError:
        return False


def _hashes(listed: bytes) -> Iterator[bytes]:
    if len(listed) % 32 or len(listed) > 32 * _CHUNKS_MAX:
        raise FormatError("a list of chunks is up to 256 hashes of 32 bytes")
    return (listed[at : at + 32] for at in range(0, len(listed), 32))


@dataclass(slots=True)
class _Peer:
    """One peer's open requests, in order, and the chunks that it lacks. Times are expiry times."""

    asked: dict[bytes, tuple[float, float]] = field(default_factory=dict)  # until when it may answer; and at the most
    late: dict[bytes, None] = field(default_factory=dict)  # no longer waited for, and taken if it comes all the same
    lacks: dict[bytes, float] = field(default_factory=dict)
    received: int = 0  # bytes from it, when that last was _FLOW_BYTES more
    asks_left: float = _ASKS_PER_S
    counted_s: float = 0.0
    window: int = _ASKED_MAX  # chunks that it may be asked for at a time
    is_busy: bool = False  # it owed enough when this round of asking began

    def has_room(self, now_s: float) -> bool:
        """Whether it may be asked for something now."""
        self.asks_left = min(_ASKS_PER_S, self.asks_left + (now_s - self.counted_s) * _ASKS_PER_S)
        self.counted_s = now_s
        return not self.is_busy and len(self.asked) < self.window and self.asks_left >= 1

    def owes_enough(self) -> bool:
        """Whether to ask for nothing more yet. A wide window is refilled by halves: that costs both sides less."""
        return len(self.asked) >= max(self.window // 2 + 1, _ASKED_MAX)

    def pace(self, known: bytes, now_s: float) -> None:
        """A whole chunk has come: widen the window by one if it came quickly, else halve it."""
        is_quick = known in self.asked and now_s - (self.asked[known][1] - _ANSWER_MAX_S) <= _QUICK_S
        self.window = min(self.window + 1, _ASKED_FAST_MAX) if is_quick else max(self.window // 2, _ASKED_MAX)

    def answers(self, known: bytes) -> bool:
        """Note an answer; True if it was requested. Answers come in order, so earlier requests were skipped."""
        if known in self.asked:
            for passed in list(self.asked):
                self.give_up(passed)
                if passed == known:
                    break
        found = known in self.late
        self.late.pop(known, None)
        return found

    def give_up(self, known: bytes) -> None:
        """Wait for that answer no longer."""
        del self.asked[known]
        self.late[known] = None
        while len(self.late) > UNDER_WAY_MAX:
            del self.late[next(iter(self.late))]


@dataclass(slots=True)
class _Wanted:
    """A file that is to come."""

    chunks_max: int
    missing: dict[bytes, None] | None = None  # None: to be looked up
    rest_s: float = _REST_S[0]


class Exchange:
    """Fetches files from peers. The caller reports events, and it asks through `send_get`. It reads no clock.

    A chunk is **asked** of one peer, then it is being **saved**, then it is in the store; at most UNDER_WAY_MAX are
    asked for or being saved. So each comes once, and a slow disk holds the peers back instead of filling the memory.

    received: how many bytes have ever come from a peer: while more come, its answer may be on its way over a slow link.
    rng: gives the order of a file's chunks, so that nodes that fetch it at the same time have something for each other.
    queues: whether a peer keeps requests that it cannot answer at once; one of version 0.1 drops them.
    """

    def __init__(
        self,
        store: FileStore,
        send_get: Callable[[PublicKey, bytes], bool],
        received: Callable[[PublicKey], int] = lambda _: 0,
        rng: Random | None = None,
        queues: Callable[[PublicKey], bool] = lambda _: False,
    ) -> None:
        self._store = store
        self._send_get = send_get
        self._received = received
        self._rng = rng
        self._queues = queues
        self._peers: dict[PublicKey, _Peer] = {}
        self._wanted: OrderedDict[bytes, _Wanted] = OrderedDict()  # by the hashes of their lists; the first first
        self._resting: dict[bytes, _Wanted] = {}  # that no peer has now; the longest first
        self._rests: list[tuple[float, bytes]] = []  # a heap by end of rest; stale items are skipped
        self._saving: set[bytes] = set()
        self._disk_rests_until = 0.0

    def fetch(self, list_hash: bytes) -> tuple[int, int]:
        """Want a file, before all others; returns (chunks that are missing, chunks in all).

        While the list is missing it is the one that is counted. Raises FormatError on a bad list.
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
            self._wanted[list_hash] = _Wanted(-(-size_max // CHUNK_BYTES_MAX))

    @property
    def busy(self) -> bool:
        """Whether anything is wanted."""
        return bool(self._wanted or self._resting)

    @property
    def is_saturated(self) -> bool:
        """Whether every peer owes enough, so that `ask` would send nothing."""
        return bool(self._peers) and all(peer.owes_enough() for peer in self._peers.values())

    def unheld(self) -> list[bytes]:
        """The wanted files that the linked peers did not have when they were last asked."""
        return [*self._resting, *(known for known, wanted in self._wanted.items() if wanted.rest_s > _REST_S[0])]

    def is_resting(self, list_hash: bytes) -> bool:
        """Whether a file is wanted, and no linked peer has the rest of it."""
        return list_hash in self._resting

    def ask(self, peers: Iterable[PublicKey], now_s: float) -> None:
        """Request the missing chunks, spread over the linked peers."""
        self._look_at_peers(list(peers), now_s)
        for known in [known for known in self._saving if self._store.has(known)]:
            self._saving.discard(known)
            for wanted in islice(self._wanted.values(), _LOOKED_MAX):
                if wanted.missing:
                    wanted.missing.pop(known, None)
        under_way = self._saving.union(*(peer.asked for peer in self._peers.values()))
        for list_hash, wanted in list(islice(self._wanted.items(), _LOOKED_MAX)):
            if not self._has_room(under_way, now_s) or now_s < self._disk_rests_until:
                return
            self._ask_for(list_hash, wanted, under_way, now_s)

    def _look_at_peers(self, linked: list[PublicKey], now_s: float) -> None:
        if not self._peers.keys() >= set(linked):  # somebody new may have what nobody had
            self._rests = [(now_s, list_hash) for list_hash in self._resting]
            for wanted in self._resting.values():
                wanted.rest_s = _REST_S[0]
        while self._rests and self._rests[0][0] <= now_s:
            _, list_hash = heappop(self._rests)
            if list_hash in self._resting:
                self._wanted[list_hash] = self._resting.pop(list_hash)
        self._peers = {key: self._peers.get(key) or _Peer() for key in linked}
        for key, peer in self._peers.items():
            received = self._received(key)
            if received - peer.received >= _FLOW_BYTES:
                peer.received = received
                peer.asked = {known: (now_s + ANSWER_WAIT_S, most) for known, (_, most) in peer.asked.items()}
            for known in [known for known, times in peer.asked.items() if min(times) < now_s]:
                peer.give_up(known)  # to be requested again from any free peer
            peer.lacks = {known: until for known, until in peer.lacks.items() if until > now_s}
            peer.is_busy = peer.owes_enough()

    def _has_room(self, under_way: set[bytes], now_s: float) -> bool:
        """Whether anything more may be asked of anybody."""
        return len(under_way) < UNDER_WAY_MAX and any(peer.has_room(now_s) for peer in self._peers.values())

    def _ask_for(self, list_hash: bytes, wanted: _Wanted, under_way: set[bytes], now_s: float) -> None:
        if not wanted.missing:
            wanted.missing = self._look_up(list_hash, wanted.chunks_max)
        if not wanted.missing:
            del self._wanted[list_hash]
            return
        comes = False
        for known in list(wanted.missing):
            if known in under_way:
                comes = True
            elif not self._has_room(under_way, now_s):
                return
            elif self._store.has(known):
                del wanted.missing[known]
                comes = True
            elif self._ask_one(known, now_s):
                under_way.add(known)
                comes = True
        if not comes:
            wanted.missing = None
            self._resting[list_hash] = self._wanted.pop(list_hash)
            heappush(self._rests, (now_s + wanted.rest_s, list_hash))
            wanted.rest_s = min(2 * wanted.rest_s, _REST_S[1])

    def _look_up(self, list_hash: bytes, chunks_max: int) -> dict[bytes, None]:
        """A file's missing chunks; none if its list is malformed or too long."""
        try:
            missing = self._store.missing(list_hash)
        except FormatError:
            return {}
        if len(missing) > chunks_max:
            return {}
        if self._rng is not None:
            self._rng.shuffle(missing)
        return dict.fromkeys(missing)

    def _ask_one(self, known: bytes, now_s: float) -> bool:
        room = [item for item in self._peers.items() if item[1].has_room(now_s) and known not in item[1].lacks]
        for key, peer in sorted(room, key=lambda item: (known in item[1].late, len(item[1].asked))):
            if self._send_get(key, known):
                peer.asked[known] = now_s + ANSWER_WAIT_S, now_s + _ANSWER_MAX_S
                peer.asks_left -= 1
                return True
        return False

    def expects(self, key: PublicKey) -> bool:
        """Whether that peer owes any chunk."""
        return key in self._peers and bool(self._peers[key].asked)

    def waits_for(self, key: PublicKey, known: bytes) -> bool:
        """Whether that peer was asked for that chunk."""
        peer = self._peers.get(key)
        return peer is not None and (known in peer.asked or known in peer.late)

    def brought(self, key: PublicKey, known: bytes, content: bytes | None, now_s: float) -> bool:
        """Whether to save a received chunk: not if it is unrequested, has the wrong hash, or is already here."""
        peer = self._peers.get(key)
        if peer is None:
            return False
        if len(content or b"") == CHUNK_BYTES_MAX and (peer.window > _ASKED_MAX or self._queues(key)):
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
        """The link to a peer is gone, and with it whatever it was asked."""
        self._peers.pop(key, None)

    def not_saved(self, known: bytes, now_s: float) -> None:
        """The disk did not take a chunk: nothing is asked for until it may have room again."""
        self._saving.discard(known)
        self._disk_rests_until = now_s + DISK_WAIT_S
