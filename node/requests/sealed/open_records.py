"""Groups decrypted entries by record, and knows which records were withdrawn (SPEC.md 13.8, 13.10)."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Set
from contextlib import suppress
from dataclasses import replace
from typing import Final, cast

from keys.errors import FormatError
from keys.patterns import WHOLE_ID
from keys.signing import PublicKey
from ledger.authority.evaluate import Authority
from ledger.entries.ledger import Arrived
from ledger.entries.rows import StoredEntry
from ledger.records.document import RETRACTED, Operation, fold_steps
from protocol.body import Step, encode_record, parse_record, parse_step
from protocol.entry import Entry, EntryId
from protocol.sealed_body import parse_padded_text

# Each update of an alert takes a round. After so many, parsing all texts costs less than searching them again.
_SEARCH_ROUNDS: Final = 20


class DecryptedRecords:
    """All entries that one key has decrypted, including those that must not be shown."""

    def __init__(self) -> None:
        self.items: dict[EntryId, Arrived] = {}
        self._record_of: dict[EntryId, EntryId] = {}  # of each step
        self._steps: dict[EntryId, list[Arrived]] = defaultdict(list)
        self._sequels: dict[str, list[Arrived]] = defaultdict(list)  # the alerts that update or cancel one, by its id
        self._related: dict[EntryId, set[EntryId]] = defaultdict(set)  # the same links, in both directions
        self._retractions: dict[EntryId, dict[EntryId, Step]] = defaultdict(dict)

    def add(self, entries: Iterable[Arrived]) -> None:
        """Add decrypted entries, skipping those that are here already."""
        for arrived in entries:
            entry = arrived.entry
            if entry.id in self.items:
                continue
            self.items[entry.id] = arrived
            for earlier in _replaced_alert_ids(arrived):
                self._sequels[earlier].append(arrived)
                if WHOLE_ID.fullmatch(earlier):
                    self._related[entry.id].add(earlier_id := EntryId(bytes.fromhex(earlier)))
                    self._related[earlier_id].add(entry.id)
            if (step := _parse_step_entry(arrived)) is not None:
                self._record_of[entry.id] = step.record
                self._steps[step.record].append(arrived)
                if step.step == "retract":
                    self._retractions[step.record][entry.id] = step

    def record_of(self, entry: EntryId) -> EntryId:
        """Return the record that a step is on. For any other entry, return its own id."""
        return self._record_of.get(entry, entry)

    def foreign_records(self) -> set[EntryId]:
        """Return the ids of the records that are not here, although steps on them are."""
        return self._steps.keys() - self.items.keys()

    def thread(self, record: EntryId) -> list[Arrived]:
        """Return the entry of a record and its valid steps in the same compartment, or [] if the record is invalid."""
        first = self.items.get(record)
        if first is None or first.disputed or first.entry.kind != "record":
            return []
        return [
            first,
            *(step for step in self._steps.get(record, ()) if step.space == first.space and not step.disputed),
        ]

    def with_sequels(self, record: EntryId) -> list[EntryId]:
        """Return a record and all alerts in its compartment that update or cancel it, even indirectly."""
        chain, unvisited = {record}, [record]
        while unvisited:
            sequels = self._sequels.get(unvisited.pop().hex(), ())
            new_ids = {sequel.entry.id for sequel in sequels if sequel.space == self.items[record].space} - chain
            chain |= new_ids
            unvisited += new_ids
        return sorted(chain)

    def related_alerts(self, record: EntryId) -> list[EntryId]:
        """Return a record and all alerts that updates and cancellations connect with it, in any compartment."""
        related, unvisited = {record}, [record]
        while unvisited:
            new_ids = self._related.get(unvisited.pop(), set()) - related
            related |= new_ids
            unvisited += new_ids
        return sorted(related)

    def entries_around(self, ids: Iterable[EntryId]) -> set[EntryId]:
        """Return the ids of these entries' records, of the alerts related to them, and of all their steps."""
        records = {related for entry in ids for related in self.related_alerts(self.record_of(entry))}
        return records | {step.entry.id for record in records for step in self._steps.get(record, ())}

    def entries_to_share(self, authority: Authority, record: EntryId) -> list[EntryId]:
        """Return the entries that a record's audiences should get.

        For a withdrawn record, those are only the retractions.
        """
        entries = [arrived.entry.id for arrived in self.thread(record)]
        if self.is_withdrawn(authority, record):
            return [entry for entry in entries if entry in self._retractions[record]]
        return entries

    def is_withdrawn(self, authority: Authority, record: EntryId) -> bool:
        """Return whether the record's own agency has retracted it with "hide", and has not undone that."""
        steps = self._retractions.get(record)
        if not steps or record not in self.items:
            return False
        agency = authority.first_root(self.items[record].entry.key)
        own_retractions = [arrived.entry for arrived in self.thread(record) if arrived.entry.id in steps]
        own_retractions = [entry for entry in own_retractions if authority.first_root(entry.key) == agency]
        operations = (
            Operation(entry.id, entry.key, "", 0, "retract", {}, entry.refs, seq=entry.seq, saw=steps[entry.id].saw)
            for entry in own_retractions
        )
        return any(
            steps[step_id].fields.get("hide") is True and steps[step_id].fields.get("undo") is not True
            for step_id in fold_steps("", operations).live([RETRACTED])
        )

    def hidden_from(self, authority: Authority, viewers: Set[PublicKey]) -> frozenset[EntryId]:
        """Return the withdrawn records, except those of an agency to which all viewers belong."""
        agencies = set(map(authority.first_root, viewers))
        return frozenset(
            record
            for record in self._retractions
            if self.is_withdrawn(authority, record) and agencies != {authority.first_root(self.items[record].entry.key)}
        )

    def shown(self, entries: Iterable[Arrived], hidden: Set[EntryId]) -> Iterator[Arrived]:
        """Yield the entries as they may be shown.

        A hidden record keeps only its type, addressees, mark and retractions.
        """
        for arrived in entries:
            record = self.record_of(arrived.entry.id)
            if record not in hidden or arrived.entry.id in self._retractions[record]:
                yield arrived
            elif arrived.entry.id == record:
                yield _strip_content(arrived)


