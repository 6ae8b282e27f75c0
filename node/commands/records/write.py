"""Writing: records, and what happens to them. Whatever is written is held to its type's schema before it is signed."""

import argparse
import json
import re
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from hashlib import sha256
from io import BufferedReader
from pathlib import Path
from typing import TYPE_CHECKING, Final, cast

from keys.errors import FormatError, LocalError, UsageError
from keys.keyfile import KeyOwner
from ledger.records.document import FIELD, LINK, RETRACTED, TAG
from node.change_text import dropped
from node.client import Node, open_node, write
from node.clock import wall_ms
from node.commands.access.plain_text_rules import is_sealed, refuse_editor, refuse_mark, tell_plain
from node.commands.records.addressees import ADDRESSED, check_units
from node.commands.records.fields import amended_fields, edited_fields, given_fields
from node.commands.records.fit_to_type import derive, fill_record, fill_step, fit, keep_words
from node.commands.records.record_ids import whole_ids
from node.i18n import _, spoken
from node.render import note, print_json, say
from node.session import digits, home_of, key_of, misuse, signer_of
from node.session.editor import Typed, typed
from node.session.purpose import ask_to_write, asked, purpose
from protocol.body import encode_record, encode_step
from protocol.codec import Value
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.limits import REFS_MAX
from protocol.schema import Problem, record_problems, resolve, step_problems, type_names, type_schema

if TYPE_CHECKING:
    from node.client.sealed_access import Mine


_TABLES: Final = (".csv", ".tsv", ".xlsx", ".xls", ".ods")


@dataclass(frozen=True, slots=True)
class Target:
    """A record that something is written on, as the node told it (`Desk.record`)."""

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
    readers: Definition | None = None  # and who reads it: what is written on it is for them, too

    def refs(self, slots: Sequence[str], *more: str) -> tuple[EntryId, ...]:
        """What an operation names: the record, and what stands in the slots that it changes."""
        ids = [bytes.fromhex(op) for slot in slots for op in self.live.get(slot, ())]
        ids = [*(bytes.fromhex(op) for op in more), *ids]
        return tuple(EntryId(ref) for ref in [self.record, *dict.fromkeys(ids)][:REFS_MAX])


# -- writing ------------------------------------------------------------------------------------------


def sign_and_write(args: argparse.Namespace, kind: str, drafts: list[Draft]) -> list[EntryId]:
    """Sign entries with the officer's key and hand them to the node; returns their ids once they are durable."""
    path, owner = key_of(args)
    if owner.rank == "officer":  # else it is refused
        tell_plain(home_of(args), owner.public)
    signer, _owner = signer_of(args, path)

    def progress(done: int) -> None:
        if sys.stderr.isatty() and len(drafts) > 1:
            sys.stderr.write(f"\r{done} / {len(drafts)}" + ("\n" if done == len(drafts) else ""))

    with open_node(home_of(args)) as node:
        return write(node, signer, path, kind, drafts, progress, clock_is_right=args.clock_is_right)


def tell_ids(args: argparse.Namespace, ids: Sequence[EntryId]) -> int:
    """Print what was written."""
    if getattr(args, "quiet", False):  # it belongs to what was told already
        return 0
    if args.json:
        print_json({"ids": list(ids)})
    else:
        for known in ids[:20]:
            say(known.hex()[:10])
        if len(ids) > 20:
            say(_("and {count} more").format(count=len(ids) - 20))
    return 0


def check(problems: Sequence[Problem], what: str) -> None:
    """Tell every problem, then raise UsageError where there is any."""
    for problem in problems:
        note(spoken(problem.told))
    if problems:
        raise UsageError(
            _("nothing was written: {count} fields of {what} are not right; see: hamkor types {type}").format(
                count=len(problems), what=what, type=what.split(maxsplit=1)[0]
            )
        )


