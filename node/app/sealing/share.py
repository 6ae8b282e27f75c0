"""Shares sealed records with more readers (SPEC.md 13.8)."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from shlex import quote
from typing import NamedTuple

from keys.entropy import system_entropy
from keys.errors import HamkorError, LocalError, UsageError
from keys.translatable import translatable
from ledger.compartments.audiences import Audiences, draft_grants
from ledger.compartments.encryption import prepare_for_any_writer
from ledger.compartments.lists import members_of
from ledger.compartments.scope import compartment
from ledger.records.sharing_limits import forbids_sharing, sealed_level
from node.api.calls.records import RecordRequest, ShowAnswer, ShowRequest
from node.api.calls.search import SearchMatch
from node.api.calls.states import StatesRequest
from node.api.calls.writing import PrepareRequest
from node.api.request import send
from node.app.core.input_errors import as_usage_error, parse_id_prefix, step_named_error
from node.app.core.interaction import QuestionKind, YesOrNo, can_ask, confirmed, insist, notify
from node.app.core.results import WriteResult
from node.app.core.sealed_signing import sign_drafts
from node.app.core.session import Session
from node.app.reading.sealed import cannot_decrypt_error, note_reading
from node.app.reading.suggestions import no_such
from node.app.sealing.inherited_limits import check_inherited_limits, stays_in_agency, warn_of_mentioned_limits
from node.app.sealing.parse_readers import build_directory
from node.app.sealing.seal import (
    clarify_typed_names,
    confirm_open_list,
    describe_audiences,
    unconfirmed_readers_error,
    warn_of_old_nodes,
)
from node.app.sealing.sealed_writing import share_step_keys
from node.app.sealing.shown_ties import describe_shown_ties
from node.client import Node
from node.client.sealed_access import DecryptedView
from node.client.sealed_threads import complete_threads, fetch_threads, refetch_threads
from node.client.writing import date_for_sealing
from node.requests.core.rows import writer_row
from node.requests.sealed.reader_names import compartment_text
from node.text.formatting import when, who_of
from node.text.i18n import _
from node.text.labels import type_label
from node.text.notices import Notice, notice_of
from node.text.prompter import id_and_name
from node.text.summaries import row_text
from protocol.body import encode_step
from protocol.compartment import Definition, definition
from protocol.entry import EntryId
from protocol.sealed_body import contents


@dataclass(frozen=True, slots=True)
class ShareResult(WriteResult):
    """The outcome of sharing. `notices` has a sentence for each shared record, or says why there is none."""

    records: tuple[EntryId, ...] = ()
    readers: tuple[str, ...] = ()


class SharingWish(NamedTuple):
    """The sealed records that an officer wants to share, and with whom. Nothing about their marks is checked yet."""

    view: DecryptedView
    records: Sequence[EntryId]
    audiences: Sequence[Definition]


def read_wish(session: Session, *, ids: Sequence[str], to: Sequence[str]) -> SharingWish:
    """Find the records and the readers that these words name. Raises HamkorError."""
    owner = session.key[1]
    with session.node() as node:
        send(node, PrepareRequest(key=owner.public, kind="sealed"))  # fails early if the key may not write
        entry_ids = [_find_sealed_entry(node, prefix) for prefix in ids]
        sealed = fetch_threads(session.home, node, owner.public, entry_ids)
        directory = build_directory(sealed, node, owner.public)
        grantees, lists = directory.resolve(clarify_typed_names(session, node, directory, to))
        with as_usage_error():
            audiences = [definition(grantees), *lists] if grantees else lists
        session.guard_memory()
        view = complete_threads(node, sealed.open(session.signer(session.key[0])[0]), entry_ids)
    return SharingWish(view, [_check_shareable(view, entry_id).record for entry_id in entry_ids], audiences)


def share_if_confirmed(session: Session, records: Sequence[EntryId], audiences: Sequence[Definition]) -> ShareResult:
    """Let these audiences read these sealed records, after one confirmation.

    Nothing is signed if the officer may not share one of the records.
    """
    with session.node() as node:
        return _share(session, node, records, audiences, is_agreed=False)


def share_as_agreed(session: Session, records: Sequence[EntryId], audiences: Sequence[Definition]) -> ShareResult:
    """Do what `share_if_confirmed` does, as a part of a write whose readers the officer has been shown."""
    with session.node() as node:
        return _share(session, node, records, audiences, is_agreed=True)


def _share(
    session: Session,
    node: Node,
    entry_ids: Sequence[EntryId],
    audiences: Sequence[Definition],
    *,
    is_agreed: bool,
) -> ShareResult:
    sealed = fetch_threads(session.home, node, session.key[1].public, entry_ids)
    readers = tuple(compartment_text(sealed.held, audience) for audience in audiences)
    session.guard_memory()
    decrypted = complete_threads(node, sealed.open(session.signer(session.key[0])[0]), entry_ids)
    accesses = (_check_shareable(decrypted, entry_id) for entry_id in entry_ids)
    records = {access.record: access for access in accesses}
    pending = {
        audience: [access for access in records.values() if _may_add_reader(decrypted, access, audience)]
        for audience in audiences
    }
    for audience, unshared in pending.items():
        for access in unshared:
            _check_tlp(decrypted, access.record, audience)
            check_inherited_limits(session, decrypted, access.record, [audience])
    if not any(pending.values()):
        return ShareResult(notices=(Notice(_("they can already read it; nothing was written")),), readers=readers)
    for audience, name in zip(audiences, readers, strict=True):
        if not is_agreed and not compartment(sealed.held, audience).people:
            raise UsageError("there is nobody in {readers} now; nothing was written", readers=name)
        warn_of_old_nodes(node, sealed, audience, "grant")
        marks = [decrypted.opened.mark(access.record) for access in pending[audience]]
        if not is_agreed:
            confirm_open_list(session, sealed, audience, marks)
    if not is_agreed and not _confirm_sharing(session, node, decrypted, list(records), audiences):
        return ShareResult(notices=(Notice(_("nothing was signed")),), is_declined=True)
    signed_ids: list[EntryId] = []
    for audience, unshared in pending.items():
        # fetched again, because the question took time
        current = refetch_threads(session.home, node, decrypted, entry_ids)
        signed_ids += _sign_grants(session, node, current, unshared, audience)
    share_step_keys(session, node, decrypted, entry_ids)
    template = _("{id} is shared with {readers}")
    notices = tuple(Notice(template.format(id=record.hex()[:7], readers=", ".join(readers))) for record in records)
    return ShareResult(tuple(signed_ids), notices=notices, records=tuple(records), readers=readers)


def check_may_share(
    session: Session, decrypted: DecryptedView, record: EntryId, audiences: Sequence[Definition]
) -> None:
    """Raise HamkorError unless the officer may show these audiences what a record says. It may be a void one."""
    access = decrypted.courier.audiences(record)
    if access is None:
        raise cannot_decrypt_error(record.hex())
    _check_right_to_share(decrypted, access)
    for audience in audiences:
        _check_tlp(decrypted, record, audience)
    check_inherited_limits(session, decrypted, record, audiences)


def leave_out_red(marks: Mapping[EntryId, str]) -> list[EntryId]:
    """Return the records that one answer may share together. What is for named persons only is not among them."""
    records = [record for record, mark in marks.items() if sealed_level(mark) != "RED"]
    if len(records) < len(marks):
        notify(Notice(_("Records that are marked RED are left out. Share each of them by itself.")))
    return records


def may_share(session: Session, view: DecryptedView, record: EntryId, audience: Definition) -> bool:
    """Return whether `check_may_share` passes. If it does not, say why."""
    try:
        check_may_share(session, view, record, [audience])
    except HamkorError as error:
        notify(notice_of(error))
        return False
    return True


def tell_command(record: EntryId, names: Sequence[str]) -> str:
    """Return the command line that shares a record with these readers."""
    return f"hamkor tell {record.hex()[:10]} --to {quote(','.join(names))}"


def notify_of_sharing(
    session: Session, node: Node, decrypted: DecryptedView, records: Sequence[EntryId], audiences: Sequence[Definition]
) -> list[Notice]:
    """Say who the new readers of these records are, and what they get. Return the warnings of others' limits."""
    risks = []
    notify(Notice(describe_audiences(decrypted.sealed, audiences), is_detail=True))
    for record in records:
        for notice in describe_shown_ties(session, node, decrypted, record):
            notify(notice)
        for warning in warn_of_mentioned_limits(session, decrypted, record, audiences):
            notify(warning)
            risks.append(warning)
        if _leaves_update_behind(decrypted, record):
            text = _("{id} was replaced, and they will not get the update that is in force. Share that one too.")
            notify(Notice(text.format(id=record.hex()[:7]), f"hamkor show {record.hex()[:7]}", is_alarm=True))
    notify(Notice(_("They also get its comments and files, and everything added later. This cannot be undone.")))
    return risks


