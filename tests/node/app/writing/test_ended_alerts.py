"""Which alerts get their end written before the alert that ends them is taken away."""

import pytest

from keys.errors import UsageError
from node.app.writing.ended_alerts import plan_ends
from tests.support.write_path import ALERT, add, add_step, session_of


@pytest.fixture(scope="module")
def alerts(shared_town):
    ids = {"ours": add("alert", ALERT), "ended": add("alert", ALERT), "theirs": add("alert", ALERT, "Umarov")}
    add_step(ids["ended"], "end", {"cause": "cancelled"})
    return ids | {"gone": "ab" * 32}


def returning(alert_id, agency, cause="cancelled", *, elsewhere=False):
    return {"id": alert_id, "agency": agency, "cause": cause, "elsewhere": elsewhere}


def plan(*rows):
    return [(alert.record.hex(), cause) for alert, cause in plan_ends(session_of(), rows)]


@pytest.mark.medium
def test_each_returning_alert_gets_an_end_with_its_own_cause(alerts):
    rows = returning(alerts["ours"], "mia", "replaced"), returning(alerts["ended"], "mia")
    assert plan(*rows) == [(alerts["ours"], "replaced"), (alerts["ended"], "cancelled")]


def test_alert_that_a_sealed_one_names_gets_an_end_only_if_it_is_that_agencys_and_nothing_else_ends_it(alerts):
    rows = [returning(alert_id, "mia", elsewhere=True) for alert_id in alerts.values()]
    assert plan(*rows) == [(alerts["ours"], "cancelled")]


@pytest.mark.parametrize("name", ["theirs", "gone"])
def test_officer_who_cannot_write_the_end_is_told_who_can(alerts, name):
    with pytest.raises(UsageError, match=f"alert {alerts[name][:7]} back in force.* a coordinator of sss"):
        plan(returning(alerts["ours"], "mia"), returning(alerts[name], "sss"))
