"""Writes records and steps. Each is checked against its type's schema before it is signed."""

import re
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import TYPE_CHECKING, Final, cast

from keys.errors import LocalError, UsageError
from ledger.records.document import FIELD
from ledger.records.field_values import names
from node.app.core.input_errors import digits, misuse
from node.app.core.interaction import agreed, can_ask
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.plain_text_rules import Readers, is_sealed, refuse_mark
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.normalize import derive, fill_record, fill_step, fit, keep_words
from node.app.reading.purpose import ask_to_write, asked
from node.app.reading.reader import answer_map
from node.app.reading.record_ids import whole_ids
from node.app.records.addressees import ADDRESSED, check_units
from node.cli.terminal.output import note
from node.client import Node
from node.system.clock import wall_ms
from node.text.i18n import _, spoken
from node.text.notices import Notice
from node.text.record_state import state_word
from protocol.body import encode_record, encode_step, parse_step
from protocol.codec import Value
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.limits import REFS_MAX
from protocol.schema import Problem, record_problems, resolve, step_problems, type_names, type_schema

if TYPE_CHECKING:
    from node.client.sealed_access import Mine

_FINDINGS: Final = ("attach", "comment")  # steps whose writer may have no other copy
_WARNED: Final = "warned of erasure"  # in the officer's file


@dataclass(frozen=True, slots=True)
class Target:
    """The record that a step is written on, as the request "record" describes it."""

    record: EntryId
    type: str
    agency: str
    marked: str  # what its handling names
    named: str  # the entry whose digits were given: the record, or a step on it
    live: Mapping[str, Sequence[str]]
    values: dict[str, Value]
    conflicting: Mapping[str, Sequence[Sequence[Value]]]
    proposals: Mapping[str, Mapping[str, Value]]
    mine: "Mine | None" = None  # of a sealed record: what the officer's key opens
    readers: Definition | None = None  # its readers, for whom steps on it are sealed too
    unit: str = ""  # of its author
    to: Sequence[str] = ()  # the units that it is for
    state: str = ""  # such as CANCELLED, in the reader's language

    @property
    def is_secret(self) -> bool:
        """Whether it is sealed or marked: then nothing typed about it is kept on the disk."""
        return self.mine is not None or bool(self.marked)

    def refs(self, slots: Sequence[str], *more: str) -> tuple[EntryId, ...]:
        """An operation's refs: the record, and the operations whose values it replaces."""
        ids = [bytes.fromhex(op) for slot in slots for op in self.live.get(slot, ())]
        ids = [*(bytes.fromhex(op) for op in more), *ids]
        return tuple(EntryId(ref) for ref in [self.record, *dict.fromkeys(ids)][:REFS_MAX])


def check(problems: Sequence[Problem], what: str) -> None:
    """Tell every problem, then raise UsageError where there is any."""
    for problem in problems:
        note(spoken(problem.told))
    if problems:
        raise UsageError(
            "nothing was written: {count} fields of {what} are not right; see: hamkor types {type}",
            count=len(problems),
            what=what,
            type=what.split(maxsplit=1)[0],
        )


def write_records(
    session: Session, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]], *, readers: Readers = None
) -> WriteResult:
    """Write new records, (fields, draft), in plain or sealed as `--to` and their handling say."""
    addressed = records if type_name in ADDRESSED else ()
    addressees = frozenset(unit for fields, _draft in addressed for unit in names(fields.get("to")))
    if type_name == "seizure":
        from node.app.records.duplicates import TwinCheck  # not above: it loads the search index

        records = TwinCheck(session, readers=readers).linked(records)
    sealed = [is_sealed(fields, readers=readers) for fields, _draft in records]
    if not any(sealed):
        if session.hit not in ("", "auto"):
            raise UsageError("--hit and --silent go with --to: what is in plain, every agency finds by itself")
        return WriteResult(tuple(session.write("record", [draft for _fields, draft in records])), addressees)
    from node.app.sealing.seal import write_sealed  # not above: few commands seal

    hidden = write_sealed(
        session, type_name, [one for one, closed in zip(records, sealed, strict=True) if closed], readers=readers
    )
    plain = [draft for (_fields, draft), closed in zip(records, sealed, strict=True) if not closed]
    ids = iter(hidden.ids), iter(session.write("record", plain) if plain else [])
    in_order = tuple(next(ids[0] if closed else ids[1]) for closed in sealed)
    return replace(hidden, ids=in_order, addressees=addressees | hidden.addressees)


