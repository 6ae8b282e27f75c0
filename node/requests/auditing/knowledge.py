"""Answers who knew about a plate, phone, name or record, and since when."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from collections.abc import Set as AbstractSet
from contextlib import closing
from dataclasses import replace
from functools import partial
from typing import NamedTuple, cast

from ledger.records.naming_history import NameTest, NamingHistory
from ledger.search.alert_chain import AlertChains
from ledger.search.alert_outline import AlertOutline, earlier_alerts, relation_of
from ledger.search.current import CurrentStates
from ledger.search.language.person_comparison import Doubt, PersonDescription, PersonVerdict, Sameness, describe_person
from ledger.search.operations import step_operations
from ledger.search.record_persons import find_person
from ledger.search.sqlite.word_check import WordCheck
from node.api.calls.auditing import AgencyKnowledge, KnowledgeAnswer, KnowledgeEvent, KnowledgeRequest, NamingRecord
from node.api.calls.readings import LoggedReading
from node.api.calls.rows import EntryView
from node.requests.auditing.consultations import find_record
from node.requests.auditing.knowledge_events import RecordEvents, list_ends, make_reading_event
from node.requests.auditing.reading_rows import ReadingLister, may_have_held
from node.requests.core.periods import period_ms
from node.requests.core.rows import author_row
from node.requests.core.sources import Handlers, Sources
from node.requests.readings.journal_lines import JournalLine
from node.requests.records.record import marked_views
from protocol.body import time_of
from protocol.codec import Value, encode
from protocol.entry import EntryId
from protocol.limits import SEQ_MAX


class _Match(NamedTuple):
    """A listed record. It has no `history` if it is listed for what it is, and not for something that it says."""

    view: EntryView
    history: NamingHistory | None = None
    is_similar: bool = False  # it only has a similar spelling
    doubt: Doubt = ""  # why it is only possibly about the person


def knowledge(sources: Sources, request: KnowledgeRequest) -> KnowledgeAnswer | None:
    """Return the records, and a page of their events. The total counts the events of all records."""
    since_ms, until_ms = period_ms(request.since, request.until, sources.clock())
    answer: KnowledgeAnswer = {
        "records": [], "events": [], "total": 0, "cursor": 0, "marked_left_out": 0, "closed": 0, "similar": 0,
    }  # fmt: skip
    named = _find_linking(sources, request, answer) if request.record else _find_naming(sources, request, answer)
    if named is None:
        return None
    chained = _find_chained(sources, request, [match.view for match in named])
    matches = sorted([*named, *map(_Match, chained)], key=lambda match: (match.view["time_ms"], match.view["id"]))
    listed = {match.view["id"]: RecordEvents(sources, match.view, match.history) for match in matches}
    all_events = [event for record_events in listed.values() for event in record_events.list_events()]
    all_events += list_ends(sources, [*listed.values()])
    all_events += _list_readings(sources, listed, since_ms, until_ms)
    in_period = [event for event in all_events if since_ms <= event["time_ms"] < until_ms]
    events = [event for event in in_period if event.get("doubt") != "before"]
    events.sort(key=lambda event: (event["time_ms"], event["how"] != "record", event["entry"] or "", event["records"]))
    short_ids = {EntryId(bytes.fromhex(match.view["id"])): match.view["short"] for match in matches}
    chained_ids = {view["id"] for view in chained}
    states = CurrentStates(sources.ledger, sources.index, sources.clock())
    for match in matches:
        row = _describe_record(match)
        if _is_readable_alert(sources, match.view):
            row["by_chain"] = row["id"] in chained_ids
            _describe_alert(states, row, short_ids)
        answer["records"].append(row)
    answer["events"], answer["total"] = events[request.cursor : request.cursor + request.limit], len(events)
    answer["cursor"] = request.cursor + len(answer["events"])
    answer["before_named"] = len(in_period) - len(events)
    certain_ids = {row["short"] for row in answer["records"] if not (row["similar"] or "comparison" in row)}
    own_agency = author_row(sources.ledger.authority, sources.me)["agency"] if sources.me else ""
    answer["agencies"] = _summarize_by_agency((one for one in events if certain_ids & {*one["records"]}), own_agency)
    return answer


def _summarize_by_agency(events: Iterable[KnowledgeEvent], own_agency: str) -> list[AgencyKnowledge]:
    """Return when each agency first held and first read it. The events are in order of time."""
    agencies: dict[str, AgencyKnowledge] = {}
    for event in events:
        reading = cast("LoggedReading", event.get("reading", {}))
        if (
            event.get("doubt")
            or event.get("of_end")
            or event["status"] not in ("ok", "pending")
            or reading.get("may_have_held")
        ):
            continue
        agency = event["who"]["agency"] if event["who"] else reading.get("node", {}).get("agency", own_agency)
        first = agencies.setdefault(agency, {"agency": agency, "held_ms": event["time_ms"], "read_ms": None})
        if event["what"] != "received" and first["read_ms"] is None:
            first["read_ms"] = event["time_ms"]
    return [*agencies.values()]


def _describe_record(match: _Match) -> NamingRecord:
    view = match.view
    row: NamingRecord = {
        "id": view["id"],
        "short": view["short"],
        "type": view["type"],
        "status": view["status"],
        "marked": view["marked"],
        "similar": match.is_similar,
    }
    if match.doubt:
        row["comparison"] = match.doubt
    if match.history is not None and not match.history.is_from_start:
        bringers = sorted(match.history.bringers, key=lambda step: (step.time_ms, step.id))
        row["named_by"] = [step.id.hex() for step in bringers]
    return row


def _find_naming(sources: Sources, request: KnowledgeRequest, answer: KnowledgeAnswer) -> list[_Match]:
    """Return the records that match the request's words, and note in `answer` what was not searched."""
    query = replace(sources.parse(request.words or "")[0], is_name=request.is_name, with_doubtful=request.is_name)
    hits = sources.searched.find(query, sources.ledger.arrival() + 1, None, -1) if query.asks_content else []
    similar_ids = {hit.id.hex() for hit in hits if hit.alike}
    answer["similar"] = 0 if request.is_name else len(similar_ids)  # a name has many spellings, a number only one
    answer["closed"] = sources.reviews.closed()
    counts = sources.searched.count_marked(query)
    answer["marked_left_out"], answer["searched"] = counts["marked_left_out"], counts["searched"]
    entries = sources.ledger.entries_of(hit.id for hit in hits if request.is_name or not hit.alike)
    views = marked_views(sources, entries)
    person = describe_person(request.person or request.words or "")
    if request.is_name and person.readings:
        compared = [_compare_with_record(sources, view, person, is_similar=view["id"] in similar_ids) for view in views]
        answer["other_persons"] = compared.count(None)
        return [match for match in compared if match is not None]
    with closing(WordCheck(query, with_alike=request.is_name)) as check:
        histories = [_load_history(sources, view, check.has_words) for view in views]
    return [_Match(view, history, view["id"] in similar_ids) for view, history in zip(views, histories, strict=True)]


