"""The window of a link: what is sent before the peer confirms anything, and what survives a cut."""

from dataclasses import replace
from random import Random

from node.engine.events import Commit, FileBytesSent, PeerDown, Received, Send
from node.engine.flow import piece_allowance
from node.engine.send_window import WINDOW_BYTES_FIRST, WINDOW_BYTES_MAX, WINDOW_BYTES_MIN, SendWindow
from node.engine.settings import MS
from protocol.body import encode_record
from protocol.codec import pack, unpack_row
from protocol.entry import Place, open_row
from protocol.limits import CHUNK_BYTES_MAX
from protocol.message import Frame, Have, Pong, decode_message, encode_message
from protocol.reconcile import Head
from sim.machines.founding import sign_run
from tests.support.wired_engines import NODES, OFFICERS, Wire

SECOND = 1000 * MS


def with_backlog(count: int = 600) -> Wire:
    """Return two unlinked engines, the first of which has records that do not compress."""
    wire, rng = Wire(), Random(1)
    drafts = [("record", encode_record("intel", {"text": rng.randbytes(100).hex()})) for _ in range(count)]
    run = sign_run(wire.ledgers[0].charter, OFFICERS[0], Place(OFFICERS[0].public, 0, None), drafts, 1)
    wire.ledgers[0].apply(wire.ledgers[0].commit([(run,)]))
    return wire


def is_pong(_number: int, output: object) -> bool:
    return isinstance(output, Send) and isinstance(decode_message(output.message), Pong)


def carry(window: SendWindow, bytes_per_s: int, now_ns: int) -> int:
    """Send a full window and confirm it at that rate. Return the time afterwards."""
    size = window.size_bytes(now_ns)
    marker = window.sent(size, now_ns)
    assert marker is not None
    now_ns += size * SECOND // bytes_per_s
    window.answered(marker, now_ns, 0)
    return now_ns


def test_window_doubles_on_a_fast_link_and_follows_a_throttle_down() -> None:
    window, now_ns = SendWindow(), 0
    for turn in range(16):
        assert window.size_bytes(now_ns) == min(WINDOW_BYTES_FIRST << turn, WINDOW_BYTES_MAX)
        now_ns = carry(window, 10**9, now_ns)
    now_ns = carry(window, 8000, now_ns)
    assert window.size_bytes(now_ns) == 3 * 8000
    assert window.size_bytes(now_ns + 31 * SECOND) == WINDOW_BYTES_FIRST


def test_pongs_that_answer_no_marker_confirm_nothing() -> None:
    window = SendWindow()
    marker = window.sent(WINDOW_BYTES_FIRST, 0)
    assert marker is not None
    window.answered(marker + 1, MS, 0)
    assert window.is_full(MS)
    for _ in range(2):
        window.answered(marker, MS, 0)
        assert (window.is_full(MS), window.size_bytes(MS)) == (False, 2 * WINDOW_BYTES_FIRST)


def test_a_silent_peer_is_sent_one_window_and_a_lost_answer_is_asked_for_again() -> None:
    wire = with_backlog()
    wire.hold = lambda number, output: number == 1 and bool(wire.sent(Frame, 0)) and isinstance(output, Send)
    wire.link()
    wire.pump()
    wire.wait(5000)
    sizes = [len(frame.frame) for frame in wire.sent(Frame, 0) if isinstance(frame, Frame)]
    assert 0 < sizes[0] <= WINDOW_BYTES_MIN
    assert sum(sizes[:-1]) < WINDOW_BYTES_FIRST <= sum(sizes)
    wire.hold = lambda _number, _output: False
    frames = len(sizes)
    wire.wait(11_000)
    assert len(wire.sent(Frame, 0)) > frames


def test_pieces_begin_small_and_wait_for_the_peer() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    window, sizes = wire.engines[0].peers[NODES[1].public].window, list[int]()
    for _ in range(8):  # round trips
        while size := piece_allowance(None, window, wire.now.mono_ns).size_bytes:
            assert size <= max(WINDOW_BYTES_MIN, sum(sizes))
            sizes.append(size)
            wire.feed(0, FileBytesSent(NODES[1].public, size))
        wire.pump()
    assert sizes[:2] == [2048, 3072]
    assert sizes[-1] >= CHUNK_BYTES_MAX


def test_frames_that_wait_for_the_disk_are_stored_though_their_link_breaks() -> None:
    wire = with_backlog(100)
    wire.hold = lambda _number, output: isinstance(output, Commit)
    wire.link()
    wire.pump()
    wire.wait(0)
    assert len(wire.sent(Frame, 0)) > 2
    wire.feed(1, PeerDown(NODES[0].public, "cut"))
    wire.hold = lambda _number, _output: False
    wire.queue += wire.held
    wire.pump()
    assert len(wire.roots()) == 1


def test_a_log_whose_first_valid_signature_lies_beyond_a_small_frame_still_arrives() -> None:
    wire, officer = Wire(), OFFICERS[0]
    place, rows = Place(officer.public, 0, None), []
    for seq in range(100):
        run = sign_run(wire.ledgers[0].charter, officer, place, [("record", encode_record("intel", {"n": seq}))], 1)
        row = run.rows[0] if seq in (0, 99) else bytes(pack([*unpack_row(run.rows[0])[:-1], bytes(64)]))
        rows.append(row)
        place = open_row(row, place).after
    wire.ledgers[0].apply(wire.ledgers[0].commit([(replace(run, seq=0, prev=None, rows=tuple(rows)),)]))
    assert wire.ledgers[0].heads.get(officer.public).size == 100
    wire.link()
    wire.pump()
    wire.wait(0)
    assert len(wire.roots()) == 1


def test_a_peer_that_announces_entries_and_sends_none_is_believed_for_two_minutes() -> None:
    wire = Wire()
    wire.link()
    wire.pump()
    backlog, have = wire.engines[1].backlog, Have((Head(OFFICERS[0].public, 5, bytes(32), False),))
    wire.hold = lambda number, output: number == 0 and isinstance(output, Send) and not is_pong(number, output)
    for seconds in range(20, 200, 20):
        wire.feed(1, Received(NODES[0].public, encode_message(have)))
        wire.wait(20_000)
        assert (backlog.rest(wire.now.mono_ns) is not None) == (seconds < 120)
    wire.feed(1, PeerDown(NODES[0].public, "cut"))
    assert backlog.holdings(wire.now.mono_ns) == []
