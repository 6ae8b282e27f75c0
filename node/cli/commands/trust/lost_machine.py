"""The questions and advice of `hamkor stolen` around the revocation of a machine's keys."""

import shlex
from collections.abc import Sequence
from pathlib import Path

from keys.errors import UsageError
from ledger.authority.evaluate import Standing
from node.app.core.interaction import agreed, can_ask, new_action
from node.app.core.results import WriteResult
from node.cli.commands.enrol.invite_code import invite_by_code
from node.cli.terminal.output import alarm, note, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.written import print_delivery
from node.system.suggested_commands import for_this_node
from node.text.i18n import _


def keys_text(keys: Sequence[Standing]) -> str:
    """Return the name, rank and agency of each key, in one line."""
    return ", ".join(f"{key.name} ({_(key.rank)}, {key.agency})" for key in keys)


def confirm_revocations(session: TerminalSession, names: str) -> bool:
    """Ask once whether all these keys are to be revoked. Raises UsageError if nobody can be asked."""
    if not session.yes and not can_ask():
        raise UsageError("nothing was signed: to revoke these keys without confirmation, add --yes")
    if not session.yes and not agreed(_("Revoke permanently: {names}?").format(names=names), default=False):
        note(_("nothing was signed"))
        return False
    return True


def warn_of_unrevoked_keys(others: Sequence[Standing]) -> None:
    """Name the keys on the machine that somebody else must revoke."""
    for standing in others:
        command = f"hamkor stolen {standing.key.hex()[:12]} --key {standing.agency}.key"
        text = _("NOT REVOKED: the key of {name}. Call {agency} and ask them to run: {command}")
        alarm(text.format(name=standing.name, agency=standing.agency, command=command))


def replace_machine(session: TerminalSession, key: Path, closed: Sequence[Standing], revocations: WriteResult) -> None:
    """Say how the officers get new keys and whether the revocations were sent, and offer to invite a new machine."""
    for standing in closed:
        if standing.rank == "officer":
            unit_option = ["--unit", standing.unit] if standing.unit else []
            say(
                _(
                    "create a new key for {name}; with that name, it gets the sealed records that others can open:"
                ).format(name=standing.name)
            )
            output_option = [] if can_ask() else ["-o", "NEW.key"]
            say(
                for_this_node("  hamkor officer new ")
                + shlex.join(["--name", standing.name, "--agency", standing.agency, *unit_option, *output_option])
            )
    has_node = any(standing.rank == "node" for standing in closed)
    if has_node:
        say(_("To get a code for the new machine at any time: hamkor invite --key {key}").format(key=key))
    print_delivery(session, revocations)
    with session.node() as node:
        can_invite = has_node and node.running and can_ask() and not session.yes
    if can_invite:
        try:
            with new_action():
                if agreed(_("Is the new machine ready? Create its code now?"), default=False):
                    note(_("Press Ctrl-C to stop waiting; the keys stay revoked."))
                    invite_by_code(session, session.home, key=key)
        except EOFError, KeyboardInterrupt:
            note("")
