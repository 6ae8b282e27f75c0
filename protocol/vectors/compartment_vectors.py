"""Compartments: names, boxes, and the bodies of `readers`, `keys` and `sealed` entries, for `compartment.json`."""

from keys.sealing import (
    NONCE_BYTES,
    SealingPair,
    SealingPublic,
    Secret,
    carry,
    derived,
    encrypt,
    seal_secret,
    sealing_public,
)
from protocol.body import encode_record
from protocol.codec import decode, encode
from protocol.compartment import (
    Addition,
    Definition,
    Grantee,
    Removal,
    circle_space,
    definition,
    encode_readers,
    list_definition,
)
from protocol.entry import EntryId
from protocol.grant import GRANT, Grant, encode_grant
from protocol.sealed_body import COMMITMENT, Content, body_key, contents, context_of, padded_size, seal_content
from protocol.sealed_keys import FORKED, Keys, Known, circle_pair, encode_keys, epoch_name, proof_of
from protocol.team import encode_team, team
from protocol.vectors.ledger_vectors import signer
from protocol.vectors.tell_vectors import ABOUT, tells, withdrawals
from protocol.vectors.vector_cast import FIELDS, NETWORK, ROOTS, Case, bad, filler, plain

MIA, SCC = ROOTS["mia"].public, ROOTS["scc"].public
GIVER, READER = signer("officer one").public, signer("officer two")
READERS = definition([Grantee(SCC), Grantee(MIA, "imt-4"), Grantee(MIA, name="Karimov A.")])
OWNED = definition([Grantee(SCC)], owner=MIA, nonce=filler("nonce", 16))
SPACE, CIRCLE = READERS.space(NETWORK), circle_space(NETWORK, MIA, "imt-4")
OLD, EPOCH, PAIR = (Secret(filler(f"secret {name}")) for name in ("old", "new", "of a circle"))
CONTEXT = context_of(NETWORK, GIVER, SPACE)
KNOWN = tuple(sorted([Known(MIA, 7), Known(SCC, 300), Known(GIVER, 2), Known(GIVER, FORKED)]))
IDS = tuple(sorted(EntryId(filler(f"entry {number}")) for number in range(3)))


def compartments() -> tuple[str, list[Case], list[Case]]:
    """SPEC.md 13."""
    about = (
        "SPEC.md 13. `is` says what a case shows. `pair` and `epoch` are names that follow from a secret; `box` and"
        " `carried` hide it; `proof` shows that an author has it. `readers`, `keys`, `sealed` and `team` are bodies of"
        " entries of these kinds. A sealed one is in the log `author`, and `key` opens it alone. Refused: no body of"
        " that kind, or a sealed one that does not open with that secret, in that log, compartment and network."
        " `list` is the compartment of the list `title` of `agency`. A `grant` opens with `secret` and gives the"
        " keys in `body`."
    )
    return (
        about + ABOUT,
        [*_names(), *_bodies(), *_sealed(), *_lists(), *_grants(), *tells(), *withdrawals()],
        [*_wrong_readers(), *_wrong_keys(), *_wrong_sealed(), *_wrong_teams(), *_wrong_grants()],
    )


def _names() -> list[Case]:
    public = sealing_public(READER.public)
    pair = SealingPair.of(READER)
    assert public is not None
    assert public == pair.public
    box = seal_secret(EPOCH, GIVER, public)
    assert box is not None
    assert pair.open(box, GIVER) == EPOCH
    name = epoch_name(OLD, SPACE)
    spaces: list[Case] = [
        {
            "name": name,
            "is": "space",
            "hex": encode(_value(one)).hex(),
            "network_id": NETWORK.hex(),
            "space": one.space(NETWORK).hex(),
        }
        for name, one in (("a compartment", READERS), ("a compartment with an owner", OWNED))
    ]
    spaces += [
        {
            "name": name,
            "is": "circle",
            "agency": MIA.hex(),
            "unit": unit,
            "network_id": NETWORK.hex(),
            "space": circle_space(NETWORK, MIA, unit).hex(),
        }
        for name, unit in (("an agency as a whole", ""), ("an agency's people in a unit", "imt-4"))
    ]
    return [
        *spaces,
        {"name": "an X25519 key", "is": "sealing", "key": READER.public.hex(), "public": public.hex()},
        {"name": "a key of small order gives none", "is": "sealing", "key": bytes(32).hex(), "public": ""},
        {
            "name": "a circle's key",
            "is": "pair",
            "secret": PAIR.hex(),
            "space": CIRCLE.hex(),
            "public": circle_pair(PAIR, CIRCLE).public.hex(),
        },
        {
            "name": "an epoch",
            "is": "epoch",
            "secret": EPOCH.hex(),
            "space": SPACE.hex(),
            "epoch": epoch_name(EPOCH, SPACE).hex(),
        },
        {
            "name": "a proof that an author has a key",
            "is": "proof",
            "secret": EPOCH.hex(),
            "author": GIVER.hex(),
            "hex": proof_of(EPOCH, GIVER).hex(),
        },
        {
            "name": "a box",
            "is": "box",
            "secret": EPOCH.hex(),
            "giver": GIVER.hex(),
            "public": public.hex(),
            "seed": READER.seed.hex(),
            "hex": box.hex(),
        },
        {
            "name": "a key under a newer one",
            "is": "carried",
            "secret": OLD.hex(),
            "under": EPOCH.hex(),
            "giver": GIVER.hex(),
            "key": name.hex(),
            "hex": carry(OLD, EPOCH, GIVER, name).hex(),
        },
    ]


