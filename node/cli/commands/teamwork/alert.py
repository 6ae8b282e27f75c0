"""`hamkor alert`: alerts to units, and who has received and read each."""

from node.app.core.interaction import can_ask
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.records.write import target_of, write_step
from node.app.teamwork.alerts import alert_send
from node.app.teamwork.boards import given_values, tell_others
from node.cli.commands.teamwork.boards import chosen_id, in_sight, read_board, tell_answered, waiting_rows
from node.cli.parsing.adapter import Adapter
from node.cli.parsing.arguments import (
    Each,
    Parser,
    add_id_or_choice,
    add_key,
    add_more_fields,
    add_sealed,
    add_text,
    add_why,
    command,
    subcommands,
)
from node.cli.terminal.output import say_lines, table
from node.cli.terminal.row_lines import row_lines
from node.cli.views.gaps import tell_missing
from node.cli.views.news_lines import row_text
from node.system.clock import wall_ms
from node.text.formatting import when, who_of
from node.text.i18n import _
from node.text.record_state import has_ended


def declare(parser: Parser) -> None:
    """The subcommands of `alert`."""
    commands = subcommands(parser)
    if can_ask():
        commands.required = False
        parser.set_defaults(run=Adapter(alert_asked), typed="alert send")

    sub = command(
        commands,
        "send",
        alert_send,
        _("alert units"),
        "hamkor alert send --to imt-1 --to imt-3 --target 01B204CA 'Stop and search; fuel tanks.'",
    )
    add_text(sub, "instruction")
    sub.add_argument("--to", action=Each, default=[], metavar="UNIT,...")
    sub.add_argument("--headline")
    sub.add_argument("--status", choices=("actual", "exercise", "test"))
    sub.add_argument("--target", action="append", default=[], metavar="TEXT", help=_("a plate, phone or name"))
    sub.add_argument("--until", metavar="TIME", help=_("valid until then; a time, or +2d, +8h from now"))
    one_of = sub.add_mutually_exclusive_group()
    one_of.add_argument("--update", metavar="ID", help=_("in place of this alert"))
    one_of.add_argument("--cancel", metavar="ID", help=_("to end this alert"))
    sub.set_defaults(fields=[])
    add_sealed(sub)
    add_key(sub)

    sub = command(commands, "cancel", alert_cancel, _("end an alert"), "hamkor alert cancel 3fa9c1d 'The car is found'")
    add_id_or_choice(sub)
    add_text(sub, "reason")
    add_sealed(sub)
    add_key(sub)

    sub = command(commands, "ack", alert_ack, _("say that your unit has understood"), "hamkor alert ack 3fa9c1d")
    add_id_or_choice(sub)
    add_more_fields(sub)

    sub = command(commands, "list", alert_list, _("by unit: delivered, read, acknowledged"), "hamkor alert list")
    add_why(sub)


def alert_asked(session: Session) -> WriteResult:
    """`alert` alone, at a terminal: `alert send`, question by question."""
    return _send(session, [], None, sealed=False)


def alert_cancel(session: Session, *, id_: str | None, reason: list[str], sealed: bool) -> WriteResult:
    """`alert cancel`: as `alert send --cancel`."""
    if id_ is None:
        with open_reading(session) as node:
            rows = answer_rows(answer_map(node.ask("alerts", **session.purpose()))["rows"])
        ours = [row for row in rows if row["author"]["agency"] == session.key[1].agency]
        in_force = [row for row in ours if row["kind"] != "cancel" and not has_ended(row)]
        id_ = chosen_id(_("Which alert?"), in_force, _("no alert of your agency is in force"))
    return _send(session, reason, id_, sealed=sealed)


def _send(session: Session, words: list[str], cancel: str | None, *, sealed: bool) -> WriteResult:
    return alert_send(
        session,
        instruction=words,
        to=[],
        headline=None,
        status=None,
        target=[],
        until=None,
        update=None,
        cancel=cancel,
        sealed=sealed,
        fields=[],
    )


def alert_ack(session: Session, *, id_: str | None, fields: list[str]) -> WriteResult:
    """`alert ack`."""
    if id_ is None:
        id_ = chosen_id(_("Which alert?"), waiting_rows(session, "alert"), _("no alert waits for your unit"))
    target = target_of(session, id_, "alert")
    tell_answered(session, target)
    return write_step(session, target, "ack", given_values(fields))


def alert_list(session: Session) -> int:
    """`alert list`: each alert, and how far it has come with each unit. Exit 1 when there is none."""
    answer, rows = read_board(session, "alerts")
    if session.json:
        return 0 if answer["rows"] else 1
    for row in in_sight(rows):
        sealed = f"[{_('sealed')}] " if row.get("sealed") else ""
        say_lines(row_lines(row, f"{when(row['time_ms'])}  {who_of(row)}\n{sealed}{row_text(row)}", wall_ms()))
        units = [
            (unit["unit"], *(_moment(unit[name]) for name in ("delivered_ms", "read_ms", "acknowledged_ms")))
            for unit in row["units"]
        ]
        table(
            ("    " + _("unit"), _("delivered"), _("read"), _("acknowledged")),
            [("    " + name, *rest) for name, *rest in units],
        )
        tell_others(row)
    tell_missing(answer.get("not_heard") if rows else None)
    return 0 if rows else 1


def _moment(time_ms: object) -> str:
    return when(time_ms) if isinstance(time_ms, int) else "-"
