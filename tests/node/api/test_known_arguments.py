"""The warning about unknown arguments never keeps a request from being sent."""

import sys

import pytest

from keys.errors import NewOptionError
from node.api import known_arguments
from node.api.calls.imports import NoteImportsRequest
from node.api.calls.inquiries import KnowledgeRequest
from node.api.errors import UnknownRequestError
from node.api.known_arguments import (
    UnknownArgumentWarning,
    explain_refusal,
    unwrap_request,
    warn_of_unknown_arguments,
    wrap_request,
)
from node.api.request import ARGUMENT_NAMES
from node.api.table import TABLE


def test_unknown_argument_is_named():
    with pytest.warns(UnknownArgumentWarning, match="'wrods'"):
        warn_of_unknown_arguments("find", ["wrods"])


def test_program_that_can_import_nothing_more_gets_no_error(monkeypatch, recwarn):
    known_arguments._load_all_request_classes.cache_clear()
    monkeypatch.setitem(sys.modules, "pkgutil", None)
    warn_of_unknown_arguments("find", ["wrods"])
    assert not recwarn


def test_only_a_new_argument_with_another_value_than_its_default_is_wrapped():
    old = KnowledgeRequest(words="Karimov", is_name=True).as_map()
    assert wrap_request(old) is old
    assert wrap_request(NoteImportsRequest(records=()).as_map())["op"] == "note_imports"
    assert wrap_request({**old, "person": None})["op"] == "knowledge"
    new = {**old, "person": "Karimov 1979"}
    assert wrap_request(new)["op"] not in TABLE  # so a released node refuses it
    assert unwrap_request(wrap_request(new)) == new


def test_node_refuses_an_argument_that_only_a_later_version_knows(monkeypatch):
    with monkeypatch.context() as later_version:
        later_version.setitem(ARGUMENT_NAMES, "knowledge", {*ARGUMENT_NAMES["knowledge"], "colour"})
        message = wrap_request({"op": "knowledge", "words": "Nexia", "colour": "white"})
    with pytest.raises(NewOptionError, match=r"ignore 'colour'.*restart the node"):
        unwrap_request(message)


def test_command_may_do_without_an_unknown_request_but_not_without_an_argument():
    assert type(explain_refusal(KnowledgeRequest(person="Karimov").as_map())) is NewOptionError
    refusal = explain_refusal({"op": "horoscope"})
    assert type(refusal) is UnknownRequestError
    assert "restart the node" in str(refusal)
