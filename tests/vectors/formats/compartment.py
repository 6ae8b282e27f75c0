"""Generate `compartment.json`: derived names, boxes, and the bodies of the entries that compartments use."""

from keys.sealing import (
    NONCE_BYTES,
    SealingPair,
    SealingPublic,
    Secret,
    derived,
    encrypt,
    mask_secret,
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
from protocol.sealed_keys import FORKED, Keys, KnownPosition, circle_pair, encode_keys, epoch_name, proof_of
from protocol.team import encode_team, team
from tests.vectors.fixtures.ledger import signer
from tests.vectors.fixtures.vector_cast import FIELDS, NETWORK, ROOTS, Case, bad, filler, plain
from tests.vectors.formats.tell import ABOUT, make_tell_cases, make_withdrawal_cases

MIA, SCC = ROOTS["mia"].public, ROOTS["scc"].public
GIVER, READER = signer("officer one").public, signer("officer two")
READERS = definition([Grantee(SCC), Grantee(MIA, "imt-4"), Grantee(MIA, name="Karimov A.")])
OWNED = definition([Grantee(SCC)], owner=MIA, nonce=filler("nonce", 16))
SPACE, CIRCLE = READERS.space(NETWORK), circle_space(NETWORK, MIA, "imt-4")
OLD, EPOCH, PAIR = (Secret(filler(f"secret {name}")) for name in ("old", "new", "of a circle"))
CONTEXT = context_of(NETWORK, GIVER, SPACE)
KNOWN = tuple(
    sorted([KnownPosition(MIA, 7), KnownPosition(SCC, 300), KnownPosition(GIVER, 2), KnownPosition(GIVER, FORKED)])
)
IDS = tuple(sorted(EntryId(filler(f"entry {number}")) for number in range(3)))


def compartments() -> tuple[str, list[Case], list[Case]]:
    """Return the description, valid cases and refused cases of `compartment.json` (SPEC.md 13)."""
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
        [
            *_make_derivation_cases(),
            *_make_body_cases(),
            *_make_sealed_cases(),
            *_make_list_cases(),
            *_make_grant_cases(),
            *make_tell_cases(),
            *make_withdrawal_cases(),
        ],
        [
            *_make_refused_readers_cases(),
            *_make_refused_keys_cases(),
            *_make_refused_sealed_cases(),
            *_make_refused_team_cases(),
            *_make_refused_grant_cases(),
        ],
    )


def _make_derivation_cases() -> list[Case]:
    """Return cases for the names, keys, proofs and boxes that are derived from a definition or a secret."""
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
            "hex": encode(_decode_definition(compartment)).hex(),
            "network_id": NETWORK.hex(),
            "space": compartment.space(NETWORK).hex(),
        }
        for name, compartment in (("a compartment", READERS), ("a compartment with an owner", OWNED))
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
            "hex": mask_secret(OLD, EPOCH, GIVER, name).hex(),
        },
    ]


def _decode_definition(compartment: Definition) -> object:
    """Return the decoded `definition` field of the `readers` body that defines this compartment."""
    body = decode(encode_readers(compartment), size_max=1 << 20)
    assert isinstance(body, dict)
    return body["definition"]


def _make_keys_bodies() -> dict[str, Keys]:
    """Return three valid `keys` bodies by case name: a new epoch, a forwarded epoch, and a circle's key."""
    pair, public = circle_pair(PAIR, CIRCLE), sealing_public(READER.public)
    giver_public = sealing_public(GIVER)
    assert public is not None
    assert giver_public is not None
    boxes = {
        recipient: seal_secret(secret, GIVER, sealing_key) or b""
        for recipient, sealing_key, secret in (
            (pair.public, pair.public, EPOCH),
            (READER.public, public, EPOCH),
            (GIVER, giver_public, PAIR),
        )
    }
    older, name = epoch_name(OLD, SPACE), epoch_name(EPOCH, SPACE)
    return {
        "an epoch, for a circle and a person": Keys(
            name,
            {READER.public: boxes[READER.public]},
            {SealingPublic(pair.public): boxes[pair.public]},
            {older: mask_secret(OLD, EPOCH, GIVER, older)},
            KNOWN,
            proof_of(EPOCH, GIVER),
        ),
        "an epoch, handed on": Keys(name, {READER.public: boxes[READER.public]}, proof=proof_of(EPOCH, GIVER)),
        "a circle's key": Keys(pair.public, {GIVER: boxes[GIVER]}, made=(), proof=proof_of(PAIR, GIVER)),
    }


