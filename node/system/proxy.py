"""Opens TCP connections through an HTTP CONNECT or SOCKS5 proxy. The proxy resolves the destination's host name.

python-socks speaks SOCKS5. Its HTTP client is not used, because it takes one `recv` for the proxy's whole reply.
tinyproxy sends that reply in pieces, and the rest would then pass for the destination's first bytes.
"""

import re
import socket
from base64 import b64encode
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from math import inf
from typing import Any, Final
from urllib.parse import quote, unquote, urlsplit

lazy import trio
lazy from python_socks import ProxyConnectionError, ProxyError, ProxyType
lazy from python_socks.async_.trio import Proxy as TrioProxy
lazy from python_socks.sync import Proxy

from keys.errors import LocalError, UsageError
from keys.translatable import translatable

_SCHEMES: Final = {"http": "http", "socks5": "socks5", "socks5h": "socks5"}  # curl writes socks5h for what we do
_URL: Final = re.compile(r"[!-~]{1,1024}")
_HOST: Final = re.compile(r"[a-z0-9_-]{1,63}(?:\.[a-z0-9_-]{1,63})*\.?|[0-9a-f:.]*:[0-9a-f:.]+")
_CREDENTIAL_BYTES_MAX: Final = 255  # SOCKS5 sends the length in one byte
_LOGIN_STATUSES: Final = (401, 407)
_STATUS_LINE: Final = re.compile(rb"HTTP/1\.[01] +(\d{3}[^\r\n]*)")
_INTERIM_REPLIES: Final = re.compile(rb"\A(?:HTTP/1\.[01] +1\d\d.*?\n\r?\n)+", re.DOTALL)  # RFC 9110, 15.2
_REPLY_BYTES_MAX: Final = 16 * 1024
_REPLY_CHARS_MAX: Final = 80  # of a refusal, in our message


class ProxyRefusedError(LocalError):
    """The proxy did not connect to this destination. It may connect to others."""


class ProxyUnusableError(LocalError):
    """The proxy cannot be reached, rejects the login or is not a proxy, so no connection can be made through it."""


@dataclass(frozen=True, slots=True)
class ProxyServer:
    """A proxy and the login for it. Its `str` and `repr` leave out the password."""

    scheme: str  # "http" or "socks5"
    host: str
    port: int
    user: str = ""
    password: str = field(default="", repr=False)

    def __str__(self) -> str:
        user = f"{quote(self.user, safe='')}@" if self.user else ""
        return f"{self.scheme}://{user}{_authority(self.host, self.port)}"

    def connect(self, host: str, port: int, timeout_s: float) -> socket.socket:
        """Return a socket that leads to `host`. Raises ProxyRefusedError or ProxyUnusableError."""
        with self._explain_errors(host, port), ExitStack() as on_failure:
            if self.scheme == "socks5":
                return Proxy(*self._socks_arguments()).connect(host, port, timeout_s)
            with _reaching_the_proxy():
                stream = on_failure.enter_context(socket.create_connection((self.host, self.port), timeout_s))
            stream.sendall(self._http_request(host, port))
            reply = bytearray()
            while not _add_to_http_reply(reply, stream.recv(1)):
                continue
            on_failure.pop_all()
            return stream

    async def open_stream(self, host: str, port: int) -> trio.SocketStream:
        """Do what `connect` does, under trio. The caller sets the deadline."""
        with self._explain_errors(host, port), ExitStack() as on_failure:
            if self.scheme == "socks5":
                return trio.SocketStream(await TrioProxy(*self._socks_arguments()).connect(host, port, inf))
            with _reaching_the_proxy():
                stream = await trio.open_tcp_stream(self.host, self.port)
            on_failure.callback(stream.socket.close)
            request = self._http_request(host, port)
            while request:  # through the socket, whose errors are OSError as everywhere else here
                request = request[await stream.socket.send(request) :]
            reply = bytearray()
            while not _add_to_http_reply(reply, await stream.socket.recv(1)):
                continue
            on_failure.pop_all()
            return stream

    def _socks_arguments(self) -> tuple[Any, str, int, str, str]:
        return ProxyType.SOCKS5, self.host, self.port, self.user, self.password

    def _http_request(self, host: str, port: int) -> bytes:
        """Return a CONNECT request (RFC 9110, 9.3.6). Raises ValueError for a host that could add lines to it."""
        name = host.encode("idna").decode().lower()
        if not _HOST.fullmatch(name):
            raise ValueError("not a host name")
        target = _authority(name, port)
        login = b64encode(f"{self.user}:{self.password}".encode()).decode()
        lines = [f"CONNECT {target} HTTP/1.1", f"Host: {target}"]
        lines += [f"Proxy-Authorization: Basic {login}"] if self.user else []
        return "".join(f"{line}\r\n" for line in (*lines, "")).encode()

    @contextmanager
    def _explain_errors(self, host: str, port: int) -> Iterator[None]:
        """Turn the library's errors into ours, which say whether the proxy or the destination is at fault."""
        try:
            yield
        except ProxyConnectionError as error:
            raise ProxyUnusableError(
                translatable(
                    "the proxy {proxy} cannot be reached: {why}", proxy=str(self), why=error.__cause__ or error
                )
            ) from None
        except (ProxyError, OSError, ValueError) as error:
            reply = ascii(str(error)[:_REPLY_CHARS_MAX])[1:-1]
            # There is a code only for a well-formed refusal of the destination or of an HTTP login.
            if isinstance(error, ProxyError) and error.error_code in (None, *_LOGIN_STATUSES):
                raise ProxyUnusableError(
                    translatable(
                        "the proxy {proxy} rejects this node ({reply}); check its type, user name and password",
                        proxy=str(self),
                        reply=reply,
                    )
                ) from None
            raise ProxyRefusedError(
                translatable(
                    "the proxy {proxy} does not connect to {host} at port {port}: {reply}",
                    proxy=str(self),
                    host=host,
                    port=port,
                    reply=reply,
                )
            ) from None


