"""A refused program is shown for as long as it keeps asking."""

import pytest

from node.daemon.control.access import Caller
from node.daemon.control.refused_programs import RefusedPrograms

SECOND_NS = 10**9
CAMERA = Caller("camera", own=False, pid=41)


def refused_at(*times_s):
    refused = RefusedPrograms()
    for time_s in times_s:
        refused.add(CAMERA, time_s * SECOND_NS)
    return refused


@pytest.mark.parametrize(
    ("times_s", "shown_until_s"),
    [
        pytest.param([0], 15, id="one command"),
        pytest.param(range(100), 114, id="a camera"),
        pytest.param([0, 1, 301, 302], 901, id="a script with two requests every five minutes"),
        pytest.param([0, 901], 916, id="two commands that are far apart"),
    ],
)
def test_warning_ends_once_the_program_has_stopped_asking(times_s, shown_until_s):
    refused = refused_at(*times_s)
    assert refused.list_asking(shown_until_s * SECOND_NS - 1) == [{"account": "camera", "pid": 41}]
    assert refused.list_asking(shown_until_s * SECOND_NS) == []


def test_each_account_is_shown_with_its_latest_process_and_logged_once(caplog):
    refused = refused_at(0, 1)
    refused.add(Caller("pager", own=False, pid=7), SECOND_NS)
    refused.add(Caller("camera", own=False, pid=42), 2 * SECOND_NS)
    assert refused.list_asking(2 * SECOND_NS) == [{"account": "camera", "pid": 42}, {"account": "pager", "pid": 7}]
    assert [record.account for record in caplog.records] == ["camera", "pager"]
