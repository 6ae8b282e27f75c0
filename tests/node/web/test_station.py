"""A station's commands, certificate and gate, and what locks or unpairs a device. The node is stopped."""

import asyncio
import json
import re
import shutil
import ssl
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from hashlib import sha256
from pathlib import Path
from urllib.parse import urlsplit

import pytest
import segno
from starlette.requests import Request
from starlette.responses import Response
from starlette.types import Message

from keys.keyfile import COSTS, create_key_file, load_key_file
from node.app.station import certificate, devices
from node.app.station.folder import station_folder
from node.cli import main
from node.home import Home
from node.system.clock import machine_ms
from node.web.app import ADDRESSES, WHILE_LOCKED
from node.web.core.gate import HeaderGate
from node.web.station import listener, workplace
from node.web.station.addresses import ALLOWED, FORBIDDEN
from node.web.station.server import StationServer
from tests.support.cluster import seeded, until
from tests.support.page_world import OFFICERS, PASSPHRASE, KeyInThisProcess, Units, buttons
from tests.support.ports import free_ports
from tests.support.station_world import (
    HOST,
    Device,
    logged,
    page_json,
    pair,
    protect_keys,
    serving_station,
    station_process,
    stranger_at,
)

pytestmark = pytest.mark.live
DAY_MS = 86_400_000


@pytest.fixture(scope="module")
def units(tmp_path_factory: pytest.TempPathFactory) -> Units:
    return protect_keys(Units(tmp_path_factory.mktemp("station"), 1))


