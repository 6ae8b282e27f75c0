"""`hamkor handover`: a page for the next shift: open questions, operations now, exhibits in hand, what changed."""

import sys
from collections.abc import Mapping
from pathlib import Path
from shlex import quote
from typing import Final, NamedTuple

from node.cli.arguments import Parser, add_passphrase, add_why, runs
from node.client import Node
from node.client.delivery import unsent_sentence
from node.commands.teamwork.news import start_of
from node.commands.teamwork.news_lines import news_lines, other_blocks, say_sections
from node.commands.teamwork.op import operation_lines
from node.i18n import _
from node.render import alarm, bold, hanging, height, masked_text, note, print_json, say, when
from node.requests.waiting import holder, units_owing
from node.row_lines import row_lines
from node.session import Session
from node.session.answers import answer_map, answer_rows, cut_sentence, open_reading, tell_missing
from node.session.inbox import NewsRow, owed_sentence, own_unit, unlisted, waiting_for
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


class ShiftSummary(NamedTuple):
    """What the next shift must know. unlisted: changes beyond those that the node lists; cuts: of the other lists."""

    unit: str
    alerts: list[NewsRow]
    questions: list[NewsRow]
    operations: list[NewsRow]
    exhibits: list[NewsRow]
    changed: list[NewsRow]
    now_ms: int
    since_ms: int
    unlisted: int
    cuts: list[str]


def shift_summary(session: Session, node: Node, status: Mapping[str, Value], since: str) -> ShiftSummary:
    """Ask the node for it."""
    purpose, unit = session.purpose(), own_unit(session, status)
    changed = answer_map(node.ask("news", since=since, **purpose))
    waiting = waiting_for(node, unit, {"exhibits": True, **purpose})
    operations = answer_map(node.ask("operations", all=False, **purpose))
    now_ms, rows = int(str(changed["now_ms"])), answer_rows(waiting["rows"])
    alerts, questions = ([row for row in rows if row["type"] == name and units_owing(row)] for name in ("alert", "rfi"))
    cuts = (
        cut_sentence(len(answer_rows(one["rows"])), one.get("total"), counted=True) for one in (waiting, operations)
    )
    return ShiftSummary(
        unit, alerts, questions, answer_rows(operations["rows"]),
        [row for row in rows if row["type"] == "evidence" and holder(row) == unit],
        [row for row in answer_rows(changed["rows"]) if row["ours"] or row["for_us"] or row["new"]],
        now_ms, start_of(since, now_ms), unlisted(changed), [*filter(None, cuts)],
    )  # fmt: skip


def handover(session: Session, *, since: str) -> int:
    """`handover`: one page for the next shift."""
    with open_reading(session) as node:
        status = answer_map(node.ask("status"))
        summary = shift_summary(session, node, status, since)
        unsent = unsent_sentence(node)
    unit, alerts, questions, operations, held, changes, now_ms, *_rest = summary
    if session.json:
        print_json({
            "unit": unit, "alerts": alerts, "questions": questions, "operations": operations, "exhibits": held,
            "changed": changes, "now_ms": now_ms, "not_heard": status.get("not_heard"),
        })  # fmt: skip
        return 0
    officer = officer_of(session)
    name = f", {officer[1].name}" if officer else ""
    say(bold(_("{unit}, end of shift, {time}").format(unit=unit or "-", time=when(now_ms)) + name))
    listed = {row["id"] for row in (*alerts, *questions)}
    blocks = list(other_blocks([row for row in changes if row["steps"] or row["id"] not in listed], now_ms))
    shown = blocks[:_CHANGED_MAX] if sys.stdout.isatty() else blocks  # on paper there is room for all
    if rest := len(blocks) - len(shown) + summary.unlisted:
        more = f"hamkor news --since {quote(since)} --limit {len(blocks)}"
        shown = [*shown, ["  " + _("and {count} more: {command}").format(count=rest, command=more)]]
    say_sections([
        (_("open alerts"), [_open_lines(row, unit, now_ms) for row in alerts]),
        (_("open questions"), [_open_lines(row, unit, now_ms) for row in questions]),
        (_("operations now"), [operation_lines(row, 2) for row in operations]),
        (_("exhibits in hand"), [_exhibit_lines(row, now_ms) for row in held]),
        (_("what changed since {time}").format(time=when(summary.since_ms)), shown),
    ], height() - 2)  # fmt: skip
    for sentence in summary.cuts:
        note(sentence)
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
