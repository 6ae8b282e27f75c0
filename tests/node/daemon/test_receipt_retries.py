"""A receipt that could not be written is written later, once, and without a restart."""

from types import SimpleNamespace
from unittest.mock import MagicMock, patch

import pytest
import trio

from keys.errors import StorageError
from node.daemon.signing import node_writer
from node.daemon.signing.node_writer import NodeWriter
from node.daemon.support.signal import RepeatingEvent

PLAIN, SEALED = b"p" * 32, b"s" * 32


@pytest.mark.parametrize("fails_after_signing", [False, True])
async def test_receipts_are_written_once_when_the_disk_has_room_again(autojump_clock, fails_after_signing):
    log, journalled, disk = [], [], SimpleNamespace(is_full=True)
    reports = {PLAIN: iter([[PLAIN]]), SEALED: iter([[SEALED]])}  # an index reports each record only once

    async def write_own(make):
        if fails_after_signing or not disk.is_full:
            log.extend(SimpleNamespace(entry=SimpleNamespace(body=body)) for _kind, body, _refs in make())
        if disk.is_full:
            raise StorageError("the disk is full")

    def add_receipts(steps):
        if disk.is_full:
            raise StorageError("the disk is full")
        journalled.extend(steps)

    async def sealed_due():
        return next(reports[SEALED], [])

    ledger = MagicMock(log_entries=lambda *_: log, entry=lambda _id: SimpleNamespace(body=b"alert", space=None))
    ledger.authority.unit_of.return_value = "imt-1"
    journal = MagicMock(add_receipts=add_receipts, space={SEALED: b"space"}.get)
    events = RepeatingEvent(), RepeatingEvent()
    writer = NodeWriter(None, ledger, None, journal, MagicMock(), {}, None, *events, sealed_due=sealed_due)

    async def in_this_thread(function, *arguments):
        return function(*arguments)

    with (
        patch.object(node_writer, "receipts_due", lambda *_: (next(reports[PLAIN], []), 0)),
        patch.object(writer, "_write_own", write_own),
        patch.object(trio.to_thread, "run_sync", in_this_thread),
    ):
        async with trio.open_nursery() as nursery:
            nursery.start_soon(writer.receipts)
            await trio.sleep(100)
            assert journalled == []
            disk.is_full = False
            await trio.sleep(100)
            nursery.cancel_scope.cancel()
    assert (len(log), journalled) == (1, [(SEALED, "receipt")])
