"""A home's store used directly, while no daemon runs: the same requests, the same answers."""

import os
from collections.abc import Mapping
from functools import cached_property
from typing import TYPE_CHECKING, Final

from keys.entropy import system_entropy
from keys.errors import HomeError, IndexBehindError, IndexDamagedError, StorageError, StoreDamagedError
from keys.keyfile import COSTS, load_key_file, read_cost, read_owner
from keys.signing import SEED_BYTES, PublicKey, SigningKey
from ledger.entries.disk_quota import DiskQuota
from ledger.entries.ledger import CommitResult, Ledger, load
from ledger.entries.recount import measure_anew
from ledger.search.index import IndexWriter
from ledger.search.sqlite.projection import Projection
from ledger.search.sqlite.sqlite_index import Search
from ledger.storage import Storage
from node.api.arguments import Request
from node.api.incomplete import Coverage, Partial
from node.api.submit import commit_bundle, import_answer, read_run, submit_answer
from node.api.table import Asked
from node.files.store import FileStore
from node.home import Home
from node.home.blocked_agencies import set_unlinked
from node.home.last_seen import absent_nodes, load_heard
from node.home.lost_store import is_awaited, is_gone
from node.home.peer_versions import load_hellos, programs
from node.home.restart import mark_unreadable
from node.home.scrub import drop_sealed_files, erased_files, scrub
from node.home.store_repair import mend
from node.home.write_check import is_read_only
from node.requests.audit_log.disclosure import Readings
from node.requests.audit_log.journal import ReadingJournal
from node.requests.dispatch import dispatch_now
from node.requests.handlers.outbox import UnsentEntries
from node.requests.handlers.router import Desk
from node.requests.status.handler import read_facts
from node.requests.status.node_state import NodeState
from node.requests.views.witness_note import followed_note
from node.system.accounts import account_name
from node.system.clock import wall_ms
from protocol.codec import Value

if TYPE_CHECKING:
    from node.requests.sealed.reader import SealedReader

_BRIEF_LAG_MAX: Final = 5000  # entries: a second of indexing


class Direct:
    """An open store and its desk. Only one process may have it; `close` gives it back."""

    def __init__(
        self, storage: Storage, ledger: Ledger, projection: IndexWriter, home: Home, journal: Readings | None = None
    ) -> None:
        self.ledger = ledger
        self._storage = storage
        self._projection = projection
        self._home = home
        self._reads: SealedReader | None = None
        self._me = me = read_owner(home.key_path).public if home.key_path.exists() else None
        past = home.past
        self._trouble = ""
        self.desk = Desk(
            ledger,
            projection,
            me,
            lambda: absent_nodes(ledger, me, load_heard(home)) if past is None else [],
            journal=journal or ReadingJournal(home.journal_path, ledger, me, unseal=self._unseal),
            clock=wall_ms if past is None else lambda: past.time_ms,
            past=past is not None,
            programs=lambda: programs(ledger, load_hellos(home)),
        )

    def _apply(self, result: CommitResult) -> None:
        """Apply a commit, and remove the texts that it erased from the whole home."""
        self.ledger.apply(result)
        scrub(self._home, self.ledger)
        if result.erased:
            self._projection.start_again()
        if sealed := [text for text in result.erased if text.space is not None]:
            self._catch_up()
            reader = self._reader()
            attached = reader.reach().opened.files()  # a step that opens keeps its file, noted or not
            files = [*set(erased_files(FileStore(self._home.files_path), self.ledger)) - attached]
            files += reader.files_gone(sealed) or []
            drop_sealed_files(self._home, self.ledger, files)

    def answer(self, request: Mapping[str, Value], coverage: Coverage | None = None) -> Value:
        """Return the answer to one request, and add to `coverage` what it does not cover."""
        answer = dispatch_now(self, {**request, "user": account_name(os.getuid())})
        if isinstance(answer, Partial):
            (coverage or Coverage()).add(answer.beside())
            return answer.value
        return answer

    # -- the steps of `dispatch` ------------------------------------------------------------------

    async def catch_up(self, row: Asked) -> int:
        """Fill the index in this process."""
        self._trouble = self._catch_up()
        missing = self.ledger.arrival() - self._projection.cursor() if self._trouble else 0
        if missing and row.whole:
            raise IndexBehindError(self._trouble)
        return missing

    def index_trouble(self) -> str:
        """Why the index could not be filled."""
        return self._trouble

    async def look_up(self, request: Request, row: Asked) -> Value:
        """Ask the desk."""
        return self.desk.look_up(request)

    async def read_sealed(self, asked: Request) -> Mapping[str, Value]:
        """Open what is sealed for the node, unless a passphrase protects its key."""
        return self._reader().answer(asked) | {"must_run": self._home.past is None and not self._bare}

    # -- actions ----------------------------------------------------------------------------------

    def on_submit(self, request: Request) -> Value:
        """Commit signed entries."""
        run = read_run(request)
        UnsentEntries(self._home, self.ledger).add(run)
        result = self.ledger.commit([(run,)], written=(0,))
        self._apply(result)
        return submit_answer(result.outcomes[0])

    def on_sent(self, request: Request) -> Value:
        """What waits to be sent."""
        return UnsentEntries(self._home, self.ledger).view(self.desk, named=request.get("named") is True)

    def on_heard(self, _: Request) -> Value:
        """When the other nodes were last heard: a stopped node has no link to ask."""
        return {"answering": 0, "silent": [], "resting": [], "not_heard": self.desk.absent()}

    def on_import(self, request: Request) -> Value:
        """Commit the bundle at `path`."""
        result = commit_bundle(self.ledger, str(request.get("path")))
        self._apply(result)
        return import_answer(result.outcomes[0])

    def on_stick(self, request: Request) -> Value:
        """Note what other nodes said on a stick."""
        from node.requests.handlers.stick import note_words  # imported late: most requests do not need it

        note_words(self._home, request, load_heard(self._home), UnsentEntries(self._home, self.ledger))
        return None

    def on_unlink(self, request: Request) -> Value:
        """Change with which agencies the node does not link."""
        return {"unlinked": [*sorted(set_unlinked(self._home, self.ledger, request))]}

    def on_note(self, request: Request) -> Value:
        """A checkpoint as a note for witnesses; None where the node's key has a passphrase."""
        return followed_note(self._key, self.ledger, request)

    def on_unread_for(self, request: Request) -> Value:
        """The arrivals of sealed entries that the node cannot read, and the officer's `key` may."""
        self._catch_up()
        key = request.get("key")
        return (
            self._reader().for_officer(PublicKey(key))
            if isinstance(key, bytes) and self._projection.sealed(0, 1)
            else {"arrivals": []}
        )

    def on_hits(self, request: Request) -> Value:
        """See `HitDesk.answer`."""
        self._catch_up()
        if not self._projection.sealed(0, 1):
            return {}
        from node.requests.sealed.hit_desk import HitDesk  # imported late, as the reader is

        desk = HitDesk(self._reader())
        while (answer := desk.answer(request, self.desk.clock())).get("busy"):
            continue
        return answer

    def on_status(self, request: Request) -> Value:
        """The facts of a stopped node. `brief`: without the index if that is far behind, as after an upgrade.

        A monitor that filled the index would hold the store for minutes, and the node could not start meanwhile.
        """
        if request.get("brief") and self._index_lag() > _BRIEF_LAG_MAX:
            return read_facts(NodeState(self.desk, self._home, indexed=False))
        facts = read_facts(NodeState(self.desk, self._home, index_trouble=self._catch_up()))
        return facts | self._reader().key_facts(self._me) if self._me and self._projection.sealed(0, 1) else facts

    # -- the node's key and index -----------------------------------------------------------------

    @cached_property
    def _bare(self) -> bool:
        """Whether no passphrase protects the node's key."""
        path = self._home.key_path
        return path.exists() and read_cost(path) == COSTS["none"]

    def _unseal(self, box: bytes) -> bytes | None:
        return self._key.unseal(box)  # the key is read only where there is a box

    @cached_property
    def _key(self) -> SigningKey:
        """The node's key, where no passphrase protects it; else one that opens nothing."""
        none = SigningKey.from_seed(system_entropy(SEED_BYTES))
        return load_key_file(self._home.key_path, b"")[0] if self._bare else none

    def _reader(self) -> "SealedReader":
        """The reader for the node's key. It opens nothing if the key has a passphrase, or in a view of the past."""
        if self._reads is None:
            from node.requests.sealed.reader import SealedReader  # imported late: most requests do not need it

            self._reads = SealedReader(self._key, self._projection)
        while self._reads.follow(self.ledger):
            continue
        return self._reads

    def _index_lag(self) -> int:
        try:
            return self.ledger.arrival() - self._projection.cursor()
        except StorageError:  # it must be built anew
            return self.ledger.arrival()

    def _catch_up(self) -> str:
        """Update the index; returns the reason if that fails, else "". Raises StorageError if it is unreadable."""
        try:
            _follow(self._projection, self.ledger)
            while self._projection.compare(self.ledger, wall_ms()):
                continue
        except IndexDamagedError:
            raise
        except StorageError as error:
            self._projection.cursor()
            return str(error)
        return ""

    def close(self) -> None:
        """Release the store."""
        self._projection.close()
        self._storage.close()


