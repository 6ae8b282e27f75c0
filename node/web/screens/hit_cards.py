"""The news of hits on the first screen: what `hamkor news` tells, and what it takes as seen."""

from typing import Any, Final, NamedTuple

from node.app.hits.news import hit_news, mark_seen, news_mark
from node.app.hits.summaries import AgencyAnswer, TargetText, agency_answers, target_text
from node.client import Node
from node.web.core.dialogue import without_commands
from node.web.core.request import PageCall

_Row = dict[str, Any]
_TARGETS: Final = 3  # until the officer asks for all
_ASKERS: Final = 2  # of each


class HitCard(NamedTuple):
    """A target of which there is news. mark: names what the card shows."""

    short: str
    mark: str
    text: TargetText
    answers: list[AgencyAnswer]


class HitCards(NamedTuple):
    """unlisted: so many targets and askers are left for "Show more". remarks: what waits for this officer."""

    cards: list[HitCard]
    unlisted: int
    remarks: list[str]


def hit_cards(call: PageCall, node: Node, now_ms: int) -> HitCards:
    """What this officer has not seen; calls and askers first. A look marks nothing, since the screen renews itself."""
    rows = sorted(_news(call, node), key=lambda row: not (row["askers"] or any(one["calls"] for one in row["answers"])))
    shown = rows if call.part("all") else [*map(_shortened, rows[:_TARGETS])]
    cards = [HitCard(row["id"][:7], news_mark(row), target_text(row, now_ms), _answers(row, now_ms)) for row in shown]
    askers = sum(len(row["askers"]) - len(short["askers"]) for row, short in zip(rows, shown, strict=False))
    return HitCards(cards, len(rows) - len(shown) + askers, [*call.session.memory.last_words])


def mark_hits_seen(call: PageCall, node: Node) -> None:
    """The officer has seen the cards that the form names. A target with anything newer stays news."""
    if marks := set(call.fields("hit")):
        rows = _news(call, node)
        mark_seen(call.session, [row for row in (*rows, *map(_shortened, rows)) if news_mark(row) in marks])


def _news(call: PageCall, node: Node) -> list[_Row]:
    call.session.memory.asks_to_open = False  # the key is open; `news` is still to ask for it until all was seen
    return hit_news(call.session, node, views=call.shift.hit_views)


def _shortened(row: _Row) -> _Row:
    return row | {"askers": row["askers"][:_ASKERS]}


def _answers(row: _Row, now_ms: int) -> list[AgencyAnswer]:
    return [one._replace(text=without_commands(one.text)) for one in agency_answers([row], now_ms, briefly=True)]
