"""The control socket: errors on their way to whoever asked, and those who ask and go."""

import socket
import tracemalloc
from pathlib import Path

import pytest
import trio

from keys.errors import AdmissionError, BusyError, FormatError, HamkorError, MarkError
from node.api.errors import error_from_value
from node.api.framing import message
from node.api.same_program import with_release
from node.client.connection import request as ask_node
from node.daemon.control.refused_programs import RefusedPrograms
from node.daemon.control.server import Request, SendItems, error_value, serve_control
from node.home.layout import socket_address
from protocol.codec import Value, decode, encode


@pytest.mark.parametrize(
    "error", [AdmissionError("forked", "the log is forked"), BusyError("later"), MarkError("behind its mark")]
)
def test_an_error_reaches_the_client_with_its_class_its_words_and_its_reason(error: HamkorError) -> None:
    value = decode(encode(error_value(error)), size_max=1000)
    assert isinstance(value, dict)
    again = error_from_value(value)
    assert type(again) is type(error)
    assert str(again) == str(error)
    assert getattr(again, "reason", None) == getattr(error, "reason", None)


async def test_whoever_follows_and_goes_without_reading_all_ends_nothing(tmp_path: Path) -> None:
    gone = trio.Event()

    async def answer(request: Request, send_items: SendItems) -> Value:
        if request["op"] != "watch":
            return "here"
        try:
            await send_items(["seen"])
            await trio.sleep_forever()
        finally:
            gone.set()

    async def ask(op: str) -> trio.SocketStream:
        with socket_address(path) as address:
            stream = await trio.open_unix_socket(address)
        raw = encode(with_release({"op": op}))
        await stream.send_all(len(raw).to_bytes(4, "big") + raw)
        return stream

    folder = tmp_path / "Тезкор гуруҳлар" / "Сурхондарё вилояти бошқармаси"  # longer than the address of a socket
    folder.mkdir(parents=True)
    path = folder / "control.sock"
    with trio.fail_after(60):
        async with trio.open_nursery() as nursery:
            await nursery.start(serve_control, path, answer, RefusedPrograms())
            watching = await ask("watch")
            await trio.lowlevel.wait_readable(watching.socket)
            await watching.aclose()
            await gone.wait()
            async with await ask("status") as asking:
                assert b"here" in await asking.receive_some(100)
            nursery.cancel_scope.cancel()


async def test_neither_a_stalled_client_nor_a_failing_request_ends_the_node(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    path, gone = tmp_path / "control.sock", trio.Event()

    async def answer(request: Request, send_items: SendItems) -> Value:
        try:
            while request["op"] == "watch":
                await send_items(["x" * 100_000])
        finally:
            gone.set()
        return request["cursor"]

    with trio.fail_after(60):
        async with trio.open_nursery() as nursery:
            await nursery.start(serve_control, path, answer, RefusedPrograms())
            with socket_address(path) as address, socket.socket(socket.AF_UNIX) as stalled:
                stalled.connect(address)
                stalled.shutdown(socket.SHUT_RD)  # so that the write fails before the node sees the end
                raw = encode(with_release({"op": "watch"}))
                stalled.sendall(len(raw).to_bytes(4, "big") + raw)
                await gone.wait()
            for follow in (False, True):
                with pytest.raises(HamkorError, match="KeyError in log"):
                    await trio.to_thread.run_sync(ask_node, path, {"op": "log", "follow": follow})
            assert await trio.to_thread.run_sync(ask_node, path, {"op": "log", "cursor": 7}) == 7
            nursery.cancel_scope.cancel()
    assert [vars(record)["error"] for record in caplog.records] == ["KeyError"] * 2


def test_lengths_that_promise_more_than_follows_allocate_nothing() -> None:
    raw = b"\xdc\xff\xff" * 500 + bytes(70_000)  # 500 nested arrays of 65,535 items: 260 MB
    tracemalloc.start()
    try:
        with pytest.raises(FormatError):
            message(raw)
        assert tracemalloc.get_traced_memory()[1] < 10 * len(raw)
    finally:
        tracemalloc.stop()