def _leaves_update_behind(view: DecryptedView, record: EntryId) -> bool:
    """Return whether all alerts that go with a record are replaced. An update may have other readers, or a limit."""
    shared_ids = {view.opened.records.record_of(entry) for entry in view.courier.entries(record, view.ring.public)}
    request = StatesRequest(records=sorted(shared_ids))
    return {row["cause"] for row in request.answer_from(view.desk.look_up(request.as_map()))["rows"]} == {"replaced"}


def name_sealed_record(session: Session, node: Node, decrypted: DecryptedView, record: EntryId) -> str:
    """Return a record's type and summary. The text of a marked one is shown only for a purpose."""
    request = ShowRequest(prefix=record.hex())
    view = request.answer_from(decrypted.desk.look_up(request.as_map()))
    assert view is not None, "the record has just been decrypted"
    about = row_text(view)
    if view["marked"] and session.purpose():
        note_reading(session, node, decrypted, [record], session.command, session.purpose()["why"])
    elif view["marked"]:
        about = name_by_mark(view)
    return " ".join(f"{type_label(view['type'])}: {about}".split())


def name_by_mark(row: SearchMatch | ShowAnswer) -> str:
    """Return what tells a marked record from others without a purpose: its mark, its writer and its time."""
    return f"{row['marked']} ({row['author']['name']}, {when(row['time_ms'])})"


