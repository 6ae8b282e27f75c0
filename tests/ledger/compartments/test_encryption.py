"""What a writer drafts is enough for every reader, and a hidden compartment's keys are not used."""

from ledger.compartments.encryption import Unread, peek, prepare_for_any_writer, read_sealed
from ledger.compartments.scope import circle
from protocol.compartment import Grantee, definition
from protocol.sealed_body import contents
from tests.support.compartment_staff import GUEST, HOME, KARIMOV, MIA, SAIDOVA, UMAROV, share
from tests.vectors.fixtures.vector_cast import NETWORK

UNUSABLE_KEY = bytes([3]) + bytes(31)  # outside the main group, so nothing can be sealed to it


def test_first_writer_states_the_definition_and_makes_keys_for_both_their_circles_and_the_compartment(world):
    readers = definition([Grantee(MIA), Grantee(MIA, "imt-4")])
    world.seal(KARIMOV, readers)
    circle_spaces = [circle(world.view(None), reader).space for reader in readers.readers]
    assert [(row.kind, row.space) for row in world.logs[KARIMOV]] == [
        ("readers", None),
        *(("keys", space) for space in circle_spaces),
        ("keys", readers.space(NETWORK)),
        ("sealed", readers.space(NETWORK)),
    ]


def test_outsider_writes_for_the_readers_although_one_of_them_has_a_key_that_takes_no_box(world):
    world.certify("mia", UNUSABLE_KEY, "officer", GUEST.name, "")
    encryptor = prepare_for_any_writer(world.view(None), world.rings[SAIDOVA], HOME, world.entropy)
    content = contents("record", (), b"a tip")
    rows = world.sign(SAIDOVA, [*encryptor.drafts, encryptor.seal(content)])
    assert [row.kind for row in rows] == ["readers", "keys", "sealed"]
    assert read_sealed(world.view(None), world.rings[KARIMOV], rows[-1]) == content


def test_entry_is_not_opened_through_a_hidden_compartment_but_through_any_other(world):
    note = world.seal(KARIMOV, HOME)
    home, audience = note.row.space, share(world, KARIMOV, note.row, definition([Grantee(MIA)])).space
    catalogue, ring = world.view(None), world.rings[KARIMOV]
    readings = [read_sealed(catalogue, ring, note.row, hidden) for hidden in ({home}, {audience}, {home, audience})]
    assert readings == [note.content, note.content, Unread.NO_KEY]


def test_only_a_reader_can_peek_at_a_text(world):
    note = world.seal(KARIMOV, HOME, "a source")
    catalogue = world.view(None)
    assert b"a source" in peek(catalogue, world.rings[KARIMOV], note.row)
    assert peek(catalogue, world.rings[UMAROV], note.row) is None
