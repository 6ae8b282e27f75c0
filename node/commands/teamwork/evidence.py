"""`hamkor evidence`: exhibits and their handovers, confirmed by both sides."""

from keys.errors import UsageError
from node.cli.arguments import Parser, add_id, add_key, add_why, command, subcommands
from node.clock import wall_ms
from node.commands.records.custody import check_holder, difference_lines, moves_of
from node.commands.records.fit_to_type import fill_step
from node.commands.records.write import target_of, write_step
from node.commands.teamwork.boards import given_values, read_board
from node.i18n import _
from node.render import alarm, fit, masked_text, note, red, room, say_row, when, who_of
from node.session import Session
from node.session.answers import tell_missing
from node.session.prompt import agreed, can_ask


def declare(parser: Parser) -> None:
    """The subcommands of `evidence`."""
    commands = subcommands(parser)

    sub = command(
        commands, "give", evidence_give, _("hand an exhibit over; pending until it is taken"),
        "hamkor evidence give 3fa9c1d --to lab --seal 'A 004411' --mass 24350",
    )  # fmt: skip
    add_id(sub)
    sub.add_argument("--to", required=True, help=_("the unit or officer that takes it"))
    sub.add_argument("--reason")
    sub.add_argument("--seal", required=True, help=_("the seal's number, as you see it"))
    sub.add_argument("--mass", required=True, metavar="GRAMS", help=_("net, as you weighed it"))
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(
        commands, "take", evidence_take, _("take over what was given"),
        "hamkor evidence take 3fa9c1d --seal 'A 004411' --mass 24348",
    )  # fmt: skip
    add_id(sub)
    sub.add_argument("--remark")
    sub.add_argument("--seal", required=True, help=_("the seal's number, as you see it"))
    sub.add_argument("--mass", required=True, metavar="GRAMS", help=_("net, as you weighed it"))
    sub.set_defaults(fields=[])
    add_key(sub)

    sub = command(commands, "list", evidence_list, _("exhibits and every move"), "hamkor evidence list")
    add_why(sub)


def evidence_give(
    session: Session, *, id_: str, to: str, reason: str | None, seal: str, mass: str, fields: list[str]
) -> int:
    """`evidence give`: pending until the other side takes it."""
    values = given_values(fields, to=to, seal_no=seal, net_mass_g=mass, reason=reason)
    target = target_of(session, id_, "evidence")
    check_holder(session, target)
    return write_step(session, target, "give", values)


def evidence_take(session: Session, *, id_: str, remark: str | None, seal: str, mass: str, fields: list[str]) -> int:
    """`evidence take`: the receiver confirms a handover."""
    target = target_of(session, id_, "evidence")
    pending = [move for move in moves_of(session, target) if move["take"] is None]
    if len(pending) != 1:
        named = [move for move in pending if move["give"]["id"] == target.named]
        if not named:
            what = _("several handovers are pending; name one by its id") if pending else _("no handover is pending")
            raise UsageError(what)
        pending = named
    give = pending[0]["give"]
    values = given_values(fields, give=give["id"], seal_no=seal, net_mass_g=mass, remark=remark)
    values = fill_step("evidence", "take", values, wall_ms())
    if not session.json and (lines := difference_lines(give, values)):
        for line in lines:
            alarm(line)
        if can_ask() and not session.yes and not agreed(_("Take it over with this difference on record?")):
            note(_("nothing was changed; nothing was written"))
            return 1
    return write_step(session, target, "take", values)


def evidence_list(session: Session) -> int:
    """`evidence list`: exhibits and every move. Exit 1 when there is none."""
    answer, rows = read_board(session, "custody")
    if session.json:
        return 0 if answer["rows"] else 1
    for row in rows:
        if row.get("masked"):
            say_row(f"{row['short']}  {masked_text(row)}")
            continue
        sealed = _("seal {seal}, {grams} g").format(seal=row["seal_no"] or "-", grams=row["net_mass_g"] or "-")
        start = f"{row['short']}  {row['exhibit_no']}  "
        say_row(start + fit(str(row["object"]), max(12, room() - len(start) - len(sealed) - 2)) + "  " + sealed)
        for move in row["moves"]:
            for side, name in ((move["give"], _("given")), (move["take"], _("taken"))):
                if side is None:
                    say_row("        " + red(_("pending: not taken yet")))
                    continue
                to = f" → {side['to']}" if "to" in side else ""
                say_row(f"    {side['short']}  {when(side['time_ms'])}  {name}{to}  {who_of(side)}  " + _(
                    "seal {seal}, {grams} g").format(seal=side["seal_no"], grams=side["net_mass_g"]))  # fmt: skip
            for line in difference_lines(move["give"], move["take"]) if move["take"] else ():
                say_row("        " + red(line))
    tell_missing(answer.get("not_heard") if rows else None)
    return 0 if rows else 1