def _compare_with_record(
    sources: Sources, view: EntryView, person: PersonDescription, *, is_similar: bool
) -> _Match | None:
    """Return a record that has the words of a person's name, or None if it has only ever meant somebody else."""
    verdicts: list[PersonVerdict] = []

    def names_person(least: Sameness, versions: Sequence[Mapping[str, Value]]) -> bool:
        verdicts.append(find_person(person, versions))
        return verdicts[-1].sameness >= least

    # If a patronymic was corrected, the person is named since then, and not since the text that only may mean them.
    history = _load_history(sources, view, partial(names_person, Sameness.SAME))
    if history is not None or not verdicts:
        return _Match(view, history, is_similar)
    doubt = max(verdicts, key=lambda verdict: verdict.rank).doubt
    history = _load_history(sources, view, partial(names_person, Sameness.POSSIBLY))
    return None if history is None else _Match(view, history, is_similar, doubt)


def _load_history(sources: Sources, view: EntryView, names_it: NameTest) -> NamingHistory | None:
    """Return when a record has named something; None if none of its entries does, or if it is a step on its own."""
    record_id = EntryId(bytes.fromhex(view["id"]))
    creations = step_operations(sources.ledger, [record_id] if view["kind"] == "record" else [])
    if not creations:
        return None
    steps = step_operations(sources.ledger, sources.index.all_steps_of(record_id, SEQ_MAX))
    history = NamingHistory(view["type"], creations[0], steps, names_it)
    return history if history.bringers else None


def _find_linking(sources: Sources, request: KnowledgeRequest, answer: KnowledgeAnswer) -> list[_Match] | None:
    """Return the request's record and those that link to it. A marked record's links are part of its content."""
    record = find_record(sources, request.record or "")
    if record is None:
        return None
    linking = dict.fromkeys(source for source, _relation in sources.index.links_to(record))
    views = marked_views(sources, sources.ledger.entries_of({record: None} | linking))
    # All but the record itself are left out, since a smaller number would say which of them link to it.
    is_marked = any(view["marked"] and view["id"] == record.hex() and view["status"] == "ok" for view in views)
    counts = sources.access.count_marked(sources.index.marked())
    answer["marked_left_out"], answer["searched"] = max(0, counts["marked_left_out"] - is_marked), counts["searched"]

    def has_id(versions: Sequence[Mapping[str, Value]]) -> bool:
        return any(record.hex().encode() in encode(dict(fields)) for fields in versions)

    matches = []
    for view in views:
        if view["id"] == record.hex():
            matches.append(_Match(view))
        elif sources.access.allows(view["marked"]):
            matches.append(_Match(view, _load_history(sources, view, has_id)))
    return matches


