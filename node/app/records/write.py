"""Writes records and steps. Each is checked against its type's schema before it is signed."""

import re
from collections.abc import Collection, Container, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from itertools import compress
from typing import TYPE_CHECKING, Final, cast

from keys.errors import LocalError, UsageError
from keys.translatable import translatable
from ledger.records.amendments import RESPONSE_STEPS
from ledger.records.document import FIELD
from ledger.records.field_values import names
from ledger.records.merged_field import MergedField
from node.api.calls.records import ChainMember, NamedStep, OpenProposal, RecordAnswer, RecordRequest
from node.api.calls.rows import LinkRow
from node.api.request import as_value, send
from node.api.row_state import public_cause_in
from node.app.core.input_errors import as_usage_error, parse_id_prefix, step_named_error
from node.app.core.interaction import agreed, can_ask, notify
from node.app.core.officer_files import own_file, read_own, write_own
from node.app.core.plain_text_rules import Readers, is_sealed, refuse_mark
from node.app.core.results import WriteResult
from node.app.core.session import Session
from node.app.forms.normalize import derive, fill_record, fill_step, fit
from node.app.merging.list_edits import check_conflicts_answered, fields_to_check, with_words
from node.app.reading.purpose import ask_to_write, prompt_for_purpose
from node.app.reading.record_ids import whole_ids
from node.app.records.addressees import ADDRESSED, check_units
from node.client import Node
from node.system.clock import wall_ms
from node.text.field_problems import problem_message, typing_advice
from node.text.i18n import _, translate
from node.text.labels import type_label
from node.text.notices import Notice
from node.text.prompter import shows_codes
from node.text.record_state import state_word
from protocol.body import encode_record, encode_step, parse_step
from protocol.codec import Value
from protocol.compartment import Definition
from protocol.entry import EntryId
from protocol.frame import Draft
from protocol.limits import REFS_MAX
from protocol.schema import Problem, record_problems, step_problems, type_names, type_schema

if TYPE_CHECKING:
    from node.client.sealed_access import DecryptedView

CORRECTING_STEPS: Final = ("amend", "accept")  # whoever corrects such a step corrects its record
_FINDING_STEPS: Final = ("attach", "comment")  # steps whose writer may have no other copy
_CHANGING_STEPS: Final = ("amend", "accept", "retract")  # steps after which a record may name other targets
_SEEING_STEPS: Final = ("amend", "accept", "retract", "review")  # with removals, the steps that state what they saw
_WARNED_KEY: Final = "warned of erasure"  # in the officer's "seen" file


@dataclass(frozen=True, slots=True)
class Target:
    """The record that a step is written on, as the request "record" describes it."""

    record: EntryId
    type: str
    agency: str
    marked: str  # its handling mark; "" if it has none
    named: str  # the entry whose id prefix was typed: the record, or a step on it
    live: Mapping[str, Sequence[str]]
    values: dict[str, Value]
    conflicting: Mapping[str, Sequence[Sequence[Value]]]
    proposals: Mapping[str, OpenProposal]
    mine: "DecryptedView | None" = None  # for a sealed record: the entries as the officer's key decrypts them
    readers: Definition | None = None  # its readers, for whom steps on it are sealed too
    unit: str = ""  # of its author
    to: Sequence[str] = ()  # the units that it is for
    state: str = ""  # such as CANCELLED, in the reader's language
    amendments: Sequence[str] = ()  # that an acknowledgement or an answer names, to show which text it is about
    merged: Mapping[str, MergedField] = field(default_factory=dict)  # the lists and maps whose values merge
    saw: Mapping[bytes, int] | None = None  # belongs to `live`; a node of an earlier release does not say it
    step: NamedStep | None = None  # the step that was named in place of the record
    # Of an alert:
    end_cause: str = ""  # "cancelled" or "replaced", if it is
    ended_by: str = ""  # the agency that wrote its end
    is_unattended: bool = False  # it is in force, and its agency no longer answers for it
    follows: Sequence[str] = ()  # the alerts of its agency that it cancels or updates
    chain: Sequence[ChainMember] = ()  # like the next two, only if its content was asked for
    tags: Sequence[str] = ()
    links: Sequence[LinkRow] = ()

    @property
    def names_step(self) -> bool:
        return self.named != self.record.hex()

    @property
    def is_secret(self) -> bool:
        """Whether the record is sealed or marked, so that nothing typed about it may be saved on disk."""
        return self.mine is not None or bool(self.marked)

    def refs(self, slots: Sequence[str], *more: str) -> tuple[EntryId, ...]:
        """Return an operation's refs: the record, the operations in `more`, and those that now hold these slots."""
        ids = [bytes.fromhex(op) for slot in slots for op in self.live.get(slot, ())]
        ids = [*(bytes.fromhex(op) for op in more), *ids]
        return tuple(EntryId(ref) for ref in [self.record, *dict.fromkeys(ids)][:REFS_MAX])


