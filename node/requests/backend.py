"""What answering a request needs from a running or a stopped node, and the step that adds the sealed records."""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import Protocol, cast

from node.api.arguments import Request
from node.api.table import RequestSpec, spec_of
from node.requests.elsewhere import add_elsewhere
from node.requests.router import RequestRouter
from node.requests.sealed.merge import merge_answer, question
from protocol.codec import Value
from protocol.limits import SEQ_MAX

type SendItems = Callable[[Sequence[Value]], Awaitable[None]]


class Backend(Protocol):
    """What a running node (`LiveRequests`) and a stopped one (`StoppedNode`) do differently."""

    desk: RequestRouter

    def act(self, request: Request) -> object:
        """Carry out an action. Return its answer, or an awaitable of it."""

    async def stream(self, request: Request, send_items: SendItems | None) -> None:
        """Keep sending items until the client disconnects."""

    async def catch_up(self, row: RequestSpec) -> int:
        """Let the index catch up, and return how many entries it still lacks. Raises if `row` needs all of them."""

    def index_trouble(self) -> str:
        """Return why the index is behind, or ""."""

    async def look_up(self, request: Request, row: RequestSpec) -> Value:
        """Call `RequestRouter.look_up` without holding up other work."""

    async def read_sealed(self, question: Request) -> Mapping[str, Value] | None:
        """Call `SealedReader.answer` with the node's key; None if that is not possible now.

        The result has "must_run" if that key is locked.
        """


def count_unsearched(sealed_result: Mapping[str, Value]) -> int:
    """Return how many sealed entries the answer of `read_sealed` does not cover."""
    return cast("int", sealed_result["missing"])


def count_unopened(sealed_result: Mapping[str, Value]) -> int:
    """Return how many of those entries may be alerts, or steps on them."""
    return count_unsearched(sealed_result) - cast("int", sealed_result.get("skimmed", 0))


async def merge_sealed_records(
    node: Backend, request: Request, plain: Value, count: Callable[[Mapping[str, Value]], int] = count_unsearched
) -> tuple[Value, int]:
    """Merge the records that are sealed for the node into an answer.

    Returns the merged answer, and how many sealed entries were not searched, as `count` counts them.
    """
    sealed_question, row = question(request, plain), spec_of(request.get("op"))
    if sealed_question is None:
        return plain, 0
    if not row.index:
        await node.catch_up(row)  # the index knows where the sealed entries are
    if not node.desk.index.sealed(0, 1):
        return plain, 0
    sealed_result = await node.read_sealed({**sealed_question, "may_defer": True})
    is_asked_by_reader = "elsewhere" in request  # then the client has an index of its own, and needs "adopted"
    if sealed_result is not None and isinstance(elsewhere := sealed_result.get("elsewhere"), dict):
        request = add_elsewhere(request, elsewhere)
        plain = await node.look_up(request, row)
        sealed_result = await node.read_sealed(question(request, plain) or sealed_question)
    if sealed_result is None:
        return plain, len(node.desk.index.sealed(0, SEQ_MAX))
    answer = merge_answer(request, plain, sealed_result)
    if isinstance(answer, dict) and not is_asked_by_reader:
        answer.pop("adopted", None)
    if sealed_result.get("must_run") and isinstance(answer, dict) and answer.get("sealed_unread"):
        answer["must_run"] = True
    return answer, count(sealed_result)