def _find_chained(sources: Sources, request: KnowledgeRequest, named: Sequence[EntryView]) -> list[EntryView]:
    """Return the other alerts that updates and cancellations connect with the alerts among `named`.

    Asked about a record, that is the whole chain. Asked about words, it is what came later: whoever had an earlier
    alert without those words did not know them yet.
    """
    ledger, index = sources.ledger, sources.index
    named_ids = {bytes.fromhex(view["id"]) for view in named}
    readable_alerts = (view for view in named if _is_readable_alert(sources, view))
    chained_ids: set[bytes] = set()
    chains = AlertChains(ledger, index)
    for alert in filter(None, (chains.read_alert(bytes.fromhex(view["id"])) for view in readable_alerts)):
        if alert.record in chained_ids:
            continue
        chain = chains.list_chain(chains.outline_of(alert))
        members = chain if request.record else _keep_later(chain, named_ids)
        for member in members:
            chained_ids.add(member.record)
            links = index.links_to(member.record)  # another agency's cancellation is not in the chain
            chained_ids.update(source for source, relation in links if relation in ("updates", "cancels"))
    views = marked_views(sources, ledger.entries_of(sorted(chained_ids - named_ids)))
    return [view for view in views if _is_readable_alert(sources, view)]


def _is_readable_alert(sources: Sources, view: EntryView) -> bool:
    return view["type"] == "alert" and sources.access.allows(view["marked"])


def _keep_later(chain: Sequence[AlertOutline], first_ids: AbstractSet[bytes]) -> list[AlertOutline]:
    """Return the alerts of a chain that are among `first_ids` or follow one of them, and all its cancellations."""
    followers: dict[bytes, list[AlertOutline]] = {}
    for member in chain:
        for earlier_id in member.earlier:
            followers.setdefault(earlier_id, []).append(member)
    kept_members = [member for member in chain if member.record in first_ids or member.relation == "cancels"]
    for member in kept_members:
        kept_members += followers.pop(member.record, ())
    return kept_members


def _describe_alert(states: CurrentStates, row: NamingRecord, short_ids: Mapping[EntryId, str]) -> None:
    """Add to an alert's row which of the listed alerts it updates or cancels, and why it is no longer in force."""
    for _entry, state in states.with_entries([bytes.fromhex(row["id"])]):
        if state.document is None:
            continue
        earlier_ids = map(EntryId, earlier_alerts(state.document))
        earlier = sorted(short_ids[earlier_id] for earlier_id in earlier_ids if earlier_id in short_ids)
        if relation_of(state.document) == "updates":
            row["updates"] = earlier
        elif relation_of(state.document) == "cancels":
            row["cancels"] = earlier
        if state.cause:
            row["ended"] = state.cause


def _list_readings(
    sources: Sources, listed: Mapping[str, RecordEvents], since_ms: int, until_ms: int
) -> Iterator[KnowledgeEvent]:
    """Yield each reading of any of these records in a period once, and the exports that may have held a marked one."""
    records = {EntryId(bytes.fromhex(record_id)) for record_id in listed}
    marked = sources.ledger.entries_of(record for record in records if listed[record.hex()].record["marked"])
    dates_ms = {entry.id.hex(): entry.time_ms for entry in marked}
    earliest_ms = min(dates_ms.values(), default=None)
    select = partial(sources.index.consultations, officers=None, account="", since_ms=since_ms, until_ms=until_ms)
    ids = {id_ for record in records for id_ in select(record, limit=SEQ_MAX)}
    ids.update(select(b"", limit=SEQ_MAX, record_ms=earliest_ms))
    newest_first = sorted(((time_of(entry), entry.id) for entry in sources.ledger.entries_of(ids)), reverse=True)
    lister = ReadingLister(sources, groups_exports=True)
    for logged in lister.list_logged([entry_id for _time_ms, entry_id in newest_first])[0]:
        yield make_reading_event(logged, logged["node"]["key"], listed, dates_ms)

    def is_wanted(line: JournalLine) -> bool:
        is_about = not records.isdisjoint(line.read.records) or may_have_held(line, earliest_ms)
        return is_about and since_ms <= line.time_ms < until_ms

    for pending in lister.list_pending(is_wanted)[0]:
        yield make_reading_event(pending, (sources.me or b"").hex(), listed, dates_ms)


HANDLERS: Handlers = [KnowledgeRequest.answered_by(knowledge)]
