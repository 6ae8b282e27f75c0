"""Cases that break exactly one rule, or lie exactly on a limit.

A refused row whose signature is also invalid tests nothing, because a reader that forgot the rule still refuses it. So
everything here is correctly signed. `EDGES` maps the name of a JSON file to the function that returns additional valid
and refused cases for it.
"""

from collections.abc import Callable
from hashlib import sha256, sha512
from typing import Final

from keys.signing import PublicKey
from protocol.charter import CONTEXT as CHARTER_CONTEXT
from protocol.codec import encode, pack, unpack_row
from protocol.container import pack_file
from protocol.entry import EntryId, Place, open_row, sign_row, signed_bytes
from tests.vectors.fixtures.vector_cast import (
    NETWORK,
    OFFICER,
    T0,
    Case,
    bad,
    filler,
    founded,
    in_order,
    placed,
    plain,
    seeded,
)

type _Cases = tuple[list[Case], list[Case]]
_ORDER: Final = 2**252 + 27742317777372353535851937790883648493  # The order of Ed25519's group (RFC 8032).
_NEUTRAL: Final = (1).to_bytes(32, "little")  # The point of order 1. Read as a scalar, it is 1.
_BASE: Final = bytes.fromhex("58" + "66" * 31)
_START: Final = Place(OFFICER.public, 0, None)
_EXTRA_FIELD: Final[dict[str, object]] = {"more": 1}
_NO_FIELDS: Final[Case] = {}
_SHORT_ID: Final = bytes(31)


def _make_valid_case(name: str, value: object) -> Case:
    """Return a valid case with the encoding of `value` and its JSON form."""
    return {"name": name, "hex": encode(value).hex(), "value": plain(in_order(value))}


def _make_codec_cases() -> _Cases:
    longer = {
        "65535 in uint 32": "ce0000ffff",
        "2^32-1 in uint 64": "cf00000000ffffffff",
        "-32768 in int 32": "d2ffff8000",
        "-2^31 in int 64": "d3ffffffff80000000",
    }
    refused = [bad(name, bytes.fromhex(digits), "the shortest form") for name, digits in longer.items()]
    return [_make_valid_case("keys that UTF-16 would sort otherwise", {"\uff5e": 1, "\U00010000": 2})], refused


def _make_invalid_certificates() -> dict[str, object]:
    """Return `certify` acts with one invalid field each, by case name."""
    valid_fields: Case = {
        "act": "certify",
        "agency": "mia",
        "consent": None,
        "name": "Ali",
        "rank": "officer",
        "roles": [],
        "subject": OFFICER.public,
        "unit": "",
    }
    return {
        "certify with a consent of 63 bytes": valid_fields | {"consent": bytes(63)},
        "certify for a unit in capitals": valid_fields | {"unit": "IMT"},
    }


def _make_invalid_proposals() -> dict[str, object]:
    """Return `propose` acts with one invalid field each, by case name."""
    valid_fields: dict[str, dict[str, object]] = {
        "admit": {"key": OFFICER.public, "name": "sss", "title": "Agency"},
        "rekey": {"id": None, "key": OFFICER.public, "name": "scc", "seq": 0},
        "remove": {"cutoffs": [], "name": "scc"},
    }
    faults: list[tuple[str, str, dict[str, object]]] = [
        ("admit rekey remove", "a field more", _EXTRA_FIELD),
        ("admit rekey remove", "a code in capitals", {"name": "SCC"}),
        ("admit rekey", "a key of 31 bytes", {"key": _SHORT_ID}),
        ("admit", "an empty title", {"title": ""}),
        ("rekey", "a cutoff at nothing and seq 1", {"seq": 1}),
        ("remove", "a cutoff of four items", {"cutoffs": [[OFFICER.public, 0, None, 0]]}),
        ("remove", "a cutoff of a key of 31 bytes", {"cutoffs": [[_SHORT_ID, 0, None]]}),
    ]
    return {
        f"{change} with {name}": {"act": "propose", "change": {change: valid_fields[change] | fault}}
        for changes, name, fault in faults
        for change in changes.split()
    }


