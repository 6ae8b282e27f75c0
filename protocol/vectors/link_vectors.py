"""What a node sends on its links, and when (SPEC.md 5.2, 6, 18), for `link.json`.

The expected messages and times are written out here; no code computes them. `link_scene.py` has the cast.
"""

from collections.abc import Callable, Iterator
from dataclasses import replace

from protocol.entry import EntryId, NetworkId, open_row
from protocol.frame import History
from protocol.message import Ack, Digest, Fork, Have, Ids, NodeCall, Ping, Pong, Probe, Routes, Want
from protocol.vectors.link_scene import ANY, Scene, bare, cast, digest, entry, head, hello, other, run
from protocol.vectors.vector_cast import NETWORK, T0, Case, filler

_X, _Y = head("x", 1).key, head("y", 1).key


def _admission() -> Iterator[Case]:
    """The example of SPEC.md 5.2. Sixteen refusals end a link, so the frame comes so often."""
    offers = {
        "a run after a gap is set aside": (run("z", 6, 8), 5),
        "entries after a cutoff are set aside": (run("z", 3, 10), 8),
        "a shortened run ends on a signature that holds": (other("z", 3, 7, 10, spoilt=True), 7),
        "another entry at a held seq proves a fork": (other("z", 4, 4, 5), 4),
    }
    for name, (offered, counts) in offers.items():
        yield Scene(name).link("B").pushes("B", offered, 16).never("B", "bye").case(z=counts)
    one = Scene("a run without standing is set aside, and the next is stored").link("B")
    yield one.pushes("B", [run("u", 0, 1), run("x", 3, 4)], 16).never("B", "bye").case(u=0, x=4)
    one = Scene("a bad last signature refuses the whole frame").link("B")
    yield one.pushes("B", [run("x", 3, 4), other("z", 3, 9, 10, spoilt=True)], 16).gets("B", "bye", 2).case(x=3, z=5)
    one = Scene("a run that is dated before the held entry that it extends is refused").link("B")
    yield one.pushes("B", other("x", 3, 3, 4, at_ms=T0), 16).gets("B", "bye", 2).case(x=3)
    one = Scene("another entry proves a fork however it is dated").link("BC")
    yield one.pushes("B", other("x", 2, 2, 3, at_ms=T0)).gets("C", "fork").case(x=2)
    one = Scene("a run whose prev differs is set aside, and a probe follows").link("B")
    yield one.pushes("B", other("x", 3, 1, 4)).gets("B", "probe").never("B", "bye fork").case(x=3)
    one = Scene("a run that is sent does not end on a bad signature").link("B")
    one.pushes("B", other("x", 3, 3, 5, spoilt=True)).at(1).link("C").sends("C", Want(((_X, 0, 4),)))
    yield one.gets("C", "frame").gets("C", "frame", count=0, says=[["x", 0, 4]]).case(x=5)


def _opening() -> Iterator[Case]:
    one = Scene("equal digests: nothing follows hello").link("B").link("C", version=1)
    yield one.gets("B", "hello", says=2).gets("C", "hello", says=1).never("BC", "ranges digest same", 59).case()
    one = Scene("digests differ: the smaller key opens a reconciliation").link("AB", same=False)
    yield one.gets("B", "ranges").never("A", "ranges").case()
    one = Scene("a digest is answered with same, or with ranges").link("A").sends("A", Digest(digest()))
    yield one.gets("A", "same").at(1).sends("A", Digest(bytes(32))).gets("A", "ranges").never("A", "same").case()
    one = Scene("messages before hello are dropped without blame").opens("B").sends("B", Ping(1), 20)
    yield one.never("B", "pong bye", 0.9).at(1).sends("B", hello(digest())).sends("B", Ping(1)).gets("B", "pong").case()
    one = Scene("a second hello is taken like the first").link("B").at(1).sends("B", hello(filler("another digest")))
    yield one.gets("B", "ranges").never("B", "bye").case()
    one = Scene("a peer that differs is sent a digest about every 30 seconds").link("A", "ping", same=False)
    yield one.lives("A", 600).never("A", "digest", 22).gets("A", "digest", 600, (16, 26)).case()
    one = Scene("a peer that held the same is asked after 1 minute, then 2, 4 and up to 60").link("B")
    one.never("B", "digest", 59).at(60).gets("B", "digest", 38).at(99).never("B", "digest", 80)
    yield one.at(0).gets("B", "digest", 3700, 5).gets("B", "digest", 11_400, 8).case()
    one = Scene("a peer that held the same is asked again when something changes").link("B")
    yield one.at(1200).writes(run("x", 3, 4)).gets("B", "digest", 38).case()
    one = Scene("a digest follows the first entries that were asked for, once").link("A", "ping", same=False)
    one.sends("A", Have((head("x", 4),))).at(1).pushes("A", run("x", 3, 4)).gets("A", "digest")
    yield one.at(2).sends("A", Have((head("x", 5),))).pushes("A", run("x", 4, 5)).never("A", "digest").case()
    one = Scene("unknown messages and extra items are skipped on version 2 only").link("B").link("C", version=1)
    one.sends("B", ["later", 1], 20).sends("B", ["ping", 7, "more"]).gets("B", "pong", says=7).never("B", "bye")
    yield one.sends("C", ["later", 1], 16).gets("C", "bye").case()


