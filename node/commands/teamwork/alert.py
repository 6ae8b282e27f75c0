"""`hamkor alert`: alerts to units, and who has received and read each."""

from ledger.records.field_values import message_of, names
from node.cli.adapter import Adapter
from node.cli.arguments import (
    Each,
    Parser,
    add_id_or_choice,
    add_key,
    add_more_fields,
    add_sealed,
    add_text,
    add_why,
    at_terminal,
    command,
    subcommands,
)
from node.clock import wall_ms
from node.commands.access.plain_text_rules import Readers
from node.commands.records.write import Target, target_of, write_record, write_step
from node.commands.teamwork.boards import (
    check_addressees,
    chosen_id,
    given_values,
    how_to_send,
    in_sight,
    read_board,
    tell_answered,
    tell_others,
    tell_public,
    units_meant,
    waiting_rows,
)
from node.commands.teamwork.news_lines import row_text
from node.i18n import _
from node.record_state import has_ended
from node.render import note, say_lines, table, when, who_of
from node.row_lines import row_lines
from node.session import Session
from node.session.answers import answer_map, answer_rows, open_reading, tell_missing
from node.session.prompt import can_type
from node.session.typed_text import text_to_sign


def declare(parser: Parser) -> None:
    """The subcommands of `alert`."""
    commands = subcommands(parser)
    if at_terminal():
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


def alert_send(
    session: Session,
    *,
    instruction: list[str],
    to: list[str],
    headline: str | None,
    status: str | None,
    target: list[str],
    until: str | None,
    update: str | None,
    cancel: str | None,
    sealed: bool,
    fields: list[str],
) -> int:
    """`alert send`: to units; with --update or --cancel, about an earlier one."""
    status = status or ("exercise" if session.home.exercise else "actual")
    if to or not (update or cancel):
        to = units_meant(session, to)
    values = given_values(
        fields,
        to=list(to),
        headline=headline,
        status=status,
        valid_until=until,
        targets=list(target),
        kind="alert",
    )
    readers: Readers = None
    earlier, secret = update or cancel, sealed
    if earlier:
        before = target_of(session, earlier, "alert", content=not to)
        relation = "updates" if update else "cancels"
        values |= {"kind": "update" if update else "cancel"}
        values["links"] = [{"to": before.record.hex(), "relation": relation}]
        values.setdefault("to", before.values.get("to"))
        secret = secret or before.is_secret
        _tell_earlier(session, before, to)
        if before.mine is not None:  # it names a sealed one: for the same people, if for no others
            readers = list(to) or before.readers
    if sealed and readers is None:
        readers = names(values.get("to"))  # without any, nothing is written
    if not instruction:
        check_addressees(session, to)
    if readers is None:
        again = f"cancel {cancel[:7]}" if cancel else f"send --update {update[:7]}" if update else "send"
        tell_public(session, names(values.get("to")), f"alert {again}")
        if (how := how_to_send(session) if instruction else "plain") is None:
            return 1
        readers = names(values.get("to")) if how == "sealed" else None
    question = _("Why is it cancelled?") if cancel else _("What are they to do?")
    with text_to_sign(session, instruction, question, earlier or ",".join(to), secret=secret) as text:
        values = given_values([], instruction=text) | values
        ended = write_record(session, "alert", values, to_units=True, readers=readers)
    if can_type() and not (session.json or cancel) and session.memory.written is not None:
        note(_("who has read it: {command}").format(command="hamkor alert list"))
        note(_("to cancel it: {command}").format(command=f"hamkor alert cancel {session.memory.written.hex()[:7]}"))
    return ended


def alert_asked(session: Session) -> int:
    """`alert` alone, at a terminal: `alert send`, question by question."""
    return _send(session, [], None, sealed=False)


def alert_cancel(session: Session, *, id_: str | None, reason: list[str], sealed: bool) -> int:
    """`alert cancel`: as `alert send --cancel`."""
    if id_ is None:
        with open_reading(session) as node:
            rows = answer_rows(answer_map(node.ask("alerts", **session.purpose()))["rows"])
        ours = [row for row in rows if row["author"]["agency"] == session.key[1].agency]
        in_force = [row for row in ours if row["kind"] != "cancel" and not has_ended(row)]
        id_ = chosen_id(_("Which alert?"), in_force, _("no alert of your agency is in force"))
    return _send(session, reason, id_, sealed=sealed)


def _send(session: Session, words: list[str], cancel: str | None, *, sealed: bool) -> int:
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


def _tell_earlier(session: Session, before: Target, to: list[str]) -> None:
    """Say which alert is cancelled or replaced, and for whom it will not end."""
    if session.json:
        return
    if not before.marked:
        note(_("it had said: {text}").format(text=message_of("alert", before.values).replace("\n", " ")))
    if session.key[1].agency != before.agency:
        note(
            _("the alert is {agency}'s, and only they can end it; your word will stand above it").format(
                agency=before.agency
            )
        )
    if to and (rest := [unit for unit in before.to if unit not in to]):
        note(_("the alert also went to {units}, who are not in --to").format(units=", ".join(rest)))


def alert_ack(session: Session, *, id_: str | None, fields: list[str]) -> int:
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
