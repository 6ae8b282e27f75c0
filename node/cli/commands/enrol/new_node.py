"""The options, questions and warnings of the commands that create a node: `init`, `setup`, `found`, `restore`."""

import argparse
from ipaddress import ip_address

from keys.errors import UsageError
from node.app.core.interaction import agreed, can_ask
from node.app.core.session import Session
from node.app.enrolment.new_home import NodePlan
from node.cli.parsing.arguments import add_passphrase
from node.cli.terminal.output import note, say
from node.client.enrolment import split_address
from node.home import Home
from node.home.addresses import PORT, address_of, host_and_port
from node.system.systemd import is_service_home
from node.text.i18n import _


def add_node_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that describe a new node."""
    parser.add_argument("--name", help=_("the node's name"))
    parser.add_argument("--unit", help=_("the unit that the node belongs to"))
    add_machine_options(parser)


def add_machine_options(parser: argparse.ArgumentParser) -> None:
    """Add the options that say how a new node connects, and how its key is protected."""
    parser.add_argument(
        "--listen",
        type=_to_multiaddr,
        action="append",
        metavar="ADDRESS",
        help=_("the address to listen on (default: /ip4/0.0.0.0/tcp/4090)"),
    )
    parser.add_argument(
        "--announce",
        type=_to_multiaddr,
        action="append",
        default=[],
        metavar="ADDRESS",
        help=_("the address that other nodes should connect to"),
    )
    parser.add_argument(
        "--proxy", metavar="URL", help=_("connect through a proxy: http://HOST:PORT or socks5://HOST:PORT")
    )
    parser.add_argument(
        "--no-passphrase", action="store_true", help=_("use no passphrase, for a machine that must start unattended")
    )
    add_passphrase(parser, creates=True)


def _to_multiaddr(text: str) -> str:
    """Convert "192.0.2.7:4091", as `found` prints it, to a multiaddr. Other text is left for `check_new_node`."""
    try:
        host, port = split_address(text)
        ip_address(host)
    except (UsageError, ValueError):
        return text
    return address_of(host, port)


def confirm_own_node(session: Session) -> None:
    """Warn an account that creates its own node beside the machine's, since it has probably forgotten sudo.

    Raises UsageError if the person does not want that.
    """
    if session.new_home_path == session.home_path:
        return
    text = _(
        "Without sudo, the node is created in {path} for your account only, and does not start when the machine boots."
    )
    note(text.format(path=session.new_home_path))
    if can_ask() and not session.yes and not agreed(_("Do you want that?"), default=False):
        raise UsageError("nothing was created; run the command again with sudo")


def say_where_it_listens(home: Home, plan: NodePlan) -> None:
    """Warn a user who chose no address that the port will be open on every network of the machine."""
    if not plan.listen:
        places = ", ".join("IPv6" if ":" in host_and_port(address)[0] else "IPv4" for address in home.settings.listen)
        text = _(
            "The node will listen on port {port} on all network interfaces ({kinds}). To change that, edit listen in "
            "{path}"
        )
        say(text.format(port=PORT, kinds=places, path=home.settings_path))


def ask_unattended(session: Session, plan: NodePlan) -> None:
    """Ask whether the node must start without anybody typing a passphrase, unless an option has settled that."""
    if plan.no_passphrase or session.passphrase_fd is not None or session.yes or session.json or not can_ask():
        return
    if is_service_home(session.new_home_path):
        note(
            _(
                "A passphrase protects the node's sealed records if its disk is stolen. systemd can store the "
                "passphrase for you."
            )
        )
    else:
        note(
            _(
                "A passphrase protects the node's sealed records if its disk is stolen, but you must type it at every "
                "start."
            )
        )
    plan.no_passphrase = agreed("  " + _("Must this node start unattended, without a passphrase?"), default=False)
