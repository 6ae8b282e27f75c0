"""Prints what a command has signed, and whether it was sent."""

import sys
from collections.abc import Mapping

from node.app.core.interaction import notify
from node.app.core.results import WriteResult
from node.app.network.delivery import delivery_notice
from node.cli.terminal.output import say, say_lines
from node.cli.terminal.prompter import print_notices
from node.cli.terminal.session import TerminalSession
from node.cli.views.outcome_json import print_outcome_json
from node.client import Node
from node.text.cut_list import cut_list
from node.text.i18n import _
from protocol import list_limits


def print_written(session: TerminalSession, written: WriteResult, outcome: Mapping[str, object] | None = None) -> int:
    """Print the ids, the notices and the state of delivery, and return the exit status.

    `outcome` is what became of many records. JSON has it too, and a person needs no ids then.
    """
    if outcome is not None and session.json:
        print_outcome_json({"ids": list(written.ids), **outcome}, written.notices)
    elif (written.ids and not (outcome and sys.stdout.isatty())) or (session.json and not written.is_declined):
        print_ids(session, written)
    print_notices(written.notices)
    print_delivery(session, written)
    return 1 if written.is_declined or written.falls_short else 0


def print_ids(session: TerminalSession, written: WriteResult) -> None:
    if session.json:
        print_outcome_json({"ids": list(written.ids)}, written.notices)
        return
    template, record = "{id}", written.steps_on.hex()[:7] if written.steps_on else ""
    if sys.stdout.isatty():
        template = _("Written on record {record}, as step {id}") if record else _("Written; its id is {id}")
    ids = cut_list(written.ids, list_limits.DETAIL_ROWS if sys.stdout.isatty() else None, "hamkor log")
    for entry_id in ids.rows:
        say(template.format(id=entry_id.hex()[:10], record=record))
    say_lines(ids.lines())


def print_delivery(session: TerminalSession, written: WriteResult, node: Node | None = None) -> None:
    """Say whether other nodes have the entries. A script is not kept waiting, and is told only if it named units."""
    if not written.ids:
        return
    if sys.stderr.isatty():
        notify(delivery_notice(session, written, node=node))
    elif written.addressees and not session.json:
        notify(delivery_notice(session, written, 0, node=node))
