"""`hamkor handover`: a page for the next shift: open questions, operations now, exhibits in hand, what changed."""

import sys
from pathlib import Path
from shlex import quote
from typing import Final

from node.cli.arguments import Parser, add_passphrase, add_why, runs
from node.client.delivery import unsent_sentence
from node.commands.teamwork.news import start_of
from node.commands.teamwork.news_lines import news_lines, other_blocks, say_sections
from node.commands.teamwork.op import operation_lines
from node.i18n import _
from node.render import alarm, bold, hanging, height, masked_text, print_json, say, when
from node.requests.waiting import holder, units_owing
from node.row_lines import row_lines
from node.session import Session
from node.session.answers import answer_map, answer_rows, open_reading, tell_cut, tell_missing
from node.session.inbox import NewsRow, owed_sentence, own_unit, unlisted, waiting_for
from node.session.officer_files import officer_of
from node.session.purpose import tell_masked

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
    with open_reading(session) as node:
        status = answer_map(node.ask("status"))
        purpose, unit = session.purpose(), own_unit(session, status)
        changed = answer_map(node.ask("news", since=since, **purpose))
        waiting = waiting_for(node, unit, {"exhibits": True, **purpose})
        operations = answer_map(node.ask("operations", all=False, **purpose))
        unsent = unsent_sentence(node)
    officer, now_ms, rows = officer_of(session), int(str(changed["now_ms"])), answer_rows(waiting["rows"])
    alerts, questions = ([row for row in rows if row["type"] == name and units_owing(row)] for name in ("alert", "rfi"))
    held = [row for row in rows if row["type"] == "evidence" and holder(row) == unit]
    changes = [row for row in answer_rows(changed["rows"]) if row["ours"] or row["for_us"] or row["new"]]
    if session.json:
        print_json({
            "unit": unit, "alerts": alerts, "questions": questions, "operations": operations["rows"], "exhibits": held,
            "changed": changes, "now_ms": now_ms, "not_heard": changed.get("not_heard"),
        })  # fmt: skip
        return 0
    name = f", {officer[1].name}" if officer else ""
    say(bold(_("{unit}, end of shift, {time}").format(unit=unit or "-", time=when(now_ms)) + name))
    listed = {row["id"] for row in (*alerts, *questions)}
    blocks = list(other_blocks([row for row in changes if row["steps"] or row["id"] not in listed], now_ms))
    shown = blocks[:_CHANGED_MAX] if sys.stdout.isatty() else blocks  # on paper there is room for all
    if rest := len(blocks) - len(shown) + unlisted(changed):
        more = f"hamkor news --since {quote(since)} --limit {len(blocks)}"
        shown = [*shown, ["  " + _("and {count} more: {command}").format(count=rest, command=more)]]
    say_sections([
        (_("open alerts"), [_open_lines(row, unit, now_ms) for row in alerts]),
        (_("open questions"), [_open_lines(row, unit, now_ms) for row in questions]),
        (_("operations now"), [operation_lines(row, 2) for row in answer_rows(operations["rows"])]),
        (_("exhibits in hand"), [_exhibit_lines(row, now_ms) for row in held]),
        (_("what changed since {time}").format(time=when(start_of(since, now_ms))), shown),
    ], height() - 2)  # fmt: skip
    for answer in (waiting, operations):
        tell_cut(len(answer_rows(answer["rows"])), answer.get("total"), counted=True, more="")
    tell_masked([*alerts, *questions, *held, *changes])
    tell_missing(status.get("not_heard"))
    if unsent:
        alarm(unsent)
    return 0


def _open_lines(row: NewsRow, unit: str, now_ms: int) -> list[str]:
    if unit in units_owing(row):
        return news_lines(row | {"waits": True}, now_ms, named=False)
    return news_lines(row, now_ms, named=False) + hanging(" " * 6, owed_sentence(row, now_ms), 6)


def _exhibit_lines(row: NewsRow, now_ms: int) -> list[str]:
    seal = _("seal {seal}, {grams} g").format(seal=row["seal_no"] or "-", grams=row["net_mass_g"] or "-")
    return row_lines(row, masked_text(row) or f"{row['exhibit_no']}  {row['object']}  {seal}", now_ms, 2)
