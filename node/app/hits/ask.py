"""Ask the other agencies' desks whether they are watching a plate, phone or person."""

from dataclasses import dataclass
from pathlib import Path

from keys.errors import UsageError
from ledger.hits.forms import read_selector
from node.app.core.interaction import can_ask
from node.app.core.session import Session
from node.app.core.typed_text import text_of
from node.app.hits.news import mark_seen, own_phone
from node.app.hits.queries import HitRow, await_answers, is_answered, outcome, targets_of, write_targets
from node.app.hits.summaries import answer_lines, listed
from node.app.reading.reader import answer_map, answer_rows
from node.cli.terminal.output import note, print_json, say, say_lines
from node.client import Node
from node.text.formatting import when
from node.text.i18n import _
from protocol.hit import ONCE, SILENT, Selector
from protocol.limits import PHONE_BYTES_MAX

_WAIT_S_MAX = 3600


@dataclass
class HitOptions:
    """What is asked about, and how."""

    what: list[str]
    file: Path | None = None
    column: str | None = None
    mode: str = ONCE
    phone: str | None = None
    wait: int = 5


def hit(session: Session, *, options: HitOptions) -> int:
    """`hit`: exit 0 on a hit, 9 while somebody has not answered, else 1."""
    selectors = _selectors(options)
    if not 0 <= options.wait <= _WAIT_S_MAX:
        raise UsageError("--wait takes 0 to {most} seconds", most=_WAIT_S_MAX)
    if options.phone and (len(options.phone) > PHONE_BYTES_MAX or options.phone.strip("0123456789+-() ")):
        raise UsageError("--phone takes a telephone number, such as '+998 90 123 45 67'")
    why = (session.why or "").strip()
    if not why and not can_ask():
        raise UsageError("say why you ask, with --why: your desk reads it, and whoever keeps the same target")
    why = why or text_of([], _("Why do you ask?"))
    targets = targets_of(selectors, options.mode, why, own_phone(session, options.phone))
    with session.node() as node:
        ids = write_targets(session, node, targets)
        view = await_answers(session, node, ids, options.wait)
        rows, is_stopped = view.get("rows", []), not node.running
        heard = {} if is_stopped or all(map(is_answered, rows)) else _last_heard(node, rows[0])
    mark_seen(session, rows, awaits=True)
    if session.json:
        print_json({"ids": ids, "rows": rows, "no_desk": view.get("no_desk", [])})
        return outcome(rows)
    say(listed([one.text for one in selectors]))
    say_lines(answer_lines(rows, view["now_ms"], heard) if rows else [])
    if view.get("no_desk"):
        say("  " + _("not asked, since they have no desk: {agencies}").format(agencies=", ".join(view["no_desk"])))
    if rows and options.mode != ONCE and any(one["progress"] == "done" for one in rows[0]["answers"]):
        say(_("Kept until {day}; who asks about it: hamkor hits").format(day=when(rows[0]["until_ms"])[:10]))
    if is_stopped:
        note(_("the node is stopped; start it with: hamkor run"))
    if not rows or not all(map(is_answered, rows)):
        say(_("Not all have answered. What comes later is news."))
    elif outcome(rows) and options.mode != SILENT:
        say(_("Nobody says: call us. An agency may have reasons not to."))
    if not outcome(rows):
        say(_("You say the words; let them say what you asked about."))
    return outcome(rows)


def _last_heard(node: Node, row: HitRow) -> dict[str, int]:
    """When each desk was last heard of which no node is linked now."""
    peers, heard = {one["key"]: one for one in answer_rows(answer_map(node.ask("peers"))["peers"])}, {}
    for answer in row["answers"]:
        theirs = [peers[key] for key in answer["nodes"] if key in peers]
        if theirs and not any(one["up"] for one in theirs):
            heard[answer["agency"]] = max(one["heard_ms"] or 0 for one in theirs)
    return heard


def _selectors(options: HitOptions) -> list[Selector]:
    """What was named, each once. Words that are none by themselves are taken together: Karimov Olim 1985."""
    if options.file is not None:
        from node.cli.commands.hits.selector_file import selectors_in  # not above: it loads the readers of tables

        found = [*map(read_selector, options.what), *selectors_in(options.file, options.column)]
    else:
        words = options.what or [text_of([], _("Plate, phone, or name with the year of birth"))]
        try:
            found = [read_selector(word) for word in words]
        except UsageError:
            if any(" " in word for word in words) or sum(map(_is_whole, words)) > 1:
                raise
            found = [read_selector(" ".join(words))]
    return list({one.forms: one for one in reversed(found)}.values())[::-1]


def _is_whole(word: str) -> bool:
    """Whether a word is too long to be a group of a plate or a phone."""
    return len(word) > 6 and any(map(str.isdigit, word))
