"""Reading sealed entries with the officer's own key, in this process (`node/client/sealed_access.py`)."""

import os
from collections.abc import Collection, Iterable, Mapping, Sequence
from pathlib import Path
from typing import cast

from keys.entropy import system_entropy
from keys.errors import HamkorError, LocalError, PassphraseError
from keys.keyfile import load_key_file, read_owner
from keys.locked_memory import close_to_others
from keys.translatable import told
from ledger.compartments.catalogue import Catalogue
from ledger.compartments.encryption import NoWriterError, prepare, prepare_any
from ledger.compartments.key_repair import Draft as SpacedDraft
from ledger.compartments.lists import members_of
from ledger.compartments.ring import Ring
from node.api.calls.sealed import UnreadForRequest
from node.api.masking import entry_id_of, hide_or_collect, take_counted
from node.api.request import send
from node.api.signed_reading import check_purpose
from node.app.core.input_errors import misuse
from node.app.core.interaction import can_ask, current_prompter, notify
from node.app.core.passphrase import ask_passphrase, try_passphrases
from node.app.core.session import Session
from node.app.reading.purpose import same_in_plain
from node.client import Node
from node.client.sealed_access import Mine, Sealed, fetch
from node.requests.sealed.merge import question, sealed_subject
from node.requests.views.reader_names import compartment_text, list_text, names_of, reader_text
from node.requests.views.same_event import read_same
from node.system.accounts import account_name
from node.text.i18n import _
from node.text.notices import Notice, notice_of
from protocol.body import Consultation, encode_consultation, parse_record, parse_step
from protocol.codec import Value
from protocol.compartment import Definition, Grantee, Space, list_name
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.limits import CONSULTED_MAX
from protocol.sealed_body import contents


def open_mine(session: Session, sealed: Sealed, only: EntryId | None = None) -> Mine | None:
    """Open the entries with the officer's key. None, without a prompt, if there is no key or nothing is for it.

    only: the entry that is wanted.
    """
    path = session.own_key()
    if path is None or (only is None and session.key_option is None and not path.exists()):
        return None
    owner = read_owner(path)
    here = sealed.for_key(owner.public) if owner.rank == "officer" else []
    if not here or (only is not None and all(item.entry.id != only for item in here)):
        return None
    if session.open_signer(path) is None:
        if not session.memory.asks_to_open:
            return None
        if session.passphrase_fd is None and not current_prompter().can_ask_passphrase():
            text = _("sealed entries for {name}: {count}").format(name=owner.name, count=len(here))
            notify(Notice(text, _("to read them, give the passphrase with --passphrase-fd N")))
            return None
        if only is None and not unlock_if_wanted(session, path, owner.name):
            return None
    close_to_others()  # from here on this process has plain text of it
    return sealed.open(session.signer(path)[0])


def unlock_if_wanted(session: Session, path: Path, name: str) -> bool:
    """Open the key for a list. Without it, also after wrong passphrases, the person still gets what is in plain."""

    def prompt() -> bytes:
        words = ask_passphrase(_("Passphrase of {name} (Enter: go on without sealed records): ").format(name=name))
        if not words:
            raise EOFError
        return words

    if session.passphrase_fd is not None:
        if words := session.passphrase(name):
            session.memory.unlocked[path] = load_key_file(path, words)
        return bool(words)
    try:
        session.memory.unlocked[path] = try_passphrases(path, prompt)
    except (EOFError, PassphraseError):
        notify(Notice(_("What is sealed for you was not opened, and is missing from this answer.")))
        return False
    return True


def help_newcomers(session: Session, node: Node, mine: Mine | None) -> None:
    """Give missing keys to other readers, such as a newly certified colleague. A failure does not stop the reading."""
    path = session.own_key()
    if mine is None or path is None or session.home.past is not None:
        return
    try:
        sign_drafts(session, node, mine.help_others(system_entropy))
    except HamkorError as error:
        reason = notice_of(error)
        text = _("others lack keys to read this, and could not be given them: {why}")
        notify(Notice(text.format(why=reason.text), reason.advice))


