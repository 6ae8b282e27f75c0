"""`hamkor stick` at stopped nodes: rounds, and all that can happen to a stick and to the nodes on its way."""

import errno
import os
import re
import shutil
from collections.abc import Collection
from compression import zstd
from dataclasses import replace
from hashlib import sha256
from pathlib import Path
from random import Random
from typing import Any
from unittest.mock import patch

import pytest

from keys.keyfile import load_key_file
from node.app.core.store import open_reader
from node.app.stick import fill, folder, intake
from node.app.stick import sync as stop
from node.files.store import FileStore
from node.home import open_home
from protocol.acts import Certify, Revoke, encode_act
from protocol.stick import PartKind, StickWriter
from protocol.stick_word import Word, encode_word, pack_heads, pack_words, read_word, sign_word
from tests.support.cluster import seeded
from tests.support.sealed_town import Town, town  # noqa: F401
from tests.support.stick_alert import ALERT
from tests.support.stick_round import Round, readable

ROOT_KEY = seeded("test", "mia")


@pytest.fixture
def ring(tmp_path: Path) -> Round:
    return Round(tmp_path)


def network_of(ring: Round) -> bytes:
    return ring.nodes[0].home.charter().network_id


def hold(monkeypatch: pytest.MonkeyPatch, size_bytes: int) -> None:
    """Let every stick be that large."""

    def room_bytes(at: Path, without: Collection[Path] = ()) -> int:
        return size_bytes - sum(one.stat().st_size for one in at.iterdir() if one not in without)

    monkeypatch.setattr(stop, "room_bytes", room_bytes)


@pytest.mark.medium
def test_a_round_takes_one_command_a_stop_and_the_file_has_no_text_name_or_key(ring: Round) -> None:
    photo = ring.attach(0, 300_000)
    for at in range(3):
        ring.write(at, 20)
    keys = [network_of(ring), ROOT_KEY.public, photo, *(key.public for key in ring.cluster.officers)]
    keys += [node.key.public for node in ring.nodes]
    telling = [b"hamkor", b"heroin", b"Termiz", b"node-", b"officer", b"unit-", *(key[:8] for key in keys)]
    names = set()
    for at in (0, 1, 2, 0, 1):
        ring.stop(at)
        raw, name = ring.file().read_bytes(), ring.file().name
        names.add(name)
        assert re.fullmatch(r"[0-9a-f]{16}\.bin", name)
        assert not [word for word in telling if word in raw]
        assert len(zstd.compress(raw)) > len(raw)
        assert readable(ring.file(), ring.cluster.officers[0], network_of(ring)) is None
        assert b"node-2" in (readable(ring.file(), ring.nodes[0].key, network_of(ring)) or b"")
    assert ring.agree()
    assert len(names) == 5
    assert [ring.has(at, photo) for at in range(3)] == [True] * 3
    assert FileStore(ring.nodes[0].home.files_path).holder(photo) is not None
    ring.go(2, 0)
    left = ring.stop(1)["left"]
    assert (left["entries"], left["files"], left["bytes"]) == (0, 0, 65_536)
    ring.write(1, 2)
    left = ring.stop(1)["left"]
    assert (left["entries"], left["for"], left["bytes"]) == (2, ["node-0", "node-2"], 65_536)


@pytest.mark.medium
def test_an_alert_is_announced_and_its_receipt_leaves_with_the_same_stick(ring: Round) -> None:
    ring.sign(0, ring.cluster.officers[0], [("record", ALERT, ())])
    ring.stop(0)
    status, said = ring.run(1, "stick", ring.stick)
    assert status == 0
    assert re.match(r"imported +entries: 1; from node-0, as of \d\d:\d\d\. For you: alerts: 1\.", said)
    assert "NOT SENT YET" in ring.run(0)[1]
    ring.stop(0)
    listed = ring.run(0, "alert", "list", "--json")[1]
    assert re.search(r'"delivered_ms": \d+', listed)
    assert "NOT SENT YET" not in ring.run(0)[1]
    assert "node-1 last heard" in ring.run(0, "alert", "list")[1]
    assert ring.stop(1)["left"]["for"] == ["node-2"], "no second receipt"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seed", "stops"), [pytest.param(124, 10, marks=pytest.mark.medium), *((seed, 20) for seed in range(1, 22))]
)
def test_sticks_that_are_lost_late_twice_and_cut_short_lose_nothing(
    ring: Round, tmp_path: Path, seed: int, stops: int
) -> None:
    """The seed of the short run is one with which a stick meets each of these fates."""
    rng, copies, photos = Random(seed), [], []
    for _ in range(stops):
        at, fate = rng.randrange(3), rng.choice(["lost", "late", "twice", "cut", "photo", "fine"])
        ring.write(at, rng.randint(1, 5))
        if fate == "photo":
            photos.append(ring.attach(at, 70_000))
        elif fate == "late" and copies:
            (ring.stick / f"{rng.getrandbits(64):016x}.bin").write_bytes(rng.choice(copies))
        for path in sorted(ring.stick.iterdir(), key=lambda path: path.stat().st_mtime_ns)[-1:]:
            if fate == "lost":
                path.unlink()
            elif fate == "cut":
                os.truncate(path, rng.randrange(path.stat().st_size))
        for _ in range(1 + (fate == "twice")):
            assert ring.run(at, "stick", ring.stick)[0] in (0, 1)
        copies.append(max(ring.stick.iterdir(), key=lambda path: path.stat().st_mtime_ns).read_bytes())
    (tmp_path / "new").mkdir()
    for at in (0, 1, 2, 0, 1):
        ring.stop(at, tmp_path / "new")
    assert ring.agree()
    assert all(ring.has(at, photo) for at in range(3) for photo in photos)


