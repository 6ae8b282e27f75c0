"""Sentences that say how much of a total is only suspected, approximate or gross."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from ledger.records.qualifiers import in_order
from node.text.i18n import _
from node.text.labels import amount_text

if TYPE_CHECKING:
    from node.api.calls.seizures import StatsRow


def qualified_lines(named_rows: "Iterable[tuple[str, StatsRow]]") -> list[str]:
    """Return a sentence for each (name, row) whose total includes qualified amounts."""
    text = _("{name}: the total includes {parts}.")
    return [
        text.format(name=name, parts=_describe_parts(row["qualified"]))
        for name, row in named_rows
        if "qualified" in row
    ]


def _describe_parts(qualified: Mapping[str, Mapping[str, str]]) -> str:
    texts = {
        "suspected": _("{amount} of a drug that is only suspected"),
        "approximate": _("{amount} stated approximately"),
        "gross": _("{amount} weighed with packaging"),
    }
    parts = []
    for qualifier in in_order(qualified):
        amounts = (amount_text(amount, unit) for unit, amount in qualified[qualifier].items())
        parts.append(texts[qualifier].format(amount=" + ".join(amounts)))
    return "; ".join(parts)
