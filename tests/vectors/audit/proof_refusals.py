"""Refused proofs for `proof.json`. Each has only the fault in its name, so that the check for it fails first."""

from base64 import b64encode
from collections.abc import Callable, Sequence
from dataclasses import replace
from hashlib import sha256

from protocol.acts import Admit, Approve, Propose, Rekey, Remove, Revoke, Threshold, Unit, encode_act
from protocol.body import encode_step
from protocol.charter import Agency
from protocol.codec import decode, encode, pack, unpack_row
from protocol.entry import Entry, EntryId, NetworkId, Place, open_row, sign_row
from protocol.limits import PROOF_BYTES_MAX
from protocol.proof import BEGIN, END, Attestation, Item, Proof, encode_payload, write_proof
from tests.vectors.audit.erased_proofs import refused_erased
from tests.vectors.audit.sealed_proofs import SealedTown, refused_sealed
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.proof_cast import NO_SIGNATURE, PAGE, RECORD, ProofScript, Town, item
from tests.vectors.fixtures.vector_cast import T0, Case, filler


def refused_proofs() -> list[Case]:
    """Return all refused cases of `proof.json`, grouped by the reason for refusal (SPEC.md 16)."""
    return [
        *_make_malformed_payload_cases(),
        *_make_file_cases(),
        *_make_entry_cases(),
        *_make_act_cases(),
        *_make_standing_cases(),
        *(_make_refused_case(name, "sealed", proof) for name, proof in refused_sealed().items()),
        *_make_record_cases(),
        *(_make_refused_case(name, "record", proof) for name, proof in refused_erased().items()),
        *_make_checkpoint_cases(),
        *_make_path_cases(),
    ]


def file_case(raw: bytes) -> Case:
    """Return the field that holds a case's file: `file` if it is UTF-8, and `hex` otherwise."""
    try:
        return {"file": raw.decode()}
    except UnicodeDecodeError:
        return {"hex": raw.hex()}


def _make_refused_case(name: str, reason: str, proof: Proof) -> Case:
    return {"name": name, **file_case(write_proof(PAGE, proof)), "reason": reason}


def _embed_in_page(content: bytes, page: str = PAGE) -> bytes:
    """Return `page` with `content` inserted after the mark that begins the payload."""
    before, begin, after = page.encode().partition(BEGIN)
    return before + begin + content + after


def _to_base64_lines(payload: bytes, width: int = 76, end: bytes = b"\n") -> bytes:
    text = b64encode(payload)
    return b"".join(text[start : start + width] + end for start in range(0, len(text), width))


