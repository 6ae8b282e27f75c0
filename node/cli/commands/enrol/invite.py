"""`hamkor invite`: invite a new node: by a code for the telephone, or by a file or text.

A code is valid for one machine and ten minutes. The running node answers the machine on which it is typed
(`hamkor setup`). This command shows who that is, and certifies it with the agency's key (SPEC.md 19.3).
"""

from collections.abc import Iterator
from pathlib import Path

from node.app.core.files import rewrite
from node.app.enrolment.invitation import invitation_of
from node.cli.commands.enrol.invite_code import invite_by_code
from node.cli.commands.enrol.reachability import warn_if_invitation_is_useless
from node.cli.parsing.arguments import Parser, add_signing, runs
from node.cli.terminal.output import note, print_json, say
from node.cli.terminal.session import TerminalSession
from node.home import Home
from node.home.addresses import announced, host_and_port
from node.home.layout import refuse_copy
from node.system.interfaces import machine_hosts
from node.text.i18n import _
from protocol.invitation import encode_invitation
from protocol.text_form import to_text


def declare(parser: Parser) -> None:
    runs(parser, invite, "hamkor invite --key scc.key")
    one_of = parser.add_mutually_exclusive_group()
    one_of.add_argument(
        "-o", "--output", type=Path, metavar="FILE", help=_("write the invitation to a file, instead of showing a code")
    )
    one_of.add_argument("--text", action="store_true", help=_("print the invitation as text to send by mail"))
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("use this key to certify the new node"))
    parser.add_argument("--yes", action="store_true", help=_("certify the new node without asking for confirmation"))
    add_signing(parser)


def invite(session: TerminalSession, *, output: Path | None, text: bool, key: Path | None) -> int:
    """Run `hamkor invite`, which makes a file (-o), a text (--text) or a code. Return 1 if nobody used the code."""
    home = session.home
    refuse_copy(home)
    _warn_of_foreign_address(home)
    if output is None and not text:
        return invite_by_code(session, home, key=key)
    invitation, logs = invitation_of(home)
    content = encode_invitation(invitation)
    if output is not None:
        rewrite(output, content)
    warn_if_invitation_is_useless(home, invitation.addresses)
    about = {"bytes": len(content), "logs": logs, "addresses": list(invitation.addresses)}
    if output is None:
        if session.json:
            print_json({"text": to_text(content), **about})
        else:
            say(to_text(content).rstrip("\n"))
            note(_("send this text to the new node's admin, who runs: hamkor setup -"))
        return 0
    if session.json:
        print_json({"file": str(output), **about})
    else:
        size, log_count = _("{count} bytes").format(count=len(content)), _("{count} logs").format(count=logs)
        say(f"{output}: {size}, {log_count}, " + _("{count} addresses").format(count=len(invitation.addresses)))
        say(_("give the file to the new node's admin, who runs: hamkor setup FILE"))
    return 0


def _warn_of_foreign_address(home: Home) -> None:
    hosts = machine_hosts()
    for address in announced(home, hosts):
        host = host_and_port(address)[0]
        if hosts and address.startswith("/ip") and host not in hosts:
            text = _(
                "announce in {path} is set to {host}, but this machine's address is {own}. Unless a router forwards "
                "connections from there, clear announce and restart the node"
            )
            note(text.format(path=home.settings_path, host=host, own=hosts[0]))


def interfaces() -> Iterator[str]:
    """Return the IPv4 addresses at which other machines may reach this one."""
    return (host for host in machine_hosts() if ":" not in host)