def _value(said: Definition) -> object:
    value = decode(encode_readers(said), size_max=1 << 20)
    assert isinstance(value, dict)
    return value["definition"]


def _made_keys() -> dict[str, Keys]:
    pair, public = circle_pair(PAIR, CIRCLE), sealing_public(READER.public)
    own = sealing_public(GIVER)
    assert public is not None
    assert own is not None
    boxes = {
        one: seal_secret(secret, GIVER, to) or b""
        for one, to, secret in ((pair.public, pair.public, EPOCH), (READER.public, public, EPOCH), (GIVER, own, PAIR))
    }
    older, name = epoch_name(OLD, SPACE), epoch_name(EPOCH, SPACE)
    return {
        "an epoch, for a circle and a person": Keys(
            name,
            {READER.public: boxes[READER.public]},
            {SealingPublic(pair.public): boxes[pair.public]},
            {older: carry(OLD, EPOCH, GIVER, older)},
            KNOWN,
            proof_of(EPOCH, GIVER),
        ),
        "an epoch, handed on": Keys(name, {READER.public: boxes[READER.public]}, proof=proof_of(EPOCH, GIVER)),
        "a circle's key": Keys(pair.public, {GIVER: boxes[GIVER]}, made=(), proof=proof_of(PAIR, GIVER)),
    }


def _bodies() -> list[Case]:
    space = OWNED.space(NETWORK)
    found = {
        "a definition": ("readers", encode_readers(READERS)),
        "a definition with an owner": ("readers", encode_readers(OWNED)),
        "an addition": ("readers", encode_readers(Addition(space, READERS.readers, IDS))),
        "a removal": ("readers", encode_readers(Removal(space, READERS.readers[:1]))),
        **{name: ("keys", encode_keys(keys)) for name, keys in _made_keys().items()},
        "a joint team": ("team", encode_team(team("imt-4", (MIA, SCC)))),
        "a joint team, named again": ("team", encode_team(team("imt-4", (SCC,), IDS))),
    }
    return [
        {"name": name, "is": kind, "hex": raw.hex(), "value": plain(decode(raw, size_max=1 << 20))}
        for name, (kind, raw) in found.items()
    ]


def _seal(content: Content, number: int) -> bytes:
    return seal_content(content, EPOCH, SPACE, CONTEXT, lambda size: filler(f"nonce {number}", size))


def _sealed() -> list[Case]:
    record = encode_record("seizure", FIELDS)
    found = {
        "a record": contents("record", (), record),
        "a step": contents("step", IDS, b"\x80"),
        "of a kind that nobody knows yet": contents("later", (), b""),
        "exactly 256 bytes of text": contents("record", (), bytes(244)),
        "one byte more": contents("record", (), bytes(245)),
        "padded to 1,088 bytes": contents("record", (), bytes(1020)),
    }
    return [_sealed_case(name, _seal(content, number), content) for number, (name, content) in enumerate(found.items())]


def _sealed_case(name: str, body: bytes, content: Content) -> Case:
    return {
        "name": name,
        "is": "sealed",
        "hex": body.hex(),
        "author": GIVER.hex(),
        "space": SPACE.hex(),
        "network_id": NETWORK.hex(),
        "secret": EPOCH.hex(),
        "key": body_key(body, EPOCH, CONTEXT).hex(),
        "kind": content.kind,
        "refs": [one.hex() for one in content.refs],
        "body": content.body.hex(),
    }


def _lists() -> list[Case]:
    return [
        {
            "name": f"the list {title}",
            "is": "list",
            "agency": MIA.hex(),
            "title": title,
            "network_id": NETWORK.hex(),
            "space": list_definition(MIA, title).space(NETWORK).hex(),
        }
        for title in ("shamol", "шамол")
    ]


_HANDED = filler("key of a record") + filler("key of a step")
_HANDED_IN: Case = {
    "is": "grant",
    "author": GIVER.hex(),
    "space": SPACE.hex(),
    "network_id": NETWORK.hex(),
    "secret": EPOCH.hex(),
}