def word_sharing_question(
    session: Session,
    node: Node,
    decrypted: DecryptedView,
    records: Sequence[EntryId],
    audiences: Sequence[Definition],
    no: str = "",
) -> YesOrNo:
    """Return the question that names what is shared, and with whom. `no` is as in `YesOrNo`."""
    readers = ", ".join(compartment_text(decrypted.sealed.held, audience) for audience in audiences)
    if len(records) > 1:
        question = _("Share these records ({count}) with {readers}?").format(count=len(records), readers=readers)
    else:
        name = name_sealed_record(session, node, decrypted, records[0])
        question = _("Share «{record}» with {readers}?").format(record=name, readers=readers)
    return YesOrNo(question, _("Share with {readers}").format(readers=readers), no)


def _find_sealed_entry(node: Node, prefix: str) -> EntryId:
    """Return the id that begins with `prefix`. Raises an error if there is none, or the entry is not sealed."""
    answer = send(node, RecordRequest(prefix=parse_id_prefix(prefix)))
    if answer is None:
        raise no_such(node, parse_id_prefix(prefix))
    if "record" in answer:
        raise UsageError("{id} is unencrypted: every agency can already read it", id=prefix)
    return EntryId(bytes.fromhex(answer["sealed"]))


def _check_shareable(decrypted: DecryptedView, entry_id: EntryId) -> Audiences:
    """Check that the officer may share a record, and return who reads it now."""
    records = decrypted.opened.records
    if entry_id not in records.items:
        raise cannot_decrypt_error(entry_id.hex())
    record = records.record_of(entry_id)
    if record != entry_id and record in records.items:
        raise step_named_error(entry_id.hex()[:7], record)
    access, short_id = decrypted.courier.audiences(record), record.hex()[:7]
    if access is None or not records.thread(record):
        raise UsageError("{id} is not a valid sealed record, so it cannot be shared", id=short_id)
    _check_right_to_share(decrypted, access)
    return access


def _check_right_to_share(decrypted: DecryptedView, access: Audiences) -> None:
    """Check that the officer is a reader of a record, and that neither its agency nor its handling code forbids it."""
    people, key, record = decrypted.sealed.held.people, decrypted.ring.public, access.record
    short_id = record.hex()[:7]
    if decrypted.opened.records.is_withdrawn(people.authority, record):
        raise UsageError("{id} was retracted by its agency, so it cannot be shared", id=short_id)
    if not access.admits(key):
        hint = translatable("one of its readers can share it; to see who they are: hamkor show {id}", id=short_id)
        raise LocalError("you are no longer a reader of {id}", id=short_id, hint=hint)
    if decrypted.courier.restricted_to(record) not in (None, people.agency(key)):
        raise _refusal(decrypted, record)


