"""The titles of units, and the agency that owns each unit's name (SPEC.md 11.1)."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import NamedTuple

from protocol.entry import EntryId


@dataclass(frozen=True, slots=True)
class UnitStanding:
    """A team and the regions it covers (ISO 3166-2), and the act that says so."""

    unit: str
    title: str
    regions: tuple[str, ...]
    act: EntryId


def owner_of(unit: str, agencies: Iterable[str]) -> str | None:
    """The agency for which a unit is named, as mia-hq for mia; of several the longest name. None: a joint team."""
    return max((code for code in agencies if unit == code or unit.startswith(f"{code}-")), key=len, default=None)


class Voices(NamedTuple):
    """The agencies that may speak for a unit (SPEC.md 11.1)."""

    agencies: frozenset[str] = frozenset()  # past and present members of the council
    teams: Mapping[tuple[str, str], frozenset[str]] = {}  # (agency, joint team) -> whose people it means by that

    def hears(self, asker: str, unit: str, agency: str) -> bool:
        """Whether people of `agency` may speak for a unit that agency `asker` has written to."""
        owner = owner_of(unit, self.agencies)
        if owner is not None:
            return agency == owner
        meant = self.teams.get((asker, unit))
        return meant is None or agency in meant


def titled(said: Mapping[str, Mapping[str, UnitStanding]], agencies: Iterable[str]) -> dict[str, UnitStanding]:
    """The titles of units. said: unit -> agency -> its title; agencies: past and present council members.

    The agency that owns a unit's name sets its title. A joint team keeps every agency's title, each marked with the
    agency if they differ. So nobody can override a title, or come first by choosing a date or a key.
    """
    codes, found = list(agencies), dict[str, UnitStanding]()
    for unit, by in said.items():
        owner = owner_of(unit, codes)
        words = [by[agency] for agency in sorted(by) if owner in (None, agency)]
        if words:
            titles = [f"{by[agency].title} ({agency})" for agency in sorted(by)]
            alike = len({word.title for word in words}) == 1
            regions = tuple(sorted({region for word in words for region in word.regions}))
            found[unit] = UnitStanding(unit, words[0].title if alike else "; ".join(titles), regions, words[0].act)
    return found
