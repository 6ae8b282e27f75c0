"""The entries that a node writes by itself: its addresses, receipts, checkpoints, alarms, consultations.

Each is a task of the daemon. All sign through `_write_own`, one at a time, and none begins before the node has had its
chance to learn how far its log went.
"""

import logging
from collections.abc import Awaitable, Callable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final, TypeAlias

import trio

from keys.errors import BusyError, HamkorError, IndexDamagedError, StorageError
from keys.signing import PublicKey, SigningKey
from ledger.entries.causal_past import acts_to_name
from ledger.entries.clock_check import doubt
from ledger.entries.ingest import Outcome
from ledger.entries.ledger import CommitResult, Ledger
from ledger.entries.versions import versions
from ledger.records.field_values import names
from ledger.search.sqlite.projection import Projection
from node.api.submit import batch_size, naming, pending_runs, sign_batch, submit_answer
from node.daemon.links.fleet_size import checkpoint_wait_s, stated_interval_s
from node.daemon.support.signal import Bell
from node.engine.events import Event, Submitted
from node.engine.link_choice import Census, is_metered
from node.engine.pace import RateLimit
from node.engine.peer import Peer
from node.home import Home
from node.requests.audit_log.journal import KIND as CONSULTATION
from node.requests.audit_log.journal import SEARCH, ReadingJournal
from node.requests.handlers.next_entry import alone
from node.requests.views.boards import RECEIPTED, receipts_due
from node.requests.views.checkpoint_writer import draft_alarms, draft_checkpoint, is_due, last_ms
from node.system.clock import now, wall_ms
from node.text.clock_warnings import told
from protocol.body import encode_address, encode_consultation, encode_search, encode_step
from protocol.codec import Value
from protocol.entry import EntryId, Place
from protocol.frame import Draft, Run, dated
from protocol.reading_signature import encode_reading
from protocol.version import CHECKPOINT_S, CHECKPOINT_S_MAX, Version, encode_version, own_version

log = logging.getLogger("hamkor")
Sealed: TypeAlias = tuple[str, bytes | None, bytes]  # kind, space, body
Seal: TypeAlias = Callable[[bytes, str, bytes, Sequence[EntryId]], Awaitable[Sequence[Sealed]]]  # space, kind, ...
Due: TypeAlias = Callable[[], Awaitable[Sequence[EntryId]]]
_SAID_MAX: Final = 1000
_GAP_S: Final = 0.5  # between checks for records addressed to this node's unit
_SHOW_MS: Final = 5000  # a peer linked this long has sent its heads
_GATHER_S: Final = 2.0  # the wait after a quiet time, so that one checkpoint covers a burst
_HURRIED_S: Final = 10.0  # between checkpoints for which others wait: many texts may be erased one by one
_HURRIES_MAX: Final = 16  # checkpoints on call in quick succession; then no more than a small fleet writes anyway
_ALARM_S: Final = 1.0  # between alarms, so that a lying node cannot make this one flood its log
_CLOCK_S: Final = 2.0  # between looks at a clock that cannot be right
_KEEP_S: Final = 1.0  # after a reading was noted: mostly it is in the log by then
_AGAIN_S: Final = 30.0  # until what could not be signed is tried again


def submitted(run: Run, request: int) -> Submitted:
    """The event that submits one run."""
    return Submitted(request, (run,))


def _step_on(record: EntryId, body: bytes) -> Sequence[Draft]:
    return [("step", body, (record,))]


class _Turn:
    """A lock for who writes; failure: why the last who had it could not write, or ""."""

    def __init__(self) -> None:
        self._lock = trio.Lock()
        self.failure = ""

    @property
    def is_taken(self) -> bool:
        """Whether somebody writes, or waits to."""
        return self._lock.locked()

    async def __aenter__(self) -> None:
        await self._lock.acquire()

    async def __aexit__(self, kind: type[BaseException] | None, error: BaseException | None, _: object) -> None:
        if error is None or isinstance(error, HamkorError):
            self.failure = error.told if error is not None else ""
        self._lock.release()


