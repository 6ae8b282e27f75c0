"""Only an entry that counts and is sealed can show that its author let an outsider read."""

from keys.entropy import system_entropy
from ledger.audit.run import audit_storage
from ledger.compartments.encryption import prepare
from ledger.compartments.ring import Ring
from protocol.compartment import Grantee, definition
from protocol.sealed_body import contents
from tests.support.ledgers import World


def test_only_sealed_entries_that_count_are_noted_as_sealed_for_an_ended_key():
    world = World()
    mia = world.key("mia")
    writer, leaver = (world.certify(mia, "officer", "mia", name) for name in ("Karimov", "Tosheva"))
    readers, content = definition([Grantee(mia.public)]), contents("record", (), b"\x80")
    world.seal(writer, readers, content)
    sealed = prepare(world.held(), Ring(writer), readers, system_entropy).seal(content)
    revocation = world.revoke(mia, leaver.public, None)
    world.draft(writer, *sealed, refs=[revocation])
    not_sealed = world.draft(writer, "keys", sealed.space, sealed.body)
    first, second, _void = (world.draft(writer, *sealed) for _ in range(3))
    world.revoke(mia, writer.public, second)
    notes = audit_storage(world.ledger.storage, world.charter).notes
    assert [(note.kind, note.id) for note in notes] == [
        ("void", None),
        ("malformed", not_sealed),
        ("late", first),
        ("late", second),
    ]
