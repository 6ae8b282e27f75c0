"""Warnings that an answer may be incomplete, because the search index lags or the node lacks entries."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from node.text.i18n import _, translate
from node.text.notices import Notice

if TYPE_CHECKING:
    from node.api.calls.rows import HeldLog
    from node.api.calls.search import IndexLag
    from node.api.incomplete import Coverage


def coverage_warning(coverage: "Coverage") -> Notice | None:
    """Return the warning that not everything was searched, or None if everything was."""
    if coverage.held_back:
        return _held_back_notice(coverage.held_back, coverage.behind)
    if coverage.coming is None:
        return None if coverage.behind is None else _lag_notice(coverage.behind)
    from node.text.transfers import describe_download  # imported late: every command loads this file

    text = _("incomplete search: {why}").format(why=describe_download(coverage.coming))
    return _with_cause(text, coverage.behind)


def told_behind(beside: "IndexLag", held_back: Sequence["HeldLog"] = ()) -> str:
    """Return the sentence that says whose entries are held back, or else how many the index lacks, and why."""
    return (_held_back_notice(held_back, beside) if held_back else _lag_notice(beside)).with_advice()


def _held_back_notice(held_back: Sequence["HeldLog"], lag: "IndexLag | None") -> Notice:
    agencies = ", ".join(sorted({log["agency"] for log in held_back}))
    text = _("incomplete search: this node is short of space, and holds back entries from {agencies}")
    return replace(_with_cause(text.format(agencies=agencies), lag), command="hamkor status")


def _lag_notice(lag: "IndexLag") -> Notice:
    text = _("incomplete search: the search index lacks {count} of this node's entries")
    return _with_cause(text.format(count=lag.get("missing")), lag)


def _with_cause(text: str, lag: "IndexLag | None") -> Notice:
    """Add to a warning why the index lags, if the node has said."""
    cause = "" if lag is None else translate(str(lag.get("why") or ""))
    return Notice(f"{text}; {cause}" if cause else text)
