"""A tie between persons is as protected as the better protected of its records, and a released node only shows it."""

import json
import os
import subprocess
import sys
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import patch

import pytest

from node.api.calls.erasures import ErasureRequest
from node.api.request import send
from node.client import open_node
from node.home import open_home
from tests.histories.answers import _at_terminal
from tests.histories.shifts import running
from tests.support.cluster import until
from tests.support.overhearing import overhearing
from tests.support.paths import ROOT
from tests.support.persons import town
from tests.support.purposes import agreed_purpose
from tests.support.sealed_town import answering

__all__ = ["town"]
pytestmark = pytest.mark.medium
FOR_OFFICER = "handling.tlp=RED --to Tosheva"  # the node of mia-hq cannot read it
PROTECTIONS = {"marked": "handling.tlp=AMBER", "for the node": "--to mia-hq", "for the officer": FOR_OFFICER}
WHY = "--why 'case 7'"


def read_as_outsider(town, names, records):
    """Aliyev is no reader, and gives no purpose. Counts of all entries are left out."""
    town.carry("mia-hq", "imt-4")
    answers = [town.json(f"find {name}", "Aliyev", "imt-4") for name in names]
    answers = [{key: answer.get(key) for key in ("hits", "total", "followed")} for answer in answers]
    with open_node(open_home(Path("imt-4"))) as node:
        answers += [send(node, ErasureRequest(prefix=record))["links"] for record in records]
    return [*answers, *(town.json(f"show {record}", "Aliyev", "imt-4") for record in records)]


@pytest.mark.parametrize("protection", PROTECTIONS.values(), ids=PROTECTIONS)
def test_an_outsider_sees_no_trace_of_a_protected_record_between_two_plain_ones(town, protection):
    first, hidden, last = town.names(3)
    start, end = town.person(first), town.person(last, by="Tosheva")
    middle, alerts = town.person(hidden, more=protection), [town.alert(hidden), town.alert(last)]
    before = read_as_outsider(town, (first, hidden, last), (start, end))
    town.ok(f"same {start} {middle}", "Karimov")
    town.ok(f"link {end} {middle} --relation same_person", "Karimov")
    assert town.followed(f"{first} {WHY}", "Karimov").keys() == {middle, end, *alerts}
    assert read_as_outsider(town, (first, hidden, last), (start, end)) == before
    town.ok(f"same {start} {middle} --no", "Karimov")
    assert town.followed(f"{first} {WHY}", "Karimov") == {}
    assert read_as_outsider(town, (first, hidden, last), (start, end)) == before


def test_the_link_goes_into_the_record_with_fewer_readers_or_the_stricter_mark(town):
    def find_holder(*protections):
        records = [town.person(town.names(1)[0], more=protection) for protection in protections]
        said = town.ok(f"same {' '.join(records)} --allow shown-link", "Karimov")
        links = [town.json(f"show {record} {WHY}", "Karimov")["links"] for record in records]
        return [*map(len, links)], "will see the link" in said

    assert find_holder("--to mia-hq,scc-hq", "--to mia-hq") == ([0, 1], False)
    assert find_holder("handling.tlp=AMBER", "handling.tlp=AMBER handling.codes=H1") == ([0, 1], False)
    assert find_holder("handling.tlp=AMBER", "--to mia-hq") == ([0, 1], True)
    assert find_holder("--to mia-hq,imt-4", "--to mia-hq,Umarov") == ([0, 1], True)


def test_a_new_person_that_names_a_marked_twin_takes_its_mark(town):
    first, second = town.names(2)
    marked = town.person(first, more="handling.tlp=AMBER")
    record = town.person(second, more=f"links[0].to={marked} links[0].relation=same_person")
    assert town.json(f"show {record} {WHY}")["marked"] == "AMBER"


