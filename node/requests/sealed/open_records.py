"""Opened entries, grouped by record: which of them belong together, and which were taken back (SPEC.md 13.8, 13.10)."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Set
from dataclasses import replace

from keys.errors import FormatError
from keys.signing import PublicKey
from ledger.authority.evaluate import Authority
from ledger.entries.ledger import Arrived
from protocol.body import Step, encode_record, parse_record, parse_step
from protocol.entry import EntryId


class OpenRecords:
    """All that one key has opened, shown or not."""

    def __init__(self) -> None:
        self.items: dict[EntryId, Arrived] = {}
        self._record_of: dict[EntryId, EntryId] = {}  # of each step
        self._steps: dict[EntryId, list[Arrived]] = defaultdict(list)
        self._sequels: dict[str, list[Arrived]] = defaultdict(list)  # the alerts that update or cancel one, by its id
        self._retractions: dict[EntryId, dict[EntryId, Step]] = defaultdict(dict)

    def add(self, items: Iterable[Arrived]) -> None:
        """Take in opened entries, each once."""
        for item in items:
            entry = item.entry
            if entry.id in self.items:
                continue
            self.items[entry.id] = item
            for earlier in _replaced_by(item):
                self._sequels[earlier].append(item)
            if (step := _step_in(item)) is not None:
                self._record_of[entry.id] = step.record
                self._steps[step.record].append(item)
                if step.step == "retract":
                    self._retractions[step.record][entry.id] = step

    def record_of(self, entry: EntryId) -> EntryId:
        """The record that a step is on; any other entry itself."""
        return self._record_of.get(entry, entry)

    def thread(self, record: EntryId) -> list[Arrived]:
        """A record that counts, and the steps on it that count and are sealed in its compartment."""
        first = self.items.get(record)
        if first is None or first.disputed or first.entry.kind != "record":
            return []
        return [first, *(one for one in self._steps.get(record, ()) if one.space == first.space and not one.disputed)]

    def with_sequels(self, record: EntryId) -> list[EntryId]:
        """A record, and the alerts in its compartment that update or cancel it, or one of these."""
        chain, rest = {record}, [record]
        while rest:
            sequels = self._sequels.get(rest.pop().hex(), ())
            more = {one.entry.id for one in sequels if one.space == self.items[record].space} - chain
            chain |= more
            rest += more
        return sorted(chain)

    def to_hand_on(self, authority: Authority, record: EntryId) -> list[EntryId]:
        """The entries that a record's audiences are to get: of a withdrawn one only those that say so."""
        entries = [item.entry.id for item in self.thread(record)]
        if self.is_withdrawn(authority, record):
            return [entry for entry in entries if entry in self._retractions[record]]
        return entries

    def is_withdrawn(self, authority: Authority, record: EntryId) -> bool:
        """Whether a retraction by the record's own agency stands that hides its text."""
        steps = self._retractions.get(record)
        if not steps or record not in self.items:
            return False
        agency = authority.first_root(self.items[record].entry.key)
        own = [one.entry for one in self.thread(record) if one.entry.id in steps]
        own = [entry for entry in own if authority.first_root(entry.key) == agency]
        standing = {entry.id for entry in own}.difference(*(entry.refs for entry in own))
        return any(
            steps[one].fields.get("hide") is True and steps[one].fields.get("undo") is not True for one in standing
        )

    def hidden_from(self, authority: Authority, viewers: Set[PublicKey]) -> frozenset[EntryId]:
        """The withdrawn records that are not of the agency of every one of these keys."""
        agencies = set(map(authority.first_root, viewers))
        return frozenset(
            record
            for record in self._retractions
            if self.is_withdrawn(authority, record) and agencies != {authority.first_root(self.items[record].entry.key)}
        )

    def shown(self, items: Iterable[Arrived], hidden: Set[EntryId]) -> Iterator[Arrived]:
        """These entries as they are shown: of a hidden record only its type, addressees, mark and retractions."""
        for item in items:
            record = self.record_of(item.entry.id)
            if record not in hidden or item.entry.id in self._retractions[record]:
                yield item
            elif item.entry.id == record:
                yield _emptied(item)


def _step_in(item: Arrived) -> Step | None:
    try:
        return parse_step(item.entry.body or b"") if item.entry.kind == "step" else None
    except FormatError:
        return None


def _replaced_by(item: Arrived) -> list[str]:
    """The ids of the alerts that an alert updates or cancels."""
    body = item.entry.body or b""
    try:
        record = parse_record(body) if item.entry.kind == "record" and b"alert" in body else None
    except FormatError:
        return []
    links = record.fields.get("links") if record is not None and record.type == "alert" else None
    return [
        str(link.get("to"))
        for link in (links if isinstance(links, list) else ())
        if isinstance(link, dict) and link.get("relation") in ("updates", "cancels")
    ]


def _emptied(item: Arrived) -> Arrived:
    try:
        record = parse_record(item.entry.body or b"")
    except FormatError:
        return item  # nothing of a malformed body is shown
    fields = {"to": record.fields["to"]} if "to" in record.fields else {}
    if isinstance(handling := record.fields.get("handling"), dict):
        fields["handling"] = {name: handling[name] for name in ("codes", "tlp") if name in handling}
    return replace(item, entry=replace(item.entry, body=encode_record(record.type, fields)))
