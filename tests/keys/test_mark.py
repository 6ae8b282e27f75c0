"""The high-water mark: a key never signs twice at one place."""

import os
import shutil
from contextlib import nullcontext
from hashlib import sha256
from pathlib import Path

import pytest

from keys import files
from keys.errors import MarkError
from keys.mark import Mark, birth_ns_of
from keys.signing import PublicKey

KEY = PublicKey(b"\x01" * 32)


def identity(seq: int) -> bytes:
    return seq.to_bytes(32, "big")


def test_new_key_may_sign(tmp_path: Path) -> None:
    Mark.create(tmp_path / "m", KEY)
    assert Mark.open(tmp_path / "m", KEY).check(0, None) == "ok"
    with pytest.raises(MarkError, match="never overwritten"):
        Mark.create(tmp_path / "m", KEY)


def test_key_is_ahead_of_a_log_that_lacks_only_its_last_entry(tmp_path: Path) -> None:
    mark = Mark.open(tmp_path / "m", KEY)
    mark.adopt(5, identity(4))
    assert [mark.is_ahead_of(size) for size in (4, 5)] == [True, False]


def test_key_is_ahead_only_of_a_log_that_its_pending_rows_cannot_complete(tmp_path: Path) -> None:
    mark = Mark.open(tmp_path / "m", KEY)
    mark.adopt(3, identity(2))
    mark.advance(4, identity(4), [b"rows"], first_seq=3)
    assert [mark.is_ahead_of(size) for size in (2, 3, 4)] == [True, False, False]


def test_key_without_a_mark_is_lost_until_it_adopts_the_end_of_its_log(tmp_path: Path) -> None:
    mark = Mark.open(tmp_path / "m", KEY)
    assert mark.check(5, identity(4)) == "lost"
    mark.adopt(5, identity(4))
    again = Mark.open(tmp_path / "m", KEY)
    assert (again.lost, again.seq, again.check(5, identity(4))) == (False, 4, "ok")


@pytest.mark.parametrize("signed", [0, 3])
def test_log_that_is_ahead_bars_the_key_for_ever(tmp_path: Path, signed: int) -> None:
    mark = Mark.create(tmp_path / "m", KEY)
    if signed:
        mark.advance(signed - 1, identity(signed - 1))
    with pytest.raises(MarkError, match="second copy is in use"):
        Mark.open(tmp_path / "m", KEY).check(signed + 1, identity(signed))
    with pytest.raises(MarkError, match="second copy is in use"):  # also when the log is as it was
        Mark.open(tmp_path / "m", KEY).check(signed, identity(signed - 1) if signed else None)


def test_replaced_key_signs_nothing_more(tmp_path: Path) -> None:
    mark = Mark.create(tmp_path / "m", KEY)
    mark.advance(0, identity(0), [b"a text"])
    mark.retire()
    with pytest.raises(MarkError, match="replaced"):
        Mark.open(tmp_path / "m", KEY).check(1, identity(0))
    assert b"a text" not in (tmp_path / "m").read_bytes(), "it may be erased, and nobody opens this any more"


def test_copied_or_restored_mark_is_noticed_and_a_renamed_folder_is_not(tmp_path: Path) -> None:
    home = tmp_path / "home"
    home.mkdir()
    Mark.create(home / "m", KEY).advance(4, identity(4))
    home.rename(tmp_path / "renamed")
    path = tmp_path / "renamed" / "m"
    if birth_ns_of(path) == 0:
        pytest.skip("this file system does not tell when a file was made")
    assert Mark.open(path, KEY).check(5, identity(4)) == "ok"
    while True:  # the clock of the file system has ticked when the copy is born later
        shutil.copytree(path.parent, tmp_path / "copy", dirs_exist_ok=True)
        if birth_ns_of(tmp_path / "copy" / "m") > birth_ns_of(path):
            break
        shutil.rmtree(tmp_path / "copy")
    with pytest.raises(MarkError, match="copied or restored"):
        Mark.open(tmp_path / "copy" / "m", KEY).check(5, identity(4))
    kept = path.read_bytes()
    path.unlink()
    path.write_bytes(kept)
    with pytest.raises(MarkError, match="copied or restored"):
        Mark.open(path, KEY).check(5, identity(4))


def test_mark_of_version_1_is_read_and_written_anew(tmp_path: Path) -> None:
    raw = b"hamkor mark 1\n" + KEY + (4).to_bytes(8, "big") + identity(4) + (4).to_bytes(8, "big") + bytes(4)
    (tmp_path / "m").write_bytes(raw + sha256(raw).digest())
    mark = Mark.open(tmp_path / "m", KEY)
    assert mark.check(5, identity(4)) == "ok"
    mark.advance(5, identity(5))
    assert (tmp_path / "m").read_bytes().startswith(b"hamkor mark 2\n")
    assert Mark.open(tmp_path / "m", KEY).seq == 5


