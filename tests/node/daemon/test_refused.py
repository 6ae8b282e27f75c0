"""A node that its peers refuse says so."""

import time
from pathlib import Path

import pytest

from node.api.submit import run_request
from node.client.connection import request
from protocol.acts import Revoke, encode_act
from protocol.entry import Place
from tests.support.cluster import seeded, sign_run, until
from tests.support.office import Office

pytestmark = [pytest.mark.live, pytest.mark.slow]


def test_revoked_node_says_that_it_is_refused_but_not_while_its_peer_is_only_offline(tmp_path: Path) -> None:
    office, root = Office(tmp_path), seeded("test", "mia")
    staying, revoked = office.nodes
    try:
        office.cluster.start()
        office.ok(0, "offline")
        until(lambda: revoked.status()["peers"] == 0, "apart")
        time.sleep(10)  # long enough for several dials
        assert "REFUSED" not in office.ok(1, "status")

        head = request(staying.home.socket_path, {"op": "prepare", "key": root.public, "kind": "act"})
        place, act = Place(root.public, head["seq"], head["prev"]), Revoke(revoked.key.public, 0, None, "stolen")
        request(
            staying.home.socket_path,
            run_request(sign_run(head["network_id"], root, place, [("act", encode_act(act))], 2)),
        )
        office.ok(0, "online")
        until(lambda: revoked.status()["refused_by"] == ["node-0"], "it is refused")
        status, out, err = office.run(1, "status", "--check")
        assert status != 0
        assert "refuse this node: node-0" in " ".join((out + err).split())
        assert "REFUSED" not in office.ok(0, "status")
    finally:
        office.cluster.stop()
