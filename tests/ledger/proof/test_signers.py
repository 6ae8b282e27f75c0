"""A proof that lacks a signer's certificate neither accepts an impossible taker nor accuses an uncertain holder."""

from types import SimpleNamespace

import pytest

from ledger.authority.evaluate import Standing
from ledger.proof.custody import _Chain
from ledger.proof.signers import ProofSigners
from ledger.records.document import Operation
from protocol.body import encode_step

GIVER, TAKER, ACT, MISSING_ACT, EXHIBIT, STEP = (bytes([number]) * 32 for number in range(6))


def make_signers(registered_under=ACT):
    """Return the signers of a registration, and of a result that names no receipt."""
    roots = {name.encode(): SimpleNamespace(title=name, name=name) for name in ("mia", "scc")}
    certified = {
        key: SimpleNamespace(
            rank="officer", name=name, agency=agency, unit=f"{agency}-hq", roles=(), by=agency.encode(),
            act=SimpleNamespace(id=ACT, time_ms=0),
        )
        for key, name, agency in ((GIVER, "Karimov", "mia"), (TAKER, "Tosheva", "scc"))
    }  # fmt: skip
    members = {root.name: key for key, root in roots.items()}
    acts = SimpleNamespace(roots=roots, certified=certified, members=members, threshold=2)
    entries = [
        SimpleNamespace(id=EXHIBIT, key=GIVER, refs=(registered_under,)),
        SimpleNamespace(id=STEP, key=GIVER, kind="step", body=encode_step(EXHIBIT, "result", {})),
    ]
    return ProofSigners(acts, [SimpleNamespace(entry=entry) for entry in entries])


@pytest.mark.parametrize(
    ("key", "act", "to", "may_take"),
    [
        (TAKER, None, "Karimov", True),  # the missing certificate may have that name
        (TAKER, ACT, "Karimov", False),
        (TAKER, None, "mia-lab", False),
        (GIVER, None, "imt-4", False),
    ],
    ids=["uncertain", "certain", "another agency", "the giver"],
)
def test_missing_certificate_lets_nobody_take_from_himself_or_for_another_agency(key, act, to, may_take):
    give = Operation(STEP, GIVER, "mia", 1, "give", {"to": to})
    assert make_signers().may_take(give, Standing(key, "officer", "Tosheva", "scc", "scc-hq", (), act=act)) == may_take


def test_root_key_is_not_taken_for_an_officer_whose_certificate_is_missing():
    signers = make_signers()
    give = Operation(STEP, GIVER, "mia", 1, "give", {"to": "Tosheva"})
    assert not signers.may_take(give, signers.authority.of(b"mia"))


@pytest.mark.parametrize(
    ("act", "has_receipt", "is_sure"), [(ACT, True, True), (ACT, False, False), (MISSING_ACT, True, False)]
)
def test_result_is_held_against_a_handover_only_if_its_unit_surely_had_the_exhibit(act, has_receipt, is_sure):
    receipt = Operation(EXHIBIT, GIVER, "mia", 0, "", {}) if has_receipt else None
    statement = SimpleNamespace(step=Operation(STEP, GIVER, "mia", 1, "result", {}), receipt=receipt)
    assert _Chain._is_sure(SimpleNamespace(_signers=make_signers(act)), statement) == is_sure


@pytest.mark.parametrize(
    ("taker", "agency", "is_sure"), [(GIVER, "mia", True), (TAKER, "scc", False)], ids=["own", "other"]
)
def test_result_of_one_unit_is_not_held_against_the_receipt_of_another(taker, agency, is_sure):
    receipt = Operation(b"r" * 32, taker, agency, 1, "take", {})
    result = Operation(STEP, GIVER, "mia", 2, "result", {})
    assert make_signers(MISSING_ACT).is_surely_holder(result, receipt) == is_sure


@pytest.mark.parametrize(("act", "may_reclaim"), [(None, True), (ACT, False)], ids=["uncertain", "certain"])
def test_officer_of_another_agency_may_reclaim_only_under_a_missing_certificate(act, may_reclaim):
    custodian = Standing(GIVER, "officer", "Karimov", "mia", "?", ())
    officer = Standing(TAKER, "officer", "Tosheva", "scc", "scc-hq", (), act=act)
    assert make_signers().may_reclaim(custodian, officer) == may_reclaim
