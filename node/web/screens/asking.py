"""The part of the search screen that asks the other agencies, and shows their answers."""

from typing import NamedTuple

from starlette.responses import Response

from ledger.hits.forms import read_selectors
from node.app.core.results import WriteResult
from node.app.hits.ask import HitReport, ask_agencies, describe_compared, find_latest_report, read_typed_target
from node.app.hits.news import callback_phone
from node.text.i18n import _
from node.web.core.request import PageCall


class HitLine(NamedTuple):
    """What the template asking.html shows."""

    phone: str
    report: HitReport
    compared: list[str]


def hit_line(call: PageCall, words: str) -> HitLine | None:
    """Return the latest answers about the words of a search, or None if the agencies cannot be asked about them."""
    report = find_latest_report(call.session, words)
    if report is None:
        return None
    return HitLine(callback_phone(call.session), report, describe_compared(read_selectors(words)))


def ask(call: PageCall) -> Response:
    """Sign a hit/no-hit question to the other agencies about a search's words, and return to the search screen.

    This does not wait, because that screen shows the answers as they come.
    """
    words = call.shift.searches.get(call.part("token"))
    if words is None:
        return call.go("/")

    def sign() -> WriteResult:
        call.session.why = call.required("why", _("Why are you asking?"))
        ask_agencies(call.session, read_typed_target(words), phone=call.field("phone"))
        return WriteResult()  # the search screen shows what was asked

    return call.run(sign, lambda: f"/found/{call.part('token')}")
