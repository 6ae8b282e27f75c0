"""The session that each front end gives to actions. Its node answers with the officer's own records too."""

from collections.abc import Iterator
from contextlib import contextmanager

from node.app.core.session import Session
from node.client import Node
lazy from node.app.reading.reader import ReadingNode


class ReadingSession(Session):
    """A session in which no action can forget the officer's key: see `ReadingNode`, with `opens_key` False."""

    __slots__ = ()

    @contextmanager
    def node(self) -> Iterator[Node]:
        """Connect to the home's running node, or open its store if none runs."""
        with super().node() as node:
            yield ReadingNode(self, node, opens_key=False)