def hand_on_steps(session: Session, node: Node, ring: Ring) -> None:
    """Give the keys of what was just written to all who were told its record. Other readers make up for a failure."""
    help_newcomers(session, node, Mine(fetch(session.home, node), ring))


def sign_drafts(session: Session, node: Node, drafts: Sequence[SpacedDraft]) -> list[EntryId]:
    """Sign entries of compartments with the officer's key, in this order; returns their ids once they are durable."""
    path = session.own_key()
    assert path is not None, "whoever writes has named a key"
    kind = "sealed" if any(one.kind == "sealed" for one in drafts) else "keys"
    entries = [(one.kind, one.body, ()) for one in drafts]
    return session.sign(node, session.signer(path)[0], path, kind, entries, spaces=[one.space for one in drafts])


# -- answers ------------------------------------------------------------------------------------------


def with_mine(session: Session, node: Node, request: Mapping[str, Value], answer: Value) -> Value:
    """Return the node's answer together with the records that only the officer's key decrypts."""
    return join_own_records(session, node, request, answer)[0]


def join_own_records(
    session: Session, node: Node, request: Mapping[str, Value], answer: Value
) -> tuple[Value, frozenset[bytes] | None]:
    """Decrypt the officer's own records in this process and add them to the node's answer.

    Returns the joined answer, and the ids of the entries in it that the officer's key decrypted (None if that key was
    not used). Marked records among them are hidden, or their reading is logged before this returns.
    """
    sealed_question = question(request, answer)
    if sealed_question is None:
        return answer, None
    mine = _open_own(session, node, sealed_subject(sealed_question))
    if mine is None:
        return answer, None
    joined_answer = mine.joined(
        request, answer, sealed_question, lambda ids, _: read_same(same_in_plain(session, node, request, ids))
    )
    own_rows = mine.own_rows(request, joined_answer)
    own_entries = frozenset(map(entry_id_of, own_rows))
    note_or_hide(session, node, mine, request, [row for row in own_rows if not row.get("masked")])
    if counted := take_counted(joined_answer):
        note_reading(session, node, mine, counted, str(request["command"]), str(request["why"]))
    return joined_answer, own_entries


def note_or_hide(
    session: Session, node: Node, mine: Mine, request: Mapping[str, Value], rows: Iterable[dict[str, Value]]
) -> None:
    """Log the reading of marked rows that the officer's key decrypted, or hide them if there is no purpose."""
    if records := hide_or_collect(request, rows):
        note_reading(session, node, mine, records, str(request["command"]), str(request["why"]))


def _open_own(session: Session, node: Node, only: EntryId | None) -> Mine | None:
    """The entries that only the officer's key opens, cached for the command; None if none, or it stays locked."""
    cache = session.memory.opened
    if only in cache:
        return cache[only]
    cache[only] = None
    path = session.own_key()
    if path is None or not (path.exists() or session.key_option is not None):
        return None
    owner = read_owner(path)
    arrivals = send(node, UnreadForRequest(key=owner.public))["arrivals"] if owner.rank == "officer" else []
    if not arrivals:
        return None
    mine = open_mine(session, fetch(session.home, node, arrivals), only)
    if mine is not None:
        if only is not None and only not in mine.opened.records.items and mine.reads(only):
            text = _("you may read this, but its key has not arrived. It comes when another reader's program is online")
            notify(Notice(text))
        help_newcomers(session, node, mine)
        cache[only] = mine
    return cache[only]


def sealed_target(session: Session, node: Node, known: str) -> tuple[Value, Mine, Definition]:
    """The answer to "record" for a sealed record, with its opened entries and its readers. Raises LocalError."""
    sealed = fetch(session.home, node)
    mine = open_mine(session, sealed, EntryId(bytes.fromhex(known)))
    found = mine.desk.look_up({"op": "record", "prefix": known}) if mine is not None else None
    if mine is None or not isinstance(found, dict):
        raise closed(known)
    audiences = mine.courier.audiences(EntryId(cast("bytes", found["record"])))
    if audiences is not None and can_ask():
        names = ", ".join(
            compartment_text(sealed.held, one)
            for one in (audiences.home, *(sealed.held.definitions[space] for space in audiences.tells))
        )
        notify(Notice(_("{id} and what you add to it are sealed for: {readers}").format(id=known[:7], readers=names)))
    space = next(item.entry.space for item in sealed.entries if item.entry.id == found["record"])
    return found, mine, sealed.held.definitions[Space(space or b"")]


