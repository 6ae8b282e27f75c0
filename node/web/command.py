"""`hamkor page`: work in a window, without a terminal."""

import os
import sys
from pathlib import Path
from typing import Final

from keys.errors import HamkorError, UsageError
from node.app.core.session import Session
from node.cli.parsing.arguments import Commands, add_parser, runs
from node.cli.parsing.table import COMMANDS
from node.cli.terminal.output import note, say, say_lines
from node.text.i18n import _, translate

_PORTS: Final = range(1024, 65536)  # those that an ordinary account may listen on


def add(commands: Commands) -> None:
    """Add `hamkor page` to the command line."""
    parser = add_parser(commands, "page", _(COMMANDS["page"].summary))
    runs(parser, page, "hamkor page", printing=False)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument("--icon", action="store_true", help=_("add a hamkor icon to the applications menu"))
    one_of.add_argument(
        "--port",
        metavar="N",
        type=int,
        help=_("serve on this port of 127.0.0.1 for SSH forwarding; do not open a browser"),
    )
    parser.add_argument(
        "--no-window",
        action="store_true",
        help=_("do not open a browser; print a one-time address, valid for a minute"),
    )


def page(session: Session, *, icon: bool, no_window: bool, port: int | None = None) -> int:
    """Run `hamkor page`: open a window, and serve it unless another `hamkor page` already does."""
    from node.web.window import install_icon, report_on_desktop  # not above: help needs none of this

    if icon:
        say(_("hamkor was added to the applications menu ({path})").format(path=install_icon(session)))
        return 0
    if port is not None and port not in _PORTS:
        raise UsageError("--port must be from {least} to {most}", least=_PORTS[0], most=_PORTS[-1])
    from node.web.server import open_page

    if no_window and port is None and "SSH_CONNECTION" in os.environ:
        note(_("To use the page from your own computer, forward a port over SSH and give it with --port."))
    has_window = not (no_window or port)
    try:
        open_page(session, show_address=None if has_window else lambda address: say_lines([address]), port=port or 0)
    except HamkorError as error:
        if has_window and not sys.stderr.isatty():  # it was started by its icon
            report_on_desktop(translate(error.told))
        raise
    return 0
