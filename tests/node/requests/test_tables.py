"""The node's tables of handlers agree with what `node/api/table.py` tells clients about each request."""

import subprocess
import sys

import pytest

from node.api.table import REQUESTS, TABLE
from node.client.offline import StoppedNode, _load_actions
from node.daemon.control.handlers import ACTIONS, STREAMS, LiveRequests
from node.requests.handlers_by_name import _TABLES, _load_subject, find_handler
from node.requests.sealed.merge import JOINED
from tests.support.answer_types import request_classes


def test_each_subject_has_a_handler_for_exactly_its_requests() -> None:
    assert {op: subject for subject in _TABLES for op in _load_subject(subject)} == {
        op: row.subject for op, row in REQUESTS.items()
    }
    assert find_handler("peers") is None
    assert find_handler("unheard of") is None


def test_the_subject_of_a_request_is_the_module_of_its_class() -> None:
    for request_class in request_classes():
        if request_class.op in REQUESTS:
            assert request_class.__module__ == f"node.api.calls.{REQUESTS[request_class.op].subject}"


def test_every_action_and_stream_of_a_node_is_in_the_table() -> None:
    assert ACTIONS.keys() == {op for op, row in TABLE.items() if row.action}
    assert STREAMS.keys() == {op for op, row in TABLE.items() if row.stream}
    assert _load_actions().keys() <= ACTIONS.keys()
    for node_class, actions in ((LiveRequests, ACTIONS), (StoppedNode, _load_actions())):
        assert {name.removeprefix("on_") for name in vars(node_class) if name.startswith("on_")} == actions.keys()


def test_sealed_records_are_merged_only_into_requests_that_exist() -> None:
    assert REQUESTS.keys() >= JOINED


@pytest.mark.slow
@pytest.mark.ci
def test_a_stopped_node_loads_only_the_request_classes_that_it_needs() -> None:
    program = (
        "import sys, node.client.offline; from node.requests.handlers_by_name import find_handler; find_handler('find');"
        "print(*sorted(name.rpartition('.')[2] for name in sys.modules if name.startswith('node.api.calls.')))"
    )
    assert subprocess.check_output([sys.executable, "-c", program], text=True).split() == ["rows", "search"]
