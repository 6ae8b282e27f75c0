"""What `make package` has built, on Debian 12 and 13 as an administrator uses it. Run by `make service`.

The agency's first node, hq, runs from the .tar.gz under the account of that name; the machine's own is the service.
The tests of one machine follow one another, as its life does.
"""

import json
import os
import platform
import re
import shlex
from collections.abc import Iterator
from shutil import which

import pytest

from node.package.archives import DEBIAN_MACHINES
from tests.package.debian import Debian, newest_build, until

DEB = newest_build(f"hamkor_*_{DEBIAN_MACHINES.get(platform.machine())}.deb")
TAR = newest_build(f"hamkor-*-linux-{platform.machine()}.tar.gz")
pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(
        os.geteuid() != 0 or not (which("debootstrap") and which("systemd-nspawn") and DEB and TAR),
        reason="needs root, debootstrap, systemd-container and `make package`",
    ),
]
HOME = "/var/lib/hamkor"
INSTALL = f"apt-get install --yes --quiet --reinstall /pkg/{DEB}"
SECRET = "--passphrase-fd 9 9<<<'a long passphrase'"
HQ = "~hq/hamkor-*/hamkor"
NEW_NODE = "--name imt-4 --unit imt-4 --agency scc --listen /ip4/127.0.0.1/tcp/4094 --kdf interactive"
DEVICE = """
import re, ssl, sys, urllib.request as web
tls = ssl.create_default_context(cafile=".hamkor-station/localhost.crt")
browser = web.build_opener(web.HTTPSHandler(context=tls), web.HTTPCookieProcessor())
browser.addheaders = [("Origin", origin := "https://localhost:4091")]
officer = re.search('option value="(.*?)"', browser.open(sys.argv[1], b"").read().decode())[1]
browser.open(origin + "/enter", f"officer={officer}&:passphrase=a+long+passphrase".encode())
print(browser.open(origin + "/find", b"words=denov").read().decode())
"""


def found_network(machine: Debian) -> None:
    machine.runs("echo 127.0.0.1 localhost $HOSTNAME >/etc/hosts")
    machine.runs("for name in hq admin ali; do useradd -m $name; done")
    machine.runs("echo 'admin ALL=(ALL) NOPASSWD:ALL' >>/etc/sudoers")
    machine.runs(
        f"tar xf /pkg/{TAR}; {HQ} found --agency scc --title SCC --network test --count 1 --name hq --unit hq"
        f" --listen /ip4/127.0.0.1/tcp/4090 --no-passphrase --kdf interactive {SECRET}",
        "hq",
    )
    start_hq(machine)


def start_hq(machine: Debian) -> None:
    machine.runs(f"systemd-run --unit=hq --uid=hq --service-type=notify {HQ} run")


def set_up(machine: Debian, options: str) -> str:
    """`setup` by the administrator, with a code from hq; returns what it prints."""
    machine.runs(f"{HQ} invite --key scc.key --yes {SECRET} >code 2>&1 &", "hq")
    until(lambda: "setup" in machine.runs("cat code", "hq"), "hq shows a code")
    code = re.search(r"hamkor setup (\S+ \S+)", machine.runs("cat code", "hq"))
    assert code
    return machine.runs(f"sudo hamkor setup {code[1]} {NEW_NODE} {options}", "admin")


def is_linked(machine: Debian) -> bool:
    return bool(json.loads(machine.tries("hamkor status --json 2>/dev/null")[1])["peers"])


def type_passphrase(machine: Debian, command: str, passphrase: str) -> None:
    machine.runs(
        f"rm -f screen;"
        f" (until grep -qs : <(sed 1d screen 2>&-); do sleep .2; done; echo '{passphrase}'; sleep 2)"
        f" | script -qfec {shlex.quote(command)} screen",
        "admin",
    )


def logged_errors(machine: Debian) -> list[str]:
    return [line for line in machine.runs(f"cat {HOME}/hamkor.log").splitlines() if '"level": "error"' in line]


@pytest.fixture(scope="module", params=["bookworm", "trixie"])
def machine(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Debian]:
    made = Debian(request.param, tmp_path_factory.mktemp(request.param))
    try:
        made.boot()
        found_network(made)
        made.runs(f"sudo {INSTALL}", "admin")
        yield made
    finally:
        made.power_off()


