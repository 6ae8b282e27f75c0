"""`hamkor conflicts`: fields with several values, and proposals; settle one with --take."""

from keys.errors import UsageError
from node.cli.arguments import Parser, add_key, add_why, runs
from node.commands.records.write import target_of, write_changes
from node.i18n import _
from node.render import (
    field_shown,
    masked_text,
    note,
    print_json,
    proposed_values,
    say,
    say_row,
    type_shown,
    value_shown,
    when,
    who_of,
)
from node.requests.arguments import LIMIT_MAX
from node.session import Session
from node.session.answers import answer_map, answer_rows, open_reading, tell_cut
from node.session.misuse import digits
from node.session.purpose import tell_masked
from node.values import in_words
from protocol.codec import Value


def declare(parser: Parser) -> None:
    """The arguments of `conflicts`."""
    runs(parser, conflicts, "hamkor conflicts 3fa9c1d --take place=2")
    parser.add_argument("id", nargs="?", help=_("the first digits of its id"))
    parser.add_argument("--take", action="append", metavar="FIELD=N", help=_("the value to keep"))
    add_why(parser)
    add_key(parser)


def conflicts(session: Session, *, id_: str | None, take: list[str] | None) -> int:
    """`conflicts`: list conflicts and proposals, or settle one with --take. Exit 1 if there are none."""
    if take:
        if id_ is None:
            raise UsageError(_("which record? give the first digits of its id"))

        return settle(session, id_=id_, take=take)
    with open_reading(session) as node:
        rows = answer_rows(node.ask("conflicts", prefix=id_ and digits(id_), **session.purpose()))
        if len(rows) >= LIMIT_MAX:
            tell_cut(len(rows), answer_map(node.ask("status"))["conflicts"], more="")
    if id_ is not None:
        rows = [row for row in rows if str(row["id"]).startswith(digits(id_))]
    if session.json:
        print_json(rows)
        return 0 if rows else 1
    for row in rows:
        say_row(f"{row['short']}  {type_shown(row)}  {row['agency']}  {masked_text(row) or in_words(row['summary'])}")
        for name, values in row["conflicts"].items():
            for number, said in enumerate(values, 1):
                value = _("removed") if said.get("removed") else value_shown(name, said.get("value"))
                say_row(f"    {name}={number}: {value}  ({who_of(said)}, {when(said['time_ms'])})")
        for proposal in row["proposals"]:
            say(
                "    "
                + _("proposal {id} by {who}, {time}").format(
                    id=proposal["short"], who=who_of(proposal), time=when(proposal["time_ms"])
                )
            )
            for name, value in proposed_values(proposal).items():
                after = _("removed") if value is None else value_shown(name, value)
                say_row(f"        {field_shown(name)}: {after}")
    tell_masked(rows)
    if rows:
        note(_("settle with: hamkor conflicts ID --take FIELD=NUMBER; answer a proposal with: hamkor accept PROPOSAL"))
    else:
        note(_("nothing is in conflict here"))
    return 0 if rows else 1


def settle(session: Session, *, id_: str, take: list[str]) -> int:
    """`conflicts ID --take FIELD=N`: settle a conflict by choosing one of its values."""
    target = target_of(session, id_, content=True)
    changed: dict[str, Value] = {}
    for choice in take:
        name, _equals, number = choice.partition("=")
        values = target.conflicting.get(name, ())
        if not number.isdigit() or not 1 <= int(number) <= len(values):
            known = ", ".join(f"{field}=1..{len(found)}" for field, found in target.conflicting.items())
            raise UsageError(
                _("{choice} names no value; the choices are: {known}").format(choice=choice, known=known or "-")
            )
        changed[name] = values[int(number) - 1][1]
    return write_changes(session, target, "amend", changed)
