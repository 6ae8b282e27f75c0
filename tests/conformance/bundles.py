"""The vectors that are whole ledgers, taken in as a node takes them."""

import json
from io import BytesIO
from tempfile import NamedTemporaryFile
from typing import Any

import pytest

from ledger.entries.ledger import Ledger, create, load
from node.home.bundle_import import Import
from protocol.bundle import read_bundle
from protocol.charter import encode_charter_file
from protocol.entry import Entry, open_row
from protocol.frame import Run, decode_frame
from protocol.message import Frame
from sim.machines.disk import MemoryStorage
from tests.vectors import make_vectors
from tests.vectors.fixtures import vector_cast

CHARTER = vector_cast.founded().charter
CHARTER_FILE = encode_charter_file(vector_cast.founded())
Case = dict[str, Any]


def valid(family: str) -> list[Case]:
    return json.loads((make_vectors.FOLDER / f"{family}.json").read_text())["valid"]


def first_by_default(family: str, count: int) -> list[Any]:
    """The valid cases, of which all but the first ones are left to continuous integration."""
    cases = valid(family)
    return [*cases[:count], *(pytest.param(case, marks=pytest.mark.medium) for case in cases[count:])]


def name_of(case: Case) -> str:
    return case["name"]


def imported(raw: bytes, charter_file: bytes = CHARTER_FILE) -> Ledger:
    """A new ledger after one import of a bundle."""
    ledger = create(MemoryStorage(), charter_file)
    with NamedTemporaryFile(buffering=0) as file:
        file.write(raw)
        ledger.apply(Import(file.name).commit(ledger))
    return ledger


def copied(ledger: Ledger) -> Ledger:
    """A ledger on a copy of another's simulated disk. No signature is checked again."""
    assert isinstance(ledger.storage, MemoryStorage)
    disk = MemoryStorage()
    disk.restore(ledger.storage.snapshot())
    return load(disk)


def synced(raw: bytes) -> Ledger:
    """A new ledger after a peer has sent a bundle's messages one by one, and then once more."""
    ledger = create(MemoryStorage(), CHARTER_FILE)
    for message in 2 * list(read_bundle(BytesIO(raw))):
        ledger.apply(ledger.commit([message.frame if isinstance(message, Frame) else message]))
    return ledger


def runs_in(case: Case) -> list[Run]:
    """The runs in the bundle of a case."""
    frames = (one.frame for one in read_bundle(BytesIO(bytes.fromhex(case["hex"]))) if isinstance(one, Frame))
    return [run for frame in frames for run in decode_frame(frame)]


def entries_in(raw: bytes) -> list[tuple[Entry, bytes]]:
    """A bundle's entries and their rows."""
    entries = []
    for run in (run for one in read_bundle(BytesIO(raw)) if isinstance(one, Frame) for run in decode_frame(one.frame)):
        place = run.place
        for row in run.rows:
            entries.append((open_row(row, place), row))
            place = entries[-1][0].after
    return entries
