"""Finds the agencies' desks (SPEC.md 20.1), and counts their questions as far as is possible without a key.

An entry that a desk's node seals for two or more other desks is a question. One that it seals for a single other desk
is an answer, or a question for a desk that is new or is the only other one.
"""

from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Final, NamedTuple

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.audit.facts import SealingEntry
from ledger.audit.log import Logs
from ledger.audit.readership import Readership
from ledger.audit.sealed_inventory import SealedInventory
from protocol.compartment import Grantee, Space
from protocol.desk import parse_desk
from protocol.entry import read_row
from protocol.hit import ITEM_BYTES, QUESTION_BOX_BYTES, TAG_BYTES
from protocol.limits import ASKED_MS

# A lower bound on the bytes of a question besides its items; 100 are for field names, a time and the sealing.
_QUESTION_OVERHEAD_BYTES: Final = QUESTION_BOX_BYTES + 3 * TAG_BYTES + 100


class AuditedDesk(NamedTuple):
    """A desk's circle, and all nodes that were ever certified for it."""

    circle: Grantee
    nodes: frozenset[PublicKey]


def read_desks(people: Readership, logs: Logs) -> dict[str, AuditedDesk]:
    """Return the desk of each council member that has named one, by agency code."""
    standing, members = people.judgement.standing, people.judgement.members
    writers = sorted(key for key, key_standing in standing.items() if key_standing.rank in ("agency", "admin"))
    declarations: list[tuple[int, bytes, str, str]] = []
    for key, seq, prev, entry_id, row in logs.read_kept_rows(writers):
        code, log = standing[key].agency, logs.logs[key]
        by_member = code in members and people.agencies[key] == people.roots[members[code]]
        if row[1:6] == b"\xa4desk" and by_member and seq < log.size:
            with suppress(FormatError):  # a malformed entry has no effect
                desk = parse_desk(read_row(row, key, seq, prev).plain or b"")
                owners = [
                    key_standing.agency
                    for key_standing in standing.values()
                    if f"{desk.unit}-".startswith(f"{key_standing.agency}-")
                ]
                if max(owners, key=len, default="") == code:
                    declarations.append((desk.number, entry_id, code, desk.unit))
    circles = {code: Grantee(people.roots[members[code]], unit) for _, _, code, unit in sorted(declarations)}
    nodes = {key for key, key_standing in standing.items() if key_standing.rank == "node"}
    return {code: AuditedDesk(circle, people.ever(circle) & nodes) for code, circle in sorted(circles.items())}


def readers_of(sealing: SealedInventory, row: SealingEntry) -> tuple[Grantee, ...]:
    """Return the readers of a sealed entry, or none if they are unknown or an owner can change them."""
    definition = sealing.definitions.get(Space(row.fact.space or b""))
    return () if definition is None or definition.owner is not None else definition.readers


def describe_desks(
    desks: Mapping[str, AuditedDesk], sealing: SealedInventory, rows: Iterable[SealingEntry]
) -> list[dict[str, object]]:
    """Return a report row for each desk, with its number of questions and upper bounds on the items in them.

    Erased questions are included, because their headers still state their size.
    """
    agency_of = {node: code for code, desk in desks.items() for node in desk.nodes}
    circles = {desk.circle for desk in desks.values()}
    questions, for_one, items = Counter[str](), Counter[str](), {code: Counter[int]() for code in desks}
    for row in rows:
        code, readers = agency_of.get(row.author), readers_of(sealing, row)
        if code is not None and row.counts and row.fact.kind == "sealed" and circles.issuperset(readers):
            for_one[code] += len(readers) == 2
            if len(readers) > 2:
                questions[code] += 1
                items[code][row.fact.time_ms // ASKED_MS] += (
                    max(0, row.fact.body_size - _QUESTION_OVERHEAD_BYTES) // ITEM_BYTES
                )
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
