"""`hamkor metrics` on real nodes, and the shipped alert rules, both as Prometheus's own `promtool` judges them."""

import json
import re
import stat
import subprocess
from collections.abc import Iterator
from pathlib import Path
from shutil import which

import pytest

from node.reports.metrics import NodeFacts, render_metrics
from tests.support.cluster import until
from tests.support.office import Office
from tests.support.paths import ROOT

pytestmark = pytest.mark.live
RULES = ROOT / "docs" / "alerts.yml"
needs_promtool = pytest.mark.skipif(which("promtool") is None, reason="needs promtool, from Debian's prometheus")


@pytest.fixture(scope="module")
def office(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Office]:
    """Three nodes, of which the last has never run, and a record."""
    made = Office(tmp_path_factory.mktemp("metrics"), 3)
    try:
        made.start_with_short_pauses(made.nodes[:2])
        made.write(0, "add", "case", "title=Boysun", by=0)
        until(lambda: made.run(1, "find", "boysun")[0] == 0, "the record arrives")
        yield made
    finally:
        made.cluster.stop()


def samples(text: str) -> dict[str, float]:
    """Return each sample's value by its name and, for a peer, the peer's name."""
    rows = re.findall(r'^hamkor_(\w+)(?:\{peer="([^"]*)".*\}|\{.*\})? (\S+)$', text, re.MULTILINE)
    return {f"{name} {peer}".strip(): float(value) for name, peer, value in rows}


def with_odd_peers(office: Office) -> str:
    """Return metrics of two peers that have one name, which needs escaping, and clocks that are behind."""
    status, peers = office.json(0, "status"), office.json(0, "peers")
    for peer, ahead_ms in zip(peers["peers"], (-400_000, -600_000), strict=True):
        peer.update(name='o‘g "x"\\\n} 1', ahead_ms=ahead_ms)
    return render_metrics(NodeFacts(1, 2, 3, 4, status, peers, is_healthy=True, problems={}))


def promtool(*words: object, given: str = "") -> None:
    done = subprocess.run(["promtool", *map(str, words)], input=given, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.medium
def test_metrics_describe_the_node_and_each_peer_and_no_record(office: Office) -> None:
    until(lambda: "hamkor_clock_error_seconds" in office.ok(0, "metrics"), "the clocks are compared")
    text = office.ok(0, "metrics")
    values = samples(text)
    assert (values["up"], values["healthy"], values["connections"]) == (1, 1, 1)
    assert (values["peer_connected node-1"], values["peer_connected node-2"]) == (1, 0)
    assert 0 < values["peer_lag_entries node-2"] <= values["entries"]
    assert values["peer_last_contact_timestamp_seconds node-2"] == 0 < values["sent_bytes_total"]
    assert values["peer_last_contact_timestamp_seconds node-1"] > 0
    assert "peer_clock_offset_seconds node-2" not in values
    assert not re.search("Boysun|case|officer", text)


@pytest.mark.medium
def test_clock_that_is_ahead_of_its_peers_has_a_positive_error(office: Office) -> None:
    assert "\nhamkor_clock_error_seconds 500\n" in with_odd_peers(office)


@pytest.mark.medium
def test_stopped_or_broken_node_is_down_and_the_command_still_succeeds(office: Office, tmp_path: Path) -> None:
    file = tmp_path / "hamkor.prom"
    assert office.ok(2, "metrics", "-o", file) == ""
    assert file.stat().st_mode & stat.S_IROTH
    values = samples(file.read_text())
    assert (values["up"], values["healthy"]) == (0, 0)
    assert values["entries"] > 0
    (office.nodes[2].home.store_path / "data.mdb").unlink()
    status, printed, error = office.run(2, "metrics")
    assert (status, samples(printed)["up"]) == (0, 0)
    assert "store" in error


def test_rules_and_manual_name_only_metrics_that_exist(office: Office, tmp_path: Path) -> None:
    office.ok(0, "backup", str(tmp_path / "disk"))
    printed = set(re.findall(r"^hamkor_\w+", with_odd_peers(office) + office.ok(0, "metrics"), re.MULTILINE))
    manual = (ROOT / "docs" / "operations.md").read_text()
    assert set(re.findall(r"hamkor_\w+", RULES.read_text() + manual)) <= printed


@needs_promtool
@pytest.mark.medium
def test_promtool_accepts_the_metrics(office: Office) -> None:
    for text in (office.ok(0, "metrics"), office.ok(2, "metrics"), with_odd_peers(office)):
        promtool("check", "metrics", given=text)


@needs_promtool
@pytest.mark.medium
def test_each_rule_fires_for_its_fault_and_not_for_a_healthy_node(tmp_path: Path) -> None:
    day, now = 86_400, "0+600x160"  # a sample for each evaluation; Prometheus's test clock starts at 0
    healthy = {
        "up": 1, "healthy": 1, "metrics_timestamp_seconds": now, "peer_lag_seconds": 60, "peer_reachable": 1,
        "peer_unlinked": 0, "peer_last_contact_timestamp_seconds": now, "disk_free_bytes": 10**11, "store_bytes": 10,
        "store_limit_bytes": 100, "clock_error_seconds": 1, "backup_age_seconds": day,
    }  # fmt: skip
    cases = [
        ("", {}),
        ("", {"peer_lag_seconds": 2 * day, "peer_unlinked": 1}),
        ("", {"peer_last_contact_timestamp_seconds": 0}),  # it is reached through another node
        ("HamkorDown", {"up": 0, "healthy": 0}),
        ("HamkorDown", {"metrics_timestamp_seconds": 0}),
        ("HamkorNeedsAttention", {"healthy": 0}),
        ("HamkorPeerBehind", {"peer_lag_seconds": 2 * day}),
        ("HamkorPeerBehind", {"peer_last_contact_timestamp_seconds": 0, "peer_reachable": 0}),
        ("HamkorDiskLow", {"disk_free_bytes": 10**9}),
        ("HamkorDiskLow", {"store_bytes": 90}),
        ("HamkorBackupOld", {"backup_age_seconds": 8 * day}),
        ("HamkorClockWrong", {"clock_error_seconds": -900}),
    ]
    series = [  # each case is a node of its own
        {"series": f'hamkor_{name}{{instance="{number}"}}', "values": value if value == now else f"{value}+0x160"}
        for number, (_alert, changes) in enumerate(cases)
        for name, value in (healthy | changes).items()
    ]
    firing = [
        {"labels": f'{{alertname="{alert}", instance="{number}"}}', "value": 1}
        for number, (alert, _changes) in enumerate(cases)
        if alert
    ]
    query = {
        "expr": 'count by (alertname, instance) (ALERTS{alertstate="firing"})',
        "eval_time": "26h",
        "exp_samples": firing,
    }
    tests = [{"interval": "10m", "input_series": series, "promql_expr_test": [query]}]
    file = tmp_path / "rules-test.yml"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": "10m", "tests": tests}))
    promtool("check", "rules", RULES)
    promtool("test", "rules", file)
