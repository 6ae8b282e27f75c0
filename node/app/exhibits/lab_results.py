"""State what was found in an exhibit or has happened to it, and correct its seizure if that has another drug.

The checks are those of `node/app/writing/rules/holder_statement.py`.
"""

from collections.abc import Mapping

from keys.errors import UsageError
from ledger.records.exhibit_accounts import DRIED, says_missing
from node.app.case_contents.exhibit_condition import last_condition
from node.app.core.interaction import DeclinedError
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.fields import amended_fields
from node.app.merging.list_edits import assigned_names
from node.app.questions.sending import declined
from node.app.writing.custody import load_exhibit
from node.app.writing.path import write_changes, write_step
from node.app.writing.read import read_correction
from node.app.writing.target import shown_target, target_of
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value


def write_statement(session: Session, id_: str, step: str, fields: Mapping[str, Value]) -> WriteResult:
    """Sign a step "result" or "account" on an exhibit."""
    exhibit, stated = target_of(session, id_, "evidence"), dict(fields)
    if says_missing(step, stated):  # nobody can read its seal now, and a mass of 0 is an alarm
        seal_no = last_condition(load_exhibit(session, exhibit)).seal_no
        stated = {"seal_no": seal_no or "-", "net_mass_g": "0", **stated}
    if stated.get("what") == DRIED and "used_g" in stated and "dried_g" not in stated:
        stated["dried_g"] = stated.pop("used_g")
    try:
        return write_step(session, exhibit, step, stated)
    except DeclinedError:
        return declined()


def correct_drug(session: Session, seizure_id: str, position: int, *, stated: str, found: str) -> WriteResult:
    """Replace the drug `stated` in one item of a seizure. For another agency than the seizure's, this is a proposal.

    Raises UsageError if the item has changed since the officer was shown it.
    """
    seizure = shown_target(session, id_=seizure_id)
    if _get_drug(seizure.values, position) not in (stated, found):
        raise UsageError("The record has changed since you opened it. Open it again.")
    own_proposals = (row for row in seizure.proposals.values() if row["agency"] == session.officer.agency)
    if any(_get_drug(proposal["set"], position) == found for proposal in own_proposals):
        return WriteResult(notices=(Notice(_("Your agency has proposed this correction already.")),))
    words = [f"items[{position}].substance={found}"]
    changed = amended_fields(words, seizure.values)
    return write_changes(session, [read_correction(session, seizure, changed, assigned=assigned_names(words))])


def _get_drug(seizure: Mapping[str, object], position: int) -> object:
    """Return the code of the drug in one item of a seizure's fields, or None if there is no such item."""
    items = seizure.get("items")
    drug = dict(enumerate(items)).get(position) if isinstance(items, list) else None
    return drug.get("substance") if isinstance(drug, dict) else None
