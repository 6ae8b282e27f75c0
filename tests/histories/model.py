"""A small model of what records say after any history. It imports nothing from the product.

A history is a set of events, and a node knows some of them. `View` works out from those what the node must show.
Every value that an officer writes is a word that occurs nowhere else, so any output can be searched for it.
"""

from collections import Counter
from dataclasses import dataclass, field
from functools import cached_property
from itertools import combinations, count

AGENCY = {
    "Karimov": "mia",
    "Saidov": "mia",
    "Yusupov": "mia",
    "Tosheva": "scc",
    "Aliyev": "scc",
    "mia": "mia",
    "scc": "scc",
}
HOME = {"Karimov": "mia-hq", "Saidov": "mia-hq", "Yusupov": "imt-4", "Tosheva": "scc-hq", "Aliyev": "imt-4"}
NODES = frozenset(HOME.values())


@dataclass(frozen=True, eq=False)
class Event:
    """One entry. Most set a slot of a record to `value`, and replace the events in it that their author saw."""

    id: str
    kind: str
    author: str
    record: str
    saw: frozenset["Event"] = field(repr=False)  # all that the author's node knew
    slot: str = ""
    value: object = None
    replaces: frozenset["Event"] = field(default=frozenset(), repr=False)
    edits: tuple = ()  # (element, new value or None), for a slot that is a list
    readers: frozenset[str] = NODES  # the nodes for which it was sealed
    number: int = field(default_factory=count().__next__)  # the order of writing


@dataclass(frozen=True)
class Item:
    substance: str
    grams: int


@dataclass(frozen=True)
class Slot:
    """What stands in a field. A list is a map from each element's identity to its value."""

    value: object  # the one that counts
    sides: tuple = ()  # all values of a conflict, or of its conflicting elements
    conflicts: frozenset = frozenset()  # the elements in conflict; {""} for the whole field
    is_certain: bool = True  # False if a void step is among the ancestors of concurrent lists


class View:
    """What one node must show to a reader with or without a purpose."""

    def __init__(self, node, events, *, has_purpose=True):
        self.node, self.events, self.has_purpose = node, frozenset(events), has_purpose
        self.in_order = sorted(self.events, key=lambda event: event.number)

    def counts(self, event):
        """A revocation keeps the entries that it names, and voids all others of that officer."""
        cutoffs = (other for other in self.events if other.kind == "revoke" and other.slot == event.author)
        return all(event in cutoff.value for cutoff in cutoffs)

    def can_read(self, event):
        tells = (other for other in self.events if other.kind == "tell" and other.record == event.record)
        is_told = event.kind != "aside" and any(self.node in tell.value for tell in tells)
        return self.node in event.readers or is_told

    @cached_property
    def records(self):
        """All records that this node can read or could once read, by id."""
        created = (event for event in self.in_order if event.kind == "create" and self.can_read(event))
        return {event.id: Record(self, event) for event in created}

    @cached_property
    def present(self):
        return [record for record in self.records.values() if not record.is_gone]

    @cached_property
    def shown(self):
        """The records whose content this reader gets."""
        return [record for record in self.present if not record.is_masked]

    def of_type(self, type_name):
        return [record for record in self.shown if record.type == type_name]

    @cached_property
    def counted_as(self):
        """For each second report of a seizure, the report that counts (SPEC.md 10.2)."""
        seizures = self.of_type("seizure")
        # Not every node can read a sealed report, so it never joins two plain ones.
        counted = _find_counted([record for record in seizures if not record.is_sealed])
        plain_that_count = set(counted.values())
        for record, first in _find_counted(seizures, plain_that_count).items():
            counted.setdefault(record, first)
        return {record.id: first.id for record, first in counted.items() if record is not first}

    def counted_seizures(self, *, sealed=True):
        return [
            record
            for record in self.of_type("seizure")
            if not record.is_retracted and record.id not in self.counted_as and (sealed or not record.is_sealed)
        ]

    def grams_by(self, key, *, sealed=True):
        """Return the grams seized, by `key(record, item)`; None if the model cannot say."""
        seizures, grams = self.counted_seizures(sealed=sealed), Counter()
        for record in seizures:
            for item in record.slot("items").value.values():
                grams[key(record, item)] += item.grams
        return grams if all(record.slot("items").is_certain for record in seizures) else None

    @cached_property
    def current_words(self):
        """The words that records say now, on any side of a conflict. A chain of custody has its whole story."""
        exhibits = [record for record in self.shown if record.type == "evidence"]
        in_chains = {word for record in exhibits for event in record.all_events for word in words_in(event.value)}
        return {word for record in self.shown for word in record.words} | in_chains

    @cached_property
    def allowed_words(self):
        """The words that a history or a log may show. All others are erased, marked, sealed or not here."""
        words = set()
        for event in self.events:
            record = self.records.get(event.record)
            if record is not None and self.can_read(event) and record.may_show(event):
                words |= words_in(event.value)
        return words


