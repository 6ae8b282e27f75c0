"""Answers the control socket's requests while the node runs, from the desk or through the driver."""

import logging
from collections.abc import Coroutine
from contextlib import suppress
from functools import partial
from typing import Any, Final

import trio

from keys.errors import BusyError, IndexDamagedError, LocalError, StorageError
from keys.signing import PublicKey
from node.api.arguments import LIMIT_MAX, Request
from node.api.incomplete import Partial, with_coming
from node.api.submit import import_answer, read_run, submit_answer
from node.api.table import Asked, load_all
from node.daemon.control.status import LiveStatus, disagreements
from node.daemon.driver import Driver
from node.daemon.health_watch import own_clock
from node.daemon.links.ping import heard_ms
from node.daemon.signing.node_writer import submitted
from node.engine.link_choice import is_metered
from node.engine.peer import Peer
from node.home.health import may_be_swapped
from node.requests.dispatch import SendItems, dispatch, with_sealed
from node.requests.handlers.outbox import entry_asked
from node.requests.handlers.router import Desk
from node.requests.handlers.stick import note_words, use_key
from node.requests.sealed.merge import joined_status
from node.requests.status.handler import read_facts
from node.requests.status.node_state import NodeState
from node.requests.views.witness_note import followed_note
from node.system.clock import now, wall_ms
from node.text.clock_warnings import is_off
from node.text.i18n import noted
from protocol.codec import Value
from protocol.limits import CLOCK_OFF_MS
from protocol.version import UNKNOWN, Version, troubles_of

log = logging.getLogger("hamkor")
_INDEX_WAIT_S: Final = 120.0
_WRITER_WAIT_S: Final = 20.0  # who adds to a record that was written just now
_WATCH_S: Final = 5.0  # how long the index may lag before watchers are warned
_ARRIVALS_S: Final = 0.1  # between two counts, however much arrives
_LOOKING_MAX: Final = 4  # such questions at once, so that commits always find a thread
_FOLLOWING_MAX: Final = 48  # commands that stay, of the 64 that may be connected: the others have to get through
_GLANCE_S: Final = 0.3  # what a program that asks again and again waits for the index
_SETTLE_S: Final = 5.0  # the same of a person's command: the indexer starts a moment after the node
_STATUS_S: Final = 6.0  # for all that `status` wants of the indexer: its command waits eight seconds
_NEARLY: Final = 1000  # entries that the index lacks and `status` waits for
_OPENING_S: Final = 10.0  # the wait for sealed entries to open: 100,000 take this long after a start
_ANEW: Final = noted("the search index was damaged and is being built anew; ask again in a while")


