"""One stop of a stick, step by step.

1. Every file that opens with the node's key is taken in.
2. The node hears the words. If it has met another by them, it writes its receipts.
3. A new file is written with all that any other node is not known to hold, and is synced.
4. The old files go, unless they have something that this node could not take, or are damaged.

Whatever is cut short, nothing is lost: entries stay at a node, and go on every stick until the others say that they
have them.
"""

import errno
import fcntl
import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import BinaryIO, Final

from keys.entropy import system_entropy
from keys.errors import BusyError, HamkorError, LocalError, StorageError, UsageError
from keys.keyfile import read_owner
from keys.signing import PublicKey, SigningKey
from keys.translatable import told
from ledger.entries.ledger import Ledger
from node.api.calls.imports import StickKeyRequest, StickRequest
from node.api.calls.writing import SentRequest
from node.api.errors import not_understood
from node.api.request import send
from node.app.reading.store import open_reader
from node.app.stick.attached import Attached, attached_files, note_holders
from node.app.stick.fill import Load, Loader
from node.app.stick.folder import candidates, discard, finish, has_our_name, is_unfinished, new_file, room_bytes
from node.app.stick.intake import Intake, has_erased_text, take_entries, take_files, take_words
from node.app.stick.needs import Needs
from node.app.stick.receipts import has_met, words_request, write_receipts
from node.app.stick.statements import KnownWords
from node.client import open_node
from node.client.offline import up_to_date
from node.files.store import FileStore
from node.home import Home
from node.home.blocked_agencies import load_unlinked
from node.home.lost_store import is_awaited, renew
from node.home.peer_versions import load_hellos, programs
from node.requests.handlers.stick import has_met_note
from node.requests.views.boards import RECEIPTED
from node.system.clock import wall_ms
from protocol.limits import STICK_BYTES_MIN
from protocol.stick import PartKind, StickWriter, box_pad, open_stick
from protocol.stick_word import word_signature
from protocol.version import STICK

_URGENT_MS: Final = 7 * 86_400_000  # as on a link
_FILES_MAX: Final = 256  # open at once; more wait for the next stop


@dataclass(slots=True)
class StopReport:
    """What happened at one stop. Nodes are given by their names."""

    arrival: int = 0  # of the first entry that came
    entries: int = 0  # new here
    files: int = 0
    heard: dict[str, int] = field(default_factory=dict)  # nodes with a new word -> its time
    is_behind: bool = False  # others hold more of this node's own log
    no_receipts: str = ""  # why
    closed: list[Path] = field(default_factory=list)  # files without a box for this node
    damaged: dict[Path, str] = field(default_factory=dict)  # files that stay -> what is wrong
    kept: dict[Path, set[str]] = field(default_factory=dict)  # files that stay for others -> `Intake.left_out`
    stuck: dict[Path, str] = field(default_factory=dict)  # files that could not be deleted -> why
    path: Path | None = None  # the new file
    size_bytes: int = 0
    load: Load = field(default_factory=Load)
    lacking: list[str] = field(default_factory=list)
    older: list[str] = field(default_factory=list)  # lack entries, have no link, and cannot read a stick
    unheard: list[str] = field(default_factory=list)  # the same, for all that is known: they have said nothing yet
    store_damage: str = ""
    failure: HamkorError | None = None  # why there is no new file


