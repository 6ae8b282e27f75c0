"""Adds several records to a case at once."""

from collections.abc import Iterable

from node.app.cases.membership import load_member_ids
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.writing.case_ties import read_all_ties
from node.app.writing.path import write_changes
from node.app.writing.target import target_of
from node.text.i18n import _
from node.text.notices import Notice


def add_all_to_case(
    session: Session, record_ids: Iterable[str], case_id: str, by_name_ids: Iterable[str] = ()
) -> WriteResult:
    """Put each record into the case, unless it is there already. Raises UsageError.

    `by_name_ids` are further records, which may be about a namesake. The case will say so.
    """
    is_by_name = dict.fromkeys(by_name_ids, True) | dict.fromkeys(record_ids, False)
    present_ids = {case_id, *load_member_ids(session, case_id)}
    new_ids = {id_: by_name for id_, by_name in is_by_name.items() if id_ not in present_ids}
    written = write_changes(session, read_all_ties(session, target_of(session, case_id, "case"), new_ids))
    present_count = len(is_by_name) - len(new_ids)
    text = _("Added to the case: {count}.")
    if present_count:
        text = _("Added to the case: {count}. Already in it: {present}.")
    return written.with_notices(Notice(text.format(count=len(new_ids), present=present_count)))
