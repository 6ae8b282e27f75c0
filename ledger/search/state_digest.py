"""One hash of the current state of all unsealed records, by which two nodes can see that they give the same answers.

It covers what the rules derive from the entries that count. It leaves out what depends on a clock (expiry, overdue
reviews) or on one node (the order of arrival, and void entries, which are not passed on).
"""

import sqlite3
from collections.abc import Iterator
from hashlib import sha256
from typing import Final, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.document import ENDED, FILE, LINK, REVIEWED, TAG, WITHDRAWN
from ledger.records.state import RecordState
from ledger.search.current import CurrentStates
from ledger.search.operations import step_operations
from ledger.search.sqlite.sqlite_index import SearchIndex
from ledger.search.sqlite.work_rows import GIVE, STAND_IN, WORK_TYPES
from protocol.codec import encode, pack
from protocol.release import RECORD_RULES_VERSION

_BATCH_RECORDS: Final = 500
_BEFORE_ALL_TIMES_MS: Final = -(2**62)  # nothing has expired by then
# The last column says whether other entries may affect the record. If none can, its id stands for its fields.
_RECORDS_SQL: Final = f"""
SELECT record, type, agency, unit, at_ms, region, counting, status, due_ms, review_ms, marked_ms > 0,
  (SELECT group_concat(substance || ' ' || amount || ' ' || unit || ' ' || coalesce(mass_g || '.' || mass_ng, ''))
    FROM items WHERE doc = arrival),
  iif(state IS NOT NULL OR type IN {tuple(sorted(WORK_TYPES))}
    OR record IN (SELECT record FROM linked_reports), arrival, NULL)
FROM docs JOIN authors ON number = author WHERE counts ORDER BY record
"""  # noqa: S608  # the values are constants
_UNITS_SQL: Final = "SELECT unit, waits, until_ms FROM work_units WHERE doc = ? AND type NOT IN (?, ?) ORDER BY unit"


class StateDigest(NamedTuple):
    digest: bytes
    records: int  # how many it covers


def compute_digest(ledger: Ledger, index: SearchIndex) -> StateDigest:
    """Return the digest of an index that is up to date with its ledger. Memory does not grow with the ledger."""
    digest, count = sha256(f"hamkor answers {RECORD_RULES_VERSION}\n".encode()), 0
    with index.snapshot() as db:
        for facts in _list_facts(db, ledger, index):
            digest.update(pack(facts))
            count += 1
    return StateDigest(digest.digest(), count)


def _list_facts(db: sqlite3.Connection, ledger: Ledger, index: SearchIndex) -> Iterator[list[object]]:
    """Yield the facts of each record that counts, in order of id."""
    cursor = db.execute(_RECORDS_SQL)
    while rows := cursor.fetchmany(_BATCH_RECORDS):
        affected = [row[0] for row in rows if row[-1] is not None]
        current_states = CurrentStates(ledger, index, _BEFORE_ALL_TIMES_MS)
        states = {state.id: state for _entry, state in current_states.with_entries(affected)}
        for *facts, arrival in rows:
            if (state := states.get(facts[0])) is not None and state.document is not None:
                steps = step_operations(ledger, index.steps_of(state.id))
                if steps or state.type in WORK_TYPES or state.counted_as:
                    facts += [
                        _describe_state(state),
                        sorted([step.id, step.agency, step.unit] for step in steps),
                        db.execute(_UNITS_SQL, (arrival, GIVE, STAND_IN)).fetchall(),
                    ]
            yield facts


def _describe_state(state: RecordState) -> list[object]:
    """Return what a record says and whether it stands, in an order that does not depend on how it was computed."""
    document = state.document
    assert document is not None
    conflicts = sorted([name, [version.op for version in versions]] for name, versions in document.conflicts().items())
    members = [
        [[name, [value.op for value in values]] for name, values in document.members(prefix).items()]
        for prefix in (TAG, LINK, FILE, REVIEWED, WITHDRAWN, ENDED)
    ]
    fields = encode(dict(state.fields))
    return [state.cause, fields, conflicts, members, sorted(document.proposals), document.retracted, state.counted_as]
