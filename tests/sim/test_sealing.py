"""People write for some and not for others: honest code keeps it so, and the simulator finds code that does not."""

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

import pytest

import ledger.compartments.usable_keys as goods
from keys.sealing import Secret
from keys.signing import PublicKey
from ledger.authority.evaluate import Standing
from ledger.compartments import key_repair, people
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.ring import Ring, seal_to
from ledger.compartments.scope import Scope
from ledger.entries.rows import StoredEntry
from protocol.compartment import Grantee
from sim.actors.sealed_writers import Heard
from sim.machines.founding import AGENCIES, key_of
from sim.machines.stage import Weather
from sim.scenario import draw, play, run_case, with_set
from tests.support.compartment_world import World, person
from tests.vectors.fixtures.vector_cast import ROOTS

pytestmark = pytest.mark.sim

SEALED: Final = Weather(write_every_s=0, neighbours=2, sealed_every_s=4, revoke_every_s=15, cut_every_s=60)
SEEDS: Final = (1, 2)


def violations(seeds: Iterable[int], weather: Weather = SEALED) -> str:
    """What is found by the first seed that finds anything."""
    for seed in seeds:
        found = play(seed, 4, 0, weather=weather, minutes=4).violations
        if found:
            print(f"seed {seed} shows it")  # begin there, when a change of the simulator has made the test slow
            return " | ".join(found)
    return ""


@pytest.mark.medium
def test_sealing_without_a_fault_finds_nothing() -> None:
    assert violations((1, 4)) == ""


@pytest.mark.slow
def test_lists_that_race_end_alike_everywhere() -> None:
    result = play(1, 4, 0, weather=replace(SEALED, lists_every_s=6), minutes=3)
    assert result.violations == []
    assert result.faults["crossed changes"]


@pytest.mark.medium
def test_whoever_read_again_for_a_while_is_no_outsider() -> None:
    """The council cut off a root key by whose word somebody had left, and then that decision became void."""
    assert run_case(with_set(draw(5019, 8, 5), ["sealed_every_s=8"])).violations == []


def test_who_has_heard_less_than_a_writer_brings_nobody_back() -> None:
    world = World(1, [])
    admin, writer, giver = (world.join(person(name), name) for name in ("admin", "writer", "giver"))
    world.certify("mia", admin, "admin", "admin", "")
    world.sync_all()

    def heard(machine: PublicKey) -> Heard:
        return Heard({}, world.view(machine).people.authority, dict(world.has[machine]), {})

    before = heard(giver)
    assert before.has_all_of(heard(writer), {})
    world.revoke("mia", giver, 0, by=admin)
    world.sync(admin, writer)
    wrote = heard(writer)
    assert not heard(giver).has_all_of(wrote, {})
    world.revoke("mia", admin, 0)
    world.sync(ROOTS["mia"].public, giver)
    assert heard(giver).has_all_of(wrote, {}), "what is lacking would be void"
    assert not heard(giver).has_all_of(wrote, {admin: 0}), "on which branch the writer was is not known"
    assert not before.has_all_of(heard(giver), {}), "a root key's entries come to everybody, void or not"


@pytest.mark.medium
def test_outsiders_key_that_is_used_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    honest = key_repair._plan_repair

    def from_anybody(held: Catalogue, ring: Ring, scope: Scope) -> object:
        return honest(held, ring, replace(scope, people=frozenset(held.people.authority.standings)))

    monkeypatch.setattr(key_repair, "_plan_repair", from_anybody)
    found = violations(range(4, 12), replace(SEALED, revoke_every_s=0))
    assert "who was none of its readers" in found


@pytest.mark.medium
def test_boxes_that_are_wrong_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    def careless(secret: Secret, giver: PublicKey, key: PublicKey) -> bytes | None:
        return bytes(80) if key[0] < 64 else seal_to(secret, giver, key)

    monkeypatch.setattr(key_repair, "seal_to", careless)
    assert "invariant 9" in violations(range(1, 9))


@pytest.mark.medium
def test_unit_that_is_open_to_other_agencies_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    own = people._list_grantees

    def everywhere(agency: PublicKey, standing: Standing) -> list[Grantee]:
        roots = [key_of(f"world {seed}", name).public for seed in SEEDS for name in AGENCIES]
        more = [Grantee(one, standing.unit) for one in roots if standing.unit and one != agency]
        return [*own(agency, standing), *more]

    monkeypatch.setattr(people, "_list_grantees", everywhere)
    assert "other readers of compartment" in violations(SEEDS)


@pytest.mark.slow
def test_void_removals_that_count_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    honest = Catalogue.with_rows

    def careless(self: Catalogue, rows: Iterable[StoredEntry]) -> Catalogue:
        return honest(self, [row._replace(disputed=row.disputed and row.kind != "readers") for row in rows])

    monkeypatch.setattr(Catalogue, "with_rows", careless)
    assert "invariant 9" in violations(range(14, 50))


@pytest.mark.medium
def test_keys_that_are_passed_on_by_who_has_not_heard_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(goods, "is_known", lambda held, made: True)
    monkeypatch.setattr(key_repair, "is_known", lambda held, made: True)
    monkeypatch.setattr(goods, "_covers", lambda made, left: True)
    apart = replace(SEALED, cut_every_s=20, cut_for_s=40)  # few seeds show it
    assert "who was none of its readers" in violations(range(102, 163), apart)
