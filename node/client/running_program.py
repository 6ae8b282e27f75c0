"""Notices a node that was upgraded but not restarted. Every command asks when it starts, and so does the page."""

from typing import Final

from keys.errors import HamkorError
from node.api.calls.program import ProgramRequest
from node.api.request import send
from node.client.connection import running_node
from node.home import Home
from node.text.i18n import _
from node.text.notices import Notice

_ANSWER_S: Final = 0.5  # a node that hangs must not delay the command that reports it


def warn_if_not_restarted(home: Home) -> list[Notice]:
    """Return a warning if the home's node is running an older build of this release."""
    if not _runs_older_program(home):
        return []
    text = _("hamkor was upgraded, but the node still runs the older version: restart the node")
    return [Notice(text, is_alarm=True)]


def _runs_older_program(home: Home) -> bool:
    try:
        return send(running_node(home, wait_s=_ANSWER_S), ProgramRequest())["replaced"]
    except HamkorError:  # it is stopped, or the command's own request reports a fault or another release
        return False