def _grants() -> list[Case]:
    keys = _seal(contents(GRANT, (), _HANDED), 7)
    return [
        {"name": name, "hex": encode_grant(Grant(IDS[0], IDS[:2], keys, tell)).hex(), "body": _HANDED.hex()}
        | _HANDED_IN
        for name, tell in (("a tell", None), ("a grant that continues a tell", IDS[2]))
    ]


# -- refused --------------------------------------------------------------------------------------


def _wrong_readers() -> list[Case]:
    one, other = [[reader.agency, reader.unit, reader.name] for reader in READERS.readers[:2]]
    said = {"nonce": b"", "owner": None, "readers": [one, other]}
    many = [[MIA, f"u{number:03}", ""] for number in range(257)]
    space = filler("space")
    values: dict[str, tuple[object, str]] = {
        "nobody": ({"definition": said | {"readers": []}}, "1 to 256"),
        "257 readers": ({"definition": said | {"readers": many}}, "1 to 256"),
        "readers out of order": ({"definition": said | {"readers": [other, one]}}, "ascending"),
        "a reader twice": ({"definition": said | {"readers": [one, one]}}, "each once"),
        "a unit and a name": ({"definition": said | {"readers": [[MIA, "imt-4", "Karimov A."]]}}, "one is empty"),
        "an agency's name": ({"definition": said | {"readers": [["mia", "", ""]]}}, "a key of 32 bytes"),
        "a unit in capitals": ({"definition": said | {"readers": [[MIA, "IMT-4", ""]]}}, "a code"),
        "a nonce of 15 bytes": ({"definition": said | {"nonce": bytes(15)}}, "0 or 16 bytes"),
        "no owner": ({"definition": {"nonce": b"", "readers": [one]}}, "exactly these fields"),
        "a definition and a removal": ({"definition": said, "remove": [one]}, "exactly these fields"),
        "an addition that names nothing": ({"add": [one], "space": space}, "exactly these fields"),
        "an addition, ids out of order": ({"add": [one], "saw": [IDS[1], IDS[0]], "space": space}, "ascending"),
        "a removal from 31 bytes": ({"remove": [one], "space": space[:31]}, "32 bytes"),
        "nothing": ({}, "one of three forms"),
    }
    return [bad(name, encode(value), why) | {"is": "readers"} for name, (value, why) in values.items()]


def _wrong_teams() -> list[Case]:
    one, other = sorted((MIA, SCC))
    said = {"agencies": [one, other], "saw": [], "unit": "imt-4"}
    values: dict[str, tuple[object, str]] = {
        "a team of nobody": (said | {"agencies": []}, "1 to 64"),
        "a team of 65": (said | {"agencies": sorted(filler(f"root {number}") for number in range(65))}, "1 to 64"),
        "a team, out of order": (said | {"agencies": [other, one]}, "ascending"),
        "an agency twice in a team": (said | {"agencies": [one, one]}, "each once"),
        "an agency's name in a team": (said | {"agencies": ["mia"]}, "a key of 32 bytes"),
        "a team without a name": (said | {"unit": ""}, "a code"),
        "a team that saw out of order": (said | {"saw": [IDS[1], IDS[0]]}, "ascending"),
        "a team with a title": (said | {"title": "Mobile Team 4"}, "exactly these fields"),
    }
    return [bad(name, encode(value), why) | {"is": "team"} for name, (value, why) in values.items()]


def _wrong_grants() -> list[Case]:
    def keys(kind: str, refs: tuple[EntryId, ...], body: bytes) -> dict[str, object]:
        return {"keys": _seal(contents(kind, refs, body), 7)}

    right = {"entries": IDS[:2], "record": IDS[0], "tell": None, **keys(GRANT, (), _HANDED)}
    changes: dict[str, tuple[dict[str, object], str]] = {
        "a grant of nothing": ({"entries": [], **keys(GRANT, (), b"")}, "1 to 1,024"),
        "handed entries out of order": ({"entries": [IDS[1], IDS[0]]}, "ascending"),
        "a handed record of 31 bytes": ({"record": IDS[0][:31]}, "32 bytes"),
        "tell: true": ({"tell": True}, "nil or an id"),
        "a grant with a reason": ({"reason": "x"}, "exactly these fields"),
        "handed keys in plain": ({"keys": _HANDED}, "a sealed body"),
        "one handed key too few": (keys(GRANT, (), _HANDED[:32]), "one for each entry"),
        "handed keys as a step": (keys("step", (), _HANDED), "kind grant"),
        "handed keys with refs": (keys(GRANT, IDS, _HANDED), "no refs"),
    }
    return [bad(name, encode(right | change), why) | _HANDED_IN for name, (change, why) in changes.items()]