def _make_body_cases() -> list[Case]:
    """Return valid cases of `readers`, `keys` and `team` bodies."""
    space = OWNED.space(NETWORK)
    bodies = {
        "a definition": ("readers", encode_readers(READERS)),
        "a definition with an owner": ("readers", encode_readers(OWNED)),
        "an addition": ("readers", encode_readers(Addition(space, READERS.readers, IDS))),
        "a removal": ("readers", encode_readers(Removal(space, READERS.readers[:1]))),
        **{name: ("keys", encode_keys(keys)) for name, keys in _make_keys_bodies().items()},
        "a joint team": ("team", encode_team(team("imt-4", (MIA, SCC)))),
        "a joint team, named again": ("team", encode_team(team("imt-4", (SCC,), IDS))),
    }
    return [
        {"name": name, "is": kind, "hex": raw.hex(), "value": plain(decode(raw, size_max=1 << 20))}
        for name, (kind, raw) in bodies.items()
    ]


def _seal(content: Content, number: int) -> bytes:
    """Seal `content` under the secret `EPOCH`, with a nonce that is derived from `number`."""
    return seal_content(content, EPOCH, SPACE, CONTEXT, lambda size: filler(f"nonce {number}", size))


def _make_sealed_cases() -> list[Case]:
    """Return valid cases of sealed bodies, including those at the boundaries of the padding."""
    record = encode_record("seizure", FIELDS)
    samples = {
        "a record": contents("record", (), record),
        "a step": contents("step", IDS, b"\x80"),
        "of a kind that nobody knows yet": contents("later", (), b""),
        "exactly 256 bytes of text": contents("record", (), bytes(244)),
        "one byte more": contents("record", (), bytes(245)),
        "padded to 1,088 bytes": contents("record", (), bytes(1020)),
    }
    return [
        _describe_sealed_body(name, _seal(content, number), content)
        for number, (name, content) in enumerate(samples.items())
    ]


def _describe_sealed_body(name: str, body: bytes, content: Content) -> Case:
    """Return the case in which the sealed `body` decrypts to `content`."""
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
        "refs": [ref.hex() for ref in content.refs],
        "body": content.body.hex(),
    }


def _make_list_cases() -> list[Case]:
    """Return cases for the compartment that is derived from the title of an agency's list."""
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


_GRANTED_KEYS = filler("key of a record") + filler("key of a step")
_GRANT_CONTEXT: Case = {
    "is": "grant",
    "author": GIVER.hex(),
    "space": SPACE.hex(),
    "network_id": NETWORK.hex(),
    "secret": EPOCH.hex(),
}


def _make_grant_cases() -> list[Case]:
    """Return valid cases of `grant` bodies."""
    keys = _seal(contents(GRANT, (), _GRANTED_KEYS), 7)
    return [
        {"name": name, "hex": encode_grant(Grant(IDS[0], IDS[:2], keys, tell)).hex(), "body": _GRANTED_KEYS.hex()}
        | _GRANT_CONTEXT
        for name, tell in (("a tell", None), ("a grant that continues a tell", IDS[2]))
    ]


# -- refused --------------------------------------------------------------------------------------


