"""Sort what waits for an officer's unit, and what came since the officer last looked, into groups.

What waits stays until the unit has acted (`node/app/questions/waiting.py`).
Everything else is news until `mark_read`.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final, NamedTuple, cast

from ledger.records.imported import EDITION
from ledger.records.signals import rank_precedence
from ledger.search.language.moments import span
from ledger.search.query_limits import fit_query
from node.api.arguments import MATCHES_MAX
from node.api.calls.alerts import AlertRow, AlertUnit
from node.api.calls.exhibits import CustodyMove, CustodyStep
from node.api.calls.news import ANSWER_STEPS, LostStepsRow, NewsAnswer, NewsGroup, NewsRequest, NewsRow, NewsStep
from node.api.calls.operations import OperationRow
from node.api.calls.questions import RfiRow, RfiUnit, StandInRow, UnlistedWork, WaitingRequest
from node.api.calls.rows import FieldValue, SummaryRow
from node.api.calls.sealed import UnreadForAnswer, UnreadForRequest
from node.api.calls.search import FindRequest, SearchMatch
from node.api.calls.seizures import SeizureBrief, SeizureQuestionsRequest
from node.api.calls.status import StatusAnswer
from node.api.request import send
from node.api.row_duties import is_meant_for, pending_gives_to, units_owing
from node.app.core.officer_files import (
    keep_unopened,
    last_look,
    looked,
    officer_of,
    public_key_of,
    saved_searches,
    unopened_at_last_look,
)
from node.app.core.session import Session
from node.app.news.case_handovers import CaseHandovers, find_inherited_requests, load_case_handovers, mark_outcomes_seen
from node.app.operations.overlaps import load_overlaps
from node.app.questions.waiting import (
    Brevity,
    ScreenLimits,
    brevity_of,
    count_older_news,
    is_duty,
    own_agency,
    own_unit,
    receiver_names,
    unlisted_work,
)
from node.app.reading.all_matches import find_all
from node.app.reading.reader import ReadingNode
from node.app.writing.stand_ins import leave_out_seen, mark_stand_ins_seen
from node.client import Node
from node.text.formatting import obstacle_text
from node.text.i18n import _
from node.text.record_state import clock_time, has_ended, sender_name
from node.text.tasks import describe_deadline, describe_outstanding
from protocol.limits import NEVER_MS, SEQ_MAX
from protocol.schema import is_proposal
lazy from node.app.subjects.other_names import follow_query

_OWN_SUFFIX: Final = " own"  # marks a node's second cursor, for the entries that only the officer's key opens
_QUIET_STEPS: Final = frozenset({"ack", "receipt", "read"})  # they are news only if they have a text


class InboxRow(SummaryRow, total=False):
    """A `NewsRow`, a `WaitingRow`, or both for one record. It declares those of their keys that code reads."""

    # Added here:
    waits: bool  # the officer's unit must acknowledge this alert or answer this question
    is_for_reader: bool  # this request names the officer
    gives: list[CustodyStep]  # the pending steps that give this exhibit to the officer
    comparison: str  # of a match in a watch
    # Of both:
    to: list[str]
    for_us: bool
    kind: FieldValue
    message: str
    precedence: FieldValue
    # Of a row of the news:
    new: bool
    ours: bool
    mine: bool
    steps: list[NewsStep]
    people: list[str]
    narrative: FieldValue
    import_file: FieldValue
    owed: bool
    # Of a waiting alert or question:
    units: list[AlertUnit] | list[RfiUnit]
    amendments: list[str]
    # Of a waiting exhibit:
    moves: list[CustodyMove]
    exhibit_no: FieldValue
    object: FieldValue
    seal_no: FieldValue
    net_mass_g: FieldValue


def inbox_row(row: Mapping[str, object], **more: object) -> InboxRow:
    """Return a copy of a row of the news or of a board, with further keys."""
    return cast("InboxRow", {**row, **more})


@dataclass(slots=True)
class OfficerInbox:
    """An officer's inbox, in the groups in which it is shown."""

    since_ms: int | None  # when they last looked
    now_ms: int
    answer: NewsAnswer
    happens: list[SearchMatch] = field(default_factory=list)  # in an exercise, what its instructor tells this team
    alerts: list[InboxRow] = field(default_factory=list)  # to this unit: new, changed or not acknowledged
    questions: list[InboxRow] = field(
        default_factory=list
    )  # open ones to this unit: the officer's own, then the urgent
    answers: list[InboxRow] = field(default_factory=list)  # questions on which the other side has written
    mine: list[InboxRow] = field(default_factory=list)  # the officer's own records with new steps
    watched: list[tuple[str, InboxRow]] = field(default_factory=list)  # each with the saved search that it matches
    others: list[InboxRow] = field(default_factory=list)
    units: list[str] = field(default_factory=list)  # the other units that wrote, the latest first
    awaited: list[AlertRow | RfiRow] = field(default_factory=list)  # from this unit, and waiting for other units
    exhibits: list[InboxRow] = field(default_factory=list)  # given to this unit and not taken
    overlaps: list[OperationRow] = field(default_factory=list)  # this unit's operations that overlap another
    same: list[list[SeizureBrief]] = field(default_factory=list)  # [ours, theirs], which they call one seizure
    lost: list[LostStepsRow] = field(default_factory=list)  # others' erased records that had steps by the officer
    stand_ins: list[StandInRow] = field(default_factory=list)  # what others did in place of the agency or the unit
    cases: CaseHandovers = field(default_factory=CaseHandovers)
    groups: list[NewsGroup] = field(default_factory=list)  # further `others`, which the node has only counted
    unlisted_work: UnlistedWork = field(default_factory=unlisted_work)  # further duties and `awaited`, likewise
    unlisted: int = 0  # rows beyond all those
    closed: int = 0  # entries that are sealed for the officer, whose key is locked
    unopened: set[int] = field(default_factory=set)  # arrivals of sealed entries that become news once they open
    own_entries: set[bytes] = field(default_factory=set)  # the entries in it that only the officer's key opened
    sealed_facts: UnreadForAnswer | None = None  # if the node had to be asked for them

    def duties(self) -> list[InboxRow]:
        """Return the alerts, questions, exhibits, overlapping operations and cases on which the unit must act."""
        alerts = [alert for alert in self.alerts if alert.get("waits")]
        cases = [waiting.case for waiting in self.cases.to_take]
        return [*alerts, *self.questions, *self.exhibits, *map(inbox_row, [*self.overlaps, *cases])]

    def has_new_alert(self) -> bool:
        """Return whether an alert to the unit has come or changed since the officer last looked."""
        is_counted = any(group["owed"] and group["type"] == "alert" for group in self.answer.get("groups", ()))
        return is_counted or any(row.get("new") or row.get("steps") for row in self.alerts)