def check(problems: Sequence[Problem], what: str) -> None:
    """Show each problem, then raise UsageError if there are any. `what` is a record type, or "TYPE STEP"."""
    for problem in problems:
        notify(Notice(translate(problem_message(problem)), typing_advice(problem)))
    if problems:
        type_name = what.split(maxsplit=1)[0]
        raise UsageError(
            "nothing was written: {count} fields of {what} are invalid",
            count=len(problems),
            what=what if shows_codes() else type_label(type_name),
            hint=translatable("see: hamkor types {type}", type=type_name),
        )


def check_named_fields(type_name: str, fields: Mapping[str, Value], field_names: Container[str]) -> None:
    """Check a record's fields like `check`, but ignore the problems outside the top-level fields that are named."""
    problems = record_problems(type_name, fields)
    check([problem for problem in problems if re.split(r"[.\[]", problem.field)[0] in field_names], type_name)


def write_records(
    session: Session, type_name: str, records: Sequence[tuple[Mapping[str, Value], Draft]], *, readers: Readers = None
) -> WriteResult:
    """Write new records, each given as (fields, draft). They are sealed if `readers` or their handling say so.

    Seizures are first compared with those of other units. The ids are in the order of `records`.
    """
    addressed = records if type_name in ADDRESSED else ()
    addressees = frozenset(unit for fields, _draft in addressed for unit in names(fields.get("to")))
    if type_name == "seizure":
        from node.app.records.duplicates import TwinCheck  # imported late: it loads the search index

        records = TwinCheck(session, readers=readers).linked(records)
    secrecy = [is_sealed(fields, readers=readers) for fields, _draft in records]
    if not any(secrecy):
        if session.hit not in ("", "auto"):
            raise UsageError(
                "every agency can already search unencrypted records",
                hint=translatable("--hit and --silent require --to"),
            )
        return WriteResult(tuple(session.write("record", [draft for _fields, draft in records])), addressees)
    from node.app.sealing.seal import write_sealed  # imported late: few commands seal

    secret_records = list(compress(records, secrecy))
    plain_drafts = [draft for (_fields, draft), is_secret in zip(records, secrecy, strict=True) if not is_secret]
    sealed_result = write_sealed(session, type_name, secret_records, readers=readers)
    sealed_ids = iter(sealed_result.ids)
    plain_ids = iter(session.write("record", plain_drafts) if plain_drafts else [])
    in_order = tuple(next(sealed_ids if is_secret else plain_ids) for is_secret in secrecy)
    return replace(sealed_result, ids=in_order, addressees=addressees | sealed_result.addressees)


def warn_of_plain_step(session: Session, target: Target) -> None:
    """Tell a person, before they decide to sign, that every agency reads a step on an unsealed record."""
    if target.mine is None and can_ask() and not session.json:
        session.memory.readers_shown = _("Every agency will read it.")
        notify(Notice(session.memory.readers_shown))


