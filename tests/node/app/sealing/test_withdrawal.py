"""The author of a withdrawn record learns who at other agencies may have read it."""

from ledger.compartments.encryption import prepare
from node.app.sealing.withdrawal import withdrawal_notices
from protocol.body import encode_record
from protocol.sealed_body import contents
from protocol.version import FIRST_RELEASE
from tests.support.sealing_officers import staff

__all__ = ["staff"]


def describe_withdrawal(staff, record):
    notices = withdrawal_notices(staff.session("Karimov"), staff.view_of("Karimov"), record)
    return [notice.with_advice() for notice in notices]


def test_the_readers_are_named_with_the_nodes_of_their_agencies_and_of_their_joint_teams(staff):
    team_node = staff.join("mia", "node", "team node", "imt-4")
    shamol = staff.make_list("Karimov", "shamol", "Karimov", "Saidov", "Aliyev", "Umarov")
    record = staff.add("Karimov", "intel", shamol)
    staff.change_list("Karimov", shamol, remove=["Umarov"])
    staff.programs[team_node.public] = FIRST_RELEASE
    staff.checkpoint(team_node)
    staff.index_all()
    staff.index.compare(staff.ledger, staff.now_ms)
    assert describe_withdrawal(staff, record) == [
        "Its text will be hidden at other agencies as soon as their nodes receive the retraction.",
        "Had access, and may have read it: scc Aliyev, sss Umarov",
        "Nodes that received it: team node",
        "Nodes that may have received it: node scc",
        "Nodes with an older version, which will still show it: team node",
        "Former readers, who will not see the retraction: Umarov",
        f"To erase it from all disks too: hamkor erase {record.hex()[:7]}",
    ]


def test_the_author_is_reassured_only_if_the_readers_are_known_to_be_colleagues(staff):
    assert describe_withdrawal(staff, staff.report("Karimov", "mia")) == ["Nobody at another agency could read it."]
    author = staff.officers["Karimov"]
    pen = prepare(staff.held(), staff.ring_of(author), staff.audience("Karimov", "Umarov"), staff.entropy)
    without_definition = [draft for draft in pen.drafts if draft.kind != "readers"]
    record = staff.sign(author, [*without_definition, pen.seal(contents("record", (), encode_record("intel", {})))])[-1]
    assert describe_withdrawal(staff, record) == []
