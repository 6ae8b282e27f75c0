"""The bound on the records from which a subject's screen or a chart is built when it is first opened."""

from dataclasses import dataclass
from typing import Final

from node.api.calls.search import FindAnswer
from node.text.i18n import _

EXCERPT_RECORDS_MAX: Final = 20  # of one search; more would make the screen slow, and a chart hard to read
EXCERPT_COUNTED_MAX: Final = 100  # matches that are counted for it


@dataclass(frozen=True, slots=True)
class Excerpt:
    """Says that a screen uses only some of the records that match."""

    used: int
    total: int
    is_total_exact: bool  # if not, there may be more

    @property
    def sentence(self) -> str:
        if self.is_total_exact:
            text = _(
                "This is built from {count} of {all} matching records: those received last, and all alerts in force."
            )
        else:
            text = _(
                "This is built from {count} of {all} or more matching records: those received last, and all alerts in "
                "force."
            )
        return text.format(count=self.used, all=self.total)


def leaves_out(total: int, used: int) -> bool:
    """Return whether an excerpt of `used` records may lack some, given a count that stopped at EXCERPT_COUNTED_MAX."""
    return total > used or total >= EXCERPT_COUNTED_MAX


def has_more_than(answer: FindAnswer, count: int) -> bool:
    """Return whether a search whose limit was above `count` has more matches than that, readable or not."""
    return len(answer["hits"]) + answer["unreadable"] > count
