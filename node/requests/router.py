"""Routes a request to its handler, and answers it from one ledger and its index."""

from functools import cached_property
from importlib import import_module

from keys.errors import UsageError
from node.api.arguments import Request
from node.api.request import Handler, as_value
from node.api.table import load_all_specs, spec_of
from node.requests.core.sources import Sources
from protocol.codec import Value
lazy from node.requests.alerts.kept_list import KeptWantedList


def find_handler(op: str) -> Handler[Sources] | None:
    """Return the function that checks a request and answers it; None if the ledger alone cannot answer `op`.

    Its code is loaded only now, because a stopped node answers in the command's own process.
    """
    module = spec_of(op).answered_in
    return dict(import_module(f"node.requests.{module}").HANDLERS)[op] if module else None


def load_all_handlers() -> None:
    """Load the code of every handler. A daemon does so when it starts, as an upgrade may replace the files later."""
    for op in load_all_specs():
        find_handler(op)


class RequestRouter(Sources):
    """Answers requests of the form {"op": name, ...}.

    It neither waits for the index nor opens sealed entries: `node/requests/dispatch.py` does that.
    """

    @cached_property
    def wanted_list(self) -> "KeptWantedList":
        """The alerts in force, as they were when the last request needed them."""
        return KeptWantedList()

    def answer(self, request: Request) -> Value:
        """Return the answer as it may be shown. Raises UsageError for an unknown request, and what a handler raises."""
        return self.disclose(request, self.look_up(request))

    def look_up(self, request: Request) -> Value:
        """Return the answer including the content of marked records. Pass it through `disclose` before it is shown.

        Slow requests may call this from a thread.
        """
        op = str(request.get("op"))
        handler = find_handler(op)
        if handler is None:
            raise UsageError(
                "unknown request {request}; the command and the running node have different versions",
                request=repr(op[:24]),
            )
        sources = self.bind(request)
        answer = as_value(handler(sources, {name: argument for name, argument in request.items() if name != "why"}))
        outside = sources.searched.outside
        return {**answer, "adopted": [*outside.records()]} if outside.steps and isinstance(answer, dict) else answer

    def disclose(self, request: Request, answer: Value, *, follows: bool = False) -> Value:
        """Log who reads the marked records in an answer, or else hide them. See `Disclosure.disclose`."""
        return self.disclosure.disclose(request, answer, follows=follows)
