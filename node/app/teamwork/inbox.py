"""What waits for an officer's unit, and what came since the officer last looked. Nothing here prints.

Alerts and questions wait until the unit has acknowledged or answered them, however often they were listed.
Everything else is news until `mark_read`.
"""

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Final, cast

from keys.errors import UsageError
from node.api.arguments import LIMIT_MAX
from node.app.core.officer_files import (
    keep_unopened,
    last_look,
    looked,
    officer_of,
    saved_searches,
    unopened_at_last_look,
)
from node.app.core.session import Session
from node.app.reading.reader import answer_map, answer_rows
from node.client import Node
from node.requests.handlers.waiting import given_to, units_owing
from node.text.formatting import time_left
from node.text.i18n import _
from node.text.record_state import clock_time, has_ended, sender
from protocol.codec import Value

_SEARCHES_MAX: Final = 20
_CLOSED_MAX: Final = 4000  # arrivals in one request
_OWN: Final = " own"  # after a node's name in the file of last looks: for what only the officer's key opens
_QUIET: Final = frozenset({"ack", "receipt", "read"})  # steps that need no reading, unless they have words
_ANSWERS: Final = ("reply", "refuse", "delay")
NewsRow = dict[str, Any]


@dataclass(slots=True)
class Gathered:
    """The rows, in the groups in which they are shown."""

    since_ms: int | None
    now_ms: int
    answer: dict[str, Value]
    happens: list[NewsRow] = field(default_factory=list)  # in an exercise, what its instructor tells this team
    alerts: list[NewsRow] = field(default_factory=list)  # to us: new, changed, or with "waits" not acknowledged
    questions: list[NewsRow] = field(default_factory=list)  # open ones to us, new or not
    answers: list[NewsRow] = field(default_factory=list)
    mine: list[NewsRow] = field(default_factory=list)
    watched: list[tuple[str, NewsRow]] = field(default_factory=list)
    others: list[NewsRow] = field(default_factory=list)
    units: list[str] = field(default_factory=list)  # that wrote, the latest first
    awaited: list[NewsRow] = field(default_factory=list)  # our alerts and questions that some unit owes a word
    exhibits: list[NewsRow] = field(default_factory=list)  # given to us and not taken, new or not
    same: list[list[NewsRow]] = field(default_factory=list)  # [ours, theirs]: seizures that another agency calls one
    lost: list[NewsRow] = field(default_factory=list)  # others' records that went, and the officer's steps with them
    unlisted: int = 0  # rows beyond what the node lists
    closed: int = 0  # entries sealed for the officer, whose key is not open
    unopened: set[int] = field(default_factory=set)  # arrivals of sealed entries that are news once they open


