"""What a case lists after its records were retracted or taken out."""

from node.api.calls.records import ShowRequest
from node.api.request import send
from node.app.case_contents.exhibits import load_exhibits
from node.app.cases.removed_members import _list_unlinked
from tests.support.custody_desk import Bag
from tests.support.writing_officers import KARIMOV
from tests.support.writing_officers import town as town


def test_retracted_exhibit_stays_listed_only_if_it_has_been_handed_over(town):
    kept, moved = Bag(town), Bag(town, condition="seal_no=A2 net_mass_g=1000")
    moved.move("Karimov", "scc-hq", "Tosheva", "--seal A2 --mass 1000")
    for bag in (kept, moved):
        KARIMOV.step(bag.id, "retract", reason="mistaken")
    session = KARIMOV.start_session()
    with session.node() as node:
        assert [row["id"] for row in load_exhibits(session, node, [kept.id, moved.id])] == [moved.id]


def test_only_a_removed_membership_counts_as_taken_out(town):
    vehicle = KARIMOV.add("vehicle", plate="30K555EN")
    left, joined, unrelated = (KARIMOV.add("case", title=title) for title in ("Anor", "Burgut", "Shamol"))
    for case, relation in ((left, "part_of"), (joined, "part_of"), (unrelated, "related")):
        KARIMOV.step(vehicle, "link", to=case, relation=relation)
    for case, relation in ((left, "part_of"), (unrelated, "related")):
        KARIMOV.step(vehicle, "link", to=case, relation=relation, remove=True)
    with KARIMOV.start_session().node() as node:
        assert [*_list_unlinked(send(node, ShowRequest(prefix=vehicle)), "part_of")] == [left]


def test_record_that_is_taken_out_of_an_erased_case_twice_is_said_to_be_out_already(town):
    case, vehicle = KARIMOV.add("case", title="Lochin"), KARIMOV.add("vehicle", plate="30K556EN")
    KARIMOV.step(vehicle, "link", to=case, relation="part_of")
    for name in ("Karimov", "mia"):
        town.ok(f"erase {case} --reason order --ground court --yes", name)
    line = f"link {vehicle} {case} --relation part_of --remove"
    assert ["like that already" in town.ok(line, "Karimov") for _attempt in range(2)] == [False, True]
