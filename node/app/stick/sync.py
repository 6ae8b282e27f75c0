"""One stop of a stick at a node, step by step.

1. Every file that opens with the node's key is imported.
2. The node is given the words in them. If they show that it has met another node, it writes its receipts.
3. A new file is written with everything that any other node is not known to hold, and is made durable.
4. The old files are deleted, unless they are damaged or have something that this node could not import.

An interruption loses nothing: entries stay at a node, and go on every stick until the other nodes report that they have
them.
"""

import errno
import fcntl
import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final

from keys.entropy import system_entropy
from keys.errors import BusyError, HamkorError, LocalError, StorageError
from keys.keyfile import read_owner
from keys.signing import PublicKey, SigningKey
from keys.translatable import translatable
from ledger.entries.ledger import Ledger
from node.api.calls.tables import StickKeyRequest, StickRequest
from node.api.errors import not_understood
from node.api.request import send
from node.app.core.store import open_reader
from node.app.stick.attached import Attached, attached_files, note_holders
from node.app.stick.fill import StickFiller, WrittenCounts
from node.app.stick.folder import discard, find_stick_files, finish, has_our_name, is_unfinished, new_file, room_bytes
from node.app.stick.intake import IncomingFile, has_erased_text, import_attachments, import_entries, import_words
from node.app.stick.needs import MissingEntries
from node.app.stick.receipts import has_met, words_request, write_receipts
from node.app.stick.statements import KnownWords
from node.client import open_node
from node.client.local_index import up_to_date
from node.files.store import FileStore
from node.home import Home
from node.home.blocked_agencies import load_unlinked
from node.home.lost_store import is_awaited, renew
from node.home.sureness import mark_sure
from node.requests.stick import has_met_note
from node.requests.writing.receipts import RECEIPTED, URGENT_AGE_MS
from node.system.clock import wall_ms
from protocol.limits import STICK_BYTES_MIN
from protocol.stick import PartKind, StickWriter, box_pad, open_stick
from protocol.stick_word import sign_word

_FILES_MAX: Final = 256  # open at once; more wait for the next stop


@dataclass(slots=True)
class ExchangeReport:
    """What happened at one stop. Nodes are given by their names."""

    arrival: int = 0  # of the first entry that came
    entries: int = 0  # new here
    files: int = 0
    heard_ms: dict[str, int] = field(default_factory=dict)  # nodes with a new word -> its time
    is_behind: bool = False  # others hold more of this node's own log
    no_receipts: str = ""  # why none were written
    closed: list[Path] = field(default_factory=list)  # files without a box for this node
    damaged: dict[Path, str] = field(default_factory=dict)  # files that stay -> what is wrong
    # files that stay for others -> `IncomingFile.left_out`
    kept_for_others: dict[Path, set[str]] = field(default_factory=dict)
    stuck: dict[Path, str] = field(default_factory=dict)  # files that could not be deleted -> why
    path: Path | None = None  # the new file
    size_bytes: int = 0
    load: WrittenCounts = field(default_factory=WrittenCounts)
    lacking: list[str] = field(default_factory=list)
    store_damage: str = ""
    failure: HamkorError | None = None  # why there is no new file


