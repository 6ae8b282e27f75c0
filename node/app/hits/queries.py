"""Writes targets and the desk's orders, and reads the answers to them.

The officer's program seals targets itself, for readers that it derives from signed entries.
"""

import time
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from operator import attrgetter
from typing import Final, NamedTuple

from keys.entropy import system_entropy
from keys.errors import BusyError, LocalError, UsageError
from keys.signing import SigningKey
from keys.translatable import translatable
from ledger.compartments.encryption import prepare
from ledger.compartments.key_repair import list_suppliable_keys
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.hits.clerk import DeskWorker
from ledger.hits.companions import find_entries_erased_together
from ledger.hits.desks import AgencyDesk, find_desks
from ledger.hits.keeping import TargetChanges, batch_selectors
from ledger.hits.papers import HitMessages, select_hit_messages
from node.api.calls.erasures import SealedStepRow
from node.api.calls.hits import DesksRequest, HitsAnswer, HitsRequest, HitTargetRow
from node.api.calls.writing import PrepareRequest
from node.api.request import as_value, send
from node.app.core.input_errors import as_usage_error
from node.app.core.officer_files import officer_of, public_key_of
from node.app.core.sealed_signing import help_newcomers, sign_drafts
from node.app.core.session import Session
from node.app.reading.sealed import note_reading
from node.client import Node
from node.client.sealed_access import Sealed, fetch, fetch_keys, parse_valid_entries
from node.requests.core.rows import author_row
from node.requests.sealed.hit_records import SourceRecords
from node.requests.sealed.hit_rows import FindAuthor, hits_view
from node.system.clock import now, wall_ms
from protocol.compartment import Definition, Grantee, hit_definition
from protocol.entry import EntryId
from protocol.hit import HitBody, OrderBody, Selector, TargetBody, encode_hit, hit_kind_of
from protocol.limits import ITEMS_MAX, WHY_BYTES_MAX
from protocol.sealed_body import contents

_POLL_S: Final = 0.1
_BUSY_WAIT_S_MAX: Final = 60.0  # for a desk that has just started


class OpenedTargets(NamedTuple):
    """The entries about hits that an officer's own key has opened, and the records that their targets come from."""

    clerk: DeskWorker
    records: SourceRecords
    author_of: FindAuthor


def load_desks(node: Node, sealed: Sealed) -> dict[str, AgencyDesk]:
    """Return each agency's desk by its code, derived from the signed entries that the node holds."""
    return find_desks(sealed.held.people, parse_valid_entries(sealed, as_value(send(node, DesksRequest()))))


def pack_targets(
    selectors: Sequence[Selector], mode: str, why: str, phone: str = "", record: EntryId | None = None
) -> list[TargetBody]:
    """Put these selectors into as few targets as possible. Raises UsageError if the reason is too long."""
    why = " ".join(why.split())
    if len(why.encode(errors="replace")) > WHY_BYTES_MAX:
        raise UsageError(
            "the reason is too long: at most {latin} Latin or {cyrillic} Cyrillic letters",
            latin=WHY_BYTES_MAX,
            cyrillic=WHY_BYTES_MAX // 2,
        )
    batches = batch_selectors(selectors, of_record=record is not None)
    return [TargetBody(batch, mode, why, phone, record) for batch in batches]


def write_targets(
    session: Session, node: Node, targets: Sequence[TargetBody], record_readers: Definition | None = None
) -> list[EntryId]:
    """Seal targets for the agency's desk and the officer's unit, and return their ids once they are durable.

    If the targets come from a record whose readers do not include the unit, the officer takes the unit's place.
    """
    owner, sealed = session.key[1], fetch(session.home, node, ())
    desk = _find_own_desk(session, node, sealed)
    send(node, PrepareRequest(key=owner.public, kind="sealed"))  # fails with the reason if the key may not write
    grantees = sealed.held.people.grantees(owner.public)
    unit = next((grantee for grantee in grantees if grantee.unit), None)
    officer = next(grantee for grantee in grantees if grantee.name)
    is_for_unit = record_readers is None or not {unit, Grantee(officer.agency)}.isdisjoint(record_readers.readers)
    return _seal_and_sign(session, node, sealed, [desk.circle, unit if unit and is_for_unit else officer], targets)


def write_approvals(session: Session, node: Node, ids: Iterable[bytes]) -> list[EntryId]:
    """Approve waiting targets and questions of other agencies. This counts only if the officer serves at the desk."""
    sealed = fetch(session.home, node, ())
    orders = [OrderBody(agree=batch) for batch in _batch_ids(ids)]
    return _seal_and_sign(session, node, sealed, [_find_own_desk(session, node, sealed).circle], orders)


