"""`hamkor asset`: equipment, who holds it and its state."""

from node.app.core.results import WriteResult
from node.app.exhibits.assets import move_asset, record_service
from node.cli.commands.boards import add_typed, listing, option_fields
from node.cli.parsing.arguments import Parser, add_id, add_key, add_more_fields, add_why, command, subcommands
from node.cli.terminal.session import TerminalSession
from node.text.i18n import _


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(commands, "add", add_typed, _("add a record"), "hamkor asset add FIELD=VALUE")
    sub.set_defaults(type="asset")
    add_more_fields(sub)

    sub = command(commands, "list", listing, _("show the list"), "hamkor asset list")
    sub.set_defaults(type="asset", columns=("serial", "kind", "holder_unit", "condition", "next_service"))
    add_why(sub)

    sub = command(
        commands, "move", asset_move, _("transfer an asset to another unit"), "hamkor asset move 3fa9c1d --unit imt-2"
    )
    add_id(sub)
    sub.add_argument("--unit", required=True)
    sub.add_argument("--reason")
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(
        commands,
        "service",
        asset_service,
        _("record a service or a check"),
        "hamkor asset service 3fa9c1d --condition good --next 2026-09-01",
    )
    add_id(sub)
    sub.add_argument("--condition", required=True, choices=("good", "worn", "broken", "lost"))
    sub.add_argument("--next", metavar="DAY")
    sub.add_argument("--remark")
    sub.set_defaults(fields=[])
    add_key(sub)


def asset_move(session: TerminalSession, *, id_: str, unit: str, reason: str | None, fields: list[str]) -> WriteResult:
    return move_asset(session, id_, option_fields(fields, holder_unit=unit, reason=reason))


def asset_service(
    session: TerminalSession, *, id_: str, condition: str, next_: str | None, remark: str | None, fields: list[str]
) -> WriteResult:
    return record_service(session, id_, option_fields(fields, condition=condition, next_service=next_, remark=remark))