def write_records(
    args: argparse.Namespace, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]]
) -> list[EntryId]:  # fmt: skip
    """Write new records, (fields, draft), in plain or sealed as `--to` and their handling say; returns their ids."""
    sealed = [is_sealed(args, fields) for fields, _draft in records]
    if not any(sealed):
        return sign_and_write(args, "record", [draft for _fields, draft in records])
    from node.commands.access.seal import write_sealed  # not above: few commands seal

    hidden = write_sealed(args, type_name, [one for one, closed in zip(records, sealed, strict=True) if closed])
    plain = [draft for (_fields, draft), closed in zip(records, sealed, strict=True) if not closed]
    ids = iter(hidden), iter(sign_and_write(args, "record", plain) if plain else [])
    return [next(ids[0] if closed else ids[1]) for closed in sealed]


def write_steps(args: argparse.Namespace, target: Target, drafts: list[Draft]) -> list[EntryId]:
    """Write steps on a record: on a sealed one for its readers."""
    if target.mine is None or target.readers is None:
        return sign_and_write(args, "step", drafts)
    from node.session.sealed import seal

    with open_node(home_of(args)) as node:
        return seal(args, node, target.mine, target.readers, drafts)


def write_record(
    args: argparse.Namespace, type_name: str, fields: Mapping[str, Value], *, to_units: bool = False
) -> int:  # fmt: skip
    """Write one record of a type. to_units: it is refused where a unit that it is for does not exist."""
    filled = whole_ids(args, type_name, fill_record(type_name, fields, key_of(args)[1], wall_ms()))
    check(record_problems(type_name, filled), type_name)
    if type_name in ADDRESSED:
        with open_node(home_of(args)) as node:
            check_units(node, filled, refuse=to_units)
    with misuse():
        body = encode_record(type_name, filled)
    return tell_ids(args, write_records(args, type_name, [(filled, ("record", body, ()))]))


def write_step(
    args: argparse.Namespace, target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()
) -> int:
    """Write one step on a record."""
    filled = fill_step(target.type, step, fields, wall_ms())
    check(step_problems(target.type, step, filled), f"{target.type} {step}")
    with misuse():
        body = encode_step(target.record, step, filled)
    return tell_ids(args, write_steps(args, target, [("step", body, refs or (target.record,))]))


def target_of(
    args: argparse.Namespace, prefix: str, *types: str, sealed: str = "", content: bool = False
) -> Target:  # fmt: skip
    """The record that is meant by the first digits of its id, or of a step's on it. types: of which it must be one.

    sealed: why a sealed one will not do; empty: it does, and what is written on it is sealed for the same readers.
    content: whether it matters what the record says: of a marked one it is written down that this was asked.
    """
    with open_node(home_of(args)) as node:
        asks = partial(ask_to_write, args, node) if content else node.ask
        found = asks("record", prefix=digits(prefix))
        if not isinstance(found, dict):
            from node.commands.records.suggestions import no_such

            raise no_such(node, digits(prefix))
        if "sealed" in found:
            if sealed:
                raise UsageError(sealed)
            from node.session.sealed import sealed_target

            found, mine, readers = sealed_target(args, node, str(found["sealed"]))
            target = replace(_target(found, prefix), mine=mine, readers=readers)
        else:
            target = _target(found, prefix)
    if types and target.type not in types:
        raise UsageError(
            _("{id} is of type {type}; this is for {types}").format(id=prefix, type=target.type, types=", ".join(types))
        )
    return target


def shown_target(args: argparse.Namespace) -> Target:
    """The record that a command shows before it is changed: a marked one for a purpose, which is asked for."""
    target = target_of(args, args.id)
    if not target.marked or target.mine is not None:
        return target
    if not purpose(args):
        args.why = asked(target.marked)
    return target_of(args, args.id, content=True)


def find_target(node: Node, prefix: str) -> Target:
    """Like `target_of`, with a node at hand; for programs that were written against 0.1."""
    found = node.ask("record", prefix=digits(prefix))
    if isinstance(found, dict) and "sealed" in found:
        raise UsageError(_("{id} is sealed, and this would name it in plain").format(id=prefix))
    return _target(found, prefix)


