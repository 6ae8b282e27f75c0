"""The list of cases."""

from typing import Final

from starlette.responses import Response

from node.api.arguments import LIMIT_MAX
from node.app.cases.listing import list_cases
from node.app.core.interaction import notify
from node.app.reading.gaps import cut_sentence, unread_notices
from node.web.core.request import PageCall, Responder

_ROWS: Final = 50  # until the officer asks for all


def cases(call: PageCall) -> Response:
    """Show the latest cases."""
    with call.reading() as node:
        listed = list_cases(call.session, node, limit=LIMIT_MAX if call.part("all") else _ROWS)
    for notice in unread_notices(listed.answer, is_list=True):
        notify(notice)
    cut = cut_sentence(len(listed.answer["hits"]), listed.answer.get("total"))
    return call.screen("cases", cases=listed.cases, cut=cut)


ADDRESSES: Final[dict[str, Responder]] = {"GET /cases": cases}
