"""What an update keeps of the alerts that it replaces, and how its changes are described."""

from itertools import combinations

import pytest

from node.app.alerts.alert_updates import describe_update, list_kept_fields, without_past_review_day
from node.app.core.session import Session
from node.app.writing.target import Target

SOONER, LATER = "2086-03-14T22:40:00+05:00", "2086-03-15T06:00:00+05:00"
CASE, VEHICLE, EARLIER = "c" * 64, "d" * 64, "e" * 64


def alert(*, marked="", conflicting=None, tags=(), links=(), **values):
    return Target(b"\xab" * 32, "alert", "mia", marked, "", {}, values, conflicting or {}, {}, tags=tags, links=links)


def link(relation, to, by="mia"):
    return {"relation": relation, "to": to, "by": [by]}


def test_update_of_rival_alerts_drops_nobody_and_nothing():
    first = alert(
        status="test",
        to=["scc-hq"],
        targets=["01A111AA"],
        instruction="Stop",
        handling={"tlp": "AMBER"},
        conflicting={"targets": [("step", ["01A222AA"])]},
        tags=["night"],
        links=[link("related", CASE)],
    )
    second = alert(
        status="actual",
        to=["imt-4", "scc-hq"],
        targets=["01A333AA"],
        instruction="Follow",
        headline="Cobalt",
        handling={"tlp": "RED", "codes": ["H1"]},
        tags=["armed"],
        links=[link("related", VEHICLE)],
    )
    assert list_kept_fields([first, second]) == {
        "status": "actual",
        "to": ["scc-hq", "imt-4"],
        "targets": ["01A111AA", "01A222AA", "01A333AA"],
        "instruction": "Stop",
        "headline": "Cobalt",
        "handling": {"tlp": "RED", "codes": ["H1"]},
        "tags": ["armed", "night"],
        "links": [{"to": CASE, "relation": "related"}, {"to": VEHICLE, "relation": "related"}],
    }


def test_update_inherits_no_place_in_a_chain_no_import_and_no_link_of_another_agency():
    links = [link("updates", EARLIER), link("cancels", EARLIER), link("related", CASE, by="scc")]
    imported = alert(kind="update", instruction="Stop", import_id="7", import_source="radio", links=links)
    assert list_kept_fields([imported]) == {"instruction": "Stop"}


@pytest.mark.parametrize(
    ("name", "ascending"),
    [("precedence", [None, "routine", "priority", "immediate", "flash"]), ("valid_until", [SOONER, LATER, None])],
)
def test_update_has_the_highest_precedence_and_the_latest_end_whichever_alert_is_named(name, ascending):
    for lower, higher in combinations(ascending, 2):
        rivals = [alert(**{name: value} if value else {}) for value in (lower, higher)]
        assert list_kept_fields(rivals).get(name) == list_kept_fields(rivals[::-1]).get(name) == higher


VALUES = ["  headline: Cobalt removed", "  instruction: Stop → Follow", "  precedence: flash"]
NAMES = ["  headline", "  instruction", "  precedence"]


@pytest.mark.parametrize(
    ("marked", "why", "lines"), [("", None, VALUES), ("RED", "case 7", VALUES), ("RED", None, NAMES)]
)
def test_changes_are_listed_without_bookkeeping_and_those_of_a_marked_alert_need_a_purpose(marked, why, lines):
    earlier = alert(marked=marked, kind="alert", status="actual", headline="Cobalt", instruction="Stop")
    update = {"kind": "update", "status": "actual", "instruction": "Follow", "precedence": "flash"}
    update |= {"region_as_written": "Surxon", "links": [{"to": earlier.record.hex(), "relation": "updates"}]}
    heading = "This replaces alert abababa. What is not listed here stays as it is:"
    assert [*describe_update(Session(why=why), [earlier], update)] == [heading, *lines]


@pytest.mark.parametrize(("day", "is_kept"), [("2020-01-01", False), ("2086-01-01", True)])
def test_update_keeps_a_day_of_review_unless_it_is_past(day, is_kept):
    handling = {"tlp": "AMBER", "review_at": day}
    assert ("review_at" in without_past_review_day(handling, now_ms=1_800_000_000_000)) == is_kept