def write_steps(session: Session, target: Target, drafts: list[Draft]) -> WriteResult:
    """Write steps on a record. If the record is sealed, they are sealed for its readers."""
    addressees = frozenset[str]()
    if target.type in ADDRESSED:  # the sender's steps are for the addressees, and theirs for the sender
        units = target.to if session.officer.unit == target.unit else [target.unit]
        addressees = frozenset(filter(None, units))
    if target.mine is None or target.readers is None:
        with _erasure_warning(session, target, drafts):
            return WriteResult(tuple(session.write("step", drafts)), addressees, steps_on=target.record)
    from node.app.reading.sealed import seal

    with session.node() as node:
        written = WriteResult(
            tuple(seal(session, node, target.mine, target.readers, drafts)), addressees, steps_on=target.record
        )
        steps = (parse_step(body) for _kind, body, _refs in drafts)
        is_changed = any(
            step.step in _CHANGING_STEPS or (step.step == "end" and "undo" in step.fields) for step in steps
        )
        if not is_changed or session.key[1].agency != target.agency:  # another agency only proposes
            return written
        from node.app.hits.keeping import follow_changed_records

        records = target.mine.opened.records.related_alerts(target.record)  # they may be in force again
        return written.with_notices(*follow_changed_records(session, node, records))


@contextmanager
def _erasure_warning(session: Session, target: Target, drafts: list[Draft]) -> Iterator[None]:
    """Warn that what an officer adds to another agency's record is erased with it, until one such step is written."""
    is_due = can_ask() and not session.json and session.key[1].agency != target.agency
    is_due = is_due and any(parse_step(body).step in _FINDING_STEPS for _kind, body, _refs in drafts)
    is_due = is_due and _WARNED_KEY not in read_own(own_file(session, "seen"))
    if is_due:
        risk = _("If {agency} erases this record, your comments, replies and files on it are erased too.")
        remedy = _("Keep your findings in a record of your own, and link the two.")
        notify(Notice(f"{risk.format(agency=target.agency)} {remedy}", command="hamkor link"))
    yield
    if is_due:
        path = own_file(session, "seen")
        write_own(path, read_own(path) | {_WARNED_KEY: True})


def write_sealed_step(
    session: Session, target: Target, step: str, fields: Mapping[str, Value], readers: list[str]
) -> WriteResult:
    """Write a step that only `readers` can read on an unsealed record. It does not change the record (SPEC.md 10.1)."""
    from node.app.sealing.seal import write_sealed  # imported late: few commands seal

    written = write_sealed(session, step, [({}, step_draft(target, step, fields))], readers=readers)
    return replace(written, steps_on=target.record)


def write_record(
    session: Session, type_name: str, fields: Mapping[str, Value], *, to_units: bool = False, readers: Readers = None
) -> WriteResult:
    """Fill, check and write one record. An addressee that does not exist is a warning, or with `to_units` an error."""
    filled = whole_ids(session, type_name, fill_record(type_name, fields, session.officer, wall_ms()))
    return write_filled_record(session, type_name, filled, to_units=to_units, readers=readers)


def write_filled_record(
    session: Session,
    type_name: str,
    filled: Mapping[str, Value],
    *,
    to_units: bool | None = False,
    readers: Readers = None,
) -> WriteResult:
    """Check and write one record whose fields come from `fill_record`. The options are those of `write_record`.

    If `to_units` is None, the caller has checked the addressees.
    """
    check(record_problems(type_name, filled), type_name)
    if type_name in ADDRESSED and to_units is not None:
        with session.node() as node:
            check_units(node, filled, refuse=to_units)
    with as_usage_error():
        body = encode_record(type_name, filled)
    return write_records(session, type_name, [(filled, ("record", body, ()))], readers=readers)


