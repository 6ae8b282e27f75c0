"""Generate `link.json`: what a node sends on its links, and when (SPEC.md 5.2, 6, 18).

The expected messages and times are written out here, not computed. `tests/vectors/fixtures/link_scene.py` describes the
nodes and logs.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace

from keys.signing import Signature
from protocol.entry import EntryId, NetworkId, entry_id, open_row
from protocol.frame import History
from protocol.message import Ack, Digest, Fork, Have, Ids, NodeCall, Ping, Pong, Probe, Routes, Want
from tests.vectors.fixtures.link_scene import (
    ANY,
    Scene,
    digest,
    entry,
    head,
    hello,
    make_bare_run,
    make_branch_run,
    make_shared_fields,
    run,
)
from tests.vectors.fixtures.vector_cast import NETWORK, T0, Case, filler

_X, _Y = head("x", 1).key, head("y", 1).key


def _make_admission_cases() -> Iterator[Case]:
    """Yield cases about which runs a node stores, sets aside or refuses, as in the example of SPEC.md 5.2.

    A refusal shows only when the sixteenth ends the link, so a frame is sent 16 times.
    """
    offers = {
        "a run after a gap is set aside": (run("z", 6, 8), 5),
        "entries after a cutoff are set aside": (run("z", 3, 10), 8),
        "a shortened run ends on a signature that holds": (make_branch_run("z", 3, 7, 10, spoilt=True), 7),
        "another entry at a held seq proves a fork": (make_branch_run("z", 4, 4, 5), 4),
    }
    for name, (offered, counts) in offers.items():
        yield Scene(name).link("B").pushes("B", offered, 16).never("B", "bye").case(z=counts)
    scene = Scene("a run without standing is set aside, and the next is stored").link("B")
    yield scene.pushes("B", [run("u", 0, 1), run("x", 3, 4)], 16).never("B", "bye").case(u=0, x=4)
    scene = Scene("a bad last signature refuses the whole frame").link("B")
    yield (
        scene.pushes("B", [run("x", 3, 4), make_branch_run("z", 3, 9, 10, spoilt=True)], 16)
        .gets("B", "bye", 2)
        .case(x=3, z=5)
    )
    scene = Scene("a run that is dated before the held entry that it extends is refused").link("B")
    yield scene.pushes("B", make_branch_run("x", 3, 3, 4, at_ms=T0), 16).gets("B", "bye", 2).case(x=3)
    scene = Scene("another entry proves a fork however it is dated").link("BC")
    yield scene.pushes("B", make_branch_run("x", 2, 2, 3, at_ms=T0)).gets("C", "fork").case(x=2)
    scene = Scene("a run whose prev differs is set aside, and a probe follows").link("B")
    yield scene.pushes("B", make_branch_run("x", 3, 1, 4)).gets("B", "probe").never("B", "bye fork").case(x=3)
    scene = Scene("a run that is sent does not end on a bad signature").link("B")
    scene.pushes("B", make_branch_run("x", 3, 3, 5, spoilt=True)).at(1).link("C").sends("C", Want(((_X, 0, 4),)))
    yield scene.gets("C", "frame").gets("C", "frame", count=0, says=[["x", 0, 4]]).case(x=5)


def _make_opening_cases() -> Iterator[Case]:
    """Yield cases about hello, digests and the start of a reconciliation."""
    scene = Scene("equal digests: nothing follows hello").link("B")
    yield scene.gets("B", "hello", says=2).never("B", "ranges digest same", 59).case()
    scene = Scene("digests differ: the smaller key opens a reconciliation").link("AB", same=False)
    yield scene.gets("B", "ranges").never("A", "ranges").case()
    scene = Scene("a digest is answered with same, or with ranges").link("A").sends("A", Digest(digest()))
    yield scene.gets("A", "same").at(1).sends("A", Digest(bytes(32))).gets("A", "ranges").never("A", "same").case()
    scene = Scene("messages before hello are dropped without blame").opens("B").sends("B", Ping(1), 20)
    yield (
        scene.never("B", "pong bye", 0.9).at(1).sends("B", hello(digest())).sends("B", Ping(1)).gets("B", "pong").case()
    )
    scene = Scene("a second hello is taken like the first").link("B").at(1).sends("B", hello(filler("another digest")))
    yield scene.gets("B", "ranges").never("B", "bye").case()
    scene = Scene("a peer that differs is sent a digest about every 30 seconds").link("A", "ping", same=False)
    yield scene.keep_alive("A", 600).never("A", "digest", 22).gets("A", "digest", 600, (16, 26)).case()
    scene = Scene("a peer that held the same is asked after 1 minute, then 2, 4 and up to 60").link("B")
    scene.never("B", "digest", 59).at(60).gets("B", "digest", 38).at(99).never("B", "digest", 80)
    yield scene.at(0).gets("B", "digest", 3700, 5).gets("B", "digest", 11_400, 8).case()
    scene = Scene("a peer that held the same is asked again when something changes").link("B")
    yield scene.at(1200).writes(run("x", 3, 4)).gets("B", "digest", 38).case()
    scene = Scene("a digest follows the first entries that were asked for, once").link("A", "ping", same=False)
    scene.sends("A", Have((head("x", 4),))).at(1).pushes("A", run("x", 3, 4)).gets("A", "digest")
    yield scene.at(2).sends("A", Have((head("x", 5),))).pushes("A", run("x", 4, 5)).never("A", "digest").case()
    scene = Scene("unknown messages and extra items are skipped").link("B")
    scene.sends("B", ["later", 1], 20).sends("B", ["ping", 7, "more"]).gets("B", "pong", says=7).never("B", "bye")
    yield scene.case()


def _make_health_cases() -> Iterator[Case]:
    """Yield cases in which a node reports its health in hello."""
    scene = Scene("hello is sent again when the words of health change").link("B")
    words = ["unwell-clock", "unwell-disk"]
    scene.at(1).set_unhealthy("clock", "disk").gets("B", "words", says=words)
    scene.at(2).set_unhealthy("clock", "disk").never("B", "hello", 0.9).link("D").gets("D", "words", says=words)
    yield scene.at(3).set_unhealthy().gets("B", "words", says=[]).case()
    scene = Scene("hello has the word crowded while the disk has no room").link("B")
    scene.at(1).has_room(room=False).pushes("B", run("x", 3, 4)).gets("B", "words", says=["crowded"])
    yield scene.at(2).has_room(room=True).gets("B", "words", says=[]).case()


def _make_want_cases() -> Iterator[Case]:
    scene = Scene("a longer log is wanted from one peer at a time").link("BC")
    scene.sends("B", Have((head("x", 5),))).sends("C", Have((head("x", 5),)))
    yield scene.gets("B", "want", says=[["x", 3, 5]]).never("C", "want").case()
    scene = Scene("wants: who certifies first, then the shortest, and no key without standing").link("B")
    heads = (head("x", 9), head("y", 2), head("u", 1), replace(head("mia", 1), size=99))
    yield scene.sends("B", Have(heads)).gets("B", "want", says=[["mia", 12, 99], ["y", 0, 2], ["x", 3, 9]]).case()
    longer = Have((head("x", 5),))
    scene = Scene("a want is given up after 10 seconds in which nothing arrives").link("BC").sends("B", longer)
    scene.never("BC", "digest", 9.9).at(10).gets("BC", "digest", 1)
    yield scene.at(9).sends("C", longer).never("C", "want", 1).at(12).sends("C", longer).gets("C", "want").case()
    scene = Scene("parts of a message keep a want open, beside other links for 310 seconds").link("BC")
    scene.sends("B", longer).trickles("B", 400).at(300).sends("C", longer).never("C", "want")
    yield scene.at(325).sends("C", longer).gets("C", "want").case()
    scene = Scene("parts of a message keep a want open on the only link").link("B").sends("B", longer)
    yield scene.trickles("B", 400).at(390).sends("B", longer).never("B", "want").case()
    scene = Scene("a want is answered with as much as is held").link("B").sends("B", Want(((_X, 1, 9),)))
    scene.gets("B", "frame", says=[["x", 1, 3]]).at(1).sends("B", Want(((_X, 0, 2),)))
    yield scene.gets("B", "frame", says=[["x", 0, 2]]).case()
    scene = Scene("a push past the end is followed by a want").link("BC").pushes("B", run("x", 5, 6))
    yield scene.gets("B", "want").never("C", "want").case(x=3)


def _make_ack_cases() -> Iterator[Case]:
    scene = Scene("frames are acknowledged within 2 seconds, also if set aside or refused").link("B")
    scene.pushes("B", run("x", 3, 4)).gets("B", "ack", 2.1, says=1)
    scene.at(3).pushes("B", run("u", 0, 1)).gets("B", "ack", 2.1, says=2)
    yield scene.at(6).pushes("B", b"\x00\x90").gets("B", "ack", 2.1, says=3).case()
    scene = Scene("64 KiB of frames are acknowledged at once").link("B").pushes("B", run("y", 0, 1), 8)
    yield scene.gets("B", "ack", 0.3, says=8).case()
    scene = Scene("nothing is acknowledged or passed on before it is on disk").link("BC").stalls()
    yield scene.pushes("B", run("x", 3, 4)).never("BC", "ack frame have", 20).case()
    repeated_want = Want(((_Y, 0, 1),))  # Each answer is a frame of 8.3 KB.
    scene = Scene("no frame is sent while 4 MiB are unacknowledged").link("B", "ping").writes(run("y", 0, 1))
    scene.sends("B", repeated_want, 600, 0.01).gets("B", "frame", 7, (495, 512)).at(7).never("B", "frame", 1.9)
    yield scene.at(9).sends("B", Ack(100)).gets("B", "frame").case()
    scene = Scene("a frame that is unacknowledged for 30 seconds is lost").link("B", "ping").writes(run("y", 0, 1))
    scene.sends("B", repeated_want, 600, 0.01).keep_alive("B", 40).at(7).never("B", "frame", 22.9)
    yield scene.at(30).gets("B", "frame", 6).case()


def _make_missing_body_cases() -> Iterator[Case]:
    scene = Scene("a missing body is wanted from another peer first").link("BC").pushes("B", make_bare_run("x", 3))
    scene.gets("C", "want", 5, says=[["x", 3, 4]]).never("B", "want", 5)
    yield scene.at(6).pushes("C", run("x", 3, 4)).never("BC", "want", 200).case(x=4)
    scene = (
        Scene("a missing body is wanted again after 1 minute, then 2 and 4")
        .link("B")
        .pushes("B", make_bare_run("x", 3))
    )
    scene.never("B", "want", 59).at(60).gets("B", "want", 5).at(66).never("B", "want", 113).at(180).gets(
        "B", "want", 10
    )
    yield scene.at(191).never("B", "want", 228).at(420).gets("B", "want", 15).case()
    scene = Scene("a late body goes to the peers that got the bare row").link("BC").pushes("B", make_bare_run("x", 3))
    scene.at(2).sends("C", Want(((_X, 3, 4),))).at(3).pushes("B", run("x", 3, 4))
    yield scene.gets("C", "frame", 1, says=[["x", 3, 4]]).case()
    scene = Scene("a run has its bare rows too").link("B").pushes("B", make_bare_run("x", 3))
    yield scene.at(2).sends("B", Want(((_X, 0, 4),))).gets("B", "frame", says=[["x", 0, 4]]).case()


def _make_fork_cases() -> Iterator[Case]:
    unknown_id = EntryId(filler("another id"))
    scene = Scene("another id at a held seq: probe, want, and the proof on every link").link("BC")
    scene.sends("B", Have((replace(head("x", 3), id=unknown_id),))).gets("B", "probe")
    scene.at(1).sends("B", Ids(_X, ((0, entry("x", 0).id), (1, unknown_id), (2, unknown_id))))
    scene.gets("B", "want", says=[["x", 1, 129]]).at(2).pushes("B", make_branch_run("x", 1, 1, 3)).gets("C", "fork")
    yield scene.at(4).link("D").sends("D", Have((head("x", 3),))).gets("D", "fork").case(x=1)
    branch = make_branch_run("x", 1, 1, 2)
    sides = sorted((entry("x", 1), open_row(branch.rows[0], branch.place)), key=lambda side: side.id)
    first, second = ((side.header, side.signature) for side in sides)
    scene = Scene("a proof that comes is stored, and sent on").link("BC").sends("B", Fork(first, second, (), ()))
    yield scene.gets("C", "fork").at(1).sends("B", Fork(first, second, (), ())).never("C", "fork").case(x=1)
    scene = Scene("a proof whose ids descend is not sent on").link("BC")
    yield scene.sends("B", Fork(second, first, (), ())).never("C", "fork").case(x=3)
    forgeries = [(second[0], Signature(filler(f"forged {number}") * 2)) for number in range(64)]
    forgeries.sort(key=lambda side: entry_id(*side))
    for side, fork in (("first", Fork(forgeries[0], first, (), ())), ("second", Fork(first, forgeries[-1], (), ()))):
        assert entry_id(*fork.first) < entry_id(*fork.second), "or it would be refused before any signature is checked"
        scene = Scene(f"a proof whose {side} signature does not hold is not sent on").link("BC")
        yield scene.sends("B", fork).never("C", "fork").case(x=3)
    scene = (
        Scene("a peer that knows only a later fork is sent the proof").link("B").pushes("B", branch).at(1).link("CD")
    )
    scene.sends("C", Have((replace(head("x", 2), forked=True),))).sends(
        "D", Have((replace(head("x", 1), forked=True),))
    )
    yield scene.gets("C", "fork").never("D", "fork").case(x=1)
    scene = Scene("a probe is answered with the ids that are held").link("B").sends("B", Probe(_X, (0, 2, 3)))
    yield scene.gets("B", "ids", says=[0, 2]).case()


def _make_keepalive_cases() -> Iterator[Case]:
    scene = Scene("an answer is due: ping after 10 seconds, the end after 30").link("B", "").keep_alive("B", 20)
    scene.at(22).writes(run("x", 3, 4)).never("B", "ping", 9.9).at(32).gets("B", "ping", 5)
    yield scene.at(0).never("B", "end", 51.9).at(52).gets("B", "end", 5).at(58).link("B").gets("B", "hello").case()
    for side, inbound, idle_s in (("dialled", False, 240), ("accepted", True, 300)):
        scene = Scene(f"the side that {side} a link pings after {idle_s} seconds of silence").link("B", inbound=inbound)
        scene.at(11).gets("B", "ping", 1800, (3, ANY), silence=(idle_s, idle_s + 5))
        yield scene.gets("B", "ping", 1800, 0, silence=(0, idle_s - 0.1)).never("B", "end", 1800).case()
    scene = Scene("parts of a message are a sign of life, and the last ack is repeated").link("B", "")
    scene.pushes("B", run("x", 3, 4)).at(3).trickles("B", 90).never("B", "end", 90)
    yield scene.at(20).gets("B", "ack", 30, (3, 7), says=1).case()
    scene = Scene("a ping tells the clock within 10 seconds, and then every hour").link("B").keep_alive("B", 3700)
    yield scene.gets("B", "ping", 10).at(11).never("B", "ping", 3500).at(3590).gets("B", "ping", 30).case()
    scene = Scene("a ping tells the clock every 5 minutes while answers are due").link("B", "ping")
    scene.sends("B", Want(((_X, 0, 1),)), 200, 2).at(11).never("B", "ping", 288)
    yield scene.at(300).gets("B", "ping", 15).case()
    scene = Scene("a node replies with its own clock to the first, and to one that moved by over an hour").link("B")
    for seconds, clock_ms, pings in ((1, 999_999, 0), (2, T0, 1), (3, T0 + 3_500_000, 0), (4, T0 + 7_200_000, 1)):
        scene.at(seconds).sends("B", Ping(clock_ms)).gets("B", "pong", says=clock_ms).gets("B", "ping", count=pings)
    yield scene.case()


def _make_ban_cases() -> Iterator[Case]:
    scene = Scene("the 16th refusal bans for ten minutes").link("B").sends("B", ["ping", "no number"], 14)
    scene.at(40).pushes("B", b"\x00\x90").at(0).never("B", "bye", 49).at(50).sends("B", ["ack", -1])
    scene.gets("B", "bye").gets("B", "end").at(645).opens("B").never("B", "hello", 1).gets("B", "end")
    yield scene.at(651).link("B").gets("B", "hello").never("B", "end").case()
    scene = Scene("refusals are counted for each link").link("B").sends("B", ["ack", -1], 15).at(1).leaves("B")
    yield scene.at(2).link("B").sends("B", ["ack", -1], 15).never("B", "bye").case()
    later: list[object] = ["hello", 3, NETWORK, digest(), 0, {"can": [], "program": "a peer"}]
    for name, message in (("network", hello(digest(), network=NetworkId(bytes(32)))), ("version", later)):
        scene = Scene(f"a hello of another {name} bans at once").opens("B").sends("B", message).gets("B", "bye")
        yield scene.at(590).opens("B").never("B", "hello", 1).case()


def _make_overspending_case(
    name: str, limit: int, spend: Callable[[Scene, int], object], scene: Scene | None = None
) -> Case:
    """Return a case in which a peer spends 99% of a budget, and 45 seconds later 101%, which ends the link.

    `spend(scene, n)` adds n uses of the budget, and `limit` is how many uses fit into it.
    """
    scene = scene or Scene("")
    scene.name = f"budget: {name}"
    below_limit = limit * 99 // 100
    above_limit = (limit * 101 + 99) // 100  # Rounded up.
    scene.link("B").at(1)
    spend(scene, below_limit)
    scene.never("B", "bye end", 44).at(46)
    spend(scene, above_limit)
    return scene.gets("B", "bye", 2).gets("B", "end", 2).case()


def _make_budget_cases() -> Iterator[Case]:
    """Yield cases for each limit on what a peer may send."""
    yield _make_overspending_case("messages", 60_000, lambda scene, times: scene.sends("B", Pong(0), times))
    yield _make_overspending_case("requests", 6000, lambda scene, times: scene.sends("B", Probe(_Y, (0,)), times))
    yield _make_overspending_case(
        "unknown bytes", 4087, lambda scene, times: scene.sends("B", ["later", bytes(4095)], times)
    )
    yield _make_overspending_case(
        "runs that came too early", 8192, lambda scene, times: scene.pushes("B", run("x", 5, 6), times)
    )
    at_cutoff = Scene("").writes(run("z", 5, 8))
    yield _make_overspending_case(
        "runs beyond a cutoff", 2048, lambda scene, times: scene.pushes("B", run("z", 8, 9), times), at_cutoff
    )
    already_stored = Scene("").writes(run("x", 3, 50))
    yield _make_overspending_case(
        "entries held already", 6000, lambda scene, times: scene.pushes("B", run("x", 0, 50), times), already_stored
    )
    scene = Scene("budget: digest, want and probe share one, which restarts after 30 seconds").link("B")
    for seconds, times in ((1, 1900), (41, 1900), (81, 2020)):
        for message in (Digest(digest()), Want(((_Y, 0, 1),)), Probe(_Y, (0,))):
            scene.at(seconds).sends("B", message, times)
    yield scene.gets("B", "bye").at(0).never("B", "bye", 80).case()
    scene = Scene("budget: routes and calls are requests too").link("B").at(1).sends("B", Routes(1), 2970)
    scene.sends("B", NodeCall("later", _X, _Y), 2970).never("B", "bye", 0.9)
    yield scene.at(2).sends("B", Routes(1), 120).gets("B", "bye").case()
    for name, frame, limit in (("frames", run("x", 3, 4), 4096), ("bytes", run("y", 0, 1), 2010)):
        scene = Scene(f"budget: {name} that wait for the disk").link("B").stalls().pushes("B", frame, limit - 10)
        yield scene.never("B", "bye", 0.9).at(1).pushes("B", frame, 30).gets("B", "bye").case()
    scene = Scene("budget: runs of another branch, while the endorsed one is not held").link("B")
    scene.pushes("B", make_branch_run("z", 4, 4, 5)).at(1).pushes("B", make_branch_run("z", 4, 4, 6), 16).never(
        "B", "bye", 0.9
    )
    yield scene.at(2).pushes("B", make_branch_run("z", 4, 4, 6)).gets("B", "bye").case()
    scene = Scene("the first run beyond a cutoff is answered with a digest").link("B").pushes("B", run("z", 5, 10))
    yield scene.gets("B", "digest").at(1).pushes("B", run("z", 8, 9)).never("B", "digest").case()


def _make_gossip_cases() -> Iterator[Case]:
    """Yield cases about which peers are pushed a new entry, and which only get an announcement."""
    scene = Scene("what is written here is pushed to all").link("BCDEF").writes(run("x", 3, 4))
    yield scene.gets("BCDEF", "frame", count=5, says=[["x", 3, 4]]).never("BCDEF", "have").case()
    scene = Scene("what was pushed goes on to two eager peers, and is announced to the rest").link("CDEFB")
    scene.pushes("B", run("x", 3, 4)).gets("CDEF", "frame", 3, (1, 2)).never("B", "frame have")
    yield scene.never("CDEF", "have", 0.49).gets("CDEF", "have", 1, (2, 3), says=[["x", 4]]).case()
    scene = Scene("what was wanted is only announced, to four peers at a time").link("BCDEFG")
    scene.sends("B", Have((head("x", 4),))).pushes("B", run("x", 3, 4)).never("BCDEFG", "frame")
    yield scene.gets("CDEFG", "have", 0.7, 4).gets("CDEFG", "have", 3, 5).never("B", "have").case()
    scene = Scene("a peer that announced an entry is not sent it").link("BC").sends("C", Have((head("x", 4),)))
    yield scene.pushes("B", run("x", 3, 4)).never("C", "frame have").case()

    scene = Scene("the example: of two that push a log, the second is told so").link("BC")
    scene.at(1).pushes("B", run("x", 3, 4)).at(2).pushes("C", run("x", 3, 4)).gets("C", "have", says=[["x", 4]])
    scene.never("B", "have").at(3).pushes("B", run("x", 4, 5)).never("C", "frame", 1).gets("C", "have", 1.9)
    yield scene.at(5).leaves("B").sends("C", Have((head("x", 6),))).gets("C", "want", says=[["x", 5, 6]]).case()
    scene = Scene("the first pusher keeps a log when another was faster once").link("BC").pushes("B", run("x", 3, 4))
    scene.at(1).pushes("C", run("x", 4, 5)).at(2).pushes("B", run("x", 4, 5))
    yield scene.gets("C", "have", says=[["x", 5]]).never("B", "have").case()
    scene = Scene("an announced entry has a second to come from its pusher").link("BC").pushes("B", run("x", 3, 4))
    scene.at(1).sends("C", Have((head("x", 5),))).never("C", "want", 1.9).at(1.5).pushes("B", run("x", 4, 5))
    yield scene.at(3).sends("C", Have((head("x", 6),))).never("C", "want", 0.99).at(4).gets("C", "want").case()
    scene = Scene("have for what was sent stops pushes, and a want starts them again").link("B").writes(run("x", 3, 4))
    scene.at(1).sends("B", Have((head("x", 4),))).at(2).writes(run("x", 4, 5)).never("B", "frame", 1.9)
    scene.gets("B", "have", 1, says=[["x", 5]]).at(4).sends("B", Want(((_X, 4, 5),))).at(5).writes(run("x", 5, 6))
    yield scene.gets("B", "frame", says=[["x", 5, 6]]).case()


def _make_compression_cases() -> Iterator[Case]:
    """Yield cases of frames that are compressed with the link's history."""
    sender = History()
    frames = [sender.encode([run("x", seq, seq + 1)])[0] for seq in (3, 4, 5)]
    scene = Scene("frames that are compressed with the link's history").link("B")
    for frame in frames:
        scene.pushes("B", frame)
    yield scene.gets("B", "ack", 2.1, says=3).case(x=6)
    scene = Scene("a frame with another print is passed over, until the sender starts over").link("B")
    scene.pushes("B", frames[0]).at(3).pushes("B", frames[2], 16).never("B", "ack bye", 2.9)
    sender = History()
    for seq in (4, 5):
        scene.at(6).pushes("B", sender.encode([run("x", seq, seq + 1)])[0])
    yield scene.gets("B", "ack", 2.1, says=19).case(x=6)


