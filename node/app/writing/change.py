"""A record or a step that is ready to be signed, and what it will do to its record."""

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Final, NamedTuple

from ledger.records.document import FIELD, REPORTING_STEPS, RETRACTED, Document, Operation, SlotValue, changes
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.writing.step_effects import check_has_effect
from node.app.writing.target import Target
from protocol.body import CORRECTING_STEPS, parse_step
from protocol.codec import Value
from protocol.entry import EntryId
from protocol.frame import Draft

if TYPE_CHECKING:
    from protocol.compartment import Definition

_UNSIGNED_ID: Final = EntryId(b"unsigned")  # stands for the id that the step will get


class PendingTie(NamedTuple):
    """A tie between a new record and a case, or a new case and a record. It is signed as a step, after the record."""

    relation: str  # as the new record has it: "part_of" or "includes"
    other_id: str
    is_by_name: bool = False


class AgreedSharing(NamedTuple):
    """Sealed records that the officer has agreed to share, and with whom."""

    records: Sequence[EntryId]
    audiences: "Sequence[Definition]"


class CommandNames(NamedTuple):
    """What a command itself names for a change. The gate cannot learn that from the change."""

    targets: Sequence[str] | None = None  # that may end; None if the command names the record by its id
    readers: Sequence[str] = ()  # as with --to
    is_selected_by_sealed: bool = False  # a query matches the record only through something sealed
    takes_back: bool = False  # it brings back what the record has said before


@dataclass(slots=True)
class RecordChange:
    """A new record, or a step on `target`. What is checked and shown are `fields`, and `draft` is their encoding."""

    type: str  # of the record
    fields: Mapping[str, Value]
    draft: Draft
    after: Mapping[str, Value]  # the record's fields with this change; for a proposal, once it is accepted
    step: str = ""
    target: Target | None = None
    readers: Readers = None  # of a new record, or of a step that is sealed apart from its unsealed record
    told: "tuple[Definition, ...]" = ()  # the further readers with whom the record is shared once this is signed
    sharings: tuple[AgreedSharing, ...] = ()  # of other records, likewise
    ties: tuple[PendingTie, ...] = ()
    # The parts of the mark that the request names (`node/app/core/named_marks.py`). None: those that it sets.
    named_mark_parts: Collection[str] | None = None
    earlier: "Sequence[RecordChange]" = ()  # steps that protect the record, and so are signed before this one
    later: "Sequence[RecordChange]" = ()  # steps that complete it, and are signed after it
    ends: Sequence[Target] = ()  # the alerts that it cancels or replaces, if the action has loaded them
    names: CommandNames = CommandNames()  # noqa: RUF009 (it is immutable)
    kept_ids: Collection[str] = ()  # that it takes over from an earlier plain record, so that they are no secret
    typed: Mapping[str, Value] = field(default_factory=dict)  # the fields before their words were read
    position: str = ""  # among the many of one command. It gets no offer and no advice of its own
    has_settled_targets: bool = False  # of an alert or a sighting: see `target_checklist.py` and `namesakes.py`
    is_imported: bool = False  # it repeats a row, which the next edition must find as it is written
    # For each tag and link that the step names: the agencies that assert it before and after. Empty if not known.
    members: Mapping[str, tuple[set[str], set[str]]] = field(default_factory=dict)

    @property
    def before(self) -> Mapping[str, Value]:
        return {} if self.target is None else self.target.values

    @property
    def assigned(self) -> Mapping[str, Value]:
        """The record's fields that this sets, with None for one that it removes."""
        assigned = self.fields.get("set") if self.step in CORRECTING_STEPS else None if self.step else self.fields
        return assigned if isinstance(assigned, Mapping) else {}

    @property
    def new_links(self) -> list[Mapping[str, Value]]:
        """The link that a step adds, or those with which a record begins."""
        links = [dict(self.fields)] if self.step == "link" else self.fields.get("links")
        if not isinstance(links, list):
            return []
        return [link for link in links if isinstance(link, dict) and not link.get("remove")]

    @property
    def is_sealed(self) -> bool:
        if self.target is None:
            return is_sealed(self.fields, readers=self.readers)
        return self.target.mine is not None or bool(self.readers)

    @property
    def is_retraction(self) -> bool:
        return self.step == "retract" and "undo" not in self.fields

    @property
    def is_conclusion(self) -> bool:
        """Whether it closes a case, or proposes that."""
        return (
            self.type == "case"
            and bool(self.step)
            and self.assigned.get("status") == "closed"
            and self.alters("status")
        )

    def alters(self, *names: str) -> bool:
        """Return whether one of these fields gets another value. A rule looks only at what a change introduces."""
        before = self.before
        return any(self.after.get(name) != before.get(name) for name in names)


# `path.write_changes`, for the rules, which that module imports.
type WriteChanges = Callable[[Session, Sequence[RecordChange]], WriteResult]


def apply_step(target: Target, draft: Draft, agency: str, position: str = "") -> RecordChange:
    """Return what a step by an officer of `agency` does to a record, as the ledger's own merging code computes it."""
    _kind, body, refs = draft
    step = parse_step(body)
    check_has_effect(target.type, step.step)
    writer = target.agency if step.step == "amend" else agency  # a proposal is judged by what it asks for
    slots = [slot for slot, _value in changes(Operation(_UNSIGNED_ID, b"", writer, 0, step.step, step.fields))]
    if step.step == "retract" or not (slots or step.step in REPORTING_STEPS):  # no field, tag or link changes
        return RecordChange(target.type, step.fields, draft, target.values, step.step, target, position=position)
    document = _rebuild(target, slots)
    members = [slot for slot in slots if target.members is not None and step.step in ("tag", "link")]
    before = [_list_agencies(document, slot) for slot in members]
    # The positions in `saw` cover all that the node knows, so they come to the same as naming each of those steps.
    seen = tuple(op for slot in slots for op in document.slots.get(slot, ())) if step.saw else ()
    document.apply(Operation(_UNSIGNED_ID, b"", writer, 0, step.step, step.fields, (*refs, *seen), saw={}))
    effects = {slot: (old, _list_agencies(document, slot)) for slot, old in zip(members, before, strict=True)}
    return RecordChange(
        target.type, step.fields, draft, document.fields(), step.step, target, position=position, members=effects
    )


def _rebuild(target: Target, slots: Sequence[str]) -> Document:
    """Return the document of a record with its fields as they count now, and with these tags and links."""
    document, record = Document(target.record, target.agency, b"", 0), target.record
    for name, value in target.values.items():
        document.slots[FIELD + name] = {record: SlotValue(record, b"", target.agency, 0, value)}
    for slot in slots:
        for op_id, agency in (target.members or {}).get(slot, {}).items():
            op = EntryId(bytes.fromhex(op_id))
            document.slots.setdefault(slot, {})[op] = SlotValue(op, b"", agency, 0, value=True)
    return document


def _list_agencies(document: Document, slot: str) -> set[str]:
    return {value.agency for value in document.slots.get(slot, {}).values()}


def is_retraction_settled(target: Target) -> bool:
    """Return whether it is known, and not in conflict, that the record is retracted or that it is not."""
    return "retracted" not in target.conflicting and not (target.is_masked and RETRACTED in target.live)
