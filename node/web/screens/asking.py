"""The line in a search that asks the other agencies, and their answers."""

from contextlib import suppress
from typing import Any, NamedTuple

from starlette.responses import Response

from keys.errors import BusyError, UsageError
from ledger.hits.forms import read_selector
from node.app.hits.ask import HitOptions, hit
from node.app.hits.news import own_phone
from node.app.hits.queries import is_answered, outcome, read_hits
from node.app.hits.summaries import AgencyAnswer, agency_answers
from node.text.i18n import _
from node.web.core.dialogue import without_commands
from node.web.core.request import PageCall


class HitLine(NamedTuple):
    """What the line shows. row: the latest target with these words, if the officer's unit has asked."""

    phone: str
    row: dict[str, Any] | None = None
    answers: tuple[AgencyAnswer, ...] = ()
    advice: tuple[str, ...] = ()


def hit_line(call: PageCall, words: str) -> HitLine | None:
    """None unless the words are one plate, phone, number or person, and some agency has a desk."""
    try:
        read_selector(words)
        with call.session.node() as node:
            if not node.ask("desks"):
                return None
            view = read_hits(call.session, node, words=words)
    except UsageError:  # also from a node that still runs the program before an upgrade
        return None
    except BusyError:  # the search is shown all the same, and renews itself
        view = {}
    rows = [row for row in view.get("rows", ()) if _is_about(row, words)]
    if not rows:
        return HitLine(own_phone(call.session))
    row = max(rows, key=lambda one: one["time_ms"])
    row = row | {"answers": [_only(answer, words) for answer in row["answers"]]}
    answers = (one._replace(text=without_commands(one.text)) for one in agency_answers([row], view["now_ms"]))
    return HitLine(own_phone(call.session), row, tuple(answers), _advice(row, view["no_desk"]))


def ask(call: PageCall) -> Response:
    """Run `hamkor hit` on the words of a search. It does not wait: the search shows the answers as they come."""
    words = call.shift.searches.get(call.part("token"))
    if words is None:
        return call.go("/")

    def command() -> None:
        call.session.why = call.field("why")
        if not call.session.why:
            raise UsageError("{field}: this is needed", field=_("Why do you ask?"))
        hit(call.session, options=HitOptions([words], phone=call.field("phone"), wait=0))
        call.dialogue.take_lines()

    return call.run(command, lambda: f"/found/{call.part('token')}")


def _is_about(row: dict[str, Any], words: str) -> bool:
    return any(_is_same(text, words) for text in row["selectors"])


def _only(answer: dict[str, Any], words: str) -> dict[str, Any]:
    """An answer without its calls about the other selectors of a list."""
    return answer | {"calls": [one for one in answer["calls"] if _is_about(one, words)]}


def _is_same(text: str, words: str) -> bool:
    with suppress(UsageError):
        return not set(read_selector(text).forms).isdisjoint(read_selector(words).forms)
    return False


def _advice(row: dict[str, Any], no_desk: list[str]) -> tuple[str, ...]:
    lines = [] if outcome([row]) else [_("You say the words; let them say what you asked about.")]
    if not is_answered(row):
        lines.append(_("Not all have answered. What comes later appears here."))
    elif outcome([row]) and row["mode"] != "silent":
        lines.append(_("Nobody says: call us. An agency may have reasons not to."))
    if no_desk:
        lines.append(_("not asked, since they have no desk: {agencies}").format(agencies=", ".join(no_desk)))
    return tuple(lines)