def _make_act_cases() -> _Cases:
    unit = {"act": "unit", "regions": [], "title": "Team", "unit": "imt-4"}
    revoke = {"act": "revoke", "id": None, "reason": "x" * 2000, "seq": 0, "subject": OFFICER.public}
    removal = {"cutoffs": [], "name": "scc"}
    regions = [f"UZ-{number:02}" for number in range(65)]
    valid = [
        _make_valid_case("a title of 200 bytes", unit | {"title": "ж" * 100}),
        _make_valid_case("a reason of 2,000 bytes", revoke),
        _make_valid_case("a title with a soft hyphen and a joiner", unit | {"title": "a\u00ad\u200db"}),
        _make_valid_case("64 regions", unit | {"regions": regions[:64]}),
    ]
    forbidden = (0x1F, 0x7F, 0x9F, 0x61C, 0x200E, 0x200F, 0x2028, 0x202E, 0x2066, 0x2069)
    refused = {
        "a title of 101 letters and 202 bytes": unit | {"title": "ж" * 101},
        **{f"a title with U+{point:04X}": unit | {"title": f"a{chr(point)}"} for point in forbidden},
        "a code with an underscore": unit | {"unit": "imt_4"},
        "a code with a line feed": unit | {"unit": "imt\n"},
        "propose threshold 65": {"act": "propose", "change": {"threshold": 65}},
        "propose two sound changes": {"act": "propose", "change": {"remove": removal, "threshold": 2}},
        "65 regions": unit | {"regions": regions},
        "unit with a field more": unit | _EXTRA_FIELD,
        "revoke with a field more": revoke | _EXTRA_FIELD,
        "revoke a key of 31 bytes": revoke | {"subject": _SHORT_ID},
        "propose with a field more": {"act": "propose", "change": {"threshold": 2}} | _EXTRA_FIELD,
        "approve with a field more": {"act": "approve", "proposal": bytes(32)} | _EXTRA_FIELD,
        **_make_invalid_certificates(),
        **_make_invalid_proposals(),
    }
    return valid, [bad(name, encode(act), "the form of the field") for name, act in refused.items()]


def _make_body_cases() -> _Cases:
    unknown = _make_valid_case("a record of an unknown type", {"fields": {"any": 1}, "type": "unheard_of"}) | {
        "kind": "record"
    }
    digit = bad("a type that begins with a digit", encode({"fields": {}, "type": "4x4"}), "a word", kind="record")
    consultation = {"command": "show", "officer": None, "records": [bytes(32)], "user": "desk", "why": "case 7"}
    reading = {"index": 0, "path": [], "salt": bytes(16), "signature": bytes(64), "size": 1, "time_ms": 0}
    checkpoint = {"entries": 0, "full": True, "heads": b"", "logs": 0, "note": bytes(64), "rest": 0}
    words = [f"w{number:03}" for number in range(257)]
    faults: dict[str, object] = {
        "step whose fields are a list": {"fields": [], "record": bytes(32), "step": "comment"},
        "address that is empty": {"addresses": [""]},
        "address of 257 bytes": {"addresses": ["a" * 257]},
        "version with 257 words": {"can": words, "program": "a"},
        "version with a word in capitals": {"can": ["Fleets"], "program": "a"},
        "consultation without a command": consultation | {"command": ""},
        "consultation without a user": consultation | {"user": ""},
        "consultation of an id of 31 bytes": consultation | {"records": [_SHORT_ID]},
        "reading with an index below 0": reading | {"index": -1},
        "reading of size 2^53": reading | {"size": 2**53},
        "checkpoint with a root of 31 bytes": checkpoint | {"root": _SHORT_ID},
        "alarm about an id of 31 bytes": {"checkpoint": _SHORT_ID, "root": bytes(32)},
    }
    refused = [bad(name, encode(body), "the form of the field", kind=name.split()[0]) for name, body in faults.items()]
    return [unknown], [digit, *refused]


