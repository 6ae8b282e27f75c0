"""`hamkor backup`: `hamkor copy` for a schedule. It adds a dated copy to a folder."""

from datetime import UTC, datetime
from pathlib import Path
from shlex import join

from keys.errors import LocalError
from keys.paths import exists
from node.app.admin.copy import make_copy, remove_partial_backups
from node.app.core.files import numbered_paths
from node.cli.parsing.arguments import Parser, add_why, runs
from node.cli.terminal.output import note, say
from node.cli.terminal.session import TerminalSession
from node.cli.views.bundles import print_copy
from node.home.command_lines import command_for
from node.home.layout import SETTINGS
from node.system.clock import machine_ms
from node.text.i18n import _


def declare(parser: Parser) -> None:
    runs(parser, backup, "hamkor backup /media/usb")
    parser.add_argument(
        "folder", type=Path, help=_("the folder in which to put a dated copy; it is created if missing")
    )
    add_why(parser)


def backup(session: TerminalSession, *, folder: Path) -> int:
    """Put a dated copy of the home into `folder`, and print the command that restores it."""
    if exists(folder / SETTINGS):  # `restore` and `audit` would take the folder itself, and not the newest copy
        raise LocalError("{path} is a node folder or a copy of one; give another folder for backups", path=folder)
    for partial in remove_partial_backups(session.home, folder):
        note(_("{path} is an unfinished backup, and cannot be deleted").format(path=partial))
    moment = datetime.fromtimestamp(machine_ms() // 1000, UTC).astimezone()
    dated = next(path for path in numbered_paths(folder / f"hamkor-{moment:%Y-%m-%d-%H%M%S}") if not exists(path))
    status = print_copy(session, make_copy(session, dated))
    if session.home.is_on_same_disk(dated):
        note(_("This backup is on the node's own disk, and would be lost with it. Copy it to another disk."))
    if not session.json:
        if not session.home.settings.fetch_kib_max:
            say(_("This node does not keep other nodes' files, so sealed ones may be missing without being counted."))
        say(_("The backup does not include root keys or officers' keys. If this node is lost, run:"))
        say("  " + command_for(session.home_path, join(["restore", str(dated)])))
    return status