def tell_readers(session: Session, target: Target) -> None:
    """Say at a terminal, before the officer decides to sign, that every agency reads a step on a plain record."""
    if target.mine is None and can_ask() and not session.json:
        session.memory.readers_shown = _("Every agency will read it.")
        note(session.memory.readers_shown)


def write_steps(session: Session, target: Target, drafts: list[Draft]) -> WriteResult:
    """Write steps on a record: on a sealed one for its readers."""
    addressees = frozenset[str]()
    if target.type in ADDRESSED:  # the sender's word is for the units, and theirs for the sender
        units = target.to if session.key[1].unit == target.unit else [target.unit]
        addressees = frozenset(filter(None, units))
    if target.mine is None or target.readers is None:
        _warn_of_erasure(session, target, drafts)
        return WriteResult(tuple(session.write("step", drafts)), addressees)
    from node.app.reading.sealed import seal

    with session.node() as node:
        return WriteResult(tuple(seal(session, node, target.mine, target.readers, drafts)), addressees)


def _warn_of_erasure(session: Session, target: Target, drafts: list[Draft]) -> None:
    """Tell an officer at a terminal, once, that what they add to another agency's record is erased with it."""
    if session.json or session.key[1].agency == target.agency or not sys.stderr.isatty():
        return
    path = own_file(session, "seen")
    seen = read_own(path)
    if _WARNED not in seen and any(parse_step(body).step in _FINDINGS for _kind, body, _refs in drafts):
        text = _("If {agency} erases this record, your comments, replies and files on it go too.")
        advice = _("Keep your findings in a record of your own, and link the two (hamkor link).")
        note(f"{text.format(agency=target.agency)} {advice}")
        write_own(path, seen | {_WARNED: True})


def write_sealed_step(
    session: Session, target: Target, step: str, fields: Mapping[str, Value], readers: list[str]
) -> WriteResult:
    """Write a step on a plain record that only some can read. It changes nothing in the record (SPEC.md 10.1)."""
    from node.app.sealing.seal import write_sealed  # imported late: few commands seal

    return write_sealed(session, step, [({}, step_draft(target, step, fields))], readers=readers)


def write_record(
    session: Session, type_name: str, fields: Mapping[str, Value], *, to_units: bool = False, readers: Readers = None
) -> WriteResult:
    """Write one record of a type. to_units: it is refused where a unit that it is for does not exist."""
    filled = whole_ids(session, type_name, fill_record(type_name, fields, session.key[1], wall_ms()))
    check(record_problems(type_name, filled), type_name)
    if type_name in ADDRESSED:
        with session.node() as node:
            check_units(node, filled, refuse=to_units)
    with misuse():
        body = encode_record(type_name, filled)
    return write_records(session, type_name, [(filled, ("record", body, ()))], readers=readers)


def write_step(
    session: Session, target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()
) -> WriteResult:
    """Write one step on a record."""
    may_ask = can_ask() and not (session.json or session.yes)
    if step == "give" and may_ask and isinstance(to := fields.get("to"), str):
        fields = {**fields, "to": _receiver(session, to)}
    written = write_steps(session, target, [step_draft(target, step, fields, refs)])
    if step == "give":
        return replace(written, addressees=written.addressees.union(names(fields.get("to"))))
    return written


def _receiver(session: Session, typed: str) -> str:
    """The unit that a word such as "customs" means, if the person agrees: it may as well be an officer's name."""
    from node.app.forms.unit_lookup import UnitNames  # not above: programs need none of it

    with session.node() as node:
        units = UnitNames(node).certain(typed)
    if len(units) != 1 or units[0] == typed:
        return typed
    return units[0] if agreed(_("Does {name} mean {unit}?").format(name=f"«{typed}»", unit=units[0])) else typed


def step_draft(target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()) -> Draft:
    """A step that fits its schema, ready to be signed. Raises UsageError."""
    filled = fill_step(target.type, step, fields, wall_ms())
    check(step_problems(target.type, step, filled), f"{target.type} {step}")
    with misuse():
        body = encode_step(target.record, step, filled)
    return "step", body, refs or (target.record,)