def _make_charter_cases() -> _Cases:
    def refused(
        name: str, count: int = 1, agency: Case = _NO_FIELDS, file: Case = _NO_FIELDS, **fields: object
    ) -> Case:
        """Return a refused case of a correctly signed charter of `count` agencies.

        `agency` overrides fields of every agency, `file` those of the file, and `fields` those of the charter.
        """
        keys = {f"a{number:02}": seeded(f"root {number}") for number in range(count)}
        agencies = [{"key": key.public, "name": code, "title": "Agency", **agency} for code, key in keys.items()]
        charter = {**founded().charter.value(), "agencies": agencies, "threshold": 1, **fields}
        signatures = {code: key.sign(CHARTER_CONTEXT + encode(charter)) for code, key in keys.items()}
        return bad(name, pack_file("charter", {"charter": charter, "signatures": signatures, **file}), "its form")

    return [], [
        refused("65 agencies", 65),
        refused("founded before 1970", founded_ms=-1),
        refused("an agency with a field more", agency=_EXTRA_FIELD),
        refused("a file with a field more", file={"x": 1}),
        refused("an agency without a title", agency={"title": ""}),
    ]


def _make_invitation_cases() -> _Cases:
    valid_fields = {"addresses": [], "bundle": b"", "charter": b""}
    changes: dict[str, dict[str, object]] = {
        "one field more": {"more": 1},
        "257 addresses": {"addresses": ["/dns4/a/tcp/1"] * 257},
    }
    return [], [
        bad(f"invitation, {name}", pack_file("invitation", valid_fields | change), "its fields", kind="invitation")
        for name, change in changes.items()
    ]


def _to_scalar(raw: bytes) -> int:
    return int.from_bytes(raw, "little")


def _sign_with_unreduced_s(message: bytes) -> bytes:
    """Return the officer's signature with the group order added to S. Only strict verification rejects it."""
    signature = OFFICER.sign(message)
    return signature[:32] + (_to_scalar(signature[32:]) + _ORDER).to_bytes(32, "little")


def _sign_with_small_order_r(message: bytes) -> bytes:
    """Return a signature by the officer whose R is the neutral point. Only strict verification rejects it."""
    secret = _to_scalar(sha512(OFFICER.seed).digest()[:32]) & (2**254 - 8) | 2**254
    challenge = _to_scalar(sha512(_NEUTRAL + OFFICER.public + message).digest())
    return _NEUTRAL + (challenge * secret % _ORDER).to_bytes(32, "little")


def _make_entry_cases() -> _Cases:
    def signed(
        name: str, sign: Callable[[bytes], bytes] | None = None, place: Place = _START, **changed: object
    ) -> Case:
        """Return a refused case of a row with the `changed` header fields, signed by `sign` or else by the officer."""
        fields = {"refs": [], "kind": "record", "space": None, "size": 1, "hash": filler("body"), "time": T0} | changed
        refs, kind, space, size, hashed, time_ms = fields.values()
        signature = (sign or OFFICER.sign)(
            signed_bytes(NETWORK, encode([1, place.key, 0, place.prev, *fields.values()]))
        )
        row = encode([kind, time_ms, refs, space, [size, hashed], signature])
        reason, error = ("strict verification", "admission") if sign else ("the form of the field", "format")
        return bad(name, row, reason, error=error) | {"network_id": NETWORK.hex()} | placed(place)

    ids = sorted(filler(f"ref {number}") for number in range(33))
    return [], [
        signed("signed, 33 refs", refs=ids),
        signed("signed, refs descend", refs=[ids[1], ids[0]]),
        signed("signed, kind in capitals", kind="Record"),
        signed("signed, space of 31 bytes", space=bytes(31)),
        signed("signed, body too large", size=262_145),
        signed("signed, time below 0", time=-1),
        signed("signed, a ref of 31 bytes", refs=[_SHORT_ID]),
        signed("signed, a body's hash of 31 bytes", hash=_SHORT_ID),
        signed("signed, prev at seq 0", place=Place(OFFICER.public, 0, EntryId(ids[0]))),
        signed("the equation holds, S is not reduced", _sign_with_unreduced_s),
        signed("the equation holds, R has small order", _sign_with_small_order_r),
        signed(
            "the equation holds, the key has small order",
            lambda _: _BASE + _NEUTRAL,
            Place(PublicKey(_NEUTRAL), 0, None),
        ),
    ]


