"""The options, questions and warnings of the commands that create a node: `init`, `setup`, `found`, `restore`."""

import argparse
from ipaddress import ip_address

from keys.errors import FormatError, UsageError
from ledger.authority.evaluate import Authority
from node.app.core.interaction import agreed, can_ask
from node.app.enrolment.new_home import NodePlan, node_named, own_key
from node.app.forms.unit_match import unit_code
from node.cli.parsing.arguments import add_passphrase
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.prompt import line, needed
from node.cli.terminal.session import TerminalSession
from node.client.enrolment import split_address
from node.home import Home
from node.home.addresses import PORT, address_of, host_and_port
from node.home.command_lines import command_for
from node.system.systemd import is_service_home, passphrase_lines, systemctl_line
from node.text.i18n import _, translate
from protocol.charter import Charter
from protocol.shape import code
from protocol.spoken_words import WORDS_BYTES, to_words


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


def add_metered(parser: argparse.ArgumentParser) -> None:
    text = _("for a line paid per megabyte: one peer, and files only on request")
    parser.add_argument("--metered", action="store_true", help=text)


def _to_multiaddr(text: str) -> str:
    """Convert "192.0.2.7:4091", as `found` prints it, to a multiaddr. Other text is left for `check_new_node`."""
    try:
        host, port = split_address(text)
        ip_address(host)
    except UsageError, ValueError:
        return text
    return address_of(host, port)


def confirm_own_node(session: TerminalSession) -> None:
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


def describe_home(home: Home, *, is_new: bool) -> dict[str, object]:
    """Return what --json says of a node that a command has created, or has found to exist."""
    return {"home": str(home.path), "key": own_key(home), "card": str(home.card_path), "created": is_new}


def report_existing_home(session: TerminalSession, home: Home) -> int:
    """Say that --if-missing has found the node, and return exit status 0."""
    if session.json:
        print_json({**describe_home(home, is_new=False), "network_id": home.charter().network_id.hex()})
    else:
        say(_("{path} exists already, as requested").format(path=home.path))
    return 0


def say_where_it_listens(home: Home, plan: NodePlan) -> None:
    """Warn a user who chose no address that the port will be open on every network of the machine."""
    if not plan.listen:
        places = ", ".join("IPv6" if ":" in host_and_port(address)[0] else "IPv4" for address in home.settings.listen)
        text = _(
            "The node will listen on port {port} on all network interfaces ({kinds}). To change that, edit listen in "
            "{path}"
        )
        say(text.format(port=PORT, kinds=places, path=home.settings_path))


def ask_unattended(session: TerminalSession, plan: NodePlan) -> None:
    """Ask whether the node must start without anybody typing a passphrase, unless an option has settled that."""
    is_settled = plan.no_passphrase or session.passphrase_fd is not None
    if is_settled or session.yes or session.json or not can_ask():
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


def ask_free_name(authority: Authority, *, plan: NodePlan) -> None:
    """Ask for the node's name until no certified node of its agency has it. Raises UsageError without a terminal."""
    while True:
        if plan.name is None:
            plan.name = ask_option("name", _("What is the node called?"))
        namesake = node_named(authority, plan.agency or "", plan.name)
        if namesake is None:
            return
        error = UsageError(
            "{agency} has a certified node called {name} already ({key}); choose another name, or revoke it first",
            agency=namesake.agency,
            name=namesake.name,
            key=namesake.key.hex()[:12],
        )
        if not can_ask():
            raise error
        note(f"  {translate(error.told)}")
        plan.name = None


def ask_names(*, plan: NodePlan) -> None:
    """Ask for the node's name and unit if they are missing. Raises UsageError if nobody can be asked."""
    if plan.name is None:
        plan.name = ask_option("name", _("What is the node called?"))
    if plan.unit is None:
        plan.unit = _ask_unit(plan.name)


def _ask_unit(node_name: str) -> str:
    """Ask for a unit's code.

    The default is the node's name, since a node without a unit gets nothing sealed for one.
    """
    offered = node_name.lower() if is_code(node_name.lower()) else ""
    question = _("Which unit is this machine for?") + (f" [{offered}]" if offered and can_ask() else "")
    while True:
        unit = unit_code(ask_option("unit", question, may_be_empty=True), {}) or offered
        if unit == "-":
            return ""
        if is_code(unit):
            return unit
        note("  " + _("use Latin letters and digits, such as imt-4; for no unit, type -"))


def is_code(text: str) -> bool:
    """Return whether a text can be the short name of a unit or an agency."""
    try:
        code({"unit": text}, "unit")
    except FormatError:
        return False
    return True


def ask_option(name: str, question: str, *, may_be_empty: bool = False) -> str:
    """Ask for the value of the missing option `name`. Raises UsageError if nobody can be asked."""
    if not can_ask():
        raise UsageError("{question} Answer with --{name}", question=question, name=name)
    return line(f"  {question} > ") if may_be_empty else needed(question)


def say_how_to_run(session: TerminalSession, plan: NodePlan) -> None:
    """Print the commands that start the new node, below a sentence that announces them."""
    needs_passphrase = is_service_home(session.home_path) and not plan.no_passphrase
    for text in (*(passphrase_lines() if needs_passphrase else ()), run_command(session)):
        say(f"  {text}")
    if needs_passphrase:
        say(_("The first command asks for the node's passphrase, and stores it in systemd."))


def run_command(session: TerminalSession) -> str:
    """Return the command that starts the new node."""
    if is_service_home(session.home_path):
        return systemctl_line("enable --now")
    return command_for(session.home_path, "run")


def say_words(charter: Charter) -> None:
    """Print the words by which people confirm that they have the same network."""
    say(
        _("Network {name}, agencies: {agencies}. Check words:").format(
            name=charter.network, agencies=agency_names(charter)
        )
    )
    say(f"  {to_words(charter.network_id[:WORDS_BYTES])}")


def agency_names(charter: Charter) -> str:
    return ", ".join(agency.name for agency in charter.agencies)
