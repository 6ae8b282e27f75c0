"""The content of a verified proof as plain maps of text and numbers, for its page and for `hamkor verify`.

All of it comes from the proof and the charter. Nothing that the proof leaves out is known here.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace

from keys.signing import PublicKey
from ledger.proof.acts import ProofActs
from ledger.proof.verdict import Proved, Verdict, Witness
from ledger.records.document import FILE, LINK, TAG, Document, Operation, SlotValue, fold
from ledger.records.view import described, plain, plain_map, replacing, slot_name, summary
from protocol.body import Record, parse_record, parse_step, time_of
from protocol.charter import Charter
from protocol.codec import Value
from protocol.entry import Entry, EntryId
from protocol.sealed_file import without_file_key
from protocol.sentences import change_sentence


def proof_view(verdict: Verdict, charter: Charter) -> dict[str, Value]:
    """The record, its steps, its authors with their certificates, who attests it. The verdict is not a refusal."""
    acts = verdict.acts
    if acts is None or not verdict.entries:
        raise ValueError("a proof that was refused says nothing")
    first = verdict.entries[0]
    record = Record("", {}) if verdict.erased else parse_record(first.entry.body or b"")
    creation = _operation(first, "", record.fields)
    steps, unread = _steps(verdict)
    keyed = [op for op in steps if op.step == "attach" and "key" in op.fields]  # detached files open, too
    steps = [replace(op, fields=without_file_key(op.fields)) if op.step == "attach" else op for op in steps]
    document = fold(creation, steps)
    agencies = {one.entry.id: one.agencies for one in verdict.entries}
    signed = [one.entry for one in verdict.entries] + [one.entry for one in verdict.witnesses]
    council: list[Value] = [
        {"change": change_sentence(change), "agencies": list(agreed)} for change, agreed in acts.changes
    ]
    told: list[Value] = [
        _step(acts, document, op, replaced, list(agencies[op.id])) for op, replaced in replacing(creation, steps)
    ]
    told += [_who(acts, one.entry) | {"state": state, "agencies": list(one.agencies)} for one, state in unread]
    return {
        "verdict": verdict.verdict,
        "reason": verdict.reason,
        "network": charter.network,
        "network_id": charter.network_id.hex(),
        "record": first.entry.id.hex(),
        "type": record.type,
        "threshold": acts.threshold,
        "members": _members(acts),
        "summary": summary(document.fields()),
        "retracted": document.retracted,
        "created": _who(acts, first.entry) | {"agencies": list(first.agencies)},
        "sealed": _reader_rows(acts, verdict),
        "fields": _fields(acts, document),
        "proposals": len(document.proposals),
        "tags": list(document.members(TAG)),
        "links": list(document.members(LINK)),
        "files": [plain_map(said.value) for values in document.members(FILE).values() for said in described(values)],
        "steps": told,
        "erased": _erasure_rows(acts, verdict),
        "text": {"bytes": first.entry.body_size, "sha256": first.entry.body_hash.hex()},
        "people": [_person(acts, key, charter) for key in dict.fromkeys(entry.key for entry in signed)],
        "attested": [_witness_row(acts, one, len(verdict.entries)) for one in sorted(verdict.witnesses, key=_moment)],
        "council": council,
        "opens_files": [*sorted({str(op.fields.get("name")) for op in keyed})],
    }


def _operation(
    proved: Proved, step: str, fields: Mapping[str, Value], refs: tuple[EntryId, ...] = (), *, apart: bool = False
) -> Operation:
    entry = proved.entry
    return Operation(entry.id, entry.key, proved.agency, time_of(entry), step, fields, refs, apart=apart)


def _steps(verdict: Verdict) -> tuple[list[Operation], list[tuple[Proved, str]]]:
    """The steps whose bodies are there, and those whose are not."""
    steps: list[Operation] = []
    unread: list[tuple[Proved, str]] = []
    for one in verdict.entries[1:]:
        if one.erasure is not None:
            continue
        if one.entry.body is None:
            unread.append((one, "erased" if verdict.erased else "withheld"))
            continue
        step = parse_step(one.entry.body)
        refs = tuple(ref for ref in one.entry.refs if ref not in step.acts)
        apart = one.sealed != verdict.entries[0].sealed
        steps.append(_operation(one, step.step, step.fields, refs, apart=apart))
    return steps, unread


def _erasure_rows(known: ProofActs, verdict: Verdict) -> list[Value]:
    """Who erased the proof's text and why; empty if it is not erased."""
    found = [(one, one.erasure) for one in verdict.entries if one.erasure is not None]
    return [
        _who(known, one.entry) | {"ground": said.ground, "reason": said.reason, "agencies": list(one.agencies)}
        for one, said in sorted(found, key=lambda item: (item[0].entry.time_ms, item[0].entry.id))
    ]


