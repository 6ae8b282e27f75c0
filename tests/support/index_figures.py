"""Reads totals and joint events straight from an index."""

from ledger.search.same_event import group_events


def totals_of(index, by, query, *, now_ms):
    return index.totals_by([by], query, now_ms=now_ms)[by]


def same_events(index):
    """The groups of records that are certainly one event, and the pairs that possibly are."""
    with index.connection() as db:
        groups = group_events(db, (), marked=True)
    return groups.certain, groups.possible
