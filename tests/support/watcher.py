"""Runs the daemon's `watch` against a stopped node, so that a test needs no processes."""

from contextlib import closing, suppress
from pathlib import Path

from node.api.table import spec_of
from node.client.offline import open_direct
from node.daemon.control.watch import MatchStream
from node.home import open_home


class Watcher:
    """One watch that began before the first record. `latest` has its last line about each record."""

    def __init__(self, home_name, request):
        self.latest = {}
        self._home, self._request = Path(home_name), {"op": "watch", "user": "watcher", **request}
        self._node = self._stream = None

    def __getattr__(self, name):
        """The stream takes this object for its node."""
        return getattr(self._node, name)

    def read_news(self):
        """Return the lines that the watch prints about all that has arrived since the last call."""
        lines = []

        async def collect(items):
            lines.extend(items)

        async def follow():
            await self._node.catch_up(spec_of("find"))
            self._stream = self._stream or MatchStream(self, None, self._request, None)
            self._stream._send_items = collect
            await self._stream._send_news()

        with closing(open_direct(open_home(self._home))) as self._node, suppress(StopIteration):
            follow().send(None)
            raise AssertionError("a stopped node has nothing to wait for")
        self.latest |= {line["id"]: line for line in lines}
        return lines