@pytest.fixture(autouse=True)
def account(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr("node.web.station.server.POLL_S", 0.02)


@pytest.fixture
def station(units: Units, account: None) -> Iterator[StationServer]:
    with serving_station(units.nodes["tosheva"].home) as server:
        yield server


@pytest.fixture
def phone(units: Units, station: StationServer) -> Device:
    return pair("phone", units.key("tosheva"))


@pytest.fixture
def _key_in_this_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Open the key file without starting a process for it, where that process is not the subject."""

    def open_here(path: Path, passphrase: bytes) -> KeyInThisProcess:
        return KeyInThisProcess(load_key_file(path, passphrase)[0])

    monkeypatch.setattr("node.web.core.shift.open_privately", open_here)


def new_code(units: Units, name: str = "phone") -> str:
    return page_json("--pair", name, "--key", units.key("tosheva"))["address"]


def test_every_address_is_classified() -> None:
    addresses = {*ADDRESSES, *WHILE_LOCKED}
    assert addresses - ALLOWED - FORBIDDEN == set(), "add each to a table in node/web/station/addresses.py"
    assert (ALLOWED | FORBIDDEN) - addresses == set()
    assert not ALLOWED & FORBIDDEN


@pytest.mark.parametrize(
    "address",
    ["0.0.0.0", "0", "127.1", "0x0", "224.0.0.1", "255.255.255.255", "[::]:4091", "localhost:80", "localhost:70000",
     "https://localhost", "../x", "10.0.0.256"],
)  # fmt: skip
def test_only_one_private_address_is_served(units: Units, address: str) -> None:
    assert main(["--home", str(units.nodes["tosheva"].home.path), "page", f"--serve={address}"]) == 2
    assert not station_folder().exists()


def test_public_address_is_refused_also_behind_a_name(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(listener.socket, "gethostbyname", lambda _name: "11.0.0.1")
    for host in ("11.0.0.1", "imt-4.internal"):
        with pytest.raises(listener.UsageError, match="not an address in a private network"):
            listener.private_address(host)
    for host in ("10.42.0.1", "192.168.1.5", "100.64.0.1"):
        assert str(listener.private_address(host)) == host


@pytest.mark.medium
def test_pairing_prints_a_qr_code_of_its_address_on_one_screen(
    units: Units, station: StationServer, capsys: pytest.CaptureFixture[str]
) -> None:
    assert main(["page", "--pair", "phone", "--key", str(units.key("tosheva"))]) == 0
    *picture, sentence, address = capsys.readouterr().out.splitlines()
    assert "Z. Tosheva" in sentence
    assert len(picture) <= 21
    rows = [[int(block not in light) for block in line] for line in picture for light in ("█▀", "█▄")]
    assert [row[3:-3] for row in rows[3:-4]] == [[*row] for row in segno.make_qr(address).matrix]
    assert Device(address).redeem(address).status == 303


@pytest.mark.medium
def test_pairing_refuses_what_cannot_work(units: Units, phone: Device, tmp_path: Path) -> None:
    create_key_file(tmp_path / "open.key", seeded("karimov"), b"", OFFICERS["karimov"], cost=COSTS["none"])
    key = str(units.key("tosheva"))
    refused = [[name, "--key", key] for name in ("phone", "", "a\nb")]
    refused += [["pc"], ["pc", "--key", str(tmp_path / "open.key")], ["pc", "--key", key, "--home", str(tmp_path)]]
    for words in refused:
        assert main(["page", "--pair", *words]) == 2, words
    assert main(["page", "--unpair", "pc"]) == 2
    assert [(row["name"], row["officer"]) for row in page_json("--devices")["devices"]] == [("phone", "Z. Tosheva")]


@pytest.mark.medium
def test_code_works_once_and_for_ten_minutes(
    units: Units, station: StationServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    replaced, code, withdrawn, late = (new_code(units, name) for name in ("phone", "phone", "pc", "tablet"))
    page_json("--unpair", "pc")
    device = Device(code)
    assert "Pair this device" in device.get(urlsplit(code).path, Sec_Fetch_Site="cross-site")
    assert device.request("POST", urlsplit(code).path, Origin="https://other.internal").status == 403
    now_ms = machine_ms()
    monkeypatch.setattr(devices, "machine_ms", lambda: now_ms + 590_000)
    cookie = device.redeem(code[:-29] + code[-29:].upper()).headers["set-cookie"]
    assert {"Secure", "HttpOnly", "SameSite=Strict"} <= set(cookie.split("; "))
    assert [Device(code).redeem(address).status for address in (code, replaced, withdrawn)] == [401] * 3
    monkeypatch.setattr(devices, "machine_ms", lambda: now_ms + 601_000)
    assert Device(late).redeem(late).status == 401
    until(lambda: not [*station_folder().glob("*.code")], "the old code is deleted")
    assert "Z. Tosheva" in device.get("/")
    assert device.redeem(new_code(units, "phone-2")).status == 303
    assert logged("phone") == ["code made", "code made", "paired", "unpaired paired again"]


@pytest.mark.medium
def test_device_and_code_of_one_home_open_no_other(units: Units, phone: Device, tmp_path: Path) -> None:
    def cookie_name(home: Path) -> str:
        return f"__Host-hamkor-{sha256(str(home.resolve()).encode()).hexdigest()[:8]}"

    code, (name, cookie) = new_code(units, "tablet"), phone.headers["Cookie"].split("=")
    assert name == cookie_name(units.nodes["tosheva"].home.path)
    other_home = shutil.copytree(units.nodes["tosheva"].home.path, tmp_path / "other")
    with serving_station(Home(other_home)) as other:
        visitor = Device(other.origin)
        reply = visitor.request("GET", "/", Cookie=f"{cookie_name(other_home)}={cookie}")
        assert (reply.status, "not paired" in reply.text) == (401, True)
        assert "This code is wrong" in visitor.redeem(code).text
    assert Device(code).redeem(code).status == 303


def test_stranger_learns_no_name_and_leaves_no_trace(units: Units, station: StationServer, phone: Device) -> None:
    stranger, code = Device(station.origin), urlsplit(new_code(units, "tablet")).path
    name, cookie = phone.headers["Cookie"].split("=")
    files = {path: path.read_bytes() for path in station_folder().iterdir()}
    replies = [
        stranger.request(method, re.sub("{.*?}", "1", path))
        for method, path in map(str.split, (*ADDRESSES, *WHILE_LOCKED, "GET /changes", "POST /pair/x", "POST /pair/"))
    ]
    for wrong in (cookie[:-1], code.rpartition("/")[2], "\xe9", next(iter(devices.list_devices())).stem):
        replies.append(stranger.request("GET", "/", Cookie=f"{name}={wrong}"))
    assert {reply.status for reply in replies} == {401}
    replies += [stranger.request("GET", code), stranger.request("GET", "/", Host="other.internal")]
    assert not any(re.search("Tosheva|imt-4|scc|tablet", reply.text) for reply in replies)
    assert files == {path: path.read_bytes() for path in station_folder().iterdir()}
    assert not station.gate.pages
    assert phone.request("GET", "/", Host="other.internal").status == 421
    assert phone.request("GET", "/", Sec_Fetch_Site="cross-site").status == 403
    assert phone.request("POST", "/lock", Origin="https://other.internal").status == 403


def test_strangers_cannot_take_the_connections_of_devices(units: Units, station: StationServer, phone: Device) -> None:
    with ExitStack() as stack:
        in_use, waiting = (stack.enter_context(closing(phone.connect())) for _ in range(2))
        in_use.request("GET", "/changes", headers=phone.headers)
        changes = in_use.getresponse()
        waiting.connect()  # it has not shown its cookie yet
        idle = [stack.enter_context(stranger_at(f"127.0.1.{1 + n % 50}", station.origin)) for n in range(300)]
        assert "Z. Tosheva" in phone.get("/")
        assert len(station._listener._connections) <= listener.POOL_MAX + 3
        assert idle[0].recv(1) == b""
        waiting.request("GET", "/", headers=phone.headers)
        assert waiting.getresponse().status == 200
        assert b"entered" in changes.read1()
        assert "A. Karimov" in pair("pc", units.key("karimov")).get("/")


@pytest.mark.usefixtures("_key_in_this_process")
@pytest.mark.medium
def test_device_gets_one_key_and_nothing_of_the_machine(units: Units, phone: Device, tmp_path: Path) -> None:
    (saved := tmp_path / "hamkor-saved" / "a.txt").parent.mkdir()
    saved.touch()
    assert not re.search("Karimov|hamkor-saved|/start", phone.get("/"))
    phone.post("/enter", {"officer": OFFICERS["karimov"].public.hex(), ":passphrase": PASSPHRASE})
    assert not phone.is_entered
    assert phone.enter().headers["set-cookie"].startswith(phone.headers["Cookie"])
    assert phone.is_entered
    assert {phone.request(*address.split()).status for address in FORBIDDEN} == {403}
    assert not re.search("/network/(start|exchange)", phone.get("/network"))
    assert saved.exists()


@pytest.mark.medium
def test_unpairing_ends_the_key_process_and_the_threads(station: StationServer, phone: Device) -> None:
    before = set(threading.enumerate())
    phone.enter()
    own_threads = [thread for thread in set(threading.enumerate()) - before if re.search("page|wait", thread.name)]
    assert len(own_threads) == 2, "the page's worker, and the one that waits for the key process"
    assert page_json("--unpair", "phone")["unpaired"]["officer"] == "Z. Tosheva"
    assert phone.request("GET", "/").status == 401
    until(lambda: not any(thread.is_alive() for thread in own_threads), "its threads and process end")
    assert sorted(logged("phone")[2:]) == ["locked unpaired", "signed in", "unpaired by command"]


@pytest.mark.usefixtures("_key_in_this_process")
@pytest.mark.medium
def test_removing_the_key_file_locks(units: Units, station: StationServer, tmp_path: Path) -> None:
    device = pair("pc", Path(shutil.copy(units.key("karimov"), tmp_path)))
    device.enter()
    device.key_path.unlink()
    assert not device.is_entered
    assert logged("pc")[-2:] == ["signed in", "locked revoked"]


@pytest.mark.medium
@pytest.mark.usefixtures("_key_in_this_process")
def test_silence_locks_but_keeps_the_typing_and_what_was_signed(
    station: StationServer, phone: Device, monkeypatch: pytest.MonkeyPatch
) -> None:
    phone.enter()
    case = {"title": "Signed once", "status": "open", ":once": "first"}
    address, owner = phone.send("/new/case", case), re.search('data-owner="(.*?)"', phone.get("/"))[1]
    now_s = workplace.seconds_since_boot()
    monkeypatch.setattr(workplace, "seconds_since_boot", lambda: now_s + 590)
    assert phone.is_entered
    monkeypatch.setattr(workplace, "seconds_since_boot", lambda: now_s + 590 + 610)
    assert not phone.is_entered
    assert logged("phone")[-1] == "locked silence"
    for draft, fields in enumerate((case, {"title": "Typed offline"})):
        phone.post("/typed", {**fields, ":owner": owner, ":key": f"/new/case?draft={draft}"})
    phone.enter()
    assert phone.request("GET", "/new/case?draft=0").status == 303
    assert "Typed offline" in phone.get("/new/case?draft=1")
    assert phone.send("/new/case", case) == address


@pytest.mark.usefixtures("_key_in_this_process")
@pytest.mark.medium
def test_admin_sets_the_time_of_silence_while_the_station_runs(
    station: StationServer, phone: Device, monkeypatch: pytest.MonkeyPatch
) -> None:
    phone.enter()
    assert main(["page", "--lock-after=1"]) == 2
    page_json("--lock-after=60")
    until(lambda: 'data-lock-s="3600"' in phone.get("/frame"), "the tab is told")
    now_s = workplace.seconds_since_boot()
    monkeypatch.setattr(workplace, "seconds_since_boot", lambda: now_s + 3500)
    assert phone.is_entered
    monkeypatch.setattr(workplace, "seconds_since_boot", lambda: now_s + 3500 + 3610)
    assert not phone.is_entered


@pytest.mark.usefixtures("_key_in_this_process")
@pytest.mark.medium
def test_empty_sign_ins_are_not_counted(phone: Device) -> None:
    assert all(phone.enter("").status == 401 for _try in range(6))
    assert "wrong passphrase" not in logged("phone")
    phone.enter()
    assert phone.is_entered


@pytest.mark.medium
def test_pairing_follows_the_browser_and_sign_in_warns_an_old_one(units: Units, station: StationServer) -> None:
    device = Device(address := new_code(units))
    device.headers["Accept-Language"] = "ru-RU,ru;q=0.9"
    assert '<html lang="ru"' in device.get(urlsplit(address).path)
    device.redeem(address)
    assert '<html lang="ru"' in device.get("/")
    assert "Chrome 109" in device.get("/", User_Agent="Chrome/108.0.0.0")
    assert "Chrome 109" not in device.get("/", User_Agent="Chrome/109.0.0.0")


@pytest.mark.medium
def test_pairing_speaks_the_stations_language_unless_another_is_chosen(
    units: Units, station: StationServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("node.web.station.gate.language", lambda: "uz")
    device = Device(address := new_code(units))
    device.headers["Accept-Language"] = "en-US,en;q=0.9"
    assert '<html lang="uz"' in device.get(urlsplit(address).path)
    assert 'action="?language=ru"' in device.get(f"{urlsplit(address).path}?language=ru")
    assert device.request("POST", f"{urlsplit(address).path}?language=ru").status == 303


def test_large_response_is_given_to_the_server_in_pieces() -> None:
    """Given at once, it counts as sent, and a slow reader is cut off like an idle one."""
    content, messages = bytes(range(256)) * 1000, []

    class OpenGate(HeaderGate):
        def _choose_responder(self, _request: Request) -> Response:
            return Response(content)

    async def note(message: Message) -> None:
        messages.append(message)

    asyncio.run(OpenGate()({"type": "http"}, None, note))
    assert b"".join(message["body"] for message in messages[1:]) == content
    assert [message.get("more_body", False) for message in messages[1:]] == [True] * 4 + [False]


@pytest.mark.medium
def test_of_many_wrong_passphrases_at_once_only_five_are_tried(phone: Device) -> None:
    assert "unpaired: 4" in phone.enter("wrong").text
    phone.enter()
    with ThreadPoolExecutor(12) as pool:
        [*pool.map(phone.enter, ["wrong"] * 12)]
    assert logged("phone").count("wrong passphrase") == 1 + 5
    assert phone.enter().status == 401
    assert page_json("--devices") == {"devices": []}


@pytest.mark.medium
def test_wrong_passphrases_add_up_over_restarts_and_dialogs(units: Units) -> None:
    home, address = units.nodes["tosheva"].home, f"{HOST}:{free_ports(1)[0]}"
    with serving_station(home, address):
        phone = pair("phone", units.key("tosheva"))
        phone.send("/language", {"language": "uz"})
        phone.enter("wrong")
    with serving_station(home, address):
        assert "urinishlar: 3" in phone.enter("wrong").text
        phone.send("/language", {"language": "en"})
        phone.enter()
        erase = phone.send("/new/case", {"title": "To erase", "status": "open"}) + "/step/review"
        fields = {"reason": "mistake", "erase": "1", ":answer": []}
        while options := buttons(dialog := phone.post(erase, fields).json["dialog"]):
            fields[":answer"].append(options["Sign the order to erase"])
        assert "Enter your passphrase" in dialog
        for left in (4, 3, 2, 1):
            assert f"unpaired: {left}" in phone.post(erase, fields | {":passphrase": "wrong"}).json["dialog"]
        assert "not paired" in phone.post(erase, fields | {":passphrase": "wrong"}).json["dialog"]
        assert phone.request("GET", "/").status == 401
    assert "unpaired wrong passphrases" in logged("phone")


@pytest.mark.medium
def test_waiting_files_share_one_limit_and_push_out_only_their_own(
    units: Units, phone: Device, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(workplace, "UPLOADS_BYTES_MAX", 100)
    pc, tablet = pair("pc", units.key("karimov")), pair("tablet", units.key("karimov"))
    assert phone.upload("a.jpg", bytes(2 << 20)).json["locked"]
    for device in (phone, pc, tablet):
        device.enter()
    kept, dropped, _last = (device.upload("a.jpg", bytes(40)).json["token"] for device in (phone, pc, pc))
    assert "too many unsigned files" in tablet.upload("a.jpg", bytes(40)).text
    assert [phone.request("GET", f"/upload/{kept}").status, pc.request("GET", f"/upload/{dropped}").status] == [
        200,
        404,
    ]


@pytest.mark.medium
def test_garbage_writes_nothing_to_the_journal_and_the_last_address_is_served_again(units: Units) -> None:
    home, address = units.nodes["tosheva"].home, f"{HOST}:{free_ports(1)[0]}"
    with station_process(home, address):
        phone = pair("phone", units.key("tosheva"))
    head = f"POST / HTTP/1.1\r\nHost: {address}\r\nTransfer-Encoding: chunked\r\n\r\n".encode()
    with station_process(home, "") as process:
        for garbage in (b"\0" * 99, head + b"zz\r\n", b"GET /%ff%00 HTTP/1.0\r\n\r\n", b"GET /" + b"a" * 17_000):
            with stranger_at("127.0.1.1", f"//{address}") as plain:
                plain.sendall(garbage[:999])
            with phone.tls.wrap_socket(stranger_at("127.0.1.1", f"//{address}"), server_hostname=HOST) as stream:
                stream.sendall(garbage)
                assert stream.recv(99).startswith(b"HTTP/1.1 4")
        assert "Z. Tosheva" in phone.get("/")
    assert process.returncode == 0
    assert (station_folder() / "errors").read_text().startswith("Only this machine can reach 127.0.0.1")
    assert len((station_folder() / "errors").read_text().splitlines()) == 1


@pytest.mark.usefixtures("_key_in_this_process")
@pytest.mark.medium
def test_certificate_warns_from_sixty_days_before_it_expires(
    phone: Device, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    phone.enter()
    last_ms = certificate.read_certificate(HOST).not_valid_after_utc.timestamp() * 1000
    for days_left, warning in ((61, None), (60, "expires on"), (-1, "valid only from")):
        monkeypatch.setattr(certificate, "machine_ms", lambda days_left=days_left: last_ms - days_left * DAY_MS)
        page_json("--devices")
        for text in (capsys.readouterr().err, phone.get("/frame")):
            assert warning in text if warning else "certificate" not in text


@pytest.mark.medium
def test_agency_supplies_its_own_certificate(units: Units, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    home, (authority, own) = units.nodes["tosheva"].home, certificate._create_certificates(HOST)
    station_folder().mkdir()
    unusable = {"must hold": authority, "is not for localhost": certificate._create_certificates("other.internal")[1]}
    for message, content in unusable.items():
        certificate.pem_path(HOST).write_bytes(content)
        assert main(["--home", str(home.path), "page", "--serve", HOST]) == 2
        assert message in capsys.readouterr().err
    certificate.pem_path(HOST).write_bytes(own)
    (tmp_path / "agency.crt").write_bytes(authority)
    with serving_station(home):
        assert "Z. Tosheva" in pair("pc", units.key("tosheva"), tmp_path / "agency.crt").get("/")
    assert not certificate.authority_path(HOST).exists()


@pytest.mark.medium
def test_bare_address_works_with_a_warning_and_no_authority_key_is_stored(units: Units) -> None:
    with serving_station(units.nodes["tosheva"].home, f"127.0.0.1:{free_ports(1)[0]}") as server:
        assert "Prefer a name" in server.address_notices()[-1].text
        reply = pair("pc", units.key("tosheva")).request("GET", "/")
        assert ("Z. Tosheva" in reply.text, reply.headers["strict-transport-security"]) == (True, "max-age=31536000")
        trusting_others = Device(server.origin)
        trusting_others.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        with pytest.raises(ssl.SSLCertVerificationError):
            trusting_others.request("GET", "/")
    assert b"".join(path.read_bytes() for path in station_folder().iterdir()).count(b"BEGIN PRIVATE KEY") == 1
    assert json.loads((station_folder() / "station.log").read_text().splitlines()[-1])["event"] == "stopped"
