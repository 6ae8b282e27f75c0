"""`hamkor rfi`: questions and tasks, which are due 8 hours, 3 days or 7 days after their receipt."""

import sys
from functools import partial

from node.api.calls.questions import RfiRow, RfisAnswer, RfisRequest
from node.api.row_duties import units_owing
from node.app.core.results import WriteResult
from node.app.forms.fields import parse_fields
from node.app.presentation.steps import acknowledge
from node.app.questions.rfi import delay, refuse
from node.app.questions.tasks import choose_assignees, report_done
from node.cli.commands.boards import (
    ShortList,
    add_all,
    audience_of,
    first_in_sight,
    is_shortened,
    joined_words,
    option_fields,
    print_board,
    print_unauthorised_steps,
)
from node.cli.commands.questions.asking import add_answer, add_question, ask, reply
from node.cli.parsing.arguments import (
    Commands,
    Each,
    Parser,
    add_id,
    add_key,
    add_more_fields,
    add_sealed,
    add_text,
    add_why,
    command,
    subcommands,
)
from node.cli.terminal.output import say_lines
from node.cli.terminal.row_lines import row_lines
from node.cli.terminal.session import TerminalSession
from node.cli.views.news_lines import row_text
from node.text.formatting import moment
from node.text.i18n import _
from node.text.record_state import sender_name
from node.text.tasks import describe_officer, describe_progress, is_task
from protocol import list_limits
lazy from node.app.cases.task_sending import send_tasks


def declare(parser: Parser) -> None:
    commands = subcommands(parser)

    sub = command(
        commands,
        "new",
        ask,
        _("send a request for information"),
        "hamkor rfi new --to imt-1 --urgency urgent 'Owner and crossings of 01B204CA since January?'",
    )
    add_question(sub)

    _declare_tasks(commands)

    sub = command(
        commands, "ack", rfi_ack, _("confirm that your unit has received a request"), "hamkor rfi ack 3fa9c1d ..."
    )
    add_id(sub)
    add_more_fields(sub)

    add_answer(command(commands, "reply", reply, _("answer a request"), "hamkor rfi reply 3fa9c1d ..."))

    sub = command(
        commands, "refuse", rfi_refuse, _("refuse a request, and give the reason"), "hamkor rfi refuse 3fa9c1d ..."
    )
    add_id(sub)
    add_text(sub, "reason")
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(
        commands,
        "delay",
        rfi_delay,
        _("say when the answer will come, and why it is delayed"),
        "hamkor rfi delay 3fa9c1d --until +2d 'the register is closed'",
    )
    add_id(sub)
    add_text(sub, "reason")
    sub.add_argument("--until", required=True, metavar="TIME", help=_("a time, or +2d, +8h from now"))
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(commands, "list", rfi_list, _("list all requests"), "hamkor rfi list")
    sub.set_defaults(due_only=False)
    add_all(sub)
    add_why(sub)

    sub = command(commands, "due", rfi_list, _("list unanswered requests, the most urgent first"), "hamkor rfi due")
    sub.set_defaults(due_only=True)
    add_all(sub)
    add_why(sub)


def _declare_tasks(commands: Commands) -> None:
    sub = command(
        commands,
        "task",
        rfi_task,
        _("send a task to each of several units"),
        "hamkor rfi task --to imt-1,imt-4 --officer Tosheva --due 18:00 --case 3fa9c1d 'Set up a post'",
    )
    add_text(sub, "text")
    sub.add_argument("--to", action=Each, required=True, metavar="UNIT,...")
    sub.add_argument(
        "--officer", action="append", metavar="NAME", help=_("an officer of one of these units; may be repeated")
    )
    sub.add_argument("--case", metavar="ID", help=_("put the tasks into this case, with its mark and its readers"))
    sub.add_argument("--urgency", choices=("urgent", "normal", "routine"), default="normal")
    sub.add_argument("--due", metavar="TIME", help=_("the deadline, instead of the one set by the urgency"))
    add_sealed(sub)
    add_key(sub)

    sub = command(commands, "done", rfi_done, _("report that a task is done"), "hamkor rfi done 3fa9c1d 'two cars'")
    add_id(sub)
    add_text(sub, "remark", is_optional=True)
    add_key(sub)


def rfi_task(
    session: TerminalSession,
    *,
    text: list[str],
    to: list[str],
    officer: list[str] | None,
    case: str | None,
    urgency: str,
    due: str | None,
    sealed: bool,
) -> WriteResult:
    return send_tasks(
        session,
        joined_words(text),
        choose_assignees(session, to, officer or ()),
        case_id=case,
        audience=audience_of(sealed=sealed),
        fields=option_fields([], urgency=urgency, due_at=due),
    )


def rfi_done(session: TerminalSession, *, id_: str, remark: list[str]) -> WriteResult:
    return report_done(session, id_, " ".join(remark))


def rfi_ack(session: TerminalSession, *, id_: str, fields: list[str]) -> WriteResult:
    return acknowledge(session, id_, "rfi", fields=parse_fields(fields))


def rfi_refuse(session: TerminalSession, *, id_: str, reason: list[str], fields: list[str]) -> WriteResult:
    return refuse(session, id_, joined_words(reason), parse_fields(fields))


def rfi_delay(session: TerminalSession, *, id_: str, reason: list[str], until: str, fields: list[str]) -> WriteResult:
    return delay(session, id_, joined_words(reason), until=until, fields=parse_fields(fields))


def rfi_list(session: TerminalSession, *, due_only: bool, all_: bool = False) -> int:
    """List all requests, or the unanswered ones, with each unit's time left. Exit with 1 if there is none."""
    print_rows = partial(_print_requests, due_only=due_only)
    if not is_shortened(session, all_=all_):
        return print_board(session, RfisRequest(due=due_only), print_rows)
    if due_only:  # all of these are open and in order already, so the number of the rest says enough
        short = ShortList("hamkor rfi due --all", lambda _row: None)
        return print_board(session, RfisRequest(due=True, limit=list_limits.BOARD_ROWS), print_rows, short)
    short = ShortList("hamkor rfi list --all", _urgency_of)
    return print_board(
        session,
        RfisRequest(settled_max=list_limits.BOARD_ROWS, open_max=list_limits.BOARD_CANDIDATES),
        print_rows,
        short,
    )


def _urgency_of(row: RfiRow) -> int | None:
    """Return the earliest deadline of the units that have not answered, or None if all have."""
    return row["due_ms"]


def _print_requests(board: RfisAnswer, *, due_only: bool) -> None:
    """Print each request with its units below it. In a pipe, print one complete line for each unit instead."""
    now_ms = board["now_ms"]
    for row in first_in_sight(board["rows"]):
        units = [unit for unit in row["units"] if not due_only or unit["unit"] in units_owing(row)]
        start = f"{moment(row['time_ms'], now_ms)}  {sender_name(row)}  {_(str(row['urgency']))}"
        states = [describe_progress(row, unit, now_ms) for unit in units]
        task_label = _("task") if is_task(row) else ""
        labels = "".join(f"[{label}] " for label in (task_label, describe_officer(row)) if label)
        if sys.stdout.isatty():
            say_lines(row_lines(row, row_text(row), now_ms, head=f"{start}  {labels}"))
            say_lines(f"    {state}" for state in states)
        else:
            for state in states:
                say_lines(row_lines(row, row_text(row), now_ms, head=f"{start}  {state}  {labels}"))
        print_unauthorised_steps(row)
