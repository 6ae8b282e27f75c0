"""Under which key a writer seals, and who supplies a missing key, and when (SPEC.md 13.5)."""

from hashlib import sha256
from random import Random

import pytest

from ledger.compartments.key_graph import reach
from ledger.compartments.key_repair import (
    WAIT_MS,
    draft_missing_keys,
    list_members_without_key,
    list_suppliable_keys,
    repair_keys,
    schedule_missing_keys,
    state,
)
from ledger.compartments.ring import Ring
from ledger.compartments.scope import circle, compartment
from protocol.compartment import Grantee, definition, encode_readers
from protocol.sealed_keys import Keys, KnownPosition, encode_keys, parse_keys
from tests.support.compartment_staff import (
    ADMIN,
    GUEST,
    HOME,
    KARIMOV,
    MIA,
    PERSONS,
    PERSONS_SPACE,
    SAIDOVA,
    SCC,
    SCC_NODE,
    TEAM_NODE,
    UMAROV,
    hire,
    name_of,
    secret_of,
    use_keys,
    write_key,
)
from tests.support.compartment_world import person
from tests.vectors.fixtures.vector_cast import NETWORK

TEAM = Grantee(MIA, "imt-4")
FOR_TEAM = definition([TEAM])
KNOWN, UNKNOWN = (), (KnownPosition(MIA, 999),)  # what the maker of a key names


def repair(world, catalogue, writer, readers=PERSONS):
    return repair_keys(catalogue, world.rings[writer], compartment(catalogue, readers), world.entropy)


def find_missing(world, key):
    return list_suppliable_keys(world.view(None), world.rings[key])


def find_subjects(world, key):
    return {missing.asked for missing in find_missing(world, key)}


def find_waits_ms(world, node):
    return {missing.asked: missing.wait_ms for missing in schedule_missing_keys(world.view(None), world.rings[node])}


def order_turns(subject, nodes):
    return sorted(nodes, key=lambda node: sha256(subject + node).digest())


def test_writer_takes_the_smallest_good_key_that_no_other_carries_and_adds_only_what_it_cannot_reach(world):
    numbers, makers = range(1, 9), {1: KARIMOV, 2: UMAROV, 3: SAIDOVA}
    use_keys(world, KARIMOV, *numbers)
    without_keys, rng = world.view(None), Random(0)
    for _ in range(40):
        carried, rows = {}, []
        for number in rng.sample(numbers, len(numbers)):
            carried[number] = set(rng.sample(numbers, rng.choice([0, 1, 1, 2]))) - {number}
            made = KNOWN if number in makers else None
            rows.append(
                write_key(world, makers.get(number, KARIMOV), number, to=[KARIMOV], carries=carried[number], made=made)
            )
            if number not in makers:
                rows.append(write_key(world, ADMIN, number, to=[KARIMOV]))
        world.rings[KARIMOV] = Ring(person("Karimov"))
        result = repair(world, without_keys.with_rows(rows), KARIMOV)

        under = {number: reach([number], carried) for number in numbers}
        heads = [key for key in makers if all(other in under[key] for other in makers if key in under[other])]
        chosen = min(heads, key=name_of)
        assert result.secret == secret_of(chosen)
        added = {number for number in numbers for keys in result.entries if name_of(number) in keys.carries}
        assert reach([chosen, *added], carried) == set(numbers)
        assert [key for key in added if key in reach({chosen, *added} - {key}, carried)] == []


def test_reader_cannot_make_an_outsiders_key_good_by_claiming_it_without_having_it(world):
    write_key(world, ADMIN, 1)
    world.write(UMAROV, "keys", encode_keys(Keys(name_of(1), {UMAROV: bytes(80)}, made=KNOWN)), PERSONS_SPACE)
    assert repair(world, world.view(None), KARIMOV).secret != secret_of(1)


@pytest.mark.parametrize(
    ("claimant", "is_void", "is_carried"),
    [(UMAROV, False, False), (UMAROV, True, True), (ADMIN, False, True)],
    ids=["a reader", "a void entry", "an outsider"],
)
def test_old_key_is_held_back_only_if_a_reader_names_a_place_that_is_unknown_here(world, claimant, is_void, is_carried):
    write_key(world, KARIMOV, 1)
    write_key(world, KARIMOV, 2)
    use_keys(world, KARIMOV, 1)
    catalogue = world.view(None)
    claim = write_key(world, claimant, 1, made=UNKNOWN)._replace(disputed=is_void)
    entries = repair(world, catalogue.with_rows([claim]), KARIMOV).entries
    assert [[*keys.carries] for keys in entries] == ([[name_of(1)]] if is_carried else [])


def test_newcomer_seals_a_new_key_to_themselves_as_well_as_to_the_other_readers(world):
    world.seal(KARIMOV, FOR_TEAM)
    newcomer = hire(world, "mia", "officer", "Tosheva", "imt-4")
    (keys,) = repair(world, world.view(None), newcomer, definition([TEAM, Grantee(SCC, name="Saidova")])).entries
    assert (keys.people.keys(), len(keys.circles)) == ({newcomer, SAIDOVA}, 1)


