"""Lay out what has happened to a record that `watch` had reported."""

import sys

from node.api.calls.search import SearchMatch
from node.cli.terminal.output import bold, format_type, hanging_lines, red
from node.text.i18n import _
from node.text.labels import is_bookkeeping, label
from node.text.record_state import cause_word, sender_name
from node.text.summaries import row_text, with_protections


def change_lines(match: SearchMatch) -> list[str]:
    """Return the record's id, the change and its reason, and then the record as it is now. In a pipe it is one line."""
    changed_fields = ", ".join(label(name) for name in match.get("changed", ()) if not is_bookkeeping(name))
    heading = ": ".join(filter(None, (_name_change(match["change"]), changed_fields or match["reason"])))
    has_text = bool(match["summary"] or match.get("masked"))
    record = "  ".join(
        [sender_name(match), format_type(match), *([with_protections(match, row_text(match))] if has_text else [])]
    )
    start = "  " + bold(match["short"]) + "  "
    if not sys.stdout.isatty():
        return hanging_lines(start, f"[{heading}] {record}", 6)
    return [*hanging_lines(start, heading, 6, red), *hanging_lines(" " * 6, record, 6)]


def _name_change(change: str) -> str:
    words = {
        "corrected": _("CORRECTED"),
        "restored": _("IN FORCE AGAIN"),
        "marked": _("NOW MARKED"),
        "erased": _("ERASED"),
        "closed": _("CLOSED, to be erased"),
    }
    return words.get(change) or cause_word(change) or _("NO LONGER VALID")
