"""A receipt that could not be written is written later, once, and without a restart."""

import os
from collections import Counter
from types import SimpleNamespace
from unittest.mock import MagicMock, patch

import pytest
import trio

from keys.errors import StorageError
from node.daemon.signing import node_writer
from node.daemon.signing.node_writer import NodeWriter, OwnDraft
from node.daemon.support.signal import RepeatingEvent

PLAIN, SEALED = b"p" * 32, b"s" * 32


@pytest.mark.parametrize("fails_after_signing", [False, True])
async def test_receipts_are_written_once_when_the_disk_has_room_again(autojump_clock, fails_after_signing):
    log, disk = [], SimpleNamespace(is_full=True)
    reports = {PLAIN: iter([[PLAIN]]), SEALED: iter([[SEALED]])}  # an index reports each record only once

    async def write(make):
        if fails_after_signing or not disk.is_full:
            log.extend(SimpleNamespace(entry=SimpleNamespace(body=own.draft[1], space=own.space)) for own in make())
        if disk.is_full:
            raise StorageError("the disk is full")

    def seal_draft(_draft, space, _time_ms):
        return [OwnDraft(("sealed", os.urandom(32), ()), space)]  # never the same twice

    async def sealed_due():
        return next(reports[SEALED], [])

    space_of = {SEALED: b"space"}.get
    ledger = MagicMock(
        log_entries=lambda *_: log, entry=lambda record: SimpleNamespace(body=b"alert", space=space_of(record))
    )
    ledger.authority.unit_of.return_value = "imt-1"
    journal, events = MagicMock(space=space_of), (RepeatingEvent(), RepeatingEvent())
    writer = NodeWriter(
        None, ledger, None, journal, MagicMock(), {}, None, *events, seal=MagicMock(), sealed_due=sealed_due
    )

    async def in_this_thread(function, *arguments):
        return function(*arguments)

    with (
        patch.object(node_writer, "receipts_due", lambda *_: (next(reports[PLAIN], []), 0)),
        patch.object(writer, "_write", write),
        patch.object(writer, "_seal_draft", seal_draft),
        patch.object(trio.to_thread, "run_sync", in_this_thread),
    ):
        async with trio.open_nursery() as nursery:
            nursery.start_soon(writer.receipts)
            await trio.sleep(100)
            disk.is_full = False
            await trio.sleep(100)
            nursery.cancel_scope.cancel()
    assert Counter(arrived.entry.space for arrived in log) == {None: 1, b"space": 1}
