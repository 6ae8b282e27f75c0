"""`unit.json`, `erasing.json` and `stop.json`: the vectors that need a node with a home."""

from collections import defaultdict
from contextlib import closing
from functools import partial
from hashlib import sha256
from io import BytesIO
from pathlib import Path

import pytest

from keys.keyfile import COSTS, KeyOwner, create_key_file
from keys.signing import PublicKey, SigningKey
from ledger.compartments.shared_node import unshown_spaces
from ledger.entries.ledger import create
from node.client import open_node
from node.client.sealed_access import fetch
from node.commands.access.typed_readers import directory_of
from node.files import FileStore
from node.home import Home, Settings, create_home
from node.session.store import open_reader, write_bundle
from node.stick.stop import Stop
from protocol.frame import decode_frame
from protocol.stick import PartKind, box_pad, open_stick
from protocol.stick_word import unpack_words
from protocol.vectors.vector_cast import NETWORK, NODE
from tests.conformance.bundles import CHARTER_FILE, Case, entries_in, name_of, valid


def new_home(folder: Path, key: SigningKey = NODE) -> Home:
    home = create_home(folder / "home", CHARTER_FILE, Settings())
    create_key_file(home.key_path, key, b"", KeyOwner(key.public, "node", "here", "mia", ""), cost=COSTS["none"])
    with closing(home.open_store()) as storage:
        create(storage, CHARTER_FILE)
    return home


def take_in(home: Home, bundle: str) -> None:
    path = home.path.with_name("bundle")
    path.write_bytes(bytes.fromhex(bundle))
    with open_node(home) as node:
        node.ask("import", path=str(path))
        node.ask("status")  # fills the index


@pytest.mark.parametrize("case", valid("unit"), ids=name_of)
def test_whom_a_unit_means_and_what_its_node_opens(case: Case, tmp_path: Path) -> None:
    home = new_home(tmp_path)
    take_in(home, case["hex"])
    with open_node(home) as node:
        sealed = fetch(home, node)
        if "readers" in case:
            directory = directory_of(sealed, node, PublicKey(bytes.fromhex(case["author"])))
            readers, lists = directory.resolve([case["unit"]])
            assert (sorted([one.agency.hex(), one.unit] for one in readers), lists) == (case["readers"], [])
        else:
            opened = sealed.held.epochs.keys() - unshown_spaces(sealed.held, PublicKey(bytes.fromhex(case["node"])))
            assert [space.hex() for space in opened] == [case["space"]] * case["opens"]


@pytest.mark.parametrize("case", valid("erasing"), ids=name_of)
def test_what_is_left_after_an_erasure(case: Case, tmp_path: Path) -> None:
    home, exported = new_home(tmp_path), BytesIO()
    store = FileStore(home.files_path)
    for chunk in case["chunks"]:
        store.save(bytes.fromhex(chunk))
    for bundle in case["bundles"]:
        take_in(home, bundle)
    with open_reader(home) as ledger:
        write_bundle(ledger, exported.write, {head.key: 0 for head in ledger.heads})
    assert case == case | {
        "bare": sorted(entry.id.hex() for entry, _ in entries_in(exported.getvalue()) if entry.body is None),
        "kept": [chunk for chunk in case["chunks"] if store.has(sha256(bytes.fromhex(chunk)).digest())],
        "on_disk": any(case["word"].encode() in path.read_bytes() for path in home.path.rglob("*") if path.is_file()),
    }


@pytest.mark.parametrize("case", valid("stop"), ids=name_of)
def test_what_a_stop_takes_and_leaves(case: Case, tmp_path: Path) -> None:
    key, stick = SigningKey(bytes.fromhex(case["seed"])), tmp_path / "stick"
    home = new_home(tmp_path, key)
    take_in(home, case["hex"])
    stick.mkdir()
    old = [stick / f"{number:016x}.bin" for number in range(len(case["files"]))]
    for path, raw in zip(old, case["files"], strict=True):
        path.write_bytes(bytes.fromhex(raw))
    report = Stop(home, stick, key).run()
    [new] = set(stick.iterdir()).difference(old)
    opened = open_stick(BytesIO(new.read_bytes()), partial(box_pad, key, NETWORK))
    assert opened is not None
    parts, entries = defaultdict(list), defaultdict(list)
    for kind, content in opened.parts():
        parts[kind].append(content)
    for run in (run for frame in parts[PartKind.FRAME] for run in decode_frame(frame)):
        entries[run.key.hex()] += range(run.seq, run.end)
    with open_reader(home) as ledger:
        receipts = ledger.heads.get(key.public).size
    assert case == case | {
        "takes": report.entries, "receipts": receipts, "entries": entries, "forks": len(parts[PartKind.FORK]),
        "stay": [number for number, path in enumerate(old) if path.exists()],
        "words": sorted(one.word.node.hex() for part in parts[PartKind.WORDS] for one in unpack_words(part)),
    }  # fmt: skip
