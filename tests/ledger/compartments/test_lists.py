"""Named lists of readers: which exist, who is on them, and which changes crossed (SPEC.md 13.9)."""

from ledger.compartments.key_repair import state
from ledger.compartments.lists import change_list, find_list_conflicts, find_named_lists, members_of
from protocol.compartment import Addition, Grantee, Removal, list_definition, parse_readers
from tests.support.compartment_staff import GUEST, KARIMOV, MIA, OWNED, SAIDOVA, SCC, UMAROV, hire
from tests.vectors.fixtures.vector_cast import NETWORK

LIST = list_definition(MIA, "north")
TEAM, CUSTOMS = Grantee(MIA, "imt-4"), Grantee(SCC)


def change(world, author, *, add=(), remove=()):
    """Change the list by what the author has heard, and return the entries."""
    drafts = change_list(world.view(author), LIST, add, remove)
    return [world.write(author, kind, body, refs=refs) for kind, body, refs in drafts]


def test_list_exists_only_if_it_has_a_name_and_its_owner_has_added_somebody(world):
    east, by_stranger, only_removed = (list_definition(MIA, name) for name in ("east", "south", "west"))
    for readers, author, is_addition in (
        (LIST, KARIMOV, True),
        (east, UMAROV, True),
        (by_stranger, SAIDOVA, True),
        (only_removed, KARIMOV, False),
        (OWNED, SAIDOVA, True),
    ):
        world.sign(author, state(world.view(None), readers))
        world.change(author, readers, GUEST, add=is_addition)
    assert find_named_lists(world.view(None)) == [east, LIST]


def test_name_of_a_list_is_shown_as_a_member_once_somebody_is_certified_under_it(world):
    change(world, KARIMOV, add=[GUEST])
    assert members_of(world.view(None), LIST) == [GUEST]
    hire(world, "mia", "officer", "#north")
    assert members_of(world.view(None), LIST) == [Grantee(MIA, name="#north"), GUEST]


def test_each_reader_gets_an_entry_that_names_the_earlier_changes_of_that_reader_alone(world):
    space, other = LIST.space(NETWORK), Grantee(MIA, name="Umarov")
    change(world, KARIMOV, add=[GUEST])
    guest_added, team_added = change(world, KARIMOV, add=[GUEST, TEAM])
    (guest_added_too,) = change(world, UMAROV, add=[GUEST])
    (customs_removed,) = change(world, UMAROV, remove=[CUSTOMS])
    world.sync(KARIMOV, UMAROV)
    entries = change(world, KARIMOV, add=[CUSTOMS, other], remove=[GUEST, TEAM])
    assert {parse_readers(entry.body): set(entry.refs) for entry in entries} == {
        Removal(space, (GUEST,)): {guest_added.id, guest_added_too.id},
        Removal(space, (TEAM,)): {team_added.id},
        Addition(space, (CUSTOMS,), saw=(customs_removed.id,)): set(),
        Addition(space, (other,), saw=()): set(),
    }
    assert members_of(world.view(None), LIST) == sorted([CUSTOMS, other])


def test_addition_that_crossed_a_removal_is_a_conflict_until_the_reader_is_added_again(world):
    addition, _ = change(world, KARIMOV, add=[GUEST, TEAM])
    (removal,) = change(world, UMAROV, remove=[GUEST])
    conflicts = find_list_conflicts(world.view(None), LIST)
    assert [(found.grantee, found.addition.id, found.removal.id) for found in conflicts] == [
        (GUEST, addition.id, removal.id)
    ]
    world.sync(KARIMOV, UMAROV)
    change(world, KARIMOV, add=[GUEST])
    assert [*find_list_conflicts(world.view(None), LIST)] == []
