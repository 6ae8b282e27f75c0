"""A sealed write fetches and verifies only what it touches, whoever can read the other sealed records.

Node 0 decrypts what is sealed for unit-0, and node 1 does not.
"""

import json
from collections.abc import Iterator

import pytest

from node.client import sealed_access
from protocol.entry import Entry, NetworkId
from tests.support.office import Office
from tests.support.sealed_nodes import write

pytestmark = [pytest.mark.live, pytest.mark.medium]
OURS, BYSTANDERS = ("--to", "unit-0", "--yes"), 60


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    made = Office(tmp_path_factory.mktemp("threads"))
    made.cluster.start()
    rows = made.folder / "vehicles.jsonl"
    rows.write_text("".join(json.dumps({"plate": f"01A{number:03}BC"}) + "\n" for number in range(BYSTANDERS)))
    made.ok(0, "add", "vehicle", "--file", rows, *OURS, by=0)
    made.settled()
    yield made
    made.cluster.stop()


@pytest.fixture
def verified(monkeypatch: pytest.MonkeyPatch) -> set[bytes]:
    """The ids of the `sealed` entries whose signatures the commands have checked."""
    ids, is_signed = set[bytes](), sealed_access._is_signed

    def note(entry: Entry, network_id: NetworkId) -> bool:
        ids.update([entry.id] if entry.kind == "sealed" else [])
        return is_signed(entry, network_id)

    monkeypatch.setattr(sealed_access, "_is_signed", note)
    return ids


@pytest.mark.parametrize("at", [0, 1])
def test_steps_and_sharing_read_only_their_own_thread(office: Office, verified: set[bytes], at: int) -> None:
    record = write(office, "Termiz", *OURS)
    office.ok(0, "comment", record, "first remark", by=0)
    office.ok(0, "fix", record, "report_no=8", by=0)
    office.settled()
    office.ok(at, "fix", record, "report_no=9", by=2)  # it conflicts unless the earlier correction was read
    office.ok(at, "tell", record, "--to", "officer 1", "--yes", by=2)
    office.ok(at, "comment", record, "second remark", by=2)
    assert len(verified) < BYSTANDERS / 2
    office.settled()
    shown = office.json(1, "show", record, by=1)
    assert (shown["fields"]["report_no"], shown["conflicts"]) == ("9", {})
    remarks = [step["fields"]["text"] for step in shown["steps"] if step["type"] == "comment"]
    assert remarks == ["first remark", "second remark"]


@pytest.mark.parametrize("at", [0, 1])
def test_alert_is_shared_with_the_alerts_that_follow_it(office: Office, at: int) -> None:
    words = ("add", "alert", "kind=alert", "status=actual", "to=unit-0", "instruction=Stop", f"targets=01B00{at}BB")
    alert = office.write(0, *words, *OURS, by=0)
    office.ok(
        0, *words[:5], "instruction=Follow", words[6], f"links[0].to={alert}", "links[0].relation=updates", *OURS, by=0
    )
    office.settled()
    office.ok(at, "tell", alert, "--to", "officer 1", "--yes", by=2)
    office.settled()
    hits = office.json(1, "find", f"01B00{at}BB", by=1)["hits"]
    assert {hit["fields"]["instruction"] for hit in hits} == {"Stop", "Follow"}


def test_readers_are_confirmed_only_the_first_time(office: Office) -> None:
    words = ("add", "vehicle", "plate=01C111CC", "--to", "officer 3")
    assert office.run(0, *words, by=0)[0] == 2
    office.ok(0, *words, "--yes", by=0)
    office.ok(0, *words, "--yes", by=2)  # somebody else uses the key later
    office.ok(0, *words, by=0)
