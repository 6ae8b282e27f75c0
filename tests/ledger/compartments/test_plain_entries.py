"""A reader gets the sealed entries as if they had been written unencrypted."""

from keys.entropy import system_entropy
from ledger.compartments.audiences import draft_grants
from ledger.compartments.encryption import prepare_for_any_writer
from ledger.compartments.plain_entries import open_all
from ledger.compartments.proof_keys import seal_of
from ledger.compartments.ring import Ring
from ledger.entries.ledger import Arrived
from protocol.compartment import Grantee, definition
from protocol.sealed_body import contents
from tests.support.ledgers import World


def test_shared_entry_arrives_with_its_grant_for_the_audience_but_keeps_its_place_for_its_own_readers():
    world = World()
    writer, guest = (world.certify(world.key(agency), "officer", agency) for agency in ("mia", "scc"))
    home, audience = (definition([Grantee(world.key(agency).public)]) for agency in ("mia", "scc"))
    shared_id, _ = world.seal(writer, home, contents("record", (), b"shared"), contents("step", (), b"kept"))
    catalogue, ring = world.held(), Ring(writer)
    body_keys = {shared_id: seal_of(catalogue, ring, world.ledger.entry(shared_id)).key}
    encryptor = prepare_for_any_writer(catalogue, ring, audience, system_entropy)
    for draft in (*encryptor.drafts, *draft_grants(encryptor, shared_id, body_keys)):
        world.draft(writer, *draft)
    rows, _ = world.ledger.kept(0, 100)
    shared, kept = (
        Arrived(row.arrival, world.ledger.entry(row.id), disputed=False) for row in rows if row.kind == "sealed"
    )

    def read_as(key):
        opened = open_all(world.held(), Ring(key), [shared, kept])
        return [(found.arrival, found.entry.kind, found.entry.body, found.space) for found in opened]

    space = home.space(world.ledger.network_id)
    assert read_as(writer) == [(shared.arrival, "record", b"shared", space), (kept.arrival, "step", b"kept", space)]
    assert read_as(guest) == [(rows[-1].arrival, "record", b"shared", space)]
