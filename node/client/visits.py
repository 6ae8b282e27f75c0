"""Visits on the wire: the guest's side, and a host that is no node yet. Neither needs libp2p (SPEC.md 8.9).

The guest chooses the protocol as any libp2p peer does, and sends its question at once:

    line("/multistream/1.0.0") ‖ line("/hamkor/visit/1") ‖ u32 length ‖ question     and hears the same with the answer

A length of 0 is the answer to whoever does not know the secret.
"""

import socket
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from ipaddress import ip_address
from threading import Event
from typing import Final

from keys.errors import BusyError, LocalError, UsageError
from protocol.visit import ANSWER_BYTES_MAX, PROTOCOL, QUESTION_BYTES_MAX

PORT: Final = 4090
_CONNECT_S: Final = 10.0
_ANSWER_S: Final = 60.0
_STRANGER_S: Final = 5.0
_AT_ONCE: Final = 16  # visitors that are heard at the same time
_LOOK_S: Final = 0.2  # between looks at whether the host still wants visitors


def _line(text: str) -> bytes:
    return bytes([len(text) + 1]) + text.encode() + b"\n"


OPENING: Final = _line("/multistream/1.0.0") + _line(PROTOCOL)


def split_address(text: str) -> tuple[str, int]:
    """Host and port of "192.0.2.7", "192.0.2.7:4091", "[2001:db8::7]:4091" or a name. Raises UsageError."""
    host, colon, port = text.rpartition(":")
    if not colon or (":" in host and not host.endswith("]")):
        host, port = text, str(PORT)
    host = host.removeprefix("[").removesuffix("]")
    if not host or not port.isascii() or not port.isdigit() or not 0 < int(port[:6]) < 1 << 16:
        raise UsageError("{address} is no address of a node; one looks like 192.0.2.7 or 192.0.2.7:4091", address=text)
    return host, int(port)


def address_of(host: str, port: int) -> str:
    """The address of a node as its settings have it, without its id."""
    try:
        kind = f"ip{ip_address(host).version}"
    except ValueError:
        kind = "dns"
    return f"/{kind}/{host}/tcp/{port}"


class Visited:
    """An answer, and this machine's own address as the host saw it."""

    __slots__ = ("answer", "own_host")

    def __init__(self, answer: bytes, own_host: str) -> None:
        self.answer = answer
        self.own_host = own_host


def visit(host: str, port: int, question: bytes) -> Visited:
    """Ask; the answer is empty where the host does not know the secret. Raises BusyError, LocalError."""
    try:
        with socket.create_connection((host, port), timeout=_CONNECT_S) as stream:
            stream.sendall(OPENING + len(question).to_bytes(4, "big") + question)
            stream.settimeout(_ANSWER_S)
            with stream.makefile("rb") as file:
                if file.read(len(OPENING)) != OPENING:
                    raise BusyError(
                        "{host} expects nobody now: a code is good once, for some minutes; ask for a new one", host=host
                    )
                size = int.from_bytes(file.read(4), "big")
                answer = file.read(size) if size <= ANSWER_BYTES_MAX else b""
                if len(answer) != size:
                    raise BusyError("{host} stopped in the middle of its answer; try again", host=host)
            return Visited(answer, str(stream.getsockname()[0]))
    except OSError as error:
        raise LocalError(
            "{host} cannot be reached at port {port}: {strerror}", host=host, port=port, strerror=error
        ) from None


@contextmanager
def hosting(port: int, answer: Callable[[bytes, str], bytes]) -> Iterator[int]:
    """Answer visitors beside what the block does; gives the port. answer: is given a question and whence it came.

    Raises BusyError where another process has the port.
    """
    try:
        listener = socket.create_server(("", port))
    except OSError as error:
        raise BusyError(
            "port {port} cannot be listened on: {strerror}; choose another", port=port, strerror=error
        ) from None
    over = Event()
    listener.settimeout(_LOOK_S)

    def serve() -> None:
        while not over.is_set():
            with suppress(TimeoutError):
                stream, come_from = listener.accept()
                visitors.submit(_serve, stream, str(come_from[0]), answer)

    with listener, ThreadPoolExecutor(_AT_ONCE) as visitors, ThreadPoolExecutor(1) as door:
        served = door.submit(serve)
        try:
            yield int(listener.getsockname()[1])
        finally:
            over.set()
            served.result()


def _serve(stream: socket.socket, come_from: str, answer: Callable[[bytes, str], bytes]) -> None:
    """One visitor. Whatever they do wrong ends their visit and nothing else."""
    with suppress(OSError), stream:
        stream.settimeout(_STRANGER_S)
        with stream.makefile("rb") as file:
            if file.read(len(OPENING)) != OPENING:
                return
            size = int.from_bytes(file.read(4), "big")
            if size > QUESTION_BYTES_MAX:
                return
            answered = answer(file.read(size), come_from)
        stream.settimeout(_ANSWER_S)
        stream.sendall(OPENING + len(answered).to_bytes(4, "big") + answered)
