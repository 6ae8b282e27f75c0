"""Keeps the store of a stopped node open from one request to the next, as a running node does.

An import opens the store many times, which takes a third of its time. This is for tests that type many commands in
one thread, and that change neither the store, the index nor the settings in any other way.
"""

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from unittest.mock import patch

import pytest

from node.client import offline
from node.client.offline import StoppedNode
from node.home.layout import Home


class _IdleNodes:
    """The nodes that a command has closed, and that are in fact still open."""

    def __init__(self) -> None:
        self._nodes: dict[Path, StoppedNode] = {}
        self._open_node, self._open_store = offline._open_store, Home.open_store

    def open_node(self, home: Home, journal, *, readonly: bool) -> StoppedNode:
        """Return the home's idle node, or else open it. A node that is in use cannot be opened again, as always."""
        if readonly or journal is not None:
            return self._open_node(home, journal, readonly=readonly)
        path = home.path.resolve()
        node = self._nodes.pop(path, None) or self._open_node(home, None, readonly=False)
        node.close = lambda: self._nodes.update({path: node})
        return node

    def open_store(self, home: Home, *, readonly: bool = False):
        """Make way for a command that opens a store without a node."""
        self.close()
        return self._open_store(home, readonly=readonly)

    def close(self) -> None:
        while self._nodes:
            StoppedNode.close(self._nodes.popitem()[1])


@pytest.fixture
def store_stays_open() -> Iterator[None]:
    """Keep the stores that commands use open until the end of the test."""
    with (
        closing(_IdleNodes()) as idle,
        patch.object(offline, "_open_store", idle.open_node),  # not `open_direct`, which others import and would keep
        patch.object(Home, "open_store", autospec=True, side_effect=idle.open_store),
    ):
        yield
