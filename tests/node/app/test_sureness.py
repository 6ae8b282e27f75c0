"""A new or restored node sets no cutoff by itself until it has synced, and `certify` warns of shared names."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from keys.keyfile import read_owner
from ledger.entries.shortfall import PeerHolding
from node.app.core.store import open_reader
from node.daemon.links.first_sync import FirstSync
from node.home import open_home
from node.home.sureness import is_unsure
from protocol.version import on_link
from tests.support.sealed_town import NODE
from tests.support.sealed_town import town as town

REVOKE = "revoke Saidov --reason left --yes"


@pytest.fixture
def restored(town):
    """A home that is made from a copy of mia-hq, and certified there."""
    town.ok("add case title=Burgut", "Saidov")
    town.ok("copy copied")
    town.ok(f"restore copied --name mia-2 --agency mia --unit mia-hq {NODE} --yes", at="new")
    town.ok("certify new/node.card", "mia")
    town.carry("mia-hq", "new")
    return open_home(Path("new"))


def test_founder_revokes_before_the_first_sync_and_a_newcomer_does_not(town):
    town.carry("mia-hq", "scc-hq")
    assert town.run("revoke Tosheva --reason left --yes", "scc", "scc-hq")[0] == 9
    town.ok(REVOKE, "mia")


def test_restored_node_refuses_until_a_drive_has_come_but_a_cutoff_can_be_named(town, restored):
    status, _out, refusal = town.run(REVOKE, "mia", "new")
    assert status == 9
    assert "never synced" in refusal
    assert "never synced" in town.ok("stolen Saidov", at="new")
    Path("usb").mkdir()
    town.ok("stick usb")
    town.ok("stick usb", at="new")
    assert "never synced" not in town.ok(f"{REVOKE} --allow void", "mia", "new")


def test_drive_from_another_restored_node_makes_nobody_sure(town, restored):
    town.ok(f"restore copied --name mia-3 --agency mia --unit mia-hq {NODE} --yes", at="other")
    town.ok("certify other/node.card", "mia")
    for name in ("new", "other"):
        town.carry("mia-hq", name)
    Path("usb").mkdir()
    town.ok("stick usb", at="other")
    town.ok("stick usb", at="new")
    assert town.run(REVOKE, "mia", "new")[0] == 9


def test_lone_survivor_names_the_cutoff_and_is_sure_of_whom_it_certifies(town, restored):
    assert "never synced" in town.ok(f"{REVOKE} --all", "mia", "new")
    town.hire("Nazarov", "mia", "mia-hq", at="new")
    assert "never synced" not in town.ok("revoke Nazarov --reason left --yes --allow void", "mia", "new")


def sync(home, peers, *, compared=True, holdings=()):
    """Let a home see these peers, each with whether it is unsure. Return whether it then says that it is unsure."""
    links = {
        read_owner(Path(f"{name}/node.key")).public: SimpleNamespace(
            runs=on_link((), crowded=False, unsure=unsure), compared=compared, same_ms=None
        )
        for name, unsure in peers.items()
    }
    backlog = SimpleNamespace(holdings=lambda _now: [PeerHolding(key, None, 9) for key in links if holdings])
    events = []
    with open_reader(home) as ledger:
        engine = SimpleNamespace(ledger=ledger, peers=links, backlog=backlog, key=read_owner(home.key_path).public)
        first_sync = FirstSync(home, engine, events.append)
        first_sync.read_marker()
        first_sync.check_peers()
    return events[-1].is_unsure


@pytest.mark.parametrize(
    ("peers", "options", "stays_unsure"),
    [
        ({"scc-hq": False}, {}, False),
        ({"scc-hq": True}, {}, True),
        ({"scc-hq": False}, {"compared": False}, True),
        ({"scc-hq": False}, {"holdings": True}, True),
        ({"scc-hq": True, "imt-4": True, "mia-hq": True}, {}, False),
    ],
)
def test_only_a_finished_sync_with_a_sure_node_or_with_all_makes_a_node_sure(restored, peers, options, stays_unsure):
    assert sync(restored, peers, **options) is stays_unsure
    assert is_unsure(restored) is stays_unsure


def test_founders_home_can_make_others_sure(town):
    assert not sync(open_home(Path("mia-hq")), {})
    assert sync(open_home(Path("scc-hq")), {})


def test_certify_says_when_a_unit_becomes_joint(town):
    assert "joint team" not in town.hire("Yusufov", "scc", "ombor")
    assert "only scc uses the unit ombor" in town.hire("Mirzayev", "mia", "ombor")
    assert "joint team" not in town.hire("Nazarov", "mia", "ombor")


def test_certify_says_when_a_name_is_a_nodes(town):
    for home, agency in (("post", "scc"), ("twin", "mia")):
        town.ok(f"init --charter charter --name post --agency {agency} --unit imt-4 {NODE}", at=home)
    assert "has a node called" not in town.ok("certify post/node.card", "scc")
    assert "the name of a node of scc" in town.hire("Nazarov", "scc", "post")
    assert "scc has a node called post too" in town.ok("certify twin/node.card", "mia")


def test_revocation_does_not_give_a_unit_the_marked_exhibits_of_others(town):
    town.ok("add evidence exhibit_no=9 object=phone handling.tlp=AMBER", "Karimov")
    (left_behind,) = town.json("revoke Tosheva --reason left --yes --allow void", "scc")["left_behind"]
    assert (left_behind["exhibits"]["count"], left_behind["marked_exhibits"]) == (0, 1)


def test_backup_warns_of_the_nodes_own_disk(town):
    assert "node's own disk" in town.ok("backup copies")
