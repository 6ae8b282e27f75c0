"""Offers to share a seizure's exhibits, or a case's records, when that is shared."""

from collections.abc import Sequence
from shlex import quote

from node.api.calls.search import SearchMatch
from node.app.case_contents.exhibits import find_own_exhibits
from node.app.core.interaction import QuestionKind, YesOrNo, accepts, notify
from node.app.core.session import Session
from node.app.reading.reader import open_reading
from node.app.reading.sealed import decrypt_threads
from node.app.sealing.inherited_limits import adds_readers
from node.app.sealing.share import (
    ShareResult,
    check_may_share,
    leave_out_red,
    may_share,
    name_by_mark,
    read_wish,
    share_if_confirmed,
)
from node.app.writing.case_sharing import offer_case_records
from node.app.writing.takeover import read_all_for_writing
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import id_and_name
from node.text.summaries import row_text
from protocol.body import parse_record
from protocol.compartment import Definition
from protocol.entry import EntryId


def share_records(session: Session, *, ids: Sequence[str], to: Sequence[str]) -> ShareResult:
    """Share sealed records with the readers named in `to`, and what the person agrees to of all that goes with them.

    That is the exhibits of a seizure, and the records of a case.
    """
    view, records, audiences = read_wish(session, ids=ids, to=to)
    types = {record: parse_record(view.opened.records.items[record].entry.body or b"").type for record in records}
    seizures, cases = ([record for record in records if types[record] == name] for name in ("seizure", "case"))
    for record in (*seizures, *cases):  # nothing is offered before a refusal
        check_may_share(session, view, record, audiences)
    exhibits = [
        row for row in find_exhibits_for_writing(session, seizures) if row.get("sealed") and _id_of(row) not in records
    ]
    records = [*records, *_offer_sharing(session, exhibits, audiences, to)]
    for case in cases:
        for sharing in offer_case_records(session, case, audiences, but=records):
            records += sharing.records
    return share_if_confirmed(session, records, audiences)


def _offer_sharing(
    session: Session, exhibits: Sequence[SearchMatch], audiences: Sequence[Definition], to: Sequence[str]
) -> list[EntryId]:
    """Name the exhibits that these audiences cannot read, and return those that the person wants to share."""
    if not exhibits:
        return []
    with session.node() as node:
        view = decrypt_threads(session, node, [*map(_id_of, exhibits)])
    exhibits = [row for row in exhibits if any(adds_readers(view, _id_of(row), audience) for audience in audiences)]
    if not exhibits:
        return []
    readers, records = ",".join(to), [*map(_id_of, exhibits)]
    records = [record for record in records if all(may_share(session, view, record, where) for where in audiences)]
    command = f"hamkor tell {' '.join(record.hex()[:10] for record in records)} --to {quote(readers)}"
    advice = _("To share it: {command}").format(command=command) if records and not session.is_answering else ""
    heading = _("These exhibits of the seizure cannot be read by {readers}:").format(readers=readers)
    notify(_list_exhibits(session, heading, exhibits, advice))
    records = leave_out_red({_id_of(row): row["marked"] for row in exhibits if _id_of(row) in records})
    question = _("Share the exhibits ({count}) with {readers} too?").format(count=len(records), readers=readers)
    is_agreed = records and accepts(
        session, QuestionKind.OFFER, YesOrNo(question, _("With the exhibits"), _("Only the seizure"))
    )
    return records if is_agreed else []


def find_exhibits_for_writing(session: Session, seizures: Sequence[EntryId]) -> list[SearchMatch]:
    if not seizures:
        return []
    reading = read_all_for_writing(session)
    with open_reading(reading) as node:
        return find_own_exhibits(reading, node, [seizure.hex() for seizure in seizures])


def _list_exhibits(session: Session, heading: str, exhibits: Sequence[SearchMatch], advice: str) -> Notice:
    """The list is never cut, since it is what the person agrees to. A marked exhibit is named only for a purpose."""
    lines = [heading]
    for row in exhibits:
        name = name_by_mark(row) if row["marked"] and not session.purpose() else row_text(row)
        lines.append(f"  {id_and_name(row['short'], name)}")
    ids = tuple(row["id"] for row in exhibits)
    return Notice("\n".join(lines), advice and f"\n{advice}", is_alarm=True, kind="custody", records=ids)


def _id_of(row: SearchMatch) -> EntryId:
    return EntryId(bytes.fromhex(row["id"]))
