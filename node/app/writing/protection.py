"""The stage of the write path that decides who may read: a record takes the mark and the readers of its sources.

A new record is as protected as the records that it is made from, and a plain one names no sealed record. What needs
the keys of sealed records is in `record_readers.py`, which most commands never load.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import TYPE_CHECKING

from keys.errors import UsageError
from keys.translatable import translatable
from ledger.records.handling import handling_level, strictest, with_mark
from ledger.records.sharing_limits import sealed_level
from node.api.request import as_value
from node.app.core.ids_in_text import ID_DIGITS, find_ids
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import confirmed, notify
from node.app.core.plain_text_rules import Readers, is_sealed
from node.app.core.session import Session
from node.app.writing.change import RecordChange
from node.app.writing.sources import RecordFinder, RecordSource, list_source_ids
from node.app.writing.target import Target
from node.text.i18n import _
from node.text.notices import Notice
from protocol.body import encode_record
from protocol.codec import Value

if TYPE_CHECKING:
    from node.app.writing.record_readers import ReaderPlanner
    from protocol.compartment import Definition


@dataclass(frozen=True, slots=True)
class Protection:
    """How a new record will be protected, and what its writer must be told about that."""

    fields: Mapping[str, Value]  # with its mark
    readers: Readers = None
    told: "tuple[Definition, ...]" = ()  # the further readers with whom it is shared once it is signed
    notices: tuple[Notice, ...] = ()
    is_widened: bool = False  # addressees were added to the readers, which a person must confirm

    @property
    def is_sealed(self) -> bool:
        return is_sealed(self.fields, readers=self.readers)


class Protector:
    """Protects the changes of one command. It remembers what it has looked up."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._finder = RecordFinder(session)

    @cached_property
    def planner(self) -> "ReaderPlanner":
        from node.app.writing.record_readers import ReaderPlanner  # imported late: few commands seal

        return ReaderPlanner(self._session)

    def protect(self, change: RecordChange) -> tuple[RecordChange, Protection]:
        """Return a change with its mark and readers. Raises HamkorError if it would reveal or miss somebody."""
        protection = Protection(change.fields, change.readers)
        if not change.step:
            protection = self.plan(change.type, change.fields, change.readers, is_mark_chosen=change.is_mark_chosen)
            if protection.fields is not change.fields:
                with as_usage_error():
                    draft = change.draft[0], encode_record(change.type, protection.fields), change.draft[2]
                change = replace(change, fields=protection.fields, after=protection.fields, draft=draft)
            if protection.readers:
                change = replace(change, readers=protection.readers, told=protection.told)
        if not change.is_sealed:
            self._refuse_sealed_ids(change)
        return change, protection

    def plan(
        self, type_name: str, fields: Mapping[str, Value], readers: Readers, *, is_mark_chosen: bool = False
    ) -> Protection:
        """Return the protection of a new record, whose fields may be incomplete. `readers` are those that were named.

        `is_mark_chosen` is as in `RecordChange`. Raises HamkorError.
        """
        found = map(self._finder.find_source, list_source_ids(type_name, fields))
        sources = [source for source in found if source is not None]
        protection = self._take_marks(fields, sources, is_mark_chosen=is_mark_chosen)
        if not is_sealed(protection.fields, readers=readers) and all(source.view is None for source in sources):
            return protection
        planned = self.planner.plan(type_name, protection.fields, readers, sources)
        notices = (*protection.notices, *planned.notices)
        return Protection(protection.fields, planned.readers, planned.told, notices, planned.is_widened)

    def is_secret_from_node(self, type_name: str, protection: Protection) -> bool:
        """Return whether the home's node will be unable to read a new record."""
        return protection.is_sealed and not self.planner.is_read_by_node(self._list_audiences(type_name, protection))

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
        source, mark = self._finder.find_source(record_id), handling_level(change.fields.get("handling"))
        if source is None or strictest(mark, _mark_to_pass_on(source)) != mark:
            return False
        if source.view is None or not change.is_sealed:
            return source.view is None
        audiences = self._list_audiences(change.type, Protection(change.fields, change.readers, change.told))
        return not self.planner.list_further(audiences, source.view.opened.list_compartments(source.id))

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
        memory, sentence = self._session.memory, self.describe_readers(type_name, protection)
        if protection.is_sealed and sentence != memory.readers_shown:
            notify(Notice(sentence))
            if not confirmed(yes=self._session.yes):
                raise UsageError("nothing was signed")
        memory.readers_shown = sentence

    def _take_marks(
        self, fields: Mapping[str, Value], sources: Sequence[RecordSource], *, is_mark_chosen: bool
    ) -> Protection:
        """Add the sources' marks to the fields. Only a source's own agency can choose a weaker one."""
        notices = []
        for source in sources:
            handling, source_mark = fields.get("handling"), _mark_to_pass_on(source)
            own_mark = handling_level(handling)
            if strictest(own_mark, source_mark) == own_mark:
                continue
            marked = with_mark(handling, source_mark)
            if source.agency == self._session.key[1].agency:
                stated = handling if isinstance(handling, dict) else {}
                marked = stated if is_mark_chosen else marked | stated
            mark = handling_level(marked)
            if mark != own_mark:
                fields = {**fields, "handling": marked}
                notices.append(Notice(_("It is marked {mark}, because {id} is.").format(mark=mark, id=source.short)))
            if strictest(mark, source_mark) != mark:
                text = _("This has a weaker mark than {id}, which is marked {mark}.")
                notices.append(Notice(text.format(id=source.short, mark=source_mark), is_alarm=True))
        return Protection(fields, notices=tuple(notices))

    def _refuse_sealed_ids(self, change: RecordChange) -> None:
        """Raise UsageError if a plain change brings in the id of a sealed record, which would show everybody a tie."""
        is_bulk = change.is_imported or bool(change.position)
        for word in dict.fromkeys(find_ids(dict(change.fields))):
            if is_bulk and not word.islower() and len(word) < ID_DIGITS:
                continue  # a register has a phone or a number such as AA1234567 in every row
            prefix = word.lower()
            sealed_id = self._finder.find_sealed(prefix)
            if sealed_id is None or any(sealed_id.hex().startswith(id_.lower()) for id_ in _list_public_ids(change)):
                continue
            view = self._finder.decrypt(sealed_id)
            if view is None and len(prefix) < ID_DIGITS:
                continue  # somebody who cannot read a record may ask for it in a text
            if view is not None and change.target and view.opened.records.record_of(sealed_id) == change.target.record:
                continue  # a plain reply points to the sealed one on the same question
            raise UsageError(
                "{id} is sealed, and an unencrypted link would reveal it",
                id=prefix[:7],
                hint=translatable("seal what you write too, or write the link on the sealed record"),
            )


def _mark_to_pass_on(source: RecordSource) -> str:
    """Return a source's mark. It is AMBER if it is not known yet, or if it asks to seal what everybody has already."""
    if source.mark and not strictest(source.mark):
        return "AMBER"
    level = sealed_level(source.mark)
    return source.mark.replace(level, "AMBER") if level and source.view is None else source.mark


def _list_public_ids(change: RecordChange) -> Iterator[str]:
    """Yield the ids that a plain record shows already. Earlier releases let it name sealed records."""
    yield from change.kept_ids
    if (target := change.target) is not None:
        yield from find_ids([target.values, *(target.members or ()), *target.live])
        yield from find_ids([as_value(proposal["set"]) for proposal in target.proposals.values()])
        yield from find_ids([value for sides in target.conflicting.values() for _step, value in sides])
