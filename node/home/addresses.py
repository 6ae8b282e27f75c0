"""Where other nodes find this one: where `announce` says, else where it listens.

A node that listens on every interface is found at the addresses that its machine has at that moment. They are never
kept in the settings.
"""

from collections.abc import Sequence
from contextlib import suppress
from ipaddress import ip_address
from typing import Final

from keys.errors import HamkorError, UsageError
from keys.files import replace_file
from node.home.layout import Home, read_bounded
from node.system.interfaces import machine_hosts
from protocol.card import decode_card_file
from protocol.limits import ADDRESSES_MAX, CARD_BYTES_MAX

PORT: Final = 4090
EVERY_INTERFACE: Final = ("0.0.0.0", "::")  # noqa: S104


def address_of(host: str, port: int) -> str:
    """The address of a node as its settings have it, without its id."""
    try:
        kind = f"ip{ip_address(host).version}"
    except ValueError:
        kind = "dns"
    return f"/{kind}/{host}/tcp/{port}"


def host_and_port(address: str) -> tuple[str, int]:
    """The parts of "/ip4/192.0.2.7/tcp/4090", with or without an id after it. Raises UsageError."""
    match address.split("/"):
        case ["", _, host, "tcp", port, *_] if port.isascii() and port.isdigit() and int(port[:6]) < 1 << 16:
            return host, int(port[:6])
        case _:
            raise UsageError("{address} is no address; one looks like /ip4/192.0.2.7/tcp/4090", address=repr(address))


def as_typed(address: str) -> str:
    """An address as people say and type it: "192.0.2.7", "192.0.2.7:4091", "2001:db8::7", "[2001:db8::7]:4091"."""
    host, port = host_and_port(address)
    if port == PORT:
        return host
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def reachable_at(listen: Sequence[str], hosts: Sequence[str]) -> list[str]:
    """The addresses that others can dial, for a node that listens on `listen` at a machine that has `hosts`."""
    bound = [host_and_port(address) for address in listen]
    places = [(host, port) for host, port in bound if host not in EVERY_INTERFACE]
    places += [(host, port) for host in hosts for every, port in bound if every == EVERY_INTERFACE[":" in host]]
    return list(dict.fromkeys(address_of(host, port) for host, port in places if port))[:ADDRESSES_MAX]


def listening_host(host: str) -> str:
    """Where to listen so as to be reached at an IPv4 address: there, or on every interface if it is a router's."""
    return host if ip_address(host).is_loopback or host in machine_hosts() else EVERY_INTERFACE[0]


def announced(home: Home, hosts: Sequence[str]) -> tuple[str, ...]:
    """`announce` of the settings; nothing where it is the machine's first address and the machine has left that."""
    announce = home.settings.announce
    if len(announce) == 1 and announce[0] == _first_address(home) and host_and_port(announce[0])[0] not in hosts:
        return ()
    return announce


def note_first_address(home: Home, hosts: Sequence[str]) -> None:
    """Note that `announce` only repeats an address of this machine, where it does. Raises OSError, HamkorError.

    The released `found` and `setup` wrote the address of the first day there, and into the card. After a move nothing
    but this note tells it from the address of a router, which must stay.
    """
    announce = home.settings.announce
    if len(announce) != 1 or announce[0] == _first_address(home) or not home.card_path.exists():
        return
    if announce[0] in reachable_at(home.settings.listen, hosts):
        card = decode_card_file(read_bounded(home.card_path, CARD_BYTES_MAX))
        if announce[0] in (address.partition("/p2p/")[0] for address in card.addresses):
            replace_file(home.first_address_path, announce[0].encode())


def _first_address(home: Home) -> str:
    with suppress(OSError, HamkorError):
        return read_bounded(home.first_address_path, CARD_BYTES_MAX).decode("ascii", "replace")
    return ""
