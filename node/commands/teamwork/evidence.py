"""`hamkor evidence`: exhibits and their handovers, confirmed by both sides."""

from keys.errors import UsageError
from ledger.records.workflow import decimal
from node.cli.arguments import Parser, add_id, add_key, add_why, command, subcommands
from node.commands.records.write import target_of, write_step
from node.commands.teamwork.boards import given_values, read_board
from node.i18n import _
from node.render import fit, masked_text, note, red, room, say_row, when, who_of
from node.session import Session
from node.session.answers import answer_rows, tell_missing
from node.session.purpose import ask_to_write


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
    return write_step(session, target_of(session, id_, "evidence"), "give", values)


def evidence_take(session: Session, *, id_: str, remark: str | None, seal: str, mass: str, fields: list[str]) -> int:
    """`evidence take`: the receiver confirms a handover."""
    target = target_of(session, id_, "evidence")
    if target.mine is not None:
        moves = answer_rows(target.mine.desk.look_up({"op": "moves", "record": target.record}))
    else:
        with session.node() as node:
            moves = answer_rows(ask_to_write(session, node, "moves", record=target.record))
    pending = [move for move in moves if move["take"] is None]
    if len(pending) != 1:
        named = [move for move in pending if move["give"]["id"] == target.named]
        if not named:
            what = _("several handovers are pending; name one by its id") if pending else _("no handover is pending")
            raise UsageError(what)
        pending = named
    give = pending[0]["give"]
    values = given_values(fields, give=give["id"], seal_no=seal, net_mass_g=mass, remark=remark)
    status = write_step(session, target, "take", values)
    difference = (decimal(mass) or 0) - (decimal(give.get("net_mass_g")) or 0)
    if difference and not session.json:
        note(_("the mass differs by {grams} g from what was given; both are kept").format(grams=f"{difference:+f}"))
    return status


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
            if move["difference_g"] not in (None, "0") and decimal(move["difference_g"]):
                say_row("        " + red(_("the mass differs by {grams} g").format(grams=move["difference_g"])))
            if move["take"] is not None and move["seal_differs"]:
                say_row("        " + red(_("the seal differs")))
    tell_missing(answer.get("not_heard") if rows else None)
    return 0 if rows else 1