def load_inbox(
    session: Session,
    node: ReadingNode,
    status: StatusAnswer,
    *,
    since: str | None = None,
    limits: ScreenLimits | None = None,
    news_max: int = SEQ_MAX,
) -> OfficerInbox:
    """Load the inbox, with the news from the time `since` on, or else since the officer last looked.

    Without `limits`, it has all rows, except for the news beyond `news_max` that does not concern the officer.
    """
    officer, unit = officer_of(session), own_unit(session, status)
    officer_key = public_key_of(officer)
    handovers, brevity = load_case_handovers(session, node, status), brevity_of(limits, news_max)
    inbox, news_rows, search_names = _load_news(session, node, status, since, brevity)
    inherited_ids = set[str]()
    if handovers.taken_ids and (request_ids := _list_requests_with_news(node, inbox, news_rows, officer_key)):
        inherited_ids = find_inherited_requests(session, node, handovers, request_ids)
    if inbox.groups and inherited_ids - {row["id"] for row in news_rows}:  # some may only have been counted
        inbox, news_rows, search_names = _load_news(session, node, status, since, brevity, inherited_ids)
    addressed = (row for row in news_rows if row["for_us"])
    # A duty that has news beyond being new must be listed, however many more urgent ones there are.
    noteworthy_ids = [bytes.fromhex(row["id"]) for row in addressed if row["steps"] or not row.get("owed")]
    request = WaitingRequest(
        unit=unit,
        by=officer_key,
        given=receiver_names(session, unit),
        owed_max=limits.owed if limits else None,
        own_max=limits.own if limits else None,
        also=noteworthy_ids,
        **session.purpose(),
    )
    cursor = last_look(session, cursor_name(status))[0]
    if session.home.exercise:
        inbox.happens = _load_injects(node, cursor, since)
        news_rows = [row for row in news_rows if row["type"] != "inject"]
        inbox.groups = [group for group in inbox.groups if group["type"] != "inject"]
    unsorted = {row["id"]: inbox_row(row, steps=[*filter(is_worth_reading, row["steps"] or ())]) for row in news_rows}
    _add_waiting(inbox, node, request, unsorted)
    inbox.stand_ins = leave_out_seen(session, inbox.stand_ins)
    inbox.overlaps = load_overlaps(node, unit, officer_key)
    inbox.cases = handovers
    inbox.own_entries = node.own_entries or set()
    for row in unsorted.values():
        if row["id"] in inherited_ids and any(step["type"] != "link" for step in row["steps"]):
            inbox.answers.append(row)
        elif not _is_counted_duty(inbox, row):
            _add_news(inbox, row, search_names, unit)
    inbox.alerts.sort(key=lambda alert: -rank_precedence(alert.get("precedence")))
    if agency := own_agency(session, status):
        inbox.same = send(node, SeizureQuestionsRequest(agency=agency, **session.purpose()))["pairs"]
    inbox.units = _list_writing_units(inbox, news_rows, unit)
    return inbox


