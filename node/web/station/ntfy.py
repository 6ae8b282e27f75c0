"""Speaks the part of ntfy's protocol (docs.ntfy.sh/subscribe/api) that its Android app needs in order to ring.

| request | answer |
|---|---|
| `GET /TOPIC/auth` | whether the topic may be read; the app asks before it subscribes |
| `GET /TOPIC/json` | a line of JSON for each event, without end |
| `GET /TOPIC/json?poll=1` | the messages that are still true |

The app joins all its topics at one server with commas, so the topic of an earlier pairing must not spoil the others.
It drops a message whose id it has seen, and takes a minute and a quarter of silence for a lost connection.
"""

import asyncio
import json
import re
from collections.abc import AsyncIterator, Mapping, Sequence
from hashlib import sha256
from typing import Final

from starlette.requests import Request
from starlette.responses import JSONResponse, Response, StreamingResponse
from starlette.types import Receive, Scope, Send

from keys.entropy import system_entropy
from keys.locked_memory import seconds_since_boot
from node.app.station.rings import TOPIC_PATTERN, RingKind, RingMessage, RingState
from node.system.clock import machine_ms
from node.text.i18n import _, speaking
from node.web.station.ringer import Ringer

LANDING_PATH: Final = "/from-app"  # that a tap on a message opens
KEEPALIVE_S: Final = 30.0
_PAUSE_S: Final = 0.5  # between two looks, however much arrives
_FIRST_LOOK_S: Final = 10.0  # for which a request waits for the node; the app gives a poll 15 s
_PATH: Final = re.compile(r"/([-\w]{1,64}(?:,[-\w]{1,64}){0,15})/(json|auth)", re.ASCII)
_MEDIA: Final = "application/x-ndjson; charset=utf-8"
_URGENT: Final = 5  # the highest priority, for which the app can go on ringing
_UNIT_S: Final = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def list_topics(request: Request) -> list[str]:
    """Return the topics that a request names and that may be a device's; none if it is not one of ntfy's."""
    match = _PATH.fullmatch(request.scope["path"]) if request.method == "GET" else None
    return (
        [topic for topic in dict.fromkeys(match[1].split(",")) if re.fullmatch(TOPIC_PATTERN, topic)] if match else []
    )


def refuse() -> Response:
    """Return ntfy's refusal. The app would take 404 for an old server that lets everybody in."""
    return JSONResponse({"code": 40301, "http": 403, "error": "forbidden"}, 403, {"connection": "close"})


