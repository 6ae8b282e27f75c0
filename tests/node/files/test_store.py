"""Attached files: cut into chunks, fetched from whoever has them, and never taken for what they are not."""

import os
from collections import Counter, deque
from hashlib import sha256
from pathlib import Path
from random import Random

import pytest

from keys.errors import FormatError, LocalError
from keys.signing import PublicKey
from node.files.store import ANSWER_WAIT_S, DISK_WAIT_S, LACK_WAIT_S, UNDER_WAY_MAX, Exchange, FileStore, has_content
from protocol.limits import CHUNK_BYTES_MAX

PEERS = [PublicKey(bytes([number]) * 32) for number in range(3)]


def content(chunks: int) -> bytes:
    return b"".join(bytes([number]) * CHUNK_BYTES_MAX for number in range(chunks)) + b"the rest"


@pytest.fixture(autouse=True)
def quick_disk(monkeypatch: pytest.MonkeyPatch) -> None:
    """Whether a power cut takes anything is tried elsewhere."""
    monkeypatch.setattr(os, "fsync", lambda _: None)


@pytest.fixture
def source(tmp_path: Path) -> FileStore:
    return FileStore(tmp_path / "source")


class Net:
    """Peers that hold some stores; what is asked of them is answered when `deliver` is called."""

    def __init__(self, folder: Path, peers: dict[PublicKey, FileStore]) -> None:
        self.store = FileStore(folder)
        self.peers = peers
        self.asked: list[tuple[PublicKey, bytes]] = []
        self.exchange = Exchange(self.store, self._ask)

    def _ask(self, peer: PublicKey, known: bytes) -> bool:
        self.asked.append((peer, known))
        return True

    def deliver(self, now_s: float) -> None:
        asked, self.asked = self.asked, []
        for peer, known in asked:
            found = self.peers[peer].read(known)
            if self.exchange.brought(peer, known, found, now_s) and found is not None:
                self.store.save(found)

    def run(self, rounds: int = 50) -> None:
        for number in range(rounds):
            self.exchange.ask(self.peers, float(number))
            self.deliver(float(number))
            if not self.exchange.busy:
                return


@pytest.mark.parametrize("size", [0, 1, CHUNK_BYTES_MAX, CHUNK_BYTES_MAX + 1, 5 * CHUNK_BYTES_MAX + 7])
def test_file_is_written_out_as_it_was_added(source: FileStore, tmp_path: Path, size: int) -> None:
    (tmp_path / "in").write_bytes(bytes(index % 251 for index in range(size)))
    known, stated, whole = source.add_file(tmp_path / "in")
    assert stated == size == source.write_out(known, whole, tmp_path / "out")
    assert (tmp_path / "out").read_bytes() == (tmp_path / "in").read_bytes()
    assert whole == sha256((tmp_path / "in").read_bytes()).digest()


def test_damaged_chunk_is_dropped_and_missed(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(2))
    known, _, whole = source.add_file(tmp_path / "in")
    chunk = sha256(bytes(CHUNK_BYTES_MAX)).digest()
    source.path(chunk).write_bytes(b"damaged")
    with pytest.raises(LocalError, match="damaged on this node"):
        source.write_out(known, whole, tmp_path / "out")
    assert not (tmp_path / "out").exists()
    assert source.missing(known) == [chunk]


@pytest.mark.parametrize("listed", [b"x" * 33, b"x" * (257 * 32)])
def test_list_that_is_none_is_refused(source: FileStore, listed: bytes) -> None:
    with pytest.raises(FormatError):
        source.missing(source.save(listed))


@pytest.mark.medium
def test_file_is_fetched_from_several_peers_each_chunk_once(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(9))
    known, _, whole = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", dict.fromkeys(PEERS, source))
    assert net.exchange.fetch(known) == (1, 1)  # the list first
    net.exchange.ask(PEERS, 0.0)
    net.deliver(0.0)
    net.exchange.ask(PEERS, 1.0)
    assert len(net.asked) == len(set(net.asked)) == 10
    assert {peer for peer, _ in net.asked} == set(PEERS)
    net.deliver(1.0)
    net.run()
    assert net.exchange.fetch(known) == (0, 10)
    net.store.write_out(known, whole, tmp_path / "out")
    assert not net.exchange.busy


def test_what_is_false_or_was_not_asked_for_is_dropped(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(1))
    known, _, _ = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", {PEERS[0]: source})
    assert not net.exchange.brought(PEERS[0], known, source.read(known), 0.0)  # not asked for
    net.exchange.fetch(known)
    net.exchange.ask(PEERS[:1], 0.0)
    assert not net.exchange.brought(PEERS[0], known, b"something else", 0.0)
    assert not net.exchange.brought(PEERS[1], known, source.read(known), 0.0)  # asked of another
    net.asked.clear()
    net.exchange.ask(PEERS[:1], 1.0)
    assert net.asked == []  # that peer lied: it is not asked again at once
    net.exchange.ask(PEERS[:1], LACK_WAIT_S + 1)
    assert net.asked == [(PEERS[0], known)]


