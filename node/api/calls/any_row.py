"""Unions of rows, for functions that describe the rows of several answers.

Each union starts with the smallest row that it accepts. The other members declare the keys that only some rows have,
so that `row.get(key)` passes the type checker for those keys and fails for a misspelt one.
"""

from node.api.calls.erasures import VoidAnswer
from node.api.calls.news import NewsRow
from node.api.calls.records import ConflictRow
from node.api.calls.rows import Authored, RecordRow, SealedAccess
from node.api.calls.search import SearchMatch
from node.api.calls.writing import UnsentEntryRow

type AnyRecordRow = RecordRow | SearchMatch | NewsRow
type AnyTypedRow = RecordRow | ConflictRow | UnsentEntryRow  # it names the type of a record or the kind of an entry
type AnyAuthoredRow = Authored | SealedAccess | VoidAnswer  # in the last two, the author may be unknown
