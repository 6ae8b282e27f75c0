"""Loads the one list of what a case contains. Nothing of it is stored.

The screen, the paper, the total, the handover and the check before concluding all read it.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from node.api.calls.exhibits import ExhibitRow
from node.api.calls.questions import RfiRow, RfisRequest
from node.api.calls.records import AttachedRequest, FileRow, ShowAnswer, ShowRequest
from node.api.calls.rows import TransferRow
from node.api.calls.search import FindRequest
from node.api.calls.states import StateRow
from node.api.case_rows import list_takeovers
from node.api.incomplete import Claim
from node.api.request import send
from node.api.row_duties import holders, is_held_by
from node.app.case_contents.drug_difference import DrugDifference, load_drug_differences
from node.app.case_contents.exhibits import Report, event_of, find_exhibits_of, load_exhibits, load_joint_reports
from node.app.case_contents.members import CaseMembers, load_members
from node.app.core.session import Session
from node.app.reading.linked import load_linked
from node.client import Node


@dataclass(frozen=True, slots=True)
class CaseContents:
    case: ShowAnswer
    members: CaseMembers
    records: Sequence[StateRow]  # its members whose text is here
    standing: Sequence[StateRow]  # those of them that are neither retracted nor masked
    missing_count: int  # of the members that are erased, sealed for others or not on this node
    exhibit_ids: Mapping[str, Sequence[str]]  # by seizure
    exhibits: Sequence[ExhibitRow]
    drug_differences: Sequence[DrugDifference]
    questions: Sequence[RfiRow]
    joint_reports: Sequence[Report]  # of its seizures, also those that are not in the case
    # By id: the case, the earlier ones, and each record that has a remark, a file, an answer, a handover or a result.
    full_views: Mapping[str, ShowAnswer]

    @property
    def files(self) -> list[tuple[ShowAnswer, FileRow]]:
        return [(view, file) for view in self.full_views.values() for file in view.get("files") or ()]

    @property
    def seizures(self) -> list[StateRow]:
        return [row for row in self.standing if row["type"] == "seizure"]

    def count_seizures_once(self) -> list[StateRow]:
        """Return one report of each seizure: the one that statistics count, if the case has it."""
        reports = sorted(self.seizures, key=lambda row: "counted_as" not in row)
        return [*{event_of(row): row for row in reports}.values()]

    def list_exhibits_not_with(self, transfer: TransferRow) -> list[ExhibitRow]:
        """Return the exhibits that have not followed the case to its receiver. They move only by their own steps."""
        # Another unit of the receiving agency will do, unless the case has stayed within one agency.
        agencies = {takeover["author"]["agency"] for takeover in list_takeovers(transfer)}
        agencies.discard(transfer["author"]["agency"])
        return [
            exhibit
            for exhibit in self.list_exhibits_not_at(transfer["to"])
            if agencies.isdisjoint(holder["agency"] for holder in holders(exhibit["author"], exhibit["moves"]))
        ]

    def list_exhibits_not_at(self, unit: str) -> list[ExhibitRow]:
        """Who holds a masked exhibit is not known."""
        present_exhibits = (exhibit for exhibit in self.exhibits if not exhibit.get("masked") and "gone" not in exhibit)
        return [exhibit for exhibit in present_exhibits if not is_held_by(exhibit, unit)]


def load_case_contents(session: Session, node: Node, case: ShowAnswer) -> CaseContents:
    """Return what a readable case contains. Each of its `full_views` costs a request."""
    members = load_members(session, node, case)
    records = load_linked(session, node, members.ids, with_lapsed=True)
    missing_count = len(members.ids) - node.coverage.unreviewed - len(records)
    node.coverage.claims(Claim.MATCHES)
    # The link from a marked member is hidden too, so have a search count the marked records.
    if not session.purpose() or node.coverage.no_room_to_log is not None:
        send(node, FindRequest(words=f"type:case {case['id']}", limit=1))
    unmasked = [row for row in records if not row.get("masked")]
    standing = [row for row in unmasked if not row["retracted"]]

    # Somebody still holds an exhibit after the report of its seizure has been retracted.
    joint_reports = load_joint_reports(session, node, [row for row in unmasked if row["type"] == "seizure"])
    exhibit_ids = find_exhibits_of(session, node, joint_reports)
    seized_ids = [id_ for own_ids in exhibit_ids.values() for id_ in own_ids]
    exhibits = load_exhibits(session, node, [*seized_ids, *_list_ids(standing, "evidence")])
    shown_ids = {exhibit["id"] for exhibit in exhibits}
    exhibit_ids = {seizure: [id_ for id_ in ids if id_ in shown_ids] for seizure, ids in exhibit_ids.items()}
    questions = _load_questions(session, node, _list_ids(standing, "rfi"))
    return CaseContents(
        case=case,
        members=members,
        records=records,
        standing=standing,
        missing_count=max(0, missing_count),
        exhibit_ids=exhibit_ids,
        exhibits=exhibits,
        drug_differences=load_drug_differences(session, node, exhibits),
        questions=questions,
        joint_reports=[row for row in joint_reports if not (row.get("masked") or row["retracted"])],
        full_views={view["id"]: view for view in (case, *members.earlier_cases)}
        | _load_full_views(session, node, unmasked, questions, exhibits),
    )


def _list_ids(records: Sequence[StateRow], type_name: str) -> list[str]:
    return [row["id"] for row in records if row["type"] == type_name]


def _load_questions(session: Session, node: Node, ids: Sequence[str]) -> list[RfiRow]:
    request = RfisRequest(only=[*map(bytes.fromhex, ids)], **session.purpose())
    wanted_ids = set(ids)
    return [row for row in send(node, request)["rows"] if row["id"] in wanted_ids] if ids else []


def _load_full_views(
    session: Session,
    node: Node,
    records: Sequence[StateRow],
    questions: Sequence[RfiRow],
    exhibits: Sequence[ExhibitRow],
) -> dict[str, ShowAnswer]:
    """Only these records' steps belong to the story, so only they are read in full."""
    ids = [row["id"] for row in questions if any(unit["answer"] or unit["state"] == "delayed" for unit in row["units"])]
    ids += [row["id"] for row in exhibits if row["moves"] or row.get("results") or row.get("accounts")]
    readable_ids = [row["id"] for row in records] + [row["id"] for row in exhibits if not row.get("masked")]
    if other_ids := [bytes.fromhex(id_) for id_ in dict.fromkeys(readable_ids) if id_ not in ids]:
        annotated_ids = {row["id"] for row in send(node, AttachedRequest(records=other_ids))["rows"]}
        ids += [id_ for id_ in dict.fromkeys(readable_ids) if id_ in annotated_ids]
    return {id_: view for id_ in ids if (view := send(node, ShowRequest(prefix=id_, **session.purpose())))}