def test_silent_peer_is_passed_over_and_a_new_one_asked(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(1))
    known, _, _ = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", dict.fromkeys(PEERS, source))
    net.exchange.fetch(known)
    net.exchange.ask(PEERS[:1], 0.0)
    net.asked.clear()
    net.exchange.ask(PEERS[:1], ANSWER_WAIT_S - 1)
    assert net.asked == []
    net.exchange.ask(PEERS[1:], ANSWER_WAIT_S - 1)  # the first has lost its link
    assert [peer for peer, _ in net.asked] == [PEERS[1]]


# -- each byte once, in bounded memory ------------------------------------------------------------------


class SlowNet:
    """Peers that answer in order after a while, a disk that saves one chunk at a time, and links that are cut."""

    def __init__(self, folder: Path, source: FileStore, rng: Random, *, cuts: bool) -> None:
        self.store, self.source, self.rng, self.cuts = FileStore(folder), source, rng, cuts
        self.exchange = Exchange(self.store, self._ask, rng=rng)
        self.asked: dict[PublicKey, deque[bytes]] = {peer: deque() for peer in PEERS}
        self.brought: Counter[bytes] = Counter()
        self.disk: deque[bytes] = deque()
        self.held_max = 0

    def _ask(self, peer: PublicKey, known: bytes) -> bool:
        self.asked[peer].append(known)
        return True

    def run(self) -> None:
        for step in range(3000):
            now_s = step / 10
            linked = [peer for peer in PEERS if not self.cuts or (step // 20 + peer[0]) % 3]
            for peer in PEERS:
                if peer not in linked:
                    self.exchange.forget(peer)
                    self.asked[peer].clear()
            self.exchange.ask(linked, now_s)
            for peer in linked:
                if self.asked[peer] and self.rng.random() < 0.7:
                    known = self.asked[peer].popleft()
                    content = self.source.read(known)
                    assert content is not None
                    self.brought[known] += 1
                    if self.exchange.brought(peer, known, content, now_s):
                        self.disk.append(content)
            self.held_max = max(self.held_max, len(self.disk) + sum(map(len, self.asked.values())))
            if self.disk and self.rng.random() < 0.5:
                self.store.save(self.disk.popleft())
            if not self.exchange.busy:
                return
        pytest.fail("it did not come")


@pytest.mark.medium
@pytest.mark.parametrize("number", range(6))
def test_each_chunk_comes_once_and_few_are_held_however_slow_the_disk(
    source: FileStore, tmp_path: Path, number: int
) -> None:
    chunks = [b"%d" % at for at in range(200)]  # small ones are as good here
    known = source.save(b"".join(source.save(chunk) for chunk in chunks))
    net = SlowNet(tmp_path / "target", source, Random(number), cuts=number % 2 == 1)
    net.exchange.fetch(known)
    net.run()
    net.store.write_out(known, sha256(b"".join(chunks)).digest(), tmp_path / "out")
    assert net.held_max <= UNDER_WAY_MAX
    assert len(net.brought) == 201  # the list, and the chunks
    assert set(net.brought.values()) == {1}  # what a cut took had not come


def test_an_answer_on_its_way_over_a_slow_link_is_waited_for_and_taken_late(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(b"x")
    known, _, _ = source.add_file(tmp_path / "in")
    received, asked = 0, []
    exchange = Exchange(
        FileStore(tmp_path / "target"), lambda *words: not asked.append(words), lambda _: received
    )  # fmt: skip
    exchange.fetch(known)
    for second in range(100):
        received += 1500  # 12 kbit/s
        exchange.ask(PEERS[:1], float(second))
    assert len(asked) == 1
    for second in range(100, 112):
        exchange.ask(PEERS[:1], float(second))
    assert len(asked) == 2  # nothing came any more
    exchange.ask(PEERS[:2], 122.5)
    assert asked[2] == (PEERS[1], known)
    assert exchange.brought(PEERS[0], known, source.read(known), 123.0)  # late, and it is what is wanted
    assert not exchange.brought(PEERS[1], known, source.read(known), 124.0)


def test_what_a_peer_passed_over_is_asked_again_at_once(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(2))
    known, _, _ = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", dict.fromkeys(PEERS[:1], source))
    net.exchange.fetch(known)
    net.exchange.ask(PEERS[:1], 0.0)
    net.deliver(0.0)
    net.exchange.ask(PEERS[:1], 1.0)
    (_, passed), _, last = net.asked
    net.asked = [last]
    net.deliver(1.0)
    net.exchange.ask(PEERS[:1], 1.0)
    assert (PEERS[0], passed) in net.asked


def test_a_full_disk_is_not_filled_again_and_again(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(1))
    known, _, _ = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", {PEERS[0]: source})
    net.exchange.fetch(known)
    net.exchange.ask(PEERS[:1], 0.0)
    assert net.exchange.brought(PEERS[0], known, source.read(known), 0.0)
    net.exchange.not_saved(known, 0.0)
    net.asked.clear()
    net.exchange.ask(PEERS[:1], DISK_WAIT_S - 1)
    assert net.asked == []
    net.exchange.ask(PEERS[:1], DISK_WAIT_S)
    assert net.asked == [(PEERS[0], known)]


def test_files_that_nobody_has_do_not_stand_in_the_way(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(3))
    known, _, _ = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", dict.fromkeys(PEERS, source))
    for number in range(20_000):
        net.exchange.want(number.to_bytes(32, "big"))
    net.exchange.fetch(known)
    net.exchange.ask(PEERS, 0.0)
    assert net.asked[0][1] == known
    net.deliver(0.0)
    net.exchange.ask(PEERS, 0.0)
    net.deliver(0.0)
    assert net.exchange.fetch(known) == (0, 4)


@pytest.mark.medium
def test_a_peer_that_has_nothing_is_not_flooded_with_questions(source: FileStore, tmp_path: Path) -> None:
    """A node ends the link to whoever sends it 60,000 messages in 30 s."""
    net = Net(tmp_path / "target", {PEERS[0]: source})
    for number in range(3000):
        net.exchange.want(number.to_bytes(32, "big"))
    count = 0
    for step in range(400):
        net.exchange.ask(PEERS[:1], step / 100)
        count += len(net.asked)
        net.deliver(step / 100)
    assert 1000 < count < 4 * 1000  # 2,000 a second


def test_a_file_larger_than_it_was_said_to_be_is_not_wanted(source: FileStore, tmp_path: Path) -> None:
    (tmp_path / "in").write_bytes(content(3))
    known, _, _ = source.add_file(tmp_path / "in")
    net = Net(tmp_path / "target", {PEERS[0]: source})
    net.exchange.want(known, 2 * CHUNK_BYTES_MAX)
    net.run()
    assert not net.exchange.busy
    assert net.store.missing(known)
    net.exchange.fetch(known)  # a person wants it all the same
    net.run()
    assert net.store.is_whole(known)


# -- writing out ----------------------------------------------------------------------------------------


def test_a_file_is_written_where_there_are_no_links(
    source: FileStore, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "in").write_bytes(b"x")
    known, _, whole = source.add_file(tmp_path / "in")

    def refused(*_: object) -> None:
        raise PermissionError(1, "Operation not permitted")

    monkeypatch.setattr(os, "link", refused)
    source.write_out(known, whole, tmp_path / ("x" * 255))
    assert (tmp_path / ("x" * 255)).read_bytes() == b"x"
    with pytest.raises(LocalError, match="exists already"):
        source.write_out(known, whole, tmp_path / ("x" * 255))
    assert sorted(path.name for path in tmp_path.iterdir()) == ["in", "source", "x" * 255]


def test_only_the_same_ordinary_file_is_taken_for_one_that_is_there(tmp_path: Path) -> None:
    (tmp_path / "a").write_bytes(b"x")
    (tmp_path / "link").symlink_to(tmp_path / "a")
    os.mkfifo(tmp_path / "pipe")
    whole = sha256(b"x").digest()
    assert has_content(tmp_path / "a", 1, whole)
    assert not has_content(tmp_path / "a", 1, bytes(32))
    assert not any(has_content(tmp_path / name, 1, whole) for name in ("link", "pipe", "none", "."))


def test_file_that_is_deleted_for_good_is_wanted_no_longer_and_what_comes_of_it_is_not_taken(
    source: FileStore, tmp_path: Path
) -> None:  # fmt: skip
    (tmp_path / "in").write_bytes(content(2))
    known, _, _ = source.add_file(tmp_path / "in")
    (tmp_path / "other").write_bytes(b"stays")
    other, _, whole = source.add_file(tmp_path / "other")
    net = Net(tmp_path / "target", {PEERS[0]: source})
    for wanted in (known, other):
        net.exchange.fetch(wanted)
    net.exchange.ask(PEERS[:1], 0.0)  # both are under way
    net.exchange.drop([known])
    net.deliver(0.0)
    assert [path for path in (tmp_path / "target").rglob("*") if path.is_file()] == []
    net.run()
    assert (net.store.is_whole(known), net.store.is_whole(other)) == (False, True)
    net.store.write_out(other, whole, tmp_path / "out")


@pytest.mark.medium
def test_more_is_asked_at_a_time_only_while_chunks_come_quickly(
    source: FileStore,
    tmp_path: Path,
) -> None:
    (tmp_path / "in").write_bytes(content(80))
    net = Net(tmp_path / "target", {PEERS[0]: source})
    listed, now_s, at_a_time = source.add_file(tmp_path / "in")[0], 0.0, []
    net.exchange.fetch(listed)
    for takes_s in (0.01, 0.01, 0.01, 0.01, 0.01, 0.3, 0.3, 0.3):
        net.exchange.ask(net.peers, now_s)
        at_a_time.append(len(net.asked))
        assert net.exchange.is_saturated == (len(net.asked) > 1)
        net.deliver(now_s := now_s + takes_s)
    assert (at_a_time[:2], max(at_a_time), at_a_time[-2:]) == ([1, 4], 16, [4, 4])
