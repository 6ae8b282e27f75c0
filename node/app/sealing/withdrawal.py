"""Tells the author who may have read a sealed record that they have withdrawn (SPEC.md 13.10)."""

from collections.abc import Sequence

from ledger.authority.evaluate import Standing
from ledger.compartments.holders import Holders, envelope_of
from node.api.calls.checkpoints import ReceiptsRequest
from node.api.calls.members import CannotRequest
from node.api.request import send
from node.app.core.session import Session
from node.client.sealed_access import DecryptedView
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId


def withdrawal_notices(session: Session, decrypted: DecryptedView, record: EntryId) -> list[Notice]:
    """Say who at other agencies could open the record, which of their nodes had it, and where it stays visible."""
    catalogue = decrypted.sealed.held
    entry, access = decrypted.courier.sealed(record), decrypted.courier.audiences(record)
    if entry is None or access is None:
        return []
    people, keys = catalogue.people, sorted(Holders(catalogue).of_entry(envelope_of(entry)))
    foreign_keys = [key for key in keys if people.agency(key) != people.agency(entry.key)]
    readers = [*filter(None, map(people.authority.of, foreign_keys))]
    if not readers:
        return [Notice(_("Nobody at another agency could read it."))]
    receivers, possible_receivers, old_nodes = _list_node_names(session, record, readers)
    former_readers = [reader.name for reader in readers if reader.key not in access.people]
    notices = [Notice(_("Its text will be hidden at other agencies as soon as their nodes receive the retraction."))]
    for template, names in (
        (_("Had access, and may have read it: {names}"), [f"{reader.agency} {reader.name}" for reader in readers]),
        (_("Nodes that received it: {names}"), receivers),
        (_("Nodes that may have received it: {names}"), possible_receivers),
        (_("Nodes with an older version, which will still show it: {names}"), old_nodes),
        (_("Former readers, who will not see the retraction: {names}"), former_readers),
    ):
        if names:
            notices.append(Notice(template.format(names=", ".join(sorted(set(names))))))
    return [*notices, Notice("", _("To erase it from all disks too: hamkor erase {id}").format(id=record.hex()[:7]))]


def _list_node_names(
    session: Session, record: EntryId, readers: Sequence[Standing]
) -> tuple[list[str], list[str], list[str]]:
    """Name the readers' nodes that received the record, those that may have, and those too old to hide it."""
    with session.node() as node:
        receipts = send(node, ReceiptsRequest(prefix=record.hex()))
        old_nodes = send(node, CannotRequest(can="grant", keys=[reader.key for reader in readers]))
    agencies, units = {reader.agency for reader in readers}, {reader.serves for reader in readers}
    all_nodes = receipts[0]["nodes"] if receipts else []
    nodes = [row for row in all_nodes if row["agency"] in agencies or row["unit"] in units]
    receivers = [row["name"] for row in nodes if row["checkpoint"]]
    possible_receivers = [row["name"] for row in nodes if not row["checkpoint"]]
    return receivers, possible_receivers, [row["name"] for row in old_nodes]
