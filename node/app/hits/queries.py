"""Asking about targets, and reading what became of them. Nothing here prints.

    ids = write_targets(session, node, targets_of(selectors, ONCE, why, phone))
    view = await_answers(session, node, ids, 10)         # or at any time: read_hits(session, node, ids=ids)
    outcome(view["rows"])                                # the exit status of `hamkor hit`

The officer's program seals targets itself, for readers that it derives from signed entries.
"""

import time
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby
from typing import Any, Final, cast

from keys.entropy import system_entropy
from keys.errors import BusyError, IndexBehindError, LocalError, UsageError
from keys.signing import SigningKey
from ledger.compartments.encryption import prepare
from ledger.compartments.plain_entries import open_all
from ledger.compartments.ring import Ring
from ledger.hits.clerk import Clerk
from ledger.hits.companions import companions
from ledger.hits.desks import AgencyDesk, desks_of
from ledger.hits.papers import Papers, papers_of
from ledger.records.view import author_view
from node.app.core.input_errors import misuse
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.reader import answer_map
from node.app.reading.sealed import sign_drafts
from node.client import Node
from node.client.sealed_access import Sealed, counting_entries, fetch
from node.requests.sealed.hit_rows import hits_view
from node.system.clock import now, wall_ms
from protocol.codec import Value
from protocol.compartment import Definition, Grantee, hit_definition
from protocol.entry import EntryId
from protocol.hit import HitBody, OrderBody, Selector, TargetBody, encode_hit, kind_of
from protocol.limits import ITEMS_MAX, WHY_BYTES_MAX
from protocol.sealed_body import contents

HitRow = dict[str, Any]
_SELECTORS: Final = 100  # in one target: with four forms each they fit, and half of a day's measure passes by itself
_POLL_S: Final = 0.1
_BUSY_S: Final = 60.0  # for a desk that has just started


def desks_at(node: Node, sealed: Sealed) -> dict[str, AgencyDesk]:
    """The desks, by the signed entries that a node holds."""
    return desks_of(sealed.held.people, counting_entries(sealed, node.ask("desks")))


def own_desk(session: Session, node: Node, sealed: Sealed) -> AgencyDesk:
    """The desk of the officer's agency. Raises LocalError if it has none."""
    agency = session.key[1].agency
    desk = desks_at(node, sealed).get(agency)
    if desk is None:
        raise LocalError(
            "{agency} has no desk yet; its admin sets one up: hamkor desk --phone NUMBER --key AGENCY.key",
            agency=agency,
        )
    return desk


def targets_of(
    selectors: Sequence[Selector], mode: str, why: str, phone: str = "", record: EntryId | None = None
) -> list[TargetBody]:
    """These selectors in as few targets as hold them. Raises UsageError for a reason that is too long."""
    why = " ".join(why.split())
    if len(why.encode(errors="replace")) > WHY_BYTES_MAX:
        raise UsageError(
            "the reason is too long: at most {latin} Latin or {cyrillic} Cyrillic letters",
            latin=WHY_BYTES_MAX,
            cyrillic=WHY_BYTES_MAX // 2,
        )
    parts = (tuple(selectors[at : at + _SELECTORS]) for at in range(0, len(selectors), _SELECTORS))
    return [TargetBody(part, mode, why, phone, record) for part in parts]


def write_targets(
    session: Session, node: Node, targets: Sequence[TargetBody], within: Definition | None = None
) -> list[EntryId]:
    """Seal targets for the own desk and the officer's unit; returns their ids once they are durable.

    within: the readers of their record. If the unit is not among them, the officer takes its place.
    """
    owner, sealed = session.key[1], fetch(session.home, node, ())
    desk, who = own_desk(session, node, sealed), sealed.held.people
    node.ask("prepare", key=owner.public, kind="sealed")  # says why, if the key may not write
    grantees = who.grantees(owner.public)
    unit, person = next((one for one in grantees if one.unit), None), next(one for one in grantees if one.name)
    is_for_unit = within is None or not {unit, Grantee(person.agency)}.isdisjoint(within.readers)
    return _write(session, node, sealed, [desk.circle, unit if unit and is_for_unit else person], targets)


def agree_to(session: Session, node: Node, ids: Iterable[bytes]) -> list[EntryId]:
    """Let targets and others' questions pass. It counts only from somebody at the desk."""
    sealed = fetch(session.home, node, ())
    orders = [OrderBody(agree=part) for part in _in_parts(ids)]
    return _write(session, node, sealed, [own_desk(session, node, sealed).circle], orders)


def drop_targets(session: Session, node: Node, rows: Iterable[HitRow]) -> list[EntryId]:
    """End these targets now."""
    written: list[EntryId] = []
    for readers, same in groupby(sorted(rows, key=lambda row: row["readers"]), lambda row: row["readers"]):
        orders = [OrderBody(drop=part) for part in _in_parts(bytes.fromhex(row["id"]) for row in same)]
        written += _write(session, node, fetch(session.home, node, ()), [Grantee(*one) for one in readers], orders)
    return written


