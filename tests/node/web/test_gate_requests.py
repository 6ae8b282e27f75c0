"""Requests that are handed to the gates directly, without a server."""

import asyncio
import json
from dataclasses import asdict
from types import SimpleNamespace

import pytest
from starlette.datastructures import Headers
from starlette.responses import Response

from node.app.station.devices import PairedDevice, device_path
from node.web.core.gate import PageGate
from node.web.station.gate import StationGate

ADDRESS = "127.0.0.1:4091"  # nothing listens or connects
CLIENT = "127.0.0.1", 50000


def ask(gate, path="/", cookie="", client=None):
    """Return the status and headers of the answer to a GET. Like a browser's, it has no `Origin`."""
    messages = []

    async def note(message):
        messages.append(message)

    headers = Headers({"host": ADDRESS, "cookie": cookie}).raw
    scope = {"type": "http", "method": "GET", "path": path, "query_string": b"", "headers": headers, "client": client}
    asyncio.run(gate(scope, None, note))
    return messages[0]["status"], Headers(raw=messages[0]["headers"])


@pytest.fixture
def station_gate(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    return StationGate(SimpleNamespace(path=tmp_path), ADDRESS, SimpleNamespace(recognize=lambda *_: None), list)


def test_page_refuses_a_client_without_an_address():
    assert ask(PageGate(Response(), 4091))[0] == 403


def test_station_refuses_a_client_without_an_address(station_gate):
    assert ask(station_gate)[0] == 421


@pytest.mark.parametrize(
    ("path", "secret", "is_renewed"), [("/enter", "paired", True), ("/", "paired", False), ("/enter", "guess", False)]
)
def test_cookie_is_renewed_only_when_a_paired_device_signs_in(station_gate, path, secret, is_renewed):
    station_gate.pages[device_path("paired")] = None, None
    _status, headers = ask(station_gate, path, f"{station_gate._cookie_name}={secret}")
    assert ("set-cookie" in headers) == is_renewed


def test_station_refuses_an_unknown_cookie(station_gate):
    assert ask(station_gate, cookie=f"{station_gate._cookie_name}=guess", client=CLIENT)[0] == 401


@pytest.mark.parametrize(("is_paired", "status"), [(True, 204), (False, 401)])
def test_device_keeps_its_page_for_as_long_as_it_is_paired(station_gate, tmp_path, is_paired, status):
    file = device_path("paired")
    file.parent.mkdir()
    file.write_text(json.dumps(asdict(PairedDevice("phone", "Officer", "key", str(tmp_path.resolve()), "en", 0))))
    workplace = SimpleNamespace(is_paired=is_paired, hear=lambda _address: None)
    station_gate.pages[file] = workplace, SimpleNamespace(routes=Response(status_code=204))
    assert ask(station_gate, cookie=f"{station_gate._cookie_name}=paired", client=CLIENT)[0] == status