class Record:
    """One record, as a view has it."""

    def __init__(self, view, creation):
        self.view, self.creation, self.id = view, creation, creation.id
        self.type, self.agency = creation.slot, AGENCY[creation.author]
        self.is_sealed = creation.readers != NODES
        self.all_events = [event for event in view.in_order if event.record == self.id and view.can_read(event)]
        self.events = [event for event in self.all_events if view.counts(event)]

    def of_kind(self, kind):
        return [event for event in self.events if event.kind == kind]

    def standing(self, slot):
        """Return the events in a slot that no other has replaced, the one with the smallest id first."""
        events = [event for event in self.of_kind("set") if event.slot == slot]
        replacing = [event for event in events if ":" not in slot or not event.value]  # an addition replaces nothing
        unreplaced = (
            event
            for event in events
            if not any(event in other.replaces for other in events)
            and not any(event in other.saw for other in replacing)
        )
        return sorted(unreplaced, key=lambda event: event.id)

    def slot(self, name):
        """Merge a field: whole values if it is a text, and element by element if it is a list."""
        standing, first_value = self.standing(name), self.creation.value.get(name)
        values = [event.value for event in standing] or [first_value]
        if all(value == values[0] for value in values):
            return Slot(values[0])
        ancestors = _close(standing)
        if not isinstance(first_value, dict) or not all(map(self.view.counts, ancestors)):
            return Slot(values[0], tuple(values), frozenset({""}), is_certain=not isinstance(first_value, dict))
        merged, sides, conflicts = dict(first_value), [], set()
        edits = [(event, *edit) for event in ancestors if event.kind == "set" for edit in event.edits]
        for element in {element for _event, element, _value in edits}:
            values_by_edit = {event: value for event, other, value in edits if other == element}
            replaced = _close(earlier for event in values_by_edit for earlier in event.replaces)
            latest = [values_by_edit[event] for event in sorted(values_by_edit.keys() - replaced, key=_id_of)]
            merged[element] = latest[0]
            if len(set(latest)) > 1:
                sides += latest
                conflicts.add(element)
        return Slot({key: value for key, value in merged.items() if value}, tuple(sides), frozenset(conflicts))

    def members(self, prefix):
        """Return the tags or links that stand: an addition stays until a removal has seen it."""
        slots = {event.slot for event in self.of_kind("set") if event.slot.startswith(prefix)}
        return {slot.removeprefix(prefix) for slot in slots if any(event.value for event in self.standing(slot))}

    def calls_same(self, other):
        """Whether this record's agency says that the two are one seizure."""
        slots = ((self, f"same:{self.agency}:{other.id}"), (other, f"same:{self.agency}:{self.id}"))
        return any(event.value for record, slot in slots for event in record.standing(slot))

    @property
    def is_erased(self):
        return any(event.kind == "erase" for event in self.all_events)

    @property
    def is_gone(self):
        return self.is_erased or not self.view.counts(self.creation)

    @property
    def is_marked(self):
        return bool(self.standing("handling") or self.creation.value.get("handling"))

    @property
    def is_masked(self):
        return self.is_marked and not self.view.has_purpose

    @property
    def is_retracted(self):
        return any(event.value for event in self.standing("retracted"))

    @property
    def is_cancelled(self):
        return bool(self.of_kind("end"))

    @property
    def status(self):
        if self.is_gone:
            return "gone"
        if self.is_retracted and not self.is_masked:
            return "retracted"
        return "ended" if self.is_cancelled else "masked" if self.is_masked else "stands"

    @property
    def is_in_force(self):
        """Whether this is an alert on which officers must act."""
        return self.type == "alert" and self.status == "stands" and "cancels" not in self.creation.value

    @property
    def has_void_steps(self):
        return len(self.events) < len(self.all_events)

    @cached_property
    def words(self):
        slots = [self.slot(name) for name in self.creation.value]
        return words_in([*((slot.value, slot.sides) for slot in slots), *map(Word, self.members("tag:"))])

    @cached_property
    def certain_words(self):
        """The words that every output with this record's fields must have."""
        slots = (self.slot(name) for name in self.creation.value)
        return words_in([slot.value for slot in slots if not slot.conflicts])

    def may_show(self, event):
        """An erasure of a sealed record can only name the steps of its own agency that have arrived (SPEC.md 14.2)."""
        if not self.is_erased:
            is_void = not self.view.counts(self.creation)  # then only the mark that it was written with holds
            return self.view.has_purpose or not (self.creation.value["handling"] if is_void else self.is_marked)
        erasure = next(other for other in self.all_events if other.kind == "erase")
        was_named = event in erasure.saw and AGENCY[event.author] == self.agency
        return event.readers != NODES and not was_named

    def response_state(self):
        """Return "answered", "changed" or "open" for an alert or a question (SPEC.md 11.2)."""
        amendments = {event for slot in ("text", "list") for event in self.standing(slot)}
        responses = self.of_kind("response")
        if any(amendments <= response.saw for response in responses):
            return "answered"
        return "changed" if responses else "open"

    def completed_gives(self):
        """Return the ids of the handovers of an exhibit that their addressee has taken."""
        takes = self.of_kind("take")
        return {
            give.id
            for give in self.of_kind("give")
            if any(take.value is give and HOME[take.author] == give.slot for take in takes)
        }


