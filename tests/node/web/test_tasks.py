"""Tasks and laboratory results on the page."""

import re
from html import unescape

import pytest

from tests.support.page_world import AGREE, serving_officer, without_socket_table
from tests.support.sealed_town import PASSPHRASE
from tests.support.sealed_town import town as town
from tests.support.writing_officers import KARIMOV, PAST, TOSHEVA

pytestmark = pytest.mark.medium
SAME = {"seal_no": "A1", "net_mass_g": "1000"}


def read(html: str) -> str:
    return " ".join(unescape(re.sub("<[^>]*>", " ", html)).split())


@pytest.fixture
def window(town):
    with without_socket_table(), serving_officer("mia-hq", "Karimov", PASSPHRASE.encode()) as served:
        yield served.window


def test_task_is_done_with_one_tap_on_the_first_screen(town, window):
    task = TOSHEVA.add(
        "rfi", to=["mia-hq"], kind="task", officer="Karimov", urgency="normal", question="<b>", due_at=PAST
    )
    screen = window.get("/")
    assert "due 2020-01-01 10:00, OVERDUE" in read(screen)
    assert "FOR YOU <b>" in read(screen)
    assert all(f"/r/{task}/step/{step}" in screen for step in ("done", "delay", "refuse"))

    assert 'form="form-done">Done' in window.get(f"/r/{task}")

    window.send(f"/r/{task}/step/done", {"remark": "", ":amendments": ""})

    assert "FOR YOU" not in window.get("/")
    assert "to mia-hq done" in read(window.get("/board"))


def test_sealed_case_sends_a_task_to_each_ticked_unit(town, window):
    case = KARIMOV.add("case", ["mia-hq"], title="Burgut")
    form = {"to": ["scc-hq", "imt-4"], "question": "Post", "officers": "Aliyev", "due_at": "2096-01-01 10:00"}

    window.send(f"/r/{case}/step/task", form, press=[AGREE])

    rows = town.json("rfi list")["rows"]
    assert sorted((row["to"], row["officer"]) for row in rows) == [(["imt-4"], "Aliyev"), (["scc-hq"], "")]
    screen = window.get(f"/r/{case}")
    assert "Open tasks 2" in read(screen)
    assert "Open questions" not in read(screen)
    assert 'name="to" value="imt-4"' in screen


def test_result_with_another_drug_offers_the_correction_until_it_is_made(town, window):
    seizure = KARIMOV.add("seizure", seized_at="2026-03-14 22:40", region="UZ-SU", items=["heroin 1 kg powder"])
    exhibit = KARIMOV.add("evidence", exhibit_no="1", object="a slab", record=seizure, **SAME)
    result = {"substance": "опий", "net_mass_g": "0.995 kg", "used_g": "5 g", "report_no": "X-17"}

    window.send(f"/r/{exhibit}/step/result", result)

    for address in ("/custody", f"/r/{exhibit}", f"/r/{seizure}"):
        assert "Karimov states: opium, 995 g left, report X-17 declared as used in analysis: 5 g" in read(
            window.get(address)
        )
        assert "Correct the seizure" in window.get(address)
    window.send(f"/r/{seizure}/step/correct-drug", {"position": "0", "stated": "heroin", "found": "opium"})
    assert town.json(f"show {seizure}")["fields"]["items"][0]["substance"] == "opium"
    assert "Correct the seizure" not in window.get("/custody")


def test_printed_case_lists_the_files_of_its_records(town, window):
    case, car = KARIMOV.add("case", title="Files"), KARIMOV.add("vehicle", plate="01A777BC")
    town.ok(f"link {car} {case} --relation part_of", "Karimov")
    town.ok(f"attach {car} charter --yes --allow position", "Karimov")
    assert "charter (SHA-256" in read(window.get(f"/r/{case}/paper")).partition("Attached files")[2]
