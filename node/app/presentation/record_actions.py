"""What an officer is offered to do with a record, and which of that is the main action.

An action is a step (see `available_steps`), "new-TYPE" for a record that follows from this one, or one of "decide",
"conclude", "paper", "proof", "to-case", "correct" and "comment". Each still checks whether it is allowed.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from keys.keyfile import KeyOwner
from keys.workplace import workplace_of
from node.api.calls.exhibits import ExhibitRow
from node.api.calls.members import UnitsRequest
from node.api.calls.questions import RfiRow, RfisRequest
from node.api.calls.records import ShowAnswer
from node.api.calls.rows import EntryView
from node.api.case_rows import case_status, continued_case_id
from node.api.request import send
from node.api.row_duties import is_held_by, pending_gives, units_owing
from node.app.cases.case_file import CaseFile
from node.app.cases.membership import is_in_a_case
from node.app.core.session import Session
from node.app.exhibits.exhibits import can_give, list_gives_to_call_off, takeable_gives
from node.app.presentation.steps import available_steps
from node.app.subjects.identity import mentions_in
from node.app.submission.next_steps import list_own_stops
from node.client import Node
from node.text.record_state import has_ended, sender_name
from protocol.schema import type_names


@dataclass(frozen=True, slots=True)
class RecordSituation:
    """A readable record's state, and an officer's part in it."""

    record: ShowAnswer
    officer: KeyOwner
    unit: str
    exhibits: Sequence[ExhibitRow] = ()  # those of a seizure, or an exhibit's own row
    requests: Sequence[RfiRow] = ()  # a request's own row, unless it is retracted
    is_joint_team: bool = False  # the unit is one; it is looked up only for a case
    case_file: CaseFile | None = None
    sightings: Sequence[EntryView] = ()  # on an alert and its updates

    @property
    def is_ours(self) -> bool:
        return self.record["author"]["agency"] == self.officer.agency


@dataclass(frozen=True, slots=True)
class OfferedActions:
    main: str
    steps: Sequence[str]  # the likeliest first
    others: Sequence[str]  # the actions that are no steps. `main` is in one of the two lists
    beside: Sequence[str] = ()  # those of either list that are in sight beside `main`


def _always(_situation: RecordSituation) -> bool:
    return True


def _has_not_ended(situation: RecordSituation) -> bool:
    return not has_ended(situation.record)


def _is_answer_owed(situation: RecordSituation) -> bool:
    return any(situation.unit in units_owing(row) for row in situation.requests)


def _is_unread_procedure(situation: RecordSituation) -> bool:
    """Each officer acknowledges a procedure for themselves, except the one who published it."""
    record = situation.record
    acks = [step for step in record["steps"] if step["type"] == "ack" and not step.get("caveat")]
    signers = {entry["author"]["key"] for entry in (record, *acks)}
    return situation.officer.public.hex() not in signers


def _is_not_on_its_way(situation: RecordSituation) -> bool:
    return not any(map(pending_gives, situation.exhibits))


def _has_just_received(situation: RecordSituation) -> bool:
    """Any unit may be a laboratory, so each that has taken an exhibit over may be about to report on it."""
    held_exhibits = (row for row in situation.exhibits if is_held_by(row, situation.unit) and not pending_gives(row))
    return any(move["take"] for row in held_exhibits for move in row["moves"])


def _lacks_own_exhibit(situation: RecordSituation) -> bool:
    return sender_name(situation.record) == situation.unit and not situation.exhibits


def _is_for_an_investigator(situation: RecordSituation) -> bool:
    """A joint team coordinates, and gives what it has gathered to an agency. A case that it took over stays."""
    has_results = situation.case_file is not None and situation.case_file.has_results
    return situation.is_joint_team and has_results and not continued_case_id(situation.record)


def _is_ours_to_finish(situation: RecordSituation) -> bool:
    case_file = situation.case_file
    if not situation.is_ours or case_file is None:
        return False
    return case_file.has_results and not (case_file.tasks or case_file.pursuit.seizures)


def _is_being_worked(situation: RecordSituation) -> bool:
    record = situation.record
    return record["type"] == "case" and case_status(record) == "open" and not record["retracted"]


def _is_from_other_unit(situation: RecordSituation) -> bool:
    return sender_name(situation.record) != situation.unit


def _has_stopped_target(situation: RecordSituation) -> bool:
    return bool(list_own_stops(situation.sightings, situation.unit))


def _is_in_no_case(situation: RecordSituation) -> bool:
    return not is_in_a_case(situation.record)


type _Rows = Sequence[tuple[str, Callable[[RecordSituation], bool]]]
# The main action is the first that is offered and whose condition holds. What is wrong with a record comes first.
_REPAIRS: Final[_Rows] = (("restore", _always), ("decide", _always))
_MAIN_ACTIONS: Final[Mapping[str, _Rows]] = {
    "alert": (
        ("new-seizure", _has_stopped_target),
        ("ack", _has_not_ended),
        ("sighting", _is_from_other_unit),
        ("update", _always),
    ),
    "rfi": (("reply", _is_answer_owed), ("done", _is_answer_owed)),
    "sop": (("ack", _is_unread_procedure),),
    "evidence": (("take", _always), ("reclaim", _always), ("give", _is_not_on_its_way)),
    "case": (
        ("takeover", _always),
        ("transfer", _is_for_an_investigator),
        ("conclude", _is_ours_to_finish),
        ("task", _is_being_worked),
    ),
    "seizure": (("new-evidence", _lacks_own_exhibit), ("to-case", _is_in_no_case)),
    "asset": (("move", _always),),
}
_LAST_RESORTS: Final[_Rows] = (("comment", _always), ("paper", _always))
_OF_OTHER_TYPES: Final[_Rows] = (("to-case", _is_in_no_case),)


def load_request_rows(session: Session, node: Node, record: ShowAnswer) -> list[RfiRow]:
    """Return a request's row, which says how far each unit has come with it; none for another record."""
    if record["type"] != "rfi":
        return []
    rows = send(node, RfisRequest(only=[bytes.fromhex(record["id"])], **session.purpose()))["rows"]
    return [row for row in rows if row["id"] == record["id"]]


