"""`hamkor stats`: count seizures and add up masses, each event once."""

from collections.abc import Mapping
from decimal import Decimal
from typing import Any, Final

from ledger.search.query import with_period
from node.cli.arguments import Parser, add_own_key, add_why, list_of, runs
from node.clock import wall_ms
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
from node.uncounted_text import uncounted_lines
from node.values import code_text, unit_text

_PAIRS_SHOWN: Final = 5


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
        query = with_period(" ".join(words), wall_ms())
        answer = answer_map(node.ask("stats", words=query, by=by, twins=True, **session.purpose()))
        answer.pop("repeated", None)
        rows = answer_rows(answer["rows"])
        if session.json:
            print_json(answer)
            return 0 if rows else 1
        tell_unread(answer)
        tell_left_out(answer)
        if answer.get("erased"):
            message = _("records erased since, which may have been counted before: {count}")
            note(message.format(count=answer["erased"]))
        if not rows and not uncounted_lines(answer):
            tell_nothing(node, missing=answer.get("not_heard"))
            return 1
    shown = []
    for row in rows:
        other = ", ".join(f"{amount} {unit_text(unit)}" for unit, amount in row["other"].items())
        shown.append((code_text(by, row["key"] or "?"), row["count"], Decimal(row["mass_g"]), other))
    if shown:
        table((_(by), _("seizures"), _("grams"), _("beside")), shown)
    for line in double_count_lines(answer):
        note(line)
    if answer["possibly"] or answer.get("alike"):
        note(_("They count twice until both sides answer: hamkor same"))
    tell_missing(answer.get("not_heard"))
    return 0 if rows else 1


def double_count_lines(answer: Mapping[str, Any]) -> list[str]:
    """What the figures count once though it was reported twice, and what they may count twice."""
    pairs = [*answer["possibly"], *answer.get("alike", ())]
    doubt = _("possibly the same, counted twice: {one} and {other}")
    counts = (
        (_("and {count} more"), len(pairs[_PAIRS_SHOWN:])),
        (_("Only the latest {count} seizures were checked for double reports."), answer.get("compared")),
    )
    once = _("{count} reports left out: the same event is counted once").format(count=answer["same"])
    lines = [once] if answer["same"] else []
    lines += uncounted_lines(answer)
    lines += [doubt.format(one=one, other=other) for one, other in pairs[:_PAIRS_SHOWN]]
    return lines + [text.format(count=count) for text, count in counts if count]
