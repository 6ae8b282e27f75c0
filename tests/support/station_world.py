"""A station in a thread of this process, and clients that behave as paired browsers and trust only its certificate."""

import io
import json
import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import closing, contextmanager, redirect_stdout
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from keys.keyfile import KdfCost, read_owner, rewrite_key_file
from node.api.submit import run_request
from node.app.station.folder import station_folder
from node.cli import main
from node.client.connection import request
from node.home import Home
from node.system.subprocesses import python
from node.web.station.server import StationServer
from protocol.acts import Revoke, encode_act
from protocol.entry import Place
from tests.support.cluster import HANGS_S, seeded, sign_run
from tests.support.page_world import OFFICERS, PASSPHRASE, Reply, ServerThread, Units, Window
from tests.support.ports import free_ports

HOST = "localhost"
COST = KdfCost(2, 8192)  # the cheapest marks a key that has no passphrase


class Device(Window):
    """A browser that has not been paired yet. `authority` is the only certificate that it trusts."""

    def __init__(self, origin: str, authority: Path | None = None) -> None:
        self.host = urlsplit(origin).netloc
        self.headers = {"Origin": f"https://{self.host}", "Sec-Fetch-Site": "same-origin"}
        self.tls = ssl.create_default_context(cafile=authority or station_folder() / f"{urlsplit(origin).hostname}.crt")
        self.tls.verify_flags |= ssl.VERIFY_X509_STRICT
        self.key_path = Path()

    def connect(self) -> HTTPSConnection:
        return HTTPSConnection(self.host, timeout=HANGS_S, context=self.tls)

    def request(self, method: str, path: str, body: bytes | None = None, **headers: str | None) -> Reply:
        sent = self.headers | {name.replace("_", "-"): value for name, value in headers.items()}
        with closing(self.connect()) as connection:
            connection.request(method, path, body, {name: value for name, value in sent.items() if value is not None})
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read())

    def redeem(self, address: str) -> Reply:
        reply = self.request("POST", urlsplit(address).path)
        if "set-cookie" in reply.headers:
            self.headers["Cookie"] = reply.headers["set-cookie"].partition(";")[0]
        return reply

    def enter(self, passphrase: str = PASSPHRASE) -> Reply:
        return self.post("/enter", {"officer": read_owner(self.key_path).public.hex(), ":passphrase": passphrase})

    def upload(self, name: str, content: bytes) -> Reply:
        return self.request("POST", "/upload", content, X_Name=name, Accept="application/json")

    @property
    def is_entered(self) -> bool:
        return "data-entered" in self.request("GET", "/frame").text


def protect_keys(units: Units) -> Units:
    """Give the officers' key files a cost at which they may be paired."""
    for short, owner in OFFICERS.items():
        rewrite_key_file(units.key(short), seeded(short), PASSPHRASE.encode(), owner, COST)
    return units


def revoke(units: Units, officer: str) -> None:
    """Revoke an officer's key, and make all that it has signed void."""
    root, node = seeded("test", OFFICERS[officer].agency), units.nodes[officer]
    head = node.ask("prepare", key=root.public, kind="act")
    body = encode_act(Revoke(OFFICERS[officer].public, 0, None, "dismissed"))
    run = sign_run(head["network_id"], root, Place(root.public, head["seq"], head["prev"]), [("act", body)], 3)
    request(node.home.socket_path, run_request(run))


def page_json(*words: object) -> Any:
    """Return what `hamkor page` prints with --json."""
    with redirect_stdout(io.StringIO()) as output:
        assert main(["page", *map(str, words), "--json"]) == 0
    return json.loads(output.getvalue())


def pair(name: str, key_path: Path, authority: Path | None = None) -> Device:
    """Return a new device, paired with this key at the account's only station."""
    address = page_json("--pair", name, "--key", key_path)["address"]
    device = Device(address, authority)
    device.key_path = key_path
    assert device.redeem(address).status == 303
    return device


def logged(device: str) -> list[str]:
    """Return the events of a device in the station's log, each with its reason."""
    lines = map(json.loads, (station_folder() / "station.log").read_text().splitlines())
    return [f"{line['event']} {line.get('why', '')}".strip() for line in lines if line.get("device") == device]


def stranger_at(ip_address: str, origin: str) -> socket.socket:
    """Return a plain connection to the station from another loopback address."""
    return socket.create_connection(("127.0.0.1", urlsplit(origin).port), HANGS_S, (ip_address, 0))


@contextmanager
def serving_station(home: Home, address: str = "") -> Iterator[StationServer]:
    server = StationServer(home, address or f"{HOST}:{free_ports(1)[0]}")
    thread = ServerThread(server.serve())
    thread.start()
    try:
        yield server
    finally:
        server.stop()
        thread.join_without_pauses()


@contextmanager
def station_process(home: Home, address: str) -> Iterator[subprocess.Popen[str]]:
    """Run `hamkor page --serve` as an admin does. What it writes to standard error is in `errors` in its folder."""
    command, environment = python("node.cli", "--home", str(home.path), "page", "--json", f"--serve={address}")
    station_folder().mkdir(mode=0o700, exist_ok=True)
    with (
        (station_folder() / "errors").open("w") as errors,
        subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=errors, text=True) as process,
    ):
        try:
            assert process.stdout.readline(), (station_folder() / "errors").read_text()
            yield process
        finally:
            process.terminate()
