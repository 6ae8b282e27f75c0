"""`stop.json`: a node takes from a stick, and leaves there, what the cases say."""

import os
from collections import defaultdict
from functools import partial
from hashlib import sha256
from io import BytesIO
from itertools import groupby
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import patch

import pytest

from keys.signing import SigningKey
from node.app.core.store import open_reader
from node.app.stick.statements import KnownWords
from node.app.stick.sync import StickExchange
from node.files.store import FileStore
from node.home import Home
from protocol.frame import decode_frame
from protocol.stick import UNFINISHED, OpenedStick, PartKind, box_pad, open_stick
from protocol.stick_word import Word, unpack_hashes, unpack_words
from tests.conformance.bundles import Case, first_by_default, name_of
from tests.support.vector_homes import new_home, take_in
from tests.vectors.fixtures.vector_cast import NETWORK

pytestmark = pytest.mark.usefixtures("_in_2026")
unhex = bytes.fromhex


class Stick:
    """A folder with the files and the room of a case, that notes what is in it whenever that is made durable."""

    def __init__(self, folder: Path, case: Case) -> None:
        self.folder, self.room_bytes = folder, case.get("room_bytes", 1 << 30)
        self.old = [folder / f"{number:016x}.bin" for number in range(len(case["files"]))]
        self.durable: list[dict[Path, bytes]] = []
        self._fsync, self._statvfs = os.fsync, os.statvfs
        folder.mkdir()
        for path, raw in zip(self.old, case["files"], strict=True):
            path.write_bytes(unhex(raw))

    def files(self) -> dict[Path, bytes]:
        return {path: path.read_bytes() for path in self.folder.iterdir()}

    def fsync(self, descriptor: int) -> None:
        self._fsync(descriptor)
        if any(os.path.samestat(os.fstat(descriptor), path.stat()) for path in (self.folder, *self.folder.iterdir())):
            self.durable.append(self.files())

    def statvfs(self, path: Path) -> object:
        if path != self.folder:
            return self._statvfs(path)
        return SimpleNamespace(f_bavail=self.room_bytes - sum(map(len, self.files().values())), f_frsize=1)

    def states(self, whole: dict[Path, bytes]) -> list[list[str]]:
        """Of these files. One that is neither whole nor marked by zeros has no name."""
        names = {path: {None: "none", raw: "whole", UNFINISHED + raw[32:]: "zeros"} for path, raw in whole.items()}
        found = ([names[path].get(files.get(path)) for path in whole] for files in self.durable)
        return [state for state, _ in groupby(found)]


def prepare(home: Home, key: SigningKey, case: Case) -> None:
    take_in(home, case["hex"])
    store = FileStore(home.files_path)
    for begins, size in case.get("chunks", ()):
        store.save(unhex(begins).ljust(size, b"\0"))
    for file in case.get("attached_here", ()):
        store.pin(unhex(file))
    if "had" in case:
        with open_reader(home) as ledger:
            words = KnownWords(home, ledger, key.public)
        words.took = {*map(unhex, case["had"])}
        words.save()


def opened_by(seed: str, raw: bytes) -> OpenedStick | None:
    return open_stick(BytesIO(raw), partial(box_pad, SigningKey(unhex(seed)), NETWORK))


def said(word: Word) -> Case:
    files = {name: sorted(map(bytes.hex, unpack_hashes(getattr(word, name)))) for name in ("wants", "offers", "took")}
    bodies = [[key.hex(), first, end] for key, first, end in word.spans()]
    return {"time_ms": word.time_ms, "serial": word.serial, "signed": word.signed, "bodies": bodies, **files}


def content_of(raw: bytes, case: Case) -> Case:
    """What the new file holds; raw is empty where there is none."""
    in_order = list(opened_by(case["seed"], raw).parts()) if raw else []
    parts, entries = defaultdict(list), defaultdict(list)
    for kind, content in in_order:
        parts[kind].append(content)
    for run in (run for frame in parts[PartKind.FRAME] for run in decode_frame(frame)):
        entries[run.key.hex()] += range(run.seq, run.end)
    words = {one.word.node.hex(): one.word for part in parts[PartKind.WORDS] for one in unpack_words(part)}
    assert [sha256(chunk).digest() for chunk in parts[PartKind.CHUNK]] == parts[PartKind.FILE]
    return {
        "entries": entries, "order": [*entries], "forks": len(parts[PartKind.FORK]), "words": sorted(words),
        "attached": [sha256(listed).hexdigest() for listed in parts[PartKind.FILE]], "size_bytes": len(raw),
        "kinds": [kind for kind, _ in groupby(kind for kind, _ in in_order)],
        "says": said(words[case["key"]]) if raw else None,
        "serials": {node: word.serial for node, word in words.items() if node != case["key"]},
        "opens": {seed: opened_by(seed, raw) is not None for seed in case.get("opens", ())},
    }  # fmt: skip


@pytest.mark.parametrize("case", first_by_default("stop", 20), ids=name_of)
def test_what_a_stop_takes_and_leaves(case: Case, tmp_path: Path) -> None:
    key, stick = SigningKey(unhex(case["seed"])), Stick(tmp_path / "stick", case)
    home, before = new_home(tmp_path, key), stick.files()
    prepare(home, key, case)
    with patch.multiple(os, fsync=stick.fsync, statvfs=stick.statvfs), patch("node.app.stick.sync.wall_ms") as clock:
        clock.return_value = case["now_ms"]
        report = StickExchange(home, stick.folder, key).run()
    new = {path: raw for path, raw in stick.files().items() if path not in before}
    [raw] = new.values() or [b""]
    with open_reader(home) as ledger:
        receipts = ledger.heads.get(key.public).size
    found = content_of(raw, case) | {
        "takes": report.entries, "receipts": receipts, "states": stick.states(before | new),
        "stay": [number for number, path in enumerate(stick.old) if path.exists()],
        "keeps": sorted(path.parent.name + path.name for path in home.files_path.glob("??/*")),
    }  # fmt: skip
    assert {name: found[name] for name in found.keys() & case} == {name: case[name] for name in found.keys() & case}
