"""`hamkor page`: work in a window, without a terminal."""

from pathlib import Path

from node.app.core.session import Session
from node.cli.parsing.arguments import Commands, add_parser, runs
from node.cli.parsing.table import COMMANDS
from node.cli.terminal.output import say
from node.text.i18n import _


def add(commands: Commands) -> None:
    """Add `hamkor page` to the command line."""
    parser = add_parser(commands, "page", _(COMMANDS["page"].summary))
    runs(parser, page, "hamkor page", printing=False)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    parser.add_argument("--icon", action="store_true", help=_("put an icon for it into the menu of applications"))
    parser.add_argument(
        "--no-window", action="store_true", help=_("open no browser; print an address that works once, for a minute")
    )


def page(session: Session, *, icon: bool, no_window: bool) -> int:
    """Run `hamkor page`: open a window, and serve it unless another `hamkor page` already does."""
    from node.web.window import install_icon  # not above: help needs none of this

    if icon:
        say(_("hamkor is in the menu of applications now ({path})").format(path=install_icon(session)))
        return 0
    from node.web.server import open_page

    open_page(session, show_address=say if no_window else None)
    return 0
