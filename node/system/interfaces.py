"""The IP addresses that this machine has now.

Linux is asked by ioctl and through /proc/self/net. Both work in a hardened service, where netlink and with it
getifaddrs(3) may be forbidden; and getifaddrs does not tell which IPv6 addresses are temporary.
"""

import fcntl
import socket
import struct
from array import array
from collections.abc import Iterator
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path
from typing import Final

_NET: Final = Path("/proc/self/net")
_SIOCGIFCONF, _SIOCGIFFLAGS = 0x8912, 0x8913
_IFREQ_BYTES: Final = struct.calcsize("16sLLHBBB0L")
_LISTED_MAX: Final = 1024  # IPv4 addresses that are looked at
_RUNNING: Final = 0x40  # IFF_RUNNING: the interface is up and has a cable
_UNSTABLE_FLAGS: Final = 0x01 | 0x08 | 0x20 | 0x40  # IFA_F_TEMPORARY, _DADFAILED, _DEPRECATED, _TENTATIVE
_GUEST_BRIDGES: Final = ("docker", "virbr", "lxcbr", "lxdbr", "podman", "cni", "vboxnet", "vmnet")


def machine_hosts() -> list[str]:
    """Return the IP addresses at which others may reach this machine: default route first, IPv4 before IPv6.

    Left out: loopback, interfaces without a link, and IPv6 addresses that are temporary or need a zone. Bridges to the
    machine's own containers count only where it has no other address.
    """
    routed = {row[0] for row in _read_proc_table("route") if row[1] == row[7] == "00000000"}
    routed |= {row[-1] for row in _read_proc_table("ipv6_route") if row[1] == "00"}
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as kernel:
        all_addresses: list[tuple[str, IPv4Address | IPv6Address]] = [*_list_ipv4(kernel), *_list_ipv6()]
        usable = [(name, host) for name, host in all_addresses if not host.is_loopback and _is_running(kernel, name)]
    outward = [(name, host) for name, host in usable if name in routed or not name.startswith(_GUEST_BRIDGES)]
    ranked = sorted(outward or usable, key=lambda pair: (pair[1].is_link_local, pair[0] not in routed, pair[1].version))
    return list(dict.fromkeys(str(host) for _name, host in ranked))


def interface_with(address: IPv4Address) -> str:
    """Return the name of the interface that has this address, or "" if none has it now."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as kernel:
        return next((name for name, host in _list_ipv4(kernel) if host == address), "")


def _list_ipv4(kernel: socket.socket) -> Iterator[tuple[str, IPv4Address]]:
    """Yield (interface name, address) for each IPv4 address of this machine."""
    listed = array("B", bytes(_IFREQ_BYTES * _LISTED_MAX))
    answer = fcntl.ioctl(kernel, _SIOCGIFCONF, struct.pack("iP", len(listed), listed.buffer_info()[0]))
    for offset in range(0, struct.unpack("iP", answer)[0], _IFREQ_BYTES):
        name, host = struct.unpack_from("16s4x4s", listed, offset)
        yield name.partition(b"\x00")[0].decode("latin-1"), IPv4Address(host)


def _list_ipv6() -> Iterator[tuple[str, IPv6Address]]:
    """Yield (interface name, address) for each stable IPv6 address that is not link-local."""
    for digits, _index, _prefix, _scope, flags, name in sorted(_read_proc_table("if_inet6")):
        host = IPv6Address(int(digits, 16))
        if not host.is_link_local and not int(flags, 16) & _UNSTABLE_FLAGS:
            yield name, host


def _is_running(kernel: socket.socket, name: str) -> bool:
    """Return whether a network interface is up and has a link."""
    try:
        answer = fcntl.ioctl(kernel, _SIOCGIFFLAGS, name.encode("latin-1").ljust(_IFREQ_BYTES, b"\x00"))
    except OSError:  # it was unplugged since it was listed
        return False
    return bool(struct.unpack_from("16xH", answer)[0] & _RUNNING)


def _read_proc_table(name: str) -> list[list[str]]:
    """Return the rows of a table in /proc/self/net, or none if it cannot be read."""
    try:
        lines = (_NET / name).read_bytes().splitlines()
    except OSError:  # a kernel without IPv6, or no /proc
        return []
    return [[field.decode("latin-1") for field in line.split()] for line in lines]