def _reader_rows(known: ProofActs, verdict: Verdict) -> list[Value]:
    """The lists of readers that the shown entries were sealed for, each with its count of entries."""
    counts = Counter(one.sealed for one in verdict.entries if one.sealed is not None)
    return [
        {
            "count": count,
            "owner": None if found.owner is None else _agency(known, found.owner),
            "readers": [
                {"agency": _agency(known, reader.agency), "unit": reader.unit, "name": reader.name}
                for reader in found.readers
            ],
        }
        for found, count in counts.items()
    ]


def _agency(known: ProofActs, first_root: PublicKey) -> str:
    """The agency that has or had this root key; the key where no act here says whose it was."""
    return known.roots[first_root].name if first_root in known.roots else first_root.hex()[:12]


def _fields(known: ProofActs, document: Document) -> list[Value]:
    """Every current field with all its values, and the author and time of each."""
    return [
        {
            "field": name,
            "values": [
                _by(known, said.author) | {"time_ms": said.time_ms, "value": plain(said.value), "entry": said.op.hex()}
                for said in values
            ],
        }
        for name, values in document.standing("f:")
    ]


def _step(
    known: ProofActs,
    document: Document,
    op: Operation,
    replaced: Sequence[tuple[str, Value, list[SlotValue]]],
    agencies: list[Value],
) -> dict[str, Value]:
    changed: list[Value] = [
        {
            "field": slot_name(slot),
            **({"removed": True} if value is None else {"value": plain(value)}),
            "replaces": [plain(said.value) for said in old if said.value is not None],
        }
        for slot, value, old in replaced
    ]
    view = _by(known, op.author) | {"id": op.id.hex(), "time_ms": op.time_ms, "step": op.step, "agencies": agencies}
    said = {} if changed else {name: plain(value) for name, value in op.fields.items()}
    return view | {"changes": changed, "fields": said, "state": document.state_of(op)}


def _who(known: ProofActs, entry: Entry) -> dict[str, Value]:
    return _by(known, entry.key) | {"id": entry.id.hex(), "time_ms": time_of(entry), "seq": entry.seq}


def _by(known: ProofActs, key: bytes) -> dict[str, Value]:
    person = known.certified.get(PublicKey(key))
    name = person.name if person is not None else ""
    return {"key": key.hex(), "name": name, "agency": known.agency_of(PublicKey(key)) or ""}


def _person(known: ProofActs, key: PublicKey, charter: Charter) -> dict[str, Value]:
    """A key, and the certificates from it up to the agency's root key."""
    steps: list[Value] = []
    at = key
    while (person := known.certified.get(at)) is not None and len(steps) < 3 and at not in known.roots:
        steps.append(
            {
                "rank": person.rank,
                "name": person.name,
                "agency": person.agency,
                "unit": person.unit,
                "key": at.hex(),
                "roles": list(person.roles),
                "act": person.act.id.hex(),
                "time_ms": person.act.time_ms,
            }
        )
        at = person.by
    root = known.roots.get(at)
    founding = any(agency.key == at for agency in charter.agencies)
    if root is not None:
        steps.append({"rank": "agency", "name": root.title, "agency": root.name, "key": at.hex(), "founding": founding})
    cutoff = known.cutoffs.get(key)
    ended: Value = None
    if cutoff is not None:
        ended = {"seq": cutoff.seq if cutoff.id is not None else None, "reason": known.revoked.get(key, "")}
    rank = "agency" if key in known.roots else known.certified[key].rank
    return _by(known, key) | {"rank": rank, "chain": steps, "ended": ended}


def _witness_row(known: ProofActs, witness: Witness, entries: int) -> dict[str, Value]:
    checkpoint = witness.checkpoint
    return _who(known, witness.entry) | {
        "root": checkpoint.root.hex(),
        "logs": checkpoint.logs,
        "entries": checkpoint.entries,
        "covers": len(witness.paths),
        "of": entries,
        "creation": any(path.entry == 0 for path in witness.paths),
        "member": (known.agency_of(witness.entry.key) or "") in known.members,
    }


def _moment(witness: Witness) -> tuple[int, EntryId]:
    return witness.entry.time_ms, witness.entry.id


def _members(known: ProofActs) -> list[Value]:
    return [{"agency": name, "title": known.members[name].title} for name in sorted(known.members)]
