"""The client through which every command reaches the node of its home.

With a daemon running, requests go over its control socket; without one, the store is opened directly. The answers are
the same. `writing.py` signs entries and hands them in.
"""

import socket
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from pathlib import Path
from time import sleep
from typing import TYPE_CHECKING, Final, Protocol, cast

from keys.errors import BusyError, HomeInUseError
from keys.signing import PublicKey, Signature
from keys.translatable import told
from node.api.errors import not_understood, raised
from node.api.framing import REQUEST_BYTES_MAX, MessageReader, framed
from node.api.incomplete import Coverage
from node.api.request import as_value, send
from node.home import Home, open_home
from node.home.layout import CONNECT_WAIT_S, is_alive, is_closed, socket_address
from node.system.clock import mono_ns
from protocol.codec import Value
from protocol.ids import EntryId

if TYPE_CHECKING:
    from node.api.calls.readings import ConsultRequest
    from node.requests.audit_log.journal import Noted
    from protocol.frame import Run

_ANSWER_WAIT_S: Final = 300.0  # a large bundle takes its time
_ANSWER_S_MIN: Final = 0.5  # left to a node that began to listen at the last moment
_IN_USE_NS: Final = 10 * 10**9  # a node listens so long after it has taken the store, at most


class Node(Protocol):
    """A node as commands see it: a running daemon, or the store opened directly."""

    running: bool
    coverage: Coverage  # what its answers so far did not cover

    def ask(self, op: str, **fields: Value) -> Value:
        """The answer to a request. Raises HamkorError as the node raised it."""

    def submit(self, run: "Run") -> Value:
        """Hand in signed entries; returns once they are durable."""

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        """Items as they come. Raises BusyError when the node stops."""


def request(
    path: Path, fields: Mapping[str, Value], wait_s: float = _ANSWER_WAIT_S, coverage: Coverage | None = None
) -> Value:
    """One request to the daemon behind the socket at `path`. Raises BusyError if that is silent for `wait_s`."""
    for answer in _answers(path, fields, wait_s=wait_s):
        if "ok" in answer:
            (coverage or Coverage()).add(answer.get("behind"), answer.get("coming"))
            return answer["ok"]
    raise BusyError("the node closed the connection without an answer; see its log")


class _Daemon:
    """A running daemon."""

    running = True

    def __init__(self, home: Home, coverage: Coverage, wait_s: float = _ANSWER_WAIT_S) -> None:
        self.coverage = coverage
        self._home = home
        self._path = home.socket_path
        self._wait_s = wait_s

    def ask(self, op: str, **fields: Value) -> Value:
        if op == "import" and isinstance(bundle := fields.get("path"), str):
            from node.client.bundle_upload import within_reach  # not above: few commands import

            with within_reach(self._home, Path(bundle)) as reached:
                return request(self._path, {"op": op, **fields, "path": str(reached)}, self._wait_s, self.coverage)
        return request(self._path, {"op": op, **fields}, self._wait_s, self.coverage)

    def submit(self, run: "Run") -> Value:
        return request(self._path, _run_request(run))

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        for answer in _answers(self._path, {"op": op, "follow": True, **fields}, wait_s=None):
            if "item" in answer:
                yield answer["item"]
            else:
                return
        raise BusyError("the node has stopped", hint=told("to see later entries, run: hamkor log"))


def _answers(
    path: Path, fields: Mapping[str, Value], *, wait_s: float | None = _ANSWER_WAIT_S
) -> Iterator[dict[str, Value]]:
    """The answers to one request, errors raised."""
    raw = framed(fields, REQUEST_BYTES_MAX)
    reader = MessageReader()
    try:
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as stream:
            stream.settimeout(CONNECT_WAIT_S)
            with socket_address(path) as address:
                stream.connect(address)
            stream.settimeout(wait_s)
            stream.sendall(raw)
            with stream.makefile("rb") as file:
                while True:
                    answer = reader.read(file.read)
                    if isinstance(error := answer.get("error"), dict):
                        raise raised(error)
                    yield answer
                    if "ok" in answer:
                        return
    except EOFError:
        if reader.has_partial_message:
            raise BusyError(
                "the node behind {path} stopped in the middle of its answer; see its log", path=path
            ) from None
    except TimeoutError:
        raise BusyError("the node behind {path} does not answer; see its log, or restart it", path=path) from None
    except OSError as error:
        raise BusyError(
            "the node behind {path} cannot be reached: {strerror}; is it running?", path=path, strerror=error
        ) from None


class _Direct:
    """The store itself, for as long as no daemon runs."""

    def __init__(self, home: Home, coverage: Coverage) -> None:
        from node.client.offline import open_direct  # LMDB and SQLite are loaded only where they are needed

        self.running = home.past is not None  # nothing is stopped about the past
        self._readings = _ReadingsAt(home.past.of) if home.past is not None else None
        self._direct = open_direct(home, self._readings)
        self.coverage = coverage

    def ask(self, op: str, **fields: Value) -> Value:
        return self._direct.answer({"op": op, **fields}, self.coverage)

    def submit(self, run: "Run") -> Value:
        return self._direct.answer(_run_request(run))

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        raise BusyError("nothing new arrives while the node is stopped", hint=told("start it with: hamkor run"))

    def close(self) -> None:
        if self._readings is not None:
            self._readings.close()
        self._direct.close()


