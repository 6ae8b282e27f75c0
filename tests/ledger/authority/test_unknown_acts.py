"""An act of a newer program: whoever does not know it says so, attests nothing, and goes on in all else."""

from pathlib import Path
from typing import Any

import pytest

from keys.errors import AdmissionError
from keys.signing import SigningKey
from ledger.audit import audit_storage
from ledger.entries.ledger import load
from ledger.entries.recount import remeasure_logs
from ledger.search.sqlite.projection import Projection
from ledger.storage.layout import MEASURED
from node.app.network.status import troubles
from node.requests.core.checkpoint_writer import is_due
from node.requests.router import RequestRouter
from node.requests.status.facts import always_fails, requires_attention
from node.requests.status.handler import ledger_status
from node.text.i18n import use
from protocol.acts import is_unknown_act, required_capability
from protocol.codec import encode
from protocol.entry import EntryId
from protocol.version import THIS, Version, encode_version
from tests.support.ledgers import World


def retire(world: World, signer: SigningKey, subject: SigningKey) -> EntryId:
    """What another program may write one day in place of a revocation."""
    return world.write(signer, [("act", encode({"act": "retire", "subject": subject.public}), ())])[0]


@pytest.fixture
def world() -> World:
    return World("unknown acts")


def unknown_faults(world: World) -> list[bytes | None]:
    report = audit_storage(world.ledger.storage, world.charter)
    assert report.root == world.ledger.root()
    assert {fault.kind for fault in report.faults} <= {"unknown-act"}
    return [fault.id for fault in report.faults]


def test_act_that_is_not_known_is_told_only_of_who_may_write_acts(world: World) -> None:
    scc = world.key("scc")
    admin, officer = world.certify(scc, "admin", "scc"), world.certify(scc, "officer", "scc")
    last = world.place(admin.public).prev
    retire(world, officer, admin)
    assert world.ledger.authority.unknown == ()
    assert unknown_faults(world) == []
    known = retire(world, admin, officer)
    assert world.ledger.authority.unknown == (known,)
    assert unknown_faults(world) == [known]
    assert load(world.ledger.storage).authority.unknown == (known,)
    world.record(officer, text="goes on")
    world.revoke(scc, admin.public, last)  # what ends whoever wrote nonsense
    assert world.ledger.authority.unknown == ()
    assert unknown_faults(world) == []


@pytest.mark.parametrize(
    ("value", "unknown", "word"),
    [
        ({"act": "retire", "subject": bytes(32)}, True, "retire"),
        ({"act": "propose", "change": {"suspend": "mia"}}, True, "suspend"),
        ({"act": "approve", "proposal": bytes(32), "until": 5}, True, None),
        ({"act": "approve", "proposal": bytes(32)}, False, None),
        ({"act": 7}, False, "7"),
        (["act"], False, ...),
    ],
)
def test_what_a_newer_program_may_write_is_told_from_what_none_writes(value: object, unknown: bool, word: Any) -> None:
    assert is_unknown_act(encode(value)) is unknown
    if word is not ...:
        assert required_capability(encode(value)) == word


def test_node_that_is_behind_asks_for_an_upgrade_and_attests_nothing(world: World, tmp_path: Path) -> None:
    use("en")
    scc = world.key("scc")
    node, officer = world.certify(scc, "node", "scc"), world.certify(scc, "officer", "scc")
    assert is_due(world.ledger, node.public)
    known = retire(world, scc, officer)
    assert not is_due(world.ledger, node.public)
    projection = Projection(tmp_path / "search.db")
    while projection.catch_up(world.ledger):
        continue
    answer = ledger_status(RequestRouter(world.ledger, projection, node.public))
    alarm = {"key": "", "name": "n", "since_ms": 1, "logs": [], "differing": 0, "released": False}
    answer |= {"running": True, "peers": 0, "disagreements": [alarm]}
    assert requires_attention(answer)
    assert always_fails(answer | {"disagreements": []})
    assert [label for label, _ in troubles(answer)] == ["UPGRADE"]
    assert known.hex()[:12] in dict(troubles(answer))["UPGRADE"]


def test_nobody_signs_an_act_that_some_node_does_not_know(world: World, tmp_path: Path) -> None:
    scc = world.key("scc")
    newer, older = world.certify(scc, "node", "scc", "newer"), world.certify(scc, "node", "scc", "older")
    later = Version("hamkor 9", tuple(sorted((*THIS.can, "retire"))))
    world.write(newer, [("version", encode_version(later), ()), ("address", encode({"addresses": []}), ())])
    desk = RequestRouter(world.ledger, Projection(tmp_path / "search.db"))
    asked: dict[str, Any] = {"key": scc.public, "kind": "act", "can": ["retire"]}
    with pytest.raises(AdmissionError, match="node scc older"):
        desk.look_up(asked | {"op": "prepare"})
    assert desk.look_up(asked | {"can": []} | {"op": "prepare"})
    world.revoke(scc, older.public, None)
    assert desk.look_up(asked | {"op": "prepare"})


def test_upgraded_program_measures_anew_what_another_one_left(world: World) -> None:
    scc = world.key("scc")
    officer = world.certify(scc, "officer", "scc")
    first, _ = [world.record(officer, text=text) for text in ("before", "after")]
    storage = world.ledger.storage
    with storage.read() as view:
        whole = view.get("logs", officer.public) or b""
    world.revoke(scc, officer.public, first)
    assert remeasure_logs(storage) == 0
    with storage.write() as txn:  # as a program leaves it that does not know the act
        txn.put("logs", officer.public, whole)
        txn.put("meta", MEASURED, encode_version(Version("hamkor 0.0")) + (txn.get("meta", b"arrival") or b""))
    assert load(storage).root() != world.ledger.root()
    assert remeasure_logs(storage) == 1
    assert load(storage).root() == world.ledger.root()
    assert remeasure_logs(storage) == 0
