"""Generate `checkpoint.json`, and the cases about checkpoints and Merkle proofs in `body.json` and `merkle.json`."""

from collections.abc import Sequence
from dataclasses import replace

from keys.signing import PublicKey
from protocol.body import Alarm, Consultation, encode_alarm, encode_consultation, encode_search
from protocol.checkpoint import (
    Attested,
    CheckpointChain,
    State,
    draft,
    note_key,
    parse_checkpoint,
    render_note,
    sign_followed,
)
from protocol.codec import decode, encode
from protocol.entry import EntryId
from protocol.merkle import EMPTY_ROOT, consistency_proof, inclusion_proof, tree_root
from protocol.reading_signature import encode_reading
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.vector_cast import NETWORK, Case, bad, filler, plain
from tests.vectors.formats.reading import signed_reading


def checkpoints() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `checkpoint.json` (SPEC.md 15.1)."""
    node, other_node = signer("mia node"), signer("scc node")
    keys = sorted(signer(f"log {number}").public for number in range(4))

    def head(index: int, size: int) -> Attested:
        return Attested(keys[index], size, EntryId(filler(f"entry {index} {size}")))

    root = filler("a root")
    first_heads = [head(0, 3), head(1, 1)]
    grown_heads = [head(0, 3), head(1, 4), head(2, 1)]
    shrunk_heads = [head(0, 5), head(2, 1)]
    full = draft(node, NETWORK, root, first_heads, None)
    grown = draft(node, NETWORK, root, grown_heads, _to_state(first_heads))
    shrunk = draft(node, NETWORK, root, shrunk_heads, _to_state(grown_heads))
    parts = _split_checkpoint(draft(node, NETWORK, root, grown_heads, None)[0])
    runs: dict[str, tuple[list[tuple[int, bytes]], list[Attested]]] = {
        "empty": ([(0, draft(node, NETWORK, EMPTY_ROOT, [], None)[0])], []),
        "full": ([(0, full[0])], first_heads),
        "grown": ([(0, full[0]), (7, grown[0])], grown_heads),
        "a log that counts no more": ([(0, full[0]), (1, grown[0]), (2, shrunk[0])], shrunk_heads),
        "full again": ([(0, full[0]), (5, draft(node, NETWORK, root, shrunk_heads, None)[0])], shrunk_heads),
        "nothing changed": (
            [(0, full[0]), (1, draft(node, NETWORK, root, first_heads, _to_state(first_heads))[0])],
            first_heads,
        ),
        "in three entries": ([(0, full[0]), (4, parts[0]), (5, parts[1]), (6, parts[2])], grown_heads),
        "after one that was left incomplete": ([(0, full[0]), (4, parts[0]), (9, grown[0])], grown_heads),
        "after one that is malformed": ([(0, full[0]), (4, b"\x80"), (9, grown[0])], grown_heads),
        "after one that does not add up": ([(0, full[0]), (4, shrunk[0]), (9, grown[0])], grown_heads),
    }
    valid = [_make_chain_case(name, run, heads) for name, (run, heads) in runs.items()]
    leaves = [filler(f"own entry {number}") for number in range(5)]
    followed = sign_followed(node, NETWORK, parse_checkpoint(full[0]), len(leaves), tree_root(leaves))
    witnessed = {"followed": followed.hex(), "ids": [leaf.hex() for leaf in leaves]}
    valid.append(_make_chain_case("a checkpoint that witnesses follow", [(4, full[0])], first_heads) | witnessed)
    broken: dict[str, tuple[list[tuple[int, bytes]], str]] = {
        "not full, and none before it": ([(0, grown[0])], "it is not full, and none comes before it"),
        "parts with an entry between": ([(4, parts[0]), (6, parts[1]), (7, parts[2])], "not one right after another"),
        "parts out of order": ([(4, parts[0]), (5, parts[2])], "rest goes down by one"),
        "parts that differ": (
            [(4, parts[0]), (5, _replace_fields(parts[1], root=filler("b"))), (6, parts[2])],
            "same fields",
        ),
        "a part is left out": (
            [(4, _replace_fields(parts[0], rest=3)), (5, parts[1]), (6, parts[2])],
            "rest goes down",
        ),
        **{
            f"parts that differ in {name}": (
                [(4, parts[0]), (5, _replace_fields(parts[1], **{name: value})), (6, parts[2])],
                "same fields",
            )
            for name, value in (("full", False), ("logs", 1), ("entries", 1), ("note", bytes(64)))
        },
        "parts whose heads go back": (
            [(4, _replace_fields(parts[1], rest=1)), (5, _replace_fields(parts[0], rest=0))],
            "ascending",
        ),
        "all heads, not full, and none before it": (
            [(0, _replace_fields(full[0], full=False))],
            "the first one is full",
        ),
        "all parts, two of them exchanged": (
            [(4, _replace_fields(parts[1], rest=2)), (5, _replace_fields(parts[0], rest=1)), (6, parts[2])],
            "ascending",
        ),
        "does not add up": ([(0, full[0]), (1, shrunk[0])], "other numbers of logs and entries"),
    }
    refused: list[Case] = [
        {"name": name, "seqs": [seq for seq, _ in run], "bodies": [body.hex() for _, body in run], "reason": reason}
        for name, (run, reason) in broken.items()
    ]
    note = render_note(node.public, NETWORK, parse_checkpoint(full[0]))
    text = note.decode()
    notes = {
        "a note by another node": render_note(other_node.public, NETWORK, parse_checkpoint(full[0])),
        "a note of other logs": note.replace(b"\n2\n", b"\n3\n"),
        "a note with a leading zero": note.replace(b"\n2\n", b"\n02\n"),
        "a note of another network": note.replace(NETWORK.hex().encode(), bytes(32).hex().encode()),
        "a note without its blank line": text.replace("\n\n", "\n").encode(),
        "a note without a signature": note.split(b"\n\n")[0],
        "a hyphen for the dash": text.replace("—", "-").encode(),
        "upper case": note.replace(b"hamkor/", b"Hamkor/"),
    }
    refused += [
        {"name": name, "note": raw.hex(), "key": node.public.hex(), "reason": "note"} for name, raw in notes.items()
    ]
    about = (
        "SPEC.md 15.1. `bodies` are a node's checkpoint entries at `seqs` of its log; after the last its state is"
        " `state` ([key, size, id]). `note` is the file of the last one's note, `vkey` the key for verifiers of notes;"
        " `followed` is what the node exports for witnesses, where its log has the `ids`."
        " Refused: the last of `bodies` is no checkpoint, or `note` is no note by `key`."
    )
    return about, valid, refused


def _to_state(heads: Sequence[Attested]) -> State:
    """Return the checkpoint state that consists of these heads."""
    return {head.key: (head.size, head.id or EntryId(b"")) for head in heads}


def _split_checkpoint(body: bytes) -> list[bytes]:
    """Split the body of a checkpoint with three heads into three bodies with one head each."""
    heads = decode(body, size_max=1 << 20)["heads"]  # type: ignore[index, call-overload]
    assert isinstance(heads, bytes)
    return [_replace_fields(body, heads=heads[72 * index : 72 * index + 72], rest=2 - index) for index in range(3)]


def _replace_fields(body: bytes, **fields: object) -> bytes:
    """Return the encoded map `body` with these fields replaced or added."""
    original = decode(body, size_max=1 << 20)
    assert isinstance(original, dict)
    return encode(original | fields)


def _make_chain_case(name: str, run: list[tuple[int, bytes]], heads: list[Attested]) -> Case:
    """Return a valid case in which the (seq, body) pairs in `run` lead to the state `heads`."""
    node = signer("mia node").public
    last = parse_checkpoint(run[-1][1])
    chain = CheckpointChain()
    completed = [chain.take(seq, body)[0] for seq, body in run]
    assert completed[-1] is not None, name
    return {
        "name": name,
        "key": node.hex(),
        "network_id": NETWORK.hex(),
        "seqs": [seq for seq, _ in run],
        "bodies": [body.hex() for _, body in run],
        "root": last.root.hex(),
        "logs": len(heads),
        "entries": sum(head.size for head in heads),
        "state": [[head.key.hex(), head.size, (head.id or b"").hex()] for head in heads],
        "note": render_note(node, NETWORK, last).hex(),
        "vkey": note_key(node),
    }


# -- Cases that tests/vectors/make_vectors.py adds to body.json and merkle.json ----------------------------------


def attesting_bodies() -> tuple[list[Case], list[Case]]:
    """Return valid and refused checkpoint, alarm, consultation, reading and search bodies (SPEC.md 12, 15)."""
    node = signer("mia node")
    heads = [
        Attested(PublicKey(filler("log a")), 3, EntryId(filler("entry a"))),
        Attested(PublicKey(filler("log b")), 1, EntryId(filler("entry b"))),
    ]
    heads.sort()
    [body] = draft(node, NETWORK, filler("root"), heads, None)
    [shrunk_body] = draft(
        node, NETWORK, filler("root"), heads[:1], {head.key: (head.size, EntryId(b"")) for head in heads}
    )
    ids = tuple(sorted(EntryId(filler(f"record {number}")) for number in range(3)))
    read = Consultation(ids, "show", signer("mia officer").public, "aziza", "tekshiruv 14/26")
    _statement, reading = signed_reading(read)
    good = {
        "checkpoint": ("checkpoint", body),
        "checkpoint, one log no more": ("checkpoint", shrunk_body),
        "checkpoint of nothing": ("checkpoint", draft(node, NETWORK, EMPTY_ROOT, [], None)[0]),
        "alarm": ("alarm", encode_alarm(Alarm(ids[0], filler("root")))),
        "consultation": ("consultation", encode_consultation(read)),
        "consultation, as it is sealed": (
            "consultation",
            encode_consultation(replace(read, signed=reading)),
        ),
        "reading": ("reading", encode_reading(reading)),
        "search": ("search", encode_search(replace(read, records=()))),
        "search, signed": ("search", encode_search(replace(read, records=(), signed=reading))),
        "reading with a name this version does not know": (
            "reading",
            _replace_fields(encode_reading(reading), more=1),
        ),
        "consultation without an officer": ("consultation", encode_consultation(replace(read, officer=None))),
    }
    valid: list[Case] = [
        {"name": name, "kind": kind, "hex": raw.hex(), "value": plain(decode(raw, size_max=1 << 20))}
        for name, (kind, raw) in good.items()
    ]
    packed_heads = decode(body, size_max=1 << 20)["heads"]  # type: ignore[index, call-overload]
    assert isinstance(packed_heads, bytes)
    alarm, consultation, signature = good["alarm"][1], good["consultation"][1], good["reading"][1]
    wrong = {
        "checkpoint, heads out of order": (
            "checkpoint",
            _replace_fields(body, heads=packed_heads[72:] + packed_heads[:72]),
            "ascending",
        ),
        "checkpoint, a log twice": ("checkpoint", _replace_fields(body, heads=packed_heads[:72] * 2), "each key once"),
        "checkpoint, 71 bytes of heads": (
            "checkpoint",
            _replace_fields(body, heads=packed_heads[:71]),
            "72 bytes each",
        ),
        "checkpoint, size 0 with an id": (
            "checkpoint",
            _replace_fields(body, heads=packed_heads[:32] + bytes(8) + packed_heads[40:72]),
            "zeros exactly when the size is 0",
        ),
        "checkpoint, a size without an id": (
            "checkpoint",
            _replace_fields(body, heads=packed_heads[:40] + bytes(32)),
            "zeros",
        ),
        "checkpoint, size over 2^53-1": (
            "checkpoint",
            _replace_fields(body, heads=packed_heads[:32] + b"\xff" * 8 + packed_heads[40:72]),
            "2^53-1",
        ),
        "checkpoint, full is 1": ("checkpoint", _replace_fields(body, full=1), "true or false"),
        "checkpoint, rest below 0": ("checkpoint", _replace_fields(body, rest=-1), "from 0"),
        "checkpoint, note of 63 bytes": ("checkpoint", _replace_fields(body, note=bytes(63)), "64 bytes"),
        "checkpoint, one field more": ("checkpoint", _replace_fields(body, more=1), "exactly these fields"),
        "alarm, root of 31 bytes": ("alarm", _replace_fields(alarm, root=bytes(31)), "32 bytes"),
        "alarm, one field more": ("alarm", _replace_fields(alarm, more=1), "exactly these fields"),
        "consultation of nothing": ("consultation", _replace_fields(consultation, records=[]), "1 to 500"),
        "consultation of 501": (
            "consultation",
            _replace_fields(consultation, records=[number.to_bytes(32, "big") for number in range(501)]),
            "1 to 500",
        ),
        "consultation, records out of order": (
            "consultation",
            _replace_fields(consultation, records=[*ids[::-1]]),
            "ascending",
        ),
        "consultation without a purpose": ("consultation", _replace_fields(consultation, why=""), "1 to 2,000 bytes"),
        "consultation, purpose of 2,001 bytes": (
            "consultation",
            _replace_fields(consultation, why="a" * 2001),
            "1 to 2,000 bytes",
        ),
        "consultation, a control character": ("consultation", _replace_fields(consultation, why="a\x1b"), "4.6"),
        "consultation, a signature without a time": (
            "consultation",
            _replace_fields(consultation, signature=bytes(64), path=[], size=1),
            "whole number",
        ),
        "consultation, one field more": ("consultation", _replace_fields(consultation, more=1), "exactly these fields"),
        "consultation, an officer's name": (
            "consultation",
            _replace_fields(consultation, officer="A."),
            "nil or 32 bytes",
        ),
        "reading, signature of 63 bytes": ("reading", _replace_fields(signature, signature=bytes(63)), "64 bytes"),
        "reading without a time": ("reading", _replace_fields(signature, time_ms=None), "whole number"),
        "reading, salt of 15 bytes": ("reading", _replace_fields(signature, salt=bytes(15)), "16 bytes"),
        "reading, the third of two": ("reading", _replace_fields(signature, index=2, size=2), "whole number"),
        "reading, a path of 65 hashes": ("reading", _replace_fields(signature, path=[bytes(32)] * 65), "at most 64"),
        "reading, a hash of 31 bytes": ("reading", _replace_fields(signature, path=[bytes(31)]), "32 bytes"),
        "search with records": ("search", _replace_fields(consultation), "exactly these fields"),
    }
    return valid, [bad(name, raw, reason, kind=kind) for name, (kind, raw, reason) in wrong.items()]


def tree_proofs() -> tuple[list[Case], list[Case]]:
    """Return valid and refused cases of inclusion and consistency proofs (SPEC.md 7)."""
    leaves = [filler(f"leaf {number}") for number in range(33)]
    valid: list[Case] = []
    refused: list[Case] = []
    for size, index in ((1, 0), (2, 1), (3, 2), (5, 4), (7, 3), (8, 0), (13, 12), (33, 17), (33, 32)):
        path = inclusion_proof(leaves[:size], index)
        valid.append(_make_inclusion_case(f"leaf {index} of {size}", size, index, leaves[index], path, leaves))
    for first, size in ((1, 1), (1, 2), (2, 3), (3, 7), (4, 7), (6, 8), (8, 8), (12, 33), (32, 33)):
        valid.append(
            _make_consistency_case(f"{first} of {size}", first, size, leaves, consistency_proof(leaves[:size], first))
        )
    path = inclusion_proof(leaves[:13], 5)
    good = _make_inclusion_case("", 13, 5, leaves[5], path, leaves)
    changes: dict[str, Case] = {
        "nothing in a tree of size 0": {"size": 0, "index": 0, "root": EMPTY_ROOT.hex(), "path": []},
        "the empty root in a tree of size 0": {
            "size": 0,
            "index": 0,
            "root": EMPTY_ROOT.hex(),
            "leaf": EMPTY_ROOT.hex(),
            "path": [],
        },
        "an index past the end": {"index": 13},
        "another index": {"index": 4},
        "another size": {"size": 20},
        "another leaf": {"leaf": leaves[4].hex()},
        "a path too short": {"path": [digest.hex() for digest in path[:-1]]},
        "a path too long": {"path": [digest.hex() for digest in [*path, leaves[0]]]},
        "an empty path": {"path": []},
        "hashes out of order": {"path": [digest.hex() for digest in path[::-1]]},
        "another root": {"root": leaves[0].hex()},
        "a path in a tree of one": {"size": 1, "index": 0, "leaf": leaves[0].hex(), "root": leaves[0].hex()},
    }
    for name, changed in changes.items():
        refused.append(good | {"name": f"inclusion: {name}"} | changed)
    proof = consistency_proof(leaves[:13], 6)
    grown = _make_consistency_case("", 6, 13, leaves, proof)
    same = _make_consistency_case("", 8, 8, leaves, [])
    damaged: list[tuple[Case, str, Case]] = [
        (grown, "from size 0", {"first": 0, "first_root": EMPTY_ROOT.hex(), "proof": []}),
        (
            grown,
            "from size 0 to 0",
            {"first": 0, "size": 0, "first_root": EMPTY_ROOT.hex(), "root": EMPTY_ROOT.hex(), "proof": []},
        ),
        (grown, "from size 0 with a proof", {"first": 0, "first_root": EMPTY_ROOT.hex()}),
        (grown, "from a greater size", {"first": 14}),
        (grown, "another first size", {"first": 7}),
        (grown, "another size", {"size": 30}),
        (grown, "another first root", {"first_root": leaves[0].hex()}),
        (grown, "another root", {"root": leaves[0].hex()}),
        (grown, "an empty proof", {"proof": []}),
        (grown, "a proof too short", {"proof": [digest.hex() for digest in proof[:-1]]}),
        (grown, "a proof too long", {"proof": [digest.hex() for digest in [*proof, leaves[0]]]}),
        (same, "same size, another root", {"root": leaves[0].hex()}),
        (same, "same size, with a proof", {"proof": [leaves[0].hex()]}),
    ]
    for base, name, changed in damaged:
        refused.append(base | {"name": f"consistency: {name}"} | changed)
    return valid, refused


def _make_inclusion_case(
    name: str, size: int, index: int, leaf: bytes, path: Sequence[bytes], leaves: Sequence[bytes]
) -> Case:
    """Return a case in which `path` is to prove `leaf` at `index` in the tree of the first `size` leaves."""
    return {
        "name": name,
        "size": size,
        "index": index,
        "leaf": leaf.hex(),
        "path": [digest.hex() for digest in path],
        "root": tree_root(leaves[:size]).hex(),
    }


def _make_consistency_case(name: str, first: int, size: int, leaves: Sequence[bytes], proof: Sequence[bytes]) -> Case:
    """Return a case in which `proof` is to show that the tree of `size` leaves extends that of `first` leaves."""
    return {
        "name": name,
        "first": first,
        "size": size,
        "first_root": tree_root(leaves[:first]).hex(),
        "root": tree_root(leaves[:size]).hex(),
        "proof": [digest.hex() for digest in proof],
    }