def closed(known: str) -> LocalError:
    """The error for a sealed entry that the given key, if any, cannot open."""
    return LocalError(
        "{id} is sealed, and only its readers can open it, each with their own key",
        hint=told("give it with --key; to see who they are: hamkor show {id}", id=known[:10]),
        id=known[:10],
    )


# -- who reads ----------------------------------------------------------------------------------------


def told_readers(sealed: Sealed, definition: Definition) -> str:
    """All readers, and the people behind each, in one line."""
    readers = grantees_text(sealed.held, members_of(sealed.held, definition))
    if not list_name(definition):
        return readers
    text = _("{readers}; and whoever is put on the list {name} later")
    return text.format(readers=readers, name=list_text(sealed.held.people, definition))


def grantees_text(held: Catalogue, grantees: Iterable[Grantee]) -> str:
    """The same of any readers. A person's keys are listed unless there is exactly one."""
    parts = []
    for reader in set(grantees):
        text, names = reader_text(held.people, reader), names_of(held, reader)
        parts.append(text if names == [reader.name] else f"{text} ({', '.join(names) or '-'})")
    return "; ".join(sorted(parts))


def seal(session: Session, node: Node, mine: Mine, where: Definition, drafts: Sequence[Draft]) -> list[EntryId]:
    """Seal entries for the readers of a compartment, sign them and hand them in; returns their ids."""
    held = mine.sealed.held
    records = {parse_step(body).record for kind, body, _refs in drafts if kind == "step"}
    shared = records & held.handed.keys()
    is_guest = bool(shared) and all(map(mine.courier.admits, records))
    ids = _seal(session, node, mine, where, drafts, is_guest=is_guest)
    if shared or (
        held.handed and any(kind == "record" and parse_record(body).type == "alert" for kind, body, _refs in drafts)
    ):
        hand_on_steps(session, node, mine.ring)
    return ids


def _seal(
    session: Session, node: Node, mine: Mine, where: Definition, drafts: Sequence[Draft], *, is_guest: bool
) -> list[EntryId]:
    try:
        pen = (prepare_any if is_guest else prepare)(mine.sealed.held, mine.ring, where, system_entropy)
    except NoWriterError:
        raise LocalError("you are not among its readers, so you cannot write to it") from None
    sealed = [pen.seal(contents(kind, refs, body)) for kind, body, refs in drafts]
    return sign_drafts(session, node, [*pen.drafts, *sealed])[len(pen.drafts) :]


def note_reading(
    session: Session, node: Node, mine: Mine, records: Collection[EntryId], command: str, why: str
) -> None:
    """Log the officer's reading of marked sealed records, sealed for the same readers.

    Durable when this returns. It is the officer's own entry, so it is signed.
    """
    check_purpose(why)
    spaces: dict[Space, list[EntryId]] = {}
    for item in mine.sealed.entries:
        if item.entry.id in records:
            spaces.setdefault(Space(item.entry.space or b""), []).append(item.entry.id)
    for space, ids in spaces.items():
        bodies = []
        for at in range(0, len(ids), CONSULTED_MAX):
            part = tuple(sorted(ids[at : at + CONSULTED_MAX]))
            read = Consultation(part, command, mine.ring.public, account_name(os.getuid()), why)
            with misuse():
                bodies.append(encode_consultation(read))
        drafts: list[Draft] = [("consultation", body, ()) for body in bodies]
        _seal(session, node, mine, mine.sealed.held.definitions[space], drafts, is_guest=True)  # or a former reader
