"""Finds what ends an alert: a step on it or on an alert that it updates, or a later alert (SPEC.md 11.2).

An alert whose text is closed or erased stays in its chain, so that the others keep their state (`remains.py`).

An alert may be updated hundreds of times. So the rules run on the outlines that the index keeps (`alert_outline.py`),
which one query returns for a whole chain. An alert's text is read only if its ends need a closer look.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from ledger.entries.ledger import Ledger
from ledger.records.causes import cause_of_end
from ledger.records.document import Document
from ledger.records.state import AlertEnd
from ledger.search.alert_ends import list_ends
from ledger.search.alert_outline import AlertOutline
from ledger.search.remains import load_gone_alert
lazy from ledger.search.sqlite.sqlite_index import SearchIndex

# An export reads the whole ledger, so what was read is forgotten from time to time.
_REMEMBERED_MEMBERS_MAX: Final = 20_000
_REMEMBERED_TEXTS_MAX: Final = 256


class LaterAlert(NamedTuple):
    """An alert that cancels or updates an earlier one."""

    alert: AlertOutline
    is_binding: bool  # it is from the agency that raised the earlier alert, and so ends it
    order_ms: int  # its time, but never before the alert that it names


@dataclass(slots=True)
class _Connected:
    """The alerts of any agency that naming connects with one alert."""

    members: dict[bytes, AlertOutline] = field(default_factory=dict)
    gone: dict[bytes, Document] = field(default_factory=dict)  # what remains of those that are closed or erased
    followers: dict[bytes, list[AlertOutline]] = field(default_factory=lambda: defaultdict(list))  # that name an alert
    has_cancellation: bool = False  # an alert of that kind
    has_other_ends: bool = False  # see `AlertOutline`


class AlertChains:
    """The chains of one ledger's alerts. It remembers what it reads, so make a new one for each answer.

    `changed` has alerts that are taken to be different from what the index says, or with None to be absent.
    """

    def __init__(
        self, ledger: Ledger, index: SearchIndex, changed: Mapping[bytes, Document | None] | None = None
    ) -> None:
        self._ledger = ledger
        self._index = index
        self._changed = changed or {}
        self._connected: dict[bytes, _Connected] = {}
        self._texts: dict[bytes, Document | None] = {}

    def cause_of_end(self, alert: AlertOutline) -> str:
        """Return "cancelled" or "replaced" if a step or a later alert ends an alert, and otherwise ""."""
        end, relation = self.find_end(alert), self.find_ending_relation(alert)
        return cause_of_end(is_retracted=False, relation=relation, has_expired=False, end=end.cause if end else "")

    def find_end(self, alert: AlertOutline) -> AlertEnd | None:
        """Return the step that ends an alert, if there is one. A cancellation comes before a replacement.

        Whoever cancels an alert means its updates too, also those that were written apart. Only an earlier release
        can update an alert that it knows to be cancelled, and it leaves no end on that alert. That is a new start.
        """
        own_end = next(iter(self._list_ends(alert)), None)
        if (own_end is not None and own_end.cause == "cancelled") or alert.relation != "updates":
            return own_end
        return next((end for _earlier, end in self.list_earlier_cancellations(alert)), own_end)

    def list_earlier_cancellations(self, update: AlertOutline) -> Iterator[tuple[bytes, AlertEnd]]:
        """Yield each alert before an update whose cancellation ends the update too, with that end, nearest first."""
        connected = self._around(update.record)
        if not connected.has_other_ends:
            return
        chain, since_ms_by_id = [update], {update.record: 0}
        for later in chain:
            for earlier in self._list_named(connected, later) if later.relation == "updates" else ():
                ends = self._list_ends(earlier, connected) if earlier.has_other_ends else []
                replacers = (*earlier.replacers, *(end.step.author for end in ends if end.cause == "replaced"))
                since_ms = max(since_ms_by_id[later.record], 0 if later.author in replacers else later.time_ms)
                if earlier.agency == update.agency and since_ms < since_ms_by_id.get(earlier.record, since_ms + 1):
                    since_ms_by_id[earlier.record] = since_ms
                    chain.append(earlier)
                    for end in ends:
                        if end.cause == "cancelled" and end.step.time_ms >= since_ms:
                            yield earlier.record, end

    def find_ending_relation(self, alert: AlertOutline) -> str:
        """Return "cancels" or "updates" for the later alert that decides how an alert has ended; "" if none ends it."""
        if self._around(alert.record).has_cancellation:
            return next((later.alert.relation for later in self.find_later_alerts(alert) if later.is_binding), "")
        # They are all updates, so it does not matter which of them decides.
        return "updates" if any(later.agency == alert.agency for later in self.list_followers(alert.record)) else ""

    def find_later_alerts(self, alert: AlertOutline) -> list[LaterAlert]:
        """Return the alerts that cancel or update an alert: the binding ones first, and then the newest."""
        connected, later_alerts = self._around(alert.record), self.follow(alert.record, alert.agency)
        if alert.relation == "updates" and connected.has_cancellation:
            # Whoever cancels an earlier alert of a chain means its updates too.
            following = _follow_in_rounds(connected, self._list_ancestors(connected, alert), alert.agency, left_out=b"")
            later_alerts += [
                later
                for later in following
                if later.alert.relation == "cancels" and later.alert.time_ms >= alert.time_ms
            ]
        later_alerts.sort(key=lambda later: rank(later.is_binding, later.order_ms, later.alert.record))
        distinct: dict[bytes, LaterAlert] = {}
        for later in later_alerts:
            distinct.setdefault(later.alert.record, later)
        return list(distinct.values())

    def follow(self, record: bytes, agency: str) -> list[LaterAlert]:
        """Return the alerts that cancel or update the alert `record` of `agency`, directly or through its updates."""
        return _follow_in_rounds(self._around(record), [record], agency, left_out=record)

    def list_followers(self, record: bytes) -> list[AlertOutline]:
        """Return the alerts of any agency that name an alert, and are not retracted."""
        return [later for later in self._around(record).followers.get(record, ()) if not later.is_retracted]

    def list_chain(self, alert: AlertOutline) -> list[AlertOutline]:
        """Return an alert and all of its agency that updates and cancellations connect with it, retracted ones too.

        A closed or erased alert connects others, but is not returned.
        """
        connected = self._around(alert.record)
        chain, seen_ids = [alert], {alert.record}
        for current in chain:
            for other in (*self._list_named(connected, current), *connected.followers.get(current.record, ())):
                if other.agency == alert.agency and other.record not in seen_ids:
                    seen_ids.add(other.record)
                    chain.append(other)
        return [member for member in chain if member.record not in connected.gone]

    def list_predecessors(self, alert: AlertOutline) -> list[bytes]:
        """Return the ids of the alerts that an alert names, and of those that closed or erased ones among them name."""
        connected, ids = self._around(alert.record), [*alert.earlier]
        for earlier_id in ids:  # the list grows
            if earlier_id in connected.gone:
                ids += [other_id for other_id in connected.members[earlier_id].earlier if other_id not in ids]
        return ids

    def find_first_alert(self, alert: AlertOutline) -> bytes:
        """Return the id of the alert with which a chain began, as far back as it can be followed here."""
        connected, seen_ids = self._around(alert.record), {alert.record}
        while earlier_ids := set(alert.earlier) - seen_ids:
            earlier = connected.members.get(min(earlier_ids))
            if earlier is None:
                return min(earlier_ids)
            if earlier.agency != alert.agency:
                break
            alert = earlier
            seen_ids.add(alert.record)
        return alert.record

    def find_rival_updates(self, update: AlertOutline) -> list[bytes]:
        """Return the other updates of the same alert that nothing ends, ascending. Their writers were apart."""
        others = self.list_chain(update)[1:]
        standing = [alert for alert in others if alert.relation == "updates" and not alert.is_retracted]
        replaced_ids = {earlier for alert in (update, *standing) for earlier in alert.earlier}
        latest = (alert for alert in standing if alert.record not in replaced_ids)
        return sorted(alert.record for alert in latest if not self.cause_of_end(alert))

    def read_alert(self, record: bytes) -> Document | None:
        """Return an alert with its text; None if the record is no alert, or cannot be read."""
        if record in self._changed:
            return self._changed[record]
        if record not in self._texts:
            stored = list(self._index.documents(self._ledger, [record]))
            self._remember_text(record, stored[0][2] if stored and stored[0][0] == "alert" else None)
        return self._texts[record]

    def outline_of(self, alert: Document) -> AlertOutline:
        """Return the outline of an alert that the caller has just read from the index."""
        self._remember_text(alert.record, alert)
        return AlertOutline.of(alert)

    def _remember_text(self, record: bytes, alert: Document | None) -> None:
        if len(self._texts) >= _REMEMBERED_TEXTS_MAX:
            self._texts.clear()
        self._texts[record] = alert

    def _list_ends(self, alert: AlertOutline, connected: _Connected | None = None) -> list[AlertEnd]:
        if not alert.replacers and not alert.has_other_ends:
            return []
        document = (connected and connected.gone.get(alert.record)) or self.read_alert(alert.record)
        return [] if document is None else list_ends(self._ledger, document)

    def _list_named(self, connected: _Connected, alert: AlertOutline) -> list[AlertOutline]:
        """Return the alerts that an alert names, closed and erased ones too."""
        return [connected.members[record] for record in alert.earlier if record in connected.members]

    def _list_ancestors(self, connected: _Connected, alert: AlertOutline) -> list[bytes]:
        """Return the ids of the alerts that an alert names, directly or through others. The nearest are first."""
        chain, seen_ids = [alert], {alert.record}
        for current in chain:
            chain += (earlier for earlier in self._list_named(connected, current) if earlier.record not in seen_ids)
            seen_ids.update(current.earlier)
        return [earlier.record for earlier in chain[1:]]

    def _around(self, record: bytes) -> _Connected:
        if record not in self._connected:
            if len(self._connected) >= _REMEMBERED_MEMBERS_MAX:
                self._connected.clear()
            linked = self._index.chain_around(record)
            self._connected |= dict.fromkeys(linked, self._connect(linked))
        return self._connected[record]

    def _connect(self, linked: Mapping[bytes, AlertOutline | None]) -> _Connected:
        """Return the alerts among these records, and those that only a closed or erased alert connects with them."""
        connected, seen_ids, rows = _Connected(), set(linked), [*linked.items()]
        for record, stored in rows:  # the list grows
            member = stored
            if member is None or record in self._changed:
                member = self._load_member(record, connected)
                for earlier_id in member.earlier if member else ():
                    if earlier_id not in seen_ids:
                        others = self._index.chain_around(earlier_id)
                        rows += [row for row in others.items() if row[0] not in seen_ids]
                        seen_ids.update(others)
            if member is not None:
                connected.members[record] = member
                connected.has_cancellation |= member.relation == "cancels"
                connected.has_other_ends |= member.has_other_ends
                for earlier_id in member.earlier if record not in connected.gone else ():
                    if earlier_id != record:
                        connected.followers[earlier_id].append(member)
        return connected

    def _load_member(self, record: bytes, connected: _Connected) -> AlertOutline | None:
        """Return the outline of an alert for which the index has none, because nothing ends it or its text is gone."""
        alert = self.read_alert(record)
        if alert is None and (alert := load_gone_alert(self._ledger, self._index, record)) is not None:
            connected.gone[record] = alert
        return None if alert is None else AlertOutline.of(alert)


def rank(is_binding: bool, order_ms: int, record: bytes) -> tuple[bool, int, bytes]:  # noqa: FBT001  # a sort key
    """Return the key by which later alerts are sorted, so that the decisive one comes first."""
    return not is_binding, -order_ms, record


def _follow_in_rounds(
    connected: _Connected, first_ids: Iterable[bytes], agency: str, *, left_out: bytes
) -> list[LaterAlert]:
    """Return the alerts that name one of `first_ids`, then those that name one of them that is of `agency`, and so on.

    Each comes after the alerts of the round before that it names, whatever its clock says.
    """
    later_alerts: dict[bytes, LaterAlert] = {}
    last_round = dict.fromkeys(first_ids, 0)  # id -> its time in this order
    while last_round:
        this_round: dict[bytes, LaterAlert] = {}
        for earlier_id, earlier_ms in last_round.items():
            for later in connected.followers.get(earlier_id, ()):
                if later.is_retracted or later.record == left_out or later.record in later_alerts:
                    continue
                known_alert = this_round.get(later.record)
                order_ms = max(later.time_ms, earlier_ms + 1, known_alert.order_ms if known_alert else 0)
                this_round[later.record] = LaterAlert(later, later.agency == agency, order_ms)
        later_alerts |= this_round
        last_round = {record: later.order_ms for record, later in this_round.items() if later.is_binding}
    return [*later_alerts.values()]