def write_changes_of_targets(session: Session, node: Node, changes: TargetChanges) -> list[EntryId]:
    """Write new targets, and then the orders that end old ones, so that a crash in between loses nothing.

    Each order is sealed for the readers of the targets that it names.
    """
    signed_ids: list[EntryId] = []
    for readers, new_targets in groupby(changes.write, lambda new: new.readers):
        bodies = [new.body for new in new_targets]
        signed_ids += _seal_and_sign(session, node, fetch(session.home, node, ()), readers, bodies)
    for readers, targets in groupby(sorted(changes.drop, key=attrgetter("readers")), attrgetter("readers")):
        orders = [OrderBody(drop=batch) for batch in _batch_ids(target.id for target in targets)]
        signed_ids += _seal_and_sign(session, node, fetch(session.home, node, ()), readers, orders)
    return signed_ids


def read_hits(
    session: Session,
    node: Node,
    *,
    ids: Sequence[bytes] | None = None,
    words: str | None = None,
    limit: int | None = None,
    review: bool = False,
    with_marked: bool = False,
) -> HitsAnswer:
    """Return the targets that the officer may read, selected as in `HitsRequest`; {} if the agency has no desk.

    The officer's key is unlocked if it opens more than the node's. With `with_marked` and a purpose, the targets of
    marked records are included, and their reading is logged. Raises BusyError if the node stays busy.
    """
    officer, deadline_s = officer_of(session), _monotonic_s() + _BUSY_WAIT_S_MAX
    request = HitsRequest(key=public_key_of(officer), settle=True, ids=ids, words=words, limit=limit, review=review)
    while (answer := send(node, request)).get("busy"):
        if _monotonic_s() > deadline_s:
            raise BusyError("the node is still decrypting sealed entries; try again in a while")
        time.sleep(_POLL_S)
    if officer is not None and answer.get("arrivals"):
        answer = decrypt_hits(session, node, session.signer(officer[0])[0], answer["arrivals"], request)
    if with_marked and session.purpose() and (answer.get("marked_left_out") or _list_marked_records(answer)):
        return _read_marked(session, node, request)
    return answer if "rows" in answer else {}


def decrypt_hits(
    session: Session, node: Node, signer: SigningKey, arrivals: Sequence[int], request: HitsRequest
) -> HitsAnswer:
    """Answer a request in this process, by opening the entries at these arrivals with the officer's key."""
    decrypted = _open_entries(session, node, signer, fetch(session.home, node, arrivals))
    return {} if decrypted is None else _view(decrypted, signer, request, reveal=False)


def open_targets(session: Session, node: Node, entries: str = "targets") -> OpenedTargets | None:
    """Open the officer's targets with their own key; None if their agency has no desk. See `HitsRequest.entries`."""
    signer = session.signer(session.key[0])[0]
    answer = send(node, HitsRequest(key=signer.public, limit=0, settle=True, entries=entries))
    sealed = fetch(session.home, node, answer.get("arrivals"), with_hits=True)
    return _open_entries(session, node, signer, sealed)


def _open_entries(session: Session, node: Node, signer: SigningKey, sealed: Sealed) -> OpenedTargets | None:
    """Decrypt entries about hits, and give their keys to the readers that lack them, such as a desk's new node."""
    desks, standing = load_desks(node, sealed), sealed.held.people.authority.of(signer.public)
    if standing is None or standing.agency not in desks:
        return None
    clerk, view = DeskWorker(HitMessages(standing.agency, desks, sealed.held.people)), sealed.open(signer)
    clerk.papers.take(select_hit_messages(sealed.held, open_all(sealed.held, view.ring, sealed.entries)))
    if list_suppliable_keys(sealed.held, view.ring):
        help_newcomers(session, node, view)
    return OpenedTargets(clerk, SourceRecords(lambda: fetch(session.home, node).open(signer).opened), sealed.author_of)


def _view(opened: OpenedTargets, signer: SigningKey, request: HitsRequest, *, reveal: bool) -> HitsAnswer:
    now_ms = wall_ms()
    while opened.clerk.compare(now_ms):
        continue
    view = hits_view(
        opened.clerk, signer.public, request.fields(), now_ms, opened.records, opened.author_of, reveal=reveal
    )
    return request.answer_from(view)


