"""`hamkor agency`: an agency's root key and card."""

from pathlib import Path

from node.cli.commands.enrol.key_cards import add_card, add_passphrase_command, new_key
from node.cli.parsing.arguments import Parser, add_if_missing, add_passphrase, command, subcommands
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(
        commands,
        "new",
        new_agency,
        _("create an agency's root key and its card"),
        "hamkor agency new scc --title 'State Customs Committee' --key scc.key",
    )
    sub.add_argument("name", help=_("short name: a-z, 0-9, '-'"))
    sub.add_argument("--title", required=True, help=_("full name"))
    one_of = sub.add_mutually_exclusive_group(required=True)
    one_of.add_argument("--key", metavar="FILE", type=Path, help=_("the key file to create"))
    one_of.add_argument(
        "-o", "--output", metavar="DIR", type=Path, help=_("the folder in which to create NAME.key and NAME.card")
    )
    add_passphrase(sub, creates=True)
    add_if_missing(sub)
    add_card(commands, "hamkor agency card scc.key")
    add_passphrase_command(commands, "hamkor agency passphrase --key scc.key", "agency")


def new_agency(
    session: TerminalSession,
    *,
    name: str,
    title: str,
    key: Path | None,
    output: Path | None,
    kdf: str,
    if_missing: bool = False,
) -> int:
    """Run `hamkor agency new`, which creates an agency's root key and its card."""
    path = key or (output or Path()) / f"{name}.key"
    return new_key(session, path, "agency", title, name, kdf=kdf, if_missing=if_missing)
