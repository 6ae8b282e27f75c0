"""What the author is told after taking a sealed record back (SPEC.md 13.10)."""

from ledger.compartments.holders import Holders, envelope_of
from node.app.core.session import Session
from node.app.reading.reader import answer_rows
from node.cli.terminal.output import note
from node.client.sealed_access import Mine
from node.text.i18n import _
from protocol.entry import EntryId


def report_withdrawal(session: Session, mine: Mine, record: EntryId) -> None:
    """Say who at other agencies could open the record, whose nodes had it, and where its text stays in sight."""
    who, entry, audiences = mine.sealed.held.people, mine.courier.sealed(record), mine.courier.audiences(record)
    if entry is None or audiences is None:
        return
    keys = Holders(mine.sealed.held).of_entry(envelope_of(entry))
    others = [
        one for key in sorted(keys) if who.agency(key) != who.agency(entry.key) and (one := who.authority.of(key))
    ]
    if not others:
        note(_("Nobody at another agency could open it."))
        return
    with session.node() as node:
        nodes = answer_rows(node.ask("receipts", prefix=record.hex(), all=False))[0]["nodes"]
        old = answer_rows(node.ask("cannot", can="grant", keys=[one.key for one in others]))
    theirs = [row for row in nodes if any(one.agency == row["agency"] or one.serves == row["unit"] for one in others)]
    former = [one.name for one in others if one.key not in audiences.people]
    note(_("Its text is hidden at other agencies as soon as their nodes hear of this."))
    for text, names in (
        (_("Could open it, and may have read it: {names}"), [f"{one.agency} {one.name}" for one in others]),
        (_("Nodes that had it: {names}"), [row["name"] for row in theirs if row["checkpoint"]]),
        (_("Nodes that may have had it: {names}"), [row["name"] for row in theirs if not row["checkpoint"]]),
        (_("Nodes whose older program goes on showing it: {names}"), [row["name"] for row in old]),
        (_("Former readers, who do not hear of this: {names}"), former),
    ):
        if names:
            note(text.format(names=", ".join(sorted(set(names)))))
    note(_("To take it off all disks, too: hamkor erase {id}").format(id=record.hex()[:7]))