class Stop:
    """key: the node's; None where it runs and uses its key for us. progress: called with what is done, of all."""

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
        self._report = StopReport()
        self._spent: list[Path] = []  # files that are to go
        self._linked: set[str] = set()  # names of nodes

    def run(self) -> StopReport:
        """Do it all. Raises HamkorError if the stick or the node cannot be read; see `StopReport.failure`."""
        with _alone(self._home):
            renew(self._home)
            with open_reader(self._home) as ledger:
                self._report.arrival = ledger.arrival()
            with ExitStack() as files:
                words = self._take_in(self._open_all(files))
            try:
                self._leave(words)
            except OSError as error:
                self._report.failure = _not_written(self._folder, error)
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
            return word_signature(self._key, self._network_id, digest)
        with open_node(self._home) as node:
            signature = send(node, StickKeyRequest(digest=digest))
        if signature is None:
            raise not_understood()
        return signature

    # -- taking in --------------------------------------------------------------------------------

    def _open_all(self, files: ExitStack) -> list[tuple[Intake, BinaryIO]]:
        try:
            paths = candidates(self._folder)
        except OSError as error:
            raise LocalError("{path} cannot be read: {strerror}", path=self._folder, strerror=error) from None
        found: list[tuple[Intake, BinaryIO]] = []
        for path in paths:
            try:
                if is_unfinished(path):
                    self._spent.append(path)
                    continue
                file = files.enter_context(path.open("rb"))
                opened = open_stick(file, self._box_pad)
            except OSError as error:
                if has_our_name(path):
                    self._report.damaged[path] = told("it cannot be read: {strerror}", strerror=error)
                continue
            if opened is None:
                file.close()
                self._report.closed += [path] if has_our_name(path) else []
            else:
                found.append((Intake(path, opened), file))
            if len(found) == _FILES_MAX:
                break
        return found

    def _take_in(self, opened: list[tuple[Intake, BinaryIO]]) -> KnownWords:
        home, report, intakes = self._home, self._report, [intake for intake, _ in opened]
        with open_node(home) as node:
            for intake, file in opened:
                take_entries(intake, home, node, self._network_id, partial(self._show_read, file))
            for intake, file in opened if len(opened) > 1 else ():
                if "gap" in intake.left_out:  # a later file may have closed it
                    take_entries(intake, home, node, self._network_id, partial(self._show_read, file))
        with open_reader(home) as ledger:
            words = KnownWords(home, ledger, self._me)
            before = words.others()
            for intake in intakes:
                take_words(intake, words, ledger)
            self._take_files(opened, words, ledger)
            for intake in intakes:
                self._judge(intake, ledger)
            new = [word for node, word in words.others().items() if word != before.get(node)]
            report.heard = {ledger.authority.standings[word.node].name: word.time_ms for word in new}
            report.is_behind = words.own_log_size() > ledger.heads.get(self._me).size
            met = has_met(ledger, self._me, words, new, awaited=is_awaited(home))
            request = words_request(ledger, words.others(), met=met)
        self._tell_node(request)
        return words

    def _show_read(self, file: BinaryIO) -> None:
        self._progress(file.tell() >> 10, os.fstat(file.fileno()).st_size >> 10)

    def _take_files(self, opened: list[tuple[Intake, BinaryIO]], words: KnownWords, ledger: Ledger) -> None:
        emptied, attached = ledger.emptied(), attached_files(ledger) if opened else {}
        for intake, file in opened:
            take_files(intake, self._store, words, attached, partial(self._show_read, file))
        if ledger.emptied() != emptied:  # the running node erased something meanwhile
            kept = ledger.attached()
            self._store.drop(attached.keys() - kept, kept)
        with suppress(OSError):  # on a full disk they are noted at a later stop
            note_holders(ledger, self._store, attached, words.others().values())

    def _judge(self, intake: Intake, ledger: Ledger) -> None:
        """Count what a file brought, and decide whether it stays. None stays with a text that was erased."""
        report = self._report
        report.entries += intake.entries
        report.files += intake.files
        if not (intake.damage or intake.left_out) or has_erased_text(intake, ledger):
            self._spent.append(intake.path)
        elif intake.damage:
            report.damaged[intake.path] = intake.damage
        else:
            report.kept[intake.path] = intake.left_out

    def _tell_node(self, request: StickRequest) -> None:
        """Let the node note the words and write its receipts. If it cannot, what people wrote leaves all the same."""
        home, report = self._home, self._report
        try:
            with open_node(home) as node:
                self._linked = {peer["name"] for peer in send(node, SentRequest())["linked"]}
                send(node, request)
            met = request.met or (has_met_note(home) and not (report.is_behind or is_awaited(home)))
            if met and not node.running and self._key is not None:
                write_receipts(home, self._key)
        except UsageError:
            report.no_receipts = told("the running node is an older version: restart it")
        except HamkorError as error:
            report.no_receipts = error.told
        except OSError as error:
            report.no_receipts = told("{path} cannot be written: {strerror}", path=home.path, strerror=error)

    # -- leaving ----------------------------------------------------------------------------------

    def _leave(self, words: KnownWords) -> None:
        home, report = self._home, self._report
        with open_reader(home) as ledger:
            words.forget_ended(ledger)
            attached = attached_files(ledger)
            words.speak(ledger, self._store, attached, wall_ms(), self._sign_word)
            with suppress(OSError):  # on a full disk, the stick alone has them
                words.save()
            authority, unlinked = ledger.authority, load_unlinked(home)
            readers = {
                key
                for key, one in authority.standings.items()
                if authority.is_node(key) and key != self._me and one.agency not in unlinked
            }
            needs = Needs(ledger, readers, words.others())
            write = partial(self._write, ledger, readers, words, needs, attached)
            try:
                write(last=False)
            except OSError as error:
                if error.errno != errno.ENOSPC or not (self._makes_room() or ledger.emptied()):
                    raise  # the old files stay, unless they may have texts that were erased
                self._drop_spent()  # all that they hold is on this disk, so they may go first
                write(last=True)
            self._drop_spent()
            self._name_nodes(ledger, needs)
            report.store_damage = ledger.damage

    def _name_nodes(self, ledger: Ledger, needs: Needs) -> None:
        """Report for whom the file is, and who of these may not be able to read it."""
        report, runs = self._report, programs(ledger, load_hellos(self._home))

        def names(nodes: Iterable[PublicKey]) -> set[str]:
            return {ledger.authority.standings[node].name for node in nodes}

        doubtful = {node for node in needs.lacking if node not in needs.words and STICK not in runs[node].can}
        silent = {node for node in doubtful if not ledger.heads.get(node).size}  # no node writes before it has met one
        report.lacking = sorted(names(report.load.lacking))
        report.older = sorted(names(doubtful - silent) - self._linked)
        report.unheard = sorted(names(silent) - self._linked)

    def _write(
        self,
        ledger: Ledger,
        readers: set[PublicKey],
        words: KnownWords,
        needs: Needs,
        attached: Attached,
        *,
        last: bool,
    ) -> None:
        """Write the new file. last: with as much as there is room for; else raise ENOSPC unless all fits."""
        room = room_bytes(self._folder)
        with new_file(self._folder) as (path, file):
            writer = StickWriter(file.write, self._network_id, readers | {self._me}, system_entropy, room)
            if not all(writer.add(PartKind.WORDS, part) for part in words.parts()):
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            loader = Loader(writer, ledger, needs, self._progress)
            loader.put_entries(self._urgent(ledger), layered=last)
            loader.put_files(self._store, attached, words.offered() | self._store.pinned(), partly=last)
            if loader.load.is_cut and not last:
                raise OSError(errno.ENOSPC, os.strerror(errno.ENOSPC))
            size_bytes = writer.close()
            finish(path, file, writer.ephemeral)
        self._report.path, self._report.size_bytes, self._report.load = path, size_bytes, loader.load

    def _makes_room(self) -> bool:
        """Whether the smallest file would fit if the old ones went."""
        return room_bytes(self._folder, self._spent) >= STICK_BYTES_MIN

    def _urgent(self, ledger: Ledger) -> frozenset[PublicKey]:
        try:
            return up_to_date(self._home, ledger).authors_of(RECEIPTED, wall_ms() - _URGENT_MS)
        except HamkorError:  # without the index, all are alike
            return frozenset()

    def _drop_spent(self) -> None:
        while self._spent:
            path = self._spent.pop()
            try:
                discard(path)
            except OSError as error:
                self._report.stuck[path] = told("{path} cannot be deleted: {strerror}", path=path, strerror=error)


def _not_written(folder: Path, error: OSError) -> HamkorError:
    if error.errno in (errno.ENOSPC, errno.EDQUOT):
        return StorageError("{path} is full: delete something there, or take another stick", path=folder)
    if error.errno in (errno.EROFS, errno.EACCES, errno.EPERM):
        return LocalError("{path} can only be read: unlock the stick, or take another", path=folder)
    return LocalError(
        "{path} cannot be written: {strerror}; if the stick was pulled out, put it in and type the same again",
        path=folder,
        strerror=error,
    )


@contextmanager
def _alone(home: Home) -> Iterator[None]:
    """One stick at a time at a node. The system drops the lock of a dead process."""
    descriptor = os.open(home.charter_path, os.O_RDONLY | os.O_CLOEXEC)  # imports take turns on the home itself
    try:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise BusyError("this node is busy with another stick; try again when that is done") from None
        yield
    finally:
        os.close(descriptor)