@pytest.mark.medium
def test_a_damaged_file_gives_what_it_can_and_stays_and_is_named(ring: Round) -> None:
    photo = ring.attach(0, 300_000)
    ring.stop(0)
    damaged = ring.file()
    os.truncate(damaged, 200_000)
    status, said = ring.run(1, "stick", ring.stick)
    assert (status, f"{damaged.name} is damaged" in said, damaged.exists()) == (1, True, True)
    assert (ring.root(1), ring.has(1, photo)) == (ring.root(0), False)
    damaged.unlink()
    ring.go(2, 0, 1)
    assert ring.has(1, photo)


@pytest.mark.medium
def test_other_files_are_left_alone_and_a_renamed_one_is_found(ring: Round) -> None:
    ring.write(0)
    ring.stop(0)
    ring.file().rename(ring.stick / "Copy of it (1).BIN")
    others = {"zeros.img": bytes(65_536), "photo.jpg": Random(1).randbytes(65_536), "empty": b""}
    for name, content in others.items():
        (ring.stick / name).write_bytes(content)
    os.mkfifo(ring.stick / "0123456789abcdef.bin")
    (ring.stick / "fedcba9876543210.bin").symlink_to("zeros.img")
    assert ring.stop(1)["took"]["entries"] == 1
    assert {name: (ring.stick / name).read_bytes() for name in others} == others
    assert len(list(ring.stick.iterdir())) == 6


@pytest.mark.medium
def test_a_stick_that_is_pulled_keeps_the_old_file(ring: Round, monkeypatch: pytest.MonkeyPatch) -> None:
    def gone(*_: object) -> None:
        raise OSError(errno.EIO, os.strerror(errno.EIO))

    ring.write(0)
    ring.stop(0)
    old = ring.file()
    with monkeypatch.context() as pulled:
        pulled.setattr(folder, "sync_folder", gone)
        pulled.setattr(Path, "unlink", lambda path, **_: gone() if path.parent == ring.stick else None)
        status, said = ring.run(1, "stick", ring.stick)
    assert (status, old.exists()) == (3, True)
    assert "was unplugged" in said
    assert "unplug the USB drive" not in said
    assert len(list(ring.stick.iterdir())) == 2
    assert ring.stop(2)["took"]["entries"] == 1
    assert ring.file() != old


@pytest.mark.medium
def test_a_locked_stick_is_taken_in(ring: Round, monkeypatch: pytest.MonkeyPatch) -> None:
    def locked(_: Path) -> None:
        raise OSError(errno.EROFS, os.strerror(errno.EROFS))

    ring.write(0)
    ring.stop(0)
    old = ring.file()
    monkeypatch.setattr(stop, "new_file", locked)
    status, said = ring.run(1, "stick", ring.stick)
    assert (status, "entries: 1" in said, "is read-only" in said, ring.file()) == (3, True, True, old)


@pytest.mark.medium
def test_a_small_stick_carries_entries_then_small_files_and_the_rest_later(
    ring: Round, monkeypatch: pytest.MonkeyPatch
) -> None:
    hold(monkeypatch, 150_000)
    large, small = ring.attach(0, 120_000), ring.attach(0, 30_000)
    ring.write(0, 1500)
    left = ring.stop(0, status=1)["left"]
    assert 1000 < left["entries"] == 1510 - left["no_room"]["entries"]
    assert (left["files"], left["no_room"]["files"]) == (0, 2)
    order = []
    for at in (1, 2, 0) * 3:
        assert ring.run(at, "stick", ring.stick)[0] in (0, 1)
        assert ring.file().stat().st_size <= 150_000
        order += [photo for photo in (large, small) if ring.has(2, photo) and photo not in order]
    assert (ring.agree(), order) == (True, [small, large])
    hold(monkeypatch, 60_000)
    old, (status, said) = ring.file(), ring.run(0, "stick", ring.stick)
    assert (status, "is full" in said, ring.file()) == (6, True, old)


