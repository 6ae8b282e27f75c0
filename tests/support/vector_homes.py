"""Real homes that hold the ledger of a test vector."""

from contextlib import closing
from pathlib import Path

from keys.keyfile import COSTS, KeyOwner, create_key_file
from keys.signing import SigningKey
from ledger.entries.ledger import create
from node.app.core.session import Session
from node.client import open_node
from node.files.store import FileStore
from node.home import Home
from node.home.layout import create_home
from node.home.settings import Settings
from tests.conformance.bundles import CHARTER_FILE, Case
from tests.vectors.fixtures.vector_cast import NODE


def new_home(folder: Path, key: SigningKey = NODE) -> Home:
    home = create_home(folder / "home", CHARTER_FILE, Settings(listen=("/ip4/127.0.0.1/tcp/0",)))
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


def officer_at(home: Home, key: SigningKey) -> Session:
    path = home.path.with_name("officer.key")
    create_key_file(path, key, b"", KeyOwner(key.public, "officer", "ali", "mia", ""), cost=COSTS["none"])
    return Session(home_option=home.path, key_option=path)


def files_of(home: Home, case: Case) -> FileStore:
    store = FileStore(home.files_path)
    for chunk in case["chunks"]:
        store.save(bytes.fromhex(chunk))
    for file, step in case["attached_here"] + case["taken"]:
        store.note_step(bytes.fromhex(file), bytes.fromhex(step))
    for file, _ in case["attached_here"]:
        store.pin(bytes.fromhex(file))
    return store