def _words() -> Iterator[Case]:
    one = Scene("hello is sent again when the words of health change, on version 2").link("B").link("C", version=1)
    words = ["unwell-clock", "unwell-disk"]
    one.at(1).ails("clock", "disk").gets("B", "words", says=words).never("C", "hello")
    one.at(2).ails("clock", "disk").never("B", "hello", 0.9).link("D").gets("D", "words", says=words)
    yield one.at(3).ails().gets("B", "words", says=[]).case()
    one = Scene("hello has the word crowded while the disk has no room").link("B")
    one.at(1).has_room(room=False).pushes("B", run("x", 3, 4)).gets("B", "words", says=["crowded"])
    yield one.at(2).has_room(room=True).gets("B", "words", says=[]).case()


def _wants() -> Iterator[Case]:
    one = Scene("a longer log is wanted from one peer at a time").link("BC")
    one.sends("B", Have((head("x", 5),))).sends("C", Have((head("x", 5),)))
    yield one.gets("B", "want", says=[["x", 3, 5]]).never("C", "want").case()
    one = Scene("wants: who certifies first, then the shortest, and no key without standing").link("B")
    heads = (head("x", 9), head("y", 2), head("u", 1), replace(head("mia", 1), size=99))
    yield one.sends("B", Have(heads)).gets("B", "want", says=[["mia", 12, 99], ["y", 0, 2], ["x", 3, 9]]).case()
    longer = Have((head("x", 5),))
    one = Scene("a want is given up after 10 seconds in which nothing arrives").link("BC").sends("B", longer)
    one.never("BC", "digest", 9.9).at(10).gets("BC", "digest", 1)
    yield one.at(9).sends("C", longer).never("C", "want", 1).at(12).sends("C", longer).gets("C", "want").case()
    one = Scene("parts of a message keep a want open, beside other links for 310 seconds").link("BC")
    one.sends("B", longer).trickles("B", 400).at(300).sends("C", longer).never("C", "want")
    yield one.at(325).sends("C", longer).gets("C", "want").case()
    one = Scene("parts of a message keep a want open on the only link").link("B").sends("B", longer)
    yield one.trickles("B", 400).at(390).sends("B", longer).never("B", "want").case()
    one = Scene("a want is answered with as much as is held").link("B").sends("B", Want(((_X, 1, 9),)))
    one.gets("B", "frame", says=[["x", 1, 3]]).at(1).sends("B", Want(((_X, 0, 2),)))
    yield one.gets("B", "frame", says=[["x", 0, 2]]).case()
    one = Scene("a push past the end is followed by a want").link("BC").pushes("B", run("x", 5, 6))
    yield one.gets("B", "want").never("C", "want").case(x=3)


