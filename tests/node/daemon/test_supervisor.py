"""A part of a node that fails begins anew, and the true cause is told."""

import sys
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
import trio
from trio.testing import MockClock

from keys.errors import LocalError
from node.api.calls.operating import ReindexRequest
from node.daemon.control.handlers import LiveRequests
from node.daemon.support import program_files
from node.daemon.support.supervisor import Services, report_failure


async def test_a_service_that_fails_is_named_and_begins_anew_ever_more_slowly(
    autojump_clock: MockClock, caplog: pytest.LogCaptureFixture
) -> None:
    services, starts = Services(), []

    async def receipts() -> None:
        starts.append(trio.current_time())
        if len(starts) < 4:
            async with trio.open_nursery():
                raise KeyError("what a record says")

    await services.keep_running("receipts", receipts)
    assert starts == [0, 1, 3, 8]
    assert "KeyError in receipts" in services.failures()["receipts"]
    logged = str(vars(caplog.records[0]))
    assert "test_supervisor.py" in logged
    assert "what a record says" not in logged
    await trio.sleep(100)
    assert not services.failures()


def test_replaced_program_files_are_named_as_the_cause(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file = tmp_path / "part.py"
    file.write_text("old")
    monkeypatch.setattr(program_files, "_checksums", {})
    monkeypatch.setitem(sys.modules, "node.part", SimpleNamespace(__file__=str(file)))
    program_files.load_program()
    file.unlink()
    assert "restart the node" in str(report_failure("find", ImportError()))
    file.write_text("new")
    assert program_files.is_replaced()
    file.write_text("old")
    assert not program_files.is_replaced(), "the same program was installed again"


def test_reindex_keeps_the_index_if_the_program_was_replaced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(program_files, "_checksums", {str(tmp_path / "removed.py"): 1})
    requests = Mock(**{"_driver.indexing.rebuilding": False})
    with pytest.raises(LocalError, match="restart the node"):
        trio.run(LiveRequests.on_reindex, requests, ReindexRequest())
    requests._driver.indexing.rebuild.assert_not_called()
