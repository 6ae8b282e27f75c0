"""Certifies the officers who may erase, and lists the chunks that a home still has."""

from pathlib import Path

from keys.keyfile import KeyOwner, create_key_file
from node.api.submit import run_request
from protocol.acts import Certify, encode_act
from protocol.entry import NetworkId, Place
from protocol.frame import sign_run
from tests.support.cluster import CHEAP, Node, request, seeded
from tests.support.office import SECRET as TYPED
from tests.support.office import Office
from tests.support.typed_network import Network, network  # noqa: F401  the fixture


def certify_chiefs(office: Office) -> list[int]:
    """Two coordinators of mia, as numbers for `Office.run`."""
    signer, acts = seeded("test", "mia"), []
    for number in range(2):
        key, path = seeded("chief", number), office.folder / f"chief-{number}.key"
        owner = KeyOwner(key.public, "officer", f"chief {number}", "mia", "unit-0")
        create_key_file(path, key, TYPED, owner, cost=CHEAP)
        office.keys.append(path)
        acts.append(("act", encode_act(Certify(key.public, "officer", owner.name, "mia", "", ("coordinator",))), ()))
    node = office.nodes[0]
    at = node.ask("prepare", key=signer.public, kind="act")
    place = Place(signer.public, at["seq"], at["prev"])
    run, _ = sign_run(signer, NetworkId(at["network_id"]), place, acts, at["time_ms_min"])
    assert request(node.home.socket_path, run_request(run))["admitted"] == len(acts)
    return [len(office.keys) - 2, len(office.keys) - 1]


def chunks(node: Node) -> list[Path]:
    return [path for path in node.home.files_path.rglob("*") if path.is_file()]
