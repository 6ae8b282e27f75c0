"""Cases that break exactly one rule and keep all others, or lie exactly on a bound.

A refused row whose signature fails as well tests nothing: a reader that forgot the rule refuses it too. So all here is
signed well. Each function returns valid and refused cases for the file of its name in EDGES.
"""

from collections.abc import Callable
from hashlib import sha256, sha512
from typing import Final, TypeAlias

from keys.signing import PublicKey
from protocol.charter import CONTEXT as CHARTER_CONTEXT
from protocol.codec import encode, pack, unpack_row
from protocol.container import pack_file
from protocol.entry import EntryId, Place, open_row, sign_row, signed_bytes
from protocol.vectors.vector_cast import (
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

_Cases: TypeAlias = tuple[list[Case], list[Case]]
_ORDER: Final = 2**252 + 27742317777372353535851937790883648493  # of Ed25519's group (RFC 8032)
_NEUTRAL: Final = (1).to_bytes(32, "little")  # the point of order 1; as a scalar, 1
_BASE: Final = bytes.fromhex("58" + "66" * 31)
_START: Final = Place(OFFICER.public, 0, None)
_MORE: Final[dict[str, object]] = {"more": 1}
_NONE: Final[Case] = {}
_SHORT: Final = bytes(31)


def _valid(name: str, value: object) -> Case:
    return {"name": name, "hex": encode(value).hex(), "value": plain(in_order(value))}


def _codec() -> _Cases:
    longer = {
        "65535 in uint 32": "ce0000ffff",
        "2^32-1 in uint 64": "cf00000000ffffffff",
        "-32768 in int 32": "d2ffff8000",
        "-2^31 in int 64": "d3ffffffff80000000",
    }
    refused = [bad(name, bytes.fromhex(digits), "the shortest form") for name, digits in longer.items()]
    return [_valid("keys that UTF-16 would sort otherwise", {"\uff5e": 1, "\U00010000": 2})], refused


def _certificates() -> dict[str, object]:
    sound: Case = {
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
        "certify with a consent of 63 bytes": sound | {"consent": bytes(63)},
        "certify for a unit in capitals": sound | {"unit": "IMT"},
    }


def _changes() -> dict[str, object]:
    sound: dict[str, dict[str, object]] = {
        "admit": {"key": OFFICER.public, "name": "sss", "title": "Agency"},
        "rekey": {"id": None, "key": OFFICER.public, "name": "scc", "seq": 0},
        "remove": {"cutoffs": [], "name": "scc"},
    }
    faults: list[tuple[str, str, dict[str, object]]] = [
        ("admit rekey remove", "a field more", _MORE),
        ("admit rekey remove", "a code in capitals", {"name": "SCC"}),
        ("admit rekey", "a key of 31 bytes", {"key": _SHORT}),
        ("admit", "an empty title", {"title": ""}),
        ("rekey", "a cutoff at nothing and seq 1", {"seq": 1}),
        ("remove", "a cutoff of four items", {"cutoffs": [[OFFICER.public, 0, None, 0]]}),
        ("remove", "a cutoff of a key of 31 bytes", {"cutoffs": [[_SHORT, 0, None]]}),
    ]
    return {
        f"{change} with {name}": {"act": "propose", "change": {change: sound[change] | fault}}
        for changes, name, fault in faults
        for change in changes.split()
    }


def _acts() -> _Cases:
    unit = {"act": "unit", "regions": [], "title": "Team", "unit": "imt-4"}
    revoke = {"act": "revoke", "id": None, "reason": "x" * 2000, "seq": 0, "subject": OFFICER.public}
    removal = {"cutoffs": [], "name": "scc"}
    regions = [f"UZ-{number:02}" for number in range(65)]
    valid = [
        _valid("a title of 200 bytes", unit | {"title": "ж" * 100}),
        _valid("a reason of 2,000 bytes", revoke),
        _valid("a title with a soft hyphen and a joiner", unit | {"title": "a\u00ad\u200db"}),
        _valid("64 regions", unit | {"regions": regions[:64]}),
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
        "unit with a field more": unit | _MORE,
        "revoke with a field more": revoke | _MORE,
        "revoke a key of 31 bytes": revoke | {"subject": _SHORT},
        "propose with a field more": {"act": "propose", "change": {"threshold": 2}} | _MORE,
        "approve with a field more": {"act": "approve", "proposal": bytes(32)} | _MORE,
        **_certificates(),
        **_changes(),
    }
    return valid, [bad(name, encode(value), "the form of the field") for name, value in refused.items()]


def _bodies() -> _Cases:
    unknown = _valid("a record of an unknown type", {"fields": {"any": 1}, "type": "unheard_of"}) | {"kind": "record"}
    digit = bad("a type that begins with a digit", encode({"fields": {}, "type": "4x4"}), "a word", kind="record")
    read = {"command": "show", "officer": None, "records": [bytes(32)], "user": "desk", "why": "case 7"}
    signed = {"index": 0, "path": [], "salt": bytes(16), "signature": bytes(64), "size": 1, "time_ms": 0}
    stated = {"entries": 0, "full": True, "heads": b"", "logs": 0, "note": bytes(64), "rest": 0}
    words = [f"w{number:03}" for number in range(257)]
    faults: dict[str, object] = {
        "step whose fields are a list": {"fields": [], "record": bytes(32), "step": "comment"},
        "address that is empty": {"addresses": [""]},
        "address of 257 bytes": {"addresses": ["a" * 257]},
        "version with 257 words": {"can": words, "program": "a"},
        "version with a word in capitals": {"can": ["Fleets"], "program": "a"},
        "consultation without a command": read | {"command": ""},
        "consultation without a user": read | {"user": ""},
        "consultation of an id of 31 bytes": read | {"records": [_SHORT]},
        "reading with an index below 0": signed | {"index": -1},
        "reading of size 2^53": signed | {"size": 2**53},
        "checkpoint with a root of 31 bytes": stated | {"root": _SHORT},
        "alarm about an id of 31 bytes": {"checkpoint": _SHORT, "root": bytes(32)},
    }
    refused = [bad(name, encode(body), "the form of the field", kind=name.split()[0]) for name, body in faults.items()]
    return [unknown], [digit, *refused]


def _charters() -> _Cases:
    def refused(name: str, count: int = 1, agency: Case = _NONE, file: Case = _NONE, **fields: object) -> Case:
        keys = {f"a{number:02}": seeded(f"root {number}") for number in range(count)}
        agencies = [{"key": key.public, "name": code, "title": "Agency", **agency} for code, key in keys.items()]
        charter = {**founded().charter.value(), "agencies": agencies, "threshold": 1, **fields}
        signatures = {code: key.sign(CHARTER_CONTEXT + encode(charter)) for code, key in keys.items()}
        return bad(name, pack_file("charter", {"charter": charter, "signatures": signatures, **file}), "its form")

    return [], [
        refused("65 agencies", 65),
        refused("founded before 1970", founded_ms=-1),
        refused("an agency with a field more", agency=_MORE),
        refused("a file with a field more", file={"x": 1}),
        refused("an agency without a title", agency={"title": ""}),
    ]


def _invitations() -> _Cases:
    sound = {"addresses": [], "bundle": b"", "charter": b""}
    changes: dict[str, dict[str, object]] = {
        "one field more": {"more": 1},
        "257 addresses": {"addresses": ["/dns4/a/tcp/1"] * 257},
    }
    return [], [
        bad(f"invitation, {name}", pack_file("invitation", sound | change), "its fields", kind="invitation")
        for name, change in changes.items()
    ]


def _scalar(raw: bytes) -> int:
    return int.from_bytes(raw, "little")


def _large_s(message: bytes) -> bytes:
    signature = OFFICER.sign(message)
    return signature[:32] + (_scalar(signature[32:]) + _ORDER).to_bytes(32, "little")


def _small_r(message: bytes) -> bytes:
    secret = _scalar(sha512(OFFICER.seed).digest()[:32]) & (2**254 - 8) | 2**254
    challenge = _scalar(sha512(_NEUTRAL + OFFICER.public + message).digest())
    return _NEUTRAL + (challenge * secret % _ORDER).to_bytes(32, "little")


def _entries() -> _Cases:
    def signed(name: str, sign: Callable[[bytes], bytes] | None = None, at: Place = _START, **changed: object) -> Case:
        fields = {"refs": [], "kind": "record", "space": None, "size": 1, "hash": filler("body"), "time": T0} | changed
        refs, kind, space, size, hashed, time_ms = fields.values()
        signature = (sign or OFFICER.sign)(signed_bytes(NETWORK, encode([1, at.key, 0, at.prev, *fields.values()])))
        row = encode([kind, time_ms, refs, space, [size, hashed], signature])
        reason, error = ("strict verification", "admission") if sign else ("the form of the field", "format")
        return bad(name, row, reason, error=error) | {"network_id": NETWORK.hex()} | placed(at)

    ids = sorted(filler(f"ref {number}") for number in range(33))
    return [], [
        signed("signed, 33 refs", refs=ids),
        signed("signed, refs descend", refs=[ids[1], ids[0]]),
        signed("signed, kind in capitals", kind="Record"),
        signed("signed, space of 31 bytes", space=bytes(31)),
        signed("signed, body too large", size=262_145),
        signed("signed, time below 0", time=-1),
        signed("signed, a ref of 31 bytes", refs=[_SHORT]),
        signed("signed, a body's hash of 31 bytes", hash=_SHORT),
        signed("signed, prev at seq 0", at=Place(OFFICER.public, 0, EntryId(ids[0]))),
        signed("the equation holds, S is not reduced", _large_s),
        signed("the equation holds, R has small order", _small_r),
        signed(
            "the equation holds, the key has small order",
            lambda _: _BASE + _NEUTRAL,
            Place(PublicKey(_NEUTRAL), 0, None),
        ),
    ]


def _chains() -> _Cases:
    def run(name: str, kinds: list[str], *, unsigned: int = -1, bare: bool = False, space: bytes | None = None) -> Case:
        place, rows, ids = _START, [], []
        for seq, kind in enumerate(kinds):
            fields = list(unpack_row(sign_row(OFFICER, NETWORK, place, kind=kind, body=b"", time_ms=0, space=space)))
            row = bytes(
                pack(
                    [
                        *fields[:4],
                        [0, sha256().digest()] if bare else b"",
                        bytes(64) if seq == unsigned else fields[5],
                    ]
                )
            )
            entry = open_row(row, place)
            rows.append(row.hex())
            ids.append(entry.id.hex())
            place = entry.after
        return {"name": name, "network_id": NETWORK.hex(), **placed(_START), "rows": rows, "ids": ids}

    valid = [
        run("a record, a step and an unknown kind without their bodies", ["record", "step", "x"], bare=True),
        run("an act with a space, without its body", ["act"], bare=True, space=filler("compartment")),
    ]
    whole = "act address alarm checkpoint consultation erasure readers reading search team version"
    refused = [
        run("an act is not signed", ["act", "record"], unsigned=0) | {"reason": "signature"},
        run("the entry at seq 127 is not signed", ["x"] * 129, unsigned=127) | {"reason": "signature"},
        *(run(f"{kind} without its body", [kind], bare=True) | {"reason": "body"} for kind in whole.split()),
    ]
    return valid, [case | {"error": "admission"} for case in refused]


def _frames() -> _Cases:
    runs = [[OFFICER.public, 0, None, [b""] * count] for count in (4096, 1)]
    return [], [
        bad("4,097 rows in two runs", b"\x00" + encode(runs), "at most 4,096 rows in a frame"),
        bad("a run of five items", b"\x00" + encode([[*runs[1], 0]]), "key, seq, prev, rows"),
        bad("a run at seq 2^53", b"\x00" + encode([[OFFICER.public, 2**53, bytes(32), [b""]]]), "0 to 2^53-1"),
    ]


def _messages() -> _Cases:
    key = OFFICER.public
    ranges = {
        "two ranges end alike": [[b"\x40", 0], [b"\x40", 0]],
        "a head at its range's upper": [[key, 3, [[key, 1, filler("head"), False]], b""]],
    }
    refused = [bad(name, encode(["ranges", bytes(8), parts]), "ranges ascend") for name, parts in ranges.items()]
    return [_valid("a reason of 200 Cyrillic letters", ["bye", "ж" * 200])], refused


def _trees() -> _Cases:
    leaf = filler("leaf 0").hex()
    return [], [{"name": "inclusion: leaf 1 of 1", "leaf": leaf, "index": 1, "size": 1, "root": leaf, "path": []}]


EDGES: Final[dict[str, Callable[[], _Cases]]] = {
    "act": _acts,
    "body": _bodies,
    "bundle": _invitations,
    "chain": _chains,
    "charter": _charters,
    "codec": _codec,
    "entry": _entries,
    "frame": _frames,
    "merkle": _trees,
    "message": _messages,
}
