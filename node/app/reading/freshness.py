"""Tells a person at a terminal that an answer may be old, because the node hears nobody (`node/daemon/links/ping.py`).

Any command whose answer must be up to date ends with `tell_freshness(session)`.
"""

import sys
from collections.abc import Sequence
from typing import Any, NamedTuple

from keys.errors import UsageError
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.cli.terminal.output import alarm
from node.client import Node
from node.system.clock import wall_ms
from node.text.i18n import _
from node.text.record_state import clock_time


class Freshness(NamedTuple):
    """warning: empty where all links answer. silent: how many links seem to be there and do not."""

    warning: str = ""
    silent: int = 0


def freshness(session: Session, node: Node) -> Freshness:
    """Have the node ask its links, which takes at most a second. For a program nothing is asked or sent."""
    if session.json or session.past is not None or not sys.stdout.isatty():
        return Freshness()
    try:
        answer = answer_map(node.ask("heard"))
    except UsageError:
        return Freshness()  # the node still runs the program before an upgrade
    silent, resting, absent = (answer_rows(answer[name]) for name in ("silent", "resting", "not_heard"))
    if answer["answering"] or (silent and resting):
        text, nodes = _("NO ANSWER from {names} since {time}: their latest records may be missing."), silent
    elif resting:
        text, nodes = _("The link is paid for, and was not checked. It was last heard at {time}."), resting
    elif node.running:
        text, nodes = _("NO LINK since {time}: newer records, alerts and answers are not here."), silent or absent
    else:
        text, nodes = _("The node is stopped: records, alerts and answers after {time} are not here."), absent
    return Freshness(_filled(text, nodes) if nodes else "", len(silent))


def tell_freshness(session: Session) -> None:
    """Print the warning, if there is one."""
    if sys.stdout.isatty():
        with session.node() as node:
            if warning := freshness(session, node).warning:
                alarm(warning)


def _filled(text: str, nodes: Sequence[dict[str, Any]]) -> str:
    last_ms = max((one["heard_ms"] for one in nodes if one["heard_ms"] is not None), default=None)
    if last_ms is None:
        return _("NO LINK so far: records, alerts and answers of others do not reach you.")
    names = sorted(one["name"] for one in nodes)
    listed = ", ".join(names[:4]) + ", …" * (len(names) > 4)
    return text.format(names=listed, time=clock_time(last_ms, wall_ms()))
