"""One request of the browser: what it sent, the officer's session for it, and the ways to answer."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import Any, Final, cast
from urllib.parse import parse_qsl

from starlette.datastructures import FormData
from starlette.requests import Request
from starlette.responses import HTMLResponse, JSONResponse, PlainTextResponse, RedirectResponse, Response

from keys.errors import BusyError, HamkorError, UsageError, is_kept
from keys.locked_memory import seconds_since_boot
from ledger.records.handling import strictest
from node.api.calls.rows import EntryView
from node.api.calls.status import StatusAnswer, StatusRequest
from node.api.incomplete import FAULTS, REASONS, Claim
from node.api.masking import content_rows
from node.api.request import send
from node.app.core.interaction import YesOrNo, agreed, new_action
from node.app.core.purpose_readers import Errand, PurposeUse
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.network.delivery import delivery_notice
from node.app.network.overview import unreachable_units
from node.app.network.status import status_notice, trouble_notices
from node.app.news.news import certificate_notices
from node.app.presentation.record_names import load_record_names
from node.app.reading.reader import ReadingNode
from node.client import Node
from node.client.delivery import unsent_notice
from node.client.running_program import warn_if_not_restarted
from node.requests.status.facts import requires_attention, status_notices
from node.system.clock import wall_ms
from node.text.coverage import explain_doubts, summarize_doubts
from node.text.formatting import exercise_banner
from node.text.i18n import _, translate
from node.text.labels import label, step_label
from node.text.notices import Notice, notice_of
from node.text.record_state import clock_time
from node.text.review import title_of
from node.web.core.dialogue import Dialogue, UnansweredError, UnreviewedError
from node.web.core.form_errors import FormErrors
from node.web.core.gate import framed
from node.web.core.names import put_names
from node.web.core.rendering import render
from node.web.core.shift import Shift, Workplace
from node.web.core.signing import NoPassphraseError, PageSession
from node.web.core.unsent import name_content
from protocol.codec import Value

STATUS_S: Final = 5.0
_KEY_WARNING_MS: Final = 15 * 60_000
_NAMED_REASONS: Final = REASONS.keys() - {"marked", "masked"}  # these come with the form that asks for a purpose
_HIDING_REASONS: Final = frozenset({"locked", "not_heard", "keys_awaited", "must_run"})
_DOUBT_CHARS_MAX: Final = 72  # two lines on a phone
_CONFIRMATION_S: Final = 0.5  # that a renewal of the screen waits for other nodes
_OWN_ADDRESS: Final = re.compile(r"/([a-z][a-z0-9/?=&]*)?")


class PageCall:
    """One HTTP request. `shift` and `session` exist once `begin` has succeeded.

    `changes` is the count of the change feed when the request arrived.
    """

    shift: Shift
    session: PageSession

    def __init__(self, workplace: Workplace, request: Request, body: bytearray, changes: int) -> None:
        self.workplace = workplace
        self.request = request
        self.body = body
        self.path: str = request.scope["path"]
        self._changes = changes
        self._is_renewal = "x-renewal" in request.headers
        self._earlier_notices: list[tuple[str, bool]] = []  # that waited when this request began
        self._answers: list[tuple[str, Value]] = []  # the node's, each with its request's name

    def begin(self) -> bool:
        """Create the officer's session for this request. Return False if the page is locked. Raises BusyError."""
        if self.workplace.pulse.hangs:  # or the request would wait for minutes, and keep others waiting
            raise BusyError("The node does not answer, so no alert can reach you.")
        key, shift = self.workplace.key(), self.workplace.shift
        if key is None or shift is None:
            return False
        passphrase = self.passphrase if ":passphrase" in self.form else None
        self.shift, self.session = shift, PageSession(self.workplace, shift, key, passphrase)
        self._earlier_notices = [*shift.notices]
        shift.owner = self.session.as_certified(shift.owner)  # the officer may move during a shift
        self.session.node_passphrase = str(self.form.get(":node-passphrase", "")).encode()
        if shift.purpose_address and f"{self.path}/".startswith(f"{shift.purpose_address}/") and not self._is_renewal:
            self._carry_purpose_over()
        return True

    def bind_to_paper(self) -> None:
        """Make all of this response, even the names in its sentences, without the protected records."""
        self.session = self.session.for_paper()

    def _carry_purpose_over(self) -> None:
        """A button on a sealed record's screen may search before it opens that record, so carry the secrecy too."""
        shift = self.shift
        self.session.why = shift.purpose
        if shift.is_purpose_sealed:
            may_sign = self.path.startswith(("/r/", "/many/")) or self.path.endswith(("/case", "/selected"))
            errand = Errand.CHECK if self.request.method == "POST" and may_sign else Errand.ANSWER
            self.session.memory.purpose_use = PurposeUse(errand, is_about_sealed=True, opened_id=shift.purpose_record)

    # -- what the browser sent ----------------------------------------------------------------------

    @cached_property
    def form(self) -> FormData:
        """The submitted form. A field that is not part of a record has a name that begins with a colon."""
        text = "" if "x-name" in self.request.headers else self.body.decode(errors="replace")
        return FormData([*parse_qsl(text, keep_blank_values=True)])

    @property
    def inputs(self) -> list[tuple[str, str]]:
        """The names and texts of the form's fields, in their order."""
        return [(name, str(text)) for name, text in self.form.multi_items()]

    def fields(self, name: str) -> list[str]:
        """Return every value of a form field, without surrounding space."""
        return [str(value).replace("\r\n", "\n").strip() for value in self.form.getlist(name)]

    def field(self, name: str) -> str:
        """Return the last value of a form field, or an empty string."""
        return "".join(self.fields(name)[-1:])

    def required(self, name: str, title: str = "") -> str:
        """Return `field(name)`. If it is empty, raise a UsageError that calls it `title`, or else by its label."""
        if not (text := self.field(name)):
            raise UsageError("{field}: this field is required", field=title or label(name))
        return text

    def is_chosen(self, name: str) -> bool:
        """Return which of a form's two buttons was pressed: the one that sends `name` as 1, or as 0.

        Raises UsageError if the request names neither, or both. An outcome that is signed is never a default.
        """
        if (values := set(self.fields(name))) not in ({"0"}, {"1"}):
            raise UsageError("The browser did not say which button you pressed. Reload the page and try again.")
        return values == {"1"}

    def number(self, name: str) -> int:
        """Return a form field as a number, or 0 if it is not one."""
        return int(text) if re.fullmatch("[0-9]{1,18}", text := self.field(name)) else 0

    def part(self, name: str) -> str:
        """Return a parameter from the path of the address, else from its query, else an empty string."""
        return str(self.request.path_params.get(name) or self.request.query_params.get(name, ""))

    @property
    def passphrase(self) -> bytes:
        """The submitted passphrase, including any spaces around it."""
        return str(self.form.get(":passphrase", "")).encode()

    def back(self, default: str = "/") -> str:
        """Return the address to which the form asks to go back, if it is one of this page's."""
        return self.field(":back") if _OWN_ADDRESS.fullmatch(self.field(":back")) else default

    @cached_property
    def dialogue(self) -> Dialogue:
        """The prompter that receives the notices and questions of this request's actions."""
        return Dialogue(self.fields(":answer"), {name: self.field(name) for name in self.form})

    # -- the node -----------------------------------------------------------------------------------

    @contextmanager
    def reading(self) -> Iterator[ReadingNode]:
        """Open the node for reading with the officer's key. The screen's banner will name the marks in its answers."""
        with self.session.node() as node:
            yield _RecordingNode(self.session, node, self._answers)

    def ask(self, op: str, **fields: Value) -> Value:
        """Answer a request for `send`, with the purpose that was given for this screen."""
        with self.reading() as node:
            return node.ask(op, **fields, **self.session.purpose())

    @cached_property
    def status(self) -> StatusAnswer:
        """The node's status. Screens share it until something arrives, and for a few seconds at most."""
        moment, shift = (self._changes, seconds_since_boot() // STATUS_S), self.shift
        if shift.status is None or shift.status_moment != moment:
            with self.session.node() as node:
                status = send(node, StatusRequest(with_sent=True))
                unsent = unsent_notice(node, status.pop("sent", None), named=True)
                shift.status, shift.unsent = status, unsent.text if unsent else ""
                shift.restart_warnings = warn_if_not_restarted(self.session.home) if node.running else []
            shift.status_moment = None if shift.unsent else moment  # a confirmation does not count as an arrival
        return shift.status

    # -- responses ----------------------------------------------------------------------------------

    def screen(self, name: str, *, renews: bool = True, **values: object) -> Response:
        """Render a screen in its frame, with the notices so far below it. `renews` reloads it when entries arrive."""
        purpose = self.session.why
        if purpose and self.shift.is_purpose_typed:
            self.shift.offered_purpose = "" if self.session.memory.purpose_use.is_about_sealed else purpose
        if purpose and self._shows_sealed_record():
            self.shift.is_purpose_sealed = True
            self.shift.purpose_record = self.session.memory.purpose_use.opened_id if self.part("id") else None
        if not self._is_renewal:
            if self.shift.is_download_new:
                values["download"], self.shift.is_download_new = self.shift.download, False
            values["notices"], values["notice_details"] = self._take_notices()
            if values["notices"]:
                values["reported_stop"], self.shift.reported_stop = self.shift.reported_stop, None
            self.shift.purpose_address = self.shift.purpose_address if purpose else ""
        rows = [row for op, answer in self._answers for row in content_rows(op, answer) if row["marked"]]
        coverage = self.session.coverage
        coverage.claims(Claim.MATCHES)
        hidden = len({row.get("id") for row in rows if row.get("masked")})
        shown_mark = strictest(*(str(row["marked"]) for row in rows if not row.get("masked")))
        return self.bare(
            name,
            200,
            shown_mark,
            masked=hidden,
            is_sealed=self.quotes_sealed_text(),
            marked_left_out=coverage.marked,
            missing_marked=coverage.missing_marked,
            typed={} if values.get("asks_purpose") else self.shift.typed.small_forms(self.path),
            key_warnings=[*self._warn_of_key(), *self.workplace.warnings(), *self._warn_of_older_node()],
            delivery=self._follow_delivery(),
            is_renewal=self._is_renewal,
            renews=renews and not (purpose or shown_mark),  # each renewal would log another reading
            purpose=purpose,
            doubt=summarize_doubts(coverage, _NAMED_REASONS, _DOUBT_CHARS_MAX),
            doubt_details=self.doubts(),
            is_doubt_grave=bool(coverage.stale or FAULTS & coverage.reasons().keys()),
            may_hide_target=self.path.startswith("/found/") and bool(_HIDING_REASONS & coverage.reasons().keys()),
            hidden_alerts=coverage.uncompared_alerts,
            has_gaps=coverage.has_gaps,
            gaps=[*dict.fromkeys(self.dialogue.take_lines())],
            state=self._node_state(),
            unreachable=unreachable_units(self.status),
            **values,
        )

    def quotes_sealed_text(self) -> bool:
        """Return whether any record, step or later alert that the screen has loaded, or counted, is sealed."""
        if any(isinstance(answer, dict) and answer.get("includes_sealed") for _op, answer in self._answers):
            return True
        rows: list[Any] = [row for op, answer in self._answers for row in content_rows(op, answer)]
        lists = (row.get(key) for row in rows for key in ("steps", "followed_by"))
        quoted = (one for others in lists if isinstance(others, list) for one in others if isinstance(one, dict))
        return any(row.get("sealed") and not row.get("masked") for row in (*rows, *quoted))

    def _shows_sealed_record(self) -> bool:
        """Return whether the screen's own record is sealed, or if it has none, any that it lists."""
        rows = (row for op, answer in self._answers for row in content_rows(op, answer))
        return any(row.get("sealed") and str(row.get("id")).startswith(self.part("id")) for row in rows)

    def _take_notices(self) -> tuple[list[tuple[str, bool]], list[str]]:
        """Return this screen's notices and their details. A search result gets only those of an action that led to it.

        The others were meant for a screen that did not open, or that another window opens. They wait for it.
        """
        if self.path.startswith("/found/") and self.path != self.shift.notices_path:
            return [], []
        banner = self.shift.notices, self.shift.notice_details
        self.shift.announce([])
        self.shift.notices_path = ""
        return banner

    def doubts(self) -> list[str]:
        """Return a sentence for each reason to doubt the answers so far."""
        return [notice.text for notice in explain_doubts(self.session.coverage, _NAMED_REASONS)]

    def _warn_of_key(self) -> list[str]:
        """Warn if the officer's key has no certificate yet, or if it will close soon."""
        shift, warnings = self.shift, []
        if not shift.is_certified:
            with self.session.node() as node:
                warnings = [notice.text for notice in certificate_notices(self.session, node)]
            shift.is_certified = not warnings
        if warnings:
            warnings[0] += " " + _("Your agency's admin must certify it first.")
        if shift.ends_ms - wall_ms() < _KEY_WARNING_MS:
            text = _("Your key locks at {time}. What you have typed is kept until you sign in again.")
            warnings.append(text.format(time=clock_time(shift.ends_ms, wall_ms())))
        return warnings

    def _warn_of_older_node(self) -> list[str]:
        return [notice.text for notice in self.shift.restart_warnings] if self.status["running"] else []

    def _node_state(self) -> list[tuple[str, bool]]:
        """Return the lines on the node's state for the foot of a screen, each with whether it is an alarm."""
        status = self.status
        alarms = [notice.text for notice in trouble_notices(status)][:1] if requires_attention(status) else []
        alarms += [notice.text for _label, notice in status_notices(status, "trouble", "void_records")]
        alarms += filter(None, [self.shift.unsent])
        return [(status_notice(status).text, not status["peers"]), *((line, True) for line in alarms)]

    def bare(self, name: str, status: int, mark: str = "", /, **values: object) -> Response:
        """Render a template with this HTTP status. `mark` goes into the banner."""
        query = self.request.url.query
        html = self.render(
            name,
            shift=self.workplace.shift,
            is_device=self.workplace.is_device,
            ringer=self.workplace.ringer,
            changes=self._changes,
            path=self.path,
            address=f"{self.path}?{query}" if query else self.path,
            exercise=exercise_banner(self.workplace.exercise),
            banner=mark,
            **values,
        )
        return HTMLResponse(html, status)

    def render(self, template: str, /, **values: object) -> str:
        """Return the HTML of a template. If an officer is logged in, it has the names of records in place of ids."""
        html = render(template, **values)
        return put_names(html, self._load_names) if hasattr(self, "session") else html

    def _load_names(self, prefixes: Sequence[str]) -> dict[str, str]:
        rows = [row for op, answer in self._answers for row in content_rows(op, answer)]
        return load_record_names(self.session, prefixes, cast("list[EntryView]", rows))

    def go(self, address: str) -> Response:
        """Return a response that sends the browser to another screen. It shows any doubt about a file or a verdict."""
        if hasattr(self, "session") and self.session.coverage.claim == Claim.ALL:
            doubts = " · ".join(notice.text for notice in explain_doubts(self.session.coverage))
            self.shift.notices += [(doubts, False)] if doubts else []
        if hasattr(self, "shift") and self.shift.notices != self._earlier_notices:
            self.shift.notices_path = address.partition("?")[0]
        return JSONResponse({"go": address}) if self.wants_json else RedirectResponse(address, 303)

    def problem(self, text: str, status: int, lines: Sequence[str] = ()) -> Response:
        """Return a response that says why the request failed, in the form that the browser expects."""
        if self.wants_json:
            return JSONResponse({"dialog": self.render("dialog", problem=text, lines=lines)}, status)
        if self.request.headers.get("sec-fetch-dest") == "iframe":
            return PlainTextResponse(text, status, framed("default-src 'none'"))
        return self.bare("problem", status, problem=text)

    def refusal(self, error: HamkorError) -> Response:
        """Return the response for an error. A fault of the node keeps its advice, which an administrator needs."""
        lines = self.dialogue.take_lines()
        if isinstance(error, FormErrors):
            return self.problem("\n".join(notice_of(each).text for each in error.errors), 422, lines)
        if isinstance(error, UsageError):
            return self.problem(notice_of(error).text, 422, lines)
        return self.problem(translate(error.told), 503, lines)

    def not_found(self) -> Response:
        """Return the response for an address at which there is nothing."""
        return self.problem(_("nothing on record here"), 404)

    def run(self, action: Callable[[], WriteResult], address: Callable[[], str]) -> Response:
        """Run an action that signs and then go to `address`, or show its question. A repeated form runs only once."""
        tokens, sent = [*filter(None, (self.field(":once"), self.field(":began").lstrip("0")))], self.shift.sent_forms
        contents = [name_content(token, self.inputs) for token in tokens]
        if earlier := next(filter(None, map(sent.get, contents)), None):
            if not (self.shift.notices or self.field(":stay")):  # or the first answer was lost, and its notices wait
                self.shift.announce([(_("This form was signed already, so nothing was signed again."), False)])
            return self.go(earlier)
        self.session.is_writing, outcome, written = True, list[Notice](), WriteResult()
        self.session.writing.typed_words = self._list_typed_words()
        try:
            if any(map(sent.get, tokens)):
                question = _("You have signed this form already, and have changed it since. Sign it a second time?")
                agreed(YesOrNo(question, _("Sign a second one")), default=False)  # the page has no other answer
            with new_action():
                written = action()
        except (UnansweredError, NoPassphraseError, HamkorError) as stop:
            if is_kept(stop):  # the form must not be sent again, but the record may have no screen yet
                address = lambda: "/"  # noqa: E731
            elif not self.session.writing.signed.ids:  # otherwise it must not run again
                return self._respond_to_stop(stop)
            outcome.append(Notice(translate(stop.told) if isinstance(stop, HamkorError) else str(stop), is_alarm=True))
        self.shift.status_moment = None
        for name in (*tokens, *contents):
            sent.add(address(), name)
        outcome += (notice for notice in written.notices if notice.text)
        if written.ids:
            outcome = self._begin_with_deed(written, outcome)
        if self.field(":stay"):  # the screen may be about another plate, so nothing quotes the record
            return JSONResponse({"go": address(), "receipt": [(notice.text, notice.is_alarm) for notice in outcome]})
        notices = [*outcome, *self.dialogue.take_notices(), *self.dialogue.confirmed_notices]
        shown_notices = [(notice.text, notice.is_alarm) for notice in notices if not notice.is_detail]
        self.shift.announce(shown_notices, [notice.text for notice in notices if notice.is_detail])
        return self.go(address())

    def _list_typed_words(self) -> dict[str, str]:
        """Return what the form's inputs say, by the field that they fill. "window.from" is a part of "window"."""
        words: dict[str, list[str]] = {}
        for name, text in self.inputs:
            words.setdefault(name.partition(".")[0], []).extend(filter(None, [text.strip()]))
        return {name: "; ".join(texts) for name, texts in words.items()}

    def _begin_with_deed(self, written: WriteResult, notices: list[Notice]) -> list[Notice]:
        """Say what was done, then who has received it, and then the rest."""
        name = next(filter(None, map(self.session.writing.signed_names.get, written.ids)), "")
        if name in ("", step_label("link")) and notices:  # "… is now in the case" says it better
            deed, *rest = notices
        else:
            deed, rest = Notice(_("Signed: {what}.").format(what=name or _("record"))), notices
        delivery = delivery_notice(self.session, written)
        self.shift.undelivered = (written, delivery) if delivery.is_alarm else None
        return [deed, delivery, *rest]

    def _follow_delivery(self) -> Notice | None:
        """Return what the banner must say now about a record of which it said that it had not arrived."""
        if self.shift.undelivered is None:
            return None
        written, delivery = self.shift.undelivered
        if self._is_renewal and delivery.is_alarm:
            delivery = delivery_notice(self.session, written, _CONFIRMATION_S)
            self.shift.undelivered = written, delivery
        return delivery

    def _respond_to_stop(self, stop: UnansweredError | NoPassphraseError | HamkorError) -> Response:
        """Return the dialog for what stopped an action: a question, a missing passphrase or a refusal."""
        if isinstance(stop, UnreviewedError):
            return JSONResponse({"dialog": self.render("plan_review", asked=stop, title_of=title_of)})
        if isinstance(stop, UnansweredError):
            return JSONResponse({"dialog": self.render("dialog", asked=stop, lines=stop.lines)})
        if isinstance(stop, NoPassphraseError):
            return JSONResponse({"dialog": render("dialog", signer=self.shift, problem=str(stop))})
        return self.refusal(stop)

    @property
    def wants_json(self) -> bool:
        """Whether one of the page's scripts has sent the request."""
        return self.request.headers.get("accept") == "application/json"


type Responder = Callable[[PageCall], Response]


class _RecordingNode(ReadingNode):
    """A node for reading that also appends each answer, with its request's name, to `answers`."""

    def __init__(self, session: Session, node: Node, answers: list[tuple[str, Value]]) -> None:
        super().__init__(session, node)
        self._answers = answers

    def ask(self, op: str, **fields: Value) -> Value:
        answer = super().ask(op, **fields)
        self._answers.append((op, answer))
        return answer