def gathered(
    session: Session, node: Node, status: Mapping[str, Value], *, since: str | None = None, limit: int | None = None
) -> Gathered:
    """Ask the node for all of it: from `since` on, else since the officer's last look."""
    officer, unit = officer_of(session), own_unit(session, status)
    asker: dict[str, Value] = {"by": officer[1].public if officer else None, **session.purpose()}
    after, since_ms = last_look(session, _key_of(status))
    own_after = min(after, last_look(session, _key_of(status) + _OWN)[0])
    unopened = unopened_at_last_look(session, _key_of(status))
    closed, keyless = _closed(node, asker["by"], status) if (officer or unopened) and not since else ([], unopened)
    late, takers = unopened - keyless, own_names(session, unit)
    personal = [one for one in closed if officer and (one > own_after or one in late)][-_CLOSED_MAX:]
    answer = answer_map(node.ask("news", after=after, since=since, closed=[*personal], limit=limit, **asker))
    inbox = Gathered(None if since else since_ms, int(str(answer["now_ms"])), answer)
    rows = answer_rows(answer["rows"])
    inbox.lost = answer_rows(answer.get("lost_steps", []))
    waiting = waiting_for(node, unit, asker | {"given": [*takers]})
    inbox.unlisted = unlisted(answer) + unlisted(waiting)
    if session.memory.own_rows is None:
        inbox.closed = cast("int", answer.get("closed", 0))
    elif missed := {arrival for arrival in personal if arrival <= after}:  # the key was closed at the last look
        earlier = answer_rows(answer_map(node.ask("news", after=own_after, **asker))["rows"])
        rows += [row for row in earlier if row["arrival"] in missed]
    if late:
        earlier = answer_rows(answer_map(node.ask("news", after=min(late) - 1, **asker))["rows"])
        opened = [row for row in earlier if row.get("sealed") and (row["arrival"] in late or row["arrival"] > after)]
        rows = list({row["id"]: row for row in (*rows, *opened)}.values())
        answer["rows"] = [*rows]
    if answer.get("sealed") and answer.get("sealed_unread"):  # some may have come since the first question
        keyless = keyless | _closed(node, asker["by"], status)[1]
    incomplete = answer.get("must_run") or answer.get("not_searched")
    inbox.unopened = keyless.union(personal if inbox.closed else (), late if incomplete else ())
    if session.home.exercise:
        inbox.happens = _injects(node, after, since)
        rows = [row for row in rows if row["type"] != "inject"]
    fresh = {row["id"]: row | {"steps": [step for step in row["steps"] or () if _has_words(step)]} for row in rows}
    for row in answer_rows(waiting["rows"]):
        if row["type"] == "evidence":
            inbox.exhibits += (
                [fresh.pop(row["id"], {}) | row | {"gives": given_to(row, takers)}] if row["moves"] else []
            )
        elif unit in units_owing(row):
            ours = [one for one in row["units"] if one["unit"] == unit]
            group = inbox.alerts if row["type"] == "alert" else inbox.questions
            group.append(fresh.pop(row["id"], {}) | row | {"waits": True, "units": ours})
        elif units_owing(row) and (row["author"]["unit"] == unit or unit not in row["to"]):
            inbox.awaited.append(row)
    inbox.questions.sort(key=lambda row: row["units"][0]["due_ms"] or 2**53)
    watched = _watched(session, node, cast("int", answer.get("start", after)))
    for row in fresh.values():
        _sort_in(inbox, row, watched, unit)
    me = status.get("node")
    with suppress(UsageError):  # the node is not certified yet, or still runs the program before an upgrade
        agency = officer[1].agency if officer else me.get("agency") if isinstance(me, dict) else ""
        inbox.same = cast("list[Any]", answer_map(node.ask("seizure_questions", agency=agency))["pairs"])
    writers = [str(row["author"]["unit"]) for row in [*inbox.questions, *rows]]
    inbox.units = [name for name in dict.fromkeys(writers) if name and name != unit]
    return inbox


def waiting_for(node: Node, unit: str, fields: Mapping[str, Value]) -> dict[str, Value]:
    """The node's answer to "waiting". A node that still runs the program before an upgrade has only its boards."""
    try:
        return answer_map(node.ask("waiting", unit=unit, **fields))
    except UsageError:
        boards = ("alerts", "requests", *(["custody"] if fields.get("exhibits") else []))
        rows = [row for op in boards for row in answer_rows(answer_map(node.ask(op, **fields))["rows"])]
        return {"rows": [row for row in rows if "moves" in row or unit in (*row["to"], row["author"]["unit"])]}


def unlisted(answer: Mapping[str, Value]) -> int:
    """How many rows an answer leaves out."""
    return max(0, cast("int", answer.get("total", 0)) - len(answer_rows(answer["rows"])))


def mark_read(session: Session, status: Mapping[str, Value], inbox: Gathered) -> None:
    """Remember that all of this was shown. What only the officer's key opens stays while it is closed, or waits."""
    cursor, own = int(str(inbox.answer["cursor"])), session.memory.own_rows or set()
    keep_unopened(session, _key_of(status), set(sorted(inbox.unopened)[-_CLOSED_MAX:]))
    looked(session, _key_of(status), cursor, inbox.now_ms)
    waiting = [bytes.fromhex(row["id"]) for row in (*inbox.alerts, *inbox.questions) if row.get("waits")]
    waiting += [bytes.fromhex(row["id"]) for row in inbox.exhibits]
    if not inbox.closed and own.isdisjoint(waiting):
        looked(session, _key_of(status) + _OWN, cursor, inbox.now_ms)


def own_unit(session: Session, status: Mapping[str, Value]) -> str:
    """The officer's unit, else the node's."""
    officer, me = officer_of(session), status.get("node")
    return (officer[1].unit if officer else "") or (str(me["unit"] or me["name"]) if isinstance(me, dict) else "")


def own_names(session: Session, unit: str) -> list[str]:
    """The names under which an exhibit may be given to this officer: the unit's, the agency's and their own."""
    officer = officer_of(session)
    return [unit, *((officer[1].agency, officer[1].name) if officer else ())]


def clock_of(row: NewsRow, now_ms: int) -> str:
    """How long is left for the first answer that is missing."""
    open_ones = [one for one in row["units"] if one["state"] not in ("replied", "refused")]
    return time_left(min(open_ones, key=lambda one: one["due_ms"] or 2**53), now_ms) if open_ones else ""


