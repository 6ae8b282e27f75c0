"""Two units with real nodes, a page served for one of them, and a client that behaves as its window does."""

import asyncio
import io
import json
import os
import random
import re
import signal
import socket
import subprocess
from collections.abc import Coroutine, Iterator, Sequence
from contextlib import AbstractContextManager, closing, contextmanager, redirect_stdout, suppress
from dataclasses import dataclass
from html import unescape
from http.client import HTTPConnection, HTTPMessage
from pathlib import Path
from queue import Queue
from threading import Thread
from typing import Any
from unittest.mock import patch
from urllib.parse import urlencode, urlsplit

from keys.keyfile import KeyOwner, create_key_file, load_key_file
from ledger.entries.ledger import load
from ledger.storage.lmdb_store import open_lmdb
from node.cli.parsing.adapter import session_of
from node.cli.terminal.session import TerminalSession
from node.cli.toplevel.dispatch import dispatch
from node.cli.toplevel.parser import parse
from node.home import open_home
from node.home.layout import Home, is_alive, socket_address
from node.system.clock import wall_ms
from node.system.subprocesses import python
from node.web.core.shift import Shift, Workplace
from node.web.server import PageServer
from protocol.acts import Certify, encode_act
from protocol.zone import written
from tests.support.cluster import CHEAP, HANGS_S, Cluster, peer_pid, seeded, sign_run, until

PASSPHRASE = "kuzatuv posti 7"
OFFICERS = {
    short: KeyOwner(seeded(short).public, "officer", *about)
    for short, about in {"tosheva": ("Z. Tosheva", "scc", "imt-4"), "karimov": ("A. Karimov", "mia", "oct")}.items()
}
PLATE = "01B204CA"
AGREE = "the first button"  # in a question that asks for yes or no


