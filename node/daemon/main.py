"""The daemon: starts the parts of a node in one trio loop, and stops them.

    driver      the engine between the network, the disk and those who ask (`driver.py`)
    dialler     links to the nodes that have an address (`node/daemon/links/dialer.py`)
    census      how large the fleet is (`node/daemon/links/fleet_size.py`); calls on nodes without a link
    (`node/daemon/links/remote_requests.py`)
    indexing    the indexer, a process of its own (`node/daemon/indexer/process.py`)
    own log     what the node writes by itself (`node/daemon/signing/node_writer.py`), keys for newcomers among it
    (`node/daemon/signing/key_sharing.py`)
    desk        questions and answers about hits, if the node is at its agency's desk
    (`node/daemon/signing/hit_desk.py`)
    roaming     the addresses that it publishes follow its machine (`node/daemon/signing/address_watch.py`)
    health      what is wrong here, told to linked nodes (`health_watch.py`); what they tell
    (`node/daemon/links/peer_info.py`)
    answers     the control socket (`node/daemon/control/server.py`, `node/daemon/control/handlers.py`)

A part that fails begins anew (`node/daemon/support/supervisor.py`). Only an error in the engine ends the node: its
state is unknown then.

Stopping (SIGTERM, SIGINT, and SIGHUP, which a terminal sends when it is closed): no new requests, the commit under way
is finished, links are closed, exit 0.
"""

import gc
import json
import logging
import os
import signal
import sys
from collections.abc import Awaitable, Callable
from contextlib import closing
from functools import partial
from random import Random
from shutil import rmtree
from threading import Timer
from typing import Final

import trio

from keys.entropy import Entropy, system_entropy
from keys.errors import HomeError, HomeInUseError, StoreDamagedError
from keys.signing import SigningKey
from ledger.entries.disk_quota import DiskQuota
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import LmdbStorage
from node.daemon.control.access import open_home_to
from node.daemon.control.handlers import LiveRequests
from node.daemon.control.server import serve_control
from node.daemon.driver import Driver
from node.daemon.health_watch import watch_health
from node.daemon.signing.address_watch import Roaming
from node.daemon.signing.hit_desk import DeskService
from node.daemon.signing.key_sharing import helping
from node.daemon.support.log_file import configure_log
from node.daemon.support.program_files import load_program
from node.daemon.support.supervisor import report_failure
from node.home import Home
from node.home.layout import is_alive
from node.home.lost_store import forget_index, load_or_renew
from node.home.restart import mark_unreadable
from node.home.scrub import scrub
from node.home.store_repair import mend
from node.requests.handlers.stick import take_met_note
from node.system.systemd import is_supervised, tell_systemd
from node.text.i18n import _
from node.transport.host import Transport, open_transport

log = logging.getLogger("hamkor")
_END_S: Final = 3.0  # after that: what a thread may still be at, such as reading the whole index
_STOP_S: Final = 4.0  # SPEC: stopped within five seconds
_GC_OBJECTS: Final = 50_000  # new ones before garbage is looked for: a commit makes many, and few in circles
_STORE_WAIT_S: Final = 10.0  # at the start, for a command that has the store


async def run(
    home: Home, signer: SigningKey, *, entropy: Entropy = system_entropy, clock_is_right: bool = False
) -> None:
    """Run the node until it is told to stop. Raises HamkorError when it cannot start.

    Prints one line on standard output once it serves: "ready", its addresses; on a terminal, a sentence.
    clock_is_right: sign by this machine's clock, whatever the ledger knows.
    """
    configure_log(home)
    load_program()
    try:
        storage, ledger = await _own_ledger(home)
    except StoreDamagedError:  # LMDB has found it out; where the disk does, a signal comes (`node/home/restart.py`)
        mark_unreadable(home.store_path)
        storage, ledger = await _own_ledger(home)
    with closing(storage):
        if ledger.awaited:
            log.warning("the store was made anew", extra={"waits_for": "a linked node that has what was in it"})
        ledger.room = DiskQuota(storage)
        if ledger.network_id != home.charter().network_id:
            raise HomeError(
                "the store in {path} is of another network than its charter; restore the right one", path=home.path
            )
        rmtree(home.incoming_path, ignore_errors=True)  # of a command that was killed
        scrub(home, ledger)  # what the last run could not
        projection = Projection(home.search_path)
        driver = Driver(home, ledger, projection, signer, Random(entropy(16)), clock_is_right=clock_is_right)
        driver.own.met = take_met_note(home) and not ledger.awaited  # a stick came while the node was stopped
        gc.collect()
        gc.freeze()  # spares each garbage collection 100,000 permanent objects
        gc.set_threshold(_GC_OBJECTS)
        end = Timer(_STOP_S + _END_S, _end_at_once)
        end.daemon = True
        try:
            await _serve(driver, signer, end)
        except Exception as error:
            report_failure("the whole node", error)
            raise
        finally:
            end.cancel()
    log.info("stopped")