def _make_chain_cases() -> _Cases:
    def run(name: str, kinds: list[str], *, unsigned: int = -1, bare: bool = False, space: bytes | None = None) -> Case:
        """Return a case of a run with an entry of each of these kinds.

        The entry at seq `unsigned` gets an invalid signature. With `bare`, all bodies are left out.
        """
        place, rows, ids = _START, [], []
        for seq, kind in enumerate(kinds):
            fields = list(unpack_row(sign_row(OFFICER, NETWORK, place, kind=kind, body=b"", time_ms=0, space=space)))
            body = [0, sha256().digest()] if bare else b""
            signature = bytes(64) if seq == unsigned else fields[5]
            row = bytes(pack([*fields[:4], body, signature]))
            entry = open_row(row, place)
            rows.append(row.hex())
            ids.append(entry.id.hex())
            place = entry.after
        return {"name": name, "network_id": NETWORK.hex(), **placed(_START), "rows": rows, "ids": ids}

    valid = [
        run("a record, a step and an unknown kind without their bodies", ["record", "step", "x"], bare=True),
        run("an act with a space, without its body", ["act"], bare=True, space=filler("compartment")),
    ]
    kinds_needing_body = "act address alarm checkpoint consultation erasure readers reading search team version"
    refused = [
        run("an act is not signed", ["act", "record"], unsigned=0) | {"reason": "signature"},
        run("the entry at seq 127 is not signed", ["x"] * 129, unsigned=127) | {"reason": "signature"},
        *(
            run(f"{kind} without its body", [kind], bare=True) | {"reason": "body"}
            for kind in kinds_needing_body.split()
        ),
    ]
    return valid, [case | {"error": "admission"} for case in refused]


def _make_frame_cases() -> _Cases:
    runs = [[OFFICER.public, 0, None, [b""] * count] for count in (4096, 1)]
    return [], [
        bad("4,097 rows in two runs", b"\x00" + encode(runs), "at most 4,096 rows in a frame"),
        bad("a run of five items", b"\x00" + encode([[*runs[1], 0]]), "key, seq, prev, rows"),
        bad("a run at seq 2^53", b"\x00" + encode([[OFFICER.public, 2**53, bytes(32), [b""]]]), "0 to 2^53-1"),
    ]


def _make_message_cases() -> _Cases:
    key = OFFICER.public
    ranges = {
        "two ranges end alike": [[b"\x40", 0], [b"\x40", 0]],
        "a head at its range's upper": [[key, 3, [[key, 1, filler("head"), False]], b""]],
    }
    refused = [bad(name, encode(["ranges", bytes(8), parts]), "ranges ascend") for name, parts in ranges.items()]
    return [_make_valid_case("a reason of 200 Cyrillic letters", ["bye", "ж" * 200])], refused


def _make_merkle_cases() -> _Cases:
    leaf = filler("leaf 0").hex()
    return [], [{"name": "inclusion: leaf 1 of 1", "leaf": leaf, "index": 1, "size": 1, "root": leaf, "path": []}]


EDGES: Final[dict[str, Callable[[], _Cases]]] = {
    "act": _make_act_cases,
    "body": _make_body_cases,
    "bundle": _make_invitation_cases,
    "chain": _make_chain_cases,
    "charter": _make_charter_cases,
    "codec": _make_codec_cases,
    "entry": _make_entry_cases,
    "frame": _make_frame_cases,
    "merkle": _make_merkle_cases,
    "message": _make_message_cases,
}