def read_hits(session: Session, node: Node, **fields: Value) -> dict[str, Any]:
    """See `hits_view`; {} if there is nothing. The officer's key is unlocked if the node does not open all for them."""
    officer, give_up = officer_of(session), _clock_s() + _BUSY_S
    key = officer[1].public if officer else None
    while (view := answer_map(node.ask("hits", key=key, settle=True, **fields))).get("busy"):
        if _clock_s() > give_up:
            raise BusyError("the node is still opening what is sealed; ask again in a while")
        time.sleep(_POLL_S)
    if officer is None or not view.get("arrivals"):
        return view if "rows" in view else {}
    return open_hits(session, node, session.signer(officer[0])[0], view, fields)


def open_hits(
    session: Session, node: Node, signer: SigningKey, answer: Mapping[str, Any], fields: Mapping[str, Value]
) -> dict[str, Any]:
    """The view from the officer's own key, of the entries that the node's answer names."""
    sealed, now_ms = fetch(session.home, node, answer["arrivals"]), wall_ms()
    desks, standing = desks_at(node, sealed), sealed.held.people.authority.of(signer.public)
    if standing is None or standing.agency not in desks:
        return {}
    clerk = Clerk(Papers(standing.agency, desks, sealed.held.people))
    clerk.papers.take(papers_of(sealed.held, open_all(sealed.held, Ring(signer), sealed.entries)))
    while clerk.matcher.step(now_ms):
        continue
    return hits_view(clerk, signer.public, fields, now_ms)


def own_companions(session: Session, node: Node, erased: EntryId) -> list[Value]:
    """The targets and questions that go with a text, as rows of "sealed_steps", if the node does not open them."""
    officer = officer_of(session)
    arrivals = answer_map(node.ask("hits", key=officer[1].public, limit=0)).get("arrivals") if officer else None
    if officer is None or not arrivals:
        return []
    sealed = fetch(session.home, node, cast("list[int]", arrivals))
    opened = open_all(sealed.held, Ring(session.signer(officer[0])[0]), sealed.entries)
    authority = sealed.held.people.authority
    return [
        {"id": known.hex(), "agency": author_view(authority, key)["agency"], "hit": True}
        for known, key in companions(authority, opened, erased).items()
    ]


def await_answers(session: Session, node: Node, ids: Sequence[EntryId], wait_s: float) -> dict[str, Any]:
    """These targets, once no more is expected at once, or after `wait_s`."""
    give_up = _clock_s() + (wait_s if node.running else 0)
    while True:
        view = read_hits(session, node, ids=[*ids], limit=len(ids))
        rows = view.get("rows", [])
        if (len(rows) == len(ids) and not any(map(_is_awaited, rows))) or _clock_s() >= give_up:
            return view
        time.sleep(_POLL_S)


def is_answered(row: HitRow) -> bool:
    """Whether every desk has compared a target with all that it keeps."""
    return all(answer["progress"] == "done" for answer in row["answers"])


def outcome(rows: Sequence[HitRow]) -> int:
    """0 on a hit, 9 while somebody has not answered, else 1."""
    if any(answer["calls"] for row in rows for answer in row["answers"]):
        return 0
    return 1 if rows and all(map(is_answered, rows)) else IndexBehindError.exit_code


def _clock_s() -> float:
    return now().mono_ns / 1e9


def _is_awaited(row: HitRow) -> bool:
    states = {(answer["own"], answer["progress"]) for answer in row["answers"]}
    return (True, "waits") not in states and any(progress in ("none", "partly") for _own, progress in states)


def _in_parts(ids: Iterable[bytes]) -> Iterator[tuple[EntryId, ...]]:
    ascending = sorted(set(map(EntryId, ids)))
    return (tuple(ascending[at : at + ITEMS_MAX]) for at in range(0, len(ascending), ITEMS_MAX))


def _write(
    session: Session, node: Node, sealed: Sealed, readers: Iterable[Grantee], bodies: Sequence[HitBody]
) -> list[EntryId]:
    """sealed: without the sealed entries, which are fetched only if a new key must carry those that are in use."""
    with misuse():
        texts = [contents(kind_of(body), (), encode_hit(body)) for body in bodies]
    signer, where = session.signer(session.key[0])[0], hit_definition(readers)
    pen = prepare(sealed.held, Ring(signer), where, system_entropy)
    if pen.drafts:
        pen = prepare(fetch(session.home, node, with_hits=True).held, Ring(signer), where, system_entropy)
    return sign_drafts(session, node, [*pen.drafts, *map(pen.seal, texts)])[len(pen.drafts) :]
