"""Why a record no longer stands (SPEC.md 11.2)."""

import pytest

from ledger.records.causes import alert_is_in_force, cause_of_end, status_of_cause


@pytest.mark.parametrize(
    ("is_retracted", "end", "relation", "has_expired", "cause", "status"),
    [
        (True, "cancelled", "cancels", True, "retracted", "retracted"),
        (False, "cancelled", "updates", True, "cancelled", "ended"),
        (False, "replaced", "cancels", True, "cancelled", "ended"),
        (False, "", "updates", True, "replaced", "ended"),
        (False, "replaced", "", True, "replaced", "ended"),
        (False, "", "", True, "expired", "ended"),
        (False, "", "", False, "", "stands"),
    ],
)
def test_first_cause_that_fits_is_given(is_retracted, end, relation, has_expired, cause, status):
    assert cause_of_end(is_retracted=is_retracted, relation=relation, has_expired=has_expired, end=end) == cause
    assert status_of_cause(cause) == status


def test_record_that_cannot_be_read_or_does_not_count_is_gone():
    causes = ("erased", "closed", "void", "disputed", "uncertified", "withheld", "unreviewed")
    assert {status_of_cause(cause) for cause in causes} == {"gone"}


def test_units_act_neither_on_a_cancellation_nor_on_an_alert_that_has_ended():
    alerts = [(kind, cause) for kind in ("alert", "update", "cancel") for cause in ("", "expired", "erased")]
    assert [alert for alert in alerts if alert_is_in_force(*alert)] == [("alert", ""), ("update", "")]
