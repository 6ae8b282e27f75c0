"""The links with which a record begins meet the checks of the commands that write such links."""

import pytest

from tests.support.writing_officers import KARIMOV, PAST, TOSHEVA, imported

pytestmark = pytest.mark.usefixtures("town")

SEIZURE = {
    "seized_at": PAST,
    "region": "UZ-SU",
    "items": [{"substance": "opium", "form": "powder", "amount": "2", "unit": "g"}],
}
ALERT = {"status": "actual", "to": ["scc-hq"], "instruction": "Stop"}


def test_only_two_seizures_are_the_same_event_unless_the_other_is_unknown():
    case, seizure = KARIMOV.add("case", title="Burgut"), TOSHEVA.add("seizure", **SEIZURE)
    refusal = "refusal: only seizures are counted, so only two seizures can be the same event"

    def draft(type_name, other, fields):
        return KARIMOV.draft_record(type_name, **fields, links=[{"to": other, "relation": "same_event"}])

    assert KARIMOV.check(draft("case", seizure, {"title": "Oq"})) == [refusal]
    assert refusal in KARIMOV.check(draft("seizure", case, SEIZURE))
    assert refusal not in KARIMOV.check(draft("seizure", seizure, SEIZURE))
    assert refusal not in KARIMOV.check(draft("seizure", "ab" * 32, SEIZURE))
    assert refusal not in KARIMOV.check(imported(draft("seizure", case, SEIZURE)))


@pytest.mark.medium
def test_new_alert_is_warned_of_if_it_cannot_end_or_update_the_one_that_it_names():
    alert = KARIMOV.add("alert", kind="alert", **ALERT)

    def check(officer, kind):
        links = [{"to": alert, "relation": f"{kind}s"}]
        return officer.check(officer.draft_record("alert", kind=kind, **ALERT, links=links))

    assert check(KARIMOV, "cancel") == check(KARIMOV, "update") == []
    assert check(TOSHEVA, "cancel") == [
        "note: only mia, which sent the alert, can end it; your message will be shown above it"
    ]
    KARIMOV.step(alert, "end", cause="cancelled")
    assert check(KARIMOV, "update") == [
        f"doubt: alert {alert[:7]} is cancelled, so this update will not be in force Send it?"
    ]
