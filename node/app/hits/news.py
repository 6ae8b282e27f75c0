"""Which hits an officer has not seen yet. What was seen is kept beside their key, as hashes that name no target."""

from collections.abc import Iterable, Mapping
from hashlib import sha256
from typing import Any, Final

from keys.errors import BusyError, UsageError
from node.app.core.interaction import can_ask
from node.app.core.officer_files import officer_of, own_file, read_own, write_own
from node.app.core.session import Session
from node.app.reading.reader import answer_map
from node.client import Node
from node.system.clock import wall_ms
from node.text.i18n import _
from protocol.codec import Value

_Row = dict[str, Any]
_SEEN_MAX: Final = 20_000
_AWAITED_MAX: Final = 200


def hit_news(
    session: Session, node: Node, *, since_ms: int | None = None, views: dict[str, _Row] | None = None
) -> list[_Row]:
    """The targets with a call, an asker or a last answer that is new.

    since_ms: whatever was seen, all from then on. What waits for this officer at the desk is told in last words.
    views: where a caller that asks often keeps what the officer's key opened, until more comes or the minute is over.
    """
    kept, officer = read_own(own_file(session, "hits")), officer_of(session)
    awaited = _texts(kept, "awaited")
    fields: dict[str, Value] = {"news": True, "ids": [*map(bytes.fromhex, awaited)]}
    try:
        view: dict[str, Any] = answer_map(node.ask("hits", key=officer[1].public if officer else None, **fields))
    except (UsageError, BusyError):  # the node runs the program before an upgrade, or has said that it cannot open
        return []
    if view.get("arrivals") and officer is not None:
        moment, views = repr((view["arrivals"], awaited, wall_ms() // 60_000)), {} if views is None else views
        is_new = view["arrivals"][-1] != kept.get("opened")
        view = views.get(moment) or _by_own_key(session, node, view, fields, is_new=is_new)
        views.clear()
        views[moment] = view
    seen, found = set(_texts(kept, "seen")), []
    if any(not group.get("own") for group in view.get("waiting", ())):
        session.memory.last_words.append(_("waits for a second person: hamkor hits --agree"))
    for row in view.get("rows", ()):
        if since_ms is not None:
            askers = [one for one in row["askers"] if one["time_ms"] >= since_ms]
            is_news = row["time_ms"] >= since_ms and any(answer["calls"] for answer in row["answers"])
        else:
            askers = [one for one in row["askers"] if _mark(row, one) not in seen]
            is_news = not seen.issuperset(_call_marks(row))
            is_news = is_news or (row["id"] in awaited and not _is_open(row))
        found += [row | {"askers": askers}] if askers or is_news else []
    return found


def _by_own_key(session: Session, node: Node, answer: _Row, fields: Mapping[str, Value], *, is_new: bool) -> _Row:
    """The view where the node does not open it. The passphrase is asked for only if something has come."""
    from node.app.hits.queries import open_hits  # not above: they load all that opens what is sealed
    from node.app.reading.sealed import unlock_if_wanted

    officer = officer_of(session)
    assert officer is not None
    path, may_ask = officer[0], session.memory.asks_to_open
    if session.open_signer(path) is None and is_new and may_ask and (can_ask() or session.passphrase_fd is not None):
        unlock_if_wanted(session, path, officer[1].name)
    if (opened := session.open_signer(path)) is None:
        if is_new:
            session.memory.last_words.append(_("your desk has written to you; your key opens it: hamkor news"))
        return {}
    if may_ask and is_new:  # a first screen only counts
        kept = own_file(session, "hits")
        write_own(kept, read_own(kept) | {"opened": answer["arrivals"][-1]})
    return open_hits(session, node, opened[0], answer, fields)


def mark_seen(session: Session, rows: Iterable[_Row], *, awaits: bool = False) -> None:
    """Remember that these rows were shown. awaits: the last answer to each is news, if it has not come."""
    path = own_file(session, "hits")
    kept = read_own(path)
    seen, awaited = dict.fromkeys(_texts(kept, "seen")), dict.fromkeys(_texts(kept, "awaited"))
    for row in rows:
        seen |= dict.fromkeys([*_call_marks(row), *(_mark(row, one) for one in row["askers"])])
        if not _is_open(row):
            awaited.pop(row["id"], None)
        elif awaits:
            awaited[row["id"]] = None
    now: dict[str, Value] = {"seen": [*list(seen)[-_SEEN_MAX:]], "awaited": [*list(awaited)[-_AWAITED_MAX:]]}
    if any(now[name] != _texts(kept, name) for name in now):
        write_own(path, kept | now)


def news_mark(row: _Row) -> str:
    """A short name for all that `mark_seen` would remember of a row."""
    marks = [row["id"], str(_is_open(row)), *_call_marks(row), *(_mark(row, one) for one in row["askers"])]
    return sha256(" ".join(marks).encode()).hexdigest()[:16]


def own_phone(session: Session, given: str | None = None) -> str:
    """The number at which the officer is called back: the one given, which is remembered, or the last."""
    path = own_file(session, "hits")
    kept = read_own(path)
    if given is not None and given != kept.get("phone"):
        write_own(path, kept | {"phone": given})
    return given if given is not None else str(kept.get("phone") or "")


def _is_open(row: _Row) -> bool:
    return any(answer["progress"] != "done" for answer in row["answers"])


def _call_marks(row: _Row) -> list[str]:
    return [_mark(row, answer | call) for answer in row["answers"] for call in answer["calls"]]


def _mark(row: _Row, said: Mapping[str, Any]) -> str:
    return sha256(f"{row['id']} {said['agency']} {said['words']} {len(said['selectors'])}".encode()).hexdigest()[:16]


def _texts(kept: Mapping[str, Value], name: str) -> list[str]:
    """The hexadecimal texts of a list in the file, which may have been damaged."""
    found = kept.get(name)
    texts = [one for one in found if isinstance(one, str)] if isinstance(found, list) else []
    return [one for one in texts if len(one) in (16, 64) and not one.strip("0123456789abcdef")]
