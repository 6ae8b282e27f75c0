"""Asks the other agencies' desks whether they are watching a plate, phone or person."""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass

from keys.errors import BusyError, UsageError
from keys.translatable import translatable
from ledger.hits.forms import read_selector
from node.api.calls.hits import DesksRequest, HitAgencyRow, HitsAnswer, HitTargetRow
from node.api.calls.operating import PeersRequest
from node.api.request import send
from node.app.core.interaction import can_ask
from node.app.core.session import Session
from node.app.core.typed_text import text_of
from node.app.hits.news import callback_phone, mark_seen
from node.app.hits.queries import await_answers, pack_targets, read_hits, write_targets
from node.app.hits.summaries import AgencyAnswer, agency_answers, has_call, is_answered
from node.client import Node
from node.text.formatting import when
from node.text.i18n import _
from node.text.notices import Notice
from protocol.entry import EntryId
from protocol.hit import ONCE, Selector
from protocol.limits import PHONE_BYTES_MAX


@dataclass(frozen=True, slots=True)
class HitReport:
    """What the other agencies have answered so far to one question."""

    ids: Sequence[EntryId] = ()  # of the targets, if they were written just now
    rows: Sequence[HitTargetRow] = ()  # empty until the desk has seen the targets
    answers: Sequence[AgencyAnswer] = ()
    no_desk: Sequence[str] = ()  # the agencies that were not asked
    advice: Sequence[Notice] = ()  # what the answers mean, and what to do next
    warnings: Sequence[Notice] = ()  # why no answer can come


def ask_agencies(
    session: Session, selectors: Sequence[Selector], *, mode: str = ONCE, phone: str | None = None, wait_s: float = 0
) -> HitReport:
    """Ask about these selectors for the session's purpose, and wait up to `wait_s` for the answers.

    `phone` is where the officer can be called back. By default it is the number that they gave last.
    """
    if phone and (len(phone) > PHONE_BYTES_MAX or phone.strip("0123456789+-() ")):
        hint = translatable("--phone takes a telephone number, such as '+998 90 123 45 67'")
        raise UsageError("{text} is not a telephone number", text=repr(phone[: PHONE_BYTES_MAX * 2]), hint=hint)
    why = (session.why or "").strip()
    if not why and not can_ask():
        raise UsageError(
            "say why you ask: your desk reads it, and whoever keeps the same target",
            hint=translatable("give it with --why"),
        )
    why = why or text_of([], _("Why do you ask?"))
    targets = pack_targets(selectors, mode, why, callback_phone(session, phone))
    with session.node() as node:
        ids = write_targets(session, node, targets)
        answer = await_answers(session, node, ids, wait_s)
        report = _make_report(node, answer, answer.get("rows", []), ids)
    mark_seen(session, report.rows, await_rest=True)
    return report


def find_latest_report(session: Session, words: str) -> HitReport | None:
    """Return the answers to the latest question about `words` that the officer may read; empty if there is none.

    Return None if nobody can be asked: the words are not one plate, phone, number or person, or no agency has a desk.
    """
    try:
        forms = set(read_selector(words).forms)
        with session.node() as node:
            if not send(node, DesksRequest()):
                return None
            answer = read_hits(session, node, words=words)
            rows = [row for row in answer.get("rows", ()) if _share_a_form(row["selectors"], forms)]
            if not rows:
                return HitReport()
            latest = max(rows, key=lambda row: row["time_ms"]).copy()
            latest["answers"] = [_without_other_calls(agency, forms) for agency in latest["answers"]]
            return _make_report(node, answer, [latest])
    except UsageError:  # also raised by a node that still runs an older program
        return None
    except BusyError:  # The search is shown all the same, and refreshes itself.
        return HitReport()


def _make_report(
    node: Node, answer: HitsAnswer, rows: Sequence[HitTargetRow], ids: Sequence[EntryId] = ()
) -> HitReport:
    """Summarize `rows`, which are the targets of one question in `answer`."""
    no_desk, advice = answer.get("no_desk", []), []
    is_complete = bool(rows) and all(map(is_answered, rows))
    if no_desk:
        text = _("not asked, since they have no desk: {agencies}").format(agencies=", ".join(no_desk))
        advice.append(Notice("  " + text))
    if rows and rows[0]["mode"] != ONCE and any(agency["progress"] == "done" for agency in rows[0]["answers"]):
        text = _("Kept until {day}").format(day=when(rows[0]["until_ms"])[:10])
        advice.append(Notice(text, _("who asks about it: hamkor hits")))
    if not is_complete:
        advice.append(Notice(_("Not all have answered. What comes later is news.")))
    elif not any(map(has_call, rows)) and rows[0]["mode"] != "silent":
        advice.append(Notice(_("Nobody says: call us. An agency may have reasons not to.")))
    if any(map(has_call, rows)):
        advice.append(Notice(_("You say the words; let them say what you asked about.")))
    last_heard = _find_unlinked_desks(node, rows[0]) if node.running and rows and not is_complete else {}
    answers = agency_answers(rows, answer["now_ms"], last_heard) if rows else []
    warnings = [] if node.running else [Notice(_("the node is stopped"), _("start it with: hamkor run"))]
    return HitReport(ids, rows, answers, no_desk, advice, warnings)


def _find_unlinked_desks(node: Node, row: HitTargetRow) -> dict[str, int]:
    """Return, by agency, when each desk that has no linked node was last heard from; 0 means never."""
    peers = {peer["key"]: peer for peer in send(node, PeersRequest())["peers"]}
    last_heard_ms = {}
    for answer in row["answers"]:
        desk_nodes = [peers[key] for key in answer["nodes"] if key in peers]
        if desk_nodes and not any(peer["up"] for peer in desk_nodes):
            last_heard_ms[answer["agency"]] = max(peer["heard_ms"] or 0 for peer in desk_nodes)
    return last_heard_ms


def _without_other_calls(answer: HitAgencyRow, forms: set[str]) -> HitAgencyRow:
    """Return an agency's answer without its calls about the target's other selectors."""
    return {**answer, "calls": [call for call in answer["calls"] if _share_a_form(call["selectors"], forms)]}


def _share_a_form(selector_texts: Sequence[str], forms: set[str]) -> bool:
    """Return whether any of these selectors has one of the normalized `forms`."""
    for text in selector_texts:
        with suppress(UsageError):
            if not forms.isdisjoint(read_selector(text).forms):
                return True
    return False
