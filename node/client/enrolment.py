"""The network side of a visit, for the guest and for a host that is not a node yet (SPEC.md 19.3).

Neither needs libp2p. The guest chooses the protocol as any libp2p peer does, and sends its question at once:

    line("/multistream/1.0.0") ‖ line("/hamkor/visit/1") ‖ u32 length ‖ question

The answer has the same form. A guest who does not know the secret gets a length of 0.
"""

import os
import socket
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from threading import Event
from typing import Final

from keys.errors import BusyError, LocalError, UsageError
from keys.translatable import translatable
from node.home.addresses import PORT
from node.system.proxy import ProxyServer
from protocol.visit import ANSWER_BYTES_MAX, PROTOCOL, QUESTION_BYTES_MAX

_CONNECT_S: Final = 10.0
_ANSWER_S: Final = 60.0
_QUESTION_WAIT_S: Final = 5.0
_PROXY_VARIABLES: Final = ("https_proxy", "all_proxy")
_VISITORS_MAX: Final = 16  # served at the same time
_STOP_CHECK_S: Final = 0.2  # between checks whether the host still wants visitors


def _multistream_line(text: str) -> bytes:
    return bytes([len(text) + 1]) + text.encode() + b"\n"


OPENING: Final = _multistream_line("/multistream/1.0.0") + _multistream_line(PROTOCOL)


def split_address(text: str) -> tuple[str, int]:
    """Return the host and port of "192.0.2.7", "192.0.2.7:4091", "[2001:db8::7]:4091" or a name. Raises UsageError."""
    host, colon, port = text.rpartition(":")
    if not colon or (":" in host and not host.endswith("]")):
        host, port = text, str(PORT)
    host = host.removeprefix("[").removesuffix("]")
    if not host or not port.isascii() or not port.isdigit() or not 0 < int(port[:6]) < 1 << 16:
        raise UsageError("{address} is not a node address; use the form 192.0.2.7 or 192.0.2.7:4091", address=text)
    return host, int(port)


class Visited:
    """The host's answer, and the address of this machine's end of the connection, which is "" through a proxy."""

    __slots__ = ("answer", "own_host")

    def __init__(self, answer: bytes, own_host: str) -> None:
        self.answer = answer
        self.own_host = own_host


def visit(host: str, port: int, question: bytes, proxy: ProxyServer | None = None) -> Visited:
    """Send a question to a host and return its answer, which is empty if the host does not know the secret.

    Raises BusyError if the host expects nobody or breaks off, and LocalError if it cannot be reached.
    """
    try:
        with (
            proxy.connect(host, port, _CONNECT_S)
            if proxy
            else socket.create_connection((host, port), _CONNECT_S) as stream
        ):
            stream.sendall(OPENING + len(question).to_bytes(4, "big") + question)
            stream.settimeout(_ANSWER_S)
            with stream.makefile("rb") as file:
                if file.read(len(OPENING)) != OPENING:
                    raise BusyError(
                        "{host} has no active invitation code: a code works once, for a few minutes; ask for a new one",
                        host=host,
                    )
                size = int.from_bytes(file.read(4), "big")
                answer = file.read(size) if size <= ANSWER_BYTES_MAX else b""
                if len(answer) != size:
                    raise BusyError("{host} stopped in the middle of its answer; try again", host=host)
            return Visited(answer, "" if proxy else str(stream.getsockname()[0]))
    except OSError as error:
        has_unused_proxy = proxy is None and any(
            os.environ[name] for name in os.environ if name.lower() in _PROXY_VARIABLES
        )
        hint = translatable("hamkor ignores https_proxy and all_proxy; if you need a proxy, give it with --proxy")
        raise LocalError(
            "{host} cannot be reached at port {port}: {strerror}",
            host=host,
            port=port,
            strerror=error,
            hint=hint if has_unused_proxy else "",
        ) from None


@contextmanager
def hosting(port: int, answer: Callable[[bytes, str], bytes], hosts: Sequence[str] = ("",)) -> Iterator[int]:
    """Answer visitors while the block runs, and yield the port. `answer` gets each question and its sender's address.

    `hosts` are the addresses to listen on; by default every IPv4 interface. Raises BusyError if one is not available.
    """
    stopping = Event()

    def serve(listener: socket.socket) -> None:
        listener.settimeout(_STOP_CHECK_S)
        while not stopping.is_set():
            with suppress(TimeoutError, ConnectionError):
                stream, peer_address = listener.accept()
                visitors.submit(_serve_visitor, stream, str(peer_address[0]), answer)

    with (
        ExitStack() as sockets,
        ThreadPoolExecutor(_VISITORS_MAX) as visitors,
        ThreadPoolExecutor(len(hosts)) as acceptors,
    ):
        listeners = []
        for host in hosts:
            listeners.append(sockets.enter_context(_listen(host, port)))
            port = int(listeners[0].getsockname()[1])
        accept_loops = [acceptors.submit(serve, listener) for listener in listeners]
        try:
            yield port
        finally:
            stopping.set()
            for accept_loop in accept_loops:
                accept_loop.result()


def _listen(host: str, port: int) -> socket.socket:
    try:
        return socket.create_server((host, port), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
    except OSError as error:
        raise BusyError(
            "cannot listen on port {port}: {strerror}; choose another port", port=port, strerror=error
        ) from None


def _serve_visitor(stream: socket.socket, peer_address: str, answer: Callable[[bytes, str], bytes]) -> None:
    """Answer one visitor. A mistake of theirs ends their own visit and nothing else."""
    with suppress(OSError), stream:
        stream.settimeout(_QUESTION_WAIT_S)
        with stream.makefile("rb") as file:
            if file.read(len(OPENING)) != OPENING:
                return
            size = int.from_bytes(file.read(4), "big")
            if size > QUESTION_BYTES_MAX:
                return
            reply = answer(file.read(size), peer_address)
        stream.settimeout(_ANSWER_S)
        stream.sendall(OPENING + len(reply).to_bytes(4, "big") + reply)