def test_mark_survives_and_matches_the_log(tmp_path: Path) -> None:
    Mark.open(tmp_path / "m", KEY).advance(4, identity(4), (b"rows",))
    again = Mark.open(tmp_path / "m", KEY)
    assert (again.seq, again.id, again.pending) == (4, identity(4), (b"rows",))
    assert again.check(5, identity(4)) == "ok"


def test_rows_signed_before_a_crash_are_submitted_again(tmp_path: Path) -> None:
    Mark.open(tmp_path / "m", KEY).advance(6, identity(6), (b"rows",), first_seq=5)
    assert Mark.open(tmp_path / "m", KEY).check(5, identity(4)) == "resubmit"


@pytest.mark.parametrize("size", [0, 1, 3])
def test_restored_copy_is_refused_and_told_what_to_do(tmp_path: Path, size: int) -> None:
    Mark.open(tmp_path / "m", KEY).advance(4, identity(4), (b"rows",))
    with pytest.raises(MarkError, match="new key"):
        Mark.open(tmp_path / "m", KEY).check(size, identity(size - 1) if size else None)


def test_other_entry_in_the_place_of_ours_is_refused(tmp_path: Path) -> None:
    Mark.open(tmp_path / "m", KEY).advance(4, identity(4), (b"rows",))
    with pytest.raises(MarkError, match="has also signed entries somewhere else"):
        Mark.open(tmp_path / "m", KEY).check(5, identity(99))


def test_seq_never_goes_back(tmp_path: Path) -> None:
    mark = Mark.open(tmp_path / "m", KEY)
    mark.advance(4, identity(4))
    with pytest.raises(MarkError, match="signed already"):
        mark.advance(4, identity(5))


