"""A laptop on a mobile network: behind a NAT router whose link is throttled, and which resets every connection.

    the hub's bridge ---- eth0 router lan ---- eth0 laptop

The router is one of the machines of `net.Spaces`. The kernel does all of it: masquerading, a token bucket each way, and
a TCP reset once a connection has carried so many bytes.
"""

import shutil

from tests.soak.net import Spaces, ip
from tests.soak.plan import MobileLink

_RULES = """
table ip mobile {{
    chain out {{ type nat hook postrouting priority 100; oifname eth0 masquerade; }}
    chain through {{
        type filter hook forward priority 0;
        iifname eth0 ct state new drop
        meta l4proto tcp ct bytes > {break_after_bytes} reject with tcp reset
    }}
}}
"""


def put_behind_nat(net: Spaces, router: int, link: MobileLink) -> tuple[str, ...]:
    """Make a laptop behind the machine number `router`, and return what a command there starts with.

    Raises OSError if a tool or a part of the kernel is missing.
    """
    if shutil.which("nft") is None:
        raise OSError("NAT needs nftables")
    outer, laptop, subnet = net.names[router], net.add_namespace(), f"192.168.{router}"
    ip("-n", outer, "link", "add", "lan", "type", "veth", "peer", "name", "eth0", "netns", laptop)
    for namespace, device, host in ((outer, "lan", 1), (laptop, "eth0", 2)):
        ip("-n", namespace, "addr", "add", f"{subnet}.{host}/24", "dev", device)
        ip("-n", namespace, "link", "set", device, "up")
        bucket = ("tbf", "rate", f"{link.bit_s}bit", "burst", "4k", "latency", "1s")
        ip("netns", "exec", namespace, "tc", "qdisc", "add", "dev", device, "root", *bucket)
    ip("-n", laptop, "route", "add", "default", "via", f"{subnet}.1")
    ip("netns", "exec", outer, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
    ip("netns", "exec", outer, "nft", _RULES.format(break_after_bytes=link.break_after_bytes))
    return ("ip", "netns", "exec", laptop)
