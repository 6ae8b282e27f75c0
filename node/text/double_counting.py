"""Sentences about the drugs that figures lack because only one report of a joint seizure counts (SPEC.md 10.2)."""

from collections.abc import Mapping
from typing import Any, Final

from node.text.i18n import _
from node.text.labels import item_text

_SHOWN_MAX: Final = 5


def uncounted_lines(stats: Mapping[str, Any]) -> list[str]:
    """For a screen: each report's drugs, with the command that gets them counted."""
    text = _(
        "NOT COUNTED: {drugs}. Report {report} names it, but this joint seizure is counted by report {counted}. "
        "An officer of {agency} can add it: hamkor fix {counted}"
    )
    lines = [text.format(drugs=", ".join(map(item_text, row["items"])), **row) for row in stats.get("uncounted", ())]
    return _cut(lines) + _uncompared(stats)


def uncounted_notes(stats: Mapping[str, Any]) -> list[str]:
    """The same for paper, which has no ids."""
    text = _(
        "Not counted, because only the second report of a joint seizure names it: {drugs}. "
        "The agency that counts the seizure should add it to its report."
    )
    drugs = [item_text(item) for row in stats.get("uncounted", ()) for item in row["items"]]
    return ([text.format(drugs=", ".join(_cut(drugs)))] if drugs else []) + _uncompared(stats)


def _uncompared(stats: Mapping[str, Any]) -> list[str]:
    text = _("Sealed second reports: {count}. Their drugs count only if the unsealed report names them, too.")
    return [text.format(count=stats["uncompared"])] if stats.get("uncompared") else []


def _cut(texts: list[str]) -> list[str]:
    rest = len(texts) - _SHOWN_MAX
    return [*texts[:_SHOWN_MAX], _("and {count} more").format(count=rest)] if rest > 0 else texts
