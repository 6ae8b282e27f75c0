"""Finds the new seizures that name a target of one of a unit's own alerts.

A seizure and an alert may be in different indexes, so they are compared here. The officer's file "matches" has the ids
of the pairs that were found, and how far the seizures were compared, so that each is read only once.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from hashlib import sha256
from typing import Final

from ledger.records.field_values import time_ms
from ledger.search.wanted_list import WantedList, list_all_sought
from node.api.calls.alerts import NewSeizuresAnswer, NewSeizuresRequest, SignalsAnswer
from node.api.calls.records import ShowRequest
from node.api.calls.states import StateRow, StatesRequest
from node.api.request import send
from node.api.wanted_alerts import build_wanted_list, read_wanted_alert
from node.app.alerts.signals import HeardSignal, Listener
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.session import Session
from node.app.reading.discreet_search import open_discreet_search
from node.app.subjects.identity import describe_likeness
from node.app.subjects.wanted import grade_match, load_readable_wanted, select_wanted_records
from node.text.summaries import describe_comparison
from protocol import list_limits
from protocol.codec import Value
from protocol.schema import happened

_IMPORT_LAG_MS: Final = 2 * 86_400_000  # a register that feeds the ledger at night reports yesterday's seizures
_LATE_MS: Final = 31 * 86_400_000  # a team without a link may deliver its seizures weeks after it wrote them
_PAIR: Final = re.compile("[0-9a-f]{64} [0-9a-f]{64}")
type _Pair = tuple[str, str]  # the ids of a seizure and of an alert


def hear_seizures(session: Session, listener: Listener, signals: SignalsAnswer, *, has_key: bool) -> list[HeardSignal]:
    """Return a signal for each match in which neither record is marked.

    `has_key` says whether the answers include what only the officer's key decrypts.
    """
    if not signals["sent"]:
        return []
    path = own_file(session, "matches")
    stored, look_name = read_own(path), f"{signals['node']} {has_key}"
    seizure_ids, look = _list_uncompared(listener, signals["sent"], stored.get(look_name))
    seizures = listener.load_states(seizure_ids, is_shown=False)
    pairs = [*_read_pairs(stored.get("pairs")), *_find_pairs(session, listener, seizures.values(), signals["sent"])]
    pairs = [*dict.fromkeys(pairs)][-list_limits.CARD_REQUESTS :]
    heard_signals, kept_pairs = _hear_pairs(session, listener, pairs)
    changed: dict[str, Value] = {**stored, look_name: look, "pairs": [" ".join(pair) for pair in kept_pairs]}
    if changed != stored:
        write_own(path, changed)
    return heard_signals


def hear_marked_seizures(session: Session, listener: Listener, sent_ids: Sequence[str]) -> list[HeardSignal]:
    """Return a signal for each match in which a record is marked. That needs a purpose, and nothing is remembered."""
    unlogged = replace(listener, purpose={})
    recent = _ask_for_seizures(unlogged, -1)["rows"] if sent_ids else []
    if not recent:
        return []
    alerts = listener.load_states(sent_ids, is_shown=False)
    seizure_ids = set[str]()
    if any(alert["marked"] for alert in alerts.values()):
        seizure_ids = {row["id"] for row in recent if not row["marked"]}
    if marked_ids := {row["id"] for row in recent if row["marked"]}:
        with open_discreet_search(session, listener.node) as search:
            seizure_ids |= select_wanted_records(search, [*alerts.values()], marked_ids, listener.purpose)
    seizures = listener.load_states(seizure_ids, is_shown=False).values()
    pairs = _match_all(session, listener, seizures, [*alerts.values()])
    heard_signals = _hear_pairs(session, listener, [*pairs])[0]
    return [signal for signal in heard_signals if signal.entry["marked"] or signal.record["marked"]]


def count_uncompared_alerts(listener: Listener, sent_ids: Sequence[str]) -> int:
    """Return how many of these alerts only a purpose would compare with the recent seizures; 0 if there are none."""
    if not _ask_for_seizures(listener, -1)["rows"]:
        return 0
    alerts = listener.load_states(sent_ids, is_shown=False).values()
    return sum(bool(alert["marked"]) and not alert["cause"] for alert in alerts)


def _ask_for_seizures(listener: Listener, after: int) -> NewSeizuresAnswer:
    return send(listener.node, NewSeizuresRequest(since_ms=listener.now_ms - _LATE_MS, after=after))


def _list_uncompared(listener: Listener, sent_ids: Sequence[str], last_look: Value) -> tuple[list[str], Value]:
    """Return the ids of the seizures to compare now, and what to remember as the last look.

    An alert or a sealed seizure may become readable long after it was written. Then all are compared again.
    """
    match last_look:
        case [str() as last_digest, int() as cursor]:
            pass
        case _:
            last_digest, cursor = "", -1
    answer = _ask_for_seizures(listener, cursor)
    sealed = [f"{row['id']} {row['seq']}" for row in answer["rows"] if row.get("sealed")]
    digest = sha256(" ".join(sorted([*sent_ids, *sealed])).encode()).hexdigest()[:16]
    if digest == last_digest:
        rows = [row for row in answer["rows"] if not row.get("sealed")]
    else:
        answer = _ask_for_seizures(listener, -1) if cursor >= 0 else answer
        rows = answer["rows"]
    if digest != last_digest or rows:  # otherwise the file would be written for each entry that arrives
        cursor = answer["cursor"]
    return [row["id"] for row in rows if not row["marked"]], [digest, cursor]


def _read_pairs(stored: Value) -> list[_Pair]:
    texts = [text for text in stored if isinstance(text, str)] if isinstance(stored, list) else []
    return [(text[:64], text[65:]) for text in texts if _PAIR.fullmatch(text)]


def _find_pairs(
    session: Session, listener: Listener, seizures: Iterable[StateRow], sent_ids: Sequence[str]
) -> Iterator[_Pair]:
    """Yield the matches. A unit may have imported thousands of alerts, and then a search selects among them."""
    seizures = [seizure for seizure in seizures if _is_new(seizure) and not listener.has_written(seizure)]
    sought = {sought_value for seizure in seizures for sought_value in list_all_sought(seizure["fields"])}
    if not sought:
        return iter(())
    alert_ids = {*sent_ids}
    if len(alert_ids) > max(len(sought), list_limits.SOUGHT_BY_WORDS):
        with open_discreet_search(session, listener.node) as search:
            wanting = load_readable_wanted(search, sought, is_secret=any(map(search.is_secret, seizures))).compare(
                sought
            )
        alert_ids &= {id_ for alert in wanting for id_ in _list_chain_ids(listener, alert.row["id"])}
    return _match_all(session, listener, seizures, [*listener.load_states(alert_ids, is_shown=False).values()])


def _match_all(
    session: Session, listener: Listener, seizures: Iterable[StateRow], alerts: Sequence[StateRow]
) -> Iterator[_Pair]:
    """Yield the pairs that match. An alert may have been updated since, and `_hear_pair` compares its latest form."""
    by_id = {alert["id"]: alert for alert in alerts}
    wanted = WantedList(map(read_wanted_alert, alerts))
    for seizure in seizures:
        for match in wanted.compare(list_all_sought(seizure["fields"])):
            if _wants_before(session, listener, by_id[match.alert], seizure):
                yield seizure["id"], match.alert


def _hear_pairs(session: Session, listener: Listener, pairs: Sequence[_Pair]) -> tuple[list[HeardSignal], list[_Pair]]:
    """Return the signals of the pairs that still match, and those pairs with the ones that cannot be read just now."""
    states = listener.load_states(id_ for pair in pairs for id_ in pair)
    in_force = listener.load_alerts_in_force(state for state in states.values() if state["type"] == "alert")
    signals, kept_pairs = dict[_Pair, HeardSignal](), list[_Pair]()
    for seizure_id, alert_id in pairs:
        if seizure_id not in states or alert_id not in states:
            kept_pairs.append((seizure_id, alert_id))
        elif alert_id in in_force and (
            signal := _hear_pair(session, listener, states, (seizure_id, alert_id), in_force)
        ):
            kept_pairs.append((seizure_id, alert_id))
            signals[seizure_id, signal.record["id"]] = signal
    return [*signals.values()], kept_pairs


def _hear_pair(
    session: Session, listener: Listener, states: Mapping[str, StateRow], pair: _Pair, in_force: Mapping[str, StateRow]
) -> HeardSignal | None:
    seizure, alert, latest = states[pair[0]], states[pair[1]], in_force[pair[1]]
    if not _is_new(seizure) or listener.has_written(seizure) or not _wants_before(session, listener, alert, seizure):
        return None
    match = next(iter(build_wanted_list([latest]).compare(list_all_sought(seizure["fields"]))), None)
    if match is None:
        return None
    first_id = _list_chain_ids(listener, alert["id"])[-1]
    doubt = describe_likeness(grade_match(match))
    if match.doubt:
        doubt = describe_comparison({"comparison": match.doubt, "characters": match.characters})
    places = {seizure["id"][:16]: 0}
    return HeardSignal("seizure", latest, first_id, seizure, places, target=match.target, doubt=doubt)


def _list_chain_ids(listener: Listener, alert_id: str) -> list[str]:
    """Return the ids of an alert and of those before it, back to the one with which its chain began."""
    ids = {alert_id: None}
    while alert := listener.load_states([alert_id], is_shown=False).get(alert_id):
        if not (earlier_ids := {earlier["id"] for earlier in alert.get("follows", ())} - ids.keys()):
            break
        alert_id = min(earlier_ids)
        ids[alert_id] = None
    return [*ids]


def _is_new(seizure: StateRow) -> bool:
    """Return whether a seizure stands, and is not an old one that an import has brought in."""
    if seizure["state"] != "stands" or "import_id" not in seizure["fields"]:
        return seizure["state"] == "stands"
    return seizure["time_ms"] - (time_ms(happened(seizure["fields"])) or 0) < _IMPORT_LAG_MS


def _wants_before(session: Session, listener: Listener, alert: StateRow, seizure: StateRow) -> bool:
    """Return whether an alert was sent in earnest before a seizure of its target was known. Many follow one."""
    is_drill = alert["fields"].get("status") == "exercise" and not session.home.exercise
    is_made_from_it = any(link["to"] == seizure["id"] for link in alert["links"])
    if is_drill or is_made_from_it:
        return False
    if alert["time_ms"] < seizure["time_ms"]:
        return True
    return _has_arrived_later(listener, alert, seizure) or _is_target_added_later(listener, alert, seizure)


def _has_arrived_later(listener: Listener, alert: StateRow, seizure: StateRow) -> bool:
    """Return whether a seizure reached this node after an alert, as that of a team without a link does."""
    records = [bytes.fromhex(row["id"]) for row in (alert, seizure)]
    rows = send(listener.node, StatesRequest(records=records, is_unshown=True, with_arrivals=True))["rows"]
    arrivals = {row["id"]: row["arrival"] for row in rows if "arrival" in row}
    return len(arrivals) == len(records) and arrivals[alert["id"]] < arrivals[seizure["id"]]


def _is_target_added_later(listener: Listener, alert: StateRow, seizure: StateRow) -> bool:
    """Return whether a seizure that is older than an alert has named a target of it only since that was sent."""
    request = ShowRequest(prefix=seizure["id"], history=True, is_unshown=True)
    record = send(listener.node, request.with_purpose(listener.purpose) if seizure["marked"] else request)
    history = record.get("history", []) if record else []
    earlier = [row for row in history if row["time_ms"] <= alert["time_ms"] and not row["state"]]
    if len(earlier) == len(history):
        return False
    values = ({change["field"]: change.get("value")} for row in earlier for change in row["changes"])
    return not build_wanted_list([alert]).compare(sought for fields in values for sought in list_all_sought(fields))
