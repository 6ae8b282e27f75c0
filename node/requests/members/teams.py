"""Lists the units, and each agency's definition of the joint teams (SPEC.md 11.1)."""

from ledger.compartments.people import members
from ledger.compartments.teams import agencies, entries, words
from ledger.entries.ledger import Ledger
from node.api.calls.members import TeamRow, TeamsAnswer, UnitRow


def units_view(ledger: Ledger, *, former: bool = False) -> list[UnitRow]:
    """Return every unit that an agency has named, or at which somebody serves or, with `former`, once served.

    An agency is itself listed as a unit if some of its people have none.
    """
    authority, agencies_by_unit = ledger.authority, dict[str, set[str]]()
    for key, standing in authority.standings.items():
        if standing.ended is None and standing.rank != "agency":
            unit = authority.unit_of(key) or ("" if standing.serves else standing.agency)
            if unit:
                agencies_by_unit.setdefault(unit, set()).add(standing.agency)
        for certificate in ledger.postings.careers.of(key) if former and standing.rank != "agency" else ():
            if unit := authority.unit_under(certificate) or ("" if certificate.serves else certificate.agency):
                agencies_by_unit.setdefault(unit, set())
    return [
        {
            "unit": unit,
            "title": authority.units[unit].title if unit in authority.units else "",
            "agencies": sorted(agencies_by_unit.get(unit, ())),
        }
        for unit in sorted(agencies_by_unit.keys() | authority.units.keys())
    ]


def teams_view(ledger: Ledger) -> TeamsAnswer:
    """Return each agency's teams, and the entries that define them as they were signed."""
    people = members(ledger.authority)
    codes = {people.member(code): code for code in people.authority.council.members}
    team_entries = entries(ledger)
    definitions = agencies(words(people, team_entries))
    rows: list[TeamRow] = [
        {
            "unit": unit,
            "by": codes.get(owner, owner.hex()[:12]),
            "agencies": sorted(codes.get(root, root.hex()[:12]) for root in definitions[owner, unit]),
        }
        for owner, unit in sorted(definitions, key=lambda owner_and_unit: owner_and_unit[::-1])
    ]
    answer: TeamsAnswer = {
        "teams": rows,
        "signed": [[entry.header, entry.signature, entry.body] for entry in team_entries],
    }
    dissolved = ledger.postings.careers.dissolved_units
    return {**answer, "dissolved": dissolved} if dissolved else answer
