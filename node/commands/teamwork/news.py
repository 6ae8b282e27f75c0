"""`hamkor news`: what has arrived since you last looked."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, cast

from node.cli.arguments import Parser, add_passphrase, add_why, runs
from node.client import Node
from node.i18n import _
from node.render import bold, fit, masked_text, moment, note, print_json, room, say, say_row, time_left, when, wrapped
from node.session import Session
from node.session.answers import answer_map, answer_rows
from node.session.officer_files import clean_mark, last_look, looked, officer_of, saved_searches
from node.session.purpose import tell_masked
from node.values import in_words, label, type_label
from protocol.codec import Value

_FIRST_MAX: Final = 3  # of one kind on the first screen
_SEARCHES_MAX: Final = 20
_EDGE_CHARS: Final = 118  # of a line, where a command stands at its end
_QUIET: Final = frozenset({"ack", "receipt"})  # steps that need no reading
NewsRow = dict[str, Any]


def declare(parser: Parser) -> None:
    """The arguments of `news`."""
    runs(parser, news, "hamkor news --since 12h")
    parser.add_argument("--since", metavar="TIME", help=_("from then on: 2026-03-14T22:00, 12h, 3d"))
    parser.add_argument("--limit", type=int, default=40)
    add_why(parser)
    parser.add_argument("--key", metavar="FILE", type=Path, help=_("your key file (default: HAMKOR_KEY)"))
    add_passphrase(parser)


@dataclass(slots=True)
class Gathered:
    """The news in its display groups. Each row is only in the first group that fits."""

    since_ms: int | None
    now_ms: int
    answer: dict[str, Value]
    happens: list[NewsRow] = field(default_factory=list)  # in an exercise, what its instructor tells this team
    alerts: list[NewsRow] = field(default_factory=list)
    questions: list[NewsRow] = field(default_factory=list)  # open ones to us, new or not
    answers: list[NewsRow] = field(default_factory=list)
    mine: list[NewsRow] = field(default_factory=list)
    watched: list[tuple[str, NewsRow]] = field(default_factory=list)
    others: list[NewsRow] = field(default_factory=list)
    units: list[str] = field(default_factory=list)  # that wrote, the latest first


def gathered(session: Session, node: Node, status: Mapping[str, Value], *, since: str | None = None) -> Gathered:
    """Ask the node for all of it. With `--since` from then on, else since the officer's last look."""
    officer = officer_of(session)
    by: dict[str, Value] = {"by": officer[1].public} if officer else {}
    after, since_ms = last_look(session, _key_of(status))
    from_then: dict[str, Value] = {"since": since} if since else {"after": after}
    answer = answer_map(node.ask("news", **from_then, **by, **session.purpose()))
    due = answer_map(node.ask("requests", due=True, **session.purpose()))
    found = Gathered(None if since else since_ms, int(str(answer["now_ms"])), answer)
    unit = (officer[1].unit if officer else "") or unit_of(status)
    if session.home.exercise:
        found.happens = _told(node, after, since)
    found.questions = [row for row in answer_rows(due["rows"]) if unit and unit in row["to"] and _asked(row, unit)]
    watched = _watched(session, node, after if not since else -1)
    for row in answer_rows(answer["rows"]):
        _sort_in(found, row, {one["id"] for one in found.questions}, watched)
    known = [str(row["author"]["unit"]) for row in [*found.questions, *answer_rows(answer["rows"])]]
    found.units = [name for name in dict.fromkeys(known) if name and name != unit]
    return found


def _told(node: Node, after: int, since: str | None) -> list[NewsRow]:
    """An exercise's new injects, in order. They are sealed for each team."""
    words = f"type:inject since:{since}" if since else "type:inject"
    after = -1 if since else after
    hits = answer_rows(answer_map(node.ask("find", words=words, limit=100, after=after))["hits"])
    fresh = [hit for hit in reversed(hits) if hit["arrival"] > after]  # what was sealed is found again each time
    return [hit for hit in fresh if "player" in hit["fields"]]