async def _own_ledger(home: Home) -> tuple[LmdbStorage, Ledger]:
    storage = await _own_store(home)
    try:
        return storage, load_or_renew(home, storage)
    except BaseException:
        storage.close()
        raise


async def _own_store(home: Home) -> LmdbStorage:
    """The home's store. A command that was typed before the node serves has it for a moment: that is waited for.

    A service waits as long as systemd lets it, since nobody stands by to start it again.
    """
    give_up = trio.current_time() + _STORE_WAIT_S
    while True:
        try:
            if done := mend(home.store_path):
                log.error("the store was mended", extra={"how": done})
                forget_index(home)
            return home.open_store()
        except HomeError as error:
            is_late = trio.current_time() > give_up
            if is_alive(home) or (is_late and not (is_supervised() and isinstance(error, HomeInUseError))):
                raise
            if is_late:
                tell_systemd(_("waits for a command that has the store"))
                await trio.sleep(1)
        await trio.sleep(0.05)


async def _serve(driver: Driver, signer: SigningKey, end: Timer) -> None:
    """Serve until a signal arrives, then start the timer `end`."""
    settings = driver.home.settings
    async with trio.open_nursery() as nursery:
        with trio.open_signal_receiver(*_ends()) as signals:
            group = open_home_to(driver.home)
            await nursery.start(
                partial(serve_control, driver.home.socket_path, LiveRequests(driver).answer, group=group)
            )
            nursery.start_soon(driver.commits)
            nursery.start_soon(driver.timers)
            nursery.start_soon(driver.services.keep_running, "index", driver.indexing.run)
            nursery.start_soon(driver.services.keep_running, "sealed files", driver.sealed_files.run)
            nursery.start_soon(driver.services.keep_running, "outbox", driver.confirmations.run)
            async with open_transport(
                seed=signer.seed,
                listen=settings.listen,
                announce=settings.announce,
                allowed=driver.allowed,
                host=driver.visitors,
            ) as transport:
                driver.transport = transport
                nursery.start_soon(driver.network, transport)
                nursery.start_soon(driver.listening)
                for name, service in _services(driver, transport).items():
                    nursery.start_soon(driver.services.keep_running, name, service)
                tell_systemd(_("serves; how it is: hamkor status"), "READY=1")
                log.info("ready", extra={"addresses": list(transport.addresses), "entries": driver.ledger.entries})
                try:
                    ready = json.dumps({"ready": True, "addresses": list(transport.addresses)})
                    sentence = _("The node is ready. In another window, begin with: hamkor")
                    sys.stdout.write((sentence if sys.stdout.isatty() else ready) + "\n")
                    sys.stdout.flush()
                except OSError as error:  # it goes to a file on a full disk, or nobody reads it any more
                    log.warning("not told that the node is ready", extra={"error": str(error)})
                async for number in signals:
                    log.info("stopping", extra={"signal": signal.Signals(number).name})
                    break
                tell_systemd("", "STOPPING=1")
                end.start()
                driver.note_heard()
                with trio.move_on_after(_STOP_S):
                    await driver.finish()
                driver.transport = None
            nursery.cancel_scope.cancel()


def _services(driver: Driver, transport: Transport) -> dict[str, Callable[[], Awaitable[None]]]:
    """What runs beside the engine once the node listens, by the names that the log gives them."""
    roaming = Roaming(driver.home, transport, driver.dialler.online.ring)
    return {
        "dialler": partial(driver.dialler.run, transport),
        "census": driver.counting,
        "roaming": roaming.watch,
        "addresses": partial(roaming.publish, driver.own),
        "health": partial(watch_health, driver),
        "receipts": driver.own.receipts,
        "checkpoints": driver.own.checkpoints,
        "alarms": driver.own.alarms,
        "consultations": driver.own.consulting,
        "saving files": driver.save_chunks,
        "fetching files": driver.fetching,
        "seeking files": partial(driver.calls.seek, driver.traffic.exchange.unheld),
        "choosing files": driver.fetching_by_policy,
        "own files": partial(driver.traffic.copies.follow, driver.ledger, driver.projection, driver.indexing.indexed),
        "copies of files": driver.traffic.copies.ask,
        "sealed files here": driver.sealed_copies.follow,
        "sealed files of others": driver.sealed_copies.take_offers,
        "earlier sealed files": partial(driver.sealed_copies.note_opened, driver.indexing),
        "copies of sealed files": driver.sealed_copies.copies.ask,
        "keys for newcomers": partial(helping, driver.indexing, driver.projection, driver.own),
        "desk": DeskService(driver.ledger, driver.indexing, driver.own, driver.arrived).run,
    }


def _ends() -> tuple[signal.Signals, ...]:
    """The signals that stop the node. Started with `nohup` it goes on when its terminal is closed."""
    closed = () if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN else (signal.SIGHUP,)
    return (signal.SIGTERM, signal.SIGINT, *closed)


def _end_at_once() -> None:
    """Exit although a thread is still busy. Durable data is safe, as after a power cut."""
    log.warning("stopped", extra={"why": "something would have taken too long"})
    logging.shutdown()
    os._exit(0)
