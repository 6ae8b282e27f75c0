"""Records what a command tells its node."""

from contextlib import contextmanager
from unittest.mock import patch

from node.client import connection


@contextmanager
def overhearing():
    """Yield the list of all that is sent to a running node."""
    sent, framed = [], connection.framed
    with patch.object(connection, "framed", lambda *parts: sent.append(repr(parts)) or framed(*parts)):
        yield sent
