"""Writes sealed records: for `--to`, and for TLP RED and AMBER+STRICT (SPEC.md 13).

This process seals and signs them, so the node sees no plain text. The readers are derived from the node's entries.
"""

import sys
from collections.abc import Mapping, Sequence
from dataclasses import replace
from difflib import get_close_matches
from typing import Final

from keys.errors import LocalError, UsageError
from keys.signing import PublicKey
from ledger.authority.units import owner_of
from ledger.compartments.people import People
from ledger.compartments.scope import compartment
from ledger.compartments.teams import agencies
from node.client import Node
from node.client.sealed_access import Sealed, fetch, team_words
from node.commands.access.plain_text_rules import Readers, never_plain
from node.i18n import _
from node.render import note
from node.requests.reader_names import reader_text
from node.session import Session
from node.session.answers import answer_rows
from node.session.prompt import can_ask, confirmed
from node.session.sealed import seal, told_readers
from protocol.codec import Value
from protocol.compartment import Definition, Grantee, definition
from protocol.entry import EntryId
from protocol.frame import Draft

_TOLD: Final = frozenset({"alert", "evidence", "operation", "rfi", "sop"})  # types that are there for others to see
# -- new records --------------------------------------------------------------------------------------


def write_sealed(
    session: Session, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]], *, readers: Readers = None
) -> list[EntryId]:
    """Write new records, each sealed for those whom `--to` names, or its handling; returns their ids.

    Raises UsageError before anything is signed where nobody can be found by a name, or who reads is not confirmed.
    """
    path = session.own_key()
    assert path is not None, "whoever writes has named a key"
    signer, _owner = session.signer(path)
    with session.node() as node:
        node.ask("prepare", key=signer.public, kind="sealed")  # fails early if the key may not write
        sealed = fetch(session.home, node)
        who = replace(sealed.held.people, teams=agencies(team_words(sealed, node, signer.public)))
        groups: dict[Definition, list[int]] = {}
        for number, (fields, _draft) in enumerate(records):
            where = _readers_for(who, signer.public, type_name, fields, readers=readers)
            groups.setdefault(where, []).append(number)
        for found in groups:
            _tell_who_cannot(node, sealed, found)
            _confirm(session, sealed, found, signer.public, readers=readers)
        ids: dict[int, EntryId] = {}
        for found, numbers in groups.items():
            known = seal(session, node, sealed.open(signer), found, [records[number][1] for number in numbers])
            ids |= dict(zip(numbers, known, strict=True))
            sealed = fetch(session.home, node) if len(groups) > 1 else sealed  # with the keys that were just made
    return [ids[number] for number in range(len(records))]


def _readers_for(
    who: People, key: PublicKey, type_name: str, fields: Mapping[str, Value], *, readers: Readers = None
) -> Definition:
    """The readers that a record is sealed for."""
    given = readers or ()
    if isinstance(given, Definition):
        return given
    standing, agency = who.authority.of(key), who.agency(key)
    circles = who.circles(key)
    if standing is None or agency is None or not circles:
        raise LocalError(_("your key has no valid certificate here, so nothing can be sealed for you"))
    tlp, me = never_plain(fields), Grantee(agency, name=standing.name)
    named = [word for one in given for word in _words(who, one) or [one]]
    if not named and type_name in _TOLD:
        raise UsageError(
            _(
                "TLP {tlp} would hide this from its addressees: say who is to read it, with hamkor add {type} --to or"
                " rfi new --sealed; or mark it AMBER"
            ).format(tlp=tlp, type=type_name)
        )  # fmt: skip
    if not named and tlp == "AMBER+STRICT":
        return definition([Grantee(agency)])
    if not named:
        handling = fields["handling"]
        recipients = handling.get("recipients") if isinstance(handling, dict) else None
        named = [str(word) for word in recipients] if isinstance(recipients, list) else []
    others = [reader for word in named for reader in readers_named(who, word)]
    return definition([me if tlp == "RED" else circles[0], *others])


def _words(who: People, given: str) -> list[str]:
    """The names in one `--to`, which commas part, unless it is one name with a comma."""
    whole = given.strip()
    return [whole] if _meanings(who, whole) else [part.strip() for part in whole.split(",") if part.strip()]


