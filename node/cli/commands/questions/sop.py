"""`hamkor sop`: standing procedures, and who has acknowledged them."""

from node.api.calls.questions import ProceduresAnswer, ProceduresRequest
from node.app.core.results import WriteResult
from node.app.forms.fields import parse_fields
from node.app.presentation.steps import acknowledge
from node.app.questions.procedures import publish_procedure
from node.cli.commands.boards import print_board
from node.cli.parsing.arguments import Each, Parser, add_id, add_more_fields, add_why, command, subcommands
from node.cli.terminal.output import red, say_row
from node.cli.terminal.session import TerminalSession
from node.text.formatting import masked_text
from node.text.i18n import _
from node.text.uncounted import describe_uncounted


def declare(parser: Parser) -> None:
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

    sub = command(commands, "ack", sop_ack, _("confirm that you have read a procedure"), "hamkor sop ack 3fa9c1d")
    add_id(sub)
    add_more_fields(sub)

    sub = command(
        commands, "list", sop_list, _("list procedures, and who has not acknowledged them"), "hamkor sop list"
    )
    add_why(sub)


def sop_publish(
    session: TerminalSession, *, title: str, version_of: str, from_day: str | None, to: list[str], fields: list[str]
) -> WriteResult:
    more_fields = parse_fields(fields)
    return publish_procedure(session, title=title, version=version_of, from_day=from_day, to=to, fields=more_fields)


def sop_ack(session: TerminalSession, *, id_: str, fields: list[str]) -> WriteResult:
    return acknowledge(session, id_, "sop", fields=parse_fields(fields))


def sop_list(session: TerminalSession) -> int:
    """List the procedures, and who has not acknowledged them. Exit with 1 if there is none."""
    return print_board(session, ProceduresRequest(), _print_procedures)


def _print_procedures(board: ProceduresAnswer) -> None:
    for row in board["rows"]:
        title = masked_text(row) or f"{row['title']} {row['version']}"
        say_row(f"{row['short']}  {title}  " + _("in force from {day}").format(day=row["in_force_from"] or "-"))
        missing = ", ".join(officer["name"] for officer in row["missing"]) or "-"
        message = _("acknowledged: {count}; missing: {names}")
        say_row("    " + message.format(count=len(row["acknowledged"]), names=missing))
        if officers := ", ".join(officer["name"] for officer in row.get("changed_since", ())):
            say_row("    " + red(_("CHANGED SINCE {units} acknowledged it").format(units=officers)))
        for line in describe_uncounted(row.get("uncounted")):
            say_row("    " + red(line))