def _target(found: Value, prefix: str) -> Target:
    if not isinstance(found, dict):
        raise LocalError(_("no entry here begins with {id}; look for it with: hamkor find WORDS").format(id=prefix))
    return Target(
        EntryId(cast("bytes", found["record"])), str(found["type"]), str(found["agency"]), str(found["marked"]),
        str(found["named"]),
        cast("dict[str, list[str]]", found["live"]), cast("dict[str, Value]", found["values"]),
        cast("dict[str, list[list[Value]]]", found["conflicting"]),
        cast("dict[str, dict[str, Value]]", found["proposals"]),
    )  # fmt: skip


# -- commands -----------------------------------------------------------------------------------------


def add(args: argparse.Namespace) -> int:
    """`add`: one record, or many from a file; nothing is written when any is wrong."""
    type_schema(args.type)
    owner = key_of(args)[1]
    if _is_table(args):
        return _add_table(args)
    if args.edit:
        template = _template(args)
        refuse_editor(sealed=is_sealed(args, template))
        with typed(args, args.type) as text:
            return write_record(args, args.type, _edited(args.type, template, owner, text))
    now_ms = wall_ms()
    records: list[tuple[Mapping[str, Value], Draft]] = []
    for where, fields in given_fields(args, empty=False):
        filled = whole_ids(args, args.type, fill_record(args.type, fields, owner, now_ms))
        problems = record_problems(args.type, filled)
        if problems and where:
            note(f"{where}:")
        check(problems, args.type)
        try:
            records.append((filled, ("record", encode_record(args.type, filled), ())))
        except FormatError as error:
            if not where:
                raise UsageError(error.told) from None
            raise FormatError("{where}: {why}; nothing was written", where=where, why=error) from None
    from node.commands.records.already_known import tell_known  # it asks as a reader does

    tell_known(args, [fields for fields, _draft in records])
    return tell_ids(args, write_records(args, args.type, records))


def _is_table(args: argparse.Namespace) -> bool:
    """Whether the fields come as a table. What is on standard input is looked at and stays there."""
    if args.file == "-" or (args.file is None and args.fields == ["-"]):
        start = cast("BufferedReader", sys.stdin.buffer).peek().lstrip(b"\xef\xbb\xbf\xff\xfe\x00 \t\r\n")
        return start[:1] not in (b"", b"{", b"[")
    return args.file is not None and Path(args.file).suffix.lower() in _TABLES


def _add_table(args: argparse.Namespace) -> int:
    """`add TYPE --file TABLE`, which is `import TABLE --type TYPE`."""
    from node.commands.import_export.import_file import import_file  # few files are tables

    if args.readers:
        raise UsageError(_("rows of a table are written in plain; to seal records, give them as JSON"))
    more = {"file": Path(args.file or "-"), "map": None, "dry_run": False, "refused": None, "undo": None}
    return import_file(argparse.Namespace(**vars(args) | more))


def _edited(type_name: str, fields: dict[str, Value], owner: KeyOwner, text: Typed) -> dict[str, Value]:
    """The fields from an editor, to which they go back with their mistakes named until they are right."""
    mistakes: list[str] = []
    while True:
        fields = edited_fields(fields, [*mistakes, *_about(type_name)], text)
        text.before = ""
        problems = record_problems(type_name, fill_record(type_name, fields, owner, wall_ms()))
        if not problems or not sys.stdin.isatty():
            return fields
        mistakes = [">>> " + _(one.template).format(**one.values) for one in problems]


def _template(args: argparse.Namespace) -> dict[str, Value]:
    """What an editor starts from: the fields given, then the required ones, empty."""
    given = given_fields(args, empty=True)[0][1]
    required: list[str] = type_schema(args.type)["required"]
    return given | {name: "" for name in required if name not in given and name != "counting_agency"}


def _about(type_name: str) -> list[str]:
    schema = type_schema(type_name)
    lines = [_("Lines that begin with # are left out. Save and leave to write; leave unchanged to give up.")]
    for name, field in schema["properties"].items():
        mark = "*" if name in schema["required"] else " "
        lines.append(f"{mark} {name}: {resolve(field).get('description', '')}")
    return lines


