"""The warning about unknown arguments never keeps a request from being sent."""

import sys

import pytest

from node.api import known_arguments
from node.api.known_arguments import UnknownArgumentWarning, warn_of_unknown_arguments


def test_unknown_argument_is_named():
    with pytest.warns(UnknownArgumentWarning, match="'wrods'"):
        warn_of_unknown_arguments("find", ["wrods"])


def test_program_that_can_import_nothing_more_gets_no_error(monkeypatch, recwarn):
    known_arguments._load_all_request_classes.cache_clear()
    monkeypatch.setitem(sys.modules, "pkgutil", None)
    warn_of_unknown_arguments("find", ["wrods"])
    assert not recwarn
