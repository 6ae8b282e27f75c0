"""A real node that is killed while its index is busy."""

import pytest

from protocol.body import encode_record
from tests.support.busy_receiver import BusyReceiver

pytestmark = [pytest.mark.live, pytest.mark.medium]


def test_a_kill_in_each_situation_loses_no_alert(tmp_path):
    nodes, plates = BusyReceiver(tmp_path, 6000), []

    def send_alert():
        plates.append(f"01Z{100 + len(plates)}ZZ")
        fields = {"kind": "alert", "status": "actual", "instruction": "Stop", "targets": plates[-1:]}
        nodes.cluster.write(nodes.sender, nodes.officer, [encode_record("alert", fields)])
        nodes.wait_for_entries()

    def list_wanted():
        return sorted(target["value"] for target in nodes.receiver.ask("wanted")["targets"])

    try:
        for begin in nodes.situations.values():
            begin()
            send_alert()
            assert list_wanted() == plates
            send_alert()
            nodes.receiver.kill()
            nodes.cluster.start([nodes.receiver], linked=False)
            assert list_wanted() == plates
            nodes.settle()
            assert list_wanted() == plates
        assert nodes.receiver.status()["types"] == {"alert": len(plates)}
    finally:
        nodes.cluster.stop()
