"""`hamkor handover`: a page for the next shift: open questions, operations now, exhibits in hand, what changed."""

import sys
from contextlib import suppress
from pathlib import Path
from shlex import quote
from typing import Final

from keys.unlocked_key import opened
from node.app.core.interaction import agreed, can_ask
from node.app.core.officer_files import officer_of
from node.app.core.session import Session
from node.app.reading.freshness import freshness
from node.app.reading.reader import answer_map, answer_rows, open_reading
from node.app.teamwork.handover import shift_summary
from node.app.teamwork.inbox import NewsRow, owed_sentence
from node.cli.commands.teamwork.op import operation_lines
from node.cli.commands.trust.lock import lock
from node.cli.parsing.arguments import Parser, add_passphrase, add_why, runs
from node.cli.terminal.output import alarm, bold, hanging, height, note, print_json, say
from node.cli.views.gaps import tell_masked, tell_missing
from node.cli.views.news_lines import exhibit_lines, news_lines, other_blocks, say_sections
from node.client import Node
from node.client.delivery import unsent_sentence
from node.requests.handlers.waiting import units_owing
from node.text.formatting import when
from node.text.i18n import _
from node.text.record_state import has_ended

_CHANGED_MAX: Final = 12  # of a shift, on a screen
_IN_FORCE_MAX: Final = 5
_FRAME_LINES: Final = 5  # the heading, and what stands below the list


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
        warning = freshness(session, node).warning
        status = answer_map(node.ask("status"))
        summary = shift_summary(session, node, status, since)
        unsent = unsent_sentence(node)
        in_force = _in_force(node, summary.unit) if sys.stdout.isatty() and not session.json else []
    unit, alerts, questions, operations, held, changes, now_ms, *_rest = summary
    if session.json:
        print_json(
            {
                "unit": unit,
                "alerts": alerts,
                "questions": questions,
                "operations": operations,
                "exhibits": held,
                "changed": changes,
                "now_ms": now_ms,
                "not_heard": status.get("not_heard"),
            }
        )
        return 0
    officer = officer_of(session)
    name = f", {officer[1].name}" if officer else ""
    heading = bold(_("{unit}, end of shift, {time}").format(unit=unit or "-", time=when(now_ms)) + name)
    say(heading)
    listed = {row["id"] for row in (*alerts, *questions, *in_force[:_IN_FORCE_MAX])}
    cancellations = [row for row in alerts if row.get("kind") == "cancel"]
    alerts = [row for row in alerts if row not in cancellations]
    standing = [news_lines(row, now_ms, named=False) for row in in_force[:_IN_FORCE_MAX]]
    if rest := len(in_force) - len(standing):
        standing.append(["  " + _("and {count} more: {command}").format(count=rest, command="hamkor alert list")])
    called_off = [_open_lines(row, unit, now_ms) for row in cancellations]
    blocks = list(other_blocks([row for row in changes if row["steps"] or row["id"] not in listed], now_ms))
    shown = blocks[:_CHANGED_MAX] if sys.stdout.isatty() else blocks  # on paper there is room for all
    if rest := len(blocks) - len(shown) + summary.unlisted:
        more = f"hamkor news --since {quote(since)} --limit {len(blocks)}"
        shown = [*shown, ["  " + _("and {count} more: {command}").format(count=rest, command=more)]]
    to_take = [exhibit_lines(row, now_ms) for row in summary.to_take]
    last = [line for text in (warning, unsent) if text for line in hanging("", text, 2)]
    fits = say_sections(
        [
            (_("open alerts"), [_open_lines(row, unit, now_ms) for row in alerts]),
            *([(_("alerts acknowledged and still in force"), standing)] if standing else []),
            *([(_("cancellations not acknowledged"), called_off)] if called_off else []),
            (_("open questions"), [_open_lines(row, unit, now_ms) for row in questions]),
            *([(_("exhibits to take"), to_take)] if to_take else []),
            (_("operations now"), [operation_lines(row, 2) for row in operations]),
            (_("exhibits in hand"), [exhibit_lines(row, now_ms) for row in held]),
            (_("what changed since {time}").format(time=when(summary.since_ms)), shown),
        ],
        height() - _FRAME_LINES - len(last),
    )
    for sentence in summary.cuts:
        note(sentence)
    tell_masked([*alerts, *cancellations, *questions, *held, *changes])
    if not fits:
        counts = _("open alerts: {alerts}, open questions: {questions}, exhibits: {exhibits}; the list begins above")
        say(heading)
        exhibits = len(held) + len(summary.to_take)
        say(counts.format(alerts=len(alerts) + len(in_force), questions=len(questions), exhibits=exhibits))
    if sys.stdout.isatty():
        say(_("Go through this list with the next shift."))
    tell_missing(status.get("not_heard"))
    for text in filter(None, (warning, unsent)):
        alarm(text)
    _offer_lock(session)
    return 0


def _in_force(node: Node, unit: str) -> list[NewsRow]:
    """Alerts to or from the unit that all have acknowledged, and that still hold; of a marked one that is not known."""
    return [
        row
        for row in answer_rows(answer_map(node.ask("alerts"))["rows"])
        if not row["marked"]
        and unit in (*row["to"], row["author"]["unit"])
        and row["kind"] != "cancel"
        and not has_ended(row)
        and not units_owing(row)
    ]


def _offer_lock(session: Session) -> None:
    """An open key would let the next shift sign in this officer's name."""
    if sys.stdout.isatty() and can_ask() and (key := opened()) is not None:
        with suppress(EOFError):
            if agreed(_("The key of {name} is open. Lock it?").format(name=key.owner.name)):
                lock(session)


def _open_lines(row: NewsRow, unit: str, now_ms: int) -> list[str]:
    if unit in units_owing(row):
        return news_lines(row | {"waits": True}, now_ms, named=False)
    return news_lines(row, now_ms, named=False) + hanging(" " * 6, owed_sentence(row, now_ms), 6)
