"""A link of a given speed between two nodes on this machine. It adds no delay and loses nothing."""

import socket
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from threading import Thread
from typing import Final

from node.home.addresses import peer_id
from node.home.layout import write_settings
from tests.bench.pair import Pair

_PACKET_BYTES: Final = 1400
_BUFFER_BYTES: Final = 8192  # small, so that the sender feels the link and the kernel's counters follow it


@contextmanager
def throttled(pair: Pair, bits_per_s: int) -> Iterator[None]:
    """Set up a stopped pair so that the second node reaches the first only at this speed, for one connection."""
    source, newcomer = pair.first.home, pair.second.home
    with socket.create_server(("127.0.0.1", 0)) as server:
        address = f"/ip4/127.0.0.1/tcp/{server.getsockname()[1]}/p2p/{peer_id(pair.first.key.public)}"
        write_settings(replace(newcomer, settings=replace(newcomer.settings, listen=(), peers=(address,))))
        write_settings(replace(source, settings=replace(source.settings, peers=())))
        Thread(target=_relay, args=(server, pair.first.port, bits_per_s / 8), daemon=True).start()
        yield


def _relay(server: socket.socket, port: int, bytes_per_s: float) -> None:
    with server.accept()[0] as near, socket.socket() as far:
        far.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, _BUFFER_BYTES)
        far.connect(("127.0.0.1", port))
        Thread(target=_forward, args=(near, far, bytes_per_s), daemon=True).start()
        _forward(far, near, bytes_per_s)


def _forward(source: socket.socket, sink: socket.socket, bytes_per_s: float) -> None:
    free_at_s = 0.0  # when the link has carried all that it was given
    with suppress(OSError):  # a node has ended
        while packet := source.recv(_PACKET_BYTES):
            packet_s = len(packet) / bytes_per_s
            # A sleep that ended late is made up for, but an idle link saves up no more than one packet.
            free_at_s = max(free_at_s + packet_s, time.monotonic())
            time.sleep(max(0, free_at_s - time.monotonic()))
            sink.sendall(packet)
