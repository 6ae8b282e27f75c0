"""Nodes behind a real NAT router and behind real proxies, set up with the commands that an admin types."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from node.client.connection import request
from tests.support.cluster import HANGS_S, until
from tests.support.namespaces import HAMKOR, HQ, OFFICE, ROUTER, Sites, open_sites
from tests.support.shell import SECRET, Shell

pytestmark = pytest.mark.medium
SECRET_ON_STDIN = ("--passphrase-fd", "0")
NODE = ("--unit=u", "--no-passphrase", "--kdf=interactive")
FOUND_HQ = ("--home=hq", "found", "--agency=mia", "--title=M", "--network=n", "--name=hq", *NODE, *SECRET_ON_STDIN)
ON_443 = ("--listen", "/ip4/0.0.0.0/tcp/443")
CODE = re.compile(r"^  hamkor (?:found|setup) (\S+ \S+)$", re.MULTILINE)
HTTP_PROXY, SOCKS_PROXY = f"http://ali:hunter2@{ROUTER}:3128", f"socks5://ali:hunter2@{ROUTER}:1080"


@pytest.fixture
def sites(tmp_path: Path) -> Iterator[Sites]:
    with open_sites(tmp_path, "tinyproxy", "microsocks") as made:
        yield made


def start_node(sites: Sites, site: str) -> None:
    sites.start(site, f"{site}.out", *HAMKOR, "--home", site, "run")
    sites.wait_for(f"{site}.out", "ready")


def start_hq(sites: Sites) -> list[str]:
    """Found a network at the headquarters, run its node on port 443, and return a code for one more node."""
    assert sites.run("hq", *HAMKOR, *FOUND_HQ, "--count=1", *ON_443, given=SECRET)[0] == 0
    start_node(sites, "hq")
    sites.start("hq", "code", *HAMKOR, "--home=hq", "invite", "--key=mia.key", "--yes", *SECRET_ON_STDIN, given=SECRET)
    printed = sites.wait_for("code", "Waiting")
    assert "WARNING" not in printed
    return CODE.findall(printed)[0].split()


def start_proxies(sites: Sites) -> None:
    """Close the firewall, and start a SOCKS5 proxy and an HTTP proxy that connects only to port 443."""
    sites.close_firewall()
    (sites.folder / "proxy.conf").write_text(f"Port 3128\nListen {ROUTER}\nConnectPort 443\nBasicAuth ali hunter2\n")
    sites.start("router", "tinyproxy.out", "tinyproxy", "-d", "-c", "proxy.conf")
    sites.start("router", "microsocks.out", "microsocks", "-i", ROUTER, "-p", 1080, "-u", "ali", "-P", "hunter2")
    for port in (3128, 1080):
        sites.wait_for_port("router", port)


def set_up(sites: Sites, code: list[str], *options: str) -> tuple[int, str]:
    return sites.run("office", *HAMKOR, "--home=office", "setup", *code, "--agency=mia", "--name=team", *NODE, *options)


def status_of(sites: Sites, home: str) -> dict:
    status = request(sites.folder / home / "control.sock", {"op": "status"})
    assert isinstance(status, dict)
    return status


def wait_for_sync(sites: Sites) -> None:
    """Wait until the nodes are linked and each holds the log that the other began when it started."""

    def are_in_sync() -> bool:
        hq, office = status_of(sites, "hq"), status_of(sites, "office")
        return hq["peers"] == 1 and hq["root"] == office["root"] and hq["logs"] >= 3

    until(are_in_sync, "both nodes hold the same", poll_s=0.2)
    assert '"address": "/ip4/203.0.113.1/' in sites.wait_for("hq/hamkor.log", '"peer_name": ')  # the router's


@pytest.mark.live
def test_node_behind_nat_joins_syncs_and_warns_of_its_own_address(sites: Sites) -> None:
    status, printed = set_up(sites, start_hq(sites))
    assert status == 0, printed
    start_node(sites, "office")
    wait_for_sync(sites)
    sites.start("office", "warned", *HAMKOR, "--home=office", "invite")
    assert f"{OFFICE} is a private address" in sites.wait_for("warned", "Waiting")
    assert "WARNING" not in sites.run("office", *HAMKOR, "--home=office", "invite", "--text")[1]  # it names hq too


@pytest.mark.live
def test_node_joins_and_syncs_through_an_http_proxy_and_says_when_that_fails(sites: Sites) -> None:
    start_proxies(sites)
    code = start_hq(sites)
    sites.environment["https_proxy"] = HTTP_PROXY
    assert "give it with --proxy" in set_up(sites, code)[1]
    assert "port 4090: 403" in set_up(sites, [HQ, code[1]], "--proxy", HTTP_PROXY)[1]
    assert "user name and password" in set_up(sites, code, "--proxy", HTTP_PROXY.replace("2@", "3@"))[1]
    status, printed = set_up(sites, code, "--proxy", HTTP_PROXY)
    assert status == 0, printed
    start_node(sites, "office")
    wait_for_sync(sites)

    next(process for process in sites.processes if "tinyproxy" in process.args).kill()
    until(lambda: bool(status_of(sites, "office")["unwell"]), "the proxy is missed", poll_s=0.2)
    status, printed, _error = Shell(sites.folder).here("--home=office", "status")
    assert status == 1
    assert f"the proxy http://ali@{ROUTER}:3128 cannot be reached" in printed
    assert "hunter2" not in printed + sites.wait_for("office/hamkor.log", "the proxy failed")
    sites.start("router", "tinyproxy.out", "tinyproxy", "-d", "-c", "proxy.conf")
    wait_for_sync(sites)
    assert not status_of(sites, "office")["unwell"]


@pytest.mark.live
def test_two_agencies_found_a_network_through_a_socks_proxy(sites: Sites) -> None:
    start_proxies(sites)
    host = sites.start("hq", "code", *HAMKOR, *FOUND_HQ, "--count=2", "--yes", *ON_443, given=SECRET)
    code = CODE.findall(sites.wait_for("code", f"hamkor found {HQ}:443 "))[0].split()
    guest = ("--home=office", "found", *code, "--agency=scc", "--title=S", "--name=s", "--yes", *NODE, *SECRET_ON_STDIN)
    status, printed = sites.run("office", *HAMKOR, *guest, "--proxy", SOCKS_PROXY, "--json", given=SECRET)
    assert (status, host.wait(HANGS_S)) == (0, 0), printed
    assert "can never be replaced" in printed
    assert json.loads(printed.splitlines()[-1])["home"] == "office"
    for site in ("hq", "office"):
        start_node(sites, site)
    wait_for_sync(sites)
