"""Request classes: what they put on the socket, how they are parsed, and what mypy says about their answers."""

import re
from pathlib import Path
from typing import Any

import pytest
from mypy import api as mypy_api

from keys.errors import FormatError, UsageError
from node.api.calls.hits import HitsRequest
from node.api.calls.logs import ArrivalsRequest, LogRequest
from node.api.calls.members import UnitsRequest
from node.api.calls.questions import WaitingRequest
from node.api.calls.records import MarksRequest, ShowRequest
from node.api.calls.search import FindRequest, IndexLag
from node.api.calls.writing import SubmitRequest
from node.api.request import follow, send
from tests.support.answer_types import answer_classes, request_classes, type_errors
from tests.support.paths import ROOT
from tests.support.request_table import TABLE


class RecordingNode:
    """Gives one fixed answer, and keeps the last request."""

    def __init__(self, answer: Any) -> None:
        self.answer = answer

    def ask(self, op: str, **fields: Any) -> Any:
        self.request = {"op": op, **fields}
        return self.answer

    def follow(self, op: str, **fields: Any) -> Any:
        return iter(self.ask(op, **fields))


def test_every_operation_has_a_request_class() -> None:
    assert {cls.op for cls in request_classes()} == TABLE.keys()


def test_only_the_given_arguments_go_over_the_socket() -> None:
    node = RecordingNode({"hits": []})
    assert send(node, FindRequest(words="geroin", total=False, after=None)) == {"hits": []}
    assert node.request == {"op": "find", "words": "geroin", "total": False}
    assert MarksRequest(records=(b"a", b"b")).fields() == {"records": [b"a", b"b"]}


def test_the_first_entry_of_a_log_is_submitted_with_an_empty_predecessor() -> None:
    request = SubmitRequest(key=bytes(32), seq=0, prev=None, rows=[b"row"])
    assert SubmitRequest.parse(request.as_map()).fields() == {
        "key": bytes(32),
        "seq": 0,
        "prev": None,
        "rows": [b"row"],
    }


def test_a_purpose_can_be_added_without_changing_the_original() -> None:
    request = ShowRequest(prefix="abcd")
    with_purpose = request.with_purpose({"why": "case 12", "command": "show"})
    assert with_purpose == ShowRequest(prefix="abcd", why="case 12", command="show")
    assert request.fields() == {"prefix": "abcd"}


def test_a_request_is_immutable_and_has_exactly_its_arguments() -> None:
    with pytest.raises(AttributeError):
        FindRequest(words="x").limit = 3
    with pytest.raises(TypeError, match="limt"):
        FindRequest(words="x", limt=3)
    with pytest.raises(TypeError, match="words"):
        FindRequest()


def test_an_answer_of_the_wrong_kind_is_refused() -> None:
    assert send(RecordingNode(None), ShowRequest(prefix="abcd")) is None
    for answer, request in (([], FindRequest(words="x")), (None, FindRequest(words="x")), ({}, UnitsRequest())):
        with pytest.raises(FormatError, match="the node's answer cannot be understood"):
            send(RecordingNode(answer), request)
    items = follow(RecordingNode([1, "two"]), ArrivalsRequest())
    assert next(items) == 1
    with pytest.raises(FormatError, match="the node's answer cannot be understood"):
        next(items)


def test_an_argument_of_the_wrong_type_counts_as_left_out() -> None:
    request = FindRequest.parse({"op": "find", "words": " geroin ", "after": True, "total": 1, "new": "ignored"})
    assert (request.words, request.limit, request.after, request.total) == ("geroin", 50, None, False)
    assert MarksRequest.parse({"records": [b"a", "b", 3]}).records == [b"a"]
    assert MarksRequest.parse({}).records == []
    assert HitsRequest.parse({"news": 1}).news is True
    assert WaitingRequest.parse({"given": "imt-4"}).given == ["imt-4"]
    assert LogRequest.parse({"key": ""}).key is None


@pytest.mark.parametrize(
    ("request_class", "raw", "message"),
    [
        (FindRequest, {}, "words is missing"),
        (FindRequest, {"words": " "}, "words is missing"),
        (FindRequest, {"words": "x", "limit": 0}, "the limit must be"),
        (FindRequest, {"words": "x", "limit": None}, "the limit must be"),
        (LogRequest, {"cursor": -1}, "cursor must be a whole number"),
        (LogRequest, {"key": 7}, "key is missing"),
    ],
)
def test_an_invalid_argument_is_refused(request_class: Any, raw: Any, message: str) -> None:
    with pytest.raises(UsageError, match=message):
        request_class.parse(raw)


def test_the_strict_check_of_answers_finds_each_kind_of_error() -> None:
    assert type_errors([{"missing": 1, "why": ""}], list[IndexLag]) == []
    for wrong in ({"missing": 1}, {"missing": True, "why": ""}, {"missing": 1, "why": "", "more": 0}, None):
        assert len(type_errors([wrong], list[IndexLag])) == 1


@pytest.mark.medium
def test_a_misspelt_key_of_any_answer_fails_mypy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    lines = []
    for number, cls in enumerate(answer_classes()):
        key = next(iter(cls.__annotations__))
        lines += [
            f"from {cls.__module__} import {cls.__name__}",
            f"def read_{number}(answer: {cls.__name__}) -> None:",
            f"    print(answer[{key!r}], answer.get({key!r}))",
            '    print(answer["closd"])  # wrong',
            '    print(answer.get("closd"))  # wrong',
        ]
    lines += [
        "from node.api.calls.search import FindRequest",
        "def read_union(answer: AlertRow | RfiRow) -> None:",
        '    print(answer.get("question"))',
        '    print(answer.get("closd", 0))  # wrong',
        'FindRequest(words="x", limt=3)  # wrong',
        'FindRequest(words="x", limit="3")  # wrong',
    ]
    program = tmp_path / "program.py"
    program.write_text("\n".join(lines))
    monkeypatch.chdir(ROOT)  # for the settings in pyproject.toml, which name the plugin
    report, _, _ = mypy_api.run([str(program), "--follow-imports=silent", f"--cache-dir={tmp_path / 'cache'}"])
    failed_lines = {int(number) for number in re.findall(r"program\.py:(\d+): error", report)}
    assert failed_lines == {number for number, line in enumerate(lines, 1) if line.endswith("# wrong")}, report[-2000:]