class OwnLog:
    """Writes the log of the node whose key is `signer`.

    peers: who is linked; ask: hands an event to the engine and waits for its result; arrived and indexed: rung when the
    ledger, or the index, has more. clock_is_right: sign by it whatever the ledger knows. seal: makes an entry that only
    readers can read; without it, readings of what is sealed wait. scrub: wipes erased texts from the disk, or raises
    StorageError. census: the fleet now. send: accepted for compatibility, and unused.
    """

    def __init__(
        self,
        home: Home,
        ledger: Ledger,
        projection: Projection,
        journal: ReadingJournal,
        signer: SigningKey,
        peers: Mapping[PublicKey, Peer],
        ask: Callable[[Callable[[int], Event]], Awaitable[Outcome]],
        arrived: Bell,
        indexed: Bell,
        *,
        clock_is_right: bool = False,
        seal: Seal | None = None,
        sealed_due: Due | None = None,
        scrub: Callable[[], None] = lambda: None,
        send: object = None,
        census: Callable[[], Census] = Census,
    ) -> None:
        self._home = home
        self._ledger = ledger
        self._projection = projection
        self._journal = journal
        self._signer = signer
        self._peers = peers
        self._ask = ask
        self._arrived = arrived
        self._indexed = indexed
        self.clock_is_right = clock_is_right
        self._seal = seal
        self._said: dict[tuple[EntryId, str], None] = {}  # of sealed records: the index has it a moment later
        self._sealed_due = sealed_due  # sealed records that lack a receipt by this node
        self._scrub = scrub
        self._census = census
        self._hurries = RateLimit(CHECKPOINT_S * 10**9, _HURRIES_MAX)
        self._addresses: Sequence[str] | None = None  # to publish, once the node listens
        self._awaited = trio.Event()  # set while others wait for this node's next checkpoint
        self.met = False  # since the start, this node and another have held the same
        self.changed = Bell()  # rung by new entries and by fork proofs
        self.noted = Bell()  # the journal has more
        self._read: set[EntryId] = set()  # looked at here, not yet written down
        self._receipted = 0  # arrivals whose receipts are written, or in the journal
        self._clock_doubt = ""  # why nothing is signed by this clock
        self._turn = _Turn()  # two entries of the node's own may not be signed for one place

    @property
    def failure(self) -> str:
        """Why the last entry that was to be written could not be, or ""."""
        return self._turn.failure

    async def publish_addresses(self, addresses: Sequence[str]) -> None:
        """Once the node is certified, write its version and addresses into its log if they have changed.

        addresses: are read when the entry is signed, which may be much later. A node that may not write, or cannot,
        goes on reading and syncing, and tries again: a full disk has room again one day.
        """
        while self._ledger.authority.of(self._signer.public) is None:
            await self._arrived.next.wait()
        self._addresses = addresses
        make = partial(self._address_drafts, addresses)
        said = ""
        while make():
            try:
                await self._write_own(make)
            except HamkorError as error:
                if str(error) != said:
                    log.error("addresses not published", extra={"error": (said := str(error))})
                await trio.sleep(_AGAIN_S)

    def _address_drafts(self, addresses: Sequence[str]) -> Sequence[Draft]:
        """Drafts for a changed version or addresses. The addresses always follow a version: readers find it so."""
        me, addresses = self._signer.public, tuple(addresses)
        published: Draft = ("address", encode_address(addresses), ())
        if self._is_version_old():
            return [("version", encode_version(self._version()), ()), published]
        return [published] if self._ledger.addresses().get(me, ()) != addresses else []

    def _version(self) -> Version:
        settings = self._home.settings
        return own_version(stated_interval_s(settings.checkpoint_s, self._census()), metered=is_metered(settings.links))

    def _is_version_old(self) -> bool:
        return versions(self._ledger).get(self._signer.public) != self._version()

    async def write_keys(self, make: Callable[[], Sequence[tuple[str, bytes | None, bytes]]]) -> None:
        """Sign and admit (kind, space, body) of each entry that `make` gives, for others who are to read."""
        await self.write_sealed(make)

    async def write_sealed(
        self, make: Callable[[], Sequence[tuple[str, bytes | None, bytes]]], time_ms: int = 0
    ) -> None:
        """Sign and admit (kind, space, body) of each entry that `make` gives; see `_write_own`."""
        spaces: list[bytes | None] = []

        def drafts() -> Sequence[Draft]:
            found = make()
            spaces[:] = [space for _, space, _ in found]
            return [(kind, body, ()) for kind, _, body in found]

        await self._write_own(drafts, time_ms, spaces=spaces)

    async def _write_own(
        self, make: Callable[[], Sequence[Draft]], time_ms: int = 0, spaces: Sequence[bytes | None] = ()
    ) -> None:
        """Sign and admit the drafts from `make`, which is called once all earlier signed rows are in the log.

        The entries are consecutive. If `make` returns none, nothing is signed.
        time_ms: their date; now by default, or if a wrong clock gave it.
        spaces: those of the drafts, read after `make` has run.
        """
        async with self._turn:
            me = self._signer.public
            mark = self._home.open_mark(me)
            mark.refuse_lost()
            await self._heard_of()
            await self._clock_can_be_right()
            for run in pending_runs(mark):
                if run.end > self._ledger.heads.get(me).size:
                    await self._ask(partial(submitted, run))  # signed before a crash, never admitted
            drafts = await trio.to_thread.run_sync(make)  # O(logs) where it is a checkpoint
            acts = acts_to_name(self._ledger, me)
            while drafts:
                log_state = self._ledger.log(me)
                size, last = (log_state.size, log_state.id) if log_state is not None else (0, None)
                mark.check(size, last)
                now_ms = wall_ms()
                then_ms = time_ms if self._ledger.charter.founded_ms <= time_ms <= now_ms else now_ms
                at_ms = max(then_ms, log_state.time_ms if log_state is not None else 0)
                count = batch_size(drafts)
                batch, drafts = naming(dated(drafts[:count], then_ms, at_ms), acts), drafts[count:]
                place, inside, spaces = Place(me, size, last), spaces[:count], spaces[count:]
                run, _ids = sign_batch(self._signer, self._ledger.network_id, mark, place, batch, at_ms, inside)
                submit_answer(await self._ask(partial(submitted, run)))
                acts = []

    async def _clock_can_be_right(self) -> None:
        """Wait while the clock contradicts the ledger: a wrong date, once signed, stays for ever.

        The wait ends when the clock is set, or when others' entries show that it was right after all.
        """
        while not self.clock_is_right:
            now_ms = wall_ms()
            found = doubt(self._ledger, self._signer.public, now_ms)
            if found is None or not found.sure:
                break
            if not self._clock_doubt:
                self._clock_doubt = told(found._asdict(), now_ms)
                log.error("this node signs nothing by this clock", extra={"why": self._clock_doubt})
            await trio.sleep(_CLOCK_S)
        self._clock_doubt = ""

    async def _heard_of(self) -> None:
        """Wait until a peer could show its copy of our log: it may have entries that we lost.

        Without links nobody would receive the node's own entries anyway. Officers' entries do not wait.
        """
        while not self.met and (self._ledger.awaited or not alone(self._ledger.authority, self._signer.public)):
            now_ms = wall_ms()
            heard = any(now_ms - peer.since_ms >= _SHOW_MS for peer in self._peers.values())
            if heard and not (self._ledger.awaited or self._behind()):
                return
            await trio.sleep(_SHOW_MS / 20_000)
            self.note_met()

    def is_back(self) -> bool:
        """Whether the log has every entry that the mark records, or no mark records any."""
        me = self._signer.public
        try:
            self._home.open_mark(me).refuse_copy(self._ledger.heads.get(me).size)
        except HamkorError:
            return False
        return True

    def _behind(self) -> bool:
        """Whether a recently linked peer says that it has more of our own log."""
        me, late = self._signer.public, wall_ms() - 10 * _SHOW_MS
        size = self._ledger.heads.get(me).size
        return any(peer.known.get(me, 0) > size and peer.since_ms > late for peer in self._peers.values())

    def note_met(self) -> None:
        """Remember it where a linked node holds the same as this one."""
        self.met = self.met or any(peer.same_ms is not None for peer in self._peers.values())

    def note_erased(self) -> None:
        """Texts went: say so soon."""
        self._awaited.set()

    def hurry(self) -> None:
        """A proof waits for this node's next checkpoint. Any peer can say so, so it is heeded only so often."""
        mono_ns = now().mono_ns
        if not self._awaited.is_set() and self._hurries.due_ns() <= mono_ns:
            self._hurries.take(mono_ns)
            self._awaited.set()

    def check(self, result: CommitResult) -> None:
        """Bar our key if our log grew by entries that were not signed here: another copy of the key exists."""
        me = self._signer.public
        for log_state in result.logs:
            if log_state.key == me and log_state.forked_at is None:
                try:
                    mark = self._home.open_mark(me)
                    signed = 0 if mark.seq is None else mark.seq + 1
                    if not mark.lost and log_state.size > signed:
                        mark.check(log_state.size, log_state.id)
                except HamkorError as error:
                    log.error("this node signs nothing more", extra={"error": str(error)})

    async def receipts(self) -> None:
        """Write receipts: that records for this node's unit have arrived, and that somebody read them."""
        after = -1
        while True:
            indexed = self._indexed.next
            try:
                due, after = await trio.to_thread.run_sync(
                    receipts_due, self._ledger, self._projection, self._signer.public, after
                )
            except StorageError as error:
                if not isinstance(error, IndexDamagedError):
                    log.error("receipts not written", extra={"error": str(error)})
                await indexed.wait()  # until the index is rebuilt, or grows
                continue
            drafts = [(record, "receipt") for record in [*due, *await self._due_of_sealed()]]
            drafts += [(record, "read") for record in sorted(self._read)]
            self._read.clear()
            self._receipted = 0 if drafts else after + 1
            for record, step in drafts:
                if self._journal.space(record) is not None:
                    await self._say_sealed(record, step)
                    continue
                unit = self._ledger.authority.unit_of(self._signer.public)
                body = encode_step(record, step, {"unit": unit})
                try:
                    await self._write_own(partial(_step_on, record, body))
                except HamkorError as error:
                    log.error("receipt not written", extra={"record": record.hex()[:12], "error": str(error)})
            self._receipted = after + 1
            await trio.sleep(_GAP_S)
            if not self._read:
                await indexed.wait()

    async def settle(self, wait_s: float) -> None:
        """Wait until the receipts for all that is here are in the log. Raises BusyError with why they are not."""
        due = self._ledger.arrival()
        with trio.move_on_after(wait_s):
            while not (self._clock_doubt or self.failure):
                if self._receipted >= due and not (self._read or self._turn.is_taken or self._journal.pending()):
                    return
                await trio.sleep(_GAP_S / 10)
        if why := self._clock_doubt or self.failure:
            raise BusyError(why)
        raise BusyError("the node has not written them yet; type the same again in a while")

    async def _due_of_sealed(self) -> Sequence[EntryId]:
        try:
            return await self._sealed_due() if self._sealed_due is not None else ()
        except HamkorError as error:
            log.warning("no receipts for sealed records", extra={"error": str(error)})
            return ()

    async def _say_sealed(self, record: EntryId, step: str) -> None:
        """Let the journal have it written, once: it counts the sealed entries of this log."""
        if (record, step) in self._said:
            return
        self._said[record, step] = None
        if len(self._said) > _SAID_MAX:
            del self._said[next(iter(self._said))]
        try:
            await trio.to_thread.run_sync(self._journal.add_steps, record, [step])
            self.noted.ring()
        except HamkorError as error:
            self._said.pop((record, step), None)
            log.error("receipt not written", extra={"record": record.hex()[:12], "error": str(error)})

    async def checkpoints(self) -> None:
        """Attest what counts here, when it has changed: soon after a quiet time, at most once in an interval.

        It comes sooner when others wait for it: for a proof, or as the confirmation of an erasure.
        """
        setting_s, me = self._home.settings.checkpoint_s, self._signer.public
        written_ms = await trio.to_thread.run_sync(last_ms, self._ledger, me)
        ago_s = (wall_ms() - written_ms) / 1000
        written_s = trio.current_time() - (ago_s if ago_s >= 0 else CHECKPOINT_S_MAX)  # no clock that is set moves it
        while setting_s:
            changed, wait_s = self.changed.next, float("inf")
            try:
                if await trio.to_thread.run_sync(is_due, self._ledger, me):
                    await self._time_to_attest(setting_s, written_ms, written_s)
                    self._awaited = trio.Event()
                    await self._write_own(self._checkpoint_drafts)
                    written_ms, written_s = wall_ms(), trio.current_time()
                    continue
            except HamkorError as error:
                log.error("checkpoint not written", extra={"error": str(error)})
                written_ms, written_s, wait_s = wall_ms(), trio.current_time(), _AGAIN_S
            with trio.move_on_after(wait_s):
                await changed.wait()

    async def _time_to_attest(self, setting_s: int, written_ms: int, written_s: float) -> None:
        """Wait for the next checkpoint. The fleet is looked at now and then: it may grow, or get an older node."""
        gather_s, me = min(_GATHER_S, setting_s), self._signer.public
        while True:
            await self._state_interval()
            wait_s = checkpoint_wait_s(setting_s, self._census(), me, written_ms)
            if self._awaited.is_set():
                wait_s = min(wait_s, _HURRIED_S)
            left_s = written_s + wait_s - gather_s - trio.current_time()
            if left_s <= 0:
                break
            with trio.move_on_after(min(left_s, _AGAIN_S)):
                if self._awaited.is_set():
                    await trio.sleep_forever()
                await self._awaited.wait()
        await trio.sleep(gather_s)

    async def _state_interval(self) -> None:
        """Write a new version entry if the fleet has outgrown the interval in the last one."""
        addresses = self._addresses
        if addresses is not None and await trio.to_thread.run_sync(self._is_version_old):
            await self._write_own(partial(self._address_drafts, addresses))

    def _checkpoint_drafts(self) -> Sequence[Draft]:
        """Draft a checkpoint, after wiping the texts that it will attest as erased. Raises StorageError."""
        self._scrub()
        return draft_checkpoint(self._ledger, self._signer)

    async def alarms(self) -> None:
        """Write an alarm when another node's checkpoint does not match the entries that it names."""
        make = partial(draft_alarms, self._ledger, self._projection, self._signer.public)
        while True:
            indexed = self._indexed.next
            try:
                if await trio.to_thread.run_sync(make):
                    await self._write_own(make)
                    log.warning("alarm", extra={"why": "a node's checkpoint contradicts what it says is in it"})
            except IndexDamagedError:
                await indexed.wait()  # the next query triggers a rebuild
            except HamkorError as error:
                log.error("alarm not written", extra={"error": str(error)})
            await trio.sleep(_ALARM_S)
            await indexed.wait()

    async def consulting(self) -> None:
        """Make entries of the journal's lines, one by one, as long as this node may sign.

        A line that cannot be written now is retried after the next reading, or after a pause. Nothing is lost.
        """
        async with trio.open_nursery() as nursery:
            nursery.start_soon(self._keep_readings)
            while True:
                noted, waits = self.noted.next, True
                try:
                    while await self._write_next_reading():
                        continue
                    waits = self._journal.next() is not None
                except HamkorError as error:
                    log.error("consultations wait in the journal", extra={"error": str(error)})
                with trio.move_on_after(_AGAIN_S if waits else float("inf")):
                    await noted.wait()

    async def _keep_readings(self) -> None:
        """Copy into the store what does not become an entry at once: a file alone can be deleted."""
        while True:
            noted = self.noted.next
            await trio.sleep(_KEEP_S)
            try:
                await trio.to_thread.run_sync(self._journal.keep)
            except HamkorError as error:
                log.error("the journal of consultations is not copied", extra={"error": str(error)})
            await noted.wait()

    async def _write_next_reading(self) -> bool:
        """Write the journal's next line into the log; False where there is none."""
        me = self._signer.public
        note = await trio.to_thread.run_sync(self._journal.next)
        if note is None or not self._ledger.authority.is_node(me) or self._ledger.fork(me) is not None:
            return False
        signed = note.read.signed if self._journal.holds(note) else None
        space = self._journal.space_of(note)
        kind, encoded = (CONSULTATION, encode_consultation) if note.read.records else (SEARCH, encode_search)
        refs: Sequence[EntryId] = ()
        # what a crash left signed and not submitted may be this very line: then it is in the log by now
        if space is None:
            before = signed if kind == CONSULTATION else None  # 0.1 knows exactly the fields of these
            drafts: list[Draft] = [(kind, encoded(replace(note.read, signed=None if before else signed)), ())]
            if before is not None:
                drafts.insert(0, ("reading", encode_reading(before), ()))
            await self._write_own(lambda: drafts if self._journal.next() == note else [], note.time_ms)
        elif self._seal is not None:
            body = encoded(replace(note.read, signed=signed)) if not note.step else b""
            if note.step:
                kind, refs = "step", note.read.records
                body = encode_step(refs[0], note.step, {"unit": self._ledger.authority.unit_of(me)})
            seal = partial(trio.from_thread.run, self._seal, space, kind, body, refs)
            await self.write_sealed(lambda: seal() if self._journal.next() == note else [], note.time_ms)
        else:
            return False
        return True

    def looked_at(self, view: Mapping[str, Value]) -> None:
        """An officer at this node has looked at a record: note it where the record is for this unit."""
        unit = self._ledger.authority.unit_of(self._signer.public)
        fields = view.get("fields")
        if not unit or not isinstance(fields, dict) or view.get("type") not in RECEIPTED:
            return
        steps = view.get("steps")
        seen = any(
            isinstance(step, dict)
            and step.get("type") == "read"
            and isinstance(author := step.get("author"), dict)
            and author.get("key") == self._signer.public.hex()
            for step in (steps if isinstance(steps, list) else [])
        )
        if not seen and unit in names(fields.get("to")):
            self._read.add(EntryId(bytes.fromhex(str(view["id"]))))
            self._indexed.ring()
