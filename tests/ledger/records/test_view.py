"""What the rows of answers say of records and keys."""

from decimal import Decimal

from ledger.records.called import is_called_by_place
from ledger.records.field_values import decimal
from ledger.records.view import standing_view, summary
from protocol.acts import Certify
from tests.support.changing_ledger import ChangingLedger
from tests.support.ledgers import World


def test_summary_has_each_drug_with_its_amount_and_unit_and_names_a_place_by_its_address():
    assert summary({"items": [{"substance": "heroin", "amount": "5", "unit": "kg"}]}) == "heroin 5 kg"
    assert summary({"address": "Navoi 5", "region": "UZ-TK"}) == "Navoi 5"


def test_absurd_number_is_no_amount_so_that_it_cannot_swamp_a_total():
    assert [decimal(text) for text in ("1e29", "1e30", "1e-30", "NaN")] == [Decimal("1e29"), None, None, None]


def test_officer_is_called_by_their_agency_and_unit_and_is_shown_as_an_earlier_authority_had_them():
    world = World()
    officer = world.key("officer").public
    world.act(world.key("mia"), Certify(officer, "officer", "Karimov", "mia", "imt-1", ()))
    earlier = world.ledger.authority
    standing = earlier.of(officer)
    assert [is_called_by_place(earlier, standing, name) for name in ("mia", "imt-1", "scc")] == [True, True, False]
    world.act(world.key("mia"), Certify(officer, "officer", "Karimov", "mia", "imt-2", ()))
    assert standing_view(world.ledger, standing, earlier)["unit"] == "imt-1"


def test_acknowledged_alert_is_not_found_as_unacknowledged():
    world = ChangingLedger()
    alert = world.add(world.mia, "alert", kind="alert", status="actual", to=["unit-scc"])
    assert world.ask("find", words="status:unacknowledged")["hits"]
    world.step(world.scc, alert, "ack")
    assert not world.ask("find", words="status:unacknowledged")["hits"]