def test_service_without_a_node_says_how_to_make_one(machine: Debian) -> None:
    assert machine.runs("dpkg --verify hamkor; systemd-analyze verify hamkor.service") == ""
    machine.fails("systemctl start hamkor")
    assert "hamkor setup" in machine.service("StatusText")
    assert machine.service("ActiveState") == "failed"


def test_what_setup_prints_leads_to_a_linked_node(machine: Debian) -> None:
    *hand_over, start = re.findall(r"^  +(\S.*)", set_up(machine, "--passphrase-fd 0 <<<'the node'"), re.MULTILINE)
    assert start == "sudo systemctl enable --now hamkor"
    assert machine.runs(f"find {HOME} ! -user hamkor") == ""
    machine.fails(start, "admin")
    assert "systemd-creds encrypt" in machine.service("StatusText")
    type_passphrase(machine, "\n".join(hand_over), "another")
    machine.fails(start, "admin")
    assert "does not unlock the node's key" in machine.service("StatusText")
    assert machine.service("ActiveState") == "failed"
    type_passphrase(machine, "\n".join(hand_over), "the node")
    machine.runs(f"{start}; sudo test -S {HOME}/control.sock", "admin")
    until(lambda: is_linked(machine), "the node is linked")


def test_group_uses_the_node_and_others_are_told_whom_to_ask(machine: Debian) -> None:
    machine.runs("useradd -m -G hamkor bek")
    officer = "--name Bek --agency scc --role coordinator -o bek.key --kdf interactive"
    machine.runs(f"hamkor officer new {officer} {SECRET}", "bek")
    machine.runs(f"hamkor certify ~bek/bek.card --key ~hq/scc.key {SECRET}")
    machine.runs(f"hamkor add case title=Denov --key bek.key {SECRET}", "bek")
    assert "Denov" in machine.runs("hamkor find denov", "bek")
    assert "imt-4" in machine.runs("hamkor", "bek")
    machine.fails(f"cat {HOME}/node.key", "bek")
    for command in ("hamkor", "hamkor status", "hamkor find denov"):
        assert "usermod -aG hamkor" in machine.fails(command, "ali")
    assert "sudo systemctl start hamkor" in machine.fails("hamkor run", "bek")


def test_icon_of_the_page_starts_the_program(machine: Debian) -> None:
    machine.runs("hamkor page --icon", "bek")
    line = machine.runs("sed -n 's/^Exec=//p' .local/share/applications/hamkor.desktop", "bek").strip()
    assert "--no-window" in machine.runs(f"{line} --help", "bek")


@pytest.mark.parametrize("state", ["start", "stop"])
def test_whatever_root_types_leaves_files_that_the_service_opens(machine: Debian, state: str) -> None:
    machine.runs(f"{HQ} export {state}.bundle; {HQ} invite -o {state}.invitation", "hq")
    machine.runs(f"systemctl {state} hamkor; head -c 300000 /dev/urandom >photo.jpg")
    key, agency_key = f"--key ~bek/bek.key {SECRET}", f"--key ~hq/scc.key {SECRET}"
    record = json.loads(machine.runs(f"hamkor add case title=Termiz --json {key} 2>/dev/null"))["ids"][0]
    for command in (
        f"import ~hq/{state}.bundle", f"join ~hq/{state}.invitation",
        f"attach {record} photo.jpg --allow position {key}",
        "find termiz", "reindex", f"audit {HOME} --charter {HOME}/charter", f"export {state}.bundle",
        f"copy {state}.copy", "",
        f"erase {record} --reason expired --yes {key}", f"erase {record} --reason expired --yes {agency_key}",
    ):  # fmt: skip
        machine.runs(f"hamkor {command}")
    assert machine.runs(f"find {HOME} ~bek ! -user hamkor ! -user bek; ls {HOME} | grep incoming || true") == ""
    if state == "stop":
        assert "systemctl start hamkor" in machine.fails("hamkor find termiz", "bek")
        assert "systemctl start hamkor" in machine.fails("hamkor status")
    machine.runs("systemctl start hamkor")
    assert "Denov" in machine.runs("hamkor find denov", "bek")
    assert "Termiz" not in machine.tries("hamkor find termiz", "bek")[1]


def test_home_that_root_has_taken_over_is_given_back(machine: Debian) -> None:
    machine.runs(f"systemctl stop hamkor; chown -R root: {HOME}/store {HOME}/files; ln -s /etc/shadow {HOME}/link")
    machine.runs(f"systemctl start hamkor; rm {HOME}/link")
    assert machine.runs(f"find {HOME} ! -user hamkor; stat -c %U /etc/shadow") == "root\n"