def _list_requests_with_news(node: Node, inbox: OfficerInbox, rows: Sequence[NewsRow], by: bytes | None) -> list[str]:
    """Return their ids, also of those that the node has only counted."""
    if any(group["type"] == "rfi" for group in inbox.groups):
        rows = [*rows, *send(node, NewsRequest(after=inbox.answer.get("start", -1), by=by, limit=SEQ_MAX))["rows"]]
    return [row["id"] for row in rows if row["type"] == "rfi"]


def _list_writing_units(inbox: OfficerInbox, news_rows: Sequence[NewsRow], unit: str) -> list[str]:
    authors = [row["author"] for row in inbox.questions] + [row["author"] for row in news_rows]
    authors += [group["author"] for group in inbox.groups]
    return [*dict.fromkeys(author["unit"] for author in authors if author["unit"] not in ("", unit))]


def mark_read(session: Session, status: StatusAnswer, inbox: OfficerInbox, *, up_to: int | None = None) -> None:
    """Remember that the inbox was shown, or only its news as far as the cursor `up_to`.

    The entries that only the officer's key opens stay news while that key is locked, or while one of them waits.
    """
    if must_wait_for_node(inbox):
        return
    name = cursor_name(status)
    cursor = inbox.answer["cursor"] if up_to is None else min(up_to, inbox.answer["cursor"])
    keep_unopened(session, name, inbox.unopened)
    if cursor == inbox.answer["cursor"]:
        mark_stand_ins_seen(session, inbox.stand_ins)
        mark_outcomes_seen(session, inbox.cases)
    looked(session, name, cursor, inbox.now_ms)
    if not inbox.closed and inbox.own_entries.isdisjoint(bytes.fromhex(row["id"]) for row in inbox.duties()):
        looked(session, name + _OWN_SUFFIX, cursor, inbox.now_ms)


def must_wait_for_node(inbox: OfficerInbox) -> bool:
    """Return whether sealed entries came that the node can open only when it runs. Until then all news stays new."""
    return bool(inbox.answer.get("must_run") and inbox.answer["sealed"])


def cursor_name(status: StatusAnswer) -> str:
    """Return the name under which an officer's files remember how far they have read this node's news."""
    own_node = status.get("node")
    return own_node["key"][:16] if own_node else ""


def period_start_ms(since: str, now_ms: int) -> int:
    """Return the time in ms at which a period such as "12h" or "yesterday" begins."""
    return span("since", since, now_ms)[0]


def clock_of(row: InboxRow | RfiRow, now_ms: int) -> str:
    """Return how long is left for a question's most urgent missing answer, or "" if all units have answered."""
    open_units = sorted((unit for unit in row["units"] if unit["unit"] in units_owing(row)), key=_deadline_ms)
    return describe_deadline(row, cast("RfiUnit", open_units[0]), now_ms) if open_units else ""


def describe_owing_units(row: AlertRow | RfiRow, now_ms: int) -> str:
    """Return, for the sender of an alert or a question, which units have not acknowledged or answered it."""
    owing = units_owing(row)
    if "question" in row:
        clocks = [
            f"{unit['unit']} ({describe_deadline(row, unit, now_ms)})" for unit in row["units"] if unit["unit"] in owing
        ]
        return describe_outstanding(row, clocks)
    pending = [_describe_delivery(unit, now_ms) for unit in row["units"] if unit["unit"] in owing]
    sentence = _("NOT ACKNOWLEDGED by {units}").format(units=", ".join(pending))
    acknowledged = [
        f"{unit['unit']} ({clock_time(unit['acknowledged_ms'], now_ms)})"
        for unit in row["units"]
        if unit["acknowledged_ms"] is not None
    ]
    if not acknowledged:
        return sentence
    return f"{sentence}; " + _("acknowledged by {units}").format(units=", ".join(acknowledged))


