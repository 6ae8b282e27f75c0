"""`hamkor stats`: count seizures and add up masses, each event once."""

from decimal import Decimal

from ledger.search.query import with_period
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.records.stats import double_count_lines
from node.cli.parsing.arguments import Parser, add_own_key, add_why, list_of, runs
from node.cli.terminal.output import note, print_json, table
from node.cli.views.gaps import tell_left_out, tell_missing, tell_nothing, tell_unread
from node.system.clock import wall_ms
from node.text.double_counting import uncounted_lines
from node.text.i18n import _
from node.text.labels import code_text, unit_text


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
