"""`hamkor officer`: an officer's key and card."""

from pathlib import Path

from node.cli.arguments import Parser, add_passphrase, at_terminal, command, subcommands
from node.commands.membership.cards import add_card, new_key, roles_of
from node.i18n import _
from node.session import Session
from node.session.typed_text import text_of


def declare(parser: Parser) -> None:
    """The subcommands of `officer`."""
    commands = subcommands(parser)

    sub = command(
        commands, "new", new_officer, _("make an officer's key, and the card to be certified beside it"),
        "hamkor officer new --name 'Z. Tosheva' --agency scc --unit imt-4 -o tosheva.key",
    )  # fmt: skip
    sub.add_argument("--name", required=not at_terminal(), help=_("without it, it is asked for"))
    sub.add_argument("--agency", required=True)
    sub.add_argument("--unit", default="")
    sub.add_argument(
        "--role", action="append", choices=("coordinator", "auditor", "admin"), default=[],
        help=_("beside writing records"),
    )  # fmt: skip
    sub.add_argument("-o", "--output", type=Path, required=True, metavar="FILE")
    add_passphrase(sub, creates=True)
    add_card(commands, "hamkor officer card tosheva.key")


def new_officer(
    session: Session, *, name: str | None, agency: str, unit: str, role: list[str], output: Path, kdf: str
) -> int:
    """`officer new`."""
    name = text_of([] if name is None else [name], _("Your name?"))
    rank = "admin" if "admin" in role else "officer"
    return new_key(session, output, rank, name, agency, unit, roles_of(rank, role), kdf=kdf)
