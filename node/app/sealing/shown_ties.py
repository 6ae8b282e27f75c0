"""Finds the other records that a sealed record names. Whoever gets to read it learns of its ties to them."""

from collections.abc import Iterator

from keys.errors import FormatError, UsageError
from ledger.records.document import LINK, Operation, changes
from ledger.search.language.ids_in_text import find_ids
from node.api.calls.records import ShowAnswer, ShowRequest
from node.api.request import send
from node.app.core.session import Session
from node.app.reading.purpose import to_write
from node.app.reading.sealed import note_reading
from node.client import Node
from node.client.sealed_access import DecryptedView
from node.text.i18n import _
from node.text.labels import relation_label
from node.text.notices import Notice
from protocol.body import parse_record, parse_step
from protocol.entry import EntryId


def describe_shown_ties(session: Session, node: Node, view: DecryptedView, record: EntryId) -> list[Notice]:
    """Return a notice that names each record to which a new reader will see a tie; none if there is no such record.

    The list is never cut, since it is what the person agrees to. For a marked record it is logged as a reading.
    """
    shared = view.opened.records.with_sequels(record)
    own_ids = {arrived.entry.id.hex() for sequel in shared for arrived in view.opened.records.thread(sequel)}
    relations: dict[str, dict[str, None]] = {}
    sealed_ids = set[str]()
    for prefix, relation in dict.fromkeys(_list_named_ids(view, shared)):
        other = _find_entry(node, prefix)
        if other is None or other["id"] in own_ids:
            continue
        relations.setdefault(other["id"], {})[relation] = None
        if other["kind"] == "sealed" or other.get("sealed"):
            sealed_ids.add(other["id"])
    if not relations:
        return []
    if view.opened.mark(record):
        note_reading(session, node, view, [record], session.command, to_write(session)["why"])
    lines = [_("They will see that {id} is or was tied to these records:").format(id=record.hex()[:7])]
    for id_ in sorted(relations, key=sealed_ids.__contains__):  # the sealed ones last, where they stay in sight
        words = [*map(relation_label, filter(None, relations[id_]))] or [_("named in it")]
        if id_ in sealed_ids:
            words.append(_("sealed"))
        lines.append(f"  {id_[:7]}  {', '.join(words)}")
    return [Notice("\n".join(lines), is_alarm=bool(sealed_ids), records=tuple(relations))]


def _find_entry(node: Node, prefix: str) -> ShowAnswer | None:
    try:
        return send(node, ShowRequest(prefix=prefix, is_unshown=True))
    except UsageError:  # several ids begin like this, so it names none of them
        return None


def _list_named_ids(view: DecryptedView, records: list[EntryId]) -> Iterator[tuple[str, str]]:
    """Yield each id in these records and their steps, with its link's relation or "". The history is shared too."""
    for entry in (arrived.entry for record in records for arrived in view.opened.records.thread(record)):
        try:
            if entry.kind == "record":
                step, fields = "", parse_record(entry.body or b"").fields
            else:
                parsed = parse_step(entry.body or b"")
                step, fields = parsed.step, parsed.fields
        except FormatError:  # nobody is shown such a body
            continue
        yield from ((word.lower(), "") for word in find_ids(dict(fields)))
        for slot, _value in changes(Operation(entry.id, b"", "", 0, step, fields)):
            if slot.startswith(LINK):
                relation, _colon, other = slot.removeprefix(LINK).rpartition(":")
                yield other, relation
