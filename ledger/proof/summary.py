"""Converts a verified proof to plain maps of text and numbers, for its HTML page and for `hamkor verify`.

`proof_view` knows only the proof and the charter. `with_units` and `describe_omitted` add what only a ledger can say.
"""

from collections import Counter
from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

from keys.signing import PublicKey
from ledger.entries.ledger import Ledger
from ledger.proof.acts import ProofActs
from ledger.proof.custody import describe_custody
from ledger.proof.selection import OmittedStep, explain_omission
from ledger.proof.signers import ProofSigners
from ledger.proof.verdict import Proved, Verdict, Witness
from ledger.records.document import ENDED, FIELD, FILE, LINK, TAG, WITHDRAWN, Document, Operation, SlotValue, fold
from ledger.records.field_values import list_replaced_answers
from ledger.records.missing_steps import may_be_custody
from ledger.records.view import described, plain, plain_map, replacing, slot_name, summary, writer_view
from protocol.body import Record, parse_record, parse_step, rebuild_alert_end, time_of
from protocol.charter import Charter
from protocol.codec import Value
from protocol.entry import Entry, EntryId
from protocol.schema import statement_steps
from protocol.sealed_file import without_file_key
from protocol.sentences import change_sentence

_HANDLING: Final = FIELD + "handling"


def proof_view(verdict: Verdict, charter: Charter) -> dict[str, Value]:
    """Describe a proof's record, its steps, its signers with their certificates, and the nodes that attest it.

    The record is as its creation and the attested steps make it. Each step says whether it "is_attested". Raises
    ValueError if the proof was refused.
    """
    acts = verdict.acts
    if acts is None or not verdict.entries:
        raise ValueError("a proof that was refused says nothing")
    first = verdict.entries[0]
    record = Record("", {}) if verdict.erased else parse_record(first.entry.body or b"")
    creation = _make_operation(first, "", record.fields)
    steps, bodiless_steps = _parse_steps(verdict)
    # the key of a file that was detached later still decrypts it
    keyed_attachments = [op for op in steps if op.step == "attach" and "key" in op.fields]
    steps = [replace(op, fields=without_file_key(op.fields)) if op.step == "attach" else op for op in steps]
    attested_ids = {proved.entry.id for proved in verdict.entries if verdict.is_attested(proved)}
    attested_steps = [op for op in steps if op.id in attested_ids]
    document, with_unattested = fold(creation, attested_steps), fold(creation, steps)
    council: list[Value] = [
        {"change": change_sentence(change), "agencies": list(voters)} for change, voters in acts.changes
    ]
    step_rows = _describe_steps(acts, verdict, creation, steps, bodiless_steps)
    _add_second_thoughts(step_rows, steps, with_unattested, attested_ids)
    custody_rows: list[Value] = []
    missing: list[Value] = []
    if record.type == "evidence":
        signers = ProofSigners(acts, verdict.entries)
        custody_rows, chain = describe_custody(creation, steps, attested_ids, partial(_describe_key, acts), signers)
        step_rows = chain.reorder(step_rows, lambda row: str(row["id"]))
        missing = _describe_missing(acts, chain.missing_ids, [proved.entry for proved, _state in bodiless_steps])
    handlings = [  # a mark protects before it is attested
        plain(slot_value.value)
        for state in (document, with_unattested)
        for slot_value in state.slots.get(_HANDLING, {}).values()
    ]
    return {
        "verdict": verdict.verdict,
        "reason": verdict.reason,
        "network": charter.network,
        "network_id": charter.network_id.hex(),
        "record": first.entry.id.hex(),
        "type": record.type,
        "threshold": acts.threshold,
        "members": _describe_members(acts),
        "summary": summary(document.fields()),
        "retracted": document.retracted,
        "retracted_with_unattested": with_unattested.retracted,
        "has_end": bool(with_unattested.members(ENDED)),
        "created": _describe_entry(acts, first.entry) | {"agencies": list(first.agencies)},
        "sealed": _describe_readers(acts, verdict),
        "fields": _describe_fields(acts, document),
        "proposals": len(document.proposals),
        "tags": list(document.members(TAG)),
        "links": list(document.members(LINK)),
        "files": _describe_files(document),
        "handlings": handlings,
        "steps": [row | {"is_attested": bytes.fromhex(str(row["id"])) in attested_ids} for row in step_rows],
        "custody": custody_rows,
        "missing": missing,
        "erased": _describe_erasures(acts, verdict),
        "text": {"bytes": first.entry.body_size, "sha256": first.entry.body_hash.hex()},
        "people": _describe_signers(acts, verdict, charter),
        "attested": [
            _describe_witness(acts, witness, len(verdict.entries))
            for witness in sorted(verdict.witnesses, key=_get_time_and_id)
        ],
        "council": council,
        "opens_files": [*sorted({str(op.fields.get("name")) for op in keyed_attachments})],
    }