def _make_route_cases() -> Iterator[Case]:
    scene = Scene("the first routes name all that are reached").fleet("BCD")
    yield scene.gets("B", "routes", 2.1, says=[3, {"C": 1, "D": 1}]).case()
    scene = Scene("later routes name what changed, one hop further than the nearest peer says, up to 6").fleet("BCD")
    scene.at(3).routes("B", E=1, F=5, G=6).at(4).routes("C", E=3).at(3).never("D", "routes", 1.9)
    scene.gets("D", "routes", 2.1, says=[3, {"E": 2, "F": 6}])
    scene.at(6).routes("B", E=0).gets("D", "routes", 2.1, says=[3, {"E": 4}])
    yield scene.at(9).leaves("C").gets("D", "routes", 2.1, says=[2, {"C": 0, "E": 0}]).case()
    scene = Scene("a peer's own word is not told back to it").fleet("BC")
    scene.at(3).routes("B", E=1).never("B", "routes", 2.9).gets("C", "routes", 2.1, says=[2, {"E": 2}])
    scene.at(6).routes("C", E=3).gets("B", "routes", 2.1, says=[2, {"E": 4}]).never("C", "routes", 2.9)
    yield scene.at(9).routes("B", E=0).gets("C", "routes", 2.1, says=[2, {"E": 0}]).case()
    scene = Scene("a metered node's routes name nobody").fleet("BC", metered="N")
    yield scene.gets("B", "routes", 2.1, says=[2, {}]).case()
    scene = Scene("a metered peer is told 6 hops, and after four messages every 5 minutes").fleet("BC", metered="C")
    scene.gets("C", "routes", 2.1, says=[2, {"B": 6}])
    for turn, node in enumerate("DEFG", 1):
        scene.at(3 * turn).routes("B", **{node: 1})
    yield scene.at(0).gets("C", "routes", 299, 4).at(300).gets("C", "routes", 15, says=[2, {"G": 6}]).case()