def step(args: argparse.Namespace) -> int:
    """`step`: any step that the record's type has."""
    target = target_of(args, args.id)
    if args.step in ("amend", "accept", "tag", "link", "retract", "attach"):
        raise UsageError(_("for this there is a command of its own: hamkor {step} --help").format(step=args.step))
    given = given_fields(args, empty=True)
    if len(given) == 1:
        return write_step(args, target, args.step, given[0][1])
    drafts: list[Draft] = []
    for where, fields in given:
        filled = fill_step(target.type, args.step, fields, wall_ms())
        problems = step_problems(target.type, args.step, filled)
        if problems:
            note(f"{where}:")
        check(problems, f"{target.type} {args.step}")
        drafts.append(("step", encode_step(target.record, args.step, filled), (target.record,)))
    return tell_ids(args, write_steps(args, target, drafts))


def amend(args: argparse.Namespace) -> int:
    """`amend`: set fields anew; by an officer of another agency it is a proposal."""
    target = shown_target(args) if args.edit else target_of(args, args.id, content=True)
    if args.edit:
        refuse_editor(sealed=target.mine is not None)
        stands = sha256(json.dumps(target.values, sort_keys=True, default=str).encode()).hexdigest()[:8]
        with typed(args, f"{target.record.hex()[:10]}-{stands}") as text:  # it is of no use where others changed that
            edited = edited_fields(target.values, _about(target.type) if target.type in type_names() else [], text)
            changed = {name: value for name, value in edited.items() if target.values.get(name) != value}
            changed |= dict.fromkeys(set(target.values) - set(edited))
            if not changed:
                text.forget()
                raise UsageError(_("nothing was changed; nothing was written"))
            return write_changes(args, target, "amend", changed)
    else:
        changed = amended_fields(args.fields, target.values)
        for name, count in dropped(target.values, changed).items():
            told = _("{name}: {count} that stood there are replaced; to add to them: hamkor fix {id} '{name}+=...'")
            note(told.format(name=name, count=count, id=args.id))
        changed |= dict.fromkeys(args.unset or [])
    if not changed:
        raise UsageError(_("no fields; give FIELD=VALUE, --unset FIELD, or --edit"))
    return write_changes(args, target, "amend", changed)


def write_changes(
    args: argparse.Namespace, target: Target, step_name: str, changed: Mapping[str, Value], proposal: str = ""
) -> int:
    """Write an operation that sets these fields (None removes one) and names every value that stands there."""
    if target.mine is None:
        refuse_mark(target.values, changed)
    if target.type in type_names():
        set_fields: dict[str, Value] = {name: value for name, value in changed.items() if value is not None}
        set_fields = derive(target.type, fit(type_schema(target.type), set_fields, wall_ms()))
        set_fields = whole_ids(args, target.type, set_fields)
        changed = {**dict.fromkeys(name for name, value in changed.items() if value is None), **set_fields}
        changed = keep_words(target.values, changed)
        whole = {name: value for name, value in {**target.values, **changed}.items() if value is not None}
        problems = record_problems(target.type, whole)
        check([one for one in problems if re.split(r"[.\[]", one.field)[0] in changed], target.type)
    fields: dict[str, Value] = {"set": dict(changed)} | ({"proposal": proposal} if proposal else {})
    refs = target.refs([FIELD + name for name in changed], *([proposal] if proposal else []))
    with misuse():
        body = encode_step(target.record, step_name, fields)
    ids = write_steps(args, target, [("step", body, refs)])
    status = tell_ids(args, ids)
    if step_name == "amend" and key_of(args)[1].agency != target.agency and not args.json:
        note(
            _("this is a proposal: the record is {agency}'s, whose officers accept it with: hamkor accept {id}").format(
                agency=target.agency, id=ids[0].hex()[:7]
            )
        )
    return status


def comment(args: argparse.Namespace) -> int:
    """`comment`."""
    target = target_of(args, args.id)
    if args.edit:
        refuse_editor(sealed=target.mine is not None)
        with typed(args, f"{target.record.hex()[:10]}-comment") as kept:
            return _comment(args, target, edited_fields({"text": " ".join(args.text)}, [], kept).get("text"))
    return _comment(args, target, " ".join(args.text))


def _comment(args: argparse.Namespace, target: Target, text: Value) -> int:
    if not text:
        raise UsageError(_("a comment needs words, or --edit"))
    return write_step(args, target, "comment", {"text": text})


