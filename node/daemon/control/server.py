"""The control socket, over which commands talk to the daemon on the same machine.

Messages are framed by `node/api/framing.py`. A request is {"op": name, ...}. The replies are {"item": value} any number
of times, and then {"ok": value} or {"error": {"kind", "message"}}. An error has a "reason" if an entry was not
admitted. "ok" comes with "behind" or "coming" if not everything was searched (`node/api/incomplete.py`). `access.py`
decides who is served. A request also names its release (`node/api/same_program.py`).
"""

import os
import socket
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

import trio

from keys.errors import BusyError, FormatError, HamkorError, LocalError, OtherReleaseError
from node.api.arguments import Request
from node.api.errors import error_value
from node.api.framing import REQUEST_BYTES_MAX, MessageReader, framed
from node.api.incomplete import Partial
from node.api.same_program import check_arguments, without_release
from node.api.table import spec_of
from node.daemon.control.access import Caller, caller, give_to_group
from node.daemon.control.refused_programs import RefusedPrograms
from node.daemon.support.supervisor import report_failure
from node.home.layout import socket_address
from node.requests.backend import SendItems
from node.system.accounts import account_name
from node.system.clock import mono_ns
from protocol.codec import Value

_CLIENTS_MAX: Final = 64
_ACCOUNT: Final = account_name(os.getuid())

type Answer = Callable[[Request, SendItems], Awaitable[Value | Partial]]  # raises HamkorError


class _ClientGoneError(Exception):
    """The client has closed its connection."""


async def serve_control(
    path: Path,
    answer: Answer,
    refused: RefusedPrograms,
    *,
    group: int | None = None,
    task_status: "trio.TaskStatus[None]" = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve until cancelled.

    The accounts of `group` are served too. Raises BusyError if the socket cannot be opened.
    """
    listener = _listen(path, group)
    limit = trio.CapacityLimiter(_CLIENTS_MAX)

    async def serve(stream: trio.SocketStream) -> None:
        async with limit:
            try:
                if (account := caller(stream.socket, group)) is not None:
                    await _serve_client(stream, answer, account, refused)
            except _ClientGoneError, trio.BrokenResourceError, trio.ClosedResourceError, FormatError:
                return  # the client has gone or does not speak this protocol, so no error can be sent
            except Exception as error:
                report_failure("a client", error)

    try:
        async with trio.open_nursery() as nursery:
            task_status.started()
            await trio.serve_listeners(serve, [trio.SocketListener(listener)], handler_nursery=nursery)
    finally:
        path.unlink(missing_ok=True)


def _listen(path: Path, group: int | None) -> trio.socket.SocketType:
    """Create the socket file, which only this account and `group` may use, and listen on it."""
    path.unlink(missing_ok=True)  # the store's lock has shown that no other daemon is alive here
    old_umask = os.umask(0o177)
    try:
        raw = socket.socket(socket.AF_UNIX, socket.SOCK_STREAM)
        with socket_address(path) as address:
            raw.bind(address)
        if group is not None:
            give_to_group(path, group, 0o660)
        raw.listen(_CLIENTS_MAX)
    except OSError as error:
        raise BusyError("the control socket {path} cannot be opened: {strerror}", path=path, strerror=error) from None
    finally:
        os.umask(old_umask)
    return trio.socket.from_stdlib_socket(raw)


async def _serve_client(stream: trio.SocketStream, answer: Answer, account: Caller, refused: RefusedPrograms) -> None:
    """Answer a client's requests one after another, until it disconnects."""
    reader = MessageReader(REQUEST_BYTES_MAX)
    while True:
        request = await _receive_request(stream, reader)
        if request is None:
            return

        async def send_items(items: Sequence[Value]) -> None:
            await _send(stream, *({"item": streamed} for streamed in items))

        try:
            request = without_release(request)
            row = spec_of(request["op"])
            check_arguments(request)
            if row.operating:
                _require_own_account(account)
            answering = answer({**request, "user": account.name}, send_items)
            is_stream = row.streams(request.get("follow"))
            outcome = await (_await_while_connected(stream, answering) if is_stream else answering)
            if isinstance(outcome, Partial):
                await _send(stream, {"ok": outcome.value, **outcome.notes()})
            else:
                await _send(stream, {"ok": outcome})
        except HamkorError as error:
            if isinstance(error, OtherReleaseError):
                refused.add(account, mono_ns())
            await _send(stream, {"error": error_value(error)})
        except _ClientGoneError:
            raise
        except Exception as error:
            await _send(stream, {"error": error_value(report_failure(str(request["op"])[:40], error))})


def _require_own_account(account: Caller) -> None:
    if not account.own:
        raise LocalError("only the account that runs the node can do that: {account}", account=_ACCOUNT)


async def _await_while_connected(
    stream: trio.SocketStream, answering: Awaitable["Value | Partial"]
) -> "Value | Partial":
    """Await the handler of a stream, and cancel it if the client disconnects.

    Otherwise that would be noticed only with the next item, which may be long in coming.
    """
    outcome: Value | Partial = None
    problem: Exception | None = None
    async with trio.open_nursery() as nursery:
        nursery.start_soon(_cancel_when_gone, stream, nursery.cancel_scope)
        try:
            outcome = await answering
        except Exception as error:  # raised below: the nursery would wrap it in a group
            problem = error
        nursery.cancel_scope.cancel()
    if problem is not None:
        raise problem
    return outcome


async def _cancel_when_gone(stream: trio.SocketStream, scope: trio.CancelScope) -> None:
    await trio.lowlevel.wait_readable(stream.socket)
    next_byte = b""
    with suppress(ConnectionError):  # the client left without reading everything
        next_byte = await stream.socket.recv(1, socket.MSG_PEEK)
    if not next_byte:
        scope.cancel()


async def _receive_request(stream: trio.SocketStream, reader: MessageReader) -> Request | None:
    """Return the next request, or None if the client has closed the connection. Raises FormatError."""
    try:
        request = await reader.receive(stream.receive_some)
    except EOFError:
        return None
    if not isinstance(request.get("op"), str):
        raise FormatError('a request must be a map with an "op" field')
    return request


async def _send(stream: trio.SocketStream, *replies: dict[str, Value]) -> None:
    try:
        await stream.send_all(b"".join(map(framed, replies)))
    except trio.BrokenResourceError, trio.ClosedResourceError:
        raise _ClientGoneError from None