def test_key_that_has_reached_all_persons_and_circles_needs_no_repair(world):
    readers = definition([TEAM, Grantee(SCC, name="Saidova")])
    world.seal(KARIMOV, readers)
    assert repair(world, world.view(None), UMAROV, readers).entries == ()


def test_boxes_go_to_exactly_those_newcomers_whose_turn_has_come(world):
    world.seal(KARIMOV, FOR_TEAM)
    newcomers = {hire(world, "mia", "officer", name, "imt-4") for name in ("Tosheva", "Yusupov", "Nazarov")}
    missing = find_missing(world, TEAM_NODE)
    assert {key.asked for key in missing} == newcomers
    (draft,) = draft_missing_keys(world.view(None), world.rings[TEAM_NODE], missing[:2], world.entropy)
    assert parse_keys(draft.body).people.keys() == {key.asked for key in missing[:2]}


def test_nodes_take_turns_to_help_each_newcomer_and_a_new_node_has_no_turn_for_itself(world):
    nodes = [TEAM_NODE, hire(world, "mia", "node", "second", "imt-4")]
    world.sync_all()
    world.seal(KARIMOV, FOR_TEAM)
    officer = hire(world, "mia", "officer", "Tosheva", "imt-4")
    new_node = hire(world, "mia", "node", "third", "imt-4")
    turns = {officer: order_turns(officer, [*nodes, new_node]), new_node: order_turns(new_node, nodes)}
    for node in nodes:
        assert find_waits_ms(world, node) == {subject: WAIT_MS * order.index(node) for subject, order in turns.items()}
    catalogue = world.view(None)
    assert list_members_without_key(catalogue, world.rings[KARIMOV]) == sorted(turns.items())
    assert list_members_without_key(catalogue, world.rings[officer]) == [(officer, turns[officer])]


def test_newcomer_makes_a_key_for_its_circle_only_as_a_node_and_after_all_others_had_their_turn(world):
    world.seal(KARIMOV, FOR_TEAM)
    new_node = hire(world, "mia", "node", "second", "imt-4")
    space = circle(world.view(None), TEAM).space
    turn = order_turns(space, [TEAM_NODE, new_node]).index(new_node)
    assert find_waits_ms(world, new_node)[space] == WAIT_MS * (2 + turn)
    assert space not in find_subjects(world, new_node)
    world.revoke("mia", UMAROV, 0)  # now no key is good, so there is nobody to wait for
    assert find_waits_ms(world, new_node)[space] == WAIT_MS * turn
    assert space in find_subjects(world, new_node)


def test_all_circles_and_compartments_are_repaired_at_once(world):
    whole_agency, compartments = Grantee(MIA), [definition([TEAM, Grantee(MIA)]), PERSONS]
    for readers in compartments:
        world.seal(UMAROV, readers)
    world.sync_all()
    for readers in compartments:
        world.seal(KARIMOV, readers)
    world.revoke("mia", UMAROV, 0)  # with the entries that stated the definitions and made the keys
    catalogue = world.view(None)
    circle_spaces = [circle(catalogue, reader).space for reader in (TEAM, whole_agency)]
    first, second = sorted(readers.space(NETWORK) for readers in compartments)
    drafts = draft_missing_keys(catalogue, world.rings[KARIMOV], find_missing(world, KARIMOV), world.entropy)
    assert [(draft.kind, draft.space) for draft in drafts] == [
        *(("keys", space) for space in circle_spaces),
        ("readers", None),
        ("keys", first),
        ("readers", None),
        ("keys", second),
    ]


def test_good_key_that_does_not_carry_a_key_in_use_is_repaired(world):
    write_key(world, KARIMOV, 1, to=[KARIMOV])
    write_key(world, KARIMOV, 2)
    (old_entry,) = use_keys(world, KARIMOV, 1)
    assert find_subjects(world, KARIMOV) == {old_entry.space}
    write_key(world, KARIMOV, 2, to=[], carries=[1], made=None)
    assert find_subjects(world, KARIMOV) == set()


def test_good_key_is_sealed_to_a_circle_that_has_got_its_own_key_since(world):
    readers = definition([GUEST, Grantee(SCC)])
    note = world.seal(KARIMOV, readers)
    world.seal(SAIDOVA, definition([Grantee(SCC)]))
    assert find_subjects(world, KARIMOV) == {note.row.space}


def test_departure_alone_does_not_make_nodes_replace_a_key_that_all_readers_have_through_their_circles(world):
    note = world.seal(KARIMOV, definition([TEAM, Grantee(MIA)]))
    world.revoke("mia", hire(world, "mia", "officer", "Tosheva", "imt-4"), 0)
    assert note.row.space not in find_subjects(world, KARIMOV)
    hire(world, "mia", "officer", "Yusupov", "imt-4")
    assert note.row.space in find_subjects(world, KARIMOV)


def test_definition_that_only_a_void_entry_states_is_stated_again_although_no_key_is_missing(world):
    world.sign(SCC_NODE, state(world.view(None), HOME))
    world.sync_all()
    world.seal(KARIMOV, HOME)
    world.revoke("scc", SCC_NODE, 0)
    drafts = draft_missing_keys(world.view(None), world.rings[KARIMOV], find_missing(world, KARIMOV), world.entropy)
    assert drafts == [("readers", None, encode_readers(HOME))]