def readers_named(who: People, word: str) -> list[Grantee]:
    """The circles of a unit or agency, or the person of that name. Raises UsageError with the nearest names.

    A unit means its people from the agencies that the writer's agency has named (`hamkor team`). If it has named none,
    people of every agency are included.
    """
    found = _meanings(who, word)
    if len(found) == 1 and not next(iter(found.values())):
        raise UsageError(
            _("your agency has named different agencies for {unit} at once; name them again: hamkor team").format(
                unit=word)
        )  # fmt: skip
    if len(found) == 1:
        return next(iter(found.values()))
    if found:
        raise UsageError(
            _("{name} may be any of: {choices}; write one of these").format(name=repr(word), choices=", ".join(found))
        )
    texts = {text for reader in who.readers for text in (reader.unit, reader.name, reader_text(who, reader)) if text}
    texts |= {who.authority.unit_of(key) for key in who.authority.standings} - {""}
    near = get_close_matches(word.casefold(), sorted({text.casefold() for text in texts}), 5, 0.5)
    shown = sorted({text for text in texts if text.casefold() in near})
    raise UsageError(
        _("no unit, agency or person is called {name}; the nearest names are: {names}").format(
            name=repr(word), names=", ".join(shown) or "-")
    )  # fmt: skip


def _meanings(who: People, word: str) -> dict[str, list[Grantee]]:
    """The possible meanings of a name: its unambiguous spelling -> the readers."""
    wanted = word.casefold()
    meanings: dict[str, list[Grantee]] = {}
    agencies = {Grantee(agency) for code in who.authority.council.members if (agency := who.member(code)) is not None}
    for reader in sorted(agencies | who.readers.keys()):
        owner = owner_of(reader.unit, who.authority.agencies)
        if owner is not None and who.member(owner) != reader.agency:
            continue  # another agency's unit: nobody puts their own people among its readers
        text = reader_text(who, reader)
        label = text if reader.name else f"unit {reader.unit}" if reader.unit else f"agency {text}"
        if wanted in (label.casefold(), (reader.name or reader.unit or text).casefold()):
            meanings.setdefault(label, []).append(reader)
        elif wanted == text.casefold():
            meanings[text] = [reader]
    for unit, named in who.teams.items():
        if wanted in (unit, f"unit {unit}"):
            meanings[f"unit {unit}"] = [Grantee(agency, unit) for agency in sorted(named)]
    return meanings or _headquarters(who, wanted.removeprefix("unit "))


def _headquarters(who: People, unit: str) -> dict[str, list[Grantee]]:
    """Treat an agency's own unit for which nobody is certified as the whole agency.

    The unit must exist: a node without a unit has its name, or the agency has given it a title.
    """
    owner = owner_of(unit, who.authority.agencies)
    agency = None if owner is None else who.member(owner)
    served = (key for key, one in who.authority.standings.items() if one.serves == unit and one.ended is None)
    if agency is None or not (unit in who.authority.units or any(who.authority.unit_of(key) for key in served)):
        return {}
    return {f"unit {unit}": [Grantee(agency)]}


def _tell_who_cannot(node: Node, sealed: Sealed, found: Definition) -> None:
    """Say which nodes of the readers run a program that cannot read it yet."""
    keys: list[Value] = [*compartment(sealed.held, found).people]
    rows = answer_rows(node.ask("cannot", can="sealed", keys=keys))
    names = [f"{row['name']} ({row['agency']}, {row['program']})" for row in rows]
    if names:
        note(_("nodes whose program cannot read it yet, until it is upgraded: {names}").format(names=", ".join(names)))


def _confirm(session: Session, sealed: Sealed, found: Definition, key: PublicKey, *, readers: Readers = None) -> None:
    """Say who will read, and have it confirmed; not again where the writer named the same readers before."""
    space, named = found.space(sealed.held.network_id), readers
    if named and any(item.entry.key == key and item.entry.space == space for item in sealed.entries):
        return
    note(_("who will be able to read it: {readers}").format(readers=told_readers(sealed, found)))
    if not isinstance(named, list) or not named or session.yes:
        return
    if not (sys.stdin.isatty() or can_ask()) or not confirmed(yes=session.yes):
        raise UsageError(_("nothing was written: confirm these readers once, at the prompt or with --yes"))
