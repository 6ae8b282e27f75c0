"""`hamkor lock`: lock your key before the shift ends."""

from keys.unlocked_key import find_unlocked_key
from node.cli.parsing.arguments import Parser, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """Declare the arguments of `lock`."""
    runs(parser, lock, "hamkor lock")


def lock(session: TerminalSession) -> int:
    """Make the keeper forget the unlocked key. Exits with 1 if no key was unlocked."""
    key = find_unlocked_key()
    if key is not None:
        key.forget()
    if session.json:
        print_json({"locked": key is not None})
    elif key is None:
        note(_("no key is unlocked for this account"))
    else:
        say(_("the key of {name} is locked").format(name=key.owner.name))
    return 0 if key is not None else 1
