"""Describe joint teams."""

from collections.abc import Iterable, Mapping
from typing import Any

from node.text.i18n import _


def team_lines(rows: Iterable[Mapping[str, Any]]) -> list[str]:
    """Return a line for each agency's definition of a team."""
    return [
        _("{unit}: {agencies} (as {agency} says)").format(
            unit=row["unit"], agencies=", ".join(row["agencies"]) or "-", agency=row["by"]
        )
        for row in rows
    ]


def team_rows(answer: Mapping[str, Any]) -> list[tuple[str, str]]:
    """Return the label and text of the lines of `status` on the teams that this node's own agency has defined."""
    owner = answer.get("node")
    own_teams = [team for team in answer.get("teams") or () if owner and team["by"] == owner.get("agency")]
    return [(_("team"), line) for line in team_lines(own_teams)]