def _make_refused_readers_cases() -> list[Case]:
    first, second = [[reader.agency, reader.unit, reader.name] for reader in READERS.readers[:2]]
    fields = {"nonce": b"", "owner": None, "readers": [first, second]}
    many_readers = [[MIA, f"u{number:03}", ""] for number in range(257)]
    space = filler("space")
    bodies: dict[str, tuple[object, str]] = {
        "nobody": ({"definition": fields | {"readers": []}}, "1 to 256"),
        "257 readers": ({"definition": fields | {"readers": many_readers}}, "1 to 256"),
        "readers out of order": ({"definition": fields | {"readers": [second, first]}}, "ascending"),
        "a reader twice": ({"definition": fields | {"readers": [first, first]}}, "each once"),
        "a unit and a name": ({"definition": fields | {"readers": [[MIA, "imt-4", "Karimov A."]]}}, "one is empty"),
        "an agency's name": ({"definition": fields | {"readers": [["mia", "", ""]]}}, "a key of 32 bytes"),
        "a unit in capitals": ({"definition": fields | {"readers": [[MIA, "IMT-4", ""]]}}, "a code"),
        "a nonce of 15 bytes": ({"definition": fields | {"nonce": bytes(15)}}, "0 or 16 bytes"),
        "no owner": ({"definition": {"nonce": b"", "readers": [first]}}, "exactly these fields"),
        "a definition and a removal": ({"definition": fields, "remove": [first]}, "exactly these fields"),
        "an addition that names nothing": ({"add": [first], "space": space}, "exactly these fields"),
        "an addition, ids out of order": ({"add": [first], "saw": [IDS[1], IDS[0]], "space": space}, "ascending"),
        "a removal from 31 bytes": ({"remove": [first], "space": space[:31]}, "32 bytes"),
        "nothing": ({}, "one of three forms"),
    }
    return [bad(name, encode(body), reason) | {"is": "readers"} for name, (body, reason) in bodies.items()]


def _make_refused_team_cases() -> list[Case]:
    first, second = sorted((MIA, SCC))
    fields = {"agencies": [first, second], "saw": [], "unit": "imt-4"}
    bodies: dict[str, tuple[object, str]] = {
        "a team of nobody": (fields | {"agencies": []}, "1 to 64"),
        "a team of 65": (fields | {"agencies": sorted(filler(f"root {number}") for number in range(65))}, "1 to 64"),
        "a team, out of order": (fields | {"agencies": [second, first]}, "ascending"),
        "an agency twice in a team": (fields | {"agencies": [first, first]}, "each once"),
        "an agency's name in a team": (fields | {"agencies": ["mia"]}, "a key of 32 bytes"),
        "a team without a name": (fields | {"unit": ""}, "a code"),
        "a team that saw out of order": (fields | {"saw": [IDS[1], IDS[0]]}, "ascending"),
        "a team with a title": (fields | {"title": "Mobile Team 4"}, "exactly these fields"),
    }
    return [bad(name, encode(body), reason) | {"is": "team"} for name, (body, reason) in bodies.items()]


def _make_refused_grant_cases() -> list[Case]:
    def keys(kind: str, refs: tuple[EntryId, ...], body: bytes) -> dict[str, object]:
        return {"keys": _seal(contents(kind, refs, body), 7)}

    fields = {"entries": IDS[:2], "record": IDS[0], "tell": None, **keys(GRANT, (), _GRANTED_KEYS)}
    changes: dict[str, tuple[dict[str, object], str]] = {
        "a grant of nothing": ({"entries": [], **keys(GRANT, (), b"")}, "1 to 1,024"),
        "handed entries out of order": ({"entries": [IDS[1], IDS[0]]}, "ascending"),
        "a handed record of 31 bytes": ({"record": IDS[0][:31]}, "32 bytes"),
        "tell: true": ({"tell": True}, "nil or an id"),
        "a grant with a reason": ({"reason": "x"}, "exactly these fields"),
        "shared keys that are not encrypted": ({"keys": _GRANTED_KEYS}, "a sealed body"),
        "one handed key too few": (keys(GRANT, (), _GRANTED_KEYS[:32]), "one for each entry"),
        "handed keys as a step": (keys("step", (), _GRANTED_KEYS), "kind grant"),
        "handed keys with refs": (keys(GRANT, IDS, _GRANTED_KEYS), "no refs"),
    }
    return [bad(name, encode(fields | change), reason) | _GRANT_CONTEXT for name, (change, reason) in changes.items()]


