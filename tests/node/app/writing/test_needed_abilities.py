"""A writer is told to telephone an older node exactly when that would miss what the change means."""

from types import SimpleNamespace

import pytest

from node.app.writing.change import RecordChange
from node.app.writing.older_nodes import list_needed_abilities

TASK = {"kind": "task", "to": ["imt-4"], "urgency": "normal"}
URGENT = {"to": ["imt-4"], "urgency": "urgent"}
WORDS = ("shows a task", "not ring", "still counts")


def list_warnings(type_name, before, step, fields):
    after, target = before | fields.get("set", {}), SimpleNamespace(values=before)
    abilities = list_needed_abilities(RecordChange(type_name, fields, None, after, step, target))
    return [word for ability in abilities for word in WORDS if word in ability.warning]


@pytest.mark.parametrize(
    ("before", "changed", "warnings"),
    [
        (TASK, {"to": ["imt-5"]}, ["shows a task"]),
        (TASK, {"urgency": "urgent"}, ["shows a task", "not ring"]),
        (TASK, {"question": "Search it"}, []),
        (URGENT, {"kind": "task"}, ["shows a task", "not ring"]),
        (URGENT, {"to": ["imt-5"]}, ["not ring"]),
    ],
)
def test_correction_of_a_request(before, changed, warnings):
    assert list_warnings("rfi", before, "amend", {"set": changed}) == warnings
    assert "shows a task" not in list_warnings("sop", before, "amend", {"set": changed})


@pytest.mark.parametrize(
    ("step", "fields", "warnings"),
    [
        ("reply", {}, ["not ring"]),
        ("withdraw", {"kind": "sighting"}, ["still counts"]),
        ("withdraw", {"kind": "reply"}, ["still counts"]),
        ("withdraw", {"kind": "reply", "undo": True}, []),
        ("withdraw", {}, []),
        ("comment", {"kind": "reply"}, []),
    ],
)
def test_step_on_an_urgent_request(step, fields, warnings):
    assert list_warnings("rfi", URGENT, step, fields) == warnings
