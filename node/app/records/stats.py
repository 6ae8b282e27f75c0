"""Warn about seizures that may be counted twice."""

from collections.abc import Mapping
from typing import Any, Final

from node.text.double_counting import uncounted_lines
from node.text.i18n import _

_PAIRS_SHOWN: Final = 5


def double_count_lines(answer: Mapping[str, Any]) -> list[str]:
    """What the figures count once though it was reported twice, and what they may count twice."""
    pairs = [*answer["possibly"], *answer.get("alike", ())]
    doubt = _("possibly the same, counted twice: {one} and {other}")
    counts = (
        (_("and {count} more"), len(pairs[_PAIRS_SHOWN:])),
        (_("Only the latest {count} seizures were checked for double reports."), answer.get("compared")),
    )
    once = _("{count} reports left out: the same event is counted once").format(count=answer["same"])
    lines = [once] if answer["same"] else []
    lines += uncounted_lines(answer)
    lines += [doubt.format(one=one, other=other) for one, other in pairs[:_PAIRS_SHOWN]]
    return lines + [text.format(count=count) for text, count in counts if count]
