"""Writes sealed records: those with named readers, and those marked TLP RED or AMBER+STRICT (SPEC.md 13).

This process encrypts and signs them, so the node sees no plain text. The readers are derived from the node's entries.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from keys.errors import LocalError, UsageError
from keys.signing import PublicKey
from keys.translatable import translatable
from ledger.compartments.scope import compartment
from ledger.records.sharing_limits import sealed_level
from node.api.calls.members import CannotRequest
from node.api.calls.writing import PrepareRequest
from node.api.request import send
from node.app.core.interaction import QuestionKind, can_ask, confirmed, insist, notify
from node.app.core.plain_text_rules import Readers, list_stated_recipients, never_plain
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.hits.auto_watch import SealedRecord, keep_record_targets, settle_watch
from node.app.sealing.parse_readers import Directory, build_directory
from node.app.sealing.reader_text import describe_readers
from node.app.sealing.sealed_writing import seal
from node.client import Node
from node.client.sealed_access import Sealed, fetch_keys
from node.requests.sealed.reader_names import list_text, reader_text
from node.text.i18n import _
from node.text.notices import Notice
from node.text.prompter import current_prompter
from protocol.codec import Value
from protocol.compartment import Definition, Grantee, definition
from protocol.frame import Draft
lazy from node.app.sealing.resolve_readers import clarify_names

_TYPES_FOR_OTHERS: Final = frozenset({"alert", "evidence", "operation", "rfi", "sop"})  # they need named readers


def confirm_sealing(
    session: Session,
    type_name: str,
    records: Sequence[Mapping[str, Value]],
    *,
    readers: Readers = None,
    told: Sequence[Definition] = (),
) -> bool:
    """Have the readers of new records confirmed, and return whether their targets are to be watched.

    `told` are the audiences with which the caller will share them. Raises UsageError.
    """
    signer = session.key[1]
    with session.node() as node:
        send(node, PrepareRequest(key=signer.public, kind="sealed"))  # fails early if the key may not write
        sealed = fetch_keys(session.home, node, signer.public)
        for audience, indexes in _group_by_audience(session, node, sealed, type_name, records, readers).items():
            warn_of_old_nodes(node, sealed, audience, "sealed")
            confirm_open_list(session, sealed, audience, [never_plain(records[index]) for index in indexes])
            _confirm_audience(session, sealed, [audience, *told], signer.public, readers)
        # An update starts no watch: that of its alert may be a silent one, which an ordinary one would give away.
        is_follow_up = type_name == "alert" and isinstance(readers, Definition)
        return not is_follow_up and settle_watch(session, node, type_name, records)


def _group_by_audience(
    session: Session,
    node: Node,
    sealed: Sealed,
    type_name: str,
    records: Sequence[Mapping[str, Value]],
    readers: Readers,
) -> dict[Definition, list[int]]:
    """Return the indexes of the records for each audience."""
    directory = build_directory(sealed, node, session.key[1].public)
    readers = clarify_readers(session, node, directory, readers)
    groups: dict[Definition, list[int]] = {}
    for index, fields in enumerate(records):
        groups.setdefault(choose_audience(directory, type_name, fields, readers), []).append(index)
    return groups


def write_sealed(
    session: Session,
    type_name: str,
    records: Sequence[tuple[Mapping[str, Value], Draft]],
    *,
    readers: Readers = None,
    is_watched: bool = False,
) -> WriteResult:
    """Write new records, given as (fields, draft), once `confirm_sealing` has returned.

    Each is sealed for `readers`, or else as its handling says.
    """
    signer, _owner = session.signer(session.key[0], signs="sealed")
    with session.node() as node:
        sealed = fetch_keys(session.home, node, signer.public)
        groups = _group_by_audience(session, node, sealed, type_name, [fields for fields, _draft in records], readers)
        addressees = {place for audience in groups if can_ask() for place in _other_places(session, sealed, audience)}
        written: dict[int, SealedRecord] = {}
        for audience, indexes in groups.items():
            entry_ids = seal(session, node, sealed.open(signer), audience, [records[index][1] for index in indexes])
            for index, entry_id in zip(indexes, entry_ids, strict=True):
                written[index] = SealedRecord(entry_id, audience, records[index][0])
            if len(groups) > 1:
                sealed = fetch_keys(session.home, node, signer.public)  # now with the keys that were just made
        notices = keep_record_targets(session, node, type_name, [*written.values()]) if is_watched else []
    ids = tuple(written[index].id for index in range(len(records)))
    return WriteResult(ids, frozenset(addressees), tuple(notices))


def describe_audiences(sealed: Sealed, audiences: Sequence[Definition]) -> str:
    """Return the sentence that names everybody in these audiences, for the writer to confirm."""
    readers = "; ".join(describe_readers(sealed, audience) for audience in audiences)
    return _("who will be able to read it: {readers}").format(readers=readers)


def warn_of_old_nodes(node: Node, sealed: Sealed, audience: Definition, capability: str) -> None:
    """Tell the person which nodes of these readers run a program that lacks a capability (SPEC.md 4.5)."""
    old_nodes = send(node, CannotRequest(can=capability, keys=[*compartment(sealed.held, audience).people]))
    if names := ", ".join(f"{row['name']} ({row['agency']}, {row['program']})" for row in old_nodes):
        notify(Notice(_("these nodes cannot read it until they are upgraded: {names}").format(names=names)))


def confirm_open_list(session: Session, sealed: Sealed, audience: Definition, marks: Iterable[str]) -> None:
    """Ask before records that must not be shared further go to a reader list, because a list can gain readers.

    `marks` are those of the records. Raises UsageError.
    """
    tlp = sealed_level(" ".join(marks))
    if not tlp or audience.owner is None:
        return
    text = _(
        "TLP {tlp} is not enforced on a reader list: any officer of the agency that owns {list} can add readers, "
        "who can then read this too."
    )
    warning = Notice(text.format(tlp=tlp, list=list_text(sealed.held.people, audience)), is_alarm=True)
    insist(session, QuestionKind.WIDER_READERS, warning, _("Sign this?"))


def unconfirmed_readers_error() -> UsageError:
    """Return the error for a script that gives new readers access without having confirmed them."""
    return UsageError(
        "nothing was written: these readers must be confirmed once",
        hint=translatable("confirm them at a terminal, or add --yes"),
    )


def check_somebody_can_confirm() -> None:
    """Raise that error for a script. Whoever can type a passphrase can answer, even if messages are redirected."""
    if not (can_ask() or current_prompter().can_ask_passphrase()):
        raise unconfirmed_readers_error()


def clarify_readers(session: Session, node: Node, directory: Directory, readers: Readers) -> Readers:
    return clarify_typed_names(session, node, directory, readers) if isinstance(readers, list) else readers


def clarify_typed_names(session: Session, node: Node, directory: Directory, readers: Sequence[str]) -> list[str]:
    """If a person is there, accept readers as people say them, such as "customs", and ask about unclear ones."""
    if not session.is_answering:
        return [*readers]
    return [name for typed in readers for name in clarify_names(session, node, directory, typed)]


def choose_audience(directory: Directory, type_name: str, fields: Mapping[str, Value], readers: Readers) -> Definition:
    """Return the compartment that a record is sealed for: one list, or the named readers and the writer's circle.

    Under TLP RED the writer takes the place of their circle. Without names, AMBER+STRICT means the writer's agency.
    """
    if isinstance(readers, Definition):
        return readers
    people, key = directory.people, directory.key
    standing, agency, circles = people.authority.of(key), people.agency(key), people.circles(key)
    if standing is None or agency is None or not circles:
        raise LocalError("this node has no valid certificate for your key, so nothing can be sealed for you")
    tlp, readers = never_plain(fields), readers or list_stated_recipients(fields)
    if not readers and type_name in _TYPES_FOR_OTHERS:
        raise UsageError(
            "TLP {tlp} would hide this from its recipients: name its readers, or mark it AMBER",
            hint=translatable("name the readers with hamkor add {type} --to or rfi new --sealed", type=type_name),
            tlp=tlp,
        )
    if not readers and tlp == "AMBER+STRICT":
        return definition([Grantee(agency)])
    grantees, lists = directory.resolve(readers)
    if not lists:
        writer = Grantee(agency, name=standing.name) if tlp == "RED" else circles[0]
        return definition([writer, *grantees])
    if grantees or len(lists) > 1:
        raise UsageError(
            "a record for a reader list cannot have other readers or lists",
            hint=translatable("share it with others afterwards: hamkor tell"),
        )
    if key not in compartment(directory.catalogue, lists[0]).people:
        name = list_text(people, lists[0])
        raise UsageError(
            "you are not on the list {list}, so you cannot write for it",
            hint=translatable("see: hamkor readers {list}", list=name),
            list=name,
        )
    return lists[0]


def _other_places(session: Session, sealed: Sealed, audience: Definition) -> set[str]:
    """Return the readers' units and agencies other than the writer's. The record is sent once it has reached these."""
    owner = session.officer
    places = {reader.unit or reader_text(sealed.held.people, Grantee(reader.agency)) for reader in audience.readers}
    return places - {owner.unit, owner.agency}


def _confirm_audience(
    session: Session, sealed: Sealed, audiences: Sequence[Definition], key: PublicKey, readers: Readers
) -> None:
    """Say who will read the record, and have named readers confirmed unless this key has written for them before."""
    space = audiences[0].space(sealed.held.network_id)
    is_familiar = readers and sealed.has_written(key, space)
    sentence = describe_audiences(sealed, audiences)
    is_shown = sentence == session.writing.readers_shown
    is_reviewed = session.is_answering  # the review begins with the readers
    if not (is_shown or is_reviewed) and (can_ask() or not is_familiar or len(audiences) > 1):
        notify(Notice(sentence, is_detail=True))
        session.writing.readers_shown = sentence if can_ask() else ""
    are_new = isinstance(readers, list) and readers and not is_familiar and not is_shown
    if session.yes or not are_new:
        return
    check_somebody_can_confirm()
    if not confirmed(yes=False):
        raise UsageError("nothing was changed; nothing was written")