def _acks() -> Iterator[Case]:
    one = Scene("frames are acknowledged within 2 seconds, also if set aside or refused").link("B")
    one.pushes("B", run("x", 3, 4)).gets("B", "ack", 2.1, says=1)
    one.at(3).pushes("B", run("u", 0, 1)).gets("B", "ack", 2.1, says=2)
    yield one.at(6).pushes("B", b"\x00\x90").gets("B", "ack", 2.1, says=3).case()
    one = Scene("64 KiB of frames are acknowledged at once").link("B").pushes("B", run("y", 0, 1), 8)
    yield one.gets("B", "ack", 0.3, says=8).case()
    one = Scene("nothing is acknowledged or passed on before it is on disk").link("BC").stalls()
    yield one.pushes("B", run("x", 3, 4)).never("BC", "ack frame have", 20).case()
    again = Want(((_Y, 0, 1),))  # a frame of 8.3 KB each time
    one = Scene("no frame is sent while 4 MiB are unacknowledged").link("B", "ping").writes(run("y", 0, 1))
    one.sends("B", again, 600, 0.01).gets("B", "frame", 7, (495, 512)).at(7).never("B", "frame", 1.9)
    yield one.at(9).sends("B", Ack(100)).gets("B", "frame").case()
    one = Scene("a frame that is unacknowledged for 30 seconds is lost").link("B", "ping").writes(run("y", 0, 1))
    one.sends("B", again, 600, 0.01).lives("B", 40).at(7).never("B", "frame", 22.9)
    yield one.at(30).gets("B", "frame", 6).case()


def _bodies() -> Iterator[Case]:
    one = Scene("a missing body is wanted from another peer first").link("BC").pushes("B", bare("x", 3))
    one.gets("C", "want", 5, says=[["x", 3, 4]]).never("B", "want", 5)
    yield one.at(6).pushes("C", run("x", 3, 4)).never("BC", "want", 200).case(x=4)
    one = Scene("a missing body is wanted again after 1 minute, then 2 and 4").link("B").pushes("B", bare("x", 3))
    one.never("B", "want", 59).at(60).gets("B", "want", 5).at(66).never("B", "want", 113).at(180).gets("B", "want", 10)
    yield one.at(191).never("B", "want", 228).at(420).gets("B", "want", 15).case()
    one = Scene("a late body goes to the peers that got the bare row").link("BC").pushes("B", bare("x", 3))
    one.at(2).sends("C", Want(((_X, 3, 4),))).at(3).pushes("B", run("x", 3, 4))
    yield one.gets("C", "frame", 1, says=[["x", 3, 4]]).case()
    one = Scene("on version 1 a run ends before a bare row").link("B").link("C", version=1).pushes("B", bare("x", 3))
    for peer, end in (("B", 4), ("C", 3)):
        one.at(2).sends(peer, Want(((_X, 0, 4),))).gets(peer, "frame", says=[["x", 0, end]])
    yield one.case()


def _forks() -> Iterator[Case]:
    strange = EntryId(filler("another id"))
    one = Scene("another id at a held seq: probe, want, and the proof on every link").link("BC")
    one.sends("B", Have((replace(head("x", 3), id=strange),))).gets("B", "probe")
    one.at(1).sends("B", Ids(_X, ((0, entry("x", 0).id), (1, strange), (2, strange))))
    one.gets("B", "want", says=[["x", 1, 129]]).at(2).pushes("B", other("x", 1, 1, 3)).gets("C", "fork")
    yield one.at(4).link("D").sends("D", Have((head("x", 3),))).gets("D", "fork").case(x=1)
    branch = other("x", 1, 1, 2)
    sides = sorted((entry("x", 1), open_row(branch.rows[0], branch.place)), key=lambda side: side.id)
    first, second = ((side.header, side.signature) for side in sides)
    one = Scene("a proof that comes is stored, and sent on").link("BC").sends("B", Fork(first, second, (), ()))
    yield one.gets("C", "fork").at(1).sends("B", Fork(first, second, (), ())).never("C", "fork").case(x=1)
    one = Scene("a proof that does not hold is not sent on").link("BC")
    yield one.sends("B", Fork(first, (second[0], first[1]), (), ())).never("C", "fork").case(x=3)
    one = Scene("a peer that knows only a later fork is sent the proof").link("B").pushes("B", branch).at(1).link("CD")
    one.sends("C", Have((replace(head("x", 2), forked=True),))).sends("D", Have((replace(head("x", 1), forked=True),)))
    yield one.gets("C", "fork").never("D", "fork").case(x=1)
    one = Scene("a probe is answered with the ids that are held").link("B").sends("B", Probe(_X, (0, 2, 3)))
    yield one.gets("B", "ids", says=[0, 2]).case()


