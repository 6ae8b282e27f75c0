"""One request of the browser: what it sent, the officer's session for it, and the ways to answer."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import Any, Final
from urllib.parse import parse_qsl

from starlette.datastructures import FormData
from starlette.requests import Request
from starlette.responses import HTMLResponse, JSONResponse, PlainTextResponse, RedirectResponse, Response

from keys.errors import HamkorError, UsageError
from keys.locked_memory import awake_or_not_s
from ledger.records.handling import strictest
from node.api.masking import content_rows
from node.app.core.results import WriteResult
from node.app.reading.delivery import delivery_notice
from node.app.reading.reader import answer_map, open_reading
from node.app.reading.status import sentence, troubles
from node.client import Node
from node.client.delivery import unsent_sentence
from node.requests.status.facts import needs_somebody
from node.text.i18n import _, spoken
from node.text.notices import notice_of
from node.web.core.dialogue import Dialogue, UnansweredError, without_commands
from node.web.core.gate import framed
from node.web.core.rendering import render
from node.web.core.shift import Shift, Workplace
from node.web.core.signing import NoPassphraseError, PageSession
from protocol.codec import Value
from protocol.frame import Run

STATUS_S: Final = 5.0
_OWN_ADDRESS: Final = re.compile(r"/([a-z][a-z0-9/?=&]*)?")
_ID: Final = re.compile("[0-9a-f]{10}")  # as commands print what they have written


class PageCall:
    """A request. `shift` and `session` are there once `begin` has succeeded. changes: the feed's count before it."""

    shift: Shift
    session: PageSession

    def __init__(self, workplace: Workplace, request: Request, body: bytearray, changes: int) -> None:
        self.workplace = workplace
        self.request = request
        self.body = body
        self.path: str = request.scope["path"]
        self._changes = changes
        self._is_renewal = "x-renewal" in request.headers
        self._answers: list[tuple[str, Any]] = []  # of the node, each with its request

    def begin(self) -> bool:
        """Make the officer's session; False while the page is locked."""
        key, shift = self.workplace.key(), self.workplace.shift
        if key is None or shift is None:
            return False
        passphrase = self.passphrase if ":passphrase" in self.form else None
        self.shift, self.session = shift, PageSession(self.workplace.home, shift, key, passphrase)
        if shift.purpose_address and f"{self.path}/".startswith(f"{shift.purpose_address}/") and not self._is_renewal:
            self.session.why = shift.purpose
        return True

    # -- what the browser sent ----------------------------------------------------------------------

    @cached_property
    def form(self) -> FormData:
        """The fields of a form. The names of those that are not a record's begin with a colon."""
        text = "" if "x-name" in self.request.headers else self.body.decode(errors="replace")
        return FormData([*parse_qsl(text, keep_blank_values=True)])

    def fields(self, name: str) -> list[str]:
        """Every value of a field."""
        return [str(value).replace("\r\n", "\n").strip() for value in self.form.getlist(name)]

    def field(self, name: str) -> str:
        """The last value of a field, or ""."""
        return "".join(self.fields(name)[-1:])

    def number(self, name: str) -> int:
        """A field that holds a number; 0 if it does not."""
        return int(text) if re.fullmatch("[0-9]{1,18}", text := self.field(name)) else 0

    def part(self, name: str) -> str:
        """A part of the address, or "": of its path, else of its query."""
        return str(self.request.path_params.get(name) or self.request.query_params.get(name, ""))

    @property
    def passphrase(self) -> bytes:
        """The passphrase, with its spaces."""
        return str(self.form.get(":passphrase", "")).encode()

    def back(self, default: str = "/") -> str:
        """The screen of this page to which the form asks to return."""
        return self.field(":back") if _OWN_ADDRESS.fullmatch(self.field(":back")) else default

    @cached_property
    def dialogue(self) -> Dialogue:
        """What commands print and ask during this request."""
        return Dialogue(self.fields(":answer"), {name: self.field(name) for name in self.form})

    # -- the node -----------------------------------------------------------------------------------

    @contextmanager
    def reading(self) -> Iterator[Node]:
        """The node, with what the officer's key opens. The screen will name the marks in its answers."""
        with open_reading(self.session) as node:
            yield _Recorded(node, self._answers)

    def ask(self, op: str, **fields: Value) -> Any:
        """One answer, for the purpose that was given for this screen."""
        with self.reading() as node:
            return node.ask(op, **fields, **self.session.purpose())

    @cached_property
    def status(self) -> dict[str, Value]:
        """The node's status. Screens share it until something arrives, and for a few seconds at most."""
        moment, shift = (self._changes, awake_or_not_s() // STATUS_S), self.shift
        if shift.status_moment != moment:
            with self.session.node() as node:
                status = answer_map(node.ask("status", with_sent=True))
                shift.status, shift.unsent = status, unsent_sentence(node, status.pop("sent", None))
            shift.status_moment = None if shift.unsent else moment  # a confirmation is no arrival
        return shift.status

    # -- responses ----------------------------------------------------------------------------------

    def screen(self, name: str, *, renews: bool = True, **values: object) -> Response:
        """A screen in its frame. What commands have printed so far stands below it."""
        purpose, notices = self.session.why, []
        if not self._is_renewal:
            notices, self.shift.notices = self.shift.notices, []
            self.shift.purpose_address = self.shift.purpose_address if purpose else ""
        rows = [row for op, answer in self._answers for row in content_rows(op, answer) if row["marked"]]
        left_out = [answer.get("marked_left_out", 0) for _op, answer in self._answers if isinstance(answer, dict)]
        return self.bare(
            name,
            200,
            strictest(*(str(row["marked"]) for row in rows if not row.get("masked"))),
            masked=max([len({row.get("id") for row in rows if row.get("masked")}), *left_out]),
            renews=renews and not purpose,
            purpose=purpose,
            notices=notices,
            unsearched=unsearched.text if (unsearched := self.session.coverage.warning()) else "",
            gaps=[*dict.fromkeys(self.dialogue.take_lines())],
            state=self._node_state(),
            **values,
        )

    def _node_state(self) -> list[tuple[str, bool]]:
        """(sentence, whether it is an alarm) for the foot of a screen."""
        status = self.status
        alarms = [": ".join(line) for line in troubles(status)][:1] if needs_somebody(status) else []
        alarms += filter(None, [self.shift.unsent])
        return [(without_commands(sentence(status)), not status["peers"]), *((line, True) for line in alarms)]

    def bare(self, name: str, status: int, mark: str = "", /, **values: object) -> Response:
        """A screen for which the node is not asked."""
        query, exercise = self.request.url.query, self.workplace.home.exercise.replace("EXERCISE", _("EXERCISE"), 1)
        return HTMLResponse(
            render(
                name,
                shift=self.workplace.shift,
                changes=self._changes,
                path=self.path,
                address=f"{self.path}?{query}" if query else self.path,
                banner=" · ".join(filter(None, (exercise, mark))),
                **values,
            ),
            status,
        )

    def go(self, address: str) -> Response:
        """Lead to another screen."""
        return JSONResponse({"go": address}) if self._wants_json else RedirectResponse(address, 303)

    def problem(self, text: str, status: int, lines: Sequence[str] = ()) -> Response:
        """Say why a request failed."""
        if self._wants_json:
            return JSONResponse({"dialog": render("dialog", problem=text, lines=lines)}, status)
        if self.request.headers.get("sec-fetch-dest") == "iframe":
            return PlainTextResponse(text, status, framed("default-src 'none'"))
        return self.bare("problem", status, problem=text)

    def refusal(self, error: HamkorError) -> Response:
        """The same for an error. Commands stay in its sentence where whoever looks after the node needs them."""
        lines = self.dialogue.take_lines()
        if isinstance(error, UsageError):
            return self.problem(without_commands(notice_of(error).text), 422, lines)
        return self.problem(spoken(error.told), 503, lines)

    def not_found(self) -> Response:
        """There is nothing at this address."""
        return self.problem(_("nothing on record here"), 404)

    def run(self, command: Callable[[], object], address: Callable[[], str]) -> Response:
        """Run a command that signs, then lead to an address; or show the command's question. Raises HamkorError."""
        if earlier := self.shift.sent_forms.get(self.field(":once")):
            return self.go(earlier)
        self.session.is_writing, alarms, outcome = True, [], None
        try:
            outcome = command()
        except (UnansweredError, NoPassphraseError, HamkorError) as stop:
            if not self.session.has_written:
                return self._stopped(stop)
            alarms.append((spoken(stop.told) if isinstance(stop, HamkorError) else str(stop), True))
        self.shift.status_moment = None
        self.shift.sent_forms.add(address(), self.field(":once"))
        written = outcome if isinstance(outcome, WriteResult) else WriteResult()
        lines = [*self.dialogue.take_lines(), *(notice.text for notice in written.notices if notice.text)]
        lines += map(without_commands, self.session.memory.last_words)
        self.shift.notices = [*alarms, *((line, False) for line in lines if not _ID.fullmatch(line))]
        if written.ids:
            delivery = delivery_notice(self.session, written)
            self.shift.notices.insert(0, (delivery.text, delivery.is_alarm))
        return self.go(address())

    def _stopped(self, stop: UnansweredError | NoPassphraseError | HamkorError) -> Response:
        if isinstance(stop, UnansweredError):
            return JSONResponse({"dialog": render("dialog", asked=stop, lines=stop.lines)})
        if isinstance(stop, NoPassphraseError):
            return JSONResponse({"dialog": render("dialog", signer=self.shift, problem=str(stop))})
        return JSONResponse({}) if self.dialogue.declined else self.refusal(stop)

    @property
    def _wants_json(self) -> bool:
        return self.request.headers.get("accept") == "application/json"


class _Recorded:
    """A node whose answers are also put into a list."""

    def __init__(self, node: Node, answers: list[tuple[str, Any]]) -> None:
        self.running = node.running
        self.coverage = node.coverage
        self._node = node
        self._answers = answers

    def ask(self, op: str, **fields: Value) -> Value:
        answer = self._node.ask(op, **fields)
        self._answers.append((op, answer))
        return answer

    def submit(self, run: Run) -> Value:
        return self._node.submit(run)

    def follow(self, op: str, **fields: Value) -> Iterator[Value]:
        return self._node.follow(op, **fields)