def _sort_in(found: Gathered, row: NewsRow, asked: set[str], watched: Mapping[str, str]) -> None:
    steps = [step for step in row["steps"] or () if step["type"] not in _QUIET]
    replies = [step for step in steps if step["type"] in ("reply", "refuse", "delay")]
    if row["id"] in asked:
        return
    if row["type"] == "alert" and row["for_us"] and row["new"]:
        found.alerts.append(row)
    elif row["type"] == "rfi" and (row["mine"] or row["ours"]) and (replies or row.get("masked")):
        found.answers.append(row | {"steps": replies})
    elif row["mine"] and (steps or row.get("masked")):
        found.mine.append(row | {"steps": steps})
    elif row["id"] in watched:
        found.watched.append((watched[row["id"]], row))
    elif row["new"] or steps:
        found.others.append(row | {"steps": steps})


def _watched(session: Session, node: Node, after: int) -> dict[str, str]:
    """Records that came and fit a saved search -> its name."""
    found: dict[str, str] = {}
    for name, words in list(saved_searches(session.home).items())[:_SEARCHES_MAX]:
        answer = answer_map(node.ask("find", words=words, limit=200, after=after))
        found |= {str(hit["id"]): f"@{name}" for hit in answer_rows(answer["hits"])}
    return found


def _asked(row: NewsRow, unit: str) -> bool:
    return any(one["unit"] == unit and one["state"] not in ("replied", "refused") for one in row["units"])


def _key_of(status: Mapping[str, Value]) -> str:
    me = status.get("node")
    return str(me["key"])[:16] if isinstance(me, dict) else ""


def unit_of(status: Mapping[str, Value]) -> str:
    """The unit in which the node serves, from its status."""
    me = status.get("node")
    return str(me["unit"] or me["name"]) if isinstance(me, dict) else ""


def clock_of(row: NewsRow, now_ms: int) -> str:
    """How long is left for the first answer that is missing."""
    open_ones = [one for one in row["units"] if one["state"] not in ("replied", "refused")]
    return time_left(min(open_ones, key=lambda one: one["due_ms"] or 2**53), now_ms) if open_ones else ""


def _of(row: NewsRow) -> str:
    return str(row["author"]["unit"] or row["author"]["agency"] or "?")


def _text(row: NewsRow) -> str:
    """A row's text: its latest step, or else its summary."""
    if row.get("masked"):
        return masked_text(row)
    if row.get("ended_ms"):
        return f"[{_('expired')}] {in_words(row['summary'])}"
    if row.get("steps"):
        return f"{step_text(row['steps'][-1])}  ({in_words(row['summary'])})"
    return str(row.get("question") or in_words(row["summary"]))


def step_text(step: NewsRow) -> str:
    """A step's content in a few words."""
    fields = step["fields"]
    for name in ("answer", "text", "reason", "remark", "name"):
        if isinstance(fields.get(name), str):
            return str(fields[name])
    changed = fields.get("set")
    if isinstance(changed, dict):
        return _("corrected: {fields}").format(fields=", ".join(map(label, changed)))
    return _(str(step["type"]))


def _latest(row: NewsRow) -> NewsRow:
    """A row's latest step, or the row itself if it has none."""
    return cast("NewsRow", row["steps"][-1]) if row.get("steps") else row


def say_gathered(found: Gathered) -> None:
    """The first screen's lines: each pressing thing with the command that deals with it."""
    kinds = (
        *([(_("it happens"), found.happens, "show {id}")] if found.happens else []),
        (_("alert"), found.alerts, "show {id}"), (_("question"), found.questions, _("reply {id} TEXT")),
        (_("answer"), found.answers, "show {id}"), (_("on yours"), found.mine, "show {id}"),
        (_("watched"), [row for _name, row in found.watched], "show {id}"),
    )  # fmt: skip
    rest = found.others
    if not rest and not any(rows for _title, rows, _command in kinds):
        since = _(" since {time}").format(time=when(found.since_ms)) if found.since_ms else ""
        say(_("nothing new{since}").format(since=since))
        return
    say(_("Since you last looked ({time}):").format(time=when(found.since_ms)) if found.since_ms else _("What is new:"))
    width = max(len(title) for title, _rows, _command in kinds)
    for title, rows, command in kinds:
        for row in rows[:_FIRST_MAX]:
            does = "hamkor " + command.format(id=row["short"])
            clock = clock_of(row, found.now_ms) if rows is found.questions else ""
            text = f"{_of(_latest(row))}: " + (f"[{clock}] " if clock else "") + _text(row)
            start: str = "  " + bold(f"{title:<{width}}") + "  "
            if clock and len(text) > room() - width - 6 - len(does):  # to be read whole before it is answered
                say(start + fit(text, room() - width - 4))
                start, text = " " * (width + 4), ""
            say(start + beside(text, does, width + 4))
        if len(rows) > _FIRST_MAX:
            more = _("and {count} more").format(count=len(rows) - _FIRST_MAX)
            say(" " * (width + 4) + beside(more, "hamkor news", width + 4))
    if rest:
        counts: dict[str, int] = {}
        for row in rest:
            counts[row["type"]] = counts.get(row["type"], 0) + 1
        told = ", ".join(f"{type_label(name)}: {count}" for name, count in counts.items())
        say("  " + f"{_('records'):<{width}}  " + beside(told, "hamkor news", width + 4))


