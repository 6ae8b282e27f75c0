"""`hamkor sop`: standing procedures, and who has acknowledged them."""

from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.records.write import target_of, write_record, write_step
from node.app.teamwork.boards import given_values
from node.cli.commands.teamwork.boards import read_board
from node.cli.parsing.arguments import Each, Parser, add_id, add_more_fields, add_why, command, subcommands
from node.cli.terminal.output import say_row
from node.cli.views.gaps import tell_missing
from node.text.formatting import masked_text
from node.text.i18n import _


def declare(parser: Parser) -> None:
    """The subcommands of `sop`."""
    commands = subcommands(parser)

    sub = command(
        commands,
        "publish",
        sop_publish,
        _("publish a procedure"),
        "hamkor sop publish --title 'Sealing of exhibits' --version-of 2.1 --from 2026-04-01 narrative='Two seals.'",
    )
    sub.add_argument("--title", required=True)
    sub.add_argument("--version-of", required=True, metavar="VERSION")
    sub.add_argument("--from", dest="from_day", metavar="DAY")
    sub.add_argument("--to", action=Each, default=[], metavar="UNIT,...")
    add_more_fields(sub)

    sub = command(commands, "ack", sop_ack, _("say that you have read it"), "hamkor sop ack 3fa9c1d")
    add_id(sub)
    add_more_fields(sub)

    sub = command(commands, "list", sop_list, _("procedures, and who is missing"), "hamkor sop list")
    add_why(sub)


def sop_publish(
    session: Session, *, title: str, version_of: str, from_day: str | None, to: list[str], fields: list[str]
) -> WriteResult:
    """`sop publish`."""
    values = given_values(fields, title=title, version=version_of, to=list(to), in_force_from=from_day)
    return write_record(session, "sop", values)


def sop_ack(session: Session, *, id_: str, fields: list[str]) -> WriteResult:
    """`sop ack`."""
    return write_step(session, target_of(session, id_, "sop"), "ack", given_values(fields))


def sop_list(session: Session) -> int:
    """`sop list`: procedures, and who has not acknowledged them. Exit 1 when there is none."""
    answer, rows = read_board(session, "procedures")
    if session.json:
        return 0 if answer["rows"] else 1
    for row in rows:
        title = masked_text(row) or f"{row['title']} {row['version']}"
        say_row(f"{row['short']}  {title}  " + _("in force from {day}").format(day=row["in_force_from"] or "-"))
        missing = ", ".join(item["name"] for item in row["missing"]) or "-"
        message = _("acknowledged: {count}; missing: {names}")
        say_row("    " + message.format(count=len(row["acknowledged"]), names=missing))
    tell_missing(answer.get("not_heard") if rows else None)
    return 0 if rows else 1