class LiveRequests:
    """Answers requests at a running node."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._ledger = driver.ledger
        self._projection = driver.projection
        self._looking = trio.CapacityLimiter(_LOOKING_MAX)
        self._following = 0
        load_all()
        self.desk = Desk(
            driver.ledger,
            driver.projection,
            driver.signer.public,
            driver.not_heard,
            lambda: driver.own.met,
            driver.journal,
            held=driver.engine.disagreements.held.get,
            programs=driver.fleet.programs,
        )

    async def answer(self, request: Request, send_items: SendItems) -> "Value | Partial":
        """Answer one request of the command line."""
        try:
            answer = await dispatch(self, request, send_items)
        except IndexDamagedError as error:
            self._mend_index(error)
            raise BusyError(_ANEW) from None
        finally:
            if request.get("why") or request.get("op") == "signed" or self._ledger.charter.exercise:
                self._driver.own.noted.ring()  # the journal may have grown
        view = answer.value if isinstance(answer, Partial) else answer
        if request.get("op") == "signed" and isinstance(view, dict):
            view = view["answer"]  # it has waited for the signature; `looked_at` passes over what is no record
        if request.get("op") in ("show", "signed") and isinstance(view, dict) and "masked" not in view:
            self._driver.own.looked_at(view)
        coming = self._driver.coming()
        return answer if coming is None else with_coming(request.get("op"), answer, coming)

    def _mend_index(self, error: IndexDamagedError) -> None:
        log.error("index damaged", extra={"error": str(error)})
        self._driver.indexing.rebuild()

    # -- the steps of `dispatch` ------------------------------------------------------------------

    async def catch_up(self, row: Asked) -> int:
        """Wait for the indexer: briefly for a reader, longer for a writer."""
        indexing = self._driver.indexing
        wait_s = None if row.answers else _INDEX_WAIT_S if row.whole else _WRITER_WAIT_S
        missing = await (indexing.caught_up() if wait_s is None else indexing.caught_up(wait_s))
        if row.whole and missing:
            raise BusyError("the search index is far behind; ask again when it has caught up (hamkor status)")
        return missing

    def index_trouble(self) -> str:
        """Why the indexer does not follow."""
        return self._driver.indexing.trouble()

    async def look_up(self, request: Request, row: Asked) -> Value:
        """Ask the desk, in a thread if that may take long."""
        if row.long:
            return await trio.to_thread.run_sync(self.desk.look_up, request, limiter=self._looking)
        if request.get("op") == "consultations" and self._driver.indexing.missing():
            await self._driver.indexing.caught_up()  # a note of the journal became an entry meanwhile
        return self.desk.look_up(request)

    async def read_sealed(self, asked: Request) -> dict[str, Value] | None:
        """Ask the indexer, which holds the opened entries."""
        try:
            return await self._ask_indexer({"op": "read", "question": dict(asked)})
        except BusyError as error:
            log.warning("sealed entries not searched", extra={"why": str(error)})
            return None

    # -- actions ----------------------------------------------------------------------------------

    def on_peers(self, _: Request) -> Value:
        """See `peers`."""
        return self.peers()

    def on_links(self, request: Request) -> Value:
        """Go online if `up`, else offline."""
        return self._driver.set_links(up=request.get("up") is True)

    def on_unlink(self, request: Request) -> Value:
        """Change with which agencies the node does not link."""
        return self._driver.unlink(request)

    def on_visit(self, request: Request) -> Value:
        """See `Visitors.control`."""
        return self._driver.visitors.control(request)

    def on_attest(self, request: Request) -> Value:
        """Call on a node of each agency to attest now, but for the agencies in "but"."""
        but = request.get("but")
        return {"agencies": [*self._driver.calls.for_checkpoints(but if isinstance(but, list) else ())]}

    def on_fetch(self, request: Request) -> Value:
        """Fetch a file from peers."""
        return self._driver.fetch(request)

    async def on_chunk(self, request: Request) -> Value:
        """One part of a file."""
        return await self._driver.traffic.chunk(request)

    async def on_note(self, request: Request) -> Value:
        """A checkpoint as a note for witnesses."""
        return await trio.to_thread.run_sync(followed_note, self._driver.signer, self._ledger, request)

    async def on_reindex(self, _: Request) -> Value:
        """Start a rebuild of the index; returns when the old one is gone."""
        self._driver.indexing.rebuild()
        while self._driver.indexing.rebuilding:
            await trio.sleep(0.01)
        return {"entries": self._ledger.arrival()}

    async def on_status(self, request: Request) -> Value:
        """The facts of the node, also where the index cannot be read. `settle`: wait longer for the index.

        `with_sent`: add the answer to "sent" under that name, if all is well; it saves the page a request.
        """
        indexing, deadline = self._driver.indexing, trio.current_time() + _STATUS_S
        try:
            if indexing.missing() < _NEARLY:
                await indexing.caught_up(_SETTLE_S if request.get("settle") else _GLANCE_S)
            counts = await trio.to_thread.run_sync(self._projection.counts)
            sent = {"sent": self.on_sent({})} if request.get("with_sent") else {}
            return await self._with_sealed_status(self.status(counts) | sent, deadline)
        except IndexDamagedError as error:
            self._mend_index(error)
            return self.status(None, _ANEW)
        except StorageError as error:
            return self.status(None, str(error))

    async def on_unread_for(self, request: Request) -> Value:
        """The arrivals of sealed entries that this node cannot read, and the officer's key "key" may."""
        if not self._projection.sealed(0, 1):
            return {"arrivals": []}
        asked = {"op": "unread_for", "key": request.get("key"), "brief": request.get("brief")}
        return await self._driver.indexing.ask(asked)

    async def on_sealed_state(self, _: Request) -> Value:
        """See `SealedReader.state`."""
        return await self._driver.indexing.ask({"op": "state"})

    async def on_hits(self, request: Request) -> Value:
        """See `HitDesk.answer`."""
        await self._driver.indexing.caught_up(_SETTLE_S if request.get("settle") else _GLANCE_S)
        if not self._projection.sealed(0, 1):
            return {}
        return await self._driver.indexing.ask({"op": "hits", "request": dict(request)})

    async def _unread_by(self, request: Request) -> set[int]:
        """The arrivals that a watcher must open with its own key; empty if it gave none, or the indexer is busy."""
        if not isinstance(key := request.get("unread_for"), bytes):
            return set()
        try:
            found = await self.on_unread_for({"key": key})
        except BusyError:
            return set()
        arrivals = found["arrivals"] if isinstance(found, dict) else None
        return {one for one in arrivals if isinstance(one, int)} if isinstance(arrivals, list) else set()

    async def _ask_indexer(self, asked: Request) -> dict[str, Value]:
        """Ask the indexer about sealed entries, waiting a little while it is still opening them."""
        indexing = self._driver.indexing
        indexed = indexing.indexed.next
        read = await indexing.ask(asked)
        with trio.move_on_after(_OPENING_S):
            while read["missing"]:
                await indexed.wait()
                indexed = indexing.indexed.next
                read = await indexing.ask(asked)
        return read

    async def _with_sealed_status(self, status: dict[str, Value], deadline: float) -> dict[str, Value]:
        """The status, plus how many sealed entries this node can read and who lacks keys."""
        if not self._projection.sealed(0, 1):
            return status
        status["swapped"] = may_be_swapped(self._driver.home)
        with suppress(BusyError), trio.move_on_at(deadline):
            return joined_status(status, await self._driver.indexing.ask({"op": "status"}))
        return status | {"sealed_unread": None, "lacking_keys": []}

    async def on_submit(self, request: Request) -> Value:
        """Commit signed entries."""
        run = read_run(request)
        self._driver.confirmations.outbox.add(run)
        return submit_answer(await self._driver.ask(partial(submitted, run)))

    def on_sent(self, request: Request) -> Value:
        """What waits to be sent, and which nodes hold the entry `id`. Those that have not said so are asked."""
        confirmations, entry = self._driver.confirmations, entry_asked(self._ledger, request)
        confirmations.collect()
        holders = confirmations.holders(entry) if entry is not None else ()
        named = request.get("named") is True
        return confirmations.outbox.view(self.desk, self._driver.engine.peers, holders, named=named) | {
            "offline": self._driver.offline,
            "sealed": entry is not None and entry.space is not None,
        }

    async def on_heard(self, _: Request) -> Value:
        """Ask the links that are not paid for whether they work: how many do, which are silent, and which rest."""
        driver, metered = self._driver, self._driver.choice.census.metered
        spared = driver.engine.peers if driver.signer.public in metered else metered
        silent, resting = await driver.roll_call.call(spared)

        def rows(peers: list[Peer]) -> Value:
            found = ((self._ledger.authority.of(peer.key), peer) for peer in peers)
            return [{"name": standing.name, "heard_ms": heard_ms(peer)} for standing, peer in found if standing]

        answering = driver.engine.peers.keys() - {peer.key for peer in (*silent, *resting)}
        return {
            "answering": len(answering),
            "silent": rows(silent),
            "resting": rows(resting),
            "not_heard": driver.not_heard(),
        }

    async def on_import(self, request: Request) -> Value:
        """Commit the bundle at `path`."""
        path = request.get("path")
        if not isinstance(path, str):
            raise LocalError('an import names its file in "path"')
        return import_answer(await self._driver.take_in(path))

    async def on_stick(self, request: Request) -> Value:
        """Note what other nodes said on a stick. `met`: the node may sign; it answers when its receipts are written."""
        driver = self._driver
        note_words(driver.home, request, driver.last_heard, driver.confirmations.outbox)
        await driver.traffic.copies.look_again(self._ledger)
        if request.get("met") is True:
            driver.meet()
        if driver.own.met:
            await driver.indexing.caught_up(_INDEX_WAIT_S)
            await driver.own.settle(_WRITER_WAIT_S)
        return None

    def on_stick_key(self, request: Request) -> Value:
        """See `use_key`."""
        return use_key(self._driver.signer, self._ledger.network_id, request)

    # -- streams ----------------------------------------------------------------------------------

    async def stream_log(self, request: Request, send_items: SendItems) -> Value:
        """Send entries as they arrive."""
        return await self._stay(self._follow(request, send_items))

    async def stream_hits(self, request: Request, send_items: SendItems) -> Value:
        """Send new records and steps that match `words`."""
        return await self._stay(self._watch(request, send_items))

    async def stream_arrivals(self, _: Request, send_items: SendItems) -> Value:
        """Send the count of arrivals, now and whenever it grows. That is no content, so nobody has read anything."""
        return await self._stay(self._count_arrivals(send_items))

    async def _count_arrivals(self, send_items: SendItems) -> Value:
        while True:
            arrived = self._driver.arrived.next
            await send_items([self._ledger.arrival()])
            await trio.sleep(_ARRIVALS_S)
            await arrived.wait()

    async def _stay(self, answering: Coroutine[Any, Any, Value]) -> Value:
        """Answer a command that stays connected. Raises BusyError where many do."""
        if self._following >= _FOLLOWING_MAX:
            answering.close()
            raise BusyError(
                "{following_max} commands follow this node already; end one of them first", following_max=_FOLLOWING_MAX
            )
        self._following += 1
        try:
            return await answering
        finally:
            self._following -= 1

    async def _follow(self, request: Request, send_items: SendItems) -> Value:
        cursor = request.get("cursor")
        at = cursor if isinstance(cursor, int) else self._ledger.arrival()
        while True:
            arrived = self._driver.arrived.next
            page = await dispatch(self, {**request, "cursor": at, "follow": False})
            if not isinstance(page, dict) or not isinstance(page["cursor"], int):
                return None
            entries = [page] if "to_sign" in page else page["entries"]
            await send_items(entries if isinstance(entries, list) else [])
            if page["cursor"] == at:
                await arrived.wait()
            at = page["cursor"]

    async def _watch(self, request: Request, send_items: SendItems) -> Value:
        """New records and steps that fit, as they arrive."""
        asked: dict[str, Value] = {**request, "op": "find", "limit": 1, "sealed_after": -1}
        first, _ = await with_sealed(self, asked, self.desk.look_up(asked))  # a wrong query shows at once
        opened = _sealed_cursor(first, 0)
        after, told = self._projection.cursor(), False
        unread = await self._unread_by(request)
        while True:
            indexed = self._driver.indexing.indexed.next
            due = self._ledger.arrival()
            asked |= {"after": after - 1, "sealed_after": opened - 1, "limit": LIMIT_MAX}
            found, _ = await with_sealed(self, asked, self.desk.look_up(asked))
            if not isinstance(found, dict) or not isinstance(found["cursor"], int):
                return None
            before, opened = opened, _sealed_cursor(found, opened)
            if opened < before and isinstance(found["hits"], list):  # the indexer restarted, and finds everything new
                found["hits"] = [hit for hit in found["hits"] if isinstance(hit, dict) and "sealed" not in hit]
            answer = self.desk.disclose(asked, found, follows=True)
            hits = [answer] if isinstance(answer, dict) and "to_sign" in answer else found["hits"]
            await send_items(hits[::-1] if isinstance(hits, list) else [])
            if new := sorted(await self._unread_by(request) - unread):
                unread.update(new)
                await send_items([{"unread": [*new]}])
            if found["cursor"] == after:
                with trio.move_on_after(_WATCH_S if due > after and not told else float("inf")):
                    await indexed.wait()
                missing, why = self._driver.indexing.missing(due), self._driver.indexing.trouble()
                if missing and request.get("tell_behind") and not told:
                    await send_items([{"behind": {"missing": missing, "why": why}}])
                told = missing > 0
            after = found["cursor"]

    def status(self, counts: dict[str, int] | None, unreadable: str = "") -> dict[str, Value]:
        """What `hamkor status` shows. unreadable: why the index cannot be read now; counts: see `NodeState`."""
        driver, trouble = self._driver, self.index_trouble() or unreadable
        state = NodeState(self.desk, driver.home, counts, indexed=not unreadable, index_trouble=trouble)
        return read_facts(state, LiveStatus(driver, state))

    def disagreements(self) -> list[Value]:
        """The nodes that still differ from this one after a full exchange."""
        return disagreements(self._driver)

    def peers(self) -> Value:
        """What `hamkor peers` shows: every link, every node that is missing, and who was refused."""
        rows: list[Value] = []
        past: dict[PublicKey, dict[str, Value]] = {}
        for (key, reason), count in self._driver.engine.past_refusals.items():
            past.setdefault(key, {})[reason] = count
        fleet, clock = self._driver.fleet, own_clock(self._driver)
        said = fleet.programs()
        lacks = self.desk.checkpoints.lacks({key: fleet.held(key) for key in said})
        for key, standing in sorted(self._ledger.authority.standings.items()):
            if standing.rank != "node" or key == self._driver.signer.public:
                continue
            peer = self._driver.engine.peers.get(key)
            refused: dict[str, Value] = dict(past.get(key, {}))
            for reason, count in peer.counted().items() if peer is not None else ():
                before = refused.get(reason, 0)
                refused[reason] = count + (before if isinstance(before, int) else 0)
            runs = peer.runs if peer is not None and peer.runs is not None else said.get(key, UNKNOWN)
            row: dict[str, Value] = {
                "key": key.hex(),
                "name": standing.name,
                "unit": standing.unit,
                "agency": standing.agency,
                "program": runs.program,
                "can": list(runs.can),
                "up": peer is not None,
                "unlinked": self._driver.is_unlinked(key),
                "refused": refused,
                "banned": self._driver.engine.is_banned(key, now()),
                "heard_ms": wall_ms() if peer is not None else self._driver.last_heard.get(key),
                "ended": key not in said,
                "has_run": self._ledger.heads.get(key).size > 0,
                "lacks": lacks.get(key),
                "troubles": _troubles(runs, None if peer is None or is_off(clock) else peer.ahead_ms),
                **self._driver.link_view(key),
            }
            if peer is not None:
                row |= {
                    "since_ms": peer.since_ms,
                    "same_ms": peer.same_ms,
                    "eager": peer.eager,
                    "admitted": peer.admitted,
                    "duplicates": peer.duplicates,
                    "owed": len(peer.to_send),
                }
            rows.append(row)
        metered = is_metered(self._driver.home.settings.links)
        return {"peers": rows, "strangers": self._driver.strangers.view()} | ({"metered": True} if metered else {})


def _troubles(runs: Version, ahead_ms: int | None) -> Value:
    """What a node says is wrong with it, and its clock if that is off from ours; None where nothing is known."""
    said = troubles_of(runs)
    if ahead_ms is not None and abs(ahead_ms) > CLOCK_OFF_MS:
        said = sorted({*(said or ()), "clock"})
    return None if said is None else [*said]


def _sealed_cursor(found: Value, known: int) -> int:
    """A watcher's cursor in the sealed entries; `known` if the answer has none."""
    cursor = found.get("sealed_cursor") if isinstance(found, dict) else None
    return cursor if isinstance(cursor, int) else known