def test_every_flipped_bit_and_truncation_is_noticed(tmp_path: Path) -> None:
    path = tmp_path / "m"
    Mark.open(path, KEY).advance(4, identity(4), (b"rows",))
    good = path.read_bytes()
    for size in range(len(good)):
        path.write_bytes(good[:size])
        with pytest.raises(MarkError, match="is damaged"):
            Mark.open(path, KEY)
    for bit in range(0, len(good) * 8, 3):
        changed = bytearray(good)
        changed[bit // 8] ^= 1 << bit % 8
        path.write_bytes(bytes(changed))
        with pytest.raises(MarkError, match="is damaged"):
            Mark.open(path, KEY)


def undone(path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A mark of five entries, and one of six beside it, as after a power cut that undid the renaming; where that is."""
    Mark.open(path, KEY).advance(4, identity(4), (b"rows",))
    with monkeypatch.context() as patch:
        patch.setattr(Path, "replace", lambda _self, _target: None)
        Mark.open(path, KEY).advance(5, identity(5), (b"more",))
    return path.with_name(f".{path.name}.new")


def test_mark_whose_renaming_a_power_cut_undid_is_the_mark(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path = tmp_path / "m"
    undone(path, monkeypatch)
    old = path.read_bytes()
    mark = Mark.open(path, KEY)
    assert (mark.seq, mark.pending, mark.check(5, identity(4))) == (5, (b"more",), "resubmit")
    with monkeypatch.context() as patch:  # the next signature fails: what is durable stays
        patch.setattr(os, "write", lambda _descriptor, _content: Path("/nonexistent").stat())
        with pytest.raises(MarkError, match="cannot be written"):
            mark.advance(6, identity(6))
    assert Mark.open(path, KEY).seq == 5
    assert path.read_bytes() != old
    Mark.open(path, KEY).advance(6, identity(6))
    assert Mark.open(path, KEY).check(7, identity(6)) == "ok"
    assert list(tmp_path.iterdir()) == [path]


def test_mark_that_was_cut_off_in_the_writing_does_not_count(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    new = undone(tmp_path / "m", monkeypatch)
    whole = new.read_bytes()
    for size in range(len(whole)):
        new.write_bytes(whole[:size])
        assert Mark.open(tmp_path / "m", KEY).seq == 4
    Mark.open(tmp_path / "m", KEY).advance(5, identity(5))
    assert Mark.open(tmp_path / "m", KEY).seq == 5


def test_copied_mark_that_has_not_its_name_yet_is_noticed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    new = undone(tmp_path / "m", monkeypatch)
    if birth_ns_of(new) == 0:
        pytest.skip("this file system does not tell when a file was made")
    kept, born = new.read_bytes(), birth_ns_of(new)
    while birth_ns_of(new) <= born:  # until the clock of the file system has ticked
        new.unlink()
        new.write_bytes(kept)
    with pytest.raises(MarkError, match="copied or restored"):
        Mark.open(tmp_path / "m", KEY).check(6, identity(5))


def test_old_mark_written_over_the_new_one_in_place_is_noticed(tmp_path: Path) -> None:
    path = tmp_path / "m"
    Mark.open(path, KEY).advance(4, identity(4))
    if birth_ns_of(path) == 0:
        pytest.skip("this file system does not tell when a file was made")
    old, born, seq = path.read_bytes(), birth_ns_of(path), 4
    while birth_ns_of(path) <= born:
        seq += 1
        Mark.open(path, KEY).advance(seq, identity(seq))
    path.write_bytes(old)
    with pytest.raises(MarkError, match="copied or restored"):
        Mark.open(path, KEY).check(5, identity(4))


def test_mark_is_synced_before_it_is_given_out_and_each_is_a_file_of_its_own(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    synced: list[int] = []
    monkeypatch.setattr(os, "fsync", lambda descriptor: synced.append(os.fstat(descriptor).st_ino))
    mark = Mark.open(tmp_path / "m", KEY)
    kept = []
    for seq in range(3):
        mark.advance(seq, identity(seq))
        kept.append((tmp_path / "m").open("rb"))  # so that its number is not given to another
        assert synced[-1] == (tmp_path / "m").stat().st_ino
    assert len({os.fstat(file.fileno()).st_ino for file in kept}) == 3
    for file in kept:
        file.close()


def test_mark_of_another_key_is_refused(tmp_path: Path) -> None:
    Mark.open(tmp_path / "m", KEY).advance(0, identity(0))
    with pytest.raises(MarkError, match="another key"):
        Mark.open(tmp_path / "m", PublicKey(b"\x02" * 32))


HOUR_NS = 3600 * 10**9


@pytest.mark.parametrize(
    ("written_ns", "read_ns", "stick", "of_node", "signs"),
    [
        (7, 7 + 5 * HOUR_NS, True, False, True), (7 + 23 * HOUR_NS // 4, 7, True, False, True),  # other time zones
        (7, 7 + 5 * HOUR_NS + 10**7, True, False, False), (7, 7 + 48 * HOUR_NS, True, False, False),
        (7, 7 + 5 * HOUR_NS, False, False, False),
        (0, 0, False, False, True), (7, 0, True, False, True), (0, 7, True, False, True),  # drivers without births
        (7, 0, False, False, False), (0, 0, False, True, False), (0, 0, True, True, False),
    ],
)  # fmt: skip
def test_in_another_machine_a_key_that_travels_signs_and_a_copy_does_not(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, written_ns: int, read_ns: int, stick: bool, of_node: bool,
    signs: bool,
) -> None:  # fmt: skip
    monkeypatch.setattr("keys.mark.has_modes", lambda _file: not stick)
    monkeypatch.setattr("keys.mark.birth_ns_of", lambda file: written_ns if isinstance(file, int) else read_ns)
    monkeypatch.setattr("keys.mark._machine", lambda: b"A" * 32)
    Mark.create(tmp_path / "m", KEY)
    monkeypatch.setattr("keys.mark._machine", lambda: b"B" * 32)
    with nullcontext() if signs else pytest.raises(MarkError, match="copied or restored"):
        assert Mark.open(tmp_path / "m", KEY, of_node=of_node).check(0, None) == "ok"


def test_a_stick_is_synced_under_both_names_of_a_new_mark(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    synced: list[str] = []
    for module in ("keys.mark", "keys.files"):
        monkeypatch.setattr(f"{module}.has_modes", lambda _file: False)
    monkeypatch.setattr("keys.files.sync_disk", lambda folder: synced.extend(path.name for path in folder.iterdir()))
    Mark.create(tmp_path / "m", KEY)
    assert synced == [".m.new", "m"]


def test_the_harmless_cause_is_told_first(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refusal(size: int) -> str:
        with pytest.raises(MarkError) as refused:
            Mark.open(tmp_path / "m", KEY).check(size, identity(size - 1))
        return str(refused.value)

    monkeypatch.setattr("keys.mark.birth_ns_of", lambda _file: 1)
    Mark.create(tmp_path / "m", KEY).advance(4, identity(4))
    assert "let the two nodes sync" in refusal(2)
    assert "rekey" not in refusal(2)
    monkeypatch.setattr("keys.mark.birth_ns_of", lambda _file: 2)  # the key was moved to a stick
    assert ["delete this one file" in refusal(size) for size in (4, 5, 6)] == [False, True, False]


def test_saving_a_mark_does_not_read_the_mount_table(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(path: str, *_: object, **_options: object) -> None:
        pytest.fail(f"{path} is read")

    with (tmp_path / "probe").open("wb") as probe:
        if not files._is_on_common_file_system(probe.fileno()):
            pytest.skip("only the mount table tells what this file system is")
    monkeypatch.setattr(files, "open", refuse, raising=False)
    Mark.create(tmp_path / "m", KEY).adopt(1, identity(0))