def describe_lost_steps(row: LostStepsRow) -> str:
    """Return the message that another agency has closed or erased its record, and the officer's steps with it."""
    closed = _("{agency} closed its record {id} in order to erase it. Your steps on it will be erased too: {count}")
    erased = _("{agency} erased its record {id}. Your steps on it were erased too: {count}")
    text = erased if row["state"] == "erased" else closed
    return text.format(agency=row["author"]["agency"] or "–", id=row["short"], count=row["steps"])


def _describe_delivery(unit: AlertUnit, now_ms: int) -> str:
    """Return a unit's name, with the time when it read an alert or the remark that it has not received it."""
    if obstacle := obstacle_text(unit):
        return f"{unit['unit']} ({obstacle})"
    if unit.get("changed_since"):
        return f"{unit['unit']} ({_('changed since')})"
    if unit["read_ms"]:
        return f"{unit['unit']} ({_('read')} {clock_time(unit['read_ms'], now_ms)})"
    return unit["unit"] if unit["delivered_ms"] else f"{unit['unit']} ({_('not received yet')})"


def _deadline_ms(unit: AlertUnit | RfiUnit) -> int:
    """Return when a unit's answer is due, for sorting: a clock that has not started comes last."""
    return cast("RfiUnit", unit)["due_ms"] or NEVER_MS


def _load_news(
    session: Session,
    node: ReadingNode,
    status: StatusAnswer,
    since: str | None,
    brevity: Brevity,
    listed_ids: Iterable[str] = (),
) -> tuple[OfficerInbox, list[NewsRow], dict[str, str]]:
    """Return an inbox that has no rows yet, the rows of the news, and the saved search that each matches.

    The rows include sealed entries from before the last look that could not be opened then: because the officer's key
    was locked, or because the keys of their compartment had not arrived.
    """
    officer_key, purpose, name = public_key_of(officer_of(session)), session.purpose(), cursor_name(status)
    cursor, since_ms = last_look(session, name)
    own_cursor = min(cursor, last_look(session, name + _OWN_SUFFIX)[0])
    facts, keyless, newly_keyed, unread = _load_sealed_backlog(session, node, status, own_cursor, is_period=bool(since))

    def rows_after(arrival: int) -> list[NewsRow]:
        return send(node, NewsRequest(after=arrival, by=officer_key, limit=SEQ_MAX, **purpose))["rows"]

    def ask(also_ids: Iterable[str]) -> NewsAnswer:
        also = [*map(bytes.fromhex, (*also_ids, *listed_ids))]
        request = NewsRequest(after=cursor, since=since, closed=unread, by=officer_key, also=also, **brevity, **purpose)
        return send(node, request)

    answer, search_names = _ask_with_watched(session, node, ask, cursor, is_period=bool(since))
    inbox = OfficerInbox(None if since else since_ms, answer["now_ms"], answer, sealed_facts=facts)
    inbox.lost, inbox.unlisted = answer.get("lost_steps", []), count_older_news(answer)
    inbox.groups = [group for group in answer.get("groups", ()) if not group["owed"]]
    rows = [*answer["rows"]]
    if node.own_entries is None:
        inbox.closed = answer.get("closed", 0)
    elif missed := {arrival for arrival in unread if arrival <= cursor}:  # the key was locked at the last look
        rows += [row for row in rows_after(own_cursor) if row["arrival"] in missed]
    if newly_keyed:
        rows = answer["rows"] = _add_newly_opened(rows, rows_after(min(newly_keyed) - 1), newly_keyed, cursor)
    if answer.get("sealed") and answer.get("sealed_unread"):  # some may have come since the first request
        keyless = keyless.union(_load_sealed_facts(node, officer_key, status).get("keyless", ()))
    is_incomplete = answer.get("must_run") or node.coverage.is_partial
    inbox.unopened = keyless.union(unread if inbox.closed else (), newly_keyed if is_incomplete else ())
    return inbox, rows, search_names


class _SealedBacklog(NamedTuple):
    """The arrivals of the sealed entries that an officer has not been shown."""

    facts: UnreadForAnswer | None  # None if the node was not asked
    keyless: set[int]  # the keys of their compartments have still not arrived
    newly_keyed: set[int]  # those keys have arrived since the last look
    unread: list[int]  # only the officer's own key opens them


