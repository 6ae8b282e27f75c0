"""The cards on the first screen that show new hits. They are the same news as in `hamkor news`."""

from collections.abc import Sequence
from typing import NamedTuple

from node.api.calls.hits import EndingWatchRow, HitTargetRow
from node.app.hits.news import HitNews, hash_news, mark_seen, read_hit_news
from node.app.hits.summaries import AgencyAnswer, TargetText, agency_answers, has_call, target_text
from node.client import Node
from node.text.cut_list import CutList
from node.web.core.request import PageCall
from protocol import list_limits


class HitCard(NamedTuple):
    """A target about which there is news."""

    short: str
    mark: str  # a hash of what the card shows, which the form sends back to mark it as seen
    text: TargetText
    answers: list[AgencyAnswer]


class HitCards(NamedTuple):
    cards: CutList[HitCard]
    askers: CutList[object]  # of the targets that have a card
    remarks: list[str]  # what else waits for this officer
    ending: Sequence[EndingWatchRow]


def hit_cards(call: PageCall, node: Node, now_ms: int) -> HitCards:
    """Return what this officer has not seen, with calls and askers first.

    Nothing is marked as seen, because the screen refreshes itself.
    """
    news = _read_news(call, node)
    rows = sorted(news.rows, key=lambda row: not (row["askers"] or has_call(row)))
    visible_rows = rows if call.part("all") else [*map(_with_first_askers, rows[: list_limits.PAGE_HIT_TARGETS])]
    cards = [
        HitCard(row["id"][:7], hash_news(row), target_text(row, now_ms), agency_answers([row], now_ms, briefly=True))
        for row in visible_rows
    ]
    askers = [asker for row in visible_rows for asker in row["askers"]]
    asker_count = sum(len(row["askers"]) for row in rows[: len(cards)])
    return HitCards(
        CutList(cards, len(rows)), CutList(askers, asker_count), [notice.text for notice in news.notices], news.ending
    )


def mark_hits_seen(call: PageCall, node: Node) -> None:
    """Mark the cards that the form names as seen. A target about which something newer has come stays news."""
    if hashes := set(call.fields("hit")):
        rows = _read_news(call, node).rows
        candidates = (*rows, *map(_with_first_askers, rows))
        mark_seen(call.session, [row for row in candidates if hash_news(row) in hashes])


def _read_news(call: PageCall, node: Node) -> HitNews:
    # The page's key is open already. Leave the entries "unopened", so that `hamkor news` still asks for the passphrase.
    call.session.memory.asks_to_open = False
    return read_hit_news(call.session, node, cache=call.shift.hit_views)


def _with_first_askers(row: HitTargetRow) -> HitTargetRow:
    return {**row, "askers": row["askers"][: list_limits.PAGE_HIT_ASKERS]}
