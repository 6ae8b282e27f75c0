"""The log names peers, and goes to the journal only if standard error leads there. `make service` has a real one."""

import json
import logging
import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from node.app.core.store import open_reader
from node.daemon.support.log_file import configure_log, name_peers_in_log
from tests.support.cluster import Cluster


@pytest.fixture(autouse=True)
def _own_handlers(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    root = logging.getLogger()
    monkeypatch.setattr(root, "handlers", [])
    level = root.level
    yield
    root.setLevel(level)
    for handler in root.handlers:
        if type(handler).__module__.startswith("logging"):
            handler.close()


@pytest.mark.parametrize("is_journal", [True, False])
def test_line_names_the_peer_and_reaches_the_journal_as_one_line(
    is_journal: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    node, peer = Cluster.found(tmp_path, 2).nodes
    stream, digits = os.fstat(2), peer.key.public.hex()[:12]
    monkeypatch.setenv("JOURNAL_STREAM", f"{stream.st_dev}:{stream.st_ino + (not is_journal)}")
    configure_log(node.home)
    with open_reader(node.home) as ledger:
        name_peers_in_log(ledger)
        logging.getLogger("hamkor").warning("peer down", extra={"peer": digits, "reason": "a\n<0>b\u202e"})
        logging.getLogger("hamkor").info("refused", extra={"peer": "?"})
    lines = [json.loads(line) for line in node.home.log_path.read_text().splitlines()]
    assert [line.get("peer_name") for line in lines] == ["node-1", None]
    journal = [f'<4>peer down peer_name="node-1" peer="{digits}" reason="a\\n<0>b\\u202e"', '<6>refused peer="?"']
    assert capfd.readouterr().err.splitlines() == (journal if is_journal else [])