def make_link_vectors() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `link.json` (SPEC.md 5.2, 6, 18)."""
    about = (
        "SPEC.md 5.2, 6, 18. Node N holds the first case's bundle `hex`; its `keys` give the names. Its clock starts at"
        " the charter's founded_ms, and its disk and links take no time. `events` happen `at` ms, so many `times`"
        " `every` ms; at one time in their order, and before N's timers. The link of a `peer` `opens`"
        " (`inbound`: the peer dialled; it `answers` ping with pong, digest with same, frame with ack, where listed) or"
        " `ends`; the peer sends a `message`, a `frame` under its next number, or a `part` of a message; somebody at N"
        " does a `write` of a frame's entries; N's disk `stalls` for good. Each row of `expect`: from `ms` to `ms`, N"
        " sends from `count` to `count` messages of that `name` (`end`: it closes the link) `to` these peers together."
        " With `silence`, only those count that follow the peer's last message by so many ms; with `says`, those that"
        " say: hello its version, frame and want [log, first, end] of each, have [log, size] of each, ids its seqs,"
        " ack and pong their number. `counts`: the sizes of logs in the end. `zstd`: the case needs it."
        " From an event `fleet` on, N knows these nodes, and that those in `metered` are metered; routes say"
        " [links, {node: hops}]. From an event `unwell` on, these parts of N need somebody; from `room` on, its"
        " disk has room for what peers send, or none. Each hello also counts as a message `words`, which says those of"
        " its words that are `crowded` or begin with `unwell-`. A ping whose number is only a count is not counted."
    )
    groups = (
        _make_opening_cases,
        _make_admission_cases,
        _make_want_cases,
        _make_ack_cases,
        _make_missing_body_cases,
        _make_fork_cases,
        _make_keepalive_cases,
        _make_ban_cases,
        _make_budget_cases,
        _make_gossip_cases,
        _make_compression_cases,
        _make_route_cases,
        _make_health_cases,
    )
    first, *rest = (case for make_cases in groups for case in make_cases())
    return about, [first | make_shared_fields(), *rest], []