def up_to_date(home: Home, ledger: Ledger) -> Search:
    """A home's search index, brought up to date with `ledger`, whether or not a daemon runs.

    Two may fill an index at once: whichever is first takes the entries.
    """
    projection = Projection(home.search_path)
    _follow(projection, ledger)
    return projection


def _follow(projection: IndexWriter, ledger: Ledger) -> None:
    """Bring an index up to date with the ledger. A damaged one is rebuilt, once."""
    try:
        while projection.catch_up(ledger):
            continue
    except IndexDamagedError:
        projection.start_again()
        while projection.catch_up(ledger):
            continue


def check_network(ledger: Ledger, home: Home) -> None:
    """Raise HomeError when the store of a home is of another network than its charter."""
    if ledger.network_id != home.charter().network_id:
        raise HomeError(
            "the store in {path} is of another network than its charter; restore the right one", path=home.path
        )


def open_direct(home: Home, journal: Readings | None = None) -> Direct:
    """Open the store of a home. Raises HomeError when another process has it, or there is none.

    journal: where it is noted who reads marked records, instead of in the home. A moment of the past is only read, by
    several at once.
    """
    readonly = home.past is not None or is_read_only(home.path)
    try:
        return _open(home, journal, readonly=readonly)
    except StoreDamagedError:
        if readonly:
            raise
        mark_unreadable(home.store_path)
        return _open(home, journal, readonly=readonly)


def _open(home: Home, journal: Readings | None, *, readonly: bool) -> Direct:
    if not readonly:
        mend(home.store_path)
    if not readonly and is_gone(home):
        raise HomeError(
            "the store of {path} is gone: start the node (hamkor run), and its peers will restore it", path=home.path
        )
    storage = home.open_store(readonly=readonly)
    try:
        if not readonly:
            measure_anew(storage)
        ledger = load(storage)
        ledger.awaited = is_awaited(home)
        if not readonly:
            ledger.room = DiskQuota(storage)
        check_network(ledger, home)
        return Direct(storage, ledger, Projection(home.search_path), home, journal)
    except BaseException:
        storage.close()
        raise
