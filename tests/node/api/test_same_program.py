"""A node answers only programs of its own release, and only arguments that it knows."""

import pytest

from keys.errors import OtherReleaseError, UsageError
from node.api.calls.search import FindRequest
from node.api.errors import error_from_value, error_value
from node.api.same_program import check_arguments, with_release, without_release

REQUEST = FindRequest(words="geroin").as_map()


def test_request_of_this_release_arrives_as_it_was_made():
    assert without_release(with_release(REQUEST)) == REQUEST


@pytest.mark.parametrize(
    ("message", "advice"),
    [
        ({"op": "needing", "needing": ["words"], "request": REQUEST}, "upgrade this program's hamkor"),
        (REQUEST | {"release": "0.9.0"}, "upgrade this program's hamkor"),
        (REQUEST | {"release": ["99.0.0"]}, "upgrade this program's hamkor"),
        (REQUEST | {"release": "0.100.0"}, "upgrade the node"),
        (REQUEST | {"release": "9" * 5000}, "upgrade the node"),
    ],
)
def test_refusal_says_which_side_is_older(message, advice):
    with pytest.raises(OtherReleaseError, match=advice) as refusal:
        without_release(message)
    sent = error_value(refusal.value)
    assert sent["kind"] == "BusyError", "which is all that a running camera outlives"
    received = error_from_value(sent)
    assert (type(received), str(received)) == (OtherReleaseError, str(refusal.value))


def test_unknown_argument_is_refused_and_the_user_is_told_to_restart_the_node():
    check_arguments(REQUEST | {"user": "root"})
    with pytest.raises(UsageError, match=r"find\(colour\)") as refusal:
        check_arguments(REQUEST | {"colour": "red"})
    assert "restart the node" in str(error_from_value(error_value(refusal.value)))
