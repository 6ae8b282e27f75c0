"""The URL of a proxy, and what is said when a proxy fails. `tests/node/transport/test_firewalls.py` uses real ones."""

import socket
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Thread

import pytest
import trio
from hypothesis import given
from hypothesis import strategies as st

from keys.errors import HomeError, UsageError
from node.home import open_home
from node.home.layout import create_home
from node.home.settings import Settings
from node.system.proxy import ProxyRefusedError, ProxyServer, ProxyUnusableError, parse_proxy


@pytest.mark.parametrize(
    ("url", "proxy"),
    [
        ("http://Proxy.example:3128/", ProxyServer("http", "proxy.example", 3128)),
        ("socks5h://[2001:db8::1]:1080", ProxyServer("socks5", "2001:db8::1", 1080)),
        ("http://mia%5Cali:p%40ss:%D1%8F@192.0.2.1:80", ProxyServer("http", "192.0.2.1", 80, "mia\\ali", "p@ss:я")),
        ("", None),
    ],
)
def test_url_is_understood(url: str, proxy: ProxyServer | None) -> None:
    assert parse_proxy(url) == proxy


@pytest.mark.parametrize(
    "url",
    ["h:3128", "http://h", "https://h:1", "socks4://h:1", "http://h:0", "http://h:99999", "http://h:1/x", "http://a..b:1",
     "http://u:hunter2#@h:1", "http://u:hunter2 x@h:1", "http://u:hunter2%ff@h:1", "http://h:1\n", "http://[:1"],
)  # fmt: skip
def test_wrong_url_is_refused_without_repeating_it(url: str) -> None:
    with pytest.raises(UsageError, match="write a proxy as") as refusal:
        parse_proxy(url)
    assert "hunter2" not in str(refusal.value)


@given(st.sampled_from(["", "http://", "socks5://u:"]), st.text('ab1.:@/[]%40 "\\я', max_size=20), st.booleans())
@pytest.mark.medium
def test_any_text_is_refused_or_names_a_proxy_that_can_be_written_again(start: str, text: str, has_port: bool) -> None:
    with suppress(UsageError):
        proxy = parse_proxy(start + text + ":1" * has_port)
        if proxy is not None:
            assert parse_proxy(str(proxy)) == ProxyServer(proxy.scheme, proxy.host, proxy.port, proxy.user)


def test_setting_is_saved_and_checked(tmp_path: Path) -> None:
    settings = Settings(proxy='socks5://mia\\ali:"hunter2@192.0.2.1:1080')
    home = create_home(tmp_path / "home", b"charter", settings)
    assert open_home(home.path).settings == settings
    assert "hunter2" not in repr(home) + repr(parse_proxy(settings.proxy))
    home.settings_path.write_text("proxy = 3128")
    with pytest.raises(HomeError, match="write a proxy as"):
        open_home(home.path)


@pytest.mark.parametrize(
    ("scheme", "reply", "error", "words"),
    [
        (
            "http",
            b"HTTP/1.1 403 Forbidden\r\n\r\n",
            ProxyRefusedError,
            "does not connect to hq.example at port 4090: 403",
        ),
        ("http", b"HTTP/1.1 407 Login\r\n\r\n", ProxyUnusableError, "user name and password"),
        ("http", b"\x1b[2J\xff" * 9000, ProxyUnusableError, "check its type"),
        ("http", b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 403 No\r\n\r\n", ProxyRefusedError, "4090: 403"),
        ("http", b"HTTP/1.1 100 Continue\r\n\r\n", ProxyUnusableError, "check its type"),
        ("http", b"HTTP/1.1 100 Continue\r\n\r\n" * 900, ProxyUnusableError, "check its type"),
        ("http", b"", ProxyUnusableError, "check its type"),
        ("socks5", b"HTTP/1.1 400 Bad\r\n\r\n", ProxyUnusableError, "check its type"),
    ],
    ids=range(8),
)
def test_failure_names_its_cause_and_not_the_password(scheme, reply, error, words) -> None:
    def answer() -> None:
        with listener.accept()[0] as stream, suppress(ConnectionError):
            stream.recv(4096)
            stream.sendall(reply)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        server = Thread(target=answer)
        server.start()
        with pytest.raises(error, match=words) as failure:
            ProxyServer(scheme, *listener.getsockname(), "ali", "hunter2").connect("hq.example", 4090, 60)
        server.join()
    message = str(failure.value)
    assert message.isprintable()
    assert len(message) < 500
    assert "hunter2" not in message


@pytest.mark.parametrize("interim", [b"", b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 Hints\r\nLink: x\r\n\r\n"])
@pytest.mark.parametrize("piece_bytes", [1, 1000])
async def test_tunnel_begins_exactly_after_the_reply_however_that_arrives(piece_bytes: int, interim: bytes) -> None:
    async def answer(stream: trio.SocketStream) -> None:
        assert (await stream.receive_some()).startswith(b"CONNECT [2001:db8::7]:443 HTTP/1.1\r\n")
        reply = interim + b"HTTP/1.0 200 Connection established\r\nProxy-agent: test\r\n\r\n!"
        for start in range(0, len(reply), piece_bytes):
            await stream.send_all(reply[start : start + piece_bytes])

    async with trio.open_nursery() as nursery:
        (listener,) = await nursery.start(partial(trio.serve_tcp, answer, 0, host="127.0.0.1"))
        proxy = ProxyServer("http", *listener.socket.getsockname())
        async with await proxy.open_stream("2001:db8::7", 443) as stream:
            assert await stream.receive_some() == b"!"
        with await trio.to_thread.run_sync(proxy.connect, "2001:db8::7", 443, 60) as plain:
            assert await trio.to_thread.run_sync(plain.recv, 100) == b"!"
        nursery.cancel_scope.cancel()


def test_host_that_another_node_published_cannot_add_lines_to_the_request() -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener, pytest.raises(ProxyRefusedError, match="not a host name"):
        ProxyServer("http", *listener.getsockname()).connect("a\r\nX: y", 443, 60)
