"""Who completes a handover and who holds an exhibit, for steps that any program may have written."""

from pathlib import Path

import pytest

from keys.signing import SigningKey
from ledger.records.document import Document, Operation
from ledger.records.exhibits import RECALL, Receivers, custody, list_custodies
from ledger.records.workflow import Voices
from ledger.search.language.folding import fold
from ledger.search.operations import step_operations
from node.api.row_duties import holder
from protocol.acts import Certify, encode_act
from protocol.body import encode_step
from sim.machines.founding import key_of
from tests.support.changing_ledger import ChangingLedger
from tests.support.news_world import MINE, NAME, OTHER, ROOT, World, record


class Exhibit:
    """An exhibit that Karimov (OTHER) of the unit hq has registered. Tosheva (MINE) serves in imt-4."""

    def __init__(self, folder: Path) -> None:
        self.world = World(folder)
        (self.id,) = self.world.write(OTHER, record("evidence"))

    def hire(self, name: str, unit: str, hour: int = 1) -> SigningKey:
        key = key_of(NAME, name)
        certificate = Certify(key.public, "officer", name, "mia", unit, ())
        self.world.write(key_of(NAME, "mia"), ("act", encode_act(certificate)), hour=hour)
        return key

    def give(self, by: SigningKey, to: str, hour: int = 2) -> str:
        return self.world.write(by, ("step", encode_step(self.id, "give", {"to": to})), hour=hour)[0].hex()

    def take(self, by: SigningKey, give: str, hour: int = 2) -> None:
        self.world.write(by, ("step", encode_step(self.id, "take", {"give": give})), hour=hour)

    def row(self) -> dict:
        return self.world.desk.answer({"op": "custody"})["rows"][0]

    def is_pending_in_index(self) -> bool:
        return bool(self.world.desk.answer({"op": "find", "words": "status:pending"})["hits"])


@pytest.fixture
def exhibit(tmp_path: Path) -> Exhibit:
    return Exhibit(tmp_path)


@pytest.mark.parametrize("to", ["imt-4", "IMT-4", "scc", "Tosheva"])
def test_takes_by_the_giver_and_by_a_third_unit_complete_nothing(exhibit: Exhibit, to: str) -> None:
    stranger, give = exhibit.hire("Umarov", "post"), exhibit.give(OTHER, to)
    exhibit.take(OTHER, give)
    exhibit.take(stranger, give)
    row = exhibit.row()
    assert (holder(row), len(row["moves"][0]["others"]), exhibit.is_pending_in_index()) == ("hq", 2, True)
    exhibit.take(MINE, give, hour=3)
    assert (holder(exhibit.row()), exhibit.is_pending_in_index()) == ("imt-4", False)


def test_certificate_for_a_unit_of_another_agency_takes_nothing(exhibit: Exhibit) -> None:
    exhibit.take(exhibit.hire("Umarov", "scc-lab"), exhibit.give(OTHER, "scc-lab"))
    assert holder(exhibit.row()) == "hq"


def test_another_unit_signs_for_an_outsider_even_if_a_namesake_joins_later(exhibit: Exhibit) -> None:
    exhibit.take(MINE, exhibit.give(OTHER, "Aliyev"))
    exhibit.hire("Aliyev", "post", hour=9)
    assert holder(exhibit.row()) == "imt-4"


def test_holder_does_not_depend_on_clocks(exhibit: Exhibit) -> None:
    third = exhibit.hire("Umarov", "post")
    exhibit.take(MINE, exhibit.give(OTHER, "imt-4", hour=50))
    exhibit.take(third, exhibit.give(MINE, "post"))
    assert (holder(exhibit.row()), [move["doubt"] for move in exhibit.row()["moves"]]) == ("post", ["", ""])


def test_exhibit_that_came_back_may_be_given_again(exhibit: Exhibit) -> None:
    exhibit.take(MINE, exhibit.give(OTHER, "imt-4"))
    exhibit.take(OTHER, exhibit.give(MINE, "hq"))
    exhibit.give(OTHER, "lab")
    assert (holder(exhibit.row()), {move["doubt"] for move in exhibit.row()["moves"]}) == ("hq", {""})


def test_unit_that_never_held_an_exhibit_does_not_move_it(exhibit: Exhibit) -> None:
    exhibit.take(MINE, exhibit.give(exhibit.hire("Umarov", "post"), "imt-4"))
    assert (holder(exhibit.row()), exhibit.row()["moves"][0]["doubt"]) == ("hq", "not_held")


def test_handover_for_no_unit_after_an_unknown_step_moves_nothing(exhibit: Exhibit) -> None:
    exhibit.world.write(MINE, ("step", encode_step(exhibit.id, "give", {"to": "lab", "for_unit": "", "after": "ab"})))
    assert holder(exhibit.row()) == "hq"


def test_giver_can_withdraw_a_handover_where_no_certificates_are_known() -> None:
    give = Operation(b"g" * 32, b"giver", "mia", 1, "give", {"to": "lab"})
    recall = Operation(b"r" * 32, b"giver", "mia", 2, RECALL, {"give": give.id.hex()})
    assert [handover.is_pending for handover in custody([give, recall], None)] == [False]


def test_receiver_still_awaits_an_exhibit_that_its_own_registrar_erases() -> None:
    world = ChangingLedger()
    record = world.add(world.mia, "evidence", exhibit_no="1")
    document, receivers = Document(record, "mia", world.mia.public, 0), Receivers(world.ledger, Voices(), fold)
    assert list_custodies(document, [], receivers, None) == []
    world.step(world.mia, record, "give", to="scc")
    steps = step_operations(world.ledger, world.index.steps_of(record))
    assert len(list_custodies(document, steps, receivers, None)) == 2


@pytest.mark.parametrize(("for_unit", "new_holder"), [("hq", "imt-4"), ("elsewhere", "hq")])
def test_coordinator_hands_on_only_for_the_unit_that_holds_the_exhibit(
    exhibit: Exhibit, for_unit: str, new_holder: str
) -> None:
    coordinator = key_of(NAME, "coordinator")
    for key, unit, roles in ((coordinator, "post", ("coordinator",)), (OTHER, "away", ())):  # nobody is left at hq
        certificate = Certify(key.public, "officer", "a name", "scc", unit, roles)
        exhibit.world.write(ROOT, ("act", encode_act(certificate)), hour=1)
    give = encode_step(exhibit.id, "give", {"to": "imt-4", "for_unit": for_unit})
    exhibit.take(MINE, exhibit.world.write(coordinator, ("step", give), hour=2)[0].hex())
    assert holder(exhibit.row()) == new_holder
