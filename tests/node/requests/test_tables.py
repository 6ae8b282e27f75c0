"""The node's tables of handlers agree with what `node/api/table.py` tells clients about each request."""

import subprocess
import sys
from importlib import import_module

import pytest

from node.client.offline import StoppedNode, _load_actions
from node.daemon.control.handlers import ACTIONS, STREAMS, LiveRequests
from node.requests.router import find_handler
from tests.support.request_table import REQUESTS, TABLE


def test_each_subject_has_a_handler_for_exactly_its_requests() -> None:
    modules = {row.answered_in for row in REQUESTS.values()}
    handled = {op: name for name in modules for op, _handler in import_module(f"node.requests.{name}").HANDLERS}
    assert handled == {op: row.answered_in for op, row in REQUESTS.items()}
    assert find_handler("peers") is None
    assert find_handler("unheard of") is None


def test_every_action_and_stream_of_a_node_is_in_the_table() -> None:
    assert ACTIONS.keys() == {op for op, row in TABLE.items() if row.action}
    assert STREAMS.keys() == {op for op, row in TABLE.items() if row.stream}
    assert _load_actions().keys() <= ACTIONS.keys()
    for node_class, actions in ((LiveRequests, ACTIONS), (StoppedNode, _load_actions())):
        assert {name.removeprefix("on_") for name in vars(node_class) if name.startswith("on_")} == actions.keys()


def test_sealed_records_are_merged_only_into_requests_that_exist() -> None:
    assert REQUESTS.keys() >= {op for op, row in TABLE.items() if row.join}


@pytest.mark.medium
@pytest.mark.live
def test_a_stopped_node_loads_only_the_request_classes_that_it_needs() -> None:
    program = (
        "import sys, node.client.offline, node.api.calls.search;"
        "from node.requests.router import find_handler; find_handler('find');"
        "print(*sorted(name.rpartition('.')[2] for name in sys.modules if name.startswith('node.api.calls.')))"
    )
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert loaded == ["element_conflicts", "erasures", "operations", "records", "rows", "search", "seizures"]