def _keepalive() -> Iterator[Case]:
    one = Scene("an answer is due: ping after 10 seconds, the end after 30").link("B", "").lives("B", 20)
    one.at(22).writes(run("x", 3, 4)).never("B", "ping", 9.9).at(32).gets("B", "ping", 5)
    yield one.at(0).never("B", "end", 51.9).at(52).gets("B", "end", 5).at(58).link("B").gets("B", "hello").case()
    for side, inbound, rest in (("dialled", False, 240), ("accepted", True, 300)):
        one = Scene(f"the side that {side} a link pings after {rest} seconds of silence").link("B", inbound=inbound)
        one.at(11).gets("B", "ping", 1800, (3, ANY), silence=(rest, rest + 5))
        yield one.gets("B", "ping", 1800, 0, silence=(0, rest - 0.1)).never("B", "end", 1800).case()
    one = Scene("parts of a message are a sign of life, and the last ack is repeated").link("B", "")
    one.pushes("B", run("x", 3, 4)).at(3).trickles("B", 90).never("B", "end", 90)
    yield one.at(20).gets("B", "ack", 30, (3, 7), says=1).case()
    one = Scene("a ping tells the clock within 10 seconds, and then every hour").link("B").lives("B", 3700)
    yield one.gets("B", "ping", 10).at(11).never("B", "ping", 3500).at(3590).gets("B", "ping", 30).case()
    one = Scene("a ping tells the clock every 5 minutes while answers are due").link("B", "")
    one.sends("B", Want(((_X, 0, 1),)), 200, 2).at(11).never("B", "ping", 288)
    yield one.at(300).gets("B", "ping", 15).case()
    one = Scene("a node replies with its own clock to the first, and to one that moved by over an hour").link("B")
    for seconds, said, pings in ((1, 999_999, 0), (2, T0, 1), (3, T0 + 3_500_000, 0), (4, T0 + 7_200_000, 1)):
        one.at(seconds).sends("B", Ping(said)).gets("B", "pong", says=said).gets("B", "ping", count=pings)
    yield one.case()


def _bans() -> Iterator[Case]:
    one = Scene("the 16th refusal bans for ten minutes").link("B").sends("B", ["ping", "no number"], 14)
    one.at(40).pushes("B", b"\x00\x90").at(0).never("B", "bye", 49).at(50).sends("B", ["ack", -1])
    one.gets("B", "bye").gets("B", "end").at(645).opens("B").never("B", "hello", 1).gets("B", "end")
    yield one.at(651).link("B").gets("B", "hello").never("B", "end").case()
    one = Scene("refusals are counted for each link").link("B").sends("B", ["ack", -1], 15).at(1).leaves("B")
    yield one.at(2).link("B").sends("B", ["ack", -1], 15).never("B", "bye").case()
    later: list[object] = ["hello", 3, NETWORK, digest(), 0, {"can": [], "program": "a peer"}]
    for name, said in (("network", hello(digest(), network=NetworkId(bytes(32)))), ("version", later)):
        one = Scene(f"a hello of another {name} bans at once").opens("B").sends("B", said).gets("B", "bye")
        yield one.at(590).opens("B").never("B", "hello", 1).case()