def tag(args: argparse.Namespace) -> int:
    """`tag`."""
    removed: list[str] = args.remove or []
    target = target_of(args, args.id, content=bool(removed))
    if not args.tags and not removed:
        raise UsageError(_("no tags; give words to add, or --remove WORD"))
    fields: dict[str, Value] = {}
    if args.tags:
        fields["add"] = list(args.tags)
    if removed:
        fields["remove"] = list(removed)
    return write_step(args, target, "tag", fields, target.refs([TAG + name for name in removed]))


def link(args: argparse.Namespace) -> int:
    """`link`."""
    return _link(args, args.id, args.to, args.relation, remove=args.remove)


def same(args: argparse.Namespace) -> int:
    """`same`: two seizures are one event; sure once officers of both records' agencies have said so."""
    return _link(args, args.id, args.other, "same_event", remove=args.remove)


def _link(args: argparse.Namespace, prefix: str, other: str, relation: str, *, remove: bool) -> int:
    source = target_of(args, prefix, content=remove)
    named = _("{id} is sealed, and this would name it in plain").format(id=other)
    target = target_of(args, other, sealed="" if source.mine is not None else named)
    if source.record == target.record:
        raise UsageError(_("a record is not linked to itself"))
    if relation == "same_event" and {source.type, target.type} != {"seizure"}:
        raise UsageError(_("only seizures are counted, so only two seizures can be the same event"))
    fields: dict[str, Value] = {"to": target.record.hex(), "relation": relation}
    slot = f"{LINK}{relation}:{target.record.hex()}"
    if remove:
        fields["remove"] = True
    return write_step(args, source, "link", fields, source.refs([slot] if remove else []))


def retract(args: argparse.Namespace) -> int:
    """`retract`: the record stays and is shown as retracted."""
    target = target_of(args, args.id)
    reason = " ".join(args.reason)
    if not reason and not args.undo:
        raise UsageError(_("give the reason, or --undo"))
    fields: dict[str, Value] = {"undo": True} if args.undo else {"reason": reason}
    return write_step(args, target, "retract", fields, target.refs([RETRACTED]))


def accept(args: argparse.Namespace) -> int:
    """`accept`: make a proposal count, or decline it."""
    target = target_of(args, args.id, content=True)
    chosen = [op for op in target.proposals if op == target.named] or list(target.proposals)
    if not chosen:
        raise UsageError(_("{id} has no open proposals").format(id=args.id))
    if len(chosen) > 1:
        ids = ", ".join(op[:10] for op in chosen)
        raise UsageError(_("{id} has several proposals; name one of: {ids}").format(id=args.id, ids=ids))
    if key_of(args)[1].agency != target.agency:
        answer = _("only officers of {agency}, whose record it is, answer proposals")
        raise UsageError(answer.format(agency=target.agency))
    proposal = chosen[0]
    if args.decline is not None:
        fields: dict[str, Value] = {"proposal": proposal} | ({"reason": args.decline} if args.decline else {})
        return write_step(args, target, "decline", fields, target.refs([], proposal))
    changed = cast("dict[str, Value]", target.proposals[proposal]["set"])
    if not changed:  # to retract it
        raise UsageError(_("this proposes to take the record back: do so with hamkor retract, or use --decline"))
    return write_changes(args, target, "accept", changed, proposal)


def take(args: argparse.Namespace) -> int:
    """`conflicts ID --take FIELD=N`: settle a conflict by one of the values that stand there."""
    target = target_of(args, args.id, content=True)
    changed: dict[str, Value] = {}
    for choice in args.take:
        name, _equals, number = choice.partition("=")
        values = target.conflicting.get(name, ())
        if not number.isdigit() or not 1 <= int(number) <= len(values):
            known = ", ".join(f"{field}=1..{len(found)}" for field, found in target.conflicting.items())
            raise UsageError(
                _("{choice} names no value; the choices are: {known}").format(choice=choice, known=known or "-")
            )
        changed[name] = values[int(number) - 1][1]
    return write_changes(args, target, "amend", changed)
