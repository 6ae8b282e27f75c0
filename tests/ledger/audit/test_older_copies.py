"""A copy is merely behind if all that it lacks was written after it."""

from io import BytesIO

import pytest

from ledger.audit.compare import Compared
from ledger.audit.older_copies import IN_TRANSIT_MS, measure_delays
from ledger.audit.run import audit_source
from ledger.audit.source import BundleSource, StoreSource
from ledger.audit.state import Options
from tests.support.audit_world import CHARTER, bundle, record, sound_world, store

HOUR_MS = 3_600_000


def write(*entries):
    world = sound_world()
    for name, time_ms in entries:
        world.log(name).write(record(time_ms), time_ms=time_ms)
    return world


def measure(first, second):
    with store(second).read() as view:
        sources = {"first": BundleSource(BytesIO(bundle(first)), CHARTER), "second": StoreSource(view, CHARTER)}
        copies = [Compared(name, audit_source(one, CHARTER, Options()), one.ids_at) for name, one in sources.items()]
        return measure_delays(copies, sources)


def test_older_copy_is_behind_from_its_first_missing_entry_to_the_newest():
    newer = write(("aziza", HOUR_MS), ("bobur", 2 * HOUR_MS), ("aziza", 4 * HOUR_MS))
    assert measure(write(), newer) == {"first": 3 * HOUR_MS}
    assert measure(newer, write(("aziza", HOUR_MS))) == {"second": 2 * HOUR_MS}
    assert measure(newer, newer) == {}


@pytest.mark.parametrize(("age_ms", "is_behind"), [(IN_TRANSIT_MS, True), (IN_TRANSIT_MS + 1, False)])
def test_copy_that_lacks_an_entry_of_its_own_time_is_not_merely_older(age_ms, is_behind):
    delays = measure(write(("aziza", HOUR_MS)), write(("aziza", HOUR_MS), ("bobur", HOUR_MS - age_ms)))
    assert delays == ({"first": age_ms} if is_behind else {})
