"""Describe joint teams."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from node.text.i18n import _

if TYPE_CHECKING:
    from node.api.calls.members import TeamRow
    from node.api.calls.status import LedgerStatus


def team_lines(rows: Iterable["TeamRow"]) -> list[str]:
    """Return a line for each agency's definition of a team."""
    return [
        _("{unit}: {agencies} (according to {agency})").format(
            unit=row["unit"], agencies=", ".join(row["agencies"]) or "-", agency=row["by"]
        )
        for row in rows
    ]


def team_rows(answer: "LedgerStatus") -> list[tuple[str, str]]:
    """Return the label and text of the lines of `status` on the teams that this node's own agency has defined."""
    owner = answer.get("node")
    teams = answer.get("teams") or ()
    own_teams = [team for team in teams if owner and team["by"] == owner.get("agency")]
    return [(_("team"), line) for line in team_lines(own_teams)]
