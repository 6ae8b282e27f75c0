"""A copy or an audit of a home whose node runs waits for entries that other nodes attest."""

from pathlib import Path

import pytest

from ledger.entries.rows import log_of
from node.app.core import settled_store as settled
from node.home import Home
from protocol.acts import Revoke, encode_act
from protocol.frame import Run
from sim.machines.founding import key_of
from tests.support.attesting import NAME, OFFICERS, Witness, record


@pytest.fixture(autouse=True)
def alive(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(settled, "is_alive", lambda _: True)


@pytest.fixture
def two(tmp_path: Path) -> list[Witness]:
    """Of three nodes two: the first lacks what the second has written and attests."""
    one, other = (Witness.found(tmp_path, number) for number in range(2))
    other.write(OFFICERS[0], [("record", record("one"))])
    one.admit(other.attest())
    return [one, other]


def test_it_waits_until_they_have_come(two: list[Witness], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    one, other = two
    waited = []

    def come(_: float) -> None:
        waited.append(one.admit(_all_of(other)))

    monkeypatch.setattr(settled, "sleep", come)
    with settled.settled_view(Home(tmp_path), one.ledger.storage) as (view, is_settled):
        log = log_of(view, OFFICERS[0].public)
        assert (is_settled, log and log.held, len(waited)) == (True, 1, 1)


def test_it_says_so_where_they_do_not_come(two: list[Witness], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(settled, "WAIT_S", 0.01)
    with settled.settled_view(Home(tmp_path), two[0].ledger.storage) as (_, is_settled):
        assert not is_settled


def test_it_does_not_wait_for_what_a_cutoff_has_made_void(
    two: list[Witness], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    one, _ = two
    one.write(key_of(NAME, "mia"), [("act", encode_act(Revoke(OFFICERS[0].public, 0, None, "lost")))])
    monkeypatch.setattr(settled, "sleep", lambda _: pytest.fail("it waits"))
    with settled.settled_view(Home(tmp_path), one.ledger.storage) as (_, is_settled):
        assert is_settled


def _all_of(witness: Witness) -> Run:
    run = witness.ledger.run(OFFICERS[0].public, 0, 1)
    assert run is not None
    return run
