"""Where one agency's word takes from another and no rule can stop it, those concerned are told (SPEC.md B)."""

import sys
from importlib import import_module
from pathlib import Path
from typing import Any

import pytest

from keys.errors import AdmissionError
from keys.signing import SigningKey
from ledger.entries.what_if import why_not_root
from ledger.search.sqlite.projection import Projection
from node.requests.router import RequestRouter
from node.requests.status.facts import lines, requires_attention
from node.requests.status.handler import ledger_status
from node.text.i18n import use
from protocol.acts import Admit, Certify, Propose, Rekey
from protocol.card import consent_bytes
from protocol.charter import Agency
from tests.support.erasing_office import Office
from tests.support.ledgers import World

LIMIT = 6


def desk_of(world: World, folder: Path, node: SigningKey) -> RequestRouter:
    use("en")
    projection = Projection(folder / "search.db")
    while projection.catch_up(world.ledger):
        continue
    return RequestRouter(world.ledger, projection, node.public)


@pytest.fixture
def office(monkeypatch: pytest.MonkeyPatch) -> Office:
    """mia's officer has written three entries; a council key's log ends after six."""
    made = Office()
    import_module("node.requests.status.handler")  # all that names the limit must be loaded before it is changed
    import_module("node.requests.writing.next_entry")
    for module in list(sys.modules.values()):
        if "ROOT_ENTRIES_MAX" in getattr(module, "__dict__", ()):
            monkeypatch.setattr(module, "ROOT_ENTRIES_MAX", LIMIT)
    return made


def propose_as_root(world: World, key: SigningKey) -> str:
    return world.act(world.key("scc"), Propose(Admit(Agency("evil", "Evil", key.public)))).hex()


def test_limited_key_is_an_alarm_at_its_agency_until_it_is_revoked(office: Office, tmp_path: Path) -> None:
    theirs = office.certify(office.key("scc"), "node", "scc")
    office.act(office.key("scc"), Propose(Admit(Agency("new", "New", office.key("new").public))))
    assert ledger_status(desk_of(office, tmp_path, office.node))["capped_logs"] == []
    proposal = propose_as_root(office, office.officer)
    for node in (office.node, theirs):
        answer = ledger_status(desk_of(office, tmp_path, node))
        assert requires_attention(answer) == (node is office.node)
        [(_, text)] = lines(answer, "trouble", "capped_logs")
        assert text.startswith(f"scc proposed the key of officer mia (mia) as a root key (act {proposal[:12]})")
        assert "Entries it can still write: 3." in text
    office.revoke(office.key("mia"), office.officer.public, office.place(office.officer.public).prev)
    answer = ledger_status(desk_of(office, tmp_path, office.node))
    assert not requires_attention(answer)
    assert [*lines(answer, "trouble", "capped_logs"), *lines(answer, "detail", "capped_logs")] == []


def test_long_log_is_named_before_and_its_loss_after(office: Office, tmp_path: Path) -> None:
    assert ledger_status(desk_of(office, tmp_path, office.node))["long_logs"] == []
    ours, _ = ([office.record(key, number=number) for number in range(5)] for key in (office.officer, office.other))
    assert ledger_status(desk_of(office, tmp_path, office.node))["long_logs"] == ["officer mia"]
    propose_as_root(office, office.officer)
    desk = desk_of(office, tmp_path, office.node)
    assert "Entries void for that reason: 2 (" in dict(lines(ledger_status(desk), "trouble", "capped_logs"))["LIMITED"]
    with pytest.raises(AdmissionError, match="was proposed as a root key"):
        desk.look_up({"key": office.officer.public} | {"op": "prepare"})
    office.revoke(office.key("mia"), office.officer.public, ours[-2])
    answer = ledger_status(desk_of(office, tmp_path, office.node))
    assert "Entries void for that reason: 1 (" in dict(lines(answer, "detail", "capped_logs"))["limited"]


def test_council_refuses_a_key_that_consented_to_another_agency_and_no_other() -> None:
    world = World("root keys")
    key = world.key("person")
    changes = [Admit(Agency("new", "New", key.public)), Rekey("scc", key.public, 0, None)]
    world.act(world.key("mia"), Certify(key.public, "officer", "Ali", "mia", "", ()))
    assert [why_not_root(world.ledger, change) for change in changes] == [None, None]
    world.act(world.key("mia"), Certify(key.public, "officer", "Ali", "mia", "", (), key.sign(consent_bytes("mia"))))
    assert all("belongs to Ali of mia" in (why_not_root(world.ledger, change) or "") for change in changes)
    assert why_not_root(world.ledger, Rekey("mia", key.public, 0, None)) is None  # or a thief could block the rekey


def test_both_agencies_hear_of_steps_that_go_with_a_record(tmp_path: Path) -> None:
    office = Office()

    def ask(op: str, **request: Any) -> Any:
        return desk_of(office, tmp_path, office.node).answer({"op": op, **request})

    def lost(key: SigningKey, after: int) -> list[tuple[str, str, int]]:
        rows = ask("news", by=key.public, after=after)["lost_steps"]
        return [(row["id"], row["state"], row["steps"]) for row in rows]

    office.step(office.certify(office.key("scc"), "node", "scc"), office.gone, "receipt", unit="scc")
    for chief, state in zip(office.chiefs, ("closed", "erased"), strict=True):
        assert ask("erasure", prefix=office.gone.hex())["steps_by_others"] == {"scc": 1}
        seen = office.ledger.arrival() - 1
        assert lost(office.other, seen) == []
        office.erase(chief, office.gone)
        assert lost(office.other, seen) == [(office.gone.hex(), state, 1)]
        assert lost(office.officer, seen) == []  # its own agency's decision
    assert ask("erasure", prefix=office.gone.hex())["steps_by_others"] == {"scc": 1}
    assert ask("erasure", prefix=office.steps[0].hex())["steps_by_others"] == {}
