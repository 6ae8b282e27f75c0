"""The units, and each agency's definition of the joint teams (SPEC.md 11.1)."""

from ledger.compartments.people import members
from ledger.compartments.teams import agencies, entries, words
from ledger.entries.ledger import Ledger
from protocol.codec import Value


def units_view(ledger: Ledger) -> list[Value]:
    """Every unit that somebody serves or an agency has named; an agency itself where its people have no unit."""
    who, found = ledger.authority, dict[str, set[str]]()
    for key, standing in who.standings.items():
        if standing.ended is None and standing.rank != "agency":
            unit = who.unit_of(key) or ("" if standing.serves else standing.agency)
            if unit:
                found.setdefault(unit, set()).add(standing.agency)
    rows: list[Value] = []
    for unit in sorted(found.keys() | who.units.keys()):
        title = who.units[unit].title if unit in who.units else ""
        rows.append({"unit": unit, "title": title, "agencies": [*sorted(found.get(unit, ()))]})
    return rows


def teams_view(ledger: Ledger) -> dict[str, Value]:
    """Each agency's teams, and under "signed" the header, signature and body of each entry that defines one."""
    who = members(ledger.authority)
    codes = {who.member(code): code for code in who.authority.council.members}
    said = entries(ledger)
    rows: list[Value] = []
    for (agency, unit), found in sorted(agencies(words(who, said)).items(), key=lambda item: item[0][::-1]):
        named: list[Value] = [*sorted(codes.get(one, one.hex()[:12]) for one in found)]
        rows.append({"unit": unit, "by": codes.get(agency, agency.hex()[:12]), "agencies": named})
    signed: list[Value] = [[entry.header, entry.signature, entry.body] for entry in said]
    return {"teams": rows, "signed": signed}