def _load_sealed_backlog(
    session: Session, node: Node, status: StatusAnswer, own_cursor: int, *, is_period: bool
) -> _SealedBacklog:
    """The news of a period has nothing to do with what the officer has been shown."""
    officer, unopened = officer_of(session), unopened_at_last_look(session, cursor_name(status))
    if is_period or not (officer or unopened):
        return _SealedBacklog(None, unopened, set(), [])
    facts = _load_sealed_facts(node, public_key_of(officer), status)
    keyless = set(facts.get("keyless", ()))
    newly_keyed = unopened - keyless
    for_officer = facts.get("arrivals", []) if officer else []
    unread = [arrival for arrival in for_officer if arrival > own_cursor or arrival in newly_keyed]
    return _SealedBacklog(facts, keyless, newly_keyed, unread)


def _ask_with_watched(
    session: Session, node: Node, ask: Callable[[Iterable[str]], NewsAnswer], cursor: int, *, is_period: bool
) -> tuple[NewsAnswer, dict[str, str]]:
    """Return news in which the matches of saved searches are listed and not only counted, and the search of each.

    `ask` gets the news with the records that it is given. The node decides where a period starts, so it is asked first.
    """
    search_names, searched_to = ({}, None) if is_period else _match_saved_searches(session, node, cursor)
    answer = ask(search_names)
    start = answer.get("start", cursor)
    if (start, answer["cursor"]) != (cursor, searched_to):  # or entries have arrived since the searches
        search_names, _cursor = _match_saved_searches(session, node, start)
        if answer.get("groups") and search_names.keys() - {row["id"] for row in answer["rows"]}:
            answer = ask(search_names)
    return answer, search_names


def _add_newly_opened(
    rows: Sequence[NewsRow], earlier_rows: Sequence[NewsRow], newly_keyed: set[int], cursor: int
) -> list[NewsRow]:
    """Return the rows of the news with those of the sealed entries whose keys have come since the last look."""
    sealed_rows = [row for row in earlier_rows if any(part.get("sealed") for part in (row, *row["steps"]))]
    opened_rows = [row for row in sealed_rows if row["arrival"] in newly_keyed or row["arrival"] > cursor]
    return list({row["id"]: row for row in (*rows, *opened_rows)}.values())


def _load_sealed_facts(node: Node, officer_key: bytes | None, status: StatusAnswer) -> UnreadForAnswer:
    """Ask which entries that the node cannot decrypt are for the officer, and which of those still lack keys.

    Without an officer's key, it asks the same for the node's own key, which `status` names.
    """
    own_node = status.get("node")
    key = officer_key or (bytes.fromhex(own_node["key"]) if own_node else None)
    return send(node, UnreadForRequest(key=key)) if key else {"arrivals": []}


def _add_waiting(inbox: OfficerInbox, node: Node, request: WaitingRequest, unsorted: dict[str, InboxRow]) -> None:
    """Add what waits for the unit, and what it waits for. A duty that is also news is taken out of `unsorted`."""
    waiting, unit = send(node, request), request.unit
    inbox.unlisted_work, inbox.stand_ins = unlisted_work(waiting), waiting.get("stand_ins", [])
    for row in waiting["rows"]:
        if is_duty(row, request):
            with_news = {**unsorted.pop(row["id"], {}), **row}
            if "moves" in row:
                inbox.exhibits.append(inbox_row(with_news, gives=pending_gives_to(row, request.given)))
            else:
                own_states = [state for state in row["units"] if state["unit"] == unit]
                group = inbox.alerts if row["type"] == "alert" else inbox.questions
                group.append(
                    inbox_row(with_news, waits=True, units=own_states, is_for_reader=is_meant_for(row, request.by))
                )
        elif "moves" not in row and units_owing(row) and (row["author"]["unit"] == unit or unit not in row["to"]):
            inbox.awaited.append(row)
    inbox.questions.sort(key=lambda question: (not question["is_for_reader"], _deadline_ms(question["units"][0])))


def _is_counted_duty(inbox: OfficerInbox, row: InboxRow) -> bool:
    """Return whether a row of the news says nothing more than that it is one of the duties that were not listed."""
    unlisted_count = inbox.unlisted_work["owed_alerts" if row["type"] == "alert" else "owed_questions"]
    return bool(unlisted_count and row.get("owed")) and not row["steps"] and not has_ended(row)


