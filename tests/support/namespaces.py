"""A headquarters and an office behind a NAT router, each in a network namespace. The real network is never touched.

hq 203.0.113.2 ---- 203.0.113.1 router 10.64.0.1 ---- 10.64.0.2 office
"""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from shutil import which

import pytest

from tests.soak.net import ip, remove, started
from tests.soak.plan import namespace
from tests.support.cluster import HANGS_S, until
from tests.support.paths import ROOT

HQ, ROUTER, OFFICE = "203.0.113.2", "10.64.0.1", "10.64.0.2"
HAMKOR = (sys.executable, "-m", "node.cli")
_NAT = "table ip nat { chain out { type nat hook postrouting priority 100; oifname wan masquerade; }; }"


class Sites:
    """Runs programs at "hq", "router" and "office", all in one folder."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        pid = os.getpid()
        self.names = {
            site: namespace(pid, started(pid) or 0, 900 + at) for at, site in enumerate(("hq", "router", "office"))
        }
        self.environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        self.environment |= {"PYTHONPATH": str(ROOT), "LC_ALL": "C.UTF-8"}
        self.processes: list[subprocess.Popen[bytes]] = []

    def build(self) -> None:
        for name in self.names.values():
            ip("netns", "add", name)
            ip("-n", name, "link", "set", "lo", "up")
        router = self.names["router"]
        for site, host, device, gateway in (("hq", HQ, "wan", "203.0.113.1"), ("office", OFFICE, "lan", ROUTER)):
            ip("-n", router, "link", "add", device, "type", "veth", "peer", "name", "eth0", "netns", self.names[site])
            for name, address, end in ((router, gateway, device), (self.names[site], host, "eth0")):
                ip("-n", name, "addr", "add", f"{address}/24", "dev", end)
                ip("-n", name, "link", "set", end, "up")
            shown = ("-n", self.names[site], "link", "show", "eth0")
            until(lambda shown=shown: "state UP" in ip(*shown), "the cable is noticed", poll_s=0.1)
        ip("-n", self.names["office"], "route", "add", "default", "via", ROUTER)
        ip("netns", "exec", router, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        ip("netns", "exec", router, "nft", _NAT)

    def close_firewall(self) -> None:
        """Stop forwarding, so that the office can reach nothing but the router."""
        ip(
            "netns",
            "exec",
            self.names["router"],
            "nft",
            "table ip wall { chain on { type filter hook forward priority 0; reject; }; }",
        )

    def start(self, site: str, output: str, *command: object, given: str = "") -> subprocess.Popen[bytes]:
        """Start a program that reads `given` and prints to the file `output` in the folder."""
        with (self.folder / output).open("wb") as file:
            process = subprocess.Popen(
                ["ip", "netns", "exec", self.names[site], *map(str, command)],
                stdin=subprocess.PIPE, stdout=file, stderr=file, cwd=self.folder, env=self.environment,
            )  # fmt: skip
        self.processes.append(process)
        assert process.stdin is not None
        with process.stdin:
            process.stdin.write(given.encode())
        return process

    def run(self, site: str, *command: object, given: str = "") -> tuple[int, str]:
        """Return the exit status of a program and all that it printed."""
        status = self.start(site, "printed", *command, given=given).wait(HANGS_S)
        return status, (self.folder / "printed").read_text()

    def wait_for(self, output: str, text: str) -> str:
        """Return the content of a file in the folder once it holds `text`."""
        file = self.folder / output
        until(lambda: file.exists() and text in file.read_text(), f"{text} in {file}", poll_s=0.1)
        return file.read_text()

    def wait_for_port(self, site: str, port: int) -> None:
        listing = ("netns", "exec", self.names[site], "ss", "-Hltn", f"sport = {port}")
        until(lambda: bool(ip(*listing)), f"port {port} at {site}", poll_s=0.1)


@contextmanager
def open_sites(folder: Path, *tools: str) -> Iterator[Sites]:
    """Build the sites, or skip the test if this machine cannot or lacks one of `tools`."""
    if missing := [tool for tool in ("ip", "nft", *tools) if which(tool) is None]:
        pytest.skip(f"needs {', '.join(missing)}")
    sites = Sites(folder)
    try:
        try:
            sites.build()
        except OSError as error:
            pytest.skip(f"needs root, network namespaces and NAT: {error}")
        yield sites
    finally:
        for name in sites.names.values():
            remove(name)
        for process in sites.processes:
            process.kill()
            process.wait()
