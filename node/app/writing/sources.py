"""Finds the records that a change refers to: those that a new record is made from, and any other that it names."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from keys.errors import UsageError
from ledger.records.field_values import names
from node.api.calls.records import HistoryRequest, RecordAnswer, RecordRequest, ShowRequest
from node.api.request import as_value, send
from node.api.source_ids import list_source_ids, list_source_ids_ever
from node.app.core.session import Session
from node.app.reading.purpose import send_signed, to_write
from node.app.writing.change import RecordChange
from node.app.writing.target import Target
from protocol.codec import Value
from protocol.entry import EntryId
lazy from node.app.reading.sealed import cannot_decrypt_error, decrypt_thread

if TYPE_CHECKING:
    from node.client.sealed_access import DecryptedView
    from protocol.compartment import Definition


@dataclass(frozen=True, slots=True)
class RecordSource:
    """A record from which another is made. If it is sealed, `view` has it decrypted."""

    id: EntryId
    agency: str
    mark: str
    addressees: tuple[str, ...]
    view: "DecryptedView | None" = None
    type: str = ""  # unknown if it is void

    @property
    def short(self) -> str:
        return self.id.hex()[:7]

    @property
    def audiences(self) -> "list[Definition]":
        """Those for whom it is sealed or with whom it was shared since; empty if it is plain."""
        return [*self.view.opened.list_compartments(self.id)] if self.view else []


class RecordFinder:
    """Looks up the ids of one command, each only once. It logs no reading, since it returns no marked content."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._answers: dict[str, RecordSource | EntryId | None] = {}
        self._views: dict[EntryId, DecryptedView | None] = {}

    def remember(self, changes: Iterable[RecordChange]) -> None:
        """Take note of the plain records that these changes are written on, which the command has loaded anyway."""
        loaded = (change.target for change in changes if change.target and change.target.type)  # an import may skip it
        for target in (target for target in loaded if target.mine is None):
            source = RecordSource(target.record, target.agency, target.marked, tuple(target.to), type=target.type)
            self._answers |= dict.fromkeys((target.record.hex(), target.named, *target.proposals), source)

    def find_sealed(self, prefix: str) -> EntryId | None:
        """Return the id of the sealed entry that begins with `prefix`, or None if there is none."""
        answer = self._look_up(prefix)
        return answer if isinstance(answer, bytes) else None

    def decrypt(self, entry_id: EntryId) -> "DecryptedView | None":
        """Return a view that has a sealed entry with its record, or None if the officer cannot read it."""
        if entry_id not in self._views:
            self._session.memory.purpose_use.is_about_sealed = True
            with self._session.node() as node:
                view = decrypt_thread(self._session, node, entry_id)
            self._views[entry_id] = view if view is not None and entry_id in view.opened.records.items else None
        return self._views[entry_id]

    def find_source(self, prefix: str) -> RecordSource | None:
        """Return the record with this id, or None if no record that counts has it.

        Raises LocalError if it is sealed for others.
        """
        answer = self._look_up(prefix)
        if isinstance(answer, bytes):
            return self._describe_sealed(answer)
        return answer

    def find_readable(self, prefix: str) -> RecordSource | None:
        """Do `find_source`, but return None for a record that is sealed for others."""
        sealed_id = self.find_sealed(prefix)
        return None if sealed_id and self.decrypt(sealed_id) is None else self.find_source(prefix)

    def list_sources(self, ids: Iterable[str]) -> list[RecordSource]:
        """Do `find_source` for each id, and leave out those that no record has."""
        return [source for source in map(self.find_source, dict.fromkeys(ids)) if source is not None]

    def list_all_sources(self, target: Target, after: Mapping[str, Value]) -> list[RecordSource]:
        """Return every source that a record has had, and those of its fields `after` a correction.

        Unlike the other look-ups, this reads the record. Raises LocalError if a source is sealed for others.
        """
        request = HistoryRequest(prefix=target.record.hex())
        if target.mine is not None:
            answer = request.answer_from(target.mine.desk.look_up(request.as_map()))
        else:
            with self._session.node() as node:
                answer = send_signed(self._session, node, request.with_purpose(to_write(self._session)))
        steps = answer["history"] if answer is not None and "history" in answer else []
        return self.list_sources([*list_source_ids_ever(target.type, steps), *list_source_ids(target.type, after)])

    def _describe_sealed(self, entry_id: EntryId) -> RecordSource:
        view = self.decrypt(entry_id)
        if view is None:
            raise cannot_decrypt_error(entry_id.hex())
        record = view.opened.records.record_of(entry_id)
        if view.opened.records.thread(record):
            request = RecordRequest(prefix=record.hex(), merge_proposal=False)
            answer = request.answer_from(view.desk.look_up(request.as_map()))
            if answer is not None and "record" in answer:
                return _to_source(answer, view)
        # The record is void, so no index has it.
        author = view.sealed.held.people.authority.of(view.opened.records.items[entry_id].entry.key)
        return RecordSource(record, author.agency if author else "", view.opened.mark(record), (), view)

    def _look_up(self, prefix: str) -> RecordSource | EntryId | None:
        """Return a plain record, the whole id of a sealed entry, or None for anything else."""
        if prefix not in self._answers:
            try:
                answer = send(self._session, RecordRequest(prefix=prefix, merge_proposal=False))
            except UsageError:
                self._answers[prefix] = self._find_erased_sealed(prefix)
            else:
                if answer is None or "record" in answer:
                    self._answers[prefix] = None if answer is None else _to_source(answer)
                else:
                    self._answers[prefix] = EntryId(bytes.fromhex(answer["sealed"]))
        return self._answers[prefix]

    def _find_erased_sealed(self, prefix: str) -> EntryId | None:
        """Return the id of a sealed entry whose text is closed or erased. A tie to it is still a secret."""
        try:
            entry = send(self._session, ShowRequest(prefix=prefix))
        except UsageError:  # several ids begin like this, so it names none of them
            return None
        return EntryId(bytes.fromhex(entry["id"])) if entry is not None and entry["kind"] == "sealed" else None


def _to_source(answer: RecordAnswer, view: "DecryptedView | None" = None) -> RecordSource:
    addressees = tuple(names(as_value(answer.get("to"))))
    return RecordSource(EntryId(answer["record"]), answer["agency"], answer["marked"], addressees, view, answer["type"])