def _add_second_thoughts(
    rows: Sequence[dict[str, Value]], steps: Sequence[Operation], document: Document, attested_ids: Container[EntryId]
) -> None:
    """Note under "taken_back_by" in a statement's row which later steps withdraw it, or say that they replace it."""
    row_by_id, step_by_id = {row["id"]: row for row in rows}, {step.id: step for step in steps}
    later_steps: dict[str, list[Operation]] = {}
    for step in steps:
        for replaced_id in list_replaced_answers(step.step, step.fields):
            later_steps.setdefault(replaced_id, []).append(step)
        if step.step == "withdraw":
            row_by_id[step.id.hex()]["withdrawal"] = plain_map(dict(step.fields))
    for statement in (step for step in steps if step.step in statement_steps()):
        withdrawals = document.slots.get(WITHDRAWN + statement.id.hex(), {}).values()
        own = [step_by_id[value.op] for value in withdrawals if value.agency == statement.agency]
        if later := [*own, *later_steps.get(statement.id.hex(), ())]:
            row_by_id[statement.id.hex()]["taken_back_by"] = [
                {
                    "step": step.step,
                    "agency": step.agency,
                    "time_ms": step.time_ms,
                    "reason": plain(step.fields.get("reason")),
                    "is_attested": step.id in attested_ids,
                }
                for step in later
            ]


def _describe_missing(acts: ProofActs, named_ids: Iterable[EntryId], textless: Sequence[Entry]) -> list[Value]:
    """Describe the steps on an exhibit that the proof has without their text, and those that it only names."""
    rows: list[Value] = [_describe_entry(acts, entry) for entry in textless]
    absent_ids = set(named_ids).difference(entry.id for entry in textless)
    rows.extend({"id": step_id.hex()} for step_id in sorted(absent_ids))
    return rows


def _describe_files(document: Document) -> list[Value]:
    """Return the descriptions of the files that are attached to the record."""
    return [
        plain_map(description.value) for values in document.members(FILE).values() for description in described(values)
    ]


def _describe_signers(acts: ProofActs, verdict: Verdict, charter: Charter) -> list[Value]:
    """Describe each key that signed an entry or a checkpoint of the proof, once."""
    keys = [proved.entry.key for proved in verdict.entries] + [witness.entry.key for witness in verdict.witnesses]
    return [_describe_signer(acts, key, charter) for key in dict.fromkeys(keys)]


