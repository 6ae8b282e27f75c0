"""No warning is lost on its way to the page."""

from unittest.mock import patch

import pytest

from node.app.core.interaction import notify
from node.text.notices import Notice
from tests.support.alert_chains import add_alert
from tests.support.page_world import serving_officer, without_socket_table
from tests.support.sealed_town import PASSPHRASE
from tests.support.writing_officers import KARIMOV, MARKED
from tests.support.writing_officers import town as town


@pytest.fixture(scope="module")
def served(town):
    with without_socket_table(), serving_officer("mia-hq", "Karimov", PASSPHRASE.encode()) as served:
        yield served


def test_line_of_a_form_says_that_a_marked_alert_wants_it(served):
    add_alert(targets=["30K111EN"], handling=MARKED)
    line = {"name": "vehicles", "text": "30K111EN", "finished": "1"}
    assert (
        "alert in force, mia-hq</a>: marked amber" in served.window.post("/new/seizure/line", line).json["html"].lower()
    )


def test_every_screen_has_the_warnings_about_its_server(served):
    with patch.object(type(served.workplace), "warnings", lambda _workplace: ["The certificate expires."]):
        assert "The certificate expires." in served.window.get("/")


def test_notice_that_an_action_gives_without_a_question_is_shown_after_it(served):
    vehicle = KARIMOV.add("vehicle", plate="30K222EN")
    with patch("node.app.writing.path._tell_outdated_alerts", lambda *_: notify(Notice("Call the sender."))):
        address = served.window.send(f"/r/{vehicle}/step/comment", {"text": "dry"})
    assert "Call the sender." in served.window.get(address)


def test_form_that_is_sent_twice_gets_its_first_answer_if_that_was_lost(served):
    path, form = f"/r/{KARIMOV.add('vehicle', plate='30K333EN')}/step/comment", {"text": "dry", ":once": "7"}
    address = served.window.send(path, form)
    served.window.send(path, form)
    assert "signed already" not in served.window.get(address)
    served.window.send(path, form)
    assert "signed already" in served.window.get(address)
