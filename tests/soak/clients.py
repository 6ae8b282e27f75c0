"""Commands that follow a node and read nothing, as behind a pager, until their window is closed."""

import socket

from node.api.same_program import with_release
from node.home.layout import socket_address
from protocol.codec import encode
from tests.support.cluster import Node


def stall(node: Node) -> list[socket.socket]:
    """Their connections. One takes nothing from the start: a short run may not write enough to fill a socket."""
    clients = []
    for request in ({"op": "log", "cursor": 0}, {"op": "log", "cursor": 0}, {"op": "watch", "words": "heroin"}):
        client = socket.socket(socket.AF_UNIX)
        with socket_address(node.home.socket_path) as address:
            client.connect(address)
        if not clients:
            client.shutdown(socket.SHUT_RD)
        raw = encode(with_release(request | {"follow": True}))
        client.sendall(len(raw).to_bytes(4, "big") + raw)
        clients.append(client)
    return clients