def _make_malformed_payload_cases() -> list[Case]:
    """Return cases of malformed payloads in well-formed files."""
    proof = replace(Town().sound(), page=sha256(PAGE.encode()).digest())
    good = decode(encode_payload(proof), size_max=PROOF_BYTES_MAX)
    assert isinstance(good, dict)
    act: list[object] = [*_get_list(good, "acts")[0]]
    entry: list[object] = [*_get_list(good, "entries")[0]]
    attestation: list[object] = [*_get_list(good, "attestations")[0]]
    path: list[object] = [*_get_list(attestation, 1)[0]]

    def with_path(*changed: object) -> object:
        return [[attestation[0], [list(changed)]]]

    changes: dict[str, dict[str, object]] = {
        "version 2": {"version": 2},
        "version 2, nothing sealed": {"version": 2, "entries": [[*entry, None]]},
        "version 2, a key of 31 bytes": {"version": 2, "entries": [[*entry, [bytes(31), b""]]]},
        "version 2, a key alone": {"version": 2, "entries": [[*entry, [bytes(32)]]]},
        "version 2, a definition that is a map": {"version": 2, "entries": [[*entry, [bytes(32), {}]]]},
        "version 2, an item of four": {"version": 2, "entries": [[*entry, [bytes(32), b""]], entry]},
        "version 1 with a key": {"entries": [[*entry, [bytes(32), b""]]]},
        "version 3": {"version": 3, "entries": [[*entry, [bytes(32), b""]]]},
        "version 3, a text that is there": {"version": 3},
        "version 4": {"version": 4},
        "one name more": {"more": 1},
        "network of 31 bytes": {"network": bytes(31)},
        "record in text": {"record": "00"},
        "no page": {"page": None},
        "no entries": {"entries": []},
        "257 attestations": {"attestations": [[[b"", bytes(64), None, []], [[0, 1, [], 0, []]]]] * 257},
        "item of three": {"entries": [entry[:3]]},
        "header in text": {"acts": [["h", *act[1:]]]},
        "signature of 63 bytes": {"entries": [[entry[0], bytes(63), *entry[2:]]]},
        "body in text": {"entries": [[entry[0], entry[1], "b", []]]},
        "128 entries in rest": {"entries": [[*entry[:3], [[b"", bytes(64)]] * 128]]},
        "rest of threes": {"acts": [[*act[:3], [[1, 2, 3]]]]},
        "steps out of order": {"entries": [entry, *_make_unordered_steps()]},
        "a step twice": {"entries": [entry, act, act]},
        "no paths": {"attestations": [[attestation[0], []]]},
        "paths of one entry twice": {"attestations": [[attestation[0], [path, path]]]},
        "path of an entry that is not there": {"attestations": with_path(1, *path[1:])},
        "path of four": {"attestations": with_path(*path[:4])},
        "path of six": {"attestations": with_path(*path, 0)},
        "path of entry -1": {"attestations": with_path(-1, *path[1:])},
        "65 hashes in the ledger's tree": {"attestations": with_path(*path[:4], [bytes(32)] * 65)},
        "attestation of three": {"attestations": [[*attestation, 0]]},
        "attestation with an item of five": {"attestations": [[[*act, 0], attestation[1]]]},
        "version 2, an item of six": {"version": 2, "entries": [[*entry, [bytes(32), b""], 0]]},
        "signature of 63 bytes in rest": {"entries": [[*entry[:3], [[b"", bytes(63)]]]]},
        "negative size": {"attestations": with_path(0, -1, *path[2:])},
        "size over 2^53-1": {"attestations": with_path(0, 2**53, *path[2:])},
        "leaf in text": {"attestations": with_path(*path[:3], "0", path[4])},
        "65 hashes": {"attestations": with_path(0, 1, [bytes(32)] * 65, *path[3:])},
        "hash of 31 bytes": {"attestations": with_path(0, 1, [bytes(31)], *path[3:])},
    }
    payloads = [(name, encode(good | changed)) for name, changed in changes.items()]
    raw = encode(good)
    payloads += [
        ("a byte after the payload", raw + b"\x00"),
        ("payload cut short", raw[:-1]),
        ("an array", encode([good])),
        ("version in the long form", raw[:-1] + b"\xcc\x01"),
        ("nested too deep", encode(good)[:-1] + b"\x91" * 40),
    ]
    return [
        {"name": name, **file_case(_embed_in_page(_to_base64_lines(payload))), "reason": "form"}
        for name, payload in payloads
    ]


def _get_list(container: object, key: str | int) -> list[list[object]]:
    """Return `container[key]`, which must be a list."""
    rows = container[key]  # type: ignore[index]
    assert isinstance(rows, list)
    return rows


def _make_unordered_steps() -> list[object]:
    """Return two steps as proof items in descending order of id, which is the wrong order."""
    town = Town()
    steps = [
        town.write("mia officer", "step", encode_step(town.record.id, "comment", {"n": n}), [town.record.id])
        for n in range(2)
    ]
    ordered = sorted(steps, key=lambda step: step.id, reverse=True)
    return [[step.header, step.signature, step.body, []] for step in ordered]


def _make_file_cases() -> list[Case]:
    """Return cases with a malformed file, an altered page, or the id of another network."""
    script = ProofScript()
    record = script.write("ncdc", "record", RECORD)
    proof = script.proof([], [record])
    payload = encode_payload(replace(proof, page=sha256(PAGE.encode()).digest()))
    good = _to_base64_lines(payload)
    files = {
        "lines of 77": _embed_in_page(_to_base64_lines(payload, 77)),
        "lines of 75": _embed_in_page(_to_base64_lines(payload, 75)),
        "lines with CR LF": _embed_in_page(_to_base64_lines(payload, end=b"\r\n")),
        "no LF at the end": _embed_in_page(good[:-1]),
        "an empty line": _embed_in_page(good + b"\n"),
        "a space": _embed_in_page(b" " + good),
        "nothing": _embed_in_page(b""),
        "base64 for addresses": _embed_in_page(good.replace(b"A", b"-", 1)),
        "one character more": _embed_in_page(good[:-1] + b"A\n"),
        "the beginning twice": _embed_in_page(good) + BEGIN,
        "no beginning": _embed_in_page(good).replace(BEGIN, b"<script>\n"),
        "no end": _embed_in_page(good).replace(END, b""),
        "page not in UTF-8": _embed_in_page(good) + b"\xff",
        "an empty file": b"",
    }
    cases: list[Case] = [{"name": name, **file_case(raw), "reason": "form"} for name, raw in files.items()]
    valid_file = write_proof(PAGE, proof)
    pages = {
        "a letter of the page changed": valid_file.replace(b"<title>", b"<TITLE>"),
        "a byte after the page": valid_file + b" ",
        "page cut short": valid_file[:-1],
    }
    cases += [{"name": name, **file_case(raw), "reason": "page"} for name, raw in pages.items()]
    cases.append(
        _make_refused_case("of another network", "network", replace(proof, network=NetworkId(filler("network"))))
    )
    return cases


