"""The daemon: starts the parts of a node in one trio loop, and stops them.

    driver.py        connects the engine to the network, the disk and local requests
    health_watch.py  tells connected nodes what is wrong here
    control/         answers commands on the local socket
    links/           dials other nodes, counts the fleet and keeps what is known about each peer
    signing/         writes the node's own entries: addresses, checkpoints, receipts, keys and hit messages
    files/           transfers and replicates attached files
    indexer/         the child process that maintains the search index

A part that fails is restarted (`support/supervisor.py`). Only an error in the engine stops the node, because the
engine's state is then unknown.

On SIGTERM, SIGINT or SIGHUP (which a terminal sends when it is closed), the node refuses new requests, finishes the
current commit, closes its connections and exits with status 0.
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
from threading import Timer
from typing import Final

import trio

from keys.entropy import Entropy, system_entropy
from keys.errors import HomeError, HomeInUseError, StoreDamagedError
from keys.files import discard_durably
from keys.patterns import compile_patterns
from keys.signing import SigningKey
from ledger.entries.ledger import Ledger
from ledger.search.sqlite.projection import Projection
from ledger.storage.lmdb_store import LmdbStorage
from node.daemon.control.access import open_home_to
from node.daemon.control.handlers import LiveRequests
from node.daemon.control.server import serve_control
from node.daemon.driver import Driver
from node.daemon.files.sweeping import sweep_regularly
from node.daemon.health_watch import watch_health
from node.daemon.signing.address_watch import AddressWatcher
from node.daemon.signing.hit_desk import DeskService
from node.daemon.signing.key_sharing import share_missing_keys
from node.daemon.support.log_file import configure_log, name_peers_in_log
from node.daemon.support.program_files import load_program
from node.daemon.support.supervisor import report_failure
from node.home import Home
from node.home.layout import is_alive
from node.home.lost_store import forget_index, load_or_renew
from node.home.quota import open_quota
from node.home.restart import mark_unreadable
from node.home.store_repair import repair_store
from node.requests.stick import take_met_note
from node.system.proxy import parse_proxy
from node.system.systemd import is_supervised, tell_systemd
from node.text.i18n import _
from node.transport.host import Transport, open_transport

log = logging.getLogger("hamkor")
_FORCE_EXIT_S: Final = 3.0  # extra time after _STOP_S for a busy thread, such as one that reads the whole index
_STOP_S: Final = 4.0  # SPEC: stopped within five seconds
_GC_OBJECTS: Final = 50_000  # allocations between garbage collections; a commit makes many objects and few cycles
# A quick request gives up Python's lock at each call of SQLite or a socket, and then waits so long for a slow one.
_THREAD_TURN_S: Final = 0.0001
_STORE_WAIT_S: Final = 10.0  # how long a starting node waits for a command that has the store open


async def run(
    home: Home, signer: SigningKey, *, entropy: Entropy = system_entropy, clock_is_right: bool = False
) -> None:
    """Run the node until it is told to stop. Raises HamkorError when it cannot start.

    Once it serves, it prints one line: JSON with "ready" and its addresses, or a sentence on a terminal.
    With `clock_is_right` it signs by this machine's clock even if the ledger contradicts it.
    """
    configure_log(home)
    load_program()
    compile_patterns()  # so that the first look-up does not wait for them
    try:
        storage, ledger = await _open_ledger(home)
    except StoreDamagedError:  # LMDB noticed it; if the disk does, a signal arrives instead (`node/home/restart.py`)
        mark_unreadable(home.store_path)
        storage, ledger = await _open_ledger(home)
    with closing(storage):
        name_peers_in_log(ledger)
        if ledger.awaited:
            log.warning("the store was recreated", extra={"waits_for": "a linked node that has what was in it"})
        if ledger.network_id != home.charter().network_id:
            raise HomeError(
                "the store in {path} and its charter belong to different networks; restore the correct one",
                path=home.path,
            )
        discard_durably(home.incoming_path)  # left by a command that was killed
        projection = Projection(home.search_path)
        ledger.room = open_quota(home, storage, projection, signer.public)
        driver = Driver(home, ledger, projection, signer, Random(entropy(16)), clock_is_right=clock_is_right)
        driver.own.met = take_met_note(home) and not ledger.awaited  # a stick came while the node was stopped
        driver.own.pace.is_unlimited = driver.own.met
        gc.collect()
        gc.freeze()  # spares each garbage collection 100,000 permanent objects
        gc.set_threshold(_GC_OBJECTS)
        sys.setswitchinterval(_THREAD_TURN_S)
        force_exit_timer = Timer(_STOP_S + _FORCE_EXIT_S, _force_exit)
        force_exit_timer.daemon = True
        try:
            await _serve(driver, signer, force_exit_timer)
        except Exception as error:
            report_failure("the whole node", error)
            raise
        finally:
            force_exit_timer.cancel()
    log.info("stopped")


async def _open_ledger(home: Home) -> tuple[LmdbStorage, Ledger]:
    """Open the home's store, and load the ledger from it."""
    storage = await _open_store(home)
    try:
        return storage, load_or_renew(home, storage)
    except BaseException:
        storage.close()
        raise


