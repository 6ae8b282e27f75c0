"""A kept target is renewed without a time in which nothing keeps its selectors."""

from types import SimpleNamespace

import pytest

from ledger.hits.renewal import renew
from protocol.hit import KEEP, Selector, TargetBody

BODY = TargetBody((Selector("01A777BC", ("plate",)),), KEEP, "case 7")


@pytest.mark.parametrize(("room", "is_dropped"), [(1, True), (0, False)])
def test_old_target_is_dropped_only_if_its_renewal_needs_no_second_person(room, is_dropped):
    target = SimpleNamespace(readers=(), body=BODY)
    changes = renew(SimpleNamespace(until_ms=lambda _target: 2), [(target, [*BODY.selectors])], room, now_ms=1)
    assert (len(changes.write), changes.drop) == (1, [target] * is_dropped)
