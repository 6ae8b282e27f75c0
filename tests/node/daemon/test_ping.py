"""A person's question pings resting links once, waits briefly, and spares those that are paid for."""

import trio
from trio.testing import MockClock

from keys.signing import PublicKey
from node.daemon.links import ping as roll_call
from node.engine.peer import Peer

LIVE, DEAD, PAID = (PublicKey(bytes([number]) * 32) for number in range(3))


def test_dead_link_is_asked_once_and_waited_for_once(monkeypatch):
    def now_ns():
        return int(trio.current_time() * 1e9)

    def feed(event):
        asked.append(event.peer)
        if event.peer == LIVE:
            peers[LIVE].heard_ns = now_ns()

    async def call(spared):
        began_s = trio.current_time()
        silent, resting = await calls.call(spared)
        return [peer.key for peer in silent], [peer.key for peer in resting], round(trio.current_time() - began_s)

    async def shift():
        assert (await call({PAID}), asked) == (([], [], 0), []), "all were heard just now"
        await trio.sleep(60)
        assert (await call({PAID}), asked) == (([DEAD], [PAID], 1), [LIVE, DEAD])
        assert (await call({PAID}), asked) == (([DEAD], [PAID], 0), [LIVE, DEAD])
        peers[DEAD].heard_ns = now_ns()
        assert await call({PAID}) == ([], [PAID], 0)

    monkeypatch.setattr(roll_call, "mono_ns", now_ns)
    peers = {key: Peer(key, inbound=False, heard_ns=0, since_ms=0) for key in (LIVE, DEAD, PAID)}
    asked: list[PublicKey] = []
    calls = roll_call.LivenessCheck(peers, feed)
    trio.run(shift, clock=MockClock(autojump_threshold=0))