class StickExchange:
    """One stop of a stick. `key` is the node's key, or None if the running node is to use it on request.

    `progress` is called with the work done and its total.
    """

    def __init__(
        self, home: Home, folder: Path, key: SigningKey | None, progress: Callable[[int, int], None] = lambda *_: None
    ) -> None:
        self._home = home
        self._folder = folder
        self._key = key
        self._progress = progress
        self._me = read_owner(home.key_path).public
        self._network_id = home.charter().network_id
        self._store = FileStore(home.files_path)
        self._report = ExchangeReport()
        self._obsolete: list[Path] = []  # files to delete

    def run(self) -> ExchangeReport:
        """Carry out the stop. Raises HamkorError if stick or node cannot be read; see `ExchangeReport.failure`."""
        with _stick_lock(self._home):
            renew(self._home)
            with open_reader(self._home) as ledger:
                self._report.arrival = ledger.arrival()
            with ExitStack() as files:
                words = self._import_files(self._open_all(files))
            try:
                self._write_for_others(words)
            except OSError as error:
                self._report.failure = _write_error(self._folder, error)
            except LocalError as error:
                self._report.failure = error
        return self._report

    def _box_pad(self, ephemeral: bytes) -> bytes | None:
        """Return the pad of this node's box in a file with this ephemeral key; None if that is not a valid key."""
        if self._key is not None:
            return box_pad(self._key, self._network_id, ephemeral)
        with open_node(self._home) as node:
            return send(node, StickKeyRequest(ephemeral=ephemeral))

    def _sign_word(self, digest: bytes) -> bytes:
        if self._key is not None:
            return sign_word(self._key, self._network_id, digest)
        with open_node(self._home) as node:
            signature = send(node, StickKeyRequest(digest=digest))
        if signature is None:
            raise not_understood()
        return signature

    # -- taking in --------------------------------------------------------------------------------

    def _open_all(self, files: ExitStack) -> list[tuple[IncomingFile, BinaryIO]]:
        """Open the stick's files that this node can decrypt, and report those that it cannot. `files` closes them."""
        try:
            paths = find_stick_files(self._folder)
        except OSError as error:
            raise LocalError("{path} cannot be read: {strerror}", path=self._folder, strerror=error) from None
        intakes: list[tuple[IncomingFile, BinaryIO]] = []
        for path in paths:
            try:
                if is_unfinished(path):
                    self._obsolete.append(path)
                    continue
                file = files.enter_context(path.open("rb"))
                stick_file = open_stick(file, self._box_pad)
            except OSError as error:
                if has_our_name(path):
                    self._report.damaged[path] = translatable("it cannot be read: {strerror}", strerror=error)
                continue
            if stick_file is None:
                file.close()
                self._report.closed += [path] if has_our_name(path) else []
            else:
                intakes.append((IncomingFile(path, stick_file), file))
            if len(intakes) == _FILES_MAX:
                break
        return intakes

    def _import_files(self, open_files: list[tuple[IncomingFile, BinaryIO]]) -> KnownWords:
        """Import the entries, words and attachments of the files, inform the node, and return all known words."""
        home, report, intakes = self._home, self._report, [intake for intake, _ in open_files]
        with open_node(home) as node:
            for intake, file in open_files:
                import_entries(intake, home, node, self._network_id, partial(self._show_read_progress, file))
            for intake, file in open_files if len(open_files) > 1 else ():
                if "gap" in intake.left_out:  # a later file may have closed it
                    import_entries(intake, home, node, self._network_id, partial(self._show_read_progress, file))
        with open_reader(home) as ledger:
            words = KnownWords(home, ledger, self._me)
            earlier_words = words.others()
            for intake in intakes:
                import_words(intake, words, ledger)
            self._import_attachments(open_files, words, ledger)
            for intake in intakes:
                self._record_outcome(intake, ledger)
            new_words = [word for node, word in words.others().items() if word != earlier_words.get(node)]
            report.heard_ms = {ledger.authority.standings[word.node].name: word.time_ms for word in new_words}
            report.is_behind = words.own_log_size() > ledger.heads.get(self._me).size
            may_sign = has_met(ledger, self._me, words, new_words, awaited=is_awaited(home))
            if has_met(ledger, self._me, words, (word for word in new_words if not word.unsure), awaited=True):
                mark_sure(home)
            request = words_request(ledger, words.others(), met=may_sign)
        self._report_to_node(request)
        return words

    def _show_read_progress(self, file: BinaryIO) -> None:
        self._progress(file.tell() >> 10, os.fstat(file.fileno()).st_size >> 10)

    def _import_attachments(
        self, open_files: list[tuple[IncomingFile, BinaryIO]], words: KnownWords, ledger: Ledger
    ) -> None:
        emptied, attached = ledger.emptied(), attached_files(ledger) if open_files else {}
        for intake, file in open_files:
            import_attachments(intake, self._store, words, attached, partial(self._show_read_progress, file))
        if ledger.emptied() != emptied:  # the running node erased something meanwhile
            still_attached = ledger.attached()
            self._store.drop(attached.keys() - still_attached, still_attached)
        with suppress(OSError):  # on a full disk they are noted at a later stop
            note_holders(ledger, self._store, attached, words.others().values())

    def _record_outcome(self, intake: IncomingFile, ledger: Ledger) -> None:
        """Count what a file brought, and decide whether it stays. A file with an erased text never stays."""
        report = self._report
        report.entries += intake.entries
        report.files += intake.files
        if not (intake.damage or intake.left_out) or has_erased_text(intake, ledger):
            self._obsolete.append(intake.path)
        elif intake.damage:
            report.damaged[intake.path] = intake.damage
        else:
            report.kept_for_others[intake.path] = intake.left_out

    def _report_to_node(self, request: StickRequest) -> None:
        """Have the node note the words and write its receipts.

        If it cannot, the report says why and the stop goes on.
        """
        home, report = self._home, self._report
        try:
            with open_node(home) as node:
                send(node, request)
            may_sign = request.met or (has_met_note(home) and not (report.is_behind or is_awaited(home)))
            if may_sign and not node.running and self._key is not None:
                write_receipts(home, self._key)
        except HamkorError as error:
            report.no_receipts = error.told
        except OSError as error:
            report.no_receipts = translatable("{path} cannot be written: {strerror}", path=home.path, strerror=error)

    # -- leaving ----------------------------------------------------------------------------------

    def _write_for_others(self, words: KnownWords) -> None:
        """Write the new file for the other nodes, then delete the old ones. Without room, those are deleted first."""
        home, report = self._home, self._report
        with open_reader(home) as ledger:
            words.forget_revoked(ledger)
            attached = attached_files(ledger)
            words.make_own_word(ledger, self._store, attached, wall_ms(), self._sign_word)
            with suppress(OSError):  # on a full disk, the stick alone has them
                words.save()
            authority, unlinked = ledger.authority, load_unlinked(home)
            other_nodes = (key for key in authority.standings if authority.is_node(key) and key != self._me)
            readers = {key for key in other_nodes if authority.standings[key].agency not in unlinked}
            needs = MissingEntries(ledger, readers, words.others())
            write = partial(self._write_file, ledger, readers, words, needs, attached)
            try:
                write(last=False)
            except OSError as error:
                if error.errno != errno.ENOSPC or not (self._makes_room() or ledger.emptied()):
                    raise  # the old files stay, unless they may have texts that were erased
                self._delete_obsolete()  # all that they hold is on this disk, so they may be deleted first
                write(last=True)
            self._delete_obsolete()
            self._report_recipients(ledger, needs)
            report.store_damage = ledger.damage

    def _report_recipients(self, ledger: Ledger, needs: MissingEntries) -> None:
        self._report.lacking = sorted({ledger.authority.standings[node].name for node in self._report.load.lacking})

    def _write_file(
        self,
        ledger: Ledger,
        readers: set[PublicKey],
        words: KnownWords,
        needs: MissingEntries,
        attached: Attached,
        *,
        last: bool,
    ) -> None:
        """Write the new file.

        On the `last` try it gets as much as fits; otherwise raise ENOSPC unless everything fits.
        """
        room = room_bytes(self._folder)
        with new_file(self._folder) as (path, file):
            writer = StickWriter(file.write, self._network_id, readers | {self._me}, system_entropy, room)
            if not all(writer.add(PartKind.WORDS, part) for part in words.parts()):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            loader = StickFiller(writer, ledger, needs, self._progress)
            loader.put_entries(self._urgent_logs(ledger), layered=last)
            loader.put_files(self._store, attached, words.offered() | self._store.pinned(), partly=last)
            if loader.load.is_cut and not last:
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            size_bytes = writer.close()
            finish(path, file, writer.ephemeral)
        self._report.path, self._report.size_bytes, self._report.load = path, size_bytes, loader.load

    def _makes_room(self) -> bool:
        """Return whether the smallest possible file would fit if the old ones were deleted."""
        return room_bytes(self._folder, self._obsolete) >= STICK_BYTES_MIN

    def _urgent_logs(self, ledger: Ledger) -> frozenset[PublicKey]:
        """Return the logs with a recent alert, request or procedure."""
        try:
            return up_to_date(self._home, ledger).authors_of(RECEIPTED, wall_ms() - URGENT_AGE_MS)
        except HamkorError:  # without the index, no log is preferred
            return frozenset()

    def _delete_obsolete(self) -> None:
        while self._obsolete:
            path = self._obsolete.pop()
            try:
                discard(path)
            except OSError as error:
                self._report.stuck[path] = translatable(
                    "{path} cannot be deleted: {strerror}", path=path, strerror=error
                )


def _write_error(folder: Path, error: OSError) -> HamkorError:
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return StorageError("{path} is full: free some space, or use another USB drive", path=folder)
    if error.errno in (errno.EROFS, errno.EACCES, errno.EPERM):
        return LocalError("{path} is read-only: turn off write protection, or use another USB drive", path=folder)
    return LocalError(
        "{path} cannot be written: {strerror}; if the USB drive was unplugged, plug it in and repeat the command",
        path=folder,
        strerror=error,
    )


@contextmanager
def _stick_lock(home: Home) -> Iterator[None]:
    """Allow only one stop at a time at a node; raise BusyError otherwise. The system drops a dead process's lock."""
    descriptor = os.open(home.charter_path, os.O_RDONLY | os.O_CLOEXEC)  # imports lock the home's folder instead
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise BusyError("this node is busy with another USB drive; try again when it has finished") from None
        yield
    finally:
        os.close(descriptor)