@pytest.mark.parametrize("name", ["KILL", "HUP"])
def test_node_is_back_after_a_signal(machine: Debian, name: str) -> None:
    pid = machine.service("MainPID")
    machine.runs(f"kill -{name} {pid}")
    until(lambda: machine.service("MainPID") not in (pid, "0") and machine.service("SubState") == "running", "back")
    assert name != "HUP" or '"SIGHUP"' in machine.runs(f"cat {HOME}/hamkor.log")


def test_stop_logs_no_error_even_where_every_process_is_signalled(machine: Debian) -> None:
    machine.runs("hamkor find denov; systemctl stop hamkor")
    assert machine.service("Result") == "success"
    machine.runs("systemctl start hamkor; hamkor find denov; systemctl kill hamkor")
    until(lambda: machine.service("SubState") != "running", "the node has stopped")
    machine.runs("systemctl restart hamkor")
    assert logged_errors(machine) == []


def test_start_says_what_is_wrong_and_a_taken_port_is_tried_again(machine: Debian) -> None:
    machine.runs(f"echo 'colour = 1' >>{HOME}/hamkor.toml")
    machine.fails("systemctl restart hamkor")
    assert "unknown setting 'colour'" in machine.service("StatusText")
    machine.runs(f"sed -i /^colour/d {HOME}/hamkor.toml")
    holder = "import socket, time; held = socket.create_server(('127.0.0.1', 4094)); time.sleep(600)"
    machine.runs(f'systemd-run --unit=holder python3 -c "{holder}"')
    until(lambda: ":0FFE 00000000:0000 0A" in machine.runs("cat /proc/net/tcp"), "the port is taken")
    assert "4094" in machine.fails("systemctl start hamkor || systemctl status --full hamkor")
    machine.runs("systemctl stop holder")
    until(lambda: machine.service("SubState") == "running", "the node runs")


def test_service_listens_on_port_443(machine: Debian) -> None:
    machine.runs(f"sed -i '/^listen/s/4094/443/' {HOME}/hamkor.toml; systemctl restart hamkor")
    assert ":01BB 00000000:0000 0A" in machine.runs("cat /proc/net/tcp")
    until(lambda: is_linked(machine), "the node is linked")
    machine.runs("systemctl stop hamkor")
    by_hand = f"runuser -u hamkor -- hamkor --home {HOME} run --passphrase-fd 0 <<<'the node'"
    assert "CAP_NET_BIND_SERVICE" in machine.fails(by_hand)
    machine.runs(f"sed -i '/^listen/s/443/4094/' {HOME}/hamkor.toml; systemctl start hamkor")


def test_journal_has_the_log_with_levels_and_the_names_of_peers(machine: Debian) -> None:
    until(lambda: 'peer up peer_name="hq"' in machine.runs("journalctl -u hamkor -o cat"), "the journal names hq")
    errors = machine.runs("journalctl -u hamkor -o cat -p err")
    assert "cannot listen on" in errors
    assert "peer up" not in errors


def test_group_gets_metrics_but_cannot_unlink(machine: Debian) -> None:
    assert "\nhamkor_up 1\n" in machine.runs("hamkor metrics", "bek")
    assert "only the account that runs the node" in machine.fails("hamkor unlink scc", "bek")
    machine.runs("test -s /usr/share/doc/hamkor/docs/alerts.yml")


def test_passphrase_that_systemd_cannot_decrypt_is_not_tried_for_ever(machine: Debian) -> None:
    stored = "/etc/credstore.encrypted/hamkor"
    machine.runs(f"mv {stored} credential; echo x | systemd-creds encrypt --name=another - {stored}")
    machine.fails("systemctl restart hamkor")
    assert machine.service("ActiveState") == "failed"
    machine.runs(f"mv credential {stored}; systemctl start hamkor")


def test_upgrade_stops_the_node_before_its_files_change_and_starts_it(machine: Debian) -> None:
    pid = machine.service("MainPID")
    machine.runs(f"dpkg --unpack /pkg/{DEB}")
    assert machine.service("ActiveState") == "inactive"
    machine.runs("dpkg --configure hamkor")
    assert machine.service("MainPID") not in (pid, "0")
    assert "Denov" in machine.runs("hamkor find denov", "bek")