async def _open_store(home: Home) -> LmdbStorage:
    """Open the home's store, repairing it if necessary, and wait briefly if a command has it open.

    Under systemd it waits as long as systemd allows, since nobody is there to start the node again.
    """
    deadline_s = trio.current_time() + _STORE_WAIT_S
    while True:
        try:
            if repair := repair_store(home.store_path):
                log.error("the store was repaired", extra={"how": repair})
                forget_index(home)
            return home.open_store()
        except HomeError as error:
            is_late = trio.current_time() > deadline_s
            if is_alive(home) or (is_late and not (is_supervised() and isinstance(error, HomeInUseError))):
                raise
            if is_late:
                tell_systemd(_("waiting for a command that is using the store"))
                await trio.sleep(1)
        await trio.sleep(0.05)


async def _serve(driver: Driver, signer: SigningKey, end: Timer) -> None:
    """Serve until a signal arrives, then start the timer `end`."""
    settings = driver.home.settings
    async with trio.open_nursery() as nursery:
        with trio.open_signal_receiver(*_stop_signals()) as signals:
            group, requests = open_home_to(driver.home), LiveRequests(driver)
            await nursery.start(
                partial(serve_control, driver.home.socket_path, requests.answer, requests.refused, group=group)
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
                proxy=parse_proxy(settings.proxy),
            ) as transport:
                driver.transport = transport
                nursery.start_soon(driver.network, transport)
                nursery.start_soon(driver.listening)
                for name, service in _services(driver, transport).items():
                    nursery.start_soon(driver.services.keep_running, name, service)
                nursery.start_soon(driver.services.keep_running, "wanted list", requests.prepare_wanted_list)
                tell_systemd(_("running; for details: hamkor status"), "READY=1")
                log.info("ready", extra={"addresses": list(transport.addresses), "entries": driver.ledger.entries})
                try:
                    ready = json.dumps({"ready": True, "addresses": list(transport.addresses)})
                    sentence = _("The node is ready. To begin, run this in another window: hamkor")
                    sys.stdout.write((sentence if sys.stdout.isatty() else ready) + "\n")
                    sys.stdout.flush()
                except OSError as error:  # the output goes to a full disk, or nobody reads it any more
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
    """Return the tasks that run beside the engine once the node listens, by the names that the log uses for them."""
    roaming = AddressWatcher(driver.home, transport, driver.dialler.online.ring)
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
        "stray files": partial(sweep_regularly, driver.home, driver.ledger),
        "own files": partial(driver.traffic.copies.follow, driver.ledger, driver.projection, driver.indexing.indexed),
        "copies of files": driver.traffic.copies.ask,
        "sealed files here": driver.sealed_copies.follow,
        "sealed files of others": driver.sealed_copies.take_offers,
        "earlier sealed files": partial(driver.sealed_copies.note_opened, driver.indexing),
        "copies of sealed files": driver.sealed_copies.copies.ask,
        "keys for newcomers": partial(share_missing_keys, driver.indexing, driver.projection, driver.own),
        "desk": DeskService(driver.ledger, driver.indexing, driver.own, driver.arrived, driver.lacks_entries).run,
    }


def _stop_signals() -> tuple[signal.Signals, ...]:
    """Return the signals that stop the node. Under `nohup`, closing the terminal does not stop it."""
    hangup = () if signal.getsignal(signal.SIGHUP) is signal.SIG_IGN else (signal.SIGHUP,)
    return (signal.SIGTERM, signal.SIGINT, *hangup)


def _force_exit() -> None:
    """Exit although a thread is still busy. Durable data is safe, as after a power cut."""
    log.warning("stopped", extra={"why": "something would have taken too long"})
    logging.shutdown()
    os._exit(0)
