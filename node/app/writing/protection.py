"""The stage of the write path that decides who may read: a record takes the mark and the readers of its sources.

A record, new or corrected, is as protected as the records that it is made from, and a plain one names no sealed record.
`marks.py` decides the mark. What needs the keys of sealed records is in `record_readers.py`, which few commands load.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import TYPE_CHECKING

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.handling import handling_level, is_weaker, list_stated_parts
from ledger.search.language.ids_in_text import ID_DIGITS, find_ids
from node.api.request import as_value
from node.api.source_ids import list_linked_ids, list_source_ids
from node.app.core.interaction import QuestionKind, YesOrNo, confirmed, is_planning, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.findings import RuleFinding
from node.app.writing.marks import StepMarker, list_new_source_ids, mark_to_pass_on, take_marks
from node.app.writing.read import with_record_fields
from node.app.writing.sources import RecordFinder, RecordSource
from node.app.writing.target import Target
from node.app.writing.twin_replies import refuse_sealed_reply
from node.text.consent import warn_of_limit
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
lazy from node.app.sealing.inherited_limits import stays_in_agency
lazy from node.app.writing.record_readers import ReaderPlanner
lazy from node.app.writing.tie_protection import move_ties

if TYPE_CHECKING:
    from protocol.compartment import Definition


@dataclass(frozen=True, slots=True)
class Protection:
    """How a record will be protected, and what its writer must be told about that."""

    fields: Mapping[str, Value]  # with its mark
    readers: Readers = None
    told: "tuple[Definition, ...]" = ()  # the further readers with whom it is shared once it is signed
    notices: tuple[Notice, ...] = ()
    is_widened: bool = False  # addressees were added to the readers, which a person must confirm
    risks: tuple[RuleFinding, ...] = ()  # where it is less protected than its writer may believe

    @property
    def is_sealed(self) -> bool:
        return is_sealed(self.fields, readers=self.readers)


class Protector:
    """Protects the changes of one command. It remembers what it has looked up."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self.finder = RecordFinder(session)
        self._marker = StepMarker(session, self.finder)

    @cached_property
    def _agency(self) -> str:
        return self._session.key[1].agency

    @cached_property
    def planner(self) -> "ReaderPlanner":
        return ReaderPlanner(self._session)

    def protect(self, change: RecordChange) -> tuple[RecordChange, Protection]:
        """Return a change with its mark and readers. Raises HamkorError if it would reveal or miss somebody."""
        if change.target is not None:
            return self._protect_step(change, change.target)
        protection = self.plan(change.type, change.fields, change.readers, named_mark_parts=change.named_mark_parts)
        if protection.fields is not change.fields:
            change = with_record_fields(change, protection.fields)
        if protection.readers:
            change = replace(change, readers=protection.readers, told=(*change.told, *protection.told))
        if change.new_links and not change.is_imported:  # the next import must find a row as it has written it
            change = move_ties(self, change)
        if not change.is_sealed:
            self._refuse_sealed_ids(change)
        return change, protection

    def _protect_step(self, step: RecordChange, target: Target) -> tuple[RecordChange, Protection]:
        """A record keeps its readers, so a step can tie it to a sealed one only if they may be shown that one."""
        source_ids = list_new_source_ids(step)
        if not step.is_sealed:
            self._refuse_sealed_ids(step)
            if target.names_step and step.step != "withdraw":
                refuse_sealed_reply(self._session, target)
            # Its record shows these ids already, as earlier releases allowed.
            source_ids = [id_ for id_ in source_ids if self.finder.find_sealed(id_) is None]
        tied = self.finder.list_sources(source_ids)
        if tied and target.mine is not None:
            self.planner.check_sources(self.list_audiences(step), tied)
        marked = self._marker.mark(step, target, tied)
        notices, risks = _split_mark_notices(marked.notices)
        return marked.change, Protection(marked.change.fields, step.readers, notices=notices, risks=risks)

    def plan(
        self,
        type_name: str,
        fields: Mapping[str, Value],
        readers: Readers,
        *,
        named_mark_parts: Collection[str] | None = None,
    ) -> Protection:
        """Return the protection of a new record, whose fields may be incomplete. `readers` are those that were named.

        `named_mark_parts` is as in `RecordChange`. Raises HamkorError.
        """
        sources, stated = self._list_sources(type_name, fields), fields.get("handling")
        named_parts = list_stated_parts(stated) if named_mark_parts is None else named_mark_parts
        handling, mark_notices = take_marks(stated, sources, named_parts, [self._agency])
        marked_fields = fields if handling is stated else {**fields, "handling": handling}
        notices, risks = _split_mark_notices(mark_notices)
        protection = Protection(marked_fields, notices=notices, risks=risks)
        if not is_sealed(protection.fields, readers=readers) and all(source.view is None for source in sources):
            return protection
        self._session.memory.purpose_use.is_about_sealed = True
        planned = self.planner.plan(type_name, protection.fields, readers, sources)
        protection = Protection(
            protection.fields, planned.readers, planned.told, (*notices, *planned.notices), planned.is_widened
        )
        warnings = filter(None, (planned.ignored_limit, *self._warn_of_mentioned(type_name, protection)))
        wider_risks = (RuleFinding(warning, QuestionKind.WIDER_READERS, _("Sign this?")) for warning in warnings)
        return replace(protection, risks=(*risks, *wider_risks))

    def _warn_of_mentioned(self, type_name: str, protection: Protection) -> Iterator[Notice]:
        """A form that was begun on a record mentions it. That is no source, but its plates and names were copied."""
        for id_ in list_linked_ids(protection.fields, ("mentions",)):
            source = self.finder.find_readable(id_) if self.finder.find_sealed(id_) else None
            if source is not None and source.view is not None:
                audiences = self._list_audiences(type_name, protection)
                further = self.planner.list_further(audiences, source.audiences)
                stay_in_agency = [stays_in_agency(source.view, audience) for audience in further]
                yield from warn_of_limit(source.short, source.mark, source.agency, self._agency, stay_in_agency)

    def is_secret_from_node(self, type_name: str, protection: Protection) -> bool:
        """Return whether the home's node will be unable to read a new record."""
        return protection.is_sealed and not self.planner.is_read_by_node(self._list_audiences(type_name, protection))

    def list_shut_out(self, type_name: str, protection: Protection, units: Sequence[str]) -> list[str]:
        """Return those of the units that will be unable to read a new sealed record."""
        return self.planner.list_shut_out(self._list_audiences(type_name, protection), units)

    def is_hidden_record(self, target: Target) -> bool:
        """Return whether the home's node is unable to read a record, and so the steps on it."""
        if target.mine is None:
            return False
        return not self.planner.is_read_by_node(target.mine.opened.list_compartments(target.record))

    def is_change_secret(self, change: RecordChange) -> bool:
        """Return whether the home's node will be unable to read a change that has its protection already."""
        if change.target is not None:
            return self.is_hidden_record(change.target)
        return self.is_secret_from_node(change.type, Protection(change.fields, change.readers, change.told))

    def covers(self, change: RecordChange, record_id: str) -> bool:
        """Return whether a new record has all the marks of another record, and no readers beyond those of that one."""
        source, mark = self.finder.find_source(record_id), handling_level(change.fields.get("handling"))
        if source is None or is_weaker(mark, mark_to_pass_on(source)):
            return False
        if source.view is None or not change.is_sealed:
            return source.view is None
        return not self.planner.list_further(
            self.list_audiences(change), source.view.opened.list_compartments(source.id)
        )

    def list_audiences(self, change: RecordChange) -> "list[Definition]":
        """Return all who will read a new sealed record, or the sealed record that a step is on."""
        if change.target is not None and change.target.mine is not None:
            return [*change.target.mine.opened.list_compartments(change.target.record), *change.told]
        return self._list_audiences(change.type, Protection(change.fields, change.readers, change.told))

    def check_further_readers(self, record: RecordChange, audience: "Definition") -> None:
        """Raise HamkorError unless the officer may let these readers see what a new record is made from."""
        self.planner.check_sources([audience], self._list_sources(record.type, record.fields))

    def _list_sources(self, type_name: str, fields: Mapping[str, Value]) -> list[RecordSource]:
        return self.finder.list_sources(list_source_ids(type_name, fields))

    def _list_audiences(self, type_name: str, protection: Protection) -> "list[Definition]":
        return [self.planner.resolve(type_name, protection.fields, protection.readers), *protection.told]

    def describe_readers(self, type_name: str, protection: Protection) -> str:
        """Return a sentence on who will read a new record. Raises UsageError if a name matches nobody."""
        if not protection.is_sealed:
            return _("Every agency will read it.")
        return self.planner.describe(self._list_audiences(type_name, protection))

    def confirm_readers(self, type_name: str, protection: Protection) -> None:
        """Have the officer confirm the readers of a sealed record, unless a form has shown exactly these.

        Every form says by itself that a plain record is for all. Raises UsageError if the officer declines.
        """
        state, sentence = self._session.writing, self.describe_readers(type_name, protection)
        if protection.is_sealed and sentence != state.readers_shown:
            if not is_planning():  # otherwise the review begins with the readers
                notify(Notice(sentence, is_detail=True))
            if not confirmed(yes=self._session.yes):
                raise UsageError("nothing was signed")
        if not (is_planning() and protection.is_sealed):
            state.readers_shown = sentence

    def _refuse_sealed_ids(self, change: RecordChange) -> None:
        """Raise UsageError if a plain change brings in the id of a sealed record, which would show everybody a tie."""
        for word in dict.fromkeys(find_ids(dict(change.fields))):
            if change.position and not word.islower() and len(word) < ID_DIGITS:
                continue  # a register has a phone or a number such as AA1234567 in every row
            prefix = word.lower()
            sealed_id = self.finder.find_sealed(prefix)
            if sealed_id is None or any(sealed_id.hex().startswith(id_.lower()) for id_ in _list_public_ids(change)):
                continue
            view = self.finder.decrypt(sealed_id)
            if view is None and len(prefix) < ID_DIGITS:
                continue  # somebody who cannot read a record may ask for it in a text
            if view is not None and change.target and view.opened.records.record_of(sealed_id) == change.target.record:
                continue  # a plain reply points to the sealed one on the same question
            raise UsageError(
                "{id} is sealed, and an unencrypted link would reveal it",
                id=prefix[:7],
                hint=translatable("seal what you write too, or write the link on the sealed record"),
            )


def _split_mark_notices(notices: Sequence[Notice]) -> tuple[tuple[Notice, ...], tuple[RuleFinding, ...]]:
    """Return what is only said about a mark, and a question for each alarm."""
    question = YesOrNo(_("Lower the mark?"), _("Lower the mark"))
    risks = tuple(RuleFinding(notice, QuestionKind.WEAKER_MARK, question) for notice in notices if notice.is_alarm)
    return tuple(notice for notice in notices if not notice.is_alarm), risks


def _list_public_ids(change: RecordChange) -> Iterator[str]:
    """Yield the ids that a plain record shows already. Earlier releases let it name sealed records."""
    yield from change.kept_ids
    if (target := change.target) is not None:
        yield from find_ids([target.values, *(target.members or ()), *target.live])
        yield from find_ids([as_value(proposal["set"]) for proposal in target.proposals.values()])
        yield from find_ids([value for sides in target.conflicting.values() for _step, value in sides])
