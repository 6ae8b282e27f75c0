"""The agencies' desks (SPEC.md 20.1), and how much each has asked, as far as that is seen without a key.

A question is what a desk's node seals for two or more other desks. What it seals for one other desk is an answer, or a
question for a desk that is new or is the only other one. Cost: the certifiers' logs are read once more.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.audit.facts import Hidden
from ledger.audit.log import Logs
from ledger.audit.readership import Readership
from ledger.audit.sealed_inventory import SealedInventory
from ledger.audit.source_contract import Source
from protocol.compartment import Grantee, Space
from protocol.desk import parse_desk
from protocol.entry import read_row
from protocol.hit import ITEM_BYTES, QUESTION_BOX_BYTES, TAG_BYTES
from protocol.limits import ASKED_MS

_BESIDE_ITEMS: Final = QUESTION_BOX_BYTES + 3 * TAG_BYTES + 100  # at least: 100 of names, a time, and the sealing


class AuditedDesk(NamedTuple):
    """A desk's circle, and all nodes that were ever certified for it."""

    circle: Grantee
    nodes: frozenset[PublicKey]


def read_desks(people: Readership, logs: Logs, source: Source) -> dict[str, AuditedDesk]:
    """The desks of the council's members, by agency."""
    standing, members = people.judgement.standing, people.judgement.members
    writers = sorted(key for key, one in standing.items() if one.rank in ("agency", "admin") and key in logs.logs)
    said: list[tuple[int, bytes, str, str]] = []
    for key, seq, prev, known, row in source.rows(writers):
        code, log = standing[key].agency, logs.logs[key]
        is_members = code in members and people.agencies[key] == people.roots[members[code]]
        if row[1:6] == b"\xa4desk" and is_members and seq < log.size and known not in log.asides:
            with suppress(FormatError):  # it says nothing
                desk = parse_desk(read_row(row, key, seq, prev).plain or b"")
                owners = [one.agency for one in standing.values() if f"{desk.unit}-".startswith(f"{one.agency}-")]
                said += [(desk.number, known, code, desk.unit)] if max(owners, key=len, default="") == code else []
    circles = {code: Grantee(people.roots[members[code]], unit) for _, _, code, unit in sorted(said)}
    nodes = {key for key, one in standing.items() if one.rank == "node"}
    return {code: AuditedDesk(circle, people.ever(circle) & nodes) for code, circle in sorted(circles.items())}


def readers_of(sealing: SealedInventory, row: Hidden) -> tuple[Grantee, ...]:
    """For whom an entry is sealed; nobody if that is unknown, or an owner can change it."""
    where = sealing.definitions.get(Space(row.fact.space or b""))
    return () if where is None or where.owner is not None else where.readers


def desks_view(
    desks: Mapping[str, AuditedDesk], sealing: SealedInventory, rows: Iterable[Hidden]
) -> list[dict[str, object]]:
    """A row for each desk. Erased questions count too: their headers keep their size."""
    agency_of = {node: code for code, desk in desks.items() for node in desk.nodes}
    circles = {desk.circle for desk in desks.values()}
    questions, for_one, items = Counter[str](), Counter[str](), {code: Counter[int]() for code in desks}
    for row in rows:
        code, readers = agency_of.get(row.author), readers_of(sealing, row)
        if code is not None and row.counts and row.fact.kind == "sealed" and circles.issuperset(readers):
            for_one[code] += len(readers) == 2
            if len(readers) > 2:
                questions[code] += 1
                items[code][row.fact.time_ms // ASKED_MS] += max(0, row.fact.body_size - _BESIDE_ITEMS) // ITEM_BYTES
    return [
        {
            "agency": code,
            "unit": desk.circle.unit,
            "questions": questions[code],
            "for_one": for_one[code],
            "items_max": items[code].total(),
            "day_items_max": max(items[code].values(), default=0),
        }
        for code, desk in desks.items()
    ]