class Subscription:
    """An ASGI application that answers one request for the topics of these ringers."""

    def __init__(self, request: Request, ringers: Sequence[Ringer]) -> None:
        self._request, self._ringers = request, ringers
        self._since = request.query_params.get("since")
        self._written: set[str] = set()  # the ids that this connection has sent or skipped
        self._has_begun = False  # `since` concerns only the messages that were there before

    async def __call__(self, scope: Scope, receive: Receive, send: Send) -> None:
        await self._wait_for_first_look()
        if not self._ringers:
            response = refuse()
        elif scope["path"].endswith("/auth"):
            response = JSONResponse({"success": True})
        elif self._request.query_params.get("poll") in ("1", "yes", "true"):
            self._since = self._since or "all"
            response = Response("".join(line for _ringer, _kind, line in self._list_unwritten()), media_type=_MEDIA)
        else:
            return await self._stream(scope, receive, send)
        return await response(scope, receive, send)

    async def _stream(self, scope: Scope, receive: Receive, send: Send) -> None:
        """Send the events. The device's screens are told when its app comes and goes."""
        ringers = self._ringers
        for ringer in ringers:
            ringer.stream_count += 1
            ringer.feed.announce()
        try:
            await StreamingResponse(self._yield_lines(), media_type=_MEDIA)(scope, receive, send)
        finally:
            for ringer in ringers:
                ringer.stream_count -= 1
                ringer.feed.announce()

    async def _yield_lines(self) -> AsyncIterator[str]:
        """Yield the events. Nothing here waits for the node."""
        yield self._format_signal("open")
        signalled_s = seconds_since_boot()
        looked_counts: dict[Ringer, int] = {}  # of each feed, when the last look began
        while self._ringers:
            for ringer, kind, line in self._list_unwritten():
                yield line
                await ringer.note_sent([kind])
            if seconds_since_boot() - signalled_s >= KEEPALIVE_S:
                yield self._format_signal("keepalive")
                signalled_s = seconds_since_boot()
                looked_counts.clear()  # alerts expire, and held rings come due, without any arrival
            for ringer in (ringer for ringer in self._ringers if not ringer.is_looking):
                if looked_counts.get(ringer) != ringer.feed.count or ringer.is_in_doubt:
                    looked_counts[ringer] = ringer.feed.count
                    ringer.begin_look()
            await asyncio.sleep(_PAUSE_S)
            await self._check_ringers()

    async def _wait_for_first_look(self) -> None:
        """Give the node a moment, so that a phone which returns is not told what is no longer true."""
        looks = [asyncio.wrap_future(ringer.begin_look()) for ringer in self._ringers if not ringer.feed.pulse.hangs]
        if looks:
            await asyncio.wait(looks, timeout=_FIRST_LOOK_S)
        await self._check_ringers()

    async def _check_ringers(self) -> None:
        """Tell the ringers of a node that hangs, and drop those that are closed."""
        for ringer in self._ringers:
            await ringer.note_hang()
        self._ringers = [ringer for ringer in self._ringers if ringer.is_open and not ringer.feed.is_closed]

    def _list_unwritten(self) -> list[tuple[Ringer, RingKind, str]]:
        """Return the messages that the subscriber lacks, the oldest first, and note them as written."""
        rows = []
        for ringer in self._ringers:
            state = ringer.state
            assert state is not None, "an open ringer is set up"
            for kind, message in sorted(state.messages.items(), key=lambda row: row[1].number):
                message_id = _id_prefix(state) + f"{message.number:08x}"
                is_wanted = self._is_wanted(state, message) or self._has_begun
                if message_id not in self._written and is_wanted:
                    rows.append((ringer, kind, _format_message(ringer, state, kind, message_id)))
                self._written.add(message_id)
        self._has_begun = True
        return rows

    def _is_wanted(self, state: RingState, message: RingMessage) -> bool:
        """Return whether a message that was there before this request must be sent.

        `since` is an id, a Unix time, a duration, or a word. The app says "none" until it has got a message since its
        start, although one may have gone into a dead connection. So that counts as "all": the app knows the ids.
        """
        if self._since is None:
            return not message.is_sent
        if match := re.fullmatch(f"{_id_prefix(state)}([0-9a-f]{{8}})", self._since):
            return message.number > int(match[1], 16)
        if match := re.fullmatch("([0-9]{1,10})([smhd]?)", self._since):
            start_s = machine_ms() // 1000 - int(match[1]) * _UNIT_S[match[2]] if match[2] else int(match[1])
            return message.number >= start_s or not message.is_sent
        return True

    def _format_signal(self, event: str) -> str:
        topics = ",".join(ringer.state.topic for ringer in self._ringers if ringer.state is not None)
        return _format_line(
            {"id": system_entropy(6).hex(), "time": machine_ms() // 1000, "event": event, "topic": topics}
        )


def _id_prefix(state: RingState) -> str:
    """Return how the ids of a topic begin. The app compares ids across all its topics."""
    return "h" + sha256(state.topic.encode()).hexdigest()[:3]


def _format_message(ringer: Ringer, state: RingState, kind: RingKind, message_id: str) -> str:
    with speaking(ringer.officer.language):
        texts = {
            "alerts": _("Alerts that wait for you: {count}.").format(count=state.alert_count),
            "sealed": _("Something sealed has arrived for you."),
            "stopped": _("The node is stopped, so no alert can reach you."),
            "test": _("This is a test. The phone rings like this for an alert."),
        }
        if ringer.feed.pulse.hangs:
            texts["stopped"] = _("The node does not answer, so no alert can reach you.")
    return _format_line({
        "id": message_id,
        "time": state.messages[kind].number,
        "event": "message",
        "topic": state.topic,
        "title": "hamkor",
        "message": texts[kind],
        "priority": _URGENT,
        "click": f"https://{ringer.address}{LANDING_PATH}",
    })  # fmt: skip


def _format_line(event: Mapping[str, object]) -> str:
    return json.dumps(event, ensure_ascii=False) + "\n"
