"""`hamkor backup`: `hamkor copy` for a schedule. It adds a dated copy to a folder that exists already."""

from datetime import UTC, datetime
from pathlib import Path
from shlex import join

from node.app.core.files import numbered_paths
from node.app.core.session import Session
from node.cli.commands.admin.copy import copy
from node.cli.parsing.arguments import Parser, add_why, runs
from node.cli.terminal.output import say
from node.home.layout import SETTINGS
from node.system.clock import machine_ms
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, backup, "hamkor backup /media/usb")
    parser.add_argument(
        "folder", type=Path, help=_("a new folder, or an existing one in which to create a dated folder")
    )
    add_why(parser)


def backup(session: Session, *, folder: Path) -> int:
    """Copy the home to `folder`, or into it if it exists, and print the command that restores the copy."""
    if folder.is_dir() and not (folder / SETTINGS).exists():
        moment = datetime.fromtimestamp(machine_ms() // 1000, UTC).astimezone()
        folder = next(path for path in numbered_paths(folder / f"hamkor-{moment:%Y-%m-%d-%H%M%S}") if not path.exists())
    status = copy(session, folder=folder)
    if not session.json:
        say(_("The backup does not include root keys or officers' keys. If this node is lost, run:"))
        say("  " + join(["hamkor", "restore", str(folder)]))
    return status
