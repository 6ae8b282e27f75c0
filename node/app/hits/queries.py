"""Writes targets and the desk's orders, and reads the answers to them.

The officer's program seals targets itself, for readers that it derives from signed entries.
"""

import time
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby
from typing import Final

from keys.entropy import system_entropy
from keys.errors import BusyError, LocalError, UsageError
from keys.signing import PublicKey, SigningKey
from keys.translatable import translatable
from ledger.compartments.encryption import prepare
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.hits.clerk import DeskWorker
from ledger.hits.companions import find_entries_erased_together
from ledger.hits.desks import AgencyDesk, find_desks
from ledger.hits.papers import HitMessages, select_hit_messages
from node.api.calls.erasures import SealedStepRow
from node.api.calls.hits import DesksRequest, HitsAnswer, HitsRequest, HitTargetRow
from node.api.calls.writing import PrepareRequest
from node.api.request import as_value, send
from node.app.core.input_errors import as_usage_error
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.sealed import sign_drafts
from node.client import Node
from node.client.sealed_access import Sealed, fetch, parse_valid_entries
from node.requests.sealed.hit_rows import hits_view
from node.requests.views.rows import author_row
from node.system.clock import now, wall_ms
from protocol.compartment import Definition, Grantee, hit_definition
from protocol.entry import EntryId
from protocol.hit import HitBody, OrderBody, Selector, TargetBody, encode_hit, hit_kind_of
from protocol.limits import ITEMS_MAX, WHY_BYTES_MAX
from protocol.sealed_body import contents

# With four forms each, this many fit into one target. It is half of a day's quota, so it needs no second person.
_SELECTORS_PER_TARGET_MAX: Final = 100
_POLL_S: Final = 0.1
_BUSY_WAIT_S_MAX: Final = 60.0  # for a desk that has just started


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
    starts = range(0, len(selectors), _SELECTORS_PER_TARGET_MAX)
    batches = (tuple(selectors[start : start + _SELECTORS_PER_TARGET_MAX]) for start in starts)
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


def write_drops(session: Session, node: Node, rows: Iterable[HitTargetRow]) -> list[EntryId]:
    """End these targets now. Each order is sealed for the readers of the targets that it names."""
    signed_ids: list[EntryId] = []
    for readers, targets in groupby(sorted(rows, key=_parse_readers), _parse_readers):
        orders = [OrderBody(drop=batch) for batch in _batch_ids(bytes.fromhex(row["id"]) for row in targets)]
        signed_ids += _seal_and_sign(session, node, fetch(session.home, node, ()), readers, orders)
    return signed_ids


def read_hits(
    session: Session,
    node: Node,
    *,
    ids: Sequence[bytes] | None = None,
    words: str | None = None,
    limit: int | None = None,
) -> HitsAnswer:
    """Return the targets that the officer may read, selected as in `HitsRequest`; {} if the agency has no desk.

    The officer's key is unlocked if it opens more than the node's. Raises BusyError if the node stays busy.
    """
    officer, deadline_s = officer_of(session), _monotonic_s() + _BUSY_WAIT_S_MAX
    request = HitsRequest(key=officer[1].public if officer else None, settle=True, ids=ids, words=words, limit=limit)
    while (answer := send(node, request)).get("busy"):
        if _monotonic_s() > deadline_s:
            raise BusyError("the node is still opening what is sealed; ask again in a while")
        time.sleep(_POLL_S)
    if officer is None or not answer.get("arrivals"):
        return answer if "rows" in answer else {}
    return decrypt_hits(session, node, session.signer(officer[0])[0], answer["arrivals"], request)


def decrypt_hits(
    session: Session, node: Node, signer: SigningKey, arrivals: Sequence[int], request: HitsRequest
) -> HitsAnswer:
    """Answer a request in this process, by opening the entries at these arrivals with the officer's key."""
    sealed, now_ms = fetch(session.home, node, arrivals), wall_ms()
    desks, standing = load_desks(node, sealed), sealed.held.people.authority.of(signer.public)
    if standing is None or standing.agency not in desks:
        return {}
    clerk = DeskWorker(HitMessages(standing.agency, desks, sealed.held.people))
    clerk.papers.take(select_hit_messages(sealed.held, open_all(sealed.held, Ring(signer), sealed.entries)))
    while clerk.matcher.step(now_ms):
        continue
    return request.answer_from(hits_view(clerk, signer.public, request.fields(), now_ms))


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
    return any(answer["progress"] in ("none", "partly") for answer in row["answers"])


def _find_own_desk(session: Session, node: Node, sealed: Sealed) -> AgencyDesk:
    """Return the desk of the officer's agency. Raises LocalError if it has none."""
    agency = session.key[1].agency
    desk = load_desks(node, sealed).get(agency)
    if desk is None:
        hint = translatable("its admin sets one up: hamkor desk --phone NUMBER --key AGENCY.key")
        raise LocalError("{agency} has no desk yet", agency=agency, hint=hint)
    return desk


def _parse_readers(row: HitTargetRow) -> list[Grantee]:
    readers = []
    for agency, unit, name in row["readers"]:
        assert isinstance(agency, bytes), "a reader begins with the root key of its agency"
        readers.append(Grantee(PublicKey(agency), str(unit), str(name)))
    return readers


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
        pen = prepare(fetch(session.home, node, with_hits=True).held, Ring(signer), audience, system_entropy)
    return sign_drafts(session, node, [*pen.drafts, *map(pen.seal, plain_texts)])[len(pen.drafts) :]