class _ReadingsAt:
    """Notes at the node of another home who is shown marked records, and asks it which are marked by now."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._asked = ExitStack()  # the node, while a reading waits there to be signed

    def add(self, notes: "Sequence[Noted]") -> None:
        """Durable when this returns. The node says when it is, and who asks."""
        with open_node(open_home(self._path)) as node:
            send(node, _consult_request(notes))

    def to_sign(self, notes: "Sequence[Noted]", officer: PublicKey) -> dict[str, Value]:
        """Ask that node for the statement that the officer must sign."""
        node = self._asked.enter_context(open_node(open_home(self._path)))
        answer = send(node, _consult_request(notes, officer))
        if not isinstance(answer, dict) or "to_sign" not in answer:
            raise not_understood()
        self._node = node
        return cast("dict[str, Value]", answer["to_sign"])

    def signed(self, time_ms: int, signature: Signature) -> Value:
        """Send the signature, so that the node logs the reading. Returns the reading as it was signed."""
        from node.api.calls.readings import SignedRequest  # imported late: only `as-of` needs it

        with self._asked:
            return as_value(send(self._node, SignedRequest(time_ms=time_ms, signature=signature))["read"])

    def close(self) -> None:
        """Nobody signs any more."""
        self._asked.close()

    def parts(self, records: Collection[EntryId]) -> "Sequence[tuple[EntryId, ...]]":
        """All records as one part: that node splits them itself."""
        return [tuple(sorted(records))] if records else []

    def pending(self) -> "Sequence[Noted]":
        """Nothing: it waits at that node."""
        return ()

    def marks(self, records: Collection[EntryId]) -> Mapping[EntryId, str]:
        """The current marks of those that are marked, so that asking for the past cannot bypass a later mark."""
        from node.api.calls.records import MarksRequest  # imported late: only `as-of` needs it

        ids = sorted(records)
        with open_node(open_home(self._path)) as node:
            marks = send(node, MarksRequest(records=ids)) if ids else []
        if len(marks) != len(ids):
            raise not_understood()
        return {known: str(mark) for known, mark in zip(ids, marks, strict=True) if mark}


def _consult_request(notes: "Sequence[Noted]", signer: PublicKey | None = None) -> "ConsultRequest":
    """Return the request that logs one command's readings. With `signer`, the node first asks for their signature."""
    from node.api.calls.readings import ConsultRequest  # imported late: only `as-of` needs it

    records = [record for note in notes for record in note.read.records]
    why, command = notes[0].read.why, notes[0].read.command
    return ConsultRequest(
        records=records, searched=not records, why=why, command=command, officer=signer, sign=signer is not None
    )


@contextmanager
def open_node(home: Home, wait_s: float = _ANSWER_WAIT_S, *, coverage: Coverage | None = None) -> Iterator[Node]:
    """The node of this home: its daemon if one is alive, else its store. Raises HomeError when there is neither.

    wait_s: for the daemon to be reached and to answer a question.
    coverage: collects what the answers do not cover, if that is to outlast this connection.
    """
    node = _reach(home, coverage or Coverage(), wait_s)
    try:
        yield node
    finally:
        if isinstance(node, _Direct):
            node.close()


def running_node(home: Home) -> Node:
    """The home's daemon, for a program that must not hold the store. While none runs, requests raise BusyError."""
    return _Daemon(home, Coverage())


def _reach(home: Home, coverage: Coverage, wait_s: float) -> "_Daemon | _Direct":
    """Reach the node, waiting while the store is held by a starting daemon or another command."""
    start_ns = mono_ns()
    give_up_ns = start_ns + min(_IN_USE_NS, int(wait_s * 10**9))
    while True:
        if is_alive(home):
            return _Daemon(home, coverage, max(_ANSWER_S_MIN, wait_s - (mono_ns() - start_ns) / 10**9))
        if is_closed(home):
            from node.system.accounts import account_name  # not above: only to refuse
            from node.system.systemd import is_service_home, systemctl_line

            if is_service_home(home.path):
                raise BusyError(
                    "this machine's node does not run; whoever looks after the machine starts it with: {command}",
                    command=systemctl_line("start"),
                )
            raise BusyError(
                "this node does not run, or does not serve your account; ask the account that runs it: {account}",
                account=account_name(home.path.stat().st_uid),
            )
        try:
            return _Direct(home, coverage)
        except HomeInUseError:
            if mono_ns() > give_up_ns:
                raise
        sleep(0.05)


def _run_request(run: "Run") -> Mapping[str, Value]:
    from node.api.submit import run_request  # not above: most commands only read

    return run_request(run)
