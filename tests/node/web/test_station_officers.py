"""Two officers work at one station at once, at a running node. Nothing of one's reaches the other."""

import io
import re
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

import pytest
from xlsxwriter import Workbook

from node.api.calls.records import ShowRequest
from node.api.request import send
from node.web.core.signing import PageSession
from node.web.station.addresses import ALLOWED
from node.web.station.server import StationServer
from tests.support.cluster import until
from tests.support.page_world import OFFICERS, PLATE, Reply, Units, buttons, running_units
from tests.support.station_world import Device, logged, pair, protect_keys, revoke, serving_station

pytestmark = [pytest.mark.live, pytest.mark.medium]
SEIZURE = {"seized_at": "14.03.2025 22:40", "place": "Termiz", "items": "geroin 2 kg kukun", "vehicles": PLATE}


@dataclass
class Worker:
    """An officer at a device, who has put a secret word into everything that is theirs alone."""

    short: str
    device: Device
    language: str
    secret: str
    parts: dict[str, str] = field(default_factory=dict)  # of addresses

    def send(self, path: str, fields: dict[str, Any]) -> Reply:
        """Send a form, and choose the first answer to each question."""
        fields = {**fields, ":answer": []}
        while "dialog" in (reply := self.device.post(path, fields)).text[:12] and buttons(reply.json["dialog"]):
            fields[":answer"].append(next(iter(buttons(reply.json["dialog"]).values())))
        return reply

    def go(self, path: str, fields: dict[str, Any]) -> str:
        """Send a form, and return the last part of the address to which it leads."""
        answer = self.send(path, fields).json
        assert "go" in answer, answer
        return answer["go"].rpartition("/")[2]

    def prepare(self) -> None:
        device, secret, parts = self.device, self.secret, self.parts
        device.enter()
        device.send("/language", {"language": self.language})
        photo, parts["upload"] = (device.upload(f"{secret}.png", secret.encode()).json["token"] for _ in range(2))
        sealed = {"narrative": secret, ":readers": OFFICERS[self.short].name, ":file": photo}
        parts["r"] = self.go("/new/seizure", SEIZURE | sealed)
        parts["sighting"] = parts["watches"] = parts["r"]
        parts["found"] = self.go("/find", {"words": secret})
        self.go(f"/found/{parts['found']}/watch", {"name": f"{secret}s"})
        parts["links"] = self.go("/links", {"entity": f"Vehicle:{PLATE}"})
        parts["import"] = self.go("/import", {":file": device.upload(f"{secret}.xlsx", workbook(secret)).json["token"]})
        screen = device.get(f"/r/{parts['r']}")
        parts["file"], owner = (re.search(text, screen)[1] for text in ("/file/([0-9a-f]+)", 'data-owner="(.*?)"'))
        device.post("/typed", {":owner": owner, ":key": "/new/seizure?draft=7", "narrative": secret})
        self.go(f"/r/{parts['r']}/file/{parts['file']}", {})
        parts["download"] = re.search("/download/([0-9a-f]+)", device.get("/"))[1]

    def visit(self, address: str, parts: dict[str, str]) -> Reply:
        method, path = address.split()
        path = re.sub(r"(\w+)/\{(token|id)\}", lambda match: f"{match[1]}/{parts[match[1]]}", path)
        path = re.sub("{.*}", "x", path.replace("{type}", "seizure").replace("{step}", "comment"))
        if method == "GET":
            return self.device.request("GET", f"{path}?draft=7")
        fields = {"words": "type:seizure", "format": "csv", "language": self.language, "why": f"case {self.secret}"}
        fields |= {"name": "vehicles", "text": PLATE, "finished": "1", "entity": f"Vehicle:{PLATE}", "tags": "checked"}
        return self.send(path, fields)


def workbook(place: str) -> bytes:
    with Workbook(content := io.BytesIO()) as book:
        sheet = book.add_worksheet()
        for number, row in enumerate([[*SEIZURE], *[[*(SEIZURE | {"place": place}).values()]] * 40]):
            sheet.write_row(number, 0, row)
    return content.getvalue()


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Units]:
    with pytest.MonkeyPatch.context() as patch, running_units(tmp_path_factory.mktemp("station"), 1) as running:
        patch.setenv("HOME", str(running.folder))
        yield protect_keys(running)


@pytest.fixture(scope="module")
def station(units: Units) -> Iterator[StationServer]:
    with serving_station(units.nodes["tosheva"].home) as server:
        yield server


@pytest.fixture(scope="module")
def workers(units: Units, station: StationServer) -> list[Worker]:
    about = (("tosheva", "uz", "qirgiyxon"), ("karimov", "ru", "burgutbek"))
    both = [Worker(short, pair(short, units.key(short)), language, secret) for short, language, secret in about]
    with ThreadPoolExecutor() as pool:
        [*pool.map(Worker.prepare, both)]
    return both


