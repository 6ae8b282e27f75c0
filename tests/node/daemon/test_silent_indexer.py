"""A node says so if its answers lack the sealed records, because the process that has them is silent."""

import socket
from pathlib import Path

import pytest
import trio

from keys.errors import BusyError
from node.daemon.indexer.channel import SILENT, IndexerChannel
from node.daemon.indexer.process import Indexing
from node.daemon.support.signal import RepeatingEvent
from tests.support.cluster import seeded


async def test_question_without_an_answer_is_reported_for_a_while(autojump_clock):
    ours, theirs = socket.socketpair()
    with ours, theirs:
        indexing = Indexing(Path(), None, None, RepeatingEvent())
        indexing._channel = IndexerChannel(ours, seeded("node"))
        await indexing._channel.start()
        assert indexing.describe_silence() == ""
        with pytest.raises(BusyError):
            await indexing.ask({"op": "read"})
        assert indexing.describe_silence() == SILENT
        await trio.sleep(601)
        assert indexing.describe_silence() == ""
