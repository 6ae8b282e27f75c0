"""Which unit is each agency's desk, and who is there (SPEC.md 20.1)."""

from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256
from typing import Final

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.people import People
from protocol.compartment import Grantee
from protocol.desk import DeskBody, parse_desk
from protocol.entry import Entry
from protocol.kinds import KINDS

DESK: Final = "desk"


@dataclass(frozen=True, slots=True)
class AgencyDesk:
    """One agency's desk."""

    said: DeskBody
    circle: Grantee
    members: frozenset[PublicKey]  # its people and nodes today
    nodes: frozenset[PublicKey]  # all that ever were there: what they wrote is the desk's
    without: bytes  # the hash of the keys that have left it


def desks_of(who: People, given: Iterable[Entry]) -> dict[str, AgencyDesk]:
    """The desks of the council's members, by agency. given: `desk` entries that count; bad ones are skipped."""
    chosen: dict[str, tuple[int, bytes, DeskBody]] = {}
    for entry in given:
        standing = who.authority.of(entry.key)
        if entry.kind != DESK or entry.plain is None or standing is None or standing.rank not in KINDS[DESK].writers:
            continue
        with suppress(FormatError):
            said, code = parse_desk(entry.plain), standing.agency
            if who.member(code) == who.agency(entry.key) and owner_of(said.unit, who.authority.agencies) == code:
                chosen[code] = max(chosen.get(code, (-1, b"", said)), (said.number, entry.id, said))
    return {code: desk_at(who, code, said) for code, (_, _, said) in sorted(chosen.items())}


def desk_at(who: People, agency: str, said: DeskBody) -> AgencyDesk:
    """The desk that a member of the council has named."""
    root = who.member(agency)
    assert root is not None
    circle = Grantee(root, said.unit)
    ever, members = who.ever.get(circle, frozenset()), who.of(circle)
    nodes = frozenset(key for key in ever if (one := who.authority.of(key)) is not None and one.rank == "node")
    return AgencyDesk(said, circle, members, nodes, sha256(b"".join(sorted(ever - members))).digest())