def beside(text: str, command: str, used: int) -> str:
    """Text on the left, cut where it has to be, and a command at the right edge, or where the eye still finds it."""
    left = room() - used - len(command) - 2
    return f"{fit(text, left):<{min(left, _EDGE_CHARS - used - len(command))}}  {command}"


def news(session: Session, *, since: str | None, limit: int) -> int:
    """`news`: exit 1 when nothing came. What is shown is not shown again, unless `--since` asks for it."""
    with session.node() as node:
        status = answer_map(node.ask("status"))
        clean_mark(session, node)
        found = gathered(session, node, status, since=since)
    if session.json:
        print_json(found.answer)
        return 0 if found.answer["rows"] else 1
    sections = (
        (_("alerts to you"), found.alerts), (_("questions to you"), found.questions), (_("answers"), found.answers),
        (_("on what you wrote"), found.mine), (_("what you watch"), [row for _name, row in found.watched]),
        (_("others"), found.others),
    )  # fmt: skip
    total, left = sum(len(rows) for _title, rows in sections) + len(found.happens), limit
    start = when(found.since_ms or start_of(since or "", found.now_ms)) if found.since_ms or since else None
    if total:
        say(_("since {time}:").format(time=start) if start else _("all so far:"))
    else:
        say(_("nothing new since {time}").format(time=start) if start else _("nothing new"))
    for row in found.happens:
        say(bold(f"{_('it happens')}, {when(row['time_ms'])}"))
        for line in wrapped(str(row["fields"].get("synopsis", "")), room() - 4):
            say(f"    {line}")
    for title, rows in sections:
        if rows[:left]:
            say(bold(title))
        for row in rows[:left]:
            clock, named = rows is found.questions, rows is found.others
            say_row(news_line(row, found.now_ms, clock=clock, named=named))
        left = max(0, left - len(rows))
    if total > limit:
        note(_("{count} of {all}; more: --limit {more}").format(count=limit, all=total, more=total))
    if found.answer.get("sealed") and not found.happens:  # which are sealed, and were shown
        note(_("sealed entries that came: {count}; those for you: hamkor find").format(count=found.answer["sealed"]))
    tell_masked(row for _title, rows in sections for row in rows)
    if not since and total <= limit:
        looked(session, _key_of(status), int(str(found.answer["cursor"])), found.now_ms)
    return 0 if total else 1


def news_line(row: NewsRow, now_ms: int, *, clock: bool = False, named: bool = True) -> str:
    """One line of news: time, sender, type, content. clock: show the time left to answer."""
    last = _latest(row)
    start = f"  {moment(last['time_ms'], now_ms):<5}  {fit(_of(last), 8):<8}  "
    said = f"[{clock_of(row, now_ms)}] " if clock else f"{type_label(row['type'])}: " if named else ""
    return "  " + bold(row["short"]) + start + fit(said + _text(row), room() - len(start) - len(row["short"]) - 2)


def start_of(since: str, now_ms: int) -> int:
    """The time that 12h or 3d means."""
    from ledger.search.moments import span  # not above: the first screen needs no dates

    return span("since", since, now_ms)[0]