def signed_text(verdict: Verdict) -> dict[str, Value]:
    """Return what a proof that was not refused says, in the form that the checking programs share (SPEC.md 16)."""
    first = verdict.entries[0]
    record = Record("", {}) if verdict.erased else parse_record(first.entry.body or b"")
    creation = _make_operation(first, "", record.fields)
    attested_ids = {proved.entry.id for proved in verdict.entries if verdict.is_attested(proved)}
    steps = sorted(_parse_steps(verdict)[0], key=lambda op: (op.time_ms, op.id))
    document = fold(creation, [op for op in steps if op.id in attested_ids])
    attested, not_attested = list[Value](), list[Value]()
    for op in steps if verdict.erased else (creation, *steps):
        row: Value = {"id": op.id.hex(), "step": op.step, "says": plain_map(without_file_key(op.fields))}
        (attested if op.id in attested_ids else not_attested).append(row)
    return {
        "type": record.type,
        "fields": {
            name: [plain(slot_value.value) for slot_value in values] for name, values in document.standing(FIELD)
        },
        "is_retracted": document.retracted is not None,
        "attested": attested,
        "not_attested": not_attested,
    }


def with_units(view: Mapping[str, Any], ledger: Ledger) -> dict[str, Any]:
    """Return `view` with the unit in which each entry was written (SPEC.md 11.3).

    A proof cannot establish that, because it may depend on any earlier entry of the log, and on later corrections.
    """

    def add_unit(row: Mapping[str, Any]) -> dict[str, Any]:
        entry = ledger.entry(EntryId(bytes.fromhex(row["id"])))
        certificate = None if entry is None else ledger.postings.at(entry.key, entry.seq)
        differences = [
            {**difference, "earlier": [*map(add_unit, difference["earlier"])]}
            for difference in row.get("differences", ())
        ]
        return {**row, "unit": ledger.authority.unit_under(certificate), "differences": differences}

    lists = {name: [add_unit(row) for row in view[name]] for name in ("steps", "custody", "erased")}
    return {**view, **lists, "created": add_unit(view["created"])}


def describe_omitted(omitted: Iterable[OmittedStep], ledger: Ledger) -> list[Value]:
    """Return the rows that a proof's page has for its omitted steps.

    The page goes to others, so it is silent about a step that some reader of the record may not know of.
    """
    return [_describe_omitted_step(step, ledger) for step in omitted if step.is_known_to_all]


def _describe_omitted_step(step: OmittedStep, ledger: Ledger) -> Value:
    reason, removers = explain_omission(ledger, step)
    return plain_map(writer_view(ledger, step.entry.key, step.entry.id)) | {
        "id": step.entry.id.hex(),
        "time_ms": step.time_ms,
        "step": step.step,
        "reason": reason,
        "counts": ledger.status(step.entry) == "ok",
        "removed_by": [plain_map(writer_view(ledger, key, entry_id)) for key, entry_id in removers],
        "may_be_custody": may_be_custody(ledger, step.entry, step.step),
    }


def _make_operation(
    proved: Proved, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = (), *, apart: bool = False
) -> Operation:
    """Convert a proved entry to an operation on the record. `step` is "" for the record's creation."""
    entry = proved.entry
    return Operation(entry.id, entry.key, proved.agency, time_of(entry), step, fields, refs, apart=apart, seq=entry.seq)


def _parse_steps(verdict: Verdict) -> tuple[list[Operation], list[tuple[Proved, str]]]:
    """Return the steps that have a body as operations, and the others paired with "erased" or "withheld"."""
    steps: list[Operation] = []
    bodiless_steps: list[tuple[Proved, str]] = []
    for proved in verdict.entries[1:]:
        if proved.erasure is not None:
            continue
        if (body := proved.entry.body or rebuild_alert_end(proved.entry)) is None:
            bodiless_steps.append((proved, "erased" if verdict.erased else "withheld"))
            continue
        step = parse_step(body)
        refs = tuple(ref for ref in proved.entry.refs if ref not in step.acts)
        apart = proved.sealed != verdict.entries[0].sealed
        steps.append(replace(_make_operation(proved, step.step, step.fields, refs, apart=apart), saw=step.saw))
    return steps, bodiless_steps


