"""Links records, and declares two seizures to be one event."""

from collections.abc import Sequence

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.document import LINK
from ledger.search.likeness import OTHER_EVENT, SAME_EVENT
from node.api.calls.seizures import SeizureBrief, SeizureQuestionsAnswer, SeizureQuestionsRequest
from node.api.request import send
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records.duplicates import ask_same, report_text
from node.app.records.write import target_of, write_step
from protocol.body import encode_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft


def write_link(session: Session, prefix: str, other: str, relation: str, *, remove: bool) -> WriteResult:
    """Write the step that links the record `prefix` to the record `other`, or removes that link."""
    source = target_of(session, prefix, content=remove)
    refusal = translatable("{id} is sealed, and this link would reveal it in plain", id=other)
    target = target_of(session, other, sealed="" if source.mine is not None else refusal)
    if source.record == target.record:
        raise UsageError("a record cannot be linked to itself")
    if relation == "same_event" and {source.type, target.type} != {"seizure"}:
        raise UsageError("only seizures are counted, so only two seizures can be the same event")
    fields: dict[str, Value] = {"to": target.record.hex(), "relation": relation}
    slot = f"{LINK}{relation}:{target.record.hex()}"
    if remove:
        fields["remove"] = True
    return write_step(session, source, "link", fields, source.refs([slot] if remove else []))


def declare_same_seizure(session: Session, *, id_: str, other: str, remove: bool, no: bool = False) -> WriteResult:
    """Declare two seizures to be one event, or with `no` two. They count once when both agencies have said so."""
    return write_link(session, id_, other, OTHER_EVENT if no else SAME_EVENT, remove=remove)


def find_open_pairs(session: Session) -> SeizureQuestionsAnswer:
    """Return this agency's seizures that another agency calls the same as its own, or that look the same."""
    return send(session, SeizureQuestionsRequest(agency=session.key[1].agency, alike=True))


def answer_open_pairs(session: Session, pairs: Sequence[Sequence[SeizureBrief]]) -> WriteResult:
    """Ask whether each pair (our report, their report) is one seizure, and write the answers as links."""
    relations = ask_same([(report_text(own_report), report_text(twin)) for own_report, twin in pairs])
    drafts: list[Draft] = []
    for (own_report, twin), relation in zip(pairs, relations, strict=True):
        if relation:
            record = EntryId(bytes.fromhex(own_report["id"]))
            drafts.append(("step", encode_step(record, "link", {"to": twin["id"], "relation": relation}), (record,)))
    return WriteResult(tuple(session.write("step", drafts) if drafts else ()))
