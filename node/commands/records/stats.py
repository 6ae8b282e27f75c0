"""`hamkor stats`: count seizures and add up masses, each event once."""

from decimal import Decimal
from typing import cast

from node.cli.arguments import Parser, add_own_key, add_why, list_of, runs
from node.i18n import _
from node.render import note, print_json, table
from node.session import Session
from node.session.answers import (
    answer_map,
    answer_rows,
    open_reading,
    tell_left_out,
    tell_missing,
    tell_nothing,
    tell_unread,
)
from node.values import code_text, unit_text


def declare(parser: Parser) -> None:
    """The arguments of `stats`."""
    runs(parser, stats, "hamkor stats --by region since:2026")
    list_of(parser, "words", str, "QUERY", nargs="*")
    parser.add_argument("--by", choices=("substance", "region", "month", "agency"), default="substance")
    add_why(parser)
    add_own_key(parser)


def stats(session: Session, *, words: list[str], by: str) -> int:
    """`stats`: seizures by substance, region, month or agency, each event once."""
    with open_reading(session) as node:
        answer = answer_map(node.ask("stats", words=" ".join(words), by=by, **session.purpose()))
        rows = answer_rows(answer["rows"])
        if session.json:
            print_json(answer)
            return 0 if rows else 1
        tell_unread(answer)
        tell_left_out(answer)
        if answer.get("erased"):
            message = _("records erased since, which may have been counted before: {count}")
            note(message.format(count=answer["erased"]))
        if not rows:
            tell_nothing(node, missing=answer.get("not_heard"))
            return 1
    shown = []
    for row in rows:
        other = ", ".join(f"{amount} {unit_text(unit)}" for unit, amount in row["other"].items())
        shown.append((code_text(by, row["key"] or "?"), row["count"], Decimal(row["mass_g"]), other))
    table((_(by), _("seizures"), _("grams"), _("beside")), shown)
    if answer["same"]:
        note(_("{count} reports left out: the same event is counted once").format(count=answer["same"]))
    for one, other in cast("list[list[str]]", answer["possibly"]):
        note(_("possibly the same, counted twice until both agencies say so: {one} and {other}").format(
            one=one, other=other))  # fmt: skip
    tell_missing(answer.get("not_heard"))
    return 0
