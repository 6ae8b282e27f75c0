"""`hamkor officer`: an officer's key and card."""

from pathlib import Path

from keys.errors import UsageError
from node.app.core.interaction import can_ask
from node.app.core.typed_text import text_of
from node.app.enrolment.new_key import new_key_path, node_place, roles_of
from node.cli.commands.enrol.key_cards import add_card, add_passphrase_command, new_key
from node.cli.commands.enrol.officer_key import ask_for_key, send_card, waiting_key
from node.cli.parsing.arguments import Parser, add_if_missing, add_passphrase, command, subcommands
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(
        commands,
        "new",
        new_officer,
        _("create an officer's key, and its card for certification"),
        "hamkor officer new --name 'Z. Tosheva' --agency scc --unit imt-4 -o tosheva.key",
    )
    sub.add_argument("--name", required=not can_ask(), help=_("if omitted, you are asked for it"))
    sub.add_argument(
        "--agency", required=not can_ask(), help=_("default at a terminal without -o: the same as this node's")
    )
    sub.add_argument("--unit", help=_("default at a terminal without -o: the same as this node's"))
    sub.add_argument(
        "--role",
        action="append",
        choices=("coordinator", "auditor", "admin"),
        default=[],
        help=_("an extra role, in addition to writing records"),
    )
    sub.add_argument("-o", "--output", type=Path, required=not can_ask(), metavar="FILE")
    add_passphrase(sub, creates=True)
    add_if_missing(sub)
    add_card(commands, "hamkor officer card tosheva.key")
    add_passphrase_command(commands, "hamkor officer passphrase --key tosheva.key", "officer", "admin")


def new_officer(
    session: TerminalSession,
    *,
    name: str | None,
    agency: str | None,
    unit: str | None,
    role: list[str],
    output: Path | None,
    kdf: str,
    if_missing: bool = False,
) -> int:
    """Run `hamkor officer new`. At a terminal and without -o, it goes on to get the key certified."""
    if if_missing and output is None:
        raise UsageError("--if-missing needs the name of the key file: -o FILE")
    is_dialogue = output is None and can_ask() and not session.json
    if is_dialogue and (waiting := waiting_key(session, name)):
        return send_card(session, waiting)
    if agency is None or output is None:
        own_agency, own_unit = node_place(session)
        agency = agency or own_agency or text_of([], _("Your agency's short name, such as scc?"))
        unit = own_unit if unit is None else unit
    if output is None and not session.json:
        return ask_for_key(session, agency, unit or "", kdf=kdf, name=name, roles=tuple(role))
    name = text_of([] if name is None else [name], _("Your name?"))
    rank = "admin" if "admin" in role else "officer"
    return new_key(
        session,
        output or new_key_path(name),
        rank,
        name,
        agency,
        unit or "",
        roles_of(rank, role),
        kdf=kdf,
        if_missing=if_missing,
    )
