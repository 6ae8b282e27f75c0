"""The bodies of `team` entries: one agency's list of the agencies in a joint team (SPEC.md 11.1)."""

from collections.abc import Iterable
from dataclasses import dataclass
from itertools import pairwise

from keys.errors import FormatError
from keys.signing import PublicKey
from protocol.codec import decode
from protocol.compartment import ascending_ids
from protocol.entry import EntryId
from protocol.limits import AGENCIES_MAX, BODY_BYTES_MAX, NAMED_ENTRIES_MAX
from protocol.shape import code, exactly, mapping, public_key, written


@dataclass(frozen=True, slots=True)
class Team:
    """Says which agencies' people the author's agency addresses when it writes to the joint team `unit`."""

    unit: str
    agencies: tuple[PublicKey, ...]  # their first root keys, ascending
    saw: tuple[EntryId, ...] = ()  # the agency's earlier entries on this unit, which this replaces; ascending


def team(unit: str, agencies: Iterable[PublicKey], saw: Iterable[EntryId] = ()) -> Team:
    """Return a Team with `agencies` and `saw` sorted and without duplicates."""
    return Team(unit, tuple(sorted(set(agencies))), tuple(sorted(set(saw))))


def encode_team(said: Team) -> bytes:
    """Return the body of a `team` entry. Raises FormatError."""
    return written({"agencies": said.agencies, "saw": said.saw, "unit": said.unit}, parse_team)


def parse_team(body: bytes) -> Team:
    """Parse the body of a `team` entry. Raises FormatError."""
    fields = mapping(decode(body, size_max=BODY_BYTES_MAX), "a team")
    exactly(fields, ("agencies", "saw", "unit"), "a team")
    raw_agencies = fields["agencies"]
    if not isinstance(raw_agencies, list) or not 1 <= len(raw_agencies) <= AGENCIES_MAX:
        raise FormatError("the agencies of a team must be an array of 1 to {agencies_max}", agencies_max=AGENCIES_MAX)
    agencies = tuple(public_key({"agencies": agency}, "agencies") for agency in raw_agencies)
    if any(agency >= next_agency for agency, next_agency in pairwise(agencies)):
        raise FormatError("{name} must be in ascending order without repeats", name="agencies")
    return Team(code(fields, "unit"), agencies, ascending_ids(fields["saw"], "saw", most=NAMED_ENTRIES_MAX))
