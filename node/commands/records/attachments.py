"""The chunks of attached files, in the home or through the running node: for `attach` and `fetch`."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from hashlib import sha256

from node.client import Node, open_node
from node.errors import not_understood
from node.files import FileStore
from node.home import Home, is_closed


class _AtNode(FileStore):
    """The chunks of a node whose folder is closed to this account: by way of the node."""

    def __init__(self, home: Home, node: Node) -> None:
        super().__init__(home.files_path)
        self._node = node

    def has(self, known: bytes) -> bool:
        return self.read(known) is not None

    def read(self, known: bytes) -> bytes | None:
        found = self._node.ask("chunk", chunk=known)
        return found if isinstance(found, bytes) and sha256(found).digest() == known else None

    def save_all(self, chunks: Mapping[bytes, bytes]) -> None:
        for known, content in chunks.items():
            if self._node.ask("chunk", content=content) != known:
                raise not_understood()

    def pin(self, list_hash: bytes) -> None:
        self._node.ask("chunk", chunk=list_hash, pin=True)

    def note_step(self, list_hash: bytes, step: bytes) -> None:
        self._node.ask("chunk", chunk=list_hash, step=step)


@contextmanager
def open_chunks(home: Home) -> Iterator[FileStore]:
    """A home's chunk store: direct, or through the node if this account cannot read the folder."""
    if not is_closed(home):
        yield FileStore(home.files_path)
        return
    with open_node(home) as node:
        yield _AtNode(home, node)