def _make_entry_cases() -> list[Case]:
    """Return cases with a malformed entry or an invalid signature."""
    town = Town()
    sound = town.sound()
    [good] = sound.entries
    fields = unpack_row(good.header)
    third = town.records("scc officer", 2)[1]

    def header(index: int, value: object) -> Proof:
        changed = bytes(pack([*fields[:index], value, *fields[index + 1 :]]))
        return replace(sound, entries=(replace(good, header=changed),))

    cases = {
        "body of another hash": replace(sound, entries=(replace(good, body=RECORD + b"\x00"),)),
        "body of the same size": replace(sound, entries=(replace(good, body=bytes(len(RECORD))),)),
        "header with another size and the body's hash": header(7, len(RECORD) + 1),
        "header of version 2": header(0, 2),
        "key of 31 bytes": header(1, bytes(31)),
        "seq below 0": header(2, -1),
        "prev nil at seq 1": header(3, None),
        "refs out of order": header(4, [b"\2" * 32, b"\1" * 32]),
        "33 refs": header(4, sorted(filler(f"ref {n}") for n in range(33))),
        "kind in capitals": header(5, "Record"),
        "space of 31 bytes": header(6, bytes(31)),
        "body over 262,144 bytes": header(7, 262_145),
        "time over 2^53-1": header(9, 2**53),
        "header with 11 fields": replace(sound, entries=(replace(good, header=bytes(pack([*fields, 0]))),)),
        "header over 2,048 bytes": replace(sound, entries=(replace(good, header=good.header + bytes(2048)),)),
        "header in a longer form": replace(
            sound, entries=(replace(good, header=good.header.replace(b"\x9a\x01", b"\x9a\xcc\x01", 1)),)
        ),
        "header of an act empty": replace(sound, acts=(*sound.acts, Item(b"", good.signature, None))),
        "rest with a gap": replace(sound, entries=(item(town.record, [third]),)),
        "rest of another log": replace(sound, entries=(item(town.record, [town.records("mia officer", 1)[0]]),)),
        "rest with a header that is none": replace(sound, entries=(replace(good, rest=((b"", good.signature),)),)),
    }
    refused = [_make_refused_case(name, "entry", proof) for name, proof in cases.items()]
    spoilt = town.spoilt("scc officer", "record", RECORD)
    after = town.spoilt("scc officer", "record", RECORD)
    checkpoint, other = sound.attestations
    signatures = {
        "an entry that is not signed": replace(sound, entries=(replace(good, signature=NO_SIGNATURE),)),
        "an act that is not signed": replace(
            sound, acts=(replace(sound.acts[0], signature=NO_SIGNATURE), *sound.acts[1:])
        ),
        "a checkpoint that is not signed": replace(
            sound, attestations=(replace(checkpoint, item=replace(checkpoint.item, signature=NO_SIGNATURE)), other)
        ),
        "rest that ends on a bad signature": replace(sound, record=spoilt.id, entries=(item(spoilt, [after]),)),
        "an entry signed for another network": replace(sound, entries=(_sign_for_other_network(town),)),
    }
    return refused + [_make_refused_case(name, "signature", proof) for name, proof in signatures.items()]


def _sign_for_other_network(town: Town) -> Item:
    """Return the town's record as a proof item, signed for another network."""
    place = Place(town.record.key, town.record.seq, town.record.prev)
    network = NetworkId(filler("another network"))
    row = sign_row(signer("scc officer"), network, place, kind="record", body=RECORD, time_ms=T0)
    return item(open_row(row, place))