@pytest.mark.medium
def test_a_node_that_never_comes_does_not_keep_others_from_their_part(
    ring: Round, monkeypatch: pytest.MonkeyPatch
) -> None:
    ring.write(0, 1000)
    ring.go(0, 1)
    hold(monkeypatch, 66_000)
    ring.write(0, 3)
    ring.stop(0, status=1)
    assert ring.stop(1, status=1)["took"]["entries"] == 3
    for at in (2, 0, 2, 0):  # at last it comes: the latest entries stand before those that they follow
        ring.run(at, "stick", ring.stick)
    ring.run(2, "stick", ring.stick)
    assert ring.agree()


@pytest.mark.medium
def test_a_large_file_goes_in_as_several_bundles(ring: Round, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(intake, "_BUNDLE_BYTES", 1)
    monkeypatch.setattr(fill, "FRAME_ENTRIES_MAX", 10)
    ring.write(0, 14)
    ring.stop(0)
    with patch.object(intake, "_import_next_bundle", wraps=intake._import_next_bundle) as import_bundle:
        assert ring.stop(1)["took"]["entries"] == 14
    assert import_bundle.call_count > 1
    assert not ring.nodes[1].home.intake_path.exists()


@pytest.mark.medium
def test_a_restored_disk_gets_its_part_again_and_signs_nothing_before(ring: Round, tmp_path: Path) -> None:
    home = ring.nodes[1].home
    shutil.copytree(home.store_path, tmp_path / "backup")
    ring.sign(0, ring.cluster.officers[0], [("record", ALERT, ())])
    ring.go(0, 1, 2, 0, 1, 2)
    shutil.rmtree(home.store_path)
    shutil.copytree(tmp_path / "backup", home.store_path)
    for name in ("search.db", "stick-words", "stick-met"):
        (home.path / name).unlink()
    ring.write(0)
    ring.stop(0)
    for_others, answer = ring.file(), ring.stop(1, status=1)
    assert (answer["behind"], answer["stays"]) == (True, {str(for_others): "kept"})
    assert ring.stop(2)["took"]["entries"] == 1
    assert ring.stop(1)["took"]["entries"] == 3
    assert ring.agree()


@pytest.mark.medium
def test_a_lost_store_comes_back_by_stick(ring: Round) -> None:
    ring.write(0, 3)
    ring.go(0, 1, 2, 0)
    home = ring.nodes[1].home
    shutil.rmtree(home.store_path)
    ring.stop(1)
    assert (home.store_path / "awaited").exists()
    ring.go(0, 1)
    assert ring.agree()
    assert not (home.store_path / "awaited").exists()


@pytest.mark.medium
def test_a_word_holds_though_the_clock_was_put_back(ring: Round, monkeypatch: pytest.MonkeyPatch) -> None:
    ring.go(1, 2, 0)
    ring.write(0)
    ring.go(0, 2)
    monkeypatch.setattr(stop, "wall_ms", lambda: 5)
    ring.stop(1)
    monkeypatch.undo()
    assert ring.stop(0)["left"]["entries"] == 0


def test_nobody_speaks_for_another_node(ring: Round) -> None:
    [last] = ring.write(0)
    network_id, heads = network_of(ring), pack_heads({ring.cluster.officers[0].public: (1, last[:8])})
    raw = encode_word(Word(ring.nodes[1].key.public, 2**50, 0, 0, heads))
    forged = read_word(sign_word(ring.nodes[2].key, network_id, sha256(raw).digest()) + raw)
    with (ring.stick / "0123456789abcdef.bin").open("wb") as file:
        writer = StickWriter(file.write, network_id, [ring.nodes[0].key.public], Random(1).randbytes)
        writer.add(99, b"of a newer program")
        writer.add(PartKind.WORDS, *pack_words([forged]))
        writer.close()
        file.seek(0)
        file.write(writer.ephemeral)
    answer = ring.stop(0)
    assert (answer["took"]["heard_ms"], answer["left"]["for"]) == ({}, ["node-1", "node-2"])


@pytest.mark.medium
def test_two_versions_of_a_log_come_to_light(ring: Round) -> None:
    ring.write(0, 2)
    ring.go(0, 1, 2)
    ring.write(0)
    ring.write(1, by=0)
    ring.go(0, 1, 2, 0, 1)
    assert ring.agree()
    for node in ring.nodes:
        with open_reader(node.home) as ledger:
            assert [seq for _key, seq, _proof in ledger.forks()] == [2]


@pytest.mark.medium
def test_a_revoked_node_gets_no_box(ring: Round) -> None:
    ring.go(0, 1, 2)
    revoke = Revoke(ring.nodes[2].key.public, 0, None, "stolen")
    ring.sign(0, ROOT_KEY, [("act", encode_act(revoke), ())])
    for at in (0, 1):
        assert "node-2" not in ring.stop(at)["left"]["for"]
        assert readable(ring.file(), ring.nodes[2].key, network_of(ring)) is None
    closed = ring.file()
    assert ring.stop(2, status=1)["stays"] == {str(closed): "closed"}
    assert ring.stop(0)["took"]["heard_ms"].keys() == {"node-1"}


@pytest.mark.medium
def test_a_node_that_the_writer_did_not_know_is_served_by_the_next_stick(ring: Round, tmp_path: Path) -> None:
    ring.write(0, 2)
    ring.stop(0)
    home = tmp_path / "late"
    ring.nodes.append(replace(ring.nodes[0], name="late", home=replace(ring.nodes[0].home, path=home)))
    words = ("--charter", ring.nodes[0].home.charter_path, "--name", "late", "--agency", "mia", "--no-passphrase")
    assert ring.run(3, "init", *words)[0] == 0
    key = load_key_file(home / "node.key", b"")[0]
    ring.sign(1, ROOT_KEY, [("act", encode_act(Certify(key.public, "node", "late", "mia", "", ())), ())])
    status, said = ring.run(3, "stick", ring.stick)
    assert (status, "cannot be decrypted by this node, and stays" in said) == (1, True)
    ring.run(1, "stick", ring.stick)
    ring.go(3, 2, 0)
    assert ring.agree()
    assert ring.file()


def test_a_folder_that_is_not_there_is_not_made(ring: Round) -> None:
    status, said = ring.run(0, "stick", ring.stick / "usb0")
    assert (status, "plug in the USB drive" in said, list(ring.stick.iterdir())) == (3, True, [])


@pytest.mark.medium
def test_erased_texts_and_files_neither_stay_nor_come_back(town: Town) -> None:  # noqa: F811
    def on_stick() -> bytes:
        key, network_id = load_key_file(Path("imt-4/node.key"), b"")[0], open_home(Path("imt-4")).charter().network_id
        return b"".join(readable(path, key, network_id) or b"" for path in Path("usb").iterdir())

    def chunks(home: str) -> int:
        return len(list(Path(home).glob("files/??/*")))

    def stop_at(home: str) -> Any:
        return town.json("stick usb", at=home)

    Path("usb").mkdir()
    town.ok(f"certify {town.card('Rahimov', 'mia', 'mia-hq', more='--role coordinator')}", "mia")
    plain, sealed = town.report("qizilfurgon"), town.report("yashirin --to scc-hq")
    for record, text in ((plain, "plain photo"), (sealed, "sealed photo")):
        Path("photo").write_text(text)
        town.ok(f"attach {record} photo", "Karimov")
    assert stop_at("mia-hq")["left"]["files"] == 2
    [old] = Path("usb").iterdir()
    before = old.read_bytes()
    os.link(old, "remains")  # what a file system keeps of it
    assert [stop_at(home)["took"]["files"] for home in ("imt-4", "scc-hq")] == [2, 2]
    assert Path("remains").read_bytes()[:32] == bytes(32)
    town.ok(f"fetch {sealed} -o mia-hq --wait 0", "Tosheva", "scc-hq")
    assert Path("mia-hq/photo").read_text() == "sealed photo"
    for record in (plain, sealed):
        for officer in ("Karimov", "Rahimov"):
            town.ok(f"erase {record} --reason unfounded --yes", officer)
    for home in ("mia-hq", "scc-hq"):
        old.write_bytes(before)
        assert (b"qizilfurgon" in on_stick(), b"plain photo" in on_stick()) == (True, True)
        stop_at(home)
        assert (b"qizilfurgon" in on_stick(), b"plain photo" in on_stick(), chunks(home)) == (False, False, 0)
        old.write_bytes(before)
        assert stop_at(home)["took"] | {"heard_ms": 0} == dict.fromkeys(stop_at(home)["took"], 0)
        assert (chunks(home), town.json("find qizilfurgon", at=home)["hits"]) == (0, [])
