"""Finds the records that one command is to change: by their ids, or by a query."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from keys.errors import UsageError
from keys.translatable import translatable
from node.api.incomplete import REASONS
from node.app.core.interaction import QuestionKind, insist, notify
from node.app.core.session import Session
from node.app.reading.doubts import keeping_coverage
from node.app.reading.reader import open_reading
from node.app.records.find import read_search
from node.app.records.selection import select_records
from node.text.coverage import summarize_doubts
from node.text.i18n import _
from node.text.notices import Notice
lazy from node.app.analysis.search_table import choose_reading

RECORDS_MAX: Final = 10_000
_DOUBT_CHARS_MAX: Final = 200
# The plan itself says how many marked records it skips, and a closed record takes no step.
_GAPS: Final = REASONS.keys() - {"marked", "masked", "missing_marked", "unreviewed", "sealed"}


@dataclass(frozen=True, slots=True)
class ChosenRecords:
    """Either ids or a query. `expect` is how many records the query may match at most."""

    ids: Sequence[str] = ()
    where: str | None = None
    expect: int | None = None


def list_chosen_ids(session: Session, chosen: ChosenRecords) -> dict[str, bool]:
    """Return the ids, or those of the records whose present values certainly match. Raises UsageError.

    Each comes with whether it is of a plain record that matches only through something sealed.
    """
    if chosen.where is not None and chosen.ids:
        raise UsageError("give either ids or a query, not both")
    ids = dict.fromkeys(chosen.ids, False) if chosen.where is None else _select(session, chosen.where)
    if len(ids) > RECORDS_MAX:
        raise UsageError(
            "too many records for one command: {count}; the limit is {most}", most=RECORDS_MAX, count=len(ids)
        )
    return ids


def _select(session: Session, words: str) -> dict[str, bool]:
    if not words.strip():
        raise UsageError("the query is empty")
    with open_reading(session) as node:
        query = choose_reading(session, node, read_search(session, node, words)).query
        selection = select_records(session, node, query, only_matches=True)
        plain_matches = {*selection.plain}
        if selection.has_sealed_entries and plain_matches:
            with keeping_coverage(node), open_reading(plain := session.without_sealed()) as plain_node:
                plain_matches = {*select_records(plain, plain_node, query, only_matches=True).plain}
    if doubts := summarize_doubts(session.coverage, _GAPS, _DOUBT_CHARS_MAX):
        text = _("More records may match than this node can find now ({why})").format(why=doubts)
        insist(session, QuestionKind.INCOMPLETE, Notice(text, is_alarm=True), _("Go on with those that it has found?"))
    if selection.alike:
        notify(
            Notice(_("skipped, because only a similar spelling matches: {count}").format(count=len(selection.alike)))
        )
    matches = {record: record not in plain_matches for record in selection.plain} | dict.fromkeys(
        selection.sealed, False
    )
    return {record.hex(): is_by_sealed for record, is_by_sealed in matches.items() if record not in selection.alike}


def check_expected(session: Session, chosen: ChosenRecords, count: int) -> None:
    """Raise UsageError if there are more records than expected, or if a script has not said how many its query finds.

    Fewer are allowed: when a command is repeated after a crash, the records that it has changed may no longer match.
    """
    if chosen.expect is None and (chosen.where is None or session.is_answering or not count):
        return
    if count > (chosen.expect or 0):
        hint = translatable("if that is intended, add --expect {count}", count=count)
        raise UsageError("nothing was written; records that would be taken: {count}", count=count, hint=hint)
    if chosen.expect is not None and count < chosen.expect:
        text = _("records that were found: {count}; expected: {expected}")
        notify(Notice(text.format(count=count, expected=chosen.expect)))
