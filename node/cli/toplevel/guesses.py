"""Commands that newcomers expect from other programs, and the ones that do those jobs here."""

from collections.abc import Sequence
from typing import Final

from node.cli.parsing.table import COMMANDS
from node.text.i18n import _

# A wrong guess would erase or revoke something, so these are never suggested for a word that is not theirs.
_NEVER_GUESSED: Final = frozenset({"erase", "revoke", "stolen", "rekey"})
GUESSABLE: Final = tuple(name for name in COMMANDS if name not in _NEVER_GUESSED)
_GUESSES: Final = {  # "" is the first screen
    ("list", "ls"): ("case list", "news", "log"),
    ("start", "serve"): ("run",),
    ("sync",): ("run", "stick", "peers"),
    ("whoami",): ("", "who NAME"),
    ("edit", "update"): ("fix ID",),
    ("delete", "remove", "rm"): ("retract ID",),
    ("stop", "sighting", "seen"): ("alert sighting ID", "seizure"),
    ("check",): ("find PLATE", "wanted PLATE"),
    ("ack", "acknowledge"): ("alert ack ID", "rfi ack ID", "sop ack ID"),
    ("cases",): ("case list",),
    ("case new", "case create"): ("case open TITLE",),
    ("case transfer", "case handover"): ("case give ID UNIT",),
    ("case takeover", "case accept"): ("case take ID",),
    ("case conclude",): ("case close ID",),
    ("case show",): ("show ID",),
    ("undo",): ("import --list", "retract ID"),
    ("health", "healthcheck"): ("status",),
    ("officer list", "agency list"): ("authority", "who NAME"),
    ("evidence add", "evidence new", "evidence register"): ("new evidence",),
}


def commands_meant(words: Sequence[str]) -> dict[str, str]:
    """Return the commands that do what a guessed command would, with their summaries. `words` begin with its name."""
    typed = (words[0], " ".join(words[:2]))
    commands = next((commands for guesses, commands in _GUESSES.items() if {*guesses} & {*typed}), ())
    return {
        f"hamkor {command}".strip(): _(COMMANDS[command.split()[0]].summary)
        if command
        else _("show the node, your name and your news")
        for command in commands
    }