class Units:
    """Tosheva serves at the first node, Karimov at the second if there is one. A third node is the unit tergov."""

    def __init__(self, folder: Path, nodes: int) -> None:
        self.folder = folder
        self.cluster = Cluster.found(folder, nodes, 0, units=("imt-4", "oct", "tergov"))
        self.nodes = {"tosheva": self.cluster.nodes[0], "karimov": self.cluster.nodes[min(1, nodes - 1)]}
        for short, owner in OFFICERS.items():
            self.certify(short, owner)

    def certify(self, short: str, owner: KeyOwner) -> None:
        """Make an officer's key, and put its certificate into every node. None may be running yet."""
        self.key(short).parent.mkdir()
        create_key_file(self.key(short), seeded(short), PASSPHRASE.encode(), owner, cost=CHEAP)
        root = seeded("test", owner.agency)
        act = Certify(owner.public, "officer", owner.name, owner.agency, owner.unit, ("coordinator", "officer"))
        for node in self.cluster.nodes:
            with closing(open_lmdb(node.home.store_path)) as storage:
                ledger = load(storage)
                run = sign_run(ledger.network_id, root, Cluster.place(ledger, root), [("act", encode_act(act))], 1)
                ledger.apply(ledger.commit([(run,)]))

    def key(self, officer: str) -> Path:
        return self.folder / officer / f"{officer}.key"

    def run(self, officer: str, *words: str) -> Any:
        """What an officer's command prints with --json."""
        args = parse(["--home", str(self.nodes[officer].home.path), *words, "--json"])
        session = session_of(args)
        session.key_option = self.key(officer)
        session.memory.unlocked[self.key(officer)] = seeded(officer), OFFICERS[officer]
        with redirect_stdout(io.StringIO()) as output:
            dispatch(args, session)
        return json.loads(output.getvalue())

    def write(self, officer: str, *words: str) -> str:
        return self.run(officer, *words)["ids"][-1]

    def fill(self, seizures: int) -> None:
        """Invented work: a month of seizures whose people and vehicles hang together, and a shift's messages."""
        draw, path = random.Random(1), self.folder / "seizures.jsonl"
        families = ("Aliyev", "Yusupov", "Nazarov", "Qodirov", "Ergashev", "Sobirov", "Hamidov", "Umarov", "Zokirov")
        people = [
            f"{family} {name}" for name in ("Anvar", "Botir", "Farhod", "Jasur", "Olim", "Timur") for family in families
        ]
        places = {
            "UZ-SU": "Sariosiyo posti",
            "UZ-TO": "Yallama posti",
            "UZ-SA": "Jartepa posti",
            "UZ-AN": "Do‘stlik posti",
        }
        plates, rows = [PLATE], []
        for number in range(seizures):
            plates.append(f"{draw.choice((10, 30, 60, 75))}{draw.choice('AHKM')}{100 + number * 7 % 900}BA")
            region = draw.choice([*places, "UZ-SU", "UZ-FA", "UZ-BU", "UZ-QA", "UZ-TK"])
            rows.append({
                "seized_at": written(wall_ms() - (seizures - number) * 28 * 86_400_000 // seizures), "region": region,
                "vehicles": [plates[number // 4], plates[-1]], "suspects": [people[number * 2 // 3 % len(people)]],
                "items": f"{draw.choice(('geroin', 'opiy', 'gashish'))} {draw.randint(5, 400) * 10} g kukun",
                **({"place": places[region]} if region in places else {}),
            })  # fmt: skip
        path.write_text("\n".join(map(json.dumps, rows)))
        self.write("karimov", "add", "seizure", "--file", str(path))
        self.write("karimov", "add", "person", "names=Saidov Rustam", f"vehicles={PLATE}", "phones=901234567")
        question = self.write("tosheva", "ask", "oct", "Is Saidov Rustam known to you?")
        self.write("tosheva", "add", "evidence", "exhibit_no=4-117", "object=12 packages", "seal_no=A 4411")
        self.write("karimov", "rfi", "new", "--to=imt-4", "--urgency=urgent", "Did 01A777BC pass Sariosiyo today?")
        self.write(  # after the urgent question, so that its card is the open one
            "karimov", "alert", "send", "--to=imt-4", f"--target={PLATE}", "Left Termiz. Stop it; search the tanks."
        )
        for officer in OFFICERS:
            self.write(
                officer, "op", "add", "--kind=search", "--from=+1h", "--to=+8h", "--at=38.41,67.96", "--radius=2000"
            )
        until(lambda: self.nodes["karimov"].ask("record", prefix=question) is not None, "the question")
        self.write("karimov", "reply", question, "Yes: detained in 2024, case 2-114.")


@contextmanager
def running_units(folder: Path, nodes: int) -> Iterator[Units]:
    units = Units(folder, nodes)
    try:
        units.cluster.start()
        yield units
    finally:
        units.cluster.stop()


def stop_node(home: Home) -> None:
    """Stop the node that a page has started in this home, if it runs. The kernel says which process that is."""
    with socket.socket(socket.AF_UNIX) as stream, socket_address(home.socket_path) as address:
        if stream.connect_ex(address) == 0:
            os.kill(peer_pid(stream), signal.SIGTERM)
    until(lambda: not is_alive(home), "the node has stopped")


@dataclass
class Reply:
    status: int
    headers: HTTPMessage
    content: bytes

    @property
    def text(self) -> str:
        return self.content.decode()

    @property
    def json(self) -> Any:
        return json.loads(self.content)


class Window:
    """Comes in with a ticket, and sends the headers that a browser sends."""

    def __init__(self, ticket: str) -> None:
        self.host = urlsplit(ticket).netloc
        self.headers = {"Origin": f"http://{self.host}", "Sec-Fetch-Site": "same-origin"}
        self.welcome = self.request("GET", urlsplit(ticket).path)
        self.headers["Cookie"] = self.welcome.headers["set-cookie"].partition(";")[0]

    def request(self, method: str, path: str, body: bytes | None = None, **headers: str | None) -> Reply:
        """headers: with _ for -; None leaves one out."""
        sent = self.headers | {name.replace("_", "-"): value for name, value in headers.items()}
        with closing(HTTPConnection(self.host, timeout=HANGS_S)) as connection:
            connection.request(method, path, body, {name: value for name, value in sent.items() if value is not None})
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read())

    def get(self, path: str, **headers: str) -> str:
        reply = self.request("GET", path, **headers)
        assert reply.status == 200, reply.text.partition("<main")[2].partition("</main")[0] or reply.text
        return reply.text

    def follow(self, path: str) -> str:
        """The screen to which an address leads."""
        return self.get(self.request("GET", path).headers["location"])

    def post(self, path: str, fields: dict[str, Any] | None = None) -> Reply:
        return self.request("POST", path, urlencode(fields or {}, doseq=True).encode(), Accept="application/json")

    def send(self, path: str, fields: dict[str, Any] | None = None, press: Sequence[str] = ()) -> str:
        """Send a form, press these buttons in its dialogs, and confirm any summary; the address that it leads to."""
        fields = {**(fields or {}), ":answer": []}
        for words in press:
            choose_in(self.post(path, fields).json["dialog"], fields, words)
        answer = self.post(path, fields).json
        is_confirmation = 'class="text summary"' in answer.get("dialog", "") or 'type="radio"' in answer.get(
            "dialog", ""
        )
        if is_confirmation:
            fields[":answer"].append(button(answer["dialog"]))
            answer = self.post(path, fields).json
        assert "go" in answer, answer
        return answer["go"]

    def enter(self, passphrase: str = PASSPHRASE) -> Reply:
        return self.post("/enter", {"officer": OFFICERS["tosheva"].public.hex(), ":passphrase": passphrase})


def buttons(html: str) -> dict[str, str]:
    """The words of each answer to a question -> its token."""
    return {unescape(words): token for token, words in re.findall(r'"([0-9a-f]{16}\.\d+)"[^>]*>([^<]*)</button', html)}


def offers(html: str) -> dict[str, tuple[str, str]]:
    """The words of each answer to an offer in a review -> its field and value."""
    found = re.findall(r'type="radio" name="(:offer[^"]+)" value="(\d)"[^>]*>([^<]*)<', html)
    return {unescape(words): (name, value) for name, value, words in found}


def ticks(html: str) -> list[str]:
    """The tokens of the risks in a review that each need a tick."""
    return re.findall(r'type="checkbox" name=":answer" value="([^"]+)"', html)


def choose_in(html: str, fields: dict[str, Any], words: str = AGREE) -> None:
    """Add to a form's fields the answer with these words: an offer's, or a button with every risk ticked."""
    if words in offers(html):
        fields.update([offers(html)[words]])
    else:
        fields[":answer"] += [*ticks(html), button(html, words)]


def button(html: str, words: str = AGREE) -> str:
    """The token of the answer with these words."""
    tokens = buttons(html)
    return next(iter(tokens.values())) if words == AGREE else tokens[words]


def with_ids(html: str) -> str:
    """The HTML with plain ids in place of the names of records, as a terminal has them."""
    return re.sub(r'<(a|span) [^>]*data-id="(\w+)">.*?</\1>', r"\2", html)


def form_inputs(html: str) -> dict[str, list[str]]:
    """The form of a record as a browser would send it untouched."""
    fields: dict[str, list[str]] = {}
    form = html.partition('id="writing"')[2].partition("</form>")[0]
    pattern = '<(?:input|textarea|select)([^>]*)>(?:(?:<option[^<]*)*<option(?: value="([^"]*)")? selected>)?([^<]*)'
    for tag, chosen, content in re.findall(pattern, form):
        attributes = dict(re.findall(r'([\w-]+)(?:="([^"]*)")?', tag))
        is_box = attributes.get("type") in ("radio", "checkbox")
        if "name" in attributes and ("checked" in attributes or not is_box):
            text = "on" if is_box else chosen or content
            fields.setdefault(attributes["name"], []).append(unescape(attributes.get("value", text)))
    return fields


class _SkippingLoop(asyncio.SelectorEventLoop):
    """An event loop whose clock can be set forward."""

    skipped_s = 0.0

    def time(self) -> float:
        return super().time() + self.skipped_s


class ServerThread(Thread):
    """Runs a server's `serve()` in an event loop of its own."""

    def __init__(self, serve: Coroutine[Any, Any, None]) -> None:
        super().__init__()
        self._serve, self._loop = serve, _SkippingLoop()

    def run(self) -> None:
        with asyncio.Runner(loop_factory=lambda: self._loop) as runner:
            runner.run(self._serve)

    def join_without_pauses(self) -> None:
        """Wait for a server that was told to stop. It notices that only between pauses, so skip a second of them."""
        for _ in range(10):
            self._loop.skipped_s += 0.1
            with suppress(RuntimeError, OSError):  # the loop has ended
                self._loop.call_soon_threadsafe(lambda: None)  # so that it reads its clock again
            self.join(0.003)
        self.join()


@dataclass
class Served:
    server: PageServer
    workplace: Workplace
    window: Window
    thread: Thread


@contextmanager
def serving(units: Units, key: Path | None = None) -> Iterator[Served]:
    """Tosheva's page, in a thread of this process; nobody has entered."""
    with serving_home(units.nodes["tosheva"].home, key or units.key("tosheva"), units.folder) as served:
        yield served


@contextmanager
def serving_home(home: Home, key: Path | None, folder: Path) -> Iterator[Served]:
    """The page of any home and key, which keeps its socket in `folder`."""
    workplace = Workplace(TerminalSession(home_option=home.path, key_option=key))
    server, tickets = PageServer(workplace), Queue[str]()
    thread = ServerThread(server.serve(folder / "tickets", tickets.put))
    thread.start()
    try:
        yield Served(server, workplace, Window(tickets.get(timeout=HANGS_S)), thread)
    finally:
        server.stop()
        thread.join_without_pauses()
        workplace.close()


class KeyInThisProcess:
    """Saves the process in which the page would keep the officer's key."""

    def __init__(self, signer):
        self._signer = signer

    def __getattr__(self, name):
        return getattr(self._signer, name)

    def forget(self):
        self._signer = None


@contextmanager
def serving_officer(node: str, officer: str, passphrase: bytes) -> Iterator[Served]:
    """The page of a home in the current folder, which an officer whose key is there too has entered."""
    key_path = Path(f"{officer}.key").resolve()
    with serving_home(open_home(Path(node).resolve()), key_path, Path.cwd()) as served:
        signer, owner = load_key_file(key_path, passphrase)
        served.workplace.shift = Shift(key_path, owner, KeyInThisProcess(signer))
        yield served


def without_socket_table() -> AbstractContextManager[object]:
    """Tell the gate that each client is of this account. It takes milliseconds to find that in the kernel's table."""
    return patch("node.web.core.gate.socket_owner", lambda _near, _far: os.getuid())


@contextmanager
def entered_window(units: Units) -> Iterator[Window]:
    """A window in which Tosheva has entered, for tests that are about neither the gate nor the keeper of her key."""
    with without_socket_table(), serving(units) as served:
        key = KeyInThisProcess(seeded("tosheva"))
        served.workplace.shift = Shift(units.key("tosheva").resolve(), OFFICERS["tosheva"], key)
        yield served.window


@contextmanager
def page_process(units: Units) -> Iterator[tuple[int, str]]:
    """`hamkor page` as Tosheva starts it, with folders of its own: its process id and its first address."""
    home, key = units.nodes["tosheva"].home.path, units.key("tosheva")
    with account_page(units.folder, "node.cli", "--home", str(home), "page", "--no-window", f"--key={key}") as started:
        yield started


@contextmanager
def account_page(folder: Path, module: str, *words: str) -> Iterator[tuple[int, str]]:
    """Run a page as an account whose folder this is. Yields its process id and its first address."""
    command, environment = python(module, *words)
    own = {name: value for name, value in environment.items() if name not in ("HAMKOR_HOME", "HAMKOR_KEY")}
    own |= dict.fromkeys(("XDG_RUNTIME_DIR", "TMPDIR", "HOME"), str(folder)) | {"LC_ALL": "C.UTF-8"}
    with subprocess.Popen(command, env=own, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield process.pid, process.stdout.readline().strip()
        finally:
            process.terminate()