def _make_act_cases() -> list[Case]:
    """Return cases with an act that is malformed, repeated, or signed by a key that may not sign it."""
    cases: dict[str, Callable[[Town], Sequence[EntryId]]] = {
        "an officer certifies": lambda town: [town.certify("scc officer", "x", "officer", "scc")],
        "a node certifies": lambda town: [town.certify("scc node", "x", "node", "scc")],
        "an admin certifies an admin": lambda town: [town.certify("scc admin", "x", "admin", "scc")],
        "for another agency": lambda town: [town.certify("mia", "x", "officer", "scc")],
        "an admin for another agency": lambda town: [town.certify("scc admin", "x", "officer", "mia")],
        "certified before": lambda town: [town.certify("scc", "scc officer", "officer", "scc")],
        "a root key certified": lambda town: [town.certify("mia", "ncdc", "officer", "mia")],
        "a root key that was replaced certified": lambda town: [
            *town.decide(Rekey("ncdc", signer("ncdc second").public, 0, None), "mia", "scc"),
            town.certify("mia", "ncdc", "officer", "mia"),
        ],
        "a unit named by an officer": lambda town: [town.act("scc officer", Unit("imt-4", "Team", ()))],
        "a revocation by another agency": lambda town: [town.revoke("mia", "scc officer", 2)],
        "an admin revokes an admin": lambda town: [town.revoke("scc admin", "scc admin", 1)],
        "a revocation of somebody not certified": lambda town: [
            town.act("scc", Revoke(signer("x").public, 0, None, "lost"))
        ],
        "a revocation of a root key": lambda town: [town.act("scc", Revoke(signer("scc").public, 0, None, "lost"))],
        "an officer proposes": lambda town: [town.act("scc officer", Propose(Threshold(1)))],
        "an officer approves": lambda town: town.decide(Threshold(1), "mia", "scc officer"),
        "an act's body in another kind": lambda town: [
            town.write("scc", "note", encode_act(Unit("imt-4", "Team", ()))).id
        ],
        "by a root key that was admitted again under another code": lambda town: [
            *town.decide(Admit(Agency("sss", "SSS", signer("ncdc").public)), "mia", "scc"),
            town.certify("ncdc", "x", "officer", "sss"),
        ],
        "by a root key that was given to another agency": lambda town: [
            *town.decide(Rekey("scc", signer("ncdc").public, 1, town.entries["scc"][1][0].id), "mia", "ncdc"),
            town.certify("ncdc", "x", "officer", "scc"),
        ],
        "by the new root key of an agency that is no member": lambda town: [
            *town.decide(Rekey("sss", signer("sss").public, 0, None), "mia", "scc"),
            town.certify("sss", "x", "officer", "sss"),
        ],
        "approved without a proposal": lambda town: [town.act("scc", Approve(EntryId(filler("proposal"))))],
        "approved before it is proposed": lambda town: town.decide(Threshold(1), "mia", "scc")[::-1],
        "an act twice": lambda town: town.acts[:1],
        "a proposal twice": lambda town: 2 * [town.act("scc", Propose(Threshold(1)))],
        "a record among the acts": lambda town: [town.record.id],
        "an act whose body is none": lambda town: [town.write("scc", "act", b"\x80").id],
        "an act with a space": lambda town: [
            town.write("scc", "act", encode_act(Unit("imt-4", "Team", ())), space=filler("compartment")).id
        ],
        "by a root key that was replaced": lambda town: [
            *town.decide(Rekey("scc", signer("scc second").public, 1, town.entries["scc"][1][0].id), "mia", "ncdc"),
            town.certify("scc", "x", "officer", "scc"),
        ],
        "by a new root key before it is named": lambda town: [
            town.certify("scc second", "x", "officer", "scc"),
            *town.decide(Rekey("scc", signer("scc second").public, 1, town.entries["scc"][1][0].id), "mia", "ncdc"),
        ],
        "by an admin of a removed agency": lambda town: [
            *town.decide(Remove("scc", ()), "mia", "ncdc"),
            town.certify("scc admin", "x", "officer", "scc"),
        ],
        "by the agency that would be removed": lambda town: [
            *town.decide(Remove("scc", ()), "mia", "scc"),
            town.certify("mia", "x", "officer", "mia"),
            *town.decide(Admit(Agency("scc", "SCC", signer("scc second").public)), "mia", "ncdc"),
            town.certify("scc second", "y", "officer", "scc"),
        ],
    }
    refused = []
    for name, write_acts in cases.items():
        town = Town()
        refused.append(_make_refused_case(name, "act", town.sound(*write_acts(town))))
    town = Town()
    sound = town.sound()
    acts = (*sound.acts[:4], replace(sound.acts[4], body=None))
    refused.append(_make_refused_case("an act whose body is withheld", "act", replace(sound, acts=acts)))
    return refused


