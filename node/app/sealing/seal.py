"""Writes sealed records: for `--to`, and for TLP RED and AMBER+STRICT (SPEC.md 13).

This process seals and signs them, so the node sees no plain text. The readers are derived from the node's entries.
"""

import sys
from collections.abc import Mapping, Sequence
from typing import Final

from keys.errors import LocalError, UsageError
from keys.signing import PublicKey
from ledger.compartments.scope import compartment
from node.app.core.interaction import can_ask, confirmed
from node.app.core.plain_text_rules import Readers, never_plain
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.hits.auto_watch import keep_named
from node.app.reading.reader import answer_rows
from node.app.reading.sealed import seal, told_readers
from node.app.sealing.parse_readers import Directory, directory_of
from node.cli.terminal.output import note
from node.client import Node
from node.client.sealed_access import Sealed, fetch
from node.requests.views.reader_names import list_text, reader_text
from node.text.i18n import _
from protocol.codec import Value
from protocol.compartment import Definition, Grantee, definition
from protocol.entry import EntryId
from protocol.frame import Draft

_TOLD: Final = frozenset({"alert", "evidence", "operation", "rfi", "sop"})  # types that are there for others to see


def write_sealed(
    session: Session, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]], *, readers: Readers = None
) -> WriteResult:
    """Write new records, each sealed for those whom `--to` names, or its handling.

    Raises UsageError before anything is signed where nobody can be found by a name, or who reads is not confirmed.
    """
    path = session.own_key()
    assert path is not None, "whoever writes has named a key"
    signer, _owner = session.signer(path)
    with session.node() as node:
        node.ask("prepare", key=signer.public, kind="sealed")  # fails early if the key may not write
        sealed = fetch(session.home, node)
        directory = directory_of(sealed, node, signer.public)
        readers = _as_meant(session, node, directory, readers)
        groups: dict[Definition, list[int]] = {}
        for number, (fields, _draft) in enumerate(records):
            where = _readers_for(directory, type_name, fields, readers=readers)
            groups.setdefault(where, []).append(number)
        addressees: set[str] = set()
        for found in groups:
            warn_of_old_nodes(node, sealed, found, "sealed")
            _confirm(session, sealed, found, signer.public, readers=readers)
            if can_ask():  # "sent" is true only when it has reached these
                places = (one.unit or reader_text(sealed.held.people, Grantee(one.agency)) for one in found.readers)
                addressees.update(set(places) - {session.key[1].unit, session.key[1].agency})
        ids: dict[int, EntryId] = {}
        for found, numbers in groups.items():
            known = seal(session, node, sealed.open(signer), found, [records[number][1] for number in numbers])
            ids |= dict(zip(numbers, known, strict=True))
            sealed = fetch(session.home, node) if len(groups) > 1 else sealed  # with the keys that were just made
        if session.hit:
            written = [(ids[at], where, records[at][0]) for where, numbers in groups.items() for at in numbers]
            keep_named(session, node, type_name, written)
    return WriteResult(tuple(ids[number] for number in range(len(records))), frozenset(addressees))


def readers_sentence(session: Session, type_name: str, fields: Mapping[str, Value], readers: Readers) -> str:
    """Who will read a sealed record, before any passphrase is asked for. Raises UsageError for a wrong name."""
    with session.node() as node:
        sealed = fetch(session.home, node, ())
        directory = directory_of(sealed, node, session.key[1].public)
        where = _readers_for(directory, type_name, fields, readers=_as_meant(session, node, directory, readers))
    return _("who will be able to read it: {readers}").format(readers=told_readers(sealed, where))


def _as_meant(session: Session, node: Node, directory: Directory, readers: Readers) -> Readers:
    """At a terminal, readers as people say them: "customs", or «mia и sss». What fits none or several is asked."""
    if not isinstance(readers, list) or not can_ask() or session.yes or session.json:
        return readers
    from node.app.sealing.resolve_readers import readers_meant  # not above: programs need none of it

    return [name for typed in readers for name in readers_meant(session, node, directory, typed)]


def _readers_for(
    directory: Directory, type_name: str, fields: Mapping[str, Value], *, readers: Readers = None
) -> Definition:
    """The readers that a record is sealed for."""
    given, who, key = readers or (), directory.who, directory.key
    if isinstance(given, Definition):
        return given
    standing, agency = who.authority.of(key), who.agency(key)
    circles = who.circles(key)
    if standing is None or agency is None or not circles:
        raise LocalError("your key has no valid certificate here, so nothing can be sealed for you")
    tlp, me = never_plain(fields), Grantee(agency, name=standing.name)
    named = list(given)
    if not named and type_name in _TOLD:
        raise UsageError(
            "TLP {tlp} would hide this from its addressees: say who is to read it, with hamkor add {type} --to or"
            " rfi new --sealed; or mark it AMBER",
            tlp=tlp,
            type=type_name,
        )
    if not named and tlp == "AMBER+STRICT":
        return definition([Grantee(agency)])
    if not named:
        handling = fields["handling"]
        recipients = handling.get("recipients") if isinstance(handling, dict) else None
        named = [str(word) for word in recipients] if isinstance(recipients, list) else []
    others, lists = directory.resolve(named)
    if not lists:
        return definition([me if tlp == "RED" else circles[0], *others])
    if others or len(lists) > 1:
        raise UsageError("a record is written for one list alone; hand it on to others afterwards: hamkor tell")
    if key not in compartment(directory.held, lists[0]).people:
        raise UsageError(
            "you are not on the list {list}, so you cannot write for it; see: hamkor readers {list}",
            list=list_text(who, lists[0]),
        )
    return lists[0]


def warn_of_old_nodes(node: Node, sealed: Sealed, found: Definition, can: str) -> None:
    """Say which nodes of the readers run a program that cannot read it yet."""
    keys: list[Value] = [*compartment(sealed.held, found).people]
    rows = answer_rows(node.ask("cannot", can=can, keys=keys))
    names = [f"{row['name']} ({row['agency']}, {row['program']})" for row in rows]
    if names:
        note(_("nodes whose program cannot read it yet, until it is upgraded: {names}").format(names=", ".join(names)))


def _confirm(session: Session, sealed: Sealed, found: Definition, key: PublicKey, *, readers: Readers = None) -> None:
    """Say who will read, and have it confirmed unless the writer has named the same readers before."""
    space, named = found.space(sealed.held.network_id), readers
    is_known = named and any(item.entry.key == key and item.entry.space == space for item in sealed.entries)
    sentence = _("who will be able to read it: {readers}").format(readers=told_readers(sealed, found))
    if sentence == session.memory.readers_shown or (is_known and not can_ask()):
        return
    note(sentence)
    if is_known or not isinstance(named, list) or not named or session.yes:
        return
    if not (sys.stdin.isatty() or can_ask()) or not confirmed(yes=session.yes):
        raise UsageError("nothing was written: confirm these readers once, at the prompt or with --yes")