def test_a_protected_name_is_offered_only_for_an_alert_that_is_as_protected(town):
    first, sealed, marked, beyond = town.names(4)
    start, middle = town.person(first), town.person(sealed, more="--to mia-hq,scc-hq")
    town.ok(f"same {start} {middle}", "Karimov")
    town.ok(f"same {middle} {town.person(beyond)}", "Karimov")
    town.ok(f"same {start} {town.person(marked, more='handling.tlp=AMBER')}", "Karimov")

    def list_offered(more):
        said = town.ok(
            f"add alert kind=alert status=actual instruction=Detain 'targets={first}' {more} {WHY} --yes", "Karimov"
        )
        return [name for name in (sealed, beyond, marked) if name in said]

    assert list_offered("to=scc-hq") == []
    assert list_offered("to=scc-hq handling.tlp=AMBER") == [marked]
    assert list_offered("to=scc-hq --to scc-hq") == [sealed, beyond]
    assert list_offered("to=imt-4 --to imt-4") == []


@pytest.mark.live
@pytest.mark.parametrize("is_home_closed", [False, True])
def test_a_node_hears_no_name_that_only_the_officer_reads(town, is_home_closed):
    first, hidden, last = town.names(3)
    start, end = town.person(first), town.person(last)
    middle = town.person(hidden, more=f"vehicles=75H00{int(is_home_closed)}HA {FOR_OFFICER}")
    alerts = [town.alert(target) for target in (hidden, last, f"75H00{int(is_home_closed)}HA")]
    closed = patch("node.app.reading.private_search.is_closed", lambda _home: True) if is_home_closed else nullcontext()
    with (
        running("mia-hq"),
        overhearing() as sent,
        closed,
        agreed_purpose(f"case {is_home_closed}"),
    ):
        town.ok(f"same {start} {middle}", "Karimov")
        town.ok(f"same {end} {middle}", "Karimov")
        with _at_terminal("Karimov", 50):
            said = town.ok(f"find {first}", "Karimov")
        assert [alert for alert in alerts if alert[:7] not in said] == []
        assert ("NOT searched" in said) == is_home_closed
        fields = "seized_at=2026-03-14 region=Buxoro 'items=heroin 1 kg powder'"
        assert alerts[0][:7] in town.ok(f"add seizure {fields} 'suspects={first}' --yes", "Karimov")
        with answering():
            assert hidden not in town.ok(f"alert send --to scc-hq --target '{first}' Detain", "Karimov")
    secrets = (hidden.split()[0].lower(), last.split()[0].lower(), "75h00")
    assert first.split()[0] in "".join(sent)
    assert [request for request in sent if any(word in request.lower() for word in secrets)] == []


@pytest.mark.live
def test_watch_reports_what_a_later_tie_leads_to_and_what_becomes_of_it(town):
    first, second, hidden = town.names(3)
    ours, theirs, old_alert = town.person(first), town.person(second, by="Tosheva"), town.alert(second)
    secret, output = town.person(hidden, more=FOR_OFFICER), Path("watched")
    command = [sys.executable, "-m", "tests.histories.shifts", "Karimov", "--home", "mia-hq", "watch", first, "--json"]
    command += ["--why", "case 7"]
    env = os.environ | {"PYTHONPATH": str(ROOT)}

    def list_lines(record):
        return [line for line in map(json.loads, output.read_text().split("\n")[:-1]) if line["id"] == record]

    with running("mia-hq"), output.open("w") as stream, subprocess.Popen(command, stdout=stream, env=env) as watch:
        try:
            until(
                lambda: output.read_text() or watch.poll() or not town.seizure(first),
                "the watch has begun",
                poll_s=1,
            )
            town.ok(f"same {ours} {theirs}", "Karimov")
            until(lambda: list_lines(old_alert), "the alert that the tie leads to")
            assert list_lines(old_alert)[0]["via"]["according_to"] == ["mia"]
            town.ok(f"same {ours} {secret}", "Karimov")
            new_alert, of_both = town.alert(hidden), town.alert(first, more=f"--target '{second}'")
            until(lambda: list_lines(new_alert) and list_lines(of_both), "the alert on the sealed name")
            town.ok(f"alert cancel {old_alert} found", "Tosheva")
            until(lambda: list_lines(old_alert)[-1].get("change") == "cancelled", "the cancellation")
            assert len(list_lines(of_both)) == len(list_lines(new_alert)) == 1
        finally:
            watch.kill()