@contextmanager
def _reaching_the_proxy() -> Iterator[None]:
    """Report a failure to connect to an HTTP proxy as the library does for a SOCKS proxy."""
    try:
        yield
    except OSError as error:
        cause = error.__cause__  # trio wraps the errors of the addresses that it tried
        cause = cause.exceptions[0] if isinstance(cause, BaseExceptionGroup) else cause
        raise ProxyConnectionError from cause or error


def _add_to_http_reply(reply: bytearray, byte: bytes) -> bool:
    """Add one byte to a proxy's reply, and return whether the tunnel is open. Raises the library's ProxyError."""
    reply += byte
    if byte and len(reply) < _REPLY_BYTES_MAX and not reply.endswith((b"\n\r\n", b"\n\n")):
        return False
    final_reply = _INTERIM_REPLIES.sub(b"", reply)
    if byte and len(reply) < _REPLY_BYTES_MAX and not final_reply:
        return False
    status = _STATUS_LINE.match(final_reply)
    if status is not None and not status[1].startswith(b"2"):
        raise ProxyError(status[1].decode("latin-1"), error_code=int(status[1][:3]))
    if status is None or not byte or len(reply) >= _REPLY_BYTES_MAX:
        raise ProxyError("no HTTP reply")
    return True


def _authority(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def parse_proxy(url: str) -> ProxyServer | None:
    """Return the proxy that a URL names, or None for "". Raises UsageError, which never repeats the URL's password."""
    if not url:
        return None
    try:
        return _split_url(url)
    except ValueError:
        raise UsageError(
            "write a proxy as http://HOST:PORT or socks5://HOST:PORT, with USER:PASSWORD@ before the host if it needs "
            "a login. Percent-encode spaces, punctuation and non-Latin letters in the login, such as %40 for @"
        ) from None


def _split_url(url: str) -> ProxyServer:
    parts = urlsplit(url)
    user, password = (unquote(text or "", errors="strict") for text in (parts.username, parts.password))
    is_bare = parts.path in ("", "/") and not parts.query and not parts.fragment
    is_login_valid = ":" not in user and max(len(user.encode()), len(password.encode())) <= _CREDENTIAL_BYTES_MAX
    if not (_URL.fullmatch(url) and parts.scheme in _SCHEMES and is_bare and is_login_valid):
        raise ValueError("not the URL of a proxy")
    if not (parts.hostname and _HOST.fullmatch(parts.hostname) and parts.port):
        raise ValueError("no host or no port")
    return ProxyServer(_SCHEMES[parts.scheme], parts.hostname, parts.port, user, password)
