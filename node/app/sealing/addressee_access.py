"""Checks that whoever a sealed record is addressed to can read it, and offers to share it with those who cannot."""

from collections.abc import Container, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING

from keys.errors import HamkorError, UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.compartments.scope import compartment
from ledger.records.called import list_meant_officers
from ledger.search.language.folding import fold
from node.app.core.input_errors import as_usage_error
from node.app.core.interaction import QuestionKind, accepts, insist, notify
from node.app.core.session import Session
from node.app.sealing.parse_readers import build_directory
from node.app.sealing.share import check_may_share, notify_of_sharing, tell_command, word_sharing_question
from node.client.sealed_access import DecryptedView, Sealed
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.codec import Value
from protocol.compartment import Definition, definition
from protocol.entry import EntryId

if TYPE_CHECKING:
    from ledger.authority.evaluate import Standing


def find_shut_out_units(sealed: Sealed, audiences: Iterable[Definition], units: Iterable[str]) -> list[str]:
    """Return those of the units in which nobody who could respond is among these audiences."""
    readers, careers = list_reader_keys(sealed, audiences), sealed.postings.careers
    return [unit for unit in units if _are_shut_out(careers.list_staff(unit), readers)]


def find_shut_out_officers(
    sealed: Sealed, audiences: Iterable[Definition], request: Mapping[str, Value], added_units: Container[str]
) -> list[str]:
    """Return the names under which to share a request, if none of the officers for whom it is meant can read it.

    `added_units` will be among its readers anyway.
    """
    meant = list_meant_officers(sealed.postings.careers, request, fold)
    if any(officer.unit in added_units for officer in meant):
        return []
    if not _are_shut_out(meant, list_reader_keys(sealed, audiences)):
        return []
    return sorted({f"{officer.agency} {officer.name}" for officer in meant})


def list_shut_out_readers(
    sealed: Sealed, audiences: Iterable[Definition], present: Iterable[Definition]
) -> list[Definition]:
    """Return each agency, unit, person or list in `audiences` that has somebody who is not among the `present` ones."""
    readers = list_reader_keys(sealed, present)
    parts: list[Definition] = []
    for audience in audiences:
        parts += [audience] if audience.owner is not None else [definition([reader]) for reader in audience.readers]
    return [part for part in dict.fromkeys(parts) if not list_reader_keys(sealed, [part]) <= readers]


def join_audiences(audiences: Sequence[Definition]) -> list[Definition]:
    """Return the same readers in as few audiences as possible. A list cannot be joined with others."""
    readers = [*dict.fromkeys(reader for where in audiences if where.owner is None for reader in where.readers)]
    lists = [where for where in audiences if where.owner is not None]
    with as_usage_error():
        return [definition(readers), *lists] if readers else lists


def can_any_read(view: DecryptedView, record: EntryId, people: "Sequence[Standing]") -> bool:
    """Return whether one of these people is a reader of a decrypted record."""
    return not _are_shut_out(people, list_reader_keys(view.sealed, view.opened.list_compartments(record)))


def cannot_read_notice(names: Iterable[str]) -> Notice:
    return Notice(_("{units} cannot read it.").format(units=", ".join(names)), is_alarm=True, kind="cannot_read")


def offer_to_share(session: Session, view: DecryptedView, record: EntryId, names: Sequence[str]) -> Definition:
    """Return the audience of these names, once the person has agreed to share a record with them. Nothing is signed.

    Raises UsageError for a script, if the person declines, or if they may not share the record.
    """
    audience = define_audience(session, view, names)
    hint = translatable("share it first: {command}", command=tell_command(record, names))
    try:
        check_may_share(session, view, record, [audience])
    except HamkorError as error:
        notify(notice_of(error))
        hint = translatable("somebody who may share it must first run: {command}", command=tell_command(record, names))
    else:
        if session.is_answering:
            question = _describe_sharing(session, view, record, audience)
            insist(session, QuestionKind.OFFER, cannot_read_notice(names), question)
            return audience
    raise UsageError("{units} cannot read it, so nothing was written", units=", ".join(names), hint=hint)


def define_audience(session: Session, view: DecryptedView, names: Sequence[str]) -> Definition:
    """Return the audience that consists of these units or officers. Raises UsageError."""
    with session.node() as node, as_usage_error():
        return definition(build_directory(view.sealed, node, view.ring.public).resolve(names)[0])


def ask_to_share(session: Session, view: DecryptedView, record: EntryId, audience: Definition) -> bool:
    """Show what an audience would get, and return whether the person agrees. The action goes on either way."""
    question = _describe_sharing(session, view, record, audience, _("Go on without sharing"))
    return accepts(session, QuestionKind.OFFER, question)


def _describe_sharing(
    session: Session, view: DecryptedView, record: EntryId, audience: Definition, no: str = ""
) -> str:
    """Show what an audience would get, and return the question. `no` is as in `YesOrNo`."""
    with session.node() as node:
        notify_of_sharing(session, node, view, [record], [audience])
        return word_sharing_question(session, node, view, [record], [audience], no)


def list_reader_keys(sealed: Sealed, audiences: Iterable[Definition]) -> set[PublicKey]:
    return {key for audience in audiences for key in compartment(sealed.held, audience).people}


def _are_shut_out(people: "Sequence[Standing]", readers: set[PublicKey]) -> bool:
    return bool(people) and readers.isdisjoint(person.key for person in people)
