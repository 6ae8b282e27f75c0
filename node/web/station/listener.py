"""The station's socket, and a limit on connections that lets nobody take the share of another.

uvicorn counts a connection only after its TLS handshake, and at its limit refuses everybody. So the station accepts
connections itself, and keeps them in pools: one for each device, one for each IP address at which a device was last
seen, and one for all strangers. A full pool closes one of its own.
"""

import asyncio
import os
import re
import socket
import ssl
from collections import Counter
from collections.abc import Callable
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Network
from typing import Final

from keys.errors import BusyError, UsageError
from node.app.station.certificate import is_ip_address
from node.web.core.gate import PORTS

PORT: Final = 4091
POOL_MAX: Final = 24  # a browser opens six connections, and each takes about 300 KB
_HANDSHAKE_S: Final = 30.0
_RETRY_S: Final = 0.1
_STRANGERS: Final = ""
_HOST: Final = re.compile(r"((?:[a-z0-9-]{1,63}\.)*(?:[a-z][a-z0-9-]{0,62}|[0-9]{1,3}))(?::([0-9]{1,5}))?")
_HOST_CHARS_MAX: Final = 200  # it becomes part of a file's name
_OPTIONS: Final = (  # accepted connections inherit them
    (socket.SOL_SOCKET, socket.SO_REUSEADDR, 1),
    (socket.IPPROTO_IP, 15, 1),  # IP_FREEBIND: a hotspot may be switched on later
    (socket.IPPROTO_TCP, socket.TCP_NODELAY, 1),
    (socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1),  # these three drop a device that left in the middle of an upload
    (socket.IPPROTO_TCP, socket.TCP_KEEPIDLE, 60),
    (socket.IPPROTO_TCP, socket.TCP_USER_TIMEOUT, 120_000),
)

type _Peer = tuple[str, int]


def parse_address(text: str) -> tuple[str, int]:
    """Return the host and port of HOST[:PORT]. Raises UsageError."""
    match = _HOST.fullmatch(text.lower()) if len(text) <= _HOST_CHARS_MAX else None
    with suppress(ValueError):
        if match and (port := int(match[2] or PORT)) in PORTS:
            return str(IPv4Address(match[1])) if is_ip_address(match[1]) else match[1], port
    raise UsageError(
        "{text} is not a name or an IPv4 address with a port from 1024 to 65535, such as imt-4.internal:4091",
        text=repr(text[:_HOST_CHARS_MAX]),
    )


def private_address(host: str) -> IPv4Address:
    """Return the address of a host. Raises UsageError unless it is one machine's in a private network, or BusyError."""
    try:
        address = IPv4Address(host if is_ip_address(host) else socket.gethostbyname(host))
    except OSError:
        raise BusyError("the name {host} has no address; add it to /etc/hosts or to the DNS", host=host) from None
    if address.is_global or address.is_multicast or address.is_reserved or address in IPv4Network("0.0.0.0/8"):
        raise UsageError("{address} is not an address in a private network, so it is not served", address=address)
    return address


class StationListener:
    """Listens at one address. Raises BusyError if another program does."""

    def __init__(self, address: IPv4Address, port: int) -> None:
        self.socket = socket.socket()
        try:
            for option in _OPTIONS:
                self.socket.setsockopt(*option)
            self.socket.bind((str(address), port))
            self.socket.listen(socket.SOMAXCONN)
        except OSError as error:
            self.socket.close()
            why = os.strerror(error.errno or 0)
            raise BusyError("{address}:{port} cannot be served: {why}", address=address, port=port, why=why) from None
        self.socket.setblocking(False)  # noqa: FBT003  # it accepts no keyword argument
        self._connections: dict[_Peer, tuple[str, socket.socket]] = {}  # with its pool; the longest unused first
        self._last_seen: dict[str, str] = {}  # device -> IP address

    async def accept_all(self, new_protocol: Callable[[], asyncio.Protocol], tls: ssl.SSLContext) -> None:
        """Give each new connection to a protocol, until cancelled."""
        loop, handshakes = asyncio.get_running_loop(), set[asyncio.Task[None]]()

        async def shake_hands(stream: socket.socket) -> None:
            with suppress(OSError):  # the peer does not speak TLS, or does not trust us
                await loop.connect_accepted_socket(new_protocol, stream, ssl=tls, ssl_handshake_timeout=_HANDSHAKE_S)

        while True:
            try:
                stream, peer = await loop.sock_accept(self.socket)
            except OSError:  # the peer has gone already, or no descriptor is free
                await asyncio.sleep(_RETRY_S)
                continue
            self._put(peer, peer[0] if peer[0] in self._last_seen.values() else _STRANGERS, stream)
            handshakes.add(task := loop.create_task(shake_hands(stream)))
            task.add_done_callback(handshakes.discard)
            await asyncio.sleep(0)  # however many wait, requests are answered in between

    def recognize(self, peer: _Peer, device: str) -> None:
        """Move a connection to the pool of the device whose cookie it has shown."""
        self._last_seen[device] = peer[0]
        if peer in self._connections:
            self._put(peer, device, self._connections[peer][1])

    def forget(self, device: str) -> None:
        """Treat the IP address of a device that was unpaired as a stranger's."""
        self._last_seen.pop(device, None)

    def _put(self, peer: _Peer, pool: str, stream: socket.socket) -> None:
        """Add a connection to a pool. If that is full, close the oldest one of the IP address that has most in it."""
        self._connections = {
            other: place for other, place in self._connections.items() if other != peer and place[1].fileno() >= 0
        }
        members = [other for other, place in self._connections.items() if place[0] == pool]
        if len(members) >= POOL_MAX:
            counts = Counter(address for address, _port in members)
            _pool, oldest = self._connections.pop(max(members, key=lambda other: counts[other[0]]))
            with suppress(OSError):  # it is closing already
                oldest.shutdown(socket.SHUT_RDWR)
        self._connections[peer] = pool, stream