@pytest.mark.parametrize(
    "spoil",
    [
        "rm /usr/local/bin/python3.15",
        "cp -a /opt/python /home/python; ln -sf /home/python/bin/python3.15 /usr/local/bin",  # hidden from the service
    ],
)
def test_upgrade_without_a_python_for_the_service_is_refused_and_the_node_runs_on(machine: Debian, spoil: str) -> None:
    # The installed hamkor keeps a Python, as 0.10.0 has Debian's.
    machine.runs("cp /opt/hamkor/hamkor kept; sed -i '2i PATH=/opt/python/bin:$PATH' /opt/hamkor/hamkor")
    machine.runs(spoil)
    try:
        assert "hamkor needs Python 3.15, and its service cannot run one" in machine.fails(INSTALL)
        assert machine.service("ActiveState") == "active"
        assert "Denov" in machine.runs("hamkor find denov", "bek")
    finally:
        machine.runs(
            "cp kept /opt/hamkor/hamkor; ln -sf /opt/python/bin/python3.15 /usr/local/bin; rm -rf /home/python"
        )


def test_station_serves_a_device_from_an_account_of_the_group_and_outlives_an_upgrade(machine: Debian) -> None:
    unit = "hamkor-station@bek"
    machine.fails(f"systemctl start {unit}")  # it has no address yet
    machine.runs(
        "hamkor page --serve localhost >served & until grep -q Serving served; do sleep .2; done; kill $!; wait", "bek"
    )
    machine.runs(f"systemctl start {unit}")
    code = json.loads(machine.runs("hamkor page --pair phone --key bek.key --json 2>/dev/null", "bek"))["address"]
    assert "Denov" in machine.runs(f"python3 -c {shlex.quote(DEVICE)} {code}", "bek")
    machine.runs(f"dpkg --unpack /pkg/{DEB}")
    machine.fails(f"systemctl is-active {unit}")
    machine.runs("dpkg --configure hamkor")
    until(lambda: machine.tries(f"systemctl is-active {unit}")[0] == 0, "the station is back")
    machine.runs(f"systemctl stop {unit}")


def test_node_starts_at_boot(machine: Debian) -> None:
    errors = logged_errors(machine)
    machine.power_off()
    machine.boot()
    assert machine.service("SubState") == "running"
    start_hq(machine)
    until(lambda: is_linked(machine), "the node is linked")
    assert logged_errors(machine) == errors


def test_backup_is_restored_into_the_service(machine: Debian) -> None:
    machine.runs(f"hamkor backup /srv/copy; systemctl stop hamkor; find {HOME} -mindepth 1 -delete")
    dated_copy = machine.runs("echo /srv/copy/hamkor-*").strip()
    printed = machine.runs(f"sudo hamkor restore {dated_copy} --no-passphrase", "admin")
    assert "sudo systemctl enable --now hamkor" in printed
    assert machine.runs(f"find {HOME} ! -user hamkor") == ""
    machine.runs(f"install -o hq {HOME}/node.card ~hq/restored.card; systemctl start hamkor")
    machine.runs(f"{HQ} certify restored.card --key scc.key {SECRET}", "hq")
    until(lambda: is_linked(machine), "the restored node is linked")
    assert "Denov" in machine.runs("hamkor find denov", "bek")


def test_purge_stops_the_node_and_keeps_its_home(machine: Debian) -> None:
    assert HOME in machine.runs("apt-get purge --yes --quiet hamkor")
    assert machine.service("ActiveState") == "inactive"
    machine.runs(f"test -e {HOME}/node.key; test ! -e /opt/hamkor")


def test_running_node_outlives_the_upgrade_from_debian_12_to_13(tmp_path_factory: pytest.TempPathFactory) -> None:
    machine = Debian("bookworm", tmp_path_factory.mktemp("upgrade"))
    try:
        machine.boot()
        found_network(machine)
        machine.runs(INSTALL)
        set_up(machine, "--no-passphrase")
        machine.runs("systemctl enable --now hamkor")
        machine.power_off()
        machine.fetch("sed -i s/bookworm/trixie/ /etc/apt/sources.list; apt-get update; apt-get full-upgrade -y -d")
        machine.boot()
        machine.runs("apt-get full-upgrade --yes --quiet --no-download -o Dpkg::Options::=--force-confold")
        machine.runs("apt-get autoremove --yes --quiet; grep ^13 /etc/debian_version")
        assert "python3.15" in machine.runs(f"readlink /proc/{machine.service('MainPID')}/exe")
        start_hq(machine)
        until(lambda: is_linked(machine), "the node is linked")
        assert logged_errors(machine) == []
    finally:
        machine.power_off()
