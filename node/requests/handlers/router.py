"""The desk answers a request from one ledger and its index, as the request's row in `node/api/table.py` says."""

from operator import attrgetter
from typing import cast

from keys.errors import UsageError
from keys.moved import keep_moved_members
from node.api.arguments import Request
from node.api.table import load, row_of
from node.requests.views.sources import Sources
from protocol.codec import Value


class Desk(Sources):
    """Answers requests {"op": name, ...}. It neither waits for the index nor opens what is sealed: `dispatch` does."""

    def answer(self, request: Request) -> Value:
        """The answer as it may be shown. Raises UsageError on an unknown request, and what the request raises."""
        return self.disclose(request, self.look_up(request))

    def look_up(self, request: Request) -> Value:
        """The answer with the content of marked records, for `disclose` only. Long requests may run in a thread."""
        place = row_of(request.get("op")).answer
        if not place:
            raise UsageError(
                "unknown request {request}; command line and node differ in version",
                request=repr(str(request.get("op"))[:24]),
            )
        return cast("Value", load(place)(self, request) if ":" in place else attrgetter(place)(self)(request))

    def disclose(self, request: Request, answer: Value, *, follows: bool = False) -> Value:
        """See `Disclosure.disclose`."""
        return self.disclosure.disclose(request, answer, follows=follows)


keep_moved_members(Desk)