def test_nothing_reaches_the_other_officer_at_any_address(units: Units, workers: list[Worker]) -> None:
    own_secret_at: set[str] = set()
    visits = [(worker, owner) for worker in workers for owner in workers]  # each also tries the other's tokens and ids
    with ThreadPoolExecutor(len(visits)) as pool:
        for address in sorted(ALLOWED - {"POST /enter", "POST /lock"}):
            replies = [pool.submit(worker.visit, address, owner.parts) for worker, owner in visits]
            for (worker, _owner), reply in zip(visits, (future.result() for future in replies), strict=True):
                other = workers[worker is workers[0]]
                whole = f"{reply.headers}{reply.content.decode(errors='replace')}".lower()
                assert reply.status != 500, address
                assert other.secret not in whole, address
                assert f'<html lang="{other.language}"' not in whole, address
                own_secret_at |= {address} if worker.secret in whole else set()
    assert own_secret_at >= {
        "GET /r/{id}", "GET /r/{id}/file/{token}", "GET /found/{token}", "GET /new/{type}", "GET /upload/{token}",
        "GET /import/{token}", "GET /download/{token}", "GET /r/{id}/correct",
    }  # fmt: skip
    for worker, other in (workers, workers[::-1]):
        assert other.secret not in worker.device.get("/found/" + worker.go("/find", {"words": "type:seizure"}))
        assert worker.secret in worker.device.get("/found/" + worker.go("/find", {"words": f"@{worker.secret}s"}))
        assert other.parts["r"][:7] not in worker.device.get(
            "/found/" + worker.go("/find", {"words": f"@{other.secret}s"})
        )
    assert not units.nodes["tosheva"].home.searches_path.exists()
    assert not (units.folder / "hamkor-saved").exists()


def test_locking_and_signing_in_touch_one_device(units: Units, workers: list[Worker]) -> None:
    second = pair("tosheva-pc", units.key("tosheva"))
    second.enter()
    workers[0].device.send("/lock")
    assert [device.is_entered for device in (workers[0].device, workers[1].device, second)] == [False, True, True]
    workers[0].device.enter()
    writers = [*workers, Worker("tosheva", second, "en", "")] * 3
    with ThreadPoolExecutor(len(writers)) as pool:
        ids = pool.map(lambda worker: worker.go("/new/case", {"title": "At once"}), writers)
    authors = [units.run("tosheva", "show", id_)["author"]["name"] for id_ in ids]
    assert authors == [OFFICERS[worker.short].name for worker in writers]


def test_export_is_a_download_without_sealed_records(units: Units, workers: list[Worker]) -> None:
    worker = workers[0]
    worker.go("/new/seizure", SEIZURE | {"place": "Denov"})
    worker.go(f"/found/{worker.go('/find', {'words': 'type:seizure'})}/export", {"format": "csv"})
    address = re.search("/download/[0-9a-f]+", worker.device.get("/"))[0]
    assert address not in worker.device.get("/")
    first, again = (worker.device.request("GET", address) for _ in range(2))
    assert first.headers["content-disposition"].startswith("attachment")
    assert ("Denov" in first.text, worker.secret in first.text, again.text) == (True, False, first.text)
    worker.go("/picture/export", {"format": "xlsx"})
    figures = worker.device.request("GET", re.search("/download/[0-9a-f]+", worker.device.get("/"))[0])
    assert "figures-" in figures.headers["content-disposition"]


def test_every_logged_reading_is_signed_by_its_officer(
    units: Units, station: StationServer, workers: list[Worker]
) -> None:
    record = workers[0].go("/new/case", {"title": "Lochin", ":tlp": "AMBER"})
    for worker in workers:
        worker.go("/purpose", {"why": f"case of {worker.short}", ":back": f"/r/{record}"})
        assert "Lochin" in worker.device.get(f"/r/{record}")
    workplace = next(place for place, _app in station.gate.pages.values() if place.language == "ru")
    with PageSession(workplace, workplace.shift, workplace.key(), None).node() as node:  # as any action may ask
        send(node, ShowRequest(prefix=record, why="another case of karimov", command="page"))
    answer = units.run("tosheva", "consultations", record)
    rows = [*answer["rows"], *answer["pending"]]
    assert {(row["why"], row["officer"]["name"], row["signed"]) for row in rows} == {
        ("case of tosheva", "Z. Tosheva", True),
        ("case of karimov", "A. Karimov", True),
        ("another case of karimov", "A. Karimov", True),
    }


def test_revocation_locks_without_a_request(units: Units, workers: list[Worker]) -> None:
    revoke(units, "karimov")
    until(lambda: logged("karimov")[-1] == "locked revoked", "the key is locked")
    assert workers[1].device.enter().status == 401
    assert logged("karimov")[-1] == "sign-in refused not certified"
    assert workers[0].device.is_entered