def _make_refused_keys_cases() -> list[Case]:
    keys = [decode(encode_keys(body), size_max=1 << 20) for body in _make_keys_bodies().values()]
    epoch, _, circle = keys
    assert isinstance(epoch, dict)
    assert isinstance(circle, dict)
    boxes, older, places = epoch["people"], epoch["carries"], epoch["made"]
    many_places = b"".join(MIA + seq.to_bytes(8, "big") for seq in range(1025))
    assert isinstance(places, bytes)
    assert isinstance(boxes, bytes)
    assert isinstance(older, bytes)
    bodies: dict[str, tuple[object, str]] = {
        "a name of 17 bytes": (epoch | {"key": bytes(17)}, "16 or 32 bytes"),
        "half a box": (epoch | {"people": boxes[:-1]}, "112 bytes each"),
        "a reader twice in one entry": (epoch | {"people": boxes * 2}, "each once"),
        "a circle's key for a circle": (circle | {"circles": boxes}, "people only"),
        "an old key of 47 bytes": (epoch | {"carries": older[:-1]}, "48 bytes each"),
        "a key that carries itself": (epoch | {"key": older[:16]}, "not itself"),
        "no box, and nothing carried": (epoch | {"carries": b"", "circles": b"", "people": b""}, "at least one"),
        "made: true": (epoch | {"made": True}, "nil or places"),
        "made, half a place": (epoch | {"made": places[:-1]}, "40 bytes each"),
        "made, places out of order": (epoch | {"made": places[40:80] + places[:40]}, "ascending"),
        "made, a place twice": (epoch | {"made": places[:40] * 2}, "each once"),
        "made, a seq that no entry has": (
            epoch | {"made": places[:32] + (2**53).to_bytes(8, "big")},
            "at most 2^53 - 1",
        ),
        "made, 1,025 places": (epoch | {"made": many_places}, "at most 1,024"),
        "a proof of 15 bytes": (epoch | {"proof": bytes(15)}, "16 bytes"),
        "one field more": (epoch | {"more": 1}, "exactly these fields"),
    }
    return [bad(name, encode(body), reason) | {"is": "keys"} for name, (body, reason) in bodies.items()]


def _make_refused_sealed_cases() -> list[Case]:
    good = contents("record", (), encode_record("seizure", FIELDS))
    body = _seal(good, 0)
    text = encode([good.kind, good.refs, good.body])
    case = _describe_sealed_body("", body, good)
    context = {name: case[name] for name in ("is", "author", "space", "network_id", "secret")}
    texts = {
        "no end mark": (text.ljust(256, b"\x00"), "80"),
        "another end mark": ((text + b"\x81").ljust(256, b"\x00"), "80"),
        "a padding of ones": ((text + b"\x80").ljust(256, b"\x01"), "zeros"),
        "padded to more than it needs": ((text + b"\x80").ljust(272, b"\x00"), "256"),
        "refs out of order": (_pad(encode(["step", [IDS[1], IDS[0]], b""])), "ascending"),
        "an act": (_pad(encode(["act", [], b"\x80"])), "what decides anything is never sealed"),
        "a version": (_pad(encode(["version", [], b"\x80"])), "what decides anything is never sealed"),
        "sealed twice": (_pad(encode(["sealed", [], body])), "what decides anything is never sealed"),
        "four items": (_pad(encode(["record", [], b"", b""])), "three"),
        "not canonical": (_pad(b"\x93\xd9\x06record\x90\xc4\x00"), "shortest form"),
    }
    bodies = {name: (_seal_unchecked(text), reason) for name, (text, reason) in texts.items()}
    bodies |= {
        "of another version": (b"\x02" + body[1:], "01"),
        "a size that none has": (body + bytes(1), "padded sizes"),
        "too short": (body[:88], "at least 345 bytes"),
        "a commitment to another key": (body[:41] + filler("another") + body[73:], "the commitment"),
    }
    cases = [bad(name, raw, reason) | context for name, (raw, reason) in bodies.items()]
    for name, change in {
        "in another log": {"author": SCC.hex()},
        "in another compartment": {"space": OWNED.space(NETWORK).hex()},
        "in another network": {"network_id": filler("network").hex()},
        "with another secret": {"secret": OLD.hex()},
    }.items():
        cases.append(bad(name, body, "the context and the secret are in the key") | context | change)
    return cases


def _pad(text: bytes) -> bytes:
    """Return `text` with the end mark and the zeros that sealing requires."""
    return (text + b"\x80").ljust(padded_size(len(text) + 1), b"\x00")


def _seal_unchecked(text: bytes) -> bytes:
    """Seal `text` exactly as it is, without checking or padding it. The rest of the body is valid."""
    nonce = filler("nonce", NONCE_BYTES)
    key = derived(EPOCH, CONTEXT + nonce)
    sealed = encrypt(key, nonce, CONTEXT, text)
    return b"\x01" + epoch_name(EPOCH, SPACE) + nonce + derived(Secret(key), COMMITMENT) + sealed
