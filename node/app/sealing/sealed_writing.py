"""Writes sealed records and steps, and gives their keys to those with whom the record was shared."""

from collections.abc import Collection, Sequence

from node.app.core.sealed_signing import encrypt_and_sign, help_newcomers
from node.app.core.session import Session
from node.client import Node
from node.client.sealed_access import DecryptedView
from node.client.sealed_threads import refetch_threads
from protocol.body import parse_record, parse_step
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.frame import Draft


def share_step_keys(session: Session, node: Node, mine: DecryptedView, ids: Collection[EntryId]) -> None:
    """Give the keys of the entries `ids`, which were just written, to everybody with whom their record was shared.

    If that fails, other readers do it later.
    """
    help_newcomers(session, node, refetch_threads(session.home, node, mine, ids))


def seal(
    session: Session, node: Node, mine: DecryptedView, where: Definition, drafts: Sequence[Draft]
) -> list[EntryId]:
    """Encrypt entries for the compartment `where`, sign and submit them, and return their ids.

    If they concern a record that was shared with further readers, those get the keys too.
    """
    catalogue = mine.sealed.held
    records = {parse_step(body).record for kind, body, _refs in drafts if kind == "step"}
    shared = records & catalogue.handed.keys()
    is_guest = bool(shared) and all(map(mine.courier.admits, records))
    ids = encrypt_and_sign(session, node, mine, where, drafts, is_guest=is_guest)
    if shared or (catalogue.handed and _has_alert(drafts)):
        share_step_keys(session, node, mine, [*ids, *shared])  # the node may not know which record a guest writes on
    return ids


def _has_alert(drafts: Sequence[Draft]) -> bool:
    return any(kind == "record" and parse_record(body).type == "alert" for kind, body, _refs in drafts)