def owed_sentence(row: NewsRow, now_ms: int) -> str:
    """For the sender of an alert or a question: which units have not acknowledged or answered it, and which have."""
    owing = [unit for unit in row["units"] if unit["unit"] in units_owing(row)]
    if row["type"] == "rfi":
        units = [f"{unit['unit']} ({time_left(unit, now_ms)})" for unit in owing]
        return _("no answer yet from {units}").format(units=", ".join(units))
    sentence = _("NOT ACKNOWLEDGED by {units}").format(units=", ".join(_how_far(unit, now_ms) for unit in owing))
    done = [
        f"{unit['unit']} ({clock_time(unit['acknowledged_ms'], now_ms)})"
        for unit in row["units"]
        if unit["acknowledged_ms"] is not None
    ]
    return f"{sentence}; {_('acknowledged by {units}').format(units=', '.join(done))}" if done else sentence


def _how_far(unit: NewsRow, now_ms: int) -> str:
    if unit["read_ms"]:
        return f"{unit['unit']} ({_('read')} {clock_time(unit['read_ms'], now_ms)})"
    return str(unit["unit"]) + ("" if unit["delivered_ms"] else f" ({_('not received yet')})")


def lost_sentence(row: NewsRow) -> str:
    """That another agency has closed or erased its record, and the officer's steps with it."""
    closed = _("{agency} closed its record {id} in order to erase it. Your steps on it will go too: {count}")
    erased = _("{agency} erased its record {id}. Your steps on it went too: {count}")
    text = erased if row["state"] == "erased" else closed
    return text.format(agency=row["author"]["agency"] or "–", id=row["short"], count=row["steps"])


def _sort_in(inbox: Gathered, row: NewsRow, watched: Mapping[str, str], unit: str) -> None:
    steps, ours = row["steps"], row["mine"] or row["ours"]
    ends_ours = any(earlier["author"]["unit"] == unit or unit in earlier["to"] for earlier in row.get("follows") or ())
    is_fresh = row["new"] and not has_ended(row)
    if row["type"] == "alert" and (row["for_us"] or ends_ours) and (steps or is_fresh):
        inbox.alerts.append(row)
    elif row["type"] == "rfi" and ours and (any(step["type"] in _ANSWERS for step in steps) or row.get("masked")):
        inbox.answers.append(row)
    elif row["type"] == "rfi" and row["for_us"] and any(sender(step) == sender(row) for step in steps):
        inbox.answers.append(row)  # who asked has answered back
    elif row["mine"] and (steps or row.get("masked")):
        inbox.mine.append(row)
    elif row["id"] in watched:
        inbox.watched.append((watched[row["id"]], row))
    elif name := next((watched[one["id"]] for one in row.get("follows") or () if one["id"] in watched), ""):
        inbox.watched.append((name, row))
    elif row["new"] or steps:
        inbox.others.append(row)


def _has_words(step: NewsRow) -> bool:
    return step["type"] not in _QUIET or bool(step["fields"].get("text"))


def _closed(node: Node, officer: Value, status: Mapping[str, Value]) -> tuple[list[int], set[int]]:
    """Arrivals of sealed entries that the node does not open: (those for the officer, those whose keys are to come)."""
    me = status.get("node")
    key = officer or (bytes.fromhex(str(me["key"])) if isinstance(me, dict) else None)
    answer = cast("dict[str, list[int]]", answer_map(node.ask("unread_for", key=key))) if key else {}
    return answer.get("arrivals", []), set(answer.get("keyless", ()))


def _injects(node: Node, after: int, since: str | None) -> list[NewsRow]:
    """What has happened in an exercise, in order; it is sealed for each team."""
    words = f"type:inject since:{since}" if since else "type:inject"
    after = -1 if since else after
    hits = answer_rows(answer_map(node.ask("find", words=words, limit=LIMIT_MAX, after=after))["hits"])
    fresh = [hit for hit in reversed(hits) if hit["arrival"] > after]  # what was sealed is found again each time
    return [hit for hit in fresh if "player" in hit["fields"]]


def _watched(session: Session, node: Node, after: int) -> dict[str, str]:
    """Records that came and fit a saved search -> its name."""
    names: dict[str, str] = {}
    for name, words in list(saved_searches(session.home).items())[:_SEARCHES_MAX]:
        answer = answer_map(node.ask("find", words=words, limit=200, after=after))
        names |= {str(hit["id"]): f"@{name}" for hit in answer_rows(answer["hits"])}
    return names


def _key_of(status: Mapping[str, Value]) -> str:
    me = status.get("node")
    return str(me["key"])[:16] if isinstance(me, dict) else ""