def write_step(
    session: Session, target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()
) -> WriteResult:
    """Fit, check and write one step on a record. For a handover, a person may be asked which unit they mean."""
    may_ask = can_ask() and not (session.json or session.yes)
    if step == "give" and may_ask and isinstance(to := fields.get("to"), str):
        fields = {**fields, "to": _resolve_receiver(session, to)}
    written = write_steps(session, target, [step_draft(target, step, fields, refs)])
    if step == "give":
        return replace(written, addressees=written.addressees.union(names(fields.get("to"))))
    return written


def _resolve_receiver(session: Session, typed_name: str) -> str:
    """Return the unit that a word such as "customs" means, if the person agrees: it could also be an officer's name."""
    from node.app.forms.unit_lookup import UnitNames  # imported late: scripts do not need it

    with session.node() as node:
        units = UnitNames(node).match_exactly(typed_name)
    if len(units) != 1 or units[0] == typed_name:
        return typed_name
    return (
        units[0] if agreed(_("Does {name} mean {unit}?").format(name=f"«{typed_name}»", unit=units[0])) else typed_name
    )


def step_draft(target: Target, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = ()) -> Draft:
    """Fit a step to its schema and encode it for signing. Raises UsageError."""
    filled = fill_step(target.type, step, fields, wall_ms())
    check(step_problems(target.type, step, filled), f"{target.type} {step}")
    with as_usage_error():
        body = encode_step(target.record, step, filled, target.saw if _replaces_values(step, filled) else None)
    return "step", body, refs or step_refs(target, step)


def _replaces_values(step: str, fields: Mapping[str, Value]) -> bool:
    """Return whether a step replaces what its writer saw, and so must say what that was (SPEC.md 10.1)."""
    return step in _SEEING_STEPS or (step != "end" and not fields.keys().isdisjoint(("remove", "detach", "undo")))


def step_refs(target: Target, step: str) -> tuple[EntryId, ...]:
    """Return the refs of a step that changes no slot: the record, and for a response the amendments that it saw."""
    return target.refs((), *(target.amendments if step in RESPONSE_STEPS else ()))


def target_of(
    session: Session,
    prefix: str,
    *types: str,
    sealed: str = "",
    content: bool = False,
    steps: Container[str] | None = None,
    merge_proposal: bool = False,
) -> Target:
    """Return the record whose id, or the id of one of whose steps, begins with `prefix`. Raises HamkorError.

    `types` are the record types that are allowed; by default, all.
    `sealed` is the message with which to refuse a sealed record. If it is empty, the record is decrypted.
    `content` asks for the record's fields. For a marked record, that is logged as a reading.
    `steps` are the types of steps whose ids are allowed. By default all are, which suits a command that only adds.
    `merge_proposal` asks for what is needed to accept a proposal.
    """
    request = RecordRequest(prefix=parse_id_prefix(prefix), merge_proposal=merge_proposal)
    with session.node() as node:
        if content:
            answer = request.answer_from(ask_to_write(session, node, request.op, **request.fields()))
        else:
            answer = send(node, request)
        if answer is None:
            from node.app.reading.suggestions import no_such

            raise no_such(node, request.prefix)
        if "record" in answer:
            target = to_target(answer)
        elif sealed:
            raise UsageError(sealed)
        else:
            from node.app.reading.sealed import sealed_target

            decrypted, decrypted_view, readers = sealed_target(session, node, answer["sealed"])
            target = replace(to_target(cast("RecordAnswer", decrypted)), mine=decrypted_view, readers=readers)
    if types and target.type not in types:
        raise UsageError(
            "{id} is of type {type}; this works only for {types}", id=prefix, type=target.type, types=", ".join(types)
        )
    if steps is not None and target.names_step and (target.step is None or target.step["type"] not in steps):
        raise step_named_error(prefix, target.record)
    return target


def shown_target(session: Session, *, id_: str) -> Target:
    """Return a record whose content is shown before it is changed. If it is marked, ask for the purpose."""
    target = target_of(session, id_, steps=CORRECTING_STEPS)
    if not target.marked or target.mine is not None:
        return target
    if not session.purpose():
        session.why = prompt_for_purpose(target.marked)
    return target_of(session, id_, content=True)


