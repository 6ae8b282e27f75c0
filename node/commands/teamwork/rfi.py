"""`hamkor rfi`: requests for information, with a clock from receipt: 8 h, 3 days, 7 days."""

from typing import cast

from node.cli.arguments import (
    Each,
    Parser,
    add_id,
    add_key,
    add_more_fields,
    add_sealed,
    add_why,
    command,
    list_of,
    subcommands,
)
from node.commands.records.write import target_of, write_record, write_step
from node.commands.teamwork.boards import given_values, read_board, tell_others
from node.i18n import _
from node.render import masked_text, table, time_left
from node.session import Session
from node.session.answers import tell_missing


def declare(parser: Parser) -> None:
    """The subcommands of `rfi`."""
    commands = subcommands(parser)

    sub = command(
        commands, "new", rfi_new, _("ask units"),
        "hamkor rfi new --to imt-1 --urgency urgent 'Owner and crossings of 01B204CA since January?'",
    )  # fmt: skip
    list_of(sub, "question", str, "WORD")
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
    list_of(sub, "answer", str, "WORD")
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(
        commands, "refuse", rfi_refuse, _("say that it will not be answered, and why"), "hamkor rfi refuse 3fa9c1d ..."
    )
    add_id(sub)
    list_of(sub, "reason", str, "WORD")
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(
        commands, "delay", rfi_delay, _("say when the answer will come, and why it is delayed"),
        "hamkor rfi delay 3fa9c1d --until +2d 'the register is closed'",
    )  # fmt: skip
    add_id(sub)
    list_of(sub, "reason", str, "WORD")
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
    session: Session, *, question: list[str], to: list[str], urgency: str, purpose: str | None, due: str | None,
    sealed: bool, fields: list[str],
) -> int:  # fmt: skip
    """`rfi new`."""
    values = given_values(
        fields, to=list(to), question=" ".join(question), urgency=urgency, purpose=purpose,
        due_at=due,
    )  # fmt: skip
    return write_record(session, "rfi", values, to_units=True, readers=to if sealed else None)


def rfi_ack(session: Session, *, id_: str, fields: list[str]) -> int:
    """`rfi ack`."""
    return write_step(session, target_of(session, id_, "rfi"), "ack", given_values(fields))


def rfi_reply(session: Session, *, id_: str, answer: list[str], fields: list[str]) -> int:
    """`rfi reply`."""
    return write_step(session, target_of(session, id_, "rfi"), "reply", given_values(fields, answer=" ".join(answer)))


def rfi_refuse(session: Session, *, id_: str, reason: list[str], fields: list[str]) -> int:
    """`rfi refuse`."""
    return write_step(session, target_of(session, id_, "rfi"), "refuse", given_values(fields, reason=" ".join(reason)))


def rfi_delay(session: Session, *, id_: str, reason: list[str], until: str, fields: list[str]) -> int:
    """`rfi delay`."""
    values = given_values(fields, until=until, reason=" ".join(reason))
    return write_step(session, target_of(session, id_, "rfi"), "delay", values)


def rfi_list(session: Session, *, due_only: bool) -> int:
    """`rfi list`, `rfi due`: requests with the clock of each unit that is asked. Exit 1 when there is none."""
    answer, rows = read_board(session, "requests", due=due_only)
    if session.json:
        return 0 if answer["rows"] else 1
    now_ms = int(cast("int", answer["now_ms"]))
    lines: list[tuple[object, ...]] = []
    for row in rows:
        for unit in row["units"]:
            if due_only and unit["state"] in ("replied", "refused"):
                continue
            lines.append((
                row["short"], row["author"]["unit"] or row["author"]["agency"], unit["unit"], _(str(row["urgency"])),
                _(unit["state"]), time_left(unit, now_ms), masked_text(row) or row["question"] or "",
            ))  # fmt: skip
    if lines:
        table((_("id"), _("from"), _("to"), _("urgency"), _("state"), _("clock"), _("question")), lines)
        for row in rows:
            tell_others(row)
        tell_missing(answer.get("not_heard"))
    return 0 if rows else 1
