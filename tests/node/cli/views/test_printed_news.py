"""`watch` without a query rings once for each thing that concerns the officer, and for nothing else."""

import pytest

from node.api.calls.status import StatusRequest
from node.api.request import send
from node.app.alerts.alarm_cards import load_cards_to_print
from node.app.news.inbox import load_inbox
from node.app.reading.reader import open_reading
from node.cli.views.printed_news import PrintedNews
from tests.support.writing_officers import KARIMOV, TOSHEVA, town

__all__ = ["town"]
pytestmark = pytest.mark.usefixtures("town")


def look(printed, officer):
    """Return the text of each section that rings, by its title."""
    session = officer.start_session()
    with open_reading(session) as node:
        inbox = load_inbox(session, node, send(node, StatusRequest()))
        sections = printed.lay_out_new(inbox, load_cards_to_print(session, node, session.officer.unit))
    return {title: " ".join(line for block in blocks for line in block) for title, blocks in sections}


def test_case_that_waits_rings_once_and_its_giver_hears_only_of_the_answer():
    taker, giver = PrintedNews(), PrintedNews()
    case = KARIMOV.add("case", title="Burgut")
    transfer = KARIMOV.step(case, "transfer", to="scc-hq", reason="inquiry")
    assert "Burgut" in look(taker, TOSHEVA)["cases to take over"]
    assert look(taker, TOSHEVA) == look(giver, KARIMOV) == {}
    TOSHEVA.step(case, "reject", transfer=transfer, reason="not ours")
    assert "not ours" in look(giver, KARIMOV)["handovers of cases"]
    assert look(giver, KARIMOV) == {}


@pytest.mark.medium
def test_seizure_of_a_target_and_a_stop_ring_once_each():
    printed = PrintedNews()
    alert = KARIMOV.add("alert", kind="alert", status="actual", to=["scc-hq"], instruction="Stop", targets=["01K500MA"])
    look(printed, KARIMOV)
    items = [{"substance": "heroin", "amount": "1", "unit": "kg", "form": "powder"}]
    TOSHEVA.add("seizure", seized_at="2026-03-14 22:40", region="UZ-SU", items=items, vehicles=["01K500MA"])
    assert "TARGET IN A SEIZURE" in look(printed, KARIMOV)["urgent for you"]
    assert look(printed, KARIMOV) == {}
    TOSHEVA.step(alert, "sighting", outcome="stopped", target="01K500MA", seen_at="2026-03-14 22:00")
    sections = look(printed, KARIMOV)
    assert [*sections] == ["urgent for you"]
    assert "TARGET STOPPED" in sections["urgent for you"]
    assert look(printed, KARIMOV) == {}