def _wrong_keys() -> list[Case]:
    keys = [decode(encode_keys(one), size_max=1 << 20) for one in _made_keys().values()]
    epoch, _, circle = keys
    assert isinstance(epoch, dict)
    assert isinstance(circle, dict)
    boxes, older, made = epoch["people"], epoch["carries"], epoch["made"]
    many = b"".join(MIA + seq.to_bytes(8, "big") for seq in range(1025))
    assert isinstance(made, bytes)
    assert isinstance(boxes, bytes)
    assert isinstance(older, bytes)
    values: dict[str, tuple[object, str]] = {
        "a name of 17 bytes": (epoch | {"key": bytes(17)}, "16 or 32 bytes"),
        "half a box": (epoch | {"people": boxes[:-1]}, "112 bytes each"),
        "a reader twice in one entry": (epoch | {"people": boxes * 2}, "each once"),
        "a circle's key for a circle": (circle | {"circles": boxes}, "people only"),
        "an old key of 47 bytes": (epoch | {"carries": older[:-1]}, "48 bytes each"),
        "a key that carries itself": (epoch | {"key": older[:16]}, "not itself"),
        "no box, and nothing carried": (epoch | {"carries": b"", "circles": b"", "people": b""}, "at least one"),
        "made: true": (epoch | {"made": True}, "nil or places"),
        "made, half a place": (epoch | {"made": made[:-1]}, "40 bytes each"),
        "made, places out of order": (epoch | {"made": made[40:80] + made[:40]}, "ascending"),
        "made, a place twice": (epoch | {"made": made[:40] * 2}, "each once"),
        "made, a seq that no entry has": (epoch | {"made": made[:32] + (2**53).to_bytes(8, "big")}, "at most 2^53 - 1"),
        "made, 1,025 places": (epoch | {"made": many}, "at most 1,024"),
        "a proof of 15 bytes": (epoch | {"proof": bytes(15)}, "16 bytes"),
        "one field more": (epoch | {"more": 1}, "exactly these fields"),
    }
    return [bad(name, encode(value), why) | {"is": "keys"} for name, (value, why) in values.items()]


def _wrong_sealed() -> list[Case]:
    good = contents("record", (), encode_record("seizure", FIELDS))
    body = _seal(good, 0)
    text = encode([good.kind, good.refs, good.body])
    case = _sealed_case("", body, good)
    there = {name: case[name] for name in ("is", "author", "space", "network_id", "secret")}
    texts = {
        "no end mark": (text.ljust(256, b"\x00"), "80"),
        "another end mark": ((text + b"\x81").ljust(256, b"\x00"), "80"),
        "a padding of ones": ((text + b"\x80").ljust(256, b"\x01"), "zeros"),
        "padded to more than it needs": ((text + b"\x80").ljust(272, b"\x00"), "256"),
        "refs out of order": (_padded(encode(["step", [IDS[1], IDS[0]], b""])), "ascending"),
        "an act": (_padded(encode(["act", [], b"\x80"])), "what decides anything is never sealed"),
        "a version": (_padded(encode(["version", [], b"\x80"])), "what decides anything is never sealed"),
        "sealed twice": (_padded(encode(["sealed", [], body])), "what decides anything is never sealed"),
        "four items": (_padded(encode(["record", [], b"", b""])), "three"),
        "not canonical": (_padded(b"\x93\xd9\x06record\x90\xc4\x00"), "shortest form"),
    }
    found = {name: (_raw(text), why) for name, (text, why) in texts.items()}
    found |= {
        "of another version": (b"\x02" + body[1:], "01"),
        "a size that none has": (body + bytes(1), "padded sizes"),
        "too short": (body[:88], "at least 345 bytes"),
        "a commitment to another key": (body[:41] + filler("another") + body[73:], "the commitment"),
    }
    cases = [bad(name, raw, why) | there for name, (raw, why) in found.items()]
    for name, change in {
        "in another log": {"author": SCC.hex()},
        "in another compartment": {"space": OWNED.space(NETWORK).hex()},
        "in another network": {"network_id": filler("network").hex()},
        "with another secret": {"secret": OLD.hex()},
    }.items():
        cases.append(bad(name, body, "the context and the secret are in the key") | there | change)
    return cases


def _padded(text: bytes) -> bytes:
    return (text + b"\x80").ljust(padded_size(len(text) + 1), b"\x00")


def _raw(text: bytes) -> bytes:
    """`text` sealed as it is, with everything else right."""
    nonce = filler("nonce", NONCE_BYTES)
    key = derived(EPOCH, CONTEXT + nonce)
    sealed = encrypt(key, nonce, CONTEXT, text)
    return b"\x01" + epoch_name(EPOCH, SPACE) + nonce + derived(Secret(key), COMMITMENT) + sealed
