"""Checks this node's own health, and makes the engine tell connected nodes when it changes (SPEC.md 6)."""

from contextlib import suppress
from typing import Final

import trio

from keys.errors import HamkorError
from node.api.calls.status import ClockStatus
from node.daemon.driver import Driver
from node.engine.events import FaultsChanged, Submitted
from node.home.health import why_cannot_sign
from node.home.quota import save_held
from node.home.write_check import why_unwritable
from node.requests.status.clocks import clock_view
from node.system.clock import wall_ms
from node.text.clock_warnings import is_clock_wrong

_POLL_S: Final = 10.0  # between checks, unless the sync interval is shorter
_SAVE_PEERS_S: Final = 3600.0  # between saves of who is connected, since a power cut leaves no time for one


async def watch_health(driver: Driver) -> None:
    """Tell peers when this node's health changes, and save what they say of theirs. Runs forever."""
    saved_s, arrival = trio.current_time(), driver.ledger.arrival()
    hellos: object = None
    while True:
        await driver.rescue.save_if_needed()
        if (quota := driver.ledger.room) is not None:
            if quota.held:
                with suppress(HamkorError):  # `status` reports a commit that fails
                    await driver.ask(lambda request: Submitted(request, ()))  # only a commit measures the space again
            save_held(driver.home, quota)
        driver.feed(FaultsChanged(own_troubles(driver)))
        previous_hellos, hellos = hellos, {key: peer.runs for key, peer in driver.engine.peers.items()}
        if hellos != previous_hellos:
            driver.fleet.keep_hellos()
        if arrival != driver.ledger.arrival() and trio.current_time() > saved_s + _SAVE_PEERS_S:
            saved_s, arrival = trio.current_time(), driver.ledger.arrival()
            driver.note_heard()
        await trio.sleep(min(_POLL_S, driver.home.settings.sync_interval_s))


def own_troubles(driver: Driver) -> frozenset[str]:
    """Return the parts of this node that need attention, by their names in SPEC.md 6."""
    home, ledger = driver.home, driver.ledger
    disk_trouble = driver.engine.failure or why_unwritable(home.path) or driver.wiper.describe_failure()
    store_trouble = ledger.awaited or ledger.damage or driver.rescue.describe()
    parts = {
        "disk": disk_trouble,
        "store": store_trouble,
        "index": driver.indexing.trouble(),
        "signing": not ledger.awaited and (driver.own.failure or why_cannot_sign(home, ledger, driver.signer.public)),
        "clock": is_clock_wrong(own_clock(driver)),
        "program": ledger.authority.unknown,
        "other": driver.services.failures() or driver.dialler.wrong,
    }
    return frozenset(part for part, why in parts.items() if why)


def own_clock(driver: Driver) -> ClockStatus:
    """Return the evidence that this node's clock, or a peer's, is wrong."""
    linked = {key: peer.ahead_ms for key, peer in driver.engine.peers.items()}
    view = clock_view(driver.ledger, driver.signer.public, wall_ms(), linked)
    return {**view, "waits": False} if driver.own.clock_is_right else view