class ThreadFinder:
    """Finds the entries of a few records among many decrypted texts, and parses only steps and alerts to do so."""

    def __init__(self) -> None:
        self.searched_to: dict[bytes, int] = {}  # for each compartment, the first arrival that was not added yet
        self._arrivals: dict[EntryId, int] = {}
        self._unparsed: list[tuple[StoredEntry, bytes]] = []
        self._records = DecryptedRecords()

    def add(self, row: StoredEntry, text: bytes) -> None:
        """Add a sealed entry with its padded text."""
        self._arrivals[row.id] = row.arrival
        if b"step" in text or b"alert" in text:
            self._unparsed.append((row, text))

    def arrivals_around(self, ids: Collection[EntryId]) -> set[int]:
        """Return the arrivals of the added entries among `DecryptedRecords.entries_around`."""
        found_ids, round_count = set[EntryId](), 0
        while new_ids := (self._records.entries_around(ids) | {*ids}) - found_ids:
            found_ids |= new_ids
            round_count += 1
            # A step holds its record's id as bytes, and a link holds it as text.
            pattern = re.compile(b"|".join(re.escape(form) for id_ in new_ids for form in (id_, id_.hex().encode())))
            unparsed, self._unparsed = self._unparsed, []
            for row, text in unparsed:
                if round_count > _SEARCH_ROUNDS or row.id in new_ids or pattern.search(text):
                    self._parse(row, text)
                else:
                    self._unparsed.append((row, text))
        return {self._arrivals[entry_id] for entry_id in found_ids & self._arrivals.keys()}

    def _parse(self, row: StoredEntry, text: bytes) -> None:
        with suppress(FormatError):  # no reader can open it
            content = parse_padded_text(text)
            entry = cast("Entry", row._replace(kind=content.kind, body=content.body))  # it has all that `add` reads
            self._records.add([Arrived(row.arrival, entry, disputed=False)])


def _parse_step_entry(arrived: Arrived) -> Step | None:
    try:
        return parse_step(arrived.entry.body or b"") if arrived.entry.kind == "step" else None
    except FormatError:
        return None


def _replaced_alert_ids(arrived: Arrived) -> list[str]:
    """Return the ids of the alerts that an alert updates or cancels."""
    body = arrived.entry.body or b""
    try:
        record = parse_record(body) if arrived.entry.kind == "record" and b"alert" in body else None
    except FormatError:
        return []
    links = record.fields.get("links") if record is not None and record.type == "alert" else None
    if not isinstance(links, list):
        return []
    return [
        str(link.get("to"))
        for link in links
        if isinstance(link, dict) and link.get("relation") in ("updates", "cancels")
    ]


def _strip_content(arrived: Arrived) -> Arrived:
    """Return a record with no fields except its addressees and its handling mark."""
    try:
        record = parse_record(arrived.entry.body or b"")
    except FormatError:
        return arrived  # nothing of a malformed body is shown
    fields = {"to": record.fields["to"]} if "to" in record.fields else {}
    if isinstance(handling := record.fields.get("handling"), dict):
        fields["handling"] = {name: handling[name] for name in ("codes", "tlp") if name in handling}
    return replace(arrived, entry=replace(arrived.entry, body=encode_record(record.type, fields)))
