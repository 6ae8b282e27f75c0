"""`hamkor handover`: a page for the next shift: open questions, operations now, exhibits in hand, what changed."""

import sys
from collections.abc import Iterable, Sequence
from pathlib import Path
from typing import Final

from node.cli.arguments import Parser, add_passphrase, add_why, runs
from node.commands.teamwork.news import NewsRow, clock_of, news_line, start_of, unit_of
from node.i18n import _
from node.render import bold, fit, masked_text, print_json, room, say, say_row, when
from node.session import Session
from node.session.answers import answer_map, answer_rows, tell_missing
from node.session.officer_files import officer_of
from node.session.purpose import tell_masked
from protocol.codec import Value

_CHANGED_MAX: Final = 12  # of a shift, on a screen


def declare(parser: Parser) -> None:
    """The arguments of `handover`."""
    runs(parser, handover, "hamkor handover --since 12h")
    parser.add_argument("--since", metavar="TIME", help=_("when your shift began (default: 12h)"), default="12h")
    add_why(parser)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


def handover(session: Session, *, since: str) -> int:
    """`handover`: one page for the next shift."""
    with session.node() as node:
        status = answer_map(node.ask("status"))
        said = session.purpose()
        changed = answer_map(node.ask("news", since=since, **said))
        asked = answer_map(node.ask("requests", due=True, **said))
        operations = answer_map(node.ask("operations", all=False, **said))
        exhibits = answer_map(node.ask("custody", **said))
    officer = officer_of(session)
    unit = (officer[1].unit if officer else "") or unit_of(status)
    now_ms = int(str(changed["now_ms"]))
    open_ones = [row for row in answer_rows(asked["rows"]) if unit in row["to"] or row["author"]["unit"] == unit]
    held = [row for row in answer_rows(exhibits["rows"]) if holder(row) == unit]
    changes = [row for row in answer_rows(changed["rows"]) if row["ours"] or row["for_us"] or row["new"]]
    if session.json:
        told: Value = {
            "unit": unit, "questions": list(open_ones), "operations": operations["rows"], "exhibits": list(held),
            "changed": list(changes), "now_ms": now_ms, "not_heard": changed.get("not_heard"),
        }  # fmt: skip
        print_json(told)
        return 0
    name = f", {officer[1].name}" if officer else ""
    say(bold(_("{unit}, end of shift, {time}").format(unit=unit or "-", time=when(now_ms)) + name))
    _section(_("open questions"), (_question(row, unit, now_ms) for row in open_ones))
    _section(_("operations now"), map(_operation, answer_rows(operations["rows"])))
    _section(_("exhibits in hand"), map(_exhibit, held))
    began = when(start_of(since, now_ms))
    shown = changes[:_CHANGED_MAX] if sys.stdout.isatty() else changes  # on paper there is room for all
    _section(_("what changed since {time}").format(time=began), (news_line(row, now_ms) for row in shown))
    if len(shown) < len(changes):
        more = f"hamkor news --since {since} --limit {len(changes)}"
        say("  " + _("and {count} more: {command}").format(count=len(changes) - len(shown), command=more))
    tell_masked([*open_ones, *held, *changes])
    tell_missing(status.get("not_heard"))
    return 0


def holder(row: NewsRow) -> str:
    """The unit that has an exhibit, by both sides' word."""
    taken = [move for move in row["moves"] or () if move["take"] is not None]
    return str(taken[-1]["give"]["to"] if taken else row["author"]["unit"])


def _section(title: str, lines: Iterable[str]) -> None:
    say(bold(title))
    shown = list(lines)
    for line in shown or ["  -"]:
        say_row(line)


def _question(row: NewsRow, unit: str, now_ms: int) -> str:
    to: Sequence[str] = row["to"]
    where = _("to us") if unit in to else _("to {units}").format(units=", ".join(to))
    said = masked_text(row) or row["question"] or ""
    return fit(f"  {row['short']}  {where}  [{clock_of(row, now_ms)}]  {said}", room())


def _exhibit(row: NewsRow) -> str:
    sealed = _("seal {seal}, {grams} g").format(seal=row["seal_no"] or "-", grams=row["net_mass_g"] or "-")
    return fit(f"  {row['short']}  " + (masked_text(row) or f"{row['exhibit_no']}  {row['object']}  {sealed}"), room())


def _operation(row: NewsRow) -> str:
    window = row["window"] or {}
    what = masked_text(row) or f"{row['kind']}  {str(window.get('from'))[:16]} – {str(window.get('to'))[11:16]}"
    met = "  " + _("MEETS ANOTHER") if row["meets"] else ""
    return fit(f"  {row['short']}  {row['lead_unit']}  {what}" + met, room())