def find_target(node: Node, prefix: str) -> Target:
    """Return the unsealed record with this id prefix from an open node. For programs that were written against 0.1."""
    answer = send(node, RecordRequest(prefix=parse_id_prefix(prefix)))
    if answer is None:
        raise LocalError(
            "no entry on this node has an id that begins with {id}",
            id=prefix,
            hint=translatable("search for it with: hamkor find WORDS"),
        )
    if "record" not in answer:
        raise UsageError("{id} is sealed, and an unencrypted link would reveal it", id=prefix)
    return to_target(answer)


def to_target(answer: RecordAnswer) -> Target:
    end_cause = public_cause_in(answer)
    follows = [
        earlier["id"] for earlier in answer.get("follows", ()) if earlier["author"]["agency"] == answer["agency"]
    ]
    alone: ChainMember = {  # a node of an earlier release does not list the chain
        "id": answer["record"].hex(),
        "relation": "",
        "is_retracted": bool(answer.get("retracted")),
        "cause": end_cause,
        "follows": [],
    }
    return Target(
        EntryId(answer["record"]),
        answer["type"],
        answer["agency"],
        answer["marked"],
        answer["named"],
        answer["live"],
        answer["values"],
        answer["conflicting"],
        answer["proposals"],
        unit=answer.get("author", {}).get("unit", ""),  # a node of an older release leaves it out
        to=names(as_value(answer.get("to"))),
        state=state_word(answer),
        merged={name: MergedField.unpack(name, packed) for name, packed in answer.get("merged", {}).items()},
        amendments=answer.get("amendments", ()),
        saw={bytes.fromhex(key): seq for key, seq in answer["saw"].items()} if "saw" in answer else None,
        step=answer.get("step"),
        end_cause=end_cause,
        ended_by=answer["end"]["author"]["agency"] if "end" in answer else "",
        is_unattended=bool(answer.get("unattended")),
        follows=follows,
        chain=answer.get("chain") or [alone],
        tags=answer.get("tags", ()),
        links=answer.get("links", ()),
    )


def write_changes(
    session: Session,
    target: Target,
    step_name: str,
    changed: Mapping[str, Value],
    proposal: str = "",
    *,
    assigned: Collection[str] | None = None,
) -> WriteResult:
    """Write an operation that sets these fields (None removes one), replacing all their current values.

    If some new values are edited copies of the old ones, `assigned` names the fields and the parts of fields that were
    set outright. A conflict in any other part is then a UsageError.
    """
    check_conflicts_answered(target, changed, changed if assigned is None else assigned)
    if target.mine is None:
        refuse_mark(target.values, changed)
    if target.type in type_names():
        set_fields: dict[str, Value] = {name: value for name, value in changed.items() if value is not None}
        set_fields = derive(target.type, fit(type_schema(target.type), set_fields, wall_ms()))
        set_fields = whole_ids(session, target.type, set_fields)
        changed = {**dict.fromkeys(name for name, value in changed.items() if value is None), **set_fields}
        changed = with_words(target, changed)
        check_named_fields(target.type, fields_to_check(target, changed), changed)
    fields: dict[str, Value] = {"set": dict(changed)} | ({"proposal": proposal} if proposal else {})
    refs = target.refs([FIELD + name for name in changed], *([proposal] if proposal else []))
    with as_usage_error():
        body = encode_step(target.record, step_name, fields, target.saw)
    written = write_steps(session, target, [("step", body, refs)])
    if step_name == "amend" and session.key[1].agency != target.agency and not session.json:
        text = _("this is a proposal, because the record belongs to {agency}").format(agency=target.agency)
        advice = _("its officers can accept it with: hamkor accept {id}").format(id=written.ids[0].hex()[:7])
        return written.with_notices(Notice(text, advice))
    return written
