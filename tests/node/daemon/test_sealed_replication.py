"""Which offers of sealed files a node takes, and when such a file goes."""

from pathlib import Path
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
import trio

from keys.signing import PublicKey
from node.daemon.files.sealed_replication import SealedReplicator
from node.engine.events import KeepRequested
from node.files.store import FileStore
from node.home import Home
from node.home.scrub import drop_sealed_files, erased_files
from protocol.entry import EntryId
from tests.support.ledgers import World

PEER = PublicKey(bytes(32))
SEALED, PLAIN, ERASED, UNKNOWN = (EntryId(bytes([number]) * 32) for number in range(4))


async def test_offer_is_taken_only_for_a_sealed_entry_here_and_for_anothers_file(tmp_path: Path) -> None:
    entries = {
        SEALED: SimpleNamespace(kind="sealed", body=b"text"),
        PLAIN: SimpleNamespace(kind="step", body=b"text"),
        ERASED: SimpleNamespace(kind="sealed", body=None),
    }
    ledger: Any = SimpleNamespace(entry=entries.get)
    store, own, theirs = FileStore(tmp_path / "files"), b"o" * 32, b"t" * 32
    store.pin(own)
    store.has_room = lambda: True  # type: ignore[method-assign]
    copies = SealedReplicator(store, ledger, list, lambda *_: True, lambda _: None, lambda _: None, Random(1))
    for file, step in ((own, SEALED), (theirs, PLAIN), (theirs, ERASED), (theirs, UNKNOWN), (theirs, SEALED)):
        copies.offered(KeepRequested(PEER, file, step))
    taken = copies.changed.next
    async with trio.open_nursery() as nursery:
        nursery.start_soon(copies.take_offers)
        await taken.wait()
        nursery.cancel_scope.cancel()
    assert (store.steps(), store.holder(theirs)) == ({theirs: {SEALED}}, PEER)


def test_file_stays_until_all_its_steps_are_erased(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    home, ledger, erased = Home(tmp_path), World().ledger, {ERASED}
    monkeypatch.setattr("node.home.scrub.is_erased", lambda _view, step: step in erased)
    store = FileStore(home.files_path)
    file = store.save(store.save(b"ciphertext"))
    for step in (SEALED, ERASED):
        store.note_step(file, step)
    assert erased_files(store, ledger) == []
    drop_sealed_files(home, ledger, [file])  # as the reader of the erased step has it done
    assert store.is_whole(file)
    erased.add(SEALED)
    drop_sealed_files(home, ledger, erased_files(store, ledger))
    assert (store.has(file), store.steps()) == (False, {})
