"""Reads the facts by which the matches of a search are sorted and counted."""

import json
import sqlite3
from collections.abc import Iterable
from typing import Final

from ledger.search.index import Hit, MatchFacts
from ledger.search.query import Query
from protocol.entry import EntryId

_MASS_MG_MAX: Final = 2**62  # another agency may write any number
_FACTS: Final = (
    "SELECT d.record, d.type, d.at_ms, d.region, a.unit, d.retracted, d.marked_ms, group_concat(i.substance, char(31)),"
    " total(iif(?1 = '[]' OR i.substance IN (SELECT value FROM json_each(?1)), i.mass_g * 1e3 + i.mass_ng / 1e6, 0))"
    " FROM json_each(?2) j CROSS JOIN docs d ON d.arrival = j.value JOIN authors a ON a.number = d.author"
    " LEFT JOIN items i ON i.doc = d.arrival GROUP BY d.arrival"
)


def read_match_facts(db: sqlite3.Connection, hits: Iterable[Hit], query: Query) -> dict[EntryId, MatchFacts]:
    """Do what `Index.match_facts` describes."""
    facts = {}
    rows = db.execute(_FACTS, (json.dumps(query.substances), json.dumps([hit.arrival for hit in hits])))
    for record, type_name, at_ms, region, unit, retracted, marked_ms, drugs, total_mg in rows:
        if marked_ms and not query.marked:
            facts[record] = MatchFacts(type_name, unit, marked_ms, is_marked=True)
            continue
        substances = frozenset(drugs.split("\x1f") if drugs else ())
        mass_mg = min(round(total_mg), _MASS_MG_MAX)
        facts[record] = MatchFacts(
            type_name, unit, at_ms, region, substances, mass_mg, is_retracted=bool(retracted), is_marked=bool(marked_ms)
        )
    return facts
