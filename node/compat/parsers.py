"""Released functions that declared a fixed set of commands on a parser. hamkor itself uses none of them."""

from functools import partial

from node.cli.parsing.arguments import Commands
from node.cli.parsing.table import COMMANDS
from node.cli.toplevel.parser import add_command


def _add(names: str, commands: Commands) -> None:
    for name in names.split():
        add_command(commands, name)


def grouped(name: str) -> bool:
    """Whether a command belongs to a group."""
    return name in COMMANDS


add_help = partial(_add, "help")
add_authority_commands = partial(_add, "council revoke authority stolen rekey team")
add_officer_commands = partial(
    _add,
    "officer unlock lock add step amend comment tag link same retract erase erased review accept attach fetch show "
    "history conflicts find searches watch stats types log consultations who rfi alert sop evidence op asset roster"
    " sitrep import report",
)
add_auditor_commands = partial(_add, "audit forks checkpoint receipts prove verify")
add_everyday_commands = partial(_add, "seizure new fix news handover ask reply found setup completion")
