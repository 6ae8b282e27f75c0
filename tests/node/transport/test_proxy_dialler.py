"""A proxy that a firewall hides, or that hangs, is named in `status`, and once in the log."""

import socket
from contextlib import ExitStack

import pytest
import trio
import trio.testing

from node.system.proxy import ProxyServer
from node.transport.proxy_dialler import ProxyDialler


@pytest.mark.parametrize("drops_packets", [False, True])
@pytest.mark.parametrize("scheme", ["http", "socks5"])
async def test_silent_proxy_is_logged_once(
    scheme: str, drops_packets: bool, autojump_clock: trio.testing.MockClock, caplog: pytest.LogCaptureFixture
) -> None:
    with socket.create_server(("127.0.0.1", 0), backlog=0 if drops_packets else 8) as listener, ExitStack() as stack:
        if drops_packets:  # Linux ignores further connections while the queue is full
            stack.enter_context(socket.create_connection(listener.getsockname()))
        dialler = ProxyDialler(ProxyServer(scheme, *listener.getsockname()))
        for wait_s, lines in ((1, 0), (15, 1), (15, 1)):
            with trio.move_on_after(wait_s):
                await dialler.connect("hq.example", 443)
            assert len(caplog.records) == lines
            assert ("no answer from the proxy" in dialler.trouble) == bool(lines)
    assert "no answer from the proxy" in caplog.records[0].error