def target_of(session: Session, prefix: str, *types: str, sealed: str = "", content: bool = False) -> Target:
    """The record that has this id prefix, or whose step has it. types: the record types allowed.

    sealed: the reason to refuse a sealed record; if empty, steps on one are sealed for the same readers.
    content: the record's content is needed. For a marked record, that is logged as a reading.
    """
    with session.node() as node:
        asks = partial(ask_to_write, session, node) if content else node.ask
        found = asks("record", prefix=digits(prefix))
        if not isinstance(found, dict):
            from node.app.reading.suggestions import no_such

            raise no_such(node, digits(prefix))
        if "sealed" in found:
            if sealed:
                raise UsageError(sealed)
            from node.app.reading.sealed import sealed_target

            found, mine, readers = sealed_target(session, node, str(found["sealed"]))
            target = replace(_target(found, prefix), mine=mine, readers=readers)
        else:
            target = _target(found, prefix)
    if types and target.type not in types:
        raise UsageError(
            "{id} is of type {type}; this is for {types}", id=prefix, type=target.type, types=", ".join(types)
        )
    return target


def shown_target(session: Session, *, id_: str) -> Target:
    """The record that a command shows before it is changed: a marked one for a purpose, which is asked for."""
    target = target_of(session, id_)
    if not target.marked or target.mine is not None:
        return target
    if not session.purpose():
        session.why = asked(target.marked)
    return target_of(session, id_, content=True)


def find_target(node: Node, prefix: str) -> Target:
    """Like `target_of`, with a node at hand; for programs that were written against 0.1."""
    found = node.ask("record", prefix=digits(prefix))
    if isinstance(found, dict) and "sealed" in found:
        raise UsageError("{id} is sealed, and this link would reveal it in plain", id=prefix)
    return _target(found, prefix)


def _target(found: Value, prefix: str) -> Target:
    if not isinstance(found, dict):
        raise LocalError("no entry here begins with {id}; look for it with: hamkor find WORDS", id=prefix)
    return Target(
        EntryId(cast("bytes", found["record"])),
        str(found["type"]),
        str(found["agency"]),
        str(found["marked"]),
        str(found["named"]),
        cast("dict[str, list[str]]", found["live"]),
        cast("dict[str, Value]", found["values"]),
        cast("dict[str, list[list[Value]]]", found["conflicting"]),
        cast("dict[str, dict[str, Value]]", found["proposals"]),
        unit=str(answer_map(found.get("author") or {}).get("unit", "")),
        to=names(found.get("to")),
        state=state_word(found),
    )


def editor_hints(type_name: str) -> list[str]:
    """The comment lines that an editor shows above the fields of a type."""
    schema = type_schema(type_name)
    lines = [_("Lines that begin with # are ignored. Save and quit to write; quit unchanged to cancel.")]
    for name, field in schema["properties"].items():
        mark = "*" if name in schema["required"] else " "
        lines.append(f"{mark} {name}: {resolve(field).get('description', '')}")
    return lines


def write_changes(
    session: Session, target: Target, step_name: str, changed: Mapping[str, Value], proposal: str = ""
) -> WriteResult:
    """Write an operation that sets these fields (None removes one), replacing all their current values."""
    if target.mine is None:
        refuse_mark(target.values, changed)
    if target.type in type_names():
        set_fields: dict[str, Value] = {name: value for name, value in changed.items() if value is not None}
        set_fields = derive(target.type, fit(type_schema(target.type), set_fields, wall_ms()))
        set_fields = whole_ids(session, target.type, set_fields)
        changed = {**dict.fromkeys(name for name, value in changed.items() if value is None), **set_fields}
        changed = keep_words(target.values, changed)
        whole = {name: value for name, value in {**target.values, **changed}.items() if value is not None}
        problems = record_problems(target.type, whole)
        check([one for one in problems if re.split(r"[.\[]", one.field)[0] in changed], target.type)
    fields: dict[str, Value] = {"set": dict(changed)} | ({"proposal": proposal} if proposal else {})
    refs = target.refs([FIELD + name for name in changed], *([proposal] if proposal else []))
    with misuse():
        body = encode_step(target.record, step_name, fields)
    written = write_steps(session, target, [("step", body, refs)])
    if step_name == "amend" and session.key[1].agency != target.agency and not session.json:
        text = _("this is a proposal: the record is {agency}'s").format(agency=target.agency)
        advice = _("its officers accept it with: hamkor accept {id}").format(id=written.ids[0].hex()[:7])
        return written.with_notices(Notice(text, advice))
    return written
