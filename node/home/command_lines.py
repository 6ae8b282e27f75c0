"""Builds the command lines that hamkor suggests, so that they reach the same node when they are pasted."""

from contextlib import suppress
from pathlib import Path
from shlex import quote

from keys.errors import LocalError
from keys.translatable import TranslatableMessage, translatable
from node.home.layout import find_home
from node.system.systemd import is_service_home, systemctl_line


def command_for(home: Path, arguments: str) -> str:
    """Return `hamkor ARGUMENTS`, with --home unless hamkor finds that home by itself. `arguments` must be quoted."""
    with suppress(LocalError):  # an account without a home directory has no default
        if find_home(None).path.absolute() == home.absolute():
            return f"hamkor {arguments}"
    return f"hamkor --home {quote(str(home))} {arguments}"


def start_command(home: Path) -> str:
    """Return the command that starts the stopped node of a home."""
    return systemctl_line("start") if is_service_home(home) else command_for(home, "run")


def start_hint(home: Path) -> TranslatableMessage:
    """Return the advice that follows "the node is stopped"."""
    return translatable("start it with: {command}", command=start_command(home))
