"""Works out the readers of a new sealed record, from its sources, its addressees and the names that were given."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from keys.errors import LocalError, UsageError
from keys.translatable import translatable
from ledger.compartments.lists import members_of
from ledger.compartments.scope import compartment
from ledger.compartments.shared_node import is_shown_by_node
from ledger.records.field_values import names
from ledger.records.sharing_limits import sealed_level
from node.app.core.input_errors import as_usage_error
from node.app.core.plain_text_rules import Readers, list_stated_recipients, never_plain
from node.app.core.session import Session
from node.app.sealing.addressee_access import (
    cannot_read_notice,
    find_shut_out_officers,
    find_shut_out_units,
    join_audiences,
    list_reader_keys,
    list_shut_out_readers,
)
from node.app.sealing.parse_readers import Directory, build_directory
from node.app.sealing.seal import check_somebody_can_confirm, choose_audience, clarify_readers, describe_audiences
from node.app.sealing.share import check_may_share, tell_command
from node.app.writing.addressees import ADDRESSED
from node.app.writing.sources import RecordSource
from node.client.sealed_access import DecryptedView, Sealed, fetch, fetch_keys
from node.requests.sealed.reader_names import compartment_text
from node.text.i18n import _
from node.text.notices import Notice
from protocol.codec import Value
from protocol.compartment import Definition, definition


@dataclass(frozen=True, slots=True)
class PlannedReaders:
    """The readers for whom a record is sealed, and those with whom it is then shared. See `Protection`."""

    readers: Readers
    told: tuple[Definition, ...] = ()
    notices: tuple[Notice, ...] = ()
    is_widened: bool = False
    ignored_limit: Notice | None = None  # says that its TLP level has no effect on the readers


class ReaderPlanner:
    """Plans the readers of one command's records. It needs no passphrase, and fetches the members only if it must."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._audiences: dict[tuple[object, ...], Definition] = {}

    def plan(
        self, type_name: str, fields: Mapping[str, Value], readers: Readers, sources: Sequence[RecordSource]
    ) -> PlannedReaders:
        """Return the readers of a record that is sealed, or that is made from a sealed one. Raises HamkorError."""
        sealed_sources = [(source, source.view) for source in sources if source.view is not None]
        planned = PlannedReaders(readers)
        if sealed_sources:
            planned = self._follow_source(type_name, fields, readers, *sealed_sources[0])
        if type_name in ADDRESSED:
            planned = self._reach_addressees(type_name, fields, planned, sources)
        if sealed_sources:
            self.check_sources([self.resolve(type_name, fields, planned.readers), *planned.told], sources)
        return planned

    def check_sources(self, audiences: Sequence[Definition], sources: Sequence[RecordSource]) -> None:
        """Raise HamkorError if these audiences go beyond a sealed source's, and the officer may not share that."""
        for source in sources:
            view = source.view
            if view and (further := self.list_further(audiences, view.opened.list_compartments(source.id))):
                check_may_share(self._session, view, source.id, further)

    def list_shut_out(self, audiences: Sequence[Definition], units: Sequence[str]) -> list[str]:
        """Return those of the units in which nobody is among these audiences."""
        return find_shut_out_units(self._members[0], audiences, units)

    def list_shut_out_readers(self, audiences: Sequence[Definition], present: Sequence[Definition]) -> list[Definition]:
        """Return those in `audiences` who are not all among the `present` ones, in as few audiences as possible."""
        return join_audiences(list_shut_out_readers(self._members[0], audiences, present))

    def name(self, audience: Definition) -> str:
        return compartment_text(self._members[0].held, audience)

    def define(self, units: Sequence[str]) -> Definition:
        """Return the audience that consists of these units. Raises UsageError."""
        with as_usage_error():
            return definition(self._members[1].resolve(units)[0])

    def resolve(self, type_name: str, fields: Mapping[str, Value], readers: Readers) -> Definition:
        """Return the compartment for which a record will be sealed. Raises UsageError if a name is unknown."""
        if isinstance(readers, Definition):
            return readers
        key = type_name, tuple(readers or ()), never_plain(fields), "" if readers else repr(fields.get("handling"))
        if key not in self._audiences:
            directory = self._members[1]
            with self._session.node() as node:
                readers = clarify_readers(self._session, node, directory, readers)
            self._audiences[key] = choose_audience(directory, type_name, fields, readers)
        return self._audiences[key]

    def describe(self, audiences: Sequence[Definition]) -> str:
        """Return the sentence that names everybody in these audiences."""
        return describe_audiences(self._members[0], audiences)

    def is_read_by_node(self, audiences: Sequence[Definition]) -> bool:
        """Return whether the home's node decrypts what is sealed for these audiences."""
        sealed = self._members[0]
        node_key = sealed.node_key
        return node_key is not None and any(is_shown_by_node(sealed.held, node_key, where) for where in audiences)

    @cached_property
    def _members(self) -> tuple[Sealed, Directory]:
        with self._session.node() as node:
            sealed = fetch(self._session.home, node, ())
            return sealed, build_directory(sealed, node, self._session.key[1].public)

    def _follow_source(
        self, type_name: str, fields: Mapping[str, Value], readers: Readers, source: RecordSource, view: DecryptedView
    ) -> PlannedReaders:
        """Return the readers of a record that is made from a sealed one, whose TLP level it may raise."""
        tlp = never_plain(fields)
        is_raised = bool(tlp) and sealed_level(source.mark) not in (tlp, "RED")
        recipients = list_stated_recipients(fields)
        if (is_raised or not tlp) and recipients and (not readers or readers == names(fields.get("to"))):
            readers = recipients
        if not readers:
            planned = self._inherit(source, view)
        elif type_name == "alert" and isinstance(readers, list):
            planned = self._plan_sequel(fields, readers, source, view)
        else:
            return PlannedReaders(readers)
        if isinstance(planned.readers, list) or not (is_raised or recipients):
            return planned
        inherited = [self.resolve(type_name, fields, planned.readers), *planned.told]
        if recipients and not self.list_further(inherited, [self.resolve(type_name, fields, recipients)]):
            return planned
        text = _("TLP {tlp} will not narrow the readers: all who read {id} will read this too.")
        return replace(planned, ignored_limit=Notice(text.format(tlp=tlp, id=source.short), is_alarm=True))

    def _inherit(self, source: RecordSource, view: DecryptedView) -> PlannedReaders:
        """Return a source's present readers. A record must be sealed for a compartment that its writer is in."""
        compartments, key = view.opened.list_compartments(source.id), self._session.key[1].public
        home = next((where for where in compartments if key in compartment(view.sealed.held, where).people), None)
        if home is None:
            hint = translatable(
                "one of its readers can share it; to see who they are: hamkor show {id}", id=source.short
            )
            raise LocalError("you are no longer a reader of {id}", id=source.short, hint=hint)
        further_compartments = tuple(where for where in compartments if where != home)
        text = _("It is sealed for the readers of {id}.").format(id=source.short)
        return PlannedReaders(home, further_compartments, (Notice(text, is_detail=True),))

    def _plan_sequel(
        self, fields: Mapping[str, Value], readers: list[str], source: RecordSource, view: DecryptedView
    ) -> PlannedReaders:
        """Return the readers of an update or cancellation that names them, usually as its addressees.

        Adding an addressee takes no reader away, and in a unit that stays an addressee nobody becomes a reader.
        """
        present, is_asked = view.opened.list_compartments(source.id), self._session.is_answering
        added_units = [unit for unit in readers if unit not in source.addressees]
        if readers == names(fields.get("to")):
            if added_units and {*source.addressees} <= {*readers}:
                planned, shut_out = self._inherit(source, view), self.list_shut_out(present, added_units)
                if not shut_out:
                    return planned
                is_asked = is_asked or self._needs_confirming(self.resolve("alert", fields, readers))
                return PlannedReaders(planned.readers, (*planned.told, self.define(shut_out)), is_widened=is_asked)
            kept_units = (unit for unit in readers if unit in source.addressees)
            kept_readers = [name for unit in kept_units for name in self._name_readers_in(unit, present)]
            readers = [*added_units, *kept_readers] or readers
        audience = self.resolve("alert", fields, readers)
        told = tuple(present[1:]) if audience == present[0] else ()  # whoever was told of the alert gets this too
        left_out = self.list_further(present, [audience, *told])
        if not left_out or fields.get("kind") == "cancel" or source.agency != self._session.key[1].agency:
            return PlannedReaders(readers, told, is_widened=is_asked and bool(told))
        text = _("For those who cannot read the update, the alert ends. That concerns: {readers}")
        left_out_names = ", ".join(map(self.name, left_out))
        return PlannedReaders(readers, told, (Notice(text.format(readers=left_out_names), is_alarm=True),), is_asked)

    def _needs_confirming(self, audience: Definition) -> bool:
        """Return whether the officer has yet to confirm these readers. Raises UsageError if nobody can."""
        if self._session.yes:
            return False
        key = self._session.key[1].public
        with self._session.node() as node:
            sealed = fetch_keys(self._session.home, node, key)
        if sealed.has_written(key, audience.space(sealed.held.network_id)):
            return False
        check_somebody_can_confirm()
        return True

    def _name_readers_in(self, unit: str, audiences: Sequence[Definition]) -> list[str]:
        """Return a unit's name, or its officers among these audiences if the others are not."""
        sealed = self._members[0]
        staff, keys = sealed.postings.careers.list_staff(unit), list_reader_keys(sealed, audiences)
        officers = [f"{officer.agency} {officer.name}" for officer in staff if officer.key in keys]
        return officers if len(officers) < len(staff) else [unit]

    def _reach_addressees(
        self, type_name: str, fields: Mapping[str, Value], planned: PlannedReaders, sources: Sequence[RecordSource]
    ) -> PlannedReaders:
        """Add the new addressees who could not read a record, for a person to confirm. A script is refused."""
        if not (addressees := names(fields.get("to"))):
            return planned
        audience = self.resolve(type_name, fields, planned.readers)
        shut_out = self.list_shut_out([audience, *planned.told], addressees)
        shut_out += find_shut_out_officers(self._members[0], [audience, *planned.told], fields, shut_out)
        kept_units = {unit for source in sources for unit in source.addressees}
        if warned := [unit for unit in shut_out if unit in kept_units]:
            planned = replace(planned, notices=(*planned.notices, cannot_read_notice(warned)))
        new_units = [unit for unit in shut_out if unit not in kept_units]
        if not new_units:
            return planned
        if not self._session.is_answering:
            raise _shut_out_error(new_units, planned.readers, sources)
        text = _("{units} could not read what is addressed to them, so they are added to the readers.")
        notices = (*planned.notices, Notice(text.format(units=", ".join(new_units))))
        if isinstance(planned.readers, list) and audience.owner is None:
            return replace(planned, readers=[*new_units, *planned.readers], notices=notices, is_widened=True)
        return replace(planned, told=(*planned.told, self.define(new_units)), notices=notices, is_widened=True)

    def list_further(self, audiences: Sequence[Definition], present: Sequence[Definition]) -> list[Definition]:
        """Return the parts of these audiences that go beyond the `present` ones. Any other list does: it can grow."""
        further = []
        for audience in (audience for audience in audiences if audience not in present):
            if audience.owner is not None:
                further.append(audience)
                continue
            catalogue = self._members[0].held
            readers = {reader for where in present for reader in members_of(catalogue, where)}
            people = frozenset().union(*map(catalogue.people.of, readers))
            others = [
                reader
                for reader in audience.readers
                if reader not in readers and not frozenset() < catalogue.people.of(reader) <= people
            ]
            if others:
                further.append(definition(others))
        return further


def _shut_out_error(units: Sequence[str], readers: Readers, sources: Sequence[RecordSource]) -> UsageError:
    """Return the refusal for a script, with what it must do first."""
    if isinstance(readers, list) or not sources:
        hint = translatable("add them to the readers: --to {units}", units=",".join(units))
    else:
        hint = translatable("share it first: {command}", command=tell_command(sources[0].id, units))
    return UsageError("{units} cannot read it, so nothing was written", units=", ".join(units), hint=hint)
