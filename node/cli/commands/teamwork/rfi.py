"""`hamkor rfi`: requests for information, with a clock from receipt: 8 h, 3 days, 7 days."""

import sys
from dataclasses import replace
from typing import cast

from node.app.core.results import DECLINED, WriteResult
from node.app.core.session import Session
from node.app.core.typed_text import text_to_sign
from node.app.records.write import target_of, write_record, write_sealed_step, write_step
from node.app.teamwork.boards import check_addressees, given_values, how_to_send, tell_others, tell_public, units_meant
from node.cli.commands.teamwork.boards import in_sight, is_own, read_board, tell_answered
from node.cli.parsing.arguments import (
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
from node.cli.views.gaps import tell_missing
from node.cli.views.news_lines import row_text
from node.text.formatting import moment, time_left
from node.text.i18n import _
from node.text.record_state import sender
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The subcommands of `rfi`."""
    commands = subcommands(parser)

    sub = command(
        commands,
        "new",
        rfi_new,
        _("ask units"),
        "hamkor rfi new --to imt-1 --urgency urgent 'Owner and crossings of 01B204CA since January?'",
    )
    add_text(sub, "question")
    sub.add_argument("--to", action=Each, required=True, metavar="UNIT,...")
    sub.add_argument("--urgency", choices=("urgent", "normal", "routine"), default="normal")
    sub.add_argument("--purpose")
    sub.add_argument("--due", metavar="TIME", help=_("instead of the time that the urgency gives"))
    sub.set_defaults(fields=[])
    add_sealed(sub)
    add_key(sub)

    sub = command(commands, "ack", rfi_ack, _("say that your unit has it"), "hamkor rfi ack 3fa9c1d ...")
    add_id(sub)
    add_more_fields(sub)

    sub = command(commands, "reply", rfi_reply, _("answer it"), "hamkor rfi reply 3fa9c1d ...")
    add_id(sub)
    add_text(sub, "answer")
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(
        commands, "refuse", rfi_refuse, _("say that it will not be answered, and why"), "hamkor rfi refuse 3fa9c1d ..."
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

    sub = command(commands, "list", rfi_list, _("all requests"), "hamkor rfi list")
    sub.set_defaults(due_only=False)
    add_why(sub)

    sub = command(commands, "due", rfi_list, _("what is unanswered, the most urgent first"), "hamkor rfi due")
    sub.set_defaults(due_only=True)
    add_why(sub)


def rfi_new(
    session: Session,
    *,
    question: list[str],
    to: list[str],
    urgency: str,
    purpose: str | None,
    due: str | None,
    sealed: bool,
    fields: list[str],
) -> WriteResult:
    """`rfi new`."""
    to = units_meant(session, to)
    if not question:
        check_addressees(session, to)
    if not sealed:
        tell_public(session, to, f"ask {','.join(to)}")
        if (how := how_to_send(session) if question else "plain") is None:
            return DECLINED
        sealed = how == "sealed"
    with text_to_sign(session, question, _("Question?"), ",".join(to), secret=sealed) as text:
        values = given_values(fields, to=list(to), question=text, urgency=urgency, purpose=purpose, due_at=due)
        return write_record(session, "rfi", values, to_units=True, readers=to if sealed else None)


def rfi_ack(session: Session, *, id_: str, fields: list[str]) -> WriteResult:
    """`rfi ack`."""
    return write_step(session, target_of(session, id_, "rfi"), "ack", given_values(fields))


def rfi_reply(session: Session, *, id_: str, answer: list[str], fields: list[str], sealed: bool = False) -> WriteResult:
    """`rfi reply`."""
    return _answer(session, id_, "reply", answer, given_values(fields), sealed=sealed)


def rfi_refuse(session: Session, *, id_: str, reason: list[str], fields: list[str]) -> WriteResult:
    """`rfi refuse`."""
    return _answer(session, id_, "refuse", reason, given_values(fields))


def rfi_delay(session: Session, *, id_: str, reason: list[str], until: str, fields: list[str]) -> WriteResult:
    """`rfi delay`."""
    return _answer(session, id_, "delay", reason, given_values(fields, until=until))


def _answer(
    session: Session, id_: str, step: str, words: list[str], values: dict[str, Value], *, sealed: bool = False
) -> WriteResult:
    name, question = ("answer", _("Answer?")) if step == "reply" else ("reason", _("Why?"))
    target = target_of(session, id_, "rfi")
    tell_answered(session, target)
    if step == "reply" and not sealed and target.mine is None:
        tell_public(session, (), f"reply {target.record.hex()[:7]}")
    with text_to_sign(session, words, question, target.record.hex(), secret=target.is_secret or sealed) as text:
        if sealed and target.mine is None:  # a plain step beside it stops the clock at every node
            asker = f"unit {target.unit}" if target.unit else f"agency {target.agency}"
            readers = [*target.to] if is_own(session, target) else [asker]
            answer = write_sealed_step(session, target, step, {name: text, **values}, readers)
            pointer = _("The answer is sealed: hamkor show {id}").format(id=answer.ids[0].hex()[:10])
            plain = write_step(session, target, step, {name: pointer})
            return replace(plain, addressees=plain.addressees | answer.addressees)
        return write_step(session, target, step, given_values([], **{name: text}) | values)


def rfi_list(session: Session, *, due_only: bool) -> int:
    """`rfi list`, `rfi due`: requests with the clock of each unit that is asked. Exit 1 when there is none."""
    answer, rows = read_board(session, "requests", due=due_only)
    if session.json:
        return 0 if answer["rows"] else 1
    now_ms = int(cast("int", answer["now_ms"]))
    for row in in_sight(rows):
        units = [unit for unit in row["units"] if not due_only or unit["state"] not in ("replied", "refused")]
        start = f"{moment(row['time_ms'], now_ms)}  {sender(row)}  {_(str(row['urgency']))}"
        states = [f"→ {unit['unit']}  {_(unit['state'])}  {time_left(unit, now_ms)}".rstrip() for unit in units]
        text = (f"[{_('sealed')}] " if row.get("sealed") else "") + row_text(row)
        if sys.stdout.isatty():
            say_lines([*row_lines(row, f"{start}  {text}", now_ms), *(f"    {state}" for state in states)])
        else:
            say_lines(line for state in states for line in row_lines(row, f"{start}  {state}  {text}", now_ms))
        tell_others(row)
    tell_missing(answer.get("not_heard") if rows else None)
    return 0 if rows else 1