def _describe_steps(
    acts: ProofActs,
    verdict: Verdict,
    creation: Operation,
    steps: Sequence[Operation],
    bodiless_steps: Sequence[tuple[Proved, str]],
) -> list[dict[str, Value]]:
    """Return the rows of the attested steps, then of the others, and then of those without a body."""
    document = Document.created(creation)
    agencies = {proved.entry.id: proved.agencies for proved in verdict.entries}
    attested_ids = {proved.entry.id for proved in verdict.entries if verdict.is_attested(proved)}
    attested_steps = [op for op in steps if op.id in attested_ids]
    step_rows = [
        _describe_step(acts, document, op, replaced, list(agencies[op.id]))
        for op, replaced in replacing(creation, attested_steps)
    ]
    step_rows += [
        _describe_step(acts, document, op, replaced, list(agencies[op.id]))
        for op, replaced in replacing(creation, steps)
        if op.id not in attested_ids
    ]
    step_rows += [
        _describe_entry(acts, proved.entry) | {"state": state, "agencies": list(proved.agencies)}
        for proved, state in bodiless_steps
    ]
    return step_rows


def _describe_erasures(acts: ProofActs, verdict: Verdict) -> list[Value]:
    """Return a row for each erasure in order of time, with its author and reason; empty if nothing was erased."""
    erasures = [(proved, proved.erasure) for proved in verdict.entries if proved.erasure is not None]
    return [
        {
            **_describe_entry(acts, proved.entry),
            "ground": erasure.ground,
            "reason": erasure.reason,
            "agencies": list(proved.agencies),
            "is_attested": verdict.is_attested(proved),
        }
        for proved, erasure in sorted(erasures, key=lambda pair: (pair[0].entry.time_ms, pair[0].entry.id))
    ]


def _describe_readers(acts: ProofActs, verdict: Verdict) -> list[Value]:
    """Return a row for each compartment of the proof's sealed entries: its owner, readers and number of entries."""
    counts = Counter(proved.sealed for proved in verdict.entries if proved.sealed is not None)
    return [
        {
            "count": count,
            "owner": None if definition.owner is None else _name_agency(acts, definition.owner),
            "readers": [
                {"agency": _name_agency(acts, reader.agency), "unit": reader.unit, "name": reader.name}
                for reader in definition.readers
            ],
        }
        for definition, count in counts.items()
    ]


def _name_agency(acts: ProofActs, first_root: PublicKey) -> str:
    """Return the code of the agency with this root key, or the key's first digits if no act in the proof names it."""
    return acts.roots[first_root].name if first_root in acts.roots else first_root.hex()[:12]


def _describe_fields(acts: ProofActs, document: Document) -> list[Value]:
    """Return a row for each current field, with all its values and the author and time of each.

    For a merged field, "merged_from" has the values as they were signed, and "values" has their merge. Unless it is in
    conflict, the merge bears the author and time of the latest of them.
    """
    merged_values = {name: value for merged in document.merged.values() for name, value in merged.fields().items()}
    conflicts = document.conflicts()
    rows: list[Value] = []
    for name, values in document.standing(FIELD):
        row: dict[str, Value] = {"field": name, "values": _describe_values(acts, values)}
        if name in merged_values:
            latest = max(values, key=lambda slot_value: slot_value.time_ms)
            merge = conflicts.get(name) or [latest._replace(value=merged_values[name])]
            row |= {"values": _describe_values(acts, merge), "merged_from": row["values"]}
        rows.append(row)
    return rows


def _describe_values(acts: ProofActs, values: Sequence[SlotValue]) -> list[Value]:
    return [
        _describe_key(acts, slot_value.author)
        | {"time_ms": slot_value.time_ms, "value": plain(slot_value.value), "entry": slot_value.op.hex()}
        for slot_value in values
    ]


