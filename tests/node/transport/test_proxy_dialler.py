"""A proxy that a firewall hides, or that hangs, is named in the log, and only once."""

import socket

import pytest
import trio
import trio.testing

from node.system.proxy import ProxyServer
from node.transport.proxy_dialler import ProxyDialler


@pytest.mark.parametrize("scheme", ["http", "socks5"])
async def test_silent_proxy_is_logged_once(
    scheme: str, autojump_clock: trio.testing.MockClock, caplog: pytest.LogCaptureFixture
) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        dialler = ProxyDialler(ProxyServer(scheme, *listener.getsockname()))
        for wait_s, lines in ((1, 0), (15, 1), (15, 1)):
            with trio.move_on_after(wait_s):
                await dialler.connect("hq.example", 443)
            assert len(caplog.records) == lines
    assert "no answer from the proxy" in caplog.records[0].error