def _make_standing_cases() -> list[Case]:
    """Return cases whose author or attesting node is not certified, or has been revoked."""
    refused = []
    town = Town()
    refused.append(
        _make_refused_case(
            "an author without a certificate", "standing", town.proof(town.acts[:4], [town.record], *town.both())
        )
    )
    refused.append(
        _make_refused_case(
            "a node without a certificate", "standing", town.proof(town.acts[1:], [town.record], *town.both())
        )
    )
    town = Town()
    officer = town.attest("mia officer")
    refused.append(
        _make_refused_case("attested by an officer", "standing", town.proof(town.acts, [town.record], officer))
    )
    town = Town()
    root = town.attest("mia")
    refused.append(_make_refused_case("attested by a root key", "standing", town.proof(town.acts, [town.record], root)))
    revocations: dict[str, Callable[[Town], Sequence[EntryId]]] = {
        "the author revoked before the record": lambda town: [town.revoke("scc", "scc officer", 1)],
        "the author revoked wholly": lambda town: [town.revoke("scc", "scc officer", 0)],
        "the author revoked at another branch": lambda town: [
            town.act("scc", Revoke(town.record.key, town.record.seq, EntryId(filler("other")), "lost"))
        ],
        "of two revocations the lower": lambda town: [
            town.revoke("scc", "scc officer", 1),
            town.revoke("scc admin", "scc officer", 2),
        ],
        "the node revoked wholly": lambda town: [town.revoke("mia", "mia node", 0)],
        "the admin revoked before the certificate": lambda town: [town.revoke("scc", "scc admin", 0)],
        "the root key ended before a certificate": lambda town: town.decide(
            Rekey("scc", signer("scc second").public, 0, town.entries["scc"][0][0].id), "mia", "ncdc"
        ),
        "the agency removed, and its keys cut wholly": lambda town: town.decide(
            Remove("scc", (town.cutoff("scc", 2),)), "mia", "ncdc"
        ),
    }
    for name, write_acts in revocations.items():
        town = Town()
        refused.append(_make_refused_case(name, "standing", town.sound(*write_acts(town))))
    return refused


def _make_record_cases() -> list[Case]:
    """Return cases whose entries are not one record followed by steps on it."""
    town = Town()
    other = town.entries["scc officer"][0][0]
    step = town.write("mia officer", "step", encode_step(town.record.id, "comment", {}), [town.record.id])
    step_on_other = town.write("mia officer", "step", encode_step(other.id, "comment", {}), [town.record.id])
    step_without_ref = town.write("mia officer", "step", encode_step(town.record.id, "comment", {}), [other.id])
    empty_step = town.write("mia officer", "step", b"\x80", [town.record.id])
    empty_record = town.write("scc officer", "record", b"\x80")
    step_as_note = town.write("mia officer", "note", encode_step(town.record.id, "comment", {}), [town.record.id])
    note = town.write("scc officer", "note", RECORD)
    checkpoints = town.both()

    def proof_of_entries(*entries: Entry) -> Proof:
        return town.proof(town.acts, entries, *checkpoints)

    sound = proof_of_entries(town.record)
    sealed_town = SealedTown()
    first = sealed_town.seal("record", RECORD)
    sealed_on_other = sealed_town.seal("step", encode_step(sealed_town.record.id, "comment", {}), [first.id])
    sealed_without_ref = sealed_town.seal("step", encode_step(first.id, "comment", {}), [sealed_town.record.id])
    sealed_proof = sealed_town.shown(first, sealed_town.seal("step", encode_step(first.id, "comment", {}), [first.id]))
    cases = {
        "a sealed step without its key": replace(
            sealed_proof, entries=(sealed_proof.entries[0], replace(sealed_proof.entries[1], seal=None))
        ),
        "a sealed step on another record": sealed_town.shown(first, sealed_on_other),
        "a sealed step that does not name it": sealed_town.shown(first, sealed_without_ref),
        "a sealed step first": sealed_town.shown(sealed_on_other),
        "another record first": replace(sound, record=other.id),
        "a record's body in another kind first": proof_of_entries(note),
        "a step first": proof_of_entries(step),
        "a step on another record": proof_of_entries(town.record, step_on_other),
        "a step that does not name it": proof_of_entries(town.record, step_without_ref),
        "a step whose body is none": proof_of_entries(town.record, empty_step),
        "a record whose body is none": proof_of_entries(empty_record),
        "another record among the steps": proof_of_entries(town.record, other),
        "an entry of another kind": proof_of_entries(town.record, step_as_note),
        "the record's body withheld": replace(sound, entries=(replace(sound.entries[0], body=None),)),
    }
    return [_make_refused_case(name, "record", proof) for name, proof in cases.items()]