def _describe_step(
    acts: ProofActs,
    document: Document,
    op: Operation,
    replaced: Sequence[tuple[str, Value, list[SlotValue]]],
    agencies: list[Value],
) -> dict[str, Value]:
    """Return the row of one step: its author, its changes and the `agencies` that attest it.

    `replaced` has a tuple (slot, new value, replaced values) for each change.
    """
    changed: list[Value] = [_describe_change(slot, value, old_values) for slot, value, old_values in replaced]
    view: dict[str, Value] = {
        **_describe_key(acts, op.author),
        "id": op.id.hex(),
        "time_ms": op.time_ms,
        "step": op.step,
        "agencies": agencies,
    }
    step_fields = {} if changed else {name: plain(value) for name, value in op.fields.items()}
    return view | {"changes": changed, "fields": step_fields, "state": document.state_of(op)}


def _describe_change(slot: str, value: Value, old_values: Sequence[SlotValue]) -> dict[str, Value]:
    """Describe what a step wrote into one slot, and what that replaced. A `value` of None is a removal."""
    return {
        "field": slot_name(slot),
        **({"removed": True} if value is None else {"value": plain(value)}),
        "replaces": [plain(old_value.value) for old_value in old_values if old_value.value is not None],
    }


def _describe_entry(acts: ProofActs, entry: Entry) -> dict[str, Value]:
    """Return an entry's id, time and seq, with its author's key, name and agency."""
    return _describe_key(acts, entry.key) | {"id": entry.id.hex(), "time_ms": time_of(entry), "seq": entry.seq}


def _describe_key(acts: ProofActs, key: bytes) -> dict[str, Value]:
    """Return a key in hexadecimal with its owner's name and agency, which are empty if the proof has none."""
    certificate = acts.certified.get(PublicKey(key))
    name = certificate.name if certificate is not None else ""
    return {"key": key.hex(), "name": name, "agency": acts.agency_of(PublicKey(key)) or ""}


def _describe_signer(acts: ProofActs, key: PublicKey, charter: Charter) -> dict[str, Value]:
    """Return a key's owner, rank and cutoff, and its chain of certificates up to the agency's root key."""
    chain: list[Value] = []
    current_key = key
    while (
        (certificate := acts.certified.get(current_key)) is not None
        and len(chain) < 3
        and current_key not in acts.roots
    ):
        chain.append(
            {
                "rank": certificate.rank,
                "name": certificate.name,
                "agency": certificate.agency,
                "unit": certificate.unit,
                "key": current_key.hex(),
                "roles": list(certificate.roles),
                "act": certificate.act.id.hex(),
                "time_ms": certificate.act.time_ms,
            }
        )
        current_key = certificate.by
    root = acts.roots.get(current_key)
    founding = any(agency.key == current_key for agency in charter.agencies)
    if root is not None:
        chain.append(
            {"rank": "agency", "name": root.title, "agency": root.name, "key": current_key.hex(), "founding": founding}
        )
    cutoff = acts.cutoffs.get(key)
    ended: Value = None
    if cutoff is not None:
        ended = {"seq": cutoff.seq if cutoff.id is not None else None, "reason": acts.revoked.get(key, "")}
    rank = "agency" if key in acts.roots else acts.certified[key].rank
    return _describe_key(acts, key) | {"rank": rank, "chain": chain, "ended": ended}


def _describe_witness(acts: ProofActs, witness: Witness, entry_count: int) -> dict[str, Value]:
    """Return the row of one attesting checkpoint, with how many of the proof's `entry_count` entries it covers."""
    checkpoint = witness.checkpoint
    return _describe_entry(acts, witness.entry) | {
        "root": checkpoint.root.hex(),
        "logs": checkpoint.logs,
        "entries": checkpoint.entries,
        "covers": len(witness.paths),
        "of": entry_count,
        "creation": any(path.entry == 0 for path in witness.paths),
        "member": (acts.agency_of(witness.entry.key) or "") in acts.members,
    }


def _get_time_and_id(witness: Witness) -> tuple[int, EntryId]:
    return witness.entry.time_ms, witness.entry.id


def _describe_members(acts: ProofActs) -> list[Value]:
    """Return the code and title of each member of the council, in order of code."""
    return [{"agency": name, "title": acts.members[name].title} for name in sorted(acts.members)]