def words_in(value):
    """Return the words in any nesting of lists and maps."""
    if isinstance(value, Word):
        return {value}
    if isinstance(value, dict):
        value = list(value.values())
    return {word for part in value for word in words_in(part)} if isinstance(value, list | tuple) else set()


class Word(str):
    """A text that an officer wrote, and that occurs nowhere else."""

    __slots__ = ()


def _close(events):
    """Return the events with all that they replace, directly or not."""
    closed, unvisited = set(), list(events)
    while unvisited:
        if (event := unvisited.pop()) not in closed:
            closed.add(event)
            unvisited += event.replaces
    return closed


def _find_counted(seizures, plain_that_count=None):
    """Return the report that counts for each one that is not retracted. A retracted one still joins others."""
    groups = {record: {record} for record in seizures}
    for first, second in combinations(seizures, 2):
        if first.calls_same(second) and second.calls_same(first):
            joined = groups[first] | groups[second]
            groups |= dict.fromkeys(joined, joined)
    standing = {record for record in seizures if not record.is_retracted}
    if plain_that_count is None:
        return {record: min(groups[record] & standing, key=_rank_report) for record in standing}
    return {
        record: min(groups[record] & plain_that_count, key=_id_of, default=None)
        or min(groups[record] & standing, key=_rank_report)
        for record in standing
    }


def _rank_report(seizure):
    """A report by its own counting agency counts before another."""
    return seizure.creation.value["counting"] != seizure.agency, seizure.id


def _id_of(event):
    return event.id