def _make_checkpoint_cases() -> list[Case]:
    """Return cases whose checkpoint is malformed, of the wrong kind, or has an invalid note."""
    refused = []
    town = Town()
    refused.append(
        _make_refused_case(
            "a note by another node",
            "checkpoint",
            town.proof(town.acts, [town.record], town.attest("scc node", by="mia node")),
        )
    )
    town = Town()
    wrong_kind = town.attest("scc node", kind="address")
    refused.append(
        _make_refused_case("an entry of kind address", "checkpoint", town.proof(town.acts, [town.record], wrong_kind))
    )
    town = Town()
    with_space = town.attest("scc node", space=filler("compartment"))
    refused.append(
        _make_refused_case("a checkpoint with a space", "checkpoint", town.proof(town.acts, [town.record], with_space))
    )
    town = Town()
    sound = town.sound()
    first, other = sound.attestations
    withheld = replace(sound, attestations=(first, replace(other, item=replace(other.item, body=None))))
    refused.append(_make_refused_case("a checkpoint whose body is withheld", "checkpoint", withheld))
    body = town.entries["scc node"][-1][0].body or b""
    fields = decode(body, size_max=1 << 20)
    assert isinstance(fields, dict)
    heads = fields["heads"]
    assert isinstance(heads, bytes)
    bodies = {
        "not the last entry of a checkpoint": fields | {"rest": 1},
        "heads out of order": fields | {"heads": heads[72:] + heads[:72]},
        "heads cut short": fields | {"heads": heads[:71]},
        "a head of size 0 with an id": fields | {"heads": heads[:32] + bytes(8) + heads[40:]},
        "one field more": fields | {"more": 1},
        "a note of other numbers": fields | {"entries": 99},
    }
    for name, changed_fields in bodies.items():
        town = Town()
        checkpoint = town.attest("mia node")
        path = town.path(checkpoint, town.record, 0)
        # The note in this body is by scc's node, so that node writes it.
        entry = town.write("scc node", "checkpoint", encode(changed_fields))
        proof = town.proof(town.acts, [town.record])
        refused.append(
            _make_refused_case(name, "checkpoint", replace(proof, attestations=(Attestation(item(entry), (path,)),)))
        )
    return refused


def _make_path_cases() -> list[Case]:
    """Return cases whose Merkle path does not lead to the checkpoint's root."""
    town = Town()
    town.records("scc officer", 3)
    sound = town.sound()
    first, other = sound.attestations
    [path] = first.paths
    cases = {
        "to another leaf": replace(path, leaf=path.leaf ^ 1),
        "another size": replace(path, size=path.size + 1),
        "a smaller size": replace(path, size=2),
        "size 0": replace(path, size=0, log=()),
        "size not above the seq": replace(path, size=1, log=()),
        "leaf past the end": replace(path, leaf=99),
        "a hash left out of the log's": replace(path, log=path.log[:-1]),
        "a hash more in the log's": replace(path, log=(*path.log, bytes(32))),
        "a hash left out of the ledger's": replace(path, ledger=path.ledger[1:]),
        "a hash more in the ledger's": replace(path, ledger=(*path.ledger, bytes(32))),
        "hashes in another order": replace(path, ledger=path.ledger[::-1]),
        "a hash changed": replace(path, log=(filler("hash"), *path.log[1:])),
        "that of the other node": other.paths[0],
    }
    refused = [
        _make_refused_case(
            f"path: {name}", "path", replace(sound, attestations=(replace(first, paths=(changed,)), other))
        )
        for name, changed in cases.items()
    ]
    town = Town()
    false_checkpoint = town.attest("mia node", filler("a root"))
    refused.append(
        _make_refused_case(
            "a checkpoint of another root", "path", town.proof(town.acts, [town.record], false_checkpoint)
        )
    )
    return refused