def _add_news(inbox: OfficerInbox, row: InboxRow, search_names: Mapping[str, str], unit: str) -> None:
    """Put a row of the news into its group. `search_names` gives the saved search that a record matches, by its id."""
    steps, earlier_alerts = row["steps"], row.get("follows") or ()
    related_ids = [row["id"], *(earlier["id"] for earlier in earlier_alerts)]
    search_name = next(filter(None, map(search_names.get, related_ids)), "")
    if row["type"] == "alert" and _is_alert_news_for(row, unit):
        inbox.alerts.append(row)
    elif row["type"] == "rfi" and _has_other_side_written(row):
        inbox.answers.append(row)
    elif row["mine"] and (steps or row.get("masked")):
        inbox.mine.append(row)
    elif search_name:
        inbox.watched.append((search_name, row))
    elif row["new"] or steps:
        inbox.others.append(row)


def split_off_editions(rows: Sequence[InboxRow]) -> tuple[list[list[InboxRow]], list[InboxRow]]:
    """Return the rows whose only news is one change to several records, by that change, and the other rows."""
    by_edition: dict[tuple[str, str], list[InboxRow]] = {}
    for row in rows:
        editions = {(str(step["fields"].get(EDITION, "")), step["author"]["key"]) for step in row["steps"]}
        if len(editions) == 1 and (edition := editions.pop())[0]:
            by_edition.setdefault(edition, []).append(row)
    groups = [group for group in by_edition.values() if len(group) > 1]
    grouped_ids = {row["id"] for group in groups for row in group}
    return groups, [row for row in rows if row["id"] not in grouped_ids]


def is_proposed(row: InboxRow) -> bool:
    step = row["steps"][0]
    return is_proposal(step["type"], step["author"]["agency"], row["author"]["agency"])


def _is_alert_news_for(alert: InboxRow, unit: str) -> bool:
    """Return whether an alert concerns the unit or ends one that did, and has news that still matters."""
    earlier_alerts = alert.get("follows") or ()
    follows_ours = any(earlier["author"]["unit"] == unit or unit in earlier["to"] for earlier in earlier_alerts)
    has_news = bool(alert["steps"]) or (alert["new"] and not has_ended(alert))
    return has_news and (alert["for_us"] or follows_ours)


def _has_other_side_written(request: InboxRow) -> bool:
    """Return whether a request of the unit was answered, or the asker of one to the unit has written back."""
    steps, is_ours = request["steps"], request["mine"] or request["ours"]
    is_answered = request.get("masked") or any(step["type"] in (*ANSWER_STEPS, "withdraw", "comment") for step in steps)
    if is_ours and is_answered:
        return True
    return request["for_us"] and any(sender_name(step) == sender_name(request) for step in steps)


def is_worth_reading(step: NewsStep) -> bool:
    """Return whether a step is more than a bare acknowledgement or receipt."""
    return step["type"] not in _QUIET_STEPS or bool(step["fields"].get("text"))


def _load_injects(node: Node, cursor: int, since: str | None) -> list[SearchMatch]:
    """Return what the instructor of an exercise has told this team after `cursor` or `since`, oldest first."""
    words = f"type:inject since:{since}" if since else "type:inject"
    after = -1 if since else cursor
    matches = find_all(node, FindRequest(words=words, after=after))["hits"]
    # Injects are sealed for each team, and a search finds sealed records again whatever `after` says.
    return [match for match in reversed(matches) if match["arrival"] > after and "player" in match["fields"]]


def _match_saved_searches(session: Session, node: Node, after: int) -> tuple[dict[str, str], int | None]:
    """Return, by record id, the name of a saved search that a record matches. Only later arrivals are searched.

    Also return the cursor up to which all the searches reached, or None if there are none.
    """
    search_names: dict[str, str] = {}
    cursors = []
    for name, words in saved_searches(session.home).items():
        query = fit_query(words)  # earlier versions saved longer ones
        answer = send(node, FindRequest(words=query, limit=MATCHES_MAX, after=after, brief_fields=["title"]))
        search_names |= {match["id"]: f"@{name}" for match in answer["hits"]}
        search_names |= dict.fromkeys(_match_other_names(session, node, words, after), f"@{name}")
        cursors.append(answer["cursor"])
    return search_names, min(cursors, default=None)


def _match_other_names(session: Session, node: Node, query: str, after: int) -> list[str]:
    """Return the ids of the later records under the other names of the person whom a saved search names, if any."""
    rows = [record.row for record in follow_query(session, node, query, with_cases=False).records]
    return [row["id"] for row in rows if max(row["arrival"], row.get("step_arrival", 0)) > after]
