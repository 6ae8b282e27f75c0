"""Works out the addresses at which other nodes find this one: `announce` if it is set, else where it listens.

A node that listens on every interface is found at the addresses that its machine has at the moment. Those are never
saved in the settings.
"""

import socket
from collections.abc import Sequence
from contextlib import suppress
from ipaddress import ip_address, ip_network
from typing import Final, Literal

lazy import base58

from keys.errors import HamkorError, UsageError
from keys.files import replace_file
from keys.paths import exists
from keys.signing import PUBLIC_BYTES, PublicKey
from node.home.layout import Home, read_bounded
from node.home.settings import Settings
from node.system.interfaces import machine_hosts
from protocol.card import decode_card_file
from protocol.limits import ADDRESS_BYTES_MAX, ADDRESSES_MAX, CARD_BYTES_MAX

PORT: Final = 4090
EVERY_INTERFACE: Final = ("0.0.0.0", "::")  # noqa: S104
# RFC 1918, carrier-grade NAT (RFC 6598), link-local addresses, and their IPv6 counterparts.
_PRIVATE_NETWORKS: Final = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 100.64.0.0/10 169.254.0.0/16 fc00::/7 fe80::/10"
_PRIVATE_DOMAINS: Final = (".local", ".internal", ".lan", ".home.arpa")


def peer_id(key: PublicKey) -> str:
    """Return the libp2p peer id of a node's key as text, which is the part after /p2p/ in its addresses."""
    return base58.b58encode(b"\x00\x24\x08\x01\x12\x20" + key).decode()


def whole_address(address: str, key: PublicKey) -> str:
    """Return `address` with the peer id of node `key` added, unless it already has one."""
    return address if "/p2p/" in address else f"{address}/p2p/{peer_id(key)}"


def dialable(settings: Settings, key: PublicKey) -> tuple[str, ...]:
    """Return the addresses in the settings that others can dial, which excludes wildcard hosts and port 0."""
    configured = settings.announce or settings.listen
    specific = [address for address in configured if not address.startswith(("/ip4/0.0.0.0/", "/ip6/::/"))]
    return tuple(whole_address(address, key) for address in specific if not address.endswith("/tcp/0"))


def address_of(host: str, port: int) -> str:
    """Return the multiaddr for a host and port, without a peer id."""
    try:
        kind = f"ip{ip_address(host).version}"
    except ValueError:
        kind = "dns"
    return f"/{kind}/{host}/tcp/{port}"


def host_and_port(address: str) -> tuple[str, int]:
    """Return the host and port of "/ip4/192.0.2.7/tcp/4090", with or without a peer id. Raises UsageError."""
    match address.split("/"):
        case ["", _, host, "tcp", port, *_] if port.isascii() and port.isdigit() and int(port[:6]) < 1 << 16:
            return host, int(port[:6])
        case _:
            raise UsageError(
                "{address} is not a valid address; an example is /ip4/192.0.2.7/tcp/4090", address=repr(address)
            )


def as_typed(address: str) -> str:
    """Return an address as people type it: "192.0.2.7", "192.0.2.7:4091", "2001:db8::7" or "[2001:db8::7]:4091"."""
    host, port = host_and_port(address)
    if port == PORT:
        return host
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def address_scope(address: str) -> Literal["loopback", "private", "public"]:
    """Return from how far an address can be dialled, judged by its host alone. Raises UsageError."""
    host = host_and_port(address)[0].lower().removesuffix(".")
    try:
        number = ip_address(host)
    except ValueError:
        is_private = "." not in host or host.endswith(_PRIVATE_DOMAINS)
        return "loopback" if host == "localhost" else "private" if is_private else "public"
    if number.is_loopback or number.is_unspecified:
        return "loopback"
    return "private" if any(number in ip_network(network) for network in _PRIVATE_NETWORKS.split()) else "public"


def is_own_host(host: str) -> bool:
    """Return whether this machine can listen on an IP address now."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET) as probe:
            probe.bind((host, 0))
    except OSError:
        return False
    return True


def reachable_at(listen: Sequence[str], hosts: Sequence[str]) -> list[str]:
    """Return the addresses that others can dial, for a node that listens on `listen` on a machine that has `hosts`."""
    bound = [host_and_port(address) for address in listen]
    places = [(host, port) for host, port in bound if host not in EVERY_INTERFACE]
    places += [(host, port) for host in hosts for wildcard, port in bound if wildcard == EVERY_INTERFACE[":" in host]]
    return list(dict.fromkeys(address_of(host, port) for host, port in places if port))[:ADDRESSES_MAX]


def listening_host(host: str) -> str:
    """Return where to listen to be reached at an IPv4 address: that address, or 0.0.0.0 if it is a router's."""
    return host if ip_address(host).is_loopback or host in machine_hosts() else EVERY_INTERFACE[0]


def check_announce(addresses: Sequence[str]) -> None:
    """Raise UsageError if a node could not publish all of these addresses, each with its peer id."""
    if len(addresses) > ADDRESSES_MAX:
        raise UsageError(
            "announce has {count} addresses, and a node can publish {most}; remove some",
            count=len(addresses),
            most=ADDRESSES_MAX,
        )
    for address in addresses:
        if len(whole_address(address, PublicKey(bytes(PUBLIC_BYTES))).encode()) > ADDRESS_BYTES_MAX:
            raise UsageError("announce has an address that is too long to publish: {address}", address=address)


def announced(home: Home, hosts: Sequence[str]) -> tuple[str, ...]:
    """Return the `announce` setting, or nothing if it only names an address that this machine had and has lost."""
    announce = home.settings.announce
    if len(announce) == 1 and announce[0] == _first_address(home) and host_and_port(announce[0])[0] not in hosts:
        return ()
    return announce


def note_first_address(home: Home, hosts: Sequence[str]) -> None:
    """Record that `announce` only repeats an address of this machine, if it does. Raises OSError or HamkorError.

    Released versions of `found` and `setup` wrote the machine's first address there and into the card. After a move,
    only this record distinguishes it from the address of a router, which must stay.
    """
    announce = home.settings.announce
    if len(announce) != 1 or announce[0] == _first_address(home) or not exists(home.card_path):
        return
    if announce[0] in reachable_at(home.settings.listen, hosts):
        card = decode_card_file(read_bounded(home.card_path, CARD_BYTES_MAX))
        if announce[0] in (address.partition("/p2p/")[0] for address in card.addresses):
            replace_file(home.first_address_path, announce[0].encode())


def _first_address(home: Home) -> str:
    """Return the address that `note_first_address` recorded, or ""."""
    with suppress(OSError, HamkorError):
        return read_bounded(home.first_address_path, CARD_BYTES_MAX).decode("ascii", "replace")
    return ""