def _budget(name: str, most: int, spend: Callable[[Scene, int], object], one: Scene | None = None) -> Case:
    """A peer spends 99 % of a budget at once, and 45 seconds later 101 %. most: how often `spend` fits."""
    one = one or Scene("")
    one.name = f"budget: {name}"
    spend(one.link("B").at(1), most * 99 // 100)
    spend(one.never("B", "bye end", 44).at(46), -(-most * 101 // 100))
    return one.gets("B", "bye", 2).gets("B", "end", 2).case()


def _budgets() -> Iterator[Case]:
    yield _budget("messages", 60_000, lambda one, times: one.sends("B", Pong(0), times))
    yield _budget("requests", 6000, lambda one, times: one.sends("B", Probe(_Y, (0,)), times))
    yield _budget("unknown bytes", 4087, lambda one, times: one.sends("B", ["later", bytes(4095)], times))
    yield _budget("runs that came too early", 8192, lambda one, times: one.pushes("B", run("x", 5, 6), times))
    beyond = Scene("").writes(run("z", 5, 8))
    yield _budget("runs beyond a cutoff", 2048, lambda one, times: one.pushes("B", run("z", 8, 9), times), beyond)
    held = Scene("").writes(run("x", 3, 50))
    yield _budget("entries held already", 6000, lambda one, times: one.pushes("B", run("x", 0, 50), times), held)
    one = Scene("budget: digest, want and probe share one, which starts anew after 30 seconds").link("B")
    for seconds, times in ((1, 1900), (41, 1900), (81, 2020)):
        for message in (Digest(digest()), Want(((_Y, 0, 1),)), Probe(_Y, (0,))):
            one.at(seconds).sends("B", message, times)
    yield one.gets("B", "bye").at(0).never("B", "bye", 80).case()
    one = Scene("budget: routes and calls are requests too").link("B").at(1).sends("B", Routes(1), 2970)
    one.sends("B", NodeCall("later", _X, _Y), 2970).never("B", "bye", 0.9)
    yield one.at(2).sends("B", Routes(1), 120).gets("B", "bye").case()
    for name, frame, fit in (("frames", run("x", 3, 4), 4096), ("bytes", run("y", 0, 1), 2010)):
        one = Scene(f"budget: {name} that wait for the disk").link("B").stalls().pushes("B", frame, fit - 10)
        yield one.never("B", "bye", 0.9).at(1).pushes("B", frame, 30).gets("B", "bye").case()
    one = Scene("budget: runs of another branch, while the endorsed one is not held").link("B")
    one.pushes("B", other("z", 4, 4, 5)).at(1).pushes("B", other("z", 4, 4, 6), 16).never("B", "bye", 0.9)
    yield one.at(2).pushes("B", other("z", 4, 4, 6)).gets("B", "bye").case()
    one = Scene("the first run beyond a cutoff is answered with a digest").link("B").pushes("B", run("z", 5, 10))
    yield one.gets("B", "digest").at(1).pushes("B", run("z", 8, 9)).never("B", "digest").case()


def _gossip() -> Iterator[Case]:
    one = Scene("what is written here is pushed to all").link("BCDEF").writes(run("x", 3, 4))
    yield one.gets("BCDEF", "frame", count=5, says=[["x", 3, 4]]).never("BCDEF", "have").case()
    one = Scene("what was pushed goes on to two eager peers, and is announced to the rest").link("CDEFB")
    one.pushes("B", run("x", 3, 4)).gets("CDEF", "frame", 3, (1, 2)).never("B", "frame have")
    yield one.never("CDEF", "have", 0.49).gets("CDEF", "have", 1, (2, 3), says=[["x", 4]]).case()
    one = Scene("what was wanted is only announced, to four peers at a time").link("BCDEFG")
    one.sends("B", Have((head("x", 4),))).pushes("B", run("x", 3, 4)).never("BCDEFG", "frame")
    yield one.gets("CDEFG", "have", 0.7, 4).gets("CDEFG", "have", 3, 5).never("B", "have").case()
    one = Scene("a peer that announced an entry is not sent it").link("BC").sends("C", Have((head("x", 4),)))
    yield one.pushes("B", run("x", 3, 4)).never("C", "frame have").case()

    one = Scene("the example: of two that push a log, the second is told so").link("BC")
    one.at(1).pushes("B", run("x", 3, 4)).at(2).pushes("C", run("x", 3, 4)).gets("C", "have", says=[["x", 4]])
    one.never("B", "have").at(3).pushes("B", run("x", 4, 5)).never("C", "frame", 1).gets("C", "have", 1.9)
    yield one.at(5).leaves("B").sends("C", Have((head("x", 6),))).gets("C", "want", says=[["x", 5, 6]]).case()
    one = Scene("the first pusher keeps a log when another was faster once").link("BC").pushes("B", run("x", 3, 4))
    one.at(1).pushes("C", run("x", 4, 5)).at(2).pushes("B", run("x", 4, 5))
    yield one.gets("C", "have", says=[["x", 5]]).never("B", "have").case()
    one = Scene("an announced entry has a second to come from its pusher").link("BC").pushes("B", run("x", 3, 4))
    one.at(1).sends("C", Have((head("x", 5),))).never("C", "want", 1.9).at(1.5).pushes("B", run("x", 4, 5))
    yield one.at(3).sends("C", Have((head("x", 6),))).never("C", "want", 0.99).at(4).gets("C", "want").case()
    one = Scene("have for what was sent stops pushes, and a want starts them again").link("B").writes(run("x", 3, 4))
    one.at(1).sends("B", Have((head("x", 4),))).at(2).writes(run("x", 4, 5)).never("B", "frame", 1.9)
    one.gets("B", "have", 1, says=[["x", 5]]).at(4).sends("B", Want(((_X, 4, 5),))).at(5).writes(run("x", 5, 6))
    yield one.gets("B", "frame", says=[["x", 5, 6]]).case()


def _history() -> Iterator[Case]:
    sender = History()
    frames = [sender.encode([run("x", seq, seq + 1)])[0] for seq in (3, 4, 5)]
    one = Scene("frames that are compressed with the link's history").link("B")
    for frame in frames:
        one.pushes("B", frame)
    yield one.gets("B", "ack", 2.1, says=3).case(x=6)
    one = Scene("a frame with another print is passed over, until the sender begins anew").link("B")
    one.pushes("B", frames[0]).at(3).pushes("B", frames[2], 16).never("B", "ack bye", 2.9)
    sender = History()
    for seq in (4, 5):
        one.at(6).pushes("B", sender.encode([run("x", seq, seq + 1)])[0])
    yield one.gets("B", "ack", 2.1, says=19).case(x=6)


def _routes() -> Iterator[Case]:
    one = Scene("the first routes name all that are reached, for peers that know routes").fleet("BC").link("D")
    yield one.gets("B", "routes", 2.1, says=[3, {"C": 1, "D": 1}]).never("D", "routes").case()
    one = Scene("later routes name what changed, one hop further than the nearest peer says, up to 6").fleet("BCD")
    one.at(3).routes("B", E=1, F=5, G=6).at(4).routes("C", E=3).at(3).never("D", "routes", 1.9)
    one.gets("D", "routes", 2.1, says=[3, {"E": 2, "F": 6}])
    one.at(6).routes("B", E=0).gets("D", "routes", 2.1, says=[3, {"E": 4}])
    yield one.at(9).leaves("C").gets("D", "routes", 2.1, says=[2, {"C": 0, "E": 0}]).case()
    one = Scene("a metered node's routes name nobody").fleet("BC", metered="N")
    yield one.gets("B", "routes", 2.1, says=[2, {}]).case()
    one = Scene("a metered peer is told 6 hops, and after four messages every 5 minutes").fleet("BC", metered="C")
    one.gets("C", "routes", 2.1, says=[2, {"B": 6}])
    for turn, node in enumerate("DEFG", 1):
        one.at(3 * turn).routes("B", **{node: 1})
    yield one.at(0).gets("C", "routes", 299, 4).at(300).gets("C", "routes", 15, says=[2, {"G": 6}]).case()


def links() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 5.2, 6, 18."""
    about = (
        "SPEC.md 5.2, 6, 18. Node N holds the first case's bundle `hex`; its `keys` give the names. Its clock starts at"
        " the charter's founded_ms, and its disk and links take no time. `events` happen `at` ms, so many `times`"
        " `every` ms; at one time in their order, and before N's timers. The link of a `peer` `opens` in that version"
        " (`inbound`: the peer dialled; it `answers` ping with pong, digest with same, frame with ack, where listed) or"
        " `ends`; the peer sends a `message`, a `frame` under its next number, or a `part` of a message; somebody at N"
        " does a `write` of a frame's entries; N's disk `stalls` for good. Each row of `expect`: from `ms` to `ms`, N"
        " sends from `count` to `count` messages of that `name` (`end`: it closes the link) `to` these peers together."
        " With `silence`, only those count that follow the peer's last message by so many ms; with `says`, those that"
        " say: hello its version, frame and want [log, first, end] of each, have [log, size] of each, ids its seqs,"
        " ack and pong their number. `counts`: the sizes of logs in the end. `zstd`: the case needs it."
        " From an event `fleet` on, these nodes do not all link with all, and those in `metered` are; routes say"
        " [links, {node: hops}]. From an event `unwell` on, these parts of N need somebody; from `room` on, its"
        " disk has room for what peers send, or none. Each hello also counts as a message `words`, which says those of"
        " its words that are `crowded` or begin with `unwell-`."
    )
    parts = (
        _opening,
        _admission,
        _wants,
        _acks,
        _bodies,
        _forks,
        _keepalive,
        _bans,
        _budgets,
        _gossip,
        _history,
        _routes,
        _words,
    )
    first, *rest = (case for part in parts for case in part())
    return about, [first | cast(), *rest], []
