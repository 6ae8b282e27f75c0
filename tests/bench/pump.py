"""The limits of the network, each in processes of its own: how fast can bytes go where nothing is kept or checked?

python -m tests.bench.pump take                      our own transport: prints its address, then seconds and bytes
python -m tests.bench.pump take FILE                 the same, and hashes all and writes it to that file, synced once
python -m tests.bench.pump give ADDRESS BYTES SIZE   sends that many bytes to it in messages of that size
python -m tests.bench.pump flood INDEX PORTS RATE S  a mesh over bare trio TCP; prints how late each message was
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from hashlib import sha256
from pathlib import Path

import trio

from tests.support.cluster import seeded
from tests.support.ports import free_ports

_QUEUE_BYTES = 2 * 1024 * 1024  # that wait at the sender
_MESSAGE_BYTES = 300
_SETTLE_S = 1.0  # after the last message of a flood


# -- one stream of our transport ------------------------------------------------------------------


def stream_cost(size_bytes: int, message_bytes: int, kept: Path | None = None) -> tuple[float, float]:
    """Bytes per second through our own transport between two processes, and the seconds of processor time at both ends.

    kept: a new file, in which the taker keeps it all.
    """
    command = [sys.executable, "-m", "tests.bench.pump", "take", *([] if kept is None else [str(kept)])]
    taker = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
    assert taker.stdout is not None
    try:
        address = taker.stdout.readline().strip()
        command = [sys.executable, "-m", "tests.bench.pump", "give", address, str(size_bytes), str(message_bytes)]
        giving_s = float(subprocess.run(command, check=True, stdout=subprocess.PIPE).stdout)
        seconds, taken, taking_s = json.loads(taker.stdout.readline())
        return taken / seconds, giving_s + taking_s
    finally:
        taker.kill()
        taker.wait()
        taker.stdout.close()


class _Keeper:
    """The least that any program does to keep a checked file: one hash, one write, and one sync at the end."""

    def __init__(self, path: str) -> None:
        self._file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
        self._thread = ThreadPoolExecutor(1)

    def keep(self, message: bytes) -> None:
        self._thread.submit(lambda: (sha256(message), os.write(self._file, message)))

    def close(self) -> None:
        self._thread.shutdown()
        os.fsync(self._file)
        os.close(self._file)


async def _take(path: str | None = None) -> None:
    from node.transport.host import Down, Got, Up, open_transport

    keeper = None if path is None else _Keeper(path)
    async with open_transport(
        seed=seeded("taker").seed, listen=["/ip4/127.0.0.1/tcp/0"], allowed=lambda _: True
    ) as transport:
        _print(transport.addresses[0])
        start = end = spent = 0.0
        taken = 0
        async for event in transport.events:
            match event:
                case Up():
                    start, spent = time.perf_counter(), time.process_time()
                case Got():
                    taken, end = taken + len(event.message), time.perf_counter()
                    if keeper is not None:
                        keeper.keep(event.message)
                case Down():
                    break
        if keeper is not None:
            keeper.close()
            end = time.perf_counter()
        _print(json.dumps([end - start, taken, time.process_time() - spent]))


async def _give(address: str, size_bytes: int, message_bytes: int) -> None:
    from node.transport.host import Up, open_transport

    message = bytes(message_bytes)
    async with open_transport(seed=seeded("giver").seed, listen=[], allowed=lambda _: True) as transport:
        await transport.dial(address)
        event = await transport.events.receive()
        assert isinstance(event, Up)
        spent = time.process_time()
        for _ in range(max(1, size_bytes // message_bytes)):
            while transport.queued_bytes(event.peer) > _QUEUE_BYTES:
                await trio.sleep(0.001)
            assert transport.send(event.peer, message)
        while transport.queued_bytes(event.peer):
            await trio.sleep(0.001)
        _print(str(time.process_time() - spent))


# -- a flood over bare TCP ------------------------------------------------------------------------


def flood(nodes: int, rate: float, seconds: float) -> list[float]:
    """Seconds from sending to arriving, of every message of a mesh of processes that send `rate` a second in all."""
    ports = free_ports(nodes)
    command = [sys.executable, "-m", "tests.bench.pump", "flood"]
    mesh = [
        subprocess.Popen(
            [*command, str(number), json.dumps(ports), str(rate / nodes), str(seconds)],
            stdout=subprocess.PIPE, text=True,
        )
        for number in range(nodes)
    ]  # fmt: skip
    late: list[float] = []
    for process in mesh:
        output, _ = process.communicate(timeout=seconds + 60)
        late += json.loads(output)
    return late


async def _flood(index: int, ports: Sequence[int], rate: float, seconds: float) -> None:
    late: list[float] = []

    async def hear(stream: trio.SocketStream) -> None:
        held = bytearray()
        async for part in stream:
            held += part
            while len(held) >= _MESSAGE_BYTES:
                late.append(time.perf_counter() - int.from_bytes(held[:8], "big") / 1e9)
                del held[:_MESSAGE_BYTES]

    async with trio.open_nursery() as nursery:
        await nursery.start(partial(trio.serve_tcp, hear, ports[index], host="127.0.0.1"))
        others = [await _reach(port) for number, port in enumerate(ports) if number != index]
        await trio.sleep(1 + index / rate / len(ports))
        for _ in range(int(rate * seconds)):
            message = time.perf_counter_ns().to_bytes(8, "big").ljust(_MESSAGE_BYTES, b"x")
            for stream in others:
                await stream.send_all(message)
            await trio.sleep(1 / rate)
        await trio.sleep(_SETTLE_S)
        nursery.cancel_scope.cancel()
    _print(json.dumps(late))


async def _reach(port: int) -> trio.SocketStream:
    while True:
        try:
            return await trio.open_tcp_stream("127.0.0.1", port)
        except OSError:  # it has not started yet
            await trio.sleep(0.05)


def _print(line: str) -> None:
    sys.stdout.write(line + "\n")
    sys.stdout.flush()


def main(words: Sequence[str]) -> None:
    """Be one of the processes."""
    match words:
        case ["take", *path]:
            trio.run(_take, *path)
        case ["give", address, size, message]:
            trio.run(_give, address, int(size), int(message))
        case ["flood", index, ports, rate, seconds]:
            trio.run(_flood, int(index), json.loads(ports), float(rate), float(seconds))
        case _:
            raise SystemExit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