def _read_marked(session: Session, node: Node, request: HitsRequest) -> HitsAnswer:
    """Answer a request with the words of marked records, once the officer's reading of them is durable.

    That none of them has the words reveals something too. Then all that were searched count as read.
    """
    decrypted_targets, purpose = open_targets(session, node, "all"), session.purpose()
    if decrypted_targets is None:
        return {}
    signer = session.signer(session.key[0])[0]
    answer, targets = (
        _view(decrypted_targets, signer, request, reveal=True),
        decrypted_targets.clerk.papers.targets.values(),
    )
    searched = {
        target.body.record for target in targets if target.body.record and decrypted_targets.records.mark(target)
    }
    records = {EntryId(bytes.fromhex(record)) for record in _list_marked_records(answer)} or searched
    note_reading(session, node, fetch(session.home, node, ()).open(signer), records, purpose["command"], purpose["why"])
    return answer


def _list_marked_records(answer: HitsAnswer) -> list[str]:
    """Return the ids of the marked records whose targets an answer lists."""
    of_rows = [row["record"] for row in answer.get("rows", ()) if row["record"] and row.get("marked")]
    return [*of_rows, *(record for group in answer.get("waiting", ()) for record in group.get("marked_records", ()))]


def find_related_targets(session: Session, node: Node, erased_id: EntryId) -> list[SealedStepRow]:
    """Return the targets and questions that must be erased with a text, if only the officer's key opens them."""
    officer = officer_of(session)
    arrivals = send(node, HitsRequest(key=officer[1].public, limit=0)).get("arrivals") if officer else None
    if officer is None or not arrivals:
        return []
    sealed = fetch(session.home, node, arrivals)
    decrypted = open_all(sealed.held, Ring(session.signer(officer[0])[0]), sealed.entries)
    authority = sealed.held.people.authority
    return [
        {"id": entry_id.hex(), "agency": author_row(authority, key)["agency"], "hit": True}
        for entry_id, key in find_entries_erased_together(authority, decrypted, erased_id).items()
    ]


def await_answers(session: Session, node: Node, ids: Sequence[EntryId], wait_s: float) -> HitsAnswer:
    """Return these targets as soon as no further answer is expected soon, or after `wait_s`."""
    deadline_s = _monotonic_s() + (wait_s if node.running else 0)
    while True:
        answer = read_hits(session, node, ids=ids, limit=len(ids))
        rows = answer.get("rows", [])
        is_settled = len(rows) == len(ids) and not any(map(_expects_answer_soon, rows))
        if is_settled or _monotonic_s() >= deadline_s:
            return answer
        time.sleep(_POLL_S)


def _expects_answer_soon(row: HitTargetRow) -> bool:
    """Return whether some desk has still to answer, and the target is not held up at the agency's own desk."""
    if any(answer["own"] and answer["progress"] == "waits" for answer in row["answers"]):
        return False
    return any(answer["progress"] in ("none", "partly") and "time_fault" not in answer for answer in row["answers"])


def check_own_desk(session: Session) -> None:
    """Raise LocalError if the officer's agency has no desk."""
    with session.node() as node:
        _find_own_desk(session, node, fetch(session.home, node, ()))


def _find_own_desk(session: Session, node: Node, sealed: Sealed) -> AgencyDesk:
    """Return the desk of the officer's agency. Raises LocalError if it has none."""
    agency = session.key[1].agency
    desk = load_desks(node, sealed).get(agency)
    if desk is None:
        hint = translatable(
            "its admin can set one up: {command}", command="hamkor desk --phone NUMBER --key AGENCY.key"
        )
        raise LocalError("{agency} has no desk yet", agency=agency, hint=hint)
    return desk


def _monotonic_s() -> float:
    return now().mono_ns / 1e9


def _batch_ids(ids: Iterable[bytes]) -> Iterator[tuple[EntryId, ...]]:
    """Split ids into ascending batches that each fit into one order."""
    ascending = sorted(set(map(EntryId, ids)))
    return (tuple(ascending[start : start + ITEMS_MAX]) for start in range(0, len(ascending), ITEMS_MAX))


def _seal_and_sign(
    session: Session, node: Node, sealed: Sealed, readers: Iterable[Grantee], bodies: Sequence[HitBody]
) -> list[EntryId]:
    """Seal these bodies for `readers`, sign them, and return their ids.

    `sealed` need not include the sealed entries. They are fetched only if a new key must carry those that are in use.
    """
    with as_usage_error():
        plain_texts = [contents(hit_kind_of(body), (), encode_hit(body)) for body in bodies]
    signer, audience = session.signer(session.key[0])[0], hit_definition(readers)
    pen = prepare(sealed.held, Ring(signer), audience, system_entropy)
    if pen.drafts:
        pen = prepare(fetch_keys(session.home, node).held, Ring(signer), audience, system_entropy)
    return sign_drafts(session, node, [*pen.drafts, *map(pen.seal, plain_texts)])[len(pen.drafts) :]
