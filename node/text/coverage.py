"""Warnings that an answer may be incomplete, because the search index lags or the node lacks entries."""

from dataclasses import replace
from typing import TYPE_CHECKING

from node.text.i18n import _, translate
from node.text.notices import Notice

if TYPE_CHECKING:
    from node.api.calls.search import IndexLag
    from node.api.incomplete import Coverage


def coverage_warning(coverage: "Coverage") -> Notice | None:
    """Return the warning that not everything was searched, or None if everything was."""
    if coverage.held_back:
        agencies = ", ".join(sorted({log["agency"] for log in coverage.held_back}))
        text = _("incomplete search: this node is short of space, and holds back entries from {agencies}")
        return replace(_with_cause(text.format(agencies=agencies), coverage.behind), command="hamkor status")
    if coverage.coming is None:
        return None if coverage.behind is None else _lag_notice(coverage.behind)
    from node.text.transfers import describe_download  # imported late: every command loads this file

    text = _("incomplete search: {why}").format(why=describe_download(coverage.coming))
    return _with_cause(text, coverage.behind)


def told_behind(beside: "IndexLag") -> str:
    """Return the sentence that says how many entries the index lacks, and why."""
    return _lag_notice(beside).with_advice()


def _lag_notice(lag: "IndexLag") -> Notice:
    text = _("incomplete search: the search index lacks {count} of this node's entries")
    return _with_cause(text.format(count=lag.get("missing")), lag)


def _with_cause(text: str, lag: "IndexLag | None") -> Notice:
    """Add to a warning why the index lags, if the node has said."""
    cause = "" if lag is None else translate(str(lag.get("why") or ""))
    return Notice(f"{text}; {cause}" if cause else text)
