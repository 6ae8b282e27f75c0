"""Joint teams as lines for people."""

from collections.abc import Iterable, Mapping
from typing import Any

from node.text.i18n import _
from protocol.codec import Value


def team_lines(rows: Iterable[Mapping[str, Any]]) -> list[str]:
    """A line for each word."""
    return [
        _("{unit}: {agencies} (as {agency} says)").format(
            unit=row["unit"], agencies=", ".join(row["agencies"]) or "-", agency=row["by"]
        )
        for row in rows
    ]


def team_rows(answer: Mapping[str, Value]) -> list[tuple[str, str]]:
    """(label, text) for `status`: what this node's own agency says."""
    me, rows = answer.get("node"), answer.get("teams")
    own = [
        row
        for row in (rows if isinstance(rows, list) else [])
        if isinstance(row, dict) and isinstance(me, dict) and row["by"] == me.get("agency")
    ]
    return [(_("team"), line) for line in team_lines(own)]
