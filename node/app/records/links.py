"""Link records, and declare two seizures to be one event."""

from typing import Any, cast

from keys.errors import UsageError
from ledger.records.document import LINK
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from node.app.core.interaction import can_ask
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.reader import answer_map
from node.app.records.duplicates import ask_same, report_text, show_pair
from node.app.records.write import target_of, write_step
from node.cli.terminal.output import note, print_json
from node.text.i18n import _
from protocol.body import encode_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft


def write_link(session: Session, prefix: str, other: str, relation: str, *, remove: bool) -> WriteResult:
    """Write the step that links two records, or takes the link away."""
    source = target_of(session, prefix, content=remove)
    named = _("{id} is sealed, and this link would reveal it in plain").format(id=other)
    target = target_of(session, other, sealed="" if source.mine is not None else named)
    if source.record == target.record:
        raise UsageError("a record cannot be linked to itself")
    if relation == "same_event" and {source.type, target.type} != {"seizure"}:
        raise UsageError("only seizures are counted, so only two seizures can be the same event")
    fields: dict[str, Value] = {"to": target.record.hex(), "relation": relation}
    slot = f"{LINK}{relation}:{target.record.hex()}"
    if remove:
        fields["remove"] = True
    return write_step(session, source, "link", fields, source.refs([slot] if remove else []))


def same(session: Session, *, id_: str | None, other: str | None, remove: bool, no: bool = False) -> int | WriteResult:
    """`same`: two seizures are one event; sure once officers of both records' agencies have said so."""
    if id_ and other:
        return write_link(session, id_, other, OTHER_EVENT if no else SAME_EVENT, remove=remove)
    if id_ or remove or no:
        raise UsageError("name both seizures: hamkor same ID ID")
    return _answer_open_pairs(session)


def _answer_open_pairs(session: Session) -> int | WriteResult:
    """Go through what others ask of this agency, and what looks alike. Exit 1 if there is nothing."""
    answer = answer_map(session.ask("seizure_questions", agency=session.key[1].agency, alike=True))
    pairs = cast("list[list[dict[str, Any]]]", answer["pairs"])
    if session.json:
        print_json(answer)
        return 0 if pairs else 1
    if answer["more"]:
        note(_("not compared with all seizures of other units: {why}").format(why=_("there are too many")))
    note(_("Perhaps reported by another unit already: {count}").format(count=len(pairs)))
    texts = [(report_text(ours), report_text(theirs)) for ours, theirs in pairs]
    if not can_ask() or not pairs:
        for (ours, theirs), text in zip(pairs, texts, strict=True):
            show_pair(text)
            note(f"    hamkor same {ours['short']} {theirs['short']} [--no]")
        return 0 if pairs else 1
    drafts: list[Draft] = []
    for (ours, theirs), relation in zip(pairs, ask_same(texts), strict=True):
        if relation:
            record = EntryId(bytes.fromhex(ours["id"]))
            drafts.append(("step", encode_step(record, "link", {"to": theirs["id"], "relation": relation}), (record,)))
    return WriteResult(tuple(session.write("step", drafts) if drafts else ()))