def _check_tlp(decrypted: DecryptedView, record: EntryId, audience: Definition) -> None:
    """Raise LocalError if the TLP level of another agency's record forbids sharing it with `audience`.

    RED goes to nobody. AMBER+STRICT goes only to readers of the officer's own agency, and to no list, because a list
    can gain other readers later. The alerts that update or cancel an alert go with it, so their levels count too.
    """
    records, people = decrypted.opened.records, decrypted.sealed.held.people
    agency = people.agency(decrypted.ring.public)
    for shared in sorted(records.with_sequels(record), key=lambda shared: shared != record):
        if people.agency(records.items[shared].entry.key) == agency:
            continue
        level = sealed_level(decrypted.opened.mark(shared))
        if forbids_sharing(level, stays_in_agency=stays_in_agency(decrypted, audience)):
            raise _refusal(decrypted, shared, within_agency=level != "RED")


def _refusal(decrypted: DecryptedView, record: EntryId, *, within_agency: bool = False) -> LocalError:
    """Return the error that only a record's own agency may share it; with `within_agency`, beyond the officer's."""
    author = writer_row(decrypted.opened.ledger, decrypted.opened.records.items[record].entry.key, record)
    short_id, mark, agency = record.hex()[:7], decrypted.opened.mark(record), author["agency"]
    hint = translatable("Ask {name}: hamkor comment {id}", name=who_of({"author": author}), id=short_id)
    if within_agency:
        return LocalError(
            "{id} is marked {mark}: only {agency} may share it with a list, or outside your agency.",
            hint=hint,
            id=short_id,
            mark=mark,
            agency=agency,
        )
    return LocalError(
        "{id} is marked {mark}: only {agency} may share it.", hint=hint, id=short_id, mark=mark, agency=agency
    )


def _may_add_reader(decrypted: DecryptedView, access: Audiences, audience: Definition) -> bool:
    """Return whether sharing a record with `audience` could add a reader, now or when a list changes.

    An earlier sharing is repeated only if its readers still lack a key.
    """
    if (space := audience.space(access.catalogue.network_id)) in access.tells:
        return bool(access.owed(space, decrypted.courier.entries(access.record, decrypted.ring.public)))
    if access.home.owner is None and audience.owner is None:  # neither is a list, so neither can change
        return not set(members_of(access.catalogue, audience)) <= set(access.home.readers)
    return audience != access.home


def _confirm_sharing(
    session: Session, node: Node, decrypted: DecryptedView, records: Sequence[EntryId], audiences: Sequence[Definition]
) -> bool:
    """Show the records and their new readers, and return whether the person agrees."""
    for record in records if len(records) > 1 or not session.is_answering else ():
        notify(Notice(id_and_name(record.hex()[:7], name_sealed_record(session, node, decrypted, record))))
    limits = notify_of_sharing(session, node, decrypted, records, audiences)
    question = word_sharing_question(session, node, decrypted, records, audiences)
    if limits:
        warning = Notice(_("Another agency has limited who may learn of this."), is_alarm=True)
        insist(session, QuestionKind.WIDER_READERS, warning, question)
        return True
    if not session.yes and not can_ask():
        raise unconfirmed_readers_error()
    return confirmed(yes=session.yes, question=question)


def _sign_grants(
    session: Session, node: Node, decrypted: DecryptedView, records: Sequence[Audiences], audience: Definition
) -> list[EntryId]:
    """Sign, for each record, a step that informs its present readers and a grant that gives the new ones its keys."""
    if not records:
        return []
    catalogue, courier = decrypted.sealed.held, decrypted.courier
    compartments = dict.fromkeys([audience, *(access.home for access in records)])
    pens = {
        readers: prepare_for_any_writer(catalogue, decrypted.ring, readers, system_entropy) for readers in compartments
    }
    drafts = [draft for pen in pens.values() for draft in pen.drafts]
    names = compartment_text(catalogue, audience)
    steps = [("step", encode_step(access.record, "tell", {"readers": names}), (access.record,)) for access in records]
    for access, (kind, body, refs) in zip(records, date_for_sealing(node, decrypted.ring.public, steps), strict=True):
        _check_shareable(decrypted, access.record)
        _check_tlp(decrypted, access.record, audience)
        drafts.append(pens[access.home].seal(contents(kind, refs, body)))
        keys = courier.keys(courier.entries(access.record, decrypted.ring.public))
        drafts += draft_grants(pens[audience], access.record, keys)
    return sign_drafts(session, node, drafts)