def is_joint_team(node: Node, unit: str) -> bool:
    """Return whether people of several agencies serve in a unit."""
    return any(row["unit"] == unit and len(row["agencies"]) > 1 for row in send(node, UnitsRequest()))


def offer_actions(session: Session, situation: RecordSituation) -> OfferedActions:
    """Return the actions that make sense in a situation. One of the `_LAST_RESORTS` always does."""
    record = situation.record
    steps = available_steps(record, unit=situation.unit, agency=situation.officer.agency)
    if record["type"] == "evidence" and situation.exhibits:
        possible = _judge_custody_steps(session, situation.exhibits[0])
        steps = [step for step in steps if possible.get(step, True)]
    others = [*_list_own_actions(situation), *_list_following_records(situation), *_list_common_actions(record)]
    own_rows = () if record["retracted"] else _MAIN_ACTIONS.get(record["type"], _OF_OTHER_TYPES)
    rows = [row for row in (*_REPAIRS, *own_rows, *_LAST_RESORTS) if row[0] in (*steps, *others)]
    further_actions = ["result"] if "result" in steps and _has_just_received(situation) else []
    main = next(name for name, is_due in rows if is_due(situation))
    if _is_being_worked(situation) and main != "takeover":
        further_actions = [name for name in ("task", "new-alert") if name != main]
    if main == "update" and "cancel" in steps:
        further_actions = ["cancel"]
    return OfferedActions(main, steps, others, further_actions)


def _judge_custody_steps(session: Session, exhibit: ExhibitRow) -> dict[str, bool]:
    """Return for each step of a handover whether the officer can take it now."""
    return {
        "give": can_give(session, exhibit),
        "account": is_held_by(exhibit, workplace_of(session.officer)),
        "take": bool(takeable_gives([exhibit])),
        "reclaim": any(move.get("may_reclaim") for move in exhibit.get("moves") or ()),
        "recall": bool(list_gives_to_call_off(exhibit, "recall")),
        "reject": bool(list_gives_to_call_off(exhibit, "reject")),
    }


def _list_own_actions(situation: RecordSituation) -> list[str]:
    record, actions = situation.record, []
    if situation.is_ours and (record["proposals"] or record["conflicts"]):
        actions.append("decide")
    if record["type"] == "case" and case_status(record) in ("open", "suspended"):
        actions.append("conclude")
    return actions


def _list_following_records(situation: RecordSituation) -> list[str]:
    record = situation.record
    if record["type"] == "case":
        return ["new-alert", "new-seizure", "new-evidence", "new-rfi"]
    if record["retracted"]:
        return []
    if record["type"] == "alert":
        return ["new-seizure"] if situation.sightings else []
    if record["type"] == "seizure":
        return ["new-evidence", "new-alert", "new-rfi"]
    return ["new-alert", "new-rfi"] if any(mentions_in(record["fields"])) else []


def _list_common_actions(record: ShowAnswer) -> list[str]:
    """A case takes its comments in its story."""
    actions = ["paper"] if record["type"] == "case" else ["to-case", "comment"]
    actions += ["proof"] * (record["type"] == "evidence")
    return [*actions, "correct"] if record["type"] in type_names() else actions
